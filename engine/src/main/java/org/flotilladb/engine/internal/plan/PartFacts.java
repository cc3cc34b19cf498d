package org.flotilladb.engine.internal.plan;

import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.flotilladb.engine.internal.h2.CommandTree;
import org.flotilladb.engine.internal.h2.H2Expressions;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.h2.StatementEffects;
import org.h2.command.dml.DataChangeStatement;
import org.h2.command.query.Query;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.Parameter;
import org.h2.expression.Rownum;
import org.h2.expression.Variable;
import org.h2.expression.analysis.DataAnalysisOperation;
import org.h2.expression.function.JavaFunction;
import org.h2.expression.function.RandFunction;
import org.h2.expression.function.SysInfoFunction;
import org.h2.index.QueryExpressionIndex;
import org.h2.mode.OnDuplicateKeyValues;
import org.h2.mvstore.db.MVTable;
import org.h2.table.CTE;
import org.h2.table.DataChangeDeltaTable;
import org.h2.table.QueryExpressionTable;
import org.h2.table.Table;
import org.h2.table.TableFilter;
import org.h2.table.VirtualTable;
import org.jspecify.annotations.Nullable;

/** What an expression, a query or a table of a plan depends on. */
final class PartFacts {
    private static final Set<Class<?>> VOLATILE = Set.of(
            Rownum.class,
            RandFunction.class,
            SysInfoFunction.class,
            OnDuplicateKeyValues.class,
            DataChangeDeltaTable.class);

    /** The columns of tables outside the part. */
    final List<ExpressionColumn> columns = new ArrayList<>();

    final List<Parameter> parameters = new ArrayList<>();

    /** The tables with rows of their own that it reads. */
    final List<Table> tables = new ArrayList<>();

    boolean hasQuery;
    /** Whether it has an effect, or may have another value at each evaluation. */
    boolean isVolatile;
    /** The rows of a recursive WITH query change from step to step. */
    final Set<Table> recursions = Collections.newSetFromMap(new IdentityHashMap<>(2));

    boolean namesWithQuery;
    boolean callsJava;
    boolean readsSession;
    /** Whether it has a table whose changes a statement does not record. */
    private boolean hasTemporaryTable;

    private final Set<Object> within = Collections.newSetFromMap(new IdentityHashMap<>(2));
    private final RunningCommand running;

    PartFacts(RunningCommand running, @Nullable Object... parts) {
        this.running = running;
        for (Object part : parts) {
            if (part instanceof ExpressionColumn || part instanceof Parameter) {
                add(part);
            } else if (part != null) {
                CommandTree.visitOwnParts(part, this::add);
            }
        }
        // A column without a table belongs to a UNION or to VALUES.
        columns.removeIf(column -> column.getTableFilter() == null || within.contains(column.getTableFilter()));
    }

    private void add(Object part) {
        switch (part) {
            case ExpressionColumn column -> columns.add(column);
            case Parameter parameter -> parameters.add(parameter);
            case TableFilter filter -> within.add(filter);
            case QueryExpressionIndex view
            when view.getQuery() != null -> within.addAll(view.getQuery().getParameters());
            case Query query -> {
                within.add(query);
                hasQuery = true;
                isVolatile |= query.getForUpdate() != null;
            }
            // A subquery in HAVING may name an aggregate of the query around it.
            case DataAnalysisOperation aggregate -> isVolatile |= !within.contains(H2Expressions.queryOf(aggregate));
            case Table table -> addTable(table);
            default -> {}
        }
        callsJava |= part instanceof JavaFunction && !H2Expressions.isOwnPureCall(part);
        readsSession |= StatementEffects.readsSession(part);
        isVolatile |= VOLATILE.contains(part.getClass())
                || StatementEffects.hasEffects(part)
                || StatementEffects.passesConnection(part)
                || StatementEffects.isSequence(part)
                || StatementEffects.readsHistory(part)
                || (StatementEffects.readsSession(part) && !(part instanceof Variable && !running.runsCode()));
    }

    private void addTable(Table table) {
        if (table instanceof SampledTable || table instanceof MVTable) {
            tables.add(table);
            hasTemporaryTable |= table instanceof MVTable;
        } else if (table instanceof QueryExpressionTable) {
            namesWithQuery |= table instanceof CTE;
            if (table instanceof CTE with && with.isRecursive()) {
                recursions.add(with);
            }
        } else {
            isVolatile |= !(table instanceof VirtualTable);
        }
    }

    /** The parameters in its text, without the copies in the plans of its views. */
    List<Parameter> namedParameters() {
        return parameters.stream().filter(each -> !within.contains(each)).toList();
    }

    /** The names of the tables in its subqueries. */
    Stream<String> aliases() {
        return within.stream().filter(TableFilter.class::isInstance).map(each -> ((TableFilter) each).getTableAlias());
    }

    /** Whether each column belongs to one of these tables. */
    boolean namesOnly(Predicate<TableFilter> filters) {
        return columns.stream().allMatch(column -> filters.test(column.getTableFilter()));
    }

    boolean names(TableFilter filter) {
        return !namesOnly(each -> each != filter);
    }

    /** Whether the statement still sees the rows that it has read of these tables. */
    boolean seesSameRows() {
        return seesSameRows(running);
    }

    /** The same for a later execution. */
    boolean seesSameRows(RunningCommand running) {
        for (int i = 0; i < tables.size(); i++) {
            if (!running.mayReuseRows(tables.get(i))) {
                return false;
            }
        }
        return !hasTemporaryTable
                || (!running.runsCode()
                        && !(running.statement() instanceof DataChangeStatement change
                                && tables.contains(change.getTable())));
    }
}
