package org.flotilladb.region.store.mvcc;

import java.util.Arrays;

/** The user keys {@code [start, end)}. A null end is the end of the key space. */
public record KeySpan(byte[] start, byte[] end) {
    public static final KeySpan ALL = new KeySpan(new byte[0], null);

    /** @param end null or empty for the end of the key space */
    public static KeySpan of(byte[] start, byte[] end) {
        return new KeySpan(start, end == null || end.length == 0 ? null : end);
    }

    public static KeySpan of(byte[] key) {
        return new KeySpan(key, Arrays.copyOf(key, key.length + 1));
    }

    public boolean contains(byte[] key) {
        return Arrays.compareUnsigned(start, key) <= 0 && endsAfter(key);
    }

    public boolean endsAfter(byte[] key) {
        return end == null || Arrays.compareUnsigned(key, end) < 0;
    }

    public boolean endsBefore(KeySpan other) {
        return end != null && other.endsAfter(end);
    }

    public boolean startsAfter(KeySpan other) {
        return Arrays.compareUnsigned(start, other.start) > 0;
    }

    public KeySpan within(KeySpan other) {
        return new KeySpan(other.startsAfter(this) ? other.start : start, other.endsBefore(this) ? other.end : end);
    }
}
