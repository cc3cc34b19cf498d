package org.flotilladb.engine.internal.plan;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.internal.h2.CommandTree;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.h2.HiddenColumn;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.h2.command.query.Select;
import org.h2.engine.SessionLocal;
import org.h2.expression.Alias;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.condition.Comparison;
import org.h2.index.IndexCondition;
import org.h2.table.Column;
import org.h2.table.TableFilter;

/**
 * Lets the {@linkplain HiddenColumn hidden column} of an index stand for its expression. In each row that meets the conditions of the
 * query, the two have the same value. H2 still checks the condition as it is written. For one planning.
 */
final class IndexedExpressions {
    private final SessionLocal session;
    private final TableFilter filter;
    /** By the text of their expressions. */
    private final Map<String, Column> columns = new HashMap<>();
    /** By the texts of other ways to read the same member of a document. */
    private final Map<String, Column> similar = new HashMap<>();

    IndexedExpressions(SessionLocal session, TableFilter filter) {
        this.session = session;
        this.filter = filter;
    }

    /** @param conditions each row of the table that the query uses meets them */
    void assume(List<Conjunct> conditions) {
        for (HiddenColumn each : hiddenOf(filter)) {
            if (each.value() != null
                    && (each.condition() == null
                            || textsOf(conditions).containsAll(HiddenColumn.conjunctsOf(each.condition())))) {
                columns.put(HiddenColumn.textOf(each.value()), each.column());
                JsonSpellings.of(session, filter, each.value())
                        .forEach(other -> similar.put(HiddenColumn.textOf(other), each.column()));
            }
        }
    }

    static List<HiddenColumn> hiddenOf(TableFilter filter) {
        return filter.getTable() instanceof SampledTable
                ? HiddenColumn.of(filter.getTable().getColumns())
                : List.of();
    }

    private Set<String> textsOf(List<Conjunct> conditions) {
        return conditions.stream()
                .filter(each -> each.isAbout(filter))
                .map(each -> HiddenColumn.textOf(each.expression()))
                .collect(Collectors.toSet());
    }

    /** Returns what a condition gives the indexes on expressions. */
    List<IndexCondition> boundsFrom(RunningCommand running, Conjunct condition) {
        List<IndexCondition> bounds = new ArrayList<>(with(running, columns, condition));
        with(running, similar, condition)
                .forEach(each -> bounds.addAll(JsonSpellings.boundsFor(each, named(each.getColumn()))));
        return bounds;
    }

    private List<IndexCondition> with(RunningCommand running, Map<String, Column> known, Conjunct condition) {
        if (known.isEmpty()) {
            return List.of();
        }
        Map<Expression, Expression> originals = new IdentityHashMap<>();
        Predicate<Object> owners = part -> part.getClass().getPackage().equals(Comparison.class.getPackage());
        try {
            CommandTree.replace(condition.expression(), owners, operand -> {
                Expression hidden = hiddenFor(running, known, operand);
                originals.put(hidden, operand);
                return hidden;
            });
            return H2Queries.indexConditionsOf(condition.expression(), filter).stream()
                    .filter(each ->
                            !each.isAlwaysFalse() && !each.isCompoundColumns() && known.containsValue(each.getColumn()))
                    .toList();
        } finally {
            CommandTree.replace(condition.expression(), owners, operand -> originals.getOrDefault(operand, operand));
        }
    }

    /** Returns the operand itself if no column stands for it. */
    private Expression hiddenFor(RunningCommand running, Map<String, Column> known, Expression operand) {
        PartFacts facts = new PartFacts(running, operand);
        Column column = facts.hasQuery || facts.columns.isEmpty() || !facts.namesOnly(filter::equals)
                ? null
                : known.get(HiddenColumn.textOf(operand));
        return Shortcut.INDEXED_EXPRESSION.countIf(column != null) ? named(Objects.requireNonNull(column)) : operand;
    }

    private ExpressionColumn named(Column column) {
        ExpressionColumn named =
                new ExpressionColumn(session.getDatabase(), null, filter.getTableAlias(), column.getName());
        named.mapColumns(filter, 0, Expression.MAP_INITIAL);
        named.setEvaluatable(filter, true);
        return named;
    }

    /** Lets ORDER BY name the hidden columns, so that their indexes give the order. The table is no outer one. */
    void replaceSortKeys(RunningCommand running) {
        Select select = filter.getSelect();
        if (columns.isEmpty()
                || select == null
                || select.getSortOrder() == null
                || select.isGroupQuery()
                || select.isWindowQuery()) {
            return;
        }
        for (int position : select.getSortOrder().getQueryColumnIndexes()) {
            Expression written = select.getExpressions().get(position);
            Expression hidden = hiddenFor(running, columns, written.getNonAliasExpression());
            // A column of the result keeps its name and its kind of type.
            boolean isShown = position < select.getColumnCount();
            if (hidden != written.getNonAliasExpression()
                    && (!isShown
                            || hidden.getType().getValueType()
                                    == written.getType().getValueType())) {
                Expression sorted = isShown ? new Alias(hidden, written.getAlias(session, position), true) : hidden;
                CommandTree.replace(select, select::equals, each -> each == written ? sorted : each);
            }
        }
    }
}
