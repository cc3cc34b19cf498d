package org.apache.cayenne.test.jdbc;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;

/**
 * Cayenne's tests prepare and read their rows with classes that are not in the jar of the tests.
 * This folder has our own classes of the same names, with the methods that the tests call.
 */
public class DBHelper {
    private final DataSource source;

    public DBHelper(DataSource source) {
        this.source = source;
    }

    /** The tests override this. */
    protected String quote(String name) {
        return name;
    }

    public UpdateBuilder update(String table) {
        return new UpdateBuilder(this, table);
    }

    public int deleteAll(String table) throws SQLException {
        return new TableHelper(this, table).deleteAll();
    }

    public int getRowCount(String table) throws SQLException {
        return new TableHelper(this, table).getRowCount();
    }

    public long getLong(String table, String column) throws SQLException {
        return new TableHelper(this, table).getLong(column);
    }

    public String getString(String table, String column) throws SQLException {
        return new TableHelper(this, table).getString(column);
    }

    int write(String sql, List<Object> values) throws SQLException {
        try (Connection connection = source.getConnection();
                PreparedStatement statement = connection.prepareStatement(sql)) {
            for (int i = 0; i < values.size(); i++) {
                statement.setObject(i + 1, values.get(i));
            }
            int count = statement.executeUpdate();
            connection.commit();
            return count;
        }
    }

    List<Object[]> read(String expressions, String table, Class<?> type) throws SQLException {
        try (Connection connection = source.getConnection();
                PreparedStatement statement = connection.prepareStatement("SELECT " + expressions + " FROM " + quote(table));
                ResultSet result = statement.executeQuery()) {
            List<Object[]> rows = new ArrayList<>();
            while (result.next()) {
                Object[] row = new Object[result.getMetaData().getColumnCount()];
                for (int i = 0; i < row.length; i++) {
                    row[i] = type == Object.class ? result.getObject(i + 1) : result.getObject(i + 1, type);
                }
                rows.add(row);
            }
            return rows;
        }
    }
}
