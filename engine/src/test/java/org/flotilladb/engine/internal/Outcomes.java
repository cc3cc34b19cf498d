package org.flotilladb.engine.internal;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;

/** The results and errors of statements as texts, for comparisons with H2. */
public final class Outcomes {
    private Outcomes() {}

    public interface Execution {
        String run() throws SQLException;
    }

    /** A row may violate several constraints, which have no order. */
    public static String of(Execution execution) {
        try {
            return execution.run();
        } catch (SQLException e) {
            return "error " + (e.getSQLState().startsWith("23") ? "23" : e.getSQLState());
        }
    }

    public static boolean isError(String outcome) {
        return outcome.startsWith("error");
    }

    /** Returns the sorted rows, or the update count. */
    public static String rows(Connection connection, String text) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            if (!statement.execute(text)) {
                return statement.getUpdateCount() + " rows";
            }
            List<String> rows = new ArrayList<>();
            for (ResultSet result = statement.getResultSet(); result.next(); ) {
                StringJoiner row = new StringJoiner("|");
                for (int i = 1; i <= result.getMetaData().getColumnCount(); i++) {
                    row.add(result.getString(i));
                }
                rows.add(row.toString());
            }
            rows.sort(null);
            return rows.toString();
        }
    }
}
