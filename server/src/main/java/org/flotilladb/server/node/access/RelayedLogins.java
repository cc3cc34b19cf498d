package org.flotilladb.server.node.access;

import java.net.InetAddress;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CopyOnWriteArrayList;
import org.flotilladb.server.node.join.ListenAddress;

/**
 * The logins that a port of this process is passing to its node. They all come from the node's own address, so a delay after wrong
 * passwords would hit every client of that port. The port delays them by the addresses of its clients instead. Safe for use by many threads.
 */
public final class RelayedLogins {
    private final List<List<String>> running = new CopyOnWriteArrayList<>();

    /** Opens a connection to the node. */
    public interface Attempt {
        Connection connect() throws SQLException;
    }

    public Connection relay(String database, String user, Attempt attempt) throws SQLException {
        List<String> login = List.of(database, user.toUpperCase(Locale.ROOT));
        running.add(login);
        try {
            return attempt.connect();
        } finally {
            running.remove(login);
        }
    }

    /** @param user in upper case */
    boolean includes(InetAddress address, String database, String user) {
        return running.contains(List.of(database, user)) && ListenAddress.isLocal(address);
    }
}
