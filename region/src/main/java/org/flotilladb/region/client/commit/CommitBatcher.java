package org.flotilladb.region.client.commit;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.flotilladb.base.KeyRun;
import org.flotilladb.base.Optimization;
import org.flotilladb.proto.AsyncCommitLimits;
import org.flotilladb.proto.MessageGroup;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.client.buffer.WriteBuffer;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.client.common.ConcurrentRequests;
import org.flotilladb.region.client.common.ProtoBytes;
import org.flotilladb.region.client.routing.RegionCache.Route;
import org.flotilladb.region.client.routing.RegionClient;
import org.flotilladb.region.client.routing.RequestRouter.Result;

/**
 * Sends requests about the keys of one transaction to their Regions. The keys are divided into parts in key order. Only
 * a few parts are in memory and in progress at a time, which bounds the memory of the client and of the Stores for any
 * transaction size.
 */
final class CommitBatcher {
    private static final long MAX_REQUEST_BYTES = 4L << 20;
    private static final int MAX_REQUEST_KEYS = 4096;
    /** A Store's event loop processes one request at a time, and each part blocks it for all other clients. */
    private static final int MAX_PART_KEYS = 1024;

    private static final long MAX_PART_BYTES = 1L << 20;
    /** More requests could wait in a Store's queue until the request timeout. */
    private static final int MAX_CONCURRENT_REQUESTS = 8;

    /** In a phase with runs, and also of the parts of each piece that is no run. That gives about as many requests. */
    private static final int MAX_CONCURRENT_PIECES = 3;

    /** For fewer keys, the locks that a bulk commit saves are not worth a transaction without heartbeats. */
    private static final int MIN_BULK_KEYS = 256;

    /** With a fail point, so that the few keys of a simulation take the paths of large commits. */
    private static final int TINY_PART_KEYS = 2;

    private static final int TINY_RUN_BYTES = 300;

    private final RegionClient client;
    private final WriteBuffer buffer;
    /** What each key adds to the size of a part, besides itself and its value. */
    private final int lockBytes;

    private final CommitParts.Limit partLimit;
    private final long runBytes;

    private final List<Mutation> whole;
    /** The part of {@link #whole} about which requests are sent. */
    private volatile List<Mutation> selected;

    private volatile boolean spansRegions;

    private final AtomicLong sentKeys = new AtomicLong();
    private final AtomicLong answers = new AtomicLong();
    private volatile CompletableFuture<Void> remaining = CompletableFuture.completedFuture(null);

    CommitBatcher(RegionClient client, WriteBuffer buffer) {
        this.client = client;
        this.buffer = buffer;
        int primaryBytes = Prewriter.choosePrimary(buffer).size();
        this.lockBytes = primaryBytes > KeyRun.MAX_PRIMARY_BYTES ? primaryBytes : 0;
        boolean isTiny = hasTinyParts(client);
        this.partLimit = new CommitParts.Limit(isTiny ? TINY_PART_KEYS : MAX_PART_KEYS, MAX_PART_BYTES, lockBytes);
        this.runBytes = isTiny ? TINY_RUN_BYTES : buffer.runBytes();
        CommitParts parts = new CommitParts(
                buffer.mutations(true),
                null,
                isTiny ? partLimit : new CommitParts.Limit(MAX_REQUEST_KEYS, MAX_REQUEST_BYTES, lockBytes));
        List<Mutation> first = parts.next();
        this.whole = parts.hasNext() ? null : first;
        this.selected = whole;
    }

    static boolean hasTinyParts(RegionClient client) {
        return client.environment().failPoints().hit("each-commit-has-parts");
    }

    /** All mutations if they fit one request; otherwise null. */
    List<Mutation> whole() {
        return whole;
    }

    /** Limits the next requests to a part of {@link #whole}. */
    void select(List<Mutation> keys) {
        selected = keys;
    }

    /** The primary of a bulk commit, or null. It is in the middle of the bytes, so a Region that has most of them has it. */
    ByteString bulkPrimary() {
        if (buffer.runStart() != null) {
            return ProtoBytes.wrap(buffer.runStart());
        }
        if (whole == null
                || buffer.changesCatalog()
                || Optimization.BULK_COMMIT.isOff()
                || (whole.size() < MIN_BULK_KEYS
                        && !client.environment().failPoints().hit("each-commit-is-bulk"))) {
            return null;
        }
        ByteString primary = null;
        long leftBytes = wholeBytes() / 2;
        for (int i = 0; i < whole.size() && (primary == null || leftBytes >= 0); i++) {
            Mutation key = whole.get(i);
            primary = WriteBuffer.writes(key.getKind()) ? key.getKey() : primary;
            leftBytes -= CommitParts.sizeBytes(key);
        }
        return primary != null && primary.size() > Math.max(KeyRun.MAX_PRIMARY_BYTES, lockBytes) ? null : primary;
    }

    long wholeBytes() {
        return whole.stream().mapToLong(CommitParts::sizeBytes).sum();
    }

    /** Lets the next requests cover all Regions that one Store leads. Only for the prewrites and commits of an async commit. */
    void spanRegions(boolean spans) {
        spansRegions = spans && !Optimization.SPANNING_REQUESTS.isOff();
    }

    /**
     * The keys of one request.
     *
     * @param spansRegions whether some of them are in other Regions, which have their leaders on the same Store
     */
    record Target(Route route, List<Mutation> keys, boolean spansRegions) {
        /** The keys that must be grouped by Region again. */
        List<Mutation> keysLeft(Result result) {
            if (result.response() == null || result.response().getKeysLeftCount() == 0) {
                return result.regroup() ? keys : List.of();
            }
            List<ByteString> left = result.response().getKeysLeftList();
            return keys.stream().filter(key -> left.contains(key.getKey())).toList();
        }
    }

    interface Request {
        /** Completes with {@link Target#keysLeft}. */
        CompletableFuture<List<Mutation>> send(Target target, long deadlineNs);
    }

    /**
     * Sends requests for all keys, one or more to each Region. After a failure it starts no more requests.
     *
     * @param values whether the requests need the values
     * @param last the last key to process; null for all keys. Ignored if all keys fit one request
     * @param deadlineNs the deadline for retries, read before each attempt; null gives each part the time of one
     *     operation
     * @param runs sends some keys in place of the request; may be null
     */
    CompletableFuture<Void> send(
            boolean values, ByteString last, LongSupplier deadlineNs, Request request, TwoPhaseRuns.Phase runs) {
        if (whole != null) {
            // A few keys go to all their Regions at the same time, so that one round of syncs stores them.
            List<Mutation> keys = selected;
            boolean few = keys.size() <= AsyncCommitLimits.MAX_KEYS;
            return toRegions(keys, few ? keys.size() : MAX_CONCURRENT_REQUESTS, spansRegions, deadlineNs, request);
        }
        return ConcurrentRequests.run(
                () -> new PartRequests(values, last, deadlineNs, request, runs),
                runs == null ? MAX_CONCURRENT_REQUESTS : MAX_CONCURRENT_PIECES);
    }

    /** Reads each part from the buffer when its request can start. If a temporary file cannot be read, that request fails. */
    private final class PartRequests implements Iterator<Supplier<? extends CompletableFuture<?>>> {
        private final boolean values;
        private final ByteString last;
        private final LongSupplier deadlineNs;
        private final Request request;
        private final TwoPhaseRuns.Phase runs;

        /** Null before the first request. A buffer that is sent in parts has a key. */
        private CommitParts parts;

        PartRequests(
                boolean values, ByteString last, LongSupplier deadlineNs, Request request, TwoPhaseRuns.Phase runs) {
            this.runs = runs;
            this.values = values;
            this.last = last;
            this.deadlineNs = deadlineNs;
            this.request = request;
        }

        @Override
        public boolean hasNext() {
            return parts == null || parts.hasNext();
        }

        @Override
        public Supplier<CompletableFuture<Void>> next() {
            try {
                parts = parts != null ? parts : new CommitParts(buffer.mutations(values), last, partLimit);
                CommitParts.Piece piece =
                        runs == null ? new CommitParts.Piece(parts.next(), false) : parts.next(runs, runBytes);
                List<Mutation> keys = piece.keys();
                return () -> afterPart(piece.isRun() ? asRun(keys) : inParts(keys), keys.size());
            } catch (ClientException unreadable) {
                return () -> CompletableFuture.failedFuture(unreadable);
            }
        }

        private CompletableFuture<Void> inParts(List<Mutation> keys) {
            List<Supplier<CompletableFuture<Void>>> requests = new ArrayList<>();
            new CommitParts(keys.iterator(), null, partLimit)
                    .forEachRemaining(part -> requests.add(() -> toRegions(part, 1, false, deadlineNs, request)));
            return ConcurrentRequests.run(requests, MAX_CONCURRENT_PIECES);
        }

        private CompletableFuture<Void> asRun(List<Mutation> keys) {
            return toRegions(keys, 1, false, deadlineNs, (target, untilNs) -> {
                boolean isCut = target.keys.size() < keys.size();
                return (isCut && !runs.attempts(target.keys)
                                ? CompletableFuture.completedFuture(0)
                                : runs.send(target.route, target.keys, untilNs))
                        .thenCompose(taken -> taken < 0
                                ? CompletableFuture.completedFuture(target.keys)
                                : afterRun(target.keys, taken).thenApply(done -> List.of()));
            });
        }

        /** The new rows of a table are often followed by an index that has entries. */
        private CompletableFuture<Void> afterRun(List<Mutation> keys, int taken) {
            if (taken == keys.size()) {
                answers.incrementAndGet();
                return CompletableFuture.completedFuture(null);
            }
            List<Mutation> rest = keys.subList(taken, keys.size());
            return taken == 0
                    ? inParts(keys)
                    : asRun(keys.subList(0, taken))
                            .thenCompose(done -> runs.attempts(rest) ? asRun(rest) : inParts(rest));
        }
    }

    /** How far a commit in several parts has come, or -1 for one in a single request. Each key is sent twice. Any thread. */
    int percentDone() {
        return whole != null ? -1 : (int) Math.min(99, 100 * sentKeys.get() / (2L * buffer.size()));
    }

    long sentKeys() {
        return sentKeys.get();
    }

    /** The thread of a response may run the loop of a Store, which must not wait for the next part to come from the disk. */
    private CompletableFuture<Void> afterPart(CompletableFuture<Void> sent, int keys) {
        Executor reader = buffer.isSpilled() ? client.environment().fileThreads()::execute : Runnable::run;
        CompletableFuture<Void> ended = new CompletableFuture<>();
        var unused = sent.whenComplete((done, failure) -> reader.execute(() -> {
            if (failure == null) {
                sentKeys.addAndGet(keys);
                ended.complete(null);
            } else {
                ended.completeExceptionally(failure);
            }
        }));
        return ended;
    }

    /** Creates the request for some keys of a Region; null if no request is necessary. */
    interface RequestMaker {
        RegionRequest.Builder make(List<Mutation> keys);
    }

    /**
     * Sends a request to each Region of the transaction, after its outcome is known. An unreachable Region does not stop
     * the others; readers resolve its locks.
     *
     * @param last the last key to process, or null for all
     * @param runs see {@link #send}
     */
    void sendToEachRegion(ByteString last, TwoPhaseRuns.Phase runs, RequestMaker maker) {
        Request request = (target, untilNs) -> {
            RegionRequest.Builder made = maker.make(target.keys);
            return made == null
                    ? CompletableFuture.completedFuture(List.of())
                    : client.router()
                            .call(target.route, made.setSpansRegions(target.spansRegions), untilNs)
                            .thenApply(result -> {
                                answers.addAndGet(result.response() == null ? 0 : 1);
                                return target.keysLeft(result);
                            });
        };
        remaining = send(false, last, null, request, runs);
    }

    /** Like {@link #remaining}, but also completes when no Region has answered for the time of one operation. Never fails. */
    CompletableFuture<Void> awaitRemainingWhileAnswered() {
        long before = answers.get();
        long timeoutNs = client.settings().operationTimeoutMs() * 1_000_000L;
        return CompletableFuture.anyOf(
                        remaining, client.later(timeoutNs, () -> CompletableFuture.completedFuture(null)))
                .handle((done, failure) -> failure == null && !remaining.isDone() && answers.get() > before)
                .thenCompose(
                        goesOn -> goesOn ? awaitRemainingWhileAnswered() : CompletableFuture.completedFuture(null));
    }

    /** Completes when the requests of {@link #sendToEachRegion} have ended. */
    CompletableFuture<Void> remaining() {
        return remaining;
    }

    static boolean isAbove(ByteString a, ByteString b) {
        return ByteString.unsignedLexicographicalComparator().compare(a, b) > 0;
    }

    private CompletableFuture<Void> toRegions(
            List<Mutation> part, int concurrency, boolean spans, LongSupplier deadlineNs, Request request) {
        if (deadlineNs == null) {
            long untilNs = client.router().deadlineNs();
            return toRegions(part, concurrency, spans, () -> untilNs, request);
        }
        return client.group(part, key -> key.getKey().toByteArray(), deadlineNs.getAsLong())
                .thenCompose(groups -> {
                    List<Supplier<CompletableFuture<Void>>> requests = new ArrayList<>();
                    for (Target target : targets(groups, spans)) {
                        requests.add(() -> request.send(target, deadlineNs.getAsLong())
                                .thenCompose(left -> left.isEmpty()
                                        ? CompletableFuture.completedFuture(null)
                                        : client.regroup(
                                                deadlineNs.getAsLong(),
                                                () -> toRegions(
                                                        left,
                                                        target.spansRegions ? concurrency : 1,
                                                        false,
                                                        deadlineNs,
                                                        request))));
                    }
                    return MessageGroup.run(() -> ConcurrentRequests.run(requests, concurrency));
                });
    }

    private static List<Target> targets(Map<Route, List<Mutation>> groups, boolean spans) {
        List<Target> targets = new ArrayList<>();
        Map<Long, Target> byStore = new TreeMap<>();
        groups.forEach((route, keys) -> {
            Target target = new Target(route, keys, false);
            long storeId = route.leaderStoreId();
            if (spans && storeId != 0) {
                byStore.merge(storeId, target, CommitBatcher::join);
            } else {
                targets.add(target);
            }
        });
        targets.addAll(byStore.values());
        return targets;
    }

    private static Target join(Target first, Target next) {
        first.keys.addAll(next.keys);
        // A stale route may overlap another one.
        first.keys.sort(Comparator.comparing(Mutation::getKey, ByteString.unsignedLexicographicalComparator()));
        return new Target(first.route, first.keys, true);
    }
}
