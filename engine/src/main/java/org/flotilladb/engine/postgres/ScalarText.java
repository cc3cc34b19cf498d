package org.flotilladb.engine.postgres;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.time.DateTimeException;
import java.time.ZoneId;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.h2.util.json.JSONBytesSource;
import org.h2.util.json.JSONValidationTargetWithUniqueKeys;

/** Single values in PostgreSQL's text format. A value that the other side cannot hold exactly is an error. */
public final class ScalarText {
    private static final Pattern INTEGER = Pattern.compile("[+-]?\\d{1,30}");
    private static final Pattern DECIMAL = Pattern.compile("[+-]?(\\d++\\.?\\d*+|\\.\\d++)([eE][+-]?\\d{1,6})?");
    private static final Pattern UUID_DIGITS = Pattern.compile("\\{?((?:\\p{XDigit}{4}-?){8})}?");
    private static final Set<String> TRUE_WORDS = Set.of("t", "true", "y", "yes", "on", "1");
    private static final Set<String> FALSE_WORDS = Set.of("f", "false", "n", "no", "off", "0");
    private static final HexFormat HEX = HexFormat.of();

    private ScalarText() {}

    public static String format(PgType type, Object value, ZoneId zone) throws SQLException {
        return switch (type) {
            case BOOL -> (Boolean) value ? "t" : "f";
            case FLOAT4, FLOAT8 -> floating((Number) value, type == PgType.FLOAT4 ? 6 : 15);
            case NUMERIC -> value instanceof BigDecimal exact ? fitting(exact).toPlainString() : value.toString();
            case BYTEA -> "\\x" + HEX.formatHex((byte[]) value);
            case JSON, JSONB -> new String((byte[]) value, UTF_8);
            case DATE, TIME, TIMETZ, TIMESTAMP, TIMESTAMPTZ -> TimeText.format(value, zone);
            case INTERVAL -> IntervalText.format((PgInterval) value);
            case INT2, INT4, INT8, TEXT, VARCHAR, BPCHAR, UUID -> value.toString();
        };
    }

    /** Checks the range of PostgreSQL's numeric. A DECFLOAT could have two billion digits without its exponent. */
    public static BigDecimal fitting(BigDecimal value) throws SQLException {
        if (value.scale() > 16_383 || (long) value.precision() - value.scale() > 131_072) {
            throw error("22003", "a number has more digits than PostgreSQL's numeric: round it, or cast it to VARCHAR");
        }
        return value;
    }

    private static String floating(Number value, int maxPlainDigits) {
        if (!Double.isFinite(value.doubleValue())) {
            return value.toString();
        }
        BigDecimal digits = new BigDecimal(value.toString()).stripTrailingZeros();
        int exponent = digits.precision() - digits.scale() - 1;
        return exponent >= -4 && exponent < maxPlainDigits
                ? digits.toPlainString()
                : digits.scaleByPowerOfTen(-exponent).toPlainString() + String.format(Locale.ROOT, "e%+03d", exponent);
    }

    /** Returns an object for {@code PreparedStatement.setObject}. JSON is returned as bytes, which H2 parses, unlike a string. */
    public static Object parse(PgType type, String text, ZoneId zone) throws SQLException {
        try {
            return switch (type) {
                case TEXT, VARCHAR, BPCHAR -> text;
                case JSON, JSONB -> json(text.getBytes(UTF_8));
                case BYTEA -> bytes(text);
                case BOOL -> flag(text);
                case INT2 -> integer(text).shortValueExact();
                case INT4 -> integer(text).intValueExact();
                case INT8 -> integer(text).longValueExact();
                case FLOAT4 -> (float) floating(text.strip(), true);
                case FLOAT8 -> floating(text.strip(), false);
                case NUMERIC -> parameter(decimal(text.strip()));
                case UUID -> uuid(text.strip());
                case INTERVAL -> IntervalText.parse(text.strip());
                case DATE, TIME, TIMETZ, TIMESTAMP, TIMESTAMPTZ -> TimeText.parse(type, text.strip(), zone);
            };
        } catch (ArithmeticException e) {
            throw error("22003", "the value " + quote(text) + " is out of range for the type " + type.sqlName);
        } catch (DateTimeException e) {
            throw error(
                    "22007", quote(text) + " is no valid " + type.sqlName + ": write it as in 2024-12-31 23:59:59+01");
        } catch (IllegalArgumentException e) {
            throw error("22P02", quote(text) + " is no valid value of the type " + type.sqlName);
        }
    }

    /** @throws IllegalArgumentException if the text is none of PostgreSQL's words for true and false */
    public static boolean flag(String text) {
        String word = text.strip().toLowerCase(Locale.ROOT);
        require(TRUE_WORDS.contains(word) || FALSE_WORDS.contains(word));
        return TRUE_WORDS.contains(word);
    }

    private static BigInteger integer(String text) {
        require(INTEGER.matcher(text.strip()).matches());
        return new BigInteger(text.strip());
    }

    /** The time to parse a number grows with the square of its length. */
    private static BigDecimal decimal(String text) {
        require(DECIMAL.matcher(text).matches());
        if (text.length() > 3 * PgType.MAX_DIGITS) {
            throw new ArithmeticException();
        }
        return new BigDecimal(text);
    }

    /** Checks that no cast of the port rounds the number. */
    public static BigDecimal parameter(BigDecimal value) throws SQLException {
        if (value.scale() > PgType.MAX_DIGITS || value.precision() - Math.min(0, value.scale()) > PgType.MAX_DIGITS) {
            throw error("22003", "a number has more than " + PgType.MAX_DIGITS + " digits: round it");
        }
        return value.scale() < 0 ? value.setScale(0) : value;
    }

    private static double floating(String text, boolean isSingle) {
        return switch (text.toLowerCase(Locale.ROOT)) {
            case "nan" -> Double.NaN;
            case "inf", "+inf", "infinity", "+infinity" -> Double.POSITIVE_INFINITY;
            case "-inf", "-infinity" -> Double.NEGATIVE_INFINITY;
            default -> {
                boolean isZero = decimal(text).signum() == 0;
                double value = isSingle ? Float.parseFloat(text) : Double.parseDouble(text);
                if (Double.isInfinite(value) || (value == 0 && !isZero)) {
                    throw new ArithmeticException();
                }
                yield value;
            }
        };
    }

    private static UUID uuid(String text) {
        Matcher digits = UUID_DIGITS.matcher(text);
        require(digits.matches());
        ByteBuffer bytes = ByteBuffer.wrap(HEX.parseHex(digits.group(1).replace("-", "")));
        return new UUID(bytes.getLong(), bytes.getLong());
    }

    /** Reads the hexadecimal format, and the older one with octal escapes. */
    private static byte[] bytes(String text) {
        if (text.startsWith("\\x")) {
            return HEX.parseHex(text, 2, text.length());
        }
        byte[] in = text.getBytes(UTF_8);
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (int i = 0; i < in.length; i++) {
            if (in[i] != '\\') {
                out.write(in[i]);
            } else if (i + 1 < in.length && in[i + 1] == '\\') {
                out.write(in[++i]);
            } else {
                require(i + 3 < in.length && in[i + 1] >= '0' && in[i + 1] <= '3');
                out.write(Integer.parseInt(new String(in, i + 1, 3, UTF_8), 8));
                i += 3;
            }
        }
        return out.toByteArray();
    }

    public static void require(boolean isValid) {
        if (!isValid) {
            throw new IllegalArgumentException();
        }
    }

    /** Of equal names in an object PostgreSQL keeps the last, and H2 the first. So they are refused. */
    public static byte[] json(byte[] text) throws SQLException {
        try {
            JSONBytesSource.parse(text, new JSONValidationTargetWithUniqueKeys());
            return text;
        } catch (RuntimeException e) {
            throw error("22P02", quote(new String(text, UTF_8)) + " is no valid JSON, or repeats a name in an object");
        }
    }

    /** Shortens a text of the client for a message. */
    public static String quote(String text) {
        return '"' + (text.length() > 80 ? text.substring(0, 80) + "..." : text) + '"';
    }

    private static SQLException error(String state, String message) {
        return new SQLException(message, state);
    }
}
