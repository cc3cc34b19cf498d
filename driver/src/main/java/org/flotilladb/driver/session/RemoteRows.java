package org.flotilladb.driver.session;

import java.io.IOException;
import java.util.List;
import java.util.function.Function;
import org.flotilladb.engine.factory.SpooledPages;
import org.flotilladb.engine.factory.WireValues.PageReader;
import org.flotilladb.engine.factory.WireValues.WireColumn;
import org.h2.engine.Session;
import org.h2.message.DbException;
import org.h2.result.ResultInterface;
import org.h2.value.DataType;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueLob;
import org.jspecify.annotations.Nullable;

/** A result whose pages have all arrived. It decodes a row when the application reaches it. Used by one thread at a time. */
final class RemoteRows implements ResultInterface {

    private static final Value[] NO_ROW = {};

    private final List<WireColumn> columns;
    private final SpooledPages pages;
    private final long rowCount;
    private final Function<byte[], PageReader> readers;

    private int nextPage;
    private @Nullable PageReader page;
    private long rowId = -1;
    private Value[] row = NO_ROW;
    private int fetchSize;
    private boolean closed;

    RemoteRows(List<WireColumn> columns, SpooledPages pages, long rowCount, Function<byte[], PageReader> readers) {
        this.columns = columns;
        this.pages = pages;
        this.rowCount = rowCount;
        this.readers = readers;
    }

    @Override
    public boolean next() {
        if (!hasNext()) {
            rowId = rowCount;
            row = NO_ROW;
            return false;
        }
        try {
            while (page == null || !page.hasNext()) {
                page = readers.apply(pages.get(nextPage++));
            }
        } catch (IOException e) {
            throw DbException.convertIOException(e, "the temporary file of a large result");
        }
        row = page.next();
        for (int i = 0; i < row.length; i++) {
            int type = columns.get(i).type().getValueType();
            if (row[i] instanceof ValueLob
                    && (DataType.isCharacterStringType(type) || DataType.isBinaryStringType(type))) {
                // A text or binary string that did not fit its page has arrived as a LOB.
                row[i] = row[i].convertTo(type);
            }
        }
        rowId++;
        return true;
    }

    @Override
    public void reset() {
        nextPage = 0;
        page = null;
        rowId = -1;
        row = NO_ROW;
    }

    @Override
    public Value[] currentRow() {
        return row;
    }

    @Override
    public long getRowId() {
        return rowId;
    }

    @Override
    public boolean isAfterLast() {
        return rowId >= rowCount;
    }

    @Override
    public boolean hasNext() {
        return !closed && rowId < rowCount - 1;
    }

    @Override
    public long getRowCount() {
        return rowCount;
    }

    @Override
    public int getVisibleColumnCount() {
        return columns.size();
    }

    @Override
    public String getAlias(int i) {
        return columns.get(i).alias();
    }

    @Override
    public String getSchemaName(int i) {
        return columns.get(i).schema();
    }

    @Override
    public String getTableName(int i) {
        return columns.get(i).table();
    }

    @Override
    public String getColumnName(int i) {
        return columns.get(i).name();
    }

    @Override
    public TypeInfo getColumnType(int i) {
        return columns.get(i).type();
    }

    @Override
    public boolean isIdentity(int i) {
        return columns.get(i).isIdentity();
    }

    @Override
    public int getNullable(int i) {
        return columns.get(i).nullable();
    }

    @Override
    public void setFetchSize(int rows) {
        fetchSize = rows;
    }

    @Override
    public int getFetchSize() {
        return fetchSize;
    }

    @Override
    public boolean isLazy() {
        return false;
    }

    @Override
    public boolean needToClose() {
        return true;
    }

    @Override
    public boolean isClosed() {
        return closed;
    }

    @Override
    public void close() {
        closed = true;
        pages.close();
    }

    @Override
    public @Nullable ResultInterface createShallowCopy(Session session) {
        return null;
    }
}
