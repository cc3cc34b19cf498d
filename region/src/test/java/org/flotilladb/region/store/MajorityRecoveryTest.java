package org.flotilladb.region.store;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.flotilladb.proto.ChangePeersRequest;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerChange;
import org.flotilladb.proto.PeerChangeKind;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionEntry;
import org.flotilladb.proto.RegionPeers;
import org.flotilladb.raft.ConfChange;
import org.flotilladb.raft.Entry;
import org.flotilladb.raft.EntryType;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.group.GroupSettings;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.runtime.LogStore.GroupState;
import org.flotilladb.region.runtime.LogStore.LogBatch;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.runtime.system.LocalTransport;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.runtime.system.SystemClock;
import org.flotilladb.region.simulated.EventHash;
import org.flotilladb.region.simulated.FaultCounts;
import org.flotilladb.region.simulated.SimKvStore;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.region.simulated.SimTime;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.storage.memory.MemoryLogStore;
import org.flotilladb.region.store.common.ClusterRecord;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.common.StoreSettings;
import org.flotilladb.region.store.mvcc.MvccCommands;
import org.flotilladb.region.store.recovery.MajorityRecovery;
import org.flotilladb.region.store.recovery.SurvivingStore;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Three Stores in virtual time lose their processes, and some of them also their data. */
class MajorityRecoveryTest {
    private static final List<String> ADDRESSES = List.of("node1:7411", "node2:7411", "node3:7411");
    private static final long NEW_CLUSTER = 77;
    private static final int ROWS = 50;

    private final SimTime time = new SimTime(new SeededRandom(1), new EventHash());
    private final LocalTransport transport = new LocalTransport(null);
    private final List<LogStore> logs = new ArrayList<>();
    private final List<KvStore> data = new ArrayList<>();
    private final List<SimNode> processes = new ArrayList<>();

    @BeforeEach
    void writeRowsAndCrash() {
        for (int node = 0; node < 3; node++) {
            logs.add(new MemoryLogStore());
            data.add(new MemoryKvStore());
        }
        for (int node = 0; node < 3; node++) {
            start(node);
        }
        TransactionClient client = client();
        write(client, 0, ROWS);
        done(client.split(key(ROWS / 2)));
        write(client, ROWS, 2 * ROWS);
        processes.forEach(SimNode::crash);
        ADDRESSES.forEach(transport::unregister);
    }

    private void start(int node) {
        start(node, FailPoints.OFF);
    }

    private void start(int node, FailPoints failPoints) {
        SimNode process = new SimNode(time, 0, 1, 0);
        Store store = new Store(
                StoreSettings.of(node + 1, ADDRESSES, GroupSettings.DEFAULT, false)
                        .withFailPoints(failPoints),
                process,
                process,
                new SeededRandom(node),
                transport,
                logs.get(node),
                data.get(node),
                known -> {},
                failure -> {
                    throw failure;
                });
        transport.register(ADDRESSES.get(node), store);
        processes.add(process);
        store.start();
    }

    private TransactionClient client() {
        SimNode process = new SimNode(time, 0, 1, 0);
        return new TransactionClient(
                ClientSettings.of(ADDRESSES),
                new ClientEnvironment(process, process, new SeededRandom(99), transport, null));
    }

    private <T> T done(CompletableFuture<T> future) {
        for (int i = 0; i < 600 && !future.isDone(); i++) {
            long untilNs = time.nowNs() + 50_000_000L;
            while (time.nextNs() <= untilNs) {
                time.step();
            }
            time.advanceTo(untilNs);
        }
        assertTrue(future.isDone(), "no answer in 30 s");
        return future.join();
    }

    private static byte[] key(int number) {
        return String.format("k%04d", number).getBytes(StandardCharsets.UTF_8);
    }

    private void write(TransactionClient client, int from, int to) {
        for (int i = from; i < to; i++) {
            Transaction transaction = client.begin(false);
            transaction.put(key(i), key(i));
            done(transaction.commit());
        }
    }

    private SurvivingStore survivor(int node) {
        return new SurvivingStore(
                ADDRESSES.get(node),
                logs.get(node),
                data.get(node),
                new SurvivingStore.Environment(new SystemClock(), new SeededRandom(node), new LocalTransport(null)));
    }

    private void assertAllRowsExist() {
        TransactionClient client = client();
        for (int i = 0; i < 2 * ROWS; i++) {
            assertArrayEquals(key(i), done(client.begin(false).get(key(i))), "row " + i);
        }
        write(client, 0, 2);
    }

    @Test
    void eachSurvivorContinuesAlone() {
        for (int node = 0; node < 3; node++) {
            assertEquals(
                    2,
                    MajorityRecovery.recover(List.of(survivor(node)), NEW_CLUSTER)
                            .regions());
            start(node);
            assertAllRowsExist();
            processes.forEach(SimNode::crash);
            transport.unregister(ADDRESSES.get(node));
        }
    }

    @Test
    void survivorAppliesTheFilesInItsLog() {
        data.replaceAll(inMemory -> new SimKvStore(() -> inMemory, new FaultCounts()));
        start(0);
        start(1);
        assertAllRowsExist();
        start(2, FailPoints.of("applying-held"::equals));
        List<byte[]> keys =
                IntStream.range(1000, 6000).mapToObj(MajorityRecoveryTest::key).toList();
        Transaction load = client().begin(false);
        keys.forEach(key -> load.insert(key, key));
        done(load.commit());
        write(client(), 0, 2 * ROWS);
        assertNull(MvccCommands.newest(data.get(2), keys.getLast()));
        processes.forEach(SimNode::crash);
        ADDRESSES.forEach(transport::unregister);

        MajorityRecovery.recover(List.of(survivor(2)), NEW_CLUSTER);

        start(2);
        assertArrayEquals(
                keys.toArray(), done(client().begin(false).getAll(keys)).toArray());
    }

    @Test
    void readableReplicaIsKeptInPlaceOfUnreadableOne() {
        SimKvStore damaged = new SimKvStore(() -> data.get(1), new FaultCounts());
        damaged.damaged()
                .add(KvStore.Family.WRITE, MvccCommands.newest(damaged, key(3)).key());
        data.set(1, damaged);
        assertThrows(StorageException.class, () -> MajorityRecovery.check(List.of(survivor(1))));
        MajorityRecovery.recover(List.of(survivor(1), survivor(2)), NEW_CLUSTER);
        start(1);
        start(2);
        assertAllRowsExist();
    }

    @Test
    void survivorsShareTheRegions() {
        MajorityRecovery.recover(List.of(survivor(1), survivor(2)), NEW_CLUSTER);
        assertEquals(
                2,
                RegionData.regions(data.get(1)).size()
                        + RegionData.regions(data.get(2)).size());
        assertEquals(NEW_CLUSTER, ClusterRecord.read(data.get(1)).getInit().getClusterId());
        start(1);
        start(2);
        assertAllRowsExist();
    }

    @Test
    @SuppressWarnings("EnumOrdinal") // the encoding of a ConfChange
    void survivorKeepsReplicaThatWasBeingRemoved() {
        Region region = RegionData.regions(data.get(0)).get(0);
        long group = region.getId();
        Peer own = RegionPeers.onStore(region, ClusterRecord.read(data.get(0)).getStoreId());
        byte[] command = RegionEntry.newBuilder()
                .setEpoch(region.getEpoch())
                .setChangePeers(ChangePeersRequest.newBuilder()
                        .addChanges(PeerChange.newBuilder()
                                .setKind(PeerChangeKind.REMOVE)
                                .setPeer(own)))
                .build()
                .toByteArray();
        GroupState state = logs.get(0).load(group);
        ByteBuffer removal = ByteBuffer.allocate(14 + command.length)
                .put((byte) ConfChange.Transition.AUTO.ordinal())
                .putInt(1)
                .put((byte) ConfChange.Kind.REMOVE.ordinal())
                .putLong(own.getId())
                .put(command);
        LogBatch batch = logs.get(0).batch();
        batch.append(
                group,
                List.of(new Entry(
                        EntryType.CONF_CHANGE, state.hardState().term(), state.lastIndex() + 1, removal.array())));
        logs.get(0).write(batch, true);
        MajorityRecovery.recover(List.of(survivor(0)), NEW_CLUSTER);
        start(0);
        assertAllRowsExist();
    }

    @Test
    void missingRegionIsRejectedBeforeAnyChange() {
        KvBatch batch = data.get(0).batch();
        batch.delete(
                Family.META,
                RegionData.regionKey(RegionData.regions(data.get(0)).get(1).getId()));
        data.get(0).write(batch);
        List<Region> before = RegionData.regions(data.get(0));
        StorageException missing =
                assertThrows(StorageException.class, () -> MajorityRecovery.recover(List.of(survivor(0)), NEW_CLUSTER));
        assertTrue(missing.getMessage().contains("have no readable replica of the Region"), missing.getMessage());
        assertEquals(before, RegionData.regions(data.get(0)));
    }
}
