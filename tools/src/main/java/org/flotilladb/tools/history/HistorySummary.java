package org.flotilladb.tools.history;

import java.util.Map;
import java.util.TreeMap;

/**
 * The statistics of a history.
 *
 * @param longestGapNs the longest time without an acknowledgment, from the first invocation to the last completion
 * @param errors how often clients received each error
 */
public record HistorySummary(int ok, int failed, int unknown, long longestGapNs, Map<String, Integer> errors) {

    public static HistorySummary of(ClientHistory history) {
        int[] outcomes = new int[OperationOutcome.values().length];
        Map<String, Integer> errors = new TreeMap<>();
        for (ClientOperation each : history.operations()) {
            outcomes[each.outcome().ordinal()]++;
            if (!each.error().isEmpty()) {
                errors.merge(each.error(), 1, Integer::sum);
            }
        }
        return new HistorySummary(
                outcomes[OperationOutcome.OK.ordinal()],
                outcomes[OperationOutcome.FAILED.ordinal()],
                outcomes[OperationOutcome.UNKNOWN.ordinal()],
                longestGapNs(history),
                errors);
    }

    private static long longestGapNs(ClientHistory history) {
        long[] ends = history.operations().stream()
                .filter(ClientOperation::isOk)
                .mapToLong(ClientOperation::completedNs)
                .sorted()
                .toArray();
        if (history.operations().isEmpty()) {
            return 0;
        }
        long before = history.operations().get(0).invokedNs();
        long longest = 0;
        for (long end : ends) {
            longest = Math.max(longest, end - before);
            before = end;
        }
        return longest;
    }

    /** The share of operations with an unknown outcome, from 0 to 1. */
    public double unknownShare() {
        int all = ok + failed + unknown;
        return all == 0 ? 0 : (double) unknown / all;
    }
}
