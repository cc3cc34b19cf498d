package org.flotilladb.region.client;

import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.region.client.read.LateStatement;
import org.flotilladb.region.client.read.TimestampReader;
import org.flotilladb.region.client.routing.RegionClient;
import org.flotilladb.region.runtime.LocalNode;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.LocalReads.Read;

/** Reads at the timestamp of the statement, which the first read requests. */
final class TimestampView implements ReadView {
    private final Transaction transaction;
    private final RegionClient regions;
    private final TimestampReader reads;

    /** Committed values at the timestamp of the statement, or null. */
    private TreeMap<byte[], Read> remembered;

    TimestampView(Transaction transaction) {
        this.transaction = transaction;
        this.regions = transaction.client().regionClient();
        this.reads = new TimestampReader(regions, transaction.client().resolver());
    }

    void statementBegins() {
        remembered = null;
    }

    void remember(byte[] key, byte[] value) {
        if (remembered == null) {
            remembered = new TreeMap<>(Arrays::compareUnsigned);
        }
        remembered.put(key, new Read(value, null));
    }

    @Override
    public long tryTimestamp() {
        return transaction.timestamps().tryReadTs();
    }

    @Override
    public Read tryGet(byte[] key) {
        Read known = remembered == null ? null : remembered.get(key);
        if (known != null) {
            return known;
        }
        long ts = regions.environment().local() == null ? -1 : tryTimestamp();
        return ts < 0 ? Read.NOT_SERVED : reads.tryGet(key, ts);
    }

    @Override
    public CompletableFuture<byte[]> get(byte[] key) {
        return transaction.readTs().thenCompose(ts -> reads.get(key, ts));
    }

    @Override
    public CompletableFuture<List<byte[]>> getAll(List<byte[]> keys) {
        TreeMap<byte[], byte[]> found = new TreeMap<>(Arrays::compareUnsigned);
        List<byte[]> sorted = keys.stream().sorted(Arrays::compareUnsigned).toList();
        LateStatement late = transaction.timestamps().late();
        CompletableFuture<Boolean> first = late != null && late.fitsRead(sorted)
                ? reads.getAllLate(late, sorted, found)
                : CompletableFuture.completedFuture(false);
        return first.thenCompose(isDone -> isDone
                        ? CompletableFuture.completedFuture(null)
                        : transaction.readTs().thenCompose(ts -> reads.getAll(sorted, ts, found)))
                .thenApply(done -> keys.stream().map(found::get).toList());
    }

    /** An ascending page whose request takes the deferred timestamp. Completes with null if the caller must read as usual. */
    CompletableFuture<Page> scanLate(byte[] start, byte[] end, int limit, int maxBytes) {
        LateStatement late = transaction.timestamps().late();
        return late == null || !late.fitsRead(List.of(start))
                ? CompletableFuture.completedFuture(null)
                : reads.scanLate(late, start, end, limit, maxBytes)
                        .thenApply(page -> page == null ? null : transaction.addToReadSet(start, end, false, page));
    }

    @Override
    public Page tryScan(byte[] start, byte[] end, boolean reverse, int limit, int maxBytes, long ts) {
        Page page = reads.tryScan(start, end, reverse, limit, maxBytes, ts);
        return page == Page.NOT_SERVED ? page : transaction.addToReadSet(start, end, reverse, page);
    }

    @Override
    public CompletableFuture<Page> scan(byte[] start, byte[] end, boolean reverse, int limit, int maxBytes, long ts) {
        return reads.scan(start, end, reverse, limit, maxBytes, ts)
                .thenApply(page -> transaction.addToReadSet(start, end, reverse, page));
    }

    @Override
    public CompletableFuture<String> describe(byte[] key) {
        return regions.cache().locate(key).thenApply(route -> {
            if (reads.areClosedFor(route.region(), transaction.timestamps().current())) {
                return "at a closed timestamp, by the replica of "
                        + regions.environment().local().address();
            }
            String address = regions.cache().address(route.leaderStoreId());
            boolean isRemote = address != null && LocalNode.isReached(address);
            return isRemote ? "at a timestamp, by the leader " + address : null;
        });
    }
}
