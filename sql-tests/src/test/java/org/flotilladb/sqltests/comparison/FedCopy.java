package org.flotilladb.sqltests.comparison;

import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** A copy of tables that learns of their commits only through FLOTILLA_CHANGES. */
final class FedCopy {
    private static final List<String> COLUMNS = List.of("ID", "A", "B", "S", "TOUCHED");
    private static final Pattern FIELD = Pattern.compile("\"(\\w+)\":\"?([^\",}]*)");

    private final Map<String, List<String>> tables = new HashMap<>();
    private final String query;
    private String position;

    /** No commit may be in progress. */
    FedCopy(Connection admin, List<String> names) throws SQLException {
        query = "SELECT KIND, TABLE_NAME, OLD_ROW, NEW_ROW, POSITION FROM FLOTILLA_CHANGES(?, NULL, "
                + names.stream().collect(Collectors.joining("', '", "'", "'")) + ")";
        position = ComparedRun.execute(admin, "CALL FLOTILLA_POSITION()").get(0);
        for (String name : names) {
            tables.put(name, new ArrayList<>(stored(admin, name)));
        }
    }

    /** Applies the changes since the last call. No statement of the comparison replaces a table. */
    void follow(Connection admin) throws SQLException {
        try (PreparedStatement changes = admin.prepareStatement(query)) {
            changes.setString(1, position);
            ResultSet change = changes.executeQuery();
            while (change.next()) {
                assertNotEquals("RESET", change.getString(1));
                position = change.getString(5);
                if (!change.getString(1).equals("END")) {
                    apply(change.getString(2).toLowerCase(Locale.ROOT), change.getString(3), change.getString(4));
                }
            }
        }
    }

    /** A new column causes no change, so the copy runs the migration itself. It must have all earlier changes. */
    void fill(String table, String column, String value) {
        tables.get(table).replaceAll(row -> {
            String[] values = row.split("\\|", -1);
            values[COLUMNS.indexOf(column.toUpperCase(Locale.ROOT))] = value;
            return String.join("|", values);
        });
    }

    private void apply(String table, String oldRow, String newRow) {
        List<String> rows = tables.get(table);
        assertTrue(
                oldRow == null || rows.remove(line(oldRow)), "the copy of " + table + " lacks the old row " + oldRow);
        if (newRow != null) {
            rows.add(line(newRow));
        }
    }

    private static String line(String json) {
        String[] values = new String[COLUMNS.size()];
        for (Matcher field = FIELD.matcher(json); field.find(); ) {
            if (COLUMNS.contains(field.group(1))) {
                values[COLUMNS.indexOf(field.group(1))] = field.group(2);
            }
        }
        return String.join("|", values);
    }

    List<String> rows(String table) {
        return tables.get(table).stream().sorted().toList();
    }

    /** Returns the rows of the table itself, in the form of {@link #rows}. */
    static List<String> stored(Connection admin, String table) throws SQLException {
        return ComparedRun.execute(admin, "SELECT " + String.join(", ", COLUMNS) + " FROM " + table).stream()
                .sorted()
                .toList();
    }
}
