package org.flotilladb.engine.internal.table;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.StatementTransaction;

/**
 * Reads the rows of a batch of UPDATE or DELETE statements together. The items first run once without finding a row, and the
 * indexes note the keys that they were asked for. Used by the thread of the session.
 */
public final class BatchReads {
    private static final int MAX_KEYS = 4096;

    private final List<byte[]> rowKeys = new ArrayList<>();
    private final List<byte[]> entryKeys = new ArrayList<>();
    private StatementTransaction transaction;
    private byte[] rowsPrefix;
    private boolean collects;
    private boolean isOn;

    /** Runs all items of the batch. */
    public interface Items<T> {
        T run() throws SQLException;
    }

    public <T> T run(Items<T> items) throws SQLException {
        isOn = true;
        collects = true;
        try {
            items.run();
            collects = false;
            if (transaction != null) {
                Shortcut.BATCH_READS.count();
                prefetch();
            }
            return items.run();
        } finally {
            isOn = false;
            collects = false;
            transaction = null;
            rowKeys.clear();
            entryKeys.clear();
        }
    }

    private void prefetch() {
        for (byte[] number : transaction.prefetch(entryKeys)) {
            if (number != null) {
                rowKeys.add(new KeyBytes(rowsPrefix).addAll(number).toBytes());
            }
        }
        transaction.prefetch(rowKeys);
    }

    /** Returns whether a unique index must read its entry by key, because a scan would not use what was read ahead. */
    boolean isOn() {
        return isOn;
    }

    /** Returns whether searches must find no rows. */
    boolean collects() {
        return collects;
    }

    void addRow(StatementTransaction reader, byte[] key) {
        add(reader, rowKeys, key);
    }

    void addEntry(StatementTransaction reader, byte[] key, byte[] prefixOfRows) {
        rowsPrefix = prefixOfRows;
        add(reader, entryKeys, key);
    }

    private void add(StatementTransaction reader, List<byte[]> keys, byte[] key) {
        transaction = reader;
        if (keys.size() < ShortcutProbe.rows(MAX_KEYS)) {
            keys.add(key);
        }
    }
}
