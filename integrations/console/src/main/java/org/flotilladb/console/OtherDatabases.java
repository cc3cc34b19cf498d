package org.flotilladb.console;

import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * The connections of one login to the other databases of its cluster. The overview needs them, because sessions, locks and jobs belong to a
 * database. Safe for use by many threads.
 */
final class OtherDatabases implements AutoCloseable {
    static final int MAX_DATABASES = 16;

    private final Function<String, LoginConnector> connectors;
    private final Map<String, MonitorConnection> monitors = new ConcurrentHashMap<>();

    /** The page asks every two seconds, which must not become a series of failed logins. Guarded by this. */
    private final Map<String, SQLException> rejections = new HashMap<>();

    private volatile boolean closed;

    OtherDatabases(Function<String, LoginConnector> connectors) {
        this.connectors = connectors;
    }

    synchronized MonitorConnection monitor(String database) throws SQLException {
        MonitorConnection monitor = monitors.get(database);
        if (monitor != null) {
            return monitor;
        } else if (rejections.containsKey(database)) {
            throw rejections.get(database);
        } else if (monitors.size() + rejections.size() >= MAX_DATABASES) {
            throw new RefusedRequest(429, "The overview checks at most " + MAX_DATABASES + " other databases.");
        }
        try {
            monitor = new MonitorConnection(connectors.apply(database));
        } catch (SQLException e) {
            if ("28000".equals(e.getSQLState())) {
                rejections.put(database, e);
            }
            throw e;
        }
        monitors.put(database, monitor);
        if (closed) {
            close();
        }
        return monitor;
    }

    /** Does not wait for a connection that is being opened. Its thread then closes it. */
    @Override
    public void close() {
        closed = true;
        monitors.values().forEach(MonitorConnection::close);
    }
}
