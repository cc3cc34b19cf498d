package org.flotilladb.base.threads;

import java.util.concurrent.TimeUnit;

/**
 * Opens once, and lets threads wait for that with a limit. A {@code CountDownLatch} that meets a full heap forgets its limit, so a loop
 * that pauses on it would never go on. A monitor needs no heap. Safe for many threads.
 */
public final class Latch {
    private volatile boolean isOpen;

    public synchronized void open() {
        isOpen = true;
        notifyAll();
    }

    public boolean isOpen() {
        return isOpen;
    }

    /** Returns whether the latch has opened within the limit. */
    public synchronized boolean await(long limit, TimeUnit unit) throws InterruptedException {
        long leftNs = unit.toNanos(limit);
        long deadlineNs = System.nanoTime() + leftNs;
        while (!isOpen && leftNs > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, leftNs);
            leftNs = deadlineNs - System.nanoTime();
        }
        return isOpen;
    }
}
