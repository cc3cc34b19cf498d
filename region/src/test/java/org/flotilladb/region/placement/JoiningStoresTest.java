package org.flotilladb.region.placement;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.flotilladb.proto.ClusterInfoRequest;
import org.flotilladb.proto.ClusterVersion;
import org.flotilladb.proto.JoinRequest;
import org.flotilladb.proto.JoinResponse;
import org.flotilladb.proto.ListOperatorsRequest;
import org.flotilladb.proto.ListStoresRequest;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.PlacementSettings;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.SetSettingsRequest;
import org.flotilladb.proto.SetStoreStateRequest;
import org.flotilladb.proto.StoreState;
import org.flotilladb.proto.StoreStatus;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.group.GroupSettings;
import org.flotilladb.region.runtime.KvStore;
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
import org.flotilladb.region.store.common.PeerView;
import org.flotilladb.region.store.common.StoreSettings;
import org.junit.jupiter.api.Test;

/** Real Stores in virtual time that join a cluster with one initial member, and leave it. */
class JoiningStoresTest {
    private static final int ROWS = 20;
    private static final long FREE_BYTES = 1L << 40;

    private final SimTime time = new SimTime(new SeededRandom(1), new EventHash());
    private final LocalTransport transport = new LocalTransport(null);
    private final TreeMap<Integer, Node> nodes = new TreeMap<>();
    private TransactionClient client;

    /** A node over all its incarnations, with persistent disks, an address and a Store. */
    private final class Node {
        private final int number;
        private final LogStore logs = new MemoryLogStore();
        private final KvStore data = new MemoryKvStore();
        private String address;
        private SimNode process;
        private Store store;

        Node(int number) {
            this.number = number;
            this.address = "node" + number + ":7411";
        }

        /** @param others the addresses of other nodes; none for the first node of a cluster */
        void start(String... others) {
            List<String> all = new ArrayList<>(List.of(address));
            all.addAll(List.of(others));
            process = new SimNode(time, 0, 1, 0);
            store = new Store(
                    StoreSettings.of(ClusterRecord.read(data) == null ? 1 : 0, all, GroupSettings.DEFAULT, false)
                            .withDisk(() -> FREE_BYTES, 1)
                            .withCapacityBytes(2 * FREE_BYTES),
                    process,
                    process,
                    new SeededRandom(number),
                    transport,
                    logs,
                    data,
                    known -> {},
                    failure -> {
                        throw failure;
                    });
            transport.register(address, store);
            store.start();
            nodes.put(number, this);
        }

        void stop() {
            store.close();
            run(10);
            process.crash();
            transport.unregister(address);
            nodes.remove(number);
        }

        long id() {
            return store.storeId();
        }

        /** The node's peer of the Placement Driver, or null. */
        PeerView placement() {
            return store.peers().stream()
                    .filter(peer -> peer.groupId() == 0)
                    .findFirst()
                    .orElse(null);
        }

        long regions() {
            return store.peers().stream().filter(peer -> peer.region() != null).count();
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
        // Some conditions send requests, and time must pass before the response. Each condition is evaluated once in
        // each step.
        boolean reached = condition.getAsBoolean();
        for (int i = 0; i < 1200 && !reached; i++) {
            run(100);
            reached = condition.getAsBoolean();
        }
        assertTrue(reached, () -> "within 120 s it is not so that " + what + "\n" + state());
    }

    private String state() {
        StringBuilder text = new StringBuilder();
        nodes.values()
                .forEach(node -> text.append(node.address)
                        .append(" Store ")
                        .append(node.id())
                        .append(' ')
                        .append(node.store.peers())
                        .append('\n'));
        return text
                + ask(PlacementRequest.newBuilder().setListOperators(ListOperatorsRequest.getDefaultInstance()))
                        .toString();
    }

    private <T> T done(CompletableFuture<T> future) {
        for (int i = 0; i < 600 && !future.isDone(); i++) {
            run(50);
        }
        assertTrue(future.isDone(), "no answer in 30 s");
        return future.join();
    }

    /** Sends a request to the leader of the Placement Driver. */
    private PlacementResponse ask(PlacementRequest.Builder request) {
        List<PlacementResponse> answers = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            for (Node node : nodes.values()) {
                node.store.place(request.build(), answers::add);
            }
            run(100);
            for (PlacementResponse answer : answers) {
                if (!answer.hasError() || answer.getError().getRefused()) {
                    return answer;
                }
            }
        }
        throw new AssertionError("no answer to " + request + " but " + answers.get(answers.size() - 1));
    }

    private static byte[] key(int number) {
        return String.format("k%04d", number).getBytes(StandardCharsets.UTF_8);
    }

    private Node first() {
        Node node = new Node(1);
        node.start();
        SimNode process = new SimNode(time, 0, 1, 0);
        client = new TransactionClient(
                ClientSettings.of(List.of(node.address)),
                new ClientEnvironment(process, process, new SeededRandom(99), transport, null));
        for (int i = 0; i < ROWS; i++) {
            Transaction write = client.begin(false);
            write.put(key(i), key(i));
            done(write.commit());
        }
        done(client.split(key(ROWS / 2)));
        set(PlacementSettings.newBuilder().setSilentAfterMs(3000));
        return node;
    }

    private void set(PlacementSettings.Builder settings) {
        ask(PlacementRequest.newBuilder()
                .setSetSettings(SetSettingsRequest.newBuilder().setSettings(settings)));
    }

    private Node join(int number) {
        Node node = new Node(number);
        JoinResponse joined = ask(PlacementRequest.newBuilder()
                        .setJoin(JoinRequest.newBuilder()
                                .setAddress(node.address)
                                .setToken(number)
                                .setHighestVersion(ClusterVersion.HIGHEST)))
                .getJoin();
        assertNotEquals(0, joined.getStoreId());
        ClusterRecord.join(node.data, joined);
        node.start(nodes.firstEntry().getValue().address);
        return node;
    }

    private void drain(Node node) {
        PlacementResponse answer = ask(PlacementRequest.newBuilder()
                .setSetStoreState(
                        SetStoreStateRequest.newBuilder().setStoreId(node.id()).setState(StoreState.STORE_DRAINING)));
        assertFalse(answer.hasError(), answer::toString);
    }

    private List<StoreStatus> stores() {
        return ask(PlacementRequest.newBuilder().setListStores(ListStoresRequest.getDefaultInstance()))
                .getListStores()
                .getStoresList();
    }

    private StoreState stateOf(long storeId) {
        return stores().stream()
                .map(StoreStatus::getStore)
                .filter(store -> store.getId() == storeId)
                .findFirst()
                .orElseThrow()
                .getState();
    }

    private Region members() {
        return ask(PlacementRequest.newBuilder().setClusterInfo(ClusterInfoRequest.getDefaultInstance()))
                .getClusterInfo()
                .getPlacement();
    }

    private boolean placementIsOn(Node... expected) {
        List<Long> stores = new ArrayList<>();
        for (Peer peer : members().getPeersList()) {
            if (peer.getRole() != PeerRole.VOTER) {
                return false;
            }
            stores.add(peer.getStoreId());
        }
        boolean same = stores.size() == expected.length;
        for (Node node : expected) {
            same &= stores.contains(node.id()) && node.placement() != null;
        }
        return same;
    }

    private void assertAllRowsExist() {
        for (int i = 0; i < ROWS; i++) {
            byte[] value = done(client.begin(false).get(key(i)));
            assertEquals(new String(key(i), StandardCharsets.UTF_8), new String(value, StandardCharsets.UTF_8));
        }
    }

    @Test
    void clusterGrowsToThreeStoresAndShrinksToAnotherOne() {
        Node one = first();
        long before = done(client.placement().timestamp());
        Node two = join(2);
        Node three = join(3);
        await(
                "all data and the Placement Driver are on three nodes",
                () -> placementIsOn(one, two, three)
                        && one.regions() == 2
                        && two.regions() == 2
                        && three.regions() == 2);
        assertAllRowsExist();
        set(PlacementSettings.newBuilder().setReplicas(1));
        drain(one);
        drain(two);
        await(
                "all data and the Placement Driver are on the third node",
                () -> one.regions() == 0 && two.regions() == 0 && placementIsOn(three));
        await("the nodes know that they are drained", () -> one.store.isDrained() && two.store.isDrained());
        assertFalse(three.store.isDrained());
        assertNull(one.placement());
        one.stop();
        two.stop();
        await(
                "the Stores are removed from the cluster",
                () -> stateOf(one.id()) == StoreState.STORE_REMOVED && stateOf(two.id()) == StoreState.STORE_REMOVED);
        assertAllRowsExist();
        long after = done(client.placement().timestamp());
        assertTrue(after > before, "timestamps went back");
        assertTrue(three.store.isRemoved(one.id()));
        // Its directory still belongs to the cluster, so it starts again with its state.
        three.stop();
        three.start();
        assertAllRowsExist();
        assertTrue(done(client.placement().timestamp()) > after, "timestamps went back");
        // A removed Store is notified of its removal.
        two.start(three.address);
        await("the second knows that it has left", two.store::hasLeft);
    }

    @Test
    void storeReportsFreeSpace() {
        first();
        await("the free space is known", () -> stores().get(0).getCapacityBytes() == 2 * FREE_BYTES);
        assertEquals(FREE_BYTES, stores().get(0).getAvailableBytes());
    }

    @Test
    void clusterSurvivesLossOfSecondStore() {
        Node one = first();
        Node two = join(2);
        run(30_000);
        two.stop();
        assertAllRowsExist();
        Node three = join(3);
        two.start(one.address);
        await(
                "all data and the Placement Driver are on three nodes",
                () -> placementIsOn(one, two, three) && three.regions() == 2);
        assertAllRowsExist();
    }

    @Test
    void placementDriverAndClientSurviveReplacementOfAllMembers() {
        Node one = first();
        List<Node> later = new ArrayList<>();
        for (int i = 2; i <= 5; i++) {
            later.add(join(i));
        }
        await("the Placement Driver has three members", () -> members().getPeersCount() == 3);
        assertAllRowsExist();
        drain(one);
        await("the first is drained", one.store::isDrained);
        one.stop();
        await("its address is forgotten", () -> stateOf(one.id()) == StoreState.STORE_REMOVED);
        assertAllRowsExist();
        Node two = later.remove(0);
        drain(two);
        await("the second is drained", two.store::isDrained);
        two.stop();
        assertAllRowsExist();
        await("the Placement Driver has three other members", () -> placementIsOn(later.toArray(new Node[0])));
        assertTrue(client.placement()
                .nodes()
                .containsAll(later.stream().map(node -> node.address).toList()));
    }

    @Test
    void nodesWithNewAddressesFindEachOther() {
        Node one = first();
        Node two = join(2);
        Node three = join(3);
        await(
                "all data and the Placement Driver are on three nodes",
                () -> placementIsOn(one, two, three) && three.regions() == 2);
        List<Node> all = List.of(one, two, three);
        all.forEach(Node::stop);
        one.address = "elsewhere1:1";
        one.start();
        two.start("elsewhere1:1");
        three.start("elsewhere1:1");
        await("the first is known by its new address", () -> addressOf(one).equals("elsewhere1:1"));
        client = new TransactionClient(
                ClientSettings.of(List.of(two.address)),
                new ClientEnvironment(three.process, three.process, new SeededRandom(98), transport, null));
        assertAllRowsExist();
    }

    private String addressOf(Node node) {
        return stores().stream()
                .map(StoreStatus::getStore)
                .filter(store -> store.getId() == node.id())
                .findFirst()
                .orElseThrow()
                .getAddress();
    }

    @Test
    void lostNodeIsReplacedAsStoreAndPlacementMember() {
        Node one = first();
        Node two = join(2);
        Node three = join(3);
        await(
                "all data and the Placement Driver are on three nodes",
                () -> placementIsOn(one, two, three) && three.regions() == 2);
        assertAllRowsExist();
        one.stop();
        Node four = join(4);
        ask(PlacementRequest.newBuilder()
                .setSetStoreState(
                        SetStoreStateRequest.newBuilder().setStoreId(one.id()).setState(StoreState.STORE_GONE)));
        run(4000);
        ask(PlacementRequest.newBuilder()
                .setSetStoreState(
                        SetStoreStateRequest.newBuilder().setStoreId(one.id()).setState(StoreState.STORE_GONE)));
        await("the fourth has taken its place", () -> placementIsOn(two, three, four) && four.regions() == 2);
        assertAllRowsExist();
        await("the first Store is removed", () -> stateOf(one.id()) == StoreState.STORE_REMOVED);
    }
}
