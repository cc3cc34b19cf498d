package org.apache.cayenne.test.jdbc;

import java.sql.SQLException;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

public class TableHelper {
    private final DBHelper database;
    private final String table;
    private String columns;

    public TableHelper(DBHelper database, String table) {
        this.database = database;
        this.table = table;
    }

    public TableHelper(DBHelper database, String table, String... columns) {
        this(database, table);
        setColumns(columns);
    }

    public String getTableName() {
        return table;
    }

    public TableHelper setColumns(String... names) {
        columns = String.join(", ", Arrays.stream(names).map(database::quote).toList());
        return this;
    }

    /** Only other databases need the type of a parameter. */
    public TableHelper setColumnTypes(int... types) {
        return this;
    }

    public TableHelper insert(Object... values) throws SQLException {
        String marks = String.join(", ", Collections.nCopies(values.length, "?"));
        database.write("INSERT INTO " + database.quote(table) + " (" + columns + ") VALUES (" + marks + ")", Arrays.asList(values));
        return this;
    }

    public UpdateBuilder update() {
        return database.update(table);
    }

    public DeleteBuilder delete() {
        return new DeleteBuilder(database, table);
    }

    public int deleteAll() throws SQLException {
        return delete().execute();
    }

    public List<Object[]> selectAll() throws SQLException {
        return database.read(columns, table, Object.class);
    }

    public Object[] select() throws SQLException {
        return selectAll().get(0);
    }

    public int getRowCount() throws SQLException {
        return first("COUNT(*)", Integer.class);
    }

    public int getInt(String column) throws SQLException {
        return first(database.quote(column), Integer.class);
    }

    public long getLong(String column) throws SQLException {
        return first(database.quote(column), Long.class);
    }

    public double getDouble(String column) throws SQLException {
        return first(database.quote(column), Double.class);
    }

    public String getString(String column) throws SQLException {
        return first(database.quote(column), String.class);
    }

    public Object getObject(String column) throws SQLException {
        return first(database.quote(column), Object.class);
    }

    private <T> T first(String expression, Class<T> type) throws SQLException {
        return type.cast(database.read(expression, table, type).get(0)[0]);
    }
}
