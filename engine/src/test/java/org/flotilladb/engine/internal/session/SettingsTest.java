package org.flotilladb.engine.internal.session;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.query;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.SQLException;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.SqlFixture;
import org.flotilladb.engine.internal.mirror.DatabaseSettings;
import org.h2.command.dml.SetTypes;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The effect of each setting that H2's SET changes. The table in DESIGN.md has the same groups. */
class SettingsTest {
    /** Stored in the catalog: they apply to every process, also after a restart. */
    private static final Map<String, String> STORED = Map.ofEntries(
            Map.entry("ALLOW_LITERALS", "1"),
            Map.entry("CACHE_SIZE", "12345"),
            Map.entry("COLLATION", "GERMAN STRENGTH PRIMARY"),
            Map.entry("DB_CLOSE_DELAY", "7"),
            Map.entry("DEFAULT_LOCK_TIMEOUT", "4321"),
            Map.entry("DEFAULT_TABLE_TYPE", "1"),
            Map.entry("IGNORECASE", "1"),
            Map.entry("IGNORE_CATALOGS", "1"),
            Map.entry("JAVA_OBJECT_SERIALIZER", "NULL"),
            Map.entry("LOCK_MODE", "1"),
            Map.entry("MAX_LENGTH_INPLACE_LOB", "100"),
            Map.entry("MAX_MEMORY_ROWS", "5000"),
            Map.entry("MAX_MEMORY_UNDO", "6000"),
            Map.entry("RETENTION_TIME", "70000"),
            Map.entry("TRACE_MAX_FILE_SIZE", "3"),
            Map.entry("WRITE_DELAY", "800"));

    /** Stored in H2's memory: they apply to all sessions of the process until it closes the database. */
    private static final Map<String, String> WHILE_OPEN = Map.of(
            "BUILTIN_ALIAS_OVERRIDE", "TRUE",
            "DEFAULT_NULL_ORDERING", "HIGH",
            "MAX_OPERATION_MEMORY", "12345",
            "MODE", "MySQL",
            "OPTIMIZE_REUSE_RESULTS", "0",
            "QUERY_STATISTICS", "TRUE",
            "REFERENTIAL_INTEGRITY", "FALSE");

    /** They apply to one session. */
    private static final Set<String> OF_SESSIONS = Set.of(
            "@",
            "CATALOG",
            "LAZY_QUERY_EXECUTION",
            "LOCK_TIMEOUT",
            "NON_KEYWORDS",
            "QUERY_TIMEOUT",
            "SCHEMA",
            "SCHEMA_SEARCH_PATH",
            "THROTTLE",
            "TIME ZONE",
            "TRUNCATE_LARGE_LENGTH",
            "VARIABLE_BINARY");

    /** H2 ignores these settings, or they concern its files and traces, which a mirror does not have. */
    private static final Set<String> WITHOUT_MEANING = Set.of(
            "CREATE_BUILD",
            "DATABASE_EVENT_LISTENER",
            "MAX_LOG_SIZE",
            "QUERY_STATISTICS_MAX_ENTRIES",
            "TRACE_LEVEL_FILE",
            "TRACE_LEVEL_SYSTEM_OUT");

    /** Rejected by H2, by the driver, or by the engine. */
    private static final Set<String> REJECTED =
            Set.of("AUTHENTICATOR", "CLUSTER", "EXCLUSIVE", "READONLY", "REDO_LOG_BINARY");

    private final SqlFixture fixture = new SqlFixture();

    @AfterEach
    void close() {
        fixture.close();
    }

    @Test
    void everySettingOfH2IsClassified() {
        Set<String> known = new TreeSet<>(STORED.keySet());
        known.addAll(WHILE_OPEN.keySet());
        known.addAll(OF_SESSIONS);
        known.addAll(WITHOUT_MEANING);
        known.addAll(REJECTED);
        assertEquals(new TreeSet<>(SetTypes.getTypes()), known);
    }

    @Test
    void storedSettingsApplyToEveryProcessAndAfterRestart() throws SQLException {
        SqlDatabase process = fixture.process();
        SqlSession here = fixture.session(process);
        SqlSession there = fixture.session();
        for (Map.Entry<String, String> setting : STORED.entrySet()) {
            run(here, "SET " + setting.getKey() + " " + setting.getValue());
        }
        String expected = query(here, "SCRIPT NODATA NOPASSWORDS");
        for (Map.Entry<String, String> setting : STORED.entrySet()) {
            if (!setting.getValue().equals("NULL")) {
                assertTrue(expected.contains("SET " + setting.getKey() + " " + setting.getValue()), expected);
            }
        }
        assertEquals(expected, query(there, "SCRIPT NODATA NOPASSWORDS"));
        here.close();
        process.close();
        there.close();
        assertEquals(expected, query(fixture.session(), "SCRIPT NODATA NOPASSWORDS"));
    }

    @Test
    void databaseSettingsSurviveCatalogChanges() throws SQLException {
        SqlDatabase process = fixture.process();
        SqlSession here = fixture.session(process, "MODE=PostgreSQL");
        for (Map.Entry<String, String> setting : WHILE_OPEN.entrySet()) {
            run(here, "SET " + setting.getKey() + " " + setting.getValue());
        }
        DatabaseSettings before = settings(here);
        assertEquals("MySQL", before.mode().getName());
        for (String sql : new String[] {"CREATE TABLE a (id INT)", "CREATE TABLE b (id INT)"}) {
            run(fixture.session(), sql);
            query(here, "SELECT * FROM a");
            assertEquals(before, settings(here));
        }
    }

    private static DatabaseSettings settings(SqlSession session) {
        return DatabaseSettings.of(((FlotillaSession) session).h2Session().getDatabase());
    }

    @Test
    void nullOrderSurvivesCatalogChange() throws SQLException {
        SqlSession here = fixture.session();
        run(
                here,
                "CREATE TABLE before (v INT)",
                "CREATE INDEX before_v ON before(v)",
                "INSERT INTO before VALUES (1), (NULL), (2)",
                "SET DEFAULT_NULL_ORDERING HIGH",
                "CREATE TABLE after (v INT)",
                "CREATE INDEX after_v ON after(v)",
                "INSERT INTO after VALUES (1), (NULL), (2)");
        for (int i = 0; i < 2; i++) {
            check(here, "SELECT v FROM before ORDER BY v", "1;2;null");
            check(here, "SELECT v FROM after ORDER BY v", "1;2;null");
            check(here, "SELECT COUNT(*) FROM after WHERE v IS NULL", "1");
            run(fixture.session(), "CREATE TABLE x" + i + " (id INT)");
        }
        check(fixture.session(), "SELECT v FROM after ORDER BY v", "null;1;2");
    }

    @Test
    void disabledReferentialIntegritySurvivesCatalogChange() throws SQLException {
        SqlSession here = fixture.session();
        run(
                here,
                "CREATE TABLE p (id INT PRIMARY KEY)",
                "CREATE TABLE c (p INT REFERENCES p)",
                "CREATE TABLE d (p INT REFERENCES p)",
                "ALTER TABLE c SET REFERENTIAL_INTEGRITY FALSE",
                "INSERT INTO c VALUES (1)");
        run(fixture.session(), "CREATE TABLE x (id INT)");
        run(here, "INSERT INTO c VALUES (2)");
        assertEquals("23506", fails(here, "INSERT INTO d VALUES (2)").getSQLState());
        fails(here, "ALTER TABLE c ADD e INT NOT NULL");
        run(here, "INSERT INTO c VALUES (3)", "ALTER TABLE c SET REFERENTIAL_INTEGRITY TRUE");
        assertEquals("23506", fails(here, "INSERT INTO c VALUES (4)").getSQLState());
    }

    @Test
    void namedStatementsSurviveCatalogChanges() throws SQLException {
        SqlSession here = fixture.session();
        run(
                here,
                "CREATE TABLE t (id INT)",
                "/* first */ PREPARE plus(INT) AS SELECT ?1 + 1",
                "PREPARE \"add\"(INT) AS INSERT INTO t VALUES (?1)",
                "PREPARE gone(INT) AS SELECT ?1",
                "DEALLOCATE gone");
        run(fixture.session(), "CREATE TABLE x (id INT)");
        check(here, "EXECUTE plus(2)", "3");
        run(here, "EXECUTE \"add\"(7)");
        check(here, "SELECT id FROM t", "7");
        fails(here, "EXECUTE gone(1)");
    }

    @Test
    void clusterRejectsAdministratorWithoutPassword() throws SQLException {
        SqlSession here = fixture.session();
        for (String sql : new String[] {
            "CREATE USER IF NOT EXISTS \"\" SALT '' HASH '' ADMIN", "CREATE USER boss PASSWORD '' ADMIN"
        }) {
            SQLException e = fails(here, sql);
            assertEquals("HYC00", e.getSQLState());
            assertTrue(e.getMessage().contains("PASSWORD '...' ADMIN"), e.getMessage());
        }
        run(
                here,
                "CREATE USER IF NOT EXISTS sa SALT '' HASH '' ADMIN",
                "CREATE USER guest PASSWORD ''",
                "CREATE USER boss PASSWORD 'x' ADMIN");
        check(here, "SELECT COUNT(*) FROM INFORMATION_SCHEMA.USERS", "3");
    }
}
