package org.flotilladb.tools.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.flotilladb.base.FailureKind;
import org.flotilladb.proto.Context;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.TransferLeaderRequest;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.placement.PlacementGroup;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.region.store.common.PeerView;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.tools.simulation.check.WorkloadKeys;
import org.flotilladb.tools.simulation.workload.DeadlockOracle;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Transactions that wait for each other's locks, on three simulated nodes with leaders on several of them. */
class LocksScenarioTest {
    private static final long MS = 1_000_000L;
    private static final long LIMIT_MS = 30_000;
    private static final long WAIT_MS = 5000;
    /** Clearly below the default lock timeout. */
    private static final long SOON_MS = 1000;

    private static final byte[] LEFT = WorkloadKeys.bytes(WorkloadKeys.branch(0) + "k");
    private static final byte[] RIGHT = WorkloadKeys.bytes(WorkloadKeys.branch(WorkloadKeys.BRANCHES - 1) + "k");

    private final SimWorld world = new SimWorld(
            SimulationSettings.of(1).withFaults(Set.of()).withMoving(false).withDirected(false));
    private TransactionClient one;
    private TransactionClient two;

    @BeforeEach
    void form() {
        world.form();
        one = world.clients().get(0).client();
        two = world.clients().get(1).client();
        lead(LEFT, world.servers().get(0));
        lead(RIGHT, world.servers().get(1));
    }

    // ---- helpers ---------------------------------------------------------------------------------------------------

    private void await(String what, BooleanSupplier condition) {
        assertTrue(
                world.runUntil(world.time().nowNs() + LIMIT_MS * MS, condition),
                () -> "no progress within " + LIMIT_MS + " ms, expected that " + what);
    }

    private void pass(long ms) {
        world.runUntil(world.time().nowNs() + ms * MS, () -> false);
    }

    private static PeerView leader(SimServer server, byte[] key) {
        for (PeerView peer : server.up() ? server.peers() : List.<PeerView>of()) {
            if (peer.region() != null && peer.serves() && contains(peer.region(), key)) {
                return peer;
            }
        }
        return null;
    }

    private static boolean contains(Region region, byte[] key) {
        String text = WorkloadKeys.text(key);
        return region.getStart().toStringUtf8().compareTo(text) <= 0
                && (region.getEnd().isEmpty() || region.getEnd().toStringUtf8().compareTo(text) > 0);
    }

    private void lead(byte[] key, SimServer wanted) {
        await("the Region has a leader", () -> world.servers().stream().anyMatch(each -> leader(each, key) != null));
        for (int i = 0; i < 20 && leader(wanted, key) == null; i++) {
            for (SimServer server : world.servers()) {
                PeerView leader = leader(server, key);
                if (leader != null) {
                    server.node().run(() -> server.store().region(transfer(leader, wanted), response -> {}));
                }
            }
            world.runUntil(world.time().nowNs() + 1000 * MS, () -> leader(wanted, key) != null);
        }
        assertTrue(leader(wanted, key) != null, "leadership was handed over");
    }

    private static RegionRequest transfer(PeerView leader, SimServer to) {
        long peerId = leader.region().getPeersList().stream()
                .filter(peer -> peer.getStoreId() == to.storeId())
                .mapToLong(Peer::getId)
                .findFirst()
                .orElseThrow();
        return RegionRequest.newBuilder()
                .setContext(Context.newBuilder()
                        .setRegionId(leader.region().getId())
                        .setEpoch(leader.region().getEpoch())
                        .setPeerId(leader.peerId()))
                .setTransferLeader(TransferLeaderRequest.newBuilder().setPeerId(peerId))
                .build();
    }

    private <T> T done(CompletableFuture<T> future) {
        await("the operation is complete", future::isDone);
        return future.join();
    }

    private ClientException failure(CompletableFuture<?> future) {
        await("the operation is complete", future::isDone);
        try {
            future.join();
            return null;
        } catch (CompletionException e) {
            return (ClientException) e.getCause();
        }
    }

    private long waiting() {
        return world.servers().stream()
                .mapToLong(server -> server.store().counters().get(StoreCounter.WAITING))
                .sum();
    }

    /** Transactions in the order of their start. Each one has locked a row. */
    private List<Transaction> holders(byte[]... keys) {
        List<Transaction> holders = new ArrayList<>();
        for (byte[] key : keys) {
            Transaction holder = (holders.size() % 2 == 0 ? one : two).begin(true);
            done(holder.lock(key, 0));
            holders.add(holder);
        }
        return holders;
    }

    private void assertDeadlock(Transaction youngest, CompletableFuture<?> wait, List<Transaction> cycle) {
        long beganNs = world.time().nowNs();
        ClientException why = failure(wait);
        assertEquals(FailureKind.CONFLICT, why.kind(), why.getMessage());
        for (Transaction member : cycle) {
            assertTrue(why.getMessage().contains(String.valueOf(member.startTs())), why.getMessage());
        }
        long tookMs = (world.time().nowNs() - beganNs) / MS;
        assertTrue(tookMs < SOON_MS, "it took " + tookMs + " ms of virtual time");
        youngest.rollback();
    }

    // ---- deadlocks -------------------------------------------------------------------------------------------------

    @Test
    void deadlockOnTwoStoresFailsYoungerTransaction() {
        List<Transaction> both = holders(LEFT, RIGHT);
        CompletableFuture<byte[]> young = both.get(1).lock(LEFT, WAIT_MS);
        pass(700);
        assertFalse(young.isDone(), "there is no deadlock yet");
        CompletableFuture<byte[]> old = both.get(0).lock(RIGHT, WAIT_MS);
        assertDeadlock(both.get(1), young, both);
        done(old);
        done(both.get(0).commit());
        assertEquals(0, waiting());
    }

    @Test
    void deadlockOfThreeFailsYoungestTransaction() {
        byte[] middle = WorkloadKeys.bytes(WorkloadKeys.branch(WorkloadKeys.BRANCHES - 1) + "l");
        List<Transaction> three = holders(LEFT, RIGHT, middle);
        CompletableFuture<byte[]> youngest = three.get(2).lock(LEFT, WAIT_MS);
        CompletableFuture<byte[]> second = three.get(1).lock(middle, WAIT_MS);
        CompletableFuture<byte[]> first = three.get(0).lock(RIGHT, WAIT_MS);
        assertDeadlock(three.get(2), youngest, three);
        done(second);
        assertFalse(first.isDone());
        done(three.get(1).commit());
        done(first);
        three.get(0).rollback();
    }

    @Test
    void deadlockOnOneStoreIsDetectedImmediately() {
        byte[] other = WorkloadKeys.bytes(WorkloadKeys.branch(0) + "l");
        List<Transaction> both = holders(LEFT, other);
        CompletableFuture<byte[]> young = both.get(1).lock(LEFT, WAIT_MS);
        CompletableFuture<byte[]> old = both.get(0).lock(other, WAIT_MS);
        assertDeadlock(both.get(1), young, both);
        done(old);
        both.get(0).rollback();
    }

    @Test
    void deadlockIsDetectedAfterPlacementLeaderChange() {
        SimServer leader = placementLeader();
        // Locks in memory are lost with their leader, so the node must not be one of these leaders.
        List<SimServer> others =
                world.servers().stream().filter(each -> each != leader).toList();
        lead(LEFT, others.get(0));
        lead(RIGHT, others.get(1));
        List<Transaction> both = holders(LEFT, RIGHT);
        CompletableFuture<byte[]> young = both.get(1).lock(LEFT, 4 * WAIT_MS);
        CompletableFuture<byte[]> old = both.get(0).lock(RIGHT, 4 * WAIT_MS);
        // Its Store still leads its Regions: only the Placement Driver's connection to the two other nodes is cut.
        leader.node().pause(1500 * MS);
        ClientException why = failure(young);
        assertEquals(FailureKind.CONFLICT, why.kind(), why.getMessage());
        both.get(1).rollback();
        done(old);
        both.get(0).rollback();
    }

    @Test
    void deadlockOfTwoCommitsEndsSoon() {
        Transaction locker = one.begin(true);
        done(locker.lock(LEFT, 0));
        // Its prewrite locks RIGHT and waits for LEFT.
        Transaction writer = two.begin(true);
        done(writer.get(LEFT));
        writer.put(LEFT, WorkloadKeys.bytes("1"));
        writer.put(RIGHT, WorkloadKeys.bytes("1"));
        CompletableFuture<Void> commit = writer.commit();
        pass(300);
        CompletableFuture<byte[]> lock = locker.lock(RIGHT, WAIT_MS);
        long beganNs = world.time().nowNs();
        ClientException why = failure(commit);
        assertEquals(FailureKind.CONFLICT, why.kind(), why.getMessage());
        assertTrue(why.getMessage().contains("Deadlock"), why.getMessage());
        done(lock);
        assertTrue(world.time().nowNs() - beganNs < 2 * SOON_MS * MS);
        locker.rollback();
    }

    // ---- the deadlock oracle ---------------------------------------------------------------------------------------

    /** Creates a deadlock of two transactions of one client in the oracle, without an error for either of them. */
    private DeadlockOracle oracleWithDeadlock(SimNode node) {
        DeadlockOracle judge = world.lockJudge();
        judge.faultsHaveEnded();
        String left = WorkloadKeys.text(LEFT);
        String right = WorkloadKeys.text(RIGHT);
        DeadlockOracle.Locker first = judge.begins(one.begin(true), node);
        DeadlockOracle.Locker second = judge.begins(one.begin(true), node);
        judge.asks(first, left);
        judge.responded(first, null);
        judge.asks(second, right);
        judge.responded(second, null);
        judge.asks(first, right);
        judge.asks(second, left);
        return judge;
    }

    @Test
    void oracleReportsUndetectedDeadlockOfLiveClient() {
        SimNode node = world.clients().get(0).node();
        DeadlockOracle judge = oracleWithDeadlock(node);
        node.crash();
        pass(WAIT_MS);
        judge.look();
        assertNull(world.history().violation());
        oracleWithDeadlock(world.clients().get(1).node());
        pass(WAIT_MS);
        judge.look();
        assertTrue(world.history().violation().startsWith("a deadlock was not found"));
    }

    // ---- wait queues -----------------------------------------------------------------------------------------------

    @Test
    void locksAreGrantedInRequestOrder() {
        Transaction holder = one.begin(true);
        done(holder.lock(LEFT, 0));
        List<String> order = new ArrayList<>();
        List<CompletableFuture<Void>> all = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            String name = "waiter " + i;
            Transaction waiter = (i % 2 == 0 ? two : one).begin(true);
            all.add(waiter.lock(LEFT, 4 * WAIT_MS).thenCompose(value -> {
                order.add(name);
                // Two phases are necessary: the lock in the store outlives the one in memory.
                waiter.put(LEFT, WorkloadKeys.bytes(name));
                waiter.put(WorkloadKeys.bytes(WorkloadKeys.text(RIGHT) + name), WorkloadKeys.bytes(name));
                return waiter.commit();
            }));
            pass(20);
        }
        // The wait exceeds the request timeout: the clients have repeated their requests and kept their positions.
        pass(3 * world.requestTimeoutMs());
        holder.put(LEFT, WorkloadKeys.bytes("holder"));
        holder.put(RIGHT, WorkloadKeys.bytes("holder"));
        done(holder.commit());
        all.forEach(this::done);
        assertEquals(List.of("waiter 0", "waiter 1", "waiter 2", "waiter 3", "waiter 4", "waiter 5"), order);
    }

    /** Repeatedly writes its own row and takes a shared lock on a common key. */
    private void share(TransactionClient client, String row, AtomicBoolean over) {
        Transaction transaction = client.begin(false);
        transaction.lockShared(LEFT);
        transaction.put(WorkloadKeys.bytes(WorkloadKeys.text(RIGHT) + row), WorkloadKeys.bytes(row));
        transaction.commit().whenComplete((done, failure) -> {
            if (!over.get()) {
                share(client, row, over);
            }
        });
    }

    @Test
    @Tag("heavy")
    void exclusiveLockIsGrantedDespiteConstantSharedLocks() {
        AtomicBoolean over = new AtomicBoolean();
        for (int i = 0; i < 16; i++) {
            share(i % 2 == 0 ? one : two, "writer " + i, over);
        }
        pass(500);
        long beganNs = world.time().nowNs();
        Transaction alone = one.begin(false);
        alone.put(LEFT, WorkloadKeys.bytes("alone"));
        ClientException refused = failure(alone.commit());
        // The key may have been locked by another transaction since this one began.
        assertTrue(refused == null || refused.kind() == FailureKind.CONFLICT, () -> "" + refused);
        long tookMs = (world.time().nowNs() - beganNs) / MS;
        over.set(true);
        assertTrue(tookMs < SOON_MS, "it took " + tookMs + " ms of virtual time");
    }

    @Test
    void lockWaitEndsAtTimeoutOrCancellation() {
        Transaction holder = one.begin(true);
        done(holder.lock(LEFT, 0));
        Transaction waiter = two.begin(true);
        long beganNs = world.time().nowNs();
        assertEquals(FailureKind.LOCK_TIMEOUT, failure(waiter.lock(LEFT, 700)).kind());
        long tookMs = (world.time().nowNs() - beganNs) / MS;
        assertTrue(tookMs >= 700 && tookMs < 900, tookMs + " ms");
        assertEquals(0, waiting());
        CompletableFuture<byte[]> cancelled = waiter.lock(LEFT, WAIT_MS);
        pass(100);
        assertEquals(1, waiting());
        waiter.beginStatement();
        pass(100);
        assertEquals(0, waiting());
        assertTrue(cancelled.isDone(), "no transaction waits for the lock");
        holder.rollback();
        done(one.begin(true).lock(LEFT, 200));
    }

    @Test
    void lostLockRequestIsRepeatedBeforeTimeout() {
        Transaction waiter = two.begin(true);
        done(waiter.get(LEFT));
        SimServer server = world.servers().get(0);
        world.network().cutFor(100 * MS, world.clients().get(1).name(), server.address());
        long beganNs = world.time().nowNs();
        done(waiter.lock(LEFT, WAIT_MS));
        long tookMs = (world.time().nowNs() - beganNs) / MS;
        assertTrue(tookMs < 2 * world.requestTimeoutMs(), tookMs + " ms");
        waiter.rollback();
    }

    /** A host that vanishes closes no connection, so waiting clients receive no error. */
    @Test
    void lockRequestMovesToNewLeaderAfterHostLoss() {
        Transaction holder = one.begin(true);
        done(holder.lock(LEFT, 0));
        CompletableFuture<byte[]> waiting = two.begin(true).lock(LEFT, 10 * LIMIT_MS);
        pass(200);
        vanish(world.servers().get(0).address());
        holder.rollback();
        done(waiting);
    }

    @Test
    void lockRequestWithoutWaitOutlastsHostLoss() {
        Transaction hurried = two.begin(true);
        done(hurried.get(LEFT));
        vanish(world.servers().get(0).address());
        done(hurried.lock(LEFT, 0));
    }

    /** A host that vanishes closes no connection, so each request to it takes the full timeout. */
    @Test
    void clientRemembersNewPlacementLeader() {
        vanish(placementLeader().address());
        done(one.placement().timestamp());
        // Requests that were sent to the old leader may still fail.
        pass(world.requestTimeoutMs());
        done(one.placement().timestamp());
        long beganNs = world.time().nowNs();
        for (int i = 0; i < 30; i++) {
            done(one.placement().timestamp());
        }
        long tookMs = (world.time().nowNs() - beganNs) / MS;
        assertTrue(tookMs < world.requestTimeoutMs(), "30 timestamps took " + tookMs + " ms of virtual time");
    }

    private SimServer placementLeader() {
        return world.servers().stream()
                .filter(server ->
                        server.peers().stream().anyMatch(p -> p.groupId() == PlacementGroup.GROUP_ID && p.leads()))
                .findFirst()
                .orElseThrow();
    }

    private void vanish(String address) {
        List<String> others = new ArrayList<>(world.addresses());
        world.clients().forEach(client -> others.add(client.name()));
        for (String other : others) {
            world.network().cut(other, address);
            world.network().cut(address, other);
        }
    }

    /** The caller's timeout applies, which may be longer or shorter than that of an operation. */
    @Test
    void singleStatementUsesGivenLockTimeout() {
        Transaction holder = one.begin(true);
        done(holder.lock(LEFT, 0));
        long beganNs = world.time().nowNs();
        Transaction hurried = two.begin(false);
        hurried.put(LEFT, WorkloadKeys.bytes("hurried"));
        assertEquals(FailureKind.LOCK_TIMEOUT, failure(hurried.commit(700)).kind());
        long tookMs = (world.time().nowNs() - beganNs) / MS;
        assertTrue(tookMs >= 700 && tookMs < 1500, tookMs + " ms");
        Transaction patient = two.begin(false);
        patient.put(LEFT, WorkloadKeys.bytes("patient"));
        patient.put(RIGHT, WorkloadKeys.bytes("patient"));
        CompletableFuture<Void> committed = patient.commit(10 * LIMIT_MS);
        pass(2 * world.operationTimeoutMs());
        assertFalse(committed.isDone());
        holder.rollback();
        assertNull(failure(committed));
    }

    // ---- lock lifetime and lost locks ------------------------------------------------------------------------------

    private boolean isFree(byte[] key) {
        Transaction other = two.begin(true);
        boolean free = failure(other.lock(key, 0)) == null;
        other.rollback();
        return free;
    }

    @Test
    void openTransactionKeepsLocksUntilClientDies() {
        Transaction holder = one.begin(true);
        done(holder.lock(LEFT, 0));
        done(holder.lock(RIGHT, 0));
        pass(5 * world.lockTtlMs());
        assertFalse(isFree(LEFT));
        assertFalse(isFree(RIGHT));
        world.clients().get(0).node().crash();
        pass(world.lockTtlMs() + 500);
        assertTrue(isFree(LEFT));
        assertTrue(isFree(RIGHT));
    }

    @Test
    void noWaitResolvesOrphanedLocksOnly() {
        Transaction holder = one.begin(true);
        done(holder.lock(LEFT, 0));
        // Its prewrite locks RIGHT and waits for LEFT.
        Transaction writer = two.begin(false);
        writer.put(LEFT, WorkloadKeys.bytes("1"));
        writer.put(RIGHT, WorkloadKeys.bytes("1"));
        writer.commit();
        pass(300);
        Transaction hurried = one.begin(true);
        assertEquals(FailureKind.LOCK_TIMEOUT, failure(hurried.lock(RIGHT, 0)).kind());
        world.clients().get(1).node().crash();
        pass(world.lockTtlMs() + 500);
        assertNull(failure(hurried.lock(RIGHT, 0)));
    }

    @Test
    void clientRepeatsLockAfterLeaderLoss() {
        Transaction holder = one.begin(true);
        done(holder.lock(LEFT, 0));
        world.servers().get(0).crash();
        pass(2 * world.lockTtlMs());
        assertFalse(isFree(LEFT));
        holder.put(LEFT, WorkloadKeys.bytes("1"));
        assertNull(failure(holder.commit()));
        assertTrue(isFree(LEFT));
    }

    @Test
    void commitDetectsLostLockWithLaterWrite() {
        Transaction holder = one.begin(true);
        done(holder.lock(LEFT, 0));
        world.clients().get(0).node().pause(3000 * MS);
        world.servers().get(0).crash();
        await("another node leads", () -> world.servers().stream().anyMatch(each -> leader(each, LEFT) != null));
        Transaction other = two.begin(true);
        done(other.lock(LEFT, 0));
        other.put(LEFT, WorkloadKeys.bytes("2"));
        done(other.commit());
        // It writes only another row, but its decision depends on the locked one.
        holder.put(RIGHT, WorkloadKeys.bytes("1"));
        assertEquals(FailureKind.CONFLICT, failure(holder.commit()).kind());
        assertNull(done(one.begin(true).get(RIGHT)));
    }
}
