package org.flotilladb.region.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.proto.CommitResponse;
import org.flotilladb.proto.EpochNotMatch;
import org.flotilladb.proto.KeyError;
import org.flotilladb.proto.PrewriteResponse;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionEpoch;
import org.flotilladb.proto.RegionError;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.RollbackResponse;
import org.junit.jupiter.api.Test;

/**
 * Commits of many keys in one Region. Each request must be small, because a Store processes one request at a time, and
 * only a few may be in progress.
 */
class LargeCommitTest {
    private static final int KEYS = 100_000;
    private static final long OPERATION_TIMEOUT_MS = 1000;
    private static final int MAX_REQUEST_KEYS = 4096;
    private static final int MAX_CONCURRENT_REQUESTS = 8;
    private static final ByteString MIDDLE = ByteString.copyFrom(key(KEYS / 2));
    private final OneStore store = new OneStore();
    private final TransactionClient client = store.client(OPERATION_TIMEOUT_MS);

    @Test
    void commitDividesKeysIntoSmallRequests() {
        CompletableFuture<Void> commit = transaction().commit();
        store.answerAll();
        assertTrue(commit.isDone());
        commit.join();
        assertEquals(KEYS, store.prewritten.size());
        assertEquals(KEYS, store.committed.size());
        assertEquals(0, store.rolledBack.size());
    }

    @Test
    void rejectedPrewriteRollsBackOnlyPrewrittenKeys() {
        store.rejectFrom = 20_000;
        CompletableFuture<Void> commit = transaction().commit();
        store.answerAll();
        assertTrue(commit.isCompletedExceptionally());
        assertEquals(store.prewritten, store.rolledBack);
        assertTrue(store.prewritten.size() < KEYS, store.prewritten.size() + " keys were prewritten");
        assertEquals(0, store.committed.size());
    }

    @Test
    void transactionThatFitsOneRequestCommitsInOnePhase() {
        Transaction transaction = client.begin(true);
        for (int i = 0; i < MAX_REQUEST_KEYS; i++) {
            transaction.put(key(i), new byte[] {1});
        }
        CompletableFuture<Void> commit = transaction.commit();
        store.answerAll();
        commit.join();
        assertEquals(1, store.requests);
        assertEquals(1, client.onePhaseCommits());
    }

    @Test
    void commitFollowsKeysAfterRegionSplit() {
        CompletableFuture<Void> commit = transaction().commit();
        store.splitAtFirstCommit = true;
        store.answerAll();
        commit.join();
        assertEquals(KEYS, store.committed.size());
    }

    @Test
    void commitWaitsForItsOtherKeysWhileTheStoreAnswers() {
        CompletableFuture<Void> commit = transaction().commit();
        while (store.committed.size() < KEYS * 2 / 3) {
            store.waiting.remove().run();
            store.pass(store.committed.isEmpty() ? 0 : OPERATION_TIMEOUT_MS / 10);
        }
        assertFalse(commit.isDone());

        store.pass(3 * OPERATION_TIMEOUT_MS);

        assertTrue(commit.isDone() && !commit.isCompletedExceptionally());
    }

    private Transaction transaction() {
        Transaction transaction = client.begin(true);
        for (int i = 0; i < KEYS; i++) {
            transaction.put(key(i), new byte[] {1});
        }
        return transaction;
    }

    private static byte[] key(int number) {
        return ByteBuffer.allocate(4).putInt(number).array();
    }

    /** Delays all responses until {@link #answerAll}, and then sends them in the order of the requests. */
    private static final class OneStore extends SmallCluster {
        final Set<ByteString> prewritten = new HashSet<>();
        final Set<ByteString> committed = new HashSet<>();
        final Set<ByteString> rolledBack = new HashSet<>();
        int rejectFrom = Integer.MAX_VALUE;
        boolean splitAtFirstCommit;
        int requests;
        private final ArrayDeque<Runnable> waiting = new ArrayDeque<>();
        private boolean split;

        private static Region half(long id, ByteString start, ByteString end) {
            return REGION.toBuilder()
                    .setId(id)
                    .setStart(start)
                    .setEnd(end)
                    .setEpoch(RegionEpoch.newBuilder().setRangeVersion(2))
                    .build();
        }

        void pass(long durationMs) {
            long untilNs = time.nowNs() + durationMs * 1_000_000L;
            while (time.nextNs() <= untilNs) {
                time.step();
            }
            time.advanceTo(untilNs);
        }

        void answerAll() {
            while (!waiting.isEmpty()) {
                assertTrue(waiting.size() <= MAX_CONCURRENT_REQUESTS, waiting.size() + " concurrent requests");
                waiting.poll().run();
            }
        }

        @Override
        void command(RegionRequest sent, ResponseHandler handler) {
            requests++;
            waiting.add(() -> answer(handler, answer(sent)));
        }

        private RegionResponse.Builder answer(RegionRequest request) {
            List<ByteString> keys = new ArrayList<>();
            RegionResponse.Builder answer = RegionResponse.newBuilder();
            if (split
                    && request.getContext().getRegionId() == REGION.getId()
                    && request.getContext().getEpoch().equals(REGION.getEpoch())) {
                return answer.setError(RegionError.newBuilder()
                        .setEpochNotMatch(EpochNotMatch.newBuilder()
                                .addCurrentRegions(half(9, ByteString.EMPTY, MIDDLE))
                                .addCurrentRegions(half(10, MIDDLE, ByteString.EMPTY))));
            }
            if (request.hasPrewrite()) {
                request.getPrewrite().getMutationsList().forEach(each -> keys.add(each.getKey()));
                boolean onePhase = request.getPrewrite().getOnePhase();
                assertFalse(onePhase && keys.size() > MAX_REQUEST_KEYS, "one phase of " + keys.size());
                prewritten.addAll(keys);
                PrewriteResponse.Builder prewrite = PrewriteResponse.newBuilder();
                if (onePhase) {
                    prewrite.setOnePhaseCommitTs(timestamps(1));
                } else if (prewritten.size() > rejectFrom) {
                    prewrite.addErrors(KeyError.newBuilder().setRefused("rejected by the test"));
                }
                answer.setPrewrite(prewrite);
            } else if (request.hasCommit()) {
                split = splitAtFirstCommit;
                keys.addAll(request.getCommit().getKeysList());
                committed.addAll(keys);
                answer.setCommit(CommitResponse.getDefaultInstance());
            } else {
                keys.addAll(request.getRollback().getKeysList());
                rolledBack.addAll(keys);
                answer.setRollback(RollbackResponse.getDefaultInstance());
            }
            assertTrue(keys.size() <= MAX_REQUEST_KEYS, keys.size() + " keys in a request");
            return answer;
        }
    }
}
