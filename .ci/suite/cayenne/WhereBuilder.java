package org.apache.cayenne.test.jdbc;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** An UPDATE or DELETE with at most one condition. */
public class WhereBuilder {
    private final DBHelper database;
    private final StringBuilder sql;
    final List<Object> values = new ArrayList<>();

    WhereBuilder(DBHelper database, String command, String table) {
        this.database = database;
        sql = new StringBuilder(command + " " + database.quote(table));
    }

    public WhereBuilder where(String column, Object value) {
        append(" WHERE ", column, value);
        return this;
    }

    public int execute() throws SQLException {
        return database.write(sql.toString(), values);
    }

    void append(String separator, String column, Object value) {
        sql.append(separator).append(database.quote(column)).append(" = ?");
        values.add(value);
    }
}
