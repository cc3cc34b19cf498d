package org.flotilladb.sqltests.jdbc;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Types;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The tables and the short queries of a shop. As a program, it times them at the URLs of its arguments; the first one is the measure. */
public final class ShopQueries {
    private static final Pattern PARAMETER = Pattern.compile("\\{(.*?)}");

    private ShopQueries() {}

    private static List<String> lines(String name) throws IOException {
        try (InputStream file = ShopQueries.class.getResourceAsStream("/plans/" + name)) {
            return new String(file.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(each -> !each.startsWith("--"))
                    .toList();
        }
    }

    static List<String> queries() throws IOException {
        return lines("queries.sql");
    }

    static void fill(Connection db, int rows) throws IOException, SQLException {
        try (Statement statement = db.createStatement()) {
            for (String sql : lines("shop.sql")) {
                statement.execute(sql.replace("@n", Integer.toString(rows)));
            }
        }
    }

    static PreparedStatement prepare(Connection db, String query) throws SQLException {
        db.setAutoCommit(false);
        return db.prepareStatement(PARAMETER.matcher(query).replaceAll("?"));
    }

    /** Returns the sorted rows or the count, and takes a change back. The step is added to each number. */
    static List<String> run(PreparedStatement statement, String query, int step) throws SQLException {
        int index = 0;
        for (Matcher each = PARAMETER.matcher(query); each.find(); ) {
            String value = each.group(1);
            if (value.equals("NULL")) {
                statement.setNull(++index, Types.BIGINT);
            } else if (value.startsWith("'")) {
                statement.setString(++index, value.replace("'", ""));
            } else {
                statement.setInt(++index, Integer.parseInt(value) + step);
            }
        }
        List<String> rows = new ArrayList<>();
        if (statement.execute()) {
            try (ResultSet result = statement.getResultSet()) {
                while (result.next()) {
                    rows.add(result.getString(1) + " "
                            + result.getString(result.getMetaData().getColumnCount()));
                }
            }
        } else {
            rows.add("changed " + statement.getUpdateCount());
        }
        statement.getConnection().rollback();
        return rows.stream().sorted().toList();
    }

    /** The median of the executions in half a second. */
    private static double milliseconds(Connection db, String query) throws SQLException {
        List<Long> times = new ArrayList<>();
        try (PreparedStatement statement = prepare(db, query)) {
            for (long end = System.nanoTime() + 500_000_000; times.size() < 3 || System.nanoTime() < end; ) {
                long began = System.nanoTime();
                run(statement, query, times.size() % 20);
                times.add(System.nanoTime() - began);
            }
        }
        return times.stream().sorted().toList().get(times.size() / 2) / 1e6;
    }

    public static void main(String[] urls) throws IOException, SQLException {
        List<Connection> databases = new ArrayList<>();
        for (String url : urls) {
            Connection db = DriverManager.getConnection(url);
            databases.add(db);

            if (!Boolean.getBoolean("flotilla.filled")) {
                fill(db, Integer.getInteger("flotilla.rows", 1_000_000));
            }
            for (String query : queries()) {
                milliseconds(db, query);
            }
        }
        for (String query : queries()) {
            for (Connection db : databases) {
                System.out.printf(Locale.ROOT, "%9.3f", milliseconds(db, query));
            }
            System.out.println("  " + query);
        }
    }
}
