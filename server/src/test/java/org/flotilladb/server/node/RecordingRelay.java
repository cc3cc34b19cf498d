package org.flotilladb.server.node;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.UnaryOperator;

/** A forwarded port that records all frames, and may change them. */
final class RecordingRelay implements AutoCloseable {
    /** Gets each frame without its length. */
    volatile UnaryOperator<byte[]> change = frame -> frame;

    private final ByteArrayOutputStream seen = new ByteArrayOutputStream();
    private final ServerSocket entrance = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final Queue<Socket> sockets = new ConcurrentLinkedQueue<>();

    RecordingRelay(String node) throws IOException {
        int port = Integer.parseInt(node.substring(node.lastIndexOf(':') + 1));
        Thread.ofVirtual().start(() -> {
            try {
                while (true) {
                    Socket client = entrance.accept();
                    sockets.add(client);
                    Socket server = new Socket(InetAddress.getLoopbackAddress(), port);
                    sockets.add(server);
                    Thread.ofVirtual().start(() -> carry(client, server));
                    Thread.ofVirtual().start(() -> carry(server, client));
                }
            } catch (IOException e) {
                // The relay is closed.
            }
        });
    }

    String address() {
        return "127.0.0.1:" + entrance.getLocalPort();
    }

    /** One character for each byte. */
    String seen() {
        return seen.toString(StandardCharsets.ISO_8859_1);
    }

    private void carry(Socket from, Socket to) {
        try (to) {
            to.setTcpNoDelay(true);
            DataInputStream in = new DataInputStream(from.getInputStream());
            while (true) {
                byte[] frame = change.apply(in.readNBytes(in.readInt()));
                seen.writeBytes(frame);
                to.getOutputStream()
                        .write(ByteBuffer.allocate(Integer.BYTES + frame.length)
                                .putInt(frame.length)
                                .put(frame)
                                .array());
            }
        } catch (IOException e) {
            // One side has closed its socket.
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
