package org.flotilladb.tools.bench;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;

/** Reads the counters of {@code FLOTILLA_STATUS()}, summed over all nodes of a Flotilla database. */
final class NodeCounters {
    /**
     * The counters since the start of the nodes.
     *
     * @param syncs the number of fsyncs of the logs
     * @param logEntries the number of entries that commands have appended to the logs of Regions, without replicas
     * @param messages the number of messages between nodes
     * @param requests the number of requests that nodes received as messages; clients in the process of a node send
     *     fewer
     */
    record Sample(long syncs, long logEntries, long messages, long requests) {
        Sample minus(Sample earlier) {
            return new Sample(
                    syncs - earlier.syncs,
                    logEntries - earlier.logEntries,
                    messages - earlier.messages,
                    requests - earlier.requests);
        }
    }

    private final Connection connection;

    private NodeCounters(Connection connection) {
        this.connection = connection;
    }

    /** Returns null for a database without such counters. */
    static NodeCounters of(Connection connection) throws SQLException {
        return BenchmarkSchema.isFlotilla(connection) ? new NodeCounters(connection) : null;
    }

    Sample sample() throws SQLException {
        long syncs = 0;
        long logEntries = 0;
        long messages = 0;
        long requests = 0;
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT NAME, STATUS_VALUE FROM FLOTILLA_STATUS()")) {
            while (rows.next()) {
                switch (rows.getString(1)) {
                    case "syncs" -> syncs += rows.getLong(2);
                    case "log_entries" -> logEntries += rows.getLong(2);
                    case "messages_sent" -> messages += rows.getLong(2);
                    case "requests" -> requests += rows.getLong(2);
                    default -> {
                        // Other counters are ignored.
                    }
                }
            }
        }
        return new Sample(syncs, logEntries, messages, requests);
    }
}
