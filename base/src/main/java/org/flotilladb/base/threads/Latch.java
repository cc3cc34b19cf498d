package org.flotilladb.base.threads;

import java.util.concurrent.TimeUnit;

/**
 * Lets threads wait, with a limit, until it is released. A {@code CountDownLatch} that meets a full heap forgets its limit, so a loop
 * that pauses on it would never go on. A monitor needs no heap. Safe for many threads.
 */
public final class Latch {
    private volatile boolean isReleased;

    public synchronized void release() {
        isReleased = true;
        notifyAll();
    }

    public boolean isReleased() {
        return isReleased;
    }

    /** Returns whether the latch was released within the limit. */
    public synchronized boolean await(long limit, TimeUnit unit) throws InterruptedException {
        long leftNs = unit.toNanos(limit);
        long deadlineNs = System.nanoTime() + leftNs;
        while (!isReleased && leftNs > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, leftNs);
            leftNs = deadlineNs - System.nanoTime();
        }
        return isReleased;
    }
}
