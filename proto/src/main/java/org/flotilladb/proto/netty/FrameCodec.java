package org.flotilladb.proto.netty;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufOutputStream;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.EncoderException;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.nio.ByteOrder;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MessageGroup;
import org.flotilladb.proto.UnknownFields;
import org.flotilladb.proto.login.Endpoints;

/**
 * Encodes and decodes frames. A frame has four bytes with the length of the rest (big-endian), eight bytes with the request id (0 for
 * a message without a response), and the envelope. The buffer grows as the bytes arrive: the decoder never allocates memory by the length
 * field.
 */
final class FrameCodec {
    /** The largest frame that is accepted. */
    static final int MAX_BYTES = 64 << 20;

    /** The largest frame that is accepted before the handshake. It limits the memory that an unknown sender can occupy. */
    static final int MAX_HANDSHAKE_BYTES = 4 << 10;

    static final int LENGTH_BYTES = 4;
    static final int ID_BYTES = 8;

    /** The largest envelope that fits into a frame. */
    static final int MAX_ENVELOPE_BYTES = MAX_BYTES - LENGTH_BYTES - ID_BYTES;

    private static final int FLUSH_AFTER = 64;

    /** A frame up to this size is encoded into an array first. */
    private static final int MAX_ARRAY_BYTES = 64 << 10;

    private FrameCodec() {}

    /** A frame. */
    record Frame(long id, Envelope envelope) {}

    static void addTo(ChannelPipeline pipeline) {
        pipeline.addLast(new FlushConsolidationHandler(FLUSH_AFTER, true));
        pipeline.addLast(new Decoder());
        pipeline.addLast(new Encoder());
    }

    /** Adds the handler of a {@link FrameSeal}, which gets each written frame as one buffer. */
    static void seal(ChannelPipeline pipeline, ChannelOutboundHandlerAdapter handler) {
        pipeline.get(Decoder.class).sealBytes = FrameSeal.TAG_BYTES;
        pipeline.addBefore(pipeline.context(Encoder.class).name(), null, handler);
    }

    static Endpoints endpoints(Channel channel) {
        return new Endpoints((InetSocketAddress) channel.localAddress(), (InetSocketAddress) channel.remoteAddress());
    }

    /** Accepts frames of the full size, after the handshake. */
    static void welcome(ChannelPipeline pipeline) {
        pipeline.get(Decoder.class).limitBytes = MAX_BYTES;
    }

    /**
     * Parses a frame from the decoder, without its unknown fields.
     *
     * @throws IOException if the bytes are not a valid frame
     */
    static Frame read(ByteBuf buffer) throws IOException {
        if (buffer.readableBytes() < ID_BYTES) {
            throw new ProtocolException("a frame of " + buffer.readableBytes() + " bytes has no request id");
        }
        long id = buffer.readLong();
        Envelope envelope = UnknownFields.parse(Envelope.parser(), buffer.nioBuffer());
        if (envelope.getBodyCase() == Envelope.BodyCase.BODY_NOT_SET) {
            throw new ProtocolException("a frame has nothing in it that this version knows");
        }
        return new Frame(id, envelope);
    }

    /** Writes what {@link #read} parses. */
    static void write(Frame frame, ByteBuf out) throws IOException {
        out.writeLong(frame.id());
        // protobuf fills an array with a fraction of the code that it runs for a direct buffer. A large frame is not
        // copied.
        if (frame.envelope().getSerializedSize() <= MAX_ARRAY_BYTES) {
            out.writeBytes(frame.envelope().toByteArray());
        } else {
            frame.envelope().writeTo(new ByteBufOutputStream(out));
        }
    }

    /** The JDK encrypts arrays, and would first copy a direct buffer into one. */
    static ByteBuf allocate(ChannelHandlerContext context, int sizeBytes) {
        return context.pipeline().get(SslHandler.class) == null
                ? context.alloc().ioBuffer(sizeBytes)
                : context.alloc().heapBuffer(sizeBytes);
    }

    /** Receives the frames of the decoder. In Netty's own base class, the JIT compiler would inline all that a frame causes. */
    abstract static class FrameReader extends ChannelInboundHandlerAdapter {
        /** The buffer is released after the call. */
        abstract void read(ChannelHandlerContext context, ByteBuf buffer) throws IOException;

        @Override
        public final void channelRead(ChannelHandlerContext context, Object frame) throws IOException {
            try {
                read(context, (ByteBuf) frame);
            } finally {
                ReferenceCountUtil.release(frame);
            }
        }
    }

    /** Splits the stream into frames. Rejects a length above the limit before it buffers the frame. */
    private static final class Decoder extends LengthFieldBasedFrameDecoder {
        private int limitBytes = MAX_HANDSHAKE_BYTES;
        private int sealBytes;

        Decoder() {
            super(MAX_BYTES + FrameSeal.TAG_BYTES, 0, LENGTH_BYTES, 0, LENGTH_BYTES);
        }

        /** The frames that arrive together enter the loop of a Store together. */
        @Override
        public void channelRead(ChannelHandlerContext context, Object bytes) throws Exception {
            MessageGroup.run(() -> {
                super.channelRead(context, bytes);
                return null;
            });
        }

        @Override
        protected long getUnadjustedFrameLength(ByteBuf buffer, int offset, int length, ByteOrder order) {
            long bytes = super.getUnadjustedFrameLength(buffer, offset, length, order);
            if (bytes > limitBytes + sealBytes) {
                throw new TooLongFrameException("a frame of " + bytes + " bytes is above the limit of " + limitBytes);
            }
            return bytes;
        }
    }

    private static final class Encoder extends ChannelOutboundHandlerAdapter {
        @Override
        public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
            context.write(message instanceof Frame frame ? encode(context, frame) : message, promise);
        }

        /** Rejects an envelope that is too large before memory is allocated. The write then fails with this exception. */
        private static ByteBuf encode(ChannelHandlerContext context, Frame frame) {
            int size = frame.envelope().getSerializedSize();
            if (size > MAX_ENVELOPE_BYTES) {
                throw new EncoderException(
                        "a message of " + size + " bytes is above the limit of " + MAX_ENVELOPE_BYTES);
            }
            ByteBuf out = null;
            try {
                out = allocate(context, LENGTH_BYTES + ID_BYTES + size);
                FrameCodec.write(frame, out.writeInt(ID_BYTES + size));
                return out;
            } catch (IOException | RuntimeException | Error e) {
                ReferenceCountUtil.release(out);
                throw new EncoderException(e);
            }
        }
    }
}
