package org.flotilladb.region.runtime;

import java.util.List;
import org.flotilladb.raft.Entry;
import org.flotilladb.raft.HardState;

/**
 * The Raft logs of all groups of a Store. Only the Store's event loop writes, with one batch and one fsync per round
 * for all groups. Any thread may read. A failed write or fsync throws {@link StorageException}, and the Store then
 * stops.
 */
public interface LogStore extends AutoCloseable {

    /** The ids of the groups in this store, ascending. */
    List<Long> groups();

    /** The durable state of a group, or null if it has none. */
    GroupState load(long groupId);

    /** The entries in {@code [low, highExclusive)}, at least one, up to about {@code maxSizeBytes}. */
    List<Entry> entries(long groupId, long low, long highExclusive, long maxSizeBytes);

    /**
     * The approximate storage size of the entries in {@code [low, highExclusive)}. The cost does not depend on their
     * number.
     */
    long sizeBytes(long groupId, long low, long highExclusive);

    LogBatch batch();

    /**
     * Writes a batch.
     *
     * @param sync whether to make this and all earlier batches durable before the return
     */
    void write(LogBatch batch, boolean sync);

    /** Makes all batches durable that were written before the call. Any thread; the loop may write in the meantime. */
    default void sync() {
        write(batch(), true);
    }

    /**
     * Returns the disk space of truncated entries to the file system if there is much of it. Otherwise later writes
     * reuse the space. One call handles one part, which may take seconds, concurrently with all other calls.
     *
     * @return whether there is more to do
     */
    boolean giveRoomBack();

    /** Like {@link #giveRoomBack}, also for little space. */
    default boolean giveAllRoomBack() {
        return giveRoomBack();
    }

    /**
     * A number that grows with the durable writes, also across restarts. It falls only if the disk loses them. -1 if
     * this store has no such number.
     */
    default long durablePosition() {
        return -1;
    }

    /** The number of fsyncs by {@link #write} and {@link #sync}. */
    long syncCount();

    @Override
    void close();

    /**
     * The durable state of a group.
     *
     * @param hardState never null
     * @param firstIndex the index of the first entry, or lastIndex + 1 for an empty log
     * @param truncatedIndex the index before the first entry; its term is kept for log matching
     */
    record GroupState(HardState hardState, long firstIndex, long lastIndex, long truncatedIndex, long truncatedTerm) {}

    /** Changes that are written together. Not thread-safe. */
    interface LogBatch {
        /** Appends entries, and replaces existing entries from the first new index on. */
        void append(long groupId, List<Entry> entries);

        void setHardState(long groupId, HardState hardState);

        /** Removes entries up to and including {@code index}, or starts an empty log after it. */
        void truncate(long groupId, long index, long term);

        /** Removes all entries. The log continues after {@code index}, the index of a snapshot. */
        void beginAfter(long groupId, long index, long term);

        /** Removes the group. */
        void delete(long groupId);

        boolean isEmpty();
    }
}
