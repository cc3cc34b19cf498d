package org.flotilladb.region.placement;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.flotilladb.proto.ClusterVersion;
import org.flotilladb.proto.JoinRequest;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.SetStoreStateRequest;
import org.flotilladb.proto.StoreState;
import org.flotilladb.proto.TimestampRequest;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.group.GroupSettings;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.runtime.system.LocalTransport;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.simulated.EventHash;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.region.simulated.SimTime;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.storage.memory.MemoryLogStore;
import org.flotilladb.region.store.Store;
import org.flotilladb.region.store.common.ClusterRecord;
import org.flotilladb.region.store.common.StoreSettings;
import org.junit.jupiter.api.Test;

/** Three Stores in virtual time, of releases that know different cluster versions. */
class ClusterVersionTest {
    private static final int OLD = ClusterVersion.OLDEST;
    private static final int NEW = ClusterVersion.HIGHEST + 1;
    private static final List<String> ADDRESSES = List.of("node1:7411", "node2:7411", "node3:7411");

    private final SimTime time = new SimTime(new SeededRandom(1), new EventHash());
    private final LocalTransport transport = new LocalTransport(null);
    private final List<Node> nodes = new ArrayList<>();

    /** A node with persistent disks, and a process that runs one of the releases. */
    private final class Node {
        private final int number;
        private final LogStore logs = new MemoryLogStore();
        private final KvStore data = new MemoryKvStore();
        private SimNode process;
        private Store store;
        private RuntimeException failure;

        Node(int number) {
            this.number = number;
        }

        String address() {
            return ADDRESSES.get(number - 1);
        }

        void start(int highestVersion) {
            process = new SimNode(time, 0, 1, 0);
            failure = null;
            store = new Store(
                    StoreSettings.of(number, ADDRESSES, GroupSettings.DEFAULT, false)
                            .withHighestVersion(highestVersion),
                    process,
                    process,
                    new SeededRandom(number),
                    transport,
                    logs,
                    data,
                    known -> {},
                    cause -> failure = cause);
            transport.register(address(), store);
            store.start();
        }

        void stop() {
            store.close();
            run(10);
            process.crash();
            transport.unregister(address());
        }

        /** As if an earlier commit had written the data. */
        void storeVersion(int version) {
            ClusterRecord.write(
                    data,
                    ClusterRecord.read(data).toBuilder()
                            .setClusterVersion(version)
                            .build());
            KvBatch batch = data.batch();
            PlacementState.restore(
                    new PlacementState(data, ADDRESSES)
                            .snapshot().toBuilder().setClusterVersion(version).build(),
                    batch);
            data.write(batch);
        }

        void restart(int highestVersion) {
            stop();
            start(highestVersion);
        }
    }

    private void run(long ms) {
        long untilNs = time.nowNs() + ms * 1_000_000L;
        while (time.nextNs() <= untilNs) {
            time.step();
        }
        time.advanceTo(untilNs);
    }

    private void await(String what, BooleanSupplier condition) {
        for (int i = 0; i < 600 && !condition.getAsBoolean(); i++) {
            run(100);
        }
        assertTrue(condition.getAsBoolean(), () -> "within 60 s it is not so that " + what);
    }

    private void start(int... highestVersions) {
        for (int version : highestVersions) {
            Node node = new Node(nodes.size() + 1);
            nodes.add(node);
            node.start(version);
        }
    }

    private TransactionClient client() {
        SimNode process = new SimNode(time, 0, 1, 0);
        return new TransactionClient(
                ClientSettings.of(ADDRESSES),
                new ClientEnvironment(process, process, new SeededRandom(99), transport, null));
    }

    private void awaitTimestamp(TransactionClient client) {
        CompletableFuture<Long> timestamp = client.placement().timestamp();
        await("there is a timestamp", timestamp::isDone);
        timestamp.join();
    }

    private void awaitVersion(int version) {
        await(
                "all Stores know version " + version,
                () -> nodes.stream().allMatch(node -> node.store.clusterVersion() == version));
    }

    /** The response of the Placement Driver's leader. */
    private PlacementResponse ask(PlacementRequest.Builder request) {
        List<PlacementResponse> answers = new ArrayList<>();
        await("the leader answers", () -> {
            answers.removeIf(answer ->
                    answer.getError().getNotLeader() || answer.getError().getNotReady());
            if (answers.isEmpty()) {
                nodes.forEach(node -> node.store.place(request.build(), answers::add));
            }
            return answers.stream()
                    .anyMatch(answer -> !answer.getError().getNotLeader()
                            && !answer.getError().getNotReady());
        });
        return answers.get(0);
    }

    @Test
    void versionRisesWhenAllStoresKnowItAndStaysAfterRestarts() {
        start(NEW, NEW, NEW);
        awaitVersion(NEW);
        TransactionClient client = client();
        awaitTimestamp(client);
        assertEquals(NEW, client.placement().clusterVersion());
        nodes.forEach(Node::stop);
        nodes.forEach(node -> node.start(NEW));
        run(1);
        nodes.forEach(node -> assertEquals(NEW, node.store.clusterVersion(), "before the first response"));
    }

    @Test
    void newClusterHasItsVersionSoonAfterItsFirstTimestamp() {
        start(NEW, NEW, NEW);
        TransactionClient client = client();
        awaitTimestamp(client);
        run(200);
        awaitTimestamp(client);
        assertEquals(NEW, client.placement().clusterVersion());
    }

    @Test
    void oneOldStoreKeepsTheVersionUntilItIsUpgraded() {
        start(NEW, OLD, NEW);
        TransactionClient client = client();
        awaitTimestamp(client);
        run(20_000);
        awaitTimestamp(client);
        assertEquals(OLD, client.placement().clusterVersion());
        awaitVersion(OLD);
        nodes.get(1).stop();
        run(20_000);
        assertEquals(OLD, nodes.get(0).store.clusterVersion(), "a Store that is down may return with the old release");
        nodes.get(1).start(NEW);
        awaitVersion(NEW);
        awaitTimestamp(client);
        assertEquals(NEW, client.placement().clusterVersion());
    }

    @Test
    void goneStoreDoesNotKeepTheVersion() {
        start(NEW, OLD, NEW);
        awaitTimestamp(client());
        Node gone = nodes.get(1);
        long storeId = gone.store.storeId();
        gone.stop();
        nodes.remove(gone);
        PlacementResponse answer = ask(PlacementRequest.newBuilder()
                .setSetStoreState(
                        SetStoreStateRequest.newBuilder().setStoreId(storeId).setState(StoreState.STORE_GONE)));
        assertFalse(answer.hasError(), answer::toString);
        awaitVersion(NEW);
    }

    @Test
    void storeOfAnOlderReleaseStopsAndTheVersionStays() {
        start(NEW, NEW, NEW);
        awaitVersion(NEW);
        Node old = nodes.get(2);
        old.restart(OLD);
        await("it stops", () -> old.failure != null);
        assertTrue(
                old.failure.getMessage().contains("start the node with the release that the other nodes run"),
                old.failure.getMessage());
        run(20_000);
        assertEquals(NEW, nodes.get(0).store.clusterVersion());
        old.restart(NEW);
        run(5000);
        assertNull(old.failure);
    }

    @Test
    void storedVersionBelowTheOldestRisesAlthoughAStoreIsSilent() {
        start(OLD, OLD, OLD);
        await("all Stores know the cluster", () -> nodes.stream().allMatch(node -> node.store.storeId() != 0));
        nodes.forEach(Node::stop);
        nodes.forEach(node -> node.storeVersion(2));
        nodes.removeLast();
        nodes.forEach(node -> node.start(OLD));
        run(1);
        nodes.forEach(node ->
                assertEquals(OLD, ClusterRecord.read(node.data).getClusterVersion(), "before the first election"));
        PlacementResponse first = ask(PlacementRequest.newBuilder()
                .setTimestamp(TimestampRequest.newBuilder().setCount(1)));
        assertEquals(OLD, first.getTimestamp().getClusterVersion());
    }

    @Test
    void storeOfAnOlderReleaseDoesNotJoin() {
        start(NEW, NEW, NEW);
        awaitVersion(NEW);
        PlacementRequest.Builder join = PlacementRequest.newBuilder()
                .setJoin(JoinRequest.newBuilder()
                        .setAddress("node4:7411")
                        .setToken(4)
                        .setHighestVersion(OLD));
        PlacementResponse answer = ask(join);
        assertTrue(answer.getError().getRefused(), answer::toString);
        assertTrue(answer.getError().getMessage().contains("an older release"), answer::toString);
        join.getJoinBuilder().setHighestVersion(NEW);
        assertTrue(ask(join).hasJoin());
    }
}
