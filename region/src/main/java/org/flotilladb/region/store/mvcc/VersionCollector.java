package org.flotilladb.region.store.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.flotilladb.proto.Family;
import org.flotilladb.proto.KeyWrite;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvStore;

/**
 * Finds the versions that MVCC garbage collection can remove in a range with a closed safe point:
 * <ul>
 * <li>for each key, all versions before the newest one at or below the safe point
 * <li>this newest one too, if it is a deletion
 * <li>rollback records and receipts
 * </ul>
 *
 * <p>The search has small steps, and each one reads the newest state, so it keeps no snapshot open. What it finds stays
 * removable, because no transaction writes at or below a closed safe point. The removals must be applied in the order
 * in which they are found: the deletion of a key is removed after the versions that it hides. Not thread-safe.
 */
public final class VersionCollector {
    /** Limits of one step, which takes a few milliseconds. */
    private static final int STEP_ROWS = 2048;

    private static final int STEP_BYTES = 512 << 10;

    private final KvReader data;
    private final byte[] lower;
    private final long safePoint;
    private final long maxKeptBytes;

    private byte[] upper;
    private boolean endsEarly;
    private byte[] versionsFrom;
    private byte[] rollbacksFrom;
    /** The present key and the state of its search. */
    private byte[] key;

    private int prefixLength;
    private boolean seen;
    private byte[] deletion;
    private int kept;
    private boolean newestStays;
    private long left;
    private long keptVersions;
    private long keptBytes;
    private Deletions deletions = Deletions.NONE;

    private List<KeyWrite> found = new ArrayList<>();
    private long bytes;
    private long keys;
    private List<DroppedRange> dropped = List.of();

    /**
     * The result of one step.
     *
     * @param removals the writes, in the order in which they must be applied
     * @param bytes the size of the removed keys and values
     * @param keys the number of removed versions
     * @param dropped dropped ranges, whose rows the search has skipped and which are deleted as a whole
     */
    public record Old(List<KeyWrite> removals, long bytes, long keys, List<DroppedRange> dropped) {}

    /** The deletions above the safe point, with the lowest and the highest of their commit timestamps. */
    public record Deletions(long count, long firstTs, long lastTs) {
        public static final Deletions NONE = new Deletions(0, Long.MAX_VALUE, 0);

        Deletions plus(long commitTs) {
            return new Deletions(count + 1, Math.min(firstTs, commitTs), Math.max(lastTs, commitTs));
        }

        public Deletions plus(Deletions other) {
            return new Deletions(count + other.count, Math.min(firstTs, other.firstTs), Math.max(lastTs, other.lastTs));
        }
    }

    /**
     * @param lower the inclusive lower bound, in the form of stored keys
     * @param upper the exclusive upper bound, or null
     * @param maxKeptBytes the search ends early, before the next key, when it has passed versions of this size that stay
     */
    public VersionCollector(KvReader data, byte[] lower, byte[] upper, long safePoint, long maxKeptBytes) {
        this.maxKeptBytes = maxKeptBytes;
        this.data = data;
        this.lower = lower;
        this.upper = upper;
        this.safePoint = safePoint;
        versionsFrom = lower;
        rollbacksFrom = lower;
    }

    /** Whether the search has reached the end of the range. */
    public boolean isOver() {
        return versionsFrom == null && rollbacksFrom == null;
    }

    /** The lower bound of the rest if the search has ended early, otherwise null. */
    public byte[] rest() {
        return endsEarly ? upper : null;
    }

    public long keptVersions() {
        return keptVersions;
    }

    public long keptBytes() {
        return keptBytes;
    }

    /** The number of versions that a later safe point will make removable. */
    public long left() {
        return left;
    }

    public Deletions deletions() {
        return deletions;
    }

    /** Searches the next part of the range. */
    public Old step() {
        found = new ArrayList<>();
        bytes = 0;
        keys = 0;
        dropped = new ArrayList<>();
        if (versionsFrom != null) {
            stepVersions();
        } else if (rollbacksFrom != null) {
            stepRollbacks();
        }
        return new Old(found, bytes, keys, dropped);
    }

    private void stepVersions() {
        int read = 0;
        try (KvCursor cursor = data.passing(KvStore.Family.WRITE, lower, upper)) {
            int rows = 0;
            for (boolean more = cursor.seek(versionsFrom); more; more = cursor.next()) {
                if (rows++ == STEP_ROWS || read >= STEP_BYTES) {
                    versionsFrom = cursor.key();
                    return;
                }
                if (keptBytes >= maxKeptBytes && (key == null || !MvccKeys.sameKey(key, prefixLength, cursor.key()))) {
                    upper = Arrays.copyOf(cursor.key(), MvccKeys.prefixLength(cursor.key()));
                    endsEarly = true;
                    break;
                }
                byte[] value = cursor.value();
                read += cursor.key().length + value.length;
                DroppedRange range = DroppedRange.of(cursor.key(), value);
                if (range != null) {
                    dropped.add(range);
                    endKey();
                    versionsFrom = MvccKeys.prefix(range.end());
                    return;
                }
                take(cursor.key(), value);
            }
        }
        endKey();
        versionsFrom = null;
    }

    private void take(byte[] at, byte[] record) {
        if (key == null || !MvccKeys.sameKey(key, prefixLength, at)) {
            endKey();
            key = at;
            prefixLength = MvccKeys.prefixLength(at);
        }
        int keptBefore = kept;
        if (MvccKeys.commitTs(at) > safePoint) {
            deletions = WriteRecord.isDelete(record) ? deletions.plus(MvccKeys.commitTs(at)) : deletions;
            newestStays = kept++ == 0 ? !WriteRecord.isDelete(record) && !WriteRecord.isLock(record) : newestStays;
        } else if (seen || WriteRecord.isLock(record)) {
            remove(at, record);
        } else {
            seen = true;
            if (WriteRecord.isDelete(record)) {
                deletion = at;
            } else {
                newestStays |= kept++ == 0;
            }
        }
        keptBytes += kept > keptBefore ? at.length + record.length : 0;
    }

    /** All older versions of the key are removed before, so the deletion can be removed, too. */
    private void endKey() {
        if (deletion != null) {
            remove(deletion, null);
        }
        keptVersions += kept;
        left += newestStays ? kept - 1 : kept;
        deletion = null;
        seen = false;
        newestStays = false;
        kept = 0;
        key = null;
    }

    private void remove(byte[] at, byte[] record) {
        bytes += at.length + (record == null ? 0 : record.length);
        keys++;
        add(Family.FAMILY_WRITE, at);
        if (record != null && WriteRecord.isLarge(record)) {
            byte[] large = MvccKeys.large(MvccKeys.userKey(at), WriteRecord.startTs(record));
            byte[] value = data.get(KvStore.Family.DEFAULT, large);
            bytes += large.length + (value == null ? 0 : value.length);
            add(Family.FAMILY_DEFAULT, large);
        }
    }

    private void stepRollbacks() {
        try (KvCursor cursor = data.cursor(KvStore.Family.ROLLBACK, lower, upper)) {
            int rows = 0;
            for (boolean more = cursor.seek(rollbacksFrom); more; more = cursor.next()) {
                if (rows++ == STEP_ROWS) {
                    rollbacksFrom = cursor.key();
                    return;
                }
                if (MvccKeys.suffixTs(cursor.key()) <= safePoint) {
                    add(Family.FAMILY_ROLLBACK, cursor.key());
                } else {
                    left++;
                }
            }
        }
        rollbacksFrom = null;
    }

    private void add(Family family, byte[] stored) {
        ByteString name = UnsafeByteOperations.unsafeWrap(stored);
        found.add(KeyWrite.newBuilder()
                .setFamily(family)
                .setKey(name)
                .setDelete(true)
                .build());
    }
}
