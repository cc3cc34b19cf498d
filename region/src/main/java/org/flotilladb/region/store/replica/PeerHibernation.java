package org.flotilladb.region.store.replica;

import org.flotilladb.region.group.RaftGroup;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.region.store.common.StoreCounters;

/**
 * The hibernation of one peer: its start, and the last check that the group may stay hibernated. Used by the loop
 * alone.
 */
public final class PeerHibernation {
    /** The leader checks the group. A follower wakes only after it has missed so many checks. */
    private static final int FOLLOWER_CHECKS = 3;

    private final ReplicaState replica;
    private boolean hibernated;
    private long sinceNs;
    private long checkedNs;

    PeerHibernation(ReplicaState replica) {
        this.replica = replica;
    }

    /** Records after a tick whether the group has hibernated or was woken. */
    public void update(long nowNs, StoreCounters counters) {
        if (replica.group().isResting() == hibernated) {
            return;
        }
        hibernated = !hibernated;
        if (hibernated) {
            sinceNs = nowNs;
            checkedNs = nowNs;
            replica.liveness.hibernated(nowNs);
            counters.count(StoreCounter.PEERS_HIBERNATED);
        } else {
            replica.liveness.woken(nowNs);
            counters.count(StoreCounter.PEERS_WOKEN);
        }
    }

    /**
     * Checks a hibernated group from time to time, because nothing else wakes it.
     *
     * @param everyNs the interval at which a leader checks that the other peers are hibernated, too
     * @return whether the peer may have messages to send
     */
    public boolean check(long nowNs, long everyNs) {
        RaftGroup group = replica.group();
        if (!hibernated || !group.isResting()) {
            return false;
        }
        return group.node().isLeader() ? checkAsLeader(group, nowNs, everyNs) : checkAsFollower(group, nowNs, everyNs);
    }

    private boolean checkAsLeader(RaftGroup group, long nowNs, long everyNs) {
        if (nowNs - checkedNs < everyNs) {
            return false;
        }
        boolean unanswered = checkedNs != sinceNs
                && replica.liveness.isAnyUnheardSince(
                        replica.region(), replica.peerId(), replica::isUnreachable, checkedNs);
        checkedNs = nowNs;
        if (unanswered) {
            // Only an awake group measures how long a peer is silent.
            group.wake(nowNs);
        } else {
            group.checkRest(nowNs);
        }
        return true;
    }

    /** A follower without checks may have been removed from the Region, or its leader may have lost the leadership. */
    private boolean checkAsFollower(RaftGroup group, long nowNs, long everyNs) {
        long heardNs = Math.max(sinceNs, replica.liveness.lastHeardNs());
        if (nowNs - heardNs < FOLLOWER_CHECKS * everyNs) {
            return false;
        }
        group.wake(nowNs);
        return true;
    }
}
