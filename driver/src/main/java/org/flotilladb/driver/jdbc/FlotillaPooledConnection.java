package org.flotilladb.driver.jdbc;

import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLClientInfoException;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.ConnectionEvent;
import javax.sql.ConnectionEventListener;
import javax.sql.PooledConnection;
import javax.sql.StatementEventListener;

/**
 * A connection for the pool of an application server. Each user receives a handle. When the user closes the handle, the
 * connection returns to the pool. Safe for use by many threads.
 */
public final class FlotillaPooledConnection implements PooledConnection {
    private final Connection physical;
    private final ConnectionState initial;
    private final List<ConnectionEventListener> listeners = new CopyOnWriteArrayList<>();
    private Handle handle;

    /**
     * Creates a pooled connection. Its current state is restored for each user.
     *
     * @throws SQLException if the state cannot be read; the connection is then closed
     */
    public FlotillaPooledConnection(Connection physical) throws SQLException {
        this.physical = physical;
        try {
            this.initial = ConnectionState.of(physical);
        } catch (SQLException e) {
            physical.close();
            throw e;
        }
    }

    /** Returns a handle with the initial state, and closes the previous handle. */
    @Override
    public synchronized Connection getConnection() throws SQLException {
        if (physical.isClosed()) {
            throw new SQLException("The pooled connection is closed.", "08003", 90007);
        }
        if (handle != null) {
            handle.release();
            if (physical.isClosed()) {
                throw new SQLException("The pooled connection is closed: it could not be reset.", "08003", 90007);
            }
        }
        handle = new Handle();
        Connection lent = (Connection) Proxy.newProxyInstance(
                FlotillaPooledConnection.class.getClassLoader(),
                new Class<?>[] {Connection.class},
                ReflectiveProxy.handler(physical, handle::call));
        if (physical instanceof FlotillaConnection own) {
            own.lend(lent, handle::broken);
        }
        return lent;
    }

    @Override
    public void close() throws SQLException {
        physical.close();
    }

    @Override
    public void addConnectionEventListener(ConnectionEventListener listener) {
        listeners.add(listener);
    }

    @Override
    public void removeConnectionEventListener(ConnectionEventListener listener) {
        listeners.remove(listener);
    }

    /** Does nothing, because statements are not pooled. */
    @Override
    public void addStatementEventListener(StatementEventListener listener) {}

    @Override
    public void removeStatementEventListener(StatementEventListener listener) {}

    /** The connection that a user receives. */
    private final class Handle {
        private boolean closed;
        private boolean reported;
        /**
         * The statements of this user. They are closed with the handle, because they would otherwise run in the
         * transactions of the next user.
         */
        private final Set<Statement> statements = Collections.newSetFromMap(new WeakHashMap<>());

        Object call(Method method, Object[] arguments) throws SQLException {
            switch (method.getName()) {
                case "close" -> {
                    close();
                    return null;
                }
                case "abort" -> {
                    if (arguments[0] == null || markClosed()) {
                        ReflectiveProxy.invoke(physical, method, arguments);
                    }
                    return null;
                }
                case "isClosed" -> {
                    return isClosed() || physical.isClosed();
                }
                default -> {}
            }
            if (isClosed()) {
                return answerWhenClosed(method, arguments);
            }
            try {
                Object result = ReflectiveProxy.invoke(physical, method, arguments);
                if (result instanceof Statement made) {
                    synchronized (this) {
                        statements.add(made);
                    }
                }
                return result;
            } catch (SQLException e) {
                if (String.valueOf(e.getSQLState()).startsWith("08")) {
                    broken(e);
                }
                throw e;
            }
        }

        /** Answers as a closed connection does. The physical one may have another user by now. */
        private static Object answerWhenClosed(Method method, Object[] arguments) throws SQLException {
            String message = "The connection is closed.";
            return switch (method.getName()) {
                case "isValid" -> {
                    if ((int) arguments[0] < 0) {
                        throw new SQLException(
                                "The timeout must not be negative, it is " + arguments[0] + ".", "HY024", 90008);
                    }
                    yield false;
                }
                case "beginRequest", "endRequest" -> null;
                case "setClientInfo" -> throw new SQLClientInfoException(message, "08003", 90007, Map.of());
                default -> throw new SQLException(message, "08003", 90007);
            };
        }

        /** Returns false if the handle was closed before. */
        private synchronized boolean markClosed() {
            boolean wasOpen = !closed;
            closed = true;
            return wasOpen;
        }

        private synchronized boolean isClosed() {
            return closed;
        }

        private void close() throws SQLException {
            if (release()) {
                listeners.forEach(each -> each.connectionClosed(new ConnectionEvent(FlotillaPooledConnection.this)));
            }
        }

        /**
         * Closes the handle and restores the initial state of the connection. Returns false if the handle was already
         * closed, or if the reset failed and the connection was closed.
         */
        boolean release() throws SQLException {
            if (!markClosed()) {
                return false;
            }
            if (!physical.isClosed()) {
                try {
                    for (Statement each : statements) {
                        each.close();
                    }
                    initial.restore(physical);
                } catch (SQLException e) {
                    physical.close();
                    broken(e);
                    return false;
                }
            }
            return true;
        }

        /** Reports only the first error. Both a statement and the connection may report it. */
        private void broken(SQLException e) {
            synchronized (this) {
                if (reported) {
                    return;
                }
                reported = true;
            }
            listeners.forEach(
                    each -> each.connectionErrorOccurred(new ConnectionEvent(FlotillaPooledConnection.this, e)));
        }
    }
}
