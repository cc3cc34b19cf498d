package org.flotilladb.base;

/**
 * Faster paths that a measurement can switch off for the whole process, to show what each of them gains. That needs
 * {@code -Dflotilla.failPoints=true}; in other processes the JIT compiler removes the branches. Thread-safe.
 */
public enum Optimization {
    LATE_TIMESTAMPS,
    KEY_FILTERS,
    EARLY_VALUES,
    LATER_LOCKS,
    BULK_COMMIT,
    SORTED_RUNS,
    SPANNING_REQUESTS,
    REMOTE_NEWEST_READS,
    NEAREST_REPLICA,
    ROWS_WITH_ENTRIES,
    BATCH_READS,
    CLAIMS,
    CLAIMED_RANGES,
    LATE_READS,
    SELECTED_ROWS,
    CALLER_RUNS_LOOP;

    private static final boolean HAS_SWITCHES = Boolean.getBoolean("flotilla.failPoints");

    @SuppressWarnings("ImmutableEnumChecker")
    private volatile boolean isOff;

    public boolean isOff() {
        return HAS_SWITCHES && isOff;
    }

    public void setOff(boolean off) {
        isOff = off;
    }
}
