package org.flotilladb.region.client;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.base.Optimization;
import org.flotilladb.base.RemoteReadReason;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.client.lock.DeferredCommit;
import org.flotilladb.region.client.read.PushdownPage;
import org.flotilladb.region.client.read.RemoteNewestReader;
import org.flotilladb.region.client.routing.RegionClient;
import org.flotilladb.region.runtime.LocalNode;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.LocalReads.Read;
import org.flotilladb.region.runtime.NewestRows;
import org.flotilladb.region.runtime.StaleReads;

/**
 * Reads the newest versions for one statement of a transaction. All rows are of one moment, and the statement needs no
 * timestamp.
 *
 * <ul>
 * <li>With a node in this process, its replicas serve the reads of any number of Regions without a request.
 * <li>Otherwise the nearest replica serves the first read with one request.
 * </ul>
 *
 * <p>Only statements under READ COMMITTED that neither write nor lock may use this. A read that is not served fails with
 * READ_AGAIN. The caller repeats it if {@link #awaitRetry} allows, and otherwise starts another statement, which reads at
 * a timestamp.
 *
 * <p>The thread of the transaction's caller uses this class. Any thread may call {@link #end}.
 */
public final class NewestReadStatement implements ReadView {
    private static final int MIN_PREFETCHED = 3;

    private final Transaction transaction;
    private final RegionClient client;
    /** Volatile, because another thread may end the transaction during the statement. */
    private volatile NewestRows rows;

    private volatile RemoteNewestReader remote;
    private volatile byte[] extraValue;

    NewestReadStatement(Transaction transaction) {
        this.transaction = transaction;
        this.client = transaction.client().regionClient();
    }

    /** Whether the current statement reads the newest versions. */
    public boolean isOn() {
        return rows != null || remote != null;
    }

    /**
     * Starts reads at the replicas of this process. Requires READ COMMITTED. The parameters are those of {@link
     * LocalNode#newest}.
     *
     * @return null if the reads have started; otherwise the statement is unchanged
     */
    public RemoteReadReason begin(byte[] key, boolean steady, StaleReads session) {
        LocalNode local = transaction.readCommitted() ? client.environment().local() : null;
        if (local == null) {
            return RemoteReadReason.NO_NODE;
        }
        NewestRows opened = local.newest(key, steady, session);
        RemoteReadReason obstacle = opened.obstacle();
        if (obstacle != null) {
            opened.close();
            return obstacle;
        }
        end();
        transaction.timestamps().noteNewestReads();
        rows = opened;
        if (transaction.isOver()) {
            // Another thread has ended the transaction, and has not seen these rows.
            opened.close();
        }
        return null;
    }

    /**
     * Starts a statement whose first read goes to the nearest node; all further reads fail. Only for a process without
     * a node.
     *
     * @param besideKey a key whose newest value is returned with the rows, see {@link #beside}
     */
    public boolean beginRemotely(byte[] besideKey) {
        if (!transaction.readCommitted()
                || client.environment().local() != null
                || Optimization.REMOTE_NEWEST_READS.isOff()) {
            return false;
        }
        end();
        remote = new RemoteNewestReader(client, besideKey);
        transaction.timestamps().noteNewestReads();
        return true;
    }

    /** Ends the statement. Any thread may call this. */
    public void end() {
        RemoteNewestReader remoteReader = remote;
        if (remoteReader != null) {
            extraValue = remoteReader.besideValue();
            remote = null;
        }
        NewestRows ended = rows;
        if (ended != null) {
            rows = null;
            ended.close();
        }
    }

    /** The value of the additional key of {@link #beginRemotely}, or null. */
    public byte[] beside() {
        RemoteNewestReader remoteReader = remote;
        return remoteReader == null ? extraValue : remoteReader.besideValue();
    }

    /** Completes on any thread, with true if the caller may repeat a read that has failed with READ_AGAIN. */
    public CompletableFuture<Boolean> awaitRetry() {
        NewestRows now = rows;
        if (now != null && now.obstacle() == RemoteReadReason.ROW_LOCKED) {
            deferred().send();
        }
        return now == null ? CompletableFuture.completedFuture(false) : now.awaitRetry();
    }

    @Override
    public long tryTimestamp() {
        return Transaction.NEWEST;
    }

    @Override
    public CompletableFuture<String> describe(byte[] key) {
        NewestRows now = rows;
        return CompletableFuture.completedFuture(
                now == null ? "the newest versions, by the nearest replica" : now.describe(key));
    }

    @Override
    public Read tryGet(byte[] key) {
        NewestRows now = rows;
        return now == null ? Read.NOT_SERVED : now.get(key);
    }

    @Override
    public Read tryPeek(byte[] key) {
        NewestRows now = rows;
        return now == null ? Read.NOT_SERVED : now.peek(key);
    }

    @Override
    public void prefetch(List<byte[]> keys) {
        NewestRows now = rows;
        if (now != null && keys.size() >= MIN_PREFETCHED) {
            now.prefetch(keys);
        }
    }

    @Override
    public Page tryScan(byte[] start, byte[] end, boolean reverse, int limit, int maxBytes, long ts) {
        NewestRows now = rows;
        return now == null ? Page.NOT_SERVED : now.scan(start, end, reverse, limit, maxBytes);
    }

    @Override
    public CompletableFuture<List<byte[]>> getAll(List<byte[]> keys) {
        RemoteNewestReader remoteReader = remote;
        deferred().sendIfLocked(keys);
        return remoteReader == null ? notServed() : remoteReader.getAll(keys);
    }

    @Override
    public CompletableFuture<Page> scan(byte[] start, byte[] end, boolean reverse, int limit, int maxBytes, long ts) {
        RemoteNewestReader remoteReader = remote();
        return remoteReader == null || reverse
                ? notServed()
                : remoteReader.scan(start, end, limit, maxBytes, null).thenApply(PushdownPage::page);
    }

    /** The reader for a scan that another process serves, or null. */
    RemoteNewestReader remote() {
        RemoteNewestReader remoteReader = remote;
        if (remoteReader != null) {
            deferred().send();
        }
        return remoteReader;
    }

    /** A read of the newest versions waits for locks, also for those that only this client removes. */
    private DeferredCommit deferred() {
        return transaction.client().resolver().deferred();
    }

    private <T> CompletableFuture<T> notServed() {
        NewestRows now = rows;
        return CompletableFuture.failedFuture(
                new ClientException(now == null ? RemoteReadReason.NO_NODE : now.obstacle()));
    }
}
