package org.flotilladb.region.store.mvcc;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Iterator;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.flotilladb.region.runtime.FailPoints;

/**
 * Lists the keys that a leader has changed lately, so that a search for new versions need not pass the unchanged and deleted keys. The list
 * only saves work, and is kept only while someone asks for it. See docs/internals/history.md. Used by the loop alone.
 */
public final class RecentVersions {
    /** Both the age of the oldest entry, and the time after the last question for which the list is kept. */
    private static final long KEPT_TS = TimestampFormat.of(60_000, 0);

    private static final int ENTRY_OVERHEAD_BYTES = 56;
    private static final int FEW_ENTRIES = 4;

    /** A search through so many entries takes about as long as a seek. */
    private static final int ENTRIES_OF_SEEK = 256;

    /** The heap of all such lists in a Store. */
    public interface Memory {
        /** Records the new size of a list. Returns false if the list should be shorter. */
        boolean resize(long fromBytes, long toBytes);
    }

    /** @param highestTs of this version and all that were applied before it. Versions do not arrive in the order of their timestamps */
    private record Version(byte[] storedKey, long highestTs) {}

    private final ArrayDeque<Version> versions = new ArrayDeque<>(0);
    private final Memory memory;
    private final FailPoints failPoints;

    /** No version that existed before this list has a higher timestamp. */
    private long startTs;

    /** The same for the later versions that it lacks. */
    private long omittedTs;

    private long highestTs;
    private long wantedUntilTs;
    private long sizeBytes;

    /** @param startTs was allocated after all earlier versions had arrived; {@link Long#MAX_VALUE} until one is known */
    public RecentVersions(long startTs, Memory memory, FailPoints failPoints) {
        this.startTs = startTs;
        this.memory = memory;
        this.failPoints = failPoints;
    }

    public void setStartTs(long timestamp) {
        startTs = timestamp;
    }

    /** Records a write to the family WRITE. */
    public void add(byte[] storedKey, byte[] record) {
        if (WriteRecord.isLock(record)) {
            return;
        }
        highestTs = Math.max(highestTs, MvccKeys.commitTs(storedKey));
        if (highestTs > wantedUntilTs) {
            clear();
            return;
        }
        versions.addLast(new Version(storedKey, highestTs));
        boolean fits = resize(storedKey, 1);
        while (!versions.isEmpty() && (!fits || isFirstNeedless())) {
            Version first = versions.removeFirst();
            omittedTs = failPoints.hit("recent-eviction-unseen") ? omittedTs : first.highestTs;
            fits = resize(first.storedKey, -1);
        }
    }

    /** Records versions that are too many for the list. */
    public void omit(long commitTs) {
        highestTs = Math.max(highestTs, commitTs);
        clear();
    }

    private boolean isFirstNeedless() {
        return versions.getFirst().highestTs < highestTs - KEPT_TS
                || (versions.size() > FEW_ENTRIES && failPoints.hit("few-recent-versions"));
    }

    private boolean resize(byte[] storedKey, int sign) {
        long beforeBytes = sizeBytes;
        sizeBytes += sign * (long) (storedKey.length + ENTRY_OVERHEAD_BYTES);
        return memory.resize(beforeBytes, sizeBytes);
    }

    /** Returns the memory of the list. */
    public void clear() {
        omittedTs = highestTs;
        if (sizeBytes > 0) {
            memory.resize(sizeBytes, 0);
            sizeBytes = 0;
            versions.clear();
        }
    }

    /** Keeps the list for some time after this timestamp. */
    public void want(long nowTs) {
        wantedUntilTs = Math.max(wantedUntilTs, nowTs + KEPT_TS);
    }

    /** Whether the list has all versions above a timestamp. */
    public boolean covers(long afterTs) {
        return afterTs >= omittedTs && (afterTs >= startTs || failPoints.hit("recent-start-unseen"));
    }

    /** Like {@link #covers}, if the versions are few. A list that is kept then stays for some time after {@code nowTs}. */
    boolean coversWithFew(long afterTs, long nowTs) {
        int count = 0;
        for (Iterator<Version> each = versions.descendingIterator();
                each.hasNext() && each.next().highestTs > afterTs; ) {
            if (++count > ENTRIES_OF_SEEK) {
                return false;
            }
        }
        if (nowTs <= wantedUntilTs) {
            want(nowTs);
        }
        return covers(afterTs);
    }

    /**
     * The {@link MvccKeys#prefix prefixes} of the lowest keys in a range that have a version in {@code (afterTs, upToTs]}. Requires {@link
     * #covers}.
     *
     * @param upper null for no bound
     */
    public NavigableSet<byte[]> keys(byte[] lower, byte[] upper, long afterTs, long upToTs, int limit) {
        TreeSet<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);
        for (Iterator<Version> each = versions.descendingIterator(); each.hasNext(); ) {
            Version version = each.next();
            if (version.highestTs <= afterTs) {
                break;
            }
            byte[] key = version.storedKey;
            long commitTs = MvccKeys.commitTs(key);
            if (commitTs > afterTs
                    && commitTs <= upToTs
                    && Arrays.compareUnsigned(key, lower) >= 0
                    && (upper == null || Arrays.compareUnsigned(key, upper) < 0)
                    && keys.add(Arrays.copyOf(key, key.length - MvccKeys.SUFFIX_BYTES))
                    && keys.size() > limit) {
                keys.pollLast();
            }
        }
        return keys;
    }
}
