package org.flotilladb.region.client.read;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.flotilladb.proto.BatchGetRequest;
import org.flotilladb.proto.BatchGetResponse;
import org.flotilladb.proto.Context;
import org.flotilladb.proto.GetRequest;
import org.flotilladb.proto.GetResponse;
import org.flotilladb.proto.KeyValue;
import org.flotilladb.proto.LockInfo;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.ScanRequest;
import org.flotilladb.proto.ScanResponse;
import org.flotilladb.region.client.common.ProtoBytes;
import org.flotilladb.region.client.common.RetryBackoff;
import org.flotilladb.region.client.lock.LockResolver;
import org.flotilladb.region.client.routing.RegionCache.Route;
import org.flotilladb.region.client.routing.RegionClient;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.LateTimestamps;
import org.flotilladb.region.runtime.LocalNode;
import org.flotilladb.region.runtime.LocalReads;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.LocalReads.Read;
import org.flotilladb.region.runtime.PackedRows;

/**
 * Reads committed versions at timestamps for one transaction. A read uses the first of these that is possible:
 *
 * <ol>
 * <li>the leader, if it is in this process;
 * <li>a replica in this process, if the leader has closed the timestamp;
 * <li>a request to the leader, which also closes the timestamp.
 * </ol>
 *
 * <p>Futures complete on the thread that receives the response.
 */
public final class TimestampReader {
    private static final int MAX_OTHER_KEYS = 1024;
    private static final int MIN_PACKED_ROWS = 512;

    private final RegionClient client;
    private final LockResolver resolver;
    /** The node in this process, or null. */
    private final LocalNode local;

    /** The closed timestamps; null until a leader on another node has closed one. */
    private volatile ClosedTimestamps closed;
    /** Reads of the replicas in this process at the timestamps in {@link #closed}. */
    private volatile LocalReads replicas;

    public TimestampReader(RegionClient client, LockResolver resolver) {
        this.resolver = resolver;
        this.client = client;
        this.local = client.environment().local();
    }

    // ---- in this process -------------------------------------------------------------------------------------------

    /** The committed value, or {@link Read#NOT_SERVED} if this process cannot read it on the caller's thread. */
    public Read tryGet(byte[] key, long ts) {
        if (local == null) {
            return Read.NOT_SERVED;
        }
        Read read = local.get(key, ts);
        LocalReads others = replicas;
        if (read == Read.NOT_SERVED && others != null) {
            read = others.get(key, ts);
        }
        return read.locked() == null ? read : Read.NOT_SERVED;
    }

    /**
     * Whether the leader on another node has closed a timestamp for a Region, so that a replica in this process may
     * serve it.
     */
    public boolean areClosedFor(Region region, long ts) {
        ClosedTimestamps known = closed;
        return known != null && known.indexFor(region.getId(), region.getEpoch().getRangeVersion(), ts) != 0;
    }

    /** A page without locks, or {@link Page#NOT_SERVED} if this process cannot read it on the caller's thread. */
    public Page tryScan(byte[] start, byte[] end, boolean reverse, int limit, int maxBytes, long ts) {
        if (local == null) {
            return Page.NOT_SERVED;
        }
        Page page = local.scan(start, end, reverse, limit, maxBytes, ts);
        LocalReads others = replicas;
        if (page == Page.NOT_SERVED && others != null) {
            page = others.scan(start, end, reverse, limit, maxBytes, ts);
        }
        return page.locked() == null ? page : Page.NOT_SERVED;
    }

    // ---- at the leader ---------------------------------------------------------------------------------------------

    /**
     * The state of a request to a leader besides its keys.
     *
     * @param bypass start timestamps of transactions that will commit after {@code ts}; the read ignores their locks
     */
    private record Attempt(long ts, long[] bypass, long deadlineNs, RetryBackoff backoff) {}

    private Attempt begin(long ts) {
        return begin(ts, client.router().deadlineNs());
    }

    private Attempt begin(long ts, long deadlineNs) {
        return new Attempt(
                ts,
                LockResolver.NO_STARTS,
                deadlineNs,
                new RetryBackoff(client.environment().random()));
    }

    /** Completes when the read can continue after a lock. */
    private CompletableFuture<Attempt> awaitLock(LockInfo lock, Attempt attempt) {
        return resolver.resolveForRead(lock, attempt.ts, attempt.bypass, attempt.deadlineNs, attempt.backoff)
                .thenApply(more -> new Attempt(attempt.ts, more, attempt.deadlineNs, attempt.backoff));
    }

    private RegionRequest.Builder request(Attempt attempt) {
        Context.Builder context = LockResolver.context(attempt.bypass);
        if (local != null) {
            context.setClosesTimestamp(true);
        }
        return RegionRequest.newBuilder().setContext(context);
    }

    /**
     * Notes the timestamp that a leader has closed.
     *
     * @param request the request as it was last sent
     */
    private void noteClosed(RegionRequest.Builder request, RegionResponse response, long ts) {
        if (response.getClosedIndex() == 0) {
            return;
        }
        ClosedTimestamps known;
        synchronized (this) {
            if (closed == null) {
                closed = new ClosedTimestamps();
                replicas = local.closed(closed);
            }
            known = closed;
        }
        known.add(request.getContext(), ts, response.getClosedIndex());
    }

    /**
     * Reads ascending keys of one Region with the request that takes the timestamp of a statement.
     *
     * @return false if the caller must read them as usual
     */
    public CompletableFuture<Boolean> getAllLate(
            LateStatement statement, List<byte[]> keys, TreeMap<byte[], byte[]> found) {
        BatchGetRequest.Builder get = BatchGetRequest.newBuilder().setReadTs(LateTimestamps.PENDING);
        keys.forEach(key -> get.addKeys(ProtoBytes.wrap(key)));
        return readLate(statement, keys.get(0), request -> request.setBatchGet(get), (route, response) -> {
                    boolean isWhole = response.getBatchGet().getLookedUp() == keys.size();
                    pairs(response.getBatchGet().getRowsList()).forEach(row -> found.put(row.key(), row.value()));
                    return isWhole;
                })
                .thenApply(Boolean.TRUE::equals);
    }

    /** The same for an ascending scan. Completes with null if the caller must read as usual. */
    public CompletableFuture<Page> scanLate(
            LateStatement statement, byte[] start, byte[] end, int limit, int maxBytes) {
        ScanRequest scan = scanRequest(start, end, false, limit, maxBytes, LateTimestamps.PENDING);
        return readLate(
                statement,
                start,
                request -> request.setScan(scan),
                (route, response) ->
                        response.getScan().hasLocked() ? null : page(response.getScan(), route, start, end, false));
    }

    private <T> CompletableFuture<T> readLate(
            LateStatement statement,
            byte[] key,
            UnaryOperator<RegionRequest.Builder> read,
            BiFunction<Route, RegionResponse, T> onResponse) {
        Attempt attempt = begin(LateTimestamps.PENDING);
        RegionRequest.Builder request = read.apply(request(attempt)).setLate(statement.request(null));
        return client.cache()
                .locate(key, attempt.deadlineNs)
                .thenCompose(route -> client.router()
                        .call(route, request, attempt.deadlineNs)
                        .thenApply(result -> {
                            if (result.failure() != null) {
                                throw result.failure();
                            }
                            if (result.regroup()) {
                                return null;
                            }
                            noteClosed(
                                    request,
                                    result.response(),
                                    statement.received(result.response().getLate()));
                            return onResponse.apply(route, result.response());
                        }));
    }

    /** The committed value of a key, or null. */
    public CompletableFuture<byte[]> get(byte[] key, long ts) {
        return get(key, begin(ts));
    }

    private CompletableFuture<byte[]> get(byte[] key, Attempt attempt) {
        RegionRequest.Builder request = request(attempt)
                .setGet(GetRequest.newBuilder().setKey(ProtoBytes.wrap(key)).setReadTs(attempt.ts));
        return client.callKey(key, request, attempt.deadlineNs).thenCompose(response -> {
            noteClosed(request, response, attempt.ts);
            GetResponse found = response.getGet();
            if (found.hasLocked()) {
                return awaitLock(found.getLocked(), attempt).thenCompose(next -> get(key, next));
            }
            return CompletableFuture.completedFuture(
                    found.getFound() ? found.getValue().toByteArray() : null);
        });
    }

    /** Adds the committed values of ascending keys to a map. */
    public CompletableFuture<Void> getAll(List<byte[]> keys, long ts, TreeMap<byte[], byte[]> found) {
        // A process with a node asks each Region, so that it closes the timestamp.
        boolean byStore = local == null;
        return getAll(keys, ts, client.router().deadlineNs(), byStore, found);
    }

    /** @param byStore whether the request to the first Region of each leader's Store has the keys of its other Regions */
    private CompletableFuture<Void> getAll(
            List<byte[]> keys, long ts, long deadlineNs, boolean byStore, TreeMap<byte[], byte[]> found) {
        return client.group(keys, key -> key, deadlineNs).thenCompose(groups -> {
            List<KeysOfStore> requests = new ArrayList<>();
            Map<Long, KeysOfStore> byLeader = new TreeMap<>();
            groups.forEach((route, inRegion) -> {
                KeysOfStore first = byStore ? byLeader.get(route.leaderStoreId()) : null;
                if (first != null && first.others.size() + inRegion.size() <= MAX_OTHER_KEYS) {
                    first.others.addAll(inRegion);
                } else {
                    requests.add(new KeysOfStore(route, inRegion, new ArrayList<>()));
                    byLeader.put(route.leaderStoreId(), requests.get(requests.size() - 1));
                }
            });
            return CompletableFuture.allOf(requests.stream()
                    .map(each -> getGroup(each.route, each.keys, each.others, begin(ts, deadlineNs), found))
                    .toArray(CompletableFuture<?>[]::new));
        });
    }

    private record KeysOfStore(Route route, List<byte[]> keys, List<byte[]> others) {}

    private CompletableFuture<Void> getGroup(
            Route route, List<byte[]> keys, List<byte[]> others, Attempt attempt, TreeMap<byte[], byte[]> found) {
        BatchGetRequest.Builder get = BatchGetRequest.newBuilder().setReadTs(attempt.ts);
        keys.forEach(key -> get.addKeys(ProtoBytes.wrap(key)));
        others.forEach(key -> get.addOtherKeys(ProtoBytes.wrap(key)));
        RegionRequest.Builder request = request(attempt).setBatchGet(get);
        return client.router().call(route, request, attempt.deadlineNs).thenCompose(result -> {
            if (result.failure() != null) {
                return CompletableFuture.failedFuture(result.failure());
            }
            if (result.regroup()) {
                List<byte[]> all = Stream.concat(keys.stream(), others.stream()).toList();
                return client.regroup(
                        attempt.deadlineNs, () -> getAll(all, attempt.ts, attempt.deadlineNs, false, found));
            }
            noteClosed(request, result.response(), attempt.ts);
            BatchGetResponse response = result.response().getBatchGet();
            if (response.hasLocked()) {
                return awaitLock(response.getLocked(), attempt)
                        .thenCompose(next -> getGroup(route, keys, others, next, found));
            }
            synchronized (found) {
                for (KeyValue row : response.getRowsList()) {
                    found.put(row.getKey().toByteArray(), row.getValue().toByteArray());
                }
            }
            int done = response.getLookedUp();
            if (done > 0 && done < keys.size()) {
                return getGroup(route, keys.subList(done, keys.size()), others, attempt, found);
            }
            // Only their own Regions wait for locks, and correct outdated routes.
            List<byte[]> left = others.subList(response.getOthersLookedUp(), others.size());
            return left.isEmpty()
                    ? CompletableFuture.completedFuture(null)
                    : getAll(left, attempt.ts, attempt.deadlineNs, false, found);
        });
    }

    /** A page of committed rows, without locks. */
    public CompletableFuture<Page> scan(byte[] start, byte[] end, boolean reverse, int limit, int maxBytes, long ts) {
        RegionRequest request = RegionRequest.newBuilder()
                .setScan(scanRequest(start, end, reverse, limit, maxBytes, ts))
                .build();
        return scan(request, start, end, begin(ts)).thenApply(PushdownPage::page);
    }

    /**
     * Like an ascending {@link #scan}, with further work for the Store.
     *
     * @param request has a program or references
     */
    public CompletableFuture<PushdownPage> scanWith(
            RegionRequest.Builder request, byte[] start, byte[] end, int limit, int maxBytes, long ts) {
        request.setScan(scanRequest(start, end, false, limit, maxBytes, ts));
        return scan(request.build(), start, end, begin(ts));
    }

    private ScanRequest scanRequest(byte[] start, byte[] end, boolean reverse, int limit, int maxBytes, long ts) {
        ScanRequest.Builder scan = ScanRequest.newBuilder()
                .setStart(ProtoBytes.wrap(start))
                .setReverse(reverse)
                .setLimit(limit)
                .setMaxBytes(maxBytes)
                .setPacksRows(limit >= MIN_PACKED_ROWS)
                .setReadTs(ts);
        if (end != null) {
            scan.setEnd(ProtoBytes.wrap(end));
        }
        return scan.build();
    }

    private CompletableFuture<PushdownPage> scan(RegionRequest scan, byte[] start, byte[] end, Attempt attempt) {
        boolean reverse = scan.getScan().getReverse();
        return route(start, end, reverse, attempt.deadlineNs).thenCompose(route -> {
            RegionRequest.Builder request = request(attempt).mergeFrom(scan);
            return client.router().call(route, request, attempt.deadlineNs).thenCompose(result -> {
                if (result.failure() != null) {
                    return CompletableFuture.failedFuture(result.failure());
                }
                if (result.regroup()) {
                    return client.regroup(attempt.deadlineNs, () -> scan(scan, start, end, attempt));
                }
                noteClosed(request, result.response(), attempt.ts);
                ScanResponse response = result.response().getScan();
                if (response.hasLocked()
                        && response.getRowsCount() == 0
                        && response.getPackedRows().isEmpty()) {
                    return awaitLock(response.getLocked(), attempt).thenCompose(next -> scan(scan, start, end, next));
                }
                byte[] programResult = result.response().hasProgramResult()
                        ? result.response().getProgramResult().toByteArray()
                        : null;
                return CompletableFuture.completedFuture(new PushdownPage(
                        page(response, route, start, end, reverse),
                        programResult,
                        pairs(result.response().getReferencedRowsList())));
            });
        });
    }

    private CompletableFuture<Route> route(byte[] start, byte[] end, boolean reverse, long deadlineNs) {
        if (!reverse) {
            return client.cache().locate(start, deadlineNs);
        }
        Route known = client.cache().findBefore(end);
        if (known != null) {
            return CompletableFuture.completedFuture(known);
        }
        // Looks up one Region after another from the start. The next call finds them in the cache.
        return walk(start, end, deadlineNs);
    }

    private CompletableFuture<Route> walk(byte[] from, byte[] end, long deadlineNs) {
        return client.cache().locate(from, deadlineNs).thenCompose(route -> {
            boolean reaches = route.end().length == 0
                    || (end != null && end.length > 0 && Arrays.compareUnsigned(end, route.end()) <= 0);
            return reaches ? CompletableFuture.completedFuture(route) : walk(route.end(), end, deadlineNs);
        });
    }

    public static List<Pair> pairs(List<KeyValue> rows) {
        List<Pair> pairs = new ArrayList<>(rows.size());
        for (KeyValue row : rows) {
            pairs.add(new Pair(row.getKey().toByteArray(), row.getValue().toByteArray()));
        }
        return pairs;
    }

    static Page page(ScanResponse response, Route route, byte[] start, byte[] end, boolean reverse) {
        List<Pair> rows = response.getPackedRows().isEmpty()
                ? pairs(response.getRowsList())
                : PackedRows.unpack(response.getPackedRows());
        if (response.getMore()) {
            return new Page(rows, response.getResumeKey().toByteArray(), null);
        }
        byte[] resume = null;
        if (reverse) {
            resume = Arrays.compareUnsigned(start, route.start()) < 0 ? route.start() : null;
        } else if (route.end().length > 0) {
            boolean within = end != null && end.length > 0 && Arrays.compareUnsigned(end, route.end()) <= 0;
            resume = within ? null : route.end();
        }
        return new Page(rows, resume, null);
    }
}
