package org.flotilladb.server.cli.connect;

import java.io.PrintStream;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import org.flotilladb.driver.cluster.NodeReports;
import org.flotilladb.proto.netty.ClientSecurity;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.shell.output.OutputFormat;

/**
 * Reports that no node of a cluster reaches a majority, so that it serves no statements. Contains the status of each
 * node.
 */
public final class NoMajorityException extends CliException {
    private static final long serialVersionUID = 1L;
    private static final String CANNOT_CONNECT = "08001";

    private final transient NodeReports reports;

    private NoMajorityException(NodeReports reports) {
        super(reports.problem());
        this.reports = reports;
    }

    /** An operation that needs a cluster with a majority. */
    interface Attempt<T> {
        T run() throws SQLException;
    }

    /**
     * Runs an operation unless no node reaches a majority. The nodes detect that in a second or two. A statement would
     * fail later and with a less helpful message.
     *
     * @param given a URL, with or without nodes, or the addresses of nodes
     * @param encryption returns how connections to the nodes are encrypted, and their user
     * @throws NoMajorityException when no node reaches a majority
     */
    static <T> T unless(String command, String given, Attempt<ClientSecurity> encryption, Attempt<T> attempt)
            throws SQLException {
        List<String> nodes = NodeAddresses.hosts(command, given);
        if (nodes.isEmpty()) {
            return attempt.run();
        }
        ClientSecurity security = encryption.run();
        NodeReports reports = NodeReports.ask(nodes, security);
        if (reports.problem() != null && !reports.isUndecided()) {
            throw new NoMajorityException(reports);
        }
        try {
            return attempt.run();
        } catch (SQLException e) {
            NodeReports since = CANNOT_CONNECT.equals(e.getSQLState()) ? NodeReports.ask(nodes, security) : null;
            if (since != null && since.problem() != null) {
                throw new NoMajorityException(since);
            }
            throw e;
        }
    }

    /** Prints the status of each node, in the columns of {@code FLOTILLA_STATUS()}. */
    public void print(PrintStream out) throws SQLException {
        try (ResultSet all = reports.rows()) {
            OutputFormat.printPlain(all, out);
        }
    }
}
