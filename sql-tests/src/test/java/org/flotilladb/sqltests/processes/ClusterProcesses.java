package org.flotilladb.sqltests.processes;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.proto.Envelope;

/** A cluster of node processes on loopback addresses, each with its own data directory. Used by one thread. */
public final class ClusterProcesses implements AutoCloseable {

    private static final String MAIN = "org.flotilladb.server.cli.Main";

    /**
     * Disables the C2 compiler in applications. They are killed often, and C2 would use more processor time after each
     * restart than their statements.
     */
    private static final List<String> APPLICATION_OPTIONS =
            List.of("-Xmx512m", "-XX:+UseSerialGC", "-ea:org.flotilladb...", "-XX:TieredStopAtLevel=1");

    private final Path directory;
    private final List<String> options;
    private final List<String> javaOptions;
    /** The number of initial members. The other nodes joined later. */
    private final int first;

    /** The addresses at which nodes and clients reach each node. */
    private final List<String> addresses = new ArrayList<>();
    /** The ports at which the nodes listen. */
    private final List<String> listens = new ArrayList<>();

    private FaultyProxy links;
    /** The ports at which applications receive statements; empty if the nodes are servers. */
    private final List<Integer> agentPorts = new ArrayList<>();

    /** The threads of the proxy read this list. */
    private final List<JavaProcess> nodes = new CopyOnWriteArrayList<>();

    /** By node; empty unless the disks can be slowed. */
    private final List<SlowDisk> disks = new ArrayList<>();

    /** Whether the last initial member is a witness. */
    private boolean hasWitness;

    private ClusterProcesses(Path directory, int count, List<String> options, List<String> javaOptions, boolean linked)
            throws IOException {
        this.directory = directory;
        this.options = List.copyOf(options);
        this.javaOptions = List.copyOf(javaOptions);
        this.first = count;
        for (int port : ReservedPorts.ports(count)) {
            listens.add("127.0.0.1:" + port);
            addresses.add("127.0.0.1:" + port);
            nodes.add(null);
        }
        if (linked) {
            links = new FaultyProxy();
            for (int i = 0; i < count; i++) {
                link(i);
            }
        }
    }

    /** Puts the proxy between a node and the others. */
    private void link(int index) throws IOException {
        String listen = listens.get(index);
        int port = Integer.parseInt(listen.substring(listen.indexOf(':') + 1));
        LongSupplier pid = () -> nodes.get(index) == null ? 0 : nodes.get(index).pid();
        addresses.set(index, "127.0.0.1:" + links.add(pid, port));
    }

    /** Starts {@code count} nodes and waits until they serve SQL. */
    public static ClusterProcesses start(Path directory, int count) throws IOException {
        return start(directory, count, List.of());
    }

    /** @param options further options of the command {@code server} for each node */
    public static ClusterProcesses start(Path directory, int count, List<String> options) throws IOException {
        return start(directory, count, options, JavaProcess.USUAL_OPTIONS);
    }

    /** @param javaOptions the JVM options of each node, such as the heap size */
    public static ClusterProcesses start(Path directory, int count, List<String> options, List<String> javaOptions)
            throws IOException {
        return start(new ClusterProcesses(directory, count, options, javaOptions, false), count);
    }

    /** Starts a cluster whose connections between nodes can be cut with {@link #cutOff}. Linux only. */
    public static ClusterProcesses startLinked(Path directory, int count) throws IOException {
        return start(new ClusterProcesses(directory, count, List.of(), JavaProcess.USUAL_OPTIONS, true), count);
    }

    /** Like {@link #startLinked}, for {@link #killAt}. Nodes with a login would encrypt what passes the proxy. */
    public static ClusterProcesses startWatched(Path directory, int count) throws IOException {
        return start(
                new ClusterProcesses(directory, count, List.of("--insecure"), JavaProcess.USUAL_OPTIONS, true), count);
    }

    /** Like {@link #startLinked}, with two nodes that have rows and a witness. */
    public static ClusterProcesses startWithWitness(Path directory) throws IOException {
        ClusterProcesses cluster = new ClusterProcesses(directory, 3, List.of(), JavaProcess.USUAL_OPTIONS, true);
        cluster.hasWitness = true;
        return start(cluster, 3);
    }

    /**
     * Starts applications that each embed a node. The connections between the nodes can be cut. See {@link
     * #connect(int)}. Linux only.
     */
    public static ClusterProcesses startApplications(Path directory, int count) throws IOException {
        return startApplications(directory, count, false);
    }

    /** @param hasSlowDisks whether each node has a {@link #disk} */
    public static ClusterProcesses startApplications(Path directory, int count, boolean hasSlowDisks)
            throws IOException {
        ClusterProcesses cluster = new ClusterProcesses(directory, count, List.of(), APPLICATION_OPTIONS, true);
        for (int i = 0; i < count; i++) {
            cluster.agentPorts.add(ReservedPorts.port());
            if (hasSlowDisks) {
                cluster.disks.add(new SlowDisk(directory.resolve("disk" + (i + 1))));
            }
        }
        return start(cluster, count);
    }

    /** Returns a connection that an application has opened to its own node, to the database {@code history}. */
    public Connection connect(int index) throws SQLException {
        return SqlAgentConnection.open(agentPorts.get(index));
    }

    private static ClusterProcesses start(ClusterProcesses cluster, int count) throws IOException {
        try {
            for (int i = 0; i < count; i++) {
                cluster.start(i);
            }
            cluster.awaitSql(60_000);
            return cluster;
        } catch (RuntimeException | IOException e) {
            cluster.close();
            throw e;
        }
    }

    /** Starts another node, which joins the cluster, and returns its index. */
    public int join() throws IOException {
        int index = nodes.size();
        addresses.add("127.0.0.1:" + ReservedPorts.port());
        listens.add(addresses.get(index));
        nodes.add(null);
        if (links != null) {
            link(index);
        }
        if (!agentPorts.isEmpty()) {
            agentPorts.add(ReservedPorts.port());
        }
        start(index);
        return index;
    }

    /** Returns the arguments of node {@code index}. */
    public List<String> arguments(int index) {
        List<String> arguments = new ArrayList<>(List.of(
                "server",
                "--data",
                directory.resolve("node" + (index + 1)).toString(),
                "--listen",
                listens.get(index),
                "--advertise",
                addresses.get(index),
                index < first ? "--peers" : "--join",
                String.join(",", addresses.subList(0, first))));
        arguments.addAll(options);
        if (hasWitness && index == first - 1) {
            arguments.add("--witness");
        }
        return arguments;
    }

    /** Starts a stopped node again with its directory and port. */
    public void start(int index) throws IOException {
        JavaProcess before = nodes.get(index);
        if (before != null && before.isAlive()) {
            throw new IllegalStateException("node " + index + " runs already");
        }
        Files.createDirectories(directory);
        boolean isServer = agentPorts.isEmpty();
        String main = isServer ? MAIN : SqlAgent.class.getName();
        List<String> arguments = isServer
                ? arguments(index)
                : List.of(applicationUrl(index), agentPorts.get(index).toString());
        List<String> command = JavaProcess.command(javaOptions, main, arguments);
        nodes.set(
                index,
                JavaProcess.start(directory, hasSlowDisks() ? disk(index).around(command) : command, line -> {}));
        if (!isServer) {
            startNode(index);
        }
    }

    private String applicationUrl(int index) {
        return "jdbc:flotilla:node:" + directory.resolve("node" + (index + 1)) + ";LISTEN=" + listens.get(index)
                + ";ADVERTISE=" + addresses.get(index) + (index < first ? ";PEERS=" : ";JOIN=")
                + String.join(",", addresses.subList(0, first)) + ";DATABASE=history";
    }

    /**
     * The first connection of the application starts its node. The test does not wait for it, because the node may need
     * the other nodes.
     */
    private void startNode(int index) {
        Thread thread = new Thread(
                () -> {
                    long deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
                    while (System.nanoTime() < deadlineNs) {
                        try (Connection connection = connect(index);
                                var statement = connection.createStatement()) {
                            statement.execute("SELECT 1");
                            return;
                        } catch (SQLException e) {
                            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
                        }
                    }
                },
                "start of application " + index);
        thread.setDaemon(true);
        thread.start();
    }

    /** Sends SIGKILL to a node. */
    public void kill(int index) {
        nodes.get(index).kill();
    }

    /** Sends SIGKILL to all nodes and then waits for their ends. */
    public void killAll() {
        nodes.forEach(JavaProcess::sendKill);
        nodes.forEach(JavaProcess::kill);
    }

    /** Sends SIGSTOP to a node. Its process is paused, and its connections stay open. */
    public void pause(int index) {
        nodes.get(index).signal("STOP");
    }

    public RepeatedPauses pauseRepeatedly(int index) {
        return new RepeatedPauses(nodes.get(index));
    }

    public boolean hasSlowDisks() {
        return !disks.isEmpty();
    }

    public SlowDisk disk(int index) {
        return disks.get(index);
    }

    /** Sends SIGCONT to a node. */
    public void resume(int index) {
        nodes.get(index).signal("CONT");
    }

    /**
     * Kills a client at a message to any node of a {@linkplain #startWatched watched} cluster, after {@link KillPoint} is armed. Must be
     * called before the client connects.
     *
     * @param afterwards whether the node still receives the message
     */
    public KillPoint killAt(JavaProcess client, Predicate<Envelope> message, boolean afterwards) {
        KillPoint killPoint = new KillPoint(client, message, afterwards);
        links.watch(killPoint);
        return killPoint;
    }

    /**
     * Cuts the connections between this node and the others. Clients can still reach the node. The cluster must have a
     * proxy.
     */
    public void cutOff(int index) {
        links.cutOff(index);
    }

    /** Restores the connections that {@link #cutOff} has cut. */
    public void heal() {
        links.heal();
    }

    /** Sends SIGTERM to a node, waits for its end and returns its exit code. */
    public int stop(int index) {
        nodes.get(index).terminate();
        return nodes.get(index).waitFor(60_000);
    }

    /** Waits until a server has started. Before that, SIGTERM ends it without an orderly stop. */
    public void awaitStarted(int index) throws InterruptedException {
        nodes.get(index).awaitOutput(line -> line.contains(" listens on "), 60_000);
    }

    public String address(int index) {
        return addresses.get(index);
    }

    public List<Long> pids() {
        return nodes.stream().map(JavaProcess::pid).toList();
    }

    /** Returns the list of initial members, as in the configuration of an application. */
    public String url(String database) {
        return "jdbc:flotilla://" + String.join(",", addresses.subList(0, first)) + "/" + database;
    }

    /** Returns the index of the node that leads the first Region of a table. */
    public int leaderOf(Connection connection, String table) throws SQLException {
        try (var statement = connection.createStatement();
                var rows = statement.executeQuery("SELECT * FROM FLOTILLA_REGIONS('" + table + "')")) {
            while (rows.next()) {
                int leader = addresses.indexOf(rows.getString("LEADER"));
                if (leader >= 0) {
                    return leader;
                }
            }
        }
        throw new IllegalStateException("no node of " + addresses + " leads a Region of " + table + logs());
    }

    /** Waits until the cluster answers a query. */
    public void awaitSql(long timeoutMs) {
        long deadlineNs = System.nanoTime() + timeoutMs * 1_000_000;
        while (true) {
            try (Connection connection = DriverManager.getConnection(url("main"));
                    var statement = connection.createStatement()) {
                statement.execute("SELECT 1");
                return;
            } catch (SQLException e) {
                boolean allDead = nodes.stream().noneMatch(JavaProcess::isAlive);
                if (allDead || System.nanoTime() > deadlineNs) {
                    throw new IllegalStateException("the cluster does not serve SQL: " + e.getMessage() + logs(), e);
                }
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
            }
        }
    }

    /** Whether all started nodes are running. */
    public boolean allRun() {
        return nodes.stream().allMatch(node -> node == null || node.isAlive());
    }

    /** Returns the output of all nodes for failure messages. */
    public String logs() {
        StringBuilder logs = new StringBuilder();
        for (int i = 0; i < nodes.size(); i++) {
            JavaProcess node = nodes.get(i);
            logs.append("\nnode ").append(addresses.get(i)).append(node == null ? ": not started" : node);
        }
        return logs.toString();
    }

    @Override
    public void close() {
        for (JavaProcess node : nodes) {
            if (node != null) {
                node.close();
            }
        }
        if (links != null) {
            links.close();
        }
    }
}
