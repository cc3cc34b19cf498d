package org.flotilladb.server.cli;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.Callable;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.ErrorFormatter;
import org.flotilladb.server.cli.connect.ConnectionOptions;
import org.flotilladb.server.cli.connect.NoMajorityException;
import org.flotilladb.server.cli.shell.output.OutputFormat;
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

    private static final String NODES = "SELECT * FROM FLOTILLA_STATUS()";
    private static final String BACKUPS = """
             UNION ALL SELECT 'database ' || B.DATABASE_NAME, N.NAME, CASE N.POSITION WHEN 1 THEN B.SCHEDULE
                WHEN 2 THEN CAST(B.AGE_SECONDS AS VARCHAR) WHEN 3 THEN COALESCE(CAST(B.UNSAVED_SECONDS AS VARCHAR), 'everything')
                ELSE B.STATE || ' ' || B.MESSAGE END
            FROM FLOTILLA_BACKUP_STATUS() B,
                (VALUES (1, 'backup_schedule'), (2, 'backup_age_seconds'), (3, 'backup_unsaved_seconds'),
                    (4, 'backup_result')) N(POSITION, NAME)""";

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
            throw new CliException("Not ready: " + missing + (missing.endsWith(".") ? "" : "."));
        }
        System.out.println("Ready: all Regions have all their replicas.");
        return 0;
    }

    private int printStatus() throws SQLException {
        try (Connection connection = connections.openCluster("status", url);
                Statement statement =
                        connection.createStatement(ResultSet.TYPE_SCROLL_INSENSITIVE, ResultSet.CONCUR_READ_ONLY);
                ResultSet rows = statement.executeQuery(NODES + (isAdministrator(connection) ? BACKUPS : ""))) {
            OutputFormat.printPlain(rows, System.out);
            rows.beforeFirst();
            printWarnings(rows);
        } catch (NoMajorityException e) {
            e.print(System.out);
            throw e;
        }
        return 0;
    }

    private static boolean isAdministrator(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet user = statement.executeQuery(
                        "SELECT IS_ADMIN FROM INFORMATION_SCHEMA.USERS WHERE UPPER(USER_NAME) = UPPER(CURRENT_USER)")) {
            return user.next() && user.getBoolean(1);
        }
    }

    /** In the table, the row of a missing node or a failed backup is easy to overlook. Programs read standard output only. */
    private static void printWarnings(ResultSet rows) throws SQLException {
        while (rows.next()) {
            if ("unreachable".equals(rows.getString("NAME"))) {
                System.err.println(
                        "Warning: no answer from the node at " + rows.getString("NODE") + " ("
                                + ErrorFormatter.oneLine(rows.getString("STATUS_VALUE"))
                                + "). The cluster continues without it: start this node again, or replace it if its directory is lost.");
            } else if ("backup_result".equals(rows.getString("NAME"))
                    && rows.getString("STATUS_VALUE").startsWith("FAILED")) {
                System.err.println("Warning: the backups of the " + rows.getString("NODE")
                        + " have failed. The row backup_result has the cause.");
            }
        }
    }
}
