package org.flotilladb.postgres.catalog;

import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.postgres.sql.NameRules;
import org.flotilladb.postgres.value.WireType;

/** Writes names and expressions as PostgreSQL's catalog does. Stateless. */
final class CatalogTexts {
    /** PostgreSQL quotes these as names. */
    private static final Set<String> KEYWORDS = CatalogQuery.words("""
            all analyse analyze and any array as asc asymmetric authorization between bigint binary bit boolean both case cast char
            character check coalesce collate collation column concurrently constraint create cross current_catalog current_date
            current_role current_schema current_time current_timestamp current_user dec decimal default deferrable desc distinct do else
            end except exists extract false fetch float for foreign freeze from full grant greatest group grouping having ilike in
            initially inner inout int integer intersect interval into is isnull join lateral leading least left like limit localtime
            localtimestamp national natural nchar none normalize not notnull null nullif numeric offset on only or order out outer
            overlaps overlay placing position precision primary real references returning right row select session_user setof similar
            smallint some substring symmetric table tablesample then time timestamp to trailing treat trim true union unique user using
            values varchar variadic verbose when where window with""");

    private static final Pattern ESCAPE = Pattern.compile("\\\\(\\\\|\\p{XDigit}{4}|\\+\\p{XDigit}{6})");

    private CatalogTexts() {}

    static String inSql(String name) {
        return name.matches("[a-z_][a-z0-9_]*") && !KEYWORDS.contains(name) ? name : NameRules.quoted(name);
    }

    /** Returns a name that a client has written, perhaps with its schema, with quotes only where it needs them. */
    static String normalized(String name) {
        return SqlToken.code(name).stream()
                .map(token -> token.isName() ? inSql(NameRules.written(token)) : token.text())
                .collect(Collectors.joining());
    }

    /**
     * An expression keeps Flotilla's functions, but gets the names that the client sees.
     *
     * @param shown returns that name for a stored one
     */
    static String expression(String stored, UnaryOperator<String> shown) {
        StringBuilder text = new StringBuilder();
        int copied = 0;
        for (SqlToken token : SqlToken.code(stored)) {
            String name = token.hasEscapes() ? decoded(token.unquoted()) : token.unquoted();
            text.append(stored, copied, token.start())
                    .append(token.kind() == SqlToken.Kind.QUOTED_NAME ? inSql(shown.apply(name)) : token.text());
            copied = token.end();
        }
        return text.toString();
    }

    /** The engine writes the key of an index without quotes, so only the columns of its table tell a name from a keyword. */
    static String indexKey(String stored, Set<String> columns, UnaryOperator<String> shown) {
        StringBuilder text = new StringBuilder(stored);
        for (SqlToken token : SqlToken.code(stored).reversed()) {
            String word = token.text();
            if (token.kind() == SqlToken.Kind.WORD) {
                boolean isColumn = columns.contains(word) && !stored.startsWith("(", token.end());
                text.replace(token.start(), token.end(), isColumn ? NameRules.quoted(word) : NameRules.lower(word));
            }
        }
        return expression(text.toString(), shown);
    }

    /** A literal or a sequence has PostgreSQL's form, which tools parse. */
    static String columnDefault(String stored, WireType type, UnaryOperator<String> shown) {
        String text = expression(stored, shown);
        List<SqlToken> tokens = SqlToken.code(text);
        if (text.startsWith("NEXT VALUE FOR ") && tokens.size() == 6) {
            return "nextval("
                    + quoted(text.substring("NEXT VALUE FOR ".length()).replaceFirst("^public\\.", "")) + "::regclass)";
        } else if (text.matches("TRUE|FALSE")) {
            return NameRules.lower(text);
        } else if (text.matches("-[0-9.]+")) {
            return quoted(text) + (text.contains(".") ? "::numeric" : "::integer");
        } else if (!text.matches("(?s)(U&|(DATE|TIME|TIMESTAMP|UUID|JSON) )?'(?:[^']|'')*+'")) {
            return text;
        }
        String value = tokens.getLast().unquoted();
        return quoted(text.startsWith("U&") ? decoded(value) : value) + "::"
                + type.sqlName(-1).replaceFirst("^character$", "bpchar");
    }

    private static String quoted(String text) {
        return "'" + text.replace("'", "''") + "'";
    }

    /** H2 writes characters beyond ASCII in the form of {@code U&'...'}. */
    private static String decoded(String text) {
        return ESCAPE.matcher(text)
                .replaceAll(escape -> Matcher.quoteReplacement(
                        escape.group(1).equals("\\")
                                ? "\\"
                                : Character.toString(Integer.parseInt(escape.group(1), 16))));
    }
}
