package org.flotilladb.server.cli.transfer.types;

/** Reads numbers in the notations of different countries. Stateless. */
final class NumberText {
    /** Longer numbers are text. The time to parse a number grows with the square of its length. */
    private static final int MAX_LENGTH_CHARS = 1000;

    private static final int MAX_EXPONENT_DIGITS = 4;

    /** An ordinary blank is missing, because it also separates the digits of telephone numbers. */
    private static final String GROUP_MARKS = ".,'\u2019\u00a0\u202f";

    private NumberText() {}

    /**
     * Removes the marks between thousands, and writes the decimal mark as a point.
     *
     * @return null if the text is not a number with this decimal mark
     */
    static String plain(String text, char decimalMark) {
        int length = text.length();
        if (length == 0 || length > MAX_LENGTH_CHARS) {
            return null;
        }
        int start = afterSign(text, 0);
        int i = afterDigits(text, start);
        char group = i < length && text.charAt(i) != decimalMark ? text.charAt(i) : 0;
        boolean isGrouped = GROUP_MARKS.indexOf(group) >= 0;
        if (isGrouped && (i == start || i - start > 3 || text.charAt(start) == '0')) {
            return null;
        }
        while (isGrouped && i < length && text.charAt(i) == group) {
            if (afterDigits(text, i + 1) != i + 4) {
                return null;
            }
            i += 4;
        }
        if (i < length && text.charAt(i) == decimalMark) {
            int fraction = i + 1;
            i = afterDigits(text, fraction);
            if (i == fraction) {
                return null;
            }
        }
        if (i == start || (i < length && !isExponent(text, i))) {
            return null;
        }
        return (isGrouped ? text.replace(String.valueOf(group), "") : text).replace(decimalMark, '.');
    }

    private static boolean isExponent(String text, int at) {
        int start = afterSign(text, at + 1);
        int end = afterDigits(text, start);
        return (text.charAt(at) == 'e' || text.charAt(at) == 'E')
                && end == text.length()
                && end > start
                && end - start <= MAX_EXPONENT_DIGITS;
    }

    /** Whether the text has only an optional minus and up to 18 digits, so that it fits a long. */
    static boolean isSmallInteger(String text) {
        int start = text.startsWith("-") ? 1 : 0;
        return text.length() > start && text.length() - start <= 18 && afterDigits(text, start) == text.length();
    }

    /** Whether a number is probably a code that must keep its characters: 007, +4930123 or 12E3. */
    static boolean looksLikeCode(String plain) {
        int start = afterSign(plain, 0);
        int end = afterDigits(plain, start);
        if (end - start > 1 && plain.charAt(start) == '0') {
            return true;
        }
        if (end == plain.length()) {
            return plain.charAt(0) == '+';
        }
        return plain.charAt(end) != '.' && afterSign(plain, end + 1) == end + 1;
    }

    static int afterSign(String text, int at) {
        return at < text.length() && (text.charAt(at) == '-' || text.charAt(at) == '+') ? at + 1 : at;
    }

    static int afterDigits(String text, int at) {
        int i = at;
        while (i < text.length() && text.charAt(i) >= '0' && text.charAt(i) <= '9') {
            i++;
        }
        return i;
    }
}
