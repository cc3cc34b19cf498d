package org.flotilladb.engine.internal.txn;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.query;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.Outcomes;
import org.flotilladb.engine.internal.SqlFixture;
import org.flotilladb.engine.internal.StoredCatalog;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.catalog.DdlGate;
import org.flotilladb.engine.internal.catalog.KeyRangeRemoval;
import org.flotilladb.engine.internal.catalog.SchemaChange;
import org.flotilladb.engine.internal.catalog.TableLock;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.api.Trigger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A write that was planned with an old catalog cannot commit after the definition of its table has changed, and never
 * reads wrong data.
 */
public class SchemaSafetyTest {
    private static final AtomicReference<Runnable> DURING = new AtomicReference<>();

    private final SqlFixture fixture = new SqlFixture();
    private SqlSession here;
    private SqlSession there;
    /** The number of rows that no writer changes. */
    private int stableRows = 2;

    @BeforeEach
    void open() throws SQLException {
        here = fixture.session();
        there = fixture.session();
        run(here, "CREATE TABLE T(ID INT PRIMARY KEY, V INT)", "INSERT INTO T VALUES (1, 1), (2, 2)");
        run(here, "CREATE TABLE U(ID INT PRIMARY KEY, V INT)", "INSERT INTO U VALUES (1, 1)");
        query(there, "SELECT * FROM T");
    }

    @AfterEach
    void close() {
        DURING.set(null);
        fixture.close();
    }

    /** A trigger that rejects every row. */
    public static final class Refuse implements org.h2.api.Trigger {
        @Override
        public void fire(Connection connection, Object[] oldRow, Object[] newRow) throws SQLException {
            throw new SQLException("refused", "99999");
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "INSERT INTO T VALUES (3, 3) | CREATE INDEX ON T(V)",
                "UPDATE T SET V = 5 WHERE ID = 1 | CREATE UNIQUE INDEX ON T(V)",
                "DELETE FROM T WHERE ID = 1 | CREATE INDEX ON T(V)",
                "INSERT INTO T VALUES (3, 3) | ALTER TABLE T ADD COLUMN W INT DEFAULT 0",
                "INSERT INTO T VALUES (3, 3) | ALTER TABLE T DROP COLUMN V",
                "INSERT INTO T VALUES (3, NULL) | ALTER TABLE T ALTER COLUMN V SET NOT NULL",
                "INSERT INTO T VALUES (3, -3) | ALTER TABLE T ADD CHECK (V > 0)",
                "INSERT INTO T VALUES (3, 2) | ALTER TABLE T ADD UNIQUE (V)",
                "INSERT INTO T VALUES (3, 9) | ALTER TABLE T ADD FOREIGN KEY (V) REFERENCES T(ID)",
                "INSERT INTO T VALUES (3, 3) | ALTER TABLE T ALTER COLUMN V VARCHAR",
                "INSERT INTO T VALUES (3, 3) | ALTER TABLE T DROP PRIMARY KEY",
                "INSERT INTO T VALUES (3, 3) | DROP TABLE T",
                "INSERT INTO T VALUES (3, 3) | CREATE TRIGGER R BEFORE INSERT ON T FOR EACH ROW CALL"
                        + " 'org.flotilladb.engine.internal.txn.SchemaSafetyTest$Refuse'"
            })
    void writerCannotCommitAfterDdlOnItsTable(String write, String definition) throws SQLException {
        there.setAutoCommit(false);
        run(there, write);
        run(here, definition);
        assertEquals("40001", assertThrows(SQLException.class, there::commit).getSQLState());
        if (!definition.startsWith("DROP TABLE")) {
            check(here, "SELECT ID FROM T ORDER BY ID", "1;2");
            check(there, "SELECT COUNT(*) FROM T WHERE ID > 0", "2");
        }
        there.rollback();
        there.setAutoCommit(true);
        run(there, "INSERT INTO U VALUES (5, 5)");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ALTER TABLE T ADD W INT DEFAULT 1 UNIQUE",
                "ALTER TABLE T ADD W INT NOT NULL",
                "ALTER TABLE T ADD (W INT DEFAULT 9, FOREIGN KEY (W) REFERENCES U)",
                "ALTER TABLE T ADD CHECK (V < 2)",
                "CREATE TABLE C(ID INT PRIMARY KEY REFERENCES U) AS SELECT ID FROM T"
            })
    void failedStatementLeavesNothingWithoutAutocommit(String statement) throws SQLException {
        String script = query(there, "SCRIPT");
        here.setAutoCommit(false);
        fails(here, statement);
        assertEquals(0, fixture.cluster.process().locksHeld());
        check(here, "SELECT * FROM T", "1,1;2,2");
        here.commit();
        assertEquals(script, query(there, "SCRIPT"));
    }

    @Test
    void ddlIncludesEarlierCommits() throws SQLException {
        there.setAutoCommit(false);
        run(there, "INSERT INTO T VALUES (3, 3)");
        there.commit();
        run(here, "CREATE INDEX ON T(V)");
        check(here, "SELECT ID FROM T WHERE V = 3", "3");
        there.rollback();
        check(there, "SELECT ID FROM T WHERE V = 3", "3");
    }

    @Test
    void transactionContinuesAfterDdlOnOtherTables() throws SQLException {
        there.setAutoCommit(false);
        run(there, "INSERT INTO U VALUES (2, 2)");
        run(here, "ALTER TABLE T ADD COLUMN W INT", "CREATE TABLE X(ID INT)", "DROP TABLE X");
        run(there, "INSERT INTO U VALUES (3, 3)");
        check(there, "SELECT COUNT(*) FROM U", "3");
        there.commit();
        check(here, "SELECT COUNT(*) FROM U", "3");
    }

    @ParameterizedTest
    @CsvSource({"2, false", "2, true", "4, false", "4, true", "8, false", "8, true"})
    void transactionUsesItsTablesAfterManyOthersHaveChanged(int level, boolean isSameProcess) throws SQLException {
        SqlDatabase process = fixture.process();
        SqlSession definer = isSameProcess ? fixture.session(process) : here;
        SqlSession writer = fixture.session(process);
        run(definer, "CREATE TABLE CHANGED(ID INT)");
        writer.setTransactionIsolation(level);
        writer.setAutoCommit(false);
        run(writer, "INSERT INTO U VALUES (2, 2)");

        run(definer, "CREATE INDEX ON CHANGED(ID)");
        for (int i = 0; i < 12; i++) {
            run(
                    definer,
                    "CREATE TABLE N(ID INT)",
                    "CREATE INDEX ON N(ID)",
                    "ALTER TABLE N RENAME TO M",
                    "DROP TABLE M");
        }

        run(writer, "UPDATE T SET V = 7");
        writer.commit();
        check(definer, "SELECT SUM(V) FROM T", "14");
    }

    @Test
    void writerNoticesChangeOfItsTableBeforeManyOtherChanges() throws SQLException {
        there.setAutoCommit(false);
        run(there, "INSERT INTO U VALUES (2, 2)");
        run(here, "ALTER TABLE T ADD COLUMN W INT");
        for (int i = 0; i < 40; i++) {
            run(here, "CREATE TABLE N" + i + "(ID INT)");
        }

        check(there, "SELECT COUNT(*) FROM U", "2");
        assertEquals("40001", fails(there, "SELECT COUNT(*) FROM T").getSQLState());
    }

    @Test
    void transactionContinuesAfterOneStatementHasDroppedManyTables() throws SQLException {
        run(here, "CREATE SCHEMA S");
        for (int i = 0; i < 260; i++) {
            run(here, "CREATE TABLE S.N" + i + "(ID INT)");
        }
        there.setAutoCommit(false);
        run(there, "INSERT INTO U VALUES (2, 2)");
        run(here, "DROP SCHEMA S CASCADE");

        check(there, "SELECT COUNT(*) FROM T", "2");
        assertEquals("40001", fails(there, "SELECT * FROM S.N0").getSQLState());
    }

    @Test
    void snapshotCannotReadTableThatTheSameProcessHasCreatedSince() throws SQLException {
        SqlDatabase process = fixture.process();
        SqlSession reader = fixture.session(process);
        reader.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
        reader.setAutoCommit(false);
        check(reader, "SELECT COUNT(*) FROM T", "2");
        run(fixture.session(process), "CREATE TABLE N AS SELECT 1 AS ONE");

        assertEquals("40001", fails(reader, "SELECT * FROM N").getSQLState());
    }

    /** H2 initializes a trigger whenever a mirror loads. */
    public static final class DuringLoad implements Trigger {
        @Override
        public void init(Connection connection, String schema, String name, String table, boolean before, int type) {
            DURING.get().run();
        }

        @Override
        public void fire(Connection connection, Object[] oldRow, Object[] newRow) {}
    }

    @Test
    void statementRunsAlthoughTheCatalogChangesDuringEachLoad() throws SQLException {
        DURING.set(() -> {});
        run(here, "CREATE TRIGGER LOADED AFTER DELETE ON T CALL '" + DuringLoad.class.getName() + "'");
        AtomicInteger changes = new AtomicInteger();
        Thread loader = Thread.currentThread();
        DURING.set(() -> {
            if (Thread.currentThread() == loader) {
                CompletableFuture.runAsync(() -> assertDoesNotThrow(
                                () -> run(here, "CREATE TABLE N" + changes.incrementAndGet() + "(ID INT)")))
                        .join();
            }
        });

        run(there, "UPDATE U SET V = 5");

        assertTrue(changes.get() > 0);
        check(here, "SELECT V FROM U", "5");
    }

    @Test
    void writerCannotReadTableAfterItsDefinitionChanged() throws SQLException {
        there.setAutoCommit(false);
        run(there, "INSERT INTO U VALUES (2, 2)");
        check(there, "SELECT COUNT(*) FROM T", "2");
        run(here, "ALTER TABLE T ADD COLUMN W INT DEFAULT 7");
        SQLException e = fails(there, "SELECT COUNT(*) FROM T");
        assertEquals("40001", e.getSQLState());
        assertTrue(e.getMessage().contains("definition of T"), e.getMessage());
        assertEquals("40001", fails(there, "UPDATE T SET V = 0").getSQLState());
        check(there, "SELECT COUNT(*) FROM U", "2");
        there.rollback();
        check(there, "SELECT * FROM T ORDER BY ID", "1,1,7;2,2,7");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "CREATE TABLE D(ID INT REFERENCES T) | T | error 40001",
                "ALTER TABLE C ADD COLUMN W INT | T | error 40001",
                "ALTER TABLE C DROP COLUMN V | T | error 40001",
                "ALTER TABLE C ALTER COLUMN V BIGINT | T | error 40001",
                "ALTER TABLE T ADD COLUMN W INT | C | error 40001",
                "ALTER TABLE C ALTER COLUMN V SET DEFAULT 1 | T | 2",
                "ALTER TABLE C ADD UNIQUE (V) | T | 2",
                "CREATE INDEX ON C(V) | T | 2"
            })
    void changeOfColumnsAlsoCountsForParentsAndChildren(String definition, String related, String expected)
            throws SQLException {
        run(here, "CREATE TABLE C(ID INT REFERENCES T, V INT)");
        there.setAutoCommit(false);
        run(there, "UPDATE U SET V = 2");
        run(here, definition);

        assertEquals(expected, Outcomes.of(() -> query(there, "SELECT COUNT(*) FROM " + related)));
    }

    @Test
    void holderOfForUpdateFailsOnceIfItsCheckReadsAChangedTable() throws SQLException {
        run(here, "ALTER TABLE U ADD CHECK (V IN (SELECT ID FROM T))");
        there.setAutoCommit(false);
        query(there, "SELECT * FROM U WHERE ID = 1 FOR UPDATE");
        run(here, "CREATE INDEX ON T(V)");

        SQLException failure = fails(there, "UPDATE U SET V = 2");
        assertEquals("40001", failure.getSQLState());
        assertTrue(failure.getMessage().contains("the definition of T was changed"), failure.getMessage());
        there.rollback();
        assertEquals(1, run(there, "UPDATE U SET V = 2"));
        there.commit();
    }

    @Test
    void readOnlyTransactionContinuesWithNewDefinition() throws SQLException {
        there.setAutoCommit(false);
        check(there, "SELECT COUNT(*) FROM T", "2");
        run(here, "ALTER TABLE T ADD COLUMN W INT DEFAULT 7");
        check(there, "SELECT * FROM T ORDER BY ID", "1,1,7;2,2,7");
        run(there, "INSERT INTO T VALUES (3, 3, 3)");
        there.commit();
        check(here, "SELECT * FROM T WHERE ID = 3", "3,3,3");
    }

    @Test
    void snapshotReadsOldDefinitionAndCannotWrite() throws SQLException {
        there.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
        there.setAutoCommit(false);
        check(there, "SELECT COUNT(*) FROM T", "2");
        run(here, "ALTER TABLE T ADD COLUMN W INT DEFAULT 7", "INSERT INTO T VALUES (3, 3, 3)");
        check(there, "SELECT * FROM T ORDER BY ID", "1,1;2,2");
        run(there, "INSERT INTO T VALUES (4, 4)");
        assertEquals("40001", assertThrows(SQLException.class, there::commit).getSQLState());
        check(there, "SELECT COUNT(*), SUM(W) FROM T", "3,17");
    }

    @Test
    void ddlWorksAtEveryIsolationLevel() throws SQLException {
        for (int level : new int[] {
            Connection.TRANSACTION_READ_UNCOMMITTED,
            Connection.TRANSACTION_READ_COMMITTED,
            Connection.TRANSACTION_REPEATABLE_READ,
            Connection.TRANSACTION_SERIALIZABLE
        }) {
            here.setTransactionIsolation(level);
            run(
                    here,
                    "ALTER TABLE T ADD COLUMN C" + level + " INT DEFAULT " + level,
                    "CREATE INDEX ON T(C" + level + ")");
            here.setAutoCommit(false);
            run(here, "INSERT INTO U VALUES (10" + level + ", 0)", "CREATE INDEX I" + level + " ON U(V)");
            here.setAutoCommit(true);
            check(there, "SELECT COUNT(*) FROM T WHERE C" + level + " = " + level, "2");
        }
    }

    @Test
    void foreignKeyPreventsParentDeleteOfOlderTransaction() throws SQLException {
        there.setAutoCommit(false);
        run(there, "DELETE FROM U WHERE ID = 1");
        run(here, "DELETE FROM T WHERE ID = 2", "ALTER TABLE T ADD FOREIGN KEY (V) REFERENCES U(ID)");
        assertEquals("40001", assertThrows(SQLException.class, there::commit).getSQLState());
        assertEquals("23503", fails(there, "DELETE FROM U WHERE ID = 1").getSQLState());
        there.rollback();
        check(here, "SELECT T.ID FROM T JOIN U ON T.V = U.ID", "1");
    }

    @Test
    void newDomainConstraintAppliesToOlderTransactions() throws SQLException {
        run(here, "CREATE DOMAIN D AS INT", "CREATE TABLE W(ID INT PRIMARY KEY, V D)");
        check(there, "SELECT * FROM W", "");
        there.setAutoCommit(false);
        run(there, "INSERT INTO W VALUES (1, -1)");
        run(here, "ALTER DOMAIN D ADD CHECK (VALUE > 0)");
        assertEquals("40001", assertThrows(SQLException.class, there::commit).getSQLState());
        assertEquals("23513", fails(there, "INSERT INTO W VALUES (1, -1)").getSQLState());
    }

    @Test
    void olderTransactionWritesNoKeysToDroppedTable() throws SQLException {
        run(here, "CREATE TABLE X(ID INT PRIMARY KEY, V INT)", "CREATE INDEX ON X(V)", "INSERT INTO X VALUES (0, 0)");
        query(there, "SELECT * FROM X");
        there.setAutoCommit(false);
        run(there, "INSERT INTO X VALUES (1, 1)");
        run(here, "DROP TABLE X");
        assertThrows(SQLException.class, there::commit);
        assertEquals(0, fixture.cluster.liveKeysWithPrefix(CatalogKeys.tablePrefix(1, lastTable())));
    }

    private long lastTable() {
        for (long table = 100; table > 0; table--) {
            if (fixture.cluster.everHadPrefix(CatalogKeys.tablePrefix(1, table))) {
                return table;
            }
        }
        throw new AssertionError("no table was ever written");
    }

    /** Called from SQL, in the middle of a DDL statement. */
    public static int during() {
        Runnable action = DURING.get();
        if (action != null) {
            action.run();
        }
        return 0;
    }

    private Thread inBackground(String definition, AtomicReference<SQLException> failure) {
        Thread thread = new Thread(() -> {
            try {
                run(here, definition);
            } catch (SQLException e) {
                failure.set(e);
            }
        });
        thread.start();
        return thread;
    }

    @Test
    void onlyWritersOfTheTableWaitForDdl() throws Exception {
        SqlSession holder = fixture.session();
        holder.setAutoCommit(false);
        run(holder, "INSERT INTO U VALUES (7, 7)");
        CountDownLatch reached = new CountDownLatch(1);
        CountDownLatch release = new CountDownLatch(1);
        fixture.cluster.beforeEachCatalogChange(() -> {
            reached.countDown();
            try {
                release.await();
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        });
        AtomicReference<SQLException> failure = new AtomicReference<>();
        Thread definer = inBackground("ALTER TABLE T ADD COLUMN W INT DEFAULT 0", failure);
        reached.await();
        try {
            run(there, "SET LOCK_TIMEOUT 1");
            assertEquals("HYT00", fails(there, "INSERT INTO T VALUES (3, 3)").getSQLState());
            check(there, "SELECT COUNT(*) FROM T", "2");
            run(there, "INSERT INTO U VALUES (2, 2)");
            // The DDL statement may need a lock of this transaction, so its statement fails immediately instead of
            // waiting.
            SQLException refused = fails(holder, "INSERT INTO T VALUES (4, 4)");
            assertEquals("40001", refused.getSQLState());
            check(holder, "SELECT COUNT(*) FROM U WHERE ID = 7", "1");
            holder.commit();
        } finally {
            release.countDown();
            definer.join();
        }
        assertEquals(null, failure.get());
        run(there, "INSERT INTO T VALUES (3, 3, 3)");
        check(there, "SELECT * FROM T ORDER BY ID", "1,1,0;2,2,0;3,3,3");
        check(there, "SELECT COUNT(*) FROM U", "3");
    }

    @Test
    void writerThatWaitsForAnAnnouncementDoesNotBlockTheNextDdl() throws Exception {
        CatalogMirror mirror = mirror(here);
        long table = lastTable() - 1;
        KeyTransaction definer = mirror.transactions().locker();
        definer.lock(CatalogKeys.catalogVersion(1));
        new SchemaChange(mirror.catalogVersion()).fence(table, 1000);
        AtomicReference<SQLException> failure = new AtomicReference<>();
        Thread writer = inBackground("INSERT INTO T VALUES (3, 3)", failure);
        while (fixture.cluster.waiting() == 0) {
            Thread.yield();
        }

        boolean isUsed = mirror.owner().tableResources().lock(table).isUsedBesides(mirror.keeper());

        definer.rollback();
        writer.join();
        assertFalse(isUsed);
        assertEquals(null, failure.get());
    }

    @Test
    void announcementOfKilledProcessBlocksNoStatement() throws Exception {
        long table = lastTable() - 1;
        CatalogMirror mirror = mirror(here);
        assertTrue(fixture.cluster.everHadPrefix(CatalogKeys.tablePrefix(1, table)));
        SchemaChange dead = new SchemaChange(mirror.catalogVersion());
        dead.fence(table, 1000);
        assertEquals(1, fixture.cluster.liveKeysWithPrefix(CatalogKeys.announcement(1)));
        run(there, "INSERT INTO T VALUES (3, 3)");
        assertEquals(0, fixture.cluster.liveKeysWithPrefix(CatalogKeys.announcement(1)));
        new SchemaChange(mirror.catalogVersion()).fence(table, 1000);
        run(here, "CREATE INDEX ON T(V)");
        check(there, "SELECT ID FROM T WHERE V = 3", "3");
        assertEquals(0, fixture.cluster.liveKeysWithPrefix(CatalogKeys.announcement(1)));
    }

    /** Liquibase runs its DDL with autocommit off. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void ddlThatHasLostItsAnnouncementRunsAgain(boolean autoCommit) throws Exception {
        here.setAutoCommit(autoCommit);
        AutonomousTransactions other = mirror(there).catalogVersion().transactions();
        AtomicInteger attempts = new AtomicInteger();
        fixture.cluster.beforeEachCatalogChange(() -> other.run(transaction -> {
            assertNotNull(transaction.get(CatalogKeys.announcement(1)));
            if (attempts.incrementAndGet() == 1) {
                transaction.delete(CatalogKeys.announcement(1));
            }
            return 0;
        }));

        run(here, "CREATE TABLE N AS SELECT 1 X");

        assertEquals(2, attempts.get());
        check(there, "SELECT * FROM N", "1");
    }

    @Test
    void writersOfOtherTablesRemoveAnnouncementOnlyAfterItsProcessHasEnded() throws Exception {
        KeyTransaction definer = mirror(here).catalogVersion().transactions().locker();
        definer.lock(CatalogKeys.catalogVersion(1));
        new SchemaChange(mirror(here).catalogVersion()).announce();
        String[] writes = Collections.nCopies(100, "UPDATE T SET V = V + 1").toArray(String[]::new);
        run(there, writes);
        assertEquals(1, fixture.cluster.liveKeysWithPrefix(CatalogKeys.announcement(1)));
        definer.rollback();
        run(there, writes);
        assertEquals(0, fixture.cluster.liveKeysWithPrefix(CatalogKeys.announcement(1)));
    }

    @Test
    void ddlRunsAgainIfRowsHaveChangedBeforeItsFence() throws Exception {
        // The first commit is that of the announcement.
        fixture.cluster.beforeEachCommit(() -> {
            fixture.cluster.beforeEachCommit(() -> {});
            CompletableFuture.runAsync(() -> assertDoesNotThrow(
                            () -> run(there, "INSERT INTO T VALUES (3, 3)", "UPDATE T SET V = 9 WHERE ID = 2")))
                    .join();
        });

        run(here, "CREATE INDEX ON T(V)");

        check(there, "SELECT ID FROM T WHERE V > 2 ORDER BY V", "3;2");
    }

    @Test
    void ddlLosesNoRowsOfWritersInOtherProcesses() throws Exception {
        runDdlAmong(there, fixture.session(), fixture.session());
    }

    /** The table is so large that each copy drops the range of the original. */
    @Test
    void ddlOnLargeTableLosesNoRowsOfWriters() throws Exception {
        int rows = KeyRangeRemoval.FEW_KEYS + 1;
        run(here, "INSERT INTO T SELECT -X, X FROM SYSTEM_RANGE(1, " + rows + ")");
        stableRows += rows;
        runDdlAmong(there, fixture.session());
        assertTrue(fixture.cluster.removeDropped() > rows);
        check(fixture.session(), "SELECT COUNT(*) FROM T WHERE V >= 0", Integer.toString(stableRows));
        check(here, "SELECT COUNT(*) FROM FLOTILLA_CHECK() WHERE DAMAGE", "0");
    }

    @Test
    void ddlLosesNoRowsOfWritersInSameProcess() throws Exception {
        SqlDatabase process = fixture.process();
        here = fixture.session(process);
        runDdlAmong(fixture.session(process), fixture.session(process), fixture.session(process));
    }

    @Test
    void ddlWaitsForOpenTransactionsOnItsTable() throws Exception {
        SqlDatabase process = fixture.process();
        here = fixture.session(process);
        SqlSession writer = fixture.session(process);
        for (String definition :
                List.of("CREATE INDEX I ON T(V)", "ALTER TABLE T ADD COLUMN W INT DEFAULT 0", "TRUNCATE TABLE T")) {
            run(here, "SET LOCK_TIMEOUT 60000");
            writer.setAutoCommit(false);
            run(writer, "INSERT INTO T(ID, V) VALUES (3, 3)");
            AtomicReference<SQLException> failure = new AtomicReference<>();
            Thread definer = inBackground(definition, failure);
            awaitDefinition(process, "T", definer);
            run(writer, "UPDATE T SET V = 4 WHERE ID = 3", "INSERT INTO U VALUES (9, 9)", "DELETE FROM U WHERE ID = 9");
            writer.commit();
            definer.join();
            assertEquals(null, failure.get(), definition);
            check(writer, "SELECT COUNT(*) FROM T WHERE V = 4", definition.startsWith("TRUNCATE") ? "0" : "1");
            run(writer, "DELETE FROM T WHERE ID = 3");
            writer.commit();
        }
    }

    /** H2 writes the position of a sequence from time to time, under the catalog lock that the DDL statement holds. */
    @Test
    void transactionUsesSequencesWhileDdlWaitsForIt() throws Exception {
        SqlDatabase process = fixture.process();
        here = fixture.session(process);
        run(here, "CREATE TABLE W(ID INT GENERATED ALWAYS AS IDENTITY PRIMARY KEY, V INT)");
        SqlSession writer = fixture.session(process);
        writer.setAutoCommit(false);
        run(writer, "INSERT INTO W(V) VALUES (0)");
        AtomicReference<SQLException> failure = new AtomicReference<>();
        Thread definer = inBackground("CREATE INDEX I ON W(V)", failure);
        awaitDefinition(process, "W", definer);
        run(writer, "INSERT INTO W(V) SELECT X FROM SYSTEM_RANGE(1, 1000)");
        writer.commit();
        definer.join();
        assertEquals(null, failure.get());
        check(writer, "SELECT COUNT(*) FROM W WHERE V >= 0", "1001");
    }

    @Test
    void ddlOnUsedTableTimesOutAndBlocksNoStatement() throws Exception {
        SqlDatabase process = fixture.process();
        here = fixture.session(process);
        SqlSession writer = fixture.session(process);
        writer.setAutoCommit(false);
        run(writer, "INSERT INTO T VALUES (3, 3)");
        run(here, "SET LOCK_TIMEOUT 1");
        assertEquals("HYT00", fails(here, "CREATE INDEX I ON T(V)").getSQLState());
        run(writer, "UPDATE T SET V = 4 WHERE ID = 3");
        check(fixture.session(process), "SELECT COUNT(*) FROM T", "2");
        writer.commit();
        run(here, "CREATE INDEX I ON T(V)");
        check(there, "SELECT ID FROM T WHERE V = 4", "3");
    }

    /** A cancelled or timed-out statement must not continue to wait for a DDL statement. */
    @Test
    void statementWaitingForDdlCanBeCancelled() throws Exception {
        SqlDatabase process = fixture.process();
        here = fixture.session(process);
        SqlSession reader = fixture.session(process);
        query(reader, "SELECT COUNT(*) FROM T");
        DdlGate.Pass definition = mirror(here).gate().define(1000, () -> {});
        AtomicReference<SQLException> failure = new AtomicReference<>();
        Thread waiting = new Thread(() -> failure.set(fails(reader, "SELECT COUNT(*) FROM T")));
        waiting.start();
        while (waiting.getState() != Thread.State.TIMED_WAITING) {
            Thread.onSpinWait();
        }
        reader.cancel();
        waiting.join();
        definition.leave();
        assertEquals("57014", failure.get().getSQLState(), failure.get()::toString);
    }

    /** Waits until the DDL statement waits for the transactions that have written its table. */
    private void awaitDefinition(SqlDatabase process, String table, Thread definer) {
        // The objects of the mirror are incomplete while the statement runs.
        long id = new StoredCatalog(fixture).parameterOf(table).table();
        TableLock lock = ((FlotillaDatabase) process).tableResources().lock(id);
        while (!lock.isClaimed() && definer.isAlive()) {
            Thread.yield();
        }
    }

    private static CatalogMirror mirror(SqlSession session) throws SQLException {
        return CatalogMirror.of(
                (org.h2.engine.SessionLocal) ((org.h2.jdbc.JdbcConnection) session.connection()).getSession());
    }

    /** Called from SQL. Runs a DDL statement that the text of the calling statement does not show. */
    public static int define(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            return statement.executeUpdate(sql);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void readersNeverSeeIncompleteDdl(boolean byFunction) throws Exception {
        SqlDatabase process = fixture.process();
        SqlSession definer = fixture.session(process);
        run(definer, "CREATE ALIAS DEFINE FOR '" + SchemaSafetyTest.class.getName() + ".define'");
        SqlSession reader = fixture.session(process);
        AtomicBoolean done = new AtomicBoolean();
        AtomicInteger reads = new AtomicInteger();
        AtomicReference<Throwable> failure = new AtomicReference<>();
        Thread thread = new Thread(() -> {
            try {
                while (!done.get()) {
                    check(reader, "SELECT COUNT(*) FROM T WHERE V >= 0", "2");
                    reads.incrementAndGet();
                }
            } catch (Throwable e) {
                failure.set(e);
            }
        });
        thread.start();
        for (int i = 0; i < 8 && failure.get() == null; i++) {
            int before = reads.get();
            for (String definition : List.of(
                    "CREATE INDEX I ON T(V)",
                    "ALTER TABLE T ADD COLUMN C INT DEFAULT 1",
                    "DROP INDEX I",
                    "ALTER TABLE T DROP COLUMN C")) {
                run(definer, byFunction ? "CALL DEFINE('" + definition + "')" : definition);
            }
            while (reads.get() < before + 5 && failure.get() == null) {
                Thread.yield();
            }
        }
        done.set(true);
        thread.join();
        assertEquals(null, failure.get());
    }

    @Test
    void snapshotFailsAfterDdlInSameProcess() throws SQLException {
        SqlDatabase process = fixture.process();
        SqlSession definer = fixture.session(process);
        SqlSession reader = fixture.session(process);
        for (String definition : List.of(
                "ALTER TABLE T ADD COLUMN C INT DEFAULT 1",
                "CREATE INDEX I ON T(V)",
                "ALTER TABLE T ALTER COLUMN C SET DATA TYPE VARCHAR",
                "ALTER TABLE T DROP COLUMN C",
                "CREATE TABLE COPIED AS SELECT * FROM T; DROP TABLE T; ALTER TABLE COPIED RENAME TO T")) {
            reader.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
            reader.setAutoCommit(false);
            check(reader, "SELECT COUNT(*) FROM T", "2");
            run(definer, definition);
            assertEquals(
                    "40001",
                    fails(reader, "SELECT COUNT(*) FROM T WHERE V >= 0").getSQLState(),
                    definition);
            reader.rollback();
            check(reader, "SELECT COUNT(*) FROM T WHERE V >= 0", "2");
            reader.rollback();
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            CREATE INDEX I ON T(V)                    | DROP INDEX I
            ALTER TABLE T ADD CONSTRAINT C UNIQUE (V) | ALTER TABLE T DROP CONSTRAINT C
            """)
    void viewKeepsItsRowsAfterItsIndexIsDropped(String create, String drop) throws SQLException {
        SqlDatabase process = fixture.process();
        SqlSession definer = fixture.session(process);
        SqlSession reader = fixture.session(process);
        run(definer, create, "CREATE VIEW W AS SELECT ID FROM T WHERE V = 2");
        check(reader, "SELECT ID FROM W", "2");
        run(definer, drop, "INSERT INTO T VALUES (3, 2)");
        check(reader, "SELECT ID FROM W ORDER BY ID", "2;3");
    }

    /** Flyway holds its history in one transaction while another connection migrates. */
    @ParameterizedTest
    @ValueSource(ints = {Connection.TRANSACTION_REPEATABLE_READ, Connection.TRANSACTION_SERIALIZABLE})
    void snapshotKeepsItsTablesWhileTheSameProcessChangesOthers(int level) throws SQLException {
        SqlDatabase process = fixture.process();
        SqlSession definer = fixture.session(process);
        SqlSession reader = fixture.session(process);
        reader.setTransactionIsolation(level);
        reader.setAutoCommit(false);
        check(reader, "SELECT ID FROM T FOR UPDATE", "1;2");
        for (int i = 0; i < 40; i++) {
            run(definer, "CREATE TABLE N" + i + " AS SELECT 1 AS ONE");
        }
        run(definer, "ALTER TABLE U ADD COLUMN C INT");
        run(reader, "INSERT INTO T VALUES (3, 3)");
        check(reader, "SELECT COUNT(*) FROM T", "3");
        reader.commit();
        check(definer, "SELECT COUNT(*) FROM T", "3");
    }

    private void runDdlAmong(SqlSession... writers) throws Exception {
        AtomicBoolean done = new AtomicBoolean();
        AtomicInteger written = new AtomicInteger();
        AtomicReference<Throwable> failure = new AtomicReference<>();
        Thread[] threads = new Thread[writers.length];
        for (int i = 0; i < threads.length; i++) {
            int me = i;
            threads[i] = new Thread(() -> {
                try {
                    run(writers[me], "SET LOCK_TIMEOUT 10000");
                    for (int n = 0; !done.get(); n++) {
                        int id = 1000 + me * 1_000_000 + n;
                        try {
                            writers[me].setAutoCommit(n % 2 == 0);
                            run(writers[me], "INSERT INTO T(ID, V) VALUES (" + id + ", " + id + ")");
                            run(writers[me], "UPDATE T SET V = -V WHERE ID = " + id);
                            writers[me].commit();
                            written.incrementAndGet();
                        } catch (SQLException e) {
                            if (!"40001".equals(e.getSQLState())) {
                                throw e;
                            }
                            writers[me].rollback();
                            writers[me].setAutoCommit(true);
                            run(writers[me], "DELETE FROM T WHERE ID = " + id);
                        }
                    }
                } catch (Throwable e) {
                    failure.set(e);
                }
            });
            threads[i].start();
        }
        try {
            runDdlAmong(written, failure);
        } finally {
            done.set(true);
        }
        for (Thread thread : threads) {
            thread.join();
        }
        assertEquals(null, failure.get());
        String rows = Integer.toString(written.get());
        check(here, "SELECT COUNT(*) FROM T WHERE ID >= 1000 AND C7 = 7", rows);
        check(here, "SELECT COUNT(*) FROM T WHERE V < 0", rows);
        check(here, "SELECT COUNT(*) FROM T WHERE V >= 0", Integer.toString(stableRows));
    }

    private void runDdlAmong(AtomicInteger written, AtomicReference<Throwable> failure) throws SQLException {
        for (int i = 0; i < 8 && failure.get() == null; i++) {
            int before = written.get();
            // Every second statement copies the table.
            String value = " INT DEFAULT " + i + (i % 2 == 0 ? " USING " + i : "");
            run(here, "CREATE INDEX I" + i + " ON T(V)", "ALTER TABLE T ADD COLUMN C" + i + value);
            while (written.get() < before + 5 && failure.get() == null) {
                Thread.yield();
            }
        }
    }
}
