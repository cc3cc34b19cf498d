package org.flotilladb.region.store.replica;

import org.flotilladb.proto.Region;
import org.flotilladb.region.group.LogLimit;
import org.flotilladb.region.group.RaftGroup;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.store.common.MemberSettings;

/** A peer of any Raft group, as its Store drives it: of a Region or of the Placement Driver. Called by the loop alone. */
public interface HostedPeer {
    /** Null only if the log could not be opened, which has stopped the Store. */
    RaftGroup group();

    long peerId();

    /** The record with the members, as of the last applied entry. */
    Region region();

    /** Whether the peer knows its members. An uninitialized peer waits for a Raft snapshot. */
    boolean isInitialized();

    PeerLivenessTracker liveness();

    /** Whether another peer of the group could serve as its leader. */
    default boolean canServe(long otherPeerId) {
        return true;
    }

    /** Prepares a transfer of the leadership, which must start in the same step. Returns false if it must wait. */
    default boolean prepareTransfer() {
        return true;
    }

    /** Publishes to local readers what the next messages reveal to other Stores. */
    default void publish() {}

    /** Reacts to a possible change of the leader. Called after every round. */
    void leadershipChanged();

    /** Proposes to truncate the log, if that frees enough of it. */
    void compact(LogLimit keep, MemberSettings members);

    /**
     * Replaces the peer's data by a tombstone.
     *
     * @param without the record without this peer
     * @param index of the entry that removed the peer, or 0 if it is unknown
     */
    void remove(Region without, long index, long term, KvBatch batch);

    boolean removed();
}
