package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.List;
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
