package org.flotilladb.postgres.sql;

import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import org.flotilladb.engine.SqlGrammar;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.TokenList;
import org.flotilladb.engine.postgres.PgType;
import org.flotilladb.postgres.value.WireType;
import org.flotilladb.postgres.wire.PgException;
import org.jspecify.annotations.Nullable;

/**
 * A type as a cast or a definition names it.
 *
 * @param type null if only Flotilla has it
 * @param sizes the numbers in its parentheses
 * @param fields those of an interval, such as {@code day to second}
 */
record TypeName(@Nullable WireType type, List<Integer> sizes, String fields, String written) {
    static TypeName read(StatementInput from) throws PgException {
        from.accept("pg_catalog", ".");
        int start = from.at;
        from.name();
        int end = end(from.in, start);
        List<Integer> sizes = new ArrayList<>();
        int dimensions = 0;
        for (int i = start; i < end; i = from.in.next(i)) {
            dimensions += from.in.is(i, "ARRAY") || (from.in.is(i, "[") && !from.in.is(i - 1, "ARRAY")) ? 1 : 0;
            for (TokenList size :
                    from.in.is(i, "(") ? from.in.split(i + 1, from.in.next(i) - 1, ",") : List.<TokenList>of()) {
                sizes.add(size.text().matches("\\d{1,9}") ? Integer.parseInt(size.text()) : -1);
            }
        }
        String name = words(from.in, start, end);
        String fields = name.startsWith("interval ") ? name.substring("interval ".length()) : "";
        PgType scalar = fields.isEmpty() ? Meanings.typeWritten(name) : PgType.INTERVAL;
        from.at = start;
        String written = from.copyTo(end);
        if (scalar != null && (dimensions > 1 || sizes.contains(-1) || written.startsWith("\"char\""))) {
            throw PgException.unsupported("the type " + written, "use a plain type, or an array with one dimension");
        } else if (name.equals("float") && !sizes.isEmpty()) {
            scalar = sizes.removeFirst() <= 24 ? PgType.FLOAT4 : PgType.FLOAT8;
        } else if (scalar == PgType.BPCHAR && sizes.isEmpty() && !name.equals("bpchar")) {
            sizes.add(1);
        }
        return new TypeName(scalar == null ? null : new WireType(scalar, dimensions == 1), sizes, fields, written);
    }

    private static int end(TokenList in, int start) {
        return SqlGrammar.typeEnd(in, in.is(start, "NATIONAL") ? start + 1 : start);
    }

    private static String words(TokenList in, int start, int end) {
        StringJoiner words = new StringJoiner(" ");
        for (int i = start; i < end; i = in.next(i)) {
            if (in.at(i).isName() && !in.is(i, "ARRAY")) {
                words.add(NameRules.written(in.at(i)));
            }
        }
        return words.toString();
    }

    /** Whether a literal with its type comes next, as in {@code date '2024-12-31'}. */
    static boolean beginsLiteral(StatementInput from) {
        int end = end(from.in, from.at);
        return from.in.at(end).kind() == SqlToken.Kind.STRING
                && (Meanings.isType(words(from.in, from.at, end)) || from.is("GEOMETRY"));
    }

    /** The type of a column. H2's defaults would round a numeric to whole numbers, and a time to seconds. */
    String ofColumn() throws PgException {
        if (type == null || !fields.isEmpty()) {
            // H2's first field has two digits.
            return written.replaceFirst("(?i)^interval\\s+(year|month|day|hour|minute)\\b(?!\\s*\\()", "$0(9)");
        } else if (type.element() == PgType.INTERVAL || (type.element() == PgType.BPCHAR && sizes.isEmpty())) {
            throw PgException.unsupported(
                    "a column of the type " + written, "use interval day to second, interval year to month, or text");
        }
        String size = sizes.stream().map(String::valueOf).collect(Collectors.joining(", ", "(", ")"));
        String scalar = switch (type.element()) {
            case NUMERIC -> sizes.isEmpty() ? "DECFLOAT" : "NUMERIC" + size;
            case VARCHAR -> sizes.isEmpty() ? "VARCHAR" : "VARCHAR" + size;
            case BPCHAR -> "CHAR" + size;
            default -> type.element().castName.replace("(6)", sizes.isEmpty() ? "(6)" : size);
        };
        return scalar + (type.isArray() ? " ARRAY" : "");
    }

    KnownColumn column(String stored, String shown) {
        int first = sizes.isEmpty() ? 6 : sizes.getFirst();
        return new KnownColumn(
                stored, shown, type != null ? type : WireType.known(SqlToken.code(written)), -1, first, first, false);
    }
}
