package org.flotilladb.region.store.mvcc;

import java.util.Arrays;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import org.flotilladb.proto.Family;
import org.flotilladb.proto.KeyWrite;
import org.flotilladb.proto.ReadRange;

/**
 * The dropped ranges that start in a Region and whose rows are not deleted yet. The index is incomplete: the Region's
 * rows have the durable records. A new leader scans them once, and finds every range that is missing here. Used by the
 * loop alone.
 */
public final class DroppedRangeIndex {
    private static final int MAX_RANGES = 1000;

    private final TreeMap<byte[], Note> ranges = new TreeMap<>(Arrays::compareUnsigned);
    private boolean overflowed;

    private record Note(DroppedRange range, long notBeforeNs) {}

    /** Adds the range if an applied write drops one. */
    public void applied(KeyWrite write) {
        if (write.getFamily() == Family.FAMILY_WRITE && !write.getDelete() && WriteRecord.isDrop(write.getValue())) {
            add(DroppedRange.of(write.getKey().toByteArray(), write.getValue().toByteArray()));
        }
    }

    public void add(DroppedRange dropped) {
        if (ranges.size() < MAX_RANGES || ranges.containsKey(dropped.start())) {
            ranges.putIfAbsent(dropped.start(), new Note(dropped, 0));
        } else {
            overflowed = true;
        }
    }

    /** A range whose rows may be deleted now, or null. */
    public DroppedRange next(LongPredicate allowsRemoval, long nowNs) {
        for (Note note : ranges.values()) {
            if (note.notBeforeNs <= nowNs && allowsRemoval.test(note.range.dropTs())) {
                return note.range;
            }
        }
        return null;
    }

    /** The lowest timestamp of a drop above this one, or {@link Long#MAX_VALUE}. */
    public long firstDropAfter(long timestamp) {
        long first = Long.MAX_VALUE;
        for (Note note : ranges.values()) {
            first = note.range.dropTs() > timestamp ? Math.min(first, note.range.dropTs()) : first;
        }
        return first;
    }

    /** Postpones a range whose rows could not be deleted, so that others come first. */
    public void postpone(DroppedRange dropped, long notBeforeNs) {
        ranges.computeIfPresent(dropped.start(), (start, note) -> new Note(note.range, notBeforeNs));
    }

    /** Removes the entries of a range after its rows are deleted. */
    public void removed(ReadRange range) {
        ranges.tailMap(range.getStart().toByteArray(), true)
                .headMap(range.getEnd().toByteArray(), false)
                .clear();
    }

    /** Removes a range that is deleted, or that has moved to another Region. */
    public void remove(DroppedRange dropped) {
        ranges.remove(dropped.start());
    }

    /**
     * Whether there were more ranges than fit, and the known ones are deleted: then the leader must scan again. Returns
     * true once.
     */
    public boolean takeOverflow() {
        boolean forgotten = overflowed && ranges.isEmpty();
        overflowed &= !forgotten;
        return forgotten;
    }
}
