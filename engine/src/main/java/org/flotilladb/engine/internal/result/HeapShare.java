package org.flotilladb.engine.internal.result;

import org.h2.engine.SessionLocal;
import org.h2.engine.SysProperties;

/** How much of a result may be on the heap. */
record HeapShare(long maxRows, long maxBytes) {
    private static final long MAX_BYTES = Math.min(Runtime.getRuntime().maxMemory() / 32, 256 << 20);

    static final HeapShare ANY_ROWS = new HeapShare(Long.MAX_VALUE, MAX_BYTES);

    /** H2's default for MAX_MEMORY_ROWS allows for wide rows. Here the size is known, so only a setting of the user counts. */
    static HeapShare of(SessionLocal session) {
        int rows = session.getDatabase().getMaxMemoryRows();
        return new HeapShare(rows == SysProperties.MAX_MEMORY_ROWS ? Long.MAX_VALUE : rows, MAX_BYTES);
    }

    boolean isExceeded(long rows, long bytes) {
        return rows > maxRows || bytes > maxBytes;
    }
}
