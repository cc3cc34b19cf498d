package org.flotilladb.tools.bench;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;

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
        Map<String, Long> sums = sums(connection, "syncs", "log_entries", "messages_sent", "requests");
        ToLongFunction<String> sum = name -> sums.getOrDefault(name, 0L);
        return new Sample(
                sum.applyAsLong("syncs"),
                sum.applyAsLong("log_entries"),
                sum.applyAsLong("messages_sent"),
                sum.applyAsLong("requests"));
    }

    /** The result lacks the counters that no node reports. */
    static Map<String, Long> sums(Connection connection, String... names) throws SQLException {
        Map<String, Long> sums = new HashMap<>();
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT NAME, STATUS_VALUE FROM FLOTILLA_STATUS()")) {
            while (rows.next()) {
                if (List.of(names).contains(rows.getString(1))) {
                    sums.merge(rows.getString(1), rows.getLong(2), Long::sum);
                }
            }
        }
        return sums;
    }
}
