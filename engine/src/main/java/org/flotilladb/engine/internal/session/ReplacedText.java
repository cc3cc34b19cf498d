package org.flotilladb.engine.internal.session;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.Statement;
import java.util.Set;

/**
 * A connection whose statements run another text than they are given. The driver reads the outcome of a statement from H2's objects, so it
 * receives such a connection if the engine runs the text, or a part of it, in its own way.
 *
 * @param updateCount replaces the count of the statement; -1: it stays
 */
record ReplacedText(String sql, int updateCount) {
    /** No transaction is open after a job or a script. */
    private static final String NOTHING = "COMMIT";

    private static final Set<String> COUNTS = Set.of("executeUpdate", "getUpdateCount");
    private static final Set<String> LARGE_COUNTS = Set.of("executeLargeUpdate", "getLargeUpdateCount");

    static Connection by(String sql, Connection h2) {
        return new ReplacedText(sql, -1).around(Connection.class, h2);
    }

    /** Returns a connection for a statement whose work is done. */
    static Connection done(int updateCount, Connection h2) {
        return new ReplacedText(NOTHING, updateCount).around(Connection.class, h2);
    }

    private <T> T around(Class<T> type, Object target) {
        return type.cast(Proxy.newProxyInstance(
                ReplacedText.class.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) -> call(target, method, arguments)));
    }

    private Object call(Object target, Method method, Object[] arguments) throws Throwable {
        String name = method.getName();
        if ((name.startsWith("prepare") || name.startsWith("execute")) && arguments != null) {
            arguments[0] = sql;
        }
        Object result;
        try {
            result = method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
        if (Statement.class.isAssignableFrom(method.getReturnType())) {
            return around(method.getReturnType(), result);
        }
        // After getMoreResults() the count is -1.
        if (updateCount > 0 && result instanceof Number count && count.longValue() == 0) {
            if (COUNTS.contains(name)) {
                return updateCount;
            } else if (LARGE_COUNTS.contains(name)) {
                return (long) updateCount;
            }
        }
        return result;
    }
}
