package org.flotilladb.region.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import org.flotilladb.proto.CheckStatusResponse;
import org.flotilladb.proto.KeyValue;
import org.flotilladb.proto.LockInfo;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.ResolveLockResponse;
import org.flotilladb.proto.ScanResponse;
import org.flotilladb.region.runtime.LocalReads;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Reads of rows whose locks were orphaned, because the client of a large transaction failed after the commit of the
 * primary.
 */
class OrphanedLocksTest {
    private static final int LOCKS = 5000;
    /** The number of locks that a Region resolves with one request. */
    private static final int RESOLVED_PER_REQUEST = 1024;

    private static final ByteString PRIMARY = ByteString.copyFromUtf8("a");
    private static final long START_TS = 50;

    private final OneRegion region = new OneRegion();
    private final TransactionClient client = region.client();

    @ParameterizedTest
    @CsvSource({"COMMITTED, 5000", "ROLLED_BACK, 0"})
    void readerResolvesOrphanedLocksInBatches(CheckStatusResponse.State state, int rows) {
        region.state = state;
        Transaction reader = client.begin(IsolationLevel.SNAPSHOT);
        int read = 0;
        byte[] at = new byte[0];
        while (at != null) {
            LocalReads.Page page = reader.scan(at, null, false, 500, 1 << 20).join();
            read += page.rows().size();
            at = page.resumeKey();
        }
        assertEquals(rows, read);
        assertEquals(1, region.statusAsked, "the status of an ended transaction must be read only once");
        assertTrue(
                region.resolved <= 2 + LOCKS / RESOLVED_PER_REQUEST,
                region.resolved + " requests for " + LOCKS + " locks of one transaction in one Region");
    }

    private static ByteString key(int number) {
        return ByteString.copyFrom(
                ByteBuffer.allocate(5).put((byte) 'b').putInt(number).array());
    }

    /** The rows of one transaction, which are locked until a reader resolves their locks. */
    private static final class OneRegion extends SmallCluster {
        CheckStatusResponse.State state;
        int statusAsked;
        int resolved;
        private final TreeSet<ByteString> locks = new TreeSet<>(ByteString.unsignedLexicographicalComparator());
        private final TreeMap<ByteString, ByteString> committed =
                new TreeMap<>(ByteString.unsignedLexicographicalComparator());

        OneRegion() {
            for (int i = 0; i < LOCKS; i++) {
                locks.add(key(i));
            }
        }

        @Override
        void command(RegionRequest request, ResponseHandler handler) {
            answer(handler, answer(request));
        }

        private RegionResponse.Builder answer(RegionRequest request) {
            RegionResponse.Builder answer = RegionResponse.newBuilder();
            if (request.hasScan()) {
                return answer.setScan(
                        page(request.getScan().getStart(), request.getScan().getLimit()));
            }
            if (request.hasCheckStatus()) {
                statusAsked++;
                return answer.setCheckStatus(CheckStatusResponse.newBuilder()
                        .setState(state)
                        .setCommitTs(state == CheckStatusResponse.State.COMMITTED ? START_TS + 1 : 0));
            }
            resolved++;
            List<ByteString> keys = request.getResolveLock().getKeysList();
            for (ByteString key :
                    keys.isEmpty() ? locks.stream().limit(RESOLVED_PER_REQUEST).toList() : keys) {
                if (locks.remove(key) && request.getResolveLock().getCommitTs() > 0) {
                    committed.put(key, key);
                }
            }
            return answer.setResolveLock(ResolveLockResponse.getDefaultInstance());
        }

        /** A lock ends the page before its key. A page that is empty for this reason contains the lock. */
        private ScanResponse.Builder page(ByteString start, int limit) {
            ScanResponse.Builder page = ScanResponse.newBuilder();
            ByteString lock = locks.ceiling(start);
            for (ByteString key : committed.tailMap(start).keySet()) {
                boolean ends = lock != null
                        && ByteString.unsignedLexicographicalComparator().compare(lock, key) < 0;
                if (ends || page.getRowsCount() == limit) {
                    return page.setMore(true).setResumeKey(ends ? lock : key);
                }
                page.addRows(KeyValue.newBuilder().setKey(key).setValue(key));
            }
            if (lock == null) {
                return page;
            }
            if (page.getRowsCount() == 0) {
                page.setLocked(LockInfo.newBuilder()
                        .setKey(lock)
                        .setPrimary(PRIMARY)
                        .setStartTs(START_TS)
                        .setTtlMs(1000));
            }
            return page.setMore(true).setResumeKey(lock);
        }
    }
}
