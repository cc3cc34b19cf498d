package org.flotilladb.region.group;

import org.flotilladb.raft.ConfChange;
import org.flotilladb.raft.ConfState;
import org.flotilladb.raft.Entry;
import org.flotilladb.region.runtime.KvStore.KvBatch;

/**
 * The state machine of a Raft group: it applies the committed log entries to the data store. Regions and the Placement
 * Driver implement it. Only the Store's event loop calls it.
 */
public interface StateMachine {
    /**
     * Whether a committed entry may be applied now. If not, this entry and all later ones wait, and the group asks
     * again in the next round.
     */
    default boolean mayApply(Entry entry) {
        return true;
    }

    /** Applies one committed entry: adds its changes to the batch of this round. Must be deterministic. */
    void apply(Entry entry, KvBatch batch);

    /**
     * Applies one committed membership change in the same way. A group with fixed members has none.
     *
     * @return the change that takes effect; {@link RaftGroup#NO_CHANGE} if the change is rejected
     */
    default ConfChange applyChange(Entry entry, ConfChange change, KvBatch batch) {
        throw new IllegalStateException("the members of this group are fixed, but its log has the change " + change);
    }

    /** Whether the last applied entry requires a view of the data before the next entry is applied. */
    default boolean wantsView() {
        return false;
    }

    /**
     * Called after the changes up to the last applied entry have become visible, and before the next entry is applied.
     */
    default void view() {}

    /** The new membership, as the raft library has computed it. The changes are visible. */
    default void membersChanged(ConfState members) {}

    /** Whether an applied entry has removed this peer. The group must not write any more data then. */
    default boolean removed() {
        return false;
    }

    /**
     * Whether a peer is known to be unreachable. Such a peer does not prevent the hibernation of its group, even if it
     * lacks log entries.
     */
    default boolean outOfReach(long peerId) {
        return false;
    }

    /** Whether a peer gets no replica lease at present, because it would delay commits. */
    default boolean withholdsLease(long peerId) {
        return false;
    }

    /** Whether this peer may campaign, now that its election timeout has passed. If not, it asks again at the next tick. */
    default boolean mayCampaign() {
        return true;
    }

    /** Whether terms rise by a random step, so that a disk that was set back uses none of them again. */
    default boolean allowsRandomTerms() {
        return false;
    }

    /** Called after all applied changes have become visible to new storage snapshots. Responses may be sent now. */
    void applied();

    /** Called in each round, and after a tick: the leadership may have changed. */
    void leadershipChanged();
}
