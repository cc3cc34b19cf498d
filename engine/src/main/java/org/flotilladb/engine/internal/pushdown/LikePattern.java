package org.flotilladb.engine.internal.pushdown;

import static org.flotilladb.engine.internal.pushdown.UnsupportedProgramException.require;

import java.util.Arrays;

/** A pattern of LIKE, for texts without a collation. H2's own matching can take exponential time. Immutable. */
final class LikePattern {
    /** The escape character of the patterns in programs. */
    private static final char ESCAPE = '\\';

    private static final int ANY = -1;
    private static final int ONE = -2;
    /** A row that needs more comparisons is left to H2. */
    private static final int MAX_STEPS = 1 << 16;

    private final int[] symbols;
    private final boolean ignoresCase;

    LikePattern(String pattern, boolean ignoresCase) {
        int[] parsed = new int[pattern.length()];
        int count = 0;
        for (int i = 0; i < pattern.length(); i++) {
            char c = pattern.charAt(i);
            require(c != ESCAPE || i + 1 < pattern.length(), "a pattern that ends with its escape character");
            parsed[count++] = c == ESCAPE ? pattern.charAt(++i) : c == '%' ? ANY : c == '_' ? ONE : c;
        }
        require(!ignoresCase || isAscii(pattern), "ILIKE with a pattern that is not ASCII");
        this.symbols = Arrays.copyOf(parsed, count);
        this.ignoresCase = ignoresCase;
    }

    /** @param escape one character, or empty for none */
    static String withStandardEscape(String pattern, String escape) {
        require(escape.length() <= 1, "an invalid escape character");
        StringBuilder standard = new StringBuilder();
        for (int i = 0; i < pattern.length(); i++) {
            boolean isEscaped = escape.indexOf(pattern.charAt(i)) == 0;
            require(!isEscaped || ++i < pattern.length(), "a pattern that ends with its escape character");
            if (isEscaped || pattern.charAt(i) == ESCAPE) {
                standard.append(ESCAPE);
            }
            standard.append(pattern.charAt(i));
        }
        return standard.toString();
    }

    /** Beyond ASCII, H2 folds the case in several ways, which also depend on the Java version. */
    private static boolean isAscii(String text) {
        return text.chars().allMatch(c -> c < 0x80);
    }

    boolean matches(String text) {
        require(!ignoresCase || isAscii(text), "ILIKE with a text that is not ASCII");
        int symbol = 0;
        int at = 0;
        // After a mismatch, the last % takes one more character.
        int afterAny = -1;
        int resumeAt = 0;
        for (int steps = 0; at < text.length(); steps++) {
            require(steps < MAX_STEPS, "a pattern that takes too long");
            if (symbol < symbols.length && symbols[symbol] == ANY) {
                afterAny = ++symbol;
                resumeAt = at;
                if (symbol == symbols.length) {
                    return true;
                }
            } else if (symbol < symbols.length && accepts(symbols[symbol], text.charAt(at))) {
                symbol++;
                at++;
            } else if (afterAny < 0) {
                return false;
            } else {
                symbol = afterAny;
                at = ++resumeAt;
            }
        }
        while (symbol < symbols.length && symbols[symbol] == ANY) {
            symbol++;
        }
        return symbol == symbols.length;
    }

    private boolean accepts(int symbol, char c) {
        return symbol == c
                || symbol == ONE
                || (ignoresCase && Character.toLowerCase(symbol) == Character.toLowerCase(c));
    }
}
