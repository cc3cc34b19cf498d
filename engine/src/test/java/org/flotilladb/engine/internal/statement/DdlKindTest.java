package org.flotilladb.engine.internal.statement;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Properties;
import org.h2.jdbc.JdbcConnection;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The classification of DDL statements by their parsed commands. */
public class DdlKindTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '~',
            value = {
                "CREATE TABLE T(ID INT) | SINGLE",
                "create table t(id int); | SINGLE",
                "/* first; */ CREATE TABLE T(ID INT); -- the end; | SINGLE",
                "/* /* first */ ; */ CREATE TABLE T(ID INT) | SINGLE",
                "COMMENT ON TABLE T IS 'a; b' | SINGLE",
                "CREATE ALIAS F AS $$ int f() { return 1; } $$ | SINGLE",
                "CREATE TABLE \"a;b\"(ID INT) | SINGLE",
                "CREATE GLOBAL TEMPORARY TABLE G(ID INT) TRANSACTIONAL | SCRIPT",
                "ALTER TABLE T ADD IS_TRANSACTIONAL BOOLEAN | SINGLE",
                "INSERT INTO T VALUES (?, 1); CREATE TABLE U(ID INT) | SCRIPT",
                "EXECUTE IMMEDIATE 'CREATE TABLE T(ID INT)' | SCRIPT",
                "RUNSCRIPT FROM ? | SCRIPT",
                "CREATE TABLE IF NOT EXISTS U(ID INT) | CONDITIONAL",
                "CREATE TABLE IF NOT EXISTS T(ID INT) | LOCAL",
                "DROP TABLE IF EXISTS U | LOCAL",
                "CREATE UNIQUE INDEX IF NOT EXISTS I ON T(ID) | CONDITIONAL",
                "CREATE VIEW IF NOT EXISTS V AS SELECT 1 | SINGLE",
                "CREATE SEQUENCE S | SINGLE",
                "DROP TABLE IF EXISTS T | CONDITIONAL",
                "DROP TABLE T IF EXISTS | CONDITIONAL",
                "ALTER TABLE \"a b\".T ADD IF NOT EXISTS C INT | CONDITIONAL",
                "ALTER TABLE T DROP COLUMN IF EXISTS C | SINGLE",
                "ALTER TABLE T DROP CONSTRAINT IF EXISTS C | CONDITIONAL",
                "ALTER TABLE T DROP COLUMN C | SINGLE",
                "ALTER TABLE T ADD CONSTRAINT IF NOT EXISTS C CHECK (ID > 0) | SINGLE",
                "TRUNCATE TABLE T | CONDITIONAL",
                "TRUNCATE TABLE T RESTART IDENTITY | SINGLE",
                "CREATE LOCAL TEMPORARY TABLE L(ID INT) | LOCAL",
                "CREATE LOCAL TEMPORARY TABLE L(ID INT) TRANSACTIONAL | LOCAL",
                "CREATE LOCAL TEMPORARY TABLE L(ID INT REFERENCES T(ID)) | SINGLE",
                "CREATE GLOBAL TEMPORARY TABLE G(ID INT) | SHARED",
                "CREATE TEMPORARY TABLE G(ID INT) | SHARED"
            })
    void ddlKindIsDerivedFromParsedCommand(String sql, DdlKind kind) throws SQLException {
        assertEquals(kind, describe(sql).ddl());
    }

    private static StatementDescription describe(String sql) throws SQLException {
        try (Connection h2 = new org.h2.Driver().connect("jdbc:h2:mem:", new Properties());
                Statement setup = h2.createStatement()) {
            setup.execute(
                    "CREATE TABLE T(ID INT PRIMARY KEY, C INT); CREATE SCHEMA \"a b\"; CREATE TABLE \"a b\".T(ID INT)");
            return StatementAnalyzer.describe((JdbcConnection) h2, sql);
        }
    }

    @Test
    void commentsBeforeStatementMayContainKeywords() throws SQLException {
        assertNull(describe("/* create Order */ insert into t values (1, 1)").ddl());
        assertEquals(
                DdlKind.SINGLE,
                describe("/* nested /* comment */ */ CREATE TABLE u (id INT)").ddl());
    }

    @Test
    void textIsCutAroundEachDdlStatement() throws SQLException {
        assertEquals(
                List.of(
                        "INSERT INTO T VALUES (1, 1); CALL ';'",
                        " /* ; */ CREATE TABLE U(ID INT);",
                        " DROP TABLE U; -- end"),
                describe("INSERT INTO T VALUES (1, 1); CALL ';'; /* ; */ CREATE TABLE U(ID INT);; DROP TABLE U; -- end")
                        .parts());
    }
}
