package org.flotilladb.engine.internal.job;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.concurrent.atomic.AtomicLong;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.JobKind;
import org.flotilladb.engine.OwnedJob;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.flotilladb.engine.memory.MemoryCluster;
import org.flotilladb.engine.memory.MemoryKeySpace;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class JobRegistryTest {

    private final MemoryCluster cluster = new MemoryCluster();
    private final AtomicLong nowNs = new AtomicLong();
    private final MemoryKeySpace firstKeys = cluster.process();
    private final JobRegistry first = new JobRegistry(new AutonomousTransactions(firstKeys), 1, nowNs::get);

    /** Each look at a lease takes as long as the lease lasts. */
    private final JobRegistry second = new JobRegistry(
            new AutonomousTransactions(cluster.process()), 1, () -> nowNs.addAndGet(JobRegistry.LEASE_NS));

    @AfterEach
    void close() {
        first.close();
        second.close();
    }

    private static FailureKind failure(Runnable action) {
        return assertThrows(KeySpaceException.class, action::run).kind();
    }

    @Test
    void jobOfACrashedProcessContinuesAtItsCheckpoint() {
        try (OwnedJob job = first.of("ann").start(JobKind.IMPORT, "file")) {
            job.save(new byte[] {7});
            firstKeys.close();
        }
        assertNull(second.of("bob").resume(JobKind.IMPORT, "file"));
        assertNull(second.of("ann").resume(JobKind.IMPORT, "another file"));
        OwnedJob resumed = second.of("ann").resume(JobKind.IMPORT, "file");
        assertArrayEquals(new byte[] {7}, resumed.checkpoint());
        resumed.finish();
        assertNull(second.of("ann").resume(JobKind.IMPORT, "file"));
    }

    @Test
    void formerOwnerCommitsNothing() {
        try (OwnedJob paused = first.of("ann").start(JobKind.IMPORT, "file")) {
            // Stops the renewals, as a long pause of the process would.
            cluster.beforeEachCommit(() -> {
                if (Thread.currentThread().getName().equals("flotilla-job-leases")) {
                    throw new KeySpaceException(FailureKind.UNAVAILABLE, "paused");
                }
            });
            KeyTransaction late = new AutonomousTransactions(firstKeys).reader();
            paused.save(late, new byte[] {1});
            KeyTransaction withoutCheckpoint = new AutonomousTransactions(firstKeys).reader();
            ((LeasedJob) paused).confirmOwner(withoutCheckpoint);
            withoutCheckpoint.put(CatalogKeys.rows(1, 1), new byte[] {1});
            try (OwnedJob next = second.of("ann").resume(JobKind.IMPORT, "file")) {
                assertEquals(FailureKind.CONFLICT, failure(late::commit));
                assertEquals(FailureKind.CONFLICT, failure(withoutCheckpoint::commit));
                assertEquals(FailureKind.REFUSED, failure(() -> paused.save(new byte[] {2})));
                paused.fail("too late");
                assertArrayEquals(new byte[0], next.checkpoint());
            }
        }
    }

    @Test
    void cancelledJobSavesNothing() {
        try (OwnedJob job = first.of("ann").start(JobKind.BACKUP, "folder")) {
            second.cancel(job.id());
            assertEquals(FailureKind.CANCELLED, failure(() -> job.save(new byte[] {1})));
            assertEquals(FailureKind.CANCELLED, failure(job::finish));
            assertEquals(JobRecord.State.CANCELLED, second.find(job.id()).state());
        }
    }

    @Test
    void historyIsBounded() {
        for (int i = 0; i < JobStore.MAX_ENDED + 20; i++) {
            first.of("ann").start(JobKind.BACKUP, "folder").finish();
            first.of("").start(JobKind.STATISTICS, "tables").finish();
        }
        assertEquals(JobStore.MAX_ENDED, second.list().size());
    }

    @Test
    void remainingTimeFollowsTheSpeedOfThePhase() {
        ProgressMeter meter = new ProgressMeter(nowNs::get);
        meter.set("copying", 400, 1000);
        nowNs.addAndGet(2_000_000_000L);
        meter.set("copying", 600, 1000);
        assertEquals(4000, JobProgress.of(meter.now().toBytes()).remainingMs());
    }
}
