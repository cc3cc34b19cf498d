package org.flotilladb.engine.internal.result;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.TreeMap;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.h2.SearchValues;
import org.h2.engine.SessionLocal;
import org.h2.expression.ExpressionVisitor;
import org.h2.expression.condition.Comparison;
import org.h2.index.Cursor;
import org.h2.index.IndexCondition;
import org.h2.index.VirtualConstructedTableIndex;
import org.h2.result.SearchRow;
import org.h2.table.IndexColumn;
import org.h2.value.DataType;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueNull;
import org.jspecify.annotations.Nullable;

/**
 * Searches a {@link HistoryTable}. The first search of a statement reads all rows in their order. The second one sorts a copy by the
 * columns of its conditions, so that a join does not take quadratic time. H2 checks each row that it gets. Used by the thread of the session.
 */
final class HistoryIndex extends VirtualConstructedTableIndex {
    private final HistoryTable source;
    private final List<IndexCondition> conditions;

    HistoryIndex(HistoryTable source, List<IndexCondition> conditions) {
        super(source, IndexColumn.wrap(source.getColumns()));
        this.source = source;
        this.conditions = conditions;
    }

    /** What a statement keeps for the searches by some columns. */
    private static final class Searches implements RunningCommand.Kept {
        private boolean hasScanned;
        private @Nullable SortedRows sorted;

        @Override
        public void close() {
            if (sorted != null) {
                sorted.close();
            }
        }
    }

    @Override
    public Cursor find(SessionLocal session, SearchRow first, SearchRow last, boolean reverse) {
        return new ValuesCursor(search(session));
    }

    /** The key has the columns with an equality, and then one with a range. */
    private Iterator<Value[]> search(SessionLocal session) {
        CollectedRows.Result all = source.rows(session);
        TreeMap<Integer, Value> equal = new TreeMap<>();
        TreeMap<Integer, Value> from = new TreeMap<>();
        TreeMap<Integer, Value> upTo = new TreeMap<>();
        for (IndexCondition condition : conditions) {
            Value value = bound(session, condition);
            if (value == ValueNull.INSTANCE && condition.getCompareType() != Comparison.EQUAL_NULL_SAFE) {
                return Collections.emptyIterator();
            } else if (value != null) {
                (!condition.isEnd() ? from : condition.isStart() ? equal : upTo)
                        .put(condition.getColumn().getColumnId(), value);
            }
        }
        List<Integer> key = new ArrayList<>(equal.keySet());
        List<Value> low = new ArrayList<>(equal.values());
        List<Value> high = new ArrayList<>(low);
        if (!from.isEmpty() || !upTo.isEmpty()) {
            int column = (from.isEmpty() ? upTo : from).firstKey();
            key.add(column);
            low.addAll(from.subMap(column, column + 1).values());
            high.addAll(upTo.subMap(column, column + 1).values());
        }
        Searches searches = RunningCommand.once(session, List.of(source.call(), key), Searches::new);
        if (key.isEmpty() || !searches.hasScanned) {
            searches.hasScanned = true;
            return all.rows().iterator();
        }
        if (searches.sorted == null) {
            searches.sorted =
                    sort(session, all, key.stream().mapToInt(each -> each).toArray());
        }
        return searches.sorted.between(low.toArray(Value[]::new), high.toArray(Value[]::new));
    }

    /** Returns null unless the condition compares its column with one value, in the order of the column. */
    private static @Nullable Value bound(SessionLocal session, IndexCondition condition) {
        if (condition.isAlwaysFalse()
                || !(condition.isStart() || condition.isEnd())
                || !condition.getExpression().isEverything(ExpressionVisitor.QUERY_COMPARABLE_VISITOR)) {
            return null;
        }
        Value value = condition.getCurrentValue(session);
        return isSearchable(condition.getColumn().getType(), value.getType()) ? value : null;
    }

    static boolean isSearchable(TypeInfo column, TypeInfo value) {
        return DataType.isIndexable(column) && SearchValues.keepsOrder(column, value);
    }

    private SortedRows sort(SessionLocal session, CollectedRows.Result all, int[] key) {
        try (CollectedRows rows = new CollectedRows(session, List.of(columns), SortedRows.order(session, key))) {
            for (Value[] row : all.rows()) {
                session.checkCanceled();
                rows.add(row);
            }
            return new SortedRows(session, key, rows);
        }
    }

    @Override
    public String getPlanSQL() {
        return "function";
    }
}
