package org.flotilladb.postgres;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.flotilladb.postgres.TestPort.assertState;
import static org.flotilladb.postgres.TestPort.rows;
import static org.flotilladb.postgres.TestPort.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.Period;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.util.PGInterval;
import org.postgresql.util.PGobject;

/** Values are the same through the port and through JDBC, or they are refused. */
class PortValuesTest {
    private static final long SEED = Long.getLong("flotilla.seed", 1);
    private static final int VALUES = Integer.getInteger("flotilla.values", 3);
    private static TestPort port;

    private record Column(String type, Function<Random, Object> values) {}

    private static final List<Column> SCALARS = List.of(
            new Column("BOOLEAN", Random::nextBoolean),
            new Column("SMALLINT", random -> (short) random.nextInt()),
            new Column("INTEGER", Random::nextInt),
            new Column("BIGINT", Random::nextLong),
            new Column("REAL", random -> Float.intBitsToFloat(random.nextInt())),
            new Column(
                    "DOUBLE PRECISION",
                    random -> random.nextBoolean()
                            ? Double.longBitsToDouble(random.nextLong())
                            : random.nextInt(9) / 4.0),
            new Column("NUMERIC(60,9)", random -> decimal(random).setScale(9)),
            new Column("DECFLOAT", random -> decimal(random).stripTrailingZeros()),
            new Column("VARCHAR", PortValuesTest::text),
            new Column("CHAR(3)", random -> "a" + random.nextInt(10) + " "),
            new Column("CLOB", PortValuesTest::text),
            new Column(
                    "VARBINARY",
                    random -> BigInteger.valueOf(random.nextLong() >> random.nextInt(64))
                            .toByteArray()),
            new Column("DATE", random -> timestamp(random).toLocalDate()),
            new Column("TIME(6)", random -> timestamp(random).toLocalTime()),
            new Column(
                    "TIME(6) WITH TIME ZONE",
                    random -> timestamp(random).toLocalTime().atOffset(offset(random))),
            new Column("TIMESTAMP", PortValuesTest::timestamp),
            new Column("TIMESTAMP WITH TIME ZONE", random -> timestamp(random).atOffset(offset(random))),
            new Column(
                    "INTERVAL DAY(9) TO SECOND",
                    random -> Duration.of(random.nextLong() >> (12 + random.nextInt(50)), ChronoUnit.MICROS)),
            new Column(
                    "INTERVAL YEAR(6) TO MONTH",
                    random -> Period.ofMonths(1 + random.nextInt(999))
                            .normalized()
                            .multipliedBy(random.nextBoolean() ? 1 : -1)),
            new Column("UUID", random -> new UUID(random.nextLong(), random.nextLong())),
            new Column("JSON", random -> ("{\"ä\\\\\":[" + decimal(random) + ",null,\"\\\"\"]}").getBytes(UTF_8)));

    private static BigDecimal decimal(Random random) {
        BigDecimal value = new BigDecimal(new BigInteger(random.nextInt(100), random), random.nextInt(18) - 8);
        return random.nextBoolean() ? value : value.negate();
    }

    private static String text(Random random) {
        List<String> parts = List.of("a", " ", "\\", "\"", "'", ",", "{", "}", "NULL", "ö", "🚢", "\n", "$1", "\uFFFD");
        return random.ints(random.nextInt(4), 0, parts.size())
                .mapToObj(parts::get)
                .collect(Collectors.joining());
    }

    private static LocalDateTime timestamp(Random random) {
        return LocalDateTime.of(2000, 1, 1, 0, 0)
                .plus(random.nextLong() >> (7 + random.nextInt(12)), ChronoUnit.MICROS);
    }

    private static ZoneOffset offset(Random random) {
        return ZoneOffset.ofTotalSeconds((random.nextInt(97) - 48) * 900);
    }

    @BeforeAll
    static void start() throws Exception {
        port = new TestPort();
    }

    @AfterAll
    static void stop() throws Exception {
        port.close();
    }

    /** JDBC writes a row, and a client copies it through the port. The next test compares the formats with those of a driver. */
    @Test
    void valuesAndArraysOfEachTypeSurviveBothDirectionsInBothFormats() throws Exception {
        Random random = new Random(SEED);
        try (RawClient client = port.raw()) {
            client.query("SET TIME ZONE 'Europe/Amsterdam'");
            for (Column column : SCALARS) {
                String array = column.type().equals("CLOB") ? "VARCHAR" : column.type();
                run(
                        port.admin,
                        "DROP TABLE IF EXISTS copies; CREATE TABLE copies (id INT PRIMARY KEY, v " + column.type()
                                + ", a " + array + " ARRAY)");
                for (int i = 0; i < VALUES; i++) {
                    Object[] elements = Stream.generate(() -> random.nextInt(4) == 0
                                    ? null
                                    : column.values().apply(random))
                            .limit(i % 4)
                            .toArray();
                    run(port.admin, "DELETE FROM copies");
                    rows(
                            port.admin,
                            "INSERT INTO copies VALUES (2, ?, ?)",
                            i == 0 ? null : column.values().apply(random),
                            elements);
                    for (int format = 0; format < 2; format++) {
                        String context =
                                "seed " + SEED + ", format " + format + ": " + rows(port.admin, "TABLE copies");
                        assertEquals(
                                "1 2 D C Z:I",
                                client.parse("", "SELECT v, a FROM copies WHERE id = 2")
                                        .bind("", "", format)
                                        .execute("", 0)
                                        .sync(),
                                context);
                        byte[][] values = client.values.toArray(byte[][]::new);
                        client.parse("", "INSERT INTO copies VALUES (" + format + ", $1, $2)")
                                .bind("", "", format, values);
                        assertEquals("1 2 C Z:I", client.execute("", 0).sync(), context);
                    }
                    assertEquals(
                            "3",
                            rows(
                                    port.admin,
                                    "SELECT COUNT(*) FROM copies x, copies y WHERE y.id = 2 AND x.v IS NOT DISTINCT FROM y.v AND x.a IS NOT DISTINCT FROM y.a"),
                            "seed " + SEED + ": " + rows(port.admin, "TABLE copies"));
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"&binaryTransfer=false", "&prepareThreshold=-1"})
    void pgjdbcAndJdbcReadWhatTheOtherHasWritten(String format) throws Exception {
        Random random = new Random(SEED);
        try (Connection client = port.client("app", "pw", format)) {
            for (Column column : SCALARS) {
                run(
                        port.admin,
                        "DROP TABLE IF EXISTS pairs; CREATE TABLE pairs (id INT PRIMARY KEY, v " + column.type() + ")");
                for (int id = 0; id < VALUES; id++) {
                    Object value = column.values().apply(random);
                    boolean isWrittenByPort = id % 2 == 0;
                    rows(
                            isWrittenByPort ? client : port.admin,
                            "INSERT INTO pairs VALUES (?, ?)",
                            id,
                            isWrittenByPort ? forPgjdbc(column, value) : value);
                    try (Statement query = (isWrittenByPort ? port.admin : client).createStatement();
                            ResultSet row = query.executeQuery("SELECT v FROM pairs WHERE id = " + id)) {
                        row.next();
                        assertEquals(
                                comparable(value),
                                comparable(read(row, value, column)),
                                "seed " + SEED + ", " + column.type());
                    }
                }
            }
        }
    }

    private static Object forPgjdbc(Column column, Object value) throws SQLException {
        if (value instanceof Duration || value instanceof Period) {
            PGobject interval = new PGobject();
            interval.setType("interval");
            interval.setValue(value.toString());
            return interval;
        }
        return column.type().equals("JSON") ? new String((byte[]) value, UTF_8) : value;
    }

    private static Object read(ResultSet row, Object written, Column column) throws SQLException {
        if (column.type().startsWith("INTERVAL") && row.getObject(1) instanceof PGInterval parts) {
            return written instanceof Period
                    ? Period.of(parts.getYears(), parts.getMonths(), 0)
                    : Duration.ofDays(parts.getDays())
                            .plusHours(parts.getHours())
                            .plusMinutes(parts.getMinutes())
                            .plusSeconds(parts.getWholeSeconds())
                            .plus(parts.getMicroSeconds(), ChronoUnit.MICROS);
        }
        return written instanceof byte[]
                ? row.getBytes(1)
                : written instanceof String ? row.getString(1) : row.getObject(1, written.getClass());
    }

    private static Object comparable(Object value) {
        if (value instanceof byte[] bytes) {
            // H2 normalizes the exponents of JSON.
            return HexFormat.of().formatHex(bytes).replace("452b", "45");
        }
        return value instanceof OffsetDateTime moment
                ? moment.toInstant()
                : value instanceof BigDecimal number ? number.stripTrailingZeros() : value;
    }

    @Test
    void stringsTakeTheTypeOfTheirColumn() throws Exception {
        try (Connection client = port.client()) {
            run(
                    client,
                    "CREATE TABLE docs (id INT PRIMARY KEY, doc JSON, raw VARBINARY, at TIMESTAMP, tags VARCHAR ARRAY)");
            run(client, "INSERT INTO docs VALUES (1, '{\"a\":1}', '\\x00ff', '2024-01-01 10:00:00+02', '{a,b}')");
            rows(client, "MERGE INTO docs (id, doc) KEY (id) VALUES (?, ?)", 2, "[7]");
            assertEquals(
                    "{\"a\":1},00ff,2024-01-01 10:00:00,[a, b]|[7],null,null,null",
                    rows(port.admin, "SELECT doc, RAWTOHEX(raw), at, tags FROM docs ORDER BY id"));
            assertEquals(
                    "{\"a\":1},\\x00,1.5,{1,2},null",
                    rows(client, "SELECT '{\"a\":1}'::json, '\\x00'::bytea, 1.5::numeric, '{1,2}'::int[], NULL::json"));
            assertEquals(
                    "1.5,1.001",
                    rows(client, "SELECT id * ?, id + ? FROM docs WHERE id = 1", 1.5, new BigDecimal("0.001")));

            run(client, "INSERT INTO docs (id, doc) SELECT 3, '{}'");
            assertEquals("{}", rows(port.admin, "SELECT doc FROM docs WHERE id = 3"));
            assertState("0A000", () -> run(client, "UPDATE docs SET doc = id::text"));
            rows(client, "UPDATE docs SET doc = COALESCE(?, doc) WHERE id::text = ?", "7", "2");
            assertEquals("7", rows(port.admin, "SELECT doc FROM docs WHERE id = 2"));
        }
    }

    @Test
    void defaultsTakeTheTypeOfTheirColumn() throws Exception {
        try (Connection client = port.client()) {
            run(
                    client,
                    "CREATE TABLE kept (id INT, doc JSON NOT NULL DEFAULT '{}', raw VARBINARY(9) DEFAULT '\\x00', json VARCHAR(9) DEFAULT '[1]', n INT DEFAULT '7')");
            run(client, "ALTER TABLE kept ADD COLUMN later JSON DEFAULT '[]'; INSERT INTO kept (id) VALUES (1)");
            assertEquals("{},00,[1],7,[]", rows(port.admin, "SELECT doc, RAWTOHEX(raw), json, n, later FROM kept"));

            run(
                    client,
                    "ALTER TABLE kept ALTER COLUMN doc SET DEFAULT '[2]'; ALTER TABLE kept ADD tags VARCHAR ARRAY DEFAULT '{}'::varchar[]");
            assertEquals("0", rows(port.admin, "SELECT CARDINALITY(tags) FROM kept"));
            assertEquals("[2]", rows(client, "SELECT doc FROM FINAL TABLE (INSERT INTO kept (id) VALUES (2))"));
        }
    }

    @Test
    void valuesWithinFinalTableTakeTheTypeOfTheirColumn() throws Exception {
        try (Connection client = port.client()) {
            run(client, "CREATE TABLE returned (id INT, doc JSON, raw VARBINARY)");
            assertEquals(
                    "[7],dead",
                    rows(
                            client,
                            "SELECT doc, RAWTOHEX(raw) FROM FINAL TABLE (INSERT INTO returned VALUES (1, ?, '\\xdead')) WHERE id = ?",
                            "[7]",
                            1));
            assertEquals(
                    "[8],[9]",
                    rows(
                            client,
                            "SELECT a.doc, b.doc FROM FINAL TABLE (INSERT INTO returned (doc) VALUES (?)) a, FINAL TABLE (INSERT INTO returned (doc) VALUES (?)) b",
                            "[8]",
                            "[9]"));
        }
    }

    @Test
    void numberThatARealCannotHoldIsRefused() throws Exception {
        try (Connection client = port.client()) {
            run(client, "CREATE TABLE reals (r REAL)");
            assertState("22003", () -> rows(client, "INSERT INTO reals VALUES (?)", 1e300));
            assertState("22003", () -> rows(client, "INSERT INTO reals VALUES (?)", 1e-300));
            rows(client, "INSERT INTO reals VALUES (?), (?)", 0.5, Double.POSITIVE_INFINITY);
            assertEquals("0.5|Infinity", rows(port.admin, "TABLE reals"));
        }
    }

    @Test
    void functionsUseTheZoneOfTheSessionThatRunsThem() throws Exception {
        try (Connection client = port.client()) {
            run(port.admin, "CREATE TABLE moments AS SELECT TIMESTAMP WITH TIME ZONE '2024-01-01 12:00:00+05' placed");
            run(client, "CREATE VIEW days AS SELECT date_trunc('day', placed) AS day FROM moments");
            run(client, "SET TimeZone = 'America/New_York'");
            assertEquals(
                    "2,2024-01-01 00:00:00-05",
                    rows(client, "SELECT extract(hour FROM placed), day FROM moments, days"));
        }
    }

    @Test
    void translatedConditionsAndAveragesKeepTheirPlans() throws Exception {
        try (Connection client = port.client()) {
            run(client, "CREATE TABLE visits (id int PRIMARY KEY, path text, seen timestamp, ms int)");
            run(
                    client,
                    "INSERT INTO visits SELECT n, 'p' || n, date '2020-01-01' + n, n FROM generate_series(1, 2000) n");
            run(
                    client,
                    "CREATE INDEX by_path ON visits (path); CREATE INDEX by_seen ON visits (seen); CREATE INDEX by_md5 ON visits (md5(path))");
            for (String condition :
                    List.of("seen > now() - interval '7 days'", "path LIKE 'p17_'", "md5(path) = md5('p1')")) {
                String plan = rows(client, "EXPLAIN SELECT id FROM visits WHERE " + condition);
                assertTrue(plan.contains("PUBLIC.BY_"), plan);
            }
            assertEquals("10", rows(client, "SELECT count(*) FROM visits WHERE path LIKE ?", "p17_"));
            String plan = rows(client, "EXPLAIN ANALYZE SELECT avg(ms) FROM visits WHERE id > 5");
            assertTrue(plan.contains("aggregated during the scan"), plan);
        }
    }

    @Test
    void timesHaveAtMostSixDigitsOfASecond() throws Exception {
        run(
                port.admin,
                "CREATE TABLE fine AS SELECT TIMESTAMP '2024-01-01 00:00:00.123456789' at, INTERVAL '1.666666667' SECOND span");
        for (String format : List.of("&binaryTransfer=false", "&prepareThreshold=-1")) {
            try (Connection client = port.client("app", "pw", format)) {
                assertEquals("2024-01-01 00:00:00.123457,00:00:01.666667", rows(client, "TABLE fine"));
            }
        }
    }

    @Test
    void valuesThatTheOtherSideCannotHoldAreRefused() throws Exception {
        try (RawClient client = port.raw()) {

            assertEquals("T E:22003 Z:I", client.query("SELECT CAST('1e200000' AS DECFLOAT)"));
            assertEquals("T E:22021 Z:I", client.query("SELECT CHAR(55357)"));
            Map<String, String> states = Map.of(
                    "$1::int=2147483648", "22003",
                    "$1::real=1e50", "22003",
                    "$1::numeric=1e-1001", "22003",
                    "$1::date=infinity", "22007",
                    "$1::interval=1 fortnight", "22P02",
                    "$1::int[]={{1}}", "22P02",
                    "DATEADD(DAY, 1, $1)::text=2024-01-01 10:00:00+02", "42P18");
            for (Map.Entry<String, String> each : states.entrySet()) {
                String[] parts = each.getKey().split("=");
                assertEquals(
                        "1 E:" + each.getValue() + " Z:I",
                        client.parse("", "SELECT " + parts[0])
                                .bind("", "", 0, parts[1].getBytes(UTF_8))
                                .sync(),
                        parts[0]);
            }
            assertEquals(
                    "1 E:22021 Z:I",
                    client.parse("", "SELECT $1::text")
                            .bind("", "", 0, new byte[] {(byte) 0xff})
                            .sync());
        }
    }
}
