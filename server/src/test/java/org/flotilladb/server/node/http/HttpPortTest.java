package org.flotilladb.server.node.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.server.node.http.HttpPort.Page;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(300)
class HttpPortTest {
    private final int port = ReservedPorts.port();

    private HttpPort open() throws IOException {
        return new HttpPort(
                new InetSocketAddress("127.0.0.1", port),
                Map.of(
                        "/quick",
                        () -> CompletableFuture.completedFuture(new Page(200, "here")),
                        "/never",
                        CompletableFuture::new));
    }

    private Socket send(String text) throws IOException {
        Socket socket = new Socket("127.0.0.1", port);
        socket.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
        return socket;
    }

    private String ask(String line) throws IOException {
        try (Socket socket = send(line + " HTTP/1.0\r\n\r\n")) {
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Test
    void pageIsServedWhileOthersWait() throws IOException {
        List<Socket> waiting = new ArrayList<>();
        try (HttpPort http = open()) {
            for (int i = 0; i < 10; i++) {
                waiting.add(send("GET /never HTTP/1.0\r\n\r\n"));
            }
            assertTrue(ask("GET /quick?probe=1").matches("(?s)HTTP/1.1 200 .*\r\n\r\nhere\n"));
            assertTrue(ask("HEAD /quick").matches("(?s)HTTP/1.1 200 .*\r\n\r\n"));
            assertTrue(ask("POST /quick").startsWith("HTTP/1.1 405"));
            assertTrue(ask("GET /").matches("(?s)HTTP/1.1 404 .*ask for /never or /quick.*"));
        } finally {
            for (Socket socket : waiting) {
                socket.close();
            }
        }
    }

    @Test
    @Tag("heavy")
    void incompleteRequestIsClosed() throws IOException {
        try (HttpPort http = open();
                Socket stalled = send("GET /qui")) {
            assertEquals(-1, stalled.getInputStream().read());
            assertTrue(ask("GET /quick").startsWith("HTTP/1.1 200"));
        }
    }
}
