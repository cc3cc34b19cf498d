package org.flotilladb.sqltests.translation;

import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import java.util.regex.Pattern;

/** Runs statements in which <code>{5}</code> and <code>{'a'}</code> stand for parameters. */
final class Answers {
    private static final Pattern PARAMETER = Pattern.compile("(?<!['\"])\\{(-?[\\d.]++|'[^']*+')}");

    private Answers() {}

    /** Returns the count, or the rows with a semicolon between them. */
    static String of(Connection db, String sql) throws SQLException {
        return String.join("; ", rows(db, sql));
    }

    static List<String> rows(Connection db, String sql) throws SQLException {
        List<String> values =
                PARAMETER.matcher(sql).results().map(each -> each.group(1)).toList();
        if (values.isEmpty()) {
            try (Statement statement = db.createStatement()) {
                return read(statement, statement.execute(sql));
            }
        }
        try (PreparedStatement statement =
                db.prepareStatement(PARAMETER.matcher(sql).replaceAll("?"))) {
            for (int i = 0; i < values.size(); i++) {
                String value = values.get(i);
                statement.setObject(
                        i + 1,
                        value.startsWith("'")
                                ? value.replace("'", "")
                                : value.contains(".") ? new BigDecimal(value) : (Object) Integer.valueOf(value));
            }
            return read(statement, statement.execute());
        }
    }

    private static List<String> read(Statement statement, boolean hasRows) throws SQLException {
        return hasRows ? read(statement.getResultSet()) : List.of(Integer.toString(statement.getUpdateCount()));
    }

    static List<String> read(ResultSet result) throws SQLException {
        List<String> rows = new ArrayList<>();
        try (result) {
            while (result.next()) {
                StringJoiner row = new StringJoiner(" ");
                for (int i = 1; i <= result.getMetaData().getColumnCount(); i++) {
                    row.add(
                            result.getObject(i) instanceof Boolean truth
                                    ? (truth ? "TRUE" : "FALSE")
                                    : result.getString(i));
                }
                rows.add(row.toString());
            }
        }
        return rows;
    }
}
