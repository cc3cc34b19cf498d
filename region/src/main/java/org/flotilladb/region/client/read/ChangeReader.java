package org.flotilladb.region.client.read;

import com.google.protobuf.ByteString;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.proto.ChangesRequest;
import org.flotilladb.proto.ChangesResponse;
import org.flotilladb.proto.KeyChange;
import org.flotilladb.proto.LockInfo;
import org.flotilladb.proto.ReadRange;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.client.common.RetryBackoff;
import org.flotilladb.region.client.lock.LockResolver;
import org.flotilladb.region.client.routing.RegionCache.Route;
import org.flotilladb.region.client.routing.RegionClient;

/** Reads the changes of some ranges in one interval of timestamps, page by page in key order. One page at a time is requested. */
public final class ChangeReader {
    private static final int MAX_RANGES = 1024;

    /** Most locks end by themselves in this time. To resolve them would cost their Regions further log entries. */
    private static final long PATIENT_NS = 20_000_000L;

    /** Each push makes a commit take a new timestamp and validate its reads again, and listeners ask many times a second. */
    private static final long PUSH_AFTER_NS = 1_000_000_000L;

    private final RegionClient client;
    private final LockResolver resolver;
    private final ChangesRequest interval;
    private final ArrayDeque<ReadRange> rest;
    private long resumeTs;
    private long[] bypass = LockResolver.NO_STARTS;

    /** @param request its ranges ascend, have ends, and may be in any Regions */
    public ChangeReader(RegionClient client, LockResolver resolver, ChangesRequest request) {
        this.client = client;
        this.resolver = resolver;
        this.interval = request.toBuilder().clearRanges().build();
        this.rest = new ArrayDeque<>(request.getRangesList());
    }

    public boolean hasNext() {
        return !rest.isEmpty();
    }

    /** The next page, which may be empty. The newer versions of a key come first. */
    public CompletableFuture<List<KeyChange>> next() {
        return send(new Attempt(
                client.nowNs(),
                client.router().deadlineNs(),
                new RetryBackoff(client.environment().random())));
    }

    private record Attempt(long beganNs, long deadlineNs, RetryBackoff backoff) {}

    private CompletableFuture<List<KeyChange>> send(Attempt attempt) {
        return client.cache()
                .locate(rest.getFirst().getStart().toByteArray(), attempt.deadlineNs)
                .thenCompose(route -> send(route, attempt));
    }

    private CompletableFuture<List<KeyChange>> send(Route route, Attempt attempt) {
        ChangesRequest.Builder changes = interval.toBuilder().setResumeTs(resumeTs);
        for (ReadRange range : rest) {
            if (changes.getRangesCount() == MAX_RANGES
                    || !route.contains(range.getStart().toByteArray())) {
                break;
            }
            boolean isWhole = route.contains(range.getEnd().toByteArray());
            changes.addRanges(
                    isWhole
                            ? range
                            : range.toBuilder().setEnd(route.region().getEnd()).build());
        }
        ByteString end = changes.getRanges(changes.getRangesCount() - 1).getEnd();
        RegionRequest.Builder request = RegionRequest.newBuilder()
                .setContext(LockResolver.context(bypass))
                .setChanges(changes);
        return client.router().call(route, request, attempt.deadlineNs).thenCompose(result -> {
            if (result.failure() != null) {
                return CompletableFuture.failedFuture(result.failure());
            }
            if (result.regroup()) {
                return client.regroup(attempt.deadlineNs, () -> send(attempt));
            }
            ChangesResponse page = result.response().getChanges();
            if (page.hasLocked()) {
                return afterLock(page.getLocked(), attempt);
            }
            continueAt(page.getMore() ? page.getResumeKey() : end, page.getResumeTs());
            return CompletableFuture.completedFuture(page.getChangesList());
        });
    }

    private CompletableFuture<List<KeyChange>> afterLock(LockInfo lock, Attempt attempt) {
        long waitedNs = client.nowNs() - attempt.beganNs;
        if (waitedNs < PATIENT_NS) {
            return client.later(attempt.backoff.nextNs(), () -> send(attempt));
        }
        long pushedTs = waitedNs < PUSH_AFTER_NS ? 0 : interval.getReadTs();
        return resolver.resolveForRead(lock, pushedTs, bypass, attempt.deadlineNs, attempt.backoff)
                .thenCompose(more -> {
                    bypass = more;
                    return send(attempt);
                });
    }

    /** The first key of the next page. Requires {@link #hasNext}. */
    public byte[] nextKey() {
        return rest.getFirst().getStart().toByteArray();
    }

    /** The next page omits the newer versions of its first key; 0 if it omits none. */
    public long nextTs() {
        return resumeTs;
    }

    /** Skips the lower keys, and the versions of this key above a timestamp unless that is 0. */
    public void continueAt(ByteString key, long commitTs) {
        var order = ByteString.unsignedLexicographicalComparator();
        while (!rest.isEmpty() && order.compare(rest.getFirst().getEnd(), key) <= 0) {
            rest.removeFirst();
        }
        if (!rest.isEmpty() && order.compare(rest.getFirst().getStart(), key) < 0) {
            rest.addFirst(rest.removeFirst().toBuilder().setStart(key).build());
        }
        boolean isAtKey = !rest.isEmpty() && rest.getFirst().getStart().equals(key);
        resumeTs = isAtKey ? Math.min(commitTs, interval.getReadTs()) : 0;
    }
}
