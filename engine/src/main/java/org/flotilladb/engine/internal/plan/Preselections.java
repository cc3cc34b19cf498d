package org.flotilladb.engine.internal.plan;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import org.flotilladb.engine.internal.h2.SearchValues;
import org.flotilladb.engine.internal.plan.Preselection.Branch;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.Parameter;
import org.h2.expression.condition.Comparison;
import org.h2.index.IndexCondition;
import org.h2.table.TableFilter;
import org.jspecify.annotations.Nullable;

/** Finds the {@linkplain Preselection preselections} that the conditions of one table allow, with their estimates. For one planning. */
final class Preselections {
    private static final int MAX_BRANCHES = 1024;

    /**
     * @param costNs with the present values of the parameters; infinite if it fails for them
     * @param leastNs with the values that suit it best
     */
    record Priced(Preselection source, double costNs, double leastNs, double rows) {}

    private final Planner planner;
    private final JoinInput input;
    private final TableFilter filter;
    private final Map<Expression, Optional<KeySource>> keySources = new IdentityHashMap<>();

    Preselections(Planner planner, JoinInput input) {
        this.planner = planner;
        this.input = input;
        this.filter = input.filter;
    }

    /**
     * Returns them with the cheapest first.
     *
     * @param conditions those that need no later table
     * @param bounds what they give an index
     */
    List<Priced> of(List<Conjunct> conditions, List<IndexCondition> bounds) {
        List<Priced> all = new ArrayList<>();
        for (Conjunct each : conditions) {
            List<List<Conjunct>> branches = each.branches(planner.running, MAX_BRANCHES);
            Priced found = branches.isEmpty() ? ofKeys(each, bounds) : ofBranches(branches, bounds);
            if (found != null) {
                all.add(found);
            }
        }
        all.sort(Comparator.comparingDouble(Priced::costNs));
        return all;
    }

    private @Nullable Priced ofBranches(List<List<Conjunct>> branches, List<IndexCondition> bounds) {
        List<Branch> all = new ArrayList<>();
        double costNs = 0;
        double leastNs = 0;
        double rows = 0;
        for (List<Conjunct> conditions : branches) {
            List<Expression> guards = Conjunct.guards(conditions, filter);
            Priced branch = ofBranch(
                    conditions.stream()
                            .filter(each -> each.facts().names(filter))
                            .toList(),
                    bounds);
            if (branch == null && guards.isEmpty()) {
                return null;
            }
            all.add(new Branch(guards, branch == null ? null : branch.source));
            leastNs += branch == null ? 0 : branch.leastNs;
            if (guards.stream().map(planner.values::valueOf).allMatch(value -> value == null || value.isTrue())) {
                costNs += branch == null ? Double.POSITIVE_INFINITY : branch.costNs;
                rows += branch == null ? 0 : branch.rows;
            }
        }
        return leastNs == 0 ? null : new Priced(new Preselection.Union(all), costNs, leastNs, rows);
    }

    private @Nullable Priced ofBranch(List<Conjunct> conditions, List<IndexCondition> common) {
        List<IndexCondition> bounds = new ArrayList<>(common);
        conditions.forEach(each -> bounds.addAll(input.boundsFrom(each)));
        List<Priced> ways = new ArrayList<>(of(conditions, bounds));
        JoinInput.Access search = bounds.size() > common.size() ? input.cheapestSearch(bounds) : null;
        if (search != null) {
            ways.addFirst(new Priced(
                    new Preselection.Range(search.index(), bounds),
                    search.costNs(),
                    search.costNs(),
                    search.foundRows()));
        }
        return ways.stream().min(Comparator.comparingDouble(Priced::costNs)).orElse(null);
    }

    private @Nullable Priced ofKeys(Conjunct condition, List<IndexCondition> common) {
        KeySource source = keySources
                .computeIfAbsent(
                        condition.expression(), _ -> Optional.ofNullable(KeySource.of(planner, condition, filter)))
                .orElse(null);
        if (source == null) {
            return null;
        }
        List<ExpressionColumn> columns = source.columns();
        // H2 also derives a list for each column from a list of rows.
        List<IndexCondition> others =
                common.stream().filter(each -> !SearchValues.isList(each)).toList();
        List<IndexCondition> bounds = new ArrayList<>(others);
        columns.forEach(each -> bounds.add(IndexCondition.get(Comparison.EQUAL, each, new Parameter(0))));
        JoinInput.Access search = input.cheapestSearch(bounds);
        if (search == null) {
            return null;
        }
        ToIntFunction<Integer> place =
                i -> search.index().getColumnIndex(columns.get(i).getColumn());
        List<Integer> positions = IntStream.range(0, columns.size())
                .boxed()
                .filter(i -> place.applyAsInt(i) >= 0)
                .sorted(Comparator.comparingInt(place))
                .toList();
        Estimate keys = source.estimate();
        double costNs = keys.costNs() + keys.rows() * search.costNs();
        return positions.isEmpty()
                ? null
                : new Priced(
                        new Preselection.Keys(source, positions, search.index(), others),
                        costNs,
                        costNs,
                        keys.rows() * search.foundRows());
    }
}
