package org.flotilladb.engine.internal.h2;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.map;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.SqlFixture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Rights to create and alter tables belong to the owner of the schema and users with ALTER ANY SCHEMA, as in H2. */
class TableRightsTest {
    private static final int ADMIN_REQUIRED = 90040;
    private static final int NOT_ENOUGH_RIGHTS = 90096;

    private final SqlFixture fixture = new SqlFixture();
    private SqlSession admin;
    private SqlSession owner;
    private SqlSession migrator;

    @BeforeEach
    void createUsers() throws SQLException {
        SqlDatabase database = fixture.process();
        admin = fixture.session(database);
        run(
                admin,
                "CREATE USER APP PASSWORD 'x'",
                "CREATE SCHEMA SHOP AUTHORIZATION APP",
                "CREATE TABLE SHOP.GIVEN(ID INT PRIMARY KEY)",
                "INSERT INTO SHOP.GIVEN VALUES (1)",
                "CREATE TABLE SECRET(ID INT)",
                "CREATE USER MIGRATOR PASSWORD 'x'",
                "GRANT ALTER ANY SCHEMA TO MIGRATOR");
        owner = database.connect("APP", "x".toCharArray(), map());
        migrator = database.connect("MIGRATOR", "x".toCharArray(), map());
    }

    @AfterEach
    void close() {
        owner.close();
        migrator.close();
        fixture.close();
    }

    @Test
    void schemaOwnerCanCreateAndAlterTables() throws SQLException {
        run(
                owner,
                "CREATE TABLE SHOP.ARTICLE(ID INT PRIMARY KEY, ENGINE VARCHAR(10))",
                "CREATE TABLE IF NOT EXISTS SHOP.ARTICLE(ID INT PRIMARY KEY)",
                "INSERT INTO SHOP.ARTICLE VALUES (7, 'steam')",
                "ALTER TABLE SHOP.GIVEN ADD COLUMN V INT DEFAULT 5",
                "ALTER TABLE SHOP.GIVEN ALTER COLUMN V BIGINT",
                "CREATE TABLE SHOP.COPY AS SELECT ID, V FROM SHOP.GIVEN");
        check(owner, "SELECT * FROM SHOP.COPY", "1,5");
        run(owner, "DROP TABLE SHOP.COPY");
        run(migrator, "CREATE TABLE SHOP.MORE(ID INT)", "CREATE TABLE PUBLIC.MORE(ID INT)");
    }

    @Test
    void temporaryTableKeepsNoRevokedRight() throws SQLException {
        SqlSession other = fixture.session(fixture.process());
        run(other, "GRANT SELECT ON SECRET TO APP", "CREATE DOMAIN AMOUNT AS INT");
        run(
                owner,
                "CREATE LOCAL TEMPORARY TABLE NOTES(ID INT PRIMARY KEY)",
                "INSERT INTO NOTES VALUES (1)",
                "TABLE SECRET");
        run(other, "REVOKE SELECT ON SECRET FROM APP");
        assertEquals(NOT_ENOUGH_RIGHTS, fails(owner, "TABLE SECRET").getErrorCode());
        assertEquals("23505", fails(owner, "INSERT INTO NOTES VALUES (1)").getSQLState());

        run(other, "GRANT SELECT ON SECRET TO APP");
        run(owner, "CREATE LOCAL TEMPORARY TABLE PRICES(A AMOUNT)");
        run(other, "DROP DOMAIN AMOUNT", "REVOKE SELECT ON SECRET FROM APP");
        assertEquals("55000", fails(owner, "TABLE SECRET").getSQLState());
        assertEquals(NOT_ENOUGH_RIGHTS, fails(owner, "TABLE SECRET").getErrorCode());
    }

    @Test
    void defaultOfTemporaryTableKeepsNoRevokedRight() throws SQLException {
        SqlSession other = fixture.session(fixture.process());
        run(other, "GRANT SELECT ON SECRET TO APP");
        run(owner, "CREATE LOCAL TEMPORARY TABLE PEEK(ID INT DEFAULT (SELECT MAX(ID) FROM SECRET))");
        run(other, "REVOKE SELECT ON SECRET FROM APP");
        assertEquals("55000", fails(owner, "INSERT INTO PEEK DEFAULT VALUES").getSQLState());
    }

    @Test
    void everyUserCanCreateTemporaryTables() throws SQLException {
        run(
                owner,
                "CREATE LOCAL TEMPORARY TABLE IDS(ID INT)",
                "INSERT INTO IDS VALUES (3)",
                "CREATE LOCAL TEMPORARY TABLE COPIED AS SELECT ID FROM SHOP.GIVEN WITH DATA",
                "CREATE GLOBAL TEMPORARY TABLE SHOP.HT(ID INT)");
        check(owner, "SELECT IDS.ID, COPIED.ID FROM IDS, COPIED", "3,1");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "CREATE TABLE PUBLIC.MINE(ID INT)",
                "CREATE GLOBAL TEMPORARY TABLE PUBLIC.MINE(ID INT)",
                "CREATE TABLE SHOP.MINE AS SELECT * FROM SECRET",
                "CREATE LOCAL TEMPORARY TABLE MINE AS SELECT * FROM SECRET",
                "ALTER TABLE SECRET ADD COLUMN V INT",
            })
    void userCannotChangeOtherSchemasAndTables(String sql) {
        assertEquals(NOT_ENOUGH_RIGHTS, fails(owner, sql).getErrorCode());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "CREATE TABLE SHOP.MINE AS SELECT FILE_READ('%s', NULL)",
                "CREATE LOCAL TEMPORARY TABLE MINE AS SELECT FILE_READ('%s', NULL)",
                "CREATE LOCAL TEMPORARY TABLE MINE(A INT, B INT AS (A + 1)) AS SELECT 1, LENGTH(FILE_READ('%s', NULL))",
                "CREATE LOCAL TEMPORARY TABLE MINE AS SELECT * FROM CSVREAD('%s')",
                "CREATE TABLE SHOP.MINE(ID INT DEFAULT (SELECT COUNT(*) FROM CSVREAD('%s')))",
                "ALTER TABLE SHOP.GIVEN ADD COLUMN V VARCHAR DEFAULT FILE_READ('%s', NULL)",
                "ALTER TABLE SHOP.GIVEN ALTER COLUMN ID VARCHAR USING FILE_READ('%s', NULL)",
                "CREATE TABLE SHOP.MINE(ID INT) ENGINE \"org.h2.Made\"",
                "CREATE TABLE SHOP.MINE(ID INT) ENGINE /* comment */ \"org.h2.Made\"",
                "CREATE USER MINE PASSWORD 'x' ADMIN",
            })
    void administratorRightsEndBeforeUserExpressionsRun(String sql, @TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("secret.csv"), "A\nsecret\n");
        int code = fails(owner, sql.formatted(file)).getErrorCode();
        assertEquals(ADMIN_REQUIRED, code);
        assertEquals(ADMIN_REQUIRED, fails(owner, "CREATE USER X PASSWORD 'x'").getErrorCode());
    }
}
