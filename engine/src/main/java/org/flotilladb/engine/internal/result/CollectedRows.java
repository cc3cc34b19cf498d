package org.flotilladb.engine.internal.result;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.h2.RunningCommand;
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
    private long sizeBytes;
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
        sizeBytes += RowFormat.sizeBytes(row);
        if (overflow != null) {
            overflow.add(row);
            return;
        }
        onHeap.add(row);
        if (HeapShare.of(session).isExceeded(count, sizeBytes)) {
            overflow = new RowSorter(session, format, order, null, Long.MAX_VALUE);
            onHeap.forEach(overflow::add);
            onHeap.clear();
        }
    }

    boolean areOnHeap() {
        return overflow == null;
    }

    /** What all rows would need on the heap. */
    long sizeBytes() {
        return sizeBytes;
    }

    RowFormat format() {
        return format;
    }

    void drainTo(Consumer<Value[]> receiver) {
        if (overflow == null) {
            onHeap.sort(order);
            onHeap.forEach(receiver);
            return;
        }
        overflow.drainTo(row -> {
            receiver.accept(row);
            return true;
        });
    }

    public ResultInterface finish() {
        if (overflow == null) {
            Result result = new Result(session, columns, onHeap);
            drainTo(result::addRow);
            result.done();
            return result;
        }
        ResultFile file = new ResultFile(format);
        ResultFile.Run sorted = file.new Run();
        try {
            drainTo(sorted::add);
            Result result = new Result(session, columns, sorted.end());
            H2Queries.setRows(result, new ResultBuilder.StoredRows(file, sorted), count);
            return result;
        } catch (RuntimeException e) {
            file.close();
            throw e;
        }
    }

    /** A result that several cursors can read at once. */
    static final class Result extends LocalResult implements RunningCommand.Kept {
        private final Iterable<Value[]> rows;

        private Result(SessionLocal session, Expression[] columns, Iterable<Value[]> rows) {
            super(session, columns, columns.length, columns.length);
            this.rows = rows;
        }

        Iterable<Value[]> rows() {
            return rows;
        }
    }

    /** Removes the files, except that of the result. */
    @Override
    public void close() {
        if (overflow != null) {
            overflow.close();
        }
    }
}
