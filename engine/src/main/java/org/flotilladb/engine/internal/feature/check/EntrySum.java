package org.flotilladb.engine.internal.feature.check;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * A checksum of 128 bits over index entries that does not depend on their order. The check of a table computes the entries from its
 * rows and compares their checksum with that of the entries in the index. So it reads both once, each in its own order, with constant
 * memory. It detects damage, and no deliberate change. Used by one thread.
 */
final class EntrySum {
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private long high;
    private long low;
    private long count;

    /** The hash of the entry that is being added. */
    private long first;

    private long second;

    void add(byte[] key, byte[] value) {
        first = 0x9e3779b97f4a7c15L;
        second = 0;
        absorb((long) key.length << Integer.SIZE | value.length);
        absorb(key);
        absorb(value);
        absorb(0);
        high += first;
        low += second;
        count++;
    }

    private void absorb(byte[] bytes) {
        int at = 0;
        for (; at + Long.BYTES <= bytes.length; at += Long.BYTES) {
            absorb((long) LONGS.get(bytes, at));
        }
        long rest = 0;
        for (; at < bytes.length; at++) {
            rest = rest << Byte.SIZE | (bytes[at] & 0xff);
        }
        absorb(rest);
    }

    /** A permutation of the hash, so entries that differ in one word never have the same one. */
    private void absorb(long word) {
        first = mix(first ^ word) + second;
        second = mix(second + first);
    }

    /** The finalizer of SplitMix64. */
    private static long mix(long bits) {
        long mixed = (bits ^ bits >>> 30) * 0xbf58476d1ce4e5b9L;
        mixed = (mixed ^ mixed >>> 27) * 0x94d049bb133111ebL;
        return mixed ^ mixed >>> 31;
    }

    boolean isSameAs(EntrySum other) {
        return count == other.count && high == other.high && low == other.low;
    }
}
