package org.flotilladb.base.threads;

import java.lang.ref.SoftReference;
import java.util.concurrent.locks.LockSupport;

/**
 * A few megabytes that the JVM frees before it throws an OutOfMemoryError. So work that has begun can end, and a missing reserve shows
 * that any thread may have got such an error. Safe for many threads.
 */
public final class HeapReserve {
    private static final int PARTS = 32;
    private static final int PART_BYTES =
            (int) Math.min(128 << 10, Runtime.getRuntime().maxMemory() / 1024);
    private static final long MAX_WAIT_NS = 2_000_000_000L;
    private static final long PAUSE_NS = 50_000_000L;

    /** A heap that stays nearly full must not delay each task. */
    private static final long WITHOUT_RESERVE_NS = 10_000_000_000L;

    private static volatile SoftReference<byte[][]> reserve = new SoftReference<>(null);
    private static volatile boolean hasExisted;
    private static volatile long nextWaitNs = System.nanoTime();

    private HeapReserve() {}

    /** Like {@link #isAvailable}, without an attempt that could start a collection. */
    static boolean isIntact() {
        return reserve.get() != null;
    }

    /** Returns whether the process has its reserve, or can take it again. */
    public static boolean isAvailable() {
        if (isIntact()) {
            return true;
        }
        try {
            if (hasExisted) {
                Mishaps.suspect();
            }
            reserve = new SoftReference<>(new byte[PARTS][PART_BYTES]);
            hasExisted = true;
            Mishaps.heapIsFree();
            return true;
        } catch (OutOfMemoryError e) {
            Mishaps.heapIsFull();
            return false;
        }
    }

    /** Waits for a short time if the heap is full. The thread that has filled it usually fails and frees it. */
    public static void await() {
        if (isIntact() || System.nanoTime() - nextWaitNs < 0 || isAvailable()) {
            return;
        }
        long beganNs = System.nanoTime();
        do {
            if (System.nanoTime() - beganNs > MAX_WAIT_NS) {
                nextWaitNs = System.nanoTime() + WITHOUT_RESERVE_NS;
                return;
            }
            LockSupport.parkNanos(PAUSE_NS);
        } while (!isAvailable());
    }
}
