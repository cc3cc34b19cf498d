package org.flotilladb.driver.jdbc;

import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.BatchUpdateException;
import java.sql.CallableStatement;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.flotilladb.engine.factory.BoundValues;

/**
 * Implements CallableStatement with a proxy. Methods that execute go through the session, the others to H2's statement.
 * If the session moves to another connection of H2, the statement is prepared again and receives the same parameters.
 */
final class PreparedCall extends FlotillaStatement {
    private final String sql;
    /** The last call of each method that sets an option or registers an output, by the name of the method and its parameter. */
    private final Map<String, Setter> setters = new LinkedHashMap<>();

    private final List<BoundValues> batch = new ArrayList<>();

    /** Null before the first call that changes a parameter. */
    private BoundValues values;

    private Statement prepared;

    private record Setter(Method method, Object[] arguments) {}

    private PreparedCall(FlotillaConnection connection, String sql, Maker maker) throws SQLException {
        super(connection, maker);
        this.sql = sql;
    }

    static CallableStatement of(FlotillaConnection connection, String sql, Maker maker) throws SQLException {
        PreparedCall call = new PreparedCall(connection, sql, maker);
        Statement first = call.prepare(sql);
        return (CallableStatement) Proxy.newProxyInstance(
                FlotillaConnection.class.getClassLoader(),
                new Class<?>[] {CallableStatement.class},
                ReflectiveProxy.handler(first, call::invoke));
    }

    @Override
    Statement on(Connection h2) throws SQLException {
        Statement now = super.on(h2);
        if (now != prepared) {
            prepared = now;
            for (Setter each : setters.values()) {
                ReflectiveProxy.invoke(now, each.method, each.arguments);
            }
            if (values != null) {
                values.bind((PreparedStatement) now);
            }
        }
        return now;
    }

    private Object invoke(Method method, Object[] arguments) throws SQLException {
        String name = method.getName();
        switch (name) {
            case "getConnection", "cancel", "setQueryTimeout", "getQueryTimeout", "close", "isClosed" -> {
                return ReflectiveProxy.invoke(this, method, arguments);
            }
            case "clearBatch" -> batch.clear();
            case "executeBatch", "executeLargeBatch" -> {
                return ReflectiveProxy.invoke(this, method, arguments);
            }
            default -> {}
        }
        if (name.startsWith("execute")) {
            return runChecked(sql, h2 -> ReflectiveProxy.invoke(planned(h2), method, arguments));
        }
        PreparedStatement h2 = (PreparedStatement) h2();
        Object result = ReflectiveProxy.invoke(h2, method, arguments);
        if (name.equals("addBatch")) {
            // H2 has checked the values. Its own batch would be lost with a move of the session.
            h2.clearBatch();
            batch.add(BoundValues.of(h2));
        } else if (name.equals("clearParameters") || (name.startsWith("set") && arguments.length > 1)) {
            values = BoundValues.of(h2);
        } else if (name.startsWith("set")) {
            setters.put(name, new Setter(method, arguments));
        } else if (name.startsWith("register")) {
            setters.put("register " + arguments[0], new Setter(method, arguments));
        }
        return result;
    }

    @Override
    public long[] executeLargeBatch() throws SQLException {
        h2();
        List<BoundValues> items = List.copyOf(batch);
        batch.clear();
        BatchExecution results = new BatchExecution(items.size());
        for (BoundValues item : items) {
            results.run(() -> runChecked(sql, h2 -> executeItem((PreparedStatement) h2, item)));
        }
        // H2's statement has the values of the last item, and not the current ones.
        if (values != null && !isClosed()) {
            values.bind((PreparedStatement) h2());
        }
        return results.counts();
    }

    /** The method executeUpdate of a call would also run a query. */
    private long executeItem(PreparedStatement h2, BoundValues item) throws SQLException {
        item.bind(h2);
        planned(h2).addBatch();
        try {
            return h2.executeLargeBatch()[0];
        } catch (BatchUpdateException e) {
            throw e.getNextException();
        } finally {
            h2.clearBatch();
        }
    }
}
