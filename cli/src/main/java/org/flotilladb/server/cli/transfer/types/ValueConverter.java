package org.flotilladb.server.cli.transfer.types;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoField;
import java.time.temporal.Temporal;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.function.IntPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.engine.factory.LobValues;
import org.flotilladb.server.cli.transfer.format.JsonRows;
import org.flotilladb.server.cli.transfer.format.LongValue;
import org.flotilladb.server.cli.transfer.format.SourceRow;
import tools.jackson.core.io.JsonStringEncoder;

/**
 * Converts the texts of one column of a file for one column of a table. It rejects what the database would round or
 * truncate. Immutable.
 */
public final class ValueConverter {
    private enum Target {
        TEXT,
        INTEGER,
        DECIMAL,
        FLOAT,
        BOOLEAN,
        DATE,
        TIME,
        TIMESTAMP,
        TIMESTAMP_WITH_ZONE,
        BINARY,
        JSON,
        ARRAY,
        ROW,
        /** The database converts the text, and would round its fraction of a second. */
        WITH_SECONDS,
        /** The database converts the text. */
        OTHER
    }

    private static final String NOT_HEXADECIMAL = "is not a sequence of bytes in hexadecimal digits";
    private static final Pattern NOT_FINITE = Pattern.compile("(?i)nan|[+-]?inf(inity)?");

    /** Dates of ISO 8601 that only the database reads: 20240131, and years before 0 or after 9999. */
    private static final Pattern RARE_ISO_DATE = Pattern.compile("\\d{8}|(-\\d{4,9}|\\+?\\d{5,9})-\\d\\d-\\d\\d.*");

    /** Without trailing zeros. The points of a time like 08.15.00 are followed by further points. */
    private static final Pattern SECOND_FRACTION = Pattern.compile("[.,](\\d*[1-9])0*+(?![\\d.])");

    private final TableColumn column;
    private final Target target;
    private final char decimalMark;
    private final boolean isMonthFirst;
    private final String notation;
    private final List<ValueConverter> parts;

    /**
     * Throws if the values of the file are ambiguous for this type.
     *
     * @param isText whether the table takes another field as text
     */
    public ValueConverter(FileSurvey survey, int field, TableColumn column, IntPredicate isText) {
        this.parts = partsOf(column);
        this.column = column;
        this.target = target(column.type());
        boolean isDate = target == Target.DATE || target == Target.TIMESTAMP || target == Target.TIMESTAMP_WITH_ZONE;
        this.decimalMark = isNumber(column) && survey.hasDecimalComma(field, isText) ? ',' : '.';
        this.isMonthFirst = isDate && survey.hasMonthFirst(field);
        if (isDate && survey.profile(field).dateOrder.matters()) {
            this.notation = isMonthFirst ? "month first" : "day first";
        } else {
            this.notation =
                    decimalMark == ',' && survey.profile(field).decimalMark.matters() ? "decimal comma" : "";
        }
    }

    /** Converts an element or a field. These are JSON, so they have one notation. */
    private ValueConverter(TableColumn part) {
        this.parts = partsOf(part);
        this.column = part;
        this.target = target(part.type());
        this.decimalMark = '.';
        this.isMonthFirst = false;
        this.notation = "";
    }

    private static List<ValueConverter> partsOf(TableColumn column) {
        return column.parts().stream().map(ValueConverter::new).toList();
    }

    public static boolean isNumber(TableColumn column) {
        Target target = target(column.type());
        return target == Target.INTEGER || target == Target.DECIMAL || target == Target.FLOAT;
    }

    private static Target target(String type) {
        return switch (type) {
            case "CHARACTER", "CHARACTER VARYING", "CHARACTER LARGE OBJECT", "VARCHAR_IGNORECASE" -> Target.TEXT;
            case "TINYINT", "SMALLINT", "INTEGER", "BIGINT" -> Target.INTEGER;
            case "NUMERIC" -> Target.DECIMAL;
            case "REAL", "DOUBLE PRECISION", "DECFLOAT" -> Target.FLOAT;
            case "TIMESTAMP WITH TIME ZONE" -> Target.TIMESTAMP_WITH_ZONE;
            case "BINARY", "BINARY VARYING", "BINARY LARGE OBJECT", "JAVA_OBJECT" -> Target.BINARY;
            case "BOOLEAN", "DATE", "TIME", "TIMESTAMP", "JSON", "ARRAY", "ROW" -> Target.valueOf(type);
            case "TIME WITH TIME ZONE", "INTERVAL" -> Target.WITH_SECONDS;
            default -> Target.OTHER;
        };
    }

    /** Names the notation if it is not the usual one; otherwise empty. */
    public String notation() {
        return notation;
    }

    /** Returns a parameter for the INSERT, or throws {@link InvalidValueException}. */
    public Object convert(String value, SourceRow.Kind kind) {
        if (kind == SourceRow.Kind.UNCALCULATED) {
            throw new InvalidValueException(value, "is " + SourceRow.UNCALCULATED_ADVICE);
        }
        if (target == Target.TEXT) {
            requireLength(value, value.length());
            if (isLargeObject() && !StandardCharsets.UTF_8.newEncoder().canEncode(value)) {
                throw new InvalidValueException(value, "has half of a surrogate pair, which a CLOB cannot store");
            }
            return value;
        }
        String text = value.strip();
        return switch (target) {
            case BINARY -> bytes(text);
            case JSON -> json(value, kind);
            case OTHER -> value.isEmpty() && !column.type().equals("ENUM") ? null : value;
            case WITH_SECONDS -> text.isEmpty() ? null : unrounded(text);
            default -> text.isEmpty() ? null : parse(text, kind == SourceRow.Kind.LITERAL ? '.' : decimalMark);
        };
    }

    private void requireLength(String start, long lengthChars) {
        if (lengthChars > column.precision()) {
            throw new InvalidValueException(
                    start, "has " + lengthChars + " characters, but the column allows " + column.precision());
        }
    }

    /** Whether the column takes a {@link LongValue} without the heap. */
    public boolean isLargeObject() {
        return column.type().endsWith(" LARGE OBJECT");
    }

    /** Like {@link #convert}, for a column of large objects. */
    public Object convertLarge(String start, LongValue value) throws IOException {
        if (target == Target.TEXT) {
            requireLength(start, value.lengthChars());
            return LobValues.parameter(value::bytes, value.sizeBytes(), value.lengthChars());
        }
        LongValue digits = value.after(prefixLength(start));
        try (InputStream bytes = new HexInput(digits.bytes())) {
            return LobValues.parameter(
                    () -> new HexInput(digits.bytes()), bytes.transferTo(OutputStream.nullOutputStream()), -1);
        } catch (IllegalArgumentException e) {
            throw new InvalidValueException(start, NOT_HEXADECIMAL);
        }
    }

    private Object parse(String text, char mark) {
        return switch (target) {
            case INTEGER -> integer(text, mark);
            case DECIMAL -> decimal(text, mark);
            case FLOAT -> floating(text, mark);
            case BOOLEAN -> truth(text);
            case ARRAY, ROW -> composite(text);
            default -> temporal(text);
        };
    }

    private static BigDecimal number(String text, char mark) {
        String plain = NumberText.plain(text, mark);
        if (plain == null) {
            boolean hasOtherMark = NumberText.plain(text, mark == '.' ? ',' : '.') != null;
            throw new InvalidValueException(
                    text,
                    "is not a number" + (hasOtherMark ? " with a decimal " + (mark == '.' ? "point" : "comma") : ""));
        }
        return new BigDecimal(plain);
    }

    private Long integer(String text, char mark) {
        try {
            long value = NumberText.isSmallInteger(text)
                    ? Long.parseLong(text)
                    : number(text, mark).longValueExact();
            // The precision of these types is their number of bits.
            long signs = value >> (column.precision() - 1);
            if (signs == 0 || signs == -1) {
                return value;
            }
        } catch (ArithmeticException e) {
            // The message below covers fractions, too.
        }
        throw new InvalidValueException(text, "is not a whole number in the range of " + column.type());
    }

    private BigDecimal decimal(String text, char mark) {
        BigDecimal number = number(text, mark);
        if (number.scale() > column.scale() && number.stripTrailingZeros().scale() > column.scale()) {
            throw new InvalidValueException(text, "would be rounded to " + column.scale() + " decimal places");
        }
        if (number.signum() != 0 && number.precision() - number.scale() > column.precision() - column.scale()) {
            throw new InvalidValueException(
                    text, "is too large for NUMERIC(" + column.precision() + ", " + column.scale() + ")");
        }
        return number;
    }

    private Object floating(String text, char mark) {
        if (Character.isLetter(text.charAt(text.length() - 1))
                && NOT_FINITE.matcher(text).matches()) {
            return text.equalsIgnoreCase("nan")
                    ? Double.NaN
                    : text.startsWith("-") ? Double.NEGATIVE_INFINITY : Double.POSITIVE_INFINITY;
        }
        BigDecimal number = number(text, mark);
        if (column.type().equals("DECFLOAT")) {
            if (number.stripTrailingZeros().precision() > column.precision()) {
                throw new InvalidValueException(text, "would be rounded to " + column.precision() + " digits");
            }
            return number;
        }
        double value = column.type().equals("REAL") ? number.floatValue() : number.doubleValue();
        if (Double.isInfinite(value) || (value == 0 && number.signum() != 0)) {
            throw new InvalidValueException(text, "is outside the range of " + column.type());
        }
        return value;
    }

    private static Boolean truth(String text) {
        Boolean value = truthOf(text);
        if (value == null) {
            throw new InvalidValueException(text, "is neither true nor false");
        }
        return value;
    }

    /** Returns null if the text is neither true nor false. */
    public static Boolean truthOf(String text) {
        return switch (text.length() > "false".length() ? "" : text.toLowerCase(Locale.ROOT)) {
            case "t", "true", "1", "yes", "on", "y" -> true;
            case "f", "false", "0", "no", "off", "n" -> false;
            default -> null;
        };
    }

    private Object temporal(String text) {
        Temporal value = DateTimeText.parse(text, !isMonthFirst);
        if (value == null
                && target != Target.TIME
                && RARE_ISO_DATE.matcher(text).matches()) {
            return unrounded(text);
        }
        if (value == null || (value instanceof LocalTime) != (target == Target.TIME)) {
            String example = target == Target.TIME ? "time like 13:45:00" : "date like 2024-01-31";
            throw new InvalidValueException(
                    text, "is not a valid " + example + (notation.isEmpty() ? "" : ", or with the " + notation));
        }
        if (value instanceof LocalDate) {
            return value;
        }
        if (value instanceof OffsetDateTime zoned && target != Target.TIMESTAMP_WITH_ZONE) {
            if (!zoned.getOffset().equals(ZoneOffset.UTC)) {
                throw new InvalidValueException(text, "has a time zone, which " + column.type() + " cannot store");
            }
            value = zoned.toLocalDateTime();
        }
        if (target == Target.DATE && value.getLong(ChronoField.NANO_OF_DAY) != 0) {
            throw new InvalidValueException(text, "has a time of day, which DATE cannot store");
        }
        if (value.get(ChronoField.NANO_OF_SECOND) % (int) Math.pow(10, 9 - column.scale()) != 0) {
            throw new InvalidValueException(text, "would be rounded to " + column.scale() + " decimal places");
        }
        return value;
    }

    private String unrounded(String text) {
        Matcher fraction = SECOND_FRACTION.matcher(text);
        if (fraction.find() && fraction.group(1).length() > column.scale()) {
            throw new InvalidValueException(text, "would be rounded to " + column.scale() + " decimal places");
        }
        return text;
    }

    private static byte[] bytes(String text) {
        try {
            return HexFormat.of().parseHex(text, prefixLength(text), text.length());
        } catch (IllegalArgumentException e) {
            throw new InvalidValueException(text, NOT_HEXADECIMAL);
        }
    }

    private static int prefixLength(String hexadecimal) {
        return hexadecimal.startsWith("\\x") || hexadecimal.startsWith("0x") ? 2 : 0;
    }

    /** H2 parses bytes as JSON. The elements of an array must have one type, so a string becomes bytes too. */
    private static Object json(String value, SourceRow.Kind kind) {
        String json = kind == SourceRow.Kind.STRING
                ? '"' + new String(JsonStringEncoder.getInstance().quoteAsCharArray(value)) + '"'
                : value;
        return json.isEmpty() ? null : json.getBytes(StandardCharsets.UTF_8);
    }

    private Object composite(String text) {
        SourceRow items = JsonRows.elements(text);
        if (items == null || (target == Target.ROW && items.values().length != parts.size())) {
            throw new InvalidValueException(
                    text,
                    target == Target.ROW
                            ? "is not a JSON array with the " + parts.size() + " fields of the row"
                            : "is not an array like [1, 2] or [\"a\", \"b\"]");
        }
        Object[] values = new Object[items.values().length];
        for (int i = 0; i < values.length; i++) {
            ValueConverter part = parts.get(target == Target.ROW ? i : 0);
            values[i] = items.value(i) == null ? null : part.convertPart(items.value(i), items.kind(i));
        }
        return target == Target.ARRAY ? values : Arrays.asList(values);
    }

    private Object convertPart(String value, SourceRow.Kind kind) {
        if (target == Target.TEXT && kind == SourceRow.Kind.NESTED) {
            throw new InvalidValueException(value, "is nested more deeply than the column");
        }
        boolean isDate = target == Target.DATE || target == Target.TIMESTAMP || target == Target.TIMESTAMP_WITH_ZONE;
        if (isDate && DateTimeText.dependsOnOrder(value)) {
            throw new InvalidValueException(value, "is not a date like 2024-01-31");
        }
        return convert(value, kind);
    }
}
