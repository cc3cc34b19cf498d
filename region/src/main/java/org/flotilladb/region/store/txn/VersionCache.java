package org.flotilladb.region.store.txn;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.flotilladb.region.runtime.KvReader.Pair;

/**
 * Caches the newest versions of recently used keys, for all Regions that this Store leads. The cache is a fixed-size
 * hash table in which a new entry replaces the previous one in its slot, so it is bounded and needs no locks. The loop
 * reports every change; readers on other threads add versions that they have found, unless the slot has changed since
 * before they read.
 *
 * <p>Each entry belongs to an owner: one term of leadership over one range ({@link RegionReadCache}). Entries of a former
 * owner are never used again, regardless of later changes to the rows.
 */
public final class VersionCache {
    /** Few larger versions are cached. A key therefore needs about half a kilobyte at most. */
    private static final int MAX_VERSION_BYTES = 256;
    /** Each query reads the version of the catalog, which is larger. */
    private static final int MAX_LARGE_VERSIONS = 64;

    private static final long GOLDEN_RATIO = 0x9e3779b97f4a7c15L;
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    /**
     * A key and its newest version, or the fact that it has none. Immutable. Readers compare entries by identity, so
     * each is a separate object.
     */
    static final class Entry {
        private final Object owner;
        private final byte[] key;
        private final int prefixLength;
        private final boolean changing;
        /** Null: the key has no version. */
        final Pair newest;

        private Entry(Object owner, byte[] key, int prefixLength, Pair newest, boolean changing) {
            this.owner = owner;
            this.key = key;
            this.prefixLength = prefixLength;
            this.newest = newest;
            this.changing = changing;
        }

        private boolean matches(Object asked, byte[] stored, int length) {
            return owner == asked
                    && !changing
                    && prefixLength == length
                    && Arrays.equals(key, 0, length, stored, 0, length);
        }
    }

    private final AtomicReferenceArray<Entry> slots;
    /** The last large versions that readers have added, as a ring. */
    private final AtomicReferenceArray<Entry> large = new AtomicReferenceArray<>(MAX_LARGE_VERSIONS);

    private final AtomicInteger largeAdded = new AtomicInteger();

    /** @param keys the maximum number of keys; a power of two */
    public VersionCache(int keys) {
        if (Integer.bitCount(keys) != 1) {
            throw new IllegalArgumentException("the number of cached keys must be a power of two: " + keys);
        }
        slots = new AtomicReferenceArray<>(keys);
    }

    private int slot(byte[] stored, int prefixLength) {
        // Multiplicative hashing (Knuth) of eight bytes at a time distributes adjacent keys over the table.
        long hash = prefixLength;
        int at = 0;
        for (; at + Long.BYTES <= prefixLength; at += Long.BYTES) {
            hash = (hash ^ hash >>> 32 ^ (long) LONGS.get(stored, at)) * GOLDEN_RATIO;
        }
        long rest = 0;
        for (; at < prefixLength; at++) {
            rest = rest << 8 | Byte.toUnsignedLong(stored[at]);
        }
        hash = (hash ^ hash >>> 32 ^ rest) * GOLDEN_RATIO;
        return (int) ((hash >>> 32) * slots.length() >>> 32);
    }

    /**
     * The entry in the key's slot, of this key or another one, or null. A reader must fetch it before it reads the
     * rows.
     */
    Entry at(byte[] stored, int prefixLength) {
        return slots.get(slot(stored, prefixLength));
    }

    /** Whether an entry contains the newest version of the key. */
    static boolean tells(Entry entry, Object owner, byte[] stored, int prefixLength) {
        return entry != null && entry.matches(owner, stored, prefixLength);
    }

    /**
     * Adds a version that a reader has found. Any thread.
     *
     * @param before the entry in the slot before the reader read the rows
     * @param newest the newest version, or null if there is none
     */
    void found(Entry before, Object owner, byte[] stored, int prefixLength, Pair newest) {
        if (before != null && before.changing) {
            return;
        }
        Entry entry = new Entry(owner, stored, prefixLength, newest, false);
        if (slots.compareAndSet(slot(stored, prefixLength), before, entry) && !isSmall(newest)) {
            Entry oldest = large.getAndSet(Math.floorMod(largeAdded.getAndIncrement(), MAX_LARGE_VERSIONS), entry);
            if (oldest != null) {
                // Not null: a reader that has seen an empty slot long ago could then add an outdated version.
                slots.compareAndSet(
                        slot(oldest.key, oldest.prefixLength), oldest, new Entry(null, null, 0, null, false));
            }
        }
    }

    private static boolean isSmall(Pair version) {
        return version == null || version.key().length + version.value().length <= MAX_VERSION_BYTES;
    }

    /**
     * Announces a new version of the key. Until {@link #changed} is called, the cache returns nothing for the key and
     * accepts no entry.
     */
    void changing(byte[] stored, int prefixLength) {
        slots.set(slot(stored, prefixLength), new Entry(null, stored, prefixLength, null, true));
    }

    /**
     * Adds the new version of a key when it is visible.
     *
     * @param owner null if the version must not be used
     */
    void changed(Object owner, int prefixLength, Pair newest) {
        byte[] stored = newest.key();
        slots.set(
                slot(stored, prefixLength),
                new Entry(isSmall(newest) ? owner : null, stored, prefixLength, newest, false));
    }
}
