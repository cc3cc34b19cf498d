package org.flotilladb.tools.history;

/** Checks the histories of one workload. It has no state: the same history has the same verdict on any thread. */
@FunctionalInterface
public interface HistoryChecker {

    /** @throws HistoryFormatException if this is not a valid history of the workload */
    HistoryVerdict check(ClientHistory history);
}
