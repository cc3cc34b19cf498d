package org.flotilladb.region.store.replica;

import java.util.List;
import java.util.NavigableSet;
import org.flotilladb.proto.Region;
import org.flotilladb.region.group.LeaseClock.Lease;
import org.flotilladb.region.store.mvcc.KeySpan;

/**
 * All that a read outside the loop must know of one replica at one moment. Immutable.
 *
 * @param keys the range of the Region
 * @param leads whether the replica serves as the leader
 * @param lease the lease of a leader, a usable replica lease, or {@link Lease#NONE}
 * @param visibleIndex the last entry that storage snapshots contain
 * @param awaitedIndex under the lease, no later entry is committed: the commit index or the last guarded entry of a leader, the last log index of
 *     a lease holder
 * @param unapplied the entries between these two indexes
 * @param heard null if the age of the rows is unknown
 */
public record ReadState(
        ReplicaReads peer,
        Region region,
        KeySpan keys,
        long term,
        boolean leads,
        Lease lease,
        long visibleIndex,
        long awaitedIndex,
        List<UnappliedEntry> unapplied,
        Heard heard) {

    /**
     * The maximum age of the rows.
     *
     * @param asOf everything that was committed before this moment is applied when {@code index} is
     */
    public record Heard(Lease asOf, long index) {}

    public long rangeVersion() {
        return region.getEpoch().getRangeVersion();
    }

    /**
     * The first part of a span, in the order of a scan, that no unapplied entry writes. Null if an entry may write the
     * first key.
     */
    public KeySpan unwritten(KeySpan span, boolean reverse) {
        KeySpan part = span;
        for (UnappliedEntry entry : unapplied) {
            NavigableSet<byte[]> written = entry.keys();
            if (written == null) {
                return null;
            }
            byte[] key = reverse ? last(written, part.end()) : written.ceiling(part.start());
            if (key != null && part.contains(key)) {
                part = reverse ? new KeySpan(KeySpan.of(key).end(), part.end()) : new KeySpan(part.start(), key);
                if (!part.endsAfter(part.start())) {
                    return null;
                }
            }
        }
        return part;
    }

    private static byte[] last(NavigableSet<byte[]> keys, byte[] end) {
        return end != null ? keys.lower(end) : keys.isEmpty() ? null : keys.last();
    }

    public boolean isAllApplied() {
        return unapplied.isEmpty();
    }

    /** Whether storage snapshots contain everything of this range that was committed in an earlier state with a lease. */
    public boolean hasApplied(ReadState earlier) {
        return peer == earlier.peer && rangeVersion() == earlier.rangeVersion() && visibleIndex >= earlier.awaitedIndex;
    }
}
