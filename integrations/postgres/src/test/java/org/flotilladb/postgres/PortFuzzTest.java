package org.flotilladb.postgres;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.TokenList;
import org.flotilladb.postgres.sql.ClientText;
import org.flotilladb.postgres.sql.NameRules;
import org.flotilladb.postgres.sql.Surroundings;
import org.flotilladb.postgres.sql.TableShapes;
import org.flotilladb.postgres.sql.TypedSql;
import org.flotilladb.postgres.value.BinaryFormat;
import org.flotilladb.postgres.value.TextFormat;
import org.flotilladb.postgres.value.WireType;
import org.flotilladb.postgres.wire.ClientMessage;
import org.flotilladb.postgres.wire.MemoryAccount;
import org.flotilladb.postgres.wire.MessageBody;
import org.flotilladb.postgres.wire.MessageInput;
import org.flotilladb.postgres.wire.PgException;
import org.junit.jupiter.api.Test;

/** Random messages and statements get an error of the protocol or of SQL, and never one of the port's own code. */
class PortFuzzTest {
    private static final long SEED = Long.getLong("flotilla.seed", 1);
    private static final int ROUNDS = Integer.getInteger("flotilla.texts", 1000);
    private static final String STRING = "'a; GROUP BY 1 ::json $1 \"v\" version()'";
    private static final String NAME = "\"b; AS value ::bytea $2 'v'\"";
    private static final List<String> WORDS = Stream.concat(
                    Stream.of(
                            STRING,
                            NAME,
                            "GROUP BY",
                            "ORDER BY",
                            "CAST(",
                            "= ANY(",
                            "/* ; */",
                            "-- ;\n",
                            "FINAL TABLE ("),
                    Stream.of(
                            ("SELECT FROM WHERE AS value id \"id\" t \"t\" 1 2 , , ( ) ( ) [ ] * . :: json bytea numeric regclass $1 $2 $0 ? = BETWEEN AND NOT IN"
                                            + " VALUES LIMIT version() pg_catalog pg_class '{1}' '\\x0' E'\\n' ' ; INTO MERGE KEY SET DISTINCT ON TOP WITH TO TIME ZONE ISOLATION LEVEL")
                                    .split(" ")))
            .toList();
    private static final List<String> STATEMENTS = List.of(
            "SELECT id + $1 AS value , COUNT ( * ) FROM t WHERE id BETWEEN $1 AND $2 GROUP BY 1 ORDER BY value LIMIT 2",
            "MERGE INTO t ( id , doc ) KEY ( id ) VALUES ( $1 , '{}' )",
            "SELECT CAST ( id AS numeric ) , '[1]' :: json FROM \"t\" WHERE \"id\" = ANY ( $1 )",
            "SELECT c . oid :: pg_catalog . regclass FROM pg_catalog . pg_class c",
            "WITH RECURSIVE r ( n ) AS ( SELECT 1 UNION SELECT n FROM r ) SELECT t . * , sum ( n ) OVER ( ORDER BY n ROWS 1 PRECEDING ) FROM r JOIN t ON TRUE",
            "INSERT INTO t SELECT * FROM unnest ( ARRAY [ 1 ] ) x ON CONFLICT ( id ) DO UPDATE SET doc = $1 RETURNING CASE id WHEN 1 THEN doc ->> 'a' END",
            "CREATE TEMP TABLE u ( a numeric DEFAULT 1 CHECK ( a > 0 ) , b text [ ] REFERENCES t ( id ) )",
            "ALTER TABLE t ALTER COLUMN doc TYPE json USING doc",
            "SET TIME ZONE 2",
            "BEGIN ISOLATION LEVEL SERIALIZABLE",
            "ROLLBACK TO s",
            "SHOW search_path");

    private final Random random = new Random(SEED);

    private <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private String statement() {
        List<String> words = new ArrayList<>(List.of(any(STATEMENTS).split(" ")));
        for (int changes = random.nextInt(4); changes > 0 && !words.isEmpty(); changes--) {
            int at = random.nextInt(words.size());
            switch (random.nextInt(5)) {
                case 0 -> words.remove(at);
                case 1 -> words.set(at, any(WORDS));
                case 2 -> words.subList(at + 1, words.size()).clear();
                default -> words.add(at + 1, any(WORDS));
            }
        }
        return String.join(" ", words);
    }

    @Test
    void stringsAndQuotedNamesNeverBecomeCode() throws Exception {
        int translated = 0;
        try (Connection h2 =
                DriverManager.getConnection("jdbc:h2:mem:;INIT=CREATE TABLE t (id INT PRIMARY KEY, doc JSON)")) {
            NameRules rules = NameRules.of(h2);
            for (int i = 0; i < 10 * ROUNDS; i++) {
                String sql = statement();
                MemoryAccount memory = new MemoryAccount(new AtomicLong());
                Surroundings surroundings = new Surroundings(
                        new TableShapes(h2, rules), ZoneOffset.UTC, ZoneOffset.UTC, name -> "a'; b", memory, Set.of());
                try {
                    for (TokenList tokens : ClientText.split(sql, rules, memory)) {
                        String text =
                                TypedSql.of(tokens, List.of(), surroundings).text();
                        assertTrue(
                                SqlToken.stream(text)
                                        .noneMatch(token -> token.is(";") || token.kind() == SqlToken.Kind.COMMENT),
                                "seed " + SEED + ": " + sql + " became " + text);
                        translated++;
                    }
                } catch (SQLException refused) {
                    // Most damaged statements are.
                } catch (RuntimeException e) {
                    throw new AssertionError("seed " + SEED + ": " + sql, e);
                }
            }
        }
        assertTrue(translated > ROUNDS);
    }

    @Test
    void randomStatementsGetAnAnswer() throws Exception {
        try (TestPort port = new TestPort();
                RawClient client = port.raw()) {
            client.query("CREATE TABLE t (id INT PRIMARY KEY, doc JSON)");
            for (int i = 0; i < ROUNDS; i++) {
                String sql = statement();
                byte[][] values = Stream.generate(() -> "1".getBytes(UTF_8))
                        .limit(random.nextInt(3))
                        .toArray(byte[][]::new);
                String responses = client.parse("", sql)
                        .bind("", "", 0, values)
                        .execute("", 0)
                        .sync();
                assertTrue(
                        responses.contains("Z:") && !responses.contains("XX000"),
                        "seed " + SEED + ": " + sql + " got " + responses);
                client.query("ROLLBACK");
            }
        }
    }

    @Test
    void damagedMessagesGetAnAnswer() throws Exception {
        Map<Character, MessageBody> messages = new TreeMap<>(Map.of(
                'Q', new MessageBody().string("SELECT 1"),
                'P', new MessageBody().string("").string("SELECT $1").int16(1).int32(23),
                'B',
                        new MessageBody()
                                .string("")
                                .string("")
                                .int16(1)
                                .int16(1)
                                .int16(1)
                                .value(new byte[4])
                                .int16(0),
                'D', new MessageBody().int8('S').string(""),
                'E', new MessageBody().string("").int32(1),
                'C', new MessageBody().int8('P').string("")));
        try (TestPort port = new TestPort();
                RawClient client = port.raw()) {
            for (int i = 0; i < ROUNDS; i++) {
                char damaged = any(List.copyOf(messages.keySet()));
                for (char type : (damaged == 'Q' ? "Q" : "PBDEC").toCharArray()) {
                    client.send(
                            type,
                            type == damaged
                                    ? damage(messages.get(type).toBytes())
                                    : messages.get(type).toBytes());
                }
                String responses = damaged == 'Q' ? client.responses() : client.sync();
                assertTrue(
                        responses.contains("Z:") && !responses.contains("XX000"),
                        "seed " + SEED + ", round " + i + ": " + responses);
            }
        }
    }

    @Test
    void damagedFirstMessagesAndFramesAreRefused() {
        byte[] login = new MessageBody()
                .int32(38)
                .int32(3 << 16)
                .string("user")
                .string("a")
                .string("options")
                .string("-c x=y\\ z --b")
                .int8(0)
                .toBytes();
        int refused = 0;
        for (int i = 0; i < 10 * ROUNDS; i++) {
            MessageInput in =
                    new MessageInput(new ByteArrayInputStream(damage(login)), new MemoryAccount(new AtomicLong()));
            try {
                ClientMessage message = in.readStartup();
                message.int32();
                assertFalse(StartupRequest.read(message).user().isEmpty());
            } catch (PgException | IOException e) {
                refused++;
            }
        }
        assertTrue(refused > 0 && refused < 10 * ROUNDS, refused + " were refused");
    }

    @Test
    void damagedValuesAreReadOrRefused() throws Exception {
        List<String> texts = List.of(
                "1",
                "-1.50e3",
                "2024-02-29 10:11:12.5+05:30 BC",
                "1 year 2 mons",
                "P1DT2H",
                "-2 days 01:02:03",
                "\\x00ff",
                "a\\001",
                "t");
        int read = 0;
        for (int i = 0; i < 20 * ROUNDS; i++) {
            WireType type = any(WireType.all());
            String text = type.isArray() ? "{\"" + any(texts) + "\",NULL}" : any(texts);
            try {
                byte[] given = text.getBytes(UTF_8);
                Object value = TextFormat.parse(
                        type, new String(random.nextBoolean() ? given : damage(given), UTF_8), ZoneOffset.UTC);
                assertNotNull(BinaryFormat.decode(type, damage(BinaryFormat.encode(type, value)), ZoneOffset.UTC));
                read++;
            } catch (SQLException e) {
                assertTrue(
                        e.getSQLState().matches("22...|08P01|0A000|42804|54000"),
                        "seed " + SEED + ": " + e.getSQLState());
            }
        }
        assertTrue(read > 0);
    }

    private byte[] damage(byte[] bytes) {
        byte[] damaged = Arrays.copyOf(bytes, random.nextInt(4) == 0 ? random.nextInt(bytes.length + 4) : bytes.length);
        for (int changes = damaged.length == 0 ? 0 : random.nextInt(3); changes > 0; changes--) {
            damaged[random.nextInt(damaged.length)] =
                    (byte) (random.nextBoolean() ? random.nextInt() : random.nextInt(3) - 1);
        }
        return damaged;
    }
}
