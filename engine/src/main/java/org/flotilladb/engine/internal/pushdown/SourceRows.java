package org.flotilladb.engine.internal.pushdown;

import java.util.ArrayDeque;
import java.util.List;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.pushdown.PushdownIndex.RowsAhead;
import org.h2.index.Cursor;
import org.h2.index.IndexCursor;
import org.h2.result.Row;
import org.h2.result.SearchRow;
import org.h2.table.QueryExpressionTable;
import org.h2.table.TableFilter;
import org.h2.table.VirtualTable;
import org.h2.value.Value;

/** Reads ahead in the source of a MERGE that is a query, a function, VALUES or a range. Used by the thread of the session. */
final class SourceRows implements RowsAhead {
    private static final int MAX_BYTES_AHEAD = 1 << 20;

    private final Cursor rows;
    private final ArrayDeque<Row> ahead = new ArrayDeque<>();
    private Row current;
    private boolean hasEnded;

    private SourceRows(Cursor rows) {
        this.rows = rows;
        this.current = rows.get();
    }

    /** H2 has computed all rows of such a source before it returns the first one, so the statement cannot notice when they are read. */
    static boolean suits(TableFilter source) {
        return source.getTable() instanceof VirtualTable || source.getTable() instanceof QueryExpressionTable;
    }

    /** Returns some of the rows after the current one of a source. */
    static List<Row> ahead(TableFilter source, int count) {
        IndexCursor search = H2Queries.cursor(source);
        Cursor found = H2Queries.searchResult(search);
        if (found == null || source.getSession().isLazyQueryExecution()) {
            return List.of();
        }
        SourceRows rows = found instanceof SourceRows known ? known : new SourceRows(found);
        H2Queries.setSearchResult(search, rows);
        return rows.ahead(count);
    }

    @Override
    public List<Row> ahead(int count) {
        long bytes = ahead.stream().mapToLong(SourceRows::sizeBytes).sum();
        while (ahead.size() < count && bytes < MAX_BYTES_AHEAD && advance()) {
            bytes += sizeBytes(ahead.getLast());
        }
        return List.copyOf(ahead);
    }

    private static long sizeBytes(Row row) {
        long bytes = 0;
        for (Value value : row.getValueList()) {
            bytes += value == null ? 0 : value.getMemory();
        }
        return bytes;
    }

    private boolean advance() {
        hasEnded = hasEnded || !rows.next();
        return !hasEnded && ahead.add(rows.get());
    }

    @Override
    public boolean next() {
        current = !ahead.isEmpty() || advance() ? ahead.remove() : null;
        return current != null;
    }

    @Override
    public Row get() {
        return current;
    }

    @Override
    public SearchRow getSearchRow() {
        return current;
    }
}
