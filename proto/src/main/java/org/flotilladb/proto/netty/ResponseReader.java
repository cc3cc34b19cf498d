package org.flotilladb.proto.netty;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import java.io.IOException;
import java.net.ProtocolException;
import java.util.concurrent.TimeUnit;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.Handshake;
import org.flotilladb.proto.Login;
import org.flotilladb.proto.MessageTransport.Failure;
import org.flotilladb.proto.login.ClientLogin;
import org.flotilladb.proto.netty.FrameCodec.Frame;
import org.flotilladb.proto.tls.TlsFailure;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Shakes hands with a node, logs in, and then receives its responses. Runs on the event loop of the connection. */
final class ResponseReader extends FrameCodec.FrameReader {
    private static final Logger LOG = LoggerFactory.getLogger(ResponseReader.class);
    private static final long HANDSHAKE_TIMEOUT_MS = 5000;

    private final NettyTransport transport;
    private final HandshakePolicy policy;
    private final NodeConnection connection;
    private final String address;
    /** Null if the connection needs no login. */
    private ClientLogin login;

    private boolean welcome;
    /** Whether the handshake stays valid, see {@link HandshakePolicy#isFinal}. */
    private boolean isFinal;

    private boolean ended;
    /** Frames that have arrived with the one that ends the connection are still read. */
    private boolean isClosing;

    private boolean hasReceivedFrame;
    private boolean isSilent;
    private Failure why = new Failure(Failure.Kind.NOT_SENT, "the connection was closed");

    ResponseReader(NettyTransport transport, NodeConnection connection, String address) {
        this.transport = transport;
        this.policy = transport.policy();
        this.connection = connection;
        this.address = address;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        login = transport.beginLogin(context.channel());
        Handshake.Builder own = policy.own().toBuilder();
        send(context, login == null ? own : own.setLogin(login.first()));
        // The kernel accepts connections for a stopped process (SIGSTOP), but its handshake never arrives.
        context.executor().schedule(() -> giveUp(context), HANDSHAKE_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    }

    private static void send(ChannelHandlerContext context, Handshake.Builder handshake) {
        context.writeAndFlush(
                new Frame(0, Envelope.newBuilder().setHandshake(handshake).build()));
    }

    private void giveUp(ChannelHandlerContext context) {
        if (!welcome) {
            why = new Failure(Failure.Kind.NOT_SENT, "it accepts connections, but does not answer");
            // A node that has begun a login runs, and may wait for a majority.
            isSilent = !hasReceivedFrame;
            context.close();
        }
    }

    @Override
    void read(ChannelHandlerContext context, ByteBuf buffer) throws IOException {
        Frame frame = FrameCodec.read(buffer);
        if (!welcome) {
            if (isClosing) {
                return;
            }
            hasReceivedFrame = true;
            if (!frame.envelope().hasHandshake()) {
                throw new ProtocolException("its first frame is no handshake");
            }
            shakeHands(context, frame.envelope().getHandshake());
            return;
        }
        PendingRequest answered = connection.take(frame.id());
        if (!isFinal && connection.isIdle()) {
            // Before the handler runs: it may send the next request, which needs the new connection.
            endForHandshake(context);
        }
        if (answered != null) {
            transport.deliver(answered.handler, frame.envelope());
        }
    }

    private void shakeHands(ChannelHandlerContext context, Handshake remote) throws ProtocolException {
        if (login != null && remote.hasLogin() && !continueLogin(context, remote)) {
            return;
        }
        if (login != null && !login.trustsNode(!remote.getRefused().isEmpty())) {
            distrust(context, remote);
            return;
        }
        Failure otherCluster = policy.checkCluster(address, remote);
        if (otherCluster != null) {
            close(context, otherCluster);
            return;
        }
        String refused = remote.getRefused();
        if (!refused.isEmpty()) {
            policy.rejectedBy(address, remote);
            refuse(context, "The node at " + address + " rejects this one: " + refused + ".");
            return;
        }
        refused = policy.rejectionReason(remote);
        if (refused != null) {
            LOG.warn("Rejecting the node at {}: {}", address, refused);
            refuse(context, "The node at " + address + " was rejected: " + refused + ".");
            return;
        }
        welcome = true;
        isFinal = policy.isFinal(remote);
        FrameCodec.welcome(context.pipeline());
        context.pipeline().addFirst(new SilenceDetector(transport.nextId(), connection::isIdle, connection::heard));
        context.pipeline().addBefore(context.name(), null, FramePacer.ofClient(connection::transferAdvanced));
        policy.welcomed(remote);
        connection.up(context.channel(), isFinal);
        if (isFinal) {
            // This side may have just learned its cluster. Other connections may then need a new handshake.
            transport.renewHandshakes();
        } else if (policy.checkCluster(address, remote) != null) {
            // Another connection has determined the cluster of this side since the check above.
            endForHandshake(context);
        }
    }

    /** The policy must not see such a handshake, because a rejection can stop a node and empty its directory. */
    private void distrust(ChannelHandlerContext context, Handshake remote) {
        if (!remote.getRefused().isEmpty()) {
            refuse(context, "The node at " + address + " rejects this one: " + remote.getRefused() + ".");
            return;
        }
        close(
                context,
                new Failure(
                        Failure.Kind.NOT_AUTHENTICATED,
                        "the program at " + address + " asks for no login, and may belong to another account: if it is"
                                + " a node of an earlier release or with --insecure, upgrade it, or add ;INSECURE=TRUE to the URL"));
    }

    /** Answers a step of the node. Returns whether the login is complete. */
    private boolean continueLogin(ChannelHandlerContext context, Handshake remote) throws ProtocolException {
        Login step = remote.getLogin();
        if (step.getRejected()) {
            Failure.Kind kind = step.getUnavailable() ? Failure.Kind.LOGIN_UNAVAILABLE : Failure.Kind.NOT_AUTHENTICATED;
            close(context, new Failure(kind, login.explain(remote.getRefused())));
            return false;
        }
        if (step.getComplete() && login.accepts(step)) {
            return true;
        }
        ByteString sealKey = step.getProven() ? login.verify(step) : null;
        if (sealKey != null) {
            FrameSeal.add(context, sealKey, false);
            send(context, policy.own().toBuilder());
            return false;
        }
        if (step.getComplete() || step.getProven()) {
            close(
                    context,
                    new Failure(
                            Failure.Kind.NOT_AUTHENTICATED,
                            "the node at " + address + " does not know the password, although it has accepted it"));
            return false;
        }
        Login next = login.next(step);
        if (next == null) {
            throw new ProtocolException("it has sent a step of a login that is not valid");
        }
        send(context, Handshake.newBuilder().setLogin(next));
        return false;
    }

    private void refuse(ChannelHandlerContext context, String message) {
        close(context, new Failure(Failure.Kind.REFUSED, message));
    }

    private void close(ChannelHandlerContext context, Failure reason) {
        why = reason;
        isClosing = true;
        context.close();
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event == NodeConnection.HANDSHAKE_AGAIN && !isFinal) {
            endForHandshake(context);
        } else {
            context.fireUserEventTriggered(event);
        }
    }

    private void endForHandshake(ChannelHandlerContext context) {
        if (!ended) {
            ended = true;
            connection.down(context.channel(), NodeConnection.HANDSHAKE_AGAIN);
            context.close();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        if (ended) {
            return;
        }
        if (isSilent) {
            connection.silent(context.channel(), why.message());
        } else {
            connection.down(context.channel(), why);
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        LOG.debug("The connection to {} fails: {}", address, cause.getMessage());
        isSilent |= cause instanceof SilenceDetector.SilentConnectionException;
        String tls = transport.isEncrypted() ? TlsFailure.reason(cause) : null;
        close(
                context,
                tls == null
                        ? new Failure(Failure.Kind.NOT_SENT, String.valueOf(cause.getMessage()))
                        : new Failure(
                                Failure.Kind.NOT_AUTHENTICATED, "the node at " + address + " cannot be used: " + tls));
    }
}
