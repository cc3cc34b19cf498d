package org.flotilladb.server.cli;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import org.flotilladb.driver.DatabaseAccess;
import org.flotilladb.postgres.PortDatabases;
import org.flotilladb.postgres.PostgresPort;
import org.flotilladb.proto.tls.CertificateException;
import org.flotilladb.proto.tls.CertificateFiles;
import org.flotilladb.proto.tls.TlsCertificates;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.UsageException;
import org.flotilladb.server.cli.connect.NodeAddresses;
import org.flotilladb.server.node.join.ListenAddress;
import org.flotilladb.server.node.join.NodeStartException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command {@code postgres} serves one database to PostgreSQL's clients until the process ends. */
@Command(name = "postgres", description = "Serve a database to PostgreSQL's clients, such as psql, Python and Node.")
final class PostgresCommand implements Callable<Integer> {
    /** With these, a client could get other rights than those of its own user. */
    private static final List<String> REFUSED_SETTINGS = List.of("USER", "PASSWORD", "CERTS", "INIT");

    @Parameters(paramLabel = "URL", description = "For example jdbc:flotilla:file:./data or 127.0.0.1:7411.")
    private String given;

    @Option(
            names = "--listen",
            paramLabel = "HOST:PORT",
            description =
                    "Address for the clients (default: 127.0.0.1:5432). An address that other machines can reach needs --certs.")
    private String listen = "127.0.0.1:5432";

    @Option(
            names = "--certs",
            paramLabel = "DIR",
            description =
                    "Directory with ca.crt, node.crt and node.key, with which the port offers TLS to its clients.")
    private Path certificates;

    @Option(names = "--ca", paramLabel = "FILE", description = "The ca.crt of a cluster with TLS.")
    private Path authority;

    /** The one database of a URL. */
    private record UrlDatabase(String url, String name, Map<String, String> settings, boolean runAtNodes)
            implements PortDatabases {
        @Override
        public Connection connect(String database, String user, String password) throws SQLException {
            if (!database.equals(name)) {
                throw new SQLException("This port serves another database.", "3D000");
            }
            Properties login = new Properties();
            login.putAll(settings);
            login.putAll(Map.of("user", user, "password", password));
            return DatabaseAccess.connect(url, login);
        }
    }

    @Override
    public Integer call() throws SQLException, IOException {
        UrlDatabase database = database(NodeAddresses.areNodes(given) ? NodeAddresses.url("postgres", given) : given);
        try (PostgresPort port = listen("--listen", listen, ownCertificates(), database)) {
            System.out.println("The name of the database is " + database.name() + ". Ctrl+C stops the port.");
            new CountDownLatch(1).await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return 0;
    }

    private UrlDatabase database(String url) throws SQLException {
        boolean isCluster = !DatabaseAccess.hosts(url).isEmpty();
        if (!isCluster && !url.startsWith("jdbc:flotilla:file:")) {
            throw new UsageException("postgres wants a file: URL or the nodes of a cluster, such as 127.0.0.1:7411;"
                    + " nodes inside an application need SERVE_SESSIONS=TRUE");
        }
        for (String key : REFUSED_SETTINGS) {
            if (!DatabaseAccess.setting(url, key).isEmpty()) {
                throw new UsageException(
                        "remove " + key + " from the URL: each client logs in with its own user and password");
            }
        }
        Map<String, String> settings =
                new HashMap<>(isCluster ? Map.of("SQL_AT", "NODE") : Map.of("AUTO_SERVER", "TRUE"));
        settings.put("IFEXISTS", "TRUE");
        if (authority != null) {
            settings.put("CA", authority.toString());
        }
        if (DatabaseAccess.newDirectory(url, null).isPresent()) {
            throw new CliException(
                    "there is no database at " + url + ": create it and a user first, with ./flotilla shell");
        }
        Properties checked = new Properties();
        checked.putAll(settings);
        return new UrlDatabase(url, DatabaseAccess.databaseName(url, checked), settings, isCluster);
    }

    private TlsCertificates ownCertificates() {
        try {
            return certificates == null ? null : new TlsCertificates(CertificateFiles.ofNode(certificates));
        } catch (CertificateException e) {
            throw new CliException(e.getMessage(), e);
        }
    }

    /**
     * Opens a port, and prints its address.
     *
     * @param option the option with the address, for errors
     * @param certificates null for a port without TLS
     */
    static PostgresPort listen(String option, String address, TlsCertificates certificates, PortDatabases databases) {
        NodeAddresses.check(option, address);
        try {
            InetSocketAddress socket = ListenAddress.socket(option, address);
            if (certificates == null && !socket.getAddress().isLoopbackAddress()) {
                throw new UsageException("other machines can reach " + option + " " + address
                        + ", so passwords need TLS: add --certs, or use a loopback address such as 127.0.0.1:"
                        + socket.getPort());
            }
            PostgresPort port =
                    new PostgresPort(socket, certificates == null ? null : certificates::serverContext, databases);
            System.out.println(
                    "PostgreSQL's clients can connect to " + address + (certificates == null ? "" : " with TLS"));
            return port;
        } catch (NodeStartException e) {
            throw new UsageException(e.getMessage());
        } catch (IOException e) {
            throw new CliException(
                    "cannot listen on " + address + " (" + e.getMessage()
                            + "): stop the other process or choose another " + option,
                    e);
        }
    }
}
