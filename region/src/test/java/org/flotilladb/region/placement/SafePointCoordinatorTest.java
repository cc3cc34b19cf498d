package org.flotilladb.region.placement;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.proto.AnnounceRequest;
import org.flotilladb.proto.HistoryHold;
import org.flotilladb.proto.PlacementEntry;
import org.flotilladb.proto.PlacementSettings;
import org.flotilladb.proto.ReadRange;
import org.flotilladb.proto.SafePointRequest;
import org.flotilladb.proto.SafePointResponse;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.store.mvcc.TimestampFormat;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** When the leader of the Placement Driver moves the safe point, and how far. */
class SafePointCoordinatorTest {
    private static final long MS = 1_000_000L;
    private static final long RETENTION_MS = 4000;

    private final KvStore store = new MemoryKvStore();
    private final PlacementState state = new PlacementState(
            store,
            List.of(),
            PlacementSettings.newBuilder().setRetentionMs(RETENTION_MS).build());
    private final List<Runnable> log = new ArrayList<>();
    private long nowMs = 1_000_000;
    private long lastMs = Long.MAX_VALUE >>> TimestampFormat.LOGICAL_BITS;
    private final SafePointCoordinator points = new SafePointCoordinator(
            state,
            (entry, done, failed) -> log.add(() -> {
                apply(entry);
                done.run();
            }),
            () -> TimestampFormat.of(nowMs, 0),
            () -> TimestampFormat.of(lastMs, 0),
            new Clock() {
                @Override
                public long nanoTime() {
                    return nowMs * MS;
                }

                @Override
                public long wallMs() {
                    return nowMs;
                }
            },
            1);

    @BeforeEach
    void lead() {
        points.begin();
    }

    private void apply(PlacementEntry entry) {
        KvBatch batch = store.batch();
        state.apply(entry, batch);
        store.write(batch);
    }

    private void applyLog() {
        List<Runnable> entries = List.copyOf(log);
        log.clear();
        entries.forEach(Runnable::run);
    }

    private void pass(long ms) {
        for (long until = nowMs + ms; nowMs < until; ) {
            nowMs += 100;
            points.tick();
        }
    }

    private void live(long ms) {
        for (long until = nowMs + ms; nowMs < until; ) {
            pass(100);
            applyLog();
        }
    }

    private void confirm(long safePoint) {
        points.resolved(SafePointRequest.newBuilder()
                .setSafePoint(safePoint)
                .addResolved(ReadRange.getDefaultInstance())
                .build());
    }

    private void announce(long startMs) {
        points.announced(AnnounceRequest.newBuilder()
                .setClientId(7)
                .setOldestStartTs(TimestampFormat.of(startMs, 0))
                .build());
    }

    private long safePointMs() {
        return TimestampFormat.physicalMs(state.safePoint());
    }

    private void hold(long fromMs) {
        apply(PlacementEntry.newBuilder()
                .setHold(HistoryHold.newBuilder()
                        .setKey(ByteString.copyFromUtf8("mailer"))
                        .setTimestamp(TimestampFormat.of(fromMs, 0)))
                .build());
    }

    private void liveWithStore(long ms, boolean isShortOfSpace) {
        for (long until = nowMs + ms; nowMs < until; ) {
            confirm(state.safePoint());
            points.resolved(SafePointRequest.newBuilder()
                    .setShortOfSpace(isShortOfSpace)
                    .build());
            live(1000);
        }
    }

    @Test
    void holdKeepsTheSafePointUntilItIsADayBehind() {
        long heldMs = nowMs;
        hold(heldMs);
        liveWithStore(700_000, false);
        assertEquals(TimestampFormat.of(heldMs, 0) - 1, state.safePoint());
        assertTrue(points.status().getHeldBackBy().contains("subscription"));

        nowMs += 86_400_000;
        points.begin();
        liveWithStore(500_000, false);
        assertEquals(1, state.history().getHoldsCount(), "after a stop, the subscriber needs time to start");
        liveWithStore(200_000, false);
        assertTrue(safePointMs() > nowMs - 3 * RETENTION_MS);
    }

    @Test
    void diskThatFillsEndsTheHistoryAndThenOldHolds() {
        apply(PlacementEntry.newBuilder()
                .setSettings(PlacementSettings.newBuilder().setRetentionMs(3_600_000))
                .build());
        nowMs += 10_000_000;
        long heldMs = nowMs;
        hold(heldMs);
        liveWithStore(100_000, false);
        assertTrue(safePointMs() <= nowMs - 3_600_000);

        liveWithStore(20_000, true);
        assertEquals(TimestampFormat.of(heldMs, 0) - 1, state.safePoint());
        liveWithStore(600_000, true);
        assertTrue(safePointMs() > nowMs - 30_000);
    }

    @Test
    void newLeaderWaitsForAnnouncementsOfClients() {
        live(RETENTION_MS - 500);
        assertEquals(0, state.safePoint());
        live(1000);
        assertTrue(safePointMs() >= nowMs - RETENTION_MS - 1000, () -> "it is at " + safePointMs());
    }

    @Test
    void safePointIsClosedWhenAllKeysAreConfirmed() {
        live(2 * RETENTION_MS);
        long first = state.safePoint();
        assertEquals(0, state.closedSafePoint());
        confirm(first);
        live(300);
        assertEquals(first, state.closedSafePoint());
    }

    @Test
    void confirmationsDoNotCloseTheNextSafePoint() {
        live(2 * RETENTION_MS);
        long first = state.safePoint();
        confirm(first);
        live(300);
        // The next safe point is proposed but not applied yet when a confirmation of the first one is repeated.
        pass(RETENTION_MS);
        confirm(first);
        applyLog();
        assertTrue(state.safePoint() > first);
        live(RETENTION_MS);
        assertEquals(first, state.closedSafePoint());
    }

    @Test
    void oldestTransactionOfLiveClientHoldsSafePoint() {
        long startMs = nowMs;
        for (int i = 0; i < 10; i++) {
            announce(startMs);
            live(1000);
            confirm(state.safePoint());
        }
        assertTrue(
                safePointMs() < startMs,
                () -> "the safe point is " + safePointMs() + ", the transaction began at " + startMs);
        live(2 * RETENTION_MS);
        assertTrue(safePointMs() > startMs, "the client has sent no announcement for a long time");
    }

    @Test
    void pausedLeaderDoesNotForgetClients() {
        long startMs = nowMs;
        announce(startMs);
        live(RETENTION_MS - 500);
        announce(startMs);
        nowMs += 10 * RETENTION_MS;
        live(1000);
        assertTrue(
                safePointMs() < startMs,
                () -> "the safe point is " + safePointMs() + ", the transaction began at " + startMs);
    }

    @Test
    void safePointStopsWithoutTimestampRequests() {
        lastMs = nowMs;
        for (int i = 0; i < 10; i++) {
            live(RETENTION_MS);
            confirm(state.safePoint());
        }
        assertEquals(lastMs, safePointMs());
    }

    private void retainTenMinutes() {
        apply(PlacementEntry.newBuilder()
                .setSettings(PlacementSettings.newBuilder().setRetentionMs(600_000))
                .build());
    }

    /** Lets a Store repeat its request each second, and returns the last response. */
    private SafePointResponse ask(SafePointRequest.Builder request, int seconds, Runnable eachSecond) {
        for (int i = 0; i < seconds; i++) {
            points.resolved(request.build());
            eachSecond.run();
            live(1000);
            confirm(state.safePoint());
        }
        return points.resolved(request.build());
    }

    @Test
    void wantedSafePointFollowsRetentionTimeClosely() {
        retainTenMinutes();
        live(310_000);
        // A commit may be one above the last allocated timestamp.
        lastMs = nowMs;
        long dropTs = TimestampFormat.of(nowMs, 1);
        ask(SafePointRequest.newBuilder().setWanted(dropTs), 599, () -> {});
        assertTrue(state.safePoint() < dropTs);
        ask(SafePointRequest.newBuilder().setWanted(dropTs), 20, () -> {});
        assertEquals(dropTs, state.closedSafePoint());
    }

    @Test
    void newLeaderForcesSafePointOnceOpenTransactionsAreAnnounced() {
        retainTenMinutes();
        long forced = TimestampFormat.of(nowMs, 0);
        assertEquals(
                forced,
                ask(SafePointRequest.newBuilder().setForced(forced), 6, () -> {})
                        .getForcedSettled());
        assertEquals(forced, state.safePoint());
    }

    @Test
    void forcedSafePointIgnoresRetentionTimeButNotOpenTransactions() {
        retainTenMinutes();
        live(40_000);
        long startMs = nowMs - 5000;
        long first = TimestampFormat.of(nowMs, 0);
        assertEquals(
                first,
                ask(SafePointRequest.newBuilder().setForced(first), 6, () -> announce(startMs))
                        .getForcedSettled());
        assertEquals(TimestampFormat.of(startMs, 0) - 1, state.safePoint());
        // The client has ended without a word.
        long second = TimestampFormat.of(nowMs, 0);
        assertEquals(
                second,
                ask(SafePointRequest.newBuilder().setForced(second), 35, () -> {})
                        .getForcedSettled());
        assertEquals(second, state.safePoint());
    }
}
