package org.flotilladb.postgres.sql;

import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.postgres.value.PgType;
import org.flotilladb.postgres.value.TextFormat;
import org.flotilladb.postgres.value.WireType;
import org.flotilladb.postgres.wire.PgException;
import org.jspecify.annotations.Nullable;

/** Translates the casts that H2 lacks or would silently read in another way, and the functions that clients call by themselves. */
public final class CastRewriter {
    /** Begins the text of a parameter whose value is the setting with the following name. */
    static final String SETTING = "@";

    private static final Map<String, String> FUNCTIONS =
            Map.of("VERSION", "version", "CURRENT_SCHEMA", "current_schema", "CURRENT_DATABASE", "current_database");

    /** These names have no meaning in H2, or lose the fraction. */
    private static final Set<String> REPLACED =
            Set.of("TIMESTAMPTZ", "TIMETZ", "JSONB", "NUMERIC", "DECIMAL", "INTERVAL");

    private static final Set<String> LATER_WORDS = Set.of("PRECISION", "VARYING", "LARGE", "OBJECT", "ARRAY", "(", "[");
    private static final Set<String> INTERVAL_WORDS = Set.of("YEAR", "MONTH", "DAY", "HOUR", "MINUTE", "SECOND", "TO");

    private static final Set<String> TYPED_BY = Set.of("::", "FORMAT");

    /** The types that {@link PgType#TEXT} stands for, and that take a string as it is. */
    private static final Set<String> TEXT_TYPES = Set.of("TEXT", "CLOB", "ENUM");

    private CastRewriter() {}

    /** @param hasParameters false for a definition, which keeps its text */
    public static TokenList rewrite(TokenList in, boolean hasParameters) throws PgException {
        List<SqlToken> out = new ArrayList<>();
        for (int i = 0; i < in.size(); ) {
            int name = in.is(i, "pg_catalog", ".") ? i + 2 : i;
            String setting = hasParameters && !in.is(i - 1, ".") ? setting(in, name) : null;
            String string = in.string(i);
            if (setting != null) {
                out.add(TokenList.added(SqlToken.Kind.PARAMETER, SETTING + setting));
                i = in.next(name + 1);
            } else if (string != null && in.is(i + 1, "::", "bytea") && typeEnd(in, i + 2) == i + 3) {
                out.add(binary(string));
                i += 3;
            } else if (string != null
                    && in.is(i - 1, "DEFAULT")
                    && ValueSlots.looksStructured(string)
                    && !in.isIn(i + 1, TYPED_BY)) {
                out.addAll(defaultValue(in, i++, string));
            } else if (in.at(name).kind() == SqlToken.Kind.WORD && isAfterCast(in, i)) {
                i = addType(in, name, out);
            } else {
                out.add(in.at(i++));
            }
        }
        return new TokenList(out);
    }

    private static SqlToken binary(String string) throws PgException {
        byte[] bytes = (byte[]) TextFormat.parse(WireType.of(PgType.BYTEA), string, ZoneOffset.UTC);
        return TokenList.added(SqlToken.Kind.SYMBOL, "X'" + HexFormat.of().formatHex(bytes) + "'");
    }

    /** A definition has no parameters whose types H2 could infer. The type of a default is the last one that its column names. */
    private static List<SqlToken> defaultValue(TokenList in, int index, String string) throws PgException {
        for (int at = index - 2;
                at >= 0 && !in.isIn(at, Set.of(",", "(", "SET", "ARRAY"));
                at = (in.is(at, ")") ? in.opener(at) : at) - 1) {
            PgType type = WireType.named(List.of(in.at(at))).element();
            if (type.isJson()) {
                return List.of(in.at(index), TokenList.added(SqlToken.Kind.SYMBOL, "FORMAT JSON"));
            } else if (type == PgType.BYTEA) {
                return List.of(binary(string));
            } else if (type != PgType.TEXT || in.isIn(at, TEXT_TYPES)) {
                return List.of(in.at(index));
            }
        }
        throw TypedSql.needsCast(PgException.quote(in.at(index).text()));
    }

    private static @Nullable String setting(TokenList in, int name) {
        if (in.is(name, "current_setting", "(") && in.is(name + 3, ")")) {
            return in.string(name + 2);
        }
        return in.is(name + 1, "(", ")") ? FUNCTIONS.get(in.at(name).upper()) : null;
    }

    private static boolean isAfterCast(TokenList in, int index) {
        return in.is(index - 1, "::") || (in.is(index - 1, "AS") && in.is(in.opener(index - 1) - 1, "CAST"));
    }

    private static int addType(TokenList in, int start, List<SqlToken> out) {
        int end = typeEnd(in, start);
        boolean isArray = in.is(end - 2, "[", "]");
        int scalarEnd = isArray ? end - 2 : end;
        WireType scalar = WireType.named(in.range(start, scalarEnd));
        SqlToken operand = SqlToken.at(out, out.size() - 2);
        if (scalar.element().isJson()
                && end == start + 1
                && in.is(start - 1, "::")
                && operand.kind() != SqlToken.Kind.PARAMETER) {
            // H2 parses bytes as JSON, but makes a JSON string of a text.
            out.add(TokenList.added(SqlToken.Kind.SYMBOL, "VARBINARY::JSON"));
        } else if (scalarEnd == start + 1 && in.isIn(start, REPLACED)) {
            out.addAll(TokenList.added(scalar.castName()));
        } else {
            out.addAll(in.range(start, scalarEnd));
        }
        if (isArray) {
            out.addAll(TokenList.added("ARRAY"));
        }
        return end;
    }

    /** The index after the name of a type that begins at this index. */
    static int typeEnd(TokenList in, int start) {
        int end = Math.min(start + 1, in.size());
        while (true) {
            if (in.is(end, "WITH", "TIME", "ZONE") || in.is(end, "WITHOUT", "TIME", "ZONE")) {
                end += 3;
            } else if (in.isIn(end, LATER_WORDS) || (in.is(start, "INTERVAL") && in.isIn(end, INTERVAL_WORDS))) {
                end = in.next(end);
            } else {
                return end;
            }
        }
    }
}
