package org.flotilladb.tools.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.flotilladb.proto.ChangePeersRequest;
import org.flotilladb.proto.CheckRegionRequest;
import org.flotilladb.proto.CommitMergeRequest;
import org.flotilladb.proto.Context;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.GetRequest;
import org.flotilladb.proto.GroupMessage;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerChange;
import org.flotilladb.proto.PeerChangeKind;
import org.flotilladb.proto.PrepareMergeRequest;
import org.flotilladb.proto.RaftBatch;
import org.flotilladb.proto.RaftMessage;
import org.flotilladb.proto.RefuseMergeRequest;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionEpoch;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.RollbackRequest;
import org.flotilladb.proto.TransferLeaderRequest;
import org.flotilladb.raft.MessageType;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.group.RaftMessageCodec;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.LocalReads;
import org.flotilladb.region.store.common.PeerView;
import org.flotilladb.region.store.mvcc.MvccCommands;
import org.flotilladb.tools.simulation.check.SimulationFailure;
import org.flotilladb.tools.simulation.check.WorkloadKeys;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Merges two adjacent Regions, step by step, on simulated nodes. */
@Tag("heavy")
class MergeScenarioTest {
    private static final long MS = 1_000_000L;
    private static final long LIMIT_MS = 30_000;

    private SimWorld world;
    private Region source;
    private Region target;

    // ---- helpers ---------------------------------------------------------------------------------------------------

    private void form(SimulationSettings settings, boolean intoTheRight) {
        world = new SimWorld(settings.withFaults(Set.of()).withMoving(true));
        world.form();
        List<Region> regions = new ArrayList<>(world.invariants().records().newest());
        Region first = regions.stream()
                .filter(each -> each.getStart().isEmpty())
                .findFirst()
                .orElseThrow();
        Region second = regions.stream()
                .filter(each -> each.getStart().equals(first.getEnd()))
                .findFirst()
                .orElseThrow();
        source = intoTheRight ? first : second;
        target = intoTheRight ? second : first;
        put(source, "1");
        put(target, "1");
        await("both are led", () -> leader(source) != null && leader(target) != null);
    }

    private void form(long seed) {
        form(SimulationSettings.of(seed), true);
    }

    /** Forms clusters, starting with this seed, until one has short logs. Returns its seed. */
    private long formWithShortLogs(long firstSeed, String bug) {
        for (long seed = firstSeed; ; seed++) {
            SimulationSettings settings = SimulationSettings.of(seed);
            form(bug == null ? settings : settings.withBug(bug), true);
            if (world.logs().keepEntries() < 100) {
                return seed;
            }
        }
    }

    private void await(String what, BooleanSupplier condition) {
        assertTrue(
                world.runUntil(world.time().nowNs() + LIMIT_MS * MS, condition),
                () -> "no progress within " + LIMIT_MS + " ms, expected that " + what);
    }

    private void pass(long ms) {
        world.runUntil(world.time().nowNs() + ms * MS, () -> false);
    }

    private static PeerView peer(SimServer server, Region region) {
        return server.up()
                ? server.peers().stream()
                        .filter(peer -> peer.groupId() == region.getId())
                        .findFirst()
                        .orElse(null)
                : null;
    }

    private SimServer leader(Region region) {
        for (SimServer server : world.servers()) {
            PeerView peer = peer(server, region);
            if (peer != null && peer.serves()) {
                return server;
            }
        }
        return null;
    }

    /** A node that leads neither of the two Regions. */
    private SimServer follower() {
        return world.servers().stream()
                .filter(server -> peer(server, source) != null && server != leader(source) && server != leader(target))
                .findFirst()
                .orElseThrow();
    }

    private Region newest(Region region) {
        return world.invariants().records().newest(region.getId());
    }

    private void cutOff(SimServer server) {
        for (SimServer other : world.servers()) {
            world.network().cut(other.address(), server.address());
            world.network().cut(server.address(), other.address());
        }
    }

    private RegionResponse ask(Region region, RegionRequest.Builder request) {
        SimServer server = leader(region);
        RegionResponse[] response = new RegionResponse[1];
        Region now = peer(server, region).region();
        request.setContext(Context.newBuilder()
                .setRegionId(now.getId())
                .setEpoch(now.getEpoch())
                .setPeerId(peer(server, region).peerId()));
        server.node().run(() -> server.store().region(request.build(), received -> response[0] = received));
        await("the request is answered", () -> response[0] != null);
        return response[0];
    }

    private RegionResponse prepare() {
        return prepare(source, target);
    }

    private RegionResponse prepare(Region from, Region into) {
        RegionRequest.Builder request = RegionRequest.newBuilder()
                .setPrepareMerge(PrepareMergeRequest.newBuilder().setTargetRegionId(into.getId()));
        RegionResponse response = ask(from, request.clone());
        for (int i = 0; i < 100 && response.getError().hasBusy(); i++) {
            pass(20);
            response = ask(from, request.clone());
        }
        return response;
    }

    private void prepared() {
        RegionResponse response = prepare();
        assertFalse(response.hasError(), response::toString);
    }

    private boolean merged() {
        return world.invariants().records().isMerged(source.getId());
    }

    private boolean isCaughtUp() {
        Region now = newest(target);
        Long applied = null;
        for (SimServer server : world.servers()) {
            boolean member = now.getPeersList().stream().anyMatch(each -> each.getStoreId() == server.storeId());
            PeerView peer = member ? peer(server, target) : null;
            if (member
                    && (peer == null || peer.region() == null || !peer.region().equals(now))) {
                return false;
            }
            if (member && applied != null && applied != peer.appliedIndex()) {
                return false;
            }
            if (server.up() && peer(server, source) != null) {
                return false;
            }
            applied = member ? Long.valueOf(peer.appliedIndex()) : applied;
        }
        return true;
    }

    private void mergedEverywhere() {
        await("the merge is committed", this::merged);
        await("every peer of the target has applied the merge", this::isCaughtUp);
        world.servers().forEach(SimServer::compare);
    }

    private static byte[] key(Region region) {
        return WorkloadKeys.bytes(
                region.getStart().isEmpty()
                        ? WorkloadKeys.junk(0)
                        : WorkloadKeys.text(region.getStart().toByteArray()) + "x");
    }

    private void put(Region into, String value) {
        Transaction transaction = world.clients().get(0).client().begin(false);
        transaction.put(key(into), WorkloadKeys.bytes(value));
        world.await("it is written", LIMIT_MS, transaction.commit());
    }

    private String read(Region from) {
        var value = world.clients().get(1).client().begin(false).get(key(from));
        world.await("it is read", LIMIT_MS, value);
        return WorkloadKeys.text(value.join());
    }

    private long count(String what) {
        world.servers().forEach(SimServer::countEvents);
        return world.faultCounts().getOrDefault(what, 0L);
    }

    // ---- scenarios -------------------------------------------------------------------------------------------------

    @ParameterizedTest(name = "into the Region on the right: {0}")
    @ValueSource(booleans = {true, false})
    void mergeKeepsRowsOfBothRegions(boolean intoTheRight) {
        form(SimulationSettings.of(1), intoTheRight);
        long sources = newest(source).getEpoch().getRangeVersion();
        long targets = newest(target).getEpoch().getRangeVersion();
        prepared();
        mergedEverywhere();
        Region now = newest(target);
        assertEquals(Math.max(sources + 1, targets) + 1, now.getEpoch().getRangeVersion());
        assertEquals(intoTheRight ? source.getStart() : target.getStart(), now.getStart());
        assertEquals(intoTheRight ? target.getEnd() : source.getEnd(), now.getEnd());
        assertEquals("1", read(source));
        assertEquals("1", read(target));
        put(source, "2");
        put(target, "2");
        assertEquals("2", read(source));
        assertEquals("2", read(target));
        assertEquals(1, count("merge committed"));
    }

    @Test
    void mergedRegionCanBeSplitAndMergedAgain() {
        form(1);
        for (int i = 0; i < 3; i++) {
            prepared();
            mergedEverywhere();
            byte[] boundary = source.getEnd().toByteArray();
            world.await("it is split", LIMIT_MS, world.clients().get(0).client().split(boundary));
            Region left = newest(target);
            Region right = world.invariants().records().newest().stream()
                    .filter(each -> each.getStart().equals(ByteString.copyFrom(boundary)))
                    .findFirst()
                    .orElseThrow();
            source = left;
            target = right;
            await("the new Region is led", () -> leader(target) != null && leader(source) != null);
            put(source, "s" + i);
            put(target, "t" + i);
        }
        assertEquals("s2", read(source));
        assertEquals("t2", read(target));
    }

    @Test
    void preparedSourceRejectsRequestsUntilRollback() {
        form(1);
        SimServer leader = leader(source);
        byte[] key = key(source);
        // No leader of the target is reachable, so the merge can be neither committed nor rejected.
        leader.node()
                .run(() -> world.servers().forEach(server -> {
                    if (server != leader) {
                        world.network().cut(leader.address(), server.address());
                    }
                }));
        RegionResponse[] response = new RegionResponse[1];
        RegionRequest prepare = RegionRequest.newBuilder()
                .setContext(Context.newBuilder()
                        .setRegionId(source.getId())
                        .setEpoch(peer(leader, source).region().getEpoch())
                        .setPeerId(peer(leader, source).peerId()))
                .setPrepareMerge(PrepareMergeRequest.newBuilder().setTargetRegionId(target.getId()))
                .build();
        RegionRequest get = prepare.toBuilder()
                .setGet(GetRequest.newBuilder().setKey(ByteString.copyFrom(key)).setReadTs(Long.MAX_VALUE / 2))
                .build();
        leader.node().run(() -> {
            assertTrue(leader.store().get(key, Long.MAX_VALUE / 2) != LocalReads.Read.NOT_SERVED);
            leader.store().region(prepare, ignored -> {});
            leader.store().region(get, received -> response[0] = received);
        });
        await("the read is answered", () -> response[0] != null);
        assertTrue(response[0].getError().hasNotReady(), response[0]::toString);
        leader.node()
                .run(() ->
                        assertEquals(LocalReads.Read.NOT_SERVED, leader.store().get(key, Long.MAX_VALUE / 2)));
    }

    /** Entries that were proposed in the same round are not in the log store yet. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6})
    void mergeMayFollowWriteImmediately(long seed) {
        form(seed);
        SimServer server = leader(source);
        PeerView view = peer(server, source);
        Context.Builder context = Context.newBuilder()
                .setRegionId(view.groupId())
                .setEpoch(view.region().getEpoch())
                .setPeerId(view.peerId());
        RegionRequest write = RegionRequest.newBuilder()
                .setContext(context)
                .setRollback(RollbackRequest.newBuilder().setStartTs(1).addKeys(ByteString.copyFrom(key(source))))
                .build();
        RegionRequest merge = RegionRequest.newBuilder()
                .setContext(context)
                .setPrepareMerge(PrepareMergeRequest.newBuilder().setTargetRegionId(target.getId()))
                .build();
        RegionResponse[] responses = new RegionResponse[2];
        server.node().run(() -> {
            server.store().region(write, response -> responses[0] = response);
            server.store().region(merge, response -> responses[1] = response);
        });
        await("both are answered", () -> responses[0] != null && responses[1] != null);
        assertTrue(responses[0].hasRollback(), responses[0]::toString);
        assertTrue(responses[1].hasPrepareMerge(), responses[1]::toString);
        mergedEverywhere();
    }

    @Test
    void rejectedMergeIsRolledBack() {
        form(1);
        SimServer leader = leader(target);
        Region before = newest(source);
        // The rejection is in the target's log before the source can request the commit.
        RegionResponse[] refused = new RegionResponse[1];
        RegionResponse response = prepare();
        assertFalse(response.hasError(), response::toString);
        Region prepared = response.getPrepareMerge().getRegion();
        leader.node()
                .run(() -> leader.store()
                        .region(
                                RegionRequest.newBuilder()
                                        .setContext(Context.newBuilder()
                                                .setRegionId(target.getId())
                                                .setEpoch(prepared.getMerging()
                                                        .getTarget()
                                                        .getEpoch())
                                                .setPeerId(peer(leader, target).peerId()))
                                        .setRefuseMerge(
                                                RefuseMergeRequest.newBuilder().setSource(prepared))
                                        .build(),
                                received -> refused[0] = received));
        await("it is refused", () -> refused[0] != null && refused[0].hasRefuseMerge());
        await(
                "it is rolled back",
                () -> !newest(source).hasMerging()
                        && newest(source).getEpoch().getRangeVersion()
                                > prepared.getEpoch().getRangeVersion() - 1);
        assertFalse(merged());
        assertEquals(
                before.getEpoch().getRangeVersion() + 2,
                newest(source).getEpoch().getRangeVersion());
        put(source, "2");
        assertEquals("2", read(source));
        assertEquals(1, count("merge refused"));
        assertEquals(1, count("merge rolled back"));
        // The merge can be repeated.
        prepared();
        mergedEverywhere();
        assertEquals("2", read(source));
    }

    @Test
    void disconnectedPeerCompletesMergeAfterReconnect() {
        form(1);
        SimServer away = follower();
        prepared();
        cutOff(away);
        put(target, "2");
        await("the merge is committed", this::merged);
        put(source, "3");
        assertTrue(peer(away, source) != null, "the disconnected peer must not know of the merge");
        world.network().healCuts();
        mergedEverywhere();
        assertEquals("3", read(source));
        assertEquals("2", read(target));
    }

    @ParameterizedTest(name = "data: {0}, write {1}, leader: {2}")
    @CsvSource({
        "true,0,false",
        "true,1,false",
        "true,2,false",
        "true,3,false",
        "false,0,false",
        "false,1,false",
        "false,2,false",
        "false,3,false",
        "true,0,true",
        "true,1,true",
        "true,2,true",
        "true,3,true",
        "false,0,true",
        "false,1,true",
        "false,2,true",
        "false,3,true"
    })
    void mergeIsRepeatedAfterCrashAtAnyWrite(boolean data, int write, boolean leads) {
        form(1);
        SimServer crashing = leads ? leader(target) : follower();
        if (data) {
            crashing.data().crashAtWrite(write, crashing.node());
        } else {
            crashing.logs().crashAtWrite(write, crashing.node());
        }
        RegionRequest.Builder request = RegionRequest.newBuilder()
                .setPrepareMerge(PrepareMergeRequest.newBuilder().setTargetRegionId(target.getId()));
        SimServer server = leader(source);
        request.setContext(Context.newBuilder()
                .setRegionId(source.getId())
                .setEpoch(peer(server, source).region().getEpoch())
                .setPeerId(peer(server, source).peerId()));
        server.node().run(() -> server.store().region(request.build(), response -> {}));
        await("the node crashes", () -> world.faultCounts().getOrDefault("node crashed", 0L) > 0);
        await("it is up", crashing::up);
        await(
                "the merge is decided",
                () -> merged() || (newest(source) != null && !newest(source).hasMerging()));
        if (merged()) {
            mergedEverywhere();
        }
        assertEquals("1", read(source));
        assertEquals("1", read(target));
        put(source, "2");
        assertEquals("2", read(source));
        world.servers().forEach(SimServer::compare);
    }

    /** Disconnects a node, merges, and writes until the other nodes have truncated the necessary log entries. */
    private SimServer pastTheMerge(boolean splitAgain) {
        SimServer cut = follower();
        prepared();
        cutOff(cut);
        await("the merge is committed", this::merged);
        if (splitAgain) {
            world.await(
                    "it is split",
                    LIMIT_MS,
                    world.clients().get(0).client().split(source.getEnd().toByteArray()));
        }
        for (int i = 0; i < 150; i++) {
            put(source, "x" + i);
            pass(100);
        }
        assertTrue(peer(cut, source) != null, "the disconnected peer must not know of the merge");
        return cut;
    }

    @Test
    void snapshotAfterMergeReplacesSource() {
        formWithShortLogs(1, null);
        SimServer cut = pastTheMerge(false);
        world.network().healCuts();
        mergedEverywhere();
        assertNull(peer(cut, source));
        assertEquals(1, count("merge skipped by a snapshot"));
        assertEquals("x149", read(source));
    }

    @Test
    void mergedSourceIsRemovedAfterLaterSplitOfTarget() {
        formWithShortLogs(1, null);
        SimServer cut = pastTheMerge(true);
        world.network().healCuts();
        await("the source's peer is gone", () -> peer(cut, source) == null);
        pass(3000);
        world.servers().forEach(SimServer::compare);
        assertEquals("x149", read(source));
    }

    @Test
    void seededBugInSourceRemovalIsDetected() {
        formWithShortLogs(1, "merged-source-left");
        SimServer cut = pastTheMerge(true);
        world.network().healCuts();
        assertThrows(AssertionError.class, () -> await("the source's peer is gone", () -> peer(cut, source) == null));
    }

    /** Transfers the leaders of the two Regions to different Stores. */
    private void leadApart() {
        for (int i = 0; i < 10 && (leader(source) == null || leader(source) == leader(target)); i++) {
            await("it is led", () -> leader(source) != null && leader(target) != null);
            SimServer other = follower();
            ask(
                    source,
                    RegionRequest.newBuilder()
                            .setTransferLeader(TransferLeaderRequest.newBuilder()
                                    .setPeerId(peer(other, source).peerId())));
            world.runUntil(world.time().nowNs() + 3000 * MS, () -> leader(source) == other);
        }
        assertTrue(leader(source) != leader(target));
    }

    /**
     * The source's leader cannot reach the target's leader for a long time. Then an old commit request arrives. Returns
     * false if another node became the leader in the meantime and was reachable, or if the target has new members.
     */
    private boolean aLateCommit() {
        leadApart();
        SimServer sources = leader(source);
        SimServer targets = leader(target);
        RegionResponse response = prepare();
        world.network().cut(sources.address(), targets.address());
        assertFalse(response.hasError(), response::toString);
        Region prepared = response.getPrepareMerge().getRegion();
        CommitMergeRequest.Builder commit = CommitMergeRequest.newBuilder().setSource(prepared);
        sources.logs()
                .entries(
                        source.getId(),
                        prepared.getMerging().getFromIndex() + 1,
                        prepared.getMerging().getPrepareIndex() + 1,
                        Long.MAX_VALUE)
                .forEach(entry -> commit.addEntries(RaftMessageCodec.toProto(entry)));
        pass(10_000);
        RegionEpoch targetEpoch = prepared.getMerging().getTarget().getEpoch();
        if (merged() || !peer(targets, target).region().getEpoch().equals(targetEpoch)) {
            return false;
        }
        RegionRequest late = RegionRequest.newBuilder()
                .setContext(Context.newBuilder()
                        .setRegionId(target.getId())
                        .setEpoch(targetEpoch)
                        .setPeerId(peer(targets, target).peerId()))
                .setCommitMerge(commit)
                .build();
        targets.node().run(() -> targets.store().region(late, ignored -> {}));
        world.network().healCuts();
        mergedEverywhere();
        assertEquals("1", read(source));
        return true;
    }

    /** Uses the first seed in which this is possible. */
    private void aLateCommitArrives(String bug) {
        for (long seed = 1; seed <= 20; seed++) {
            SimulationSettings settings = SimulationSettings.of(seed);
            form(bug == null ? settings : settings.withBug(bug), true);
            if (aLateCommit()) {
                return;
            }
        }
        throw new AssertionError("the merge was committed too early with every seed");
    }

    @Test
    void preparedSourceDoesNotResumeAfterTimeout() {
        aLateCommitArrives(null);
    }

    @Test
    void seededBugWithRollbackAfterTimeoutIsDetected() {
        assertThrows(SimulationFailure.class, () -> aLateCommitArrives("merge-rolled-back-by-time"));
    }

    /**
     * Whether a read returns the same result before and after a merge, although an older transaction has written in the
     * meantime.
     */
    private boolean readsTheSame() {
        byte[] other = WorkloadKeys.bytes(WorkloadKeys.text(key(source)) + "y");
        Transaction writer = world.clients().get(0).client().begin(false);
        world.await("it has begun", LIMIT_MS, writer.get(key(target)));
        Transaction reader = world.clients().get(1).client().begin(false);
        world.await("it has read", LIMIT_MS, reader.get(key(source)));
        prepared();
        mergedEverywhere();
        writer.put(other, WorkloadKeys.bytes("2"));
        world.await("it is written", LIMIT_MS, writer.commit());
        var value = reader.get(other);
        world.await("it is read", LIMIT_MS, value);
        return value.join() == null;
    }

    @Test
    void readsOfSourceStayRepeatableInTarget() {
        form(1);
        assertTrue(readsTheSame());
    }

    @Test
    void seededBugWithLostMaxTsIsDetected() {
        form(SimulationSettings.of(1).withBug("merge-max-ts-forgotten"), true);
        assertFalse(readsTheSame());
    }

    @Test
    void invalidMergesAreRejected() {
        form(1);
        RegionResponse stranger = ask(
                source,
                RegionRequest.newBuilder()
                        .setPrepareMerge(PrepareMergeRequest.newBuilder().setTargetRegionId(987654)));
        assertTrue(stranger.getError().hasChangeRefused(), stranger::toString);
        RegionResponse itself = ask(
                source,
                RegionRequest.newBuilder()
                        .setPrepareMerge(PrepareMergeRequest.newBuilder().setTargetRegionId(source.getId())));
        assertTrue(itself.getError().hasChangeRefused(), itself::toString);
        assertEquals("1", read(source));
    }

    // ---- damaged rows ----------------------------------------------------------------------------------------------

    private static boolean isQuarantined(SimServer server, Region region) {
        return server.store().corruptRegions().stream().anyMatch(out -> out.getId() == region.getId());
    }

    private void change(PeerChangeKind kind, Peer peer) {
        RegionResponse response = null;
        for (int i = 0; i < 200 && (response == null || response.hasError()); i++) {
            pass(response == null ? 0 : 100);
            response = ask(
                    target,
                    RegionRequest.newBuilder()
                            .setChangePeers(ChangePeersRequest.newBuilder()
                                    .addChanges(PeerChange.newBuilder()
                                            .setKind(kind)
                                            .setPeer(peer))));
        }
        assertFalse(response.hasError(), response::toString);
    }

    @Test
    void damagedSourceRowsReplaceTargetReplica() {
        int spoiled = 0;
        for (long seed = 1; spoiled == 0; seed++) {
            assertTrue(seed < 50, "the source's replica never goes out between its preparation and the merge");
            form(SimulationSettings.of(seed).withDirected(false), true);
            SimServer unlucky = follower();
            await(
                    "the follower has the row",
                    () -> MvccCommands.newest(unlucky.data().written(), key(source)) != null);
            Pair row = MvccCommands.newest(unlucky.data().written(), key(source));
            unlucky.data().damaged().add(Family.WRITE, row.key());
            // The check detects the damage during the merge; with some seeds it is too early or too late.
            SimServer leads = leader(source);
            RegionRequest check = RegionRequest.newBuilder()
                    .setCheckRegion(CheckRegionRequest.getDefaultInstance())
                    .setContext(Context.newBuilder()
                            .setRegionId(source.getId())
                            .setEpoch(source.getEpoch())
                            .setPeerId(peer(leads, source).peerId()))
                    .build();
            leads.node().run(() -> leads.store().region(check, response -> {}));
            if (prepare().hasError()) {
                continue;
            }
            await("the merge is committed", this::merged);
            if (!world.runUntil(world.time().nowNs() + 2000 * MS, () -> isQuarantined(unlucky, target))
                    || !isQuarantined(unlucky, source)) {
                continue;
            }
            spoiled++;
            Peer gone = newest(target).getPeersList().stream()
                    .filter(each -> each.getStoreId() == unlucky.storeId())
                    .findFirst()
                    .orElseThrow();
            assertEquals("1", read(source));
            await("the target is led", () -> leader(target) != null);
            change(PeerChangeKind.REMOVE, gone);
            await(
                    "no replica is quarantined",
                    () -> unlucky.store().corruptRegions().isEmpty());
            Peer fresh = gone.toBuilder().setId(5000).build();
            change(PeerChangeKind.ADD_LEARNER, fresh);
            change(PeerChangeKind.PROMOTE, fresh);
            mergedEverywhere();
            put(source, "2");
            assertEquals("2", read(source));
        }
        assertEquals(1, spoiled);
    }

    private void askForACheck() {
        SimServer leads = leader(source);
        RegionRequest check = RegionRequest.newBuilder()
                .setCheckRegion(CheckRegionRequest.getDefaultInstance())
                .setContext(Context.newBuilder()
                        .setRegionId(source.getId())
                        .setEpoch(source.getEpoch())
                        .setPeerId(peer(leads, source).peerId()))
                .build();
        leads.node().run(() -> leads.store().region(check, response -> {}));
    }

    /** Requests a check of the source and its merge at the same time. Returns whether the merge was prepared. */
    private boolean preparedWhileChecked() {
        askForACheck();
        return !prepare().hasError();
    }

    private void damageRow(SimServer server, Region region) {
        await("the node has the row", () -> MvccCommands.newest(server.data().written(), key(region)) != null);
        server.data()
                .damaged()
                .add(
                        Family.WRITE,
                        MvccCommands.newest(server.data().written(), key(region))
                                .key());
    }

    private Peer member(SimServer server, Region region) {
        return newest(region).getPeersList().stream()
                .filter(each -> each.getStoreId() == server.storeId())
                .findFirst()
                .orElseThrow();
    }

    /**
     * The target has already lost a replica. A second replica must remain although it cannot apply the merge, because
     * its rows of the source are damaged: it acknowledges entries that it cannot apply. Returns false if the damage was
     * detected too early or too late.
     */
    private boolean aReplicaIsStuckAtTheMerge(SimServer unlucky, SimServer first) {
        damageRow(first, target);
        await("the first replica is quarantined", () -> isQuarantined(first, target));
        pass(1000);
        damageRow(unlucky, source);
        if (!preparedWhileChecked()) {
            return false;
        }
        await("the merge is committed", this::merged);
        pass(1000);
        return isQuarantined(unlucky, source) && !isQuarantined(unlucky, target) && peer(unlucky, source) == null;
    }

    @Test
    void blockedReplicaDelaysSplitUntilItsReplacement() {
        for (long seed = 1; ; seed++) {
            assertTrue(seed < 100, "no replica is ever stuck");
            form(SimulationSettings.of(seed).withDirected(false), true);
            SimServer unlucky = follower();
            SimServer first = world.servers().stream()
                    .filter(each -> peer(each, target) != null && each != unlucky && each != leader(target))
                    .findFirst()
                    .orElseThrow();
            if (!aReplicaIsStuckAtTheMerge(unlucky, first)) {
                continue;
            }
            change(PeerChangeKind.REMOVE, member(first, target));
            // Only one of the two remaining replicas could create the new Region.
            world.clients().get(0).client().split(key(target));
            pass(2000);
            SimServer free = world.servers().stream()
                    .filter(each -> newest(target).getPeersList().stream()
                            .noneMatch(peer -> peer.getStoreId() == each.storeId()))
                    .findFirst()
                    .orElseThrow();
            Peer fresh =
                    Peer.newBuilder().setId(5000).setStoreId(free.storeId()).build();
            change(PeerChangeKind.ADD_LEARNER, fresh);
            change(PeerChangeKind.PROMOTE, fresh);
            await("it goes", () -> isQuarantined(unlucky, target));
            change(PeerChangeKind.REMOVE, member(unlucky, target));
            await(
                    "no replica is quarantined",
                    () -> unlucky.store().corruptRegions().isEmpty());
            world.await("it is split", LIMIT_MS, world.clients().get(0).client().split(key(target)));
            put(source, "2");
            put(target, "2");
            assertEquals("2", read(source));
            assertEquals("2", read(target));
            return;
        }
    }

    /**
     * Returns a disconnected node whose replica of the target has missed the merge and the log. Its snapshot contains
     * the rows that are damaged there, and the replica of the source is quarantined.
     */
    private SimServer missesTheMergeOfWhatIsOut() {
        for (long seed = 1; ; seed++) {
            assertTrue(seed < 200, "no source ever goes out before its target's replica has missed the merge");
            form(SimulationSettings.of(seed).withDirected(false), true);
            SimServer unlucky = follower();
            if (world.logs().keepEntries() >= 100) {
                continue;
            }
            damageRow(unlucky, source);
            boolean prepared = preparedWhileChecked();
            cutOff(unlucky);
            if (!prepared || merged()) {
                continue;
            }
            await("the merge is committed", this::merged);
            pass(1000);
            if (!isQuarantined(unlucky, source)) {
                continue;
            }
            for (int i = 0; i < 150; i++) {
                put(target, "x" + i);
                pass(100);
            }
            assertFalse(isQuarantined(unlucky, target));
            return unlucky;
        }
    }

    @Test
    void snapshotSkipsMergeWithQuarantinedSource() {
        SimServer unlucky = missesTheMergeOfWhatIsOut();
        world.network().healCuts();
        mergedEverywhere();
        assertTrue(unlucky.store().corruptRegions().isEmpty());
        assertEquals("1", read(source));
    }

    /** Otherwise the target would not find the source when the next leader sends the log. */
    @Test
    void quarantinedSourceRemainsAfterCancelledSnapshot() {
        SimServer unlucky = missesTheMergeOfWhatIsOut();
        world.network().healCuts();
        await("rows arrive", () -> !unlucky.data().collections().isEmpty());
        PeerView waiting = peer(unlucky, target);
        // The message has a newer term than the snapshot.
        Peer other = newest(target).getPeersList().stream()
                .filter(each -> each.getId() != waiting.peerId())
                .findFirst()
                .orElseThrow();
        tell(
                unlucky,
                other.getStoreId(),
                GroupMessage.newBuilder()
                        .setMessage(RaftMessage.newBuilder()
                                .setType(MessageType.APP_RESP.code())
                                .setFrom(other.getId())
                                .setTo(waiting.peerId())
                                .setTerm(waiting.term() + 1)));
        await("the snapshot is cancelled", () -> unlucky.data().collections().isEmpty());
        assertEquals(waiting.appliedIndex(), peer(unlucky, target).appliedIndex());
        assertTrue(isQuarantined(unlucky, source));
        mergedEverywhere();
        assertTrue(unlucky.store().corruptRegions().isEmpty());
    }

    /** Sends a message about the target to a node that may be disconnected. */
    private void tell(SimServer server, long fromStore, GroupMessage.Builder message) {
        message.setGroupId(target.getId())
                .setEpoch(newest(target).getEpoch())
                .setFromStore(fromStore)
                .setToStore(server.storeId());
        Envelope wire = Envelope.newBuilder()
                .setRaft(RaftBatch.newBuilder().addMessages(message))
                .build();
        server.node().run(() -> server.store().onMessage(wire));
    }

    /** All peers that could inform the source's peer may be gone, and its range may belong to another Region. */
    @Test
    void sourceWithoutPrepareEntryIsRemovedAfterTargetPeer() {
        form(SimulationSettings.of(1).withDirected(false), true);
        SimServer away = follower();
        pass(100);
        PeerView left = peer(away, target);
        cutOff(away);
        prepared();
        await("the merge is committed", this::merged);
        change(PeerChangeKind.REMOVE, member(away, target));
        assertFalse(peer(away, source).region().hasMerging());
        PeerView leads = peer(leader(target), target);
        tell(
                away,
                leader(target).storeId(),
                GroupMessage.newBuilder()
                        .setMessage(RaftMessage.newBuilder()
                                .setType(MessageType.HEARTBEAT.code())
                                .setFrom(leads.peerId())
                                .setTo(left.peerId()))
                        .setRemoved(newest(target)));
        await("the target's peer is gone", () -> peer(away, target) == null);
        await("the source's peer is gone", () -> peer(away, source) == null);
        world.servers().forEach(SimServer::compare);
    }

    /** Changes the value on this node's disk without a checksum error. */
    /** No tombstone tells the Store that the target will not come, and the source's range belongs to a new Region. */
    @Test
    void sourceIsRemovedAfterTargetPeerThatNeverStarted() {
        form(SimulationSettings.of(1).withDirected(false), false);
        SimServer away = follower();
        Peer first = member(away, target);
        change(PeerChangeKind.REMOVE, first);
        await("the target's peer is gone", () -> peer(away, target) == null);
        cutOff(away);
        Peer neverStarted = first.toBuilder().setId(5000).build();
        change(PeerChangeKind.ADD_LEARNER, neverStarted);
        prepared();
        await("the merge is committed", this::merged);
        change(PeerChangeKind.REMOVE, neverStarted);
        world.await(
                "it is split",
                LIMIT_MS,
                world.clients().get(0).client().split(source.getStart().toByteArray()));

        world.network().healCuts();

        await("the source's peer is gone", () -> peer(away, source) == null);
        world.servers().forEach(SimServer::compare);
        assertEquals("1", read(source));
    }

    private void corruptRow(SimServer server, Region region) {
        await("the node has the row", () -> MvccCommands.newest(server.data().written(), key(region)) != null);
        world.damage().corrupted(server.id(), region.getId());
        Pair row = MvccCommands.newest(server.data().written(), key(region));
        byte[] wrong = row.value().clone();
        wrong[wrong.length - 1] ^= 4;
        KvBatch batch = server.data().batch();
        batch.put(Family.WRITE, row.key(), wrong);
        server.data().write(batch);
    }

    @Test
    void mergeIsRejectedWhileSourceHasQuarantinedReplica() {
        form(SimulationSettings.of(1).withDirected(false), true);
        SimServer wrong = follower();
        long id = peer(wrong, source).peerId();
        corruptRow(wrong, source);
        await(
                "the leader knows",
                () -> leader(source) != null
                        && peer(leader(source), source).corruptPeers().contains(id));
        RegionResponse response = ask(
                source,
                RegionRequest.newBuilder()
                        .setPrepareMerge(PrepareMergeRequest.newBuilder().setTargetRegionId(target.getId())));
        assertTrue(response.getError().hasBusy(), response::toString);
        assertEquals("1", read(source));
    }

    // ---- the list of merged Regions --------------------------------------------------------------------------------

    /** More than a record can contain in this test. */
    private static final int MANY = 10;

    private int lastBorder = 100;

    /** Splits the target and merges the new Region into it again. Returns false if this must wait. */
    private boolean mergeAnother() {
        // Splits before the last boundary: the client may still know the Region that began there, and its merge may
        // have been delayed.
        byte[] boundary = WorkloadKeys.bytes(WorkloadKeys.text(key(target)) + "y" + --lastBorder);
        world.await("it is split", LIMIT_MS, world.clients().get(0).client().split(boundary));
        Region right = world.invariants().records().newest().stream()
                .filter(each -> each.getStart().equals(ByteString.copyFrom(boundary)))
                .findFirst()
                .orElseThrow();
        await("both are led", () -> leader(right) != null && leader(target) != null);
        RegionResponse response = prepare(right, target);
        if (response.getError().hasBusy()) {
            return false;
        }
        assertFalse(response.hasError(), response::toString);
        await("the merge is applied", () -> world.invariants().records().isMerged(right.getId()));
        return true;
    }

    /**
     * Prepares a merge, and removes the majority of the source before it can request the commit: one replica is
     * quarantined without the leader's knowledge, and the leader is disconnected. Returns false if the leader knows of
     * the quarantine.
     */
    private boolean isLeftAlone(SimServer damaged, SimServer cut) {
        damageRow(damaged, source);
        askForACheck();
        await("the replica is quarantined", () -> isQuarantined(damaged, source));
        RegionResponse response = prepare();
        cutOff(cut);
        return !response.hasError() && !merged();
    }

    @Test
    void sourceRollsBackAfterTargetMergedManyOthers() {
        for (long seed = 1; ; seed++) {
            assertTrue(seed < 100, "no source is ever left alone");
            form(SimulationSettings.of(seed).withDirected(false), true);
            leadApart();
            SimServer cut = leader(source);
            SimServer damaged = leader(target);
            if (!isLeftAlone(damaged, cut)) {
                continue;
            }
            SimServer free = world.servers().stream()
                    .filter(each -> peer(each, target) == null)
                    .findFirst()
                    .orElseThrow();
            change(PeerChangeKind.REMOVE, member(cut, target));
            Peer fresh =
                    Peer.newBuilder().setId(5000).setStoreId(free.storeId()).build();
            change(PeerChangeKind.ADD_LEARNER, fresh);
            change(PeerChangeKind.PROMOTE, fresh);
            int merged = 0;
            while (merged < MANY && mergeAnother()) {
                merged++;
            }
            assertTrue(merged > 0);
            assertTrue(newest(source).hasMerging(), "the disconnected peer must not know of the merge");
            world.network().healCuts();
            await("it is rolled back", () -> !newest(source).hasMerging());
            assertEquals("1", read(source));
            put(source, "2");
            assertEquals("2", read(source));
            return;
        }
    }

    @Test
    void regionRecordsMergedRegionsThatMayHavePeers() {
        form(SimulationSettings.of(1).withDirected(false), true);
        prepared();
        mergedEverywhere();
        for (int i = 0; i < MANY; i++) {
            assertTrue(mergeAnother());
            assertTrue(newest(target).getMergedCount() <= SimWorld.MAX_MERGED);
        }
        assertFalse(newest(target).getMergedList().stream().anyMatch(each -> each.getRegionId() == source.getId()));
        SimServer away = world.servers().stream()
                .filter(server -> peer(server, target) == null)
                .findFirst()
                .orElseThrow();
        // The node may still have a peer of any merged Region.
        cutOff(away);
        int merged = 0;
        while (merged < MANY && mergeAnother()) {
            merged++;
        }
        assertTrue(merged < SimWorld.MAX_MERGED);
        world.network().healCuts();
        await("the list of merged Regions is shorter", () -> newest(target).getMergedCount() < SimWorld.MAX_MERGED);
        assertTrue(mergeAnother());
    }
}
