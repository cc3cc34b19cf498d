package org.flotilladb.driver.jdbc;

import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.flotilladb.engine.factory.MovedResults;

/**
 * Wraps an updatable result set. H2 changes its rows with statements on H2's connection, so these run through the
 * session like other statements. All other methods go directly to H2's result set. Read-only result sets are not
 * wrapped, for speed.
 */
final class UpdatableRows {
    private UpdatableRows() {}

    /** Returns the result set unchanged if it is read-only. */
    static ResultSet wrap(ResultSet rows, Statement of, FlotillaStatement statement) throws SQLException {
        if (rows == null || of.getResultSetConcurrency() != ResultSet.CONCUR_UPDATABLE) {
            return rows;
        }
        Connection madeOn = of.getConnection();
        return (ResultSet) Proxy.newProxyInstance(
                UpdatableRows.class.getClassLoader(),
                new Class<?>[] {ResultSet.class},
                ReflectiveProxy.handler(rows, (method, arguments) -> {
                    String name = method.getName();
                    if (name.equals("getStatement")) {
                        statement.checkOpen();
                        return statement;
                    }
                    if (!changes(name)) {
                        return ReflectiveProxy.invoke(rows, method, arguments);
                    }
                    return statement.onConnection(h2 -> {
                        // The session does not commit changes on its previous connections.
                        if (h2 != madeOn && !MovedResults.follow(rows, madeOn, h2)) {
                            throw new SQLException(
                                    "The catalog has changed since these rows were read: read them again before you"
                                            + " change them.",
                                    "40001");
                        }
                        return ReflectiveProxy.invoke(rows, method, arguments);
                    });
                }));
    }

    /** Whether H2 runs a statement for the method. */
    private static boolean changes(String method) {
        return switch (method) {
            case "updateRow", "insertRow", "deleteRow", "refreshRow", "moveToInsertRow", "getConcurrency" -> true;
            default -> method.startsWith("update");
        };
    }
}
