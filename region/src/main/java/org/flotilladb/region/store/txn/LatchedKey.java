package org.flotilladb.region.store.txn;

/**
 * A key whose latch a proposal holds, or the span of a sorted run.
 *
 * @param sharedBy the start timestamp of a transaction that shares the latch with others; 0 for an exclusive latch
 * @param last the last key of a span, whose latch is exclusive; null for a single key
 */
public record LatchedKey(byte[] key, long sharedBy, byte[] last) {
    LatchedKey(byte[] key, long sharedBy) {
        this(key, sharedBy, null);
    }

    static LatchedKey exclusive(byte[] key) {
        return new LatchedKey(key, 0);
    }

    static LatchedKey span(byte[] first, byte[] last) {
        return new LatchedKey(first, 0, last);
    }

    boolean shared() {
        return sharedBy != 0;
    }
}
