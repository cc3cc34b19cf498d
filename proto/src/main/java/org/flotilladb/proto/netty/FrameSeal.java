package org.flotilladb.proto.netty;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Encrypts the frames of one direction with AES-GCM, on a connection without TLS that another program relays. The nonce counts the frames, so
 * that program can neither read, change, repeat nor omit one. Runs on the event loop of the connection.
 */
final class FrameSeal {
    static final int TAG_BYTES = 16;

    private static final int NONCE_BYTES = 12;

    private final Cipher cipher;
    private final SecretKeySpec key;
    private final int mode;
    private final boolean isToNode;
    private long count;

    private FrameSeal(ByteString key, int mode, boolean isToNode) {
        try {
            cipher = Cipher.getInstance("AES/GCM/NoPadding");
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JDK has no AES-GCM", e);
        }
        this.key = new SecretKeySpec(key.toByteArray(), "AES");
        this.mode = mode;
        this.isToNode = isToNode;
    }

    /**
     * Protects all further frames, also those that have arrived but were not read yet. Does nothing for an empty key.
     *
     * @param reader the context of the handler that reads the frames
     */
    static void add(ChannelHandlerContext reader, ByteString key, boolean isNode) {
        if (key.isEmpty()) {
            return;
        }
        FrameSeal in = new FrameSeal(key, Cipher.DECRYPT_MODE, isNode);
        FrameSeal out = new FrameSeal(key, Cipher.ENCRYPT_MODE, !isNode);
        reader.pipeline().addBefore(reader.name(), null, new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext context, Object frame) throws GeneralSecurityException {
                ByteBuf sealed = (ByteBuf) frame;
                context.fireChannelRead(in.apply(sealed, context.alloc().heapBuffer(sealed.readableBytes())));
            }
        });
        FrameCodec.seal(reader.pipeline(), new ChannelOutboundHandlerAdapter() {
            @Override
            public void write(ChannelHandlerContext context, Object frame, ChannelPromise promise)
                    throws GeneralSecurityException {
                ByteBuf plain = (ByteBuf) frame;
                int sizeBytes = plain.readInt() + TAG_BYTES;
                ByteBuf sealed = context.alloc().heapBuffer(FrameCodec.LENGTH_BYTES + sizeBytes);
                context.write(out.apply(plain, sealed.writeInt(sizeBytes)), promise);
            }
        });
    }

    /** Appends to the output, and releases the input. */
    private ByteBuf apply(ByteBuf input, ByteBuf output) throws GeneralSecurityException {
        try {
            byte[] nonce = ByteBuffer.allocate(NONCE_BYTES)
                    .putInt(isToNode ? 1 : 0)
                    .putLong(count++)
                    .array();
            cipher.init(mode, key, new GCMParameterSpec(TAG_BYTES * Byte.SIZE, nonce));
            int sizeBytes =
                    cipher.doFinal(input.nioBuffer(), output.nioBuffer(output.writerIndex(), output.writableBytes()));
            return output.writerIndex(output.writerIndex() + sizeBytes).retain();
        } finally {
            input.release();
            output.release();
        }
    }
}
