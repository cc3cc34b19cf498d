package org.flotilladb.engine.internal.table;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.engine.SessionLocal;

/**
 * Locks the keys that the statements of a session write. Remembers whether a lock has shown a row that is newer than
 * the reads of the statement. Used by the thread of the session.
 */
public final class KeyLocks {
    private final SessionState state;
    private final List<KeySpaceTable> tables = new ArrayList<>();
    private int rowWaitMs = -1;
    /**
     * Whether the statement has locked a row that is newer than its reads. The index entries of this row may be newer,
     * too.
     */
    private boolean newerRowFound;

    KeyLocks(SessionState state) {
        this.state = state;
    }

    /** Returns whether statements lock rows before they write them: in transactions of several statements. */
    static boolean locksRows(SessionLocal session) {
        return !session.getAutoCommit();
    }

    /** @param waitMs how long the current statement waits for the lock of a row */
    public void waitsForRows(int waitMs) {
        rowWaitMs = waitMs;
    }

    int rowWaitMs() {
        return rowWaitMs;
    }

    /** Called when the statement takes a new timestamp. Its reads are then as new as its locks. */
    void readingBegins() {
        newerRowFound = false;
    }

    /** Returns whether the statement has locked a row that is newer than its reads. */
    boolean hasFoundNewerRow() {
        return newerRowFound;
    }

    /** Called when a locked row is newer than the reads of the statement. */
    void foundNewerRow() {
        newerRowFound = true;
    }

    /**
     * Called before an error about a duplicate key. H2 may repeat the operation within the same statement. The next
     * read must then see the row that caused the error.
     */
    void foundDuplicate() {
        if (newerRowFound) {
            state.renewTimestamp();
        }
    }

    /**
     * Returns the value of a key before an insert, or null. In a transaction of several statements, it also locks the
     * key, and waits for transactions that insert the same key.
     */
    byte[] newEntry(KeyTransaction tx, byte[] key) {
        if (!state.locksNewKeys() || tx.buffers(key)) {
            return entry(tx, key);
        }
        KeyTransaction.NewKeys found = tx.lockNew(List.of(key), rowWaitMs);
        newerRowFound |= found.foundNewer();
        return found.existing().get(key);
    }

    /** Returns the value of an index entry that belongs to a locked row, before a write. */
    byte[] entry(KeyTransaction tx, byte[] key) {
        return newerRowFound ? tx.lock(key) : tx.get(key);
    }

    /** Called before a write to an index entry that belongs to a locked row, if its value is not needed. */
    void overwrite(KeyTransaction tx, byte[] key) {
        if (newerRowFound) {
            tx.lock(key);
        }
    }

    /** Returns the tables whose locks are released at the end of the transaction. */
    List<KeySpaceTable> tables() {
        return tables;
    }

    void releaseTables(SessionLocal session) {
        List<KeySpaceTable> released = new ArrayList<>(tables);
        tables.clear();
        released.forEach(table -> table.release(session));
    }
}
