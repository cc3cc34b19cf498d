package org.flotilladb.sqltests.cluster;

import static org.flotilladb.sqltests.cluster.RestoreToPositionTest.repeat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.flotilladb.Changes;
import org.flotilladb.driver.DatabaseRestores;
import org.flotilladb.engine.backup.BackupListener;
import org.flotilladb.engine.backup.VerifiedBackup;
import org.flotilladb.engine.factory.StoredBackups;
import org.flotilladb.server.cli.Main;
import org.flotilladb.sqltests.processes.ClusterProcesses;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * An import, an index build and two copies whose runs become files, beside splits and kills of nodes and of the importing client. The simulator
 * reaches the single steps; this test has RocksDB's real files.
 */
@Tag("slow")
@Timeout(1800)
class KilledLoadTest {
    private static final long SEED = Long.getLong("flotilla.seed", 1);
    private static final int ROWS = 150_000;
    private static final int KILLS = 3;
    private static final BackupListener SILENT = (phase, doneKeys, totalKeys, doneBytes) -> {};
    private static final String SUMMARY = "SELECT COUNT(*) || ' ' || COALESCE(SUM(ORA_HASH(note)), 0)"
            + " FROM (SELECT note FROM t UNION ALL SELECT note FROM copy)";

    @TempDir
    private Path folder;

    private final Random random = new Random(SEED);
    private final List<String> positions = new ArrayList<>();
    private ClusterProcesses cluster;
    private Connection admin;

    @Test
    void replicasListenersAndRestoresHaveEachRow() throws Exception {
        String backups = Files.createDirectory(folder.resolve("backups")).toString();
        try (ClusterProcesses nodes = ClusterProcesses.start(folder, 3);
                Connection connection = DriverManager.getConnection(nodes.url("main"))) {
            cluster = nodes;
            admin = connection;
            repeat(admin, "CALL FLOTILLA_SET_PLACEMENT('max_region_bytes', 12000000)");
            repeat(admin, "CREATE TABLE t (id INT PRIMARY KEY, note VARCHAR)");
            repeat(
                    admin,
                    "CREATE TABLE copy (id INT PRIMARY KEY, note VARCHAR, code UUID DEFAULT RANDOM_UUID() UNIQUE)");
            repeat(admin, "CALL FLOTILLA_SCHEDULE_BACKUP('" + backups + "', '1h', 100, '2s')");
            await("SELECT STATE = 'DONE' FROM FLOTILLA_BACKUP_STATUS()");
            String before = position();
            importBesideKills();
            assertEachRowIsAChange("t", before, position());
            indexBesideKills();
            before = position();
            copyBesideKills();
            assertEachRowIsAChange("copy", before, position());
            createAsBesideAKill();

            assertEquals(List.of(), findings(admin));
            String regions =
                    "SELECT REGION_ID FROM FLOTILLA_REGIONS('T') UNION SELECT REGION_ID FROM FLOTILLA_REGIONS('COPY')";
            for (String region : repeat(admin, regions)) {
                await("SELECT VERDICT = 'EQUAL' FROM FLOTILLA_CHECK_REGION(" + region + ")");
            }
            assertFalse(cluster.logs().contains("uarantin"), cluster::logs);
            positions.add(position());
            repeat(admin, "CREATE TABLE later (id INT)");
            compareRestore(backups, positions.getLast());
            compareRestore(backups, positions.get(random.nextInt(KILLS)));
        }
    }

    private void importBesideKills() throws Exception {
        // Each thousandth value is too long for its version.
        Path file = Files.write(folder.resolve("t.csv"), (Iterable<String>)
                IntStream.rangeClosed(0, ROWS)
                                .mapToObj(id -> id == 0
                                        ? "id,note"
                                        : id + "," + ("row " + id + ".").repeat(id % 1000 == 0 ? 300 : 25))::iterator);
        for (int code = -1; code != 0; ) {
            try (JavaProcess client = JavaProcess.start(
                    folder, Main.class.getName(), List.of("import", cluster.url("main"), file.toString()))) {
                while (positions.size() < KILLS && client.isAlive()) {
                    await("SELECT COALESCE(MAX(id), 0) > " + (positions.size() * ROWS / (KILLS + 1)) + " FROM t");
                    positions.add(position());
                    if (positions.size() == 2) {
                        client.kill();
                    } else {
                        killNode();
                    }
                }
                code = client.waitFor(600_000);
                assertTrue(
                        code == 0 || code > 128 || client.toString().contains("the same command continues"),
                        client::toString);
            }
        }
        assertEquals(List.of(String.valueOf(ROWS)), repeat(admin, "SELECT COUNT(*) FROM t"), "seed " + SEED);
    }

    private void indexBesideKills() throws Exception {
        String create = "CREATE INDEX IF NOT EXISTS by_note ON t (note)";
        try (JavaProcess client =
                JavaProcess.start(folder, Main.class.getName(), List.of("shell", cluster.url("main"), "-c", create))) {
            await("SELECT COUNT(*) > 0 FROM FLOTILLA.JOBS WHERE KIND = 'SCHEMA CHANGE'"
                    + " AND (PHASE = 'writing indexes' OR STATE = 'DONE')");
            killNode();
            client.kill();
        }
        await("SELECT COUNT(*) > 0 FROM INFORMATION_SCHEMA.INDEXES WHERE INDEX_NAME = 'BY_NOTE'");
    }

    /** The commit has two phases. It loses a node in each attempt, and its client in the first one. */
    private void copyBesideKills() throws Exception {
        String copy = "INSERT INTO copy (id, note) SELECT id, note FROM t";
        for (int attempt = 0; repeat(admin, "SELECT COUNT(*) FROM copy").equals(List.of("0")); attempt++) {
            int before = dataFiles();
            try (JavaProcess client = JavaProcess.start(
                    folder, Main.class.getName(), List.of("shell", cluster.url("main"), "-c", copy))) {
                while (client.isAlive() && dataFiles() < before + 2 + random.nextInt(20)) {
                    LockSupport.parkNanos(20_000_000);
                }
                killNode();
                if (attempt == 0) {
                    client.kill();
                }
                client.waitFor(600_000);
            }
        }
        assertEquals(List.of(String.valueOf(ROWS)), repeat(admin, "SELECT COUNT(*) FROM copy"), "seed " + SEED);
    }

    /** Each run adds one. */
    private int dataFiles() {
        return Objects.requireNonNull(folder.resolve("node1/data").toFile().list()).length;
    }

    private void createAsBesideAKill() throws Exception {
        String create = "CREATE TABLE made (id INT PRIMARY KEY, note VARCHAR) AS SELECT * FROM t";
        try (JavaProcess client =
                JavaProcess.start(folder, Main.class.getName(), List.of("shell", cluster.url("main"), "-c", create))) {
            await(
                    "SELECT COUNT(*) > 0 FROM FLOTILLA.JOBS WHERE DESCRIPTION LIKE '%made%' AND (PHASE = 'copying rows' OR STATE = 'DONE')");
            killNode();
            client.waitFor(600_000);
        }
        await("SELECT COUNT(*) > 0 FROM INFORMATION_SCHEMA.TABLES WHERE TABLE_NAME = 'MADE'");
        assertEquals(List.of(String.valueOf(ROWS)), repeat(admin, "SELECT COUNT(*) FROM made JOIN t USING (id, note)"));
    }

    private void killNode() throws IOException, SQLException {
        int node = random.nextBoolean() ? cluster.leaderOf(admin, "T") : random.nextInt(3);
        LockSupport.parkNanos(random.nextInt(200_000_000));
        cluster.kill(node);
        cluster.start(node);
    }

    private void assertEachRowIsAChange(String table, String from, String to) throws Exception {
        BitSet heard = new BitSet();
        Changes.of(() -> DriverManager.getConnection(cluster.url("main")))
                .tables(table)
                .from(from)
                .readUntil(
                        to,
                        batch -> batch.forEach(change -> {
                            int id = Math.toIntExact(change.getLong("id"));
                            assertFalse(heard.get(id));
                            heard.set(id);
                        }));
        assertEquals(ROWS, heard.cardinality());
    }

    private void compareRestore(String backups, String position) throws SQLException {
        String restored = "jdbc:flotilla:file:" + folder.resolve(position);
        try (VerifiedBackup backup = awaitLog(backups, position)) {
            DatabaseRestores.restore(backup, restored, null, 2, SILENT);
        }
        try (Connection copy = DriverManager.getConnection(restored);
                Connection past = DriverManager.getConnection(cluster.url("main") + ";AS_OF=" + position)) {
            assertEquals(repeat(past, SUMMARY), repeat(copy, SUMMARY), "seed " + SEED);
            assertEquals(List.of(), findings(copy));
        }
    }

    private static VerifiedBackup awaitLog(String backups, String position) {
        while (true) {
            try {
                return StoredBackups.verifyPosition(backups, position, SILENT);
            } catch (SQLException e) {
                assertTrue(e.getMessage().contains("does not have the position"), e::toString);
                LockSupport.parkNanos(500_000_000);
            }
        }
    }

    private static List<String> findings(Connection connection) throws SQLException {
        return repeat(connection, "SELECT MESSAGE FROM FLOTILLA_CHECK() WHERE FINDING <> 'SUMMARY'");
    }

    private String position() throws SQLException {
        return repeat(admin, "CALL FLOTILLA_POSITION()").getFirst();
    }

    private void await(String condition) throws SQLException {
        while (!repeat(admin, condition).equals(List.of("TRUE"))) {
            LockSupport.parkNanos(100_000_000);
        }
    }
}
