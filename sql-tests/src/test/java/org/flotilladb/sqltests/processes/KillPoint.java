package org.flotilladb.sqltests.processes;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.function.Predicate;
import org.flotilladb.proto.Envelope;

/**
 * Kills a client process at a certain message, either before or after a node receives it. Nodes receive no later
 * messages of the client. Safe for use by many threads.
 */
public final class KillPoint {
    private static final int ID_BYTES = 8;

    // See FramePacer in proto.
    private static final long PIECE_ID = -1;
    private static final long RECEIPT_ID = -2;
    private static final int PIECE_HEADER_BYTES = ID_BYTES + Integer.BYTES;

    private final JavaProcess client;
    private final Predicate<Envelope> message;
    private final boolean afterwards;
    private Predicate<Envelope> lost = envelope -> false;
    private boolean armed;
    private boolean dead;
    private long diedNs;

    KillPoint(JavaProcess client, Predicate<Envelope> message, boolean afterwards) {
        this.client = client;
        this.message = message;
        this.afterwards = afterwards;
    }

    /** Selects the kind of message at which the client is killed. Earlier messages do not count. */
    public synchronized void arm() {
        armed = true;
    }

    /** Drops all later messages of this kind. They must be small enough to leave in one frame. */
    public synchronized void lose(Predicate<Envelope> messages) {
        lost = messages;
    }

    /** Returns the {@link System#nanoTime} at which the client was killed, or 0. */
    public synchronized long diedNs() {
        return diedNs;
    }

    long pid() {
        return client.pid();
    }

    /**
     * Forwards the frames of the client on one connection (see the frame codec in proto) until either side closes it.
     */
    void copy(InputStream from, OutputStream to) throws IOException {
        DataInputStream in = new DataInputStream(from);
        ByteArrayOutputStream pieces = new ByteArrayOutputStream();
        while (true) {
            int length;
            try {
                length = in.readInt();
            } catch (EOFException e) {
                return;
            }
            byte[] frame = in.readNBytes(length);
            if (frame.length < length || !pass(frame, completedBy(frame, pieces), to)) {
                return;
            }
        }
    }

    /** Returns the message that is complete with this frame, or null. */
    private static Envelope completedBy(byte[] frame, ByteArrayOutputStream pieces) throws IOException {
        ByteBuffer header = ByteBuffer.wrap(frame);
        long id = header.getLong();
        byte[] whole = frame;
        if (id == PIECE_ID) {
            pieces.write(frame, PIECE_HEADER_BYTES, frame.length - PIECE_HEADER_BYTES);
            if (header.getInt() > 0) {
                return null;
            }
            whole = pieces.toByteArray();
            pieces.reset();
        }
        return id == RECEIPT_ID ? null : Envelope.parseFrom(ByteBuffer.wrap(whole, ID_BYTES, whole.length - ID_BYTES));
    }

    /** Forwards one frame at a time, so that no other message follows the last one. */
    private synchronized boolean pass(byte[] frame, Envelope envelope, OutputStream to) throws IOException {
        if (dead) {
            return false;
        }
        boolean last = armed && envelope != null && message.test(envelope);
        if (last ? afterwards : envelope == null || !lost.test(envelope)) {
            to.write(ByteBuffer.allocate(Integer.BYTES + frame.length)
                    .putInt(frame.length)
                    .put(frame)
                    .array());
        }
        if (last) {
            dead = true;
            client.kill();
            diedNs = System.nanoTime();
        }
        return !last;
    }
}
