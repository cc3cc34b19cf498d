package org.flotilladb.engine.internal.h2;

import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.StringJoiner;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.SqlFixture;
import org.junit.jupiter.api.Test;

/**
 * Neither an index nor a view changes a result, whatever types the parameters have. The reference is a table of H2 without indexes. Its texts
 * are numbers in several spellings, so each can be compared with a number.
 */
class IndexSearchTest {
    private static final long SEED = Long.getLong("flotilla.seed", 20270104L);
    private static final int RUNS = Integer.getInteger("flotilla.runs", 4) * 2;
    private static final int QUERIES_IN_RUN = 60;
    private static final List<String> COLUMNS = List.of("n", "t", "c", "d");
    private static final LocalDate FIRST_DAY = LocalDate.of(2024, 1, 1);
    private static final String TABLE = " TABLE s (id INT PRIMARY KEY, n INT, t VARCHAR(5), c NUMERIC(5, 1), d DATE)";
    private static final String ROWS =
            "INSERT INTO s SELECT X, NULLIF(MOD(X, 5), 4), CASE MOD(X, 11) WHEN 0 THEN NULL WHEN 1 THEN '10'"
                    + " ELSE REPEAT('0', MOD(X, 3)) || MOD(X / 3, 4) END, MOD(X, 7) / 2.0, DATE '2024-01-01' + MOD(X / 2, 4) FROM SYSTEM_RANGE(1, 300)";
    private static final List<String> SOURCES =
            List.of("s", "s", "s", "v", "(SELECT * FROM s) x", "(WITH w AS (SELECT * FROM v) SELECT * FROM w) x");

    private Random random;

    /** One for each parameter of the present query. */
    private final List<Supplier<Object>> parameters = new ArrayList<>();

    @Test
    void searchesFindTheRowsOfAScan() throws SQLException {
        for (long seed = SEED; seed < SEED + RUNS; seed++) {
            random = new Random(seed * 0x9E3779B97F4A7C15L);
            try (SqlFixture fixture = new SqlFixture();
                    Connection h2 = DriverManager.getConnection("jdbc:h2:mem:;QUERY_CACHE_SIZE=0")) {
                compare(seed, fixture.session(oneIn(3) ? fixture.onlyProcess() : fixture.process()), h2);
            }
        }
    }

    private void compare(long seed, SqlSession session, Connection h2) throws SQLException {
        List<String> columns = new ArrayList<>(COLUMNS);
        Collections.shuffle(columns, random);
        String index = index(columns);
        h2.createStatement().execute("CREATE" + TABLE + "; " + ROWS);
        run(session, "CREATE" + TABLE, ROWS, index, "CREATE VIEW v AS SELECT * FROM s");
        run(session, "SET LAZY_QUERY_EXECUTION " + oneIn(5));
        for (int i = 0; i < QUERIES_IN_RUN; i++) {
            parameters.clear();
            String source = SOURCES.get(random.nextInt(SOURCES.size()));
            String where = where(columns);
            String order = oneIn(2) ? "id" : columns.get(random.nextInt(3)) + oneOf("", " DESC") + ", id";
            String end = " ORDER BY " + order + (oneIn(3) ? " LIMIT 3" : "");
            String sql =
                    "SELECT id FROM " + source + where + end + (source.equals("s") && oneIn(5) ? " FOR UPDATE" : "");
            // The later executions find what the earlier ones have left in the plan.
            for (int execution = 0; execution < 3; execution++) {
                Object[] values = parameters.stream().map(Supplier::get).toArray();
                assertEquals(
                        ids(h2, "SELECT id FROM s" + where + end, values),
                        session.execute(sql, ours -> ids(ours, sql, values)),
                        "seed " + seed + ": " + index + "; " + sql + " with " + describe(values));
            }
        }
    }

    private String index(List<String> columns) {
        String first = columns.get(0) + oneOf("", " DESC");
        String later = columns.get(1) + oneOf("", " DESC") + ", " + columns.get(2);
        return oneIn(6)
                ? "CREATE UNIQUE INDEX ON s (" + first + ", id) INCLUDE (" + later + ")"
                : "CREATE INDEX ON s (" + first + ", " + later + ")";
    }

    /** Mostly has conditions on the first columns of the index, in any order. */
    private String where(List<String> columns) {
        if (oneIn(10)) {
            StringJoiner rows =
                    new StringJoiner(", ", " WHERE (" + String.join(", ", columns.subList(0, 3)) + ") IN (", ")");
            for (int i = 0; i < 4; i++) {
                rows.add("(" + value(columns.get(0)) + ", " + value(columns.get(1)) + ", " + value(columns.get(2))
                        + ")");
            }
            return rows.toString();
        }
        List<String> named = new ArrayList<>(columns.subList(0, 1 + random.nextInt(3)));
        if (oneIn(4)) {
            named.add(oneIn(2) ? "id" : columns.get(random.nextInt(2)));
        }
        Collections.shuffle(named, random);
        StringJoiner where = new StringJoiner(" AND ", " WHERE ", "");
        named.forEach(column -> where.add(column + condition(column)));
        return where.toString();
    }

    private String condition(String column) {
        return switch (random.nextInt(12)) {
            case 0 -> oneOf(" >= ", " < ") + value(column);
            case 1 -> " BETWEEN " + value(column) + " AND " + value(column);
            case 2 -> " IS NULL";
            case 3, 4 -> " IN (" + value(column) + ", " + value(column) + ", " + value(column) + ")";
            case 5 -> {
                parameters.add(() -> {
                    int type = random.nextInt(3);
                    return Stream.generate(() -> valueOf(column, type)).limit(4).toArray();
                });
                yield " = ANY(?)";
            }
            case 6 ->
                " IN (SELECT " + (column.equals("d") ? "d" : oneOf("n", "c", column))
                        + " FROM s WHERE id IN (1, 2, 3, 10))";
            default -> " = " + value(column);
        };
    }

    /** The parameters of one query and column have one type in most executions. */
    private String value(String column) {
        int type = random.nextInt(3);
        parameters.add(() -> valueOf(column, oneIn(4) ? 0 : type));
        return "?";
    }

    /** @param type 0 for that of the column */
    private Object valueOf(String column, int type) {
        int number = random.nextInt(4);
        if (column.equals("d")) {
            LocalDate day = FIRST_DAY.plusDays(number);
            return type == 0 ? day : type == 1 ? day.atTime(oneIn(3) ? 12 : 0, 0) : day.toString();
        }
        BigDecimal decimal = BigDecimal.valueOf(10L * number + (oneIn(3) ? 5 : 0), 1);
        String text = oneOf("", "0") + number;
        return switch (column) {
            case "t" -> type == 0 ? text : type == 1 ? (Object) number : decimal;
            case "c" -> type == 0 ? decimal : type == 1 ? (Object) number : (Object) decimal.doubleValue();
            default -> type == 0 ? (Object) number : type == 1 ? decimal : text;
        };
    }

    private static String ids(Connection connection, String sql, Object[] values) throws SQLException {
        try (PreparedStatement query = connection.prepareStatement(sql)) {
            for (int i = 0; i < values.length; i++) {
                query.setObject(i + 1, values[i]);
            }
            StringJoiner ids = new StringJoiner(" ");
            for (ResultSet rows = query.executeQuery(); rows.next(); ) {
                ids.add(rows.getString(1));
            }
            return ids.toString();
        } catch (SQLException e) {
            return e.getMessage();
        }
    }

    private static String describe(Object value) {
        return value instanceof Object[] array
                ? Stream.of(array).map(IndexSearchTest::describe).toList().toString()
                : value.getClass().getSimpleName() + " " + value;
    }

    private boolean oneIn(int count) {
        return random.nextInt(count) == 0;
    }

    private String oneOf(String... choices) {
        return choices[random.nextInt(choices.length)];
    }
}
