package org.flotilladb.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import org.flotilladb.base.ReservedPorts;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class Ipv6NodeTest {
    @Test
    void nodeServesClientsAtIpv6Address(@TempDir Path folder) throws Exception {
        assumeTrue(NetworkInterface.getByInetAddress(InetAddress.getByName("::1")) != null, "this machine has no IPv6");
        String address = ReservedPorts.address().replace("127.0.0.1", "[::1]");
        try (ServerNode node = ServerNode.start(NodeOptions.of(folder, address), failure -> {}, notice -> {});
                Connection connection = DriverManager.getConnection("jdbc:flotilla://" + address + "/main")) {
            assertEquals(address, JoiningNodesTest.value(connection, "SELECT ADDRESS FROM FLOTILLA.STORES"));
        }
    }
}
