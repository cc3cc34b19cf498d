package org.flotilladb.sqltests.processes;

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

    /** Drops all later messages of this kind. */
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
        while (true) {
            int length;
            try {
                length = in.readInt();
            } catch (EOFException e) {
                return;
            }
            byte[] frame = in.readNBytes(length);
            if (frame.length < length || !pass(frame, to)) {
                return;
            }
        }
    }

    /** Forwards one message at a time, so that no other message follows the last one. */
    private synchronized boolean pass(byte[] frame, OutputStream to) throws IOException {
        if (dead) {
            return false;
        }
        Envelope envelope = Envelope.parseFrom(ByteBuffer.wrap(frame, ID_BYTES, frame.length - ID_BYTES));
        boolean last = armed && message.test(envelope);
        if (last ? afterwards : !lost.test(envelope)) {
            byte[] body = withoutPacing(envelope).toByteArray();
            ByteBuffer whole = ByteBuffer.allocate(Integer.BYTES + ID_BYTES + body.length);
            to.write(whole.putInt(ID_BYTES + body.length)
                    .put(frame, 0, ID_BYTES)
                    .put(body)
                    .array());
        }
        if (last) {
            dead = true;
            client.kill();
            diedNs = System.nanoTime();
        }
        return !last;
    }

    /** A paced connection also has receipts and pieces of frames, which are no messages. */
    private static Envelope withoutPacing(Envelope envelope) {
        return envelope.hasHandshake()
                ? envelope.toBuilder()
                        .setHandshake(envelope.getHandshake().toBuilder().clearPacesFrames())
                        .build()
                : envelope;
    }
}
