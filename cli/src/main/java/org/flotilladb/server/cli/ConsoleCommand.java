package org.flotilladb.server.cli;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import org.flotilladb.console.ConsoleServer;
import org.flotilladb.driver.DatabaseAccess;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.UsageException;
import org.flotilladb.server.cli.connect.ConnectionOptions;
import org.flotilladb.server.cli.connect.NodeAddresses;
import org.flotilladb.server.cli.shell.ShellConnection;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command {@code console} serves the console for one URL until the process ends. */
@Command(name = "console", description = "Serve the console for a browser on this machine, and print its address.")
final class ConsoleCommand implements Callable<Integer> {
    private static final String LOGIN_REJECTED = "28000";

    @Parameters(paramLabel = "URL", description = "For example jdbc:flotilla:file:./data or 127.0.0.1:7411.")
    private String given;

    @Option(
            names = "--listen",
            paramLabel = "HOST:PORT",
            description = "A loopback address. By default a free port of 127.0.0.1.")
    private String listen;

    @Mixin
    private ConnectionOptions connections;

    @Override
    public Integer call() throws SQLException {
        InetSocketAddress socket = socket();
        String url = NodeAddresses.areNodes(given) ? NodeAddresses.url("console", given) : given;
        try (ConsoleServer console = new ConsoleServer(
                        socket,
                        (database, login) -> open(
                                database.isEmpty() ? url : ShellConnection.withName(url, "the URL", database), login));
                // Keeps a database in memory while the user ends other sessions.
                Connection kept = openUnlessPageLogsIn(url)) {
            if (kept != null) {
                console.connect();
            }
            System.out.println(console.address());
            System.out.flush();
            System.err.println("Open this address in a browser. Ctrl+C ends the console.");
            new CountDownLatch(1).await();
        } catch (IOException e) {
            throw new CliException(
                    "cannot listen on " + socket.getHostString() + ":" + socket.getPort() + " (" + e.getMessage()
                            + "): choose another --listen",
                    e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return 0;
    }

    private InetSocketAddress socket() {
        if (listen == null) {
            return new InetSocketAddress("127.0.0.1", 0);
        }
        NodeAddresses.check("--listen", listen);
        int colon = listen.lastIndexOf(':');
        InetSocketAddress socket =
                new InetSocketAddress(listen.substring(0, colon), Integer.parseInt(listen.substring(colon + 1)));
        if (socket.isUnresolved() || !socket.getAddress().isLoopbackAddress()) {
            throw new UsageException("--listen wants a loopback address such as 127.0.0.1:" + socket.getPort()
                    + ", but got " + listen + "; for other machines, start a node with --certs, --http and --console");
        }
        return socket;
    }

    /** Returns null if the database needs a login that the command line lacks. */
    private Connection openUnlessPageLogsIn(String url) throws SQLException {
        try {
            return open(url, new Properties());
        } catch (SQLException e) {
            if (LOGIN_REJECTED.equals(e.getSQLState()) && !connections.login().containsKey("password")) {
                return null;
            }
            throw e;
        }
    }

    /** Creates no database in a cluster, because its first user would be its administrator. */
    private Connection open(String url, Properties login) throws SQLException {
        if (DatabaseAccess.accepts(url) && !DatabaseAccess.hosts(url).isEmpty()) {
            login.setProperty("IFEXISTS", "TRUE");
        }
        return connections.open(url, login);
    }
}
