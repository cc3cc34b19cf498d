package org.flotilladb.engine.keyspace;

import java.util.List;
import java.util.function.Consumer;

/**
 * The past of a key space. A timestamp names one of its states, and contains a time. Thread-safe. Every method may block and throws {@link
 * KeySpaceException}, with the kind NO_HISTORY for a timestamp whose versions are gone.
 */
public interface KeyHistory {
    /** The error code of NO_HISTORY, which tells it from other errors with the same SQLState. */
    int NO_HISTORY_CODE = 72000;

    int COUNTER_BITS = 18;

    static long timeMs(long timestamp) {
        return timestamp >> COUNTER_BITS;
    }

    /** The last timestamp of a millisecond. */
    static long lastOf(long timeMs) {
        return ((timeMs + 1) << COUNTER_BITS) - 1;
    }

    /** A fresh timestamp. It must be taken before the other methods are called, and limits their timestamps. */
    long now();

    /** Differs between key spaces whose timestamps are unrelated. */
    long origin();

    /**
     * @param oldestTs the oldest readable timestamp
     * @param clockWrongUntilTs the times in the timestamps up to this one may differ from the wall clock
     * @param clockOffsetMs by how much the times in the later timestamps are ahead of it
     */
    record Limits(long oldestTs, long clockWrongUntilTs, long clockOffsetMs) {
        public long wallMs(long timestamp) {
            return timeMs(timestamp) - clockOffsetMs;
        }
    }

    Limits limits();

    /** A read-only key space with the state of a timestamp. Garbage collection keeps that state until the result is closed. */
    KeySpace at(long timestamp);

    /**
     * A committed change of a key.
     *
     * @param startTs identifies its transaction. Several transactions may have the same commit timestamp
     * @param value null for a deletion
     * @param oldValue null if the key did not exist, or if it was not requested
     */
    @SuppressWarnings("ArrayRecordComponent")
    record KeyVersion(byte[] key, long commitTs, long startTs, byte[] value, byte[] oldValue) {}

    /**
     * Reads all changes in {@code (afterTs, upToTs]}. Later commits of these keys get higher timestamps, also if the interval is empty.
     *
     * @param prefixes of the keys; none begins with another
     * @param pages receives the changes in key order, the newer ones of a key first. A page may be empty
     */
    default void changes(
            List<byte[]> prefixes, long afterTs, long upToTs, boolean withOldValues, Consumer<List<KeyVersion>> pages) {
        changes(prefixes, afterTs, upToTs, withOldValues, null, (page, next) -> {
            pages.accept(page);
            return true;
        });
    }

    /** Where a read of changes continues: at the versions of a key up to a commit timestamp, and then at the higher keys. */
    @SuppressWarnings("ArrayRecordComponent")
    record NextVersion(byte[] key, long commitTs) {}

    interface PageReceiver<E extends Exception> {
        /**
         * Returns false to end the read.
         *
         * @param next null after the last page
         */
        boolean accept(List<KeyVersion> page, NextVersion next) throws E;
    }

    /** Reads a part of these changes: from {@code first} on, unless it is null, and as long as the receiver wants. */
    <E extends Exception> void changes(
            List<byte[]> prefixes,
            long afterTs,
            long upToTs,
            boolean withOldValues,
            NextVersion first,
            PageReceiver<E> pages)
            throws E;

    /**
     * Keeps the history from a timestamp on, also while no process uses it, for a day at most. A later call moves the hold, and {@link
     * KeySpace#releaseHolds} ends it.
     *
     * @param key a key of the database that names the hold
     */
    void hold(byte[] key, long timestamp);
}
