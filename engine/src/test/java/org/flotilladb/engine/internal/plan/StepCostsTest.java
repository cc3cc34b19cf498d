package org.flotilladb.engine.internal.plan;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class StepCostsTest {
    private static final StepCosts COSTS = new StepCosts(1, 10, 30, 2, 8);

    @Test
    void coveringIndexSavesTheFetch() {
        assertEquals(30 + 100 * 2, COSTS.searchesNs(1, 100, true, true));
        assertEquals(30 + 100 * (2 + 8), COSTS.searchesNs(1, 100, true, false));
    }

    @Test
    void rowsByKeyNeedNoRange() {
        assertEquals(5 * (10 + 1), COSTS.searchesNs(5, 5, false, false));
        assertEquals(5 * 30 + 50, COSTS.searchesNs(5, 50, false, false));
    }

    @Test
    void limitSavesLessIfRowsMayBeRejected() {
        assertEquals(0.02, StepCosts.readShare(20, 1000, true));
        assertEquals(0.04, StepCosts.readShare(20, 1000, false));
        assertEquals(1, StepCosts.readShare(2000, 1000, true));
    }

    @Test
    void preselectionNeverCostsMoreThanTheSearch() {
        assertEquals(1e6, COSTS.budgetNs(100, 1e6, Long.MAX_VALUE));
        assertEquals(1e6, COSTS.budgetNs(9e5, 1e6, 2));
    }

    @Test
    void preselectionForAPageGivesUpEarly() {
        assertEquals(4000, COSTS.budgetNs(100, 1e6, 2));
        assertEquals(8000, COSTS.budgetNs(2000, 1e6, 2));
    }
}
