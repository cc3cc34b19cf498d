package org.flotilladb.region.client.commit;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.flotilladb.base.FailureKind;
import org.flotilladb.proto.ReadRange;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.ValidateRequest;
import org.flotilladb.proto.ValidateResponse;
import org.flotilladb.proto.WriteConflict;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.client.common.ConcurrentRequests;
import org.flotilladb.region.client.common.ProtoBytes;
import org.flotilladb.region.client.common.RetryBackoff;
import org.flotilladb.region.client.lock.LockResolver;
import org.flotilladb.region.client.routing.RegionCache.Route;
import org.flotilladb.region.client.routing.RegionClient;

/**
 * Validates the read set of a serializable transaction between the two phases of its commit. It asks the leader of each
 * Region whether the reads return the same rows at the commit timestamp. A lock is handled as in a read: its owner is
 * pushed above the timestamp, or the validation waits.
 */
final class ReadSetValidator {
    private static final int MAX_CONCURRENT_REQUESTS = 8;
    private static final int MAX_REQUEST_RANGES = 512;

    private final RegionClient client;
    private final LockResolver resolver;
    private final List<ReadRange> reads;
    private final long startTs;

    /** @param reads in key order, disjoint */
    ReadSetValidator(RegionClient client, LockResolver resolver, List<ReadRange> reads, long startTs) {
        this.client = client;
        this.resolver = resolver;
        this.reads = reads;
        this.startTs = startTs;
    }

    boolean isEmpty() {
        return reads.isEmpty();
    }

    /** The read set. */
    List<ReadRange> reads() {
        return reads;
    }

    /** Whether the Region contains the whole read set, so that a commit in one phase can validate it. */
    boolean within(Route route) {
        for (ReadRange read : reads) {
            byte[] end = read.getEnd().toByteArray();
            boolean ends = route.end().length == 0 || (end.length > 0 && Arrays.compareUnsigned(end, route.end()) <= 0);
            if (!route.contains(read.getStart().toByteArray()) || !ends) {
                return false;
            }
        }
        return true;
    }

    /** Completes if all reads return the same rows at the commit timestamp. Fails with CONFLICT otherwise. */
    CompletableFuture<Void> validate(long commitTs, long deadlineNs) {
        return validate(reads, commitTs, deadlineNs);
    }

    private CompletableFuture<Void> validate(List<ReadRange> ranges, long commitTs, long deadlineNs) {
        return new RegionRanges(ranges, deadlineNs).byRegion().thenCompose(parts -> {
            List<Supplier<CompletableFuture<Void>>> requests = new ArrayList<>();
            parts.forEach((route, part) -> {
                for (int i = 0; i < part.size(); i += MAX_REQUEST_RANGES) {
                    List<ReadRange> chunk = part.subList(i, Math.min(part.size(), i + MAX_REQUEST_RANGES));
                    RetryBackoff backoff = new RetryBackoff(client.environment().random());
                    requests.add(() -> sendTo(route, chunk, commitTs, LockResolver.NO_STARTS, deadlineNs, backoff));
                }
            });
            return ConcurrentRequests.run(requests, MAX_CONCURRENT_REQUESTS);
        });
    }

    private CompletableFuture<Void> sendTo(
            Route route, List<ReadRange> ranges, long commitTs, long[] bypass, long deadlineNs, RetryBackoff backoff) {
        RegionRequest.Builder request = RegionRequest.newBuilder()
                .setContext(LockResolver.context(bypass))
                .setValidate(ValidateRequest.newBuilder()
                        .addAllReads(ranges)
                        .setStartTs(startTs)
                        .setCommitTs(commitTs));
        return client.router().call(route, request, deadlineNs).thenCompose(result -> {
            if (result.failure() != null) {
                return CompletableFuture.failedFuture(result.failure());
            }
            if (result.regroup()) {
                return client.regroup(deadlineNs, () -> validate(ranges, commitTs, deadlineNs));
            }
            ValidateResponse response = result.response().getValidate();
            if (response.hasConflict()) {
                return CompletableFuture.failedFuture(readSetChanged(response.getConflict()));
            }
            if (response.hasLocked()) {
                return resolver.resolveForRead(response.getLocked(), commitTs, bypass, deadlineNs, backoff)
                        .thenCompose(more -> sendTo(route, ranges, commitTs, more, deadlineNs, backoff));
            }
            List<ReadRange> rest = rest(ranges, response);
            return rest.isEmpty()
                    ? CompletableFuture.completedFuture(null)
                    : sendTo(route, rest, commitTs, bypass, deadlineNs, backoff);
        });
    }

    static ClientException readSetChanged(WriteConflict conflict) {
        return ClientException.contended(
                FailureKind.CONFLICT,
                "The transaction was not committed, run it again: another transaction has changed rows"
                        + " that this one has read (SERIALIZABLE).",
                conflict.getKey(),
                conflict.getConflictCommitTs());
    }

    private static List<ReadRange> rest(List<ReadRange> ranges, ValidateResponse response) {
        List<ReadRange> rest = new ArrayList<>(ranges.subList(response.getValidated(), ranges.size()));
        if (!rest.isEmpty() && !response.getResumeKey().isEmpty()) {
            rest.set(
                    0, rest.get(0).toBuilder().setStart(response.getResumeKey()).build());
        }
        return rest;
    }

    /** Divides ranges at Region boundaries. */
    private final class RegionRanges {
        private final TreeMap<Route, List<ReadRange>> parts =
                new TreeMap<>((a, b) -> Arrays.compareUnsigned(a.start(), b.start()));
        private final List<ReadRange> ranges;
        private final long deadlineNs;
        private int at;
        /** The start of the remaining part of the current range; null for its original start. */
        private ByteString from;

        RegionRanges(List<ReadRange> ranges, long deadlineNs) {
            this.ranges = ranges;
            this.deadlineNs = deadlineNs;
        }

        CompletableFuture<Map<Route, List<ReadRange>>> byRegion() {
            while (at < ranges.size()) {
                ByteString start = from != null ? from : ranges.get(at).getStart();
                CompletableFuture<Route> located = client.cache().locate(start.toByteArray(), deadlineNs);
                if (!located.isDone() || located.isCompletedExceptionally()) {
                    return located.thenCompose(route -> {
                        take(route, start);
                        return byRegion();
                    });
                }
                take(located.join(), start);
            }
            return CompletableFuture.completedFuture(parts);
        }

        private void take(Route route, ByteString start) {
            byte[] end = ranges.get(at).getEnd().toByteArray();
            boolean continues =
                    route.end().length > 0 && (end.length == 0 || Arrays.compareUnsigned(end, route.end()) > 0);
            from = continues ? ProtoBytes.wrap(route.end()) : null;
            ByteString to = continues ? from : ranges.get(at).getEnd();
            parts.computeIfAbsent(route, r -> new ArrayList<>())
                    .add(ranges.get(at).toBuilder().setStart(start).setEnd(to).build());
            if (!continues) {
                at++;
            }
        }
    }
}
