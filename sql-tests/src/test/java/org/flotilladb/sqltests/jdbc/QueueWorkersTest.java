package org.flotilladb.sqltests.jdbc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.flotilladb.sqltests.InBothPlaces;
import org.flotilladb.sqltests.SqlPlace;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Several workers take the rows of a queue table. */
@InBothPlaces
@Tag("heavy")
class QueueWorkersTest {

    private Connection first;
    private Connection second;

    private final String url;

    QueueWorkersTest(SqlPlace place) {
        url = place.url("queue");
    }

    @BeforeEach
    void open() throws SQLException {
        first = DriverManager.getConnection(url);
        second = DriverManager.getConnection(url);
    }

    @AfterEach
    void close() throws SQLException {
        first.close();
        second.close();
    }

    private void createQueue(String keyType) throws SQLException {
        run(first, "CREATE TABLE jobs(id " + keyType + " PRIMARY KEY, due INT NOT NULL, state VARCHAR)");
        run(first, "CREATE INDEX ON jobs(due, id); INSERT INTO jobs SELECT X, -X, 'new' FROM SYSTEM_RANGE(1, 9)");
        first.setAutoCommit(false);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {"BIGINT | id | 1 2", "BIGINT | id DESC | 9 8", "VARCHAR | id | 1 2", "INT | due, id | 9 8"})
    void queryInOrderOfIndexLocksOnlyItsResult(String keyType, String order, String taken) throws SQLException {
        createQueue(keyType);
        second.setAutoCommit(false);
        String next = "SELECT id FROM jobs WHERE state = 'new' ORDER BY " + order + " LIMIT 1 FOR UPDATE SKIP LOCKED";
        assertEquals(taken, run(first, next) + " " + run(second, next));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "state, due | due | 9 8",
                "state, due | due DESC | 1 2",
                "state | id | 1 2",
                "state, id | id | 1 2",
                "state | MOD(id, 3), due | 9 6",
                "due, state | state, due DESC | 1 2"
            })
    void queryLocksOnlyItsResultWithAnyIndex(String index, String order, String taken) throws SQLException {
        createQueue("BIGINT");
        run(first, "CREATE INDEX chosen ON jobs(" + index + ")");
        second.setAutoCommit(false);
        String next =
                "SELECT id FROM jobs USE INDEX (chosen) WHERE state = 'new' AND NOW() > DATE '2000-01-01' ORDER BY "
                        + order + " LIMIT 1 FOR UPDATE SKIP LOCKED";
        assertEquals(taken, run(first, next) + " " + run(second, next));
    }

    @Test
    @Tag("slow")
    void lockingQueryReturnsTheRowsOfThePlainOne() throws SQLException {
        Random random = new Random(Long.getLong("flotilla.seed", 1));
        run(
                first,
                "CREATE TABLE t(id INT PRIMARY KEY, a INT, b INT, c INT NOT NULL); CREATE INDEX ON t(a, b); CREATE INDEX ON t(b DESC, c)");
        run(
                first,
                "INSERT INTO t SELECT X - 20, NULLIF(MOD(X, 4), 3), NULLIF(MOD(X * 7, 5), 2), MOD(X, 3) FROM SYSTEM_RANGE(1, 60)");
        for (int i = 0; i < 400; i++) {
            String from = pick(
                    random,
                    "t",
                    "t",
                    "t JOIN t u ON u.id = t.c",
                    "t u JOIN t ON u.id = t.c",
                    "t LEFT JOIN t u ON u.id = t.a",
                    "t JOIN (VALUES 0, 1) u(b) ON u.b = t.c");
            String order = Stream.generate(
                            () -> pick(random, "t.a", "t.b", "t.c", "-t.c", from.equals("t") ? "t.b" : "u.b")
                                    + pick(random, "", "", " DESC", " NULLS LAST") + ", ")
                    .limit(random.nextInt(3))
                    .collect(Collectors.joining());
            String query = "SELECT t.id FROM " + from + " WHERE "
                    + pick(
                            random,
                            "TRUE",
                            "t.a = 1",
                            "t.b = 3",
                            "t.a IN (2, 0)",
                            "t.b > 0",
                            "t.a = 1 AND t.b = 3",
                            "t.a IS NULL")
                    + " ORDER BY " + order + pick(random, "t.id", "t.id DESC") + pick(random, "", " OFFSET 2 ROWS")
                    + " FETCH NEXT 3 ROWS ONLY";
            try (PreparedStatement plain = first.prepareStatement(query);
                    PreparedStatement locking = first.prepareStatement(query + " FOR UPDATE")) {
                assertEquals(ids(plain), ids(locking), query);
                assertEquals(ids(plain), ids(locking), query);
            }
        }
    }

    private static String pick(Random random, String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    private static List<Integer> ids(PreparedStatement query) throws SQLException {
        List<Integer> ids = new ArrayList<>();
        try (ResultSet rows = query.executeQuery()) {
            while (rows.next()) {
                ids.add(rows.getInt(1));
            }
        }
        return ids;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "UPDATE jobs SET state = 'taken' WHERE id = (%s)",
                "UPDATE jobs SET state = 'taken' WHERE id IN (%s)",
                "DELETE FROM jobs WHERE id = (%s)",
                "SELECT * FROM FINAL TABLE (UPDATE jobs SET state = 'taken' WHERE id = (%s))"
            })
    void subqueryInAutocommitModeSkipsLockedRows(String claim) throws SQLException {
        createQueue("BIGINT");
        run(first, "SELECT id FROM jobs WHERE id = 1 FOR UPDATE");
        run(
                second,
                claim.formatted("SELECT id FROM jobs WHERE state = 'new' ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED"));
        assertEquals("13456789", run(second, "SELECT LISTAGG(id, '') FROM jobs WHERE state = 'new'"));
    }

    private static String run(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            if (!statement.execute(sql)) {
                return "";
            }
            ResultSet rows = statement.getResultSet();
            return rows.next() ? rows.getString(1) : "none";
        }
    }
}
