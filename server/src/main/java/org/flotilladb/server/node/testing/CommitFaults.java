package org.flotilladb.server.node.testing;

import java.util.ArrayDeque;
import java.util.Deque;
import org.flotilladb.base.FailureKind;
import org.flotilladb.driver.keyspace.CommitInterceptor;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.jspecify.annotations.Nullable;

/** Counts the commits of a database, and lets chosen ones fail. Thread-safe. */
public final class CommitFaults implements CommitInterceptor {
    private static final String UNKNOWN =
            "The outcome of the commit is unknown (the test has caused this): check whether the transaction is committed before you run it again.";

    private record PlannedFault(long commit, FailureKind kind, boolean isApplied) {}

    /** In the order of their commits. */
    private final Deque<PlannedFault> planned = new ArrayDeque<>();

    private long count;

    /** The commits that have succeeded or have had their fault. */
    public synchronized long count() {
        return count;
    }

    /** @param spared how many commits succeed before, and after the faults that are already planned */
    public void planConflict(int spared) {
        plan(spared, FailureKind.CONFLICT, false);
    }

    public void planUnknownOutcome(int spared, boolean isApplied) {
        plan(spared, FailureKind.UNKNOWN_OUTCOME, isApplied);
    }

    private synchronized void plan(int spared, FailureKind kind, boolean isApplied) {
        long after =
                planned.isEmpty() ? count : Math.max(count, planned.getLast().commit());
        planned.addLast(new PlannedFault(after + spared + 1, kind, isApplied));
    }

    /** Returns whether a fault was still planned. */
    public synchronized boolean clear() {
        boolean hadAny = !planned.isEmpty();
        planned.clear();
        return hadAny;
    }

    @Override
    public void intercept(Runnable commit, Runnable rollback) {
        // A commit that fails by itself does not count, because the engine may repeat it unseen.
        PlannedFault fault = takeIfDue(false);
        if (fault != null) {
            rollback.run();
        } else {
            commit.run();
            fault = takeIfDue(true);
        }
        if (fault != null) {
            throw new KeySpaceException(
                    fault.kind(),
                    fault.kind() == FailureKind.CONFLICT
                            ? "The transaction has lost a conflict (the test has caused this): run it again."
                            : UNKNOWN);
        }
    }

    private synchronized @Nullable PlannedFault takeIfDue(boolean isApplied) {
        PlannedFault next = planned.peekFirst();
        boolean isDue = next != null && next.commit() <= count + 1 && next.isApplied() == isApplied;
        count += isDue || isApplied ? 1 : 0;
        return isDue ? planned.removeFirst() : null;
    }
}
