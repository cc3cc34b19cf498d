package org.flotilladb.region.store.host;

import java.util.function.Consumer;
import org.flotilladb.region.group.RaftGroup;
import org.flotilladb.region.store.common.StoreResources;

/** Where the peers of all groups leave work for the current round. Used by the loop alone. */
public final class RoundWork {
    final RaftOutbox outbox;
    final Consumer<RaftGroup> touch;
    final SnapshotInstaller installer;
    final LeavingPeers leaving;

    /** @param touch includes a Raft group in the round */
    public RoundWork(RaftOutbox outbox, Consumer<RaftGroup> touch, StoreResources resources) {
        this.outbox = outbox;
        this.touch = touch;
        this.installer = new SnapshotInstaller(resources.logs(), resources.data(), resources.failPoints());
        this.leaving = new LeavingPeers(resources);
    }
}
