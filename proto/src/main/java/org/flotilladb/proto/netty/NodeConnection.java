package org.flotilladb.proto.netty;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPromise;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.EncoderException;
import io.netty.util.Timeout;
import io.netty.util.concurrent.Future;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.flotilladb.base.threads.Mishaps;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MessageTransport.Failure;
import org.flotilladb.proto.netty.FrameCodec.Frame;
import org.flotilladb.proto.netty.socket.BackgroundNameResolver;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connection of a {@link NettyTransport} to one address. It is opened on first use, and opened again after a pause when it breaks.
 * While the node is silent, requests do not wait for it. Safe for use by many threads.
 */
final class NodeConnection {
    private static final Logger LOG = LoggerFactory.getLogger(NodeConnection.class);
    private static final int CONNECT_TIMEOUT_MS = 2000;
    private static final int MAX_WAITING = 4096;
    /** Of the requests that wait for one connection. The last request may exceed the limit, so that a large one can be sent at all. */
    static final long MAX_WAITING_BYTES = 64L << 20;

    private static final int MAX_PENDING = 65_536;
    private static final long FIRST_PAUSE_NS = 50_000_000L;
    private static final long MAX_PAUSE_NS = 1_000_000_000L;
    private static final int LOW_WATER_BYTES = 4 << 20;
    private static final int HIGH_WATER_BYTES = 16 << 20;

    /** Why a connection is closed for a new handshake, see {@link HandshakePolicy#isFinal}. Also the event that requests this. */
    static final Failure HANDSHAKE_AGAIN =
            new Failure(Failure.Kind.NOT_SENT, "the node belonged to no cluster when the connection began");

    private static final BackgroundNameResolver NAMES = new BackgroundNameResolver(InetAddress::getAllByName);

    private final NettyTransport transport;
    private final String address;
    private final BackgroundNameResolver names;
    private final ConcurrentHashMap<Long, PendingRequest> pending = new ConcurrentHashMap<>();
    /** Requests that wait for the handshake. Guarded by this. */
    private final List<PendingRequest> waiting = new ArrayList<>();

    private long waitingBytes;
    private final LastProgress progress = new LastProgress();
    private final NodeSilence silence;

    private volatile Channel open;
    private volatile long openEpoch;
    /** Whether the open connection needs a new handshake as soon as this side knows its cluster. */
    private volatile boolean provisional;

    private boolean connecting;

    /** After a mishap the attempt may never end, so another one may begin. */
    private long attemptEpoch;

    private long pauseNs = FIRST_PAUSE_NS;
    private long nextAttemptNs = System.nanoTime();
    private Failure lastFailure = new Failure(Failure.Kind.NOT_SENT, "");

    NodeConnection(NettyTransport transport, String address) {
        this(transport, address, NAMES);
    }

    NodeConnection(NettyTransport transport, String address, BackgroundNameResolver names) {
        this.names = names;
        this.transport = transport;
        this.address = address;
        this.silence = transport.silence(address);
        silence.add(this);
    }

    /** Null without a connection. An Error may have lost the event that tells of its end. */
    private Channel openChannel() {
        Channel channel = open;
        if (channel != null && openEpoch != Mishaps.epoch() && !channel.isActive()) {
            down(channel, new Failure(Failure.Kind.NOT_SENT, "connection closed"));
            return null;
        }
        return channel;
    }

    void send(Envelope message) {
        Channel channel = openChannel();
        if (channel == null) {
            connect();
        } else if (channel.isWritable()) {
            channel.writeAndFlush(new Frame(0, message), channel.voidPromise());
        }
    }

    void register(PendingRequest one, long timeoutMs) {
        pending.put(one.id, one);
        startTimer(one, timeoutMs, timeoutMs);
    }

    private void startTimer(PendingRequest one, long timeoutMs, long leftMs) {
        try {
            one.timer = transport
                    .threads()
                    .timer()
                    .newTimeout(timeout -> timedOut(one, timeoutMs), leftMs, TimeUnit.MILLISECONDS);
        } catch (IllegalStateException e) {
            // The timer has stopped, because this process or node is shutting down.
            fail(one.id, NettyTransport.CLOSED);
        }
    }

    private void timedOut(PendingRequest one, long timeoutMs) {
        long leftMs = timeoutMs - progress.ageMs();
        if (leftMs > 0 && pending.containsKey(one.id)) {
            startTimer(one, timeoutMs, leftMs);
            one.handler.onProgress();
        } else {
            fail(
                    one.id,
                    new Failure(Failure.Kind.TIMED_OUT, "no answer from " + address + " within " + timeoutMs + " ms"));
        }
    }

    /** Starts the timeouts of all requests again, because they may wait for the transfer. */
    void transferAdvanced() {
        progress.record();
        transport.threads().transfers().record();
    }

    void heard() {
        silence.heard();
    }

    void submit(PendingRequest one) {
        Failure silent = silence.refusal();
        if (silent != null) {
            fail(one.id, silent);
            return;
        }
        Channel channel = openChannel();
        if (channel == null) {
            Failure refused = null;
            synchronized (this) {
                channel = open;
                if (channel == null) {
                    refused = whyNotToWait();
                    if (refused == null) {
                        waiting.add(one);
                        waitingBytes += one.request.getSerializedSize();
                    }
                }
            }
            if (refused != null) {
                // Outside of the lock, because the handler may use another link. Two links could deadlock.
                fail(one.id, refused);
                return;
            }
            if (channel == null) {
                connect();
                return;
            }
        }
        write(channel, one);
    }

    /** Why a request cannot wait for the connection, or null. Called under the lock. */
    private Failure whyNotToWait() {
        if (transport.isClosed()) {
            return NettyTransport.CLOSED;
        }
        if (waiting.size() >= MAX_WAITING || waitingBytes >= MAX_WAITING_BYTES) {
            return new Failure(Failure.Kind.NOT_SENT, "too many requests wait for " + address);
        }
        return connecting || System.nanoTime() - nextAttemptNs >= 0
                ? null
                : isPermanent(lastFailure) ? lastFailure : noConnection(lastFailure);
    }

    /** Whether another attempt will probably fail for the same reason. */
    private static boolean isPermanent(Failure why) {
        return why.kind() == Failure.Kind.OTHER_CLUSTER || why.kind() == Failure.Kind.NOT_AUTHENTICATED;
    }

    private Failure noConnection(Failure why) {
        String mapped = transport.mapped(address);
        String way = mapped.equals(address) ? "" : " (mapped to " + mapped + ")";
        return new Failure(Failure.Kind.NOT_SENT, "no connection to " + address + ": " + why.message() + way);
    }

    private void write(Channel channel, PendingRequest one) {
        if (!channel.isWritable() || pending.size() > MAX_PENDING) {
            fail(one.id, new Failure(Failure.Kind.NOT_SENT, "the connection to " + address + " is congested"));
            return;
        }
        Frame frame = new Frame(one.id, one.request);
        one.request = null;
        ChannelPromise promise = channel.newPromise().addListener(written -> {
            if (written.isSuccess()) {
                return;
            }
            Throwable cause = written.cause();
            if (cause instanceof EncoderException) {
                // The encoder has rejected the request, and nothing was written.
                Throwable why = cause.getCause() == null ? cause : cause.getCause();
                fail(
                        one.id,
                        new Failure(Failure.Kind.NOT_SENT, "nothing sent to " + address + ": " + why.getMessage()));
            } else {
                fail(
                        one.id,
                        new Failure(
                                Failure.Kind.LOST, "the connection to " + address + " broke: " + cause.getMessage()));
            }
        });
        channel.writeAndFlush(frame, promise);
    }

    void fail(long id, Failure failure) {
        PendingRequest one = pending.remove(id);
        if (one != null) {
            if (one.timer != null) {
                one.timer.cancel();
            }
            transport.report(one.handler, failure);
        }
    }

    /** Ends the wait of all requests for a node that has fallen silent. */
    void failAll(Failure notSent) {
        takeWaiting().forEach(one -> fail(one.id, notSent));
        // A request that another thread is submitting may not be written. LOST is true of it, too.
        failPending(new Failure(Failure.Kind.LOST, notSent.message()));
    }

    private synchronized List<PendingRequest> takeWaiting() {
        List<PendingRequest> all = new ArrayList<>(waiting);
        waiting.clear();
        waitingBytes = 0;
        return all;
    }

    private void failPending(Failure failure) {
        for (Long id : new ArrayList<>(pending.keySet())) {
            fail(id, failure);
        }
    }

    private void connect() {
        synchronized (this) {
            if ((connecting && attemptEpoch == Mishaps.epoch())
                    || open != null
                    || transport.isClosed()
                    || System.nanoTime() - nextAttemptNs < 0) {
                return;
            }
            connecting = true;
            attemptEpoch = Mishaps.epoch();
        }
        try {
            Future<List<InetSocketAddress>> resolved =
                    names.getResolver(transport.threads().group().next()).resolveAll(target(transport.mapped(address)));
            resolved.addListener(done -> {
                if (done.isSuccess()) {
                    // The addresses may be those of several nodes, and one of them may accept connections without being
                    // of use.
                    List<InetSocketAddress> all = new ArrayList<>(resolved.getNow());
                    Collections.shuffle(all);
                    connectToAny(all.iterator());
                } else {
                    down(null, new Failure(Failure.Kind.NOT_SENT, reason(done.cause())));
                }
            });
        } catch (RuntimeException e) {
            down(null, new Failure(Failure.Kind.NOT_SENT, String.valueOf(e.getMessage())));
        }
    }

    /** Tries the addresses of a name one after the other. The node may listen on only one of them. */
    private void connectToAny(Iterator<InetSocketAddress> addresses) {
        bootstrap().connect(addresses.next()).addListener(done -> {
            if (done.isSuccess()) {
                return;
            }
            if (addresses.hasNext() && !transport.isClosed()) {
                connectToAny(addresses);
            } else if (done.cause() instanceof ConnectTimeoutException) {
                silent(null, "connection timed out");
            } else {
                down(null, new Failure(Failure.Kind.NOT_SENT, reason(done.cause())));
            }
        });
    }

    /** Not resolved: the caller must not block, and the node may have changed its address. */
    private static InetSocketAddress target(String address) {
        int colon = address.lastIndexOf(':');
        String host = address.substring(0, Math.max(0, colon));
        boolean brackets = host.startsWith("[") && host.endsWith("]");
        return InetSocketAddress.createUnresolved(
                brackets ? host.substring(1, host.length() - 1) : host, Integer.parseInt(address.substring(colon + 1)));
    }

    private static String reason(Throwable cause) {
        if (cause instanceof BackgroundNameResolver.NoAnswerException) {
            return cause.getMessage();
        }
        if (cause instanceof UnknownHostException) {
            return "the host is not known";
        }
        return cause instanceof ConnectException ? "connection refused" : String.valueOf(cause.getMessage());
    }

    private Bootstrap bootstrap() {
        return new Bootstrap()
                .group(transport.threads().group())
                .disableResolver()
                .channel(NioSocketChannel.class)
                .option(ChannelOption.TCP_NODELAY, true)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MS)
                .option(
                        ChannelOption.WRITE_BUFFER_WATER_MARK,
                        new WriteBufferWaterMark(LOW_WATER_BYTES, HIGH_WATER_BYTES))
                .handler(new ChannelInitializer<SocketChannel>() {
                    @Override
                    protected void initChannel(SocketChannel channel) {
                        InetSocketAddress target = target(address);
                        transport.encrypt(channel, target.getHostString(), target.getPort());
                        FrameCodec.addTo(channel.pipeline());
                        channel.pipeline().addLast(new ResponseReader(transport, NodeConnection.this, address));
                    }
                });
    }

    /** The handshake is done. Sends the requests that have waited for it. */
    void up(Channel channel, boolean isFinal) {
        heard();
        List<PendingRequest> ready;
        synchronized (this) {
            if (transport.isClosed() || (open != null && open.isActive())) {
                channel.close();
                return;
            }
            provisional = !isFinal;
            openEpoch = Mishaps.epoch();
            open = channel;
            connecting = false;
            pauseNs = FIRST_PAUSE_NS;
            ready = takeWaiting();
        }
        for (PendingRequest one : ready) {
            if (pending.containsKey(one.id)) {
                write(channel, one);
            }
        }
    }

    /** The connection is closed, or could not be opened, because nothing has come from the node. */
    void silent(Channel channel, String how) {
        Failure why = new Failure(Failure.Kind.NOT_SENT, how);
        if (!transport.isClosed()) {
            // First, because the handlers of the failed requests send the next ones.
            silence.noticed(noConnection(why));
        }
        end(channel, why);
        connectWhileSilent();
    }

    /** No request starts an attempt while the node is silent. */
    private void connectWhileSilent() {
        if (!transport.isClosed() && silence.lasts()) {
            transport.threads().group().schedule(this::connect, pauseLeftNs(), TimeUnit.NANOSECONDS);
        }
    }

    private synchronized long pauseLeftNs() {
        return nextAttemptNs - System.nanoTime();
    }

    /** The connection is closed, or could not be opened, for a reason that costs no wait. */
    void down(Channel channel, Failure why) {
        silence.forget();
        end(channel, why);
    }

    private void end(Channel channel, Failure why) {
        List<PendingRequest> never;
        boolean wasOpen;
        boolean repeated;
        synchronized (this) {
            if (open != null && open != channel) {
                return;
            }
            wasOpen = open != null;
            open = null;
            connecting = false;
            repeated = why.equals(lastFailure);
            lastFailure = why;
            if (why == HANDSHAKE_AGAIN) {
                nextAttemptNs = System.nanoTime();
            } else {
                nextAttemptNs = System.nanoTime() + pauseNs;
                pauseNs = Math.min(MAX_PAUSE_NS, pauseNs * 2);
            }
            never = takeWaiting();
        }
        if (isPermanent(why) && !repeated) {
            LOG.warn("A node is not used: {}", why.message());
        }
        for (PendingRequest one : never) {
            fail(one.id, why.kind() == Failure.Kind.NOT_SENT ? noConnection(why) : why);
        }
        if (wasOpen) {
            failPending(new Failure(Failure.Kind.LOST, "the connection to " + address + " broke"));
        }
    }

    /** Removes the request for which a response has arrived; null if it has failed before, for example by its timeout. */
    PendingRequest take(long id) {
        PendingRequest one = pending.remove(id);
        Timeout timer = one == null ? null : one.timer;
        if (timer != null) {
            timer.cancel();
        }
        return one;
    }

    boolean isIdle() {
        return pending.isEmpty();
    }

    /** Closes the connection if it needs a new handshake. */
    void renewHandshake() {
        Channel channel = open;
        if (provisional && channel != null) {
            channel.pipeline().fireUserEventTriggered(HANDSHAKE_AGAIN);
        }
    }

    void close() {
        // Before the channel is closed, so that the requests fail with CLOSED and not with LOST.
        failPending(NettyTransport.CLOSED);
        takeWaiting();
        silence.remove(this);
        Channel channel = open;
        if (channel != null) {
            channel.close();
        }
    }
}
