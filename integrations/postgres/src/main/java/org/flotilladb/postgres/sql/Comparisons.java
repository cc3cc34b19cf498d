package org.flotilladb.postgres.sql;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.stream.IntStream;
import org.flotilladb.engine.postgres.PgType;
import org.flotilladb.postgres.value.WireType;
import org.flotilladb.postgres.wire.PgException;
import org.jspecify.annotations.Nullable;

/** Comparisons, IN, ANY and LIKE. Wherever H2 has the same result, a column stays as it is, so that its index is used. */
final class Comparisons {
    static final Set<String> OPERATORS = Set.of("=", "<>", "!=", "<", "<=", ">", ">=");

    private final StatementInput to;

    Comparisons(StatementInput to) {
        this.to = to;
    }

    Term compare(Term left, String operator, Term right) throws SQLException {
        if (left.has(PgType.JSON) || right.has(PgType.JSON)) {
            List<Term> both = to.casts.unified(List.of(left, right));
            return Term.condition("FLOTILLA.JSON_COMPARE(" + both.getFirst().sql() + ", "
                    + both.getLast().sql() + ") " + operator + " 0");
        }
        List<String> keys = keys(List.of(left, right), true);
        if (isArray(left) || isArray(right)) {
            // Within arrays, PostgreSQL takes two NULLs for equal.
            if (operator.contains("<") != operator.contains(">")) {
                throw PgException.unsupported("the order of arrays", "compare their elements");
            }
            return Term.condition(
                    "CASE WHEN %1$s IS NOT NULL AND %2$s IS NOT NULL THEN %1$s IS %3$sDISTINCT FROM %2$s END"
                            .formatted(keys.getFirst(), keys.getLast(), operator.equals("=") ? "NOT " : ""));
        }
        return Term.condition(bounds(left, operator, right) + bounds(right, mirrored(operator), left) + keys.getFirst()
                + " " + operator + " " + keys.getLast());
    }

    private static boolean isArray(Term term) {
        return term.type() != null && term.type().isArray();
    }

    private static String mirrored(String operator) {
        return operator.equals("<>")
                ? operator
                : operator.startsWith("<") ? operator.replace('<', '>') : operator.replace('>', '<');
    }

    /** A local column is converted for a comparison with a moment. These conditions follow from that one, and let its index be used. */
    private String bounds(Term column, String operator, Term moment) {
        if (!(column.detail() instanceof Term.Stored)
                || !(column.has(PgType.TIMESTAMP) || column.has(PgType.DATE))
                || !moment.has(PgType.TIMESTAMPTZ)
                || to.isStored
                || Set.of("<>", "!=").contains(operator)) {
            return "";
        }
        String rest = moment.sql() + ", " + to.zone() + ") AND ";
        return (operator.startsWith("<") ? "" : column.sql() + " >= FLOTILLA.PG_TIMESTAMP('earliest', " + rest)
                + (operator.startsWith(">") ? "" : column.sql() + " <= FLOTILLA.PG_TIMESTAMP('latest', " + rest);
    }

    /**
     * Returns expressions that H2 compares as PostgreSQL compares the terms.
     *
     * @param isOperator false for a list of IN, in which all take the common type
     */
    List<String> keys(List<Term> terms, boolean isOperator) throws SQLException {
        if (terms.getFirst().detail() instanceof Term.Row first) {
            return keysOfRows(terms, first.fields().size());
        }
        WireType type = isOperator ? operandType(terms) : Casts.commonType(terms);
        boolean hasForeign = terms.stream().anyMatch(Term::isForeign);
        List<String> keys = new ArrayList<>();
        // Without a common type PostgreSQL rejects the comparison, but a driver may have declared a parameter as a
        // string.
        for (Term term : type != null || hasForeign ? terms : to.casts.unified(terms)) {
            if (hasForeign) {
                keys.add(
                        term.detail() instanceof Term.Parameter && !term.has(PgType.INTERVAL)
                                ? term.bare()
                                : to.casts.foreign(term));
            } else {
                keys.add(key(type == null ? term : to.casts.convert(term, type, Meanings.Occasion.IMPLICIT, true)));
            }
        }
        // H2 cannot find a type for parameters alone.
        if (type != null && terms.stream().allMatch(term -> term.detail() instanceof Term.Parameter)) {
            keys.set(0, Casts.typed(keys.getFirst(), type));
        }
        return keys;
    }

    /** PostgreSQL has operators for real with double precision, and prefers those of bpchar to those of text. */
    private static @Nullable WireType operandType(List<Term> terms) {
        WireType type = Casts.commonType(terms);
        if (type != null && type.isString()) {
            boolean isPadded = terms.stream().anyMatch(term -> term.has(PgType.BPCHAR))
                    && terms.stream().noneMatch(term -> term.has(PgType.TEXT));
            return WireType.of(isPadded ? PgType.BPCHAR : PgType.TEXT);
        }
        boolean isMixed = WireType.of(PgType.FLOAT4).equals(type)
                && terms.stream().anyMatch(term -> !term.isOpen() && !term.has(PgType.FLOAT4));
        return isMixed ? WireType.of(PgType.FLOAT8) : type;
    }

    private List<String> keysOfRows(List<Term> rows, int size) throws SQLException {
        List<StringJoiner> keys =
                rows.stream().map(_ -> new StringJoiner(", ", "ROW(", ")")).toList();
        for (int i = 0; i < size; i++) {
            List<Term> fields = new ArrayList<>();
            for (Term term : rows) {
                if (!(term.detail() instanceof Term.Row row)
                        || row.fields().size() != size
                        || row.fields().get(i).detail() instanceof Term.Row
                        || isArray(row.fields().get(i))) {
                    throw PgException.unsupported("this comparison of a row", "compare its fields");
                }
                fields.add(row.fields().get(i));
            }
            List<String> ofFields = keys(fields, true);
            IntStream.range(0, keys.size()).forEach(row -> keys.get(row).add(ofFields.get(row)));
        }
        return keys.stream().map(StringJoiner::toString).toList();
    }

    /** What H2 must compare or sort instead of the term. */
    String key(Term term) throws PgException {
        if (term.has(PgType.JSON)) {
            throw PgException.unsupported("to sort or search JSON values", "use ->> with a cast");
        } else if (term.has(PgType.TIMETZ)) {
            throw PgException.unsupported("to compare or sort times with zones", "cast them to time");
        } else if (term.has(PgType.INTERVAL)) {
            return "FLOTILLA.PG_NUMERIC('round', " + term.sql() + ", 0)";
        } else if (term.has(PgType.BPCHAR) && !(term.detail() instanceof Term.Stored)) {
            return "TRIM(TRAILING ' ' FROM " + term.sql() + ")";
        }
        return term.bare();
    }

    Term in(Term left, List<Term> list) throws SQLException {
        boolean isRow = left.detail() instanceof Term.Row;
        List<Term> values = new ArrayList<>(List.of(left));
        StringJoiner any = new StringJoiner(" OR ");
        for (Term term : list) {
            if (term.detail() instanceof Term.Stored || list.size() == 1 || isArray(left) || left.has(PgType.JSON)) {
                any.add(to.counted(compare(left, "=", term).sql()));
            } else {
                values.add(term);
            }
        }
        if (values.size() > 1) {
            List<String> keys = keys(values, isRow || values.size() == 2);
            any.add(keys.getFirst() + " IN (" + String.join(", ", keys.subList(1, keys.size())) + ")");
        }
        return Term.condition(any.toString());
    }

    /** @param operator such as {@code IN} or {@code > ALL} */
    Term withQuery(Term left, String operator, Query query) throws SQLException {
        List<Term> fields = left.detail() instanceof Term.Row row ? row.fields() : List.of(left);
        if (fields.size() != query.columns().size() || fields.stream().anyMatch(Comparisons::isArray)) {
            throw PgException.unsupported(
                    "this comparison with a subquery", "give both sides the same number of plain values");
        }
        String[] keys = new String[fields.size()];
        String sql = query.converted(to, (index, column) -> {
            List<String> pair = keys(List.of(fields.get(index), to.casts.closed(column)), true);
            keys[index] = pair.getFirst();
            return column.detail() instanceof Term.Parameter && pair.getLast().equals(column.bare())
                    ? to.casts.closed(column).sql()
                    : pair.getLast();
        });
        return Term.condition((keys.length == 1 ? keys[0] : "ROW(" + String.join(", ", keys) + ")") + " " + operator
                + " (" + sql + ")");
    }

    /** @param operator such as {@code = ANY} */
    Term withArray(Term left, String operator, Term given) throws SQLException {
        if (left.isForeign() || given.isForeign()) {
            if (given.isOpen() && !(left.detail() instanceof Term.Stored)) {
                throw new PgException("42P18", "the type of the array is unknown: add a cast such as ::text[]");
            }
            // Such a column is an ENUM, for example, whose values a client knows as texts.
            Term array = given.isOpen() ? to.casts.implicit(given, new WireType(PgType.TEXT, true)) : given;
            return Term.condition(to.casts.foreign(left) + " " + operator + " (" + array.sql() + ")");
        }
        WireType element = isArray(given) ? Objects.requireNonNull(given.type()).scalar() : null;
        WireType type = operandType(element == null ? List.of(left) : List.of(left, Term.of("", element)));
        if (type == null && element != null && left.detail() instanceof Term.Parameter) {
            type = element;
        } else if (type == null || type.isArray() || type.element() == PgType.INTERVAL) {
            throw PgException.unsupported(
                    "to compare " + left.typeName() + " with the elements of " + given.typeName(), "add a cast");
        }
        Term array = to.casts.convert(given, new WireType(type.element(), true), Meanings.Occasion.IMPLICIT, true);
        Term value = to.casts.convert(left, type, Meanings.Occasion.IMPLICIT, true);
        String elements = type.element() == PgType.BPCHAR
                ? "CAST(FLOTILLA.PG_VALUE('rtrim_each', " + array.sql() + ") AS VARCHAR ARRAY)"
                : value.detail() instanceof Term.Stored ? array.bare() : array.sql();
        String key = key(value);
        return Term.condition(
                (key.equals(value.bare()) ? value.selected() : key) + " " + operator + " (" + elements + ")");
    }

    /** @param operands the text, the pattern, and perhaps the escape */
    Term like(String name, List<Term> operands) throws SQLException {
        List<Term> all = new ArrayList<>(operands);
        Term text = padded(all.getFirst());
        all.set(0, text);
        // H2's _ takes half of some characters, and each further % multiplies its time by the length of the text.
        if (name.equals("like")
                && all.size() == 2
                && text.type() != null
                && text.type().isString()
                && all.getLast().detail() instanceof Term.Literal literal
                && literal.text() != null
                && literal.text().matches("%?[^%_\\\\]*%?")) {
            return Term.condition(text.sql() + " LIKE " + all.getLast().sql());
        }
        if (text.isForeign() || (text.type() != null && !text.type().isString())) {
            all.set(0, to.casts.convert(text, WireType.TEXT, Meanings.Occasion.EXPLICIT, false));
        }
        Term exact = to.calls.apply(name, all);
        if (name.equals("ilike")
                || all.size() > 2
                || !(text.detail() instanceof Term.Stored)
                || !(text.has(PgType.TEXT) || text.has(PgType.VARCHAR))) {
            return exact;
        }
        // This condition follows from the exact one. It lets an index be used, and spares most rows the call.
        Term pattern = to.casts.implicit(all.getLast(), WireType.TEXT);
        String wide = pattern.detail() instanceof Term.Parameter parameter
                ? to.parameters.widened(parameter.index())
                : "FLOTILLA.PG_TEXT('like_prefix', " + pattern.sql() + ")";
        return Term.condition(text.sql() + " LIKE " + wide + " AND " + exact.sql());
    }

    /** A pattern sees the padding of a bpchar. */
    static Term padded(Term text) {
        return text.has(PgType.BPCHAR) ? Term.of(text.sql(), WireType.TEXT) : text;
    }

    Term nullIf(Term value, Term other) throws SQLException {
        List<Term> both = to.casts.unified(List.of(value, other));
        WireType type = operandType(List.of(value, other));
        boolean isPlain = type == null
                || !(type.isArray()
                        || Set.of(PgType.BPCHAR, PgType.INTERVAL, PgType.JSON).contains(type.element()));
        if (type == null
                || (isPlain && (value.isOpen() || other.isOpen() || Objects.equals(value.type(), other.type())))) {
            return Term.of(
                    "NULLIF(" + both.getFirst().sql() + ", " + both.getLast().sql() + ")", type);
        }
        // The result has the type that the operator takes on its left.
        boolean keepsType = value.type() != null
                && !value.type().isString()
                && (type.element() == PgType.FLOAT8 ? value.has(PgType.FLOAT4) : type.element() != PgType.NUMERIC);
        Term result = keepsType ? value : to.casts.implicit(value, type);
        return Term.of(
                "CASE WHEN " + compare(value, "=", other).sql() + " THEN NULL ELSE " + result.sql() + " END",
                result.type());
    }
}
