package org.flotilladb.region.client.lock;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.flotilladb.base.FailureKind;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.simulated.EventHash;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.region.simulated.SimTime;
import org.junit.jupiter.api.Test;

/** The guards of an application that continues with another client, as after a restore. */
class LockGuardsTest {
    private final SimTime time = new SimTime(new SeededRandom(1), new EventHash());
    private final SimNode former = new SimNode(time, 0, 1, 0);
    private final SimNode next = new SimNode(time, 0, 1, 0);
    private final LockGuards guards = new LockGuards(former, former, FailPoints.OFF);
    private int copies;

    @Test
    void lockThatFormerClientGrantsLateStopsCommitsUntilItsTransactionEnds() {
        long beforeExchange = guards.moment();
        guards.passTo(next);
        LockGuards.Guard late = lock(7, beforeExchange);

        long duringLock = guards.moment();
        assertLost(duringLock);
        late.close(true);
        assertLost(duringLock);
        assertEquals(List.of(), commit(guards.moment()));
    }

    @Test
    void lockOfTransactionThatBeganWithNextClientProtectsCommits() {
        guards.passTo(next);
        lock(7, guards.moment());

        assertEquals(List.of(7L), commit(guards.moment()));
    }

    @Test
    void nextClientCopiesOldLocksAlthoughTimerOfFormerOneNeverFires() {
        lock(7, guards.moment()).close(true);
        former.crash();
        guards.passTo(next);
        lock(8, guards.moment());

        long endNs = time.nowNs() + 1_000_000_000L;
        while (time.nextNs() <= endNs) {
            time.step();
        }
        assertEquals(1, copies);
    }

    private LockGuards.Guard lock(long startTs, long begunAt) {
        LockGuards.Guard guard = guards.add(startTs, begunAt, () -> {
            copies++;
            return CompletableFuture.completedFuture(true);
        });
        guard.locked(Thread.currentThread());
        return guard;
    }

    private List<Long> commit(long begunAt) {
        return guards.forCommit(begunAt, null, Thread.currentThread()).join();
    }

    private void assertLost(long begunAt) {
        CompletionException failure = assertThrows(CompletionException.class, () -> commit(begunAt));
        assertEquals(FailureKind.LOCK_LOST, ClientException.of(failure).kind());
    }
}
