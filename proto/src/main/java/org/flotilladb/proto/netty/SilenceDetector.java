package org.flotilladb.proto.netty;

import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.netty.FrameCodec.Frame;

/**
 * Closes a connection on which something was sent and nothing comes back. After an outage of the network, TCP may wait for minutes before it
 * sends again, while a new connection works at once.
 *
 * <p>A request may take long, and messages have no response. So this handler first sends a request that any node answers immediately.
 * Connections without traffic cost nothing. It counts ticks, so a pause of this process is no silence of the node. Runs on the event loop
 * of the connection.
 */
final class SilenceDetector extends ChannelDuplexHandler {
    static final long TICK_MS = 250;
    static final int PROBE_TICKS = 4;

    /** A stall should end within 5 s, and a session that moves to a cold node needs more than a second of them. */
    static final int SILENT_TICKS = 13;

    private final long probeId;
    private final BooleanSupplier isIdle;
    private final Runnable onHeard;
    private boolean watching;
    private boolean heard;
    private boolean hasWrittenSinceRead;
    private int silentTicks;

    /**
     * @param probeId the id of the probe, for which the transport has no pending request
     * @param isIdle whether no request waits for its response
     * @param onHeard runs in each tick in which bytes have arrived
     */
    SilenceDetector(long probeId, BooleanSupplier isIdle, Runnable onHeard) {
        this.probeId = probeId;
        this.isIdle = isIdle;
        this.onHeard = onHeard;
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        hasWrittenSinceRead = true;
        if (!watching) {
            watching = true;
            heard = false;
            scheduleTick(context);
        }
        context.write(message, promise);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        heard = true;
        hasWrittenSinceRead = false;
        context.fireChannelRead(message);
    }

    private void scheduleTick(ChannelHandlerContext context) {
        context.executor().schedule(() -> tick(context), TICK_MS, TimeUnit.MILLISECONDS);
    }

    private void tick(ChannelHandlerContext context) {
        silentTicks = heard ? 0 : silentTicks + 1;
        if (heard) {
            heard = false;
            onHeard.run();
        }
        if (!context.channel().isActive() || (!hasWrittenSinceRead && isIdle.getAsBoolean())) {
            watching = false;
            silentTicks = 0;
        } else if (silentTicks == SILENT_TICKS) {
            context.fireExceptionCaught(new SilentConnectionException());
        } else {
            scheduleTick(context);
            if (silentTicks == PROBE_TICKS) {
                // Through the whole pipeline, because this handler sees only bytes.
                context.channel()
                        .writeAndFlush(
                                new Frame(probeId, MessageTransport.PRESENCE_REQUEST),
                                context.channel().voidPromise());
            }
        }
    }

    /** The node has sent nothing, although it was asked. */
    static final class SilentConnectionException extends IOException {
        private static final long serialVersionUID = 1L;

        SilentConnectionException() {
            super("it does not answer");
        }
    }
}
