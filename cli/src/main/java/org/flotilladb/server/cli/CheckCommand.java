package org.flotilladb.server.cli;

import java.io.PrintStream;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.concurrent.Callable;
import org.flotilladb.engine.Progress;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.ErrorFormatter;
import org.flotilladb.server.cli.common.ProgressPrinter;
import org.flotilladb.server.cli.connect.ConnectionOptions;
import org.flotilladb.server.cli.connect.NoMajorityException;
import org.flotilladb.server.cli.connect.NodeAddresses;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/**
 * The command {@code check} compares the rows of a database with its index entries and foreign keys. Administrators use
 * it.
 */
@Command(
        name = "check",
        description = {
            "Compare all rows with their index entries and foreign keys at one moment.",
            "Other clients may continue to write. The exit code is 1 if data are wrong."
        })
final class CheckCommand implements Callable<Integer> {

    @Parameters(
            index = "0",
            paramLabel = "URL",
            description = "A jdbc:flotilla: URL, or HOST:PORT,HOST:PORT of a cluster for its oldest database.")
    private String url;

    @Parameters(index = "1", arity = "0..1", paramLabel = "TABLE", description = "One table only.")
    private String table;

    @Mixin
    private ConnectionOptions connections;

    @Override
    public Integer call() throws SQLException {
        String function = table == null ? "FLOTILLA_CHECK()" : "FLOTILLA_CHECK(?)";
        try (Connection connection = connections.openExisting("check", url);
                PreparedStatement statement = connection.prepareStatement("SELECT * FROM " + function)) {
            for (String name : ConnectionOptions.otherDatabases(connection, url)) {
                System.err.println("Warning: the database " + ErrorFormatter.oneLine(name)
                        + " was not checked. Check it with the URL " + NodeAddresses.url("check", url) + "/"
                        + ErrorFormatter.oneLine(name));
            }
            if (table != null) {
                statement.setString(1, table);
            }
            Progress.listen(new ProgressPrinter(System.err, System::nanoTime)::print);
            try (ResultSet findings = statement.executeQuery()) {
                return print(findings, System.out);
            } finally {
                Progress.listen(null);
            }
        } catch (NoMajorityException e) {
            // Standard output is reserved for errors in the data.
            e.print(System.err);
            throw e;
        }
    }

    private static int print(ResultSet findings, PrintStream out) throws SQLException {
        boolean damage = false;
        String summary = "";
        while (findings.next()) {
            if (findings.getString("FINDING").equals("SUMMARY")) {
                summary = findings.getString("MESSAGE");
            } else {
                damage |= findings.getBoolean("DAMAGE");
                out.println(line(findings));
            }
        }
        if (damage) {
            throw new CliException(summary);
        }
        out.println(summary);
        return 0;
    }

    /** Formats a finding: the table, the error, and the key for an analysis of the storage. */
    private static String line(ResultSet finding) throws SQLException {
        StringBuilder line = new StringBuilder(finding.getBoolean("DAMAGE") ? "wrong: " : "left over: ");
        append(line, "", finding.getString("TABLE_NAME"));
        append(line, "primary key ", finding.getString("PRIMARY_KEY"));
        append(line, "index ", finding.getString("INDEX_NAME"));
        line.append(finding.getString("MESSAGE"));
        String key = finding.getString("HEX_KEY");
        return ErrorFormatter.oneLine(line + (key == null ? "" : " (key " + key + ")"));
    }

    private static void append(StringBuilder line, String what, String value) {
        if (value != null) {
            line.append(what).append(value).append(": ");
        }
    }
}
