package org.flotilladb.driver.jdbc;

import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.CallableStatement;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Implements CallableStatement with a proxy. Methods that execute go through the session, the others to H2's statement.
 * If the session moves to another connection of H2, the statement is prepared again and receives the same parameters.
 */
final class PreparedCall extends FlotillaStatement {
    private final String sql;
    /** The last call of each setter, by the name of the method and its parameter. */
    private final Map<String, Setter> setters = new LinkedHashMap<>();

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
        }
        return now;
    }

    private Object invoke(Method method, Object[] arguments) throws SQLException {
        String name = method.getName();
        switch (name) {
            case "getConnection", "cancel", "setQueryTimeout", "getQueryTimeout", "close", "isClosed" -> {
                return ReflectiveProxy.invoke(this, method, arguments);
            }
            case "clearParameters" -> setters.keySet().removeIf(each -> !each.startsWith("register"));
            default -> {}
        }
        if (name.startsWith("execute")) {
            return runChecked(sql, h2 -> ReflectiveProxy.invoke(planned(h2), method, arguments));
        }
        Object result = ReflectiveProxy.invoke(h2(), method, arguments);
        if (name.startsWith("set")) {
            setters.put(arguments.length > 1 ? "parameter " + arguments[0] : name, new Setter(method, arguments));
        } else if (name.startsWith("register")) {
            setters.put("register " + arguments[0], new Setter(method, arguments));
        }
        return result;
    }
}
