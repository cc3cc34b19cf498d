package org.flotilladb.base.threads;

import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A step that must happen although the heap may be full, such as the stop of a failed node. It exists in advance, so that it can be
 * requested without an allocation. The {@link Supervisor} runs it on another thread, and again until it ends without an exception. So
 * the step must permit a second run. Safe for many threads.
 */
public final class Repair implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Repair.class);
    private static final Workers THREADS =
            new Workers("flotilla-repair", Integer.MAX_VALUE).shared().endingAfter(0);
    private static final long FIRST_PAUSE_NS = 250_000_000L;
    private static final long MAX_PAUSE_NS = 4_000_000_000L;

    /** May block. */
    public interface Step {
        void run() throws Exception;
    }

    private final String what;
    private final Step step;

    /** The class loader of the application, which a database that opens again needs for its triggers. */
    private final @Nullable ClassLoader loader = Thread.currentThread().getContextClassLoader();

    private volatile @Nullable BooleanSupplier isNeeded;

    // Guarded by the lock of the supervisor.
    private boolean isRequested;
    private boolean isRunning;
    private long endedNs = System.nanoTime() - 4 * MAX_PAUSE_NS;
    private long pauseNs;
    boolean isListed;

    @Nullable
    Repair next;

    /** Only the running step uses it. */
    private String lastFailure = "";

    /** @param what completes "Cannot ..." in the log */
    public Repair(String what, Step step) {
        this.what = what;
        this.step = step;
    }

    /** Also runs the step whenever a condition holds, until {@link #close}. The condition is checked twice a second, and must not block. */
    public Repair when(BooleanSupplier condition) {
        synchronized (Supervisor.class) {
            isNeeded = condition;
            Supervisor.add(this);
        }
        return this;
    }

    /** Does not throw, and needs no memory. */
    public void request() {
        synchronized (Supervisor.class) {
            isRequested = true;
            Supervisor.add(this);
        }
        try {
            if (HeapReserve.isIntact()) {
                startIfDue();
            }
        } catch (Error e) {
            // The supervisor starts it.
        }
    }

    void poll() {
        BooleanSupplier condition = isNeeded;
        synchronized (Supervisor.class) {
            if (isRunning) {
                return;
            }
        }
        if (condition != null && condition.getAsBoolean()) {
            synchronized (Supervisor.class) {
                isRequested |= isNeeded != null;
            }
        }
        startIfDue();
    }

    private void startIfDue() {
        synchronized (Supervisor.class) {
            long restedNs = System.nanoTime() - endedNs;
            if (isRequested && !isRunning && restedNs >= pauseNs) {
                THREADS.persist(0, this::run);
                isRequested = false;
                isRunning = true;
                // A fault that returns at once must not keep the process busy with restarts.
                pauseNs = restedNs > 2 * MAX_PAUSE_NS ? FIRST_PAUSE_NS : Math.min(2 * pauseNs, MAX_PAUSE_NS);
            }
        }
    }

    private void run() {
        boolean hasSucceeded = false;
        Thread.currentThread().setContextClassLoader(loader);
        try {
            step.run();
            hasSucceeded = true;
            lastFailure = "";
        } catch (Throwable e) {
            if (!Mishaps.note(e) && !e.toString().equals(lastFailure)) {
                lastFailure = e.toString();
                LOG.warn("Cannot {} yet, and trying again: {}", what, lastFailure);
            }
        }
        synchronized (Supervisor.class) {
            isRunning = false;
            isRequested |= !hasSucceeded;
            endedNs = System.nanoTime();
            leaveIfDone();
        }
    }

    private void leaveIfDone() {
        if (isNeeded == null && !isRequested && !isRunning) {
            Supervisor.remove(this);
        }
    }

    /** Ends the checks of the condition. A requested step still runs. */
    @Override
    public void close() {
        synchronized (Supervisor.class) {
            isNeeded = null;
            leaveIfDone();
        }
    }
}
