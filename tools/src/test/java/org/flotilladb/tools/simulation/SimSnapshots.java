package org.flotilladb.tools.simulation;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.flotilladb.raft.RaftInvariantException;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.group.GroupSettings;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.simulated.EventHash;
import org.flotilladb.region.simulated.FaultCounts;
import org.flotilladb.region.simulated.SimKvStore;
import org.flotilladb.region.simulated.SimLogStore;
import org.flotilladb.region.simulated.SimNetwork;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.region.simulated.SimTime;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.store.Store;
import org.flotilladb.region.store.common.LogSettings;
import org.flotilladb.region.store.common.StoreSettings;
import org.flotilladb.tools.simulation.check.SimulationFailure;

/**
 * Three machines whose disks an operator saves, sets back and clones. Each transaction reads a row in each of three Regions, and writes its
 * number into all of them and into a row of its own. So the commits form a tree, and a state belongs to one history if its rows are a path
 * in that tree. The run fails as soon as the client reads another state.
 */
final class SimSnapshots {
    static final List<Integer> ALL = List.of(0, 1, 2);

    private static final List<String> ADDRESSES = List.of("node1:7411", "node2:7411", "node3:7411");
    private static final long MS = 1_000_000L;
    private static final int REGIONS = 3;

    /** The disks of a machine at one moment. */
    record Disks(SimLogStore logs, SimKvStore data) {
        Disks copy() {
            return new Disks(logs.copy(), data.copy());
        }
    }

    /** A machine, or the clone of one. */
    private static final class Machine {
        private Disks disks;
        private SimNode process;
        private String whyStopped = "";

        boolean runs() {
            return process != null && !process.dead();
        }
    }

    final RandomSource random;
    private final FailPoints failPoints;
    private final FaultCounts faults = new FaultCounts();
    private final SimTime time;
    private final SimNetwork network;
    private final TreeMap<Integer, Machine> machines = new TreeMap<>();

    /** For each transaction that has tried to commit, the one whose rows it has read. */
    private final TreeMap<Integer, Integer> parents = new TreeMap<>();

    private SimNode clientProcess;
    private String violation;
    private int newest;
    int commits;

    /** @param bugs the fail points that are switched on */
    SimSnapshots(long seed, String... bugs) {
        random = new SeededRandom(seed);
        failPoints = FailPoints.of(List.of(bugs)::contains);
        EventHash hash = new EventHash();
        time = new SimTime(random.fork("time"), hash);
        network = new SimNetwork(time, random.fork("network"), hash, faults);
        for (int node : ALL) {
            Machine machine = new Machine();
            machine.disks = new Disks(new SimLogStore(faults), new SimKvStore(MemoryKvStore::new, faults));
            machines.put(node, machine);
            start(node);
        }
        run(5000);
        TransactionClient client = newClient();
        for (int region = 1; region < REGIONS; region++) {
            CompletableFuture<?> split = client.split(key(region, 0));
            while (!split.isDone()) {
                run(100);
            }
            split.join();
        }
        work(2000);
    }

    private static String address(int node) {
        return "node" + (node + 1) + ":7411";
    }

    /** Does nothing if the machine runs. */
    void start(int node) {
        Machine machine = machines.get(node);
        if (machine.runs()) {
            return;
        }
        SimNode process = new SimNode(time, 0, 1, 0);
        machine.process = process;
        machine.whyStopped = "";
        StoreSettings settings = node < ALL.size()
                ? StoreSettings.of(node + 1, ADDRESSES, GroupSettings.DEFAULT, false)
                : StoreSettings.of(0, List.of(address(node)), GroupSettings.DEFAULT, false);
        Store store = new Store(
                settings.withLogs(new LogSettings(30, 1 << 12, 1 << 20)).withFailPoints(failPoints),
                process,
                process,
                new SeededRandom(random.nextLong()),
                network.transport(address(node), process),
                machine.disks.logs,
                machine.disks.data,
                known -> {},
                failure -> stopped(node, failure));
        network.register(address(node), process, store);
        process.execute(store::start);
    }

    private void stopped(int node, RuntimeException failure) {
        if (!(failure instanceof RaftInvariantException)
                && !String.valueOf(failure.getMessage()).contains("set back")) {
            violation = "node " + node + " has stopped without naming the cause: " + failure;
        }
        machines.get(node).whyStopped = failure.getMessage();
        time.schedule(0, () -> kill(node));
    }

    void kill(int node) {
        Machine machine = machines.get(node);
        if (machine.runs()) {
            machine.process.crash();
            network.unregister(address(node));
            machine.disks.logs.crash(random);
            machine.disks.data.crash(random);
        }
    }

    boolean runs(int node) {
        return machines.get(node).runs();
    }

    /** Empty unless the node has stopped by itself. */
    String whyStopped(int node) {
        return machines.get(node).whyStopped;
    }

    Disks snapshot(int node) {
        return machines.get(node).disks.copy();
    }

    /** Ends the process, and replaces its disks. */
    void setBack(int node, Disks snapshot) {
        kill(node);
        machines.get(node).disks = snapshot.copy();
    }

    /**
     * Starts a further machine with these disks, in place of an earlier clone. Two clones could be a majority of their own, which only the
     * check for twins in complete nodes prevents.
     */
    void startClone(Disks snapshot) {
        int node = ALL.size();
        machines.computeIfAbsent(node, absent -> new Machine());
        setBack(node, snapshot);
        run(100);
        start(node);
    }

    private TransactionClient newClient() {
        if (clientProcess != null) {
            clientProcess.crash();
        }
        clientProcess = new SimNode(time, 0, 1, 0);
        return new TransactionClient(
                new ClientSettings(ADDRESSES, 1500, 500, 1000),
                new ClientEnvironment(
                        clientProcess,
                        clientProcess,
                        new SeededRandom(random.nextLong()),
                        network.transport("client", clientProcess),
                        null));
    }

    /** Runs transactions in a new client, which knows no timestamp of an abandoned history. */
    void work(long forMs) {
        TransactionClient client = newClient();
        clientProcess.execute(() -> transact(client, clientProcess));
        run(forMs);
        clientProcess.crash();
    }

    private static byte[] key(int region, int number) {
        return (region + "/" + number).getBytes(StandardCharsets.UTF_8);
    }

    private static int number(byte[] value) {
        return value == null ? 0 : Integer.parseInt(new String(value, StandardCharsets.UTF_8));
    }

    private void transact(TransactionClient client, SimNode process) {
        Transaction transaction = client.begin(false);
        List<CompletableFuture<byte[]>> reads = new ArrayList<>();
        IntStream.range(0, REGIONS).forEach(region -> reads.add(transaction.get(key(region, 0))));
        List<Integer> known = List.copyOf(parents.keySet());
        known.forEach(each -> reads.add(transaction.get(key(each % REGIONS, each))));
        var unused = CompletableFuture.allOf(reads.toArray(CompletableFuture<?>[]::new))
                .thenCompose(all -> {
                    List<Integer> values =
                            reads.stream().map(read -> number(read.join())).toList();
                    check(values.subList(0, REGIONS), values.subList(REGIONS, values.size()));
                    int own = parents.size() + 1;
                    parents.put(own, values.get(0));
                    byte[] value = Integer.toString(own).getBytes(StandardCharsets.UTF_8);
                    IntStream.range(0, REGIONS).forEach(region -> transaction.put(key(region, 0), value));
                    transaction.put(key(own % REGIONS, own), value);
                    return transaction.commit().thenRun(() -> {
                        newest = own;
                        commits++;
                    });
                })
                .whenComplete((nothing, failure) -> process.schedule(300 * MS, () -> transact(client, process)));
    }

    private void check(List<Integer> heads, List<Integer> rows) {
        Set<Integer> found = new TreeSet<>(rows);
        found.remove(0);
        if (Set.copyOf(heads).size() > 1 || !found.equals(path(heads.get(0)))) {
            violation = "a state of two histories: the Regions are at " + heads + " and have the rows " + found
                    + ", not " + path(heads.get(0));
        }
    }

    private Set<Integer> path(int last) {
        Set<Integer> path = new TreeSet<>();
        for (int each = last; each != 0; each = parents.get(each)) {
            path.add(each);
        }
        return path;
    }

    /** The transactions that the last acknowledged one has built on, with itself. */
    Set<Integer> history() {
        return path(newest);
    }

    void run(long forMs) {
        long untilNs = time.nowNs() + forMs * MS;
        while (time.nextNs() <= untilNs) {
            time.step();
            if (violation != null) {
                throw new SimulationFailure(violation);
            }
        }
        time.advanceTo(untilNs);
    }
}
