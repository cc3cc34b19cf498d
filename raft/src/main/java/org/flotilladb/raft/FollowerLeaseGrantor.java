package org.flotilladb.raft;

import java.util.TreeMap;
import org.flotilladb.raft.ReplicaLease.Kind;
import org.flotilladb.raft.tracker.ReplicationProgress;

/**
 * The leader's side of replica leases. An entry commits only when every lease holder has it. Therefore a holder that
 * has applied its whole log returns the newest value that any client can have seen. No replica lease outlasts the
 * leader's own lease, so all of them have ended before another leader can be elected.
 */
final class FollowerLeaseGrantor {
    /**
     * The number of election timeouts without grants after {@link #revokeAll}. The caller, possibly in another process,
     * retries within that time.
     */
    private static final int TIMEOUTS_WITHOUT_GRANTS = 3;

    private final NodeState node;
    private final TreeMap<Long, Holder> holders = new TreeMap<>();
    private final TreeMap<Long, Request> requests = new TreeMap<>();
    /**
     * The newest request of each replica that was granted or released. Delayed messages about it or older requests are
     * ignored.
     */
    private final TreeMap<Long, ReplicaLease> handledRequests = new TreeMap<>();
    /**
     * The index that a majority held one heartbeat ago. A replica without that entry would delay writes and gets no
     * lease.
     */
    private long previousMajorityIndex;

    private long majorityIndex;
    /** The remaining election timeouts without grants. Until then existing leases are revoked. */
    private int timeoutsWithoutGrants;

    /** Whether an early heartbeat of this round has already tried to renew the leader's own lease. */
    private boolean isRenewing;

    /** @param receivedNs the replica has sent the request, and begins to count its lease, before this time */
    private record Request(ReplicaLease message, long receivedNs) {}

    private static final class Holder {
        final long incarnation;
        long number;
        long untilNs;

        Holder(long incarnation) {
            this.incarnation = incarnation;
        }
    }

    FollowerLeaseGrantor(NodeState node) {
        this.node = node;
    }

    void reset() {
        holders.clear();
        requests.clear();
        handledRequests.clear();
        previousMajorityIndex = Long.MAX_VALUE;
        majorityIndex = Long.MAX_VALUE;
        timeoutsWithoutGrants = 0;
    }

    // ---- lease holders ----------------------------------------------------------------------------------------------

    boolean hasHolders() {
        removeExpired();
        return !holders.isEmpty();
    }

    /** May be true a little longer than the lease lasts. */
    boolean isHolder(long peerId) {
        return holders.containsKey(peerId);
    }

    private void removeExpired() {
        holders.values().removeIf(holder -> node.nowNs >= holder.untilNs);
    }

    /** Limits a commit index to what all current lease holders have. */
    long limitCommit(long index) {
        if (holders.isEmpty()) {
            return index;
        }
        removeExpired();
        long limited = index;
        for (long id : holders.keySet()) {
            ReplicationProgress peer = node.tracker.peer(id);
            limited = Math.min(limited, peer == null ? 0 : peer.match());
        }
        return limited;
    }

    /** Stops granting leases and revokes the existing ones. */
    void revokeAll() {
        timeoutsWithoutGrants = TIMEOUTS_WITHOUT_GRANTS;
        if (hasHolders()) {
            node.leaderState.broadcastHeartbeat();
        }
    }

    /** Resumes granting, after the operation that needed the revocation has finished or was cancelled. */
    void resumeGrants() {
        timeoutsWithoutGrants = 0;
    }

    void electionTimeoutPassed() {
        timeoutsWithoutGrants = Math.max(0, timeoutsWithoutGrants - 1);
    }

    // ---- lease messages ---------------------------------------------------------------------------------------------

    /** Starts a heartbeat round: records the index that a majority holds. */
    void startRound() {
        isRenewing = false;
        previousMajorityIndex = majorityIndex;
        majorityIndex = node.tracker
                .quorumVoters()
                .reachedByMajority(voter -> node.tracker.peer(voter).match());
    }

    /**
     * Whether the leader sends heartbeats before they are due, because a replica waits for its first lease. They carry the
     * grant, or they renew the leader's own lease, once in each round.
     */
    boolean startsEarlyHeartbeat() {
        if (timeoutsWithoutGrants > 0 || !isFirstLeaseRequested()) {
            return false;
        }
        if (node.nowNs < node.leaderLease.leaseUntilNs()) {
            return true;
        }
        boolean wasRenewing = isRenewing;
        isRenewing = true;
        return !wasRenewing;
    }

    private boolean isFirstLeaseRequested() {
        for (long id : requests.keySet()) {
            Holder holder = holders.get(id);
            ReplicationProgress peer = node.tracker.peer(id);
            if ((holder == null || node.nowNs >= holder.untilNs) && peer != null && canGrant(peer)) {
                return true;
            }
        }
        return false;
    }

    /** The lease message for the next heartbeat to a replica, or null. */
    ReplicaLease nextMessage(ReplicationProgress to) {
        Holder holder = holders.get(to.id());
        if (timeoutsWithoutGrants > 0) {
            return holder == null ? null : ReplicaLease.of(Kind.TAKE_BACK, holder.incarnation, holder.number);
        }
        Request received = requests.remove(to.id());
        if (received == null || !canGrant(to)) {
            return null;
        }
        long leaseUntilNs = node.leaderLease.leaseUntilNs();
        if (node.nowNs >= leaseUntilNs) {
            return null;
        }
        // A replica lease ends with the leader's own lease. The lease of a single voter has no end. There the limit is
        // the length of a leader lease, which ends before this peer may vote after a restart.
        long leftNs = leaseUntilNs == Long.MAX_VALUE ? Long.MAX_VALUE : leaseUntilNs - received.receivedNs;
        long durationNs = Math.min(leftNs, node.leaderLease.leaseNs());
        if (durationNs <= 0) {
            return null;
        }
        long untilNs = received.receivedNs + node.leaderLease.maxDurationNs(durationNs);
        ReplicaLease request = received.message;
        if (holder == null || holder.incarnation != request.incarnation()) {
            Holder next = new Holder(request.incarnation());
            // The earlier incarnation of the replica has ended. Its lease still counts until it expires, because a
            // lease holder is never removed early.
            next.untilNs = holder == null ? untilNs : Math.max(holder.untilNs, untilNs);
            holders.put(to.id(), next);
            holder = next;
        }
        holder.number = request.number();
        markHandled(to.id(), request);
        holder.untilNs = Math.max(holder.untilNs, untilNs);
        node.leaderLease.extendPromise(untilNs);
        return new ReplicaLease(Kind.GRANT, request.incarnation(), request.number(), durationNs, node.log.lastIndex());
    }

    private boolean canGrant(ReplicationProgress to) {
        return node.leaderState.committedInTerm()
                && node.log.applied() >= node.leaderState.termStartIndex()
                && !node.leaderTransfer.preventsLeases()
                && !node.leaderState.isMembershipChangePending()
                && to.state() == ReplicationProgress.State.REPLICATE
                && to.match() >= previousMajorityIndex
                && !node.config.withholdLeaseFrom.test(to.id());
    }

    /** Handles the lease message in a heartbeat response. */
    void handle(long from, ReplicaLease message) {
        if (message == null) {
            return;
        }
        ReplicaLease last = handledRequests.get(from);
        if (message.kind() == Kind.ASK) {
            // A delayed request must not replace a newer one: a release ends all leases up to the number that it names.
            if (last == null || last.incarnation() != message.incarnation() || last.number() < message.number()) {
                requests.put(from, new Request(message, node.nowNs));
            }
        } else if (message.kind() == Kind.GIVE_BACK) {
            markHandled(from, message);
            Holder holder = holders.get(from);
            if (holder != null && holder.incarnation == message.incarnation() && holder.number <= message.number()) {
                holders.remove(from);
                node.leaderState.retryAfterLeaseEnd();
            }
        }
    }

    private void markHandled(long from, ReplicaLease upTo) {
        ReplicaLease last = handledRequests.get(from);
        if (last == null || last.incarnation() != upTo.incarnation() || last.number() < upTo.number()) {
            handledRequests.put(from, upTo);
        }
        Request request = requests.get(from);
        if (request != null
                && request.message.incarnation() == upTo.incarnation()
                && request.message.number() <= upTo.number()) {
            requests.remove(from);
        }
    }
}
