package org.flotilladb.engine.internal.alter;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.query;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.Progress;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.factory.SqlDatabases;
import org.flotilladb.engine.internal.SqlFixture;
import org.flotilladb.engine.internal.StoredCatalog;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.memory.MemoryKeySpace;
import org.h2.api.ErrorCode;
import org.h2.message.DbException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * DDL statements on large tables. The tests act before the commits of the job's threads, so the order of the job's
 * transactions and those of other sessions is fixed.
 */
@Tag("heavy")
class OnlineChangeTest {

    private static final long SEED = Long.getLong("flotilla.seed", 20261225L);
    private static final int ROWS = 300;
    private static final long DATABASE = 1;
    private static final String REWRITE = "ALTER TABLE t ALTER COLUMN u SET DATA TYPE INT USING u";

    /** Wide rows make a table large, and give the job several batches. */
    private static final List<String> SCHEMA = List.of(
            "CREATE TABLE parent(id INT PRIMARY KEY, name VARCHAR UNIQUE)",
            "INSERT INTO parent SELECT x, 'p' || x FROM SYSTEM_RANGE(0, 9)",
            "CREATE TABLE t(id INT PRIMARY KEY, u INT, g INT, note VARCHAR(20), pad VARCHAR)",
            "CREATE INDEX t_note ON t(note)",
            "INSERT INTO t SELECT x, x, MOD(x, 10), 'p' || MOD(x, 10), REPEAT('x', 10000) FROM SYSTEM_RANGE(1, " + ROWS
                    + ")");

    private final SqlFixture sql = new SqlFixture();
    private final SplittableRandom random = new SplittableRandom(SEED);
    private SqlSession owner;
    private SqlDatabase otherProcess;
    private SqlSession other;
    private Connection h2;
    private int nextValue = 1000;

    private interface Action {
        void run(int commit) throws Exception;
    }

    @BeforeEach
    void createTables() throws SQLException {
        owner = sql.session();
        otherProcess = sql.process();
        other = sql.session(otherProcess);
        h2 = DriverManager.getConnection("jdbc:h2:mem:");
        for (String statement : SCHEMA) {
            onBoth(statement);
        }
    }

    @AfterEach
    void close() throws SQLException {
        h2.close();
        sql.close();
    }

    private void onBoth(String statement) throws SQLException {
        run(other, statement);
        onH2(statement);
    }

    private void onH2(String text) throws SQLException {
        try (Statement statement = h2.createStatement()) {
            statement.execute(text);
        }
    }

    /** Runs an action before each commit of a job, unless the job holds the lock on the catalog. */
    private void betweenBatches(Action action) {
        AtomicInteger commits = new AtomicInteger();
        AtomicBoolean isActing = new AtomicBoolean();
        MemoryKeySpace keys = sql.cluster.process();
        sql.cluster.beforeEachCommit(() -> {
            if (isJobThread() && keys.locksHeld() == 0 && isActing.compareAndSet(false, true)) {
                try {
                    action.run(commits.incrementAndGet());
                } catch (Exception e) {
                    throw new IllegalStateException(e);
                } finally {
                    isActing.set(false);
                }
            }
        });
    }

    private static boolean isJobThread() {
        return Thread.currentThread().getName().matches("flotilla-(job-\\d+|load)");
    }

    /** Writes that keep {@code u} unique. Some rows exchange their values, or take that of a deleted row. */
    private void writeRandomly() throws SQLException {
        for (int i = 0; i < 12; i++) {
            int id = 1 + random.nextInt(ROWS);
            int mirrored = ROWS + 1 - id;
            int fresh = nextValue++;
            onBoth(
                    switch (random.nextInt(7)) {
                        case 0 -> "INSERT INTO t(id, u, g, note) VALUES (" + fresh + ", " + fresh + ", 1, 'p1')";
                        case 1 -> "DELETE FROM t WHERE id = " + id;
                        case 2 -> "UPDATE t SET id = " + -fresh + " WHERE id = " + id;
                        case 3 -> "UPDATE t SET u = " + (ROWS + 1) + " - u WHERE u IN (" + id + ", " + mirrored + ")";
                        case 4 -> "UPDATE t SET u = " + fresh + " WHERE id = " + id;
                        case 5 -> "MERGE INTO t(id, u, g, note) KEY(id) VALUES (" + id + ", " + fresh + ", 2, 'p2')";
                        default ->
                            "UPDATE t SET g = MOD(g + 1, 10), note = 'p3' WHERE id BETWEEN " + id + " AND " + (id + 3);
                    });
        }
    }

    private void assertLikeH2(String table) throws SQLException {
        String select = "SELECT * FROM " + table + " ORDER BY 1, 2, 3";
        List<String> expected = new ArrayList<>();
        try (Statement statement = h2.createStatement();
                ResultSet rows = statement.executeQuery(select)) {
            while (rows.next()) {
                List<String> values = new ArrayList<>();
                for (int i = 1; i <= rows.getMetaData().getColumnCount(); i++) {
                    values.add(rows.getString(i));
                }
                expected.add(String.join(",", values));
            }
        }
        assertEquals(shortened(String.join(";", expected)), shortened(query(other, select)), "seed " + SEED);
        assertSound();
    }

    private static String shortened(String rows) {
        return rows.replace("x".repeat(10_000), "pad");
    }

    private void assertSound() throws SQLException {
        check(other, "SELECT MESSAGE FROM FLOTILLA_CHECK() WHERE FINDING <> 'SUMMARY'", "");
    }

    private void assertJobs(String states) throws SQLException {
        check(other, "SELECT STATE FROM FLOTILLA.JOBS WHERE KIND = 'SCHEMA CHANGE'", states);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "CREATE INDEX t_g ON t(g DESC, note)",
                "CREATE INDEX t_pad ON t(g, pad)",
                "CREATE UNIQUE INDEX IF NOT EXISTS t_u ON t(u);",
                "ALTER TABLE t ADD COLUMN more INT DEFAULT 7 NOT NULL CHECK (more > 0) BEFORE g",
                "ALTER TABLE t ADD COLUMN more INT UNIQUE FIRST",
                "ALTER TABLE t ADD COLUMN twice INT GENERATED ALWAYS AS (2 * u) UNIQUE",
                "ALTER TABLE t ADD COLUMN name VARCHAR USING (SELECT name FROM parent WHERE parent.id = g)",
                "ALTER TABLE t ALTER COLUMN id SET DATA TYPE INT USING id",
                "ALTER TABLE t ALTER COLUMN id SET DATA TYPE BIGINT USING 3 * id",
                "ALTER TABLE t ALTER COLUMN g SET DATA TYPE VARCHAR(5)",
                "ALTER TABLE t ALTER COLUMN g SET NOT NULL",
                "ALTER TABLE t ADD CONSTRAINT small CHECK (g < 10)",
                "ALTER TABLE t ADD FOREIGN KEY (g) REFERENCES parent",
                "ALTER TABLE t ADD FOREIGN KEY (note) REFERENCES parent(name)",
                "ALTER TABLE t ADD COLUMN \"ROWNUM\" INT DEFAULT 3 REFERENCES parent ON DELETE SET NULL"
            })
    void changeBesideWritesGivesTheResultOfH2(String statement) throws SQLException {
        betweenBatches(commit -> {
            if (commit <= 6) {
                writeRandomly();
            }
        });
        assertEquals(0, run(owner, statement));
        onH2(statement);
        assertJobs("DONE");
        assertLikeH2("t");
        onBoth("INSERT INTO t(id, u, g) VALUES (50000, -5000, 5)");
        assertLikeH2("t");
    }

    /** The change log then has old rows in the layout, and the job reads rows of several lengths. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "CREATE UNIQUE INDEX t_u ON t(u, kind)",
                "ALTER TABLE t ADD COLUMN more INT DEFAULT 3 REFERENCES parent",
                "ALTER TABLE t ALTER COLUMN id SET DATA TYPE INT USING id"
            })
    void changeOfATableWithALayoutGivesTheResultOfH2(String statement) throws SQLException {
        onBoth("ALTER TABLE t ADD COLUMN kind INT DEFAULT 7 AFTER id");
        onBoth("ALTER TABLE t ALTER COLUMN u SET DATA TYPE BIGINT");
        changeBesideWritesGivesTheResultOfH2(statement);
        assertEquals(
                !statement.contains("USING"),
                new StoredCatalog(sql).parameterOf("T").hasLayout());
    }

    @Test
    void jobCopiesTheTableForADefaultThatEachDryRunWouldChange() throws SQLException {
        run(owner, "ALTER TABLE t ADD COLUMN made TIMESTAMP(9) DEFAULT LOCALTIMESTAMP(9) CHECK (made IS NOT NULL)");
        assertJobs("DONE");
        check(other, "SELECT COUNT(made) FROM t", Integer.toString(ROWS));
        assertSound();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "CREATE UNIQUE INDEX t_u ON t(u)                       | UPDATE t SET u = 300 WHERE id = 1  | 23505",
                "ALTER TABLE t ALTER COLUMN g SET NOT NULL             | UPDATE t SET g = NULL WHERE id = 1 | 90081",
                "ALTER TABLE t ADD CHECK (g < 10)                      | UPDATE t SET g = 10 WHERE id = 1   | 23513",
                "ALTER TABLE t ALTER COLUMN u SET DATA TYPE SMALLINT   | UPDATE t SET u = 99999 WHERE id = 1| 22004",
                "ALTER TABLE t ADD CONSTRAINT nocheck CHECK (g < 10)   | UPDATE t SET g = 10 WHERE id = 1   | 23513"
            })
    void violationBehindTheCopyUndoesTheChange(String statement, String write, String state) throws SQLException {
        String definitions = query(other, "SCRIPT NODATA");
        betweenBatches(commit -> {
            if (commit == 2) {
                onBoth(write);
            }
        });
        assertEquals(state, fails(owner, statement).getSQLState());
        assertJobs("FAILED");
        assertLikeH2("t");
        assertEquals(withoutCounts(definitions), withoutCounts(query(other, "SCRIPT NODATA")));
        run(other, "CREATE INDEX t_next ON t(u)");
        sql.cluster.removeDropped();
        assertSound();
    }

    /**
     * The write comes before the last commit that can precede the switch, when the job has checked all rows. H2 runs it
     * without the foreign key.
     */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "ALTER TABLE t ADD FOREIGN KEY (g) REFERENCES parent ON DELETE CASCADE | DELETE FROM parent WHERE id = 4",
                "ALTER TABLE t ADD FOREIGN KEY (g) REFERENCES parent | UPDATE t SET g = 10 WHERE id = 1",
                "ALTER TABLE t ADD FOREIGN KEY (note) REFERENCES parent(name) ON UPDATE CASCADE"
                        + " | UPDATE parent SET name = 'q' WHERE id = 4",
                "ALTER TABLE t ADD COLUMN p INT DEFAULT 4 REFERENCES parent ON DELETE SET NULL | DELETE FROM parent",
                "ALTER TABLE t ADD FOREIGN KEY (u) REFERENCES t ON DELETE SET DEFAULT | UPDATE t SET id = 0 WHERE id = 1",
                "ALTER TABLE t ADD COLUMN boss INT DEFAULT 300 REFERENCES t ON DELETE CASCADE | DELETE FROM t WHERE id = 300",
                "CREATE TABLE c(x INT PRIMARY KEY, p INT REFERENCES parent) AS SELECT x, 4 FROM SYSTEM_RANGE(1, 10001)"
                        + " | DELETE FROM parent WHERE id = 4"
            })
    void rejectedForeignKeyLeavesNothing(String statement, String write) throws SQLException {
        String definitions = withoutCounts(query(other, "SCRIPT NODATA"));
        whenAllRowsAreChecked(() -> {
            assertEquals(definitions, withoutCounts(query(other, "SCRIPT NODATA")));
            onBoth(write);
        });
        assertEquals("23506", fails(owner, statement).getSQLState());
        assertJobs("FAILED");
        assertEquals(definitions, withoutCounts(query(other, "SCRIPT NODATA")));
        assertLikeH2("t");
        run(other, "DROP TABLE parent");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "ALTER TABLE t ADD FOREIGN KEY (g) REFERENCES parent"
                        + " | DELETE FROM t WHERE g = 4; DELETE FROM parent WHERE id = 4",
                "ALTER TABLE t ADD FOREIGN KEY (note) REFERENCES parent(name)"
                        + " | UPDATE parent SET name = CONCAT('p', 9 - id)",
                "ALTER TABLE t ADD COLUMN boss INT DEFAULT 300 REFERENCES t"
                        + " | UPDATE t SET id = 0 WHERE id = 300; UPDATE t SET id = 300 WHERE id = 299"
            })
    void foreignKeyIsAddedBesideWritesThatKeepIt(String statement, String writes) throws SQLException {
        whenAllRowsAreChecked(() -> onBoth(writes));
        run(owner, statement);
        onH2(statement.startsWith("ALTER TABLE t ADD COLUMN") ? "ALTER TABLE t ADD boss INT DEFAULT 300" : statement);
        assertJobs("DONE");
        assertLikeH2("t");
        run(other, "ALTER TABLE parent ADD COLUMN more INT");
    }

    @Test
    void createTableAsChecksItsForeignKeysInAJob() throws SQLException {
        String create = "CREATE TABLE %s(x INT PRIMARY KEY, p INT REFERENCES parent, boss INT REFERENCES %1$s)"
                + " AS SELECT x, x / 10002 * 10, NULLIF(x - 1, 0) FROM SYSTEM_RANGE(1, %d)";
        run(owner, create.formatted("c", 10_001));
        assertEquals("23503", fails(other, "DELETE FROM c WHERE x = 1").getSQLState());
        assertEquals("23506", fails(owner, create.formatted("d", 10_002)).getSQLState());
        assertJobs("DONE;FAILED");
        assertSound();
    }

    @Test
    void cancelledColumnWithAForeignKeyIsNotAdded() throws SQLException {
        whenAllRowsAreChecked(() -> run(other, "CALL FLOTILLA_CANCEL_JOB(1)"));
        assertEquals(
                "57014",
                fails(owner, "ALTER TABLE t ADD COLUMN p INT REFERENCES parent").getSQLState());
        assertLikeH2("t");
    }

    @Test
    void exchangedColumnsOfTheParentFailTheJob() throws SQLException {
        run(other, "ALTER TABLE parent ADD COLUMN code INT UNIQUE");
        whenAllRowsAreChecked(() -> run(
                other, "ALTER TABLE parent RENAME COLUMN id TO old", "ALTER TABLE parent RENAME COLUMN code TO id"));
        assertEquals(
                "55000",
                fails(owner, "ALTER TABLE t ADD FOREIGN KEY (g) REFERENCES parent(id)")
                        .getSQLState());
        assertSound();
    }

    private interface Statements {
        void run() throws SQLException;
    }

    /** Runs statements once, before the commit of the last batch that checks rows against foreign keys. */
    private void whenAllRowsAreChecked(Statements statements) {
        AtomicBoolean hasRun = new AtomicBoolean();
        betweenBatches(commit -> {
            long checked = StoredJobs.rowsWithParents(otherProcess);
            // The last batch of the table t, or of a new table with 10,001 rows.
            if (((checked > 200 && checked < ROWS) || checked == 8_000) && !hasRun.getAndSet(true)) {
                statements.run();
            }
        });
    }

    private static String withoutCounts(String script) {
        return script.replaceAll("-- \\d+|\\s+SELECTIVITY \\d+", "");
    }

    @Test
    void primaryKeyOfAFilledTableGetsEntries() throws SQLException {
        run(
                owner,
                "CREATE TABLE bare(id INT NOT NULL, pad VARCHAR) AS SELECT 1000 - id, pad FROM t",
                "ALTER TABLE bare ADD PRIMARY KEY (id)");
        assertJobs("DONE");
        check(other, "SELECT id FROM bare WHERE id = 995", "995");
        assertEquals("23505", fails(other, "INSERT INTO bare VALUES (995, '')").getSQLState());
        assertSound();
    }

    @Test
    void sequencesNeverRepeatAValue() throws SQLException {
        run(other, "CREATE SEQUENCE shared", "CREATE TABLE taken(n BIGINT)");
        betweenBatches(commit -> run(other, "INSERT INTO taken VALUES NEXT VALUE FOR shared"));
        run(
                owner,
                "ALTER TABLE t ADD COLUMN serial BIGINT GENERATED BY DEFAULT AS IDENTITY",
                "ALTER TABLE t ADD COLUMN n BIGINT DEFAULT NEXT VALUE FOR shared");
        run(other, "INSERT INTO t(id) VALUES (0)");
        assertJobs("DONE;DONE");
        check(other, "SELECT COUNT(DISTINCT serial), MAX(serial), COUNT(DISTINCT n) FROM t", "301,301,301");
        check(other, "SELECT COUNT(*) FROM t JOIN taken USING (n)", "0");
    }

    @Test
    void copyKeepsChildrenViewsAndLargeObjects() throws SQLException {
        run(
                other,
                "ALTER TABLE t ADD COLUMN document CLOB",
                "UPDATE t SET document = REPEAT('d', 3000000) WHERE id = 1",
                "CREATE TABLE child(id INT REFERENCES t)",
                "INSERT INTO child VALUES 2",
                "CREATE VIEW v AS SELECT id FROM t");
        betweenBatches(commit -> {
            if (commit == 4) {
                run(other, "UPDATE t SET g = 5 WHERE id = 1");
            }
        });
        run(owner, REWRITE);
        sql.cluster.removeDropped();
        check(other, "SELECT g, document = REPEAT('d', 3000000) FROM t WHERE id = 1", "5,TRUE");
        check(other, "SELECT COUNT(*) FROM v", "300");
        assertEquals("23503", fails(other, "DELETE FROM t WHERE id = 2").getSQLState());
        assertSound();
    }

    @Test
    void createTableAsReadsOneSnapshot() throws SQLException {
        String statement =
                "CREATE TABLE c(id INT PRIMARY KEY, u INT UNIQUE, g INT) AS SELECT 40 * id + x, 40 * u + x, g FROM t, SYSTEM_RANGE(0, 39)";
        onH2(statement);
        betweenBatches(commit -> {
            if (commit > 1) {
                run(other, "UPDATE t SET g = g + 1 WHERE id IN (1, 300)");
            }
        });
        run(owner, statement);
        assertJobs("DONE");
        assertLikeH2("c");
        assertEquals(
                "23505",
                fails(owner, "CREATE TABLE d(id INT PRIMARY KEY) AS SELECT MOD(x, 11000) FROM SYSTEM_RANGE(1, 11001)")
                        .getSQLState());
        assertJobs("DONE;FAILED");
        assertSound();
    }

    @Test
    void createTableAsKeepsItsRowsWhenTheyStopAscending() throws SQLException {
        String statement = "CREATE TABLE c(id INT PRIMARY KEY, x INT UNIQUE, g INT)"
                + " AS SELECT CASE WHEN x <= 9000 THEN 2 * x ELSE 2 * (x - 5000) + 1 END, x, 0 FROM SYSTEM_RANGE(1, 15000)";
        onH2(statement);
        run(owner, statement);
        assertJobs("DONE");
        assertLikeH2("c");
        String repeated = "CREATE TABLE d(id INT PRIMARY KEY) AS SELECT LEAST(x, 11000) FROM SYSTEM_RANGE(1, 11001)";
        assertEquals("23505", fails(owner, repeated).getSQLState());
        assertSound();
    }

    @Test
    void changesWithoutRowsAndStatementsWithErrorsStartNoJob() throws SQLException {
        run(
                owner,
                "ALTER TABLE t ALTER COLUMN note SET DATA TYPE VARCHAR(30)",
                "ALTER TABLE t ALTER COLUMN g SET DEFAULT 1",
                "ALTER TABLE t ADD CHECK (g < 5) NOCHECK",
                "ALTER TABLE parent ADD COLUMN more INT");
        assertEquals("42S21", fails(owner, "ALTER TABLE t ADD COLUMN g INT").getSQLState());
        run(owner, "ALTER TABLE t ADD COLUMN place INT USING (SELECT COUNT(*) FROM t later WHERE later.id >= t.id)");
        check(other, "SELECT place FROM t WHERE id = 1", "300");
        assertJobs("");
    }

    @Test
    void createTableAsFromViewsOnStateOfTheSessionStartsNoJob() throws SQLException {
        run(
                other,
                "SET @v = 7",
                "CREATE VIEW variable AS SELECT CAST(@v AS INT) v FROM SYSTEM_RANGE(1, 10010)",
                "CREATE TABLE c AS TABLE variable");
        check(other, "SELECT SUM(v) FROM c", "70070");
        run(
                owner,
                "CREATE GLOBAL TEMPORARY TABLE temporary AS SELECT x FROM SYSTEM_RANGE(1, 10010)",
                "CREATE VIEW passing AS TABLE temporary",
                "CREATE TABLE d AS TABLE passing");
        check(owner, "SELECT COUNT(*) FROM d", "10010");
        assertJobs("");
    }

    @Test
    void jobUsesTheRightsAndSettingsOfItsSession() throws SQLException {
        run(
                owner,
                "CREATE USER ann PASSWORD 'a'",
                "CREATE SCHEMA own AUTHORIZATION ann",
                "CREATE TABLE own.t AS SELECT * FROM t");
        try (SqlSession ann = sql.process().connect("ann", "a".toCharArray(), Map.of())) {
            assertEquals("90096", fails(ann, "CREATE INDEX i ON public.t(g)").getSQLState());
            run(
                    ann,
                    "SET SCHEMA own",
                    "SET NON_KEYWORDS VALUE",
                    "SET TIME ZONE '+05:00'",
                    "ALTER TABLE t ADD COLUMN value TIMESTAMP WITH TIME ZONE USING TIMESTAMP '2020-01-01 00:00:00'");
            assertEquals("90040", fails(ann, "CALL FLOTILLA_CANCEL_JOB(1)").getSQLState());
        }
        check(other, "SELECT DISTINCT \"VALUE\" FROM own.t", "2020-01-01 00:00:00+05");
        check(other, "SELECT USER_NAME, STATE FROM FLOTILLA.JOBS", "ANN,DONE");
    }

    @Test
    void otherTablesCanChangeAndThisOneWaits() throws Exception {
        SqlSession waiter = sql.session();
        FutureTask<Integer> truncate = new FutureTask<>(() -> run(waiter, "TRUNCATE TABLE t"));
        CountDownLatch waits = new CountDownLatch(1);
        betweenBatches(commit -> {
            if (commit == 2) {
                run(
                        other,
                        "CREATE TABLE more(id INT PRIMARY KEY, a INT UNIQUE)",
                        "ALTER TABLE parent ADD COLUMN more INT");
                SqlSession impatient = sql.session();
                run(impatient, "SET QUERY_TIMEOUT 500");
                assertEquals(
                        "57014",
                        fails(impatient, "CALL 1; ALTER TABLE t DROP COLUMN g").getSQLState());
                assertSound();
                new Thread(() -> {
                            Progress.listen(text -> waits.countDown());
                            truncate.run();
                        })
                        .start();
                waits.await();
            }
        });
        run(owner, "ALTER TABLE t ADD COLUMN more INT UNIQUE");
        truncate.get();
        check(other, "SELECT COUNT(more) + COUNT(*) FROM t", "0");
        assertSound();
    }

    /** A DDL statement waits for a minute, whatever the lock timeout of its session. */
    @Test
    @Tag("slow")
    void waitForTheJobOfAnotherStatementEnds() throws Exception {
        betweenBatches(commit -> {
            if (commit == 2) {
                assertEquals(
                        "HYT00",
                        fails(other, "CALL 1; ALTER TABLE t DROP COLUMN g").getSQLState());
            }
        });
        run(owner, "ALTER TABLE t ADD COLUMN more INT UNIQUE");
        check(other, "SELECT COUNT(g) FROM t", Integer.toString(ROWS));
    }

    @Test
    void renamedTableFailsTheJob() throws SQLException {
        betweenBatches(commit -> {
            if (commit == 2) {
                run(other, "ALTER TABLE t RENAME TO old", "CREATE TABLE t(g INT)");
            }
        });
        assertEquals("55000", fails(owner, "CREATE INDEX t_g ON t(g)").getSQLState());
        check(other, "SELECT COUNT(*) FROM INFORMATION_SCHEMA.INDEXES WHERE INDEX_NAME = 'T_G'", "0");
        run(other, "DROP TABLE old");
        assertSound();
    }

    @Test
    void cancelledJobLeavesNoKeys() throws SQLException {
        betweenBatches(commit -> {
            if (commit == 2) {
                check(other, "SELECT DESCRIPTION, STATE FROM FLOTILLA.JOBS", REWRITE + ",RUNNING");
                writeRandomly();
                run(other, "CALL FLOTILLA_CANCEL_JOB(1)");
            }
        });
        assertEquals("57014", fails(owner, REWRITE).getSQLState());
        assertJobs("CANCELLED");
        assertLikeH2("t");
        assertEquals("55000", fails(other, "CALL FLOTILLA_CANCEL_JOB(1)").getSQLState());
    }

    @Test
    void cancelledStatementCancelsItsJob() throws SQLException {
        CountDownLatch cancels = new CountDownLatch(1);
        betweenBatches(commit -> {
            if (commit == 1) {
                cancels.await();
            }
        });
        // The exception ends the statement like H2's own check for a cancellation.
        Progress.listen(text -> {
            sql.cluster.failNextCommit(FailureKind.UNAVAILABLE);
            cancels.countDown();
            throw DbException.get(ErrorCode.STATEMENT_WAS_CANCELED);
        });
        try {
            assertEquals("57014", fails(owner, "CREATE INDEX t_g ON t(g)").getSQLState());
        } finally {
            Progress.listen(null);
        }
        assertJobs("CANCELLED");
        assertSound();
    }

    @Test
    void cancelledStatementWhoseProcessCannotUndoItsJobIsNotContinued() throws Exception {
        CountDownLatch cancels = new CountDownLatch(1);
        sql.cluster.beforeEachCommit(() -> {
            if (isJobThread()) {
                assertDoesNotThrow(() -> cancels.await());
                throw new KeySpaceException(FailureKind.CLOSED, "planned by the test");
            }
        });
        Progress.listen(text -> {
            if (text.startsWith("Job")) {
                cancels.countDown();
                throw DbException.get(ErrorCode.STATEMENT_WAS_CANCELED);
            }
        });
        try {
            assertEquals("57014", fails(owner, REWRITE).getSQLState());
        } finally {
            Progress.listen(null);
        }
        assertJobs("CANCELLING");
    }

    @Test
    void transactionThatBeganBeforeTheJobCannotCommitUnloggedRows() throws SQLException {
        other.setAutoCommit(false);
        run(other, "UPDATE t SET g = 99 WHERE id = 1");
        run(owner, "CREATE INDEX t_g ON t(g)");
        assertEquals("40001", assertThrows(SQLException.class, other::commit).getSQLState());
        other.setAutoCommit(true);
        assertLikeH2("t");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void jobContinuesAfterUnknownOutcomes(boolean areCommitted) throws SQLException {
        AtomicInteger commits = new AtomicInteger();
        Set<Integer> failing = Set.of(1, 3, 6, 8, 11, 15);
        sql.cluster.beforeEachCommit(() -> {
            boolean isAnnounced = sql.cluster.liveKeysWithPrefix(CatalogKeys.announcement(DATABASE)) > 0;
            int commit = isJobThread() ? commits.incrementAndGet() : 0;
            if (areCommitted && commit > 0 && (isAnnounced || commit <= 3)) {
                sql.cluster.failAfterNextCommit(FailureKind.UNKNOWN_OUTCOME);
            } else if (!areCommitted && failing.contains(commit)) {
                throw new KeySpaceException(FailureKind.UNKNOWN_OUTCOME, "planned by the test");
            }
        });
        String statement = "ALTER TABLE t ADD COLUMN twice INT GENERATED ALWAYS AS (2 * u) UNIQUE";
        run(owner, statement);
        onH2(statement);
        assertJobs("DONE");
        assertLikeH2("t");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ALTER TABLE t ADD COLUMN twice INT GENERATED ALWAYS AS (2 * u) UNIQUE",
                "ALTER TABLE t ADD FOREIGN KEY (g) REFERENCES parent",
                "ALTER TABLE t ADD COLUMN more INT DEFAULT 3 REFERENCES parent AFTER g",
                "CREATE INDEX t_pad ON t(g, pad)"
            })
    void nextProcessContinuesAfterACrashAtEachCommit(String statement) throws Exception {
        int crashes = runWithCrashes(statement, true);
        assertTrue(crashes >= 5, crashes + " crashes");
        onH2(statement);
        assertLikeH2("t");
    }

    @Test
    void indexOfSeveralSortedRunsHasAllRows() throws SQLException {
        for (int first = 1000; first < 4600; first += 900) {
            run(
                    other,
                    "INSERT INTO t SELECT x, x, MOD(x, 10), 'p', REPEAT('x', 10000) FROM SYSTEM_RANGE(" + first + ", "
                            + (first + 899) + ")");
        }
        run(owner, "CREATE INDEX t_pad ON t(g, pad)");
        check(other, "SELECT COUNT(*) FROM t USE INDEX (t_pad) WHERE g >= 0", "3900");
        assertSound();
    }

    @Test
    void queryOfCreateTableAsBeginsAgainAfterACrash() throws Exception {
        String statement = "CREATE TABLE c AS SELECT x, -x y, 1 z FROM SYSTEM_RANGE(1, 10500)";
        assertEquals(1, runWithCrashes(statement, false));
        onH2(statement);
        assertLikeH2("c");
    }

    /**
     * Each process that runs the job crashes after a few commits, and the next one makes one commit more.
     *
     * @param repeats whether further processes crash after the first one
     * @return the number of crashes
     */
    private int runWithCrashes(String statement, boolean repeats) throws Exception {
        AtomicInteger commitsLeft = new AtomicInteger(repeats ? 0 : 3);
        AtomicReference<MemoryKeySpace> victim = new AtomicReference<>(sql.cluster.process());
        AtomicReference<CompletableFuture<Boolean>> crashed = new AtomicReference<>(new CompletableFuture<>());
        sql.cluster.beforeEachCommit(() -> {
            if (isJobThread() && commitsLeft.getAndDecrement() == 0) {
                victim.get().close();
                crashed.get().complete(true);
                throw new KeySpaceException(FailureKind.CLOSED, "crashed");
            }
        });
        // Only the process that the test chooses may continue the job.
        ((FlotillaDatabase) otherProcess).jobs().close();
        try (SqlDatabase first = SqlDatabases.open(victim.get(), "main", Map.of());
                SqlSession session = first.connect(SqlFixture.USER, "secret".toCharArray(), Map.of())) {
            assertEquals("08007", fails(session, statement).getSQLState());
        }
        int crashes = 0;
        while (crashed.get().isDone()) {
            crashes++;
            MemoryKeySpace keys = sql.cluster.process();
            new AutonomousTransactions(keys).run(transaction -> {
                transaction.delete(CatalogKeys.jobLease(DATABASE, 1));
                return 0;
            });
            if (repeats && crashes <= 4) {
                writeRandomly();
            }
            victim.set(keys);
            crashed.set(new CompletableFuture<>());
            commitsLeft.set(repeats ? (crashes + 2) / 3 : Integer.MAX_VALUE);
            try (FlotillaDatabase next = (FlotillaDatabase) SqlDatabases.open(keys, "main", Map.of())) {
                next.jobs().continueAbandoned();
                for (Thread thread : Thread.getAllStackTraces().keySet()) {
                    if (thread.getName().equals("flotilla-job-1")) {
                        thread.join();
                    }
                }
            }
        }
        assertJobs("DONE");
        return crashes;
    }
}
