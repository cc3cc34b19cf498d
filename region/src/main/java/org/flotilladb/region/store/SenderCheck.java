package org.flotilladb.region.store;

import org.flotilladb.proto.GroupMessage;
import org.flotilladb.proto.RaftBatch;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.region.store.common.StoreCounters;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies that Raft messages name the Store from which they come. A vote, an acknowledgement or a heartbeat counts for
 * the Store in the message, which must be the one that the connection's handshake named. A batch with any other sender
 * is dropped as a whole and counted. Any thread.
 */
final class SenderCheck {
    private static final Logger LOG = LoggerFactory.getLogger(SenderCheck.class);

    private final StoreCounters counters;

    SenderCheck(StoreCounters counters) {
        this.counters = counters;
    }

    /**
     * @param senderStoreId the Store at the other end of the connection; 0 if it is unknown, and the batch is accepted
     */
    boolean accepts(RaftBatch batch, long senderStoreId) {
        if (senderStoreId == 0 || namesOnly(batch, senderStoreId)) {
            return true;
        }
        counters.count(StoreCounter.MESSAGES_IN_ANOTHER_NAME);
        long soFar = counters.get(StoreCounter.MESSAGES_IN_ANOTHER_NAME);
        if (Long.bitCount(soFar) == 1) {
            // Logs powers of two only, so that many such messages do not fill the log.
            LOG.warn(
                    "Dropping messages from Store {}: they name Store {} as their sender ({} such batches so far)",
                    Long.toHexString(senderStoreId),
                    Long.toHexString(otherName(batch, senderStoreId)),
                    soFar);
        }
        return false;
    }

    private static boolean namesOnly(RaftBatch batch, long storeId) {
        return otherName(batch, storeId) == storeId;
    }

    /**
     * The first other Store that a message names as its sender, or {@code storeId} if there is none. A Store that does
     * not know its id yet sends 0.
     */
    private static long otherName(RaftBatch batch, long storeId) {
        if (batch.getFromStore() != 0 && batch.getFromStore() != storeId) {
            return batch.getFromStore();
        }
        for (GroupMessage message : batch.getMessagesList()) {
            if (message.getFromStore() != 0 && message.getFromStore() != storeId) {
                return message.getFromStore();
            }
        }
        return storeId;
    }
}
