package org.flotilladb.region.store;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.TreeSet;

/**
 * Samples the keys that the application in this process reads: the first few after each tick. The Placement Driver
 * learns from them which Regions need a learner on this Store. Safe for use by many threads.
 */
final class ReadSample {
    private static final int KEYS_PER_TICK = 8;
    private static final int MAX_KEYS = 128;
    /** The start of a longer key nearly always belongs to the same Region. */
    private static final int MAX_KEY_BYTES = 256;

    private final TreeSet<ByteString> keys = new TreeSet<>(ByteString.unsignedLexicographicalComparator());
    private volatile int wantedKeys;

    /** Costs one read of a field when the sample of this tick is complete. */
    void record(byte[] key) {
        if (wantedKeys > 0) {
            add(key);
        }
    }

    private synchronized void add(byte[] key) {
        wantedKeys--;
        if (keys.size() < MAX_KEYS) {
            keys.add(ByteString.copyFrom(key, 0, Math.min(key.length, MAX_KEY_BYTES)));
        }
    }

    synchronized void tick() {
        wantedKeys = KEYS_PER_TICK;
    }

    /** Returns the keys since the last call. */
    synchronized List<ByteString> take() {
        List<ByteString> taken = List.copyOf(keys);
        keys.clear();
        return taken;
    }
}
