package org.flotilladb.server.node.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(300)
class HttpPortTest {
    private final List<Socket> sockets = new ArrayList<>();
    private final Semaphore askedForSlow = new Semaphore(0);
    private final CompletableFuture<WebResponse> slow = new CompletableFuture<>();
    private HttpPort http;

    @BeforeEach
    void open() throws IOException {
        http = new HttpPort(
                new InetSocketAddress("127.0.0.1", 0),
                Map.of(
                        "/quick", () -> CompletableFuture.completedFuture(WebResponse.text(200, "here")),
                        "/slow",
                                () -> {
                                    askedForSlow.release();
                                    return slow;
                                }));
    }

    @AfterEach
    void close() throws IOException {
        http.close();
        for (Socket socket : sockets) {
            socket.close();
        }
    }

    private Socket send(String text) throws IOException {
        Socket socket = new Socket("127.0.0.1", http.port());
        sockets.add(socket);
        socket.getOutputStream().write(text.getBytes(StandardCharsets.ISO_8859_1));
        return socket;
    }

    /** Empty if the port has closed the connection without a response. */
    private static String response(Socket socket) throws IOException {
        try {
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        } catch (SocketException reset) {
            return "";
        }
    }

    private String ask(String line) throws IOException {
        return response(send(line + " HTTP/1.0\r\n\r\n"));
    }

    private static void assertStatus(int status, String response) {
        assertTrue(response.startsWith("HTTP/1.1 " + status), response);
    }

    @Test
    void pageIsServedWhileOthersWait() throws IOException {
        for (int i = 0; i < 10; i++) {
            send("GET /slow HTTP/1.0\r\n\r\n");
            send("GET /quick HTTP/1.1\r\nContent-Length: 10\r\n\r\n");
        }
        assertTrue(ask("GET /quick?probe=1").matches("(?s)HTTP/1.1 200 .*\r\n\r\nhere\n"));
        assertTrue(ask("HEAD /quick").matches("(?s)HTTP/1.1 200 .*\r\n\r\n"));
        assertStatus(200, ask("OPTIONS /quick?load=100%|high"));
        assertStatus(405, ask("POST /quick"));
        assertTrue(ask("GET /").matches("(?s)HTTP/1.1 404 .*ask for /quick or /slow.*"));
    }

    @Test
    void stalledClientsMakeRoomAndWaitingProbeStays() throws IOException {
        Socket probe = send("GET /slow HTTP/1.0\r\n\r\n");
        askedForSlow.acquireUninterruptibly();
        Socket oldest = send("GET /qui");
        for (int i = 0; i < OpenExchanges.MAX_CONNECTIONS; i++) {
            send("GET /qui");
        }
        assertStatus(200, ask("GET /quick"));
        slow.complete(WebResponse.text(503, "late"));

        assertStatus(503, response(probe));
        oldest.getOutputStream().write("ck HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.UTF_8));
        assertEquals("", response(oldest));
    }

    @Test
    void incompleteBodiesHoldLimitedMemory() throws IOException {
        String allButOneByte = "POST /quick HTTP/1.1\r\nContent-Length: " + HttpExchange.MAX_BODY_BYTES + "\r\n\r\n"
                + "x".repeat(HttpExchange.MAX_BODY_BYTES - 1);
        Socket small = send("GET /qui");
        Socket oldest = send(allButOneByte);
        for (long i = 0; i < OpenExchanges.MAX_HELD_BYTES / HttpExchange.MAX_BODY_BYTES; i++) {
            send(allButOneByte);
        }
        assertEquals("", response(oldest));

        small.getOutputStream().write("ck HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.UTF_8));
        assertStatus(200, response(small));
    }

    @Test
    void clientMayEndItsOutputAfterTheRequest() throws IOException {
        Socket netcat = send("GET /slow HTTP/1.0\r\n\r\n");
        netcat.shutdownOutput();
        askedForSlow.acquireUninterruptibly();
        slow.complete(WebResponse.text(200, "late"));
        assertStatus(200, response(netcat));
    }

    @Test
    void requestsAboveTheLimitsAndMalformedOnesAreRefused() throws IOException {
        assertStatus(431, ask("GET /" + "x".repeat(5000)));
        assertStatus(431, response(send("GET /quick HTTP/1.1\r\nCookie: " + "x".repeat(40_000) + "\r\n\r\n")));
        assertStatus(413, response(send("POST /quick HTTP/1.1\r\nContent-Length: 9000000000\r\n\r\n")));
        String chunk = "100000\r\n" + "x".repeat(1 << 20) + "\r\n";
        assertStatus(413, response(send("POST /quick HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n" + chunk + chunk)));
        assertStatus(400, ask("GET /%zz"));
        assertStatus(400, response(send("GET /quick HTTP/1.1\r\nContent-Length: -1\r\n\r\n")));
        assertStatus(400, response(send("hello\r\n\r\n")));
    }

    @Test
    void damagedRequestsGetAnErrorOrAnEnd() throws IOException {
        long seed = Long.getLong("flotilla.seed", 1);
        Random random = new Random(seed);
        for (int i = 0; i < 200; i++) {
            StringBuilder request = new StringBuilder(
                    "GET /quick?a=b HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\nab");
            request.setCharAt(random.nextInt(request.length()), (char) random.nextInt(256));
            try (Socket socket = send(request.toString())) {
                socket.shutdownOutput();
                assertFalse(response(socket).contains("HTTP/1.1 500"), "seed " + seed + ": " + request);
            }
        }
        assertStatus(200, ask("GET /quick"));
    }

    @Test
    @Tag("heavy")
    void incompleteRequestIsClosed() throws IOException {
        assertEquals("", response(send("GET /qui")));
        assertStatus(200, ask("GET /quick"));
    }
}
