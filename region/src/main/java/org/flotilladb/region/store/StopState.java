package org.flotilladb.region.store;

import java.util.List;

/** Whether a Store runs, and why it does not. The loop changes the state. Any thread may read it. */
final class StopState {
    private volatile RuntimeException failure;
    private volatile boolean closed;
    private List<Runnable> failureSteps = List.of();

    /**
     * Sets the steps that follow a failure. They exist in advance, because the Store may then have no memory to create
     * them. The steps that need the most memory come last.
     */
    void onFailure(List<Runnable> steps) {
        failureSteps = steps;
    }

    boolean isRunning() {
        return failure == null && !closed;
    }

    boolean isClosed() {
        return closed;
    }

    /** The failure that stopped the Store, or null. */
    RuntimeException failure() {
        return failure;
    }

    /** The reason why the Store accepts no requests, or null if it does. */
    String reason() {
        RuntimeException cause = failure;
        if (cause != null) {
            return "the Store has stopped: " + cause.getMessage();
        }
        return closed ? "the node is stopping" : null;
    }

    void close() {
        closed = true;
    }

    /** Stops the Store. Only the first failure has an effect. */
    void fail(RuntimeException cause) {
        if (failure == null) {
            failure = cause;
            failureSteps.forEach(StopState::attempt);
        }
    }

    /** Without memory any step may fail. The other steps must run nevertheless, so that their clients get an error. */
    private static void attempt(Runnable step) {
        try {
            step.run();
        } catch (RuntimeException | Error e) {
            // The first failure is the one that the Store reports.
        }
    }
}
