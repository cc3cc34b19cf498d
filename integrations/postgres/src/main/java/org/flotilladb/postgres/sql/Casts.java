package org.flotilladb.postgres.sql;

import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.flotilladb.engine.postgres.PgFunctions;
import org.flotilladb.engine.postgres.PgInterval;
import org.flotilladb.engine.postgres.PgType;
import org.flotilladb.postgres.value.TextFormat;
import org.flotilladb.postgres.value.WireType;
import org.flotilladb.postgres.wire.PgException;
import org.h2.api.IntervalQualifier;
import org.h2.util.HasSQL;
import org.h2.util.IntervalUtils;
import org.jspecify.annotations.Nullable;

/** Converts terms as PostgreSQL does. H2 has other rules, so each conversion in which they differ is written out. */
final class Casts {
    private static final Set<PgType> TIMES = Set.of(PgType.TIME, PgType.TIMETZ, PgType.TIMESTAMP, PgType.TIMESTAMPTZ);
    private static final Set<PgType> PREFERRED = Set.of(PgType.TEXT, PgType.FLOAT8, PgType.TIMESTAMPTZ);

    private final StatementInput to;

    Casts(StatementInput to) {
        this.to = to;
    }

    /** Tells H2 the type of a parameter or of NULL. A cast to NUMERIC would change the scale. */
    static String typed(String sql, WireType type) {
        return type.equals(WireType.of(PgType.NUMERIC)) || type.equals(WireType.of(PgType.INTERVAL))
                ? sql.equals("NULL") ? "CAST(NULL AS NUMERIC(1))" : "FLOTILLA.PG_NUMERIC('numeric', " + sql + ")"
                : "CAST(" + sql + " AS " + type.castName() + ")";
    }

    static Term constant(Object value, WireType type) throws SQLException {
        String sql = value instanceof String text
                ? Term.quoted(text)
                : PgFunctions.toValue(value).getSQL(HasSQL.DEFAULT_SQL_FLAGS);
        boolean lacksType = type.isArray() || type.element().isJson() || value instanceof Number;
        if (value instanceof BigDecimal number && number.scale() > 0) {
            sql = "(" + number.toPlainString() + ")";
        } else if (value instanceof BigDecimal number) {
            sql = "CAST(" + number.toPlainString() + " AS NUMERIC(" + number.precision() + "))";
        } else if (value instanceof Integer || value instanceof PgInterval) {
            sql = sql.startsWith("-") ? "(" + sql + ")" : sql;
        } else if (value instanceof byte[] bytes && type.element().isJson()) {
            sql = "JSON " + Term.quoted(new String(bytes, StandardCharsets.UTF_8));
        } else if (lacksType) {
            sql = "CAST(" + sql + " AS " + type.castName() + ")";
        }
        return Term.of(sql, type, new Term.Constant(value));
    }

    /** Gives an open term a type. A parameter may have another one by now. */
    private Term closed(Term term, WireType type) throws SQLException {
        if (term.detail() instanceof Term.Parameter parameter && term.isOpen()) {
            return to.parameters.typed(parameter.index(), type).named(term.name(), term.isNamed());
        } else if (term.detail() instanceof Term.Literal literal) {
            if (term.sql().startsWith("X'") && !type.equals(WireType.of(PgType.BYTEA))) {
                throw PgException.unsupported("a string of bits", "write bytes as in '\\x00ff'::bytea");
            }
            Term value = literal.text() == null
                    ? Term.of(typed("NULL", type), type)
                    : constant(TextFormat.parse(type, literal.text(), to.surroundings.zoneOfLiterals()), type);
            return value.named(term.name(), term.isNamed());
        }
        return term;
    }

    /** As PostgreSQL does with an open term whose place expects no type. */
    Term closed(Term term) throws SQLException {
        return closed(term, WireType.TEXT);
    }

    Term implicit(Term term, WireType type) throws SQLException {
        return convert(term, type, Meanings.Occasion.IMPLICIT, false);
    }

    /** A term of a type that only Flotilla has stays as it is, unless the cast is explicit. */
    Term convert(Term given, WireType type, Meanings.Occasion occasion, boolean leavesItToH2) throws SQLException {
        Term term = closed(given, type);
        WireType from = term.type();
        if (type.equals(from)) {
            return term;
        } else if (from == null) {
            String sql = foreign(term);
            return occasion == Meanings.Occasion.EXPLICIT ? Term.of(typed(sql, type), type) : term;
        }
        String cast = Meanings.cast(from, type, occasion);
        if (cast == null
                && occasion == Meanings.Occasion.EXPLICIT
                && type.isArray()
                && (from.isArray() || from.isString())) {
            cast = "CAST(@value('parse_each', '" + type.element() + "', " + (from.isArray() ? formatEach(from) : "$1")
                    + ", $z) AS $t)";
            cast = from.isArray()
                            && !from.element().isString()
                            && !type.element().isString()
                    ? null
                    : cast;
        } else if (cast == null && occasion != Meanings.Occasion.IMPLICIT && from.isArray() && type.isString()) {
            cast = formatEach(from);
        }
        if (cast == null) {
            Term parsed = parsed(term, type);
            if (parsed != null) {
                return parsed;
            }
            throw PgException.unsupported(
                    "this conversion of " + term.typeName() + " to " + type.sqlName(-1),
                    "write a cast, or convert it through text");
        } else if (cast.equals("$1") || (cast.isEmpty() && leavesItToH2)) {
            return Term.of(
                    term.sql(),
                    type,
                    type.element() == PgType.BPCHAR && term.detail() instanceof Term.Stored ? null : term.detail());
        }
        String operand = from.isString() ? term.selected() : term.sql();
        String template = !cast.isEmpty()
                ? cast
                : type.equals(WireType.of(PgType.NUMERIC)) ? "CAST($1 AS NUMERIC(19))" : "CAST($1 AS $t)";
        return Term.of(to.calls.expand(template, "", List.of(operand), type, Calls.Clauses.NONE), type);
    }

    private static String formatEach(WireType array) throws PgException {
        Calls.arrayOf(array.scalar());
        return "@text('format_each', '" + array.element() + "', $1, $z)";
    }

    /** Returns null unless the term is a parameter that the client has declared as a string. */
    @Nullable
    Term parsed(Term term, WireType type) {
        return term.detail() instanceof Term.Parameter parameter
                        && term.type() != null
                        && term.type().isString()
                ? to.parameters.parsedAs(parameter.index(), type)
                : null;
    }

    Term explicit(Term term, TypeName target) throws SQLException {
        WireType type = target.type();
        Term cast;
        if (type == null) {
            cast = to.calls.probed(
                    "CAST(" + foreign(term) + " AS " + target.written() + ")", "CAST(? AS " + target.written() + ")");
        } else if (type.element() == PgType.INTERVAL
                && (!target.fields().isEmpty() || !target.sizes().isEmpty())) {
            cast = interval(term, target.fields());
        } else {
            cast = sized(convert(term, type, Meanings.Occasion.EXPLICIT, false), target);
        }
        String name = type == null
                ? NameRules.lower(target.written())
                : type.element() == PgType.JSON || target.written().equalsIgnoreCase("name")
                        ? NameRules.lower(target.written())
                        : type.scalar().catalogName();
        return term.isNamed() ? cast.named(term.name(), true) : cast.named(name, false);
    }

    /** The standard's form, as in {@code INTERVAL '1:30' HOUR TO MINUTE}. PostgreSQL gives a sign only to the days. */
    Term interval(Term term, String fields) throws SQLException {
        String text = term.detail() instanceof Term.Literal literal ? literal.text() : null;
        try {
            IntervalQualifier qualifier =
                    IntervalQualifier.valueOf(fields.toUpperCase(Locale.ROOT).replace(' ', '_'));
            if (text != null && !(fields.startsWith("day to") && text.contains("-"))) {
                return constant(
                        PgInterval.of(IntervalUtils.parseInterval(qualifier, false, text.strip())),
                        WireType.of(PgType.INTERVAL));
            }
        } catch (RuntimeException e) {
            // It is refused below.
        }
        throw PgException.unsupported(
                "this interval with fields or a precision", "write it as in interval '1 day 2 hours'");
    }

    private Term sized(Term term, TypeName target) throws SQLException {
        WireType type = Objects.requireNonNull(target.type());
        if (target.sizes().isEmpty()) {
            // A cast of a column is no column.
            return term.detail() instanceof Term.Stored ? Term.of(term.sql(), type) : term;
        } else if (type.isArray()) {
            throw PgException.unsupported("a cast to " + target.written(), "omit the size");
        }
        int size = target.sizes().getFirst();
        return Term.of(
                switch (type.element()) {
                    case NUMERIC -> "CAST(" + term.sql() + " AS " + target.ofColumn() + ")";
                    case VARCHAR -> "FLOTILLA.PG_TEXT('left', " + term.sql() + ", " + size + ")";
                    case BPCHAR -> "FLOTILLA.PG_TEXT('rpad', " + term.sql() + ", " + size + ", ' ')";
                    default -> rounded(term.sql(), type, size);
                },
                type);
    }

    private static String rounded(String sql, WireType type, int digits) {
        return digits < 6 && !type.isArray() && TIMES.contains(type.element())
                ? "CAST(FLOTILLA.PG_VALUE('round_time', " + sql + ", " + digits + ") AS " + type.castName() + ")"
                : sql;
    }

    /** @param column null if it is not known */
    String assigned(Term given, @Nullable KnownColumn column) throws SQLException {
        WireType type = column == null ? null : column.type();
        if (column == null || type == null || given.isForeign()) {
            return given.detail() instanceof Term.Row ? Calls.raw(given) : foreign(given);
        } else if (given.detail() instanceof Term.Literal literal && literal.text() == null) {
            return "NULL";
        }
        Term term = closed(given, type);
        if (Meanings.cast(Objects.requireNonNull(term.type()), type, Meanings.Occasion.ASSIGNED) == null) {
            term = Objects.requireNonNullElse(parsed(term, type), term);
            // PostgreSQL rejects these. H2 converts them, but would make one JSON string or one element of a text.
            boolean isPlain = term.has(PgType.BOOL)
                    || Meanings.converts(Objects.requireNonNull(term.type()), WireType.TEXT)
                    || Meanings.converts(Objects.requireNonNull(term.type()), WireType.of(PgType.INT8));
            if (!type.equals(term.type())
                    && isPlain
                    && !type.isArray()
                    && !type.element().isJson()
                    && type.element() != PgType.BYTEA) {
                return foreign(term);
            }
        }
        Term value =
                convert(term, type, Meanings.Occasion.ASSIGNED, !TIMES.contains(type.element()) || column.scale() >= 6);
        if (value.has(PgType.INTERVAL)) {
            return value.detail() instanceof Term.Stored
                    ? value.bare()
                    : "FLOTILLA.PG_VALUE('stored', " + value.sql() + ")";
        }
        return rounded(value.bare(), type, column.scale());
    }

    /** In a select list, H2 cannot find the type of a parameter. */
    String assignedInQuery(Term given, @Nullable KnownColumn column) throws SQLException {
        String sql = assigned(given, column);
        return given.detail() instanceof Term.Parameter parameter && sql.equals(parameter.sql())
                ? to.parameters.typed(parameter.index(), WireType.TEXT).sql()
                : sql;
    }

    /** For a place that only Flotilla has. There a parameter without a type gets the text of its value, unless that would be misread. */
    String foreign(Term term) throws SQLException {
        if (term.detail() instanceof Term.Row) {
            throw PgException.unsupported("a row in this place", "write its fields as separate values");
        } else if (term.detail() instanceof Term.Constant constant && constant.value() instanceof PgInterval interval) {
            return interval.stored().getSQL(HasSQL.DEFAULT_SQL_FLAGS);
        } else if (term.has(PgType.INTERVAL) && !(term.detail() instanceof Term.Stored)) {
            return "CAST(FLOTILLA.PG_VALUE('stored', " + term.sql() + ") AS " + PgType.INTERVAL.castName + ")";
        }
        return term.selected();
    }

    /** The text that a client would get. It differs from a cast for booleans, and keeps the padding. */
    String shown(Term given) throws SQLException {
        Term term = closed(given);
        return term.has(PgType.BOOL)
                ? "FLOTILLA.PG_TEXT('format', 'BOOL', " + term.sql() + ", 'Z')"
                : term.has(PgType.BPCHAR)
                        ? term.sql()
                        : convert(term, WireType.TEXT, Meanings.Occasion.EXPLICIT, false)
                                .sql();
    }

    /** The type of CASE, UNION and the like. Null if a term is foreign, or PostgreSQL has none. */
    static @Nullable WireType commonType(List<Term> terms) {
        WireType common = null;
        for (Term term : terms) {
            WireType type = term.type();
            if (term.isForeign()) {
                return null;
            } else if (common == null) {
                common = type;
            } else if (type != null && !Meanings.converts(type, common)) {
                if (!Meanings.converts(common, type) || (PREFERRED.contains(common.element()) && !common.isArray())) {
                    return null;
                }
                common = type;
            }
        }
        return common == null ? WireType.TEXT : common;
    }

    /** Gives terms their common type. Without one they are foreign, and H2 decides. */
    List<Term> unified(List<Term> terms) throws SQLException {
        WireType type = commonType(terms);
        if (type == null && terms.stream().noneMatch(Term::isForeign)) {
            // PostgreSQL would reject it, unless a cast is missing here. A driver may have declared a string.
            type = commonType(terms.stream()
                    .filter(term -> !(term.detail() instanceof Term.Parameter))
                    .toList());
            if (type == null) {
                throw PgException.unsupported(
                        "to mix the types "
                                + terms.stream().map(Term::typeName).distinct().collect(Collectors.joining(", ")),
                        "add casts");
            }
        }
        List<Term> unified = new ArrayList<>();
        for (Term term : terms) {
            Term each = type == null ? Term.of(foreign(term), null) : implicit(term, type);
            unified.add(Term.of(each.sql(), type).named(term.name(), term.isNamed()));
        }
        return unified;
    }

    /** H2 would tell apart values that PostgreSQL takes for equal. */
    static Term groupable(Term term) throws PgException {
        if (term.has(PgType.JSON)
                || term.has(PgType.TIMETZ)
                || ((term.has(PgType.INTERVAL) || term.has(PgType.BPCHAR))
                        && !(term.detail() instanceof Term.Stored))) {
            throw PgException.unsupported(
                    "to find duplicates of the type " + term.typeName(), "use GROUP BY, ->>, or a cast to text");
        }
        return term;
    }
}
