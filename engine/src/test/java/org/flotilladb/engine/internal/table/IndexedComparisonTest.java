package org.flotilladb.engine.internal.table;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.SqlFixture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An index finds the same rows as H2's comparison, for all combinations of types. */
class IndexedComparisonTest {
    private static final List<String> OPERATORS = List.of("=", "<", ">=");

    /** Runs one statement and returns its rows as text, or its error. */
    private interface Runner {
        String run(String sql) throws SQLException;
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTC", "America/New_York", "+05:30"})
    @Tag("slow")
    void indexFindsEqualValuesOfOtherTypes(String timeZone) throws SQLException {
        List<String> differences = new ArrayList<>();
        int compared = 0;
        try (SqlFixture fixture = new SqlFixture();
                Connection plain = DriverManager.getConnection("jdbc:h2:mem:")) {
            SqlSession session = fixture.session();
            Runner h2 = sql -> runOn(plain, sql);
            Runner own = sql -> session.execute(sql, connection -> runOn(connection, sql));
            h2.run("SET TIME ZONE '" + timeZone + "'");
            own.run("SET TIME ZONE '" + timeZone + "'");
            List<Map.Entry<String, List<String>>> types = List.copyOf(types().entrySet());
            for (int i = 0; i < types.size(); i++) {
                for (Runner runner : List.of(h2, own)) {
                    runner.run("CREATE TABLE t" + i + " (id INT PRIMARY KEY, c "
                            + types.get(i).getKey() + ")");
                    List<String> values = types.get(i).getValue();
                    for (int row = 0; row < values.size(); row++) {
                        runner.run("INSERT INTO t" + i + " VALUES (" + row + ", " + values.get(row) + ")");
                    }
                    if (runner == own && !types.get(i).getKey().equals("CLOB")) {
                        runner.run("CREATE INDEX i" + i + " ON t" + i + " (c)");
                    }
                }
            }
            for (int i = 0; i < types.size(); i++) {
                String hint = types.get(i).getKey().equals("CLOB") ? "" : " USE INDEX (i" + i + ")";
                for (int j = 0; j < types.size(); j++) {
                    for (String operator : OPERATORS) {
                        for (int row = 0; row < types.get(j).getValue().size(); row++) {
                            String from = " t%s WHERE t.c " + operator + " (SELECT u.c FROM t" + j + " u WHERE u.id = "
                                    + row + ") ORDER BY t.id";
                            String expected = outcome(h2, "SELECT t.id FROM t" + i + from.formatted(""));
                            String found = outcome(own, "SELECT t.id FROM t" + i + from.formatted(hint));
                            compared++;
                            if (!expected.equals(found)) {
                                differences.add(types.get(i).getKey() + " " + operator + " "
                                        + types.get(j).getKey() + " "
                                        + types.get(j).getValue().get(row) + ": " + expected + "but by the index "
                                        + found);
                            }
                        }
                    }
                }
            }
        }
        System.out.println(compared + " comparisons");
        assertEquals("", String.join("\n", differences));
    }

    /** Values of each type, as literals. */
    private static Map<String, List<String>> types() {
        Map<String, List<String>> types = new LinkedHashMap<>();
        types.put(
                "VARCHAR(40)", strings("a", "a ", "a  ", "A", "a!", "a b", "", " ", "1", "1.0", "true", "2001-02-03"));
        types.put("CHAR(12)", strings("a", "A", "a b", "", "1", "1.0", "2001-02-03", "a!"));
        types.put("VARCHAR_IGNORECASE(40)", strings("a", "a ", "A", "A b", "", "1", "true", "a!"));
        types.put("CLOB", strings("a", "a ", "", "1"));
        types.put("BOOLEAN", List.of("TRUE", "FALSE"));
        types.put("TINYINT", List.of("-1", "0", "1", "127"));
        types.put("INT", List.of("-1", "0", "1", "2", "2001"));
        types.put("BIGINT", List.of("-1", "0", "1", "9007199254740993"));
        types.put("NUMERIC(20, 3)", List.of("-1", "0.5", "1", "1.001", "9007199254740993"));
        types.put("DECFLOAT(20)", List.of("0.5", "1", "1E3", "'NaN'", "'Infinity'"));
        types.put("REAL", List.of("0.1", "1", "16777216", "'NaN'"));
        types.put("DOUBLE PRECISION", List.of("0.1", "0.5", "1", "9007199254740992", "'NaN'", "'-Infinity'"));
        types.put("DATE", List.of("DATE '2001-02-03'", "DATE '2001-02-04'", "DATE '1969-12-31'"));
        types.put("TIME(3)", List.of("TIME '00:00:00'", "TIME '10:00:00.5'", "TIME '23:59:59'"));
        types.put(
                "TIME(3) WITH TIME ZONE",
                List.of(
                        "TIME '10:00:00+00'",
                        "TIME '10:00:00+02'",
                        "TIME '00:00:00+05'",
                        "TIME '02:30:00+14'",
                        "TIME '23:59:59-07'"));
        types.put("TIMESTAMP(3)", List.of("TIMESTAMP '2001-02-03 00:00:00'", "TIMESTAMP '2001-02-03 10:00:00.5'"));
        types.put(
                "TIMESTAMP(3) WITH TIME ZONE",
                List.of(
                        "TIMESTAMP '2001-02-03 00:00:00+00'",
                        "TIMESTAMP '2001-02-03 02:00:00+02'",
                        "TIMESTAMP '2001-02-03 10:00:00-07'"));
        types.put("VARBINARY(20)", List.of("X''", "X'00'", "X'61'", "X'6120'", "X'31'"));
        types.put("BINARY(2)", List.of("X'0000'", "X'6100'", "X'6120'"));
        types.put(
                "UUID",
                List.of("UUID '00000000-0000-0000-0000-000000000001'", "UUID 'f0000000-0000-0000-0000-000000000000'"));
        types.put("JSON", List.of("JSON '1'", "JSON '\"a\"'", "JSON 'true'", "JSON '{\"a\":1}'", "JSON 'null'"));
        types.put("ENUM('b', 'a', '1')", List.of("'a'", "'b'", "'1'"));
        types.put("INTERVAL DAY TO SECOND", List.of("INTERVAL '1' DAY", "INTERVAL '0 00:00:01' DAY TO SECOND"));
        types.put("INTERVAL YEAR TO MONTH", List.of("INTERVAL '1' YEAR", "INTERVAL '0-1' YEAR TO MONTH"));
        types.put("INT ARRAY", List.of("ARRAY[1, 2]", "ARRAY[1]", "ARRAY[]"));
        return types;
    }

    private static List<String> strings(String... values) {
        List<String> literals = new ArrayList<>();
        for (String value : values) {
            literals.add("'" + value + "'");
        }
        return literals;
    }

    private static String runOn(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            if (!statement.execute(sql)) {
                return "";
            }
            StringBuilder text = new StringBuilder();
            try (ResultSet rows = statement.getResultSet()) {
                while (rows.next()) {
                    text.append(rows.getString(1)).append(' ');
                }
            }
            return text.toString();
        }
    }

    private static String outcome(Runner runner, String sql) {
        try {
            return runner.run(sql);
        } catch (SQLException e) {
            return "error " + e.getErrorCode();
        }
    }
}
