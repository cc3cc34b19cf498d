package org.flotilladb.server.cli;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.flotilladb.console.ConsoleServer;
import org.flotilladb.driver.UrlSecrets;
import org.flotilladb.server.cli.common.TerminalDetection;
import org.flotilladb.server.cli.common.UsageException;
import org.flotilladb.server.cli.connect.ConnectionOptions;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command {@code demo} opens a database with sample data and starts the shell. */
@Command(
        name = "demo",
        description = "Open a database with three Stores in this process, load sample data and start the shell.",
        footer = {
            "",
            "Try: SELECT c.city, COUNT(*) AS orders, SUM(l.quantity * l.price) AS total",
            "     FROM customers c JOIN orders o ON o.customer_id = c.id",
            "     JOIN order_lines l ON l.order_id = o.id GROUP BY c.city ORDER BY total DESC;"
        })
final class DemoCommand implements Callable<Integer> {

    @Option(names = "--memory", description = "Keep the data in memory.")
    private boolean memory;

    @Option(
            names = "--data",
            paramLabel = "DIR",
            defaultValue = "flotilla-data/demo",
            description = "Data directory (default: ${DEFAULT-VALUE}).")
    private Path data;

    @Option(
            names = "--customers",
            paramLabel = "N",
            defaultValue = "1000",
            description = "Number of customers in the sample data (default: ${DEFAULT-VALUE}).")
    private int customers;

    @Option(
            names = "--seed",
            paramLabel = "N",
            defaultValue = "7411",
            description = "Seed of the sample data (default: ${DEFAULT-VALUE}).")
    private long seed;

    @Option(names = "--url", hidden = true, description = "Another database to load, for tests.")
    private String otherUrl;

    @Override
    public Integer call() throws IOException, SQLException {
        if (customers < 1 || customers > 1_000_000) {
            throw new UsageException("--customers wants a number from 1 to 1000000, but got " + customers);
        }
        String url = url();
        try (Connection connection = DriverManager.getConnection(url)) {
            ConnectionOptions.printWarnings(connection);
            if (SampleData.isLoaded(connection)) {
                System.err.println("The database already has the sample data: " + UrlSecrets.hiddenIn(url));
            } else {
                System.err.println("Loading sample data into " + UrlSecrets.hiddenIn(url) + " ...");
                long startNs = System.nanoTime();
                new SampleData(seed, customers).load(connection);
                if (otherUrl == null) {
                    split(connection);
                }
                System.err.println(String.format(
                        Locale.ROOT,
                        "Loaded customers, products, orders and order_lines in %.1f s.",
                        (System.nanoTime() - startNs) / 1e9));
            }
            return runShell(connection, url);
        }
    }

    private static int runShell(Connection connection, String url) throws IOException, SQLException {
        try (ConsoleServer console = new ConsoleServer(
                new InetSocketAddress("127.0.0.1", 0), (database, login) -> DriverManager.getConnection(url, login))) {
            System.err.println("Console: " + console.address());
            if (TerminalDetection.isInteractive()) {
                System.err.println(
                        "For example:\n  SELECT city, COUNT(*) AS people FROM customers GROUP BY city ORDER BY"
                                + " people DESC;\n  SHOW TABLES;");
            }
            return ShellCommand.runStandardInput(connection, url);
        }
    }

    /** So little data would stay in one Region, and the demo shows how several ones are led and moved. */
    private static void split(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute("CALL FLOTILLA_SPLIT('PRODUCTS', 1)");
            statement.execute("CALL FLOTILLA_SPLIT('ORDERS', 1)");
        }
    }

    private String url() {
        if (otherUrl != null) {
            return otherUrl;
        }
        if (memory) {
            return "jdbc:flotilla:mem:demo;NODES=3";
        }
        // A relative path stays relative, because the user sees it and enters it again.
        String path = data.isAbsolute() || data.startsWith(".") ? data.toString() : "./" + data;
        // An existing directory keeps the number of Stores with which it was created.
        return "jdbc:flotilla:file:" + path + (Files.exists(data) ? "" : ";NODES=3");
    }
}
