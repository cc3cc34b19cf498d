package org.flotilladb.sqltests.processes;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongSupplier;

/**
 * A proxy between the nodes of a cluster of processes. Nodes reach each other through ports of this JVM. The proxy can
 * hold back the data between one node and the others. It forwards them later, as a network repeats lost packets.
 * Clients can always reach every node. Linux only, because it needs the process of each connection. Safe for use by
 * many threads.
 */
final class FaultyProxy implements AutoCloseable {
    private static final int BUFFER_BYTES = 1 << 16;

    /** The process id of each node; 0 for a stopped node. */
    private final List<LongSupplier> pids = new CopyOnWriteArrayList<>();

    private final Set<ServerSocket> servers = ConcurrentHashMap.newKeySet();
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private final Set<KillPoint> killPoints = ConcurrentHashMap.newKeySet();
    private int cutOff = -1;

    /**
     * Adds the next node, which listens on {@code port}, and returns the port of the proxy for it.
     *
     * @param pid the process id of the node, or 0 if it is stopped
     */
    int add(LongSupplier pid, int port) throws IOException {
        int node = pids.size();
        pids.add(pid);
        ServerSocket server = new ServerSocket(0, 100, InetAddress.getByName("127.0.0.1"));
        servers.add(server);
        start("link to node " + node, () -> accept(server, node, port));
        return server.getLocalPort();
    }

    /** Observes the messages of a client on all connections that it opens later. */
    void watch(KillPoint killPoint) {
        killPoints.add(killPoint);
    }

    /** Holds back all data between this node and the others. Restores the node that was cut off before. */
    synchronized void cutOff(int node) {
        cutOff = node;
        notifyAll();
    }

    /** Forwards all data. */
    synchronized void heal() {
        cutOff(-1);
    }

    private synchronized void awaitPassage(int from, int to) throws InterruptedException {
        // Connections of clients are never cut.
        while (from >= 0 && (cutOff == from || cutOff == to)) {
            wait();
        }
    }

    private void accept(ServerSocket server, int node, int port) {
        while (true) {
            try {
                Socket from = server.accept();
                sockets.add(from);
                start("link", () -> connect(from, node, port));
            } catch (IOException e) {
                return;
            }
        }
    }

    private void connect(Socket from, int node, int port) {
        Socket to = new Socket();
        sockets.add(to);
        try {
            String inode = null;
            // A table that changes while it is read may lack a line.
            for (int attempt = 0; inode == null && attempt < 3; attempt++) {
                inode = inode(from);
            }
            int asker = owner(inode);
            awaitPassage(asker, node);
            to.connect(new InetSocketAddress("127.0.0.1", port));
            from.setTcpNoDelay(true);
            to.setTcpNoDelay(true);
            start("link back", () -> copy(to, from, asker, node));
            KillPoint killPoint = asker < 0 ? killPointOf(inode) : null;
            if (killPoint == null) {
                copy(from, to, asker, node);
            } else {
                killPoint.copy(from.getInputStream(), to.getOutputStream());
                end(from, to);
            }
        } catch (IOException e) {
            end(from, to);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            end(from, to);
        }
    }

    private void copy(Socket from, Socket to, int asker, int node) {
        byte[] buffer = new byte[BUFFER_BYTES];
        try {
            InputStream in = from.getInputStream();
            OutputStream out = to.getOutputStream();
            for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
                awaitPassage(asker, node);
                out.write(buffer, 0, count);
            }
        } catch (IOException e) {
            // One side has closed the connection, so the other one is closed below.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            end(from, to);
        }
    }

    private void end(Socket one, Socket other) {
        for (Socket socket : List.of(one, other)) {
            sockets.remove(socket);
            end(socket);
        }
    }

    private static void end(Closeable socket) {
        try {
            socket.close();
        } catch (IOException e) {
            // The proxy treats the connection as closed.
        }
    }

    /** Returns the index of the node that has opened this connection, or -1. */
    private int owner(String inode) {
        for (int node = 0; node < pids.size(); node++) {
            if (hasOpened(pids.get(node).getAsLong(), inode)) {
                return node;
            }
        }
        return -1;
    }

    /** Returns the {@link KillPoint} of the client that has opened this connection, or null. */
    private KillPoint killPointOf(String inode) {
        return killPoints.stream()
                .filter(killPoint -> hasOpened(killPoint.pid(), inode))
                .findFirst()
                .orElse(null);
    }

    private static boolean hasOpened(long pid, String inode) {
        return inode != null && opened(pid).contains("socket:[" + inode + "]");
    }

    /** Returns the inode of the other end of a connection, or null. Connections to different ports can share a local one. */
    private static String inode(Socket accepted) throws IOException {
        String local = String.format("%04X", accepted.getPort());
        String remote = String.format("%04X", accepted.getLocalPort());
        for (String table : List.of("/proc/net/tcp", "/proc/net/tcp6")) {
            for (String line : Files.readAllLines(Path.of(table))) {
                String[] fields = line.trim().split("\\s+");
                if (fields.length > 9
                        && fields[1].endsWith(":" + local)
                        && fields[2].endsWith(":" + remote)
                        && !fields[9].equals("0")) {
                    return fields[9];
                }
            }
        }
        return null;
    }

    private static Set<String> opened(long pid) {
        Set<String> targets = new HashSet<>();
        try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(Path.of("/proc", Long.toString(pid), "fd"))) {
            for (Path descriptor : descriptors) {
                try {
                    targets.add(Files.readSymbolicLink(descriptor).toString());
                } catch (IOException e) {
                    // The descriptor was closed in the meantime.
                }
            }
        } catch (IOException e) {
            // The process has ended.
        }
        return targets;
    }

    private static void start(String name, Runnable work) {
        Thread thread = new Thread(work, name);
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() {
        servers.forEach(FaultyProxy::end);
        sockets.forEach(FaultyProxy::end);
        heal();
    }
}
