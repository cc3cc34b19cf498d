package org.flotilladb.engine.internal.translation;

import static org.h2.util.HasSQL.DEFAULT_SQL_FLAGS;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.flotilladb.engine.Rewrite;
import org.flotilladb.engine.SqlGrammar;
import org.flotilladb.engine.TokenList;
import org.flotilladb.engine.internal.h2.H2Expressions;
import org.flotilladb.engine.internal.h2.HiddenColumn;
import org.h2.engine.Right;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.condition.BooleanTest;
import org.h2.expression.condition.Comparison;
import org.h2.expression.condition.ConditionNot;
import org.h2.expression.condition.NullPredicate;
import org.h2.table.Column;
import org.h2.table.Table;
import org.h2.util.StringUtils;
import org.h2.value.DataType;
import org.jspecify.annotations.Nullable;

/**
 * CREATE INDEX with expressions or a condition. Each becomes an ordinary index with an entry for every row, because H2 takes any index
 * for complete. docs/internals/translation.md has the forms. Used once.
 */
final class IndexDefinitions {
    private static final Set<String> ORDERS = Set.of("ASC", "DESC", "NULLS");
    /** They let PostgreSQL use an index for LIKE, as H2 always does. */
    private static final Set<String> PATTERN_CLASSES =
            Set.of("TEXT_PATTERN_OPS", "VARCHAR_PATTERN_OPS", "BPCHAR_PATTERN_OPS");

    /** @param order such as DESC */
    private record Key(Expression value, String order) {}

    private final SessionLocal session;
    private final Table table;
    private final String name;
    private final List<String> newColumns = new ArrayList<>();

    private IndexDefinitions(SessionLocal session, Table table, String name) {
        this.session = session;
        this.table = table;
        this.name = name;
    }

    /** Returns null for other statements. */
    static @Nullable Translation translate(SessionLocal session, TokenList in) {
        boolean isUnique = in.is(0, "CREATE", "UNIQUE", "INDEX");
        int nameAt = isUnique ? 3 : 2;
        int on = in.find(0, Set.of("ON"));
        int tableEnd = in.nameEnd(Math.min(in.size(), on + 1));
        int open = tableEnd + (in.is(tableEnd, "USING", "BTREE") || in.is(tableEnd, "USING", "HASH") ? 2 : 0);
        if (!in.is(0, "CREATE") || !in.is(nameAt - 1, "INDEX") || !in.is(open, "(")) {
            return null;
        }
        int at = in.next(open);
        List<TokenList> included = in.is(at, "INCLUDE", "(") ? in.split(at + 2, in.next(at + 1) - 1, ",") : List.of();
        at = included.isEmpty() ? at : in.next(at + 1);
        boolean matchesNull = in.is(at, "NULLS", "NOT", "DISTINCT");
        at += matchesNull ? 3 : in.is(at, "NULLS", "DISTINCT") ? 2 : 0;
        // How full the pages of PostgreSQL are.
        at = in.is(at, "WITH", "(") ? in.next(at + 1) : at;
        if (at < in.size() && (!in.is(at, "WHERE") || matchesNull)) {
            throw Refusals.of(
                    "This clause of CREATE INDEX",
                    "after the columns, write at most INCLUDE, and either NULLS NOT DISTINCT or WHERE");
        }
        boolean mayExist = in.is(nameAt, "IF", "NOT", "EXISTS");
        Table table = Catalog.table(session, in.part(on + 1, tableEnd));
        session.getUser().checkTableRight(table, Right.SCHEMA_OWNER);
        String name = on == nameAt ? freeName(session, table) : Catalog.stored(session, in.at(on - 1));
        IndexDefinitions index = new IndexDefinitions(session, table, name);
        String kind = !isUnique ? "" : matchesNull ? "UNIQUE NULLS NOT DISTINCT " : "UNIQUE NULLS DISTINCT ";
        String head = "CREATE " + kind + "INDEX " + (mayExist ? "IF NOT EXISTS " : "")
                + table.getSchema().getSQL(DEFAULT_SQL_FLAGS) + "." + StringUtils.quoteIdentifier(name) + " ON "
                + table.getSQL(DEFAULT_SQL_FLAGS);
        if (table.getSchema().findIndex(session, name) != null) {
            // H2 reports it, or does nothing.
            return Translation.of(
                    Rewrite.of(head, "(", table.getColumn(0).getSQL(DEFAULT_SQL_FLAGS), ")"), false, null);
        }
        List<String> columns = index.columns(
                in.split(open + 1, in.next(open) - 1, ",").stream()
                        .map(index::key)
                        .toList(),
                at == in.size() ? null : index.parsed(in.part(at + 1, in.size())),
                isUnique);
        String extra = included.stream().map(TokenList::text).collect(Collectors.joining(", "));
        return index.created(head + " (" + String.join(", ", columns)
                + (extra.isEmpty() ? "" : (isUnique ? ") INCLUDE (" : ", ") + extra) + ")");
    }

    private static String freeName(SessionLocal session, Table table) {
        return IntStream.iterate(1, i -> i + 1)
                .mapToObj(i -> table.getName() + "_" + session.getDatabase().sysIdentifier("IDX") + i)
                .filter(each -> table.getSchema().findIndex(session, each) == null)
                .findFirst()
                .orElseThrow();
    }

    private Key key(TokenList element) {
        int order = element.find(0, ORDERS);
        int end = order > 1 && element.isIn(order - 1, PATTERN_CLASSES) ? order - 1 : order;
        if (SqlGrammar.operandEnd(element, 0) < end) {
            throw Refusals.of(
                    "This key of an index",
                    "put an expression in parentheses, and leave out COLLATE and the operator class");
        }
        return new Key(
                parsed(element.part(0, end)),
                " " + element.part(order, element.size()).text());
    }

    private Expression parsed(TokenList written) {
        Expression parsed = Catalog.parsed(session, table.getSQL(DEFAULT_SQL_FLAGS), List.of(written))
                .getFirst();
        StoredExpressions.check(session, parsed);
        return parsed;
    }

    private List<String> columns(List<Key> keys, @Nullable Expression where, boolean isUnique) {
        List<Column> plain = keys.stream()
                .map(key -> columnOf(key.value))
                .filter(Objects::nonNull)
                .toList();
        List<Expression> conditions = where == null ? List.of() : H2Expressions.conjuncts(where);
        // No row with NULL in a key is a duplicate anyway.
        boolean restricts = conditions.stream()
                .anyMatch(each -> !(each instanceof NullPredicate
                        && H2Expressions.isNegated(each)
                        && isOneOf(each.getSubexpression(0), plain)));
        Expression condition = restricts ? where : null;
        List<String> columns = new ArrayList<>();
        for (Key key : keys) {
            columns.add((columnOf(key.value) instanceof Column column
                            ? column.getSQL(DEFAULT_SQL_FLAGS)
                            : hidden(key.value, condition))
                    + key.order);
        }
        if (condition != null && newColumns.isEmpty() && isUnique) {
            columns.add(hidden(null, condition));
        } else if (condition != null && newColumns.isEmpty()) {
            columns.addAll(
                    0,
                    conditions.stream()
                            .map(IndexDefinitions::fixedColumn)
                            .filter(each -> each != null && !plain.contains(each))
                            .distinct()
                            .map(each -> each.getSQL(DEFAULT_SQL_FLAGS))
                            .toList());
        }
        return columns;
    }

    private static boolean isOneOf(Expression value, List<Column> columns) {
        return columnOf(value) instanceof Column column && columns.contains(column);
    }

    private static @Nullable Column columnOf(Expression value) {
        return value instanceof ExpressionColumn column ? column.getColumn() : null;
    }

    /** The column that has one value in all rows that meet a condition, if H2 can search for that. */
    private static @Nullable Column fixedColumn(Expression condition) {
        Expression fixed = switch (condition) {
            case Comparison equal
            when H2Expressions.compareType(equal) == Comparison.EQUAL
                    && equal.getSubexpression(1).isConstant() -> equal.getSubexpression(0);
            case NullPredicate _, BooleanTest _
            when !H2Expressions.isNegated(condition) -> condition.getSubexpression(0);
            case ConditionNot not -> not.getSubexpression(0);
            default -> condition;
        };
        return columnOf(fixed) instanceof Column column && DataType.isIndexable(column.getType()) ? column : null;
    }

    /** The value is computed only for the rows that meet the condition, because it may fail for the others. */
    private String hidden(@Nullable Expression value, @Nullable Expression condition) {
        String column = IntStream.iterate(newColumns.size() + 1, i -> i + 100)
                .mapToObj(i -> HiddenColumn.name(name, i, value != null, condition != null))
                .filter(each -> !table.doesColumnExist(each))
                .findFirst()
                .map(StringUtils::quoteIdentifier)
                .orElseThrow();
        String text = value == null ? "TRUE" : value.getSQL(DEFAULT_SQL_FLAGS);
        newColumns.add(column + " " + (value == null ? "BOOLEAN" : StoredExpressions.widestType(value))
                + " INVISIBLE GENERATED ALWAYS AS ("
                + (condition == null
                        ? text
                        : "CASE WHEN " + condition.getSQL(DEFAULT_SQL_FLAGS) + " THEN " + text + " END")
                + ")");
        return column;
    }

    private Translation created(String create) {
        if (newColumns.isEmpty()) {
            return Translation.of(Rewrite.of(create), false, null);
        } else if (table.isTemporary()) {
            throw Refusals.of("This index on a temporary table", "add a generated column, and index that");
        }
        return Translation.ofSteps(List.of(
                "ALTER TABLE " + table.getSQL(DEFAULT_SQL_FLAGS) + " ADD (" + String.join(", ", newColumns) + ")",
                create));
    }
}
