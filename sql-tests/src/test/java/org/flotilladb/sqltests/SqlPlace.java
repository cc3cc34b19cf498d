package org.flotilladb.sqltests;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.server.node.NodeOptions;
import org.flotilladb.server.node.NodeTiming;
import org.flotilladb.server.node.ServerNode;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Where the sessions of a test run. */
public enum SqlPlace {
    /** In the process of the test, on a database in memory. */
    CLIENT,
    /** At a node that runs until the tests of the class have ended. */
    NODE;

    private static int databases;
    private static ServerNode node;
    private static Path folder;
    private static String address;

    /** The URL of a new database whose name begins like this. */
    public String url(String name) {
        return url(this, name);
    }

    private static synchronized String url(SqlPlace place, String name) {
        String unique = name + ++databases;
        return place == CLIENT ? "jdbc:flotilla:mem:" + unique : atNode(unique);
    }

    public static synchronized String atNode(String database) {
        if (node == null) {
            try {
                folder = Files.createTempDirectory("flotilla-sessions");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            address = ReservedPorts.address();
            node = ServerNode.start(
                    NodeOptions.of(folder, address).withTiming(NodeTiming.FAST), problem -> {}, notice -> {});
        }
        return "jdbc:flotilla://" + address + "/" + database + ";SQL_AT=NODE";
    }

    private static synchronized void stop() throws IOException {
        if (node != null) {
            node.close();
            node = null;
            try (Stream<Path> files = Files.walk(folder)) {
                files.sorted(Comparator.reverseOrder())
                        .forEach(file -> file.toFile().delete());
            }
        }
    }

    /** Stops the node. */
    public static final class NodeStop implements AfterAllCallback {
        @Override
        public void afterAll(ExtensionContext context) throws IOException {
            stop();
        }
    }
}
