package org.flotilladb.sqltests.comparison;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** A copy of tables that learns of their commits only through FLOTILLA_CHANGES. A row is a line that begins with its table. */
final class FedCopy {
    private static final List<String> COLUMNS = List.of("ID", "A", "B", "S", "TOUCHED");
    private static final Pattern FIELD = Pattern.compile("\"(\\w+)\":\"?([^\",}]*)");

    private final List<String> tables;
    private final List<String> rows;
    private String position;

    /** No commit may be in progress. */
    FedCopy(Connection admin, List<String> tables) throws SQLException {
        this.tables = tables.stream().map(name -> name.toUpperCase(Locale.ROOT)).toList();
        this.position = ComparedRun.execute(admin, "CALL FLOTILLA_POSITION()").get(0);
        this.rows = stored(admin);
    }

    /** Applies the changes since the last call, and returns the rows. No statement of the comparison may cause a RESET. */
    List<String> fed(Connection admin) throws SQLException {
        String names = tables.stream().map(name -> ", '" + name + "'").collect(Collectors.joining());
        try (PreparedStatement query = admin.prepareStatement(
                "SELECT KIND, TABLE_NAME, OLD_ROW, NEW_ROW, POSITION FROM FLOTILLA_CHANGES(?, NULL" + names + ")")) {
            query.setString(1, position);
            ResultSet change = query.executeQuery();
            while (change.next()) {
                String table = change.getString(2);
                if (change.getString(3) != null) {
                    String old = line(table, change.getString(3));
                    assertTrue(rows.remove(old), "a change has an old row that the copy lacks: " + old);
                }
                if (change.getString(4) != null) {
                    rows.add(line(table, change.getString(4)));
                }
                assertTrue(!change.getString(1).equals("RESET"), "a RESET of " + table);
                position = change.getString(5);
            }
        }
        Collections.sort(rows);
        return rows;
    }

    private static String line(String table, String json) {
        String[] values = new String[COLUMNS.size()];
        for (Matcher field = FIELD.matcher(json); field.find(); ) {
            if (COLUMNS.contains(field.group(1))) {
                values[COLUMNS.indexOf(field.group(1))] = field.group(2);
            }
        }
        return table + "|" + String.join("|", values);
    }

    /** Returns the rows that the tables have. */
    List<String> stored(Connection admin) throws SQLException {
        List<String> stored = new ArrayList<>();
        for (String table : tables) {
            ComparedRun.execute(admin, "SELECT " + String.join(", ", COLUMNS) + " FROM " + table)
                    .forEach(row -> stored.add(table + "|" + row));
        }
        Collections.sort(stored);
        return stored;
    }
}
