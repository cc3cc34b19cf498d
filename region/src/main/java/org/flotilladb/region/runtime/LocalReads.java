package org.flotilladb.region.runtime;

import java.util.List;
import org.flotilladb.proto.LockInfo;

/**
 * Reads from a Store in this process on the caller's thread, without a message. A read either returns the same result
 * as a request to the Store or is not served: the lease, applied index, max_ts, in-memory locks and Region epoch are
 * checked in the same way. Thread-safe.
 */
public interface LocalReads {
    /**
     * In place of the size of a page, for an ascending scan whose caller only counts the rows. They may then lack their keys
     * and values, and exceed the limit.
     */
    int ONLY_COUNT = -1;

    /** The size of the pages of a scan that reads its rows only once, so that they are not added to the row cache. */
    int BULK_BYTES = (1 << 20) + 1;

    /** The value at {@code readTs}, or {@link Read#NOT_SERVED} if the caller must send a request. */
    Read get(byte[] key, long readTs);

    /**
     * A page of {@code [start, end)}, which ends at the Region boundary at the latest. A null or empty end means the
     * end of the key space.
     *
     * @param limit the maximum number of rows, above 0
     */
    Page scan(byte[] start, byte[] end, boolean reverse, int limit, int maxBytes, long readTs);

    /** The result of a read: a value, a lock that blocks the read, or neither if there is no value. */
    record Read(byte[] value, LockInfo locked) {
        public static final Read NOT_SERVED = new Read(null, null);
        public static final Read ABSENT = new Read(null, null);
    }

    /**
     * Rows in key order. A lock ends the page before its key.
     *
     * @param resumeKey the start of the next page, or its exclusive end in a descending scan, possibly in the next
     *     Region; null after the last page
     */
    record Page(List<KvReader.Pair> rows, byte[] resumeKey, LockInfo locked) {
        public static final Page NOT_SERVED = new Page(List.of(), null, null);
    }
}
