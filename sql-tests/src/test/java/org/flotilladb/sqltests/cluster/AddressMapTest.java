package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.server.node.NodeOptions;
import org.flotilladb.server.node.NodeTiming;
import org.flotilladb.server.node.ServerNode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Clients of nodes that advertise an address at which nothing listens. */
@Timeout(120)
class AddressMapTest {
    private final String advertised = ReservedPorts.address();
    private final String first = ReservedPorts.address();
    private final String second = ReservedPorts.address();

    @TempDir
    private Path folder;

    @Test
    void sameAddressLeadsToTheClusterOfEachMap() throws SQLException {
        try (ServerNode node = start(first);
                ServerNode ofOtherCluster = start(second)) {
            for (String place : new String[] {"CLIENT", "NODE"}) {
                try (Connection one = connect(first, ";SQL_AT=" + place);
                        Connection other = connect(second, ";SQL_AT=" + place)) {
                    one.createStatement().execute("CREATE TABLE in_" + place + " (id INT)");
                    other.createStatement().execute("CREATE TABLE in_" + place + " (id INT)");
                }
            }
        }
    }

    @Test
    void clusterWithAnExposedAddressRejectsCodeAlsoThroughLoopback() throws SQLException {
        try (ServerNode node = start(first);
                Connection connection = connect(first, ",db2.invalid=127.0.0.1:1")) {
            SQLException refusal = assertThrows(
                    SQLException.class,
                    () -> connection.createStatement().execute("CREATE ALIAS root FOR 'java.lang.Math.sqrt'"));
            assertEquals("42501", refusal.getSQLState());
        }
    }

    @Test
    void failureNamesTheMappedAddress() {
        String message = assertThrows(SQLException.class, () -> connect(first, ";OPERATION_TIMEOUT_MS=300"))
                .getMessage();
        assertTrue(message.contains("mapped to " + first), message);
    }

    private ServerNode start(String listen) {
        return ServerNode.start(
                NodeOptions.of(folder.resolve(listen.replace(':', '-')), listen)
                        .withAdvertise(advertised)
                        .withTiming(NodeTiming.FAST),
                failure -> {},
                notice -> {});
    }

    private Connection connect(String reachable, String rest) throws SQLException {
        return DriverManager.getConnection(
                "jdbc:flotilla://" + advertised + "/main;ADDRESS_MAP=" + advertised + "=" + reachable + rest);
    }
}
