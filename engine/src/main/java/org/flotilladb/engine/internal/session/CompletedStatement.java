package org.flotilladb.engine.internal.session;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.Statement;

/**
 * A connection on which every statement does nothing and has the update count 0. The driver reads the outcome of a
 * statement from H2's objects, so it receives this connection after a job has done the work. Stateless.
 */
final class CompletedStatement {

    /** No transaction is open after a DDL statement. */
    private static final String NOTHING = "COMMIT";

    private CompletedStatement() {}

    static Connection on(Connection h2) {
        return withoutSql(Connection.class, h2);
    }

    private static <T> T withoutSql(Class<T> type, T target) {
        return type.cast(Proxy.newProxyInstance(
                CompletedStatement.class.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) -> call(target, method, arguments)));
    }

    private static Object call(Object target, Method method, Object[] arguments) throws Throwable {
        String name = method.getName();
        if ((name.startsWith("prepare") || name.startsWith("execute")) && arguments != null) {
            arguments[0] = NOTHING;
        }
        try {
            Object result = method.invoke(target, arguments);
            return name.equals("createStatement") ? withoutSql(Statement.class, (Statement) result) : result;
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }
}
