package org.flotilladb.engine;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The text of an array with one dimension, such as <code>{1,NULL,"a b"}</code>. */
public final class ArrayText {
    /** The limit of H2. */
    public static final int MAX_ELEMENTS = 65_536;

    public static final String TOO_LONG = "an array has more than " + MAX_ELEMENTS + " elements: split it";

    private static final Pattern PLAIN = Pattern.compile("(?i)(?!null$)[^\\s{},\"\\\\]+");

    private ArrayText() {}

    public static String format(List<@Nullable String> elements) {
        StringJoiner text = new StringJoiner(",", "{", "}");
        for (String element : elements) {
            if (element == null || PLAIN.matcher(element).matches()) {
                text.add(element == null ? "NULL" : element);
            } else {
                text.add('"' + element.replace("\\", "\\\\").replace("\"", "\\\"") + '"');
            }
        }
        return text.toString();
    }

    /** Returns the same array in H2's syntax. H2 would make one element of the whole text. */
    public static String toSql(String text) throws SQLException {
        return parse(text).stream()
                .map(each -> each == null ? "NULL" : "'" + each.replace("'", "''") + "'")
                .collect(Collectors.joining(", ", "ARRAY[", "]"));
    }

    /** Does that for each {@code ANY('{...}')} and {@code ALL('{...}')}, which H2 accepts. */
    public static String forH2(String sql) throws SQLException {
        if (!sql.contains("'{") || !(SqlText.contains(sql, "ANY") || SqlText.contains(sql, "ALL"))) {
            return sql;
        }
        List<SqlToken> tokens = SqlToken.code(sql);
        StringBuilder text = new StringBuilder(sql);
        for (int i = tokens.size() - 2; i >= 3; i--) {
            SqlToken literal = tokens.get(i);
            if (literal.text().startsWith("'{")
                    && tokens.get(i - 1).is("(")
                    && tokens.get(i + 1).is(")")
                    && tokens.get(i - 2).isIn(Set.of("ANY", "ALL"))
                    && tokens.get(i - 3).isIn(Set.of("=", "<", ">"))) {
                text.replace(literal.start(), literal.end(), toSql(literal.unquoted()));
            }
        }
        return text.toString();
    }

    public static List<@Nullable String> parse(String given) throws SQLException {
        String text = given.trim();
        if (!text.startsWith("{") || !text.endsWith("}")) {
            throw malformed(text);
        }
        String inner = text.substring(1, text.length() - 1);
        List<@Nullable String> elements = new ArrayList<>();
        for (int at = inner.trim().isEmpty() ? inner.length() + 1 : 0; at <= inner.length(); ) {
            if (elements.size() == MAX_ELEMENTS) {
                throw new SQLException(TOO_LONG, "54000");
            }
            at = addElement(inner, at, elements) + 1;
        }
        return elements;
    }

    /** Returns the position of the comma after the element, or the end. */
    private static int addElement(String text, int start, List<@Nullable String> elements) throws SQLException {
        StringBuilder value = new StringBuilder();
        boolean inQuotes = false;
        boolean isLiteral = false;
        int keptChars = 0;
        int at = start;
        for (; at < text.length() && (inQuotes || text.charAt(at) != ','); at++) {
            char c = text.charAt(at);
            if (c == '"') {
                inQuotes = !inQuotes;
                isLiteral = true;
            } else if (c == '\\' && at + 1 < text.length()) {
                keptChars = value.append(text.charAt(++at)).length();
                isLiteral = true;
            } else if (!inQuotes && (c == '{' || c == '}' || c == '\\')) {
                throw malformed(text);
            } else if (inQuotes || " \t\n\r\f\013".indexOf(c) < 0) {
                keptChars = value.append(c).length();
            } else if (!value.isEmpty()) {
                value.append(c);
            }
        }
        if (inQuotes || (keptChars == 0 && !isLiteral)) {
            throw malformed(text);
        }
        String element = value.substring(0, keptChars);
        elements.add(!isLiteral && element.equalsIgnoreCase("NULL") ? null : element);
        return at;
    }

    private static SQLException malformed(String text) {
        return new SQLException(
                '"' + text.substring(0, Math.min(text.length(), 80))
                        + "\" is no array with one dimension: write it as in {1,2}",
                "22P02");
    }
}
