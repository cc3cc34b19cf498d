package org.flotilladb.server.node;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.Properties;
import java.util.ServiceLoader;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.flotilladb.driver.DatabaseAccess;
import org.flotilladb.proto.tls.TlsCertificates;
import org.flotilladb.server.node.access.NodeSecurity;
import org.flotilladb.server.node.http.ConsoleProvider;
import org.flotilladb.server.node.http.HttpPort;
import org.flotilladb.server.node.http.WebResponse;
import org.flotilladb.server.node.join.ListenAddress;
import org.flotilladb.server.node.join.NodeStartException;

/** The console on the HTTP port of a node. It connects like any client, so it has only the rights of its user. Safe for use by many threads. */
final class NodeConsole implements AutoCloseable {
    private final InetSocketAddress socket;
    private final boolean isEncrypted;
    private final String secretFile;

    /** Null if the node has none. */
    private final TlsCertificates certificates;

    private final ConsoleProvider.Pages pages;

    /** With {@code %s} for the database; null until the node has started. */
    private volatile String url;

    /** @throws NodeStartException if the node cannot serve a console with these options */
    NodeConsole(NodeOptions options, NodeSecurity security) {
        if (options.http().isEmpty()) {
            throw new NodeStartException("--console needs an address: add --http with one such as 127.0.0.1:8411.");
        }
        socket = ListenAddress.socket("--http", options.http());
        certificates = security.certificates();
        secretFile = security.secretFile();
        isEncrypted = !socket.getAddress().isLoopbackAddress();
        if (isEncrypted && certificates == null) {
            throw new NodeStartException("Other machines can reach --http " + options.http()
                    + ", so --console needs certificates: add --certs, or use a loopback address such as 127.0.0.1:"
                    + socket.getPort() + ".");
        }
        boolean hasName =
                !socket.getAddress().isAnyLocalAddress() || options.advertise().isEmpty();
        String named = hasName ? options.http() : options.advertise();
        pages = provider().open(named.substring(0, named.lastIndexOf(':')), isEncrypted, this::connect);
    }

    private static ConsoleProvider provider() {
        return ServiceLoader.load(ConsoleProvider.class, NodeConsole.class.getClassLoader())
                .findFirst()
                .or(() -> ServiceLoader.load(ConsoleProvider.class).findFirst())
                .orElseThrow(
                        () -> new NodeStartException(
                                "--console needs the classes of the console: add org.flotilladb:flotilla-console to the class path."));
    }

    HttpPort listen(Map<String, Supplier<CompletableFuture<WebResponse>>> probes) throws IOException {
        return new HttpPort(socket, probes, pages::respond, isEncrypted ? certificates::serverContext : null);
    }

    String address(HttpPort port) {
        return pages.address(port.port());
    }

    /** @param servesSessions whether the limits of a session can protect the node from a query */
    void nodeStarted(String address, boolean servesSessions) {
        url = "jdbc:flotilla://" + address.replace("%", "%%") + "/%s;IFEXISTS=TRUE"
                + (servesSessions ? ";SQL_AT=NODE" : "");
    }

    private Connection connect(String database, Properties login) throws SQLException {
        if (url == null) {
            throw new SQLException("The node has not started yet: /ready says what it waits for.", "08001");
        }
        if (certificates != null) {
            if (!login.containsKey("user")) {
                throw new SQLException("Log in with a user of the database.", "28000");
            }
            login.setProperty("CA", certificates.files().authority().toString());
        } else if (!secretFile.isEmpty()) {
            login.setProperty("SECRET_FILE", secretFile);
        }
        return DatabaseAccess.connect(url.formatted(database.isEmpty() ? "main" : database), login);
    }

    @Override
    public void close() {
        pages.close();
    }
}
