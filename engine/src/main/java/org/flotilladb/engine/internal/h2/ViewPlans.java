package org.flotilladb.engine.internal.h2;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.h2.command.query.Query;
import org.h2.command.query.Select;
import org.h2.command.query.SelectUnion;
import org.h2.engine.SessionLocal;
import org.h2.expression.Parameter;
import org.h2.expression.Rownum;
import org.h2.index.IndexCondition;
import org.h2.index.QueryExpressionIndex;
import org.h2.table.Column;
import org.h2.table.QueryExpressionTable;
import org.h2.table.Table;

/** The plans of views, derived tables and WITH queries. H2 has one for each set of columns that a search passes to them. Stateless. */
public final class ViewPlans {
    private ViewPlans() {}

    /**
     * Whether a condition may enter the query of a table, where it then only leaves out the rows that it rejects. QUALIFY, ROWNUM, a limit and
     * an offset select rows by their place among the others.
     */
    static boolean admitsConditions(Table table) {
        return !(table instanceof QueryExpressionTable view) || admitsConditions(view.getQuery());
    }

    private static boolean admitsConditions(Query query) {
        return switch (query) {
            case null -> true;
            case Query _ when query.getOffset() != null || query.getFetch() != null -> false;
            case SelectUnion union -> admitsConditions(union.getLeft()) && admitsConditions(union.getRight());
            case Select select ->
                (int) H2Fields.QUALIFY_COLUMN.get(select) < 0
                        && !CommandTree.anyWithin(select, Rownum.class::isInstance);
            default -> true;
        };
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
            return planned(session, present, masks);
        } finally {
            H2Fields.PLANS_OF_DERIVED_TABLES.set(session, null);
        }
    }

    /** Returns a plan that shares no part with another one, which may be running. */
    public static QueryExpressionIndex own(
            SessionLocal session, QueryExpressionIndex present, List<IndexCondition> conditions) {
        Object views = H2Fields.PLANS_OF_VIEWS.get(session);
        Object derived = H2Fields.PLANS_OF_DERIVED_TABLES.get(session);
        H2Fields.PLANS_OF_VIEWS.set(session, null);
        H2Fields.PLANS_OF_DERIVED_TABLES.set(session, null);
        try {
            return planned(session, present, masks(present.getTable(), conditions));
        } finally {
            H2Fields.PLANS_OF_VIEWS.set(session, views);
            H2Fields.PLANS_OF_DERIVED_TABLES.set(session, derived);
        }
    }

    private static QueryExpressionIndex planned(SessionLocal session, QueryExpressionIndex present, int[] masks) {
        return (QueryExpressionIndex) present.getTable().getScanIndex(session, masks, null, -1, null, null);
    }

    /** Gives a plan the values of the statement's parameters, as H2 does at each search. */
    @SuppressWarnings("unchecked")
    public static void passParameters(
            QueryExpressionIndex plan, Predicate<Parameter> isKnown, Consumer<Parameter> passed) {
        List<Parameter> originals = (List<Parameter>) H2Fields.VIEW_PARAMETERS.get(plan);
        List<Parameter> own = plan.getQuery().getParameters();
        for (Parameter each : originals == null || own == null ? List.<Parameter>of() : originals) {
            Parameter copy = each != null && each.getIndex() < own.size() ? own.get(each.getIndex()) : null;
            if (copy != null && isKnown.test(each)) {
                copy.setValue(each.getParamValue());
                passed.accept(copy);
            }
        }
    }
}
