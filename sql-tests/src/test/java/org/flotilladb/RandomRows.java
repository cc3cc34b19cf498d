package org.flotilladb;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Rows with a column of each type, and values at the edges of these types. The columns are named C0, C1 and so on. */
final class RandomRows {
    private record Column(String type, String parameter, Class<?> readAs, Function<Random, Object> value) {
        Column(String type, Class<?> readAs, Function<Random, Object> value) {
            this(type, "?", readAs, value);
        }
    }

    private static final List<Column> COLUMNS = List.of(
            new Column("VARCHAR", String.class, RandomRows::text),
            new Column("CHAR(12)", String.class, RandomRows::text),
            new Column("VARCHAR_IGNORECASE", String.class, RandomRows::text),
            new Column("CLOB", String.class, random -> text(random).repeat(one(random, 1, 1, 1, 2000))),
            new Column("VARBINARY", byte[].class, random -> bytes(random, random.nextInt(9))),
            new Column("BINARY(4)", byte[].class, random -> bytes(random, 4)),
            new Column("BLOB", byte[].class, random -> bytes(random, one(random, 0, 3, 3, 20_000))),
            new Column("JAVA_OBJECT", "CAST(? AS VARBINARY)", byte[].class, random -> bytes(random, 5)),
            new Column("BOOLEAN", Boolean.class, Random::nextBoolean),
            new Column("TINYINT", Byte.class, random -> (byte) random.nextInt()),
            new Column("SMALLINT", Short.class, random -> (short) random.nextInt()),
            new Column("INT", Integer.class, Random::nextInt),
            new Column("BIGINT", Long.class, random -> one(random, Long.MIN_VALUE, random.nextLong())),
            new Column("NUMERIC(60, 20)", BigDecimal.class, random -> new BigDecimal(new BigInteger(120, random), 20)),
            new Column("DECFLOAT", String.class, random -> one(random, "NaN", "-Infinity", "1E+9999", "-1.5E-99")),
            new Column("REAL", Float.class, random -> one(random, Float.NaN, Float.intBitsToFloat(random.nextInt()))),
            new Column(
                    "DOUBLE",
                    Double.class,
                    random -> one(random, Double.NEGATIVE_INFINITY, Double.longBitsToDouble(random.nextLong()))),
            new Column("DATE", LocalDate.class, RandomRows::date),
            new Column("TIME(9)", LocalTime.class, RandomRows::time),
            new Column(
                    "TIME(9) WITH TIME ZONE",
                    OffsetTime.class,
                    random -> time(random).atOffset(zone(random))),
            new Column(
                    "TIMESTAMP(9)", LocalDateTime.class, random -> date(random).atTime(time(random))),
            new Column(
                    "TIMESTAMP(9) WITH TIME ZONE",
                    OffsetDateTime.class,
                    random -> date(random).atTime(time(random)).atOffset(zone(random))),
            new Column("INTERVAL YEAR(9) TO MONTH", Period.class, random -> Period.ofMonths(random.nextInt())),
            new Column("INTERVAL DAY(9) TO SECOND(9)", Duration.class, random -> Duration.ofNanos(random.nextLong())),
            new Column("UUID", UUID.class, random -> new UUID(random.nextLong(), random.nextLong())),
            new Column("ENUM('a\"', 'NEW')", String.class, random -> one(random, "a\"", "NEW")),
            new Column(
                    "JSON",
                    "? FORMAT JSON",
                    String.class,
                    random ->
                            one(random, "{\"a:\":[1,\"]\\\\\"],\"b\":{}}", "1E400", "[".repeat(500) + "]".repeat(500))),
            new Column(
                    "GEOMETRY",
                    String.class,
                    random -> one(random, "POINT EMPTY", "SRID=4326;POINT Z (1 2 3)", "LINESTRING (1 1, 2 2)")),
            new Column(
                    "VARCHAR ARRAY",
                    String[].class,
                    random -> one(random, new String[0], new String[] {text(random), null})),
            new Column("DATE ARRAY ARRAY", LocalDate[][].class, random -> new LocalDate[][] {{date(random)}, {}}),
            new Column("ROW(A VARCHAR, B VARCHAR)", "ROW(CAST(? AS VARCHAR), 'b')", String[].class, RandomRows::text));

    private RandomRows() {}

    static String definitions() {
        return joined(i -> "c" + i + " " + COLUMNS.get(i).type);
    }

    static String parameters() {
        return joined(i -> COLUMNS.get(i).parameter);
    }

    /** The columns in a form that JDBC converts to their Java types. */
    static String selected() {
        return joined(i -> COLUMNS.get(i).type.startsWith("ROW") ? "ARRAY[(c" + i + ").a, (c" + i + ").b]" : "c" + i);
    }

    private static String joined(Function<Integer, String> part) {
        return IntStream.range(0, COLUMNS.size()).boxed().map(part).collect(Collectors.joining(", "));
    }

    static List<Object> values(Random random) {
        return COLUMNS.stream()
                .map(column -> random.nextInt(5) == 0 ? null : column.value.apply(random))
                .toList();
    }

    /** Describes a row of a query for the {@link #selected} columns. */
    static List<String> describe(ResultSet row) throws SQLException {
        List<String> texts = new ArrayList<>();
        for (Column column : COLUMNS) {
            int index = texts.size() + 1;
            texts.add(describe(
                    column.readAs == byte[].class ? row.getBytes(index) : row.getObject(index, column.readAs)));
        }
        return texts;
    }

    static List<String> describe(Changes.Row row) {
        return row == null
                ? null
                : IntStream.range(0, COLUMNS.size())
                        .mapToObj(i -> describe(row.get("c" + i, COLUMNS.get(i).readAs)))
                        .toList();
    }

    private static String describe(Object value) {
        return Arrays.deepToString(new Object[] {value});
    }

    @SafeVarargs
    private static <T> T one(Random random, T... values) {
        return values[random.nextInt(values.length)];
    }

    private static String text(Random random) {
        StringBuilder text = new StringBuilder();
        for (int i = random.nextInt(6); i > 0; i--) {
            text.append(one(
                    random,
                    "\uD83D",
                    "\uDE00",
                    "\uD83D\uDE00",
                    "\"",
                    "\\",
                    "\0",
                    "\n",
                    ",",
                    "}",
                    "u",
                    String.valueOf((char) random.nextInt())));
        }
        return text.toString();
    }

    private static byte[] bytes(Random random, int count) {
        byte[] bytes = new byte[count];
        random.nextBytes(bytes);
        return bytes;
    }

    private static LocalDate date(Random random) {
        return one(
                random,
                LocalDate.MIN,
                LocalDate.MAX,
                LocalDate.of(0, 1, 1),
                LocalDate.ofEpochDay(random.nextInt(100_000)));
    }

    private static LocalTime time(Random random) {
        return one(random, LocalTime.MIN, LocalTime.MAX, LocalTime.ofSecondOfDay(random.nextInt(86_400)));
    }

    private static ZoneOffset zone(Random random) {
        return one(random, ZoneOffset.UTC, ZoneOffset.MIN, ZoneOffset.ofTotalSeconds(random.nextInt(50_000)));
    }
}
