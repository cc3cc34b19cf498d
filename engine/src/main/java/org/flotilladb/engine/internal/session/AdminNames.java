package org.flotilladb.engine.internal.session;

import java.sql.Connection;
import java.sql.SQLException;
import org.flotilladb.engine.internal.h2.FunctionPath;
import org.flotilladb.engine.internal.h2.H2Sessions;
import org.h2.engine.Database;
import org.h2.tools.SimpleResultSet;

/** Gives the names of the schema FLOTILLA the case that names without quotes have in a database. Stateless. */
public final class AdminNames {
    private AdminNames() {}

    /** Returns the name of the schema with Flotilla's functions and tables. */
    public static String schema(Database database) {
        return FunctionPath.schemaName(database);
    }

    /** Returns an empty result for a function. Its columns are added with names in upper case. */
    public static SimpleResultSet newResult(Connection connection) throws SQLException {
        Database database = H2Sessions.of(connection).getDatabase();
        return new SimpleResultSet() {
            @Override
            public void addColumn(String name, int sqlType, int precision, int scale) {
                super.addColumn(database.sysIdentifier(name), sqlType, precision, scale);
            }
        };
    }
}
