package org.flotilladb.sqltests.comparison;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.flotilladb.base.ReservedPorts;

/** Where the session of the application runs. In a cluster, its neighbor has another client and mirror, like another process. */
enum ComparedPlace {
    MEMORY,
    FILE,
    CLIENT,
    SESSION_AT_NODE,
    REPLICA;

    /** Each seed has its own database. */
    String url(Nodes nodes, long seed) {
        String database = "compared" + seed;
        return switch (this) {
            case MEMORY -> "jdbc:flotilla:mem:" + database;
            case FILE -> "jdbc:flotilla:file:" + nodes.folder.resolve(database);
            case CLIENT -> "jdbc:flotilla://" + nodes.addresses.get(0) + "/" + database + ";SQL_AT=CLIENT";
            case SESSION_AT_NODE -> "jdbc:flotilla://" + nodes.addresses.get(0) + "/" + database + ";SQL_AT=NODE";
            // Successive runs take different nodes, so at most one of two leads the Placement Driver.
            case REPLICA -> nodes.url(Math.floorMod(seed, nodes.addresses.size())) + ";DATABASE=" + database;
        };
    }

    String urlOfNeighbor(Nodes nodes, long seed) {
        return this == MEMORY || this == FILE
                ? url(nodes, seed)
                : CLIENT.url(nodes, seed).replace("127.0.0.1", "localhost");
    }

    /** Three nodes in this process. */
    static final class Nodes implements AutoCloseable {
        private final Path folder;
        private final List<String> addresses =
                Stream.generate(ReservedPorts::address).limit(3).toList();
        private final List<Connection> connections;

        Nodes(Path folder) throws SQLException {
            this.folder = folder;
            List<CompletableFuture<Connection>> starting = Stream.of(0, 1, 2)
                    .map(node -> CompletableFuture.supplyAsync(() -> start(node), task -> new Thread(task).start()))
                    .toList();
            connections = starting.stream().map(CompletableFuture::join).toList();
            // The leaders would follow the writes of a replica, which then skips the shortcuts of a follower.
            ComparedRun.execute(connections.get(0), "CALL FLOTILLA_SET_PLACEMENT('balance', FALSE)");
        }

        private Connection start(int node) {
            try {
                return DriverManager.getConnection(url(node));
            } catch (SQLException e) {
                throw new CompletionException(e);
            }
        }

        private String url(int node) {
            return "jdbc:flotilla:node:" + folder.resolve("n" + node) + ";LISTEN=" + addresses.get(node) + ";PEERS="
                    + String.join(",", addresses) + ";SERVE_SESSIONS=TRUE";
        }

        @Override
        public void close() throws SQLException {
            for (Connection connection : connections) {
                connection.close();
            }
        }
    }
}
