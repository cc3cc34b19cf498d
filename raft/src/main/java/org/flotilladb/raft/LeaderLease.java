package org.flotilladb.raft;

import org.flotilladb.raft.tracker.ReplicationProgress;

/**
 * Vote promises and the leader lease that depends on them. A peer that has received a message from a leader neither
 * votes nor campaigns until the promised election timeout E has passed on its own clock. So no other leader can be
 * elected until E after the leader <em>sent</em> a message that a quorum has answered. The lease is shorter than E by
 * the possible difference of the clock rates.
 */
final class LeaderLease {
    static final long NO_LEASE = Long.MIN_VALUE;

    private final NodeState node;
    private final boolean enabled;
    private final long promiseNs;
    /** The length of a leader lease: E, reduced for a slow clock of the leader and a fast clock of a voter. */
    private final long leaseNs;

    /** The longest E that this peer has promised, also before a restart. It is durable before the promise is sent. */
    private long promisedNs;

    private long promisedUntilNs = Long.MIN_VALUE;
    /**
     * Responses to messages sent before this time do not extend the lease, because the clock may have stopped since.
     */
    private long countedFromNs = Long.MIN_VALUE;

    /** @param storedNs the longest E promised before the restart */
    LeaderLease(NodeState node, long storedNs) {
        this.node = node;
        Config config = node.config;
        enabled = config.leases;
        promiseNs = config.promiseNs;
        double shortened = promiseNs * (1 - config.clockRateError) / (1 + config.clockRateError);
        leaseNs = (long) shortened - config.marginNs;
        promisedNs = Math.max(promiseNs, storedNs);
        if (promisedNs > 0 && config.promiseAtStart) {
            // A promise made before the restart ends within promisedNs from now.
            promisedUntilNs = node.nowNs + promisedNs;
        }
    }

    /** The value to store in {@link HardState#promiseNs}. */
    long promisedNs() {
        return promisedNs;
    }

    /** Whether this peer must not start an election now. */
    boolean hasVotePromise() {
        return node.nowNs < promisedUntilNs;
    }

    /** Renews the vote promise after a message from the leader. */
    void receivedFromLeader(Message m) {
        if (enabled) {
            promisedNs = Math.max(promisedNs, m.promiseNs());
            renewPromise();
        }
    }

    /**
     * Makes a vote promise when leadership ends. Readers may use the old lease until they learn of the end, so the
     * former leader must not help to elect another leader before that lease has expired.
     */
    void leadershipEnded() {
        if (enabled) {
            renewPromise();
        }
    }

    private void renewPromise() {
        promisedUntilNs = Math.max(promisedUntilNs, node.nowNs + promisedNs);
    }

    /** Extends the vote promise to cover a replica lease that this leader granted. */
    void extendPromise(long untilNs) {
        promisedUntilNs = Math.max(promisedUntilNs, untilNs);
    }

    /** Whether to ignore a vote request for a newer term, without entering that term. */
    boolean ignoresVoteRequest(Message request) {
        if (!enabled && !hasVotePromise()) {
            return !request.transferFlag()
                    && node.config.checkQuorum
                    && node.leader != 0
                    && node.electionElapsed < node.config.electionTick;
        }
        // The transfer flag refers to the term that the candidate has left. Its log ends with an entry of that term,
        // which a
        // random step does not reveal. This peer may have entered the requested term already.
        long leftTerm = node.config.randomTerms == null ? request.term() - 1 : request.logTerm();
        if (request.transferFlag() && (leftTerm == node.term || request.term() == node.term)) {
            return false;
        }
        return hasVotePromise() || (node.isLeader() && node.nowNs < leaseUntilNs());
    }

    /** Whether the vote promise prevents a vote in the current term. */
    boolean rejectsVoteInTerm(Message request) {
        return (enabled || hasVotePromise()) && node.vote != request.from() && ignoresVoteRequest(request);
    }

    /** Adds the sending time and E to a leader's message. The lease is counted from this sending time. */
    Message.Builder addSendTime(Message.Builder message) {
        return enabled ? message.lease(node.nowNs, promiseNs) : message;
    }

    /** Adds the vote promise to a response to the leader. */
    Message.Builder addPromise(Message to, Message.Builder message) {
        return enabled ? message.lease(to.sentNs(), promisedNs) : message;
    }

    /** Counts a follower's promise toward the lease. A promise shorter than E does not count. */
    void receivedResponse(ReplicationProgress peer, Message m) {
        if (enabled && m.promiseNs() >= promiseNs && m.sentNs() >= countedFromNs) {
            peer.promised(m.sentNs());
        }
    }

    /** See {@link RawNode#leaseUntilNs}. */
    long leaseUntilNs() {
        if (!node.isLeader() || node.leaderTransfer.preventsLeases()) {
            return NO_LEASE;
        }
        long sentNs = node.tracker.quorumVoters().reachedByMajority(this::promisedSentNs);
        if (sentNs == Long.MAX_VALUE) {
            // This peer is the only voter.
            return Long.MAX_VALUE;
        }
        return sentNs == NO_LEASE || !enabled ? NO_LEASE : sentNs + leaseNs;
    }

    /**
     * The length of a leader lease. A lease that starts now ends before a vote promise made now, on any clocks within
     * the rate error.
     */
    long leaseNs() {
        return leaseNs;
    }

    /** The longest time that can pass on this clock while {@code otherNs} pass on another clock. */
    long maxDurationNs(long otherNs) {
        return (long) Math.ceil(otherNs * (1 + node.config.clockRateError) / (1 - node.config.clockRateError));
    }

    /**
     * Discards everything measured on a clock that may have stopped, and makes a new vote promise, as after a restart.
     */
    void suspectClock() {
        if (enabled) {
            renewPromise();
            countedFromNs = node.nowNs;
            for (ReplicationProgress each : node.tracker.peers()) {
                each.forgetPromise();
            }
        }
    }

    private long promisedSentNs(long voter) {
        return voter == node.id ? Long.MAX_VALUE : node.tracker.peer(voter).promisedSentNs();
    }
}
