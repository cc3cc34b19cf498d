package org.flotilladb.engine.internal.result;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.result.LocalResult;
import org.h2.result.ResultInterface;
import org.h2.table.Column;
import org.h2.value.Value;
import org.jspecify.annotations.Nullable;

/** Builds the result of a table function, in temporary files if it outgrows its share of the heap. Used by the thread of the session. */
public final class CollectedRows implements AutoCloseable {
    private final SessionLocal session;
    private final Expression[] columns;
    private final RowFormat format;
    private final Comparator<Value[]> order;
    private final List<Value[]> onHeap = new ArrayList<>();
    private long heapBytes;
    private long count;
    private @Nullable RowSorter overflow;

    /** @param order equal rows keep the order of their arrival */
    public CollectedRows(SessionLocal session, List<Column> columns, Comparator<Value[]> order) {
        this.session = session;
        this.columns = columns.stream()
                .map(column -> new ExpressionColumn(session.getDatabase(), column))
                .toArray(Expression[]::new);
        this.format = new RowFormat(session, List.of(this.columns));
        this.order = order;
    }

    public void add(Value[] row) {
        count++;
        if (overflow != null) {
            overflow.add(row);
            return;
        }
        onHeap.add(row);
        heapBytes += RowFormat.sizeBytes(row);
        if (HeapShare.of(session).isExceeded(count, heapBytes)) {
            overflow = new RowSorter(session, format, order, null, Long.MAX_VALUE);
            onHeap.forEach(overflow::add);
            onHeap.clear();
        }
    }

    public ResultInterface finish() {
        LocalResult result = new LocalResult(session, columns, columns.length, columns.length);
        if (overflow == null) {
            onHeap.sort(order);
            onHeap.forEach(result::addRow);
            result.done();
            return result;
        }
        ResultFile file = new ResultFile(format);
        ResultFile.Run sorted = file.new Run();
        overflow.drainTo(row -> {
            sorted.add(row);
            return true;
        });
        H2Queries.setRows(result, new ResultBuilder.StoredRows(file, sorted.end()), count);
        return result;
    }

    /** Removes the files, except that of the result. */
    @Override
    public void close() {
        if (overflow != null) {
            overflow.close();
        }
    }
}
