package org.flotilladb.console;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.sql.SQLException;
import java.util.Map;
import org.flotilladb.server.node.http.ConsoleProvider;
import org.flotilladb.server.node.http.HttpPort;

/** A console for one database, on a loopback port of its own. Safe for use by many threads. */
public final class ConsoleServer implements AutoCloseable {
    private final ConsoleLogins logins;
    private final ConsoleHandler handler;
    private final HttpPort port;

    /** @param socket a loopback address; port 0: a free one */
    public ConsoleServer(InetSocketAddress socket, ConsoleProvider.Connector connector) throws IOException {
        if (!socket.getAddress().isLoopbackAddress()) {
            throw new IllegalArgumentException("a console without TLS needs a loopback address, not " + socket);
        }
        String host = socket.getHostString();
        logins = new ConsoleLogins(connector);
        handler = new ConsoleHandler(new RequestGuard(host.contains(":") ? "[::1]" : host, false), logins, false);
        try {
            port = new HttpPort(socket, Map.of(), handler::respond, null);
        } catch (IOException e) {
            handler.close();
            throw e;
        }
    }

    /** Connects before a page asks for it. The first page then works also if the cluster has lost its majority meanwhile. */
    public void connect() throws SQLException {
        logins.logIn("", "", "");
    }

    /** The address for the browser, with the token. */
    public String address() {
        return handler.address(port.port());
    }

    /** For tests, which cannot wait for the idle times. */
    ConsoleLogins logins() {
        return logins;
    }

    @Override
    public void close() {
        port.close();
        handler.close();
    }
}
