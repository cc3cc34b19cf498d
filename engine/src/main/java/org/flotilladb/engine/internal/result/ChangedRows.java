package org.flotilladb.engine.internal.result;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.TemporarySpace;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.engine.SessionLocal;
import org.h2.result.Row;
import org.h2.table.Column;
import org.h2.table.Table;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueBigint;
import org.jspecify.annotations.Nullable;

/**
 * The rows that an UPDATE or DELETE has found and not yet written. H2 collects them in a list on the heap. When that list has its share of
 * the heap, the table passes the further rows to this object, which stores them in a temporary file. Used by the thread of the session.
 */
public final class ChangedRows {
    /** For a process that cannot create a temporary file. The write buffer may need another third of the heap. */
    private static final long MAX_HEAP_BYTES = Runtime.getRuntime().maxMemory() / 3;

    private final SessionLocal session;
    private final Table table;
    private final TemporarySpace space;

    private long listedRows;
    private long listedBytes;
    private boolean isUpdate;
    private @Nullable ResultFile file;
    private ResultFile.@Nullable Run rows;
    private Runnable closer = () -> {};

    public ChangedRows(SessionLocal session, Table table, TemporarySpace space) {
        this.session = session;
        this.table = table;
        this.space = space;
    }

    /**
     * Returns false if the row belongs into H2's list, as the first one always does.
     *
     * @param newRow null for a DELETE
     */
    public boolean takes(Row oldRow, @Nullable Row newRow) {
        if (rows == null && fitsList(oldRow, newRow)) {
            return false;
        }
        if (file == null || rows == null) {
            Shortcut.CHANGED_ROWS_FILE.count();
            file = new ResultFile(new RowFormat(session, types()), space);
            rows = file.new Run();
            isUpdate = newRow != null;
            Runnable closeFile = file::close;
            Set<Runnable> cleanups = RunningCommand.of(session).cleanups();
            cleanups.add(closeFile);
            closer = () -> {
                closeFile.run();
                cleanups.remove(closeFile);
            };
        }
        rows.add(values(oldRow));
        if (newRow != null) {
            rows.add(values(newRow));
        }
        if (file.heapBytes() > MAX_HEAP_BYTES) {
            throw SqlErrorConverter.convert(new KeySpaceException(
                    FailureKind.TOO_LARGE,
                    "The statement changes more rows than fit the Java heap, and no temporary file can be created: set"
                            + " java.io.tmpdir to a directory that this process can write."));
        }
        return true;
    }

    private boolean fitsList(Row oldRow, @Nullable Row newRow) {
        if (listedRows > 0) {
            listedBytes += (long) oldRow.getMemory() + (newRow == null ? 0 : newRow.getMemory());
            if (HeapShare.of(session).isExceeded(listedRows + 1, listedBytes)) {
                return false;
            }
        }
        listedRows++;
        return true;
    }

    private TypeInfo[] types() {
        List<TypeInfo> types = new ArrayList<>();
        for (Column column : table.getColumns()) {
            types.add(column.getType());
        }
        types.add(TypeInfo.TYPE_BIGINT);
        return types.toArray(TypeInfo[]::new);
    }

    private static Value[] values(Row row) {
        Value[] values = Arrays.copyOf(row.getValueList(), row.getColumnCount() + 1);
        values[values.length - 1] = ValueBigint.get(row.getKey());
        return values;
    }

    private static Row row(Value[] values) {
        int columns = values.length - 1;
        return Row.get(Arrays.copyOf(values, columns), Row.MEMORY_CALCULATE, values[columns].getLong());
    }

    /** Called when H2 has removed a row of its list. Returns whether it was the last one. */
    public boolean listedRowRemoved() {
        if (listedRows > 1) {
            listedRows--;
            return false;
        }
        listWritten();
        return true;
    }

    /** A MERGE begins a new list for each row. */
    public void listWritten() {
        listedRows = 0;
        listedBytes = 0;
    }

    public boolean isEmpty() {
        return rows == null;
    }

    /** Passes each old row of the file with its new row, which is null for a DELETE. */
    public void forEach(BiConsumer<Row, @Nullable Row> use) {
        if (rows == null) {
            return;
        }
        for (Iterator<Value[]> each = rows.end().iterator(); each.hasNext(); ) {
            session.checkCanceled();
            use.accept(row(each.next()), isUpdate ? row(each.next()) : null);
        }
    }

    /** Removes the file before the end of the statement, which may have many cascades. */
    public void close() {
        closer.run();
        rows = null;
    }
}
