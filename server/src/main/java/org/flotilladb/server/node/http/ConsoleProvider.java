package org.flotilladb.server.node.http;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;

/** The optional module {@code console}, which a node finds with {@link java.util.ServiceLoader}. */
public interface ConsoleProvider {
    /**
     * @param host the name of the port, as the user has given it
     * @param isEncrypted whether the port speaks TLS. The login of the database then replaces the token
     */
    Pages open(String host, boolean isEncrypted, Connector connector);

    /** Opens the connections of a console. Safe for use by many threads. */
    interface Connector {
        /**
         * @param database a name without the separators of a URL; empty: the default
         * @param login user and password, if the page has sent them
         */
        Connection connect(String database, Properties login) throws SQLException;
    }

    /** A console for an {@link HttpPort}. Safe for use by many threads. */
    interface Pages extends AutoCloseable {
        /** Does not block. */
        CompletableFuture<WebResponse> respond(WebRequest request);

        /** The address for the browser. It contains the token, so it is a secret. */
        String address(int port);

        /** Closes all connections. It may be called again. */
        @Override
        void close();
    }
}
