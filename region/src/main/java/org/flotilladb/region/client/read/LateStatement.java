package org.flotilladb.region.client.read;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.Optimization;
import org.flotilladb.proto.ConfirmRequest;
import org.flotilladb.proto.EarlyRead;
import org.flotilladb.proto.LateTimestampRequest;
import org.flotilladb.proto.LateTimestampResponse;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RowReferences;
import org.flotilladb.region.client.buffer.WriteBuffer;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.client.common.ProtoBytes;
import org.flotilladb.region.client.routing.RegionCache.Route;
import org.flotilladb.region.client.routing.RegionClient;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.LateTimestamps;
import org.flotilladb.region.runtime.LocalNode;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.LocalReads.Read;
import org.flotilladb.region.runtime.NewestRows;

/**
 * A statement that has no timestamp yet. It reads the newest versions and remembers their digests, which the node that
 * takes the timestamp compares. docs/internals/transactions.md has the argument. Thread-safe.
 */
public final class LateStatement {
    private static final int MAX_PAGE_BYTES = 64 << 10;
    private static final byte[] NO_KEY = {};

    private final RegionClient client;
    private final ObjLongConsumer<LateStatement> onTimestamp;
    private final long catalogEpoch;
    private final long earlierSequenceRequests;
    private final List<EarlyRead> reads = new ArrayList<>();
    private boolean readsEarly;
    /** 0, or the timestamp of the lock of the row that the statement has taken from an earlier FOR UPDATE. */
    private long selectedRowTs;

    /** @param onTimestamp receives the timestamp that a leader has taken for a read or a claim */
    public LateStatement(RegionClient client, boolean readsEarly, ObjLongConsumer<LateStatement> onTimestamp) {
        this.onTimestamp = onTimestamp;
        this.client = client;
        this.catalogEpoch = client.placement().catalogEpoch();
        this.earlierSequenceRequests = client.placement().sequenceRequests();
        this.readsEarly = readsEarly;
    }

    /** Whether the leader of a key can probably take the timestamp. */
    public boolean isNearTimestamps(byte[] key) {
        Route route = client.cache().find(key);
        String address = route == null ? null : client.cache().address(route.leaderStoreId());
        return address != null && address.equals(client.placement().lateTimestampNode());
    }

    /** Whether a one-phase commit of the buffer can probably take the timestamp. */
    public boolean fitsCommit(WriteBuffer buffer) {
        if (buffer.size() > LateTimestamps.MAX_READS || buffer.isLarge()) {
            return false;
        }
        List<byte[]> keys = new ArrayList<>();
        buffer.mutations(false)
                .forEachRemaining(mutation -> keys.add(mutation.getKey().toByteArray()));
        return areInOneNearRegion(keys);
    }

    /** Whether a read of these keys can probably take the timestamp. */
    public boolean fitsRead(List<byte[]> keys) {
        return !Optimization.LATE_READS.isOff() && areInOneNearRegion(keys);
    }

    private boolean areInOneNearRegion(List<byte[]> keys) {
        Route route = client.cache().find(keys.get(0));
        return route != null && keys.stream().allMatch(route::contains) && isNearTimestamps(keys.get(0));
    }

    // ---- early reads -----------------------------------------------------------------------------------------------

    /**
     * The committed values of keys. Completes with null if the caller must read them at the timestamp.
     *
     * @param isLocked whether the transaction has locked a key. Its commit then checks the key, so the timestamp need not
     */
    public CompletableFuture<List<byte[]>> getAll(List<byte[]> keys, Predicate<byte[]> isLocked) {
        if (!hasRoom(keys.size()) || !areInOneNearRegion(keys)) {
            return CompletableFuture.completedFuture(null);
        }
        List<Boolean> locked = keys.stream().map(isLocked::test).toList();
        return read(keys.get(0), rows -> values(rows, keys), remote -> remote.getAll(keys))
                .thenApply(values -> {
                    for (int i = 0; values != null && i < keys.size(); i++) {
                        if (!locked.get(i)) {
                            add(keys.get(i), values.get(i));
                        }
                    }
                    return values;
                });
    }

    /** Whether a replica in this process shows that none of these keys exists now, while a lock would need a request. */
    public static boolean areAbsentAtFollower(RegionClient client, List<byte[]> keys) {
        LocalNode local = client.environment().local();
        if (local == null || client.placement().lateTimestampNode() == null) {
            return false;
        }
        try (NewestRows rows = local.newest(keys.get(0), false, null)) {
            List<byte[]> values = rows.obstacle() == null ? values(rows, keys) : null;
            return values != null && values.stream().allMatch(Objects::isNull);
        }
    }

    public synchronized void stopEarlyReads() {
        readsEarly = false;
    }

    private static List<byte[]> values(NewestRows rows, List<byte[]> keys) {
        List<byte[]> values = new ArrayList<>(keys.size());
        for (byte[] key : keys) {
            Read read = rows.get(key);
            if (read == Read.NOT_SERVED) {
                return null;
            }
            values.add(read.value());
        }
        return values;
    }

    /**
     * A page in ascending order. Completes with null if the caller must read it at the timestamp.
     *
     * @param references null unless another process should add the rows to which the page refers
     */
    public CompletableFuture<PushdownPage> scan(byte[] start, byte[] end, int limit, RowReferences references) {
        int maxRows = Math.min(limit, LateTimestamps.MAX_ROWS);
        if (end == null
                || end.length == 0
                || !hasRoom(references == null ? 1 : 1 + maxRows)
                || !isNearTimestamps(start)) {
            return CompletableFuture.completedFuture(null);
        }
        Function<NewestRows, PushdownPage> here = rows -> {
            Page page = rows.scan(start, end, false, maxRows, MAX_PAGE_BYTES);
            return page == Page.NOT_SERVED ? null : new PushdownPage(page, null, List.of());
        };
        return read(start, here, remote -> remote.scan(start, end, maxRows, MAX_PAGE_BYTES, references))
                .thenApply(found -> found == null ? null : added(start, end, found));
    }

    private <T> CompletableFuture<T> read(
            byte[] key, Function<NewestRows, T> here, Function<RemoteNewestReader, CompletableFuture<T>> remotely) {
        LocalNode local = client.environment().local();
        if (local == null) {
            return remotely.apply(RemoteNewestReader.beforeWrite(client)).exceptionally(refused -> null);
        }
        try (NewestRows rows = local.newest(key, false, null)) {
            return CompletableFuture.completedFuture(rows.obstacle() == null ? here.apply(rows) : null);
        }
    }

    private synchronized boolean hasRoom(int count) {
        return readsEarly && reads.size() + count <= LateTimestamps.MAX_READS;
    }

    private synchronized PushdownPage added(byte[] start, byte[] end, PushdownPage found) {
        byte[] resumeKey = found.page().resumeKey();
        byte[] reached = resumeKey == null ? end : resumeKey;
        if (Arrays.compareUnsigned(start, reached) < 0) {
            add(start, reached, LateTimestamps.digest(found.page().rows()));
        }
        // The more rows a statement reads, the more likely one of them changes.
        readsEarly = resumeKey == null;
        List<Pair> referenced = found.referenced().stream()
                .filter(row -> isNearTimestamps(row.key()))
                .toList();
        referenced.forEach(row -> add(row.key(), row.value()));
        return new PushdownPage(found.page(), null, referenced);
    }

    private void add(byte[] key, byte[] value) {
        add(key, NO_KEY, LateTimestamps.digest(key, value));
    }

    private synchronized void add(byte[] start, byte[] end, ByteString digest) {
        reads.add(EarlyRead.newBuilder()
                .setStart(ProtoBytes.wrap(start))
                .setEnd(ProtoBytes.wrap(end))
                .setDigest(digest)
                .build());
    }

    // ---- the timestamp ---------------------------------------------------------------------------------------------

    /** @param lockedKey null, or a key whose early read the statement replaces by the row that its lock returns */
    public synchronized LateTimestampRequest request(byte[] lockedKey) {
        LateTimestampRequest.Builder request = LateTimestampRequest.newBuilder().setCatalogEpoch(catalogEpoch);
        for (EarlyRead read : reads) {
            if (lockedKey == null
                    || !read.getEnd().isEmpty()
                    || !read.getStart().equals(ProtoBytes.wrap(lockedKey))) {
                request.addReads(read);
            }
        }
        return request.build();
    }

    /** Returns the timestamp that a leader has taken for a {@link #request}. */
    public long received(LateTimestampResponse response) {
        client.placement().received(response);
        onTimestamp.accept(this, response.getTimestamp());
        return response.getTimestamp();
    }

    /** The timestamp that has arrived with the values of a sequence, if it needs no check by a leader. Otherwise 0. */
    public synchronized long arrivedTimestamp() {
        long timestamp = client.placement().timestampAfter(earlierSequenceRequests);
        // The epoch is read second, so that it is at least that of the timestamp.
        return reads.isEmpty() && client.placement().catalogEpoch() == catalogEpoch ? timestamp : 0;
    }

    public synchronized void usesSelectedRow(long lockTs) {
        selectedRowTs = lockTs;
    }

    /** The timestamp of the lock of a selected row, if the statement has no other read to repeat. Otherwise 0. */
    public synchronized long selectedRowTs() {
        return reads.isEmpty() || client.environment().failPoints().hit("selected-row-confirms-other-reads")
                ? selectedRowTs
                : 0;
    }

    /** Takes the timestamp with a request of its own. Fails with UNCONFIRMED if the statement would have seen something else. */
    public CompletableFuture<Long> confirm() {
        LateTimestampRequest seen = request(null);
        if (seen.getReadsCount() == 0) {
            return client.placement().timestampAndSpare().thenApply(timestamp -> {
                if (client.placement().catalogEpoch() != catalogEpoch) {
                    throw new ClientException(FailureKind.UNCONFIRMED, "the catalog may have changed");
                }
                return timestamp;
            });
        }
        RegionRequest.Builder request = RegionRequest.newBuilder()
                .setConfirm(ConfirmRequest.getDefaultInstance())
                .setLate(seen);
        return client.callKey(
                        seen.getReads(0).getStart().toByteArray(),
                        request,
                        client.router().deadlineNs())
                .thenApply(response -> {
                    client.placement().received(response.getLate());
                    return response.getLate().getTimestamp();
                });
    }
}
