package org.flotilladb.engine.internal.definition;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.query;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.backup.BackupListener;
import org.flotilladb.engine.backup.RestoreTarget;
import org.flotilladb.engine.factory.StoredBackups;
import org.flotilladb.engine.internal.SqlFixture;
import org.flotilladb.engine.internal.StoredCatalog;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A definition that does not load keeps its name and its rows, says what is missing, and can be dropped. */
class UnloadedDefinitionsTest {
    private static final String PRESENT = "java.lang.Math";
    private static final String MISSING = "missing.Type";
    private static final String FINDINGS =
            "SELECT DISTINCT FINDING, TABLE_NAME FROM FLOTILLA_CHECK() WHERE FINDING NOT IN ('SUMMARY', 'CLASS_MISSING')";

    private final SqlFixture fixture = new SqlFixture();
    private final StoredCatalog catalog = new StoredCatalog(fixture);
    private SqlSession application;

    @BeforeEach
    void createFunction() throws SQLException {
        application = fixture.session();
        run(
                application,
                "CREATE ALIAS f FOR '" + PRESENT + ".cbrt'",
                "CREATE TABLE parent (id INT PRIMARY KEY)",
                "INSERT INTO parent VALUES 1, 2");
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    private SqlSession withoutClass(String... statements) throws SQLException {
        run(application, statements);
        catalog.replace(PRESENT, MISSING);
        return fixture.session();
    }

    private SqlSession withUnloadedTable() throws SQLException {
        return withoutClass(
                "CREATE DOMAIN d AS INT",
                "CREATE SEQUENCE s",
                "CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, p d REFERENCES parent, v INT AS f(p), n INT DEFAULT NEXT VALUE FOR s)",
                "CREATE INDEX t_v ON t (v)",
                "CREATE TABLE child (t INT REFERENCES t)",
                "CREATE VIEW w AS TABLE t",
                "CREATE SYNONYM syn FOR t",
                "CREATE USER u PASSWORD 'x'",
                "GRANT SELECT ON t TO u",
                "INSERT INTO t (p) VALUES 1");
    }

    private static void assertExplained(SqlSession session, String reason, String... statements) {
        for (String sql : statements) {
            SQLException e = fails(session, sql);
            assertTrue(e.getMessage().contains(reason), () -> sql + ": " + e);
        }
    }

    @Test
    void eachUseOfTableSaysWhatIsMissing() throws SQLException {
        SqlSession tool = withUnloadedTable();
        assertExplained(
                tool,
                MISSING,
                "SELECT * FROM t",
                "SELECT COUNT(*) FROM t",
                "SELECT v FROM parent JOIN t USING (id)",
                "SELECT * FROM syn",
                "SELECT * FROM w",
                "SELECT id FROM w",
                "INSERT INTO t VALUES (5, 1, DEFAULT, 1)",
                "INSERT INTO t (p) VALUES 1",
                "MERGE INTO t KEY (id) VALUES (5, 1, DEFAULT, 1)",
                "UPDATE t SET p = 2",
                "DELETE FROM t",
                "TRUNCATE TABLE t",
                "ALTER TABLE t ADD z INT",
                "ALTER TABLE t RENAME TO other",
                "CREATE INDEX i ON t (p)",
                "CREATE TABLE other (t INT REFERENCES t)",
                "SELECT * FROM FLOTILLA_CHECK('t')",
                "SCRIPT",
                "SCRIPT NODATA");
        assertEquals("55000", fails(tool, "SELECT * FROM t").getSQLState());
        check(tool, FINDINGS, "DEFINITION,PUBLIC.CHILD;DEFINITION,PUBLIC.T");
        for (String table : query(
                        tool,
                        "SELECT TABLE_NAME FROM INFORMATION_SCHEMA.TABLES WHERE TABLE_SCHEMA = 'INFORMATION_SCHEMA'")
                .split(";")) {
            query(tool, "SELECT * FROM INFORMATION_SCHEMA." + table);
        }
    }

    @Test
    void tableKeepsItsNameItsRowsAndItsDependencies() throws SQLException {
        SqlSession tool = withUnloadedTable();
        assertEquals("42S01", fails(tool, "CREATE TABLE t (id INT)").getSQLState());
        assertExplained(
                tool,
                MISSING,
                "CREATE INDEX t_v ON parent (id)",
                "DROP SEQUENCE s",
                "DROP DOMAIN d",
                "DROP ALIAS f",
                "ALTER TABLE parent RENAME TO other",
                "ALTER TABLE parent ADD z INT");
        run(tool, "CREATE TABLE IF NOT EXISTS t (id INT)", "ALTER USER u SET PASSWORD 'y'", "ANALYZE TABLE parent");
        for (int i = 0; i < 20; i++) {
            run(tool, "CREATE TABLE other" + i + " (id INT PRIMARY KEY)");
        }
        catalog.replace(MISSING, PRESENT);
        SqlSession repaired = fixture.session();
        check(repaired, "SELECT * FROM w WHERE v = 1", "1,1,1,1");
        check(repaired, FINDINGS, "");
    }

    @Test
    void foreignKeysOfTableRejectWritesThatTheyCannotCheck() throws SQLException {
        SqlSession tool = withUnloadedTable();
        assertExplained(
                tool,
                MISSING,
                "DELETE FROM parent",
                "UPDATE parent SET id = id + 10",
                "TRUNCATE TABLE parent",
                "INSERT INTO child VALUES 99");
        run(tool, "INSERT INTO parent VALUES 3");
        check(tool, "SELECT COUNT(*) FROM parent", "3");
    }

    @Test
    void dropRemovesTableWithItsKeysAndParts() throws SQLException {
        int keys = catalog.tableKeyCount();
        int definitions = catalog.definitionCount();
        SqlSession tool = withUnloadedTable();
        assertEquals("90107", fails(tool, "DROP TABLE t").getSQLState());
        run(tool, "DROP TABLE t CASCADE", "INSERT INTO child VALUES 99", "DROP VIEW w", "DROP TABLE child");
        run(tool, "DROP DOMAIN d", "DROP SEQUENCE s", "DROP USER u");
        assertEquals(keys, catalog.tableKeyCount());
        assertEquals(definitions, catalog.definitionCount());
        run(tool, "DELETE FROM parent", "CREATE TABLE t (id INT)", "SCRIPT");
        check(fixture.session(), FINDINGS, "");
    }

    @Test
    void dropAllObjectsRemovesWhatDoesNotLoad() throws SQLException {
        run(application, "CREATE DOMAIN e AS INT DEFAULT f(RAND())", "ALTER TABLE parent ADD CHECK f(id) > 0");
        run(withUnloadedTable(), "DROP ALL OBJECTS");
        assertEquals(0, catalog.tableKeyCount());
        check(fixture.session(), FINDINGS, "");
    }

    @Test
    void backupIsWrittenAndNamesTable(@TempDir Path directory) throws SQLException {
        Path file = directory.resolve("all.backup");
        assertExplained(withUnloadedTable(), "table PUBLIC.T", "CALL FLOTILLA_BACKUP('" + file + "')");
        assertTrue(Files.exists(file));
    }

    @Test
    void tableWithoutItsCheckIsReadOnly() throws SQLException {
        SqlSession tool =
                withoutClass("ALTER TABLE parent ADD x INT", "ALTER TABLE parent ADD CONSTRAINT c CHECK f(id) > 0");
        check(tool, "SELECT id FROM parent", "1;2");
        assertExplained(
                tool,
                MISSING,
                "INSERT INTO parent (id) VALUES -1",
                "UPDATE parent SET id = -id",
                "ALTER TABLE parent DROP x",
                "ALTER TABLE parent RENAME COLUMN id TO other",
                "SCRIPT");
        run(tool, "ALTER TABLE parent DROP CONSTRAINT c", "INSERT INTO parent (id) VALUES -1", "SCRIPT");
    }

    @Test
    void tableWithoutItsIndexIsReadOnly() throws SQLException {
        run(application, "CREATE TABLE t (v INT)", "CREATE INDEX i ON t (v)", "INSERT INTO t VALUES 1");
        catalog.replace("CREATE INDEX", "CREATE NOVEL INDEX");
        SqlSession tool = fixture.session();
        check(tool, "SELECT v FROM t WHERE v = 1", "1");
        assertExplained(tool, "index PUBLIC.I", "INSERT INTO t VALUES 2", "DELETE FROM t", "TRUNCATE TABLE t");
        run(tool, "ALTER TABLE t DROP CONSTRAINT i", "UPDATE t SET v = 2", "CREATE INDEX i ON t (v)");
        check(tool, "SELECT FINDING FROM FLOTILLA_CHECK() WHERE DAMAGE", "");
    }

    @Test
    void domainsSayWhatIsMissing() throws SQLException {
        SqlSession tool = withoutClass(
                "CREATE SCHEMA a",
                "CREATE DOMAIN a.d AS INT DEFAULT f(RAND())",
                "CREATE DOMAIN e AS INT CONSTRAINT c CHECK f(VALUE) > 0",
                "CREATE TABLE t (v a.d)",
                "CREATE TABLE u (v e)");
        assertExplained(
                tool,
                MISSING,
                "SELECT * FROM t",
                "SELECT CAST(1 AS a.d)",
                "CREATE TABLE other (v a.d)",
                "ALTER DOMAIN a.d SET DEFAULT 1",
                "ALTER SCHEMA a RENAME TO b",
                "INSERT INTO u VALUES -1");
        run(tool, "DROP TABLE t", "DROP DOMAIN a.d", "ALTER DOMAIN e DROP CONSTRAINT c", "INSERT INTO u VALUES -1");
        check(tool, FINDINGS, "");
    }

    @Test
    void triggerWithoutItsClassRejectsWrites() throws SQLException {
        run(application, "CREATE FORCE TRIGGER g BEFORE INSERT ON parent FOR EACH ROW CALL '" + MISSING + "'");
        SqlSession tool = fixture.session();
        assertExplained(tool, MISSING, "INSERT INTO parent VALUES 3");
        run(tool, "DROP TRIGGER g", "INSERT INTO parent VALUES 3");
    }

    @Test
    void checkBackupRestoreAndScriptNameMissingClasses(@TempDir Path directory) throws Exception {
        run(
                application,
                "CREATE FORCE TRIGGER g BEFORE INSERT ON parent FOR EACH ROW CALL 'shop.Audit'",
                "CREATE FORCE ALIAS price FOR 'shop.Pr\u00e9is.of(java.lang.String)'",
                "CREATE FORCE AGGREGATE total FOR 'shop.Total'");
        check(
                application,
                "SELECT FINDING, DAMAGE, TABLE_NAME FROM FLOTILLA_CHECK('PARENT')",
                "CLASS_MISSING,FALSE,PUBLIC.PARENT;SUMMARY,null,null");
        Path file = directory.resolve("all.backup");
        Path script = directory.resolve("all.sql");
        for (String text : List.of(
                query(application, "SELECT MESSAGE FROM FLOTILLA_CHECK()"),
                query(application, "CALL FLOTILLA_BACKUP('" + file + "')"),
                query(application, "SCRIPT TO '" + script + "'"),
                restoreNotes(file))) {
            assertTrue(text.contains("trigger PUBLIC.G of PUBLIC.PARENT needs the class shop.Audit,"), text);
            assertTrue(text.contains("alias PUBLIC.PRICE needs the class shop.Pr\u00e9is,"), text);
            assertTrue(text.contains("aggregate PUBLIC.TOTAL needs the class shop.Total,"), text);
            assertFalse(text.contains("alias PUBLIC.F "), text);
        }
        run(application, "DROP ALL OBJECTS", "RUNSCRIPT FROM '" + script + "'");
        check(application, "SELECT COUNT(*) FROM FLOTILLA_CHECK() WHERE FINDING = 'CLASS_MISSING'", "3");
    }

    private String restoreNotes(Path file) throws IOException, SQLException {
        StringBuilder notes = new StringBuilder();
        BackupListener listener = new BackupListener() {
            @Override
            public void progress(String phase, long doneKeys, long totalKeys, long doneBytes) {}

            @Override
            public void note(String message) {
                notes.append(message);
            }
        };
        StoredBackups.verify(file.toString(), null, listener)
                .restore(new RestoreTarget(fixture.cluster.process(), "copy", "SA", "secret", false), 1, listener);
        return notes.toString();
    }

    @Test
    void tableOfNewerReleaseSaysSoAndCanBeDropped() throws SQLException {
        catalog.replace("WITH \"1\"", "WITH \"1 has a novelty\"");
        SqlSession tool = fixture.session();
        assertExplained(tool, "newer release", "SELECT * FROM parent");
        run(tool, "DROP TABLE parent");
        assertEquals(0, catalog.tableKeyCount());
    }

    @Test
    void definitionLoadsWhenItsDependencyIsCreated() throws SQLException {
        run(
                application,
                "CREATE SEQUENCE s",
                "CREATE DOMAIN d AS INT DEFAULT NEXT VALUE FOR s",
                "CREATE TABLE t (v d)");
        catalog.replace("FOR \"PUBLIC\".\"S\"", "FOR \"PUBLIC\".\"GONE\"");
        SqlSession tool = fixture.session();
        assertExplained(tool, "GONE", "SELECT * FROM t");
        run(tool, "CREATE SEQUENCE gone", "INSERT INTO t DEFAULT VALUES");
    }

    @Test
    void otherKindsAreDroppedAsTheMessageSays() throws SQLException {
        run(application, "CREATE SYNONYM syn FOR parent");
        catalog.replace("FOR \"PUBLIC\".\"PARENT\"", "FOR \"PUBLIC\".\"GONE\"");
        SqlSession tool = fixture.session();
        String message = query(tool, "SELECT MESSAGE FROM FLOTILLA_CHECK() WHERE DAMAGE");
        run(tool, message.substring(message.indexOf("DROP TABLE")), "SCRIPT");
    }

    @Test
    void tablesWithOneNameAreSeparatedWithTheirIndexes() throws SQLException {
        run(
                application,
                "CREATE TABLE t (id INT PRIMARY KEY, v INT)",
                "CREATE TABLE twin (v INT CONSTRAINT c UNIQUE, id INT PRIMARY KEY)",
                "CREATE INDEX i ON t (v)",
                "CREATE INDEX j ON twin (id, v)",
                "INSERT INTO t VALUES (1, 10)",
                "INSERT INTO twin VALUES (20, 2)");
        catalog.replace("\"TWIN\"", "\"T\"");
        catalog.replace("\"J\"", "\"I\"");
        SqlSession tool = fixture.session();
        String second =
                query(tool, "SELECT TABLE_NAME FROM INFORMATION_SCHEMA.TABLES WHERE TABLE_NAME LIKE 'T_DUPLICATE%'");
        check(tool, FINDINGS, "DEFINITION,PUBLIC." + second);
        run(tool, "ALTER TABLE t ADD z INT");
        SqlSession later = fixture.session();
        check(later, "SELECT id FROM t WHERE v = 10", "1");
        check(later, "SELECT id FROM " + second + " WHERE v = 20", "2");
        assertEquals(
                "23505",
                fails(later, "INSERT INTO " + second + " VALUES (20, 3)").getSQLState());
        check(later, FINDINGS, "");
    }
}
