package org.flotilladb.region.store;

import java.util.List;

/** Whether a Store runs, and why it does not. The loop changes the state. Any thread may read it. */
final class StopState {
    private volatile RuntimeException failure;
    private volatile boolean closed;
    private volatile boolean areStepsDone;

    /** Null for each one that has run. */
    private Runnable[] failureSteps = {};

    /**
     * Sets the steps that follow a failure. They exist in advance, because the Store may then have no memory to create
     * them. The steps that need the most memory come last.
     */
    void onFailure(List<Runnable> steps) {
        failureSteps = steps.toArray(Runnable[]::new);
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
        if (failSoon(cause)) {
            runSteps();
        }
    }

    /** Like {@link #fail} on any thread. The steps run with the next tick. Returns whether this is the first failure. */
    synchronized boolean failSoon(RuntimeException cause) {
        boolean isFirst = failure == null;
        failure = isFirst ? cause : failure;
        return isFirst;
    }

    boolean hasStepsLeft() {
        return failure != null && !closed && !areStepsDone;
    }

    /** Without memory any step may fail. The others run nevertheless, so that their clients get an error, and it runs again later. */
    void runSteps() {
        boolean areAllDone = true;
        for (int i = 0; i < failureSteps.length; i++) {
            Runnable step = failureSteps[i];
            failureSteps[i] = null;
            try {
                if (step != null) {
                    step.run();
                }
            } catch (VirtualMachineError e) {
                failureSteps[i] = step;
                areAllDone = false;
            } catch (RuntimeException | Error e) {
                // The first failure is the one that the Store reports.
            }
        }
        areStepsDone = areAllDone;
    }
}
