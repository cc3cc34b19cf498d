package org.flotilladb.proto.netty;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.flotilladb.base.threads.ThreadFaults;
import org.flotilladb.proto.ClusterInfoResponse;
import org.flotilladb.proto.ClusterInit;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.GetRequest;
import org.flotilladb.proto.GetResponse;
import org.flotilladb.proto.Handshake;
import org.flotilladb.proto.MessageHandler;
import org.flotilladb.proto.MessageTransport.Failure;
import org.flotilladb.proto.MessageTransport.ResponseHandler;
import org.flotilladb.proto.NodeStatusRequest;
import org.flotilladb.proto.NodeStatusResponse;
import org.flotilladb.proto.PlacementError;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.RaftBatch;
import org.flotilladb.proto.RegionError;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.netty.socket.BackgroundNameResolver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Requests and messages over loopback connections, their failures, and their limits. */
@Timeout(300)
class NettyTransportTest {
    private static final long LONG_MS = 30_000;

    private final NettyThreads threads = new NettyThreads("test-net", 2);
    private final NettyTransport transport =
            new NettyTransport(threads, HandshakePolicy.CLIENT, ClientSecurity.NONE, () -> {});

    private final Socket deaf = new Socket();

    /** A bound socket that does not listen refuses connections, and no other process can take its port. */
    private String closedAddress() throws IOException {
        deaf.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        return "127.0.0.1:" + deaf.getLocalPort();
    }

    @AfterEach
    void close() throws IOException {
        deaf.close();
        transport.close();
        threads.close();
    }

    private static final Envelope STATUS_REQUEST = Envelope.newBuilder()
            .setStatusRequest(NodeStatusRequest.getDefaultInstance())
            .build();

    private static final Envelope HELD = Envelope.newBuilder()
            .setRegionRequest(RegionRequest.newBuilder().setGet(GetRequest.getDefaultInstance()))
            .build();

    @Test
    void requestsReceiveResponsesAndMessagesArrive() throws Exception {
        Node node = new Node();
        try (NettyServer server = serve(0, node)) {
            assertEquals(
                    status(1), ask(address(server), STATUS_REQUEST, LONG_MS).get());
            Envelope message = Envelope.newBuilder()
                    .setRaft(RaftBatch.getDefaultInstance())
                    .build();
            NettyTransport ofNode = new NettyTransport(threads, new AsNode(), ClientSecurity.NONE, () -> {});
            Outcome connected = new Outcome();
            ofNode.request(address(server), STATUS_REQUEST, LONG_MS, connected);
            assertEquals(status(2), connected.get());
            ofNode.send(address(server), message);
            assertEquals(message, node.messages.poll(LONG_MS, TimeUnit.MILLISECONDS));
            ofNode.close();
        }
    }

    /** The first request waits only if the thread of the timer has not run yet, so one attempt may miss the fault. */
    @Test
    void firstRequestKeepsTheInterruptOfItsThread() throws Exception {
        String address = closedAddress();
        for (int attempt = 0; attempt < 50; attempt++) {
            NettyThreads fresh = new NettyThreads("test-fresh", 1);
            NettyTransport first = new NettyTransport(fresh, HandshakePolicy.CLIENT, ClientSecurity.NONE, fresh::close);
            Thread.currentThread().interrupt();
            first.request(address, STATUS_REQUEST, LONG_MS, new Outcome());
            boolean isInterrupted = Thread.interrupted();
            first.close();
            assertTrue(isInterrupted);
        }
    }

    @Test
    void requestLeavesBeforeBusyThreadEnds() throws Exception {
        BlockingQueue<MessageHandler.Responder> arrived = new LinkedBlockingQueue<>();
        MessageHandler node = new MessageHandler() {
            @Override
            public void onMessage(Envelope message) {}

            @Override
            public void onRequest(Envelope request, Responder responder) {
                arrived.add(responder);
            }
        };
        CompletableFuture<Void> isBusy = new CompletableFuture<>();
        CompletableFuture<Void> mayContinue = new CompletableFuture<>();
        NettyThreads own = NettyThreads.ofClient("test-client");
        try (NettyServer server = NettyServer.bind(
                threads,
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                new AsNode(),
                ServerSecurity.NONE,
                node)) {
            try (NettyTransport client =
                    new NettyTransport(own, HandshakePolicy.CLIENT, ClientSecurity.NONE, own::close)) {
                var unused = client.ask(address(server), STATUS_REQUEST, LONG_MS)
                        .thenRun(() -> {
                            isBusy.complete(null);
                            mayContinue.join();
                        });
                arrived.take().respond(status(1));
                isBusy.get();
                client.request(address(server), STATUS_REQUEST, LONG_MS, new Outcome());
            }
            mayContinue.complete(null);
            assertNotNull(arrived.poll(LONG_MS, TimeUnit.MILLISECONDS));
        }
    }

    /** The other node would otherwise keep talking to a server whose port another one has taken over. */
    @Test
    void closingServerEndsConnectionsThatAreBeingOpened() throws Exception {
        for (int round = 0; round < 500; round++) {
            try (NettyTransport ofNode = new NettyTransport(threads, new AsNode(), ClientSecurity.NONE, () -> {})) {
                NettyServer server = serve(0, new Node());
                String address = address(server);
                ofNode.request(address, STATUS_REQUEST, LONG_MS, new Outcome());
                // Each round closes the server at another step of the handshake.
                LockSupport.parkNanos(round % 100 * 10_000L);
                server.close();
                Outcome later = new Outcome();
                ofNode.request(address, STATUS_REQUEST, LONG_MS, later);
                assertTrue(later.get() instanceof Failure, "the closed server has answered in round " + round);
            }
        }
    }

    /** The thread stands for a follower that waits for its disk. */
    @Test
    void clientsAreServedWhileTheThreadOfPeersWaits() throws Exception {
        CompletableFuture<Void> waits = new CompletableFuture<>();
        CompletableFuture<Void> disk = new CompletableFuture<>();
        MessageHandler node = new MessageHandler() {
            @Override
            public void onMessage(Envelope message) {}

            @Override
            public void onRequest(Envelope request, Responder responder) {
                if (threads.readsPeers()) {
                    waits.complete(null);
                    disk.join();
                }
                responder.respond(status(1));
            }
        };
        try (NettyServer server = NettyServer.bind(
                        threads,
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                        new AsNode(),
                        ServerSecurity.NONE,
                        node);
                NettyTransport ofNode = new NettyTransport(threads, new AsNode(), ClientSecurity.NONE, () -> {})) {
            Outcome ofPeer = new Outcome();
            ofNode.request(address(server), STATUS_REQUEST, LONG_MS, ofPeer);
            try {
                waits.get();
                assertEquals(
                        status(1), ask(address(server), STATUS_REQUEST, LONG_MS).get());
            } finally {
                disk.complete(null);
            }
            assertEquals(status(1), ofPeer.get());
        }
    }

    @Test
    void eachAttemptTriesAllAddressesOfAName() throws Exception {
        InetAddress[] addresses = {InetAddress.getByName("::1"), InetAddress.getByName("127.0.0.1")};
        BackgroundNameResolver names = new BackgroundNameResolver(host -> addresses);
        try (NettyServer server = serve(0, new Node())) {
            for (int i = 1; i <= 16; i++) {
                NodeConnection connection =
                        new NodeConnection(transport, "both:" + server.address().getPort(), names);
                Outcome outcome = new Outcome();
                PendingRequest request = new PendingRequest(transport.nextId(), STATUS_REQUEST, outcome);
                connection.register(request, LONG_MS);
                connection.submit(request);
                assertEquals(status(i), outcome.get());
                connection.close();
            }
        }
    }

    /** A node, not a client. */
    private static final class AsNode implements HandshakePolicy {
        @Override
        public Handshake own() {
            return HandshakePolicy.ofThisRelease().setStoreId(7).build();
        }

        @Override
        public String rejectionReason(Handshake remote) {
            return null;
        }
    }

    /** The heap is exhausted when the first calls arrive. */
    private static final class WithoutMemory implements ResponseHandler {
        private final CompletableFuture<Failure> result = new CompletableFuture<>();
        private int errorsLeft;

        WithoutMemory(int errors) {
            errorsLeft = errors;
        }

        @Override
        public void onResponse(Envelope response) {
            throw new OutOfMemoryError("in a test");
        }

        @Override
        public void onFailure(Failure failure) {
            if (errorsLeft-- > 0) {
                throw new OutOfMemoryError("in a test");
            }
            result.complete(failure);
        }
    }

    @Test
    void errorOfAHandlerReachesTheOwnerOfTheThreads() throws Exception {
        try (ThreadFaults unused = new ThreadFaults();
                NettyServer server = serve(0, new Node());
                NettyTransport transport =
                        new NettyTransport(threads, HandshakePolicy.CLIENT, ClientSecurity.NONE, () -> {})) {
            Semaphore errors = new Semaphore(0);
            threads.onError(error -> errors.release());
            WithoutMemory handler = new WithoutMemory(0);
            transport.request(address(server), STATUS_REQUEST, LONG_MS, handler);
            assertEquals(
                    Failure.Kind.LOST,
                    handler.result.get(LONG_MS, TimeUnit.MILLISECONDS).kind());
            transport.request(address(server), STATUS_REQUEST, LONG_MS, new WithoutMemory(1));
            assertTrue(errors.tryAcquire(3, LONG_MS, TimeUnit.MILLISECONDS));
            Outcome next = new Outcome();
            transport.request(address(server), STATUS_REQUEST, LONG_MS, next);
            assertTrue(next.get() instanceof Envelope, "the connection serves others");
        }
    }

    @Test
    void responsesMayArriveInAnyOrder() throws Exception {
        Node node = new Node();
        try (NettyServer server = serve(0, node)) {
            Outcome first = ask(address(server), HELD, LONG_MS);
            MessageHandler.Responder firstResponder = node.held.take();
            Outcome second = ask(address(server), HELD, LONG_MS);
            node.held.take().respond(status(2));
            assertEquals(status(2), second.get());
            firstResponder.respond(status(1));
            assertEquals(status(1), first.get());
        }
    }

    @Test
    void requestTimesOutAndLateResponseIsDropped() throws Exception {
        Node node = new Node();
        try (NettyServer server = serve(0, node)) {
            Outcome outcome = ask(address(server), HELD, 100);
            assertEquals(Failure.Kind.TIMED_OUT, outcome.failure().kind());
            assertTrue(
                    outcome.failure().message().contains("100 ms"),
                    outcome.failure().message());
            node.held.take().respond(status(9));
            assertEquals(
                    status(1), ask(address(server), STATUS_REQUEST, LONG_MS).get());
        }
    }

    @Test
    void requestToClosedPortIsNotSent() throws Exception {
        String address = closedAddress();
        Failure failure = ask(address, STATUS_REQUEST, LONG_MS).failure();
        assertEquals(Failure.Kind.NOT_SENT, failure.kind());
        assertEquals("no connection to " + address + ": connection refused", failure.message());
        // Requests during the pause before the next attempt fail immediately, with the same reason.
        assertTrue(ask(address, STATUS_REQUEST, LONG_MS).failure().message().contains("refused"));
    }

    @Test
    void invalidAddressIsFailure() throws Exception {
        for (String address : List.of("no port", "127.0.0.1:x", "127.0.0.1:99999", "")) {
            assertEquals(
                    Failure.Kind.NOT_SENT,
                    ask(address, STATUS_REQUEST, LONG_MS).failure().kind(),
                    address);
        }
    }

    @Test
    void brokenConnectionFailsRequestsAndReconnects() throws Exception {
        for (int attempt = 1; ; attempt++) {
            try {
                breaksAndComesBack();
                return;
            } catch (BindException e) {
                // Another process has taken the port.
                if (attempt == 5) {
                    throw e;
                }
            }
        }
    }

    private void breaksAndComesBack() throws Exception {
        Node node = new Node();
        NettyServer server = serve(0, node);
        int port = server.address().getPort();
        Outcome lost = ask(address(server), HELD, LONG_MS);
        node.held.take();
        server.close();
        assertEquals(Failure.Kind.LOST, lost.failure().kind());
        Node after = new Node();
        try (NettyServer again = serve(port, after)) {
            assertEquals(status(1), requestUntilResponse(address(again)));
        }
    }

    @Test
    void rejectionMessageReachesClient() throws Exception {
        HandshakePolicy hostile = new HandshakePolicy() {
            @Override
            public Handshake own() {
                return CLIENT.own();
            }

            @Override
            public String rejectionReason(Handshake remote) {
                return "it is not a member";
            }
        };
        try (NettyServer server = NettyServer.bind(
                threads,
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                hostile,
                ServerSecurity.NONE,
                new Node())) {
            Failure failure = ask(address(server), STATUS_REQUEST, LONG_MS).failure();
            assertEquals(Failure.Kind.REFUSED, failure.kind());
            assertTrue(failure.message().contains("it is not a member"), failure.message());
        }
    }

    @Test
    void bothSidesRejectOtherProtocolVersion() throws Exception {
        HandshakePolicy later = new HandshakePolicy() {
            @Override
            public Handshake own() {
                return Handshake.newBuilder()
                        .setProtocolVersion(PROTOCOL_VERSION + 1)
                        .build();
            }

            @Override
            public String rejectionReason(Handshake remote) {
                return null;
            }
        };
        try (NettyServer server = NettyServer.bind(
                threads,
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                later,
                ServerSecurity.NONE,
                new Node())) {
            Failure failure = ask(address(server), STATUS_REQUEST, LONG_MS).failure();
            assertEquals(Failure.Kind.REFUSED, failure.kind());
            assertTrue(failure.message().contains("use the same version"), failure.message());
        }
        NettyTransport newer = new NettyTransport(threads, later, ClientSecurity.NONE, () -> {});
        try (NettyServer server = serve(0, new Node())) {
            Outcome outcome = new Outcome();
            newer.request(address(server), STATUS_REQUEST, LONG_MS, outcome);
            assertEquals(Failure.Kind.REFUSED, outcome.failure().kind());
            assertTrue(
                    outcome.failure().message().contains("version 2"),
                    outcome.failure().message());
        } finally {
            newer.close();
        }
    }

    @Test
    void missingHandshakeTimesOutOnce() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String address = "127.0.0.1:" + silent.getLocalPort();
            Failure failure = ask(address, STATUS_REQUEST, LONG_MS).failure();
            assertEquals(Failure.Kind.NOT_SENT, failure.kind());
            assertTrue(failure.message().contains("does not answer"), failure.message());
            // The transport tries again by itself.
            try (Socket first = silent.accept();
                    Socket second = silent.accept()) {
                assertEquals(
                        failure, ask(address, STATUS_REQUEST, LONG_MS).result.getNow(null));
            }
        }
    }

    @Test
    void pausedNodeCostsOneWaitUntilItIsHeardAgain() throws Exception {
        Node node = new Node();
        try (Door door = new Door(serve(0, node));
                NettyTransport sibling = transport.sibling(HandshakePolicy.CLIENT)) {
            requestUntilResponse(door.address());
            door.open = new CompletableFuture<>();
            Outcome written = ask(door.address(), HELD, LONG_MS);
            Outcome withoutHandshake = new Outcome();
            sibling.request(door.address(), HELD, LONG_MS, withoutHandshake);
            assertEquals(Failure.Kind.LOST, written.failure().kind());
            Failure silence = withoutHandshake.failure();
            assertEquals(Failure.Kind.NOT_SENT, silence.kind());
            // The thread that has reported these failures may still be ending all requests, and would include the next.
            for (var thread : transport.threads().group()) {
                thread.submit(() -> {}).get();
            }
            for (NettyTransport each : List.of(transport, sibling)) {
                assertEquals(
                        silence,
                        each.ask(door.address(), HELD, LONG_MS).getNow(null).failure());
            }
            door.open.complete(null);
            while (ask(door.address(), STATUS_REQUEST, LONG_MS).get() instanceof Failure failure) {
                // A connection that ends just now reports a request as lost even if it was about to refuse it.
                assertTrue(
                        failure.kind() == Failure.Kind.NOT_SENT || failure.kind() == Failure.Kind.LOST,
                        failure.toString());
            }
            assertNull(
                    sibling.ask(door.address(), STATUS_REQUEST, LONG_MS).get().failure());
            node.held.take();
            assertTrue(node.held.isEmpty(), "only the lost request has arrived");
        }
    }

    @Test
    void silentConnectionDoesNotEndRequestsToNodeThatAnotherOneHears() throws Exception {
        Node node = new Node();
        try (NettyServer server = serve(0, node)) {
            Outcome slow = ask(address(server), HELD, LONG_MS);
            MessageHandler.Responder responder = node.held.take();
            NodeConnection starved = new NodeConnection(transport, address(server));
            starved.heard();
            starved.silent(null, "it does not answer");
            responder.respond(status(7));
            assertEquals(status(7), slow.get());
        }
    }

    @Test
    void transportLimitsWaitingRequests() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String address = "127.0.0.1:" + silent.getLocalPort();
            List<Outcome> outcomes = new ArrayList<>();
            for (int i = 0; i < 5000; i++) {
                outcomes.add(ask(address, STATUS_REQUEST, LONG_MS));
            }
            Outcome last = outcomes.get(outcomes.size() - 1);
            assertTrue(last.result.isDone(), "the request above the bound waits too");
            assertTrue(
                    last.failure().message().contains("too many requests"),
                    last.failure().message());
            transport.close();
            for (Outcome outcome : outcomes) {
                outcome.get();
            }
        }
    }

    @Test
    void serverLimitsRequestsWithoutResponse() throws Exception {
        Node node = new Node();
        int requests = 6000;
        try (NettyServer server = serve(0, node)) {
            // Open the connection first. Requests that wait for it have a lower limit.
            ask(address(server), STATUS_REQUEST, LONG_MS).get();
            List<Outcome> outcomes = new ArrayList<>();
            for (int i = 0; i < requests; i++) {
                outcomes.add(ask(address(server), HELD, LONG_MS));
            }
            for (int i = 0; i < requests; i++) {
                MessageHandler.Responder next = node.held.poll(LONG_MS, TimeUnit.MILLISECONDS);
                next.respond(status(i));
            }
            for (Outcome outcome : outcomes) {
                assertTrue(outcome.get() instanceof Envelope, String.valueOf(outcome.get()));
            }
        }
    }

    @Test
    void handlerMaySendRequestFromFailure() throws Exception {
        String dead = closedAddress();
        ask(dead, STATUS_REQUEST, LONG_MS).failure();
        try (NettyServer server = serve(0, new Node())) {
            Outcome elsewhere = new Outcome();
            transport.request(dead, STATUS_REQUEST, LONG_MS, new ResponseHandler() {
                @Override
                public void onResponse(Envelope response) {
                    elsewhere.onResponse(response);
                }

                @Override
                public void onFailure(Failure failure) {
                    transport.request(address(server), STATUS_REQUEST, LONG_MS, elsewhere);
                }
            });
            assertEquals(status(1), elsewhere.get());
        }
    }

    @Test
    void invalidDataClosesOnlyItsConnection() throws Exception {
        try (NettyServer server = serve(0, new Node())) {
            for (byte[] nonsense : List.of(
                    "GET / HTTP/1.1\r\nHost: x\r\n\r\n".getBytes(java.nio.charset.StandardCharsets.US_ASCII),
                    new byte[] {0x7f, 0x7f, 0x7f, 0x7f},
                    new byte[] {0, 0, 0, 9, 0, 0, 0, 0, 0, 0, 0, 1, 0x0c},
                    new byte[] {0, 0, 0, 1, 0})) {
                try (Socket socket = new Socket(
                        InetAddress.getLoopbackAddress(), server.address().getPort())) {
                    socket.getOutputStream().write(nonsense);
                    assertEquals(-1, socket.getInputStream().read(), "the server must close the connection");
                }
            }
            assertEquals(
                    status(1), ask(address(server), STATUS_REQUEST, LONG_MS).get());
        }
    }

    @Test
    void unreadResponsesStopReadingOfRequests() throws Exception {
        byte[] large = new byte[1 << 20];
        CountDownLatch many = new CountDownLatch(200);
        MessageHandler generous = new MessageHandler() {
            @Override
            public void onMessage(Envelope message) {}

            @Override
            public void onRequest(Envelope request, Responder responder) {
                many.countDown();
                responder.respond(Envelope.newBuilder()
                        .setRegionResponse(RegionResponse.newBuilder()
                                .setGet(GetResponse.newBuilder().setValue(ByteString.copyFrom(large))))
                        .build());
            }
        };
        try (NettyServer server = serve(0, generous);
                Socket socket = new Socket(
                        InetAddress.getLoopbackAddress(), server.address().getPort())) {
            DataOutputStream out = new DataOutputStream(socket.getOutputStream());
            DataInputStream in = new DataInputStream(socket.getInputStream());
            shakeHandsAndAsk(out, in, 200);
            // When another connection has its response, the server has read as much from the first one as it accepts.
            ask(address(server), HELD, LONG_MS).get();
            assertTrue(many.getCount() > 100, "only " + many.getCount() + " requests were left unread");
            readResponses(out, in, 200);
            assertTrue(many.await(LONG_MS, TimeUnit.MILLISECONDS));
        }
    }

    @Test
    void serverLimitsMemoryOfUnreadResponses() throws Exception {
        int requests = 200;
        ByteString large = bytes(1 << 20);
        BlockingQueue<MessageHandler.Responder> held = new LinkedBlockingQueue<>();
        MessageHandler patient = new MessageHandler() {
            @Override
            public void onMessage(Envelope message) {}

            @Override
            public void onRequest(Envelope request, Responder responder) {
                held.add(responder);
            }
        };
        try (NettyServer server = serve(0, patient);
                Socket socket = new Socket(
                        InetAddress.getLoopbackAddress(), server.address().getPort())) {
            DataOutputStream out = new DataOutputStream(socket.getOutputStream());
            DataInputStream in = new DataInputStream(socket.getInputStream());
            shakeHandsAndAsk(out, in, requests);
            List<MessageHandler.Responder> all = new ArrayList<>();
            while (all.size() < requests) {
                all.add(held.take());
            }
            for (MessageHandler.Responder each : all) {
                each.respond(Envelope.newBuilder()
                        .setRegionResponse(RegionResponse.newBuilder()
                                .setGet(GetResponse.newBuilder().setValue(large)))
                        .build());
            }
            long full = readResponses(out, in, requests).stream()
                    .filter(sizeBytes -> sizeBytes > large.size())
                    .count();
            long bound = ResponseLimit.MAX_UNREAD_BYTES / large.size();
            // A frame has a few bytes more than its row.
            assertTrue(full >= bound - 1, "so many are held: " + full);
            assertTrue(full < requests, "all are held");
        }
    }

    /** Returns their sizes. Joins the pieces, and confirms each frame, as {@link FramePacer} expects it. */
    private static List<Integer> readResponses(DataOutputStream out, DataInputStream in, int count) throws IOException {
        long pieceId = -1;
        long receiptId = -2;
        List<Integer> sizes = new ArrayList<>();
        long receivedBytes = 0;
        int joinedBytes = 0;
        while (sizes.size() < count) {
            ByteBuffer frame = ByteBuffer.wrap(in.readNBytes(in.readInt()));
            long id = frame.getLong();
            if (id == receiptId) {
                continue;
            }
            receivedBytes += frame.limit();
            out.write(ByteBuffer.allocate(21)
                    .putInt(17)
                    .putLong(receiptId)
                    .putLong(receivedBytes)
                    .array());
            if (id != pieceId) {
                sizes.add(frame.limit());
            } else if (frame.getInt() > 0) {
                joinedBytes += frame.remaining();
            } else {
                sizes.add(joinedBytes + frame.remaining());
                joinedBytes = 0;
            }
        }
        return sizes;
    }

    /** Sends requests like a client that does not read the responses. */
    private static void shakeHandsAndAsk(DataOutputStream out, DataInputStream in, int requests) throws IOException {
        write(
                out,
                0,
                Envelope.newBuilder().setHandshake(HandshakePolicy.CLIENT.own()).build());
        in.skipNBytes(in.readInt());
        for (int i = 1; i <= requests; i++) {
            write(out, i, HELD);
        }
        out.flush();
    }

    private static ByteString bytes(int size) {
        return ByteString.copyFrom(new byte[size]);
    }

    /** Sends the same response to every request. */
    private record Always(Envelope answer) implements MessageHandler {
        @Override
        public void onMessage(Envelope message) {}

        @Override
        public void onRequest(Envelope request, Responder responder) {
            responder.respond(answer);
        }
    }

    @Test
    void responseAboveLimitBecomesError() throws Exception {
        Envelope ofRegion = Envelope.newBuilder()
                .setRegionResponse(RegionResponse.newBuilder()
                        .setGet(GetResponse.newBuilder().setValue(bytes(FrameCodec.MAX_BYTES))))
                .build();
        try (NettyServer server = serve(0, new Always(ofRegion))) {
            Envelope answer = (Envelope) ask(address(server), HELD, LONG_MS).get();
            RegionError error = answer.getRegionResponse().getError();
            assertEquals(RegionError.KindCase.ENTRY_TOO_LARGE, error.getKindCase());
            assertEquals(ofRegion.getSerializedSize(), error.getEntryTooLarge().getSizeBytes());
            assertTrue(error.getMessage().contains("limit of " + FrameCodec.MAX_ENVELOPE_BYTES), error.getMessage());
        }
        Envelope ofPlacement = Envelope.newBuilder()
                .setPlacementResponse(PlacementResponse.newBuilder()
                        .setClusterInfo(ClusterInfoResponse.newBuilder()
                                .setInit(ClusterInit.newBuilder().addNodeAddressesBytes(bytes(FrameCodec.MAX_BYTES)))))
                .build();
        try (NettyServer server = serve(0, new Always(ofPlacement))) {
            Envelope answer = (Envelope) ask(address(server), HELD, LONG_MS).get();
            PlacementError error = answer.getPlacementResponse().getError();
            assertTrue(error.getMessage().contains("limit of " + FrameCodec.MAX_ENVELOPE_BYTES), error.getMessage());
        }
    }

    private static Envelope version(int sizeBytes) {
        return Envelope.newBuilder()
                .setStatusResponse(NodeStatusResponse.newBuilder().setVersionBytes(bytes(sizeBytes)))
                .build();
    }

    @Test
    void largestResponseArrives() throws Exception {
        int smaller = FrameCodec.MAX_ENVELOPE_BYTES - 100;
        Envelope largest =
                version(FrameCodec.MAX_ENVELOPE_BYTES - (version(smaller).getSerializedSize() - smaller));
        assertEquals(FrameCodec.MAX_ENVELOPE_BYTES, largest.getSerializedSize());
        try (NettyServer server = serve(0, new Always(largest))) {
            Envelope answer =
                    (Envelope) ask(address(server), STATUS_REQUEST, LONG_MS).get();
            assertEquals(FrameCodec.MAX_ENVELOPE_BYTES, answer.getSerializedSize());
        }
    }

    @Test
    void unwritableResponseClosesConnection() throws Exception {
        // A response of this kind has no field for an error.
        try (NettyServer server = serve(0, new Always(version(FrameCodec.MAX_BYTES)))) {
            assertEquals(
                    Failure.Kind.LOST,
                    ask(address(server), STATUS_REQUEST, LONG_MS).failure().kind());
        }
    }

    @Test
    void requestAboveLimitIsNotSent() throws Exception {
        Node node = new Node();
        Envelope large = Envelope.newBuilder()
                .setRegionRequest(RegionRequest.newBuilder()
                        .setGet(GetRequest.newBuilder().setKey(bytes(FrameCodec.MAX_BYTES))))
                .build();
        try (NettyServer server = serve(0, node)) {
            Outcome other = ask(address(server), HELD, LONG_MS);
            MessageHandler.Responder responder = node.held.take();
            Failure failure = ask(address(server), large, LONG_MS).failure();
            assertEquals(Failure.Kind.NOT_SENT, failure.kind());
            assertTrue(failure.message().contains("above the limit"), failure.message());
            responder.respond(status(3));
            assertEquals(status(3), other.get());
        }
    }

    private static void write(DataOutputStream out, long id, Envelope envelope) throws IOException {
        byte[] bytes = envelope.toByteArray();
        out.writeInt(8 + bytes.length);
        out.writeLong(id);
        out.write(bytes);
    }

    @Test
    void usedPortThrowsBindException() throws Exception {
        try (NettyServer server = serve(0, new Node())) {
            assertThrows(BindException.class, () -> serve(server.address().getPort(), new Node()));
        }
    }

    /** Forwards connections to a server, and counts the frames of each. */
    private static final class Door implements AutoCloseable {
        private final ServerSocket socket = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
        private final NettyServer server;
        final BlockingQueue<CompletableFuture<Integer>> connections = new LinkedBlockingQueue<>();

        /** Until it completes, the node receives nothing, like a paused process. */
        volatile CompletableFuture<Void> open = CompletableFuture.completedFuture(null);

        Door(NettyServer server) throws IOException {
            this.server = server;
            run(() -> {
                while (true) {
                    Socket from = socket.accept();
                    Socket to = new Socket(
                            InetAddress.getLoopbackAddress(), server.address().getPort());
                    CompletableFuture<Integer> frames = new CompletableFuture<>();
                    connections.add(frames);
                    run(() -> frames.complete(pass(from, to)));
                    run(() -> to.getInputStream().transferTo(from.getOutputStream()));
                }
            });
        }

        private int pass(Socket from, Socket to) throws IOException {
            DataInputStream in = new DataInputStream(from.getInputStream());
            DataOutputStream out = new DataOutputStream(to.getOutputStream());
            int frames = 0;
            while (true) {
                int length;
                try {
                    length = in.readInt();
                } catch (EOFException e) {
                    to.close();
                    return frames;
                }
                byte[] frame = in.readNBytes(length);
                open.join();
                out.writeInt(length);
                out.write(frame);
                frames++;
            }
        }

        private interface Task {
            void run() throws IOException;
        }

        private static void run(Task task) {
            Thread thread = new Thread(() -> {
                try {
                    task.run();
                } catch (IOException e) {
                    // The test has ended, or one side has closed the connection.
                }
            });
            thread.setDaemon(true);
            thread.start();
        }

        String address() {
            return "127.0.0.1:" + socket.getLocalPort();
        }

        @Override
        public void close() throws IOException {
            socket.close();
            server.close();
        }
    }

    @Test
    void closedTransportFailsRequestsAndDropsMessages() throws Exception {
        Node node = new Node();
        // One event loop keeps the order of the operations.
        try (NettyThreads one = new NettyThreads("test-one", 1);
                Door door = new Door(serve(0, node))) {
            NettyTransport closed = new NettyTransport(one, HandshakePolicy.CLIENT, ClientSecurity.NONE, () -> {});
            NettyTransport later = new NettyTransport(one, HandshakePolicy.CLIENT, ClientSecurity.NONE, () -> {});
            Outcome waiting = new Outcome();
            closed.request(door.address(), HELD, LONG_MS, waiting);
            node.held.take();
            closed.close();
            assertEquals(Failure.Kind.CLOSED, waiting.failure().kind());
            Outcome late = new Outcome();
            closed.request(door.address(), STATUS_REQUEST, LONG_MS, late);
            assertEquals(Failure.Kind.CLOSED, late.failure().kind());
            closed.send(door.address(), STATUS_REQUEST);
            int handshakeAndRequest = 2;
            assertEquals(handshakeAndRequest, door.connections.take().get(LONG_MS, TimeUnit.MILLISECONDS));
            // If the message had opened a connection, the proxy would have accepted it before this one.
            Outcome answered = new Outcome();
            later.request(door.address(), STATUS_REQUEST, LONG_MS, answered);
            assertEquals(status(1), answered.get());
            later.close();
            assertEquals(handshakeAndRequest, door.connections.take().get(LONG_MS, TimeUnit.MILLISECONDS));
            assertTrue(door.connections.isEmpty());
        }
    }

    /** Responds to status requests with a running number as the pid. The test responds to all other requests. */
    private static final class Node implements MessageHandler {
        private final BlockingQueue<Envelope> messages = new LinkedBlockingQueue<>();
        private final BlockingQueue<Responder> held = new LinkedBlockingQueue<>();
        private long count;

        @Override
        public void onMessage(Envelope message) {
            messages.add(message);
        }

        @Override
        public synchronized void onRequest(Envelope request, Responder responder) {
            if (request.hasStatusRequest()) {
                responder.respond(status(++count));
            } else {
                held.add(responder);
            }
        }
    }

    private static Envelope status(long pid) {
        return Envelope.newBuilder()
                .setStatusResponse(NodeStatusResponse.newBuilder().setPid(pid))
                .build();
    }

    private NettyServer serve(int port, MessageHandler handler) throws IOException {
        return NettyServer.bind(
                threads,
                new InetSocketAddress(InetAddress.getLoopbackAddress(), port),
                HandshakePolicy.CLIENT,
                ServerSecurity.NONE,
                handler);
    }

    private static String address(NettyServer server) {
        return "127.0.0.1:" + server.address().getPort();
    }

    /** The outcome of one request. Fails if there is a second one. */
    private static final class Outcome implements ResponseHandler {
        private final CompletableFuture<Object> result = new CompletableFuture<>();

        @Override
        public void onResponse(Envelope response) {
            if (!result.complete(response)) {
                throw new IllegalStateException("answered twice");
            }
        }

        @Override
        public void onFailure(Failure failure) {
            if (!result.complete(failure)) {
                throw new IllegalStateException("answered twice");
            }
        }

        Object get() throws Exception {
            return result.get(LONG_MS, TimeUnit.MILLISECONDS);
        }

        Failure failure() throws Exception {
            return (Failure) get();
        }
    }

    private Outcome ask(String address, Envelope question, long timeoutMs) {
        Outcome outcome = new Outcome();
        transport.request(address, question, timeoutMs, outcome);
        return outcome;
    }

    /** Repeats the request until the connection is open, like a client. */
    private Envelope requestUntilResponse(String address) throws Exception {
        while (true) {
            Object outcome = ask(address, STATUS_REQUEST, LONG_MS).get();
            if (outcome instanceof Envelope answer) {
                return answer;
            }
            assertEquals(Failure.Kind.NOT_SENT, ((Failure) outcome).kind());
        }
    }
}
