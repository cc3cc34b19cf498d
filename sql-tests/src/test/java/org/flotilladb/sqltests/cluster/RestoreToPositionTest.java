package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;
import org.flotilladb.driver.DatabaseRestores;
import org.flotilladb.engine.backup.BackupListener;
import org.flotilladb.engine.backup.VerifiedBackup;
import org.flotilladb.engine.factory.StoredBackups;
import org.flotilladb.sqltests.processes.ClusterProcesses;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Restores to positions that were taken beside transfers of money, DDL, and kills of the node that writes the log. */
@Tag("slow")
@Timeout(1800)
class RestoreToPositionTest {
    private static final long SEED = Long.getLong("flotilla.seed", 1);
    private static final int POSITIONS = 100;
    private static final int ACCOUNTS = 200;
    private static final BackupListener SILENT = (phase, doneKeys, totalKeys, doneBytes) -> {};

    /** The table has so many rows that it is copied by jobs, and dropped as a range. */
    private static final List<String> DEFINITIONS = List.of(
            "CREATE TABLE IF NOT EXISTS big (id INT PRIMARY KEY, n INT, text CLOB)",
            "MERGE INTO big (id, text) SELECT x, CASEWHEN(x = 1, REPEAT('c', 5000), NULL) FROM SYSTEM_RANGE(1, 1200)",
            "CREATE INDEX IF NOT EXISTS by_n ON big (n)",
            "CALL FLOTILLA_IN_BATCHES('UPDATE big SET n = id')",
            "ALTER TABLE accounts ADD COLUMN IF NOT EXISTS note VARCHAR DEFAULT 'none'",
            "ALTER TABLE big DROP COLUMN IF EXISTS n",
            "ALTER TABLE big ALTER COLUMN id SET DATA TYPE INT USING id",
            "CREATE OR REPLACE VIEW rich AS SELECT id FROM accounts WHERE balance > 0",
            "ALTER TABLE accounts DROP COLUMN IF EXISTS note",
            "DROP TABLE IF EXISTS big");

    @TempDir
    private Path folder;

    private String url;
    private volatile boolean hasEnded;

    @Test
    void eachRestoreEqualsThePastOfTheOriginal() throws Exception {
        String backups = folder.resolve("backups").toString();
        ExecutorService threads = Executors.newFixedThreadPool(2);
        try (ClusterProcesses cluster = ClusterProcesses.start(folder, 3)) {
            url = cluster.url("main");
            try (Connection admin = DriverManager.getConnection(url)) {
                repeat(
                        admin,
                        "CREATE TABLE accounts (id INT PRIMARY KEY, balance BIGINT) AS SELECT x, 0 FROM SYSTEM_RANGE(1, "
                                + ACCOUNTS + ")");
                repeat(admin, "CALL FLOTILLA_SPLIT('ACCOUNTS', 50, 100, 150)");
                repeat(admin, "CALL FLOTILLA_SCHEDULE_BACKUP('" + backups + "', '30s', 100, '2s')");
                await(admin, "STATE = 'DONE'");
                Random random = new Random(SEED);
                Future<Integer> transfers = threads.submit(() -> work(step -> {
                    int from = 1 + random.nextInt(ACCOUNTS / 2);
                    return "UPDATE accounts SET balance = balance + CASEWHEN(id = " + from + ", -1, 1) WHERE id IN ("
                            + from + ", " + (ACCOUNTS + 1 - from) + ")";
                }));
                Future<Integer> definitions =
                        threads.submit(() -> work(step -> DEFINITIONS.get(step % DEFINITIONS.size())));
                List<String> positions = record(cluster, admin);
                hasEnded = true;
                System.out.println(transfers.get() + " transfers and " + definitions.get() + " other statements");
                String last = repeat(admin, "CALL FLOTILLA_POSITION()").get(0);
                repeat(admin, "CREATE TABLE IF NOT EXISTS later (id INT)");
                while (!isCovered(backups, last)) {
                    LockSupport.parkNanos(200_000_000);
                }
                repeat(admin, "CALL FLOTILLA_UNSCHEDULE_BACKUP()");
                for (String position : positions) {
                    compare(backups, position);
                }
            }
        } finally {
            hasEnded = true;
            threads.shutdownNow();
        }
    }

    private List<String> record(ClusterProcesses cluster, Connection admin) throws Exception {
        List<String> positions = new ArrayList<>();
        int killed = 0;
        for (int i = 0; i < POSITIONS; i++) {
            if (i % 20 == 5) {
                // In turn, so the leader of the Placement Driver is killed at least twice.
                killed = i / 20 % 3;
                cluster.kill(killed);
            } else if (i % 20 == 10) {
                cluster.start(killed);
            } else if (i % 20 == 0) {
                while (!repeat(admin, "SELECT FLOTILLA_READY()").equals(List.of("TRUE"))) {
                    LockSupport.parkNanos(200_000_000);
                }
            }
            positions.addAll(repeat(admin, "CALL FLOTILLA_POSITION()"));
            LockSupport.parkNanos(500_000_000);
        }
        return positions;
    }

    private int work(IntFunction<String> statements) throws SQLException {
        int step = 0;
        try (Connection connection = DriverManager.getConnection(url)) {
            while (!hasEnded) {
                repeat(connection, statements.apply(step++));
                LockSupport.parkNanos(20_000_000);
            }
        }
        return step;
    }

    private static boolean isCovered(String backups, String position) {
        try (VerifiedBackup unused = StoredBackups.verifyPosition(backups, position, SILENT)) {
            return true;
        } catch (SQLException e) {
            assertTrue(e.getMessage().contains("does not have the position"), e::toString);
            return false;
        }
    }

    private void compare(String backups, String position) throws SQLException {
        String restored = "jdbc:flotilla:file:" + folder.resolve(position);
        try (VerifiedBackup backup = StoredBackups.verifyPosition(backups, position, SILENT)) {
            DatabaseRestores.restore(backup, restored, null, 2, SILENT);
        }
        try (Connection copy = DriverManager.getConnection(restored);
                Connection past = DriverManager.getConnection(url + ";AS_OF=" + position)) {
            assertEquals(script(past), script(copy), "seed " + SEED + ", position " + position);
            assertEquals(List.of("0"), repeat(copy, "SELECT SUM(balance) FROM accounts"));
            assertEquals(
                    List.of(),
                    repeat(copy, "SELECT MESSAGE FROM FLOTILLA_CHECK() WHERE FINDING <> 'SUMMARY'"),
                    position);
        }
    }

    /** Without the estimates of the planner. */
    private static List<String> script(Connection connection) throws SQLException {
        return repeat(connection, "SCRIPT NOPASSWORDS").stream()
                .filter(line -> !line.startsWith("--"))
                .map(line -> line.replaceAll(" SELECTIVITY \\d+", ""))
                .toList();
    }

    private static void await(Connection admin, String condition) throws SQLException {
        while (!repeat(admin, "SELECT " + condition + " FROM FLOTILLA_BACKUP_STATUS()")
                .equals(List.of("TRUE"))) {
            LockSupport.parkNanos(100_000_000);
        }
    }

    /** Returns the first column. Repeats the statement after the errors that a kill may cause. */
    static List<String> repeat(Connection connection, String sql) throws SQLException {
        while (true) {
            try (Statement statement = connection.createStatement()) {
                List<String> values = new ArrayList<>();
                for (ResultSet rows = statement.execute(sql) ? statement.getResultSet() : null;
                        rows != null && rows.next(); ) {
                    values.add(rows.getString(1));
                }
                return values;
            } catch (SQLException e) {
                if (!List.of("40001", "HYT00", "08006", "08007").contains(e.getSQLState())) {
                    throw e;
                }
            }
        }
    }
}
