package org.flotilladb.postgres.value;

import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import org.flotilladb.postgres.wire.PgException;
import org.jspecify.annotations.Nullable;

/** The text of an array with one dimension, such as <code>{1,NULL,"a b"}</code>. */
final class ArrayText {
    /** The limit of H2. */
    static final int MAX_ELEMENTS = 65_536;

    private static final Pattern PLAIN = Pattern.compile("(?i)(?!null$)[^\\s{},\"\\\\]+");

    private ArrayText() {}

    static String format(List<@Nullable String> elements) {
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

    static List<@Nullable String> parse(String given) throws PgException {
        String text = given.trim();
        if (!text.startsWith("{") || !text.endsWith("}")) {
            throw malformed(text);
        }
        String inner = text.substring(1, text.length() - 1);
        List<@Nullable String> elements = new ArrayList<>();
        for (int at = inner.trim().isEmpty() ? inner.length() + 1 : 0; at <= inner.length(); ) {
            if (elements.size() == MAX_ELEMENTS) {
                throw tooLong();
            }
            at = addElement(inner, at, elements) + 1;
        }
        return elements;
    }

    /** Returns the position of the comma after the element, or the end. */
    private static int addElement(String text, int start, List<@Nullable String> elements) throws PgException {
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

    static PgException tooLong() {
        return new PgException("54000", "an array has more than " + MAX_ELEMENTS + " elements: split it");
    }

    private static PgException malformed(String text) {
        return new PgException(
                "22P02", PgException.quote(text) + " is no array with one dimension: write it as in {1,2}");
    }
}
