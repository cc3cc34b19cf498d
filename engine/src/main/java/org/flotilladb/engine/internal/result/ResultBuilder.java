package org.flotilladb.engine.internal.result;

import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.h2.QueryLimits;
import org.h2.command.query.Query;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.message.DbException;
import org.h2.result.LocalResult;
import org.h2.result.ResultExternal;
import org.h2.result.ResultInterface;
import org.h2.result.SortOrder;
import org.h2.value.Value;
import org.h2.value.ValueRow;
import org.jspecify.annotations.Nullable;

/**
 * Applies DISTINCT, ORDER BY, OFFSET and FETCH to the rows of a query. A result of H2 does this as long as the rows fit their share of the
 * heap; then they move to temporary files. Used by the thread of the session.
 */
final class ResultBuilder implements AutoCloseable {
    /**
     * @param distinctOn the columns of DISTINCT ON
     * @param sorts false if the rows arrive in their order
     */
    record Clauses(
            boolean distinct,
            int @Nullable [] distinctOn,
            @Nullable SortOrder order,
            boolean sorts,
            QueryLimits limits,
            boolean withTies) {}

    private final SessionLocal session;
    private final Query query;
    private final Clauses clauses;
    private final HeapShare share;
    private final RowFormat format;

    /** Null when the rows have moved to {@link #overflow}. */
    private @Nullable LocalResult onHeap;

    private long heapBytes;
    private @Nullable Overflow overflow;

    ResultBuilder(SessionLocal session, Query query, Clauses clauses) {
        this.session = session;
        this.query = query;
        this.clauses = clauses;
        this.share = HeapShare.of(session);
        this.format = new RowFormat(session, query.getExpressions());
        LocalResult result = emptyResult();
        result.setSortOrder(clauses.sorts ? clauses.order : null);
        if (clauses.distinct) {
            result.setDistinct();
        } else if (clauses.distinctOn != null) {
            result.setDistinct(clauses.distinctOn);
        }
        this.onHeap = result;
    }

    private LocalResult emptyResult() {
        Expression[] columns = query.getExpressions().toArray(new Expression[0]);
        return new LocalResult(session, columns, query.getColumnCount(), H2Queries.resultColumnCount(query));
    }

    /** Returns false if no further row is needed. */
    boolean add(Value[] row) {
        LocalResult result = onHeap;
        if (result == null) {
            return overflow != null && overflow.first.test(row);
        }
        long countBefore = result.getRowCount();
        result.addRow(row);
        heapBytes += result.getRowCount() > countBefore ? RowFormat.sizeBytes(row) : 0;
        if (!share.isExceeded(result.getRowCount(), heapBytes)) {
            return clauses.sorts || clauses.withTies || result.getRowCount() < clauses.limits.end();
        }
        Shortcut.RESULT_FILE.count();
        onHeap = null;
        overflow = new Overflow();
        result.done();
        boolean needsMore = true;
        while (needsMore && result.next()) {
            needsMore = overflow.first.test(result.currentRow());
        }
        return needsMore;
    }

    ResultInterface finish() {
        if (overflow != null) {
            return overflow.finish();
        }
        LocalResult result = onHeap == null ? emptyResult() : onHeap;
        result.setOffset(clauses.limits.offset());
        result.setLimit(clauses.limits.fetch() == QueryLimits.ALL ? -1 : clauses.limits.fetch());
        if (clauses.withTies) {
            result.setWithTies(clauses.order);
        }
        result.done();
        return result;
    }

    /** Removes the files, except that of a finished result. */
    @Override
    public void close() {
        if (overflow != null) {
            overflow.closeUnused();
        }
    }

    /** The steps on disk: duplicates are removed, the rest is sorted, and the rows within the limits are stored. */
    private final class Overflow {
        private final @Nullable RowSorter distinct;
        private final @Nullable RowSorter sorted;
        private final Predicate<Value[]> afterDistinct;
        private final Predicate<Value[]> first;
        private final ResultFile file = new ResultFile(format);
        private final ResultFile.Run stored = file.new Run();

        private long seen;
        private long rowCount;
        private Value @Nullable [] lastStored;
        private boolean isFinished;

        Overflow() {
            SortOrder order = clauses.sorts ? clauses.order : null;
            long maxRows = clauses.withTies ? Long.MAX_VALUE : clauses.limits.end();
            sorted = order == null ? null : new RowSorter(session, format, order, null, maxRows);
            afterDistinct = sorted == null ? this::store : sorted::add;
            int[] columns = clauses.distinct
                    ? IntStream.range(0, query.getColumnCount()).toArray()
                    : clauses.distinctOn;
            if (columns == null) {
                distinct = null;
            } else {
                // As in H2, the first in the order of the query stands for equal rows.
                Comparator<Value[]> identity = Comparator.comparing(row -> valuesOf(row, columns), session);
                Comparator<Value[]> together = order == null ? identity : identity.thenComparing(order);
                distinct = new RowSorter(session, format, together, identity, Long.MAX_VALUE);
            }
            first = distinct == null ? afterDistinct : distinct::add;
        }

        private static Value valuesOf(Value[] row, int[] columns) {
            Value[] values = new Value[columns.length];
            for (int i = 0; i < values.length; i++) {
                values[i] = row[columns[i]];
            }
            return ValueRow.get(values);
        }

        private boolean store(Value[] row) {
            if (seen++ < clauses.limits.offset()) {
                return true;
            }
            boolean isWanted = rowCount < clauses.limits.fetch()
                    || (clauses.withTies
                            && clauses.order != null
                            && lastStored != null
                            && clauses.order.compare(lastStored, row) == 0);
            if (isWanted) {
                stored.add(row);
                lastStored = row;
                rowCount++;
            }
            return isWanted;
        }

        ResultInterface finish() {
            if (distinct != null) {
                distinct.drainTo(afterDistinct);
            }
            if (sorted != null) {
                sorted.drainTo(this::store);
            }
            LocalResult result = emptyResult();
            H2Queries.setRows(result, new StoredRows(file, stored.end()), rowCount);
            isFinished = true;
            return result;
        }

        void closeUnused() {
            if (distinct != null) {
                distinct.close();
            }
            if (sorted != null) {
                sorted.close();
            }
            if (!isFinished) {
                file.close();
            }
        }
    }

    /** The rows of a finished result, as H2 reads them. */
    static final class StoredRows implements ResultExternal {
        private final ResultFile file;
        private final ResultFile.Run rows;
        private Iterator<Value[]> position;

        StoredRows(ResultFile file, ResultFile.Run rows) {
            this.file = file;
            this.rows = rows;
            this.position = rows.iterator();
        }

        @Override
        public void reset() {
            position = rows.iterator();
        }

        @Override
        public Value[] next() {
            return position.next();
        }

        @Override
        public void close() {
            file.close();
        }

        @Override
        public @Nullable ResultExternal createShallowCopy() {
            return null;
        }

        @Override
        public int addRow(Value[] row) {
            throw isFinished();
        }

        @Override
        public int addRows(Collection<Value[]> more) {
            throw isFinished();
        }

        @Override
        public int removeRow(Value[] row) {
            throw isFinished();
        }

        @Override
        public boolean contains(Value[] row) {
            throw isFinished();
        }

        private static RuntimeException isFinished() {
            return DbException.getInternalError("H2 only reads the result of a statement");
        }
    }
}
