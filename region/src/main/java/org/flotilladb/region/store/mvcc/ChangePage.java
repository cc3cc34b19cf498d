package org.flotilladb.region.store.mvcc;

import com.google.protobuf.UnsafeByteOperations;
import java.util.Arrays;
import org.flotilladb.proto.ChangesRequest;
import org.flotilladb.proto.ChangesResponse;
import org.flotilladb.proto.KeyChange;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvStore.Family;

/** Collects the versions of one {@link ChangesRequest}, without regard to locks. The data must not change meanwhile. Not thread-safe. */
public final class ChangePage {
    /** A page takes the loop a few milliseconds. */
    private static final int MAX_STEPS = 2048;

    private static final int MAX_BYTES = 1 << 20;

    private final KvReader data;
    private final RecentVersions recent;
    private final ChangesRequest request;
    private final ChangesResponse.Builder page = ChangesResponse.newBuilder();
    private int stepsLeft;
    private long sizeBytes;

    public ChangePage(KvReader data, RecentVersions recent, ChangesRequest request) {
        this.data = data;
        this.recent = recent;
        this.request = request;
        this.stepsLeft = maxSteps(request);
    }

    /** How many versions a page passes at most, and how many locks. */
    public static int maxSteps(ChangesRequest request) {
        return request.getLimit() <= 0 ? MAX_STEPS : Math.min(request.getLimit(), MAX_STEPS);
    }

    public ChangesResponse.Builder response() {
        return page;
    }

    /**
     * Adds the changes of a range. Returns false if the page is full, and has its place to continue.
     *
     * @param firstKeyTs the newer versions of the key {@code start} are skipped
     */
    public boolean add(byte[] start, long firstKeyTs, byte[] end) {
        byte[] from = MvccKeys.write(start, firstKeyTs);
        byte[] upper = MvccKeys.upperBound(end);
        if (!recent.covers(request.getAfterTs())) {
            try (KvCursor versions = data.cursor(Family.WRITE, from, upper)) {
                return addFrom(versions, from, null);
            }
        }
        // Each key takes a step, so the page ends at the last of these keys at the latest.
        var keys = recent.keys(from, upper, request.getAfterTs(), request.getReadTs(), stepsLeft + 1);
        if (keys.isEmpty()) {
            return true;
        }
        try (KvCursor versions = data.cursor(Family.WRITE, from, MvccKeys.prefixEnd(keys.last()))) {
            for (byte[] prefix : keys) {
                byte[] newest = MvccKeys.write(MvccKeys.userKey(prefix), request.getReadTs());
                if (!addFrom(versions, Arrays.compareUnsigned(newest, from) < 0 ? from : newest, prefix)) {
                    return false;
                }
            }
        }
        return true;
    }

    /** @param onlyPrefix of the one key to read; null for all keys */
    private boolean addFrom(KvCursor versions, byte[] from, byte[] onlyPrefix) {
        byte[] previous = null;
        for (boolean more = versions.seek(from); more; stepsLeft--) {
            byte[] at = versions.key();
            long commitTs = MvccKeys.commitTs(at);
            boolean isOld = commitTs <= request.getAfterTs();
            if (onlyPrefix != null && (isOld || !MvccKeys.sameKey(onlyPrefix, onlyPrefix.length, at))) {
                break;
            }
            if (stepsLeft <= 0 || sizeBytes >= MAX_BYTES) {
                return endBefore(MvccKeys.userKey(at), commitTs);
            }
            boolean isNew = commitTs > request.getReadTs();
            if (!isOld && !isNew) {
                more = addVersion(versions);
            } else if (previous == null || !isSameKey(at, previous)) {
                more = versions.next();
            } else {
                // A hot row has thousands of further versions.
                more = versions.seek(MvccKeys.write(MvccKeys.userKey(at), isNew ? request.getReadTs() : 0));
            }
            previous = at;
        }
        return true;
    }

    /** Ends the page. Returns false. */
    public boolean endBefore(byte[] key, long commitTs) {
        page.setMore(true).setResumeKey(UnsafeByteOperations.unsafeWrap(key)).setResumeTs(commitTs);
        return false;
    }

    private static boolean isSameKey(byte[] version, byte[] other) {
        return MvccKeys.isVersionOf(version, version.length - MvccKeys.SUFFIX_BYTES, other);
    }

    /** Moves the cursor to the change before this one, or to the next key. */
    private boolean addVersion(KvCursor versions) {
        byte[] at = versions.key();
        byte[] key = MvccKeys.userKey(at);
        byte[] record = versions.value();
        boolean more = versions.next();
        byte[] older = more && isSameKey(at, versions.key()) ? versions.value() : null;
        while (older != null && WriteRecord.isLock(older)) {
            more = versions.seek(MvccKeys.write(key, WriteRecord.changedTs(older, MvccKeys.commitTs(versions.key()))));
            older = more && isSameKey(at, versions.key()) ? versions.value() : null;
        }
        if (!WriteRecord.isLock(record)) {
            KeyChange.Builder change = KeyChange.newBuilder()
                    .setKey(UnsafeByteOperations.unsafeWrap(key))
                    .setCommitTs(MvccKeys.commitTs(at))
                    .setStartTs(WriteRecord.startTs(record));
            if (!WriteRecord.isDelete(record)) {
                change.setValue(UnsafeByteOperations.unsafeWrap(MvccReader.valueOf(data, key, record)));
            }
            if (request.getWithOldValues() && older != null && !WriteRecord.isDelete(older)) {
                change.setOldValue(UnsafeByteOperations.unsafeWrap(MvccReader.valueOf(data, key, older)));
            }
            page.addChanges(change);
            sizeBytes += (long) key.length
                    + change.getValue().size()
                    + change.getOldValue().size();
        }
        return more;
    }
}
