package org.flotilladb.server.node;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.Handshake;

/** The way to one node. It can be slow, or carry nothing, for the connections with certain handshakes. */
final class ThrottledLink implements AutoCloseable {
    static final Predicate<Handshake> CLIENTS = sender -> sender.getAddress().isEmpty();

    /** These connections carry 1 MB/s in each direction. */
    volatile Predicate<Handshake> slow = sender -> false;
    /** These connections lose their bytes without an error. */
    volatile Predicate<Handshake> cut = sender -> false;

    final AtomicLong slowBytes = new AtomicLong();

    private final ServerSocket entrance = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final Queue<Socket> sockets = new ConcurrentLinkedQueue<>();

    private interface Task {
        void run() throws IOException;
    }

    ThrottledLink(int nodePort) throws IOException {
        start(() -> {
            while (true) {
                Socket sender = entrance.accept();
                sockets.add(sender);
                start(() -> connect(sender, nodePort));
            }
        });
    }

    String address() {
        return "127.0.0.1:" + entrance.getLocalPort();
    }

    private static void start(Task task) {
        Thread thread = new Thread(() -> {
            try {
                task.run();
            } catch (IOException e) {
                // One side has closed its socket.
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    private void connect(Socket sender, int nodePort) throws IOException {
        try (sender;
                Socket node = new Socket(InetAddress.getLoopbackAddress(), nodePort)) {
            sender.setTcpNoDelay(true);
            node.setTcpNoDelay(true);
            DataInputStream in = new DataInputStream(sender.getInputStream());
            byte[] first = in.readNBytes(in.readInt());
            Handshake handshake = Envelope.parser()
                    .parseFrom(first, Long.BYTES, first.length - Long.BYTES)
                    .getHandshake();
            DataOutputStream out = new DataOutputStream(node.getOutputStream());
            out.writeInt(first.length);
            out.write(first);
            start(() -> carry(node, sender, handshake));
            carry(sender, node, handshake);
        }
    }

    private void carry(Socket from, Socket to, Handshake handshake) throws IOException {
        byte[] buffer = new byte[20_000];
        try (to) {
            for (int count; (count = from.getInputStream().read(buffer)) > 0; ) {
                if (!cut.test(handshake)) {
                    to.getOutputStream().write(buffer, 0, count);
                }
                if (slow.test(handshake)) {
                    slowBytes.addAndGet(count);
                    LockSupport.parkNanos(count * 1000L);
                }
            }
        }
    }

    @Override
    public void close() throws IOException {
        entrance.close();
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}
