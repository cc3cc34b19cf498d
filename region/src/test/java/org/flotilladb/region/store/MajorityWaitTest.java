package org.flotilladb.region.store;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class MajorityWaitTest {
    private static final long DISTANT_NS = 3 * MajorityWait.NEAR_NS;

    private final MajorityWait wait = new MajorityWait(() -> this.nowNs);
    private long nowNs;
    private long written;
    private long committed;

    @Test
    void entriesWaitForNearFollowersUntilTheBatchIsCommitted() {
        commitBatches(100, 0);
        writeAndSync();
        assertTrue(wait.isWorthIt());
        commit(0);
        assertFalse(wait.isWorthIt());
    }

    @Test
    void entriesDoNotWaitForDistantFollowers() {
        commitBatches(100, 0);
        commitBatches(200, DISTANT_NS);
        writeAndSync();
        assertFalse(wait.isWorthIt());
    }

    @Test
    void rareFastCommitDoesNotMakeFollowersNear() {
        for (int i = 0; i < 20; i++) {
            commitBatches(19, DISTANT_NS);
            commitBatches(1, 0);
        }
        writeAndSync();
        assertFalse(wait.isWorthIt());
    }

    @Test
    void laterBatchesDoNotHideTheDistance() {
        for (int i = 0; i < 100; i++) {
            writeAndSync();
            nowNs += DISTANT_NS;
            writeAndSync();
            commit(0);
        }
        writeAndSync();
        assertFalse(wait.isWorthIt());
    }

    @Test
    void waitEndsWithoutAMajority() {
        commitBatches(100, 0);
        writeAndSync();
        nowNs += MajorityWait.MAX_WAIT_NS;
        wait.observe(written);
        assertFalse(wait.isWorthIt());
    }

    private void commitBatches(int count, long delayNs) {
        for (int i = 0; i < count; i++) {
            writeAndSync();
            commit(delayNs);
        }
    }

    /** The leader's own disk is slow, which says nothing about the followers. */
    private void writeAndSync() {
        long batch = ++written;
        wait.wrote(batch, () -> committed >= batch);
        wait.observe(batch - 1);
        nowNs += 2 * MajorityWait.NEAR_NS;
        wait.observe(batch);
    }

    private void commit(long delayNs) {
        nowNs += delayNs;
        committed = written;
        wait.observe(written);
    }
}
