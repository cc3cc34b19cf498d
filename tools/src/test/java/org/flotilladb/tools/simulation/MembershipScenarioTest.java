package org.flotilladb.tools.simulation;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.flotilladb.proto.ChangePeersRequest;
import org.flotilladb.proto.Context;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.GroupMessage;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerChange;
import org.flotilladb.proto.PeerChangeKind;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.proto.RaftBatch;
import org.flotilladb.proto.RaftMessage;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionError;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.TransferLeaderRequest;
import org.flotilladb.raft.MessageType;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.store.common.PeerView;
import org.flotilladb.tools.simulation.check.SimulationFailure;
import org.flotilladb.tools.simulation.check.WorkloadKeys;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Adds and removes peers, step by step, on simulated nodes. One node has no peer of the first Region. */
@Tag("heavy")
class MembershipScenarioTest {
    private static final long MS = 1_000_000L;
    private static final long LIMIT_MS = 30_000;
    private static final byte[] KEY = WorkloadKeys.bytes(WorkloadKeys.junk(0));
    private static final long NEW_PEER = 5000;

    private SimWorld world;

    private void form(long seed) {
        form(SimulationSettings.of(seed));
    }

    private void form(SimulationSettings settings) {
        world = new SimWorld(settings.withFaults(Set.of()).withMoving(true).withDirected(false));
        world.form();
    }

    /** Forms clusters, starting with this seed, until one has short logs. Returns its seed. */
    private long formWithShortLogs(long firstSeed, String bug) {
        for (long seed = firstSeed; ; seed++) {
            SimulationSettings settings = SimulationSettings.of(seed);
            form(bug == null ? settings : settings.withBug(bug));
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

    private Region region() {
        for (Region region : world.invariants().records().newest()) {
            if (region.getStart().isEmpty()) {
                return region;
            }
        }
        throw new IllegalStateException("no Region yet");
    }

    private SimServer leader() {
        long id = region().getId();
        await("Region " + id + " is led", () -> findLeader(id) != null);
        return findLeader(id);
    }

    private SimServer findLeader(long id) {
        for (SimServer server : world.servers()) {
            if (server.up() && server.peers().stream().anyMatch(peer -> peer.groupId() == id && peer.serves())) {
                return server;
            }
        }
        return null;
    }

    private PeerView peer(SimServer server) {
        long id = region().getId();
        return server.up()
                ? server.peers().stream()
                        .filter(peer -> peer.groupId() == id)
                        .findFirst()
                        .orElse(null)
                : null;
    }

    private Peer member(SimServer server) {
        return region().getPeersList().stream()
                .filter(peer -> peer.getStoreId() == server.storeId())
                .findFirst()
                .orElse(null);
    }

    /** A server without a peer of the Region. */
    private SimServer free() {
        return world.servers().stream()
                .filter(server -> member(server) == null)
                .findFirst()
                .orElseThrow();
    }

    private RegionResponse ask(RegionRequest.Builder request) {
        SimServer server = leader();
        RegionResponse[] response = new RegionResponse[1];
        request.setContext(Context.newBuilder()
                .setRegionId(region().getId())
                .setEpoch(region().getEpoch())
                .setPeerId(peer(server).peerId()));
        server.node().run(() -> server.store().region(request.build(), received -> response[0] = received));
        await("the request is answered", () -> response[0] != null);
        return response[0];
    }

    private static RegionRequest.Builder change(PeerChangeKind kind, Peer peer) {
        return RegionRequest.newBuilder()
                .setChangePeers(ChangePeersRequest.newBuilder()
                        .addChanges(PeerChange.newBuilder().setKind(kind).setPeer(peer)));
    }

    /** Repeats the request until it succeeds; the Region may be busy. */
    private void done(RegionRequest.Builder request) {
        RegionResponse response = ask(request.clone());
        for (int i = 0; i < 100 && response.getError().hasBusy(); i++) {
            pass(100);
            response = ask(request.clone());
        }
        assertFalse(response.hasError(), response::toString);
    }

    private void pass(long ms) {
        world.runUntil(world.time().nowNs() + ms * MS, () -> false);
    }

    private void put(String value) {
        Transaction transaction = world.clients().get(0).client().begin(false);
        transaction.put(KEY, WorkloadKeys.bytes(value));
        world.await("it is written", LIMIT_MS, transaction.commit());
    }

    private String read() {
        var value = world.clients().get(1).client().begin(false).get(KEY);
        world.await("it is read", LIMIT_MS, value);
        return WorkloadKeys.text(value.join());
    }

    private void addTo(SimServer server) {
        done(change(
                PeerChangeKind.ADD_LEARNER,
                Peer.newBuilder().setId(NEW_PEER).setStoreId(server.storeId()).build()));
    }

    private boolean isCaughtUp(SimServer server) {
        PeerView here = peer(server);
        PeerView there = findLeader(region().getId()) == null ? null : peer(findLeader(region().getId()));
        return here != null && there != null && here.region() != null && here.appliedIndex() == there.appliedIndex();
    }

    /** Transfers the leader. The target rejects this until it has applied its promotion. */
    private void lead(SimServer server) {
        for (int i = 0; i < 10 && leader() != server; i++) {
            handOver(server);
        }
        assertEquals(server, leader());
    }

    private void handOver(SimServer server) {
        done(RegionRequest.newBuilder()
                .setTransferLeader(TransferLeaderRequest.newBuilder()
                        .setPeerId(member(server).getId())));
        world.runUntil(world.time().nowNs() + 3000 * MS, () -> findLeader(region().getId()) == server);
    }

    @Test
    void newPeerReceivesRowsAndRemovedPeerDeletesThem() {
        form(1);
        put("1");
        SimServer joining = free();
        addTo(joining);
        await("the learner has the rows", () -> isCaughtUp(joining));
        done(change(PeerChangeKind.PROMOTE, member(joining)));
        assertEquals(PeerRole.VOTER, member(joining).getRole());
        lead(joining);
        put("2");
        SimServer leaving = world.servers().stream()
                .filter(server -> server != joining && member(server) != null)
                .findFirst()
                .orElseThrow();
        done(change(PeerChangeKind.REMOVE, member(leaving)));
        await("the peer is gone", () -> peer(leaving) == null);
        assertEquals("2", read());
        put("3");
        assertEquals("3", read());
        world.servers().forEach(SimServer::compare);
    }

    @Test
    void jointChangeReplacesSeveralPeers() {
        form(1);
        put("1");
        SimServer joining = free();
        addTo(joining);
        await("the learner has the rows", () -> isCaughtUp(joining));
        SimServer leaving = world.servers().stream()
                .filter(server -> server != leader() && server != joining && member(server) != null)
                .findFirst()
                .orElseThrow();
        done(RegionRequest.newBuilder()
                .setChangePeers(ChangePeersRequest.newBuilder()
                        .addChanges(PeerChange.newBuilder()
                                .setKind(PeerChangeKind.PROMOTE)
                                .setPeer(member(joining)))
                        .addChanges(PeerChange.newBuilder()
                                .setKind(PeerChangeKind.REMOVE)
                                .setPeer(member(leaving)))));
        await("the joint configuration is left", () -> member(leaving) == null);
        await("the peer is gone", () -> peer(leaving) == null);
        assertEquals(3, region().getPeersCount());
        assertTrue(region().getPeersList().stream().allMatch(peer -> peer.getRole() == PeerRole.VOTER));
        put("2");
        assertEquals("2", read());
        world.servers().forEach(SimServer::compare);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void crashDuringSnapshotIngestionLeavesOldOrNewState(int step) {
        form(1);
        put("1");
        SimServer joining = free();
        joining.data().crashAtIngest(step, joining.node());
        addTo(joining);
        await("the node crashes", () -> world.faultCounts().getOrDefault("node crashed", 0L) > 0);
        await("the learner has the rows", () -> isCaughtUp(joining));
        world.servers().forEach(SimServer::compare);
        done(change(PeerChangeKind.PROMOTE, member(joining)));
        lead(joining);
        assertEquals("1", read());
        put("2");
        assertEquals("2", read());
    }

    @Test
    void peerBehindTruncatedLogReceivesSnapshot() {
        formWithShortLogs(1, null);
        SimServer cut = world.servers().stream()
                .filter(server -> member(server) != null && server != leader())
                .findFirst()
                .orElseThrow();
        for (SimServer other : world.servers()) {
            world.network().cut(other.address(), cut.address());
            world.network().cut(cut.address(), other.address());
        }
        for (int i = 0; i < 150; i++) {
            put("x" + i);
            pass(100);
        }
        long taken = world.faultCounts().getOrDefault("snapshot ingested", 0L);
        world.network().healCuts();
        await("the peer is caught up", () -> isCaughtUp(cut));
        assertTrue(world.faultCounts().getOrDefault("snapshot ingested", 0L) > taken);
        world.servers().forEach(SimServer::compare);
    }

    /**
     * Whether a node that crashed after a split, and then receives a snapshot from after the split, still creates the
     * new Region.
     */
    private boolean splitStands() {
        SimServer cut = world.servers().stream()
                .filter(server -> member(server) != null && server != leader())
                .findFirst()
                .orElseThrow();
        // After the key that is written.
        byte[] at = WorkloadKeys.bytes(WorkloadKeys.unique(0, 1) + "z");
        String left = WorkloadKeys.text(KEY);
        assertTrue(left.compareTo(WorkloadKeys.text(at)) > 0);
        world.await("it is split", LIMIT_MS, world.clients().get(0).client().split(at));
        Region right = world.invariants().records().newest().stream()
                .filter(region -> region.getStart().equals(ByteString.copyFrom(at)))
                .findFirst()
                .orElseThrow();
        BooleanSupplier hasRight = () -> cut.up()
                && cut.peers().stream().anyMatch(peer -> peer.groupId() == right.getId() && peer.appliedIndex() > 0);
        await("the new Region has a log there", hasRight);
        for (SimServer other : world.servers()) {
            world.network().cut(other.address(), cut.address());
            world.network().cut(cut.address(), other.address());
        }
        cut.crash();
        world.restart(cut, 0);
        // A new leader does not know the progress of the node, so it starts with the snapshot.
        SimServer former = leader();
        lead(world.servers().stream()
                .filter(server -> server != cut && server != former && member(server) != null)
                .findFirst()
                .orElseThrow());
        Transaction[] transactions = new Transaction[150];
        for (int i = 0; i < transactions.length; i++) {
            transactions[i] = world.clients().get(0).client().begin(false);
            transactions[i].put(WorkloadKeys.bytes(WorkloadKeys.account(0, 0) + "x"), WorkloadKeys.bytes("x" + i));
            world.await("it is written", LIMIT_MS, transactions[i].commit());
            pass(100);
        }
        world.network().healCuts();
        await("the old Region is caught up", () -> isCaughtUp(cut));
        boolean stands = world.runUntil(world.time().nowNs() + 5000 * MS, hasRight);
        if (stands) {
            world.servers().forEach(SimServer::compare);
        }
        return stands;
    }

    @Test
    void splitSurvivesCrashAndLaterSnapshot() {
        long seed = 0;
        for (int i = 0; i < 4; i++) {
            seed = formWithShortLogs(seed + 1, null);
            assertTrue(splitStands(), "seed " + seed);
        }
    }

    @Test
    void seededBugInSplitDurabilityIsDetected() {
        long seed = 0;
        boolean noticed = false;
        for (int i = 0; i < 20 && !noticed; i++) {
            seed = formWithShortLogs(seed + 1, "split-not-durable");
            noticed = !splitStands();
        }
        assertTrue(noticed, "the split was kept with every seed up to " + seed);
    }

    /** A snapshot of a group without applied entries is useless, and a peer would wait for it forever. */
    @Test
    void snapshotRequestBeforeFirstCommitDoesNotBlockGroup() {
        form(1);
        put("1");
        byte[] at = WorkloadKeys.bytes(WorkloadKeys.unique(0, 1) + "z");
        SimServer leader = leader();
        CompletableFuture<?> split = world.clients().get(0).client().split(at);
        await(
                "the new Region is led",
                () -> newPeer(leader, at) != null && newPeer(leader, at).leads());
        // The first part of the log is lost during the transfer.
        for (SimServer other : world.servers()) {
            world.network().cut(leader.address(), other.address());
        }
        PeerView made = newPeer(leader, at);
        assertEquals(0, made.commitIndex());
        Peer follower = made.region().getPeersList().stream()
                .filter(peer -> peer.getStoreId() != leader.storeId())
                .findFirst()
                .orElseThrow();
        Envelope notice = Envelope.newBuilder()
                .setRaft(RaftBatch.newBuilder()
                        .addMessages(GroupMessage.newBuilder()
                                .setGroupId(made.groupId())
                                .setFromStore(follower.getStoreId())
                                .setToStore(leader.storeId())
                                .setNeedsSnapshot(true)
                                .setMessage(RaftMessage.newBuilder()
                                        .setType(MessageType.HEARTBEAT.code())
                                        .setFrom(follower.getId())
                                        .setTo(made.peerId()))))
                .build();
        leader.node().run(() -> leader.store().onMessage(notice));
        pass(50);
        assertEquals(0, newPeer(leader, at).commitIndex());
        world.network().healCuts();
        world.await("it is split", LIMIT_MS, split);
        await("the new Region has a leader", () -> findLeader(made.groupId()) != null);
        put("2");
        assertEquals("2", read());
    }

    private static PeerView newPeer(SimServer server, byte[] start) {
        return server.peers().stream()
                .filter(peer ->
                        peer.region() != null && peer.region().getStart().equals(ByteString.copyFrom(start)))
                .findFirst()
                .orElse(null);
    }

    @Test
    void removedPeerDeletesItselfAfterRestart() {
        form(1);
        put("1");
        SimServer away = world.servers().stream()
                .filter(server -> member(server) != null && server != leader())
                .findFirst()
                .orElseThrow();
        Peer removed = member(away);
        away.crash();
        pass(500);
        done(change(PeerChangeKind.REMOVE, removed));
        world.restart(away, 0);
        await("it is up", away::up);
        await("it has learned of its removal", () -> away.store().storeId() != 0 && peer(away) == null);
        world.servers().forEach(SimServer::compare);
    }

    /** The random runs do this too rarely to rely on it. */
    @ParameterizedTest(name = "{0}, tombstone forgotten: {1}")
    @CsvSource({"HEARTBEAT, false", "HEARTBEAT, true", "VOTE, false", "VOTE, true", "PRE_VOTE, false", "PRE_VOTE, true"
    })
    void lateMessageDoesNotRecreateRemovedPeer(MessageType type, boolean tombstoneForgotten) {
        SimulationSettings settings = SimulationSettings.of(1);
        form(tombstoneForgotten ? settings.withBug("tombstone-forgotten") : settings);
        put("1");
        SimServer leader = leader();
        SimServer leaving = world.servers().stream()
                .filter(server -> member(server) != null && server != leader)
                .findFirst()
                .orElseThrow();
        Region before = region();
        PeerView sender = peer(leader);
        RaftMessage message = RaftMessage.newBuilder()
                .setType(type.code())
                .setFrom(sender.peerId())
                .setTo(member(leaving).getId())
                .setTerm(sender.term())
                .build();
        done(change(PeerChangeKind.REMOVE, member(leaving)));
        await("the peer is gone", () -> peer(leaving) == null);

        Envelope late = Envelope.newBuilder()
                .setRaft(RaftBatch.newBuilder()
                        .addMessages(GroupMessage.newBuilder()
                                .setGroupId(before.getId())
                                .setFromStore(leader.storeId())
                                .setToStore(leaving.storeId())
                                .setEpoch(before.getEpoch())
                                .setMessage(message)))
                .build();
        Executable delivered = () -> {
            leaving.node().run(() -> leaving.store().onMessage(late));
            pass(1000);
        };
        if (tombstoneForgotten) {
            String noticed = assertThrows(SimulationFailure.class, delivered).getMessage();
            assertTrue(noticed.contains("was removed and has returned"), noticed);
        } else {
            assertDoesNotThrow(delivered);
            assertNull(peer(leaving));
        }
    }

    @Test
    void removedLearnerRequestsItsStatusAndDeletesItself() {
        form(1);
        put("1");
        SimServer joining = free();
        addTo(joining);
        await("the learner has the rows", () -> isCaughtUp(joining));
        Peer learner = member(joining);
        joining.crash();
        pass(500);
        done(change(PeerChangeKind.REMOVE, learner));
        world.restart(joining, 0);
        await("it is up", joining::up);
        // Learners do not campaign, so the other peers receive no message.
        await("it has learned of its removal", () -> joining.store().storeId() != 0 && peer(joining) == null);
        world.servers().forEach(SimServer::compare);
    }

    /** A voter that removes the other one may crash before it knows that the change is committed. */
    @Test
    void lastVoterLearnsOfRemovalFromTombstone() {
        int decidedByTheOther = 0;
        for (long seed = 1; seed <= 8; seed++) {
            form(seed);
            put("1");
            SimServer one = leader();
            for (SimServer server : world.servers()) {
                if (server != one && member(server) != null && region().getPeersCount() > 2) {
                    done(change(PeerChangeKind.REMOVE, member(server)));
                }
            }
            SimServer other = world.servers().stream()
                    .filter(server -> server != one && member(server) != null)
                    .findFirst()
                    .orElseThrow();
            long id = region().getId();
            // The entry arrives, but its acknowledgment does not.
            world.network().cut(other.address(), one.address());
            RegionRequest remove = change(PeerChangeKind.REMOVE, member(other))
                    .setContext(Context.newBuilder()
                            .setRegionId(id)
                            .setEpoch(region().getEpoch())
                            .setPeerId(peer(one).peerId()))
                    .build();
            boolean[] isBusy = {true};
            long before = peer(other).lastIndex();
            // The leader first reads its own rows.
            for (int attempt = 0; isBusy[0] && attempt < 20; attempt++) {
                pass(attempt == 0 ? 0 : 50);
                isBusy[0] = false;
                one.node()
                        .run(() -> one.store()
                                .region(
                                        remove,
                                        response ->
                                                isBusy[0] = response.getError().hasBusy()));
                pass(1);
            }
            await("the entry is there", () -> peer(other).lastIndex() > before);
            one.crash();
            world.network().healCuts();
            world.restart(one, 0);
            boolean[] otherLed = new boolean[1];
            world.invariants().watch((node, group) -> otherLed[0] |= group == id && node == other.id());
            await("one voter is left, and serves", () -> region().getPeersCount() == 1 && findLeader(id) == one);
            decidedByTheOther += otherLed[0] ? 1 : 0;
            put("2");
            assertEquals("2", read());
            await("the other one is gone", () -> peer(other) == null);
        }
        assertTrue(decidedByTheOther > 0, "in no seed has the one that was to go decided it");
    }

    @Test
    void invalidRequestsAreRejectedWithPresentState() {
        form(1);
        SimServer leader = leader();
        RegionError self = ask(change(PeerChangeKind.REMOVE, member(leader))).getError();
        assertTrue(self.hasChangeRefused(), self::toString);
        RegionError stranger = ask(change(
                        PeerChangeKind.ADD_LEARNER,
                        Peer.newBuilder().setId(NEW_PEER).setStoreId(12345).build()))
                .getError();
        assertTrue(stranger.hasBusy(), stranger::toString);
        RegionError nobody = ask(RegionRequest.newBuilder()
                        .setTransferLeader(TransferLeaderRequest.newBuilder().setPeerId(99)))
                .getError();
        assertTrue(nobody.hasChangeRefused(), nobody::toString);
        Region before = region();
        addTo(free());
        RegionResponse[] old = new RegionResponse[1];
        RegionRequest late = change(PeerChangeKind.REMOVE, before.getPeers(1))
                .setContext(Context.newBuilder()
                        .setRegionId(before.getId())
                        .setEpoch(before.getEpoch())
                        .setPeerId(peer(leader).peerId()))
                .build();
        leader.node().run(() -> leader.store().region(late, response -> old[0] = response));
        await("it is answered", () -> old[0] != null);
        assertTrue(old[0].getError().hasEpochNotMatch(), old[0]::toString);
        assertNotNull(old[0].getError().getEpochNotMatch().getCurrentRegions(0));
    }
}
