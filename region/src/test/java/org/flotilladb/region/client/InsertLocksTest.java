package org.flotilladb.region.client;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.flotilladb.proto.KeyValue;
import org.flotilladb.proto.LockKeysRequest;
import org.flotilladb.proto.LockKeysResponse;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.PrewriteResponse;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.UnlockKeysResponse;
import org.junit.jupiter.api.Test;

/** Locks for the keys that a transaction inserts. */
class InsertLocksTest {
    private static final byte[] VALUE = {'v'};

    private final RowsInRegions rows = new RowsInRegions();
    private final Transaction transaction = rows.client().begin(true);

    @Test
    void lockNewSendsFewRequestsToEachRegion() {
        List<byte[]> keys = new ArrayList<>();
        IntStream.range(0, 1500).forEach(i -> keys.add(key(String.format("a%04d", i))));
        IntStream.range(0, 500).forEach(i -> keys.add(key(String.format("z%04d", i))));
        assertTrue(transaction.lockNew(keys, 1000).join().existing().isEmpty());
        assertEquals(List.of(1024, 476, 500), rows.lockRequests);
    }

    @Test
    void lockNewReportsAndReleasesExistingKey() {
        rows.committed.put("b", 1L);
        InsertLockResult found = transaction.lockNew(keys("a", "b", "z"), 1000).join();
        assertEquals(1, found.existing().size());
        assertArrayEquals(VALUE, found.existing().get(key("b")));
        assertFalse(found.foundNewer());
        assertEquals(List.of("b"), rows.unlocked);
    }

    @Test
    void lockNewReportsRowNewerThanStatement() {
        long readTs = transaction.readTs().join();
        rows.committed.put("b", readTs + 1);
        rows.timestamps(10);
        InsertLockResult found = transaction.lockNew(keys("b"), 1000).join();
        assertTrue(found.foundNewer());
        assertArrayEquals(VALUE, found.existing().get(key("b")));
    }

    @Test
    void rollbackReleasesLockOfUndoneInsert() {
        transaction.readTs().join();
        transaction.insert(key("a"), VALUE);
        long mark = transaction.mark();
        transaction.insert(key("b"), VALUE);
        transaction.lockNew(keys("a", "b"), 1000).join();
        transaction.rollbackTo(mark);
        assertEquals(List.of("b"), rows.unlocked);
        transaction.commit().join();
        assertEquals(
                List.of("a"),
                rows.prewritten.stream()
                        .map(each -> each.getKey().toStringUtf8())
                        .toList());
    }

    @Test
    void heartbeatLeavesNoLockOfInsertThatWasUndoneMeanwhile() {
        transaction.readTs().join();
        long mark = transaction.mark();
        transaction.insert(key("b"), VALUE);
        transaction.lockNew(keys("b"), 1000).join();
        rows.beforeHeartbeat = () -> transaction.rollbackTo(mark);
        while (rows.lockRequests.size() < 3) {
            assertTrue(rows.time.step());
        }
        assertEquals(List.of(1, 0, 1), rows.lockRequests);
        assertEquals(List.of("b", "b"), rows.unlocked);
    }

    @Test
    void lockOfInsertedRowNeedsNoRequest() {
        transaction.readTs().join();
        transaction.insert(key("a"), VALUE);
        transaction.lockNew(keys("a"), 1000).join();
        assertArrayEquals(VALUE, transaction.lock(key("a"), 1000).join());
        assertEquals(List.of(1), rows.lockRequests);
    }

    /** Two Regions with the boundary "m". They grant every lock. */
    private static final class RowsInRegions extends SmallCluster {
        /** The committed rows with their commit timestamps. */
        final TreeMap<String, Long> committed = new TreeMap<>();

        final List<Integer> lockRequests = new ArrayList<>();
        final List<String> unlocked = new ArrayList<>();
        final List<Mutation> prewritten = new ArrayList<>();

        Runnable beforeHeartbeat = () -> {};

        RowsInRegions() {
            super(List.of(region(9, "", "m"), region(10, "m", "")));
        }

        @Override
        void command(RegionRequest request, ResponseHandler handler) {
            if (request.hasLockKeys()) {
                if (request.getLockKeys().getKeep()) {
                    beforeHeartbeat.run();
                }
                lockRequests.add(request.getLockKeys().getKeysCount());
                answer(handler, RegionResponse.newBuilder().setLockKeys(lock(request.getLockKeys())));
            } else if (request.hasUnlockKeys()) {
                request.getUnlockKeys().getKeysList().forEach(key -> unlocked.add(key.toStringUtf8()));
                answer(handler, RegionResponse.newBuilder().setUnlockKeys(UnlockKeysResponse.getDefaultInstance()));
            } else if (request.hasPrewrite()) {
                prewritten.addAll(request.getPrewrite().getMutationsList());
                answer(
                        handler,
                        RegionResponse.newBuilder()
                                .setPrewrite(PrewriteResponse.newBuilder().setOnePhaseCommitTs(timestamps(1))));
            }
        }

        private LockKeysResponse.Builder lock(LockKeysRequest request) {
            LockKeysResponse.Builder answer = LockKeysResponse.newBuilder();
            for (ByteString key : request.getKeysList()) {
                Long commitTs = committed.get(key.toStringUtf8());
                if (commitTs != null) {
                    answer.setNewestCommitTs(Math.max(answer.getNewestCommitTs(), commitTs));
                    answer.addRows(KeyValue.newBuilder().setKey(key).setValue(ByteString.copyFrom(VALUE)));
                }
            }
            // Like a leader: for a version above the requested timestamp, the client must send another request.
            return answer.getNewestCommitTs() > request.getForUpdateTs() ? answer.clearRows() : answer;
        }
    }

    private static byte[] key(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static List<byte[]> keys(String... texts) {
        List<byte[]> keys = new ArrayList<>();
        for (String text : texts) {
            keys.add(key(text));
        }
        return keys;
    }
}
