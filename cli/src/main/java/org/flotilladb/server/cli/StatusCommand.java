package org.flotilladb.server.cli;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.Callable;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.ErrorFormatter;
import org.flotilladb.server.cli.common.TerminalDetection;
import org.flotilladb.server.cli.connect.ConnectionOptions;
import org.flotilladb.server.cli.connect.NoMajorityException;
import org.flotilladb.server.cli.shell.RowPrinter;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command {@code status} prints the status of each node of a database. */
@Command(
        name = "status",
        description = {
            "Print the status of each node.",
            "Without a majority of the nodes, it names the missing ones and the exit code is 1."
        })
final class StatusCommand implements Callable<Integer> {

    @Parameters(paramLabel = "URL", description = "A jdbc:flotilla: URL, or HOST:PORT,HOST:PORT of a cluster.")
    private String url;

    @Option(
            names = "--ready",
            description =
                    "Print only whether the named nodes serve and all Regions have all their replicas. If not, the"
                            + " exit code is 1.")
    private boolean ready;

    @Mixin
    private ConnectionOptions connections;

    @Override
    public Integer call() throws SQLException {
        return ready ? printReadiness() : printStatus();
    }

    private int printReadiness() throws SQLException {
        String missing = connections.notReady("status", url);
        if (missing != null) {
            throw new CliException("Not ready: " + missing + ".");
        }
        System.out.println("Ready: all Regions have all their replicas.");
        return 0;
    }

    private int printStatus() throws SQLException {
        try (Connection connection = connections.openCluster("status", url);
                Statement statement =
                        connection.createStatement(ResultSet.TYPE_SCROLL_INSENSITIVE, ResultSet.CONCUR_READ_ONLY);
                ResultSet rows = statement.executeQuery("SELECT * FROM FLOTILLA_STATUS()")) {
            RowPrinter printer = TerminalDetection.isInteractive() ? RowPrinter.TABLE : RowPrinter.TABS;
            printer.print(rows, System.out);
            rows.beforeFirst();
            printMissingNodes(rows);
        } catch (NoMajorityException e) {
            e.print(System.out);
            throw e;
        }
        return 0;
    }

    /** In the table, the row of a missing node is easy to overlook. Programs read standard output only. */
    private static void printMissingNodes(ResultSet rows) throws SQLException {
        while (rows.next()) {
            if ("unreachable".equals(rows.getString("NAME"))) {
                System.err.println("Warning: no answer from the node at " + rows.getString("NODE") + " ("
                        + ErrorFormatter.oneLine(rows.getString("STATUS_VALUE"))
                        + "). The cluster continues without it: start this node again.");
            }
        }
    }
}
