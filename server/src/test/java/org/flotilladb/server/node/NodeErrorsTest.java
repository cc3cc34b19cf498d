package org.flotilladb.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.base.threads.FaultPoint;
import org.flotilladb.base.threads.Mishaps;
import org.flotilladb.base.threads.ThreadFaults;
import org.flotilladb.driver.health.HealthCheck;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** What an Error or a stall in a thread does to its node, and who sees it. */
@Isolated
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class NodeErrorsTest {
    private final ThreadFaults faults = new ThreadFaults();

    @AfterEach
    void close() {
        faults.close();
    }

    @Test
    void threadWithoutProgressStopsItsNode() {
        try (NodeParts parts = new NodeParts()) {
            AtomicLong ticks = new AtomicLong();
            parts.expectProgress("The loop", ticks::get);
            for (int poll = 1; poll <= 3 * NodeParts.MAX_POLLS_WITHOUT_PROGRESS; poll++) {
                ticks.addAndGet(poll % NodeParts.MAX_POLLS_WITHOUT_PROGRESS == 1 ? 1 : 0);
                assertFalse(parts.mustStop());
            }
            assertTrue(parts.mustStop());
            assertInstanceOf(NodeParts.StallError.class, parts.error());
        }
    }

    @Test
    void errorInAThreadStopsTheNodeAndItsLiveness(@TempDir Path folder) {
        CompletableFuture<String> fatal = new CompletableFuture<>();
        try (ServerNode node =
                ServerNode.start(NodeOptions.of(folder, ReservedPorts.address()), fatal::complete, notice -> {})) {
            assertEquals(200, live(node));
            // The nodes that other tests have left in this JVM have threads with the same names.
            node.storage.scheduler.execute(() -> {
                throw new OutOfMemoryError("in a test");
            });
            assertTrue(fatal.join().contains("OutOfMemoryError"), fatal.join());
            assertNotNull(node.error());
            assertEquals(503, live(node));
        }
    }

    @Test
    void classThatCannotBeInitializedEndsLivenessAndHealth(@TempDir Path folder) throws SQLException {
        try (ServerNode node =
                        ServerNode.start(NodeOptions.of(folder, ReservedPorts.address()), fatal -> {}, notice -> {});
                Connection connection = DriverManager.getConnection("jdbc:flotilla:mem:classes")) {
            Mishaps.checkClass(new NoClassDefFoundError("Could not initialize class org.h2.value.ValueJson"));
            assertEquals(503, live(node));
            assertTrue(connection.unwrap(HealthCheck.class).check().problem().endsWith("restart the process."));
        }
    }

    @Test
    void databaseInMemoryOutlastsTasksThatLackMemory() throws SQLException {
        try (Connection connection = DriverManager.getConnection("jdbc:flotilla:mem:kept")) {
            connection.createStatement().execute("CREATE TABLE t (id INT)");
            long before = Mishaps.errors();
            faults.arm(FaultPoint.TASK, "flotilla-mem-kept", 2);
            while (Mishaps.errors() < before + 2) {
                Thread.yield();
            }
            assertEquals(1, connection.createStatement().executeUpdate("INSERT INTO t VALUES 1"));
        }
    }

    private static int live(ServerNode node) {
        return node.probes.pages().get("/live").get().join().status();
    }
}
