package org.flotilladb.region.client.buffer;

/**
 * Iterates over the rows that a transaction has written or deleted, ascending or descending, as they were at a
 * savepoint position. Concurrent writes are not visible, unless the transaction rolls back to an earlier position. For
 * the thread of the transaction's caller.
 */
public final class BufferCursor {
    private final WriteHistory.Cursor writes;
    private byte[] key;
    private byte[] value;

    BufferCursor(WriteHistory.Cursor writes) {
        this.writes = writes;
    }

    /** Moves to the next row. Returns false after the last one. */
    public boolean next() {
        for (BufferedWrite write = writes.next(); write != null; write = writes.next()) {
            if (WriteBuffer.decidesValue(write)) {
                key = write.key();
                value = write.value().get();
                return true;
            }
        }
        return false;
    }

    public byte[] key() {
        return key;
    }

    /** The value, or null if the row was deleted. */
    public byte[] value() {
        return value;
    }
}
