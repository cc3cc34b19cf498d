package org.flotilladb.region.store.replica;

import java.util.Arrays;
import java.util.List;
import java.util.NavigableSet;
import org.flotilladb.proto.Region;
import org.flotilladb.region.group.LeaseClock.Lease;

/**
 * All that a read of the newest versions must know of one replica at one moment. Immutable.
 *
 * @param keys the range of the Region
 * @param lease the lease of a leader, a usable replica lease, or {@link Lease#NONE}
 * @param visibleIndex the last entry that storage snapshots contain
 * @param awaitedIndex under the lease, no later entry is committed: the commit index of a leader, the last log index of
 *     a lease holder
 * @param unapplied the entries between these two indexes
 * @param heard null if the age of the rows is unknown
 */
public record ReadState(
        RegionPeer peer,
        Region region,
        Span keys,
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

    /** The keys {@code [start, end)}. A null end is the end of the key space. */
    public record Span(byte[] start, byte[] end) {
        /** @param end null or empty for the end of the key space */
        public static Span of(byte[] start, byte[] end) {
            return new Span(start, end == null || end.length == 0 ? null : end);
        }

        public static Span of(byte[] key) {
            return new Span(key, Arrays.copyOf(key, key.length + 1));
        }

        public boolean contains(byte[] key) {
            return Arrays.compareUnsigned(start, key) <= 0 && endsAfter(key);
        }

        public boolean endsAfter(byte[] key) {
            return end == null || Arrays.compareUnsigned(key, end) < 0;
        }

        public boolean endsBefore(Span other) {
            return end != null && other.endsAfter(end);
        }

        public boolean startsAfter(Span other) {
            return Arrays.compareUnsigned(start, other.start) > 0;
        }

        public Span within(Span other) {
            return new Span(other.startsAfter(this) ? other.start : start, other.endsBefore(this) ? other.end : end);
        }
    }

    /**
     * The first part of a span, in the order of a scan, that no unapplied entry writes. Null if an entry may write the
     * first key.
     */
    public Span unwritten(Span span, boolean reverse) {
        Span part = span;
        for (UnappliedEntry entry : unapplied) {
            NavigableSet<byte[]> written = entry.keys();
            if (written == null) {
                return null;
            }
            byte[] key = reverse ? last(written, part.end) : written.ceiling(part.start);
            if (key != null && part.contains(key)) {
                part = reverse ? new Span(Span.of(key).end, part.end) : new Span(part.start, key);
                if (!part.endsAfter(part.start)) {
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
        return peer == earlier.peer
                && region.getEpoch().getRangeVersion()
                        == earlier.region.getEpoch().getRangeVersion()
                && visibleIndex >= earlier.awaitedIndex;
    }
}
