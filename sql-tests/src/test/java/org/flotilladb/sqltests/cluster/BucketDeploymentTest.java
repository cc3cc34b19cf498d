package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.base.S3Server;
import org.flotilladb.server.cli.Main;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Databases whose only lasting copy is in an independent S3 server. */
@Tag("buckets")
@EnabledOnOs(OS.LINUX)
class BucketDeploymentTest extends BankDeployment {
    private S3Server server;
    private String place;

    @BeforeEach
    void startServer() throws IOException {
        server = new S3Server(Files.createDirectory(folder.resolve("s3")));
        environment = new HashMap<>(server.environment());
        place = server.location("bank");
    }

    @AfterEach
    void stopServer() {
        server.close();
    }

    @Test
    @Timeout(3600)
    void instancesAreScaledToZeroAndBackWithoutALostCommit() throws Exception {
        environment.put("FLOTILLA_BACKUP_PASSPHRASE", "harbor");
        settings = ";RESTORE_FROM=" + place;
        foundBank();
        running.get(0).ask("CALL FLOTILLA_SCHEDULE_BACKUP('" + place + "', '1min', 3)");
        settings += ";RESTORE_REQUIRED=TRUE";
        for (int round = 0; round < Integer.getInteger("flotilla.rounds", 10); round++) {
            while (!running.isEmpty()) {
                end(Math.min(running.size(), 3 - round % 3), false);
            }
            putToWork(launch(3));
            verify();
            assertEquals("DONE", running.get(0).ask("SELECT STATE FROM FLOTILLA_BACKUP_STATUS()"));
        }
    }

    /** For the figures of the manual, add {@code -Dflotilla.megabytes=2048}. */
    @Test
    @Timeout(3600)
    void oneSettingOutlastsAnEndAndAKillJustAfterTheStart() throws Exception {
        settings = ";BACKUPS=" + place;
        foundBank();
        end(3, false);
        long beganNs = System.nanoTime();
        Instance first = launch(3).get(0);
        long startedNs = System.nanoTime();
        first.ask("INSERT INTO transfers VALUES -1");
        String saved = "SELECT UNSAVED_SECONDS + 1 <= %d FROM FLOTILLA_BACKUP_STATUS()";
        for (long insertedNs = System.nanoTime();
                !first.ask(saved.formatted((System.nanoTime() - insertedNs) / 1_000_000_000))
                        .equals("TRUE"); ) {
            LockSupport.parkNanos(100_000_000);
        }
        System.out.printf(
                "restored in %.1f s; the first commit was saved after %.1f s%n",
                (startedNs - beganNs) / 1e9, (System.nanoTime() - startedNs) / 1e9);
        running.forEach(instance -> instance.process.kill());
        running.clear();
        first = launch(3).get(0);
        assertEquals("-1", first.ask("SELECT id FROM OLD TABLE (DELETE FROM transfers WHERE id < 0)"));
        putToWork(running);
        verify();
        end(3, false);
    }

    private JavaProcess startNode(String data, String address, String... options) throws IOException {
        List<String> arguments =
                new ArrayList<>(List.of("server", "--data", data, "--listen", address, "--backups", "shop=" + place));
        arguments.addAll(List.of(options));
        return JavaProcess.start(
                folder, command(List.of(), Main.class, arguments.toArray(String[]::new)), System.out::println);
    }

    /** Waits for the restore, and returns the last line of the result. */
    private String ask(JavaProcess node, String address, String sql) throws Exception {
        while (true) {
            try (Connection unused = DriverManager.getConnection("jdbc:flotilla://" + address + "/shop")) {
                List<String> lines = flotilla("shell", "jdbc:flotilla://" + address + "/shop", "-c", sql);
                return lines.get(lines.size() - 1);
            } catch (SQLException e) {
                assertTrue(node.isAlive(), node::toString);
                LockSupport.parkNanos(100_000_000);
            }
        }
    }

    @Test
    @Timeout(600)
    void serverKeepsItsDatabaseWithOneOption() throws Exception {
        String address = ReservedPorts.address();
        try (JavaProcess node = startNode("none", address, "--restore-required")) {
            assertEquals(1, node.waitFor(120_000));
            assertTrue(node.errors().toString().contains("there is no backup"), node::toString);
        }
        try (JavaProcess node = startNode("first", address)) {
            ask(
                    node,
                    address,
                    "CREATE TABLE orders (id INT PRIMARY KEY) AS VALUES 1, 2; CALL FLOTILLA_SET_PLACEMENT('retention_ms', 7200000); SELECT 1");
            node.signal("TERM");
            assertEquals(0, node.waitFor(120_000));
        }
        try (JavaProcess node = startNode("staging", address, "--copy")) {
            assertEquals("0", ask(node, address, "DELETE FROM orders; SELECT COUNT(*) FROM FLOTILLA_BACKUP_STATUS()"));
        }
        flotilla("restore", place, "jdbc:flotilla:file:drill");
        flotilla("check", "jdbc:flotilla:file:drill");
        flotilla("export", "jdbc:flotilla:file:drill", "lost.csv", "--query", "SELECT * FROM orders WHERE id = 2");
        try (JavaProcess node = startNode("second", address, "--allow-java")) {
            assertEquals(
                    "true,7200000",
                    ask(
                            node,
                            address,
                            "DELETE FROM orders WHERE id = 2; SELECT LISTAGG(SETTING_VALUE) FROM FLOTILLA.PLACEMENT WHERE SETTING_NAME IN ('allow_java', 'retention_ms')"));
            flotilla("import", "jdbc:flotilla://" + address + "/shop", "lost.csv", "--table", "orders");
            assertEquals("3", ask(node, address, "SELECT SUM(id) FROM orders"));
        }
    }

    private List<String> flotilla(String... arguments) throws IOException {
        try (JavaProcess process =
                JavaProcess.start(folder, command(List.of("-Xmx256m"), Main.class, arguments), System.out::println)) {
            assertEquals(0, process.waitFor(1_800_000), process::toString);
            return process.output();
        }
    }

    @Test
    @Timeout(3600)
    void gigabyteGoesToTheBucketAndBackWithASmallHeap() throws IOException {
        String insert = "INSERT INTO t(content) SELECT SECURE_RAND(16384) FROM SYSTEM_RANGE(1, 512);";
        flotilla(
                "shell",
                "jdbc:flotilla:file:old",
                "-c",
                "CREATE TABLE t (id IDENTITY, content VARBINARY);" + insert.repeat(128));
        assertTrue(
                flotilla("backup", "jdbc:flotilla:file:old", place).toString().contains("1.1 GB"));
        String sums = "SELECT COUNT(*), SUM(ORA_HASH(content)) FROM t";
        assertEquals(
                flotilla("shell", "jdbc:flotilla:file:old", "-c", sums),
                flotilla("shell", "jdbc:flotilla:file:new;RESTORE_FROM=" + place, "-c", sums));
    }
}
