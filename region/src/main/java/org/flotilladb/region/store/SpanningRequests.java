package org.flotilladb.region.store;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.flotilladb.proto.AsyncCommitLimits;
import org.flotilladb.proto.CommitResponse;
import org.flotilladb.proto.MessageGroup;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.PrewriteResponse;
import org.flotilladb.proto.RegionPeers;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.store.common.RegionErrors;
import org.flotilladb.region.store.replica.ReadState;
import org.flotilladb.region.store.replica.ReadStates;

/**
 * Divides a request of an async commit among the Regions that this Store leads, and joins their responses. Each part is an ordinary
 * request, with all checks of its Region, so the view of the Regions may be outdated. Thread-safe.
 */
final class SpanningRequests {
    private final ReadStates states;
    private final FailPoints failPoints;

    /** The keys of one Region, with their mutations if the request is a prewrite. */
    private record Part(ReadState state, List<ByteString> keys, List<Mutation> mutations) {}

    SpanningRequests(ReadStates states, FailPoints failPoints) {
        this.states = states;
        this.failPoints = failPoints;
    }

    /** @param execute passes a request to its Region */
    void handle(
            RegionRequest request,
            Consumer<RegionResponse> answer,
            BiConsumer<RegionRequest, Consumer<RegionResponse>> execute) {
        List<Mutation> mutations = request.getPrewrite().getMutationsList();
        int count = mutations.size() + request.getCommit().getKeysCount();
        boolean isValid = request.hasCommit() || request.getPrewrite().getAsyncCommit();
        if (!isValid || request.hasLate() || count == 0 || count > AsyncCommitLimits.MAX_KEYS) {
            answer.accept(
                    RegionErrors.changeRefused("invalid request: only the keys of an async commit may span Regions"));
            return;
        }
        Joined joined = new Joined(request.hasCommit(), count, answer, failPoints);
        ReadStates.View view = states.view();
        TreeMap<Long, Part> parts = new TreeMap<>();
        for (int i = 0; i < count; i++) {
            ByteString key = request.hasCommit()
                    ? request.getCommit().getKeys(i)
                    : mutations.get(i).getKey();
            ReadState state = view.at(key.toByteArray());
            if (state == null || !state.leads()) {
                joined.add(List.of(key), RegionErrors.notReady("this Store does not lead the Region of the key"));
                continue;
            }
            Part part = parts.computeIfAbsent(
                    state.region().getId(), id -> new Part(state, new ArrayList<>(2), new ArrayList<>(2)));
            part.keys.add(key);
            if (request.hasPrewrite()) {
                part.mutations.add(mutations.get(i));
            }
        }
        // So that the parts share a round, and its sync.
        MessageGroup.run(() -> {
            parts.forEach((id, part) -> execute.accept(
                    requestFor(part, request, id.equals(parts.firstKey())),
                    response -> joined.add(part.keys, response)));
            return null;
        });
    }

    private static RegionRequest requestFor(Part part, RegionRequest whole, boolean isFirst) {
        RegionRequest.Builder request =
                RegionPeers.request(part.state.region(), part.state.peer().peerId());
        if (whole.hasPrewrite()) {
            return request.setPrewrite(
                            whole.getPrewrite().toBuilder().clearMutations().addAllMutations(part.mutations))
                    .build();
        }
        // The locks have decided, so the primary matters only to the counter of commits.
        return request.setCommit(whole.getCommit().toBuilder()
                        .clearKeys()
                        .addAllKeys(part.keys)
                        .setWithPrimary(isFirst && whole.getCommit().getWithPrimary()))
                .build();
    }

    /** Responds when each key has a response. Only then does the client know that no part is still running. */
    static final class Joined {
        private final boolean commits;
        private final Consumer<RegionResponse> answer;
        private final FailPoints failPoints;
        private final RegionResponse.Builder whole = RegionResponse.newBuilder();
        private final PrewriteResponse.Builder locks = PrewriteResponse.newBuilder();
        private int openKeys;

        Joined(boolean commits, int keys, Consumer<RegionResponse> answer, FailPoints failPoints) {
            this.commits = commits;
            this.openKeys = keys;
            this.answer = answer;
            this.failPoints = failPoints;
        }

        void add(List<ByteString> keys, RegionResponse part) {
            if (isLast(keys, part)) {
                answer.accept(
                        (commits ? whole.setCommit(CommitResponse.getDefaultInstance()) : whole.setPrewrite(locks))
                                .build());
            }
        }

        private synchronized boolean isLast(List<ByteString> keys, RegionResponse part) {
            PrewriteResponse prewrite = part.getPrewrite();
            if (part.getError().hasOutcomeUnknown()) {
                // These keys may get their locks, so the client must not take them for missing.
                whole.setError(part.getError());
            } else if (part.hasError() ? !failPoints.hit("async-failed-part-unseen") : prewrite.getErrorsCount() > 0) {
                whole.addAllKeysLeft(keys);
                locks.addAllErrors(prewrite.getErrorsList());
            } else {
                long knownTs = failPoints.hit("async-commit-ts-of-one-part") ? 0 : locks.getMinCommitTs();
                locks.setMinCommitTs(Math.max(knownTs, prewrite.getMinCommitTs()))
                        .setOnePhaseCommitTs(Math.max(locks.getOnePhaseCommitTs(), prewrite.getOnePhaseCommitTs()))
                        .setHasWaiters(locks.getHasWaiters() || prewrite.getHasWaiters());
            }
            openKeys -= keys.size();
            return openKeys == 0;
        }
    }
}
