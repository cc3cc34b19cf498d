package org.flotilladb.server.cli.dump;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoField;
import java.time.temporal.Temporal;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.flotilladb.server.cli.dump.syntax.DumpDialect;
import org.flotilladb.server.cli.dump.syntax.DumpValue;
import org.flotilladb.server.cli.transfer.types.DateTimeText;
import org.flotilladb.server.cli.transfer.types.ValueConverter;

/**
 * A type of the target database, and the conversion of a dump's literals to it. Immutable.
 *
 * @param conversion returns the JDBC parameter for a literal, or null if the type cannot hold the literal
 */
record ColumnType(String sql, Family family, Form form, BiFunction<DumpValue, DumpDialect, Object> conversion) {
    /** Longer values become large objects, because a row has at most 16 MiB. */
    static final int MAX_INLINE_LENGTH = 1 << 20;

    private static final int MAX_NUMBER_CHARS = 100_000;
    private static final int SHORT_DIGITS = 38;
    private static final long MAX_EXACT_DOUBLE = 1L << 53;
    private static final Pattern UUID_TEXT = Pattern.compile("\\p{XDigit}{8}(-?\\p{XDigit}{4}){3}-?\\p{XDigit}{12}");

    static final ColumnType TINYINT = integer("TINYINT", Byte.MAX_VALUE);
    static final ColumnType SMALLINT = integer("SMALLINT", Short.MAX_VALUE);
    static final ColumnType INTEGER = integer("INTEGER", Integer.MAX_VALUE);
    static final ColumnType BIGINT = integer("BIGINT", Long.MAX_VALUE);
    static final ColumnType REAL = new ColumnType("REAL", Family.OTHER, ColumnType::toDouble);
    static final ColumnType DOUBLE = new ColumnType("DOUBLE PRECISION", Family.OTHER, ColumnType::toDouble);
    static final ColumnType DECFLOAT = new ColumnType(
            "DECFLOAT",
            Family.OTHER,
            Form.DECIMAL,
            (value, dialect) -> isSpecial(value) ? value.text() : toDecimal(value, dialect));
    /** H2 computes a quotient with all digits of its type, and a plain DECFLOAT has 100,000. */
    static final ColumnType SHORT_DECFLOAT =
            new ColumnType("DECFLOAT(" + SHORT_DIGITS + ")", Family.OTHER, Form.DECIMAL, (value, dialect) -> {
                Object number = DECFLOAT.convert(value, dialect);
                return number instanceof BigDecimal decimal && decimal.precision() > SHORT_DIGITS ? null : number;
            });

    static final ColumnType BOOLEAN = ofText("BOOLEAN", ValueConverter::truthOf);
    static final ColumnType VARCHAR = text("VARCHAR", MAX_INLINE_LENGTH);
    static final ColumnType IGNORECASE = text("VARCHAR_IGNORECASE", MAX_INLINE_LENGTH);
    static final ColumnType CLOB = text("CLOB", Integer.MAX_VALUE);
    static final ColumnType VARBINARY = binary("VARBINARY", MAX_INLINE_LENGTH);
    static final ColumnType BLOB = binary("BLOB", Integer.MAX_VALUE);
    static final ColumnType DATE = dateTime("DATE", false, false);
    static final ColumnType UUID =
            ofText("UUID", text -> UUID_TEXT.matcher(text).matches() ? text : null);
    static final ColumnType MONEY =
            ofText("NUMERIC(19, 2)", PostgresText::money).with(Form.FIXED_POINT);
    static final ColumnType INTERVAL = ofText("INTERVAL DAY(18) TO SECOND(6)", PostgresText::interval);
    /** H2 parses bytes as a JSON text. It would convert characters to a JSON string. */
    static final ColumnType JSON = new ColumnType("JSON", Family.JSON, (value, dialect) -> {
        String text = toText(value, dialect);
        return text == null || text.length() > MAX_INLINE_LENGTH ? null : text.getBytes(StandardCharsets.UTF_8);
    });

    /** The groups of types that the loader treats differently. */
    enum Family {
        /** A type that an identity column may have. */
        INTEGER,
        /** A character string or an enumeration. */
        TEXT,
        /** A date or a timestamp. */
        DATE,
        /** A JSON value. */
        JSON,
        /** Any other type. */
        OTHER
    }

    /** What makes an operation of H2 differ within a family. */
    enum Form {
        /** Nothing. */
        PLAIN,
        /** A text that blanks fill to its length. */
        PADDED,
        /** An enumeration, which sorts by position. */
        LABELS,
        /** A decimal with a known scale. */
        FIXED_POINT,
        /** Any other decimal. */
        DECIMAL
    }

    ColumnType(String sql, Family family, BiFunction<DumpValue, DumpDialect, Object> conversion) {
        this(sql, family, Form.PLAIN, conversion);
    }

    ColumnType with(Form other) {
        return new ColumnType(sql, family, other, conversion);
    }

    /** Returns the variant of a VARCHAR that ignores case, and any other type as it is. */
    ColumnType ignoringCase() {
        if (equals(VARCHAR)) {
            return IGNORECASE;
        }
        return new ColumnType(sql.replaceFirst("^VARCHAR\\(", "VARCHAR_IGNORECASE("), family, form, conversion);
    }

    boolean ignoresCase() {
        return sql.startsWith(IGNORECASE.sql);
    }

    Object convert(DumpValue literal, DumpDialect dialect) {
        return conversion.apply(literal, dialect);
    }

    /** Returns the literal as SQL, or null if this type cannot hold it. */
    String literal(DumpValue literal, DumpDialect dialect) {
        Object value = convert(literal, dialect);
        if (value == null) {
            return null;
        }
        if (family == Family.JSON) {
            return "JSON " + toSql(new String((byte[]) value, StandardCharsets.UTF_8));
        }
        boolean typed = family == Family.TEXT || value instanceof Number || value instanceof Boolean;
        return typed ? toSql(value) : "CAST(" + toSql(value) + " AS " + sql + ")";
    }

    static String toSql(Object value) {
        return switch (value) {
            case String text -> "'" + text.replace("'", "''") + "'";
            case byte[] bytes -> "X'" + HexFormat.of().formatHex(bytes) + "'";
            case Object[] array ->
                Arrays.stream(array).map(ColumnType::toSql).collect(Collectors.joining(", ", "ARRAY[", "]"));
            case LocalDate date -> toSql(DateTimeFormatter.ISO_DATE.format(date));
            case Temporal moment
            when moment.isSupported(ChronoField.YEAR) -> toSql(DateTimeFormatter.ISO_DATE_TIME.format(moment));
            case Temporal time -> toSql(DateTimeFormatter.ISO_TIME.format(time));
            case Duration duration -> {
                BigDecimal seconds =
                        BigDecimal.valueOf(duration.toSeconds()).add(BigDecimal.valueOf(duration.toNanosPart(), 9));
                yield "INTERVAL '" + seconds.stripTrailingZeros().toPlainString() + "' SECOND";
            }
            case Double number when !Double.isFinite(number) -> "CAST('" + number + "' AS DOUBLE PRECISION)";
            case null, default -> String.valueOf(value).toUpperCase(Locale.ROOT);
        };
    }

    private static ColumnType ofText(String sql, Function<String, Object> parse) {
        return new ColumnType(
                sql, Family.OTHER, (value, dialect) -> value.text() == null ? null : parse.apply(value.text()));
    }

    private static ColumnType integer(String sql, long max) {
        return new ColumnType(sql, Family.INTEGER, (value, dialect) -> {
            Long number = isNumber(value, dialect) ? toLong(value.text()) : null;
            return number != null && number <= max && number >= -max - 1 ? number : null;
        });
    }

    private static Long toLong(String text) {
        try {
            return Long.valueOf(text);
        } catch (NumberFormatException e) {
            return null;
        }
    }

    /** SQLite keeps the string '007' in a column without a type, and it must not become 7. */
    private static boolean isNumber(DumpValue value, DumpDialect dialect) {
        String text = value.text();
        return text != null
                && text.length() <= MAX_NUMBER_CHARS
                && (value.kind() == DumpValue.Kind.NUMBER || dialect != DumpDialect.SQLITE);
    }

    private static boolean isSpecial(DumpValue value) {
        return "NaN".equals(value.text()) || "Infinity".equals(value.text()) || "-Infinity".equals(value.text());
    }

    private static BigDecimal toDecimal(DumpValue value, DumpDialect dialect) {
        try {
            return isNumber(value, dialect) ? new BigDecimal(value.text()) : null;
        } catch (NumberFormatException e) {
            return null;
        }
    }

    private static Double toDouble(DumpValue value, DumpDialect dialect) {
        if (!isNumber(value, dialect)) {
            return null;
        }
        if (dialect == DumpDialect.SQLITE && value.text().indexOf('.') < 0) {
            Long integer = toLong(value.text());
            if (integer != null && (integer > MAX_EXACT_DOUBLE || integer < -MAX_EXACT_DOUBLE)) {
                return null;
            }
        }
        try {
            return Double.valueOf(value.text());
        } catch (NumberFormatException e) {
            return null;
        }
    }

    static ColumnType numeric(int precision, int scale) {
        return new ColumnType(
                "NUMERIC(" + precision + ", " + scale + ")",
                scale == 0 ? Family.INTEGER : Family.OTHER,
                Form.FIXED_POINT,
                (value, dialect) -> {
                    BigDecimal number = toDecimal(value, dialect);
                    if (number == null || number.signum() == 0) {
                        return number;
                    }
                    // The other databases round to the scale, as H2 does.
                    boolean rounded = dialect == DumpDialect.SQLITE
                            && number.stripTrailingZeros().scale() > scale;
                    return rounded || (long) number.precision() - number.scale() > precision - scale ? null : number;
                });
    }

    /** MySQL's BIT. mysqldump writes its values as binary strings. */
    static ColumnType bits(int count) {
        String sql = count == 1 ? "BOOLEAN" : count < Long.SIZE ? "BIGINT" : "NUMERIC(20)";
        return new ColumnType(sql, Family.OTHER, (value, dialect) -> {
            BigDecimal number = value.kind() == DumpValue.Kind.NUMBER
                    ? toDecimal(value, dialect)
                    : value.bytes().length > Long.BYTES ? null : new BigDecimal(new BigInteger(1, value.bytes()));
            if (number == null || count > 1) {
                return number;
            }
            return number.signum() != 0;
        });
    }

    static ColumnType text(String sql, int maxLength) {
        return new ColumnType(sql, Family.TEXT, (value, dialect) -> {
            String text = toText(value, dialect);
            return text != null && text.length() <= maxLength ? text : null;
        });
    }

    private static String toText(DumpValue value, DumpDialect dialect) {
        if (value.kind() != DumpValue.Kind.BYTES || dialect != DumpDialect.MYSQL) {
            return value.text();
        }
        String text = new String(value.bytes(), StandardCharsets.UTF_8);
        return Arrays.equals(text.getBytes(StandardCharsets.UTF_8), value.bytes()) ? text : null;
    }

    static ColumnType binary(String sql, int maxLength) {
        return new ColumnType(sql, Family.OTHER, (value, dialect) -> {
            byte[] bytes = dialect == DumpDialect.POSTGRESQL && value.text() != null
                    ? PostgresText.bytea(value.text())
                    : value.bytes();
            return bytes != null && bytes.length <= maxLength ? bytes : null;
        });
    }

    /** Returns null for labels that H2 rejects or changes: it ignores their case, and blanks around them. */
    static ColumnType enumeration(List<String> labels) {
        long distinct = labels.stream()
                .filter(label -> !label.isEmpty() && label.equals(label.trim()))
                .map(label -> label.toUpperCase(Locale.ROOT))
                .distinct()
                .count();
        if (labels.isEmpty() || distinct < labels.size()) {
            return null;
        }
        Set<String> known = Set.copyOf(labels);
        return new ColumnType(
                labels.stream().map(ColumnType::toSql).collect(Collectors.joining(", ", "ENUM(", ")")),
                Family.TEXT,
                Form.LABELS,
                (value, dialect) -> {
                    if (dialect == DumpDialect.MYSQL && value.kind() == DumpValue.Kind.NUMBER) {
                        // MySQL takes a number as the position of a label, also if the labels are numbers.
                        Long position = toLong(value.text());
                        return position != null && position >= 1 && position <= labels.size()
                                ? labels.get(position.intValue() - 1)
                                : null;
                    }
                    return value.text() != null && known.contains(value.text()) ? value.text() : null;
                });
    }

    static ColumnType time(int digits, boolean zoned) {
        return ofText("TIME(" + digits + ")" + (zoned ? " WITH TIME ZONE" : ""), text -> {
            Temporal time = DateTimeText.parseStored(text);
            return time instanceof LocalTime || (zoned && time instanceof OffsetTime) ? time : null;
        });
    }

    static ColumnType timestamp(int digits, boolean zoned) {
        return dateTime("TIMESTAMP(" + digits + ")" + (zoned ? " WITH TIME ZONE" : ""), true, zoned);
    }

    private static ColumnType dateTime(String sql, boolean timed, boolean zoned) {
        return new ColumnType(sql, Family.DATE, (value, dialect) -> {
            if (isInfinity(value, dialect)) {
                String date = value.text().startsWith("-") ? "-999999999-01-01" : "999999999-12-31";
                return date + (timed ? " 00:00:00" : "") + (zoned ? "+00" : "");
            }
            Temporal moment = value.text() == null ? null : DateTimeText.parseStored(value.text());
            if (moment instanceof LocalDate date) {
                return timed ? date.atStartOfDay() : date;
            }
            return (timed && moment instanceof LocalDateTime) || (zoned && moment instanceof OffsetDateTime)
                    ? moment
                    : null;
        });
    }

    /** Whether a value of this type is or contains a date that Flotilla lacks. */
    static boolean hasInfinity(DumpValue value, DumpDialect dialect, ColumnType type) {
        boolean isArray =
                type.sql.endsWith(" ARRAY") && (type.sql.startsWith("DATE") || type.sql.startsWith("TIMESTAMP"));
        return isArray
                ? value.text() != null && value.text().contains("infinity")
                : type.family == Family.DATE && isInfinity(value, dialect);
    }

    private static boolean isInfinity(DumpValue value, DumpDialect dialect) {
        return dialect == DumpDialect.POSTGRESQL
                && ("infinity".equals(value.text()) || "-infinity".equals(value.text()));
    }

    ColumnType array() {
        boolean nested = sql.endsWith(" ARRAY");
        return new ColumnType(
                sql + " ARRAY",
                Family.OTHER,
                (value, dialect) -> value.text() == null || value.text().length() > MAX_INLINE_LENGTH
                        ? null
                        : PostgresText.array(value.text(), nested, item -> convert(DumpValue.ofText(item), dialect)));
    }
}
