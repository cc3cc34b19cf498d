package org.flotilladb.sqltests.jdbc;

import static org.flotilladb.sqltests.jdbc.RemoteDatabase.rows;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import org.flotilladb.sqltests.jdbc.GeneratedQueries.Query;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Generated queries return the same rows, types and errors with the push-down, without it, and on H2. */
@Timeout(600)
class PushdownComparisonTest {
    private static final long SEED = Long.getLong("flotilla.seed", 20261225L);
    private static final int QUERIES = Integer.getInteger("flotilla.queries", 50);
    private static final int ROWS = 300;

    @ParameterizedTest
    @ValueSource(strings = {"SET COLLATION OFF", "SET COLLATION ENGLISH STRENGTH PRIMARY"})
    @Tag("heavy")
    void generatedQueriesHaveTheSameResults(String setting, @TempDir Path folder) throws Exception {
        long seed = SEED + setting.length();
        System.out.println("PushdownComparisonTest: -Dflotilla.seed=" + SEED);
        GeneratedQueries queries = new GeneratedQueries(seed, ROWS);
        String memoryUrl = "jdbc:flotilla:mem:pushdown" + seed;
        try (RemoteDatabase remote = new RemoteDatabase(folder);
                Connection remoteOff = remote.connect(";PUSHDOWN=FALSE");
                Connection memory = DriverManager.getConnection(memoryUrl);
                Connection memoryOff = DriverManager.getConnection(memoryUrl + ";PUSHDOWN=FALSE")) {
            for (String sql :
                    List.of(setting, GeneratedQueries.TABLE, "CREATE INDEX ON t (g DESC, f)", queries.insert())) {
                remote.assertSame(sql);
                rows(memory, sql);
            }
            rows(remote.flotilla, "CALL FLOTILLA_SPLIT('T', 2, 100, 101, 250, 1000)");

            int atStores = 0;
            for (int i = 0; i < QUERIES; i++) {
                Query query = queries.next();
                assertSame(query, remote, remoteOff, memory, memoryOff);
                Query explain = new Query("EXPLAIN ANALYZE " + query.sql(), query.parameters());
                atStores += result(remote.flotilla, explain).toString().contains("aggregated at the Stores") ? 1 : 0;
            }
            assertTrue(atStores > QUERIES / 10, "only " + atStores + " queries were aggregated at the Stores");

            for (String columns : GeneratedQueries.INDEXES.subList(1, GeneratedQueries.INDEXES.size())) {
                remote.assertSame("CREATE INDEX ON t (" + columns + ")");
                rows(memory, "CREATE INDEX ON t (" + columns + ")");
            }
            for (int i = 0; i < QUERIES / 2; i++) {
                assertSame(queries.nextOnIndex(), remote, remoteOff, memory, memoryOff);
            }

            // The Stores do not know the writes of a transaction. No row has a text that equals the new one.
            for (Connection each : List.of(remote.flotilla, remote.h2, memory)) {
                each.setAutoCommit(false);
                rows(each, "UPDATE t SET g = k, k = g, s = 'bb', n = n + 1, i = id WHERE MOD(id, 7) = 0");
                rows(each, "DELETE FROM t WHERE MOD(id, 11) = 0 OR k = 2");
            }
            for (int i = 0; i < QUERIES / 6; i++) {
                Query query = queries.nextOnIndex();
                List<String> ofH2 = result(remote.h2, query);
                assertSameRows(ofH2, result(remote.flotilla, query), query);
                assertSameRows(ofH2, result(memory, query), query);
            }
        }
    }

    /** The index of H2 keeps the old text. */
    @Test
    void indexReturnsTheNewOneOfTwoEqualTexts() throws SQLException {
        try (Connection connection = DriverManager.getConnection("jdbc:flotilla:mem:equalTexts")) {
            rows(connection, "SET COLLATION ENGLISH STRENGTH PRIMARY");
            rows(connection, "CREATE TABLE t (id INT PRIMARY KEY, s VARCHAR)");
            rows(connection, "CREATE INDEX ON t (s)");
            rows(connection, "INSERT INTO t VALUES (1, 'B')");
            rows(connection, "UPDATE t SET s = 'b'");

            assertEquals(List.of("b"), rows(connection, "SELECT s FROM t WHERE s > 'a'"));
        }
    }

    private static void assertSame(
            Query query, RemoteDatabase remote, Connection remoteOff, Connection memory, Connection memoryOff) {
        String message = query + " with -Dflotilla.seed=" + SEED;
        List<String> expected = result(remoteOff, query);
        assertEquals(expected, result(remote.flotilla, query), message);
        assertEquals(result(memoryOff, query), result(memory, query), message);
        assertSameRows(result(remote.h2, query), expected, query);
    }

    /** H2's own tables may have other plans, and with them another order and other errors. */
    private static void assertSameRows(List<String> ofH2, List<String> rows, Query query) {
        String sql = query.sql();
        if (isError(rows) || isError(ofH2)) {
            return;
        }
        // The plan also decides which of equal texts, or of equal rows before a limit, stands for the others.
        boolean choosesText =
                sql.matches("SELECT (DISTINCT .*\\b[scx]\\b.* FROM|.*(MIN|MAX)\\([scx]\\)|.* GROUP BY [scx]$).*");
        boolean choosesRow = sql.endsWith("LIMIT 1") && !sql.matches(".* id( DESC)? LIMIT 1");
        String message = query + " with -Dflotilla.seed=" + SEED;
        assertEquals(ofH2.size(), rows.size(), message);
        if (!choosesText && !choosesRow) {
            assertEquals(ofH2.stream().sorted().toList(), rows.stream().sorted().toList(), message);
        }
    }

    private static boolean isError(List<String> result) {
        return result.get(0).startsWith("error");
    }

    /** The metadata and the rows, or the error. */
    private static List<String> result(Connection connection, Query query) {
        try (PreparedStatement statement = connection.prepareStatement(query.sql())) {
            for (int i = 0; i < query.parameters().size(); i++) {
                statement.setObject(i + 1, query.parameters().get(i));
            }
            ResultSet rows = statement.executeQuery();
            ResultSetMetaData columns = rows.getMetaData();
            List<String> lines = new ArrayList<>();
            for (int i = 1; i <= columns.getColumnCount(); i++) {
                lines.add("column " + i + " " + columns.getColumnLabel(i) + " " + columns.getColumnTypeName(i) + " "
                        + columns.getPrecision(i) + " " + columns.getScale(i) + " " + columns.isNullable(i));
            }
            while (rows.next()) {
                StringJoiner row = new StringJoiner("|");
                for (int i = 1; i <= columns.getColumnCount(); i++) {
                    row.add(rows.getString(i));
                }
                lines.add(row.toString());
            }
            return lines;
        } catch (SQLException e) {
            return List.of("error " + e.getSQLState());
        }
    }
}
