package org.flotilladb.engine.internal.plan;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.internal.h2.KeyLookups;
import org.flotilladb.engine.internal.h2.SearchValues;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.ValueExpression;
import org.h2.expression.condition.Comparison;
import org.h2.index.Index;
import org.h2.index.IndexCondition;
import org.h2.value.Value;
import org.h2.value.ValueNull;
import org.jspecify.annotations.Nullable;

/**
 * Finds some rows of a table by other searches than that of its plan. Among them are all rows that the statement needs, and H2 still checks
 * their conditions. Used by the thread of the session.
 */
interface Preselection {
    /** Returns false if it cannot find them all. The ordinary search then takes its place. */
    boolean addTo(PreselectedRows rows);

    /** @param budgetNs what it may cost before it gives up */
    record Attempt(Preselection source, double budgetNs) {}

    /** One search of an index. */
    record Range(Index index, List<IndexCondition> conditions) implements Preselection {
        @Override
        public boolean addTo(PreselectedRows rows) {
            return rows.addAll(index, conditions);
        }
    }

    /**
     * A branch of an OR.
     *
     * @param guards its conditions that do not name the table, such as {@code ? IS NULL}
     * @param source null if any row may meet the others
     */
    record Branch(List<Expression> guards, @Nullable Preselection source) {
        boolean isOpen(SessionLocal session) {
            return guards.stream().allMatch(each -> each.getBooleanValue(session));
        }
    }

    /** The rows of all branches. */
    record Union(List<Branch> branches) implements Preselection {
        @Override
        public boolean addTo(PreselectedRows rows) {
            List<Branch> open =
                    branches.stream().filter(each -> each.isOpen(rows.session)).toList();
            Shortcut.UNION_OF_SEARCHES.count();
            return open.stream().allMatch(each -> each.source != null)
                    && open.stream()
                            .allMatch(
                                    each -> Objects.requireNonNull(each.source).addTo(rows));
        }
    }

    /**
     * The rows in which some columns equal the values of a key.
     *
     * @param positions of the columns in a key, in the order of the index
     * @param conditions what each row must meet as well
     */
    record Keys(KeySource source, List<Integer> positions, Index index, List<IndexCondition> conditions)
            implements Preselection {
        @Override
        public boolean addTo(PreselectedRows rows) {
            List<Value[]> keys = source.keys(rows.session, rows.affordableSearches());
            if (keys == null) {
                return false;
            }
            // Keys that differ only in the last column make one search for a list, which needs fewer requests.
            Map<List<Value>, List<Expression>> lists = new LinkedHashMap<>();
            for (Value[] key : keys) {
                List<Value> values = positions.stream().map(i -> key[i]).toList();
                if (values.contains(ValueNull.INSTANCE)) {
                    continue;
                } else if (!positions.stream()
                        .allMatch(i -> SearchValues.keepsOrder(column(i).getType(), key[i].getType()))) {
                    return false;
                }
                // H2 converts the values of a list, after which a CHAR no longer equals the text without its blanks.
                if (KeyLookups.areAlike(
                        column(positions.getLast()).getType(), values.getLast().getType())) {
                    lists.computeIfAbsent(values.subList(0, values.size() - 1), _ -> new ArrayList<>())
                            .add(ValueExpression.get(values.getLast()));
                } else {
                    lists.put(values, List.of());
                }
            }
            return lists.entrySet().stream()
                    .allMatch(each -> rows.addAll(index, search(each.getKey(), each.getValue())));
        }

        private ExpressionColumn column(int position) {
            return source.columns().get(position);
        }

        private List<IndexCondition> search(List<Value> first, List<Expression> last) {
            List<IndexCondition> all = new ArrayList<>(conditions);
            for (int i = 0; i < first.size(); i++) {
                all.add(IndexCondition.get(
                        Comparison.EQUAL, column(positions.get(i)), ValueExpression.get(first.get(i))));
            }
            if (!last.isEmpty()) {
                all.add(IndexCondition.getInList(column(positions.getLast()), last));
            }
            return all;
        }
    }
}
