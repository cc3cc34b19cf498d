package org.flotilladb.engine.internal.mirror;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.query;
import static org.flotilladb.engine.internal.SqlFixture.run;

import java.sql.SQLException;
import java.util.List;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.SqlFixture;
import org.flotilladb.engine.internal.StoredCatalog;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Processes whose URLs have other settings than those with which the objects were defined. */
class RecordedSettingsTest {
    private static final String MODE =
            "SELECT SETTING_VALUE FROM INFORMATION_SCHEMA.SETTINGS WHERE SETTING_NAME = 'MODE'";
    private static final String MYSQL_TABLE =
            "CREATE TABLE t (id INT PRIMARY KEY, made INT DEFAULT (UNIX_TIMESTAMP()))";

    private final SqlFixture fixture = new SqlFixture();

    @AfterEach
    void close() {
        fixture.close();
    }

    @Test
    void urlWithoutModeTakesTheModeThatDefinitionsNeed() throws SQLException {
        fixture.session();
        run(fixture.session("MODE=MySQL"), "CREATE VIEW w AS SELECT UNIX_TIMESTAMP() > 0 AS x", MYSQL_TABLE);
        SqlSession tool = fixture.session();
        check(tool, "SELECT x FROM w", "TRUE");
        run(tool, "INSERT INTO t (id) VALUES 1", "ALTER TABLE t ADD z INT");
    }

    @Test
    void urlWithoutSettingsGetsTheResultsOfTheApplication() throws SQLException {
        SqlSession earlyTool = fixture.session();
        run(
                fixture.session("MODE=PostgreSQL", "DEFAULT_NULL_ORDERING=HIGH", "DEFAULT_ESCAPE=!"),
                "CREATE TABLE t (n INT, code VARCHAR, label VARCHAR GENERATED ALWAYS AS (REGEXP_REPLACE(code, '-', ':')))",
                "INSERT INTO t (n, code) VALUES (1, 'a-b-c'), (NULL, '%')",
                "CREATE VIEW least AS SELECT label FROM t ORDER BY n LIMIT 1");

        for (SqlSession tool : List.of(fixture.session(), earlyTool)) {
            run(tool, "UPDATE t SET n = n + 1");
            check(tool, "SELECT * FROM least", "a:b-c");
            check(tool, "SELECT COUNT(*) FROM t WHERE code LIKE '!%'", "1");
        }
    }

    @Test
    void urlAndSetOverruleTheRecordedMode() throws SQLException {
        SqlSession application = fixture.session("MODE=Oracle");
        run(application, "CREATE TABLE t (id INT)");
        check(fixture.session("MODE=REGULAR"), MODE, "REGULAR");

        SqlDatabase process = fixture.process();
        run(fixture.session(process), "SET MODE REGULAR");
        run(application, "CREATE TABLE u (id INT)");

        check(fixture.session(process), "SELECT COUNT(*) FROM u WHERE '' IS NULL", "0");
        check(fixture.session(process), MODE, "REGULAR");
    }

    @Test
    void laterDefinitionInAnotherModeChangesNoUrl() throws SQLException {
        run(fixture.session(), "CREATE TABLE first (id INT)");
        run(fixture.session("MODE=MySQL"), MYSQL_TABLE);
        SqlSession application = fixture.session();
        check(application, MODE, "REGULAR");
        run(application, "INSERT INTO t (id) VALUES 1");
    }

    @Test
    void urlWithAnotherModeKeepsItAndUsesTable() throws SQLException {
        run(fixture.session("MODE=MySQL"), MYSQL_TABLE);
        SqlSession tool = fixture.session("MODE=PostgreSQL");
        check(tool, MODE, "PostgreSQL");
        run(tool, "INSERT INTO t (id) VALUES 1", "CREATE INDEX i ON t (made)");
        check(tool, "SELECT id FROM t WHERE made > 0", "1");
    }

    @Test
    void lowerCaseDatabaseOfEarlierReleaseOpensWithoutSetting() throws SQLException {
        run(fixture.session("MODE=MySQL", "DATABASE_TO_LOWER=TRUE"), MYSQL_TABLE);
        new StoredCatalog(fixture).removeSettings();
        run(fixture.session(), "INSERT INTO t (id) VALUES 1");
    }

    @Test
    void tablesOfTheOtherCaseAreInASchemaOfTheirOwn() throws SQLException {
        run(fixture.session(), "CREATE TABLE t AS SELECT 1 AS id");
        SqlSession lower = fixture.session("DATABASE_TO_LOWER=TRUE");
        run(
                lower,
                "CREATE TABLE t AS SELECT 2 AS id",
                "CREATE TABLE u (id INT)",
                "CREATE INDEX i ON \"PUBLIC\".\"T\" (\"ID\")");
        check(lower, "SELECT * FROM \"PUBLIC\".\"T\", t", "1,2");
        check(fixture.session(), "SELECT * FROM t, \"public\".\"t\"", "1,2");
    }

    @Test
    void indexOfEnumHasTheSameKeysWithoutSetting() throws SQLException {
        SqlSession application = fixture.session("ZERO_BASED_ENUMS=TRUE");
        run(application, "CREATE TABLE t (e ENUM('a', 'b') UNIQUE)");
        run(fixture.session(), "INSERT INTO t VALUES 'a'");
        check(application, "SELECT FINDING FROM FLOTILLA_CHECK() WHERE DAMAGE", "");
    }

    @Test
    void namesThatAreKeywordsNeedNoSetting() throws SQLException {
        run(
                fixture.session(fixture.process(), "NON_KEYWORDS=USER,VALUE"),
                "CREATE TABLE user (value INT CHECK value > 0, twice INT AS value * 2)",
                "CREATE VIEW w AS SELECT twice FROM user WHERE value > 0",
                "INSERT INTO user (value) VALUES 1");
        check(fixture.session(), "SELECT * FROM w", "2");
    }

    @ParameterizedTest
    @ValueSource(strings = {"DATABASE_TO_LOWER=TRUE", "DATABASE_TO_UPPER=FALSE", "CASE_INSENSITIVE_IDENTIFIERS=TRUE"})
    void schemaFlotillaHasItsDocumentedNames(String setting) throws SQLException {
        SqlSession session = fixture.session(setting);
        run(session, "CREATE TABLE t (id INT PRIMARY KEY)", "CREATE VIEW w AS SELECT FINDING FROM FLOTILLA_CHECK('t')");
        check(fixture.session(setting), "SELECT * FROM w", "SUMMARY");
        check(session, "SELECT FINDING FROM flotilla_check()", "SUMMARY");
        query(session, "SELECT REGION_ID FROM FLOTILLA.FLOTILLA_REGIONS('t')");
        query(session, "SELECT STATUS_VALUE FROM FLOTILLA_STATUS()");
        query(session, "SELECT JOB_ID FROM FLOTILLA.JOBS");
    }
}
