package org.flotilladb.engine.internal.guard;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.query;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Types;
import java.util.UUID;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.factory.ClusterSettings;
import org.flotilladb.engine.internal.SqlFixture;
import org.flotilladb.engine.memory.MemoryKeySpace;
import org.h2.api.Trigger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** SQL that runs Java code or accesses files, in databases of protected clusters. */
class ProtectedDatabaseTest {
    private static final String ALIAS = "CREATE ALIAS TWICE AS 'int twice(int i) { return 2 * i; }'";

    @TempDir
    private Path folder;

    private final SqlFixture fixture = new SqlFixture();
    private final MemoryKeySpace administrator = fixture.cluster.process();

    @AfterEach
    void close() {
        fixture.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                ALIAS,
                "create /* x */ or replace force alias a for 'java.lang.Math.abs'",
                "SELECT 1; CREATE ALIAS A FOR 'java.lang.Math.abs'",
                "CREATE AGGREGATE A FOR 'example.Median'",
                "CREATE TRIGGER G BEFORE INSERT ON T CALL 'example.Trigger'",
                "CREATE LINKED TABLE L('', 'jdbc:h2:mem:x', 'sa', '', 'T')",
                "CREATE LOCAL TEMPORARY LINKED TABLE L('', 'jdbc:h2:mem:x', 'sa', '', 'T')",
                "SELECT * FROM LINK_SCHEMA('X', '', 'jdbc:h2:mem:x', 'sa', '', 'PUBLIC')",
                "CREATE TABLE E(ID INT) ENGINE \"example.Engine\"",
                "CREATE TABLE IF NOT EXISTS PUBLIC.E ENGINE \"example.Engine\" AS SELECT 1",
                "RUNSCRIPT FROM 'file.sql'",
                "SCRIPT TO 'file.sql'",
                "SCRIPT NODATA TO 'file.sql' TABLE T",
                "BACKUP TO 'file.zip'",
                "CALL FILE_READ('file')",
                "{call FILE_READ('file')}",
                "? = CALL FILE_READ('file')",
                "SELECT file_read -- the name\n ('file')",
                "SELECT \"FILE_READ\"('file')",
                "SELECT `file_read`('file')",
                "SELECT U&\"FILE\\005fREAD\"('file')",
                "SELECT U&\"FILE!005fREAD\" UESCAPE '!' ('file')",
                "SELECT f\u0131le_read('file')",
                "SELECT FILE_READ {fn ('file')}",
                "SELECT {fnFILE_READ ('file')}",
                "SELECT FILE_WRITE('x', 'file')",
                "EXPLAIN SELECT * FROM CSVREAD('file')",
                "CREATE VIEW V AS SELECT * FROM CSVREAD('file')",
                "CALL CSVWRITE('file', 'SELECT 1')",
                "EXECUTE IMMEDIATE 'SELECT 1'",
                "SET JAVA_OBJECT_SERIALIZER 'example.Serializer'",
                "SET DATABASE_EVENT_LISTENER 'example.Listener'"
            })
    void protectedDatabaseRejectsCodeAndFiles(String sql) throws SQLException {
        fixture.cluster.protect();
        SqlSession session = fixture.session();
        run(session, "CREATE TABLE T(ID INT PRIMARY KEY)");
        SQLException e = fails(session, sql);
        assertEquals("42501", e.getSQLState(), e::toString);
        assertTrue(e.getMessage().contains("set allow_java true"), e.getMessage());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "CREATE TABLE CARS(ID INT, ENGINE VARCHAR(20)); SELECT ENGINE FROM CARS",
                "CREATE TABLE ENGINE AS SELECT 1 AS ID",
                "CREATE UNIQUE INDEX I ON T(ID)",
                "SELECT 'CREATE ALIAS', \"FILE_READ\" FROM (VALUES (1)) AS X(\"FILE_READ\")",
                "(SELECT UPPER('x')) UNION ALL SELECT LTRIM('y')",
                "SCRIPT",
                "SCRIPT NODATA",
                "SET MODE MySQL; CREATE TABLE M(ID INT) ENGINE=InnoDB",
                "SET @X = 5; SELECT @X",
                "SET TIME ZONE 'UTC'",
                "EXPLAIN ANALYZE SELECT * FROM T",
                "SELECT COUNT(*) FROM FLOTILLA_CHECK()",
                "SELECT * FROM SYSTEM_RANGE(1, 3)",
                "WITH X(N) AS (SELECT 1) SELECT N FROM X",
                "; /* nothing */ ;"
            })
    void protectedDatabaseRunsOtherStatements(String text) throws SQLException {
        fixture.cluster.protect();
        SqlSession session = fixture.session();
        run(session, "CREATE TABLE T(ID INT PRIMARY KEY)");
        run(session, text.split("; "));
    }

    @Test
    void bracketsOfNamesHideNoFunction() throws SQLException {
        fixture.cluster.protect();
        SqlSession session = fixture.session();
        run(session, "SET MODE MSSQLServer");
        assertEquals(
                "42501",
                fails(session, "SELECT 1 AS [it's], FILE_READ('x') AS [it's]").getSQLState());
        assertEquals("42501", fails(session, "SELECT [FILE_READ]('x')").getSQLState());
        check(session, "SELECT [it's] FROM (SELECT 1 AS [it's]) AS [x]", "1");
    }

    @Test
    void textIsCheckedAgainInAnotherMode() throws SQLException {
        fixture.cluster.protect();
        SqlDatabase database = fixture.process();
        SqlSession session = fixture.session(database);
        String sql = "SELECT 1 AS [it's], FILE_READ('y') AS [it's]";
        assertEquals("42001", fails(session, sql).getSQLState());
        run(fixture.session(database), "SET MODE MSSQLServer");
        assertEquals("42501", fails(session, sql).getSQLState());
    }

    @Test
    void preparedNameHidesNoStatement() throws SQLException {
        fixture.cluster.protect();
        SqlSession session = fixture.session();
        run(session, "SET MODE PostgreSQL", "PREPARE P(INT) AS SELECT $1", "EXECUTE P(1)");
        assertEquals(
                "42501", fails(session, "PREPARE Q AS RUNSCRIPT FROM 'file'").getSQLState());
    }

    @Test
    void misspelledStatementIsNoForbiddenFeature() throws SQLException {
        fixture.cluster.protect();
        SqlSession session = fixture.session();
        assertEquals(
                "There is no statement SELCT (did you mean SELECT?).",
                fails(session, "SELCT 1").getMessage());
        assertEquals("42001", fails(session, "CREATE TABEL T(ID INT)").getSQLState());
    }

    @Test
    void unprotectedDatabaseRunsCodeAndFiles() throws Exception {
        Path file = Files.writeString(folder.resolve("file.txt"), "text");
        SqlSession session = fixture.session();
        run(session, ALIAS, "EXECUTE IMMEDIATE 'CREATE TABLE T(ID INT PRIMARY KEY)'");
        check(session, "SELECT TWICE(2), FILE_READ('" + file + "', 'UTF-8')", "4,text");
    }

    @Test
    void settingOfTheClusterAllowsCode() throws SQLException {
        fixture.cluster.protect();
        SqlSession session = fixture.session();
        assertEquals("42501", fails(session, ALIAS).getSQLState());
        ClusterSettings.ALLOW_JAVA.set(administrator, true);
        run(session, ALIAS);
        check(session, "SELECT TWICE(2)", "4");
        check(fixture.session(), "SELECT TWICE(2)", "4");
        assertEquals("90031", fails(session, "CALL FILE_READ('x')").getSQLState());
        ClusterSettings.ALLOW_JAVA.set(administrator, false);
        assertEquals("42501", fails(session, "CALL FILE_READ('x')").getSQLState());
        assertEquals("42501", assertThrows(SQLException.class, fixture::session).getSQLState());
    }

    /** Counts its instances. */
    public static final class CountingTrigger implements Trigger {
        static int instances;

        public CountingTrigger() {
            instances++;
        }

        @Override
        public void fire(Connection connection, Object[] oldRow, Object[] newRow) {}
    }

    @Test
    void protectedProcessDoesNotLoadCatalogWithCode() throws SQLException {
        SqlSession open = fixture.session();
        run(
                open,
                "CREATE TABLE T(ID INT PRIMARY KEY)",
                "CREATE TRIGGER G BEFORE INSERT ON T FOR EACH ROW CALL '" + CountingTrigger.class.getName() + "'");
        int before = CountingTrigger.instances;
        fixture.cluster.protect();
        SQLException e = assertThrows(SQLException.class, fixture::session);
        assertEquals("42501", e.getSQLState(), e::toString);
        assertTrue(e.getMessage().startsWith("CREATE TRIGGER is not allowed"), e.getMessage());
        assertEquals(before, CountingTrigger.instances);
        ClusterSettings.ALLOW_JAVA.set(administrator, true);
        run(fixture.session(), "DROP TRIGGER G");
        ClusterSettings.ALLOW_JAVA.set(administrator, false);
        check(fixture.session(), "SELECT COUNT(*) FROM T", "0");
    }

    @Test
    void protectedDatabaseDoesNotDeserializeObjects() throws SQLException {
        fixture.cluster.protect();
        SqlSession session = fixture.session();
        UUID object = new UUID(1, 2);
        run(session, "CREATE TABLE T(ID INT PRIMARY KEY, O JAVA_OBJECT)");
        String insert = "INSERT INTO T VALUES (1, ?)";
        session.execute(insert, h2 -> {
            try (PreparedStatement statement = h2.prepareStatement(insert)) {
                statement.setObject(1, object, Types.JAVA_OBJECT);
                return statement.executeUpdate();
            }
        });
        assertFalse(query(session, "SELECT LENGTH(CAST(O AS VARBINARY)) FROM T").isEmpty());
        SQLException e = assertThrows(SQLException.class, () -> object(session));
        assertTrue(e.getMessage().contains("Deserialization of JAVA_OBJECT is not allowed"), e.getMessage());
        ClusterSettings.ALLOW_JAVA.set(administrator, true);
        assertEquals(object, object(session));
    }

    private static Object object(SqlSession session) throws SQLException {
        String sql = "SELECT O FROM T";
        return session.execute(sql, h2 -> {
            try (Statement statement = h2.createStatement();
                    ResultSet rows = statement.executeQuery(sql)) {
                rows.next();
                return rows.getObject(1);
            }
        });
    }
}
