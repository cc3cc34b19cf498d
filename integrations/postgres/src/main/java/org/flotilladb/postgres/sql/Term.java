package org.flotilladb.postgres.sql;

import java.util.List;
import org.flotilladb.engine.postgres.PgType;
import org.flotilladb.postgres.value.WireType;
import org.jspecify.annotations.Nullable;

/**
 * A translated expression.
 *
 * @param sql needs no parentheses as an operand
 * @param type null while it is {@linkplain #isOpen open}, for a row, and for a type that only Flotilla has
 * @param name that of a column of the result
 * @param isNamed whether the name outlasts a cast
 */
record Term(
        String sql,
        @Nullable WireType type,
        String name,
        boolean isNamed,
        @Nullable Detail detail) {
    static final String NO_NAME = "?column?";

    sealed interface Detail {}

    /** A string that has no type yet, or NULL. */
    record Literal(@Nullable String text) implements Detail {}

    record Constant(Object value) implements Detail {}

    /** @param sql without a cast. H2 gives it the type of the value, and the engine's shortcuts recognize it */
    record Parameter(int index, String sql) implements Detail {}

    /** @param sql the column in H2's own type */
    record Stored(String sql, KnownColumn column) implements Detail {}

    record Row(List<Term> fields) implements Detail {}

    /** A step into a JSON document. */
    record Step() implements Detail {}

    static Term of(String sql, @Nullable WireType type) {
        return of(sql, type, null);
    }

    static Term of(String sql, @Nullable WireType type, @Nullable Detail detail) {
        return new Term(sql, type, NO_NAME, false, detail);
    }

    static Term condition(String sql) {
        return of("(" + sql + ")", WireType.of(PgType.BOOL));
    }

    static Term string(String text) {
        return of(quoted(text), null, new Literal(text));
    }

    static String quoted(String text) {
        return "'" + text.replace("'", "''") + "'";
    }

    static Term column(String sql, KnownColumn column) {
        String value = column.has(PgType.INTERVAL)
                ? "FLOTILLA.PG_NUMERIC('interval', " + sql + ")"
                : column.has(PgType.BPCHAR)
                        ? "FLOTILLA.PG_TEXT('rpad', " + sql + ", " + column.precision() + ", ' ')"
                        : sql;
        return new Term(value, column.type(), column.shown(), true, new Stored(sql, column));
    }

    Term named(String newName, boolean outlastsCast) {
        return new Term(sql, type, newName, outlastsCast, detail);
    }

    /** The same column of a subquery, seen from outside. */
    Term at(String reference) {
        Term outside = detail instanceof Stored stored
                ? column(reference, stored.column())
                : of(reference, isOpen() ? WireType.TEXT : type);
        return outside.named(name, true);
    }

    /** Whether its place decides its type. */
    boolean isOpen() {
        return type == null && (detail instanceof Literal || detail instanceof Parameter);
    }

    /** Whether only Flotilla has its type. A statement with such a term is none of PostgreSQL's. */
    boolean isForeign() {
        return type == null && !isOpen();
    }

    boolean has(PgType scalar) {
        return WireType.of(scalar).equals(type);
    }

    /** For a place that takes a column or a parameter in H2's own type. */
    String bare() {
        return detail instanceof Stored stored
                ? stored.sql()
                : detail instanceof Parameter parameter ? parameter.sql() : sql;
    }

    /** For a select list, in which a parameter needs its cast. */
    String selected() {
        return detail instanceof Stored stored ? stored.sql() : sql;
    }

    String typeName() {
        return type == null ? "unknown" : type.sqlName(-1);
    }
}
