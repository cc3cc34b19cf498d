package org.flotilladb.tools.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.client.ConsistencyCheckClient;
import org.flotilladb.region.client.IsolationLevel;
import org.flotilladb.region.client.OrphanedLockScanner;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.placement.PlacementGroup;
import org.flotilladb.tools.simulation.check.TransactionRequests;
import org.flotilladb.tools.simulation.check.WorkloadKeys;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Kills a client before and after each kind of message. Its transaction must be committed completely or not at all, and
 * another client must be able to use the same rows: immediately if they are not locked, or else when the locks have
 * expired. The kinds of messages come from the protocol, so the test fails for a new message that no client here sends.
 */
@Tag("slow")
class DyingClientTest extends ReadScenario {
    private static final int MAX_ATTEMPTS = 20;
    /**
     * After a lock has expired, the other client may have to wait for its next attempt and for some status requests.
     */
    private static final long NEXT_TRY_MS = 500;

    private final Set<String> diedBefore = new HashSet<>();
    private TransactionClient other;
    /** Locks of clients that are alive. */
    private int othersLocks;

    private boolean asyncCommit;
    private int lives;
    private int outlived;
    private int committed;

    /** The operations of a client with three rows. At the end, either all of them have the value or none. */
    private interface Deed {
        CompletableFuture<?> run(TransactionClient client, List<byte[]> keys, byte[] value);
    }

    /**
     * A scenario with its preconditions.
     *
     * @param oneRegion whether all rows are in one Region; otherwise the last row is in another one
     * @param left whether another client has died before and left locks
     */
    private record Life(String name, boolean oneRegion, boolean left, Deed deed) {}

    private List<Life> lives() {
        List<Life> lives = new ArrayList<>();
        lives.add(new Life("commits in one phase", true, false, (client, keys, value) -> {
            Transaction t = client.begin(IsolationLevel.SNAPSHOT);
            return t.get(keys.get(0)).thenCompose(row -> putAll(t, keys, value));
        }));
        lives.add(new Life("commits in two Regions", false, false, (client, keys, value) -> {
            Transaction t = client.begin(IsolationLevel.SNAPSHOT);
            return t.getAll(keys).thenCompose(rows -> putAll(t, keys, value));
        }));
        lives.add(new Life(
                "commits with a shared lock and a row lock in another Region", true, false, (client, keys, value) -> {
                    String elsewhere = WorkloadKeys.junk(WorkloadKeys.BRANCHES - 1) + this.lives;
                    Transaction t = client.begin(IsolationLevel.READ_COMMITTED);
                    return t.lock(WorkloadKeys.bytes(elsewhere + "row"), 1000).thenCompose(row -> {
                        t.lockShared(WorkloadKeys.bytes(elsewhere + "parent"));
                        return putAll(t, keys, value);
                    });
                }));
        lives.add(new Life("commits many keys in two Regions", false, false, (client, keys, value) -> {
            Transaction t = client.begin(IsolationLevel.SNAPSHOT);
            for (int i = 0; i < 300; i++) {
                t.put(WorkloadKeys.bytes(WorkloadKeys.text(keys.get(2)) + i), value);
            }
            return t.getAll(keys).thenCompose(rows -> putAll(t, keys, value));
        }));
        lives.add(new Life("commits what depends on all that it has read", false, false, (client, keys, value) -> {
            Transaction t = client.begin(IsolationLevel.SERIALIZABLE);
            return t.scan(keys.get(0), keys.get(1), false, 10, 1000)
                    .thenCompose(page -> t.get(keys.get(2)))
                    .thenCompose(row -> putAll(t, keys, value));
        }));
        lives.add(new Life(
                "reads the newest versions, and commits",
                false,
                false,
                // The cluster version, which permits the read, arrives with the timestamp.
                (client, keys, value) -> client.placement().timestamp().thenCompose(now -> {
                    Transaction t = client.begin(IsolationLevel.READ_COMMITTED);
                    assertTrue(t.newest().beginRemotely(keys.get(0)));
                    return t.get(keys.get(0)).thenCompose(row -> {
                        t.rollback();
                        return putAll(client.begin(IsolationLevel.SNAPSHOT), keys, value);
                    });
                })));
        for (boolean oneRegion : List.of(true, false)) {
            lives.add(new Life("takes its timestamp late", oneRegion, false, (client, keys, value) -> {
                Transaction t = client.begin(IsolationLevel.READ_COMMITTED);
                // A client reads early only from a leader that it knows.
                return client.begin(IsolationLevel.SNAPSHOT)
                        .get(keys.get(0))
                        .thenCompose(row -> t.deferTimestamp(true))
                        .thenCompose(deferred -> t.get(keys.get(0)))
                        .thenCompose(row -> putAll(t, keys, value));
            }));
        }
        lives.add(new Life("locks its rows as a group", false, false, (client, keys, value) -> {
            Transaction t = client.begin(IsolationLevel.READ_COMMITTED);
            return t.getAll(keys)
                    .thenCompose(rows -> t.lockUnchanged(keys))
                    .thenCompose(locked -> putAll(t, keys, value));
        }));
        lives.add(new Life("locks rows and releases one", false, false, (client, keys, value) -> {
            Transaction t = client.begin(IsolationLevel.READ_COMMITTED);
            return t.lock(keys.get(2), 1000)
                    .thenCompose(row -> t.lock(keys.get(0), 1000))
                    .thenCompose(row -> {
                        t.rollback();
                        Transaction next = client.begin(IsolationLevel.READ_COMMITTED);
                        return next.lock(keys.get(1), 1000).thenCompose(again -> putAll(next, keys, value));
                    });
        }));
        lives.add(new Life("is rejected in one of two Regions", false, false, (client, keys, value) -> {
            Transaction t = client.begin(IsolationLevel.SNAPSHOT);
            return t.getAll(keys)
                    .thenCompose(
                            rows -> putAll(other.begin(IsolationLevel.SNAPSHOT), keys, WorkloadKeys.bytes("newer")))
                    .thenCompose(done -> putAll(t, keys, value));
        }));
        lives.add(new Life("waits for the lock of another transaction", false, false, (client, keys, value) -> {
            Transaction holder = other.begin(IsolationLevel.READ_COMMITTED);
            return holder.lock(keys.get(2), 1000).thenCompose(row -> {
                othersLocks = 1;
                world.time().schedule(world.lockTtlMs() / 2 * MS, () -> {
                    holder.rollback();
                    othersLocks = 0;
                });
                return putAll(client.begin(IsolationLevel.SNAPSHOT), keys, value);
            });
        }));
        lives.add(new Life("resolves the locks of a dead client", false, true, (client, keys, value) -> {
            Transaction t = client.begin(IsolationLevel.SNAPSHOT);
            return t.getAll(keys).thenCompose(rows -> putAll(t, keys, value));
        }));
        lives.add(new Life(
                "splits a Region and writes on both sides",
                false,
                false,
                (client, keys, value) -> client.split(keys.get(1))
                        .thenCompose(done -> putAll(client.begin(IsolationLevel.SNAPSHOT), keys, value))));
        lives.add(new Life(
                "announces a new catalog and commits",
                false,
                false,
                (client, keys, value) -> client.placement()
                        .raiseCatalogEpoch()
                        .thenCompose(epoch -> putAll(client.begin(IsolationLevel.SNAPSHOT), keys, value))));
        lives.add(new Life(
                "raises a fence and commits after it",
                false,
                false,
                (client, keys, value) -> client.raiseFence(keys.get(0), 1000)
                        .thenCompose(done -> putAll(client.begin(IsolationLevel.SNAPSHOT), keys, value))));
        lives.add(new Life(
                "compares replicas and commits",
                false,
                false,
                (client, keys, value) -> client.regions(keys.get(0), keys.get(1))
                        .thenCompose(regions -> new ConsistencyCheckClient(client, 10_000)
                                .check(regions.get(0).region().getId()))
                        .thenCompose(checked -> putAll(client.begin(IsolationLevel.SNAPSHOT), keys, value))));
        lives.add(new Life(
                "searches for orphaned locks and commits",
                false,
                false,
                (client, keys, value) -> new OrphanedLockScanner(client)
                        .page(keys.get(0), keys.get(1), 0)
                        .thenCompose(found -> putAll(client.begin(IsolationLevel.SNAPSHOT), keys, value))));
        lives.add(new Life("pauses before the commit", false, false, (client, keys, value) -> {
            Transaction t = client.begin(IsolationLevel.SNAPSHOT);
            CompletableFuture<Void> thought = new CompletableFuture<>();
            world.time().schedule(3 * world.lockTtlMs() * MS, () -> thought.complete(null));
            return t.getAll(keys).thenCompose(rows -> thought).thenCompose(done -> putAll(t, keys, value));
        }));
        return lives;
    }

    private static CompletableFuture<Void> putAll(Transaction t, List<byte[]> keys, byte[] value) {
        keys.forEach(key -> t.put(key, value));
        return t.commit();
    }

    @ParameterizedTest(name = "async commit {0}, leaders on one Store {1}")
    @CsvSource({"true, true", "true, false", "false, false"})
    void otherClientContinuesAfterDeathBetweenAnyTwoMessages(boolean async, boolean oneStore) {
        asyncCommit = async;
        form();
        // Only the node that leads the Placement Driver takes late timestamps.
        lead(leaderOf(Region.newBuilder().setId(PlacementGroup.GROUP_ID).build()), KEY);
        // The keys of one Store share a request, so a client cannot end between them.
        lead(
                oneStore ? leaderOf(region(KEY)) : followers().get(0),
                WorkloadKeys.bytes(WorkloadKeys.junk(WorkloadKeys.BRANCHES - 1)));
        other = world.clients().get(1).client();
        for (Life life : lives()) {
            int messages = 0;
            for (int before = 1; messages == 0; before++) {
                MortalClient client = live(life, before, false);
                if (!client.dead()) {
                    messages = client.sent().size();
                }
            }
            // The resolution of the primary of an async commit races with the reads, which changes the number of
            // messages.
            int attempts = life.left && asyncCommit ? MAX_ATTEMPTS : 1;
            boolean died = false;
            for (int attempt = 0; attempt < attempts && !died; attempt++) {
                died = live(life, messages, true).dead();
            }
            assertTrue(died, "one life is not like the other: " + life.name);
        }
        Set<String> expected = new TreeSet<>(TransactionRequests.kinds());
        assertEquals(Set.of(), without(expected, diedBefore), "no scenario ends before one of these messages: add one");
        System.out.println(lives + " scenarios; in " + outlived + " the locks of the dead client had to expire, and in "
                + committed + " its transaction was committed");
        assertTrue(outlived > 0 && committed > 0);
    }

    private static Set<String> without(Set<String> all, Set<String> seen) {
        Set<String> rest = new TreeSet<>(all);
        rest.removeAll(seen);
        return rest;
    }

    /** Runs one scenario that ends at a message. Returns without a result if the client has no message left. */
    private MortalClient live(Life life, int message, boolean after) {
        lives++;
        String where = life.name + ", dies " + (after ? "after" : "before") + " message " + message;
        List<byte[]> keys = List.of(
                WorkloadKeys.bytes(WorkloadKeys.junk(0) + lives + "a"),
                WorkloadKeys.bytes(WorkloadKeys.junk(0) + lives + "b"),
                WorkloadKeys.bytes(WorkloadKeys.junk(life.oneRegion ? 0 : WorkloadKeys.BRANCHES - 1) + lives + "c"));
        done(putAll(other.begin(IsolationLevel.SNAPSHOT), keys, WorkloadKeys.bytes("old")));
        // Otherwise the client might resolve these locks, and would need more messages than in the other lives.
        other.sendDeferredCommit();
        if (life.left) {
            leaveLocks(keys);
        }
        MortalClient client = new MortalClient(world, "mortal" + lives, asyncCommit);
        client = after ? client.dyingAfter(message) : client.dyingBefore(message);
        byte[] value = WorkloadKeys.bytes("life " + lives);
        CompletableFuture<Object> ended = new CompletableFuture<>();
        run(client, life.deed, keys, value, ended);
        MortalClient who = client;
        assertTrue(
                world.runUntil(world.time().nowNs() + LIMIT_MS * MS, () -> who.dead() || ended.isDone()),
                where + ": the client neither dies nor ends");
        // Background requests of the client are a part of the scenario. Messages that were sent before its death
        // arrive.
        world.runUntil(world.time().nowNs() + 50 * MS, who::dead);
        if (client.dead()) {
            if (!after) {
                diedBefore.add(client.sent().get(message - 1));
            }
            continueWithOtherClient(where + " " + client.sent(), client, keys, WorkloadKeys.text(value));
        }
        return client;
    }

    private static void run(
            MortalClient client, Deed deed, List<byte[]> keys, byte[] value, CompletableFuture<Object> ended) {
        client.run(() -> deed.run(client.client(), keys, value).whenComplete((done, failure) -> ended.complete(keys)));
    }

    /** Creates expired locks of a client that died before its first commit request. */
    private void leaveLocks(List<byte[]> keys) {
        MortalClient dead = new MortalClient(world, "dead before " + lives, asyncCommit)
                .dyingBefore(RegionRequest.CommandCase.COMMIT);
        run(
                dead,
                (client, rows, value) -> putAll(client.begin(IsolationLevel.SNAPSHOT), rows, value),
                keys,
                WorkloadKeys.bytes("never"),
                new CompletableFuture<>());
        assertTrue(world.runUntil(world.time().nowNs() + LIMIT_MS * MS, dead::dead));
        world.runUntil(world.time().nowNs() + world.lockTtlMs() * MS, () -> false);
    }

    /** The other client reads and writes the same rows until it succeeds. */
    private void continueWithOtherClient(String where, MortalClient dead, List<byte[]> keys, String value) {
        assertTrue(world.runUntil(world.time().nowNs() + LIMIT_MS * MS, () -> othersLocks == 0));
        long diedMs = nowMs();
        boolean locked = isLocked(keys);
        String found = null;
        long limitNs = world.time().nowNs() + LIMIT_MS * MS;
        while (found == null) {
            assertTrue(world.time().nowNs() < limitNs, where + ": no other client can use its rows");
            found = tryToWrite(where, keys);
        }
        long wentOnMs = nowMs();
        boolean there = found.equals(value);
        committed += there ? 1 : 0;
        long latestMs = Math.max(diedMs, dead.locksEndMs()) + NEXT_TRY_MS;
        assertTrue(
                wentOnMs <= latestMs, where + ": another client continued " + (wentOnMs - latestMs) + " ms too late");
        if (locked && !there && dead.locksEndMs() > 0) {
            outlived++;
            long earliestMs = Math.min(dead.locksEndMs(), dead.firstLockEndsMs());
            assertTrue(
                    wentOnMs >= earliestMs,
                    where + ": another client continued " + (earliestMs - wentOnMs) + " ms before the locks expired");
        }
    }

    private boolean isLocked(List<byte[]> keys) {
        boolean locked = false;
        for (byte[] key : keys) {
            Transaction probe = other.begin(IsolationLevel.READ_COMMITTED);
            locked |= done(probe.lock(key, 0)) instanceof ClientException;
            probe.rollback();
        }
        return locked;
    }

    /** The value of all rows, or null if they could not be written yet. */
    private String tryToWrite(String where, List<byte[]> keys) {
        Transaction t = other.begin(IsolationLevel.SNAPSHOT);
        Set<String> found = new HashSet<>();
        CompletableFuture<Void> written = t.getAll(keys).thenCompose(rows -> {
            rows.forEach(row -> found.add(WorkloadKeys.text(row)));
            return putAll(t, keys, WorkloadKeys.bytes("next"));
        });
        if (done(written) instanceof ClientException) {
            return null;
        }
        assertEquals(1, found.size(), where + ": its transaction is there by half: " + found);
        return found.iterator().next();
    }

    /** The time in milliseconds, in the units of timestamps. */
    private long nowMs() {
        CompletableFuture<Long> ts = other.placement().timestamp();
        done(ts);
        return ts.join() >>> 18;
    }

    /** The cause of the failure, or null. */
    private Throwable done(CompletableFuture<?> future) {
        CompletableFuture<Throwable> ended = future.handle((value, failure) -> failure);
        world.await("the operation is complete", LIMIT_MS, ended);
        Throwable failure = ended.join();
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }
}
