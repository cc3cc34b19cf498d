package org.flotilladb.region.client;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RowReferences;
import org.flotilladb.region.client.common.ProtoBytes;
import org.flotilladb.region.client.read.PushdownPage;
import org.flotilladb.region.client.read.RemoteNewestReader;
import org.flotilladb.region.client.read.TimestampReader;
import org.flotilladb.region.client.routing.RegionClient;
import org.flotilladb.region.runtime.LateTimestamps;
import org.flotilladb.region.runtime.LocalReads.Page;

/**
 * The requests of one scan for which the Stores run a {@link org.flotilladb.base.RowProgram} or look up rows. Several
 * requests may be in progress, and they change no state of the transaction. Used by the thread of the transaction's caller.
 */
public final class PushdownReads {
    private final Transaction transaction;
    private final RegionClient regions;
    private final TimestampReader reads;
    private final long readTs;

    /** @param readTs a timestamp at which the transaction reads */
    public PushdownReads(Transaction transaction, long readTs) {
        this.transaction = transaction;
        this.regions = transaction.client().regionClient();
        this.reads = new TimestampReader(regions, transaction.client().resolver());
        this.readTs = readTs;
    }

    /**
     * Whether the current statement can send such requests for {@code [start, end)}. The Stores do not know the buffered writes. A process
     * with a node sends none, because it reads its own replicas.
     */
    public static boolean arePossible(Transaction transaction, byte[] start, byte[] end) {
        return !transaction.newest().isOn() && canScanWithReferenced(transaction, start, end);
    }

    /** Like {@link #arePossible}, for {@link #scanWithReferenced}, which can also read the newest versions. */
    public static boolean canScanWithReferenced(Transaction transaction, byte[] start, byte[] end) {
        return !transaction.client().hasLocalNode()
                && (transaction.buffer().isEmpty()
                        || !transaction.buffer().scan(start, end, false).next());
    }

    /** The end of the part of {@code [start, end)} that is probably in the Region of {@code start}. */
    public CompletableFuture<byte[]> endInRegion(byte[] start, byte[] end) {
        return regions.cache()
                .locate(start, regions.router().deadlineNs())
                .thenApply(route ->
                        route.contains(start) && route.end().length > 0 && Arrays.compareUnsigned(route.end(), end) < 0
                                ? route.end()
                                : end);
    }

    /** Evaluates the first rows of {@code [start, end)}, at most {@code limit}. */
    public CompletableFuture<PushdownPage> evaluate(byte[] start, byte[] end, int limit, int maxBytes, byte[] program) {
        RegionRequest.Builder request = RegionRequest.newBuilder().setRowProgram(ProtoBytes.wrap(program));
        return reads.scanWith(request, start, end, limit, maxBytes, readTs);
    }

    /** A page whose values, appended to a prefix, are keys. The Store adds the rows of at most {@code maxRows} of them. */
    public CompletableFuture<PushdownPage> scanWithReferenced(
            byte[] start, byte[] end, int limit, int maxBytes, byte[] keyPrefix, int maxRows) {
        RowReferences references = RowReferences.newBuilder()
                .setKeyPrefix(ProtoBytes.wrap(keyPrefix))
                .setMaxRows(maxRows)
                .build();
        RemoteNewestReader newest = transaction.newest().remote();
        if (newest != null) {
            return newest.scan(start, end, limit, maxBytes, references);
        }
        Function<Long, CompletableFuture<PushdownPage>> at = ts ->
                reads.scanWith(RegionRequest.newBuilder().setReferences(references), start, end, limit, maxBytes, ts);
        return readTs != LateTimestamps.PENDING
                ? at.apply(readTs)
                : transaction
                        .scanEarly(start, end, limit, references)
                        .thenCompose(early -> early == null
                                ? transaction.readTs().thenCompose(at)
                                : CompletableFuture.completedFuture(early));
    }

    /** Adds a range whose result the caller uses to the read set of a serializable transaction. */
    public void markRead(byte[] start, byte[] end) {
        transaction.addToReadSet(start, end, false, new Page(List.of(), null, null));
    }
}
