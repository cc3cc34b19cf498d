package org.flotilladb.raft;

import java.util.List;

/** Handles the leader's messages on a follower. */
final class FollowerState {
    private final NodeState node;
    /** A snapshot that arrived while earlier entries were being applied, or null. */
    private Message waitingSnapshot;

    FollowerState(NodeState node) {
        this.node = node;
    }

    /** Follows the sender of a message that only the leader of this term can send. */
    void followLeader(Message m) {
        if (node.isLeader()) {
            throw new RaftInvariantException("peers " + node.id + " and " + m.from() + " both lead term " + node.term);
        }
        if (node.role != Role.FOLLOWER) {
            node.becomeFollower(node.term, m.from());
        }
        node.electionElapsed = 0;
        node.leader = m.from();
        node.electionState.leaderFound();
        node.leaderLease.receivedFromLeader(m);
    }

    void handleAppend(Message m) {
        RaftLog log = node.log;
        if (m.index() <= log.committed()) {
            checkCommitted(m.index(), m.logTerm(), m.commit());
            m.entries().forEach(entry -> checkCommitted(entry.index(), entry.term(), m.commit()));
        }
        if (m.index() < log.committed()) {
            respond(m, appendResponse(m).log(0, log.committed()));
            return;
        }
        if (!log.matches(m.index(), m.logTerm())) {
            // Above the hint, this log's terms are newer than the leader's term at that index, so no entry there can
            // match.
            long hint = log.lastAtOrBelowTerm(Math.min(m.index(), log.lastIndex()), m.logTerm());
            long hintTerm = Math.max(0, log.term(hint));
            respond(m, appendResponse(m).log(hintTerm, m.index()).reject(true, hint));
            return;
        }
        int conflict = log.firstConflict(m.entries());
        if (conflict >= 0) {
            log.append(
                    conflict == 0
                            ? m.entries()
                            : m.entries().subList(conflict, m.entries().size()));
        }
        long last = m.index() + m.entries().size();
        // The leader has waited for the acknowledgment of a lease holder before it committed. A repeated message gets a
        // response.
        boolean isCommitNotice = m.entries().isEmpty()
                && Math.min(m.commit(), last) > log.committed()
                && !node.config.eagerCommit
                && node.followerLease.untilNs() > node.nowNs;
        log.commitTo(Math.min(m.commit(), last));
        if (!isCommitNotice) {
            respond(m, appendResponse(m).log(0, last));
        }
    }

    /**
     * Committed entries never differ (Raft, section 5.4.3), unless disks have lost entries. This peer may then have the
     * only copy, which the leader's log must not replace.
     */
    private void checkCommitted(long index, long leadersTerm, long leadersCommit) {
        RaftLog log = node.log;
        // Terms never decrease along a log, so the nearest known entry gives a bound for compacted and for later ones.
        long nearest = Math.min(Math.max(index, log.firstIndex() - 1), log.committed());
        long ownTerm = log.term(nearest);
        boolean differs = (index <= nearest && leadersTerm > ownTerm) || (index >= nearest && leadersTerm < ownTerm);
        if (differs && ownTerm > 0 && index > 0 && leadersCommit >= Math.min(index, nearest)) {
            throw new RaftInvariantException("peer " + node.id + " has committed entries that its leader lacks (entry "
                    + nearest + " has term " + ownTerm + " here, the leader's entry " + index + " has term "
                    + leadersTerm + "): the disks of other peers were set back or have lost data; keep the data of"
                    + " this peer, which may be the only copy");
        }
    }

    /** See {@link RawNode#learnCommitted}. */
    void learnCommitted(List<Entry> entries) {
        RaftLog log = node.log;
        List<Entry> newEntries = entries.stream()
                .filter(entry -> entry.index() > log.committed())
                .toList();
        if (newEntries.isEmpty()) {
            return;
        }
        if (newEntries.get(0).index() > log.lastIndex() + 1) {
            throw new RaftInvariantException("peer " + node.id + " has entries up to " + log.lastIndex()
                    + " and cannot learn that " + newEntries.get(0) + " is committed: the entries between are missing");
        }
        Entry last = newEntries.get(newEntries.size() - 1);
        int conflict = log.firstConflict(newEntries);
        if (last.term() > node.term || (conflict >= 0 && node.role != Role.FOLLOWER)) {
            node.becomeFollower(Math.max(node.term, last.term()), 0);
        }
        if (conflict >= 0) {
            log.append(newEntries.subList(conflict, newEntries.size()));
        }
        log.commitTo(last.index());
    }

    void handleHeartbeat(Message m) {
        node.log.commitTo(m.commit());
        ReplicaLease acknowledgment = node.followerLease.handle(m.replicaLease());
        respond(
                m,
                node.hibernation.agreeWithLeader(
                        m,
                        Message.to(m.from(), MessageType.HEARTBEAT_RESP)
                                .context(m.context())
                                .replicaLease(
                                        acknowledgment != null ? acknowledgment : node.followerLease.nextRequest())));
    }

    void requestLease() {
        sendToLeader(node.followerLease.nextRequest());
    }

    /** Ends the replica lease and notifies the leader immediately. */
    void releaseLease() {
        sendToLeader(node.followerLease.release());
    }

    private void sendToLeader(ReplicaLease message) {
        if (message != null && node.leader != 0 && node.role == Role.FOLLOWER) {
            node.send(Message.to(node.leader, MessageType.HEARTBEAT_RESP).replicaLease(message));
        }
    }

    void handleSnapshot(Message m) {
        if (node.log.isApplying() || node.log.isPausedByUser()) {
            // The snapshot waits. Its membership would otherwise be changed by the older entries that are still being
            // applied, or it would overtake an older snapshot that is still being ingested.
            waitingSnapshot = m;
            node.log.pauseForSnapshot(true);
            return;
        }
        boolean restored = m.snapshot() != null && restore(m.snapshot());
        respond(m, appendResponse(m).log(0, restored ? node.log.lastIndex() : node.log.committed()));
    }

    /** Returns the waiting snapshot once nothing is being applied, else null. */
    Message takeWaitingSnapshot() {
        if (waitingSnapshot == null || node.log.isApplying() || node.log.isPausedByUser()) {
            return null;
        }
        Message m = waitingSnapshot;
        waitingSnapshot = null;
        node.log.pauseForSnapshot(false);
        return m;
    }

    /**
     * Replaces the log by a snapshot. Returns false if the log already contains the snapshot's last entry or if this
     * peer is not in the snapshot's membership.
     */
    private boolean restore(Snapshot snapshot) {
        RaftLog log = node.log;
        if (snapshot.index() <= log.committed() || !snapshot.confState().contains(node.id)) {
            return false;
        }
        if (log.matches(snapshot.index(), snapshot.term())) {
            log.commitTo(snapshot.index());
            return false;
        }
        log.restore(snapshot);
        node.tracker.restore(snapshot.confState());
        return true;
    }

    private static Message.Builder appendResponse(Message m) {
        return Message.to(m.from(), MessageType.APP_RESP);
    }

    private void respond(Message to, Message.Builder message) {
        node.send(node.leaderLease.addPromise(to, message));
    }
}
