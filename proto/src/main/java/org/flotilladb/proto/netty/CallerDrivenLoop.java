package org.flotilladb.proto.netty;

import io.netty.channel.nio.NioIoHandler;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import org.flotilladb.base.Optimization;
import org.flotilladb.proto.Headroom;
import org.flotilladb.proto.ResponseWait;

/**
 * The event loop of a client. While one thread alone sends requests, the loop is lent to it: the caller writes its request
 * and reads the response itself, which saves two thread switches. With several callers, or after a pause, the loop's own
 * thread runs it again, and then joins their requests into fewer packets.
 *
 * <p>One thread at a time runs the loop, and Netty treats this thread as the loop's. So TLS, the login and all time
 * limits work in the same way for both. Safe for use by many threads.
 */
final class CallerDrivenLoop extends LastingLoop implements ResponseWait.Reader {
    /** The loop is lent after so many consecutive requests of one thread. */
    private static final int SOLE_REQUESTS = 16;
    /** The own thread takes the loop back if no caller has run it for this time. */
    private static final long IDLE_NS = 2_000_000;

    private final Object lock = new Object();
    /** The own thread while the loop is lent; otherwise null. Written under the lock. */
    private volatile Thread lender;
    /** The caller that runs the loop now, or null. Written under the lock. */
    private volatile Thread borrower;
    /** What the sole caller waits for, or null. */
    private volatile CompletableFuture<?> awaited;

    private boolean wasBorrowed;
    private Thread lastCaller;
    private int soleRequests;

    CallerDrivenLoop(String name) {
        super(null, name, NioIoHandler.newFactory());
    }

    /** Runs a task that writes a request. If the loop is lent, the bytes leave within this call. */
    void send(Runnable write) {
        if (inEventLoop() || !borrowToSend()) {
            write.run();
            return;
        }
        try {
            write.run();
            runAllTasks();
        } finally {
            giveBack();
        }
    }

    private boolean borrowToSend() {
        Thread caller = Thread.currentThread();
        // A virtual thread would block its carrier in the selector.
        boolean mayBorrow =
                !caller.isVirtual() && !Optimization.CALLER_RUNS_LOOP.isOff() && Headroom.LOOP.isAvailable();
        ResponseWait.offer(this);
        synchronized (lock) {
            soleRequests = caller == lastCaller && mayBorrow ? Math.min(soleRequests + 1, SOLE_REQUESTS) : 0;
            lastCaller = caller;
            return tryBorrow();
        }
    }

    /** Requires the lock. */
    private boolean tryBorrow() {
        if (!hasSoleCaller()) {
            LockSupport.unpark(lender);
            return false;
        }
        if (lender == null || borrower != null) {
            return false;
        }
        borrower = Thread.currentThread();
        return true;
    }

    private boolean hasSoleCaller() {
        return soleRequests == SOLE_REQUESTS && !isShuttingDown();
    }

    private void giveBack() {
        synchronized (lock) {
            borrower = null;
            awaited = null;
            wasBorrowed = true;
            if (!hasSoleCaller()) {
                LockSupport.unpark(lender);
            }
        }
    }

    @Override
    public void readUntil(CompletableFuture<?> future) {
        synchronized (lock) {
            if (lastCaller != Thread.currentThread() || borrower != null || !hasSoleCaller()) {
                return;
            }
            awaited = future;
            if (!tryBorrow()) {
                return;
            }
        }
        try {
            // A timeout or a cancellation completes the future on another thread.
            var unused = future.whenComplete((result, failure) -> wakeup(inEventLoop()));
            while (!mustReturn()) {
                super.runIo();
                runAllTasks();
            }
        } finally {
            giveBack();
        }
    }

    private boolean mustReturn() {
        return awaited == null || awaited.isDone() || Thread.currentThread().isInterrupted() || isShuttingDown();
    }

    /** With tasks, Netty neither blocks in the selector nor clears the interrupt flag of the thread. */
    @Override
    protected boolean hasTasks() {
        return super.hasTasks() || (borrower == Thread.currentThread() && mustReturn());
    }

    @Override
    public boolean inEventLoop(Thread thread) {
        return lender == null ? super.inEventLoop(thread) : thread == borrower;
    }

    /** Only the own thread calls this, between two rounds. */
    @Override
    protected int runIo() {
        if (tryLend()) {
            do {
                LockSupport.parkNanos(IDLE_NS);
            } while (!tryTakeBack());
            return 0;
        }
        return super.runIo();
    }

    private boolean tryLend() {
        synchronized (lock) {
            // A caller that is parked already would not read its response.
            if (awaited == null || !awaited.isDone()) {
                return false;
            }
            awaited = null;
            lender = hasSoleCaller() ? Thread.currentThread() : null;
            return lender != null;
        }
    }

    private boolean tryTakeBack() {
        synchronized (lock) {
            boolean isInUse = borrower != null || (wasBorrowed && hasSoleCaller());
            wasBorrowed = false;
            if (!isInUse) {
                lender = null;
                lastCaller = null;
                soleRequests = 0;
            }
            return !isInUse;
        }
    }
}
