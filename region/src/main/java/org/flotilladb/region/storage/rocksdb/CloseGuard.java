package org.flotilladb.region.storage.rocksdb;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;
import org.flotilladb.base.threads.Mishaps;
import org.flotilladb.region.runtime.StorageException;

/**
 * Delays closing until all native calls have returned. Later calls fail with an exception instead of a crash of the
 * JVM. Thread-safe. Threads use different counters, so that readers do not slow each other down.
 */
final class CloseGuard {
    private static final int SLOTS = 32;
    /** The distance between two counters, so that they do not share a cache line. */
    private static final int STRIDE = 16;

    private static final long PAUSE_NS = TimeUnit.MICROSECONDS.toNanos(50);
    /** About ten seconds. A native call that takes longer has leaked its resource. */
    private static final int MAX_PAUSES = 200_000;

    /** After an Error, a cursor that is still open has probably lost its owner, and the node should restart soon. */
    private static final int PAUSES_AFTER_MISHAP = MAX_PAUSES / 5;

    private final long openedEpoch = Mishaps.epoch();
    private final String what;
    private final String where;
    private final Runnable pause;
    private final AtomicLongArray counts = new AtomicLongArray(SLOTS * STRIDE);
    private volatile boolean closed;

    /** @param what the kind of the store, for messages */
    CloseGuard(String what, String where) {
        this(what, where, () -> LockSupport.parkNanos(PAUSE_NS));
    }

    /** @param pause waits between two checks while closing */
    CloseGuard(String what, String where, Runnable pause) {
        this.what = what;
        this.where = where;
        this.pause = pause;
    }

    /** Enters a native call. The result must be passed to {@link #exit}. */
    int enter() {
        return enter(0);
    }

    /** Like {@link #enter} for a cursor or snapshot, which lasts from one call to the next. */
    int hold() {
        return enter(1);
    }

    private int enter(int kind) {
        int slot = (int) (Thread.currentThread().getId() % SLOTS) * STRIDE + kind;
        counts.incrementAndGet(slot);
        if (closed) {
            counts.decrementAndGet(slot);
            throw new StorageException(
                    StorageException.Kind.IO, "The " + what + " store in " + where + " is closed.", null);
        }
        return slot;
    }

    void exit(int slot) {
        counts.decrementAndGet(slot);
    }

    /** Rejects new calls and waits for the running ones. Returns false if the store was closed before. */
    boolean close() {
        synchronized (this) {
            if (closed) {
                return false;
            }
            closed = true;
        }
        boolean interrupted = false;
        int maxPausesForHolds = Mishaps.epoch() == openedEpoch ? MAX_PAUSES : PAUSES_AFTER_MISHAP;
        for (int i = 0; i < MAX_PAUSES && (isUsed(0) || (i < maxPausesForHolds && isUsed(1))); i++) {
            // With the interrupt flag set, the pauses would return immediately, and memory in use would be freed.
            interrupted |= Thread.interrupted();
            pause.run();
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        return true;
    }

    private boolean isUsed(int kind) {
        for (int i = 0; i < SLOTS; i++) {
            if (counts.get(i * STRIDE + kind) != 0) {
                return true;
            }
        }
        return false;
    }
}
