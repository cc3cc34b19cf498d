package org.flotilladb.tools.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.flotilladb.proto.AllocateIdsRequest;
import org.flotilladb.proto.ChangeMembersRequest;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.GroupMessage;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerChange;
import org.flotilladb.proto.PeerChangeKind;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.RaftBatch;
import org.flotilladb.proto.RaftMessage;
import org.flotilladb.proto.RegionPeers;
import org.flotilladb.proto.SplitAtRequest;
import org.flotilladb.raft.MessageType;
import org.flotilladb.region.group.GroupMembership;
import org.flotilladb.region.placement.PlacementGroup;
import org.flotilladb.region.store.common.PeerView;
import org.flotilladb.tools.simulation.check.SimulationFailure;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Adds and removes members of the Placement Driver, step by step. */
class PlacementScenarioTest {
    private static final long MS = 1_000_000L;
    private static final long LIMIT_MS = 30_000;
    private static final int SEEDS = 10;
    /** Writes of the data disk before a power failure. Some of them do not belong to the state. */
    private static final int MOST_WRITES = 8;

    private SimWorld world;

    private void form(long seed, String bug) {
        SimulationSettings settings = SimulationSettings.of(seed)
                .withFaults(Set.of())
                .withMoving(true)
                .withDirected(true);
        world = new SimWorld(bug == null ? settings : settings.withBug(bug));
        world.form();
        await("the Placement Driver has three members", () -> memberCount() == 3 && leader() != null);
    }

    private void await(String what, BooleanSupplier condition) {
        assertTrue(
                world.runUntil(world.time().nowNs() + LIMIT_MS * MS, condition),
                () -> "no progress within " + LIMIT_MS + " ms, expected that " + what);
    }

    private static PeerView peer(SimServer server) {
        return server.peers().stream()
                .filter(peer -> peer.groupId() == PlacementGroup.GROUP_ID)
                .findFirst()
                .orElse(null);
    }

    private long memberCount() {
        return world.servers().stream().filter(server -> peer(server) != null).count();
    }

    private SimServer leader() {
        return world.servers().stream()
                .filter(server ->
                        server.up() && peer(server) != null && peer(server).serves())
                .findFirst()
                .orElse(null);
    }

    /** An initial member of the cluster that is no longer a member of the Placement Driver. */
    private SimServer former() {
        return world.servers().stream()
                .filter(server -> server.hasStore() && peer(server) == null)
                .findFirst()
                .orElse(null);
    }

    private PlacementResponse change(PeerChangeKind kind, Peer peer) {
        SimServer leader = leader();
        PlacementResponse[] response = new PlacementResponse[1];
        ChangeMembersRequest request = ChangeMembersRequest.newBuilder()
                .setConfVersion(leader.store().placementMembers().getEpoch().getConfVersion())
                .addChanges(PeerChange.newBuilder().setKind(kind).setPeer(peer))
                .build();
        leader.node()
                .run(() -> leader.store()
                        .place(
                                PlacementRequest.newBuilder()
                                        .setChangeMembers(request)
                                        .build(),
                                received -> response[0] = received));
        await("the change is answered", () -> response[0] != null);
        return response[0];
    }

    /** Adds a node to the Placement Driver while its data disk has a power failure at a write. */
    private void joinUnderCrash(long seed, int writes) {
        form(seed, null);
        SimServer server = former();
        if (server == null) {
            return;
        }
        server.data().crashAtWrite(writes, server.node());
        change(
                PeerChangeKind.ADD_LEARNER,
                Peer.newBuilder().setStoreId(server.storeId()).build());
        world.runUntil(world.time().nowNs() + 1500 * MS, () -> false);
        await("all are up", () -> world.servers().stream().allMatch(each -> each.up() || !each.hasStore()));
        server.data().crashAtWrite(-1, null);
        // The learner is not needed and is eventually removed, and all nodes agree on the members.
        await("all agree", () -> memberCount() == 3 && leader() != null && peer(server) == null);
    }

    @Test
    @Tag("heavy")
    void crashDuringSnapshotLeavesOldOrNewState() {
        for (int seed = 1; seed <= SEEDS; seed++) {
            for (int writes = 0; writes < MOST_WRITES; writes++) {
                joinUnderCrash(seed, writes);
            }
        }
    }

    private void lateHeartbeat(SimServer to, long toPeer, SimServer from) {
        GroupMessage late = GroupMessage.newBuilder()
                .setGroupId(PlacementGroup.GROUP_ID)
                .setFromStore(from.storeId())
                .setToStore(to.storeId())
                .setMessage(RaftMessage.newBuilder()
                        .setType(MessageType.HEARTBEAT.code())
                        .setFrom(peer(from).peerId())
                        .setTo(toPeer)
                        .setTerm(peer(from).term()))
                .build();
        to.node()
                .run(() -> to.store()
                        .onMessage(Envelope.newBuilder()
                                .setRaft(RaftBatch.newBuilder().addMessages(late))
                                .build()));
    }

    private SimServer withRemovedPeer(String bug) {
        for (int seed = 1; ; seed++) {
            form(seed, bug);
            if (former() != null) {
                return former();
            }
        }
    }

    @Test
    void lateMessageDoesNotRecreateRemovedPeer() {
        SimServer server = withRemovedPeer(null);
        lateHeartbeat(server, server.id(), leader());
        world.runUntil(world.time().nowNs() + 1000 * MS, () -> false);
        assertNull(peer(server));
        // A newer peer is accepted.
        lateHeartbeat(server, 5_000_000, leader());
        await("there is a new peer", () -> peer(server) != null);
        assertEquals(5_000_000, peer(server).peerId());
    }

    @Test
    void seededBugWithoutTombstonesIsDetected() {
        SimServer server = withRemovedPeer("placement-tombstone-forgotten");
        assertThrows(SimulationFailure.class, () -> {
            lateHeartbeat(server, server.id(), leader());
            world.runUntil(world.time().nowNs() + 1000 * MS, () -> false);
        });
    }

    @Test
    void leaderIsRemovedOnlyAfterTransfer() {
        form(1, null);
        Peer own = RegionPeers.onStore(leader().store().placementMembers(), leader().storeId());
        PlacementResponse response = change(PeerChangeKind.REMOVE, own);
        assertTrue(response.getError().getRefused(), response::toString);
        assertTrue(response.getError().getMessage().contains("transfer leadership first"), response::toString);
    }

    /** Sends a request to one node. Returns the immediate response, or null if there is none yet. */
    private static PlacementResponse ask(SimServer server, PlacementRequest.Builder request) {
        PlacementResponse[] response = new PlacementResponse[1];
        server.store().place(request.build(), received -> response[0] = received);
        return response[0];
    }

    private static PlacementRequest.Builder oneId() {
        return PlacementRequest.newBuilder()
                .setAllocateIds(AllocateIdsRequest.newBuilder().setCount(1));
    }

    /** The leader next to a node that still believes to be the leader, or null. */
    private SimServer successor(SimServer old) {
        return world.servers().stream()
                .filter(server ->
                        server != old && peer(server) != null && peer(server).leads())
                .findFirst()
                .orElse(null);
    }

    @Test
    void pausedOldLeaderAllocatesNoIds() {
        int seed = 1;
        do {
            form(seed++, null);
        } while (!world.storeSettings(1, world.addresses()).callerRuns());
        SimServer old = leader();
        // The old leader has reserved IDs for its own decisions.
        PlacementRequest.Builder split = PlacementRequest.newBuilder()
                .setSplitAt(SplitAtRequest.newBuilder().setKey(ByteString.copyFromUtf8("zz")));
        await("there are ids for a split", () -> {
            PlacementResponse response = ask(old, split);
            return response != null && !response.getError().getNotReady();
        });
        long before = ask(old, oneId()).getAllocateIds().getFirst();
        assertTrue(before > 0);
        old.node().pause(5000 * MS);
        await("another one leads", () -> successor(old) != null);
        SimServer now = successor(old);
        long[] given = new long[1];
        await("it gives an id", () -> {
            now.store()
                    .place(
                            oneId().build(),
                            response -> given[0] = response.getAllocateIds().getFirst());
            return given[0] != 0;
        });
        assertTrue(given[0] > before, given[0] + " came after " + before);
        // The first request to the old leader arrives before any message from the others.
        PlacementResponse late = ask(old, oneId());
        assertTrue(late == null || late.hasError(), () -> "after " + given[0] + " came " + late);
    }

    @Test
    void lateInitialMemberJoinsAsStoreAfterPeerReplacement() {
        world = new SimWorld(
                SimulationSettings.of(1).withFaults(Set.of()).withMoving(true).withDirected(true));
        SimServer late = world.servers().get(2);
        world.form(late);
        await("the Placement Driver is led", () -> leader() != null);
        Peer meant = GroupMembership.peer(leader().store().placementMembers(), late.id());
        for (int i = 0; i < 20 && members().contains(meant); i++) {
            change(PeerChangeKind.REMOVE, meant);
            world.runUntil(world.time().nowNs() + 200 * MS, () -> false);
        }
        assertFalse(members().contains(meant));
        late.start(world.failPoints());
        await("it knows which Store it is", () -> late.storeId() == meant.getStoreId());
        await(
                "the peer that was replaced is gone",
                () -> peer(late) == null || peer(late).peerId() > meant.getId());
    }

    private List<Peer> members() {
        await("the Placement Driver is led", () -> leader() != null);
        return leader().store().placementMembers().getPeersList();
    }

    /** Simulates a node whose directory was emptied: it has forgotten its votes and its Store identity. */
    @Test
    void peersIgnoreInitialMemberWithLostIdentity() {
        form(1, null);
        List<SimServer> keepers =
                world.servers().stream().filter(server -> peer(server) != null).toList();
        await(
                "all know that all are registered",
                () -> keepers.stream()
                        .allMatch(one ->
                                keepers.stream().allMatch(other -> one.store().isRegistered(other.storeId()))));
        long term = peer(leader()).term();
        for (SimServer to : keepers) {
            SimServer from = keepers.get(to == keepers.get(0) ? 1 : 0);
            GroupMessage forgetful = GroupMessage.newBuilder()
                    .setGroupId(PlacementGroup.GROUP_ID)
                    .setMessage(RaftMessage.newBuilder()
                            .setType(MessageType.HEARTBEAT.code())
                            .setFrom(peer(from).peerId())
                            .setTo(peer(to).peerId())
                            .setTerm(term + 1))
                    .build();
            to.node()
                    .run(() -> to.store()
                            .onMessage(Envelope.newBuilder()
                                    .setRaft(RaftBatch.newBuilder().addMessages(forgetful))
                                    .build()));
        }
        world.runUntil(world.time().nowNs() + 1000 * MS, () -> false);
        keepers.forEach(server -> assertEquals(term, peer(server).term()));
    }
}
