package org.flotilladb.proto.netty;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MessageHandler;
import org.flotilladb.proto.MessageHandler.Responder;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.NodeStatusRequest;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.ResponseWait;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A single caller reads its own responses. Its waits end as they do when the thread of the loop reads them. */
@Timeout(300)
class CallerDrivenLoopTest {
    private static final Envelope ANSWERED = Envelope.newBuilder()
            .setStatusRequest(NodeStatusRequest.getDefaultInstance())
            .build();
    private static final Envelope HELD = Envelope.newBuilder()
            .setRegionRequest(RegionRequest.getDefaultInstance())
            .build();
    private static final long LONG_MS = 120_000;

    private final NettyThreads serverThreads = new NettyThreads("test-server", 1);
    private final NettyThreads threads = NettyThreads.ofClient("test-client");
    private final NettyTransport transport =
            new NettyTransport(threads, HandshakePolicy.CLIENT, ClientSecurity.NONE, threads::close);
    private final CompletableFuture<Void> held = new CompletableFuture<>();
    private NettyServer server;

    @BeforeEach
    void serve() throws IOException {
        server = NettyServer.bind(
                serverThreads,
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                HandshakePolicy.CLIENT,
                ServerSecurity.NONE,
                new MessageHandler() {
                    @Override
                    public void onMessage(Envelope message) {}

                    @Override
                    public void onRequest(Envelope request, Responder responder) {
                        if (request.equals(HELD)) {
                            held.complete(null);
                        } else {
                            responder.respond(request);
                        }
                    }
                });
    }

    @AfterEach
    void close() {
        transport.close();
        server.close();
        serverThreads.close();
    }

    @Test
    void responseArrivesAlthoughCallerDoesNotRead() throws Exception {
        borrowLoop();
        assertNotEquals(Thread.currentThread(), send(ANSWERED, LONG_MS).get());
    }

    @Test
    void timeoutEndsWait() throws Exception {
        borrowLoop();
        assertEquals(MessageTransport.Failure.Kind.TIMED_OUT, await(send(HELD, 50)));
    }

    @Test
    void interruptEndsWaitAndKeepsConnection() throws Exception {
        var unused = held.thenRun(Thread.currentThread()::interrupt);
        borrowLoop();
        assertThrows(InterruptedException.class, () -> await(send(HELD, LONG_MS)));
        borrowLoop();
    }

    @Test
    void lostConnectionEndsWait() throws Exception {
        var unused = held.thenRunAsync(server::close);
        borrowLoop();
        assertEquals(MessageTransport.Failure.Kind.LOST, await(send(HELD, LONG_MS)));
    }

    @Test
    void closeEndsWaitAndThread() throws Exception {
        var unused = held.thenRunAsync(transport::close);
        borrowLoop();
        assertEquals(MessageTransport.Failure.Kind.CLOSED, await(send(HELD, LONG_MS)));
        threads.group().terminationFuture().get();
    }

    @Test
    void waitingCallerServesOtherThreads() throws Exception {
        CompletableFuture<Object> other = held.thenComposeAsync(none -> send(ANSWERED, LONG_MS));
        borrowLoop();
        var unused = send(HELD, LONG_MS);
        assertInstanceOf(Thread.class, await(other));
    }

    private void borrowLoop() throws Exception {
        Object reader;
        do {
            reader = assertInstanceOf(Thread.class, await(send(ANSWERED, LONG_MS)));
        } while (reader != Thread.currentThread());
    }

    private static Object await(CompletableFuture<Object> outcome) throws Exception {
        ResponseWait.begin(outcome);
        return outcome.get();
    }

    /** The outcome is the thread that has read the response, or the kind of the failure. */
    private CompletableFuture<Object> send(Envelope request, long timeoutMs) {
        CompletableFuture<Object> outcome = new CompletableFuture<>();
        transport.request(
                "127.0.0.1:" + server.address().getPort(), request, timeoutMs, new MessageTransport.ResponseHandler() {
                    @Override
                    public void onResponse(Envelope response) {
                        outcome.complete(Thread.currentThread());
                    }

                    @Override
                    public void onFailure(MessageTransport.Failure failure) {
                        outcome.complete(failure.kind());
                    }
                });
        return outcome;
    }
}
