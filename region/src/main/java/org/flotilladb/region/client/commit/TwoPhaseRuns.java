package org.flotilladb.region.client.commit;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.flotilladb.base.KeyRun;
import org.flotilladb.base.Optimization;
import org.flotilladb.proto.ClusterVersion;
import org.flotilladb.proto.CommitRequest;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.proto.MutationRuns;
import org.flotilladb.proto.PrewriteRequest;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.region.client.routing.RegionCache.Route;
import org.flotilladb.region.client.routing.RegionClient;

/**
 * Sends the consecutive new keys of a large commit as sorted runs, in both phases. A leader may refuse any run, and then gets its single
 * keys. See "Runs in two phases" in docs/internals/transactions.md. Thread-safe.
 */
final class TwoPhaseRuns {
    /** Below this size, the fsyncs of two files cost more than the single keys. */
    private static final long MIN_BYTES = 128 << 10;

    /** What the objects of a key take, as far as they bound the size of a run. */
    private static final int KEY_OVERHEAD_BYTES = 64;

    /** The keys of an UPDATE look like new ones. So after each refusal in a row, twice as many go without an attempt. */
    private static final int MAX_DOUBLINGS = 4;

    interface Phase {
        /** Keys with equal results may form a run. Null if the key is in none. Called for ascending keys, by one thread at a time. */
        Object runOf(Mutation key);

        /** Whether keys with the same {@link #runOf} should be sent as a run now. */
        boolean attempts(List<Mutation> keys);

        /** Completes with the number of first keys that a run can have, which is all if it has succeeded; or with -1 to group them again. */
        CompletableFuture<Integer> send(Route route, List<Mutation> keys, long deadlineNs);
    }

    private final RegionClient client;
    private final Prewriter prewriter;
    private final long minBytes;

    /** The last key of each run that has its locks, by its first key. */
    private final ConcurrentSkipListMap<ByteString, ByteString> locked =
            new ConcurrentSkipListMap<>(ByteString.unsignedLexicographicalComparator());

    private final AtomicInteger refusals = new AtomicInteger();
    private final AtomicInteger withoutAttempt = new AtomicInteger();

    TwoPhaseRuns(RegionClient client, Prewriter prewriter) {
        this.client = client;
        this.prewriter = prewriter;
        this.minBytes = CommitBatcher.hasTinyParts(client) ? 0 : MIN_BYTES;
    }

    static long sizeBytes(Mutation key) {
        return (long) KEY_OVERHEAD_BYTES + key.getKey().size() + key.getValue().size();
    }

    /** Returns null if the commit can have no runs. */
    Phase first(Prewriter.Protocol protocol) {
        boolean isPossible = client.placement().clusterVersion() >= ClusterVersion.SENT_RUNS
                && prewriter.primary().size() <= KeyRun.MAX_PRIMARY_BYTES
                && !Optimization.SORTED_RUNS.isOff();
        return isPossible ? new FirstPhase(protocol) : null;
    }

    /** Returns null if the first phase has had no runs. */
    Phase second(long commitTs) {
        return locked.isEmpty() ? null : new SecondPhase(commitTs);
    }

    private final class FirstPhase implements Phase {
        private final Prewriter.Protocol protocol;

        FirstPhase(Prewriter.Protocol protocol) {
            this.protocol = protocol;
        }

        /** The first byte is the kind of a key, and other databases have their keys between two kinds. */
        @Override
        public Object runOf(Mutation key) {
            boolean suits = (key.getKind() == MutationKind.PUT || key.getKind() == MutationKind.INSERT)
                    && key.getValue().size() < KeyRun.MAX_BYTES / 16
                    && !key.getKey().isEmpty()
                    && !key.getKey().equals(prewriter.primary());
            return suits ? key.getKey().byteAt(0) : null;
        }

        @Override
        public boolean attempts(List<Mutation> keys) {
            return keys.stream().mapToLong(TwoPhaseRuns::sizeBytes).sum() >= minBytes
                    && withoutAttempt.getAndUpdate(left -> Math.max(0, left - 1)) == 0;
        }

        @Override
        public CompletableFuture<Integer> send(Route route, List<Mutation> keys, long deadlineNs) {
            PrewriteRequest.Builder prewrite = prewriter.request(List.of(packed(keys)));
            protocol.prepare(prewrite, keys);
            return client.router()
                    .call(
                            route,
                            RegionRequest.newBuilder().setPrewrite(prewrite),
                            deadlineNs,
                            prewriter::extendDeadline)
                    .thenApply(result -> result.regroup() ? -1 : taken(keys, result.response()));
        }

        /** The single keys meet each error again, and handle it. */
        private int taken(List<Mutation> keys, RegionResponse response) {
            if (response == null || response.getPrewrite().getOnePhaseCommitTs() > 0) {
                return 0;
            } else if (response.getPrewrite().getErrorsCount() == 0) {
                locked.put(keys.getFirst().getKey(), keys.getLast().getKey());
                prewriter.extendDeadline();
                refusals.set(0);
                withoutAttempt.set(0);
                return keys.size();
            }
            ByteString used = response.getPrewrite().getErrors(0).getAlreadyExists();
            List<Mutation> before = keys.stream()
                    .takeWhile(key -> CommitBatcher.isAbove(used, key.getKey()))
                    .toList();
            if (before.size() < keys.size()
                    && before.stream().mapToLong(TwoPhaseRuns::sizeBytes).sum() > minBytes) {
                return before.size();
            }
            withoutAttempt.set((1 << Math.min(refusals.getAndIncrement(), MAX_DOUBLINGS)) - 1);
            return 0;
        }
    }

    private static Mutation packed(List<Mutation> keys) {
        return Mutation.newBuilder()
                .setKind(MutationKind.RUN)
                .setKey(keys.getFirst().getKey())
                .setValue(MutationRuns.pack(keys))
                .build();
    }

    private final class SecondPhase implements Phase {
        private final long commitTs;

        SecondPhase(long commitTs) {
            this.commitTs = commitTs;
        }

        @Override
        public Object runOf(Mutation key) {
            Map.Entry<ByteString, ByteString> run = locked.floorEntry(key.getKey());
            return run == null || CommitBatcher.isAbove(key.getKey(), run.getValue()) ? null : run.getKey();
        }

        @Override
        public boolean attempts(List<Mutation> keys) {
            return true;
        }

        @Override
        public CompletableFuture<Integer> send(Route route, List<Mutation> keys, long deadlineNs) {
            CommitRequest.Builder commit = CommitRequest.newBuilder()
                    .setIsRun(true)
                    .addKeys(keys.getFirst().getKey())
                    .addKeys(keys.getLast().getKey())
                    .setStartTs(prewriter.startTs())
                    .setCommitTs(commitTs);
            return client.router()
                    .call(route, RegionRequest.newBuilder().setCommit(commit), deadlineNs)
                    .thenApply(result -> result.regroup()
                            ? -1
                            : result.response() == null
                                            || result.response().getCommit().hasError()
                                    ? 0
                                    : keys.size());
        }
    }
}
