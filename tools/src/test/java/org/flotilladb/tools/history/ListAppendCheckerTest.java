package org.flotilladb.tools.history;

import static org.flotilladb.tools.history.HistoryStep.append;
import static org.flotilladb.tools.history.HistoryStep.read;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.flotilladb.tools.history.check.HistoryCheckers;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One invalid history for each anomaly, and valid ones. X and Y are lists. */
class ListAppendCheckerTest {

    private static final int X = 1;
    private static final int Y = 2;

    private static HistoryBuilder lists() {
        return new HistoryBuilder(WorkloadKind.LIST_APPEND);
    }

    @Test
    void serialHistoryHasNoAnomaly() {
        HistoryBuilder good = lists().ok(0, 0, 1, append(X, 1), read(X, 1))
                .ok(1, 2, 3, read(X, 1), append(X, 2), append(Y, 1))
                .failed(1, 4, 5, append(X, 9))
                .unknown(2, 6, 7, append(Y, 2))
                .unknown(3, 6, 7, append(Y, 3))
                .ok(0, 8, 9, read(X, 1, 2), read(Y, 1, 2));
        assertEquals(List.of(), good.found());
    }

    @Test
    void checkerReportsAnElementWithoutAnAppend() {
        assertEquals(
                List.of("unknown-element #0"), lists().ok(0, 0, 1, read(X, 7)).found());
    }

    @Test
    void checkerReportsADuplicateElement() {
        HistoryBuilder bad = lists().ok(0, 0, 1, append(X, 1)).ok(1, 0, 1, read(X, 1, 1));
        assertEquals(List.of("duplicate-element #1"), bad.found());
    }

    @Test
    void checkerReportsReadsWithIncompatibleOrders() {
        HistoryBuilder bad = lists().ok(0, 0, 9, append(X, 1))
                .ok(1, 0, 9, append(X, 2))
                .ok(2, 0, 9, read(X, 1, 2))
                .ok(3, 0, 9, read(X, 2, 1));
        assertTrue(bad.found().contains("incompatible-order #2 #3"), bad.found()::toString);
    }

    @Test
    void checkerReportsALostWrite() {
        HistoryBuilder bad = lists().ok(0, 0, 1, append(X, 1)).ok(1, 2, 3, read(X));
        // The read may also be stale, because no later read shows whether the write is lost.
        assertEquals(List.of("lost-write #0 #1", "G-single-realtime #0 #1"), bad.found());
    }

    @Test
    void readThatBeganBeforeTheAcknowledgmentMayMissAnAppend() {
        assertEquals(
                List.of(),
                lists().ok(0, 0, 2, append(X, 1)).ok(1, 1, 3, read(X)).found());
    }

    @Test
    void checkerReportsATransactionThatMissesItsOwnWrite() {
        assertEquals(
                List.of("internal #0"),
                lists().ok(0, 0, 1, append(X, 1), read(X)).found());
    }

    @Test
    void checkerReportsANonRepeatableRead() {
        HistoryBuilder bad = lists().ok(0, 0, 9, read(X), read(X, 1)).ok(1, 0, 9, append(X, 1));
        assertTrue(bad.found().contains("non-repeatable-read #0"), bad.found()::toString);
        assertTrue(bad.verdict().forbidden(ConsistencyLevel.READ_COMMITTED).isEmpty());
    }

    @Test
    void checkerReportsG0ForACycleOfWrites() {
        HistoryBuilder bad = lists().ok(0, 0, 9, append(X, 1), append(Y, 1))
                .ok(1, 0, 9, append(X, 2), append(Y, 2))
                .ok(2, 0, 9, read(X, 1, 2), read(Y, 2, 1));
        assertTrue(bad.found().contains("G0 #0 #1"), bad.found()::toString);
        assertTrue(isForbidden(bad, AnomalyKind.G0, ConsistencyLevel.READ_COMMITTED));
    }

    @Test
    void checkerReportsG1aForAReadOfAFailedAppend() {
        HistoryBuilder bad = lists().failed(0, 0, 1, append(X, 1)).ok(1, 2, 3, read(X, 1));
        assertEquals(List.of("G1a #0 #1"), bad.found());
        assertTrue(isForbidden(bad, AnomalyKind.G1A, ConsistencyLevel.READ_COMMITTED));
    }

    @Test
    void readMayReturnAnAppendWithUnknownOutcome() {
        assertEquals(
                List.of(),
                lists().unknown(0, 0, 1, append(X, 1)).ok(1, 2, 3, read(X, 1)).found());
    }

    @Test
    void checkerReportsG1bForAReadOfAnIntermediateState() {
        HistoryBuilder bad = lists().ok(0, 0, 9, append(X, 1), append(X, 2)).ok(1, 0, 9, read(X, 1));
        assertTrue(bad.found().contains("G1b #0 #1"), bad.found()::toString);
        assertTrue(isForbidden(bad, AnomalyKind.G1B, ConsistencyLevel.READ_COMMITTED));
    }

    @Test
    void checkerReportsG1cForTwoTransactionsThatReadEachOther() {
        HistoryBuilder bad = lists().ok(0, 0, 9, append(X, 1), read(Y, 1)).ok(1, 0, 9, append(Y, 1), read(X, 1));
        assertEquals(List.of("G1c #0 #1"), bad.found());
        assertTrue(isForbidden(bad, AnomalyKind.G1C, ConsistencyLevel.READ_COMMITTED));
    }

    @Test
    void checkerReportsGSingleAndReadCommittedAllowsIt() {
        HistoryBuilder bad = lists().ok(0, 0, 9, append(X, 1), append(Y, 1)).ok(1, 0, 9, read(X), read(Y, 1));
        assertEquals(List.of("G-single #0 #1"), bad.found());
        assertTrue(isForbidden(bad, AnomalyKind.G_SINGLE, ConsistencyLevel.SNAPSHOT));
        assertTrue(bad.verdict().forbidden(ConsistencyLevel.READ_COMMITTED).isEmpty());
    }

    @Test
    void snapshotForbidsACycleWithTwoSeparateReadSkews() {
        HistoryBuilder bad = lists().ok(0, 0, 9, append(X, 1))
                .ok(1, 0, 9, append(Y, 1))
                .ok(2, 0, 9, read(X, 1), read(Y))
                .ok(3, 0, 9, read(X), read(Y, 1));
        assertEquals(List.of("G-nonadjacent #0 #1 #2 #3"), bad.found());
        assertTrue(isForbidden(bad, AnomalyKind.G_NONADJACENT, ConsistencyLevel.SNAPSHOT));
    }

    @Test
    void checkerReportsALostUpdateAndReadCommittedAllowsIt() {
        HistoryBuilder bad = lists().ok(0, 0, 9, read(X), append(X, 1))
                .ok(1, 0, 9, read(X), append(X, 2))
                .ok(2, 10, 11, read(X, 1, 2));
        assertEquals(List.of("G-single #0 #1", "lost-update #0 #1"), bad.found());
        assertTrue(isForbidden(bad, AnomalyKind.LOST_UPDATE, ConsistencyLevel.SNAPSHOT));
        assertTrue(bad.verdict().forbidden(ConsistencyLevel.READ_COMMITTED).isEmpty());
    }

    @Test
    void checkerReportsWriteSkewAndOnlySerializableForbidsIt() {
        HistoryBuilder bad = lists().ok(0, 0, 9, read(X), append(Y, 1))
                .ok(1, 0, 9, read(Y), append(X, 1))
                .ok(2, 10, 11, read(X, 1), read(Y, 1));
        assertEquals(List.of("G2-item #0 #1"), bad.found());
        assertTrue(isForbidden(bad, AnomalyKind.G2_ITEM, ConsistencyLevel.SERIALIZABLE));
        assertTrue(bad.verdict().forbidden(ConsistencyLevel.SNAPSHOT).isEmpty());
        assertTrue(bad.verdict().forbidden(ConsistencyLevel.REPEATABLE_READ).isEmpty());
    }

    @Test
    void checkerReportsAStaleReadFromTheOrderInTime() {
        HistoryBuilder bad =
                lists().ok(0, 0, 1, append(X, 1)).ok(1, 2, 3, read(X)).ok(2, 4, 5, read(X, 1));
        assertEquals(List.of("stale-read #0 #1", "G-single-realtime #0 #1"), bad.found());
        assertTrue(isForbidden(bad, AnomalyKind.STALE_READ, ConsistencyLevel.READ_COMMITTED));
    }

    @Test
    void checkerReportsAStaleReadFromTheOrderOfOneClient() {
        HistoryBuilder bad =
                lists().ok(0, 0, 90, append(X, 1)).ok(1, 2, 3, read(X, 1)).ok(1, 4, 5, read(X));
        assertEquals(List.of("G-single-process #0 #1 #2"), bad.found());
    }

    @Test
    void checkerReportsTheAnomalyOfAReadOnlyTransaction() {
        // #0 misses the append of #1. #2 begins after #1 has ended, reads the append of #1, and misses that of #0.
        HistoryBuilder bad = lists().ok(0, 0, 9, read(Y), append(X, 1))
                .ok(1, 1, 2, append(Y, 1))
                .ok(2, 3, 4, read(X), read(Y, 1));
        HistoryBuilder seen = bad.ok(3, 10, 11, read(X, 1), read(Y, 1));
        assertEquals(List.of("G2-item #0 #1 #2"), seen.found());
    }

    @Test
    void anomalyNamesTheOperationsAndTheirDependencies() {
        String text = lists().ok(0, 0, 9, append(X, 1), append(Y, 1))
                .ok(1, 0, 9, read(X), read(Y, 1))
                .verdict()
                .anomalies()
                .get(0)
                .toString();
        assertTrue(text.startsWith("G-single: read skew"), text);
        assertTrue(text.contains("#0 is before #1: wr, #1 read its append to list 2"), text);
        assertTrue(text.contains("#1 is before #0: rw, it read list 1 without the append of #0"), text);
        assertTrue(text.contains("process 1, ok, from 0.000000 s"), text);
    }

    @Test
    void checkerRejectsAHistoryWithRepeatedElements() {
        HistoryBuilder bad = lists().ok(0, 0, 1, append(X, 1)).ok(0, 2, 3, append(X, 1));
        HistoryFormatException e = assertThrows(HistoryFormatException.class, bad::verdict);
        assertTrue(e.getMessage().contains("must be unique"), e.getMessage());
    }

    @Test
    void verdictCountsEveryWriteSkewAndKeepsTen() {
        HistoryBuilder bad = lists();
        for (int i = 0; i < 50; i++) {
            bad.ok(0, i * 10, i * 10 + 8, read(2 * i), append(2 * i + 1, 1));
            bad.ok(1, i * 10, i * 10 + 8, read(2 * i + 1), append(2 * i, 1));
            bad.ok(2, i * 10 + 9, i * 10 + 9, read(2 * i, 1), read(2 * i + 1, 1));
        }
        assertEquals(50, bad.verdict().count(AnomalyKind.G2_ITEM));
        assertEquals(10, bad.verdict().anomalies().size());
    }

    /** The histories of a serial database have no anomaly. With one seeded stale read, each of them has one. */
    @Test
    @Tag("heavy")
    void generatedHistoriesHaveAnomaliesOnlyAfterAStaleRead() {
        long first = Long.getLong("flotilla.seed", 1L);
        for (long seed = first; seed < first + 50; seed++) {
            String what = "seed " + seed;
            assertEquals(Map.of(), new SerialLists(seed).run(400).verdict().counts(), what);
            SerialLists stale = new SerialLists(seed);
            stale.staleReadAt = 300;
            assertTrue(stale.run(400).verdict().counts().size() > 0, what);
        }
    }

    @Test
    @Tag("slow")
    void checkerHandles200000Operations() {
        ClientHistory history = new SerialLists(5).run(200_000).history();
        long beganNs = System.nanoTime();
        HistoryVerdict verdict = HistoryCheckers.check(history);
        System.out.printf("200,000 operations were checked in %d ms%n", (System.nanoTime() - beganNs) / 1_000_000);
        assertEquals(Map.of(), verdict.counts());
        assertEquals(200_000, history.operations().size());
    }

    private static boolean isForbidden(HistoryBuilder built, AnomalyKind kind, ConsistencyLevel level) {
        return built.verdict().forbidden(level).stream().anyMatch(each -> each.kind() == kind);
    }

    /** Lists in memory with one transaction at a time. For the clients, the transactions overlap in time. */
    private static final class SerialLists {
        private static final int LONGEST = 50;
        private final SplittableRandom random;
        private final Map<Integer, List<Integer>> lists = new HashMap<>();
        private int next;
        private int staleReadAt = -1;

        SerialLists(long seed) {
            random = new SplittableRandom(seed);
        }

        HistoryBuilder run(int transactions) {
            HistoryBuilder built = lists();
            int base = 0;
            for (int i = 0; i < transactions; i++) {
                List<HistoryStep> steps = new ArrayList<>();
                for (int j = random.nextInt(1, 9); j > 0; j--) {
                    int key = base + random.nextInt(12);
                    List<Integer> list = lists.computeIfAbsent(key, any -> new ArrayList<>());
                    if (random.nextBoolean()) {
                        steps.add(read(
                                key, list.stream().mapToInt(Integer::intValue).toArray()));
                    } else {
                        list.add(++next);
                        steps.add(append(key, next));
                    }
                    base = list.size() >= LONGEST ? base + 12 : base;
                }
                if (i == staleReadAt) {
                    // The stale read returns the empty list in place of a long one.
                    int key = lists.entrySet().stream()
                            .max(Map.Entry.comparingByValue((a, b) -> a.size() - b.size()))
                            .orElseThrow()
                            .getKey();
                    steps = List.of(read(key));
                }
                // Eight transactions overlap.
                built.ok(i % 8, i * 100L, i * 100L + 700, steps.toArray(HistoryStep[]::new));
            }
            return built;
        }
    }
}
