package org.flotilladb.server.node;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.ThreadLocalRandom;

/** Finds loopback addresses with free ports for the nodes of a test. */
public final class FreeAddresses {
    private static final int FIRST_PORT = 12_000;
    /** Clients get their ports from above this one, and could take that of a stopped node. */
    private static final int END_PORT = 32_000;

    private FreeAddresses() {}

    /** Returns the addresses in ascending order, as text. */
    public static List<String> find(int count) throws IOException {
        TreeSet<String> addresses = new TreeSet<>();
        for (int attempt = 0; addresses.size() < count; attempt++) {
            int port = ThreadLocalRandom.current().nextInt(FIRST_PORT, END_PORT);
            try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getByName("127.0.0.1"))) {
                addresses.add("127.0.0.1:" + socket.getLocalPort());
            } catch (BindException e) {
                if (attempt > 1000) {
                    throw e;
                }
            }
        }
        return new ArrayList<>(addresses);
    }
}
