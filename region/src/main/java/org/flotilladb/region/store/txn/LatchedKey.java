package org.flotilladb.region.store.txn;

/**
 * A key whose latch a proposal holds.
 *
 * @param sharedBy the start timestamp of a transaction that shares the latch with others; 0 for an exclusive latch
 */
public record LatchedKey(byte[] key, long sharedBy) {
    static LatchedKey exclusive(byte[] key) {
        return new LatchedKey(key, 0);
    }

    boolean shared() {
        return sharedBy != 0;
    }
}
