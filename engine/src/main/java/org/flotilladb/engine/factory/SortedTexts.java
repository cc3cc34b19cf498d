package org.flotilladb.engine.factory;

import java.sql.SQLException;
import java.util.Arrays;
import java.util.Iterator;
import org.flotilladb.engine.internal.result.RowSorter;
import org.h2.message.DbException;
import org.h2.value.Value;
import org.h2.value.ValueNull;
import org.h2.value.ValueVarchar;

/**
 * Sorts rows of texts by their first one, in a temporary file if they outgrow a share of the heap. Equal rows keep their order. Used by
 * one thread.
 */
public final class SortedTexts implements AutoCloseable {
    private final RowSorter sorter;
    private Iterator<Value[]> sorted;

    public SortedTexts(int columns) {
        this.sorter = RowSorter.ofTexts(columns);
    }

    /** @throws SQLException if the file cannot be written */
    public void add(String[] row) throws SQLException {
        try {
            sorter.add(Arrays.stream(row)
                    .map(text -> text == null ? ValueNull.INSTANCE : ValueVarchar.get(text))
                    .toArray(Value[]::new));
        } catch (DbException e) {
            throw e.getSQLException();
        }
    }

    /** Returns the rows in their order, and then null. No row can be added after the first call. */
    public String[] next() {
        sorted = sorted == null ? sorter.sorted() : sorted;
        return sorted.hasNext()
                ? Arrays.stream(sorted.next()).map(Value::getString).toArray(String[]::new)
                : null;
    }

    @Override
    public void close() {
        sorter.close();
    }
}
