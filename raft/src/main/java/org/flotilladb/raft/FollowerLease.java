package org.flotilladb.raft;

import java.util.ArrayDeque;
import org.flotilladb.raft.ReplicaLease.Kind;

/**
 * The replica's side of replica leases. While a lease is wanted, each heartbeat response requests one. A lease is
 * counted from the time of its request. It ends early when the replica's term advances or when the replica votes. The
 * protocol follows Bodega (arXiv 2509.07158), except that only the leader grants leases.
 */
final class FollowerLease {
    static final long NONE = Long.MIN_VALUE;
    /** The number of unanswered requests for which a grant is still accepted. */
    private static final int MAX_REQUESTS = 8;

    private final NodeState node;
    private final long incarnation;
    private final ArrayDeque<Request> requests = new ArrayDeque<>();
    private boolean wanted;
    private long requestNumber;
    /** Grants up to this request number are ignored, because they were released or revoked. */
    private long ignoredUpTo;

    private long untilNs = NONE;
    /** The time of the request for the lease that ends at {@link #untilNs}. */
    private long startNs;
    /** The index that must be applied before the first read under the lease. */
    private long fromIndex;

    /** The leader's last log index in the newest grant; 0 without a grant. */
    private long heardIndex;

    private long heardAsOfNs;
    /** The lease before the renewals whose index the log has not reached. */
    private long formerUntilNs = NONE;

    private long formerStartNs;

    private record Request(long requestNumber, long requestedNs) {}

    FollowerLease(NodeState node, long incarnation) {
        this.node = node;
        this.incarnation = incarnation;
    }

    void setWanted(boolean wants) {
        wanted = wants;
    }

    /** Ends the lease because the term advanced, this peer voted, or its clock may have stopped. */
    void end() {
        untilNs = NONE;
        ignoredUpTo = requestNumber;
        requests.clear();
    }

    /** See {@link RawNode#replicaLeaseUntilNs}. */
    long untilNs() {
        boolean usable = node.role == Role.FOLLOWER && node.log.applied() >= fromIndex && !node.log.isPausedByUser();
        if (!usable || untilNs == NONE) {
            return NONE;
        }
        return hasGrantedEntries() ? untilNs : formerUntilNs;
    }

    /** A renewal counts only then. So no entry stays unknown to a lease holder for longer than one lease. */
    private boolean hasGrantedEntries() {
        return node.log.lastIndex() >= heardIndex;
    }

    /** See {@link RawNode#replicaLeaseStartNs}. */
    long startNs() {
        return hasGrantedEntries() ? startNs : formerStartNs;
    }

    long heardIndex() {
        return heardIndex;
    }

    long heardAsOfNs() {
        return heardAsOfNs;
    }

    /** See {@link RawNode#replicaLeaseIndex}. */
    long fromIndex() {
        return fromIndex;
    }

    /** The lease request for the next heartbeat response, or null if no lease is wanted. */
    ReplicaLease nextRequest() {
        if (!wanted || !node.config.leases) {
            return null;
        }
        requestNumber++;
        requests.add(new Request(requestNumber, node.nowNs));
        if (requests.size() > MAX_REQUESTS) {
            requests.poll();
        }
        return ReplicaLease.of(Kind.ASK, incarnation, requestNumber);
    }

    /** Handles the lease message in a heartbeat. Returns the acknowledgment of a revocation, or null. */
    ReplicaLease handle(ReplicaLease message) {
        if (message == null || message.incarnation() != incarnation) {
            return null;
        }
        if (message.kind() == Kind.TAKE_BACK) {
            if (message.number() > ignoredUpTo) {
                untilNs = NONE;
                ignoredUpTo = message.number();
            }
            return ReplicaLease.of(Kind.GIVE_BACK, incarnation, message.number());
        }
        if (message.kind() == Kind.GRANT && message.number() > ignoredUpTo) {
            acceptGrant(message);
        }
        return null;
    }

    private void acceptGrant(ReplicaLease grant) {
        while (!requests.isEmpty() && requests.peek().requestNumber < grant.number()) {
            requests.poll();
        }
        if (requests.isEmpty() || requests.peek().requestNumber != grant.number()) {
            return;
        }
        long requestedNs = requests.poll().requestedNs;
        if (hasGrantedEntries() || node.nowNs >= untilNs) {
            formerUntilNs = untilNs;
            formerStartNs = startNs;
        }
        heardIndex = grant.index();
        heardAsOfNs = requestedNs;
        long endsNs = requestedNs + grant.durationNs() - node.config.marginNs;
        if (node.nowNs >= untilNs) {
            // This is a new lease, not a renewal. Entries committed while there was no lease must be applied before the
            // first read.
            fromIndex = grant.index();
        }
        if (endsNs > untilNs) {
            untilNs = endsNs;
            startNs = requestedNs;
        }
    }

    /** Ends the lease. Returns the release message for the leader, or null if no lease was ever requested. */
    ReplicaLease release() {
        if (requestNumber == 0) {
            return null;
        }
        end();
        return ReplicaLease.of(Kind.GIVE_BACK, incarnation, requestNumber);
    }
}
