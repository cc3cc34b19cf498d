package org.flotilladb.tools.simulation;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.flotilladb.proto.ChangePeersRequest;
import org.flotilladb.proto.Context;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerChange;
import org.flotilladb.proto.PeerChangeKind;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.runtime.LocalReads.Read;
import org.flotilladb.region.store.common.PeerView;
import org.flotilladb.tools.simulation.check.WorkloadKeys;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Groups that hibernate, and events that wake them, on simulated nodes. */
@Tag("simulation")
class HibernationScenarioTest {
    private static final long MS = 1_000_000L;
    private static final long LIMIT_MS = 30_000;
    private static final byte[] KEY = WorkloadKeys.bytes(WorkloadKeys.junk(0));

    /** Rules that would also wake a group. The scenarios switch them off. */
    private static final String NOT_CHECKED = "rest-unchecked";

    private static final String STORE_UNNOTICED = "silent-store-unnoticed";
    private static final List<String> NOTHING_ELSE = List.of(NOT_CHECKED, STORE_UNNOTICED);

    private SimWorld world;

    /** Forms a cluster with one of the first seeds in which groups hibernate, and waits until all groups do. */
    private void formHibernated(List<String> bugs) {
        for (long seed = 1; world == null || !world.groupSettings().rest().on(); seed++) {
            SimulationSettings settings =
                    SimulationSettings.of(seed).withFaults(Set.of()).withMoving(false);
            for (String bug : bugs) {
                settings = settings.withBug(bug);
            }
            world = new SimWorld(settings);
        }
        world.form();
        commit("0");
        awaitHibernation();
    }

    private void awaitHibernation() {
        await("all groups hibernate", () -> groups().allMatch(PeerView::rests));
    }

    private Stream<PeerView> groups() {
        return world.servers().stream()
                .filter(SimServer::up)
                .flatMap(server -> server.peers().stream())
                .filter(peer -> peer.region() != null);
    }

    private void await(String what, BooleanSupplier condition) {
        assertTrue(
                world.runUntil(world.time().nowNs() + LIMIT_MS * MS, condition),
                () -> "no progress within " + LIMIT_MS + " ms, expected that " + what);
    }

    private void pass(long ms) {
        world.runUntil(world.time().nowNs() + ms * MS, () -> false);
    }

    private TransactionClient client() {
        return world.clients().get(0).client();
    }

    private CompletableFuture<Void> put(String value) {
        Transaction transaction = client().begin(false);
        transaction.put(KEY, WorkloadKeys.bytes(value));
        return transaction.commit();
    }

    /** Repeats the write after a failure, because an operation may have less time than an election takes. */
    private void commit(String value) {
        assertTrue(isCommitted(value), "nothing can be written");
    }

    private boolean isCommitted(String value) {
        long limitNs = world.time().nowNs() + LIMIT_MS * MS;
        while (world.time().nowNs() < limitNs) {
            CompletableFuture<Void> written = put(value);
            world.runUntil(limitNs, written::isDone);
            if (written.isDone() && !written.isCompletedExceptionally()) {
                return true;
            }
        }
        return false;
    }

    private String read() {
        var value = client().begin(false).get(KEY);
        world.await("it is read", LIMIT_MS, value);
        return WorkloadKeys.text(value.join());
    }

    private Region region() {
        return world.invariants().records().newest().stream()
                .filter(region -> region.getStart().isEmpty())
                .findFirst()
                .orElseThrow();
    }

    private PeerView peer(SimServer server) {
        long id = region().getId();
        return server.peers().stream()
                .filter(peer -> peer.groupId() == id)
                .findFirst()
                .orElse(null);
    }

    /** The running server whose peer is the leader of the first Region in the newest term. */
    private SimServer leader() {
        SimServer leader = null;
        for (SimServer server : world.servers()) {
            boolean leads = server.up() && peer(server) != null && peer(server).leads();
            if (leads && (leader == null || peer(leader).term() < peer(server).term())) {
                leader = server;
            }
        }
        return leader;
    }

    private List<SimServer> followers() {
        SimServer leader = leader();
        return world.servers().stream().filter(server -> server != leader).toList();
    }

    private void cutOff(SimServer server) {
        for (SimServer other : world.servers()) {
            world.network().cut(server.address(), other.address());
            world.network().cut(other.address(), server.address());
        }
    }

    @Test
    void hibernatedGroupKeepsItsLeader() {
        formHibernated(List.of());
        List<PeerView> before = groups().toList();
        pass(60_000);
        assertEquals(before, groups().toList());
        assertEquals("0", read());
        commit("1");
        assertEquals("1", read());
        awaitHibernation();
    }

    @Test
    void firstRequestWakesGroupWithoutElection() {
        formHibernated(List.of());
        long term = peer(leader()).term();
        long beganNs = world.time().nowNs();
        commit("1");
        long tookMs = (world.time().nowNs() - beganNs) / MS;
        assertEquals(term, peer(leader()).term());
        // The virtual time corresponds to the number of sequential messages.
        assertTrue(tookMs < 100, "it took " + tookMs + " ms");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void hibernatedLeaderThatNoRequestWakesServesNoOutdatedRow(boolean leaseEnds) {
        formHibernated(leaseEnds ? List.of(NOT_CHECKED) : List.of(NOT_CHECKED, "resting-lease-kept"));
        SimServer old = leader();
        cutOff(old);
        world.network().cut("client1", old.address());
        commit("1");
        assertTrue(peer(old).rests());
        assertArrayEquals(
                leaseEnds ? null : WorkloadKeys.bytes("0"),
                old.store().get(KEY, Long.MAX_VALUE / 2).value());
    }

    @Test
    void hibernatedLeaderHasNoLease() {
        formHibernated(List.of(NOT_CHECKED));
        // The lease of its last heartbeat.
        pass(1000);
        SimServer old = leader();
        long ts = Long.MAX_VALUE / 2;
        assertSame(Read.NOT_SERVED, old.store().get(KEY, ts));
        cutOff(old);
        commit("1");
        assertNotEquals(old, leader());
        assertSame(Read.NOT_SERVED, old.store().get(KEY, ts));
        RegionResponse[] response = new RegionResponse[1];
        ask(old, RegionRequest.newBuilder(), response);
        pass(3000);
        assertTrue(response[0].hasError(), response[0]::toString);
    }

    private void ask(SimServer server, RegionRequest.Builder request, RegionResponse[] response) {
        request.setContext(Context.newBuilder()
                .setRegionId(region().getId())
                .setEpoch(region().getEpoch())
                .setPeerId(peer(server).peerId()));
        server.node().run(() -> server.store().region(request.build(), received -> response[0] = received));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void requestElectsNewLeaderOfHibernatedGroup(boolean woken) {
        formHibernated(woken ? NOTHING_ELSE : List.of(NOT_CHECKED, STORE_UNNOTICED, "resting-follower-not-woken"));
        leader().crash();
        pass(20_000);
        assertNull(leader(), "the group has not detected the loss");
        assertEquals(woken, isCommitted("1"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void unresponsiveStoreWakesItsHibernatedGroups(boolean noticed) {
        formHibernated(noticed ? List.of(NOT_CHECKED) : List.of(NOT_CHECKED, STORE_UNNOTICED));
        leader().crash();
        pass(8000);
        assertEquals(noticed, leader() != null);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void uncheckedHibernatedFollowerStartsElection(boolean checked) {
        formHibernated(checked ? List.of(STORE_UNNOTICED) : NOTHING_ELSE);
        leader().crash();
        pass(20_000);
        assertEquals(checked, leader() != null);
    }

    @Test
    void requestAtFollowerReplacesDisconnectedLeader() {
        formHibernated(List.of(NOT_CHECKED));
        SimServer old = leader();
        followers().forEach(other -> world.network().cut(other.address(), old.address()));
        world.network().cut("client1", old.address());
        commit("1");
        assertNotEquals(old, leader());
    }

    @Test
    void groupsHaveLeadersAfterFastStoreRestart() {
        formHibernated(List.of());
        SimServer old = leader();
        old.crash();
        old.restartLater(50 * MS);
        pass(5000);
        assertNotNull(leader());
        commit("1");
        awaitHibernation();
    }

    @Test
    void hibernatedGroupUpdatesRestartedStore() {
        formHibernated(List.of());
        SimServer down = followers().get(0);
        down.crash();
        commit("1");
        awaitHibernation();
        assertTrue(leader() != null && peer(leader()).rests());
        down.restartLater(0);
        await(
                "it has everything",
                () -> down.up()
                        && peer(down) != null
                        && peer(down).appliedIndex() == peer(leader()).appliedIndex());
        awaitHibernation();
    }

    @Test
    void hibernatedGroupUpdatesReconnectedStore() {
        formHibernated(List.of());
        SimServer away = followers().get(0);
        cutOff(away);
        commit("1");
        await(
                "the others hibernate",
                () -> world.servers().stream()
                        .allMatch(server -> server == away || peer(server).rests()));
        world.network().healCuts();
        await(
                "it has everything",
                () -> peer(away).appliedIndex() == peer(leader()).appliedIndex());
        awaitHibernation();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void peerRemovedDuringHibernationDeletesItself(boolean checked) {
        formHibernated(checked ? List.of() : List.of(NOT_CHECKED));
        SimServer leader = leader();
        SimServer removed = followers().get(0);
        Peer member = region().getPeersList().stream()
                .filter(each -> each.getStoreId() == removed.storeId())
                .findFirst()
                .orElseThrow();
        world.network().cut(leader.address(), removed.address());
        RegionResponse[] response = new RegionResponse[1];
        do {
            // The first request is rejected: messages from before the hibernation do not count.
            response[0] = null;
            pass(50);
            ask(
                    leader,
                    RegionRequest.newBuilder()
                            .setChangePeers(ChangePeersRequest.newBuilder()
                                    .addChanges(PeerChange.newBuilder()
                                            .setKind(PeerChangeKind.REMOVE)
                                            .setPeer(member))),
                    response);
            await("it is answered", () -> response[0] != null);
        } while (response[0].getError().hasBusy());
        assertFalse(response[0].hasError(), response[0]::toString);
        assertEquals(2, region().getPeersCount());
        world.network().healCuts();
        assertTrue(peer(removed).rests(), "it has missed that");
        pass(20_000);
        assertEquals(checked, peer(removed) == null);
    }
}
