package org.flotilladb.driver.jdbc;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.h2.jdbc.JdbcConnection;
import org.h2.jdbc.JdbcResultSet;
import org.h2.result.ResultInterface;
import org.h2.result.SimpleResult;
import org.h2.value.TypeInfo;
import org.h2.value.Value;

/** Collects the generated keys of the statements of a batch. Used by one thread. */
final class GeneratedKeys {
    private record Column(String alias, String name, TypeInfo type) {}

    private final List<Column> columns = new ArrayList<>();
    private final List<Value[]> rows = new ArrayList<>();

    /** Closes the result. */
    void add(ResultSet generated) throws SQLException {
        try (generated) {
            ResultInterface keys = generated.unwrap(JdbcResultSet.class).getResult();
            if (columns.isEmpty()) {
                describe(keys);
            }
            while (keys.next()) {
                rows.add(keys.currentRow());
            }
        }
    }

    private void describe(ResultInterface keys) {
        for (int i = 0; i < keys.getVisibleColumnCount(); i++) {
            columns.add(new Column(keys.getAlias(i), keys.getColumnName(i), keys.getColumnType(i)));
        }
    }

    int size() {
        return rows.size();
    }

    /** Removes the keys of statements that were rolled back. */
    void truncate(int size) {
        rows.subList(size, rows.size()).clear();
    }

    /** Returns the keys as a result set of H2 on its connection. */
    ResultSet toResultSet(Connection h2) throws SQLException {
        SimpleResult result = new SimpleResult();
        columns.forEach(column -> result.addColumn(column.alias, column.name, column.type));
        rows.forEach(result::addRow);
        return new JdbcResultSet(h2.unwrap(JdbcConnection.class), null, null, result, 0, true, false, false);
    }
}
