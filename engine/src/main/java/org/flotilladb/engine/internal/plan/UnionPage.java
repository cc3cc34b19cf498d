package org.flotilladb.engine.internal.plan;

import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.h2.KeyLookups;
import org.flotilladb.engine.internal.h2.ViewPlans;
import org.h2.command.query.Query;
import org.h2.command.query.Select;
import org.h2.command.query.SelectUnion;
import org.h2.command.query.SelectUnion.UnionType;
import org.h2.expression.BinaryOperation;
import org.h2.expression.Expression;
import org.h2.expression.function.CastSpecification;
import org.h2.result.SortOrder;
import org.h2.value.TypeInfo;

/** Gives each branch of a UNION ALL the order and the limit of the union, so that an index can end it early. Stateless. */
final class UnionPage {
    private UnionPage() {}

    static void limitBranches(Planner planner, SelectUnion union) {
        List<Expression> limits = Stream.of(union.getOffset(), union.getFetch())
                .filter(Objects::nonNull)
                .toList();

        boolean isPage = union.getFetch() != null
                && !(union.isWithTies() || union.isFetchPercent())
                && planner.values.canEvaluate(new PartFacts(planner.running, limits.toArray()));
        if (isPage) {
            Expression end = limits.stream()
                    .<Expression>map(each -> new CastSpecification(each, TypeInfo.TYPE_BIGINT))
                    .reduce((one, other) -> new BinaryOperation(BinaryOperation.OpType.PLUS, one, other))
                    .orElseThrow();
            limit(planner, union, union, end.optimize(planner.session));
        }
    }

    private static void limit(Planner planner, SelectUnion page, Query part, Expression end) {
        SortOrder order = H2Queries.order(page);
        if (part != page && (ViewPlans.hasLimits(part) || part.hasOrder())) {
            return;
        } else if (part instanceof SelectUnion union && union.getUnionType() == UnionType.UNION_ALL) {
            limit(planner, page, union.getLeft(), end);
            limit(planner, page, union.getRight(), end);
        } else if (part instanceof Select select
                && select.getTopTableFilter() != null
                && !ViewPlans.selectsByPlace(select)
                && !new PartFacts(planner.running, select).isVolatile
                && planner.isCostly(select)
                && (order == null
                        || Arrays.stream(order.getQueryColumnIndexes())
                                .allMatch(each -> keepsOrder(select, page, each)))) {
            H2Queries.setOrder(select, order);
            select.setFetch(end);
            HashingCursor.of(select.getTopTableFilter()).isChanged = true;
            Shortcut.LIMIT_IN_UNION.count();
        }
    }

    private static boolean keepsOrder(Select branch, SelectUnion union, int column) {
        return column < branch.getColumnCount()
                && KeyLookups.areAlike(
                        branch.getExpressions().get(column).getType(),
                        union.getExpressions().get(column).getType());
    }
}
