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
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Generated queries return the same rows, types and errors with the push-down, without it, and on H2. */
@Timeout(600)
class PushdownComparisonTest {
    private static final long SEED = Long.getLong("flotilla.seed", 20261225L);
    private static final int QUERIES = Integer.getInteger("flotilla.queries", 120);
    private static final int ROWS = 300;

    @ParameterizedTest
    @ValueSource(strings = {"SET COLLATION OFF", "SET COLLATION ENGLISH STRENGTH PRIMARY"})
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
                String message = query + " with -Dflotilla.seed=" + SEED;
                List<String> expected = result(remoteOff, query);
                assertEquals(expected, result(remote.flotilla, query), message);
                assertEquals(result(memoryOff, query), result(memory, query), message);
                // H2's own tables may have other plans, and with them another order and other errors.
                List<String> ofH2 = result(remote.h2, query);
                if (!isError(expected) && !isError(ofH2)) {
                    assertEquals(
                            ofH2.stream().sorted().toList(),
                            expected.stream().sorted().toList(),
                            message);
                }
                Query explain = new Query("EXPLAIN ANALYZE " + query.sql(), query.parameters());
                atStores += result(remote.flotilla, explain).toString().contains("aggregated at the Stores") ? 1 : 0;
            }
            assertTrue(atStores > QUERIES / 10, "only " + atStores + " queries were aggregated at the Stores");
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
