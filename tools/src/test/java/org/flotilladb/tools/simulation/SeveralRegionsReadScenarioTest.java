package org.flotilladb.tools.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.flotilladb.base.RemoteReadReason;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.NewestRows;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.flotilladb.tools.simulation.check.WorkloadKeys;
import org.flotilladb.tools.simulation.workload.SessionReads;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Statements at a node that holds the leases of two Regions with different leaders. The rows A and B are written in this
 * order, so a statement must never return a B above A. A scenario with a parameter runs once with its rule, and once
 * without it to show the anomaly.
 */
class SeveralRegionsReadScenarioTest extends ReadScenario {
    private static final byte[] START = key("");
    private static final byte[] BEFORE_A = key("1a");
    private static final byte[] A = key("1b");
    private static final byte[] AFTER_A = key("1c");
    private static final byte[] B = key("2a");
    private static final byte[] AFTER_B = key("2b");
    private static final byte[] END = key("9");

    private SimServer holder;
    private SimServer leaderOfA;
    private SimServer leaderOfB;
    private SimClient writer;

    private static byte[] key(String suffix) {
        return WorkloadKeys.bytes("z" + suffix);
    }

    private void formWith(boolean ruleHolds, String bug) {
        form(ruleHolds ? new String[0] : new String[] {bug});
        // The other nodes must reach the Placement Driver while they are cut off from the holder.
        giveLeasesTo(world.servers().stream()
                .filter(server -> server.store().tryTimestamp() < 0)
                .findFirst()
                .orElseThrow());
    }

    private void giveLeasesTo(SimServer node) {
        holder = node;
        writer = world.clients().stream()
                .filter(each -> each.host() == null)
                .findFirst()
                .orElseThrow();
        client = writer.client();
        world.await("the Regions are split", LIMIT_MS, client.splitAll(List.of(START, B)));
        List<SimServer> others =
                world.servers().stream().filter(server -> server != holder).toList();
        leaderOfA = others.get(0);
        leaderOfB = others.get(1);
        lead(leaderOfA, A);
        lead(leaderOfB, B);
        put(0, BEFORE_A, A, AFTER_A);
        put(0, B, AFTER_B);
        await("the node has both leases", () -> isServed(A) & isServed(B));
        pass(50);
    }

    private void formWithAllRules() {
        formWith(true, "");
    }

    private NewestRows open() {
        return holder.store().newest(B, false);
    }

    private boolean isServed(byte[] key) {
        try (NewestRows rows = holder.store().newest(key, false)) {
            rows.get(key);
            return rows.obstacle() == null;
        }
    }

    private CompletableFuture<Void> commit(int value, byte[]... keys) {
        Transaction transaction = client.begin(false);
        for (byte[] key : keys) {
            transaction.put(key, WorkloadKeys.bytes(String.valueOf(value)));
        }
        return transaction.commit();
    }

    private void put(int value, byte[]... keys) {
        CompletableFuture<Void> written = commit(value, keys);
        world.await("it is written", LIMIT_MS, written);
        written.join();
    }

    /** The holder stores the next entry of A's Region, and does not learn that it is committed. */
    private void holdNextEntryOfA() {
        long regionId = region(A).getId();
        world.network().listen((from, message) -> {
            boolean isOfA =
                    message.getRaft().getMessagesList().stream().anyMatch(each -> each.getGroupId() == regionId);
            if (from.equals(holder.address()) && isOfA && acknowledges(message)) {
                world.network().cut(leaderOfA.address(), holder.address());
            }
        });
    }

    private void release() {
        world.network().listen((from, message) -> {});
        world.network().heal();
    }

    /** Writes both rows. The holder applies only B. */
    private void putBothAndHoldA(int value) {
        holdNextEntryOfA();
        put(value, A);
        put(value, B);
        pass(20);
    }

    /** The keys of a scan up to the first page that is not served. */
    private static List<String> scan(NewestRows rows, byte[] start, byte[] end, boolean reverse) {
        List<String> keys = new ArrayList<>();
        for (byte[] next = reverse ? end : start; next != null; ) {
            Page page = rows.scan(reverse ? start : next, reverse ? next : end, reverse, 2, 1000);
            page.rows().forEach(row -> keys.add(WorkloadKeys.text(row.key())));
            next = page.resumeKey();
        }
        return keys;
    }

    @Test
    void scansCrossRegionsInBothDirections() {
        formWithAllRules();
        List<String> all = new ArrayList<>(List.of("z1a", "z1b", "z1c", "z2a", "z2b"));
        try (NewestRows rows = open()) {
            assertEquals(all, scan(rows, START, null, false));
            Collections.reverse(all);
            assertEquals(all, scan(rows, START, END, true));
            assertEquals(all.subList(2, 5), scan(rows, START, B, true));
            assertNull(rows.obstacle());
        }
        assertEquals(1, holder.store().counters().get(StoreCounter.NEWEST_READS_OF_SEVERAL_REGIONS));
    }

    @Test
    void statementKeepsItsMomentBeyondItsLeasesAndASplit() {
        formWithAllRules();
        try (NewestRows rows = holder.store().newest(B, true)) {
            assertEquals("0", text(rows.get(B)));
            world.await("the Region is split", LIMIT_MS, client.split(A));
            put(1, A);
            pass(5000);
            assertEquals("0", text(rows.get(A)));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void statementWaitsForUnappliedEntryOfItsSecondRegion(boolean ruleHolds) {
        formWith(ruleHolds, "unapplied-entries-unseen");
        putBothAndHoldA(1);
        try (NewestRows rows = open()) {
            assertEquals("1", text(rows.get(B)));
            release();
            assertEquals(ruleHolds ? "1" : "0", awaitRead(rows, A));
        }
    }

    @Test
    void unappliedEntryDelaysOnlyReadsOfItsKeys() {
        formWithAllRules();
        putBothAndHoldA(1);
        try (NewestRows rows = open()) {
            assertEquals("0", text(rows.get(AFTER_A)));
            assertEquals(List.of("z2b", "z2a", "z1c"), scan(rows, START, END, true));
            assertEquals(RemoteReadReason.NOT_APPLIED, rows.obstacle());
        }
        try (NewestRows rows = open()) {
            assertEquals(List.of("z1a"), scan(rows, START, END, false));
            assertFalse(awaitRetry(rows), "the wait has no limit");
            assertEquals(RemoteReadReason.NOT_APPLIED, rows.obstacle());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void entryThatArrivesJustBeforeStorageSnapshotIsAwaited(boolean ruleHolds) {
        formWith(ruleHolds, "states-before-snapshot");
        holder.data().beforeNextSnapshot(() -> putBothAndHoldA(1));
        try (NewestRows rows = holder.store().newest(B, true)) {
            assertEquals("1", text(rows.get(B)));
            assertEquals(ruleHolds ? null : "0", text(rows.get(A)));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void entryThatIsAppliedJustAfterStorageSnapshotIsNotMissed(boolean ruleHolds) {
        formWith(ruleHolds, "states-after-snapshot");
        putBothAndHoldA(1);
        holder.data().afterNextSnapshot(() -> {
            release();
            await("the entry is applied", () -> isServed(A));
        });
        try (NewestRows rows = holder.store().newest(B, true)) {
            assertEquals("1", text(rows.get(B)));
            assertEquals(ruleHolds ? "1" : "0", text(rows.get(A)));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void earlierIndexServesOnlyOneRegion(boolean ruleHolds) {
        formWith(ruleHolds, "lagging-region-joined");
        putBothAndHoldA(1);
        try (NewestRows rows = open()) {
            assertNull(text(rows.get(A)));
            release();
            assertTrue(awaitRetry(rows));
            pass(20);
            putBothAndHoldA(2);
            assertEquals("1", text(rows.get(A)), "a statement in one Region waits once");
            assertEquals(ruleHolds ? null : "2", text(rows.get(B)));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void statementMovesToLaterMomentOnlyIfItsRowsAreUnchanged(boolean ruleHolds) {
        formWith(ruleHolds, "moved-with-old-rows");
        putBothAndHoldA(1);
        try (NewestRows rows = open()) {
            assertEquals(
                    List.of("z2a", "z2b"),
                    scan(rows, B, END, true).stream().sorted().toList());
            assertNull(text(rows.get(A)));
            release();
            put(2, A, key("2c"));
            pass(300);
            assertEquals(ruleHolds ? null : "2", awaitRead(rows, A), "the scan has missed a row of this transaction");
            assertEquals(ruleHolds ? RemoteReadReason.ROW_CHANGED : null, rows.obstacle());
        }
    }

    @Test
    void writeOfAnotherRowBetweenTwoReadsDoesNotEndStatement() {
        formWithAllRules();
        try (NewestRows rows = open()) {
            assertEquals("0", text(rows.get(B)));
            put(1, AFTER_B);
            pass(20);
            assertEquals("0", text(rows.get(A)));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void unappliedSplitEndsReadsOfItsRegion(boolean ruleHolds) {
        formWith(ruleHolds, "unapplied-entries-unseen");
        holdNextEntryOfA();
        world.await("the Region is split", LIMIT_MS, client.split(A));
        // The new Region commits without the holder.
        put(1, A);
        try (NewestRows rows = holder.store().newest(A, false)) {
            assertEquals(ruleHolds ? null : "0", text(rows.get(A)));
            assertEquals(ruleHolds ? RemoteReadReason.NOT_APPLIED : null, rows.obstacle());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void eachRegionNeedsItsOwnLease(boolean ruleHolds) {
        formWith(ruleHolds, "replica-lease-kept");
        world.network().cut(leaderOfA.address(), holder.address());
        put(1, A);
        put(1, B);
        pass(20);
        try (NewestRows rows = open()) {
            assertEquals("1", text(rows.get(B)));
            assertEquals(ruleHolds ? null : "0", text(rows.get(A)));
            assertEquals(ruleHolds ? RemoteReadReason.NO_LEASE : null, rows.obstacle());
        }
    }

    /** Starts a commit of both rows, and runs until the holder has the lock of B. */
    private void lockBoth() {
        commit(1, A, B);
        await("the row is locked", () -> holder.data().get(Family.LOCK, MvccKeys.prefix(B)) != null);
    }

    @Test
    void statementWaitsForLockOfRunningCommit() {
        formWithAllRules();
        lockBoth();
        try (NewestRows rows = open()) {
            assertNull(text(rows.get(B)));
            assertEquals(RemoteReadReason.ROW_LOCKED, rows.obstacle());
            assertEquals("1", awaitRead(rows, B));
            assertEquals("1", awaitRead(rows, A));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void lockThatStaysEndsOnlyStatementsThatReadItsRow(boolean ruleHolds) {
        formWith(ruleHolds, "newest-locks-unseen");
        world.network().listen((from, message) -> {
            if (from.equals(leaderOfB.address()) && leaderOfB.data().get(Family.LOCK, MvccKeys.prefix(B)) != null) {
                world.network().cut(writer.name(), leaderOfB.address());
            }
        });
        lockBoth();
        pass(100);
        try (NewestRows rows = open()) {
            assertEquals("1", text(rows.get(A)));
            assertEquals(List.of("z2b"), scan(rows, AFTER_B, END, false));
            assertEquals(ruleHolds ? null : "0", awaitRead(rows, B));
        }
        try (NewestRows rows = open()) {
            assertEquals(List.of("z1a", "z1b", "z1c"), scan(rows, START, END, false));
            assertEquals(RemoteReadReason.ROW_LOCKED, rows.obstacle());
            assertEquals(ruleHolds, rows.awaitRetry().isDone(), "only the first statement waits for this lock");
        }
    }

    @Test
    void oneReadAtTimestampObtainsTheLeasesOfAllRegionsOfAStatement() {
        form();
        SimClient application = world.clients().stream()
                .filter(each -> each.host() != null)
                .findFirst()
                .orElseThrow();
        giveLeasesTo(application.host());
        List<byte[]> starts =
                IntStream.range(10, 26).mapToObj(number -> key("3" + number)).toList();
        world.await("the Regions are split", LIMIT_MS, client.splitAll(starts));
        pass(1000);
        try (NewestRows rows = open()) {
            scan(rows, START, END, false);
            assertEquals(RemoteReadReason.NO_LEASE, rows.obstacle());
        }
        Transaction again = application.client().begin(true);
        world.await("it is read", LIMIT_MS, SessionReads.scan(again, START, END, false, 10, new TreeMap<>()));
        again.rollback();
        pass(1000);
        try (NewestRows rows = open()) {
            assertEquals(5, scan(rows, START, END, false).size());
            assertNull(rows.obstacle());
        }
    }

    /** The writer commits to two Regions 100 times a second, beside the rows that the statements read. */
    @ParameterizedTest
    @ValueSource(ints = {1, 64})
    @Tag("slow")
    void statementsStayLocalUnderConstantWritesToOtherRows(int regions) {
        formWithAllRules();
        List<byte[]> read =
                IntStream.range(10, 74).mapToObj(number -> key("3" + number)).toList();
        put(0, read.toArray(byte[][]::new));
        world.await("the Regions are split", LIMIT_MS, client.splitAll(read.subList(0, regions)));
        await(
                "the node has all leases",
                () -> read.stream().filter(this::isServed).count() == read.size());
        for (int i = 0; i < 100; i++) {
            commit(i, key("3" + (10 + i % 64) + "x"), key("3" + (10 + i * 7 % 64) + "y"), key("1x" + i));
            for (int ms = 0; ms < 10; ms++) {
                pass(1);
                try (NewestRows rows = holder.store().newest(read.get(0), false)) {
                    read.forEach(rows::get);
                    assertNull(rows.obstacle());
                }
            }
        }
    }

    @Test
    void regionThatIsReadRarelyButRegularlyKeepsItsLease() {
        formWithAllRules();
        pass(10_000);
        assertFalse(isServed(A));
        for (int i = 0; i < 2; i++) {
            pass(10_000);
            assertTrue(isServed(A));
        }
        pass(40_000);
        assertFalse(isServed(A));
    }
}
