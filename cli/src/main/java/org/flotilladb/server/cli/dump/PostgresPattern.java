package org.flotilladb.server.cli.dump;

import java.util.Map;

/** Translates a regular expression of PostgreSQL into one of Java. Stateless. */
final class PostgresPattern {
    private static final String LETTERS = "\\p{IsAlphabetic}";
    private static final Map<String, String> CLASSES = Map.of(
            "digit", "0-9",
            "xdigit", "0-9a-fA-F",
            "alpha", LETTERS,
            "alnum", LETTERS + "0-9",
            "word", LETTERS + "0-9_",
            "upper", "\\p{IsUppercase}",
            "lower", "\\p{IsLowercase}",
            "space", "\\p{javaWhitespace}",
            "blank", " \\t");
    private static final Map<Character, String> SHORT_CLASSES = Map.of('d', "digit", 's', "space", 'w', "word");

    private PostgresPattern() {}

    /** Returns null if the pattern has a part that is not known to mean the same. */
    static String toJava(String pattern) {
        // In PostgreSQL a point also matches a line break, and case is folded beyond ASCII.
        StringBuilder out = new StringBuilder("(?su)");
        int bracket = -1;
        for (int at = 0; at < pattern.length(); at++) {
            char c = pattern.charAt(at);
            String part = String.valueOf(c);
            if (c == '\\') {
                part = ++at < pattern.length() ? escape(pattern.charAt(at)) : null;
            } else if (bracket < 0 && c == '[') {
                bracket = at + (pattern.startsWith("^", at + 1) ? 2 : 1);
            } else if (bracket < 0) {
                boolean hasOptions = pattern.startsWith("***", at)
                        || (pattern.startsWith("(?", at)
                                && !pattern.substring(at + 2).matches("(?s)([:=!]|<[=!]).*"));
                // Java's dollar also matches before a last line break.
                part = hasOptions ? null : c == '$' ? "\\z" : part;
            } else if (pattern.startsWith("[:", at) && pattern.indexOf(":]", at + 2) > 0) {
                int end = pattern.indexOf(":]", at + 2);
                part = CLASSES.get(pattern.substring(at + 2, end));
                at = end + 1;
            } else if (pattern.startsWith("[.", at) || pattern.startsWith("[=", at)) {
                part = null;
            } else if (c == ']' && at > bracket) {
                bracket = -1;
            } else if (c == '[' || c == ']' || c == '&') {
                part = "\\" + c;
            }
            if (part == null) {
                return null;
            }
            out.append(part);
        }
        return out.toString();
    }

    private static String escape(char c) {
        String name = SHORT_CLASSES.get(Character.toLowerCase(c));
        if (name != null) {
            return (Character.isUpperCase(c) ? "[^" : "[") + CLASSES.get(name) + "]";
        }
        return !Character.isLetterOrDigit(c) || "tnr".indexOf(c) >= 0 ? "\\" + c : null;
    }
}
