package org.flotilladb.postgres.sql;

import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.flotilladb.engine.Rewrite;
import org.flotilladb.engine.SqlGrammar;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.TokenList;
import org.flotilladb.engine.TypeNames;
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
    private static final Set<String> REPLACED = Set.of("NUMERIC", "DECIMAL", "INTERVAL");

    private static final Set<String> TYPED_BY = Set.of("::", "FORMAT");

    /** The types that {@link PgType#TEXT} stands for, and that take a string as it is. */
    private static final Set<String> TEXT_TYPES = Set.of("TEXT", "CLOB", "ENUM");

    private CastRewriter() {}

    /** @param hasParameters false for a definition, which keeps its text */
    public static TokenList rewrite(TokenList written, boolean hasParameters) throws PgException {
        // The engine translates the types of a definition together with their defaults.
        TokenList in = hasParameters ? TypeNames.rewrite(withoutCatalog(written)) : written;
        List<SqlToken> out = new ArrayList<>();
        for (int i = 0; i < in.size(); ) {
            int name = in.is(i, "pg_catalog", ".") ? i + 2 : i;
            String setting = hasParameters && !in.is(i - 1, ".") ? setting(in, name) : null;
            String string = in.string(i);
            if (setting != null) {
                out.add(TokenList.added(SqlToken.Kind.PARAMETER, SETTING + setting));
                i = in.next(name + 1);
            } else if (string != null && in.is(i + 1, "::", "bytea") && SqlGrammar.typeEnd(in, i + 2) == i + 3) {
                out.add(binary(string));
                i += 3;
            } else if (string != null
                    && in.is(i - 1, "DEFAULT")
                    && ValueSlots.looksStructured(string)
                    && !in.isIn(i + 1, TYPED_BY)) {
                out.addAll(defaultValue(in, i++, string));
            } else if (in.at(name).kind() == SqlToken.Kind.WORD && SqlGrammar.isTypeOfCast(in, i)) {
                i = addType(in, name, out);
            } else {
                out.add(in.at(i++));
            }
        }
        return new TokenList(out);
    }

    private static TokenList withoutCatalog(TokenList in) {
        Rewrite out = new Rewrite(in);
        IntStream.range(0, in.size())
                .filter(i -> in.is(i, "pg_catalog", ".") && SqlGrammar.isTypeOfCast(in, i))
                .forEach(i -> out.replace(i, i + 2));
        return out.result();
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
            if (in.is(at, "]")) {
                return List.of(in.at(index));
            }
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

    private static int addType(TokenList in, int start, List<SqlToken> out) {
        int end = SqlGrammar.typeEnd(in, start);
        int scalarEnd = end > start + 1 && in.is(end - 1, "ARRAY") ? end - 1 : end;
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
        out.addAll(in.range(scalarEnd, end));
        return end;
    }
}
