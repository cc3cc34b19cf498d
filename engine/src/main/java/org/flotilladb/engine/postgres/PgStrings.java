package org.flotilladb.engine.postgres;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.regex.Pattern;
import org.h2.engine.Constants;
import org.h2.message.DbException;

/** Functions of texts. PostgreSQL counts characters, where H2 counts the chars of UTF-16. Stateless. */
final class PgStrings {
    /** Of one search. They take a few seconds. */
    static final long MAX_STEPS = 1L << 30;

    private PgStrings() {}

    static int length(String text) {
        return text.codePointCount(0, text.length());
    }

    static void checkLength(long chars) {
        if (chars > Constants.MAX_STRING_LENGTH) {
            throw new ArithmeticException();
        }
    }

    /** The positions count from 0, and may lie outside the text. */
    static String slice(String text, long start, long end) {
        int from = Math.clamp(start, 0, length(text));
        int first = text.offsetByCodePoints(0, from);
        return text.substring(first, text.offsetByCodePoints(first, Math.clamp(end, from, length(text)) - from));
    }

    static int position(String text, String part) {
        int index = text.indexOf(part);
        return index < 0 ? 0 : text.codePointCount(0, index) + 1;
    }

    static String padded(String text, int length, String fill, boolean isLeft) {
        int missing = Math.max(0, length) - length(text);
        if (missing <= 0 || fill.isEmpty()) {
            return slice(text, 0, length);
        }
        checkLength(length);
        String padding = slice(fill.repeat(Math.ceilDiv(missing, length(fill))), 0, missing);
        return isLeft ? padding + text : text + padding;
    }

    static String trimmed(String text, String characters, boolean isLeft, boolean isRight) {
        int start = 0;
        int end = text.length();
        while (isLeft && start < end && characters.indexOf(text.codePointAt(start)) >= 0) {
            start = text.offsetByCodePoints(start, 1);
        }
        while (isRight && start < end && characters.indexOf(text.codePointBefore(end)) >= 0) {
            end = text.offsetByCodePoints(end, -1);
        }
        return text.substring(start, end);
    }

    static String[] split(String text, String separator) {
        return separator.isEmpty() ? new String[] {text} : text.split(Pattern.quote(separator), -1);
    }

    static String splitPart(String text, String separator, int number) {
        ScalarText.require(number != 0);
        String[] parts = split(text, separator);
        int index = number > 0 ? number - 1 : parts.length + number;
        return index >= 0 && index < parts.length ? parts[index] : "";
    }

    static String translated(String text, String from, String to) {
        StringBuilder result = new StringBuilder();
        text.codePoints().forEach(each -> {
            int position = position(from, Character.toString(each));
            result.append(position == 0 ? Character.toString(each) : slice(to, position - 1L, position));
        });
        return result.toString();
    }

    static String capitalized(String text) {
        StringBuilder result = new StringBuilder();
        boolean isInWord = false;
        for (int each : text.codePoints().toArray()) {
            result.appendCodePoint(isInWord ? Character.toLowerCase(each) : Character.toUpperCase(each));
            isInWord = Character.isLetterOrDigit(each);
        }
        return result.toString();
    }

    static String md5(byte[] bytes) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("MD5").digest(bytes));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns to the last % only, so its steps are at most the product of the lengths. Nothing could cancel it, so they have a limit. */
    static boolean isLike(String text, String pattern, String escape) {
        int escapeChar = escape.isEmpty() ? -1 : escape.codePointAt(0);
        int at = 0;
        int next = 0;
        int retryAt = 0;
        int retryNext = -1;
        for (long steps = 0; at < text.length() || next < pattern.length(); steps++) {
            if (steps > MAX_STEPS) {
                throw DbException.fromUser("54001", "A pattern of LIKE takes too many steps: shorten it");
            }
            int wanted = next < pattern.length() ? pattern.codePointAt(next) : -2;
            boolean isEscaped = wanted == escapeChar;
            if (isEscaped) {
                next += Character.charCount(wanted);
                ScalarText.require(next < pattern.length());
                wanted = pattern.codePointAt(next);
            }
            if (wanted == '%' && !isEscaped) {
                retryAt = at;
                retryNext = ++next;
            } else if (at < text.length() && (wanted == text.codePointAt(at) || (wanted == '_' && !isEscaped))) {
                at = text.offsetByCodePoints(at, 1);
                next += Character.charCount(wanted);
            } else if (retryNext >= 0 && retryAt < text.length()) {
                retryAt = text.offsetByCodePoints(retryAt, 1);
                at = retryAt;
                next = retryNext;
            } else {
                return false;
            }
        }
        return true;
    }

    /** A pattern that matches at least the same texts, and lets H2 search an index or skip most rows. */
    static String likePrefix(String pattern) {
        String[] parts = pattern.split("\\\\", 2)[0].split("[%_]", 3);
        return parts[0] + "%" + (parts.length > 1 && !parts[1].isEmpty() ? parts[1] + "%" : "");
    }
}
