package org.flotilladb.engine.internal.plan;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.h2.ViewPlans;
import org.h2.command.query.QueryOrderBy;
import org.h2.command.query.Select;
import org.h2.expression.Alias;
import org.h2.expression.Expression;
import org.h2.expression.ValueExpression;
import org.h2.expression.analysis.DataAnalysisOperation;
import org.h2.expression.analysis.WindowFunction;
import org.h2.expression.analysis.WindowFunctionType;
import org.h2.index.IndexCondition;
import org.h2.result.SortOrder;
import org.h2.table.TableFilter;
import org.h2.util.HasSQL;
import org.h2.value.DataType;
import org.h2.value.Value;
import org.jspecify.annotations.Nullable;

/**
 * Lets a view with {@code ROW_NUMBER() OVER (ORDER BY ...)} stop at the highest number that its reader accepts. The order and that limit go
 * into a query without the window, whose rows are then counted. Stateless.
 */
final class NumberedPage {
    private NumberedPage() {}

    /** Returns the new text of the view, or null. Only then is the parsed query unchanged. */
    static @Nullable String sql(Planner planner, TableFilter filter, List<Conjunct> conditions, Select select) {
        List<DataAnalysisOperation> windows = ViewPlans.windowsOf(select);
        if (windows.size() != 1
                || !(windows.getFirst() instanceof WindowFunction number)
                || number.getFunctionType() != WindowFunctionType.ROW_NUMBER
                || !H2Queries.partition(number).isEmpty()
                || number.getOverCondition().getOrderBy() == null
                || select.getExpressions().size() > select.getColumnCount()
                || select.isGroupQuery()
                || select.isAnyDistinct()
                || select.hasOrder()
                || ViewPlans.selectsByPlace(select)) {
            return null;
        }
        List<Expression> selected = select.getExpressions();
        int width = selected.size();
        int numbered = selected.stream()
                .map(Expression::getNonAliasExpression)
                .toList()
                .indexOf(number);
        Expression last = conditions.stream()
                .flatMap(each -> H2Queries.indexConditionsOf(each.expression(), filter).stream())
                .filter(each ->
                        each.isEnd() && numbered >= 0 && each.getColumn().getColumnId() == numbered)
                .map(IndexCondition::getExpression)
                .filter(each -> planner.values.valueOf(each) instanceof Value value
                        && DataType.isNumericType(value.getValueType()))
                .findFirst()
                .orElse(null);
        if (last == null) {
            return null;
        }
        List<QueryOrderBy> order = number.getOverCondition().getOrderBy();
        selected.set(numbered, ValueExpression.NULL);
        order.forEach(each -> selected.add(each.expression));
        // The names of the columns may repeat now.
        for (int i = 0; i < selected.size(); i++) {
            selected.set(i, new Alias(selected.get(i).getNonAliasExpression(), "C" + i, false));
        }
        H2Queries.setColumnCount(select, selected.size());
        H2Queries.setOrder(
                select,
                new SortOrder(
                        planner.session,
                        IntStream.range(width, selected.size()).toArray(),
                        order.stream().mapToInt(each -> each.sortType).toArray(),
                        null));
        select.setFetch(new PlanText("CAST(" + PlanText.of(last) + " AS BIGINT)"));
        Shortcut.NUMBERED_PAGE.count();
        // The offset keeps H2 from adding conditions, which would change the numbers.
        return IntStream.range(0, width)
                        .mapToObj(i -> i == numbered ? "ROWNUM()" : "C" + i)
                        .collect(Collectors.joining(", ", "SELECT ", " FROM ("))
                + select.getPlanSQL(HasSQL.DEFAULT_SQL_FLAGS) + ") OFFSET 0 ROWS";
    }
}
