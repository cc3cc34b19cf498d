package org.flotilladb.raft;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import org.flotilladb.raft.tracker.Progress;
import org.flotilladb.raft.tracker.ReplicationProgress;
import org.junit.jupiter.api.Test;

class PeerStatusTest {
    @Test
    @SuppressWarnings("NonCanonicalType")
    void stateHasOneTypeUnderBothOfItsNames() {
        RaftTestGroup group = RaftTestGroup.of(3);
        group.elect(1);
        Progress.State state = group.node(1).status().peers().get(1).state();
        assertSame(ReplicationProgress.State.REPLICATE, state);
        assertArrayEquals(ReplicationProgress.State.values(), Progress.State.values());
    }
}
