package org.flotilladb.base;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Reserves ports for the nodes of tests until this JVM ends. Safe for use by many threads.
 *
 * <p>A list of peers needs its ports before the first node starts, and a restarted node needs its port again. So each
 * port stays bound by a socket with SO_REUSEADDR that never listens. The system gives such a port to no other client
 * or test, and refuses connections to it. A node of any process can listen on it, because nodes set SO_REUSEADDR too.
 * On Windows, Java shares no port, so a port is only known to have been free.
 */
public final class ReservedPorts {
    /** Keeps the sockets reachable: the garbage collector would close them. */
    private static final Map<Integer, Socket> RESERVATIONS = new HashMap<>();

    private ReservedPorts() {}

    public static synchronized int port() {
        try {
            Socket reservation = new Socket();
            reservation.setReuseAddress(true);
            // BSD lets two sockets share a port only if one of them has the wildcard address.
            reservation.bind(new InetSocketAddress(0));
            int port = reservation.getLocalPort();
            // The stories of .ci/life run without JUnit, which has a class for this.
            if (System.getProperty("os.name").startsWith("Windows")) {
                reservation.close();
            }
            return RESERVATIONS.putIfAbsent(port, reservation) == null ? port : port();
        } catch (IOException e) {
            throw new UncheckedIOException("no port can be reserved", e);
        }
    }

    public static List<Integer> ports(int count) {
        return Stream.generate(ReservedPorts::port).limit(count).toList();
    }

    /** Returns {@code 127.0.0.1:PORT}. */
    public static String address() {
        return "127.0.0.1:" + port();
    }

    /** Returns the addresses sorted as text, which is the order of node ids. */
    public static List<String> addresses(int count) {
        return Stream.generate(ReservedPorts::address).limit(count).sorted().toList();
    }
}
