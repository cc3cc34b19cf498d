package org.flotilladb.engine.internal.h2;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.h2.command.query.Query;
import org.h2.command.query.Select;
import org.h2.command.query.SelectUnion;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.Parameter;
import org.h2.expression.Rownum;
import org.h2.expression.analysis.DataAnalysisOperation;
import org.h2.index.IndexCondition;
import org.h2.index.QueryExpressionIndex;
import org.h2.index.RegularQueryExpressionIndex;
import org.h2.table.Column;
import org.h2.table.QueryExpressionTable;
import org.h2.table.Table;
import org.h2.util.HasSQL;
import org.h2.value.CompareMode;
import org.h2.value.DataType;
import org.h2.value.TypeInfo;
import org.h2.value.Value;

/** The plans of views, derived tables and WITH queries. H2 has one for each set of columns that a search passes to them. Stateless. */
public final class ViewPlans {
    private ViewPlans() {}

    /**
     * Whether a condition may enter the query of a table, where it then only leaves out the rows that it rejects. QUALIFY, ROWNUM, a limit and
     * an offset select rows by their place among the others.
     */
    public static boolean admitsConditions(Table table) {
        return !(table instanceof QueryExpressionTable view) || admitsConditions(view.getQuery());
    }

    private static boolean admitsConditions(Query query) {
        return switch (query) {
            case null -> true;
            case SelectUnion union ->
                !hasLimits(union) && admitsConditions(union.getLeft()) && admitsConditions(union.getRight());
            case Select select -> !selectsByPlace(select) && !H2Queries.hasQualify(select);
            default -> !hasLimits(query);
        };
    }

    public static boolean hasLimits(Query query) {
        return query.getOffset() != null || query.getFetch() != null;
    }

    /** Whether a limit, an offset, ROWNUM or DISTINCT ON sees the place of a row among all others. */
    public static boolean selectsByPlace(Select select) {
        return hasLimits(select)
                || H2Queries.distinctOnColumns(select) != null
                || CommandTree.anyWithin(select, Rownum.class::isInstance);
    }

    /**
     * Whether a condition on a column of a query may be checked in its WHERE. It must then remove whole groups, whole partitions of each window,
     * and all duplicates of a row. The other rows keep their results, also for QUALIFY.
     *
     * @param isCompared whether a union compares the rows with others
     */
    public static boolean admitsInWhere(Select select, int column, boolean isCompared) {
        Expression value = select.getExpressions().get(column).getNonAliasExpression();
        String sql = value.getSQL(HasSQL.DEFAULT_SQL_FLAGS);
        Predicate<Expression> isValue = each ->
                each.getNonAliasExpression().getSQL(HasSQL.DEFAULT_SQL_FLAGS).equals(sql);
        int[] grouped = Objects.requireNonNullElse(H2Queries.groupColumns(select), new int[0]);
        boolean joinsEqualValues =
                isCompared || select.isGroupQuery() || select.isWindowQuery() || select.isAnyDistinct();
        return !selectsByPlace(select)
                && (!joinsEqualValues || areEqualValuesSame(select.getSession(), value.getType()))
                && (!select.isGroupQuery()
                        || Arrays.stream(grouped)
                                .mapToObj(select.getExpressions()::get)
                                .anyMatch(isValue))
                && windowsOf(select).stream()
                        .allMatch(each -> H2Queries.partition(each).stream().anyMatch(isValue));
    }

    /** A condition can tell 'a' from 'A', although a collation puts them into one group. */
    private static boolean areEqualValuesSame(SessionLocal session, TypeInfo type) {
        return DataType.hasTotalOrdering(type.getValueType())
                || (type.getValueType() == Value.VARCHAR
                        && CompareMode.OFF.equals(
                                session.getDatabase().getCompareMode().getName()));
    }

    /** The window functions of a query, without those of its subqueries. */
    public static List<DataAnalysisOperation> windowsOf(Select select) {
        List<DataAnalysisOperation> windows = new ArrayList<>();
        CommandTree.visitOwnParts(select, part -> {
            if (part instanceof DataAnalysisOperation each
                    && each.getOverCondition() != null
                    && H2Expressions.queryOf(each) == select) {
                windows.add(each);
            }
        });
        return windows;
    }

    /** Another query for a view, with the parameters of the statement that it names. */
    public record Text(String sql, ArrayList<Parameter> parameters) {}

    /** Returns a query that has the parameters of a plan, and further ones. */
    public static Text text(QueryExpressionIndex plan, String sql, List<Parameter> further) {
        ArrayList<Parameter> all = new ArrayList<>(originalsOf(plan));
        further.stream().filter(each -> !all.contains(each)).forEach(all::add);
        return new Text(sql, all);
    }

    /** The parameters from which a plan gets its values at each search. Some may be null. */
    @SuppressWarnings("unchecked")
    public static List<Parameter> originalsOf(QueryExpressionIndex plan) {
        return Objects.requireNonNullElse((List<Parameter>) H2Fields.VIEW_PARAMETERS.get(plan), List.of());
    }

    /** Returns a copy of the query of a plan, without the conditions of a search and without a plan. */
    public static Query parse(SessionLocal session, QueryExpressionIndex plan) {
        return unshared(
                session,
                () -> session.prepareQueryExpression(
                        (String) H2Fields.VIEW_SQL.get(plan),
                        ((QueryExpressionTable) plan.getTable()).getQueryScope()));
    }

    /** Plans a query that shares no part with another one. */
    public static Query ownQuery(SessionLocal session, String sql) {
        return unshared(session, () -> {
            Query query = session.prepareQueryExpression(sql, null);
            query.preparePlan();
            return query;
        });
    }

    /** The columns and kinds of the conditions that enter a view. */
    public static int[] masks(Table view, List<IndexCondition> conditions) {
        int[] masks = new int[view.getColumns().length];
        ArrayList<IndexCondition> all =
                new ArrayList<>(conditions.isEmpty() || admitsConditions(view) ? conditions : List.of());
        for (IndexCondition each : all) {
            for (Column column : each.isCompoundColumns() ? each.getColumns() : new Column[] {each.getColumn()}) {
                if (column.getColumnId() >= 0) {
                    masks[column.getColumnId()] |= each.getMask(all);
                }
            }
        }
        return masks;
    }

    /** Returns the present plan if it fits, and otherwise the one that H2 would take. Only before the statement runs. */
    public static QueryExpressionIndex shared(SessionLocal session, QueryExpressionIndex present, int[] masks) {
        int[] own = Objects.requireNonNullElse((int[]) H2Fields.VIEW_MASKS.get(present), new int[masks.length]);
        if (Arrays.equals(own, masks)) {
            return present;
        }
        // H2 ends this cache when it has parsed a statement.
        H2Fields.PLANS_OF_DERIVED_TABLES.set(session, null);
        try {
            return (QueryExpressionIndex) present.getTable().getScanIndex(session, masks, null, -1, null, null);
        } finally {
            H2Fields.PLANS_OF_DERIVED_TABLES.set(session, null);
        }
    }

    /** Returns a plan that shares no part with another one, which may be running. */
    public static QueryExpressionIndex own(
            SessionLocal session, QueryExpressionIndex present, List<IndexCondition> conditions) {
        Table view = present.getTable();
        return own(
                session,
                view,
                text(present, (String) H2Fields.VIEW_SQL.get(present), List.of()),
                masks(view, conditions));
    }

    /**
     * Returns a plan with which another part of the statement reads all rows of the same query, or null. H2 keeps its result, so it runs once.
     * A lazy query has no such result, and may be running.
     */
    public static QueryExpressionIndex ofOtherUse(RunningCommand running, QueryExpressionIndex present) {
        List<QueryExpressionIndex> found = new ArrayList<>();
        CommandTree.visitPlan(running.statement(), part -> {
            if (part instanceof RegularQueryExpressionIndex plan
                    && plan.getTable() == present.getTable()
                    && H2Fields.VIEW_SQL.get(plan).equals(H2Fields.VIEW_SQL.get(present))
                    && originalsOf(plan).equals(originalsOf(present))
                    && !hasMasks(plan)
                    && (plan.getQuery().isNeverLazy() || !running.mayRunLazily())) {
                found.add(plan);
            }
        });
        return found.isEmpty() ? null : found.getFirst();
    }

    static boolean hasMasks(RegularQueryExpressionIndex plan) {
        return H2Fields.VIEW_MASKS.get(plan) instanceof int[] masks
                && Arrays.stream(masks).anyMatch(mask -> mask != 0);
    }

    /** The same for another query of the view. */
    public static QueryExpressionIndex own(SessionLocal session, Table view, Text text, int[] masks) {
        return unshared(
                session,
                () -> new RegularQueryExpressionIndex(
                        (QueryExpressionTable) view, text.sql, text.parameters, session, masks));
    }

    private static <T> T unshared(SessionLocal session, Supplier<T> parser) {
        Object views = H2Fields.PLANS_OF_VIEWS.get(session);
        Object derived = H2Fields.PLANS_OF_DERIVED_TABLES.get(session);
        H2Fields.PLANS_OF_VIEWS.set(session, null);
        H2Fields.PLANS_OF_DERIVED_TABLES.set(session, null);
        try {
            return parser.get();
        } finally {
            H2Fields.PLANS_OF_VIEWS.set(session, views);
            H2Fields.PLANS_OF_DERIVED_TABLES.set(session, derived);
        }
    }

    /** Gives a query the values of the statement's parameters, as H2 does at each search of a view. */
    public static void passParameters(
            List<Parameter> originals, Query query, Predicate<Parameter> isKnown, Consumer<Parameter> passed) {
        List<Parameter> own = query.getParameters();
        for (Parameter each : own == null ? List.<Parameter>of() : originals) {
            Parameter copy = each != null && each.getIndex() < own.size() ? own.get(each.getIndex()) : null;
            if (copy != null && isKnown.test(each)) {
                copy.setValue(each.getParamValue());
                passed.accept(copy);
            }
        }
    }
}
