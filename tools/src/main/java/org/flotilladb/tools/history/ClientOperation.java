package org.flotilladb.tools.history;

import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * One operation of one client: a transaction, or a statement under autocommit.
 *
 * @param id unique in its history
 * @param process the client, which runs its operations one after the other
 * @param invokedNs when the client began the operation, before it sent the first request. All clients of a history share one clock.
 * @param completedNs when the client received the outcome; {@link #NEVER} if it did not
 * @param error the error that the client received, usually an SQLState; empty if there was none
 */
public record ClientOperation(
        int id,
        int process,
        long invokedNs,
        long completedNs,
        OperationOutcome outcome,
        List<HistoryStep> steps,
        String error) {

    public static final long NEVER = Long.MAX_VALUE;

    public ClientOperation {
        steps = List.copyOf(steps);
        if (completedNs < invokedNs) {
            throw new IllegalArgumentException("operation " + id + " was completed at " + completedNs
                    + " ns, before it was invoked at " + invokedNs + " ns");
        }
    }

    public boolean isOk() {
        return outcome == OperationOutcome.OK;
    }

    /** Whether it may have taken effect. */
    public boolean isPossible() {
        return outcome != OperationOutcome.FAILED;
    }

    /** The latest time at which it can take effect. For an unknown outcome, this is any time after the client gave up. */
    public long endNs() {
        return outcome == OperationOutcome.UNKNOWN ? NEVER : completedNs;
    }

    /** Whether it has certainly ended before the other one began. */
    public boolean isBefore(ClientOperation other) {
        return endNs() < other.invokedNs;
    }

    @Override
    public String toString() {
        return String.format(
                Locale.ROOT,
                "#%d of process %d, %s%s, from %.6f s to %s: %s",
                id,
                process,
                outcome.name().toLowerCase(Locale.ROOT),
                error.isEmpty() ? "" : " (" + error + ")",
                invokedNs / 1e9,
                completedNs == NEVER ? "?" : String.format(Locale.ROOT, "%.6f s", completedNs / 1e9),
                steps.stream().map(HistoryStep::toString).collect(Collectors.joining(", ")));
    }
}
