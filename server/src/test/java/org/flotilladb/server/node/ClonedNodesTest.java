package org.flotilladb.server.node;

import static org.flotilladb.server.node.JoiningNodesTest.value;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.engine.backup.RestoreSource;
import org.flotilladb.proto.ClusterVersion;
import org.flotilladb.server.node.join.DiscoverySettings;
import org.flotilladb.server.node.join.NodeStartException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Directories that were cloned with a volume or an image, and the first moments of a new cluster. */
@Timeout(300)
@Tag("heavy")
class ClonedNodesTest {
    @TempDir
    private Path folder;

    private final List<String> three = ReservedPorts.addresses(3);
    private final List<String> staging = ReservedPorts.addresses(3);
    private final Map<String, ServerNode> nodes = new ConcurrentHashMap<>();
    private final BlockingQueue<String> fatal = new LinkedBlockingQueue<>();

    @AfterEach
    void stopAll() {
        nodes.values().forEach(ServerNode::close);
        nodes.clear();
    }

    private NodeOptions node(String directory, String address) {
        return NodeOptions.of(folder.resolve(directory), address).withTiming(NodeTiming.FAST);
    }

    private NodeOptions discovering(String directory, String address, List<String> names) {
        return node(directory, address).withDiscovery(new DiscoverySettings(names, names.size(), 60_000));
    }

    private NodeOptions with(RestoreSource.Mode mode, NodeOptions options) {
        return options.withRestores(Map.of("shop", new RestoreSource(folder.resolve("place") + "/", mode, false)));
    }

    private void start(NodeOptions options) {
        nodes.put(options.advertise(), ServerNode.start(options, fatal::add, notice -> {}));
    }

    /** Returns the errors of those that have not started. */
    private List<String> startTogether(List<NodeOptions> all) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(all.size());
        List<Callable<String>> starts = all.stream()
                .<Callable<String>>map(options -> () -> {
                    try {
                        start(options);
                        return "";
                    } catch (NodeStartException e) {
                        return e.getMessage();
                    }
                })
                .toList();
        List<String> errors = new ArrayList<>();
        for (Future<String> each : threads.invokeAll(starts)) {
            errors.add(each.get());
        }
        threads.shutdown();
        errors.removeIf(String::isEmpty);
        return errors;
    }

    private void copy(String from, String to) throws IOException {
        try (Stream<Path> files = Files.walk(folder.resolve(from))) {
            for (Path file : files.toList()) {
                Files.copy(file, folder.resolve(to).resolve(folder.resolve(from).relativize(file)));
            }
        }
    }

    private static String run(List<String> addresses, String sql) throws SQLException {
        try (Connection connection =
                DriverManager.getConnection("jdbc:flotilla://" + String.join(",", addresses) + "/main")) {
            return value(connection, sql);
        }
    }

    private static Stream<Integer> each() {
        return Stream.of(0, 1, 2);
    }

    private void buildImage() throws Exception {
        start(node("image", staging.get(0)));
        run(staging.subList(0, 1), "CREATE TABLE t (id INT PRIMARY KEY) AS VALUES 1");
        stopAll();
        for (int i = 0; i < 3; i++) {
            copy("image", "n" + i);
        }
    }

    @Test
    void ofClonesThatStartTogetherAtMostOneServes() throws Exception {
        buildImage();

        List<String> errors = startTogether(
                each().map(i -> discovering("n" + i, three.get(i), three)).toList());

        assertTrue(errors.size() >= 2, errors::toString);
        errors.forEach(error -> assertTrue(error.contains("is a copy"), error));
    }

    @Test
    void laterOfTwoClonesStopsWhenTheyMeet() throws Exception {
        buildImage();
        // The second node does not know the first, which does not find it at its own start.
        start(node("n0", three.get(0)).withJoin(three.subList(1, 2)));
        start(node("n1", three.get(1)));

        String why = fatal.take();

        assertTrue(why.contains("is a copy") && why.contains("runs at " + three.get(0)), why);
        assertEquals("1", run(three.subList(0, 1), "SELECT COUNT(*) FROM t"));
    }

    @Test
    void singleNodeGrowsByDiscovery() throws Exception {
        buildImage();

        List<String> errors =
                startTogether(each().map(i -> discovering(i == 0 ? "n0" : "empty" + i, three.get(i), three))
                        .toList());

        assertEquals(List.of(), errors);
        assertEquals("3", run(three, "SELECT COUNT(*) FROM FLOTILLA.STORES"));
        assertEquals("1", run(three, "SELECT COUNT(*) FROM t"));
    }

    private void startProduction() throws Exception {
        Files.createDirectories(folder.resolve("place"));
        assertEquals(
                List.of(),
                startTogether(each().map(i -> with(RestoreSource.Mode.HOME, discovering("n" + i, three.get(i), three)))
                        .toList()));
    }

    private void cloneProduction() throws Exception {
        startProduction();
        run(three, "CREATE TABLE t (id INT PRIMARY KEY) AS VALUES 1");
        stopAll();
        for (int i = 0; i < 3; i++) {
            copy("n" + i, "clone" + i);
        }
    }

    private long clusterAt(String address) {
        return nodes.get(address).storage.directory.clusterId();
    }

    @Test
    void clonesWithCopyFormClusterOfTheirOwnBesideTheOriginal() throws Exception {
        cloneProduction();
        startProduction();
        List<NodeOptions> clones = each().map(
                        i -> with(RestoreSource.Mode.COPY, discovering("clone" + i, staging.get(i), staging)))
                .toList();

        assertEquals(List.of(), startTogether(clones));
        run(staging, "INSERT INTO t VALUES 10");
        run(three, "INSERT INTO t VALUES 100");
        nodes.remove(staging.get(0)).close();
        start(clones.get(0));

        assertEquals(clusterAt(staging.get(1)), clusterAt(staging.get(0)));
        assertNotEquals(clusterAt(three.get(0)), clusterAt(staging.get(0)));
        assertEquals("11", run(staging, "SELECT SUM(id) FROM t"));
        assertEquals("101", run(three, "SELECT SUM(id) FROM t"));
        assertEquals(List.of(), List.copyOf(fatal));
    }

    @Test
    void copyWithTheAddressesOfTheOriginalDoesNotJoinIt() throws Exception {
        cloneProduction();
        startProduction();
        nodes.remove(three.get(2)).close();
        // A stored directory may lack the list of its copies.
        Path identity = folder.resolve("clone2").resolve("FLOTILLA");
        Files.writeString(identity, Files.readString(identity).replaceAll("copies=.*\n", ""));

        start(with(RestoreSource.Mode.COPY, discovering("clone2", staging.get(2), three)));
        assertNotEquals(clusterAt(three.get(0)), clusterAt(staging.get(2)));
        for (NodeOptions withoutIdentity : List.of(
                discovering("empty", staging.get(0), three.subList(0, 2)),
                node("empty", staging.get(0)).withJoin(three))) {
            String why = assertThrows(
                            NodeStartException.class, () -> start(with(RestoreSource.Mode.COPY, withoutIdentity)))
                    .getMessage();
            assertTrue(why.contains("belongs to the original"), why);
        }

        start(discovering("n2", three.get(2), three));
        assertEquals("3", run(three, "SELECT COUNT(*) FROM FLOTILLA.STORES"));
        assertEquals(List.of(), List.copyOf(fatal));
    }

    @Test
    void copyDoesNotJoinOriginalThatAnswersLate() throws Exception {
        cloneProduction();
        NodeOptions copy =
                with(RestoreSource.Mode.COPY, node("empty", staging.get(0)).withJoin(three));
        BlockingQueue<String> notices = new LinkedBlockingQueue<>();
        FutureTask<ServerNode> starting =
                new FutureTask<>(() -> nodes.put(copy.advertise(), ServerNode.start(copy, fatal::add, notices::add)));
        new Thread(starting).start();
        String notice = notices.take();
        assertTrue(notice.contains("waits for the cluster"), notice);

        startProduction();

        String why = assertThrows(ExecutionException.class, starting::get).getMessage();
        assertTrue(why.contains("belongs to the original"), why);
        assertEquals("3", run(three, "SELECT COUNT(*) FROM FLOTILLA.STORES"));
    }

    @Test
    void clusterOfDiscoveryHasAllFeaturesAlthoughOneFounderDiesAtOnce() throws Exception {
        startTogether(each().map(i -> discovering("n" + i, three.get(i), three)).toList());
        nodes.remove(three.get(2)).close();

        nodes.values().forEach(node -> assertEquals(ClusterVersion.HIGHEST, node.store.clusterVersion()));
    }

    @Test
    void clusterOfPeersHasAllFeaturesWhenItsFirstNodeKnowsIt() throws Exception {
        each().forEach(i -> start(node("n" + i, three.get(i)).withPeers(three)));
        ServerNode first = nodes.get(three.get(0));

        // The action runs in the loop that has applied the first entry.
        int version = first.accepted()
                .thenApply(nothing -> first.store.clusterVersion())
                .get();

        assertEquals(ClusterVersion.HIGHEST, version);
    }
}
