package org.flotilladb.sqltests;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.flotilladb.sqltests.processes.ClusterProcesses;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests a full disk with a small file system in memory. Only the process that has mounted it can see it. Linux only.
 */
@Tag("slow")
class FullDiskTest {
    private static final int SIZE_MB = 1700;
    private static final int SMALL_MB = 300;

    /** @param leftMb the free space when other files fill the disk */
    @ParameterizedTest(name = "{0}, {1} MB left")
    @CsvSource({"file, 700", "file, 0", "server, 700", "server, 0"})
    void fullDiskRejectsWritesUntilSpaceIsFree(String kind, int leftMb, @TempDir Path folder) throws Exception {
        workOnDisk(SIZE_MB, kind, leftMb, folder);
    }

    @Test
    void dropReturnsSpaceOfSmallDiskThatItsTableHasFilled(@TempDir Path folder) throws Exception {
        workOnDisk(SMALL_MB, "drop", 0, folder);
    }

    private static void workOnDisk(int sizeMb, String kind, int leftMb, Path folder) throws Exception {
        List<String> mounted = new ArrayList<>(List.of(
                "unshare", "-Urm", "sh", "-c", "mount -t tmpfs -o size=" + sizeMb + "m tmpfs \"$0\" && exec \"$@\""));
        mounted.add(folder.toString());
        try (JavaProcess probe = JavaProcess.start(folder, with(mounted, List.of("true")), line -> {})) {
            assumeTrue(probe.waitFor(30_000) == 0, "this user may not mount a file system");
        } catch (IOException e) {
            assumeTrue(false, "there is no command unshare");
        }
        List<String> java = JavaProcess.command(
                List.of("-Xmx512m"), Work.class.getName(), List.of(kind, String.valueOf(leftMb), folder.toString()));
        try (JavaProcess process = JavaProcess.start(folder, with(mounted, java), System.out::println)) {
            int code = process.waitFor(240_000);
            assertEquals(0, code, process::toString);
        }
    }

    private static List<String> with(List<String> before, List<String> command) {
        List<String> all = new ArrayList<>(before);
        all.addAll(command);
        return all;
    }

    /** The process that uses the disk. */
    static final class Work {
        private static final int MB = 1 << 20;
        private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(60);

        private final Path disk;
        private final Connection connection;
        private int rows;

        private Work(Path disk, Connection connection) {
            this.disk = disk;
            this.connection = connection;
        }

        public static void main(String[] arguments) throws Exception {
            int leftMb = Integer.parseInt(arguments[1]);
            Path disk = Path.of(arguments[2]);
            if (arguments[0].equals("server")) {
                try (ClusterProcesses cluster = ClusterProcesses.start(disk, 1)) {
                    run(disk, cluster.url("main"), leftMb);
                }
            } else if (arguments[0].equals("drop")) {
                try (Connection connection = DriverManager.getConnection("jdbc:flotilla:file:" + disk.resolve("db"))) {
                    new Work(disk, connection).fillAndDrop();
                }
            } else {
                run(disk, "jdbc:flotilla:file:" + disk.resolve("db"), leftMb);
            }
        }

        private static void run(Path disk, String url, int leftMb) throws Exception {
            try (Connection connection = DriverManager.getConnection(url)) {
                new Work(disk, connection).run(url, leftMb);
            }
        }

        private void run(String url, int leftMb) throws Exception {
            connection.createStatement().execute("CREATE TABLE t (id INT PRIMARY KEY, noise VARBINARY(1000000))");
            insert();
            Path ballast = disk.resolve("ballast");
            fill(ballast, leftMb);
            System.out.println("the disk is filled, " + usableMb() + " MB are left");
            SQLException refused = insertUntilRejected();
            System.out.println(rows + " rows, " + usableMb() + " MB are left: " + refused.getMessage());
            assertEquals("53100", refused.getSQLState(), refused::toString);
            // Longer than all leases and the limit of timestamps.
            long untilNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(15);
            while (System.nanoTime() < untilNs) {
                assertEquals(rows, count(connection));
                // The Store frees the space of its own log, which takes some more rows.
                assertEquals("53100", insertUntilRejected().getSQLState());
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
            }
            try (Connection other = DriverManager.getConnection(url)) {
                assertEquals(rows, count(other));
            }
            Files.delete(ballast);
            long beganNs = System.nanoTime();
            for (SQLException still = tryInsert(); still != null; still = tryInsert()) {
                assertEquals("53100", still.getSQLState(), still::toString);
                assertTrue(System.nanoTime() - beganNs < TIMEOUT_NS, still::toString);
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
            }
            assertEquals(rows, count(connection));
        }

        private long usableMb() throws IOException {
            return Files.getFileStore(disk).getUsableSpace() / MB;
        }

        private void fillAndDrop() throws Exception {
            connection.createStatement().execute("CREATE TABLE t (id INT PRIMARY KEY, noise VARBINARY(1000000))");
            assertEquals("53100", insertUntilRejected().getSQLState());
            connection.createStatement().execute("DROP TABLE t");
            while (usableMb() < SMALL_MB * 2 / 3) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
            }
        }

        private void fill(Path ballast, int leftMb) throws IOException {
            byte[] block = new byte[MB / 4];
            try (OutputStream out = Files.newOutputStream(ballast)) {
                while (Files.getFileStore(disk).getUsableSpace() > (long) leftMb * MB) {
                    out.write(block);
                }
            } catch (IOException e) {
                assertTrue(e.getMessage().contains("No space"), e::toString);
            }
        }

        private SQLException insertUntilRejected() {
            SQLException refused = null;
            while (refused == null) {
                refused = tryInsert();
            }
            return refused;
        }

        private SQLException tryInsert() {
            try {
                insert();
                return null;
            } catch (SQLException e) {
                return e;
            }
        }

        private void insert() throws SQLException {
            byte[] noise = new byte[500_000];
            new Random(rows).nextBytes(noise);
            try (PreparedStatement insert = connection.prepareStatement("INSERT INTO t VALUES (?, ?)")) {
                insert.setInt(1, rows);
                insert.setBytes(2, noise);
                insert.executeUpdate();
            }
            rows++;
        }

        private static int count(Connection connection) throws SQLException {
            try (ResultSet result =
                    connection.createStatement().executeQuery("SELECT COUNT(*), MAX(LENGTH(noise)) FROM t")) {
                result.next();
                assertEquals(500_000, result.getInt(2));
                return result.getInt(1);
            }
        }
    }
}
