package org.flotilladb.proto.netty;

/**
 * Limits the bytes that a connection has sent without a receipt to what its link has recently carried in a fraction of a
 * second. The buffers of the kernel and of routers then stay short. Used by the event loop of the connection.
 */
final class SendWindow {
    private static final long MIN_BYTES = 2L * FramePacer.PIECE_BYTES;
    private static final long MAX_BYTES = 8L << 20;
    /** The window holds the bytes of this time and of two round trips. */
    private static final long QUEUE_NS = 100_000_000L;
    /** A heartbeat that waits for longer would end the lease of its leader. */
    private static final long MAX_HORIZON_NS = 500_000_000L;

    private long sentBytes;
    private long confirmedBytes;
    /** The confirmed bytes, which fade over the horizon. */
    private double recentBytes;

    private long confirmedAtNs;
    private long roundTripNs = MAX_HORIZON_NS;
    /** The end of the frame whose round trip is being measured, or 0. */
    private long timedBytes;

    private long timedAtNs;

    /** The bytes that may be sent now; negative if more have been sent. */
    long freeBytes(long nowNs) {
        return Math.min(MIN_BYTES + (long) recentBytes(nowNs), MAX_BYTES) - (sentBytes - confirmedBytes);
    }

    void sent(int sizeBytes, long nowNs) {
        sentBytes += sizeBytes;
        // The receipt for a smaller frame may wait for later ones.
        if (timedBytes == 0 && sizeBytes >= FramePacer.PIECE_BYTES) {
            timedBytes = sentBytes;
            timedAtNs = nowNs;
        }
    }

    /** @param totalBytes what the other side has received since the handshake */
    void confirmed(long totalBytes, long nowNs) {
        if (totalBytes <= confirmedBytes || totalBytes > sentBytes) {
            return;
        }
        recentBytes = recentBytes(nowNs) + (double) (totalBytes - confirmedBytes);
        confirmedBytes = totalBytes;
        confirmedAtNs = nowNs;
        if (timedBytes != 0 && totalBytes >= timedBytes) {
            timedBytes = 0;
            roundTripNs = Math.min(roundTripNs, nowNs - timedAtNs);
        }
    }

    private double recentBytes(long nowNs) {
        double horizonNs = (double) Math.min(QUEUE_NS + 2 * roundTripNs, MAX_HORIZON_NS);
        return recentBytes * Math.max(0, 1 - (double) (nowNs - confirmedAtNs) / horizonNs);
    }
}
