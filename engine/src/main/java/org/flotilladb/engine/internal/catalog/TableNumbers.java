package org.flotilladb.engine.internal.catalog;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * The numbers of the tables that a transaction creates and drops. At the end of the transaction, the records of dropped
 * tables are removed. Used by the thread of the session.
 */
public final class TableNumbers {
    private final TableResources tables;
    private final Set<Long> dropped = new TreeSet<>();
    private final Set<Long> made = new TreeSet<>();
    private final Set<RowNumbers> usedRowNumbers = new HashSet<>();

    public TableNumbers(TableResources tables) {
        this.tables = tables;
    }

    /**
     * Called for each dropped table. If any part of the transaction is undone later, the records of the table remain.
     */
    public void tableDropped(long physicalId) {
        dropped.add(physicalId);
    }

    /** Called for each created table. Returns whether it was dropped before, as ALTER TABLE does with its first copy. */
    public boolean tableMade(long physicalId) {
        return dropped.remove(physicalId);
    }

    /** Allocates the number of a table that this transaction creates. */
    public long next() {
        long next = tables.nextTableId();
        made.add(next);
        return next;
    }

    public Set<Long> made() {
        return made;
    }

    /** Called when a part of the transaction was undone. This part may contain the DROP. */
    public void undone() {
        dropped.clear();
    }

    /** Called before a new row gets its number. */
    public void numbersRowsWith(RowNumbers numbers) {
        usedRowNumbers.add(numbers);
    }

    public void transactionEnds(boolean committed) {
        if (!committed) {
            usedRowNumbers.forEach(RowNumbers::checkAgain);
        }
        usedRowNumbers.clear();
        if (dropped.isEmpty() && made.isEmpty()) {
            return;
        }
        List<Long> gone = committed ? new ArrayList<>(dropped) : List.of();
        dropped.clear();
        gone.forEach(tables::forget);
        made.forEach(committed ? tables.statistics()::created : tables::forgetUncommitted);
        made.clear();
    }
}
