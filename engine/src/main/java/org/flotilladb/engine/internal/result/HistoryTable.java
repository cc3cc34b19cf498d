package org.flotilladb.engine.internal.result;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.flotilladb.engine.internal.h2.CommandTree;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.h2.StatementEffects;
import org.h2.command.Prepared;
import org.h2.engine.SessionLocal;
import org.h2.index.Index;
import org.h2.message.DbException;
import org.h2.result.ResultInterface;
import org.h2.table.Column;
import org.h2.table.FunctionTable;
import org.h2.table.QueryExpressionTable;
import org.h2.table.TableFilter;
import org.h2.table.TableView;
import org.h2.table.VirtualConstructedTable;
import org.h2.value.Value;

/**
 * Takes the place of FLOTILLA_AS_OF or FLOTILLA_CHANGES in a plan. H2 would call the function for each search, and would run a subquery
 * on it for each row. This table calls it once in a statement, which keeps the rows. Used by the thread of the session.
 */
public final class HistoryTable extends VirtualConstructedTable {
    private final FunctionTable function;
    private final TableFilter filter;

    /** Equal calls share their rows. H2 makes a copy of a WITH query for each way in which it searches it. */
    private final String call;

    private HistoryTable(FunctionTable function, TableFilter filter) {
        super(function.getSchema(), 0, function.getName());
        this.function = function;
        this.filter = filter;
        this.call = function.getSQL(DEFAULT_SQL_FLAGS);
        setColumns(function.getColumns());
    }

    /** Replaces the functions in a statement, as far as H2 has planned it. */
    public static void install(Prepared statement) {
        replaceFunctions(statement, new HashSet<>());
        HistorySubquery.install(statement);
    }

    /** H2 asks the definition of a derived table whether its rows are stable. That of a view belongs to all sessions. */
    private static void replaceFunctions(Prepared statement, Set<Prepared> definitions) {
        CommandTree.visitPlan(statement, part -> {
            if (part instanceof TableFilter filter
                    && filter.getTable() instanceof FunctionTable function
                    && StatementEffects.readsHistoryRows(H2Queries.function(function))) {
                H2Queries.setTable(filter, new HistoryTable(function, filter));
            } else if (part instanceof QueryExpressionTable derived
                    && !(derived instanceof TableView)
                    && derived.getQuery() != null
                    && definitions.add(derived.getQuery())) {
                replaceFunctions(derived.getQuery(), definitions);
            }
        });
    }

    @Override
    public ResultInterface getResult(SessionLocal session) {
        return rows(session);
    }

    CollectedRows.Result rows(SessionLocal session) {
        return RunningCommand.once(session, call, () -> read(session));
    }

    /** H2 has fixed the columns when it prepared the statement, perhaps for another moment, and would read the rows by them. */
    private CollectedRows.Result read(SessionLocal session) {
        ResultInterface rows = function.getResult(session);
        List<String> found = IntStream.range(0, rows.getVisibleColumnCount())
                .mapToObj(i -> describe(new Column(rows.getColumnName(i), rows.getColumnType(i))))
                .toList();
        List<String> prepared =
                List.of(columns).stream().map(HistoryTable::describe).toList();
        if (!found.equals(prepared)) {
            rows.close();
            throw DbException.convert(SqlErrorConverter.invalid("At this moment the query has the columns " + found
                    + ", but the statement was prepared for " + prepared
                    + ": write a time or a position as a literal, or name the columns."));
        }
        return (CollectedRows.Result) rows;
    }

    private static String describe(Column column) {
        return column.getName() + " " + Value.getTypeName(column.getType().getValueType());
    }

    String call() {
        return call;
    }

    @Override
    public Index getScanIndex(SessionLocal session) {
        return new HistoryIndex(this, H2Queries.indexConditions(filter));
    }

    @Override
    public boolean isDeterministic() {
        return true;
    }

    @Override
    public long getMaxDataModificationId() {
        return RunningCommand.modificationId();
    }

    @Override
    public boolean canGetRowCount(SessionLocal session) {
        return false;
    }

    @Override
    public long getRowCount(SessionLocal session) {
        return function.getRowCount(session);
    }

    @Override
    public long getRowCountApproximation(SessionLocal session) {
        return function.getRowCountApproximation(session);
    }

    @Override
    public StringBuilder getSQL(StringBuilder builder, int flags) {
        return function.getSQL(builder, flags);
    }
}
