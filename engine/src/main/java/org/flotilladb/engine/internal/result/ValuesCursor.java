package org.flotilladb.engine.internal.result;

import java.util.Iterator;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.index.Cursor;
import org.h2.message.DbException;
import org.h2.result.Row;
import org.h2.result.SearchRow;
import org.h2.value.Value;
import org.jspecify.annotations.Nullable;

/** Shows H2 the rows of an iterator, forwards. */
public final class ValuesCursor implements Cursor {
    private final Iterator<Value[]> rest;
    private @Nullable Row row;

    public ValuesCursor(Iterator<Value[]> rest) {
        this.rest = rest;
    }

    @Override
    public boolean next() {
        try {
            // The size of the row tells LargeResults when a result outgrows the heap.
            row = rest.hasNext() ? Row.get(rest.next(), SearchRow.MEMORY_CALCULATE) : null;
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e);
        }
        return row != null;
    }

    @Override
    public @Nullable Row get() {
        return row;
    }

    @Override
    public @Nullable SearchRow getSearchRow() {
        return row;
    }

    @Override
    public boolean previous() {
        throw DbException.getInternalError("H2 reads a virtual table forwards");
    }
}
