package org.flotilladb.region.client;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.flotilladb.proto.KeyValue;
import org.flotilladb.proto.LockKeysResponse;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.UnlockKeysResponse;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Responses that arrive after the caller has stopped waiting for them. */
class LateResponsesTest {
    private static final byte[] KEY = {'k'};
    private static final byte[] OTHER = {'o'};
    private static final byte[] VALUE = {'v'};

    private final LateNetwork network = new LateNetwork();
    private final TransactionClient client = network.client();

    @ParameterizedTest
    @MethodSource("nextCalls")
    void lateLockIsReleasedAfterNextCall(Step next) {
        Transaction transaction = client.begin(true);
        CompletableFuture<byte[]> lock = transaction.lock(KEY, 50);
        assertFalse(lock.isDone());
        next.of(transaction);
        network.unlocked.clear();
        network.release();
        assertTrue(lock.isCompletedExceptionally());
        assertNull(transaction.buffer().get(KEY));
        assertEquals(List.of("k"), network.unlocked);
    }

    @Test
    void nextCallCancelsPendingLockRequest() {
        Transaction transaction = client.begin(true);
        transaction.lock(KEY, 50);
        transaction.rollbackTo(0);
        assertEquals(List.of("k"), network.unlocked);
    }

    @Test
    void grantedLockIsHeldUntilRollback() {
        Transaction transaction = client.begin(true);
        CompletableFuture<byte[]> lock = transaction.lock(KEY, 50);
        network.release();
        assertArrayEquals(VALUE, lock.join());
        assertTrue(transaction.buffer().get(KEY).held());
        transaction.rollbackTo(0);
        transaction.beginStatement();
        assertEquals(List.of(), network.unlocked);
        transaction.rollback();
        assertEquals(List.of("all"), network.unlocked);
    }

    @Test
    void lateLockOfHeldKeyRemainsHeld() {
        Transaction transaction = client.begin(true);
        transaction.lock(KEY, 50);
        network.release();
        transaction.lock(KEY, 50);
        transaction.rollbackTo(transaction.mark());
        network.release();
        assertTrue(transaction.buffer().get(KEY).held());
        assertEquals(List.of(), network.unlocked);
    }

    @Test
    void lateLockOfKeyRequestedAgainIsNotReleased() {
        Transaction transaction = client.begin(true);
        transaction.lock(KEY, 50);
        CompletableFuture<byte[]> again = transaction.lock(KEY, 50);
        network.unlocked.clear();
        network.release();
        assertArrayEquals(VALUE, again.join());
        assertEquals(List.of(), network.unlocked);
    }

    @Test
    void nextStatementIgnoresLateTimestamp() {
        Transaction transaction = client.begin(true);
        network.lateTimestamps = true;
        CompletableFuture<Long> old = transaction.readTs();
        transaction.beginStatement();
        CompletableFuture<Long> fresh = transaction.readTs();
        network.release();
        assertTrue(fresh.join() > old.join(), fresh.join() + " after " + old.join());
        assertEquals(fresh.join(), transaction.readTs().join());
        assertEquals(fresh.join(), transaction.startTs());
    }

    @Test
    void snapshotTransactionReadsAtOneTimestampAfterTwoRequests() {
        Transaction transaction = client.begin(false);
        network.lateTimestamps = true;
        CompletableFuture<Long> one = transaction.readTs();
        CompletableFuture<Long> two = transaction.readTs();
        network.release();
        network.release();
        assertEquals(one.join(), two.join());
        assertEquals(one.join(), transaction.startTs());
    }

    /**
     * Delays the responses to lock requests, and to timestamp requests on demand, until {@link #release}. Sends all
     * other responses immediately.
     */
    private static final class LateNetwork extends SmallCluster {
        final ArrayDeque<Runnable> late = new ArrayDeque<>();
        final List<String> unlocked = new ArrayList<>();
        boolean lateTimestamps;

        @Override
        void placed(PlacementResponse answer, ResponseHandler handler) {
            deliver(lateTimestamps && answer.hasTimestamp(), () -> super.placed(answer, handler));
        }

        @Override
        void command(RegionRequest region, ResponseHandler handler) {
            if (region.hasLockKeys()) {
                ByteString key = region.getLockKeys().getKeys(0);
                deliver(
                        true,
                        () -> answer(
                                handler,
                                RegionResponse.newBuilder()
                                        .setLockKeys(LockKeysResponse.newBuilder()
                                                .addRows(KeyValue.newBuilder()
                                                        .setKey(key)
                                                        .setValue(ByteString.copyFrom(VALUE))))));
            } else if (region.hasUnlockKeys()) {
                region.getUnlockKeys().getKeysList().forEach(key -> unlocked.add(key.toStringUtf8()));
                if (region.getUnlockKeys().getKeysCount() == 0) {
                    unlocked.add("all");
                }
                answer(handler, RegionResponse.newBuilder().setUnlockKeys(UnlockKeysResponse.getDefaultInstance()));
            }
        }

        private void deliver(boolean isLate, Runnable answer) {
            if (isLate) {
                late.add(answer);
            } else {
                answer.run();
            }
        }

        void release() {
            while (!late.isEmpty()) {
                late.poll().run();
            }
        }
    }

    private interface Step {
        void of(Transaction transaction);
    }

    static Stream<Named<Step>> nextCalls() {
        return Stream.of(
                Named.of("rolls back its statement", transaction -> transaction.rollbackTo(0)),
                Named.of("starts another statement", Transaction::beginStatement),
                Named.of("writes", transaction -> transaction.put(OTHER, VALUE)),
                Named.of("reads its buffer", Transaction::buffer),
                Named.of("rolls back", Transaction::rollback),
                Named.of("commits", Transaction::commit));
    }
}
