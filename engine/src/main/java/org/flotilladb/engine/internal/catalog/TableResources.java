package org.flotilladb.engine.internal.catalog;

import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.keyspace.KeySpaceException;

/**
 * What all mirrors of a process share for each table of a database: its lock, its row numbers and its statistics. Also
 * allocates the numbers of tables. Safe for many threads.
 */
public final class TableResources {
    private static final long TABLE_ID_BLOCK = 16;

    private final AutonomousTransactions transactions;
    private final long databaseId;
    private final LiveStatisticsMap statistics;
    private final ConcurrentHashMap<Long, RowNumbers> rowNumbers = new ConcurrentHashMap<>();
    private final ConcurrentHashMap<Long, TableLock> locks = new ConcurrentHashMap<>();
    private long nextTableId = 1;
    private long tableIdsEnd = 1;

    public TableResources(AutonomousTransactions transactions, long databaseId, LiveStatisticsMap statistics) {
        this.transactions = transactions;
        this.databaseId = databaseId;
        this.statistics = statistics;
    }

    public LiveStatisticsMap statistics() {
        return statistics;
    }

    /** Allocates a table number that no process has used. */
    synchronized long nextTableId() {
        if (nextTableId == tableIdsEnd) {
            nextTableId = transactions.advance(CatalogKeys.nextTable(databaseId), 1, TABLE_ID_BLOCK);
            tableIdsEnd = nextTableId + TABLE_ID_BLOCK;
        }
        statistics.creating(nextTableId);
        return nextTableId++;
    }

    public RowNumbers rowNumbers(long table) {
        return rowNumbers.computeIfAbsent(
                table,
                t -> new RowNumbers(
                        transactions, CatalogKeys.rowNumbers(databaseId, t), CatalogKeys.rows(databaseId, t)));
    }

    public TableLock lock(long table) {
        return locks.computeIfAbsent(table, t -> new TableLock());
    }

    /** Removes the records of a dropped table, in this process and in the key space. */
    public void forget(long table) {
        forgetUncommitted(table);
        try {
            transactions.run(transaction -> {
                for (byte[] key : List.of(
                        CatalogKeys.rowNumbers(databaseId, table),
                        CatalogKeys.mainColumnRefused(databaseId, table),
                        CatalogKeys.statistics(databaseId, table))) {
                    if (transaction.get(key) != null) {
                        transaction.delete(key);
                    }
                }
                return 0;
            });
        } catch (KeySpaceException e) {
            // The records need a few bytes. Their table number is never used again.
        }
    }

    /** Removes the records of a table whose CREATE TABLE was rolled back. Only this process has any. */
    void forgetUncommitted(long table) {
        rowNumbers.remove(table);
        statistics.forget(table);
        locks.remove(table);
    }
}
