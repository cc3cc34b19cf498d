package org.apache.cayenne.test.jdbc;

public class DeleteBuilder extends WhereBuilder {
    DeleteBuilder(DBHelper database, String table) {
        super(database, "DELETE FROM", table);
    }
}
