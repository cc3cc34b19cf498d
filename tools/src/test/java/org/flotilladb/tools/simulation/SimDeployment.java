package org.flotilladb.tools.simulation;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.StoreRecord;
import org.flotilladb.proto.StoreState;
import org.flotilladb.proto.StoreStatus;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.simulated.EventHash;
import org.flotilladb.region.simulated.FaultCounts;
import org.flotilladb.region.simulated.SimNetwork;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.region.simulated.SimTime;
import org.flotilladb.region.store.common.PeerView;
import org.flotilladb.region.store.common.StoreRole;
import org.flotilladb.tools.simulation.check.ClusterInvariants;
import org.flotilladb.tools.simulation.check.SimulationFailure;

/**
 * Instances that come and go, a name server that may give wrong answers, and a client that writes all the time. It fails as soon as there
 * are two clusters, or an invariant of the replicas is violated.
 */
final class SimDeployment {
    static final int EXPECTED = 3;

    private static final String NAME = "instances:7411";
    private static final long MS = 1_000_000L;
    private static final long LIMIT_MS = 120_000;
    private static final int REGIONS = 3;

    final RandomSource random;
    final FailPoints failPoints;
    final FaultCounts faults = new FaultCounts();
    final ClusterInvariants invariants = new ClusterInvariants(EXPECTED, new FaultCounts());
    final SimTime time;
    final SimNetwork network;
    private final List<SimInstance> instances = new ArrayList<>();
    private final TreeMap<String, Answer> answers = new TreeMap<>();
    private final List<byte[]> acknowledged = new ArrayList<>();
    private boolean namesAreWrong;
    private long clusterId;
    private int writes;
    long longestWriteMs;
    private String lastFailure = "none";
    private TransactionClient client;

    /** What the name server tells one instance for a time. */
    private record Answer(List<String> addresses, long untilMs) {}

    /** @param bugs the fail points that are switched on */
    SimDeployment(long seed, String... bugs) {
        random = new SeededRandom(seed);
        failPoints = FailPoints.of(List.of(bugs)::contains);
        EventHash hash = new EventHash();
        time = new SimTime(random.fork("time"), hash);
        network = new SimNetwork(time, random.fork("network"), hash, faults);
    }

    /** Starts instances, and the client when they have formed a cluster. */
    static SimDeployment of(long seed, boolean ephemeral, StoreRole... roles) {
        SimDeployment world = new SimDeployment(seed);
        Stream.of(roles).forEach(role -> world.add(role, ephemeral));
        world.beginWrites();
        return world;
    }

    SimInstance add(StoreRole role, boolean ephemeral) {
        SimInstance instance = new SimInstance(this, instances.size() + 1, role, ephemeral);
        instances.add(instance);
        instance.start();
        return instance;
    }

    /** The instances that run, the oldest first. */
    List<SimInstance> running() {
        return instances.stream().filter(SimInstance::isUp).toList();
    }

    /** From now on, answers lack running instances and contain ended ones. */
    void confuseNameServer() {
        namesAreWrong = true;
    }

    List<String> resolve(SimInstance asking) {
        if (!namesAreWrong) {
            return running().stream().map(instance -> instance.address).toList();
        }
        Answer last = answers.get(asking.address);
        if (last == null || last.untilMs <= nowMs()) {
            // Without any link to the cluster, enough new instances would be a second set that sees only itself.
            boolean isLink = asking == instances.get(instances.size() - 1);
            SimInstance member =
                    running().stream().filter(SimInstance::serves).findFirst().orElse(null);
            List<String> some = instances.stream()
                    .filter(instance -> random.nextInt(3) == 0 || (isLink && client != null && instance == member))
                    .map(instance -> instance.address)
                    .toList();
            last = new Answer(some, nowMs() + 500 + random.nextInt(4000));
            answers.put(asking.address, last);
        }
        return last.addresses;
    }

    void belongsTo(long cluster) {
        if (clusterId != 0 && clusterId != cluster) {
            throw new SimulationFailure("there are two clusters");
        }
        clusterId = cluster;
    }

    boolean isFounded() {
        return clusterId != 0;
    }

    private TransactionClient newClient(SimNode process) {
        return new TransactionClient(
                ClientSettings.of(List.of(NAME)),
                new ClientEnvironment(
                        process,
                        process,
                        new SeededRandom(random.nextLong()),
                        new ByName(network.transport("client", process)),
                        null));
    }

    /** Connects the name of the deployment to any running instance. */
    private final class ByName implements MessageTransport {
        private final MessageTransport transport;

        ByName(MessageTransport transport) {
            this.transport = transport;
        }

        @Override
        public void send(String address, Envelope message) {
            transport.send(address, message);
        }

        @Override
        public void request(String address, Envelope request, long timeoutMs, ResponseHandler handler) {
            List<SimInstance> all = running();
            boolean resolves = address.equals(NAME) && !all.isEmpty();
            transport.request(
                    resolves ? all.get(random.nextInt(all.size())).address : address, request, timeoutMs, handler);
        }

        @Override
        public void close() {}
    }

    void beginWrites() {
        awaitStores();
        SimNode process = new SimNode(time, 0, 1, 0);
        client = newClient(process);
        for (int region = 1; region < REGIONS; region++) {
            done(client.split(key(region, 0)));
        }
        write(process);
        awaitComplete();
    }

    private static byte[] key(int region, int number) {
        return (region + "/" + number).getBytes(StandardCharsets.UTF_8);
    }

    private void write(SimNode process) {
        writes++;
        List<byte[]> keys =
                List.of(key(random.nextInt(REGIONS), 2 * writes), key(random.nextInt(REGIONS), 2 * writes + 1));
        Transaction transaction = client.begin(false);
        keys.forEach(key -> transaction.put(key, key));
        long beganNs = process.nanoTime();
        var unused = transaction.commit().whenComplete((nothing, failure) -> {
            longestWriteMs = Math.max(longestWriteMs, (process.nanoTime() - beganNs) / MS);
            if (failure == null) {
                acknowledged.addAll(keys);
            } else {
                faults.add("write failed");
                lastFailure = failure.toString();
            }
            process.schedule(200 * MS, () -> write(process));
        });
    }

    /** Checks that the cluster accepts writes, and has all acknowledged ones. */
    void verify() {
        int before = acknowledged.size();
        await("a further write", () -> acknowledged.size() > before);
        List<byte[]> keys = List.copyOf(acknowledged);
        TransactionClient reader = newClient(new SimNode(time, 0, 1, 0));
        assertArrayEquals(keys.toArray(), done(reader.begin(false).getAll(keys)).toArray());
        instances.forEach(SimInstance::compare);
    }

    /** Ends the instances at the same moment, and waits for them. */
    void end(List<SimInstance> some) {
        some.forEach(SimInstance::end);
        await("the end of the instances", () -> some.stream().noneMatch(SimInstance::isUp));
    }

    void awaitStores() {
        await("a Store on each instance", () -> running().stream().allMatch(SimInstance::serves));
    }

    /** Waits until all votes are on running instances, and as many as there can be. Two instances may have one or two. */
    void awaitComplete() {
        awaitStores();
        int least = running().size() >= EXPECTED ? EXPECTED : 1;
        await(
                "complete groups",
                () -> groups().size() == REGIONS + 1 && groups().stream().allMatch(group -> isComplete(group, least)));
    }

    private boolean isComplete(Region group, int least) {
        List<Peer> voters = group.getPeersList().stream()
                .filter(peer -> peer.getRole() != PeerRole.LEARNER)
                .toList();
        return voters.size() >= least
                && voters.stream()
                        .allMatch(peer -> peer.getRole() == PeerRole.VOTER
                                && running().stream().anyMatch(instance -> has(instance, group, peer)));
    }

    private static boolean has(SimInstance instance, Region group, Peer peer) {
        return instance.storeId() == peer.getStoreId()
                && instance.peers().stream()
                        .anyMatch(view -> view.groupId() == group.getId()
                                && view.peerId() == peer.getId()
                                && view.appliedIndex() > 0);
    }

    /** The Placement Driver's group and the Regions, as their leaders see them. */
    List<Region> groups() {
        TreeMap<Long, Region> groups = new TreeMap<>();
        for (SimInstance instance : running()) {
            for (PeerView peer : instance.peers()) {
                if (peer.leads()) {
                    groups.put(peer.groupId(), peer.groupId() == 0 ? instance.placementMembers() : peer.region());
                }
            }
        }
        return List.copyOf(groups.values());
    }

    /** The Stores that have not been removed. */
    List<Long> stores() {
        return done(client.placement().steering().stores()).getStoresList().stream()
                .map(StoreStatus::getStore)
                .filter(store -> store.getState() != StoreState.STORE_REMOVED)
                .map(StoreRecord::getId)
                .toList();
    }

    long nowMs() {
        return time.nowNs() / MS;
    }

    void run(long ms) {
        long untilNs = time.nowNs() + ms * MS;
        while (time.nextNs() <= untilNs) {
            time.step();
        }
        time.advanceTo(untilNs);
    }

    void await(String what, BooleanSupplier condition) {
        for (long deadlineMs = nowMs() + LIMIT_MS; !condition.getAsBoolean(); run(50)) {
            if (nowMs() > deadlineMs) {
                throw new SimulationFailure("no progress while waiting for " + what + state());
            }
        }
    }

    private <T> T done(CompletableFuture<T> future) {
        await("a response", future::isDone);
        return future.join();
    }

    private String state() {
        StringBuilder text = new StringBuilder("\n  last failure of a write: " + lastFailure);
        for (SimInstance instance : running()) {
            text.append("\n  %s, Store %d, %s%s"
                    .formatted(
                            instance.address,
                            instance.storeId(),
                            instance.role,
                            instance.serves() ? "" : ", does not serve"));
        }
        for (Region group : groups()) {
            text.append("\n  group ").append(group.getId());
            group.getPeersList()
                    .forEach(peer -> text.append(", %s on Store %d".formatted(peer.getRole(), peer.getStoreId())));
        }
        return text.toString();
    }
}
