package org.flotilladb.region.store.txn;

import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionRequest;

/** What the transactions of a Region need to know about its leader. Called by the loop alone. */
public interface RegionLeader {
    Region region();

    /** Whether this peer is the leader in its current term and accepts commands. */
    boolean serving();

    /** Whether the leader's lease is valid: no other leader can exist now. */
    boolean leaseHolds();

    /** Whether other replicas serve reads. These wait for each lock that they meet. */
    boolean hasLeaseHolders();

    /** Ends the hibernation of the Raft group, so that the next heartbeats renew the lease. */
    void wake();

    /** Executes a command of the Store itself like that of a client, and drops the response. */
    void execute(RegionRequest.Builder request);

    /** Must follow commands that have run outside a request, a tick or a round, so that their entries are written. */
    void executed();
}
