package org.flotilladb.engine.internal.h2;

import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.h2.command.dml.DataChangeStatement;
import org.h2.command.dml.Merge;
import org.h2.command.dml.MergeUsing;
import org.h2.engine.SessionLocal;
import org.h2.expression.aggregate.Aggregate;
import org.h2.expression.condition.ConditionInConstantSet;
import org.h2.expression.condition.ConditionInQuery;
import org.h2.expression.function.CastSpecification;
import org.h2.index.IndexCondition;
import org.h2.index.RegularQueryExpressionIndex;
import org.h2.mvstore.db.MVTable;
import org.h2.schema.Domain;
import org.h2.table.TableFilter;
import org.h2.util.MathUtils;
import org.h2.util.StringUtils;
import org.h2.value.Value;
import org.h2.value.ValueVarchar;

/** Corrects the plans in which H2 checks a condition at a place where it changes the result. Stateless. */
final class PlanCorrections {
    private PlanCorrections() {}

    /** Whether {@link #apply} may have work with this part, once H2 has planned it. */
    static boolean mayApplyTo(Object part) {
        return part instanceof MergeUsing
                || QuantifiedComparison.replaces(part)
                || mustReadRows(part)
                || missesPadding(part)
                || part instanceof MVTable
                || (part instanceof TableFilter filter && !ViewPlans.admitsConditions(filter.getTable()));
    }

    /** Corrects a statement or an expression that H2 has planned, and replaces its expressions. */
    static void applyToAll(SessionLocal session, Object root) {
        CommandTree.visitPlan(root, part -> apply(session, root, part));
        Replacements.install(root);
    }

    /** Called before a part of the root runs. A second call changes nothing. */
    static void apply(SessionLocal session, Object root, Object part) {
        if (part instanceof MergeUsing merge) {
            // H2 also filters the joined rows by each part of ON that has no column, so these rows would not be
            // inserted.
            H2Fields.FILTER_CONDITION.set(merge.getSourceTableFilter(), null);
            H2Fields.FILTER_CONDITION.set(merge.getTargetTableFilter(), null);
        } else if (part instanceof Merge merge) {
            MergeColumns.listVisible(merge);
        } else if (part instanceof TableFilter filter) {
            correctSearch(session, root, filter);
            if (filter.getTable() instanceof MVTable && H2Queries.isReverse(filter)) {
                // It reads through ForwardReads.
                RestartingCursor.install(filter);
            }
        } else if (part instanceof ConditionInQuery in) {
            QuantifiedComparison.convertTexts(session, in);
        } else if (missesPadding(part)) {
            addPadded((ConditionInConstantSet) part);
        } else if (mustReadRows(part)) {
            // H2 takes COUNT, MIN and MAX from the table or an index if the filter names no column, and ignores it.
            H2Fields.READS_NO_ROWS.set(H2Expressions.queryOf((Aggregate) part), false);
        } else if (part instanceof CastSpecification) {
            Replacements.installIn(session, (Domain) H2Fields.CAST_DOMAIN.get(part));
        }
        if (part instanceof DataChangeStatement change && change.getTable() instanceof MVTable temporary) {
            // The tables of the key space do this themselves, also for a cascade.
            Replacements.installIn(session, temporary);
        }
    }

    private static boolean mustReadRows(Object part) {
        return DiscretePercentile.replaces(part)
                || (part instanceof Aggregate aggregate && aggregate.getFilterCondition() != null);
    }

    /** H2 ignores the padding of a CHAR in =, but not in a list of constants, into which it also turns OR. */
    private static boolean missesPadding(Object part) {
        return part instanceof ConditionInConstantSet in
                && in.getSubexpression(0).getType().getValueType() == Value.CHAR;
    }

    @SuppressWarnings("unchecked")
    private static void addPadded(ConditionInConstantSet in) {
        Set<Value> values = (Set<Value>) H2Fields.SET_VALUES.get(in);
        int length = MathUtils.convertLongToInt(in.getSubexpression(0).getType().getPrecision());
        for (Value each : List.copyOf(values)) {
            if (each.getValueType() == Value.VARCHAR) {
                String text = StringUtils.trim(each.getString(), false, true, " ");
                values.add(ValueVarchar.get(text));
                values.add(ValueVarchar.get(text + " ".repeat(Math.max(0, length - text.length()))));
            }
        }
    }

    /** The query still checks each condition that the search loses. */
    private static void correctSearch(SessionLocal session, Object root, TableFilter filter) {
        List<IndexCondition> conditions = H2Queries.indexConditions(filter);
        conditions.removeIf(each -> each.getExpressionQuery() != null
                && CommandTree.any(
                        root,
                        part -> QuantifiedComparison.mustNotSearch(part)
                                && H2Expressions.subquery(part) == each.getExpressionQuery()));
        if (filter.getIndex() instanceof RegularQueryExpressionIndex plan
                && ViewPlans.hasMasks(plan)
                && !Arrays.equals(
                        (int[]) H2Fields.VIEW_MASKS.get(plan), ViewPlans.masks(filter.getTable(), conditions))) {
            // The view admits no conditions, or waits for the value of one that the search no longer has.
            conditions.clear();
            filter.setIndex(ViewPlans.own(session, plan, List.of()), false);
        }
    }
}
