package org.flotilladb.engine.internal.definition;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.query;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.SQLException;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.SqlFixture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Definitions load in the order of their dependencies, and no DDL statement commits a catalog that does not load. */
class DefinitionOrderTest {
    private static final String FINDINGS = "SELECT MESSAGE FROM FLOTILLA_CHECK() WHERE DAMAGE IS NOT NULL";

    private final SqlFixture fixture = new SqlFixture();

    @AfterEach
    void close() {
        fixture.close();
    }

    /** Each case ends with a table T, whose column V gets the value 7 by default. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            CREATE SEQUENCE s START WITH 7; CREATE DOMAIN d AS INT DEFAULT NEXT VALUE FOR s; CREATE TABLE t (v d)
            CREATE DOMAIN d AS INT; CREATE TABLE t (v d); CREATE TABLE u AS SELECT 7 x; ALTER DOMAIN d SET DEFAULT (SELECT x FROM u)
            CREATE TABLE t (v INT); CREATE TABLE u AS SELECT 7 x; ALTER TABLE t ALTER v SET DEFAULT (SELECT x FROM u)
            CREATE VIEW w AS SELECT 1 x; CREATE TABLE t (v INT DEFAULT (SELECT x FROM w)); CREATE TABLE u AS SELECT 7 x; CREATE OR REPLACE VIEW w AS SELECT x FROM u
            CREATE TABLE u AS SELECT 7 x; CREATE TABLE t (v INT DEFAULT (SELECT x FROM u)); ALTER TABLE u RENAME TO other
            CREATE TABLE u AS SELECT 7 x; CREATE TABLE t (v INT DEFAULT 7 CHECK v IN (SELECT x FROM u)); ALTER TABLE u RENAME COLUMN x TO y
            CREATE TABLE u (v INT DEFAULT 7); CREATE SYNONYM t FOR u; ALTER TABLE u RENAME TO other
            CREATE TABLE u (x INT); CREATE SCHEMA a; CREATE SYNONYM a.s FOR PUBLIC.u; DROP SCHEMA a CASCADE; CREATE TABLE t (v INT DEFAULT 7); DROP TABLE u
            CREATE DOMAIN d AS INT DEFAULT 7; COMMENT ON DOMAIN d IS 'x'; CREATE TABLE t (v d); ALTER DOMAIN d RENAME TO e
            CREATE SCHEMA a; CREATE TABLE a.u (x INT); CREATE ROLE r; GRANT SELECT ON a.u TO r; ALTER SCHEMA a RENAME TO b; CREATE TABLE t (v INT DEFAULT 7)
            SET BUILTIN_ALIAS_OVERRIDE TRUE; CREATE ALIAS sqrt FOR 'java.lang.Math.cbrt'; CREATE TABLE t (x INT DEFAULT 343, v INT AS PUBLIC.sqrt(x))
            CREATE SEQUENCE "ä"".(" START WITH 7; CREATE DOMAIN "d'--" AS INT DEFAULT NEXT VALUE FOR "ä"".("; CREATE TABLE t (v "d'--")
            """)
    void otherProcessLoadsDefinitions(String statements) throws SQLException {
        // Closing returns the values of sequences that the process has reserved.
        try (SqlDatabase first = fixture.process()) {
            run(fixture.session(first), statements.split("; "));
        }
        SqlSession other = fixture.session();
        run(other, "INSERT INTO t (v) VALUES (DEFAULT)");
        check(other, "SELECT v FROM t", "7");
        check(other, FINDINGS, "");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            CREATE TABLE u (x INT); CREATE DOMAIN d AS INT DEFAULT (SELECT x FROM u) | DROP TABLE u | domain PUBLIC.D
            CREATE TABLE u (x INT, y INT); CREATE DOMAIN d AS INT DEFAULT (SELECT x FROM u) | ALTER TABLE u DROP x | domain PUBLIC.D
            CREATE DOMAIN d AS INT; CREATE TABLE t (v d) | ALTER DOMAIN d SET DEFAULT (SELECT MAX(v) FROM t) | domain PUBLIC.D
            CREATE VIEW w AS SELECT 1 x; CREATE TABLE t (v INT CONSTRAINT c CHECK v IN (SELECT x FROM w)) | CREATE OR REPLACE VIEW w AS SELECT 1 y | constraint PUBLIC.C
            CREATE VIEW w AS SELECT 1 x; CREATE TABLE t (v INT DEFAULT (SELECT x FROM w)) | CREATE OR REPLACE VIEW w AS SELECT MAX(v) x FROM t | table PUBLIC.T
            CREATE GLOBAL TEMPORARY TABLE u (x INT) | CREATE DOMAIN d AS INT DEFAULT (SELECT x FROM u) | domain PUBLIC.D
            """)
    void statementIsUndoneIfCatalogWouldNotLoad(String setup, String statement, String victim) throws SQLException {
        SqlSession session = fixture.session();
        run(session, setup.split("; "));
        String before = query(fixture.session(), "SCRIPT NOPASSWORDS");
        SQLException e = fails(session, statement);
        assertEquals("55000", e.getSQLState(), e::toString);
        assertTrue(e.getMessage().contains(victim), e::toString);
        assertEquals(before, query(fixture.session(), "SCRIPT NOPASSWORDS"));
        run(session, "CREATE TABLE next (id INT)", "DROP ALL OBJECTS");
    }

    @Test
    void viewMayLoseItsTableAsInH2() throws SQLException {
        run(fixture.session(), "CREATE TABLE t (x INT)", "CREATE VIEW w AS TABLE t", "ALTER TABLE t RENAME TO u");
        SqlSession other = fixture.session();
        assertEquals("90109", fails(other, "SELECT * FROM w").getSQLState());
        run(other, "DROP VIEW w");
    }
}
