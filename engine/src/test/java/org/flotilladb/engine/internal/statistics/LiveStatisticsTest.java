package org.flotilladb.engine.internal.statistics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.flotilladb.engine.internal.statistics.LiveStatistics.Unstored;
import org.junit.jupiter.api.Test;

/** How the counts of several processes are combined. */
class LiveStatisticsTest {
    private static final StoredStatistics THOUSAND = new StoredStatistics(1, 1000, 0, List.of(100));

    private int requests;
    private final LiveStatistics table = LiveStatistics.ofExisting(() -> requests++);

    @Test
    void rowsOfOpenTransactionsCountUntilRollback() {
        table.loaded(THOUSAND);
        table.changed(500);
        assertEquals(1500, table.rows());
        table.ended(500, 500, false);
        assertEquals(1000, table.rows());
    }

    private void commit(long rows) {
        table.changed(rows);
        table.ended(rows, Math.abs(rows), true);
    }

    @Test
    void fewChangesAreStoredOnlyWhenDatabaseCloses() {
        table.loaded(THOUSAND);
        commit(101);
        assertNull(table.toStore(false));
        assertNotNull(table.toStore(true));
        assertEquals(0, requests);
        commit(100);
        assertNotNull(table.toStore(false));
        assertEquals(1, requests);
    }

    @Test
    void changesAreAddedToThoseOfOtherProcesses() {
        table.loaded(THOUSAND);
        commit(500);
        Unstored unstored = table.toStore(false);
        commit(3);
        StoredStatistics next = unstored.addTo(THOUSAND.plus(70, 70));
        assertEquals(1570, next.rows());
        table.stored(next, unstored);
        assertEquals(1573, table.rows());
    }

    @Test
    void rowsThatBothTheJobAndAnAnalysisStoreAreKept() {
        table.loaded(THOUSAND);
        commit(500);
        Unstored ofJob = table.toStore(false);
        Unstored ofAnalysis = table.unstored();
        table.stored(ofJob.addTo(THOUSAND), ofJob);
        commit(3);
        table.stored(new StoredStatistics(2, 1500, 0, List.of(100)), ofAnalysis);
        assertEquals(1503, table.rows());
        assertEquals(3, table.unstored().changes());
    }

    @Test
    void rowsOfAnAnalysisThatIsLoadedBeforeItEndsAreKept() {
        table.loaded(THOUSAND);
        commit(500);
        Unstored ofAnalysis = table.unstored();
        StoredStatistics counted = new StoredStatistics(2, 1500, 0, List.of(100));
        table.loaded(counted);
        table.stored(counted, ofAnalysis);
        assertEquals(1500, table.rows());
    }

    @Test
    void rowsInAnalysisOfAnotherProcessAreNotAddedAgain() {
        table.loaded(THOUSAND);
        commit(500);
        StoredStatistics counted = new StoredStatistics(2, 1498, 0, List.of(100));
        assertEquals(counted, table.toStore(false).addTo(counted));
        table.loaded(counted);
        assertEquals(1498, table.rows());
    }

    @Test
    void rowsWrittenAfterAnalysisOfAnotherProcessAreAdded() {
        table.loaded(THOUSAND);
        commit(500);
        StoredStatistics older = new StoredStatistics(2, 1001, 0, List.of(100));
        assertEquals(1501, table.toStore(false).addTo(older).rows());
        table.loaded(older);
        assertEquals(1501, table.rows());
    }

    @Test
    void tableIsOutdatedWithoutStatisticsOrAfterManyChanges() {
        assertTrue(table.isOutdated());
        table.loaded(THOUSAND);
        assertFalse(table.isOutdated());
        table.loaded(THOUSAND.plus(0, 1501));
        assertTrue(table.isOutdated());
        assertFalse(LiveStatistics.ofNew(() -> {}).isOutdated());
    }

    @Test
    void statisticsAreDecodedAndUnknownFormatsIgnored() {
        StoredStatistics full = new StoredStatistics(3, 1L << 40, 17, List.of(1, 0, 100));
        assertEquals(full, StoredStatistics.of(full.toBytes()));
        assertNull(StoredStatistics.of(null));
        assertNull(StoredStatistics.of(new byte[] {2, 0, 0}));
    }
}
