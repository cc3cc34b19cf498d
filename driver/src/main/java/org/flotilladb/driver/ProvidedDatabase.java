package org.flotilladb.driver;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.flotilladb.engine.keyspace.KeySpace;

/** Makes the connections of a {@code mem:} URL use the key space of a test, and closes those that the test forgets. Thread-safe. */
public final class ProvidedDatabase implements AutoCloseable {
    private static final Map<String, ProvidedDatabase> BY_KEY = new ConcurrentHashMap<>();

    private final String key;
    private final Supplier<KeySpace> keySpace;

    /** H2 keeps a connection that is not closed, and with it the whole database. Null after {@link #close}. */
    private List<Connection> connections = new ArrayList<>();

    private ProvidedDatabase(String key, Supplier<KeySpace> keySpace) {
        this.key = key;
        this.keySpace = keySpace;
    }

    public static ProvidedDatabase provide(String url, Supplier<KeySpace> keySpace) throws SQLException {
        ProvidedDatabase database =
                new ProvidedDatabase(JdbcUrl.parse(url, null).plain(), keySpace);
        BY_KEY.put(database.key, database);
        return database;
    }

    /** Null for an ordinary database. */
    static ProvidedDatabase of(String key) {
        return BY_KEY.get(key);
    }

    KeySpace keySpace() {
        return keySpace.get();
    }

    synchronized void add(Connection connection) throws SQLException {
        if (connections == null) {
            connection.close();
            throw new SQLException("The database has ended with its test.", "08003");
        }
        for (Iterator<Connection> known = connections.iterator(); known.hasNext(); ) {
            if (known.next().isClosed()) {
                known.remove();
            }
        }
        connections.add(connection);
    }

    /** Cancels running statements, rolls open transactions back, and closes the database. The key space stays open. */
    @Override
    public void close() throws SQLException {
        List<Connection> open;
        synchronized (this) {
            open = connections == null ? List.of() : connections;
            connections = null;
        }
        try {
            for (Connection connection : open) {
                connection.close();
            }
        } finally {
            OpenDatabases.endUnused(key);
            BY_KEY.remove(key);
        }
    }
}
