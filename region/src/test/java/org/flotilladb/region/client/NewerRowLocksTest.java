package org.flotilladb.region.client;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.proto.KeyValue;
import org.flotilladb.proto.LockKeysResponse;
import org.flotilladb.proto.MessageTransport.ResponseHandler;
import org.flotilladb.proto.PrewriteResponse;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.junit.jupiter.api.Test;

/** A lock under READ COMMITTED returns a row that was committed after the timestamp of its statement. */
class NewerRowLocksTest {
    private static final byte[] KEY = {1};

    private final List<RegionRequest> requests = new ArrayList<>();
    private long newestTs;

    private final SmallCluster cluster = new SmallCluster() {

        @Override
        void command(RegionRequest request, ResponseHandler handler) {
            requests.add(request);
            if (newestTs == 0) {
                // A leader has chosen the highest possible commit timestamp: one above the last allocated timestamp.
                newestTs = timestamps(1) + 1;
            }
            ByteString key = ByteString.copyFrom(KEY);
            answer(
                    handler,
                    request.hasLockKeys()
                            ? RegionResponse.newBuilder()
                                    .setLockKeys(LockKeysResponse.newBuilder()
                                            .setNewestCommitTs(newestTs)
                                            .addRows(KeyValue.newBuilder()
                                                    .setKey(key)
                                                    .setValue(key)))
                            : RegionResponse.newBuilder()
                                    .setPrewrite(PrewriteResponse.newBuilder().setOnePhaseCommitTs(newestTs + 1)));
        }
    };

    @Test
    void commitAfterNewerRowIsVisibleAtNextTimestamp() {
        update();

        assertEquals(2, requests.size());
        assertEquals(newestTs, requests.get(1).getPrewrite().getMutations(0).getForUpdateTs());
        assertTrue(cluster.timestamps(1) >= newestTs + 1, "the next reader would miss the commit");
    }

    private void update() {
        Transaction transaction = cluster.client().begin(true);
        transaction.readTs().join();
        assertArrayEquals(KEY, transaction.lock(KEY, 100).join());
        transaction.put(KEY, KEY);
        transaction.commit().join();
    }
}
