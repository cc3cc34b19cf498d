import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Arrays;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.locks.LockSupport;

/** Forwards loopback ports, and adds -DtripMs (1) to each round trip. Arguments: FROM:TO ... It needs neither root nor netem. */
class DelayedLinks {
    private static final long ONE_WAY_NS = Long.getLong("tripMs", 1) * 500_000;

    private record Chunk(byte[] bytes, long dueNs) {}

    private interface Task {
        void run() throws IOException, InterruptedException;
    }

    public static void main(String[] links) throws IOException {
        for (String link : links) {
            int[] ports = Arrays.stream(link.split(":")).mapToInt(Integer::parseInt).toArray();
            ServerSocket entrance = new ServerSocket(ports[0], 100, InetAddress.getLoopbackAddress());
            start(() -> {
                while (true) {
                    Socket sender = entrance.accept();
                    start(() -> {
                        try (sender; Socket receiver = new Socket(InetAddress.getLoopbackAddress(), ports[1])) {
                            start(() -> carry(receiver, sender));
                            carry(sender, receiver);
                        }
                    });
                }
            });
        }
    }

    /** Reads on another thread, so that the delays of successive chunks overlap. */
    private static void carry(Socket from, Socket to) throws IOException, InterruptedException {
        BlockingQueue<Chunk> chunks = new ArrayBlockingQueue<>(256);
        start(() -> {
            try {
                byte[] buffer = new byte[65_536];
                for (int count; (count = from.getInputStream().read(buffer)) > 0; ) {
                    chunks.put(new Chunk(Arrays.copyOf(buffer, count), System.nanoTime() + ONE_WAY_NS));
                }
            } finally {
                chunks.put(new Chunk(null, 0));
            }
        });
        try (to) {
            to.setTcpNoDelay(true);
            for (Chunk chunk; (chunk = chunks.take()).bytes != null; to.getOutputStream().write(chunk.bytes)) {
                while (chunk.dueNs - System.nanoTime() > 0) {
                    LockSupport.parkNanos(chunk.dueNs - System.nanoTime());
                }
            }
        }
    }

    private static void start(Task task) {
        new Thread(() -> {
            try {
                task.run();
            } catch (IOException | InterruptedException e) {
                // One side has closed its socket.
            }
        }).start();
    }
}
