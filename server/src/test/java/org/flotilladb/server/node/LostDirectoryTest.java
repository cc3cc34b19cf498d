package org.flotilladb.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.server.node.join.NodeStartException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Nodes of a running cluster that return with an empty directory and {@code --replace-lost}. */
@Timeout(300)
@Tag("heavy")
class LostDirectoryTest {
    /** Regions with another number of complete replicas than three. */
    private static final String INCOMPLETE_REGIONS = "SELECT COUNT(*) FROM FLOTILLA.REGIONS WHERE PEERS LIKE '%(%'"
            + " OR PEERS NOT LIKE '%,%,%' OR PENDING_PEERS <> '' OR DOWN_PEERS <> ''";

    @TempDir
    private Path folder;

    private final TreeMap<Integer, ServerNode> nodes = new TreeMap<>();
    private final Queue<String> fatal = new ConcurrentLinkedQueue<>();
    private List<String> three;

    @BeforeEach
    void startCluster() throws Exception {
        three = ReservedPorts.addresses(3);
        for (int i = 0; i < 3; i++) {
            // The option has no effect on a cluster that has not started yet.
            start(i, "n" + i, 30_000);
        }
        value("CREATE TABLE t (id INT PRIMARY KEY)");
        value("INSERT INTO t SELECT x FROM SYSTEM_RANGE(1, 500)");
        value("CALL FLOTILLA_SET_PLACEMENT('silent_after_ms', '3000')");
        await("SELECT COUNT(*) FROM FLOTILLA.STORES WHERE ALIVE AND PLACEMENT", "3");
    }

    @AfterEach
    void close() {
        nodes.values().forEach(ServerNode::close);
    }

    private void start(int node, String directory, long timeoutMs) {
        nodes.put(
                node,
                ServerNode.start(
                        NodeOptions.of(folder.resolve(directory), three.get(node))
                                .withTiming(NodeTiming.FAST)
                                .withPeers(three)
                                .withLostReplaced(true)
                                .withJoinTimeoutMs(timeoutMs),
                        fatal::add,
                        notice -> {}));
    }

    private void stop(int node) {
        nodes.remove(node).close();
    }

    private String value(String sql) throws SQLException {
        try (Connection connection =
                DriverManager.getConnection("jdbc:flotilla://" + String.join(",", three) + "/main")) {
            return JoiningNodesTest.value(connection, sql);
        }
    }

    private void await(String query, String expected) throws SQLException {
        String last = null;
        for (int i = 0; i < 600 && !expected.equals(last); i++) {
            last = value(query);
            LockSupport.parkNanos(100_000_000);
        }
        assertEquals(expected, last, query + "; fatal " + fatal);
    }

    @Test
    void emptyNodeReceivesNewStoreAndAllReplicas() throws Exception {
        stop(2);
        start(2, "empty", 30_000);
        await("SELECT COUNT(*) FROM FLOTILLA.STORES", "3");
        await("SELECT COUNT(*) FROM FLOTILLA.STORES WHERE NOT ALIVE", "0");
        await(INCOMPLETE_REGIONS, "0");
        // The new replicas form a majority without the first node.
        await("SELECT COUNT(*) FROM FLOTILLA.STORES WHERE ALIVE AND PLACEMENT", "3");
        stop(0);
        assertEquals("500", value("SELECT COUNT(*) FROM t"));
        // The same command starts the new Store again.
        stop(2);
        start(2, "empty", 30_000);
        assertEquals("1", value("INSERT INTO t VALUES (501)"));
        assertTrue(fatal.isEmpty(), fatal::toString);
    }

    @Test
    @Tag("slow")
    void emptyNodeThatStartsBeforeTheOthersIsReplacedAfterRestart() throws Exception {
        List.of(0, 1, 2).forEach(this::stop);
        start(2, "empty", 30_000);
        start(0, "n0", 30_000);
        start(1, "n1", 30_000);
        for (int i = 0; i < 600 && fatal.isEmpty(); i++) {
            LockSupport.parkNanos(100_000_000);
        }
        assertTrue(fatal.remove().contains("the data directory of node 3 is empty"));
        assertTrue(nodes.get(2).needsRestart());
        stop(2);
        start(2, "empty", 30_000);
        await(INCOMPLETE_REGIONS, "0");
        assertEquals("500", value("SELECT COUNT(*) FROM t"));
    }

    @Test
    void secondEmptyNodeIsRejectedWhileDataNeedItsFormerStore() throws Exception {
        stop(1);
        stop(2);
        String why = assertThrows(NodeStartException.class, () -> start(1, "empty", 5000))
                .getMessage();
        assertTrue(why.startsWith("No node of --peers " + three.get(0)), why);
        // Both nodes have only seemed empty, for example because their disks were not mounted.
        start(1, "n1", 30_000);
        start(2, "n2", 30_000);
        assertEquals("500", value("SELECT COUNT(*) FROM t"));
        assertTrue(fatal.isEmpty(), fatal::toString);
    }
}
