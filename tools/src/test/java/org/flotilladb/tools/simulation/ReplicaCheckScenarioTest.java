package org.flotilladb.tools.simulation;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.flotilladb.proto.ChangePeersRequest;
import org.flotilladb.proto.CheckRegionRequest;
import org.flotilladb.proto.CheckRegionResponse;
import org.flotilladb.proto.CheckVerdict;
import org.flotilladb.proto.Context;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerChange;
import org.flotilladb.proto.PeerChangeKind;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.region.client.ConsistencyCheckClient;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.store.common.PeerView;
import org.flotilladb.region.store.mvcc.MvccCommands;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.flotilladb.tools.simulation.check.SimulationFailure;
import org.flotilladb.tools.simulation.check.WorkloadKeys;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Replicas with wrong or unreadable rows, step by step, on simulated nodes. */
class ReplicaCheckScenarioTest {
    private static final long MS = 1_000_000L;
    private static final long LIMIT_MS = 30_000;
    private static final byte[] KEY = WorkloadKeys.bytes(WorkloadKeys.junk(0));
    private static final long NEW_PEER = 5000;

    private SimWorld world;

    private void form(String bug) {
        SimulationSettings settings =
                SimulationSettings.of(1).withFaults(Set.of()).withMoving(true).withDirected(false);
        world = new SimWorld(bug == null ? settings : settings.withBug(bug));
        world.form();
        put("1");
        await("all replicas have it", () -> members().stream().allMatch(this::hasApplied));
    }

    private void await(String what, BooleanSupplier condition) {
        assertTrue(
                world.runUntil(world.time().nowNs() + LIMIT_MS * MS, condition),
                () -> "no progress within " + LIMIT_MS + " ms, expected that " + what);
    }

    private void pass(long ms) {
        world.runUntil(world.time().nowNs() + ms * MS, () -> false);
    }

    /** The first Region, which contains the key. */
    private Region region() {
        return world.invariants().records().newest().stream()
                .filter(region -> region.getStart().isEmpty())
                .findFirst()
                .orElseThrow();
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

    private List<SimServer> members() {
        return world.servers().stream().filter(server -> member(server) != null).toList();
    }

    private SimServer findLeader() {
        return world.servers().stream()
                .filter(server -> peer(server) != null && peer(server).serves())
                .findFirst()
                .orElse(null);
    }

    private SimServer leader() {
        await("the Region is led", () -> findLeader() != null);
        return findLeader();
    }

    private List<SimServer> followers() {
        SimServer leader = leader();
        return members().stream().filter(server -> server != leader).toList();
    }

    private boolean hasApplied(SimServer server) {
        return peer(server) != null
                && peer(server).appliedIndex() == peer(leader()).appliedIndex();
    }

    private boolean isQuarantined(SimServer server) {
        return server.up() && server.store().corruptRegions().stream().anyMatch(out -> out.getId() == region().getId());
    }

    private CompletableFuture<?> beginToPut(String value) {
        Transaction transaction = world.clients().get(0).client().begin(false);
        transaction.put(KEY, WorkloadKeys.bytes(value));
        return transaction.commit();
    }

    private void put(String value) {
        world.await("it is written", LIMIT_MS, beginToPut(value));
    }

    private String read() {
        byte[] end = Arrays.copyOf(KEY, KEY.length + 1);
        var page = world.clients().get(1).client().begin(false).scan(KEY, end, false, 1, 1000);
        world.await("it is read", LIMIT_MS, page);
        return WorkloadKeys.text(page.join().rows().get(0).value());
    }

    private Pair newest(SimServer server) {
        return MvccCommands.newest(server.data().written(), KEY);
    }

    /** Changes the value on this node's disk without a checksum error. */
    private void corruptRow(SimServer server) {
        world.damage().corrupted(server.id(), region().getId());
        Pair row = newest(server);
        byte[] wrong = row.value().clone();
        wrong[wrong.length - 1] ^= 4;
        KvBatch batch = server.data().batch();
        batch.put(Family.WRITE, row.key(), wrong);
        server.data().write(batch);
        evictRow(server);
    }

    /** Damages the value on this node's disk, so that reads fail. */
    private void damageRow(SimServer server) {
        server.data().damaged().add(Family.WRITE, newest(server).key());
        evictRow(server);
    }

    /** The removal of an empty range drops the block of the row, so that the next read needs the disk. */
    private static void evictRow(SimServer server) {
        KvBatch batch = server.store().data().batch();
        batch.deleteRange(Family.WRITE, MvccKeys.prefix(KEY), MvccKeys.prefix(KEY));
        server.store().data().write(batch);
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

    private CheckRegionResponse check() {
        RegionResponse response =
                ask(RegionRequest.newBuilder().setCheckRegion(CheckRegionRequest.getDefaultInstance()));
        assertFalse(response.hasError(), response::toString);
        return response.getCheckRegion();
    }

    private RegionResponse change(PeerChangeKind kind, Peer peer) {
        RegionResponse response = null;
        for (int i = 0; i < 100 && (response == null || response.getError().hasBusy()); i++) {
            pass(response == null ? 0 : 100);
            response = ask(RegionRequest.newBuilder()
                    .setChangePeers(ChangePeersRequest.newBuilder()
                            .addChanges(PeerChange.newBuilder().setKind(kind).setPeer(peer))));
        }
        return response;
    }

    private void changed(PeerChangeKind kind, Peer peer) {
        RegionResponse response = change(kind, peer);
        assertFalse(response.hasError(), response::toString);
    }

    /** Starts to add a learner on a Store without a peer of the Region. */
    private SimServer addLearner() {
        SimServer learner = world.servers().stream()
                .filter(server -> member(server) == null)
                .findFirst()
                .orElseThrow();
        changed(
                PeerChangeKind.ADD_LEARNER,
                Peer.newBuilder().setId(NEW_PEER).setStoreId(learner.storeId()).build());
        return learner;
    }

    private boolean leaderKnows(SimServer out) {
        SimServer leader = findLeader();
        return leader != null
                && peer(leader).corruptPeers().contains(member(out).getId());
    }

    /** Replaces the peer with a new one on the same Store, and checks that all replicas are equal. */
    private void rebuild(SimServer server) {
        rebuildRows(server);
        await("all have applied the same", () -> members().stream().allMatch(this::hasApplied));
        world.servers().forEach(SimServer::compare);
        isEqual();
    }

    private void rebuildRows(SimServer server) {
        await("the leader knows", () -> leaderKnows(server));
        changed(PeerChangeKind.REMOVE, member(server));
        await("its rows are gone", () -> !isQuarantined(server) && newest(server) == null);
        changed(
                PeerChangeKind.ADD_LEARNER,
                Peer.newBuilder().setId(NEW_PEER).setStoreId(server.storeId()).build());
        await("the new peer has the rows", () -> hasApplied(server) && newest(server) != null);
        changed(PeerChangeKind.PROMOTE, member(server));
    }

    /** A check that began before a peer was added does not include it. */
    private void isEqual() {
        CheckRegionResponse checked = check();
        for (int i = 0; i < 3 && checked.getVerdict() == CheckVerdict.CHECK_INCOMPLETE; i++) {
            checked = check();
        }
        assertEquals(CheckVerdict.CHECK_EQUAL, checked.getVerdict(), checked::toString);
    }

    @Test
    void equalReplicasAreNotQuarantined() {
        form(null);
        CheckRegionResponse equal = check();
        assertEquals(CheckVerdict.CHECK_EQUAL, equal.getVerdict(), equal::toString);
        assertEquals(3, equal.getChecksumsCount());
        pass(5000);
        world.servers().forEach(server -> assertEquals(List.of(), server.store().corruptRegions()));
    }

    @Test
    void clientRequestsCheckByRegionId() {
        form(null);
        ConsistencyCheckClient checks =
                new ConsistencyCheckClient(world.clients().get(0).client(), 10_000);
        var equal = checks.check(region().getId());
        world.await("the Region is checked", LIMIT_MS, equal);
        assertEquals(CheckVerdict.CHECK_EQUAL, equal.join().getVerdict());
        var none = checks.check(4711);
        await("there is an answer", none::isDone);
        assertTrue(none.handle((found, failure) -> failure.toString()).join().contains("There is no Region 4711"));
    }

    @Test
    void periodicCheckFindsWrongFollowerAndRebuildsIt() {
        form(null);
        SimServer wrong = followers().get(0);
        corruptRow(wrong);
        await("it is quarantined", () -> isQuarantined(wrong));
        assertEquals("1", read());
        put("2");
        rebuild(wrong);
        assertEquals("2", read());
    }

    @Test
    void wrongLeaderTransfersLeadershipAndStopsServing() {
        form(null);
        SimServer wrong = leader();
        corruptRow(wrong);
        await("it is quarantined", () -> isQuarantined(wrong));
        assertEquals("1", read());
        assertNotEquals(wrong, leader());
        rebuild(wrong);
    }

    @Test
    void leaderWithDamagedRowTransfersLeadership() {
        form(null);
        SimServer unlucky = leader();
        damageRow(unlucky);
        assertEquals("1", read());
        assertNotEquals(unlucky, leader());
        await("it is quarantined", () -> isQuarantined(unlucky));
        rebuild(unlucky);
    }

    @Test
    void leaderReportsDamagedRowBesideTheWrittenOne() {
        form(null);
        SimServer unlucky = leader();
        damageRow(unlucky);
        Transaction transaction = world.clients().get(0).client().begin(false);
        byte[] neighbor = KEY.clone();
        neighbor[KEY.length - 1] ^= 1;
        transaction.put(neighbor, WorkloadKeys.bytes("2"));
        world.await("it is written", LIMIT_MS, transaction.commit());
        assertTrue(unlucky.store().hasDamage());
    }

    @Test
    void secondDamagedReplicaStaysUntilFirstIsReplaced() {
        form(null);
        SimServer first = followers().get(0);
        damageRow(first);
        await("the first is quarantined", () -> isQuarantined(first));
        await("the leader knows", () -> leaderKnows(first));
        SimServer second = leader();
        damageRow(second);
        assertEquals("1", read());
        SimServer third = leader();
        assertNotEquals(second, third);
        pass(5000);
        assertFalse(isQuarantined(second), "with the second the third would have no majority");
        put("2");
        assertEquals("2", read());
        rebuildRows(first);
        await("the second is finally quarantined", () -> isQuarantined(second));
        assertEquals("2", read());
        assertEquals(0, count("Store stopped by a damaged row"));
    }

    @Test
    void checkFindsFollowerWithDamagedRow() {
        form(null);
        SimServer unlucky = followers().get(0);
        damageRow(unlucky);
        await("it is quarantined", () -> isQuarantined(unlucky));
        rebuild(unlucky);
    }

    @Test
    void leaderWithDamagedRowSendsNoSnapshot() {
        form(null);
        SimServer unlucky = leader();
        SimServer right = followers().get(0);
        damageRow(unlucky);
        SimServer learner = addLearner();
        await("the leader is quarantined", () -> isQuarantined(unlucky));
        await("the learner has the rows", () -> hasApplied(learner) && newest(learner) != null);
        assertArrayEquals(newest(right).value(), newest(learner).value());
        assertEquals("1", read());
    }

    @Test
    void checkFindsWrongLearner() {
        form(null);
        SimServer learner = addLearner();
        await("the learner has the rows", () -> hasApplied(learner));
        corruptRow(learner);
        await("it is quarantined", () -> isQuarantined(learner));
        await("the leader knows", () -> leaderKnows(learner));
        changed(PeerChangeKind.REMOVE, member(learner));
        await("its rows are gone", () -> !isQuarantined(learner) && newest(learner) == null);
        world.servers().forEach(SimServer::compare);
    }

    @Test
    void twoDifferentReplicasAreBothKept() {
        form(null);
        changed(PeerChangeKind.REMOVE, member(followers().get(0)));
        await("two are left", () -> members().size() == 2);
        corruptRow(followers().get(0));
        // The first request may join a check that began earlier.
        check();
        CheckRegionResponse differ = check();
        assertEquals(CheckVerdict.CHECK_UNDECIDED, differ.getVerdict(), differ::toString);
        assertTrue(differ.getMessage().contains("no majority of them is equal"), differ.getMessage());
        pass(3000);
        members().forEach(server -> assertFalse(isQuarantined(server)));
        put("2");
    }

    @Test
    void checkReportsUnresponsivePeers() {
        form(null);
        SimServer down = followers().get(0);
        down.crash();
        CheckRegionResponse incomplete = check();
        assertEquals(CheckVerdict.CHECK_INCOMPLETE, incomplete.getVerdict(), incomplete::toString);
        assertEquals(List.of(member(down).getId()), incomplete.getSilentPeersList());
        assertEquals(2, incomplete.getChecksumsCount());
    }

    @Test
    void checkFindsReplicaWithWrongApply() {
        form(null);
        SimServer wrong = followers().get(0);
        wrong.crash();
        world.invariants().records().newest().forEach(region -> world.damage().corrupted(wrong.id(), region.getId()));
        wrong.start(FailPoints.of("write-lost-at-apply"::equals));
        await("it is up", () -> peer(wrong) != null);
        put("2");
        await("it is quarantined", () -> isQuarantined(wrong));
        assertEquals("2", read());
    }

    /** Whether a write is committed if the only other voter that could acknowledge it was quarantined and restarted. */
    private boolean isAcknowledgedByAPeerThatIsOut(String bug) {
        form(bug);
        SimServer out = followers().get(0);
        SimServer other = followers().get(1);
        corruptRow(out);
        check();
        pass(3000);
        out.crash();
        out.start(world.failPoints());
        await("it is up again", () -> out.store().storeId() != 0);
        other.crash();
        var write = beginToPut("2");
        world.runUntil(world.time().nowNs() + 3000 * MS, write::isDone);
        boolean acknowledged = write.isDone() && !write.isCompletedExceptionally();
        world.restart(other, 0);
        await("the other one is up again, and the write has ended", () -> other.up() && write.isDone());
        put("3");
        return acknowledged;
    }

    @Test
    void quarantinedPeerAcknowledgesNothingAfterRestart() {
        assertFalse(isAcknowledgedByAPeerThatIsOut(null));
        assertEquals("3", read());
    }

    @ParameterizedTest
    @ValueSource(strings = {"corrupt-peer-goes-on", "corrupt-peer-not-noted"})
    void seededBugInQuarantineIsDetected(String bug) {
        boolean noticed;
        try {
            noticed = isAcknowledgedByAPeerThatIsOut(bug);
        } catch (SimulationFailure e) {
            noticed = e.getMessage().contains("still uses its replica");
        }
        assertTrue(noticed);
    }

    private void endFaultAndRestart(List<SimServer> servers) {
        for (SimServer server : servers) {
            server.repairRows();
            server.crash();
            server.start(world.failPoints());
        }
        await("all are caught up", () -> members().stream().allMatch(this::hasApplied));
        assertEquals("1", read());
    }

    @Test
    void replicasWithTheSameReadFaultLoseNothing() {
        form(null);
        List<SimServer> all = members();
        world.damage().isCommon(true);
        all.forEach(this::damageRow);
        pass(60_000);
        all.forEach(server -> assertNotNull(newest(server)));
        assertTrue(all.stream().anyMatch(this::isQuarantined));
        endFaultAndRestart(all);
        isEqual();
    }

    @Test
    void quarantinedReplicaStaysWhileNoOtherIsSound() {
        form(null);
        SimServer out = followers().get(0);
        damageRow(out);
        await("the leader knows", () -> isQuarantined(out) && leaderKnows(out));
        world.damage().isCommon(true);
        members().forEach(this::damageRow);
        for (int attempt = 0; attempt < 20; attempt++) {
            assertTrue(change(PeerChangeKind.REMOVE, member(out)).hasError());
        }
        assertNotNull(newest(out));
        endFaultAndRestart(members());
    }

    @Test
    void soundReplicaIsNotRemovedInFavorOfUnreadableOne() {
        form(null);
        removeFollowers(2);
        SimServer sound = followers().get(0);
        damageRow(leader());
        assertTrue(change(PeerChangeKind.REMOVE, member(sound)).hasError());
        assertEquals("1", read());
    }

    @Test
    void leaderForgetsQuarantineThatRestartHasEnded() {
        form(null);
        SimServer out = followers().get(0);
        damageRow(out);
        await("the leader knows", () -> isQuarantined(out) && leaderKnows(out));
        endFaultAndRestart(List.of(out));
        await("the leader has forgotten it", () -> findLeader() != null && !leaderKnows(out));
        isEqual();
    }

    @Test
    void membershipChangeThatNeedsQuarantinedPeerIsRejected() {
        form(null);
        SimServer out = followers().get(0);
        SimServer other = followers().get(1);
        damageRow(out);
        await("the leader knows", () -> isQuarantined(out) && leaderKnows(out));
        RegionResponse refused = change(PeerChangeKind.REMOVE, member(other));
        assertTrue(refused.getError().hasChangeRefused(), refused::toString);
        assertTrue(refused.getError().getMessage().contains("are corrupt and do not vote"), refused::toString);
        rebuild(out);
    }

    /** Removes members until this number is left. */
    private void removeFollowers(int left) {
        followers().stream().limit(3 - left).forEach(each -> changed(PeerChangeKind.REMOVE, member(each)));
        await("the others are removed", () -> members().size() == left);
    }

    private long count(String what) {
        return world.faultCounts().getOrDefault(what, 0L);
    }

    @Test
    void storeStopsIfOnlyReplicaHasDamagedRow() {
        form(null);
        removeFollowers(1);
        damageRow(leader());
        assertEquals("1", read());
        assertEquals(1, count("Store stopped by a damaged row"));
    }

    @Test
    void unreadDamagedRowDoesNotStopStore() {
        form(null);
        removeFollowers(1);
        SimServer only = leader();
        damageRow(only);
        // A new leader determines the size of its Region.
        only.crash();
        world.restart(only, 0);
        await("the Store reads the row itself", () -> count("damaged row found") > 0);
        pass(10_000);
        assertEquals(0, count("Store stopped by a damaged row"));
        assertTrue(count("damaged row found") < 5, "it is looked for again and again");
        assertEquals("1", read());
        assertEquals(1, count("Store stopped by a damaged row"), "a client received no error");
    }

    @Test
    void damagedReplicaOfTwoIsReplacedAfterThirdIsAdded() {
        form(null);
        removeFollowers(2);
        SimServer unlucky = leader();
        damageRow(unlucky);
        assertEquals("1", read());
        assertNotEquals(unlucky, leader());
        put("2");
        assertEquals("2", read());
        pass(5000);
        assertFalse(isQuarantined(unlucky), "without it the other has no majority");
        SimServer third = addLearner();
        await("the learner has the rows", () -> hasApplied(third));
        changed(PeerChangeKind.PROMOTE, member(third));
        await("it is quarantined", () -> isQuarantined(unlucky));
        assertEquals("2", read());
        assertEquals(0, count("Store stopped by a damaged row"));
    }

    @Test
    void splitDuringCheckCancelsIt() {
        form(null);
        SimServer leader = leader();
        RegionResponse[] response = new RegionResponse[1];
        RegionRequest request = RegionRequest.newBuilder()
                .setContext(Context.newBuilder()
                        .setRegionId(region().getId())
                        .setEpoch(region().getEpoch())
                        .setPeerId(peer(leader).peerId()))
                .setCheckRegion(CheckRegionRequest.getDefaultInstance())
                .build();
        byte[] middle = Arrays.copyOf(KEY, KEY.length - 1);
        var split = world.clients().get(0).client().split(middle);
        leader.node().run(() -> leader.store().region(request, received -> response[0] = received));
        world.await("the Region is split", LIMIT_MS, split);
        await("the check is answered", () -> response[0] != null);
        CheckVerdict verdict = response[0].getCheckRegion().getVerdict();
        assertTrue(
                response[0].hasError() || verdict == CheckVerdict.CHECK_VOID || verdict == CheckVerdict.CHECK_EQUAL,
                response[0]::toString);
        pass(3000);
        world.servers().forEach(server -> assertEquals(List.of(), server.store().corruptRegions()));
    }
}
