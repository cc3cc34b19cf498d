package org.flotilladb.engine.internal.job;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.function.Consumer;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.flotilladb.engine.keyspace.TransactionMode;
import org.flotilladb.engine.memory.MemoryCluster;
import org.flotilladb.engine.memory.MemoryKeySpace;
import org.junit.jupiter.api.Test;

/** Two processes compete for one job. The test controls the time. */
class LeaseTest {
    private static final byte[] KEY = {1};

    private final MemoryKeySpace keySpace = new MemoryCluster().process();
    private long nowNs;
    private final Lease first = new Lease(KEY, 1, JobRegistry.LEASE_NS, () -> nowNs);
    private final Lease second = new Lease(KEY, 2, JobRegistry.LEASE_NS, () -> nowNs);

    @Test
    void processOwnsLeaseUntilRelease() {
        assertTrue(acquires(first));
        assertFalse(acquires(second));
        transact(second::release);
        assertFalse(acquires(second));
        transact(first::release);
        assertTrue(acquires(second));
    }

    private void transact(Consumer<KeyTransaction> work) {
        KeyTransaction transaction =
                keySpace.begin(new TransactionMode(TransactionMode.Isolation.SNAPSHOT, false, 1000));
        work.accept(transaction);
        transaction.commit();
    }

    private boolean acquires(Lease lease) {
        boolean[] acquired = new boolean[1];
        transact(transaction -> acquired[0] = lease.acquire(transaction));
        return acquired[0];
    }

    @Test
    void expiredLeaseIsAcquiredByAnotherProcess() {
        assertTrue(acquires(first));
        assertFalse(acquires(second));
        nowNs += JobRegistry.LEASE_NS - 1;
        assertTrue(acquires(first));
        assertFalse(acquires(second));
        nowNs += JobRegistry.LEASE_NS - 1;
        assertFalse(acquires(second));
        nowNs += 1;
        assertTrue(acquires(second));
        assertFalse(acquires(first));
    }
}
