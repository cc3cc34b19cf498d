package org.flotilladb.sqltests.translation;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Random;

/** Times an upsert beside MERGE, and lookups by an expression beside one by a column. The argument is the URL of an empty database. */
public final class FormsFigures {
    private static final int ROWS = Integer.getInteger("flotilla.rows", 1_000_000);
    private static final int ROUNDS = 7;
    private static final List<String> STATEMENTS = List.of(
            "MERGE INTO hits KEY (id) VALUES (CAST(? AS INT), 1)",
            "INSERT INTO hits VALUES (CAST(? AS INT), 1) ON CONFLICT (id) DO UPDATE SET n = excluded.n",
            "SELECT id FROM people WHERE code = ?",
            "SELECT id FROM people WHERE LOWER(mail) = ?",
            "SELECT id FROM people WHERE doc->>'code' = ?");

    private FormsFigures() {}

    public static void main(String[] arguments) throws SQLException {
        try (Connection db = DriverManager.getConnection(arguments[0])) {
            Answers.of(db, "CREATE TABLE hits (id INT PRIMARY KEY, n INT)");
            Answers.of(db, "INSERT INTO hits SELECT 2 * x, 0 FROM SYSTEM_RANGE(0, " + ROWS / 2 + ")");
            Answers.of(db, "CREATE TABLE people (id INT PRIMARY KEY, code VARCHAR(9), mail VARCHAR(9), doc JSON)");
            for (String key : List.of("code", "LOWER(mail)", "(doc->>'code')")) {
                Answers.of(db, "CREATE INDEX ON people (" + key + ")");
            }
            Answers.of(
                    db, "INSERT INTO people SELECT x, x, x, JSON_OBJECT('code': x) FROM SYSTEM_RANGE(0, " + ROWS + ")");
            double[][] times = new double[STATEMENTS.size()][ROUNDS];
            Random random = new Random(1);
            for (int round = 0; round < ROUNDS; round++) {
                for (int i = 0; i < times.length; i++) {
                    times[i][round] = microseconds(db, STATEMENTS.get(i), random);
                }
            }
            for (int i = 0; i < times.length; i++) {
                Arrays.sort(times[i]);
                System.out.printf(Locale.ROOT, "%8.1f us  %s%n", times[i][ROUNDS / 2], STATEMENTS.get(i));
            }
        }
    }

    private static double microseconds(Connection db, String sql, Random random) throws SQLException {
        try (PreparedStatement statement = db.prepareStatement(sql)) {
            long beganNs = System.nanoTime();
            int count = 0;
            for (; System.nanoTime() - beganNs < 1_000_000_000; count++) {
                statement.setString(1, Integer.toString(random.nextInt(ROWS)));
                if (statement.execute()
                        && Answers.read(statement.getResultSet()).size() != 1) {
                    throw new AssertionError(sql);
                }
            }
            return (System.nanoTime() - beganNs) / 1e3 / count;
        }
    }
}
