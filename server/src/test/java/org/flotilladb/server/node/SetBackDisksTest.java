package org.flotilladb.server.node;

import static org.flotilladb.server.node.JoiningNodesTest.value;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.region.runtime.StorageException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The disks of some nodes return to a snapshot, while another node has later commits. */
@Timeout(300)
class SetBackDisksTest {
    @TempDir
    private Path folder;

    private final List<String> three = ReservedPorts.addresses(3);
    private final TreeMap<Integer, ServerNode> nodes = new TreeMap<>();
    private final BlockingQueue<String> fatal = new LinkedBlockingQueue<>();

    @BeforeEach
    void commitAfterSnapshots() throws Exception {
        List.of(0, 1, 2).forEach(node -> start(node, "n" + node));
        run("CREATE TABLE t (id INT PRIMARY KEY)");
        stopAll();
        copy("n0", "snapshot0");
        copy("n1", "snapshot1");
        // Each commit needs the last node, which thus learns how far the logs of both others have come.
        List.of(0, 2).forEach(node -> start(node, "n" + node));
        run("INSERT INTO t VALUES (1)");
        start(1, "n1");
        nodes.remove(0).close();
        run("INSERT INTO t VALUES (2)");
        stopAll();
    }

    private void copy(String from, String to) throws IOException {
        try (Stream<Path> files = Files.walk(folder.resolve(from))) {
            for (Path file : files.toList()) {
                Files.copy(file, folder.resolve(to).resolve(folder.resolve(from).relativize(file)));
            }
        }
    }

    private void start(int node, String directory) {
        NodeOptions options =
                NodeOptions.of(folder.resolve(directory), three.get(node)).withTiming(NodeTiming.FAST);
        nodes.put(node, ServerNode.start(options.withPeers(three), fatal::add, notice -> {}));
    }

    @AfterEach
    void stopAll() {
        nodes.values().forEach(ServerNode::close);
        nodes.clear();
    }

    private String run(String sql) throws SQLException {
        try (Connection connection =
                DriverManager.getConnection("jdbc:flotilla://" + String.join(",", three) + "/main")) {
            return value(connection, sql);
        }
    }

    @Test
    @Tag("heavy")
    void nodeWithCommitsThatMajorityHasLostStopsAndKeepsThem() throws Exception {
        start(0, "snapshot0");
        start(1, "snapshot1");
        run("INSERT INTO t VALUES (100)");
        for (int attempt = 0; attempt < 2; attempt++) {
            start(2, "n2");
            String why = fatal.take();

            assertTrue(why.contains("committed entries that the cluster lacks"), why);
            assertFalse(nodes.get(2).needsRestart());
            nodes.remove(2).close();
        }
        assertEquals("100", run("SELECT SUM(id) FROM t"));
        stopAll();
        // With a node that was stopped before the last commit, only the kept directory can have it.
        start(0, "n0");
        start(2, "n2");
        assertEquals("3", run("SELECT SUM(id) FROM t"));
        assertEquals(List.of(), List.copyOf(fatal));
    }

    @Test
    @Tag("heavy")
    void recoveryRejectsDirectoriesOfTwoHistoriesAndKeepsEither() throws Exception {
        start(0, "snapshot0");
        start(1, "snapshot1");
        run("INSERT INTO t VALUES (100)");
        stopAll();

        try (DirectoryRecovery both =
                new DirectoryRecovery(List.of(folder.resolve("snapshot0"), folder.resolve("n2")))) {
            String why = assertThrows(StorageException.class, both::check).getMessage();
            assertTrue(why.contains("different histories"), why);
        }
        try (DirectoryRecovery first = new DirectoryRecovery(List.of(folder.resolve("n1"), folder.resolve("n2")))) {
            first.recover();
        }

        start(1, "n1");
        start(2, "n2");
        assertEquals("3", run("SELECT SUM(id) FROM t"));
        assertEquals(List.of(), List.copyOf(fatal));
    }

    @Test
    @Tag("slow")
    void minorityThatWasSetBackStopsAndIsReplaced() throws Exception {
        start(0, "snapshot0");
        start(1, "n1");
        start(2, "n2");
        String why = fatal.take();
        assertTrue(why.contains("the disk of this Store was set back") && why.contains("--replace-lost"), why);
        nodes.remove(0).close();
        assertEquals("3", run("SELECT SUM(id) FROM t"));

        NodeOptions empty =
                NodeOptions.of(folder.resolve("empty"), three.get(0)).withTiming(NodeTiming.FAST);
        nodes.put(0, ServerNode.start(empty.withPeers(three).withLostReplaced(true), fatal::add, notice -> {}));

        assertTrue(nodes.get(0).hasCluster());
        assertEquals(List.of(), List.copyOf(fatal));
    }
}
