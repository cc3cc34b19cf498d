package org.flotilladb.region.placement;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.flotilladb.proto.CheckRegionResponse;
import org.flotilladb.proto.CheckVerdict;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.Region;
import org.flotilladb.region.client.ConsistencyCheckClient;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.group.GroupSettings;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.system.LocalTransport;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.simulated.EventHash;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.region.simulated.SimTime;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.storage.memory.MemoryLogStore;
import org.flotilladb.region.store.Store;
import org.flotilladb.region.store.common.CheckSettings;
import org.flotilladb.region.store.common.PeerView;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.region.store.common.StoreSettings;
import org.flotilladb.region.store.mvcc.MvccCommands;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Real Stores in virtual time that compare their replicas, and a Placement Driver that replaces wrong ones. */
class RebuiltReplicasTest {
    private static final long MS = 1_000_000L;
    private static final byte[] KEY = "k".getBytes(StandardCharsets.UTF_8);
    private static final byte[] VALUE = "right".getBytes(StandardCharsets.UTF_8);

    private final SimTime time = new SimTime(new SeededRandom(1), new EventHash());
    private final LocalTransport transport = new LocalTransport(null);
    private final List<KvStore> disks = new ArrayList<>();
    private final List<Store> stores = new ArrayList<>();
    private TransactionClient client;

    private void open(int count, long checkEveryMs) {
        open(count, checkEveryMs, 0);
    }

    private void open(int count, long checkEveryMs, long sweepMs) {
        List<String> addresses = new ArrayList<>();
        for (int i = 1; i <= count; i++) {
            addresses.add("node" + i + ":7411");
        }
        for (int i = 1; i <= count; i++) {
            String address = addresses.get(i - 1);
            SimNode node = new SimNode(time, 0, 1, 0);
            KvStore disk = new MemoryKvStore();
            Store store = new Store(
                    StoreSettings.of(i, addresses, GroupSettings.DEFAULT, false)
                            .withChecks(new CheckSettings(checkEveryMs * MS, sweepMs * MS, 5000 * MS, 1000, MS)),
                    node,
                    node,
                    new SeededRandom(i),
                    transport,
                    new MemoryLogStore(),
                    disk,
                    init -> {},
                    failure -> {
                        throw failure;
                    });
            transport.register(address, store);
            disks.add(disk);
            stores.add(store);
            store.start();
        }
        SimNode node = new SimNode(time, 0, 1, 0);
        client = new TransactionClient(
                ClientSettings.of(addresses), new ClientEnvironment(node, node, new SeededRandom(99), transport, null));
        run(5000);
        Transaction write = client.begin(false);
        write.put(KEY, VALUE);
        done(write.commit());
        await(
                "every replica has it",
                () -> members().stream().allMatch(i -> MvccCommands.newest(disks.get(i), KEY) != null));
    }

    private void run(long ms) {
        long untilNs = time.nowNs() + ms * MS;
        while (time.nextNs() <= untilNs) {
            time.step();
        }
        time.advanceTo(untilNs);
    }

    private void await(String what, BooleanSupplier condition) {
        for (int i = 0; i < 1200 && !condition.getAsBoolean(); i++) {
            run(50);
        }
        assertTrue(condition.getAsBoolean(), () -> "within a minute it is not so that " + what);
    }

    private <T> T done(CompletableFuture<T> future) {
        await("there is an answer", future::isDone);
        return future.join();
    }

    private PeerView leader() {
        for (Store store : stores) {
            for (PeerView peer : store.peers()) {
                if (peer.region() != null && peer.serves()) {
                    return peer;
                }
            }
        }
        return null;
    }

    private Region region() {
        await("the Region is led", () -> leader() != null);
        return leader().region();
    }

    /** The positions of the Stores with a peer of the Region. */
    private List<Integer> members() {
        List<Integer> members = new ArrayList<>();
        for (Peer peer : region().getPeersList()) {
            for (int i = 0; i < stores.size(); i++) {
                if (stores.get(i).storeId() == peer.getStoreId()) {
                    members.add(i);
                }
            }
        }
        return members;
    }

    private int follower() {
        long leading = leader().peerId();
        return members().stream()
                .filter(i -> stores.get(i).peers().stream().noneMatch(peer -> peer.region() != null && peer.leads()))
                .findFirst()
                .orElseThrow(() -> new AssertionError("only " + leading));
    }

    private void corruptRow(int store) {
        Pair row = MvccCommands.newest(disks.get(store), KEY);
        byte[] wrong = row.value().clone();
        wrong[wrong.length - 1] ^= 1;
        KvBatch batch = disks.get(store).batch();
        batch.put(Family.WRITE, row.key(), wrong);
        disks.get(store).write(batch);
    }

    private boolean isWhole() {
        PeerView leader = leader();
        return leader != null
                && leader.corruptPeers().isEmpty()
                && leader.region().getPeersCount() == 3
                && stores.stream().allMatch(store -> store.corruptRegions().isEmpty())
                && members().stream().allMatch(i -> {
                    Pair here = MvccCommands.newest(disks.get(i), KEY);
                    return here != null && new String(here.value(), StandardCharsets.UTF_8).contains("right");
                });
    }

    /** With three Stores, the replica is replaced on the same Store. With four, it may be moved. */
    @ParameterizedTest(name = "{0} Stores, the leader {1}")
    @CsvSource({"3, false", "3, true", "4, false", "4, true"})
    void wrongReplicaIsReplacedWithNewPeer(int count, boolean leads) {
        open(count, 200);
        List<Long> before = region().getPeersList().stream().map(Peer::getId).toList();
        int wrong = follower();
        if (leads) {
            wrong = members().stream()
                    .filter(i -> stores.get(i).peers().stream().anyMatch(peer -> peer.region() != null && peer.leads()))
                    .findFirst()
                    .orElseThrow();
        }
        Store store = stores.get(wrong);
        corruptRow(wrong);
        await("the replica is quarantined", () -> !store.corruptRegions().isEmpty());
        await("there are three equal replicas again", this::isWhole);
        assertEquals(
                1,
                region().getPeersList().stream()
                        .filter(peer -> !before.contains(peer.getId()))
                        .count(),
                () -> before + " " + region());
        assertArrayEquals(VALUE, done(client.begin(false).get(KEY)));
        isEqual();
    }

    @Test
    void regionOfASplitIsCheckedInTheNextPass() {
        open(3, 200, 30_000);
        long before = equalChecks();
        done(client.split(KEY));
        run(5000);
        assertEquals(before, equalChecks());
        await("both Regions are checked", () -> equalChecks() >= before + 2);
    }

    private long equalChecks() {
        return stores.stream()
                .mapToLong(store -> store.counters().get(StoreCounter.CHECKS_EQUAL))
                .sum();
    }

    /** A check that began before a peer was added does not include it. */
    private void isEqual() {
        ConsistencyCheckClient checks = new ConsistencyCheckClient(client, 10_000);
        CheckRegionResponse checked = done(checks.check(region().getId()));
        for (int i = 0; i < 5 && checked.getVerdict() == CheckVerdict.CHECK_INCOMPLETE; i++) {
            checked = done(checks.check(region().getId()));
        }
        assertEquals(CheckVerdict.CHECK_EQUAL, checked.getVerdict(), checked::toString);
    }
}
