package org.flotilladb.server.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.server.node.NodeOptions;
import org.flotilladb.server.node.NodeTiming;
import org.flotilladb.server.node.ServerNode;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A cluster of three nodes in this process that loses two of them. */
@Timeout(300)
@Tag("heavy")
class RecoverCommandTest {
    @TempDir
    private Path folder;

    private final List<String> addresses = new ArrayList<>();
    private final TreeMap<Integer, ServerNode> nodes = new TreeMap<>();
    private final BlockingQueue<String> fatal = new LinkedBlockingQueue<>();

    @BeforeEach
    void startCluster() throws Exception {
        addresses.addAll(ReservedPorts.addresses(3));
        for (int i = 0; i < 3; i++) {
            start(i, "n" + i);
        }
        sql("CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t SELECT x FROM SYSTEM_RANGE(1, 500)");
        sql("CALL FLOTILLA_SPLIT('T', 250)");
        awaitReadiness();
    }

    @AfterEach
    void close() {
        nodes.values().forEach(ServerNode::close);
    }

    private void start(int node, String directory) {
        NodeOptions options = NodeOptions.of(folder.resolve(directory), addresses.get(node))
                .withTiming(NodeTiming.FAST)
                .withPeers(addresses)
                .withLostReplaced(true);
        nodes.put(node, ServerNode.start(options, fatal::add, notice -> {}));
    }

    private void stopAll() {
        nodes.values().forEach(ServerNode::close);
        nodes.clear();
    }

    private String sql(String statements) {
        List<String> running = nodes.keySet().stream().map(addresses::get).toList();
        CapturedMain run =
                CapturedMain.run("shell", "jdbc:flotilla://" + String.join(",", running) + "/main", "-c", statements);
        assertEquals(0, run.code(), run.err() + fatal);
        return run.out();
    }

    private void awaitReadiness() {
        CapturedMain ready = CapturedMain.run("status", addresses.get(0), "--ready");
        while (ready.code() != 0) {
            ready = CapturedMain.run("status", addresses.get(0), "--ready");
        }
    }

    private CapturedMain recover(String... options) {
        List<String> command = new ArrayList<>(List.of("recover"));
        command.addAll(List.of(options));
        return CapturedMain.run(command.toArray(new String[0]));
    }

    @Test
    void lastNodeContinuesWithAllDataAndRejectsLostNodes() throws Exception {
        stopAll();
        String survivor = folder.resolve("n0").toString();
        CapturedMain warned = recover(survivor);
        assertEquals(1, warned.code());
        assertTrue(warned.err().contains("exclude " + addresses.get(1) + " and " + addresses.get(2)), warned.err());
        CapturedMain recovered = recover(survivor, "--accept-loss");
        assertEquals(0, recovered.code(), recovered.err());
        start(0, "n0");
        assertEquals("COUNT(*)\n500\n", sql("SELECT COUNT(*) FROM t"));
        sql("INSERT INTO t VALUES (501); CREATE TABLE u (id INT PRIMARY KEY)");

        start(1, "n1");
        String rejected = fatal.poll(60, TimeUnit.SECONDS);
        assertTrue(rejected != null && rejected.contains("was recovered without Store"), rejected);
        nodes.remove(1).close();

        start(1, "new1");
        start(2, "new2");
        awaitReadiness();
        nodes.remove(0).close();
        assertEquals("COUNT(*)\n501\n", sql("SELECT COUNT(*) FROM t"));
    }

    @Test
    @Tag("slow")
    void severalSurvivorsFormOneCluster() {
        stopAll();
        CapturedMain recovered =
                recover(folder.resolve("n1").toString(), folder.resolve("n2").toString(), "--accept-loss");
        assertEquals(0, recovered.code(), recovered.err());
        start(1, "n1");
        start(2, "n2");
        start(0, "new0");
        awaitReadiness();
        assertEquals("COUNT(*)\n500\n", sql("SELECT COUNT(*) FROM t"));
        assertTrue(fatal.isEmpty(), fatal::toString);
    }

    @Test
    void directoryOfRunningNodeOrWithoutStoreIsRejected() {
        CapturedMain running = recover(folder.resolve("n0").toString(), "--accept-loss");
        assertEquals(1, running.code());
        assertTrue(running.err().contains("in use"), running.err());
        CapturedMain empty = recover(folder.toString(), "--accept-loss");
        assertEquals(1, empty.code());
        assertTrue(empty.err().contains("does not belong to a node"), empty.err());
    }
}
