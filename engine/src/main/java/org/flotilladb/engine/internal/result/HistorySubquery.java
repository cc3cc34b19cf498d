package org.flotilladb.engine.internal.result;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.flotilladb.engine.internal.h2.CommandTree;
import org.flotilladb.engine.internal.h2.H2Expressions;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.h2.QuantifiedComparison;
import org.flotilladb.engine.internal.h2.ReplacedExpression;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.h2.command.Prepared;
import org.h2.command.query.Select;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionVisitor;
import org.h2.expression.condition.ConditionInQuery;
import org.h2.result.ResultInterface;
import org.h2.result.ResultTarget;
import org.h2.table.Column;
import org.h2.table.QueryExpressionTable;
import org.h2.table.Table;
import org.h2.table.VirtualTable;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueBoolean;
import org.h2.value.ValueNull;

/**
 * Takes the place of an IN whose subquery reads only {@link HistoryTable}s. H2 would keep its rows on the heap. The results are those of
 * H2, also with NULL. Used by the thread of the session.
 */
final class HistorySubquery extends ReplacedExpression {
    private HistorySubquery(Expression in) {
        super(in);
    }

    static void install(Prepared statement) {
        CommandTree.replace(
                statement,
                owner -> !(owner instanceof HistorySubquery || owner instanceof QuantifiedComparison),
                part -> replaces(part) ? new HistorySubquery(part) : part);
    }

    /** No write of the statement can change the rows of such a subquery, and only their set matters. */
    private static boolean replaces(Expression part) {
        return QuantifiedComparison.written(part) instanceof ConditionInQuery in
                && H2Expressions.testsEquality(in)
                && H2Expressions.subquery(in) instanceof Select query
                && query.getTopTableFilter() != null
                && query.getOffset() == null
                && query.getFetch() == null
                && H2Queries.distinctOnColumns(query) == null
                && CommandTree.anyWithin(query, HistoryTable.class::isInstance)
                && !CommandTree.anyWithin(query, HistorySubquery::isStoredTable)
                && query.isEverything(ExpressionVisitor.DETERMINISTIC_VISITOR)
                && query.isEverything(ExpressionVisitor.INDEPENDENT_VISITOR)
                && isSearchable(query, H2Expressions.leftOf(in).getType());
    }

    private static boolean isStoredTable(Object part) {
        return part instanceof Table && !(part instanceof VirtualTable || part instanceof QueryExpressionTable);
    }

    private static boolean isSearchable(Select query, TypeInfo left) {
        return query.getColumnCount() == 1
                ? left.getValueType() != Value.ROW
                        && HistoryIndex.isSearchable(
                                query.getExpressions().get(0).getType(), left)
                : HistoryIndex.isSearchable(query.getRowDataType(), left);
    }

    @Override
    public Value getValue(SessionLocal session) {
        Value left = H2Expressions.leftOf(original).getValue(session);
        Select query = (Select) H2Expressions.subqueryOf(original);
        Members members = RunningCommand.once(session, this, () -> new Members(session, query));
        boolean isNegated = H2Expressions.isNegated(original.getNonAliasExpression());
        if (members.count == 0) {
            return ValueBoolean.get(isNegated);
        } else if (left.containsNull()) {
            return unknown(session);
        }
        Value[] key = query.getColumnCount() == 1
                ? new Value[] {left}
                : left.convertToAnyRow().getList();
        if (members.sorted.between(key, key).hasNext()) {
            return ValueBoolean.get(!isNegated);
        }
        return members.hasNull ? unknown(session) : ValueBoolean.get(isNegated);
    }

    /** Beside a NULL, the other fields of a row may still decide. */
    private Value unknown(SessionLocal session) {
        return original instanceof QuantifiedComparison ? original.getValue(session) : ValueNull.INSTANCE;
    }

    /** The rows of the subquery. */
    private static final class Members implements ResultTarget, RunningCommand.Kept {
        private final CollectedRows collected;
        private final int width;
        private final SortedRows sorted;
        private long count;
        private boolean hasNull;

        Members(SessionLocal session, Select query) {
            width = query.getColumnCount();
            int[] all = IntStream.range(0, width).toArray();
            List<Column> columns = query.getExpressions().subList(0, width).stream()
                    .map(each -> new Column("MEMBER", each.getType()))
                    .toList();
            collected = new CollectedRows(session, columns, SortedRows.order(session, all));
            Runnable restoreClauses = H2Queries.removeClauses(query);
            query.setSession(session);
            try (collected) {
                // H2 returns the rows that it has kept for the search of an index, instead of passing them on.
                ResultInterface kept = query.query(0, this);
                while (kept != null && kept.next()) {
                    addRow(kept.currentRow());
                }
                sorted = new SortedRows(session, all, collected);
            } finally {
                restoreClauses.run();
            }
        }

        @Override
        public void addRow(Value... values) {
            Value[] row = Stream.of(values).limit(width).toArray(Value[]::new);
            hasNull |= Stream.of(row).anyMatch(Value::containsNull);
            count++;
            collected.add(row);
        }

        @Override
        public long getRowCount() {
            return count;
        }

        @Override
        public void limitsWereApplied() {}

        @Override
        public void close() {
            sorted.close();
        }
    }
}
