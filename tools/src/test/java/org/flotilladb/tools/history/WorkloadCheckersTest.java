package org.flotilladb.tools.history;

import static org.flotilladb.tools.history.HistoryStep.cas;
import static org.flotilladb.tools.history.HistoryStep.delete;
import static org.flotilladb.tools.history.HistoryStep.increment;
import static org.flotilladb.tools.history.HistoryStep.insert;
import static org.flotilladb.tools.history.HistoryStep.read;
import static org.flotilladb.tools.history.HistoryStep.transfer;
import static org.flotilladb.tools.history.HistoryStep.write;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** For each checker one valid history, and one invalid history for each anomaly that it reports. */
class WorkloadCheckersTest {

    // ---- registers

    private static HistoryBuilder registers() {
        return new HistoryBuilder(WorkloadKind.REGISTER);
    }

    @Test
    void overlappingRegisterOperationsMayTakeEffectInAnyOrder() {
        HistoryBuilder good = registers()
                .ok(0, 0, 5, write(1, 1))
                .ok(1, 0, 5, write(1, 2))
                .ok(2, 1, 2, read(1, 2))
                .ok(2, 3, 4, read(1, 1))
                .ok(3, 6, 7, cas(1, 1, 3))
                .ok(3, 8, 9, cas(1, 1, 4).mismatched())
                .ok(3, 10, 11, read(1, 3));
        assertEquals(List.of(), good.found());
    }

    @Test
    void writeWithUnknownOutcomeMayTakeEffectLaterOrNever() {
        HistoryBuilder later = registers()
                .unknown(0, 0, 1, write(1, 1))
                .ok(1, 2, 3, read(1, 0))
                .ok(1, 4, 5, read(1, 1));
        assertEquals(List.of(), later.found());
        assertEquals(
                List.of(),
                registers().unknown(0, 0, 1, write(1, 1)).ok(1, 2, 3, read(1)).found());
    }

    @Test
    void registerCheckerReportsAReturnToAnOldValue() {
        HistoryBuilder bad = registers()
                .unknown(0, 0, 1, write(1, 1))
                .ok(1, 2, 3, read(1, 1))
                .ok(1, 4, 5, read(1, 0));
        assertEquals(List.of("not-linearizable-realtime #0 #2"), bad.found());
    }

    @Test
    void registerCheckerReportsAStaleRead() {
        assertEquals(
                List.of("not-linearizable-realtime #1"),
                registers().ok(0, 0, 1, write(1, 1)).ok(1, 2, 3, read(1, 0)).found());
    }

    @Test
    void registerCheckerReportsTwoSuccessfulSwapsOfOneValue() {
        HistoryBuilder bad = registers().ok(0, 0, 5, cas(1, 0, 1)).ok(1, 0, 5, cas(1, 0, 2));
        assertEquals(1, bad.verdict().count(AnomalyKind.NOT_LINEARIZABLE));
    }

    @Test
    void registerCheckerReportsAReadOfAFailedWrite() {
        assertEquals(
                1,
                registers()
                        .failed(0, 0, 1, write(1, 7))
                        .ok(1, 2, 3, read(1, 7))
                        .verdict()
                        .count(AnomalyKind.NOT_LINEARIZABLE));
    }

    @Test
    void registerCheckerReportsAMismatchWithThePresentValue() {
        HistoryBuilder bad =
                registers().ok(0, 0, 1, write(1, 5)).ok(1, 2, 3, cas(1, 5, 6).mismatched());
        assertEquals(List.of("not-linearizable-realtime #1"), bad.found());
    }

    @Test
    void registersAreCheckedSeparately() {
        HistoryBuilder bad = registers()
                .ok(0, 0, 1, write(1, 1))
                .ok(1, 2, 3, read(2))
                .ok(1, 4, 5, read(1, 0))
                .ok(1, 6, 7, read(2, 9));
        assertEquals(2, bad.verdict().count(AnomalyKind.NOT_LINEARIZABLE));
    }

    @Test
    void registerWithTooManyUnknownWritesIsUndecided() {
        HistoryBuilder some = registers();
        for (int i = 1; i <= 40; i++) {
            some.unknown(i, 0, 1, write(1, i));
        }
        for (int i = 1; i <= 40; i++) {
            some.ok(100, 10 * i, 10 * i + 5, read(1, i));
        }
        assertEquals(List.of(), some.found());
        assertEquals(List.of(), some.verdict().undecided());
        some.ok(100, 1000, 1001, read(1, 1));
        assertEquals(1, some.verdict().count(AnomalyKind.NOT_LINEARIZABLE));

        HistoryBuilder many = registers();
        for (int i = 1; i <= 65; i++) {
            many.unknown(i, 0, 1, write(1, i));
        }
        assertTrue(
                many.verdict().undecided().get(0).contains("more than 64"),
                many.verdict().undecided()::toString);
    }

    @Test
    void registerCheckerDecidesManyPendingReads() {
        HistoryBuilder reads = registers();
        for (int i = 0; i < 40; i++) {
            reads.ok(i, i, 1000 + i, read(1, i % 2));
        }
        reads.ok(40, 100, 2000, write(1, 1));
        assertEquals(List.of(), reads.verdict().undecided());
        assertEquals(List.of(), reads.found());
        reads.ok(41, 3000, 3001, read(1, 0));
        assertEquals(1, reads.verdict().count(AnomalyKind.NOT_LINEARIZABLE));
    }

    // ---- bank

    private static HistoryBuilder bank() {
        return new HistoryBuilder(WorkloadKind.BANK, Map.of("accounts", 3, "total", 30));
    }

    @Test
    void bankCheckerAcceptsSnapshotsWithTheRightTotal() {
        HistoryBuilder good = bank().ok(0, 0, 1, read(0, 10), read(1, 10), read(2, 10))
                .ok(1, 0, 1, read(0, 10), read(1, 10), transfer(0, 1, 4))
                .failed(2, 0, 1, read(0, 1), read(1, 1), read(2, 1))
                .ok(0, 2, 3, read(0, 6), read(1, 14), read(2, 10));
        assertEquals(List.of(), good.found());
    }

    @Test
    void bankCheckerReportsWrongTotalsMissingAccountsAndNegativeBalances() {
        HistoryBuilder bad = bank().ok(0, 0, 1, read(0, 6), read(1, 10), read(2, 10))
                .ok(0, 2, 3, read(0, 15), read(1, 15))
                .ok(0, 4, 5, read(0, -5), read(1, 20), read(2, 15));
        assertEquals(List.of("wrong-total #0", "wrong-total #1", "negative-balance #2"), bad.found());
    }

    // ---- long fork

    private static HistoryBuilder fork() {
        return new HistoryBuilder(WorkloadKind.LONG_FORK, Map.of("group", 2))
                .ok(0, 0, 9, write(4, 1))
                .ok(1, 0, 9, write(5, 1));
    }

    @Test
    void longForkCheckerAcceptsReadsWithOneOrderOfWrites() {
        assertEquals(
                List.of(),
                fork().ok(2, 1, 2, read(4, 1), read(5))
                        .ok(3, 1, 2, read(4), read(5))
                        .ok(3, 3, 9, read(4, 1), read(5, 1))
                        .found());
    }

    @Test
    void longForkCheckerReportsReadsWithDifferentOrdersOfWrites() {
        HistoryBuilder bad = fork().ok(2, 1, 2, read(4, 1), read(5)).ok(3, 1, 2, read(4), read(5, 1));
        assertEquals(List.of("long-fork #2 #3"), bad.found());
    }

    @Test
    void longForkCheckerReportsLostUnknownFailedAndFutureWrites() {
        HistoryBuilder bad = new HistoryBuilder(WorkloadKind.LONG_FORK, Map.of("group", 2))
                .ok(0, 0, 1, write(0, 1))
                .failed(0, 2, 3, write(1, 1))
                .ok(2, 4, 5, read(0), read(1, 1))
                .ok(2, 6, 7, read(8, 1), read(9, 1))
                .ok(3, 10, 11, write(9, 1));
        assertEquals(
                List.of("unknown-element #3", "G1a #1 #2", "lost-write #0 #2", "future-read #3 #4"),
                bad.found().stream()
                        .sorted(java.util.Comparator.comparingInt(WorkloadCheckersTest::rank))
                        .toList());
    }

    private static int rank(String found) {
        return List.of("unknown-element", "G1a", "lost-write", "future-read").indexOf(found.split(" ")[0]);
    }

    // ---- write skew

    private static HistoryBuilder skew() {
        return new HistoryBuilder(WorkloadKind.WRITE_SKEW);
    }

    @Test
    void writeSkewCheckerAcceptsOneWriterForEachPair() {
        assertEquals(
                List.of(),
                skew().ok(0, 0, 5, read(6, 0), read(7, 0), write(6, 1))
                        .ok(1, 0, 5, read(6, 1), read(7, 0))
                        .failed(2, 0, 5, read(6, 0), read(7, 0), write(7, 1))
                        .found());
    }

    @Test
    void writeSkewCheckerReportsWriteSkewAndSnapshotAllowsIt() {
        HistoryBuilder bad = skew().ok(0, 0, 5, read(6, 0), read(7, 0), write(6, 1))
                .ok(1, 0, 5, read(6, 0), read(7, 0), write(7, 1));
        assertEquals(List.of("write-skew #0 #1"), bad.found());
        assertEquals(List.of(), bad.verdict().forbidden(ConsistencyLevel.SNAPSHOT));
        assertEquals(1, bad.verdict().forbidden(ConsistencyLevel.SERIALIZABLE).size());
    }

    @Test
    void writeSkewCheckerReportsALostUpdateOfOneKey() {
        HistoryBuilder bad = skew().ok(0, 0, 5, read(6, 0), read(7, 0), write(6, 1))
                .ok(1, 0, 5, read(6, 0), read(7, 0), write(6, 2));
        assertEquals(List.of("lost-update #0 #1"), bad.found());
        assertEquals(1, bad.verdict().forbidden(ConsistencyLevel.SNAPSHOT).size());
    }

    // ---- sets

    private static HistoryBuilder sets() {
        return new HistoryBuilder(WorkloadKind.SETS);
    }

    @Test
    void setCheckerAcceptsReadsWithAllAcknowledgedElements() {
        assertEquals(
                List.of(),
                sets().ok(0, 0, 1, insert(1, 1))
                        .unknown(1, 0, 1, insert(1, 2))
                        .failed(2, 0, 1, insert(1, 3))
                        .ok(3, 0, 9, insert(1, 4))
                        .ok(4, 2, 3, read(1, 1))
                        .ok(4, 4, 5, read(1, 1, 2))
                        .found());
    }

    @Test
    void setCheckerReportsEachKindOfAnomaly() {
        assertEquals(
                List.of("lost-write #0 #1"),
                sets().ok(0, 0, 1, insert(1, 1)).ok(1, 2, 3, read(1)).found());
        assertEquals(
                List.of("G1a #0 #1"),
                sets().failed(0, 0, 1, insert(1, 1)).ok(1, 2, 3, read(1, 1)).found());
        assertEquals(
                List.of("unknown-element #0"), sets().ok(0, 0, 1, read(1, 5)).found());
        assertEquals(
                List.of("duplicate-element #1"),
                sets().ok(0, 0, 1, insert(1, 1)).ok(1, 2, 3, read(1, 1, 1)).found());
        assertEquals(
                List.of("future-read #0 #1"),
                sets().ok(0, 0, 1, read(1, 1)).ok(1, 2, 3, insert(1, 1)).found());
        assertEquals(
                List.of("non-monotonic-read #1 #2"),
                sets().unknown(0, 0, 1, insert(1, 1))
                        .ok(1, 2, 3, read(1, 1))
                        .ok(2, 4, 5, read(1))
                        .found());
    }

    // ---- monotonic reads

    private static HistoryBuilder counters() {
        return new HistoryBuilder(WorkloadKind.MONOTONIC_READS);
    }

    @Test
    void monotonicReadsCheckerAcceptsGrowingCounters() {
        assertEquals(
                List.of(),
                counters()
                        .ok(0, 0, 1, increment(1))
                        .unknown(1, 0, 1, increment(1))
                        .ok(2, 0, 5, read(1, 0))
                        .ok(3, 2, 3, read(1, 1), read(2, 0))
                        .ok(3, 6, 7, read(1, 2))
                        .found());
    }

    @Test
    void monotonicReadsCheckerReportsDecreasingLostAndFutureValues() {
        HistoryBuilder back = counters()
                .unknown(0, 0, 1, increment(1))
                .ok(1, 2, 3, read(1, 1))
                .ok(1, 4, 5, read(1, 0));
        assertEquals(List.of("non-monotonic-read-process #1 #2"), back.found());
        HistoryBuilder elsewhere = counters()
                .unknown(0, 0, 1, increment(1))
                .ok(1, 2, 3, read(1, 1))
                .ok(2, 4, 5, read(1, 0));
        assertEquals(List.of("non-monotonic-read-realtime #1 #2"), elsewhere.found());
        assertEquals(
                List.of("lost-write #0 #1"),
                counters().ok(0, 0, 1, increment(1)).ok(1, 2, 3, read(1, 0)).found());
        assertEquals(
                List.of("future-read #1"),
                counters().failed(0, 0, 1, increment(1)).ok(1, 2, 3, read(1, 1)).found());
    }

    @Test
    void causalReadsCheckerReportsCounterAboveItsPredecessor() {
        HistoryBuilder history = new HistoryBuilder(WorkloadKind.CAUSAL_READS)
                .ok(0, 0, 9, increment(0), increment(1))
                .ok(1, 1, 5, read(0, 1), read(1, 0))
                .ok(2, 1, 5, read(0, 0), read(1, 1))
                .ok(1, 10, 11, read(0, 1), read(1, 1));
        assertEquals(List.of("fractured-read #2"), history.found());
    }

    // ---- unique keys

    private static HistoryBuilder unique() {
        return new HistoryBuilder(WorkloadKind.UNIQUE_KEYS);
    }

    @Test
    void uniqueKeyCheckerAcceptsOneSuccessfulInsertForEachValue() {
        assertEquals(
                List.of(),
                unique().ok(0, 0, 1, insert(7, 1))
                        .failed(1, 0, 1, insert(7, 2))
                        .unknown(1, 2, 3, insert(8, 3))
                        .ok(2, 4, 5, read(0, 7, 8))
                        .found());
    }

    @Test
    void uniqueKeyCheckerReportsEachKindOfAnomaly() {
        assertEquals(
                List.of("duplicate-key #0 #1"),
                unique().ok(0, 0, 5, insert(7, 1)).ok(1, 0, 5, insert(7, 2)).found());
        assertEquals(
                List.of("duplicate-key #1"),
                unique().ok(0, 0, 1, insert(7, 1)).ok(1, 2, 3, read(0, 7, 7)).found());
        assertEquals(
                List.of("G1a #1"),
                unique().failed(0, 0, 1, insert(7, 1)).ok(1, 2, 3, read(0, 7)).found());
        assertEquals(
                List.of("lost-write #0 #1"),
                unique().ok(0, 0, 1, insert(7, 1)).ok(1, 2, 3, read(0)).found());
    }

    // ---- foreign keys

    private static HistoryBuilder foreign() {
        return new HistoryBuilder(WorkloadKind.FOREIGN_KEYS);
    }

    @Test
    void foreignKeyCheckerAcceptsParentsThatHaveChildrenOrAreDeleted() {
        assertEquals(
                List.of(),
                foreign()
                        .ok(0, 0, 5, insert(1, 100))
                        .failed(1, 0, 5, delete(1))
                        .failed(0, 6, 7, insert(2, 101))
                        .ok(1, 6, 7, delete(2))
                        .ok(2, 8, 9, read(0))
                        .found());
    }

    @Test
    void foreignKeyCheckerReportsAChildOfADeletedParent() {
        assertEquals(
                List.of("orphan #0 #1"),
                foreign().ok(0, 0, 5, insert(1, 100)).ok(1, 0, 5, delete(1)).found());
        assertEquals(
                List.of("orphan #0"),
                new ArrayList<>(foreign().ok(0, 0, 1, read(0, 1)).found()));
    }
}
