package org.flotilladb.engine.internal.h2;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.flotilladb.engine.SqlToken;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.SearchedCase;
import org.h2.index.Index;
import org.h2.table.Column;
import org.h2.util.HasSQL;

/**
 * An invisible generated column that stands for an expression or the condition of an index. Its name identifies it, so the catalog holds
 * only what H2 knows.
 *
 * @param value null if the column is only TRUE for the rows that meet the condition
 * @param condition null if the index has none. Other rows have NULL in the column
 */
public record HiddenColumn(Column column, Expression value, Expression condition) {
    private static final String PREFIX = "FLOTILLA$";
    private static final String WITH_CONDITION = "$IF";
    private static final String ONLY_CONDITION = "$WHERE";
    private static final int MAX_CHARS_OF_INDEX = 200;

    public static boolean isName(String name) {
        return name.startsWith(PREFIX);
    }

    /** Null for other columns. */
    public static HiddenColumn of(Column column) {
        if (column.getVisible() || !column.isGenerated() || !isName(column.getName())) {
            return null;
        }
        Expression stored = column.getDefaultExpression();
        boolean hasCondition = stored instanceof SearchedCase
                && (column.getName().endsWith(WITH_CONDITION)
                        || column.getName().endsWith(ONLY_CONDITION));
        return hasCondition
                ? new HiddenColumn(
                        column,
                        column.getName().endsWith(WITH_CONDITION) ? stored.getSubexpression(1) : null,
                        stored.getSubexpression(0))
                : new HiddenColumn(column, stored, null);
    }

    public static List<HiddenColumn> of(Column[] columns) {
        return Arrays.stream(columns == null ? new Column[0] : columns)
                .map(HiddenColumn::of)
                .filter(Objects::nonNull)
                .toList();
    }

    /** @param number tells the columns of a table apart */
    public static String name(String index, int number, boolean hasValue, boolean hasCondition) {
        return PREFIX + index.substring(0, Math.min(index.length(), MAX_CHARS_OF_INDEX)) + "$" + number
                + (!hasCondition ? "" : hasValue ? WITH_CONDITION : ONLY_CONDITION);
    }

    /** The text of what a column of an index stands for. Null if that is only the condition. */
    public static String keyText(Column column) {
        HiddenColumn hidden = of(column);
        Expression value =
                hidden == null ? new ExpressionColumn(column.getTable().getDatabase(), column) : hidden.value;
        return value == null ? null : textOf(value);
    }

    /** Null unless the index has a hidden column for its condition. */
    public static Expression conditionOf(Index index) {
        return of(index.getColumns()).stream()
                .map(HiddenColumn::condition)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    public static Set<String> conditionsOf(Index index) {
        return conjunctsOf(conditionOf(index));
    }

    /** The texts of the conditions that AND joins. */
    public static Set<String> conjunctsOf(Expression condition) {
        return condition == null
                ? Set.of()
                : H2Expressions.conjuncts(condition).stream()
                        .map(HiddenColumn::textOf)
                        .collect(Collectors.toSet());
    }

    /** Equal for equal trees on the columns of one table, whatever its alias is. */
    public static String textOf(Expression expression) {
        List<SqlToken> tokens =
                SqlToken.code(expression.getSQL(HasSQL.DEFAULT_SQL_FLAGS, Expression.WITHOUT_PARENTHESES));
        List<String> kept = new ArrayList<>(List.of(""));
        for (int i = 0; i < tokens.size(); i++) {
            if (tokens.get(i).kind() == SqlToken.Kind.QUOTED_NAME
                    && !kept.getLast().equals(".")
                    && SqlToken.at(tokens, i + 1).is(".")
                    && !SqlToken.at(tokens, i + 3).is("(")) {
                i++;
            } else {
                kept.add(tokens.get(i).text());
            }
        }
        return String.join(" ", kept).strip();
    }

    /** The text for the metadata. Null for null. */
    public static String shown(Expression expression) {
        return expression == null ? null : expression.getSQL(HasSQL.TRACE_SQL_FLAGS, Expression.WITHOUT_PARENTHESES);
    }

    public boolean reads(Column other) {
        return CommandTree.any(
                column.getDefaultExpression(),
                part -> part instanceof ExpressionColumn named
                        && named.getColumn() != null
                        && named.getColumn().getName().equals(other.getName()));
    }
}
