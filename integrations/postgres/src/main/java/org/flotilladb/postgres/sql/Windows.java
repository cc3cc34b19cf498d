package org.flotilladb.postgres.sql;

import java.sql.SQLException;
import java.util.Set;
import org.flotilladb.engine.postgres.PgInterval;
import org.flotilladb.engine.postgres.PgType;
import org.flotilladb.postgres.value.WireType;
import org.flotilladb.postgres.wire.PgException;
import org.jspecify.annotations.Nullable;

/** The clauses of aggregates and window functions. */
final class Windows {
    private final StatementInput to;

    /** The type of the last key that was read for sorting. */
    private @Nullable WireType sortedType;

    Windows(StatementInput to) {
        this.to = to;
    }

    /** Whether the call that ends before this index has a window. */
    boolean follows(int index) {
        return to.in.is(to.in.is(index, "FILTER", "(") ? to.in.next(index + 1) : index, "OVER");
    }

    /** ORDER BY with its keys if it comes next, and else nothing. */
    String order(Scope scope) throws SQLException {
        return to.accept("ORDER", "BY") ? " ORDER BY " + String.join(", ", to.list(() -> key(scope))) : "";
    }

    private String key(Scope scope) throws SQLException {
        Term term = to.casts.closed(to.expressions.read(scope));
        sortedType = term.type();
        return sortKey(term) + direction();
    }

    /** H2 would take a number for a position. */
    String sortKey(Term term) throws SQLException {
        if (term.type() != null && term.type().isArray()) {
            throw PgException.unsupported("the order of arrays", "sort by their elements");
        }
        String key = term.detail() instanceof Term.Row ? to.casts.foreign(term) : to.comparisons.key(term);
        return term.detail() instanceof Term.Constant || term.detail() instanceof Term.Parameter
                ? "(" + key + " IS NULL)"
                : key;
    }

    String direction() {
        return to.copy("ASC") + to.copy("DESC") + to.copy("NULLS", "FIRST") + to.copy("NULLS", "LAST");
    }

    /** FILTER and OVER, as far as they come next. */
    String after(Scope scope) throws SQLException {
        String nulls = to.copy("IGNORE", "NULLS") + to.copy("RESPECT", "NULLS");
        String filter =
                to.accept("FILTER", "(", "WHERE") ? " FILTER (WHERE " + to.expressions.condition(scope) + ")" : "";
        if (!filter.isEmpty()) {
            to.expect(")");
        }
        return nulls + filter + (to.accept("OVER") ? " OVER " + (to.is("(") ? window(scope) : name()) : "");
    }

    String name() throws PgException {
        return NameRules.quoted(NameRules.written(to.name()));
    }

    String window(Scope scope) throws SQLException {
        to.expect("(");
        boolean hasBase = to.isName() && !to.in.isIn(to.at, Set.of("PARTITION", "ROWS", "RANGE", "GROUPS"));
        StringBuilder sql = new StringBuilder("(").append(hasBase ? name() : "");
        if (to.accept("PARTITION", "BY")) {
            sql.append(" PARTITION BY ")
                    .append(String.join(", ", to.list(() -> sortKey(to.casts.closed(to.expressions.read(scope))))));
        }
        sortedType = null;
        sql.append(order(scope));
        WireType keyType = sortedType;
        boolean isRange = to.is("RANGE");
        while (!to.isAtEnd()) {
            boolean isOffset = to.in.isIn(to.at - 1, Set.of("ROWS", "RANGE", "GROUPS", "BETWEEN", "AND"))
                    && !to.in.isIn(to.at, Set.of("BETWEEN", "UNBOUNDED", "CURRENT"));
            sql.append(' ')
                    .append(
                            isOffset
                                    ? offset(to.expressions.readOperand(scope), isRange, keyType)
                                    : to.name().upper());
        }
        to.expect(")");
        return sql.append(')').toString();
    }

    /** H2 adds days to a moment without regard to the zone. */
    private String offset(Term given, boolean isRange, @Nullable WireType keyType) throws SQLException {
        if (!isRange) {
            return to.casts
                    .convert(given, WireType.of(PgType.INT8), Meanings.Occasion.ASSIGNED, true)
                    .sql();
        }
        PgType key = keyType == null ? PgType.TEXT : keyType.element();
        boolean isTime =
                Set.of(PgType.DATE, PgType.TIMESTAMP, PgType.TIMESTAMPTZ).contains(key);
        Term offset = given.isOpen() ? to.casts.implicit(given, WireType.of(isTime ? PgType.INTERVAL : key)) : given;
        boolean isSame = offset.detail() instanceof Term.Constant constant
                        && constant.value() instanceof PgInterval interval
                ? key == PgType.TIMESTAMP
                        || (key == PgType.DATE && interval.micros() == 0)
                        || (key == PgType.TIMESTAMPTZ && interval.months() == 0 && interval.days() == 0)
                : Set.of(PgType.INT2, PgType.INT4, PgType.INT8, PgType.NUMERIC).contains(key);
        if (!isSame) {
            throw PgException.unsupported(
                    "this offset of RANGE", "sort by a number, a date or a timestamp, and write a literal");
        }
        return to.casts.foreign(offset);
    }
}
