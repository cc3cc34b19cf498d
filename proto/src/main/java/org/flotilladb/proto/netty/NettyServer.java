package org.flotilladb.proto.netty;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPromise;
import io.netty.channel.EventLoop;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.flow.FlowControlHandler;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.net.SocketException;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.flotilladb.proto.AccessRights;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.Handshake;
import org.flotilladb.proto.MessageHandler;
import org.flotilladb.proto.netty.FrameCodec.Frame;
import org.flotilladb.proto.netty.limit.LoginLimit;
import org.flotilladb.proto.netty.limit.RequestMemoryLimit;
import org.flotilladb.proto.netty.socket.KeepAlive;
import org.flotilladb.proto.netty.socket.LastingServerChannel;
import org.flotilladb.proto.tls.TlsFailure;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts connections. After a handshake in both directions, it passes messages and requests to a handler. Only nodes may send one-way
 * messages; clients send requests.
 *
 * <p>The number of connections is limited. For each connection, so are the number and the bytes of the requests in progress, and of the
 * responses that the other side has not read. Above these limits, the server stops reading from the connection. It closes a connection
 * without a valid handshake after {@value #HANDSHAKE_TIMEOUT_MS} ms.
 */
public final class NettyServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NettyServer.class);
    private static final int MAX_IN_FLIGHT = 4096;
    /** Of the requests in progress on one connection. The last request may exceed the limit. */
    static final long MAX_IN_FLIGHT_BYTES = 32L << 20;
    /** The requests in progress on all connections may use one part in this many of the heap. */
    private static final long HEAP_SHARE = 4;

    private static final int MAX_CONNECTIONS = 10_000;
    /** The connections from one address that have not logged in yet. */
    private static final int MAX_LOGINS = 200;
    /** The number of different reasons for rejected connections that are logged. */
    private static final int MAX_LOGGED = 100;

    private static final int LOW_WATER_BYTES = 4 << 20;
    private static final int HIGH_WATER_BYTES = 16 << 20;
    static final long HANDSHAKE_TIMEOUT_MS = 10_000;
    /** Well below the timeouts of requests. */
    private static final long REPORT_PROGRESS_MS = 500;

    /** Once closed, it also closes the connections that are added later. */
    private final ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);

    private final Channel channel;
    private volatile boolean closed;

    private NettyServer(Channel channel) {
        this.channel = channel;
    }

    /**
     * Binds the address and accepts connections, with the encryption and the login that {@code security} has.
     *
     * @throws BindException if the address is in use, or does not belong to this machine
     */
    public static NettyServer bind(
            NettyThreads threads,
            InetSocketAddress address,
            HandshakePolicy policy,
            ServerSecurity security,
            MessageHandler handler)
            throws IOException {
        return bind(
                threads,
                address,
                policy,
                security,
                handler,
                Math.max(2 * MAX_IN_FLIGHT_BYTES, Runtime.getRuntime().maxMemory() / HEAP_SHARE));
    }

    /** @param intakeBytes the limit for the requests in progress on all connections */
    static NettyServer bind(
            NettyThreads threads,
            InetSocketAddress address,
            HandshakePolicy policy,
            ServerSecurity security,
            MessageHandler handler,
            long intakeBytes)
            throws IOException {
        NettyServer[] self = new NettyServer[1];
        RequestMemoryLimit intake = new RequestMemoryLimit(intakeBytes);
        LoginLimit logins = new LoginLimit(MAX_LOGINS);
        Set<String> logged = ConcurrentHashMap.newKeySet();
        ServerBootstrap bootstrap = new ServerBootstrap()
                .group(threads.group())
                .channel(LastingServerChannel.class)
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(
                        ChannelOption.WRITE_BUFFER_WATER_MARK,
                        new WriteBufferWaterMark(LOW_WATER_BYTES, HIGH_WATER_BYTES))
                .childHandler(new ChannelInitializer<SocketChannel>() {
                    @Override
                    protected void initChannel(SocketChannel connection) {
                        if (self[0].connections.size() >= MAX_CONNECTIONS) {
                            LOG.warn("Rejecting a connection: the limit of {} connections is reached", MAX_CONNECTIONS);
                            connection.close();
                            return;
                        }
                        ServerLogin login = new ServerLogin(security, logins);
                        if (!login.begin(connection.remoteAddress().getAddress())) {
                            LOG.warn(
                                    "Rejecting a connection from {}: {} connections from there have not logged in",
                                    connection.remoteAddress(),
                                    MAX_LOGINS);
                            connection.close();
                            return;
                        }
                        self[0].connections.add(connection);
                        KeepAlive.configure(connection);
                        connection.pipeline().addLast(new EncryptionDetector(security.certificates()));
                        FrameCodec.addTo(connection.pipeline());
                        // One read can return several frames. This handler holds them back while reading is off.
                        connection.pipeline().addLast(new FlowControlHandler());
                        connection
                                .pipeline()
                                .addLast(new Connection(
                                        policy, login, handler, intake, logged, threads, () -> self[0].closed));
                    }
                });
        ChannelFuture registered = bootstrap.register().awaitUninterruptibly();
        if (!registered.isSuccess()) {
            throw new IOException(registered.cause());
        }
        self[0] = new NettyServer(registered.channel());
        ChannelFuture bound = registered.channel().bind(address).awaitUninterruptibly();
        if (!bound.isSuccess()) {
            registered.channel().close();
            if (bound.cause() instanceof IOException e) {
                throw e;
            }
            throw new IOException(bound.cause());
        }
        return self[0];
    }

    /** The address on which the server listens, with the allocated port if port 0 was requested. */
    public InetSocketAddress address() {
        return (InetSocketAddress) channel.localAddress();
    }

    @Override
    public void close() {
        closed = true;
        channel.close().awaitUninterruptibly();
        connections.close().awaitUninterruptibly();
        // Java frees the port of a registered channel at the next selection. A task that the loop itself schedules runs
        // after it.
        EventLoop loop = channel.eventLoop();
        try {
            loop.submit(() -> loop.schedule(() -> {}, 0, TimeUnit.MILLISECONDS))
                    .syncUninterruptibly()
                    .getNow()
                    .awaitUninterruptibly();
        } catch (RejectedExecutionException e) {
            // The loop has ended, and its selector with it.
        }
    }

    /** One connection. Its methods run on the event loop of the connection, except for the responders, which any thread may call. */
    private static final class Connection extends FrameCodec.FrameReader {
        private final HandshakePolicy policy;
        private final ServerLogin login;
        private MessageHandler handler;
        private final RequestMemoryLimit intake;
        private final Set<String> logged;
        private final NettyThreads threads;
        private final BooleanSupplier isServerClosed;
        private final AtomicInteger inFlight = new AtomicInteger();
        private final AtomicLong inFlightBytes = new AtomicLong();
        /** Of the responses that are not yet written to the connection. */
        private final AtomicLong unreadBytes = new AtomicLong();

        /** The accepted handshake of the other side, or null. */
        private volatile Handshake remote;

        private boolean changesLoop;
        private boolean isRejected;

        private AccessRights rights = AccessRights.ALL;

        private boolean waitsForMemory;
        /** Null before the handshake. */
        private FramePacer pacer;

        private boolean reportsProgress;

        /** @param logged the reasons for rejected connections that were logged; shared by all connections of the server */
        Connection(
                HandshakePolicy policy,
                ServerLogin login,
                MessageHandler handler,
                RequestMemoryLimit intake,
                Set<String> logged,
                NettyThreads threads,
                BooleanSupplier isServerClosed) {
            this.threads = threads;
            this.isServerClosed = isServerClosed;
            this.policy = policy;
            this.login = login;
            this.handler = handler;
            this.intake = intake;
            this.logged = logged;
        }

        @Override
        public void channelActive(ChannelHandlerContext context) {
            context.executor()
                    .schedule(
                            () -> {
                                if (remote == null) {
                                    context.close();
                                }
                            },
                            HANDSHAKE_TIMEOUT_MS,
                            TimeUnit.MILLISECONDS);
        }

        @Override
        void read(ChannelHandlerContext context, ByteBuf buffer) throws IOException {
            long sizeBytes = buffer.readableBytes();
            Frame frame = FrameCodec.read(buffer);
            if (remote == null) {
                shakeHands(context, frame.envelope());
            } else if (frame.id() != 0) {
                request(context, frame, UnknownRequests.rejection(frame.envelope(), buffer.nioBuffer()), sizeBytes);
            } else if (isNode(remote) && rights.rejectionReason(frame.envelope()) == null) {
                handler.onMessage(remote, frame.envelope());
            } else {
                throw new ProtocolException("a client sends a message that only nodes send");
            }
        }

        private Envelope denial(Envelope request, String reason) {
            Envelope denial = DeniedRequests.response(request, reason);
            return rights.hasShrunk() ? denial.toBuilder().setLoginEnded(reason).build() : denial;
        }

        /** @param unknown the error response if the request has unknown fields; or null */
        private void request(ChannelHandlerContext context, Frame frame, Envelope unknown, long sizeBytes) {
            inFlight.incrementAndGet();
            inFlightBytes.addAndGet(sizeBytes);
            intake.take(sizeBytes);
            regulate(context);
            reportProgressLater(context);
            CompletableFuture<?> pending = rights.pending(frame.envelope());
            if (pending == null) {
                dispatch(context, frame, unknown, sizeBytes);
            } else {
                var unused = pending.whenCompleteAsync(
                        (current, failure) -> dispatch(context, frame, unknown, sizeBytes), context.executor());
            }
        }

        private void dispatch(ChannelHandlerContext context, Frame frame, Envelope unknown, long sizeBytes) {
            String reason = rights.rejectionReason(frame.envelope());
            Envelope rejection = reason == null ? unknown : denial(frame.envelope(), reason);
            if (rejection != null) {
                answer(context, frame.id(), rejection, sizeBytes);
                return;
            }
            AtomicBoolean answered = new AtomicBoolean();
            try {
                handler.onRequest(frame.envelope(), context.channel()::isActive, response -> {
                    if (answered.compareAndSet(false, true)) {
                        answer(context, frame.id(), response, sizeBytes);
                    }
                });
            } catch (RuntimeException e) {
                if (answered.compareAndSet(false, true)) {
                    done(context, sizeBytes);
                }
                throw e;
            }
        }

        /** A request may wait while this node sends its entry to a follower, or forwards it, over a slow link. */
        private void reportProgressLater(ChannelHandlerContext context) {
            if (!reportsProgress) {
                reportsProgress = true;
                context.executor().schedule(() -> reportProgress(context), REPORT_PROGRESS_MS, TimeUnit.MILLISECONDS);
            }
        }

        private void reportProgress(ChannelHandlerContext context) {
            reportsProgress = false;
            if (inFlight.get() > 0 && context.channel().isActive()) {
                if (threads.transfers().ageMs() < REPORT_PROGRESS_MS) {
                    pacer.sendReceipt(true);
                }
                reportProgressLater(context);
            }
        }

        private void done(ChannelHandlerContext context, long sizeBytes) {
            intake.release(sizeBytes);
            long bytesLeft = inFlightBytes.addAndGet(-sizeBytes);
            boolean fewer = inFlight.decrementAndGet() == MAX_IN_FLIGHT / 2;
            boolean smaller = bytesLeft <= MAX_IN_FLIGHT_BYTES / 2 && bytesLeft + sizeBytes > MAX_IN_FLIGHT_BYTES / 2;
            if (fewer || smaller) {
                context.executor().execute(() -> regulate(context));
            }
        }

        /** Writes the response. The request counts as in progress until then. */
        private void answer(ChannelHandlerContext context, long id, Envelope response, long requestBytes) {
            Envelope fitting = ResponseLimit.fitting(response);
            if (fitting != response) {
                LOG.warn(
                        "An answer of {} bytes to {} is above the limit of {}: it gets an error instead",
                        response.getSerializedSize(),
                        context.channel().remoteAddress(),
                        FrameCodec.MAX_ENVELOPE_BYTES);
            }
            Envelope now = ResponseLimit.whileUnread(fitting, unreadBytes.get());
            long answerBytes = now.getSerializedSize();
            unreadBytes.addAndGet(answerBytes);
            ChannelPromise promise = context.newPromise().addListener(written -> {
                unreadBytes.addAndGet(-answerBytes);
                done(context, requestBytes);
                // The connection is closed, so that the client does not wait for this response until its timeout.
                if (!written.isSuccess() && context.channel().isOpen()) {
                    exceptionCaught(context, written.cause());
                }
            });
            context.channel().writeAndFlush(new Frame(id, now), promise);
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            login.end();
            if (remote != null) {
                handler.onClose();
            }
        }

        @Override
        public void channelWritabilityChanged(ChannelHandlerContext context) {
            regulate(context);
        }

        /**
         * Turns reading on or off. It runs only on the event loop. On several threads, an older decision could take effect after a newer
         * one, and the connection could stop permanently.
         */
        private void regulate(ChannelHandlerContext context) {
            boolean readOn = inFlight.get() < MAX_IN_FLIGHT
                    && inFlightBytes.get() < MAX_IN_FLIGHT_BYTES
                    && context.channel().isWritable()
                    && !waitsForMemory(context);
            if (readOn != context.channel().config().isAutoRead()) {
                context.channel().config().setAutoRead(readOn);
                if (pacer != null) {
                    pacer.drain();
                }
            }
        }

        /**
         * Whether the memory for requests is exhausted. The server continues to read from nodes, because requests complete only when the
         * followers acknowledge their log entries.
         */
        private boolean waitsForMemory(ChannelHandlerContext context) {
            boolean node = remote != null && isNode(remote);
            if (!node && !waitsForMemory && context.channel().isOpen()) {
                waitsForMemory = intake.isFull(() -> context.executor().execute(() -> {
                    waitsForMemory = false;
                    regulate(context);
                }));
            }
            return waitsForMemory;
        }

        private void shakeHands(ChannelHandlerContext context, Envelope first) throws IOException {
            if (!first.hasHandshake()) {
                throw new ProtocolException("the first frame is no handshake");
            }
            if (changesLoop || isRejected) {
                throw new ProtocolException("it does not wait for the answer to its handshake");
            }
            Handshake handshake = first.getHandshake();
            if (!login.isRequired()) {
                if (admits(context, handshake)) {
                    welcome(context, handshake, policy.own().toBuilder());
                }
            } else if (login.hasBegun() || !isCheckedBeforeLogin(handshake) || admits(context, handshake)) {
                login.next(context, handshake, outcome -> continueLogin(context, outcome));
            }
        }

        /** The policy believes what a node says of itself, and may stop this node for it. Without TLS, a relay may have changed the handshake. */
        private boolean isCheckedBeforeLogin(Handshake handshake) {
            return HandshakePolicy.otherRelease(handshake) != null || (login.isEncrypted() && !isNode(handshake));
        }

        /** Rejects the other side unless the policy accepts it. */
        private boolean admits(ChannelHandlerContext context, Handshake handshake) {
            // Read before the decision. A node may learn its cluster at any moment, and a client of this cluster would
            // take a rejection with the new id as final.
            Handshake own = policy.own();
            String refused = policy.rejectionReason(handshake);
            if (refused != null) {
                // Each reason is logged once, because the other side may repeat its attempts.
                if (logged.size() < MAX_LOGGED && logged.add(refused)) {
                    LOG.warn(
                            "Rejecting the connection from {}: {}",
                            context.channel().remoteAddress(),
                            refused);
                }
                Handshake.Builder rejection = own.toBuilder().setRefused(refused);
                policy.addConsequences(handshake, rejection);
                reject(context, rejection);
            }
            return refused == null;
        }

        private void continueLogin(ChannelHandlerContext context, ConnectionAuthenticator.Outcome outcome) {
            if (outcome.rejectionReason() != null) {
                reject(
                        context,
                        HandshakePolicy.ofThisRelease()
                                .setLogin(outcome.reply())
                                .setRefused(outcome.rejectionReason()));
            } else if (outcome.rights() == null) {
                // The other side is still unknown, so it learns nothing about the cluster.
                send(context, HandshakePolicy.ofThisRelease().setLogin(outcome.reply()));
                if (outcome.sealKey() != null) {
                    FrameSeal.add(context, outcome.sealKey(), true);
                }
            } else if (isNode(login.remote()) && !admitsNodes(outcome.rights())) {
                continueLogin(context, ConnectionAuthenticator.Outcome.rejected("a user cannot log in as a node"));
            } else if (admits(context, login.remote())) {
                rights = outcome.rights();
                welcome(context, login.remote(), policy.own().toBuilder().setLogin(outcome.reply()));
            }
        }

        private boolean admitsNodes(AccessRights granted) {
            return granted.rejectionReason(
                            Envelope.newBuilder().setHandshake(login.remote()).build())
                    == null;
        }

        private static ChannelFuture send(ChannelHandlerContext context, Handshake.Builder handshake) {
            return context.writeAndFlush(
                    new Frame(0, Envelope.newBuilder().setHandshake(handshake).build()));
        }

        private void reject(ChannelHandlerContext context, Handshake.Builder handshake) {
            isRejected = true;
            send(context, handshake).addListener(ChannelFutureListener.CLOSE);
        }

        /** The connection of a node first moves to another event loop. It is silent until it has the answer. */
        private void welcome(ChannelHandlerContext context, Handshake handshake, Handshake.Builder own) {
            login.end();
            if (!isNode(handshake)) {
                open(context, handshake, own);
                return;
            }
            changesLoop = true;
            Channel channel = context.channel();
            channel.deregister()
                    .addListener(left -> threads.peerLoop().register(channel).addListener(arrived -> {
                        if (isServerClosed.getAsBoolean()) {
                            // The former loop can no longer close the connection.
                            context.close();
                        } else if (arrived.isSuccess()) {
                            open(context, handshake, own);
                        }
                    }));
        }

        private void open(ChannelHandlerContext context, Handshake handshake, Handshake.Builder own) {
            send(context, own);
            pacer = FramePacer.ofServer();
            context.pipeline().addBefore(context.name(), null, pacer);
            handler = handler.forConnection(rights);
            remote = handshake;
            FrameCodec.welcome(context.pipeline());
            policy.welcomed(remote);
        }

        private static boolean isNode(Handshake remote) {
            return remote.getNodeId() != 0 || remote.getStoreId() != 0;
        }

        /** A broken connection is normal and logged at level DEBUG. Invalid data is logged as a warning. */
        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            String tls = TlsFailure.reason(cause);
            if (cause instanceof SocketException) {
                LOG.debug("The connection from {} broke: {}", context.channel().remoteAddress(), cause.getMessage());
            } else {
                LOG.warn(
                        "The connection from {} is closed: {}",
                        context.channel().remoteAddress(),
                        tls == null ? String.valueOf(cause.getMessage()) : tls);
            }
            context.close();
        }
    }
}
