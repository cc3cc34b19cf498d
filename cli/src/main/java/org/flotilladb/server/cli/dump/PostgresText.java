package org.flotilladb.server.cli.dump;

import java.io.ByteArrayOutputStream;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses the text forms of PostgreSQL's types. Each method returns null for a text that it cannot convert. */
final class PostgresText {
    /** The limit of H2. */
    private static final int MAX_ARRAY_ELEMENTS = 65_536;

    private static final String BLANKS = " \t\n\r\013\f";
    private static final Pattern INTERVAL = Pattern.compile(
            "(?:([-+]?\\d{1,9}) (day|hour|minute|second)s? ?)?(?:([-+])?(\\d{1,9}):(\\d\\d):(\\d\\d(?:\\.\\d{1,6})?))?");
    private static final Pattern MONEY = Pattern.compile("-?[$£€]?-?\\d{1,3}(?:,?\\d{3}){0,6}(?:\\.\\d\\d?)?");

    private PostgresText() {}

    static byte[] bytea(String text) {
        if (text.startsWith("\\x")) {
            try {
                return HexFormat.of().parseHex(text, 2, text.length());
            } catch (IllegalArgumentException e) {
                return null;
            }
        }
        byte[] in = text.getBytes(StandardCharsets.UTF_8);
        ByteArrayOutputStream out = new ByteArrayOutputStream(in.length);
        int at = 0;
        while (at < in.length) {
            if (in[at] != '\\') {
                out.write(in[at++]);
            } else if (at + 1 < in.length && in[at + 1] == '\\') {
                out.write('\\');
                at += 2;
            } else if (at + 3 < in.length && isOctal(in[at + 1]) && isOctal(in[at + 2]) && isOctal(in[at + 3])) {
                out.write((in[at + 1] - '0') * 64 + (in[at + 2] - '0') * 8 + (in[at + 3] - '0'));
                at += 4;
            } else {
                return null;
            }
        }
        return out.toByteArray();
    }

    private static boolean isOctal(byte digit) {
        return digit >= '0' && digit <= '7';
    }

    /** Converts an interval without months and years, which have no fixed length. */
    static Duration interval(String text) {
        Matcher parts = INTERVAL.matcher(text);
        if (text.isEmpty() || !parts.matches()) {
            return null;
        }
        Duration total = Duration.ZERO;
        if (parts.group(1) != null) {
            long count = Long.parseLong(parts.group(1));
            total = switch (parts.group(2)) {
                case "day" -> Duration.ofDays(count);
                case "hour" -> Duration.ofHours(count);
                case "minute" -> Duration.ofMinutes(count);
                default -> Duration.ofSeconds(count);
            };
        }
        if (parts.group(4) != null) {
            Duration time = Duration.parse("PT" + parts.group(4) + "H" + parts.group(5) + "M" + parts.group(6) + "S");
            total = "-".equals(parts.group(3)) ? total.minus(time) : total.plus(time);
        }
        return total;
    }

    /** Converts only amounts with a decimal point. The dump does not name the locale of its separators. */
    static BigDecimal money(String text) {
        return MONEY.matcher(text).matches() ? new BigDecimal(text.replaceAll("[^-.\\d]", "")) : null;
    }

    /**
     * Splits the outer dimension of an array.
     *
     * @param nested whether the elements are arrays
     * @param convert returns the value of an element, or null if it is invalid
     */
    static Object[] array(String text, boolean nested, Function<String, Object> convert) {
        int end = text.length() - 1;
        if (end < 1 || text.charAt(0) != '{' || text.charAt(end) != '}') {
            return null;
        }
        List<Object> elements = new ArrayList<>();
        int start = 1;
        while (start < end) {
            int stop = elementEnd(text, start, end);
            String item = withoutBlanks(text, start, stop);
            start = stop + 1;
            if (item.startsWith("{") != nested || elements.size() == MAX_ARRAY_ELEMENTS) {
                return null;
            }
            Object value = null;
            if (!item.equalsIgnoreCase("NULL")) {
                value = convert.apply(nested ? item : unquote(item));
                if (value == null) {
                    return null;
                }
            }
            elements.add(value);
        }
        return elements.toArray();
    }

    /** PostgreSQL ignores only the blanks of ASCII around an element, and writes the others without quotes. */
    private static String withoutBlanks(String text, int start, int end) {
        int from = start;
        int to = end;
        while (from < to && BLANKS.indexOf(text.charAt(from)) >= 0) {
            from++;
        }
        while (from < to && BLANKS.indexOf(text.charAt(to - 1)) >= 0) {
            to--;
        }
        return text.substring(from, to);
    }

    private static int elementEnd(String text, int start, int end) {
        boolean quoted = false;
        int depth = 0;
        int at = start;
        while (at < end && (quoted || depth > 0 || text.charAt(at) != ',')) {
            char c = text.charAt(at);
            quoted ^= c == '"';
            depth += quoted ? 0 : c == '{' ? 1 : c == '}' ? -1 : 0;
            at += c == '\\' ? 2 : 1;
        }
        return Math.min(at, end);
    }

    private static String unquote(String item) {
        StringBuilder out = new StringBuilder(item.length());
        int at = 0;
        while (at < item.length()) {
            char c = item.charAt(at++);
            if (c == '\\' && at < item.length()) {
                out.append(item.charAt(at++));
            } else if (c != '"') {
                out.append(c);
            }
        }
        return out.toString();
    }
}
