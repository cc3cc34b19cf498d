package org.flotilladb.region.store.mvcc;

import com.google.protobuf.UnsafeByteOperations;
import java.util.Arrays;
import org.flotilladb.proto.ListLocksRequest;
import org.flotilladb.proto.ListLocksResponse;
import org.flotilladb.proto.Region;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvStore;

/** Lists the locks in a Region, one page at a time. */
public final class LockLister {
    private static final int MAX_LOOKED_AT = 4096;
    private static final int MAX_LISTED = 512;

    private LockLister() {}

    /** One page of the requested locks. Its resume key continues the list, in this Region or in the next one. */
    public static ListLocksResponse page(KvReader reader, Region region, ListLocksRequest request) {
        byte[] start = later(request.getStart().toByteArray(), region.getStart().toByteArray());
        byte[] end = request.getEnd().toByteArray();
        byte[] regionEnd = region.getEnd().toByteArray();
        boolean goesOn = regionEnd.length > 0 && (end.length == 0 || Arrays.compareUnsigned(regionEnd, end) < 0);
        ListLocksResponse.Builder answer = ListLocksResponse.newBuilder();
        byte[] lower = MvccKeys.lowerBound(start);
        int looked = 0;
        try (KvCursor cursor =
                reader.cursor(KvStore.Family.LOCK, lower, MvccKeys.upperBound(goesOn ? regionEnd : end))) {
            for (boolean more = cursor.seek(lower); more; more = cursor.next()) {
                byte[] key = MvccKeys.userKey(cursor.key());
                if (looked++ >= MAX_LOOKED_AT || answer.getLocksCount() >= MAX_LISTED) {
                    return answer.setResumeKey(UnsafeByteOperations.unsafeWrap(key))
                            .build();
                }
                LockRecord lock = LockRecord.decode(cursor.value());
                if (lock.startTs() <= request.getMaxStartTs() && !MvccKeys.isLockCopy(cursor.key())) {
                    answer.addLocks(lock.info(key));
                }
            }
        }
        return goesOn ? answer.setResumeKey(region.getEnd()).build() : answer.build();
    }

    private static byte[] later(byte[] a, byte[] b) {
        return Arrays.compareUnsigned(a, b) >= 0 ? a : b;
    }
}
