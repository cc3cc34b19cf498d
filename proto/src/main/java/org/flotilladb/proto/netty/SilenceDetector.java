package org.flotilladb.proto.netty;

import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.NodeStatusRequest;
import org.flotilladb.proto.netty.FrameCodec.Frame;

/**
 * Closes a connection on which something was sent and nothing comes back. After an outage of the network, TCP may wait for minutes before it
 * sends again, while a new connection works at once.
 *
 * <p>A request may take long, and messages have no response. So this handler first sends a request that any node answers immediately.
 * Connections without traffic cost nothing. Runs on the event loop of the connection.
 */
final class SilenceDetector extends ChannelDuplexHandler {
    /** The time for the answer to the probe. The probe follows a write after a third of this time. */
    private static final long SILENT_MS = 3000;

    private static final Envelope PROBE = Envelope.newBuilder()
            .setStatusRequest(NodeStatusRequest.getDefaultInstance())
            .build();

    private final long probeId;
    private final long silentMs;
    private boolean watching;
    private boolean heard;

    /** @param probeId the id of the probe, for which the transport has no pending request */
    SilenceDetector(long probeId) {
        this(probeId, SILENT_MS);
    }

    SilenceDetector(long probeId, long silentMs) {
        this.probeId = probeId;
        this.silentMs = silentMs;
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        if (!watching) {
            watching = true;
            heard = false;
            later(context, silentMs / 3, () -> probeIfSilent(context));
        }
        context.write(message, promise);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        heard = true;
        context.fireChannelRead(message);
    }

    private void probeIfSilent(ChannelHandlerContext context) {
        if (heard || !context.channel().isActive()) {
            watching = false;
            return;
        }
        // Through the whole pipeline, because this handler sees only bytes. `watching` is still set.
        context.channel()
                .writeAndFlush(new Frame(probeId, PROBE), context.channel().voidPromise());
        later(context, silentMs, () -> {
            watching = false;
            if (!heard && context.channel().isActive()) {
                context.fireExceptionCaught(new SilentConnectionException(silentMs + silentMs / 3));
            }
        });
    }

    private static void later(ChannelHandlerContext context, long delayMs, Runnable task) {
        context.executor().schedule(task, delayMs, TimeUnit.MILLISECONDS);
    }

    /** The node has sent nothing for this time, although it was asked. */
    static final class SilentConnectionException extends IOException {
        private static final long serialVersionUID = 1L;

        SilentConnectionException(long silentMs) {
            super("nothing has come from it for " + silentMs + " ms");
        }
    }
}
