package org.flotilladb.server.cli.connect;

import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;
import org.flotilladb.driver.DatabaseAccess;
import org.flotilladb.server.cli.common.UsageException;

/**
 * Validates {@code HOST:PORT} arguments and builds URLs from them. It does not check whether the address can be
 * reached.
 */
public final class NodeAddresses {

    private NodeAddresses() {}

    public static void check(String option, String address) {
        if (!isAddress(address)) {
            throw new UsageException(
                    option + " wants HOST:PORT with a port from 1 to 65535, for example 127.0.0.1:7411, but got '"
                            + address + "'");
        }
    }

    /** Returns the JDBC URL for an argument, which is a URL or the addresses of the nodes of a cluster. */
    public static String url(String command, String given) {
        return isUrl(given) ? given : "jdbc:flotilla://" + String.join(",", nodes(command, given));
    }

    public static boolean isUrl(String given) {
        return given.startsWith("jdbc:");
    }

    /** Whether the argument has the form {@code HOST:PORT,HOST:PORT}. */
    public static boolean areNodes(String given) {
        return !isUrl(given) && Stream.of(given.split(",")).allMatch(NodeAddresses::isAddress);
    }

    /** Splits an argument into the addresses of nodes, and validates them. */
    public static List<String> nodes(String command, String given) {
        List<String> nodes = List.of(given.split(","));
        nodes.forEach(address -> check(command, address));
        return nodes;
    }

    /** Returns the nodes that the argument names. A URL without nodes has none. */
    public static List<String> hosts(String command, String given) throws SQLException {
        return isUrl(given) ? DatabaseAccess.hosts(given) : nodes(command, given);
    }

    private static boolean isAddress(String text) {
        int colon = text.lastIndexOf(':');
        return colon > 0 && isPort(text.substring(colon + 1));
    }

    private static boolean isPort(String text) {
        try {
            int port = Integer.parseInt(text);
            return port >= 1 && port <= 65535;
        } catch (NumberFormatException e) {
            return false;
        }
    }
}
