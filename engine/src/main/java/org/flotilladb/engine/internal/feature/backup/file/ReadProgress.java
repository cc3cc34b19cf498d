package org.flotilladb.engine.internal.feature.backup.file;

import org.flotilladb.engine.backup.BackupListener;

/** Tells a listener of the entries that were read. Used by one thread. */
final class ReadProgress {
    private static final int REPORT_KEYS = 4096;
    private static final int REPORT_BYTES = 1 << 20;

    private final String phase;
    private final long totalKeys;
    private final BackupListener listener;
    private long keys;
    private long sizeBytes;
    private long reportedBytes;

    /** @param totalKeys 0 if it is unknown */
    ReadProgress(String phase, long totalKeys, BackupListener listener) {
        this.phase = phase;
        this.totalKeys = totalKeys;
        this.listener = listener;
    }

    /** @param value null for a deletion */
    void add(byte[] key, byte[] value) {
        sizeBytes += key.length + (value == null ? 0L : value.length);
        if (++keys % REPORT_KEYS == 0 || sizeBytes - reportedBytes >= REPORT_BYTES) {
            report();
        }
    }

    void report() {
        reportedBytes = sizeBytes;
        listener.progress(phase, keys, totalKeys, sizeBytes);
    }
}
