package org.apache.cayenne.test.jdbc;

public class UpdateBuilder extends WhereBuilder {
    UpdateBuilder(DBHelper database, String table) {
        super(database, "UPDATE", table);
    }

    public UpdateBuilder set(String column, Object value) {
        append(values.isEmpty() ? " SET " : ", ", column, value);
        return this;
    }

    public UpdateBuilder set(String column, Object value, int type) {
        return set(column, value);
    }
}
