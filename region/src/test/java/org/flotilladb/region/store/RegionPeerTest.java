package org.flotilladb.region.store;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.flotilladb.proto.CommitMergeRequest;
import org.flotilladb.proto.CommitRequest;
import org.flotilladb.proto.Context;
import org.flotilladb.proto.Deadlock;
import org.flotilladb.proto.GetRequest;
import org.flotilladb.proto.LockKeysRequest;
import org.flotilladb.proto.LockWait;
import org.flotilladb.proto.LockWaitsRequest;
import org.flotilladb.proto.LockWaitsResponse;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PrewriteRequest;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionEpoch;
import org.flotilladb.proto.RegionError;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.RollbackRequest;
import org.flotilladb.proto.SplitRequest;
import org.flotilladb.proto.UnlockKeysRequest;
import org.flotilladb.raft.Entry;
import org.flotilladb.raft.Message;
import org.flotilladb.raft.MessageType;
import org.flotilladb.raft.RaftInvariantException;
import org.flotilladb.region.group.ApplyBatch;
import org.flotilladb.region.group.GroupSettings;
import org.flotilladb.region.group.LeaseClock;
import org.flotilladb.region.group.LogMemory;
import org.flotilladb.region.group.RaftGroup;
import org.flotilladb.region.group.StateMachine;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.LocalReads.Read;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.runtime.LogStore.LogBatch;
import org.flotilladb.region.runtime.ManualClock;
import org.flotilladb.region.runtime.NewestRows;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.storage.memory.MemoryLogStore;
import org.flotilladb.region.store.blocks.BlockMemory;
import org.flotilladb.region.store.blocks.BlockSettings;
import org.flotilladb.region.store.blocks.BlockStore;
import org.flotilladb.region.store.common.RunThreads;
import org.flotilladb.region.store.common.StoreCounters;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.common.StoreSettings;
import org.flotilladb.region.store.common.WriteGate;
import org.flotilladb.region.store.consistency.ReplicaHealth;
import org.flotilladb.region.store.read.LocalReader;
import org.flotilladb.region.store.read.NewestReader;
import org.flotilladb.region.store.replica.AdjacentRegions;
import org.flotilladb.region.store.replica.ClusterDirectory;
import org.flotilladb.region.store.replica.DiskSpaceGuard;
import org.flotilladb.region.store.replica.PeerHost;
import org.flotilladb.region.store.replica.PeersByKey;
import org.flotilladb.region.store.replica.ReadStates;
import org.flotilladb.region.store.replica.RegionPeer;
import org.flotilladb.region.store.txn.LockAuthority;
import org.flotilladb.region.store.txn.LockMemory;
import org.flotilladb.region.store.txn.PendingCommand;
import org.flotilladb.region.store.txn.WaitForGraph;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A leader's peer and concurrent local readers: events between any two steps of a read, a commit or a split. */
class RegionPeerTest {
    private static final long MS = 1_000_000L;
    private static final long HOUR_MS = 3_600_000;
    private static final GroupSettings SETTINGS = GroupSettings.DEFAULT;
    private static final long SEED = Long.getLong("flotilla.seed", 20261218L);
    /** The number of transactions in the test with concurrent readers. */
    private static final int ROUNDS = Integer.getInteger("flotilla.rounds", 5000);

    private static final int MAX_SEEN = 2_000_000;
    private static final byte[] KEY = {'k'};
    private static final byte[] NOT_KNOWN = {'m'};
    private static final byte[] SPLIT_AT = {'g'};
    private static final byte[] VALUE = {'v'};
    private static final Region REGION = Region.newBuilder()
            .setId(9)
            .setEpoch(RegionEpoch.newBuilder().setConfVersion(1).setRangeVersion(1))
            .addPeers(Peer.newBuilder().setId(1).setStoreId(101))
            .addPeers(Peer.newBuilder().setId(2).setStoreId(102))
            .addPeers(Peer.newBuilder().setId(3).setStoreId(103))
            .build();

    private final ManualClock clock = new ManualClock();
    private final LeaseClock leases = new LeaseClock(clock, SETTINGS, FailPoints.OFF);
    private final HookedStore data = new HookedStore();
    private final BlockStore blocks =
            new BlockStore(data, BlockSettings.of(new BlockMemory(1 << 20)), Runnable::run, FailPoints.OFF);
    private final OneRegion context = new OneRegion();
    private final LogStore otherLogs = new MemoryLogStore();
    private final RaftGroup other = new RaftGroup(
            REGION.getId(),
            2,
            RaftGroup.Start.fixed(3, 0),
            SETTINGS,
            5,
            otherLogs,
            new LogMemory(LogMemory.DEFAULT_MAX_BYTES),
            new Nothing(),
            index -> null,
            leases);
    private boolean appendsLost;
    private final StoreResources resources = new StoreResources(
            StoreSettings.of(1, List.of("s101"), SETTINGS, false),
            clock,
            leases,
            context.logs,
            blocks,
            context.counters,
            new WriteGate());
    private final RegionPeer peer = new RegionPeer(
            REGION,
            1,
            resources,
            context,
            new RegionPeer.Shared(
                    context,
                    storeId -> false,
                    new NoNeighbours(),
                    context.health,
                    new DiskSpaceGuard(resources.settings(), context::addressOf, storeId -> false),
                    context.readStates,
                    context.lockWaits,
                    new LockMemory(() -> 0),
                    new LockAuthority((request, answer) -> {}, leases, Runnable::run, FailPoints.OFF),
                    new RunThreads(Runnable::run, Runnable::run),
                    null));

    private final LocalReader reader = new LocalReader(resources, context.readStates, (unreadable, rangeVersion, e) -> {
        throw e;
    });

    @Test
    void splitWaitsUntilMajorityHasAppliedPreviousChange() {
        serve();
        peer.liveness()
                .hasApplied(
                        2,
                        peer.region().getEpoch().toBuilder().setConfVersion(0).build());
        assertTrue(requestSplit().get(0).getError().hasBusy());
        split();
    }

    /** The Store refuses such a timestamp before it reaches a peer. Here the commit timestamp overflows. */
    @Test
    void violatedInvariantStopsBeforeTheProposal() {
        serve();
        long lastIndex = peer.group().node().lastIndex();
        RaftInvariantException stop = assertThrows(RaftInvariantException.class, () -> write(Long.MAX_VALUE));
        assertTrue(stop.getMessage().contains("a transaction commits before its start"), stop::getMessage);
        assertEquals(lastIndex, peer.group().node().lastIndex());
    }

    @Test
    void leaderThatIsRemovedBeforeItsTimestampArrivesDoesNotServe() {
        elect();
        peer.remove(REGION, 0, 0, blocks.batch());

        context.asksForTimestamp.accept(100);

        assertFalse(peer.serving());
    }

    @Test
    void statementKeepsItsRowsAfterItsPeerWasRemoved() {
        serve();
        write(200);
        settle();
        NewestReader newest = new NewestReader(resources, reader, new PeersByKey(), null, wanting -> {}, key -> {});
        try (NewestRows rows = newest.open(KEY, false, null)) {
            assertArrayEquals(VALUE, rows.get(KEY).value());
            // A notice of the removal deletes the rows without an applied entry.
            KvBatch batch = blocks.batch();
            peer.remove(REGION, 0, 0, batch);
            blocks.write(batch);
            assertEquals(1, rows.scan(KEY, null, false, 10, 1000).rows().size());
        }
        try (NewestRows rows = newest.open(KEY, false, null)) {
            assertSame(Read.NOT_SERVED, rows.get(KEY));
        }
    }

    private static final class Nothing implements StateMachine {
        @Override
        public void apply(Entry entry, KvBatch batch) {}

        @Override
        public void applied() {}

        @Override
        public void leadershipChanged() {}
    }

    /**
     * An in-memory store with hooks: before and after a snapshot is taken, and before a batch becomes
     * visible.
     */
    private static final class HookedStore implements KvStore {
        private final KvStore inner = new MemoryKvStore();
        final ArrayDeque<Runnable> beforeSnapshot = new ArrayDeque<>();
        final ArrayDeque<Runnable> beforeWrite = new ArrayDeque<>();
        final ArrayDeque<Runnable> afterSnapshot = new ArrayDeque<>();
        int cursorCount;

        @Override
        public KvSnapshot snapshot() {
            if (!beforeSnapshot.isEmpty()) {
                beforeSnapshot.poll().run();
            }
            KvSnapshot taken = inner.snapshot();
            if (!afterSnapshot.isEmpty()) {
                afterSnapshot.poll().run();
            }
            return taken;
        }

        @Override
        public void write(KvBatch batch) {
            if (!beforeWrite.isEmpty()) {
                beforeWrite.poll().run();
            }
            inner.write(batch);
        }

        @Override
        public KvBatch batch() {
            return inner.batch();
        }

        @Override
        public void sync() {
            inner.sync();
        }

        @Override
        public long approximateSizeBytes(byte[] start, byte[] end) {
            return inner.approximateSizeBytes(start, end);
        }

        @Override
        public Collection collect(String name) {
            return inner.collect(name);
        }

        @Override
        public void ingest(String name) {
            inner.ingest(name);
        }

        @Override
        public void dropCollection(String name) {
            inner.dropCollection(name);
        }

        @Override
        public List<String> collections() {
            return inner.collections();
        }

        @Override
        public byte[] get(Family family, byte[] key) {
            return inner.get(family, key);
        }

        @Override
        public KvCursor cursor(Family family, byte[] lower, byte[] upper) {
            cursorCount++;
            return inner.cursor(family, lower, upper);
        }

        @Override
        public Pair first(Family family, byte[] key, byte[] upper) {
            return inner.first(family, key, upper);
        }

        @Override
        public void close() {
            inner.close();
        }
    }

    private static final class NoNeighbours implements AdjacentRegions {
        @Override
        public Region record(long regionId) {
            return null;
        }

        @Override
        public boolean canRecordMerge(Region source, Region target) {
            return true;
        }

        @Override
        public Region sourceOf(long targetId) {
            return null;
        }

        @Override
        public void changed(long regionId) {}

        @Override
        public boolean isReady(CommitMergeRequest merge) {
            return true;
        }

        @Override
        public void merge(CommitMergeRequest merge, KvBatch batch) {}

        @Override
        public void merged(long regionId, Region before, List<Long> sourceIds) {}
    }

    /** A Store with one peer. */
    private final class OneRegion implements PeerHost, ClusterDirectory {

        @Override
        public void wroteWithoutLog(long regionId) {
            throw new AssertionError("a Region with replicas needs its log");
        }

        final LogStore logs = new MemoryLogStore();
        final StoreCounters counters = new StoreCounters();
        final ReadStates readStates = new ReadStates();
        final List<LockWaitsRequest.Builder> reports = new ArrayList<>();
        final WaitForGraph lockWaits =
                new WaitForGraph((waits, answer) -> reports.add(waits), counters, FailPoints.OFF, 0);
        final ReplicaHealth health = new ReplicaHealth(
                StoreSettings.of(1, List.of("s101"), SETTINGS, false),
                clock,
                null,
                null,
                logs,
                data,
                counters,
                null,
                null);
        LongConsumer asksForTimestamp;

        @Override
        public void awaitsLease(long regionId) {}

        @Override
        public boolean mayCampaign(long regionId) {
            return true;
        }

        @Override
        public void demanded(long regionId) {}

        @Override
        public boolean withholdsLeases(long storeId) {
            return false;
        }

        @Override
        public void executed(long regionId) {}

        @Override
        public long storeId() {
            return 101;
        }

        @Override
        public boolean isWitness(long storeId) {
            return false;
        }

        @Override
        public String addressOf(long storeId) {
            return "s" + storeId;
        }

        @Override
        public boolean hasRegion(long regionId) {
            return regionId == REGION.getId();
        }

        @Override
        public void freshTimestamp(LongConsumer callback) {
            asksForTimestamp = callback;
        }

        @Override
        public void report(long regionId) {}

        @Override
        public void split(long regionId, List<Region> created, boolean wasLeader) {}

        @Override
        public boolean isCreatedBySplit(Region created) {
            return true;
        }

        @Override
        public void removed(long regionId) {}
    }

    /** Runs rounds of both peers until no messages are left. */
    private void settle() {
        List<Message> toOther = new ArrayList<>();
        List<Message> toPeer = new ArrayList<>();
        do {
            for (Message message : List.copyOf(toOther)) {
                other.step(message, leases.nowNs());
            }
            toOther.clear();
            round(other, otherLogs, toPeer);
            for (Message message : List.copyOf(toPeer)) {
                peer.group().step(message, leases.nowNs());
            }
            toPeer.clear();
            round(peer.group(), context.logs, toOther);
        } while (!toOther.isEmpty());
    }

    private void round(RaftGroup group, LogStore logs, List<Message> sent) {
        while (group.hasReady()) {
            LogBatch batch = logs.batch();
            boolean sync = group.collect(batch, (from, message) -> keep(message, sent));
            logs.write(batch, sync);
            group.written(0);
            group.synced(0, (from, message) -> keep(message, sent));
            ApplyBatch effects = new ApplyBatch(blocks);
            group.apply(effects);
            if (group == peer.group()) {
                effects.write();
            }
            group.finish();
        }
    }

    private void keep(Message message, List<Message> sent) {
        boolean lost = appendsLost && message.type() == MessageType.APP;
        if (message.to() != 3 && !lost) {
            sent.add(message);
        }
    }

    private void tick() {
        clock.advance(SETTINGS.tickNs());
        peer.group().tick(leases.nowNs());
        settle();
        peer.leadershipChanged();
    }

    /** Elects the peer. It requests a timestamp, which it needs before it serves, and does not receive it yet. */
    private void elect() {
        peer.start(false, 3, new LogMemory(LogMemory.DEFAULT_MAX_BYTES), index -> null);
        for (int i = 0; i < 100 && !peer.group().node().isLeader(); i++) {
            tick();
        }
        assertTrue(peer.group().node().isLeader(), "no leader was elected");
        for (int i = 0; i < SETTINGS.heartbeatTicks(); i++) {
            tick();
        }
    }

    private void serve() {
        elect();
        context.asksForTimestamp.accept(100);
        assertTrue(peer.leaseHolds());
    }

    private List<RegionResponse> handle(RegionRequest.Builder request) {
        List<RegionResponse> answers = new ArrayList<>();
        request.setContext(Context.newBuilder()
                .setRegionId(REGION.getId())
                .setPeerId(1)
                .setEpoch(peer.region().getEpoch()));
        peer.handle(new PendingCommand(request.build(), answers::add, clock.nanoTime()));
        return answers;
    }

    private List<RegionResponse> write(long startTs) {
        return prewrite(startTs, true);
    }

    private List<RegionResponse> prewrite(long startTs, boolean onePhase) {
        return prewrite(startTs, KEY, onePhase);
    }

    private List<RegionResponse> prewrite(long startTs, byte[] key, boolean onePhase) {
        Mutation mutation = Mutation.newBuilder()
                .setKey(ByteString.copyFrom(key))
                .setValue(ByteString.copyFrom(VALUE))
                .build();
        return handle(RegionRequest.newBuilder()
                .setPrewrite(PrewriteRequest.newBuilder()
                        .setPrimary(mutation.getKey())
                        .setStartTs(startTs)
                        .setOnePhase(onePhase)
                        .setWaitMs(HOUR_MS)
                        .addMutations(mutation)));
    }

    private List<RegionResponse> lock(long startTs) {
        return lock(startTs, KEY, HOUR_MS);
    }

    private List<RegionResponse> lock(long startTs, byte[] key, long waitMs) {
        return handle(RegionRequest.newBuilder()
                .setLockKeys(LockKeysRequest.newBuilder()
                        .addKeys(ByteString.copyFrom(key))
                        .setPrimary(ByteString.copyFrom(KEY))
                        .setStartTs(startTs)
                        .setForUpdateTs(startTs)
                        .setTtlMs(HOUR_MS)
                        .setWaitMs(waitMs)));
    }

    private void unlock(long startTs) {
        handle(RegionRequest.newBuilder()
                .setUnlockKeys(UnlockKeysRequest.newBuilder().setStartTs(startTs)));
    }

    private void rollBack(long startTs) {
        handle(RegionRequest.newBuilder()
                .setRollback(RollbackRequest.newBuilder()
                        .addKeys(ByteString.copyFrom(KEY))
                        .setStartTs(startTs)));
        settle();
    }

    private void tickWaiters() {
        tick();
        peer.tick(leases.nowNs());
        settle();
    }

    private static void assertGranted(List<RegionResponse> answers) {
        assertEquals(1, answers.size());
        assertTrue(answers.get(0).getLockKeys().getUnchangedSince() > 0, answers.toString());
    }

    private List<RegionResponse> requestSplit() {
        return handle(RegionRequest.newBuilder()
                .setSplit(SplitRequest.newBuilder()
                        .addKeys(ByteString.copyFrom(SPLIT_AT))
                        .addNewRegionIds(10)
                        .addNewPeerIds(11)
                        .addNewPeerIds(12)
                        .addNewPeerIds(13)));
    }

    private void split() {
        // The Store would take this from the peer's messages, which bypass it here.
        peer.liveness().hasApplied(2, peer.region().getEpoch());
        requestSplit();
        settle();
        assertEquals(ByteString.copyFrom(SPLIT_AT), peer.region().getEnd());
    }

    private void loseLeadership() {
        peer.group()
                .step(
                        Message.to(1, MessageType.HEARTBEAT)
                                .from(2)
                                .term(peer.group().node().term() + 1)
                                .build(),
                        leases.nowNs());
        settle();
    }

    private interface Event {
        void happen(RegionPeerTest test);
    }

    static Stream<Named<Event>> endsOfServing() {
        return Stream.of(
                Named.of("a split", RegionPeerTest::split),
                Named.of("a leader of a newer term", RegionPeerTest::loseLeadership),
                Named.of("the end of the lease", test -> test.clock.advance(SETTINGS.promiseNs())),
                Named.of("the end of the Store", test -> test.peer.close("the test is over")));
    }

    // ---- local readers ---------------------------------------------------------------------------------------------

    @ParameterizedTest
    @MethodSource("endsOfServing")
    void localReadFailsIfServingEndsDuringRead(Event event) {
        serve();
        write(200);
        settle();
        assertNotSame(Read.NOT_SERVED, reader.get(KEY, 300));
        data.afterSnapshot.add(() -> event.happen(this));
        assertSame(Read.NOT_SERVED, reader.get(NOT_KNOWN, 300));
        assertTrue(data.afterSnapshot.isEmpty());
    }

    @Test
    void localReadBelowNewestVersionFindsOlderOne() {
        serve();
        write(200);
        settle();
        assertEquals('v', reader.get(KEY, 300).value()[0]);
        write(310);
        settle();
        assertEquals('v', reader.get(KEY, 400).value()[0]);
        assertEquals('v', reader.get(KEY, 300).value()[0]);
        assertSame(Read.ABSENT, reader.get(KEY, 150));
    }

    @Test
    void readThatACommitOvertakesKeepsItsTimestamp() {
        serve();
        data.afterSnapshot.add(() -> {
            write(320);
            settle();
        });
        assertSame(Read.ABSENT, reader.get(KEY, 300));
        assertTrue(data.afterSnapshot.isEmpty());
        assertEquals('v', reader.get(KEY, 400).value()[0]);
    }

    @Test
    void localReadOfCachedVersionReportsLock() {
        serve();
        write(200);
        settle();
        assertEquals('v', reader.get(KEY, 300).value()[0]);
        prewrite(310, false);
        settle();
        assertEquals(310, reader.get(KEY, 400).locked().getStartTs());
    }

    /**
     * The result of a read on another thread: the start timestamp of the transaction that wrote the version, 0 without
     * one.
     */
    private record Seen(int key, long readTs, long writer) {}

    /** Transactions that the loop runs. {@code committed} has, for each key, the writers by their commit timestamps. */
    private final class Writes {
        private static final int KEYS = 40;
        private static final long QUIET_NS = 1100 * MS;
        private final Random random = new Random(SEED);
        private final AtomicLong timestamps;
        private final List<TreeMap<Long, Long>> committed =
                Stream.generate(TreeMap<Long, Long>::new).limit(KEYS).toList();

        Writes(AtomicLong timestamps) {
            this.timestamps = timestamps;
        }

        static byte[] key(int key) {
            return new byte[] {'k', (byte) key};
        }

        private RegionResponse settled(RegionRequest.Builder request) {
            List<RegionResponse> answers = handle(request);
            settle();
            return answers.get(0);
        }

        /**
         * Runs one transaction. It leaves time without locks before and after a two-phase commit; otherwise the leader
         * would search for locks each time.
         */
        void next() {
            int key = random.nextInt(KEYS);
            long startTs = timestamps.incrementAndGet();
            MutationKind kind = MutationKind.forNumber(random.nextInt(MutationKind.SHARED_LOCK_VALUE + 1));
            kind = kind == MutationKind.INSERT ? MutationKind.PUT : kind;
            boolean onePhase = random.nextInt(50) > 0;
            ByteString name = ByteString.copyFrom(key(key));
            Mutation mutation = Mutation.newBuilder()
                    .setKind(kind)
                    .setKey(name)
                    .setValue(ByteString.copyFrom(
                            ByteBuffer.allocate(8).putLong(startTs).array()))
                    .build();
            long commitTs = settled(RegionRequest.newBuilder()
                            .setPrewrite(PrewriteRequest.newBuilder()
                                    .setPrimary(name)
                                    .setStartTs(startTs)
                                    .setTtlMs(3_600_000)
                                    .setOnePhase(onePhase)
                                    .addMutations(mutation)))
                    .getPrewrite()
                    .getOnePhaseCommitTs();
            if (!onePhase) {
                pass();
                commitTs = timestamps.incrementAndGet();
                RegionResponse answer = settled(RegionRequest.newBuilder()
                        .setCommit(CommitRequest.newBuilder()
                                .addKeys(name)
                                .setStartTs(startTs)
                                .setCommitTs(commitTs)
                                .setWithPrimary(true)));
                assertTrue(answer.hasCommit() && !answer.getCommit().hasError(), answer.toString());
                pass();
            }
            assertTrue(commitTs > startTs, "not committed");
            if (kind == MutationKind.PUT || kind == MutationKind.DELETE) {
                committed.get(key).put(commitTs, kind == MutationKind.PUT ? startTs : 0);
            }
            // Like the Placement Driver: a leader chooses a commit timestamp at most one above the allocated ones.
            timestamps.accumulateAndGet(commitTs, Math::max);
        }

        private void pass() {
            for (long untilNs = clock.nanoTime() + QUIET_NS; clock.nanoTime() < untilNs; ) {
                tick();
            }
        }

        void check(Seen seen) {
            Map.Entry<Long, Long> newest = committed.get(seen.key).floorEntry(seen.readTs);
            assertEquals(newest == null ? 0 : newest.getValue(), seen.writer, () -> "seed " + SEED + ": " + seen);
        }
    }

    private List<Seen> readUntil(BooleanSupplier over, AtomicLong timestamps, Random random) {
        List<Seen> seen = new ArrayList<>();
        while (!over.getAsBoolean()) {
            int key = random.nextInt(Writes.KEYS);
            long readTs = timestamps.incrementAndGet();
            Read read = reader.get(Writes.key(key), readTs);
            if (read != Read.NOT_SERVED && read.locked() == null && seen.size() < MAX_SEEN) {
                seen.add(new Seen(
                        key,
                        readTs,
                        read.value() == null ? 0 : ByteBuffer.wrap(read.value()).getLong()));
            }
        }
        return seen;
    }

    @Test
    void concurrentReadersSeeCommitsAtTheirTimestamps() throws Exception {
        serve();
        AtomicLong timestamps = new AtomicLong(1000);
        AtomicBoolean over = new AtomicBoolean();
        Writes writes = new Writes(timestamps);
        List<CompletableFuture<List<Seen>>> readers = Stream.of(1, 2)
                .map(each -> CompletableFuture.supplyAsync(
                        () -> readUntil(over::get, timestamps, new Random(SEED + each)),
                        task -> new Thread(task).start()))
                .toList();
        try {
            for (int i = 0; i < ROUNDS; i++) {
                writes.next();
            }
        } finally {
            over.set(true);
        }
        for (CompletableFuture<List<Seen>> each : readers) {
            List<Seen> seen = each.get();
            assertTrue(seen.size() > 0, "no read was served");
            seen.forEach(writes::check);
        }
    }

    @ParameterizedTest
    @MethodSource("endsOfServing")
    void localScanFailsIfServingEndsDuringScan(Event event) {
        serve();
        write(200);
        settle();
        assertEquals(
                1, reader.scan(new byte[0], null, false, 10, 1000, 300).rows().size());
        data.beforeSnapshot.add(() -> event.happen(this));
        assertSame(Page.NOT_SERVED, reader.scan(new byte[0], null, false, 10, 1000, 300));
        assertTrue(data.beforeSnapshot.isEmpty());
    }

    @Test
    void localReadFailsUntilProposedWriteIsVisible() {
        serve();
        List<RegionResponse> answers = write(200);
        Runnable look = () -> {
            assertSame(Read.NOT_SERVED, reader.get(KEY, 300));
            assertSame(Page.NOT_SERVED, reader.scan(new byte[0], null, false, 10, 1000, 300));
            // A read below its commit timestamp never sees the write, so it need not wait.
            assertSame(Read.ABSENT, reader.get(KEY, 200));
        };
        look.run();
        data.beforeWrite.add(look);
        settle();
        assertTrue(data.beforeWrite.isEmpty());
        assertEquals(201, answers.get(0).getPrewrite().getOnePhaseCommitTs());
        assertEquals('v', reader.get(KEY, 300).value()[0]);
    }

    @Test
    void commitTimestampIsAboveEarlierLocalReads() {
        serve();
        assertNull(reader.get(KEY, 5000).value());
        List<RegionResponse> answers = write(200);
        settle();
        assertEquals(5001, answers.get(0).getPrewrite().getOnePhaseCommitTs());
    }

    // ---- start, stop and splits -------------------------------------------------------------------------------------

    @Test
    void leaderServesOnlyAfterApplyingEntryOfItsTerm() {
        appendsLost = true;
        elect();
        assertTrue(leases.holds(peer.group().lease()));
        assertNull(context.asksForTimestamp);
        appendsLost = false;
        for (int i = 0; i < 100 && context.asksForTimestamp == null; i++) {
            tick();
        }
        assertTrue(peer.group().applied() >= peer.group().node().termStartIndex());
        assertSame(Read.NOT_SERVED, reader.get(KEY, 300));
        context.asksForTimestamp.accept(5000);
        assertSame(Read.ABSENT, reader.get(KEY, 300));
        write(200);
        settle();
        assertSame(Read.ABSENT, reader.get(KEY, 5000));
        assertEquals('v', reader.get(KEY, 5001).value()[0]);
    }

    @Test
    void stoppedPeerIgnoresLateTimestamp() {
        elect();
        peer.close("the disk has failed");
        context.asksForTimestamp.accept(100);
        peer.tick(leases.nowNs());
        assertSame(Read.NOT_SERVED, reader.get(KEY, 300));
        assertNull(peer.reads().state());
    }

    @Test
    void splitRejectsLockRequestsForMovedKeys() {
        serve();
        assertEquals(1, lock(200).size());
        List<RegionResponse> waiting = lock(210);
        assertEquals(0, waiting.size());
        split();
        assertEquals(
                RegionError.KindCase.EPOCH_NOT_MATCH, waiting.get(0).getError().getKindCase());
        List<RegionResponse> renewed = handle(RegionRequest.newBuilder()
                .setLockKeys(LockKeysRequest.newBuilder().setStartTs(200).setKeep(true)));
        assertTrue(renewed.get(0).hasLockKeys());
        assertEquals(0, renewed.get(0).getLockKeys().getHeld());
    }

    @Test
    void commitThatASplitOvertakesKeepsItsLocks() {
        serve();
        byte[] stays = {'a'};
        assertGranted(lock(200, stays, HOUR_MS));
        List<RegionResponse> waiting = lock(210, stays, HOUR_MS);
        peer.liveness().hasApplied(2, peer.region().getEpoch());
        requestSplit();
        List<RegionResponse> overtaken = prewrite(200, stays, true);
        settle();
        assertEquals(
                RegionError.KindCase.EPOCH_NOT_MATCH,
                overtaken.get(0).getError().getKindCase());
        assertTrue(waiting.stream().noneMatch(RegionResponse::hasLockKeys), waiting.toString());

        List<RegionResponse> next = lock(220, stays, HOUR_MS);
        assertEquals(List.of(), next);
        List<RegionResponse> repeated = prewrite(200, stays, true);
        settle();
        assertTrue(repeated.get(0).getPrewrite().getOnePhaseCommitTs() > 200, repeated.toString());
        assertGranted(next);
    }

    @Test
    void releaseReadsNoOldVersionsForWaitersThatRemainInTheQueue() {
        serve();
        lock(200);
        List<List<RegionResponse>> waiting =
                LongStream.range(150, 190).mapToObj(this::lock).toList();
        write(200);
        int cursorsBefore = data.cursorCount;
        settle();
        assertEquals(1, waiting.get(0).size());
        assertEquals(1, waiting.stream().mapToInt(List::size).sum());
        assertTrue(data.cursorCount - cursorsBefore < 5, "cursors: " + (data.cursorCount - cursorsBefore));
    }

    @Test
    void waiterThatWasRolledBackPassesTheLockToTheNextOne() {
        serve();
        lock(200);
        lock(210);
        List<RegionResponse> rolledBack = lock(220);
        List<RegionResponse> next = lock(230);
        rollBack(220);
        unlock(200);
        unlock(210);
        assertTrue(rolledBack.get(0).getLockKeys().getErrors(0).getAborted().contains("has ended"));
        assertGranted(next);
    }

    @Test
    void waiterWhoseTransactionHasCommittedPassesTheLockToTheNextOne() {
        serve();
        lock(200);
        write(210);
        List<RegionResponse> late = lock(210);
        List<RegionResponse> next = lock(220);
        unlock(200);
        settle();
        assertTrue(late.get(0).getLockKeys().getErrors(0).getAborted().contains("has ended"));
        assertGranted(next);
    }

    static Stream<Named<Event>> releases() {
        return Stream.of(
                Named.of("an unlock", test -> test.unlock(200)),
                Named.of("a commit", test -> test.write(200)),
                Named.of("the end of a stored lock", test -> {
                    test.prewrite(200, false);
                    test.settle();
                    test.rollBack(200);
                }));
    }

    @ParameterizedTest
    @MethodSource("releases")
    void releaseExecutesOnlyTheFirstWaiter(Event release) {
        assertEquals(new RegionPeerTest().workOf(release, 1), workOf(release, 100));
    }

    /** Each execution of a command reads the clock. */
    private long workOf(Event release, int waiters) {
        serve();
        lock(200);
        List<RegionResponse> first = lock(300);
        LongStream.range(1, waiters).forEach(i -> lock(300 + i));
        long before = clock.readings();
        release.happen(this);
        settle();
        assertGranted(first);
        return clock.readings() - before;
    }

    @Test
    void waitersKeepTheirOrderAcrossLatchesTicksAndRepeatedRequests() {
        serve();
        lock(200);
        lock(240);
        List<RegionResponse> replaced = lock(230);
        write(200);
        List<RegionResponse> last = lock(210);
        settle();
        tickWaiters();
        List<RegionResponse> repeated = lock(230);
        assertTrue(replaced.get(0).getLockKeys().getAskedAgain());
        unlock(240);
        assertGranted(repeated);
        assertEquals(List.of(), last);
        unlock(230);
        assertGranted(last);
    }

    @Test
    void readerBehindLockWaitersContinuesWhenTheLatchIsReleased() {
        serve();
        LongStream.of(200, 210, 220).forEach(this::lock);
        write(200);
        GetRequest.Builder get = GetRequest.newBuilder().setKey(ByteString.copyFrom(KEY));
        List<RegionResponse> read = handle(RegionRequest.newBuilder().setGet(get.setReadTs(300)));
        assertEquals(List.of(), read);
        settle();
        assertTrue(read.get(0).getGet().getFound());
    }

    @Test
    void waiterBehindASingleStatementGetsTheLockAfterItsCommit() {
        serve();
        lock(200);
        write(210);
        List<RegionResponse> behind = lock(220);
        unlock(200);
        assertEquals(List.of(), behind);
        settle();
        assertEquals(1, behind.size());
        assertEquals(221, behind.get(0).getLockKeys().getNewestCommitTs());
    }

    @Test
    void timeoutNamesTheNewHolder() {
        serve();
        lock(200);
        lock(210);
        List<RegionResponse> impatient = lock(220, KEY, 1);
        unlock(200);
        tickWaiters();
        assertTrue(impatient.get(0).getLockKeys().getTimedOut());
        assertEquals(210, impatient.get(0).getLockKeys().getHolder().getStartTs());
    }

    @Test
    void waiterLearnsOfAStoredLockAfterTheFirstWaiterHasLeft() {
        serve();
        lock(200);
        lock(210);
        List<RegionResponse> second = lock(220);
        prewrite(200, false);
        settle();
        unlock(210);
        tickWaiters();
        tickWaiters();
        assertEquals(200, second.get(0).getLockKeys().getErrors(0).getLocked().getStartTs());
    }

    /** 220 holds another key, and waits behind 210 for the lock of 200. */
    private List<RegionResponse> secondWaiterWithOtherKey() {
        serve();
        lock(220, NOT_KNOWN, 0);
        lock(200);
        lock(210);
        return lock(220);
    }

    @Test
    void deadlockWithTheNewHolderIsFoundImmediately() {
        List<RegionResponse> youngest = secondWaiterWithOtherKey();
        unlock(200);
        lock(210, NOT_KNOWN, HOUR_MS);
        assertTrue(youngest.get(0).getLockKeys().getDeadlock());
    }

    @Test
    void deadlockThatAReleaseClosesIsFoundImmediately() {
        List<RegionResponse> youngest = secondWaiterWithOtherKey();
        lock(210, NOT_KNOWN, HOUR_MS);
        unlock(200);
        assertTrue(youngest.get(0).getLockKeys().getDeadlock());
    }

    @Test
    void formerHolderClosesNoDeadlock() {
        List<RegionResponse> youngest = secondWaiterWithOtherKey();
        unlock(200);
        assertEquals(List.of(), lock(200, NOT_KNOWN, HOUR_MS));
        assertEquals(List.of(), youngest);
    }

    @Test
    void waitForANewHolderIsANewWaitForThePlacementDriver() {
        List<RegionResponse> second = secondWaiterWithOtherKey();
        context.lockWaits.tick();
        long oldId = context.reports.get(0).getWaits(1).getId();
        unlock(200);
        context.lockWaits.receive(LockWaitsResponse.newBuilder()
                .addDeadlocks(Deadlock.newBuilder().setWaitId(oldId))
                .build());
        assertEquals(List.of(), second);
        tickWaiters();
        context.lockWaits.tick();
        LockWait reported = context.reports.get(1).getWaits(0);
        assertEquals(210, reported.getHolderStartTs());
        assertTrue(reported.getId() > oldId);
    }
}
