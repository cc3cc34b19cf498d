package org.flotilladb.engine.internal.plan;

import org.flotilladb.engine.ShortcutProbe;
import org.h2.table.Table;

/** The time that the steps of a plan take. Only the proportions matter; docs/internals/plans.md says how they were measured. */
record StepCosts(double scanRowNs, double keyNs, double rangeNs, double entryNs, double fetchNs) {
    /** Most of it is the work of the garbage collector for a row that stays on the heap. */
    static final double HASH_ROW_NS = 600;

    static final double PROBE_NS = 100;
    static final double SORT_ROW_NS = 300;
    /** A search that waits for its own request. */
    static final double REQUEST_NS = 150_000;

    static final double REMOTE_FACTOR = 4;

    private static final StepCosts LOCAL = new StepCosts(150, 1000, 3000, 200, 1000);
    /** A join reads the rows for many keys with one request. */
    private static final StepCosts REMOTE = new StepCosts(600, 4000, 10_000, 600, 4000);

    /** A few rows cost as much as many, so that small tables have use for their indexes. */
    private static final StepCosts OF_TESTS = new StepCosts(1000, 1000, 1000, 1000, 1000);

    /** The rows that a limit needs are rarely spread evenly. */
    private static final double LIMIT_FACTOR = 2;

    /**
     * @param hasEntries whether the row is found through an entry of an index
     * @param isCovered whether that entry has all columns that are needed
     */
    double rowNs(boolean hasEntries, boolean isCovered) {
        return hasEntries ? entryNs + (isCovered ? 0 : fetchNs) : scanRowNs;
    }

    /** @param rows those of all searches together */
    double searchesNs(double searches, double rows, boolean hasEntries, boolean isCovered) {
        return searches * (!hasEntries && rows <= searches ? keyNs : rangeNs) + rows * rowNs(hasEntries, isCovered);
    }

    /**
     * The share of its rows that a query reads if it returns them in the order in which it finds them.
     *
     * @param isExact whether each row that it reads counts for the limit
     */
    static double readShare(double limit, double rows, boolean isExact) {
        return Math.min(1, (isExact ? 1 : LIMIT_FACTOR) * limit / rows);
    }

    /**
     * What a preselection may cost before the ordinary search is the better way. If that search stops at a limit, n matches cost either n
     * fetches, or 1 / n of the search for each row of the page. The two are equal at the root of their product.
     *
     * @param expectedNs the estimate of the preselection, which may be too low
     */
    double budgetNs(double expectedNs, double searchNs, double limit) {
        return Math.min(searchNs, Math.max(4 * expectedNs, Math.sqrt(limit * fetchNs * searchNs)));
    }

    static StepCosts of(Table table) {
        return areLowered() ? OF_TESTS : isRemote(table) ? REMOTE : LOCAL;
    }

    static boolean isRemote(Table table) {
        return table instanceof SampledTable sampled && !sampled.isLocal();
    }

    /** Whether a test wants small tables to be treated like large ones. */
    static boolean areLowered() {
        return ShortcutProbe.areTablesLarge();
    }
}
