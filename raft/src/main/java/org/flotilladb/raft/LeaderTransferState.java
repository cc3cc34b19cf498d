package org.flotilladb.raft;

import org.flotilladb.raft.tracker.ReplicationProgress;

/**
 * Leader transfer (thesis, section 3.10). The leader first replicates its whole log to the target, then sends {@code
 * TimeoutNow}, which makes the target campaign immediately.
 */
final class LeaderTransferState {
    private final NodeState node;
    private long target;
    /** Whether {@code TimeoutNow} was sent in this term. Its receiver may campaign at any time in this term. */
    private boolean timeoutNowSent;
    /** Whether the current transfer must still send {@code TimeoutNow}. */
    private boolean timeoutNowPending;

    LeaderTransferState(NodeState node) {
        this.node = node;
    }

    void reset() {
        cancel();
        timeoutNowSent = false;
    }

    void cancel() {
        target = 0;
        timeoutNowPending = false;
    }

    /** The target of the current transfer, or 0. */
    long target() {
        return target;
    }

    /**
     * Whether transfers prevent leases: during a transfer, and after {@code TimeoutNow} was sent for the rest of the
     * term.
     */
    boolean preventsLeases() {
        return timeoutNowSent || target != 0;
    }

    void start(long to) {
        ReplicationProgress peer = node.tracker.peer(to);
        if (peer == null || peer.learner() || target == to) {
            return;
        }
        cancel();
        node.leaseGrantor.resumeGrants();
        if (to == node.id) {
            return;
        }
        // The transfer fails after one election timeout.
        node.electionElapsed = 0;
        target = to;
        timeoutNowPending = true;
        node.leaseGrantor.revokeAll();
        sendTimeoutNowWhenReady();
        if (timeoutNowPending) {
            node.leaderState.sendAppend(peer, true);
        }
    }

    /**
     * Sends {@code TimeoutNow} once the target has the whole log and no replica lease is left. The votes for the target
     * do not wait for replica leases.
     */
    void sendTimeoutNowWhenReady() {
        ReplicationProgress peer = timeoutNowPending ? node.tracker.peer(target) : null;
        if (peer != null && peer.match() == node.log.lastIndex() && !node.leaseGrantor.hasHolders()) {
            timeoutNowPending = false;
            sendTimeoutNow(target);
        }
    }

    /** Asks a voter with the whole log to campaign, because this leader was removed from the voters. */
    void transferAfterRemoval() {
        ReplicationProgress best = null;
        for (ReplicationProgress each : node.tracker.peers()) {
            boolean whole = each.match() == node.log.lastIndex()
                    && node.tracker.voters().contains(each.id());
            best = best == null && whole ? each : best;
        }
        if (best != null) {
            sendTimeoutNow(best.id());
        }
    }

    private void sendTimeoutNow(long to) {
        timeoutNowSent = true;
        // With a former membership the target might still be a learner, or wait for the votes of removed peers.
        long committed = node.log.committed();
        node.send(Message.to(to, MessageType.TIMEOUT_NOW).log(node.log.term(committed), committed));
    }
}
