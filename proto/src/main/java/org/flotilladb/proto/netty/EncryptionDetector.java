package org.flotilladb.proto.netty;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.util.List;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.Handshake;
import org.flotilladb.proto.netty.FrameCodec.Frame;
import org.flotilladb.proto.tls.TlsCertificates;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks at the first byte of an accepted connection. If only one side uses TLS, the other one receives a handshake that says so, instead of
 * a closed connection.
 */
final class EncryptionDetector extends ByteToMessageDecoder {
    private static final Logger LOG = LoggerFactory.getLogger(EncryptionDetector.class);
    /** The type of the first record of TLS. A frame begins with its length, whose first byte is at most 4. */
    private static final byte TLS_HANDSHAKE = 22;

    private final TlsCertificates certificates;

    /** @param certificates null if the server does not use TLS */
    EncryptionDetector(TlsCertificates certificates) {
        this.certificates = certificates;
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
        boolean encrypted = in.getByte(in.readerIndex()) == TLS_HANDSHAKE;
        if (encrypted && certificates != null) {
            context.pipeline().replace(this, "tls", certificates.server(context.alloc()));
        } else if (!encrypted && certificates == null) {
            context.pipeline().remove(this);
        } else {
            in.skipBytes(in.readableBytes());
            reject(
                    context,
                    encrypted
                            ? "this node does not use TLS: connect without CERTS and CA, or start the node with --certs"
                            : "this node uses TLS: add ;CERTS=DIR, or ;CA=FILE with a user and a password, to the URL;"
                                    + " start a node with --certs DIR");
        }
    }

    /** Without encryption. A client that uses TLS recognizes that this is not TLS. */
    private static void reject(ChannelHandlerContext context, String reason) {
        LOG.info("Rejecting the connection from {}: {}", context.channel().remoteAddress(), reason);
        Handshake refusal = HandshakePolicy.ofThisRelease().setRefused(reason).build();
        context.channel()
                .writeAndFlush(
                        new Frame(0, Envelope.newBuilder().setHandshake(refusal).build()))
                .addListener(ChannelFutureListener.CLOSE);
    }
}
