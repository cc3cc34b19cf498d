package org.flotilladb.engine.internal.feature.backup;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.query;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.JobKind;
import org.flotilladb.engine.OwnedJob;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.backup.BackupInfo;
import org.flotilladb.engine.backup.BackupListener;
import org.flotilladb.engine.backup.RestoreTarget;
import org.flotilladb.engine.factory.LobValues;
import org.flotilladb.engine.factory.SqlDatabases;
import org.flotilladb.engine.factory.StoredBackups;
import org.flotilladb.engine.internal.SqlFixture;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.feature.backup.file.BackupChain;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Backups of one key space in memory, restored into another one. */
class BackupTest {
    private static final BackupListener SILENT = (phase, done, total, bytes) -> {};
    private static final String FILL = "INSERT INTO T SELECT X, 'row ' || X FROM SYSTEM_RANGE(1, 2500)";
    private static final String FINDINGS = "SELECT MESSAGE FROM FLOTILLA_CHECK() WHERE FINDING <> 'SUMMARY'";

    private final SqlFixture source = new SqlFixture();
    private final SqlFixture target = new SqlFixture();
    private final List<String> notes = new ArrayList<>();
    private SqlSession session;

    @TempDir
    private Path folder;

    /** Ends a restore without its clean-up. */
    private static final class SimulatedKill extends Error {
        private static final long serialVersionUID = 1L;
    }

    @BeforeEach
    void open() throws SQLException {
        session = source.session();
        run(session, "CREATE TABLE T(ID INT PRIMARY KEY, NAME VARCHAR UNIQUE)");
    }

    @AfterEach
    void close() {
        source.close();
        target.close();
    }

    private BackupInfo backup() throws SQLException {
        return backup(noting());
    }

    private BackupListener noting() {
        return new BackupListener() {
            @Override
            public void progress(String phase, long doneKeys, long totalKeys, long doneBytes) {}

            @Override
            public void note(String message) {
                notes.add(message);
            }
        };
    }

    private BackupInfo backup(BackupListener listener) throws SQLException {
        return session.backups().take(folder.toString(), false, 2, listener);
    }

    private void restore(Path from, BackupListener listener) throws SQLException {
        StoredBackups.verify(from.toString(), null, SILENT).restore(main(target, "secret"), 2, listener);
    }

    private static RestoreTarget main(SqlFixture fixture, String password) {
        return new RestoreTarget(fixture.cluster.process(), "main", SqlFixture.USER, password, false);
    }

    private SqlSession restored() throws SQLException {
        restore(folder, SILENT);
        return target.session();
    }

    /** Runs an action once, when the work has copied some keys. */
    private static BackupListener midway(Executable action) {
        boolean[] hasRun = {false};
        return (phase, done, total, bytes) -> {
            if (done > 0 && !hasRun[0]) {
                hasRun[0] = true;
                try {
                    action.execute();
                } catch (RuntimeException | Error e) {
                    throw e;
                } catch (Throwable e) {
                    throw new AssertionError(e);
                }
            }
        };
    }

    private static void assertFails(String sqlState, String part, Executable action) {
        SQLException e = assertThrows(SQLException.class, action);
        assertTrue(e.getMessage().contains(part), e.getMessage());
        assertEquals(sqlState, e.getSQLState());
    }

    private List<Path> files() throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.sorted().toList();
        }
    }

    @Test
    void restoreKeepsObjectsUsersAndCountersUnderAnotherDatabaseNumber() throws SQLException {
        run(
                session,
                "CREATE TABLE C(ID BIGINT GENERATED BY DEFAULT AS IDENTITY PRIMARY KEY, T INT REFERENCES T)",
                "CREATE TABLE HEAP(N INT)",
                "CREATE VIEW V AS SELECT COUNT(*) N FROM C",
                "CREATE USER APP PASSWORD 'app'",
                "GRANT SELECT ON V TO APP",
                "INSERT INTO T VALUES (1, 'a'); INSERT INTO C(T) VALUES 1, 1; INSERT INTO HEAP VALUES 1, 2");
        backup();
        SqlDatabases.open(target.cluster.process(), "older", Map.of()).close();

        SqlSession copy = restored();
        run(copy, "INSERT INTO C(T) VALUES 1", "INSERT INTO HEAP VALUES 3", "CREATE TABLE NEXT(N INT)");
        check(copy, "SELECT (SELECT SUM(N) FROM HEAP), (SELECT COUNT(*) FROM NEXT)", "6,0");
        assertEquals("23505", fails(copy, "INSERT INTO T VALUES (2, 'a')").getSQLState());
        check(copy, FINDINGS, "");
        try (SqlSession app = target.process().connect("APP", "app".toCharArray(), Map.of())) {
            check(app, "SELECT N FROM V", "3");
            assertFails("90040", "Admin rights", () -> app.backups().take(folder.toString(), false, 1, SILENT));
            assertEquals(
                    "90040",
                    fails(app, "CALL FLOTILLA_BACKUP('" + folder + "')").getSQLState());
        }
    }

    @Test
    void restoreKeepsRowsOfSeveralLayouts() throws SQLException {
        run(session, "INSERT INTO T VALUES (1, 'a')", "ALTER TABLE T ADD N INT DEFAULT 7 FIRST");
        run(session, "INSERT INTO T VALUES (8, 2, 'b')", "ALTER TABLE T DROP COLUMN NAME");
        backup();

        SqlSession copy = restored();
        check(copy, "SELECT * FROM T", "7,1;8,2");
        check(copy, FINDINGS, "");
    }

    @Test
    void backupHasNoValueOfADroppedColumn() throws SQLException {
        run(session, "CREATE TABLE S(ID INT PRIMARY KEY, PIN VARCHAR UNIQUE, SCAN CLOB, KEPT CLOB, N INT)");
        run(session, "INSERT INTO S VALUES (1, 'hush', REPEAT('hush', 4000000), REPEAT('kept', 4000000), 5)");
        run(session, "ALTER TABLE S ADD LATE VARCHAR DEFAULT 'hush'", "INSERT INTO S(ID, SCAN) VALUES (2, 'hush')");
        backup();
        run(session, "ALTER TABLE S DROP COLUMN PIN, SCAN, LATE");
        assertFalse(backup().isIncremental(), "its deletions would be the entries of the index");
        run(
                session,
                "ALTER TABLE S ADD MORE INT",
                "ALTER TABLE S RENAME TO R",
                "DROP TABLE T",
                "ALTER TABLE R RENAME TO S");
        assertTrue(backup().isIncremental());

        SqlSession copy = restored();
        check(copy, "SELECT ID, LENGTH(KEPT), N FROM S", "1,16000000,5;2,null,null");
        check(copy, FINDINGS, "");
        new AutonomousTransactions(target.cluster.process()).read(reader -> {
            for (KeyCursor keys = reader.scan(new byte[] {'a'}, new byte[] {'z'}, false, 0); keys.next(); ) {
                assertFalse(new String(keys.key(), StandardCharsets.ISO_8859_1).contains("hush"));
                assertFalse(new String(keys.value(), StandardCharsets.ISO_8859_1).contains("hush"));
            }
            return 0;
        });
        run(copy, "DELETE FROM S");
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 11_000})
    void rowNumbersKeepNoValueOfADroppedPrimaryKey(int rows) throws SQLException {
        run(session, "CREATE TABLE S(CARD BIGINT PRIMARY KEY, N INT)");
        run(session, "INSERT INTO S SELECT 4111000000 + X, X FROM SYSTEM_RANGE(1, " + rows + ")");
        run(session, "ALTER TABLE S DROP COLUMN CARD");
        check(session, "SELECT COUNT(*) FROM S WHERE _ROWID_ < 4111000000", "" + rows);
    }

    @Test
    void backupLacksChangesThatCommitWhileItRuns() throws SQLException {
        run(session, FILL);
        SqlSession other = source.session();
        backup(midway(() -> {
            check(other, "SELECT KIND, STATE FROM FLOTILLA.JOBS", "BACKUP,RUNNING");
            run(other, "DELETE FROM T WHERE ID IN (1, 2500)", "DROP TABLE T");
        }));
        check(session, "SELECT STATE FROM FLOTILLA.JOBS", "DONE");

        SqlSession copy = restored();
        check(copy, "SELECT COUNT(*) FROM T", "2500");
        check(copy, FINDINGS, "");
        check(copy, "SELECT COUNT(*) FROM FLOTILLA.JOBS", "0");
    }

    @Test
    void eachIncrementalBackupRestoresItsOwnMoment() throws SQLException {
        List<String> changes = List.of(
                FILL,
                "DELETE FROM T WHERE ID IN (1, 2500); UPDATE T SET NAME = 'new' WHERE ID = 7",
                "INSERT INTO T VALUES (1, 'back')",
                "TRUNCATE TABLE T");
        String summary = "SELECT COUNT(*), SUM(ID), MIN(NAME) FROM T";
        List<String> expected = new ArrayList<>();
        List<BackupInfo> backups = new ArrayList<>();
        for (String change : changes) {
            run(session, change);
            expected.add(query(session, summary));
            backups.add(backup());
        }
        assertEquals(
                List.of(false, true, true, true),
                backups.stream().map(BackupInfo::isIncremental).toList());
        assertTrue(backups.get(1).changedKeys() < 20, backups.get(1).summary());

        for (int i = 0; i < backups.size(); i++) {
            try (SqlFixture fresh = new SqlFixture()) {
                StoredBackups.verify(backups.get(i).file(), null, SILENT).restore(main(fresh, ""), 2, SILENT);
                SqlSession copy = fresh.session();
                check(copy, summary, expected.get(i));
                check(copy, FINDINGS, "");
            }
        }
    }

    @Test
    void backupIsFullAfterTheLongestChain() throws SQLException {
        for (int i = 0; i < BackupChain.MAX_FILES; i++) {
            assertEquals(i > 0, backup().isIncremental());
        }
        check(restored(), "SELECT COUNT(*) FROM T", "0");
        assertFalse(backup().isIncremental());
        assertTrue(notes.get(0).contains("49 incremental ones"), notes.toString());
    }

    @Test
    void backupOmitsDroppedRanges() throws SQLException {
        run(session, FILL, "CREATE INDEX DOWN ON T(NAME DESC)", "CREATE TABLE GONE AS SELECT * FROM T");
        run(session, "DROP INDEX DOWN", "DROP TABLE GONE");
        backup();
        check(restored(), FINDINGS, "");
        assertEquals(2 * 2500, target.cluster.liveKeysWithPrefix(CatalogKeys.tables(1)));
    }

    @Test
    void restoreKeepsLargeLobsAndOmitsDeletedOnes() throws SQLException {
        byte[] bytes = new byte[LobValues.MAX_MEMORY_BYTES + 1];
        Arrays.fill(bytes, (byte) 7);
        bytes[bytes.length - 1] = 8;
        run(session, "CREATE TABLE L(ID INT PRIMARY KEY, B BLOB)");
        session.execute("INSERT INTO L VALUES (1, ?)", h2 -> {
            try (PreparedStatement insert = h2.prepareStatement("INSERT INTO L VALUES (1, ?)")) {
                insert.setBinaryStream(1, new ByteArrayInputStream(bytes));
                return insert.executeUpdate();
            }
        });
        run(session, "INSERT INTO L SELECT 2, B FROM L", "DELETE FROM L WHERE ID = 1");
        backup();

        byte[] copy = restored().execute("SELECT B FROM L", h2 -> {
            try (Statement statement = h2.createStatement();
                    ResultSet row = statement.executeQuery("SELECT B FROM L")) {
                row.next();
                return row.getBytes(1);
            }
        });
        assertArrayEquals(bytes, copy);
        source.cluster.removeDropped();
        byte[] lobs = CatalogKeys.lobs(1);
        assertEquals(source.cluster.liveKeysWithPrefix(lobs), target.cluster.liveKeysWithPrefix(lobs));
    }

    @Test
    void unfinishedImportKeepsItsCheckpointAndLosesItsLease() throws SQLException {
        try (OwnedJob job = session.jobs().start(JobKind.IMPORT, "rows.csv")) {
            job.save(new byte[] {42});
            backup();
        }
        SqlSession copy = restored();
        check(copy, "SELECT KIND, STATE FROM FLOTILLA.JOBS", "IMPORT,INTERRUPTED");
        try (OwnedJob job = copy.jobs().resume(JobKind.IMPORT, "rows.csv")) {
            assertArrayEquals(new byte[] {42}, job.checkpoint());
        }
    }

    @Test
    void restoreUndoesAnUnfinishedSchemaChangeAndNamesIt() throws Exception {
        run(
                session,
                "ALTER TABLE T ADD COLUMN PAD VARCHAR",
                "INSERT INTO T SELECT X, X, REPEAT('x', 10000) FROM SYSTEM_RANGE(1, 300)");
        SqlSession other = source.session();
        AtomicInteger commits = new AtomicInteger();
        source.cluster.beforeEachCommit(() -> {
            if (Thread.currentThread().getName().equals("flotilla-job-1") && commits.incrementAndGet() == 2) {
                assertDoesNotThrow(() -> {
                    run(other, "DELETE FROM T WHERE ID = 1");
                    other.backups().take(folder.toString(), false, 2, SILENT);
                });
            }
        });
        run(session, "ALTER TABLE T ADD COLUMN TWICE INT USING 2 * ID");
        SqlDatabases.open(target.cluster.process(), "first", Map.of()).close();

        restore(folder, noting());
        assertTrue(notes.get(0).endsWith("is undone: ALTER TABLE T ADD COLUMN TWICE INT USING 2 * ID"), notes.get(0));
        SqlSession copy = target.session();
        // This statement waits for the job.
        run(copy, "ALTER TABLE T ALTER COLUMN PAD SET DEFAULT ''");
        check(copy, "SELECT COUNT(*) FROM T", "299");
        assertEquals("42S22", fails(copy, "SELECT TWICE FROM T").getSQLState());
        check(copy, "SELECT STATE FROM FLOTILLA.JOBS", "CANCELLED");
        check(copy, FINDINGS, "");
    }

    @Test
    void cancelledBackupLeavesEarlierOnesAndNoFile() throws Exception {
        Path first = Path.of(backup().file());
        run(session, FILL);
        SqlSession other = source.session();
        assertFails("57014", "cancelled", () -> backup(midway(() -> run(other, "CALL FLOTILLA_CANCEL_JOB(2)"))));
        assertEquals(List.of(first), files());
        check(session, "SELECT STATE FROM FLOTILLA.JOBS ORDER BY JOB_ID", "DONE;CANCELLED");
        check(restored(), "SELECT COUNT(*) FROM T", "0");
    }

    @Test
    void backupReplacesAnInterruptedOne() throws Exception {
        session.jobs().start(JobKind.BACKUP, "to " + folder).close();
        Files.writeString(folder.resolve("backup-123.partial"), "FLOTILLA");
        assertFails("55000", "no complete backup", () -> restore(folder, SILENT));

        assertEquals(List.of(Path.of(backup().file())), files());
        check(session, "SELECT JOB_ID, STATE FROM FLOTILLA.JOBS", "1,DONE");
    }

    @Test
    void backupIsFullIfThePreviousOneIsDamaged() throws Exception {
        long seed = Long.getLong("flotilla.seed", 20261225L);
        run(session, FILL);
        Path first = Path.of(backup().file());
        byte[] bytes = Files.readAllBytes(first);
        bytes[200 + new Random(seed).nextInt(bytes.length - 400)] ^= 1;
        Files.write(first, bytes);
        assertFails("90030", "is damaged", () -> restore(folder, SILENT));
        assertEquals(0, target.cluster.liveKeys());

        assertFalse(backup().isIncremental(), "seed " + seed);
        assertTrue(notes.get(0).endsWith("Therefore this backup is a full one."), notes.toString());
        check(restored(), "SELECT COUNT(*) FROM T", "2500");
    }

    @Test
    void backupReplacesOnlyFilesThatAreBackups() throws Exception {
        Path file = folder.resolve("shop.backup");
        run(session, "CALL FLOTILLA_BACKUP('" + file + "')", "INSERT INTO T VALUES (1, 'a')");
        run(session, "CALL FLOTILLA_BACKUP('" + file + "')");
        restore(file, SILENT);
        check(target.session(), "SELECT NAME FROM T", "a");

        Files.writeString(file, "a letter");
        assertFails("55000", "is no backup", () -> run(session, "CALL FLOTILLA_BACKUP('" + file + "')"));
        assertEquals("a letter", Files.readString(file));
    }

    @Test
    void protectedClusterRejectsBackupsFromSqlOnly() throws SQLException {
        source.cluster.protect();
        assertEquals(
                "42501",
                fails(session, "CALL FLOTILLA_BACKUP('" + folder + "')").getSQLState());
        assertFalse(backup().isIncremental());
    }

    @Test
    void restoreRejectsATargetWithTables() throws SQLException {
        backup();
        SqlSession existing = target.session();
        run(existing, "CREATE TABLE MINE AS SELECT 1 N");
        assertFails("55000", "is not empty", () -> restore(folder, SILENT));
        check(existing, "SELECT N FROM MINE", "1");

        run(existing, "DROP ALL OBJECTS");
        check(restored(), "SELECT COUNT(*) FROM T", "0");
    }

    @Test
    void restoreFailsIfTheTargetReceivesATableMeanwhile() throws SQLException {
        run(session, FILL);
        backup();
        SqlSession existing = target.session();
        assertFails(
                "55000",
                "is not empty",
                () -> restore(folder, midway(() -> run(existing, "CREATE TABLE MINE(N INT)"))));
        target.cluster.removeDropped();
        assertEquals(0, target.cluster.liveKeysWithPrefix(CatalogKeys.tables(2)));
        check(existing, "SELECT COUNT(*) FROM MINE", "0");
    }

    @Test
    void restoreEndsTheSessionsOfTheEmptyDatabase() throws SQLException {
        backup();
        SqlDatabase empty = target.process();
        SqlSession idle = target.session(empty);
        assertFails(
                "28000",
                "only its administrator",
                () -> StoredBackups.verify(folder.toString(), null, SILENT).restore(main(target, "wrong"), 1, SILENT));

        check(restored(), "SELECT COUNT(*) FROM T", "0");
        assertFails("08003", "has replaced", () -> run(idle, "CREATE TABLE LOST(N INT)"));
        assertFails("08003", "has replaced", () -> run(idle, "SELECT * FROM T"));
        assertTrue(empty.isReplaced());
    }

    @Test
    void restoreDoesNotLockTheAdministratorOut() throws SQLException {
        backup();
        RestoreTarget asOther = new RestoreTarget(target.cluster.process(), "main", "OTHER", "", true);
        assertFails(
                "55000",
                "OTHER is no administrator",
                () -> StoredBackups.verify(folder.toString(), null, SILENT).restore(asOther, 1, SILENT));
    }

    private void killRestore() throws SQLException {
        run(session, FILL);
        backup();
        assertThrows(
                SimulatedKill.class,
                () -> restore(folder, midway(() -> {
                    throw new SimulatedKill();
                })));
        assertTrue(target.cluster.liveKeysWithPrefix(CatalogKeys.tables(1)) > 0);
        assertFails("55000", "has not finished", target::session);
    }

    @Test
    void killedRestoreIsNoDatabaseAndCanRunAgain() throws SQLException {
        killRestore();
        check(restored(), "SELECT COUNT(*) FROM T", "2500");
        target.cluster.removeDropped();
        assertEquals(0, target.cluster.liveKeysWithPrefix(CatalogKeys.tables(1)));
    }

    @Test
    void discardFreesTheNameOfAKilledRestore() throws SQLException {
        killRestore();
        assertTrue(StoredBackups.discardRestore(main(target, "")));
        assertFalse(StoredBackups.discardRestore(main(target, "")));
        run(target.session(), "CREATE TABLE T(N INT)");
    }

    @Test
    void secondRestoreEndsTheFirstOne() throws SQLException {
        run(session, FILL);
        backup();
        assertFails("55000", "one restore at a time", () -> restore(folder, midway(() -> restore(folder, SILENT))));
        check(target.session(), "SELECT COUNT(*) FROM T", "2500");
    }

    @Test
    void restoreRepeatsACommitWithAnUnknownOutcome() throws SQLException {
        run(session, FILL);
        backup();
        restore(folder, midway(() -> target.cluster.failAfterNextCommit(FailureKind.UNKNOWN_OUTCOME)));
        check(target.session(), "SELECT COUNT(*) FROM T", "2500");
    }
}
