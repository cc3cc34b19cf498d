package org.flotilladb.engine.internal.plan;

import java.util.concurrent.atomic.AtomicLong;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.h2.engine.SessionLocal;

/** The heap that the hash tables of one statement use. It belongs to the application, so all statements together have a limit as well. */
final class KeptMemory implements RunningCommand.Kept {
    static final long MAX_STATEMENT_BYTES = Math.min(Runtime.getRuntime().maxMemory() / 8, 512L << 20);

    private static final long MAX_PROCESS_BYTES = 2 * MAX_STATEMENT_BYTES;
    private static final long STEP_BYTES = 256 << 10;
    private static final AtomicLong RESERVED_IN_PROCESS = new AtomicLong();

    private long usedBytes;
    private long reservedBytes;

    static KeptMemory of(SessionLocal session) {
        return RunningCommand.once(session, KeptMemory.class, KeptMemory::new);
    }

    /** Returns false, and takes nothing, if that would exceed a limit. */
    boolean take(long bytes) {
        if (usedBytes + bytes > reservedBytes) {
            long moreBytes = Math.max(STEP_BYTES, bytes);
            if (reservedBytes + moreBytes > MAX_STATEMENT_BYTES) {
                return false;
            }
            if (RESERVED_IN_PROCESS.addAndGet(moreBytes) > MAX_PROCESS_BYTES) {
                RESERVED_IN_PROCESS.addAndGet(-moreBytes);
                return false;
            }
            reservedBytes += moreBytes;
        }
        usedBytes += bytes;
        return true;
    }

    void giveBack(long bytes) {
        usedBytes -= bytes;
        long spareBytes = Math.max(0, reservedBytes - usedBytes - STEP_BYTES);
        RESERVED_IN_PROCESS.addAndGet(-spareBytes);
        reservedBytes -= spareBytes;
    }

    @Override
    public void close() {
        RESERVED_IN_PROCESS.addAndGet(-reservedBytes);
        reservedBytes = 0;
        usedBytes = 0;
    }
}
