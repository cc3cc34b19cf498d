package org.flotilladb.sqltests.comparison;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.h2.api.ErrorCode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A parameter gives the answer of its literal, whatever values the statement has had before. */
class ParameterValuesTest {
    private record Given(Object value, String literal) {}

    private static final List<Given> NUMBERS = List.of(
            new Given(2, "2"),
            new Given(300, "300"),
            new Given(3_000_000_000L, "3000000000"),
            new Given(new BigDecimal("1.5"), "1.5"),
            new Given(new BigDecimal("2.0"), "2.0"),
            new Given(new BigDecimal("0.0625"), "0.0625"),
            new Given(0.25, "CAST(0.25 AS DOUBLE)"),
            new Given(null, "NULL"));
    private static final List<Given> TIMES = List.of(
            new Given(LocalDate.of(2027, 1, 2), "DATE '2027-01-02'"),
            new Given(LocalDateTime.of(2027, 1, 2, 3, 4, 5, 6), "TIMESTAMP '2027-01-02 03:04:05.000000006'"));
    private static final List<Given> OTHERS = List.of(
            new Given(new byte[] {(byte) 0x9f, (byte) 0x86}, "X'9f86'"),
            new Given(new UUID(1, 2), "UUID '00000000-0000-0001-0000-000000000002'"),
            new Given(true, "TRUE"),
            new Given("text", "'text'"),
            new Given(new Integer[] {1, 2}, "ARRAY[1, 2]"));

    private static final List<String> OF_NUMBERS = List.of(
            "# * ?",
            "? - #",
            "# / ?",
            "? / #",
            "-? + #",
            "MOD(cents, ?) + #",
            "COALESCE(NULLIF(#, #), ?)",
            "LEAST(#, ?)",
            "CASE WHEN id = 0 THEN # ELSE ? END",
            "CASE id WHEN 0 THEN # WHEN 1 THEN ? END",
            "ARRAY[#, ?][2]",
            "# + ABS(?)",
            "# * SIGN(?)",
            "LAG(#, 1, ?) OVER (ORDER BY id)",
            "SUM(# * ?)",
            "# + (SELECT ?)",
            "# + NULLIF(?, 0)");
    private static final List<String> OF_TIMES =
            List.of("COALESCE(NULLIF(born, born), ?)", "GREATEST(born, ?)", "CASE WHEN id = 0 THEN born ELSE ? END");
    private static final List<String> AROUND = List.of(
            "SELECT %s FROM t",
            "SELECT * FROM (SELECT %s x FROM t) WHERE TRUE",
            "WITH w(x) AS (SELECT %s FROM t WHERE 'a' LIKE 'a') TABLE w",
            "SELECT x FROM FINAL TABLE (INSERT INTO kept SELECT %s FROM t)");
    private static final List<String> OF_ALL = List.of(
            "SELECT * FROM (VALUES (?)) v(x)",
            "SELECT x FROM VALUES (?) v(x)",
            "SELECT x FROM (SELECT cents x FROM t WHERE id = 0 UNION ALL SELECT ?) ORDER BY x",
            "SELECT ? UNION SELECT NULL FROM t WHERE id = 0",
            "SELECT MAX(x) FROM (VALUES (NULL), (?)) v(x)");

    private static Connection open(String url) throws SQLException {
        Connection db = DriverManager.getConnection(url);
        db.createStatement()
                .execute("CREATE TABLE t (id INT PRIMARY KEY, tiny TINYINT, cents INT, price NUMERIC(9, 2), born DATE);"
                        + " INSERT INTO t VALUES (1, 5, 101, 7.25, '2000-01-01'); CREATE TABLE kept (x VARCHAR)");
        return db;
    }

    /** The digits of a quotient depend on the declared precision. */
    private static String answer(PreparedStatement statement) {
        try (ResultSet row = statement.executeQuery()) {
            row.next();
            Object value = row.getObject(1);
            String text =
                    String.valueOf(value instanceof byte[] bytes ? List.of(bytes[0], bytes[1]) : row.getString(1));
            return text.matches("-?[\\d.]+(E.+)?") ? "%.4g".formatted(Double.valueOf(text)) : text;
        } catch (SQLException e) {
            return e.getSQLState();
        }
    }

    private static List<String> differences(Connection db, String sql, List<Given> values, Random random)
            throws SQLException {
        List<String> found = new ArrayList<>();
        List<Given> shuffled = new ArrayList<>(values);
        Collections.shuffle(shuffled, random);
        try (PreparedStatement prepared = db.prepareStatement(sql)) {
            for (Given given : shuffled) {
                prepared.setObject(1, given.value);
                String right;
                try (PreparedStatement literal = db.prepareStatement(sql.replace("?", given.literal))) {
                    right = answer(literal);
                } catch (SQLException e) {
                    right = e.getSQLState();
                }
                if (!right.equals(answer(prepared))) {
                    found.add(sql + " with " + given.literal + ": " + answer(prepared) + ", not " + right);
                }
            }
        } catch (SQLException refused) {
            assertEquals(ErrorCode.UNKNOWN_DATA_TYPE_1, refused.getErrorCode(), sql);
        }
        return found;
    }

    private static List<String> differences(String url) throws SQLException {
        Random random = new Random(Long.getLong("flotilla.seed", 1));
        List<String> found = new ArrayList<>();
        try (Connection db = open(url)) {
            for (String expression : OF_NUMBERS) {
                for (String column : List.of("tiny", "cents", "price")) {
                    String sql = AROUND.get(random.nextInt(AROUND.size())).formatted(expression.replace("#", column));
                    found.addAll(differences(db, sql, NUMBERS, random));
                }
            }
            for (String expression : OF_TIMES) {
                found.addAll(differences(
                        db, AROUND.get(random.nextInt(AROUND.size())).formatted(expression), TIMES, random));
            }
            for (String sql : OF_ALL) {
                for (List<Given> values : List.of(NUMBERS, TIMES, OTHERS)) {
                    found.addAll(differences(db, sql, values, random));
                }
            }
        }
        return found;
    }

    @Test
    void parameterAnswersLikeItsLiteral() throws SQLException {
        assertEquals("", String.join("\n", differences("jdbc:flotilla:mem:")));
    }

    @Test
    void h2NeedsTheTypesOfParameters() throws SQLException {
        try (Connection h2 = open("jdbc:h2:mem:")) {
            assertNotEquals(List.of(), differences(h2, "SELECT cents * ? FROM t", NUMBERS, new Random(1)));
            assertNotEquals(List.of(), differences(h2, OF_ALL.getFirst(), OTHERS, new Random(1)));
        }
    }

    @Test
    void eachItemOfABatchKeepsItsValue() throws SQLException {
        try (Connection db = open("jdbc:flotilla:mem:");
                PreparedStatement raise = db.prepareStatement("UPDATE t SET cents = cents * ?2 WHERE id = ?1")) {
            for (Object factor : List.of(2, new BigDecimal("1.5"), 0.5, 2)) {
                raise.setInt(1, 1);
                raise.setObject(2, factor);
                raise.addBatch();
            }
            raise.executeBatch();
            assertEquals("304.0", answer(db.prepareStatement("SELECT cents FROM t")));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"%s::jsonb", "CAST(%s AS JSONB)", "CAST(%s::jsonb AS jsonb /* twice */)"})
    void castToJsonbParsesItsText(String cast) throws SQLException {
        String document = "'{\"size\": \"::jsonb é\"}'";
        try (Connection db = DriverManager.getConnection("jdbc:flotilla:mem:;MODE=PostgreSQL");
                Statement statement = db.createStatement()) {
            statement.execute("CREATE TABLE t (body JSONB DEFAULT " + cast.formatted(document) + ")");
            statement.execute("INSERT INTO t VALUES (DEFAULT), (" + cast.formatted(document) + ")");
            PreparedStatement insert = db.prepareStatement("INSERT INTO t VALUES (" + cast.formatted("?") + ")");
            insert.setString(1, document.replace("'", ""));
            insert.execute();
            String parsed = "SELECT COUNT(*) jsonb FROM t WHERE (body).\"size\" = JSON '\"::jsonb é\"'";
            assertEquals("3.000", answer(db.prepareStatement(parsed)));
            insert.setString(1, "no document");
            assertEquals(
                    "22018", assertThrows(SQLException.class, insert::execute).getSQLState());
        }
    }
}
