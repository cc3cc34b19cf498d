package org.flotilladb.tools.workload;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;

/**
 * Distributes keys over the parts of a table, which {@code FLOTILLA_SPLIT} makes Regions. Consecutive keys are in
 * different parts.
 */
final class KeySpread {

    static final int PARTS = 4;
    private static final int PART_ROWS = 1_000_000;

    private KeySpread() {}

    /** Returns the primary key of the row for a key. */
    static int row(int key) {
        return part(key) * PART_ROWS + key / PARTS;
    }

    /** Returns the key of a row. */
    static int key(int row) {
        return row % PART_ROWS * PARTS + row / PART_ROWS;
    }

    static int part(int key) {
        return Math.floorMod(key, PARTS);
    }

    /** Splits a table into its parts. */
    static void split(Connection connection, String table) throws SQLException {
        StringBuilder call = new StringBuilder("CALL FLOTILLA_SPLIT('" + table + "'");
        for (int part = 1; part < PARTS; part++) {
            call.append(", ").append(part * PART_ROWS);
        }
        try (Statement statement = connection.createStatement()) {
            statement.execute(call.append(')').toString());
        }
    }
}
