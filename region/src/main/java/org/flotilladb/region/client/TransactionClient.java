package org.flotilladb.region.client;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.StoreInfo;
import org.flotilladb.region.client.buffer.TransactionMemory;
import org.flotilladb.region.client.commit.CommitCounters;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.client.lock.LockGuards;
import org.flotilladb.region.client.lock.LockResolver;
import org.flotilladb.region.client.lock.SchemaFenceClient;
import org.flotilladb.region.client.routing.PlacementClient;
import org.flotilladb.region.client.routing.RegionCache.Route;
import org.flotilladb.region.client.routing.RegionClient;
import org.flotilladb.region.client.routing.RegionSplitter;
import org.flotilladb.region.runtime.Scheduler;

/**
 * The client of one cluster, shared by all sessions of a process. It starts transactions, splits Regions and raises
 * schema fences. Thread-safe.
 */
public final class TransactionClient implements Scheduler.Resumable {
    private final RegionClient regionClient;
    private final LockResolver resolver;
    private final LockHeartbeater keeper;
    private final OpenTransactions open;
    private volatile LockGuards guards;
    private final TransactionMemory memory = new TransactionMemory();
    private final CommitCounters commits;
    private final VersionHistory history = new VersionHistory(this);

    /** The first of the transactions whose end an Error has interrupted. They are their own list. Guarded by this. */
    private Transaction givenUp;

    public TransactionClient(ClientSettings settings, ClientEnvironment environment) {
        this.commits = new CommitCounters(environment.local());
        regionClient = new RegionClient(settings, environment);
        resolver = new LockResolver(regionClient);
        keeper = new LockHeartbeater(regionClient);
        guards = newGuards();
        open = new OpenTransactions(regionClient.placement(), environment);
        environment.scheduler().afterMishaps(this);
    }

    @Override
    public void resume() {
        placement().resume();
        keeper.resume();
        open.resume();
        resolver.deferred().resume();
        for (Transaction each = takeGivenUp(); each != null; each = takeGivenUp()) {
            try {
                each.letGo();
            } catch (Error e) {
                addGivenUp(each);
                throw e;
            }
        }
    }

    synchronized void addGivenUp(Transaction transaction) {
        if (!transaction.isGivenUp) {
            transaction.isGivenUp = true;
            transaction.nextGivenUp = givenUp;
            givenUp = transaction;
        }
    }

    private synchronized Transaction takeGivenUp() {
        Transaction first = givenUp;
        if (first != null) {
            first.isGivenUp = false;
            givenUp = first.nextGivenUp;
            first.nextGivenUp = null;
        }
        return first;
    }

    /**
     * Starts a transaction without sending a request.
     *
     * @param readCommitted whether each statement reads at a timestamp of its own
     */
    public Transaction begin(boolean readCommitted) {
        return begin(readCommitted ? IsolationLevel.READ_COMMITTED : IsolationLevel.SNAPSHOT);
    }

    /** Starts a transaction without sending a request. */
    public Transaction begin(IsolationLevel isolation) {
        return new Transaction(this, isolation);
    }

    /** The guards of the application in this process. */
    public LockGuards guards() {
        return guards;
    }

    /** Takes the guards of the client that this one replaces. Called before the application begins a transaction here. */
    public void inherit(LockGuards former) {
        former.passTo(environment().scheduler());
        guards = former;
    }

    /** The guards of another application, or of one of its sessions. */
    public LockGuards newGuards() {
        return new LockGuards(
                environment().clock(), environment().scheduler(), environment().failPoints());
    }

    /** Sets the client name that administrators see with a transaction that delays garbage collection. */
    public void named(String name) {
        open.named(name);
    }

    /**
     * Reads at a past timestamp of this cluster. MVCC garbage collection does not wait for this transaction: its reads
     * fail with TOO_OLD after the versions have been removed.
     */
    public Transaction readAt(long timestamp) {
        Transaction transaction = new Transaction(this, IsolationLevel.SNAPSHOT);
        transaction.timestamps().readAt(timestamp);
        return transaction;
    }

    /**
     * No transaction of this client reads below this timestamp, except those of {@link #readAt}. Returns 0 if that is
     * unknown at the moment, and {@link Long#MAX_VALUE} if no transaction is open.
     */
    public long oldestReadTs() {
        return open.oldestReadTs();
    }

    public VersionHistory history() {
        return history;
    }

    public long operationTimeoutMs() {
        return regionClient.settings().operationTimeoutMs();
    }

    /** The monotonic clock of this process. */
    public long nowNs() {
        return regionClient.nowNs();
    }

    public boolean hasLocalNode() {
        return regionClient().environment().local() != null;
    }

    /** The address of the node in this process; empty if there is none. */
    public String localAddress() {
        return hasLocalNode() ? regionClient.environment().local().address() : "";
    }

    /** Adds a query to a counter of the node in this process, if there is one. */
    public void countRemoteQuery(String counter) {
        if (hasLocalNode()) {
            regionClient.environment().local().countRemoteQuery(counter);
        }
    }

    public ClientEnvironment environment() {
        return regionClient.environment();
    }

    public PlacementClient placement() {
        return regionClient.placement();
    }

    /** The memory limits of the transactions. */
    public TransactionMemory memory() {
        return memory;
    }

    RegionClient regionClient() {
        return regionClient;
    }

    LockResolver resolver() {
        return resolver;
    }

    LockHeartbeater keeper() {
        return keeper;
    }

    OpenTransactions open() {
        return open;
    }

    CommitCounters commits() {
        return commits;
    }

    /** Removes the locks that the last commit may still have. Called before the database closes. */
    public void sendDeferredCommit() {
        resolver.deferred().send();
    }

    /** Releases the versions that this client's transactions have kept. Called before the database closes. */
    public void withdrawTransactions() {
        open.withdraw();
    }

    /** The number of requests that were sent again because a Region had split, moved or lost its leader. */
    public long retries() {
        return regionClient.router().retries();
    }

    /** The number of transactions that committed in one phase, with one log entry. */
    public long onePhaseCommits() {
        return commits.onePhase();
    }

    /** The number of transactions over several Regions that were committed by their prewrites. */
    public long asyncCommits() {
        return commits.async();
    }

    /** The number of transactions that committed in two phases. */
    public long twoPhaseCommits() {
        return commits.twoPhase();
    }

    /**
     * Raises a schema fence. After completion, no transaction can commit writes to keys with this prefix that were
     * {@link Transaction#plans planned} before this call. Writes that were committed before are visible at every later
     * timestamp. If a transaction takes longer than {@code waitMs} to commit, this fails with LOCK_TIMEOUT, and the
     * fence remains.
     */
    public CompletableFuture<Void> raiseFence(byte[] prefix, long waitMs) {
        return new SchemaFenceClient(regionClient, resolver, prefix, waitMs).run();
    }

    /**
     * As {@link #raiseFence}, but only if no other transaction holds a lock on a key with the prefix. If a lock is
     * taken during this call, the fence may remain in some Regions.
     *
     * @return the locked key, or null if the fence was raised
     */
    public CompletableFuture<byte[]> raiseFenceUnlessLocked(byte[] prefix, long waitMs) {
        return new SchemaFenceClient(regionClient, resolver, prefix, waitMs).runUnlessLocked();
    }

    /** As {@link #raiseFenceUnlessLocked}, but only for locks of FOR UPDATE, for which it waits half of {@code waitMs}. */
    public CompletableFuture<byte[]> raiseFenceUnlessGuarded(byte[] prefix, long waitMs) {
        return new SchemaFenceClient(regionClient, resolver, prefix, waitMs).runUnlessGuarded();
    }

    /** Splits a Region at a key. Has no effect if a Region starts there. */
    public CompletableFuture<Void> split(byte[] key) {
        return splitAll(List.of(key));
    }

    /**
     * Splits Regions at many keys, with one command for many keys of a Region.
     *
     * @param keys in ascending order
     */
    public CompletableFuture<Void> splitAll(List<byte[]> keys) {
        return new RegionSplitter(regionClient).splitAt(keys);
    }

    /** A Region and its leader. The leader's Store id is 0 if the leader is unknown. */
    public record RegionPlace(Region region, long leaderStoreId, String leaderAddress) {}

    /** The Regions that overlap a range, as the Placement Driver knows them. */
    public CompletableFuture<List<RegionPlace>> regions(byte[] start, byte[] end) {
        return regionsFrom(start, end, new ArrayList<>());
    }

    private CompletableFuture<List<RegionPlace>> regionsFrom(byte[] start, byte[] end, List<RegionPlace> found) {
        return placement().locate(start, 1).thenCompose(response -> {
            Route route = Route.of(
                    response.getRoutes(0).getRegion(), response.getRoutes(0).getLeaderStoreId());
            String address = "";
            for (StoreInfo store : response.getStoresList()) {
                if (store.getId() == route.leaderStoreId()) {
                    address = store.getAddress();
                }
            }
            regionClient.cache().insert(route);
            found.add(new RegionPlace(route.region(), route.leaderStoreId(), address));
            boolean done = route.end().length == 0 || (end.length > 0 && Arrays.compareUnsigned(route.end(), end) >= 0);
            return done ? CompletableFuture.completedFuture(found) : regionsFrom(route.end(), end, found);
        });
    }
}
