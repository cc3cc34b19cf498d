package org.flotilladb.proto.netty;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.EncoderException;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.GroupMessage;
import org.flotilladb.proto.RaftBatch;
import org.flotilladb.proto.netty.FrameCodec.Frame;

/**
 * Keeps a connection responsive while large frames cross a slow link. Frames that do not fit the {@link SendWindow} wait in
 * a queue and leave in pieces, and small frames overtake them. The receiver joins the pieces and returns receipts, which
 * open the window and show the progress. Both sides add this handler after the handshake. Runs on the event loop.
 */
final class FramePacer extends ChannelDuplexHandler {
    /** Also the number of bytes after which a receipt is due. */
    static final int PIECE_BYTES = 16 << 10;

    /** The id of a frame with the number of bytes that follow in later pieces (4 bytes), and the next bytes of a frame. */
    private static final long PIECE_ID = -1;
    /** The id of a frame with the number of received bytes (8 bytes), and whether responses wait for a transfer (1 byte). */
    private static final long RECEIPT_ID = -2;

    private static final int PIECE_HEADER_BYTES = FrameCodec.ID_BYTES + Integer.BYTES;
    private static final int RECEIPT_BYTES = FrameCodec.ID_BYTES + Long.BYTES + 1;
    private static final int SMALL_BYTES = 4 << 10;
    /** A frame brings no receipt until it is complete, and the link may become slow at any time. */
    private static final int MAX_WHOLE_BYTES = 256 << 10;
    /** Above this size of the queue, Raft messages are dropped and responses ignore the window. */
    private static final long MAX_QUEUED_BYTES = 32L << 20;
    /** A queue that has existed for this time is a slow transfer. */
    private static final long SLOW_NS = 250_000_000L;
    /** The code of an append in RaftMessage.type. */
    private static final int APPEND = 1;

    private record Queued(Frame frame, ChannelPromise promise) {}

    private final boolean sendsResponses;
    private final Runnable progress;
    private final SendWindow window = new SendWindow();
    private final ArrayDeque<Queued> queue = new ArrayDeque<>();
    /** For each Raft group, the number of its last frame that has entered the queue. */
    private final Map<Long, Long> lastFrameOfGroup = new HashMap<>();

    private ChannelHandlerContext context;
    private long dequeuedFrames;
    private long queuedBytes;
    private long queuedSinceNs;
    /** The rest of the first frame of the queue, or null. */
    private ByteBuf leaving;

    private boolean draining;
    /** The pieces of an incomplete frame, or null. */
    private ByteBuf arriving;

    private long receivedBytes;
    private long confirmedBytes;

    private FramePacer(boolean sendsResponses, Runnable progress) {
        this.sendsResponses = sendsResponses;
        this.progress = progress;
    }

    /** @param progress runs when a transfer advances for which requests or their responses may wait */
    static FramePacer ofClient(Runnable progress) {
        return new FramePacer(false, progress);
    }

    static FramePacer ofServer() {
        return new FramePacer(true, () -> {});
    }

    @Override
    public void handlerAdded(ChannelHandlerContext added) {
        context = added;
    }

    private long nowNs() {
        return context.executor().ticker().nanoTime();
    }

    // ---- sending ---------------------------------------------------------------------------------------------------

    private static int sizeBytes(Frame frame) {
        return FrameCodec.ID_BYTES + frame.envelope().getSerializedSize();
    }

    @Override
    public void write(ChannelHandlerContext unused, Object message, ChannelPromise promise) {
        Frame frame = (Frame) message;
        int sizeBytes = sizeBytes(frame);
        if (frame.envelope().getSerializedSize() > FrameCodec.MAX_ENVELOPE_BYTES) {
            // The encoder rejects it.
            context.write(frame, promise);
        } else if (queue.isEmpty() && sizeBytes <= Math.min(window.freeBytes(nowNs()), MAX_WHOLE_BYTES)) {
            writeWhole(frame, promise);
        } else if (frame.id() == 0 && frame.envelope().hasRaft()) {
            writeInTwoParts(frame.envelope().getRaft());
            promise.trySuccess();
        } else if (sizeBytes <= SMALL_BYTES) {
            writeWhole(frame, promise);
        } else if (!sendsResponses && queuedBytes >= NodeConnection.MAX_WAITING_BYTES) {
            promise.tryFailure(new EncoderException("the connection is congested"));
        } else {
            enqueue(frame, promise);
        }
    }

    private void writeWhole(Frame frame, ChannelPromise promise) {
        if (receivedBytes - confirmedBytes > SMALL_BYTES) {
            // This frame pays for the packet. A receipt that becomes due later would need one of its own.
            writeReceipt(false);
        }
        window.sent(sizeBytes(frame), nowNs());
        context.write(frame, promise);
    }

    /**
     * Lets heartbeats, votes, responses and the small appends of other groups overtake. The appends of one group keep
     * their order, because a follower rejects one after a gap, and its leader then repeats the entries.
     */
    private void writeInTwoParts(RaftBatch batch) {
        RaftBatch.Builder ahead = batch.toBuilder().clearMessages();
        RaftBatch.Builder behind = batch.toBuilder().clearMessages();
        long roomBytes = window.freeBytes(nowNs()) + 2L * PIECE_BYTES;
        for (GroupMessage message : batch.getMessagesList()) {
            int sizeBytes = message.getSerializedSize();
            boolean waits = sizeBytes > SMALL_BYTES
                    || (message.getMessage().getType() == APPEND
                            && (sizeBytes > roomBytes
                                    || lastFrameOfGroup.getOrDefault(message.getGroupId(), 0L) > dequeuedFrames));
            if (!waits) {
                roomBytes -= sizeBytes;
                ahead.addMessages(message);
            } else if (queuedBytes < MAX_QUEUED_BYTES) {
                lastFrameOfGroup.put(message.getGroupId(), dequeuedFrames + queue.size() + 1);
                behind.addMessages(message);
            }
        }
        if (ahead.getMessagesCount() > 0 || batch.getMessagesCount() == 0) {
            writeWhole(new Frame(0, Envelope.newBuilder().setRaft(ahead).build()), context.voidPromise());
        }
        if (behind.getMessagesCount() > 0) {
            enqueue(new Frame(0, Envelope.newBuilder().setRaft(behind).build()), context.newPromise());
        }
    }

    private void enqueue(Frame frame, ChannelPromise promise) {
        if (!context.channel().isActive()) {
            promise.tryFailure(new ClosedChannelException());
            return;
        }
        if (queue.isEmpty()) {
            queuedSinceNs = nowNs();
        }
        queue.add(new Queued(frame, promise));
        queuedBytes += sizeBytes(frame);
        drain();
    }

    /** Sends the pieces that may leave now. A server must call this when it stops reading, and with it the receipts. */
    void drain() {
        // A write can change the writability, which makes a server stop reading.
        if (draining || queue.isEmpty()) {
            return;
        }
        draining = true;
        try {
            while (!queue.isEmpty() && (window.freeBytes(nowNs()) > 0 || ignoresWindow())) {
                writePiece(queue.peek());
            }
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            // The other side cannot read on after an incomplete frame.
            context.fireExceptionCaught(e);
        } finally {
            draining = false;
        }
        context.flush();
    }

    /** The limits of {@link NettyServer} then apply to the buffer of the channel. */
    private boolean ignoresWindow() {
        return sendsResponses && (!context.channel().config().isAutoRead() || queuedBytes > MAX_QUEUED_BYTES);
    }

    private void writePiece(Queued first) throws IOException {
        if (leaving == null) {
            leaving = FrameCodec.allocate(context, sizeBytes(first.frame));
            FrameCodec.write(first.frame, leaving);
        }
        int sizeBytes = Math.min(leaving.readableBytes(), PIECE_BYTES);
        ByteBuf piece = begin(PIECE_ID, PIECE_HEADER_BYTES + sizeBytes)
                .writeInt(leaving.readableBytes() - sizeBytes)
                .writeBytes(leaving, sizeBytes);
        window.sent(PIECE_HEADER_BYTES + sizeBytes, nowNs());
        if (leaving.isReadable()) {
            context.write(piece, context.voidPromise());
            return;
        }
        leaving.release();
        leaving = null;
        queue.remove();
        dequeuedFrames++;
        queuedBytes -= sizeBytes(first.frame);
        if (queue.isEmpty()) {
            lastFrameOfGroup.clear();
        }
        context.write(piece, first.promise);
    }

    private ByteBuf begin(long id, int sizeBytes) {
        return FrameCodec.allocate(context, FrameCodec.LENGTH_BYTES + sizeBytes)
                .writeInt(sizeBytes)
                .writeLong(id);
    }

    /** @param responsesWait whether the requests of the other side may wait for a slow transfer of this node */
    void sendReceipt(boolean responsesWait) {
        writeReceipt(responsesWait);
        context.flush();
    }

    private void writeReceipt(boolean responsesWait) {
        confirmedBytes = receivedBytes;
        context.write(
                begin(RECEIPT_ID, RECEIPT_BYTES).writeLong(receivedBytes).writeBoolean(responsesWait),
                context.voidPromise());
    }

    // ---- receiving -------------------------------------------------------------------------------------------------

    @Override
    public void channelRead(ChannelHandlerContext unused, Object message) throws ProtocolException {
        ByteBuf frame = (ByteBuf) message;
        int sizeBytes = frame.readableBytes();
        long id = sizeBytes < PIECE_HEADER_BYTES ? 0 : frame.getLong(frame.readerIndex());
        try {
            if (id == RECEIPT_ID && sizeBytes >= RECEIPT_BYTES) {
                readReceipt(frame.skipBytes(FrameCodec.ID_BYTES));
                return;
            }
            receivedBytes += sizeBytes;
            if (receivedBytes - confirmedBytes >= PIECE_BYTES) {
                sendReceipt(false);
            }
            if (id == PIECE_ID) {
                readPiece(frame.skipBytes(FrameCodec.ID_BYTES));
            } else {
                context.fireChannelRead(frame.retain());
            }
        } finally {
            frame.release();
        }
    }

    private void readReceipt(ByteBuf receipt) {
        window.confirmed(receipt.readLong(), nowNs());
        if (receipt.readBoolean() || (!queue.isEmpty() && nowNs() - queuedSinceNs > SLOW_NS)) {
            progress.run();
        }
        drain();
    }

    private void readPiece(ByteBuf piece) throws ProtocolException {
        long laterBytes = piece.readUnsignedInt();
        int sizeBytes = (arriving == null ? 0 : arriving.readableBytes()) + piece.readableBytes();
        if (sizeBytes + laterBytes > FrameCodec.MAX_BYTES) {
            throw new ProtocolException(
                    "a frame of " + (sizeBytes + laterBytes) + " bytes is above the limit of " + FrameCodec.MAX_BYTES);
        }
        if (arriving == null) {
            arriving = context.alloc().ioBuffer(sizeBytes);
        } else if (arriving.capacity() < sizeBytes) {
            // The memory follows the bytes that have arrived, not the announced ones.
            arriving.capacity((int) Math.min(4L * sizeBytes, sizeBytes + laterBytes));
        }
        arriving.writeBytes(piece);
        progress.run();
        if (laterBytes == 0) {
            ByteBuf whole = arriving;
            arriving = null;
            context.fireChannelRead(whole);
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext unused) {
        for (ByteBuf buffer : new ByteBuf[] {leaving, arriving}) {
            if (buffer != null) {
                buffer.release();
            }
        }
        leaving = null;
        arriving = null;
        while (!queue.isEmpty()) {
            queue.remove().promise.tryFailure(new ClosedChannelException());
        }
    }
}
