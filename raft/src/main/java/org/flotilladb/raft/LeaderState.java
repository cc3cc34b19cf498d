package org.flotilladb.raft;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.raft.confchange.ConfChangeException;
import org.flotilladb.raft.quorum.VoteResult;
import org.flotilladb.raft.tracker.MembershipConfig;
import org.flotilladb.raft.tracker.ReplicationProgress;

/** The leader's state and replication: appends proposals, sends them, counts acknowledgments and commits. */
final class LeaderState {
    private final NodeState node;
    private long termStartIndex;
    private long uncommittedBytes;
    /** A membership change is rejected until the entry at this index is applied. */
    private long pendingConfIndex;
    /** Up to this index, followers learn of commits without waiting for a complete step. */
    private long awaitedIndex;

    /** The entry that removes this leader from the voters. The leader appends nothing after it. */
    private long ownRemovalIndex;

    private boolean appendsUnsent;
    private boolean commitUnsent;
    private long selfAckIndex;
    /** The time since which entries held by a quorum wait for lease holders; -1 if none waits. */
    private long leaseHolderWaitSinceNs = -1;

    private long leaseHolderWaitNs;

    LeaderState(NodeState node) {
        this.node = node;
    }

    void reset() {
        uncommittedBytes = 0;
        pendingConfIndex = 0;
        ownRemovalIndex = 0;
        node.leaderTransfer.reset();
        appendsUnsent = false;
        commitUnsent = false;
        selfAckIndex = 0;
        leaseHolderWaitSinceNs = -1;
    }

    /** Starts leadership after a won election. */
    void startTerm() {
        // The log may contain an uncommitted membership change, so the last entry is treated as one.
        pendingConfIndex = node.log.lastIndex();
        termStartIndex = node.log.lastIndex() + 1;
        append(List.of(new Entry(EntryType.NORMAL, node.term, termStartIndex, null)));
        broadcastAppend();
    }

    long termStartIndex() {
        return termStartIndex;
    }

    boolean committedInTerm() {
        return node.isLeader() && node.log.committed() >= termStartIndex;
    }

    // ---- ticks ------------------------------------------------------------------------------------------------------

    void tick() {
        node.heartbeatElapsed++;
        if (node.electionElapsed >= node.config.electionTick) {
            node.electionElapsed = 0;
            if (node.config.checkQuorum && !isQuorumActive()) {
                node.becomeFollower(node.term, 0);
                return;
            }
            if (node.leaderTransfer.target() != 0) {
                node.leaderTransfer.cancel();
                node.leaseGrantor.resumeGrants();
            }
            node.leaseGrantor.electionTimeoutPassed();
            if (node.config.leases && node.leaderTransfer.preventsLeases()) {
                // The transfer failed, and this leader can serve no lease for the rest of its term. A new election
                // restores lease reads.
                node.becomeFollower(node.term, 0);
                return;
            }
        }
        if (node.config.leases) {
            // Replica leases may have expired since the last tick.
            retryAfterLeaseEnd();
        }
        node.hibernation.countIdleTick();
        if (node.heartbeatElapsed >= node.config.heartbeatTick) {
            if (node.hibernation.isDue()) {
                node.hibernation.start();
            }
            sendHeartbeats();
        }
    }

    /** Sends heartbeats now and restarts their interval. */
    void sendHeartbeats() {
        node.heartbeatElapsed = 0;
        broadcastHeartbeat();
    }

    private boolean isQuorumActive() {
        VoteResult result = node.tracker
                .quorumVoters()
                .voteResult(voter -> node.tracker.peer(voter).recentActive() ? 1 : -1);
        for (ReplicationProgress each : node.tracker.peers()) {
            if (each.id() != node.id) {
                each.beginWindow();
            }
        }
        return result == VoteResult.WON;
    }

    void broadcastHeartbeat() {
        node.leaseGrantor.startRound();
        sendHeartbeatToAll();
    }

    private void sendHeartbeatToAll() {
        byte[] context = node.readIndexQueue.roundContext();
        for (ReplicationProgress each : node.tracker.peers()) {
            if (each.id() != node.id) {
                long commit = Math.min(each.match(), node.log.committed());
                node.send(node.leaderLease.addSendTime(
                        node.hibernation.addEntry(Message.to(each.id(), MessageType.HEARTBEAT)
                                .commit(commit)
                                .context(context)
                                .replicaLease(node.leaseGrantor.nextMessage(each)))));
                each.sentCommit(commit);
            }
        }
    }

    // ---- proposals --------------------------------------------------------------------------------------------------

    /** Appends one command. */
    void propose(byte[] command) throws ProposalDroppedException {
        checkCanPropose();
        Entry entry = new Entry(EntryType.NORMAL, node.term, node.log.lastIndex() + 1, command);
        reserveBytes(entry.data().length);
        append(List.of(entry));
        broadcastAppend();
    }

    private void checkCanPropose() throws ProposalDroppedException {
        if (node.tracker.self() == null) {
            throw new ProposalDroppedException("peer " + node.id + " has been removed from the group");
        }
        if (node.leaderTransfer.target() != 0) {
            throw new ProposalDroppedException(
                    "a leader transfer is in progress to peer " + node.leaderTransfer.target());
        }
        if (ownRemovalIndex > node.log.applied()) {
            throw new ProposalDroppedException("peer " + node.id + " proposed its own removal from the group");
        }
    }

    /** Adds to the bytes of uncommitted proposals. A single proposal is accepted whatever its size. */
    private void reserveBytes(long bytes) throws ProposalDroppedException {
        if (uncommittedBytes > 0 && bytes > 0 && uncommittedBytes + bytes > node.config.maxUncommittedBytes) {
            throw new ProposalDroppedException("too many uncommitted proposals: " + uncommittedBytes + " of at most "
                    + node.config.maxUncommittedBytes + " bytes; retry later");
        }
        uncommittedBytes += bytes;
    }

    /** Appends commands and membership changes. Sets their terms and indexes. */
    void propose(List<Entry> proposals) throws ProposalDroppedException {
        checkCanPropose();
        if (node.leaseGrantor.hasHolders() && proposals.stream().anyMatch(each -> each.type() != EntryType.NORMAL)) {
            node.leaseGrantor.revokeAll();
            throw new ProposalDroppedException("replica leases must end before a membership change; retry shortly");
        }
        long pendingBefore = pendingConfIndex;
        List<Entry> entries = new ArrayList<>(proposals.size());
        long index = node.log.lastIndex();
        for (Entry proposal : proposals) {
            index++;
            EntryType type = proposal.type();
            byte[] data = proposal.data();
            if (type != EntryType.NORMAL) {
                ConfChange change = ConfChange.decode(proposal);
                if (rejectionReason(change) != null && node.config.confChangeValidation) {
                    // An entry without effect replaces the invalid change, so that the indexes of the other proposals
                    // stay the same.
                    type = EntryType.NORMAL;
                    data = null;
                } else {
                    pendingConfIndex = index;
                    if (node.config.transferOnRemoval && node.tracker.removesSelf(change)) {
                        ownRemovalIndex = index;
                    }
                }
            }
            entries.add(new Entry(type, node.term, index, data));
        }
        try {
            reserveBytes(Entry.dataBytes(entries));
        } catch (ProposalDroppedException e) {
            pendingConfIndex = pendingBefore;
            throw e;
        }
        if (pendingConfIndex > pendingBefore) {
            // The pending change itself prevents grants until it is applied.
            node.leaseGrantor.resumeGrants();
        }
        append(entries);
        broadcastAppend();
    }

    /** The reason why a membership change cannot be proposed now, or null if it can. */
    String rejectionReason(ConfChange change) {
        if (pendingConfIndex > node.log.applied()) {
            return "a membership change may be pending at entry " + pendingConfIndex + ", applied index is "
                    + node.log.applied();
        }
        boolean joint = node.tracker.membership().isJoint();
        if (joint && !change.leavesJoint()) {
            return "the group must first leave the joint configuration " + node.tracker;
        }
        if (!joint && change.leavesJoint()) {
            return "the group is not in a joint configuration";
        }
        try {
            node.tracker.membershipAfter(change);
        } catch (ConfChangeException e) {
            // An invalid change must not be committed: every peer that applied it would stop.
            return e.getMessage();
        }
        return null;
    }

    /**
     * The reason why the membership after a change would probably have no live majority, or null. Only voters that this
     * leader heard from recently count as alive.
     */
    String missingMajorityReason(ConfChange change) {
        MembershipConfig after;
        try {
            after = node.tracker.membershipAfter(change);
        } catch (ConfChangeException e) {
            return null;
        }
        VoteResult alive = after.voters().voteResult(voter -> {
            ReplicationProgress peer = node.tracker.peer(voter);
            return voter == node.id || peer == null || peer.heardLately() ? 1 : -1;
        });
        return alive == VoteResult.WON
                ? null
                : "no majority of the new voters " + after.voters() + " has responded recently";
    }

    private void append(List<Entry> entries) {
        node.log.append(entries);
        // The leader's own copy counts only when it is durable. The acknowledgment to itself is delivered then.
        selfAckIndex = node.log.lastIndex();
        if (!node.config.batchedAppends) {
            acknowledgeToSelf();
        }
    }

    private void acknowledgeToSelf() {
        if (selfAckIndex > 0) {
            node.send(Message.to(node.id, MessageType.APP_RESP).log(0, selfAckIndex));
            selfAckIndex = 0;
        }
    }

    /** Subtracts applied entries from the bytes of uncommitted proposals. */
    void entriesApplied(List<Entry> entries) {
        uncommittedBytes = Math.max(0, uncommittedBytes - Entry.dataBytes(entries));
    }

    /** Proposes the end of a joint configuration that the leader must leave automatically. */
    void leaveJointWhenApplied() {
        if (node.isLeader() && node.tracker.membership().autoLeave() && node.log.applied() >= pendingConfIndex) {
            try {
                propose(List.of(new Entry(EntryType.CONF_CHANGE_V2, 0, 0, null)));
            } catch (ProposalDroppedException e) {
                // Rejected, for example during a leader transfer. The next applied entry or the next leader retries.
                return;
            }
        }
    }

    // ---- sending ----------------------------------------------------------------------------------------------------

    boolean hasDelayedMessages() {
        return appendsUnsent || commitUnsent || selfAckIndex > 0;
    }

    /** Sends the appends and commit indexes that were delayed to batch all proposals made before this Ready. */
    void sendDelayed() {
        boolean evenEmpty = commitUnsent;
        boolean send = appendsUnsent || commitUnsent;
        appendsUnsent = false;
        commitUnsent = false;
        if (node.isLeader()) {
            acknowledgeToSelf();
            if (send) {
                sendToAll(evenEmpty);
            }
        }
        selfAckIndex = 0;
    }

    private void broadcastAppend() {
        if (node.config.batchedAppends) {
            appendsUnsent = true;
        } else {
            sendToAll(true);
        }
    }

    /** Sends the commit index to all peers, with entries or in an empty append. */
    void broadcastCommit() {
        if (node.config.batchedAppends) {
            commitUnsent = true;
        } else {
            sendToAll(true);
        }
    }

    private void sendToAll(boolean evenEmpty) {
        for (ReplicationProgress each : node.tracker.peers()) {
            if (each.id() != node.id) {
                sendAppend(each, evenEmpty);
            }
        }
    }

    /**
     * Lease holders delay reads until they may apply the committed entry, so they receive the new commit index
     * immediately.
     */
    private void announceCommit() {
        if (node.config.eagerCommit) {
            broadcastCommit();
        } else if (node.leaseGrantor.hasHolders()) {
            broadcastAppend();
        }
    }

    void skipCommitStep() {
        awaitedIndex = node.log.lastIndex();
    }

    boolean sendAppend(ReplicationProgress to, boolean evenEmpty) {
        if (to.paused()) {
            return false;
        }
        long previous = to.next() - 1;
        long previousTerm = node.log.term(previous);
        if (previousTerm < 0) {
            return sendSnapshot(to);
        }
        List<Entry> entries = List.of();
        if (to.takesEntries()) {
            try {
                entries = node.log.entries(to.next(), node.log.lastIndex() + 1, node.config.maxSizePerMessageBytes);
            } catch (CompactedException e) {
                return sendSnapshot(to);
            }
        }
        long committed = node.log.committed();
        boolean isCommitDue = evenEmpty || (node.leaseGrantor.isHolder(to.id()) && committed > to.sentCommit());
        if (entries.isEmpty() && !isCommitDue) {
            return false;
        }
        // A new membership or term must not wait for further entries.
        boolean isStepComplete = committed - to.sentCommit() >= node.config.commitStep
                || Math.max(pendingConfIndex, awaitedIndex) > to.sentCommit();
        long commit = isCommitDue || isStepComplete ? committed : Math.min(committed, to.sentCommit());
        node.send(node.leaderLease.addSendTime(Message.to(to.id(), MessageType.APP)
                .log(previousTerm, previous)
                .entries(entries)
                .commit(commit)));
        to.sent(entries.size(), Entry.dataBytes(entries));
        to.sentCommit(commit);
        return true;
    }

    private boolean sendSnapshot(ReplicationProgress to) {
        if (!to.recentActive()) {
            return false;
        }
        Snapshot snapshot;
        try {
            snapshot = node.log.snapshot();
        } catch (SnapshotTemporarilyUnavailableException e) {
            return false;
        }
        if (snapshot.index() < node.log.firstIndex() - 1) {
            throw new RaftInvariantException("storage returned a snapshot of entry " + snapshot.index()
                    + ", but its log begins at " + node.log.firstIndex());
        }
        if (!snapshot.confState().contains(to.id())) {
            // The snapshot is older than the peer's membership, so the peer would reject it. A later snapshot will
            // include the peer.
            return false;
        }
        to.becomeSnapshot(snapshot.index());
        node.send(node.leaderLease.addSendTime(
                Message.to(to.id(), MessageType.SNAP).snapshot(snapshot)));
        return true;
    }

    // ---- responses --------------------------------------------------------------------------------------------------

    void handleAppendResponse(Message m) {
        ReplicationProgress peer = node.tracker.peer(m.from());
        if (peer == null) {
            return;
        }
        peer.setRecentActive(true);
        node.leaderLease.receivedResponse(peer, m);
        if (m.reject()) {
            handleRejection(peer, m);
            return;
        }
        boolean news = peer.acknowledged(m.index());
        // A response to a message of an older term has index 0. It must not count as the response to a probe at the
        // start of the log.
        boolean probed = peer.state() == ReplicationProgress.State.PROBE && m.index() == peer.next() - 1;
        if (!news && !(peer.match() == m.index() && probed)) {
            return;
        }
        switch (peer.state()) {
            case PROBE -> peer.becomeReplicate();
            case REPLICATE -> peer.inflights().freeUpTo(m.index());
            case SNAPSHOT -> {
                if (peer.match() + 1 >= node.log.firstIndex()) {
                    peer.becomeProbe();
                    peer.becomeReplicate();
                }
            }
        }
        boolean self = peer.id() == node.id;
        if (maybeCommit()) {
            announceCommit();
        } else if (!self && node.config.eagerCommit && peer.canBumpCommit(node.log.committed())) {
            sendAppend(peer, true);
        }
        if (!self) {
            while (sendAppend(peer, false)) {
                // Sends until the window is full or no entry is left.
            }
            node.leaderTransfer.sendTimeoutNowWhenReady();
        }
    }

    private void handleRejection(ReplicationProgress peer, Message m) {
        // At and below the hint, the follower's terms are at most logTerm. Entries of a newer term cannot match there
        // and are skipped.
        long hint = m.logTerm() > 0 ? node.log.lastAtOrBelowTerm(m.rejectHint(), m.logTerm()) : m.rejectHint();
        if (peer.refused(m.index(), hint)) {
            if (peer.state() == ReplicationProgress.State.REPLICATE) {
                peer.becomeProbe();
            }
            sendAppend(peer, true);
        }
    }

    void handleHeartbeatResponse(Message m) {
        ReplicationProgress peer = node.tracker.peer(m.from());
        if (peer == null) {
            return;
        }
        peer.setRecentActive(true);
        node.leaderLease.receivedResponse(peer, m);
        peer.resume();
        if (peer.match() < node.log.lastIndex() || peer.state() == ReplicationProgress.State.PROBE) {
            sendAppend(peer, true);
        }
        node.readIndexQueue.handleHeartbeatResponse(peer, m);
        node.leaseGrantor.handle(peer.id(), m.replicaLease());
        if (node.leaseGrantor.startsEarlyHeartbeat()) {
            sendHeartbeatToAll();
        }
    }

    /** Retries the commit, transfer and membership change that may have waited for a replica lease to end. */
    void retryAfterLeaseEnd() {
        if (maybeCommit()) {
            announceCommit();
        }
        node.leaderTransfer.sendTimeoutNowWhenReady();
        leaveJointWhenApplied();
    }

    /** Whether the membership is joint or a change may be pending. The leader grants no replica lease then. */
    boolean isMembershipChangePending() {
        return node.tracker.membership().isJoint() || pendingConfIndex > node.log.applied();
    }

    /** Commits entries of the leader's own term by counting replicas (Raft, section 5.4.2). */
    private boolean maybeCommit() {
        long held = node.tracker
                .quorumVoters()
                .reachedByMajority(voter -> node.tracker.peer(voter).match());
        for (ReplicationProgress each : node.tracker.peers()) {
            each.quorumHas(held, node.nowNs);
        }
        long index = node.leaseGrantor.limitCommit(held);
        measureLeaseHolderWait(index < held && held > node.log.committed());
        if (index <= node.log.committed() || node.log.term(index) != node.term) {
            return false;
        }
        node.log.commitTo(index);
        node.readIndexQueue.startEarlyRequests();
        return true;
    }

    private void measureLeaseHolderWait(boolean waits) {
        if (waits && leaseHolderWaitSinceNs < 0) {
            leaseHolderWaitSinceNs = node.nowNs;
        } else if (!waits && leaseHolderWaitSinceNs >= 0) {
            leaseHolderWaitNs += node.nowNs - leaseHolderWaitSinceNs;
            leaseHolderWaitSinceNs = -1;
        }
    }

    /** See {@link RawNode#takeLeaseHolderWaitNs}. */
    long takeLeaseHolderWaitNs() {
        long taken = leaseHolderWaitNs;
        leaseHolderWaitNs = 0;
        return taken;
    }

    /**
     * Recomputes the commit index and resumes replication after an applied membership change.
     *
     * <p>New voters learn immediately that the change is committed: until they apply it, an election needs a majority of
     * the former voters, too. Removed peers learn it later. If this leader restarts before its commit index is durable, it
     * still needs their votes.
     */
    void membershipChanged(boolean removesPeers) {
        if (maybeCommit() || !(node.config.eagerCommit || removesPeers)) {
            broadcastCommit();
        } else {
            for (ReplicationProgress each : node.tracker.peers()) {
                if (each.id() != node.id) {
                    sendAppend(each, false);
                }
            }
        }
        if (!node.tracker.voters().contains(node.leaderTransfer.target())) {
            node.leaderTransfer.cancel();
        }
    }

    /** Whether the group can hibernate: all reachable peers have the whole log, and no operation is pending. */
    boolean isIdle() {
        for (ReplicationProgress each : node.tracker.peers()) {
            if (each.match() != node.log.lastIndex() && !node.config.hibernateWithout.test(each.id())) {
                return false;
            }
        }
        return node.log.applied() == node.log.lastIndex()
                && node.leaderTransfer.target() == 0
                && !isMembershipChangePending()
                && !node.leaseGrantor.hasHolders()
                && node.readIndexQueue.isIdle();
    }

    void reportUnreachable(long id) {
        ReplicationProgress peer = node.tracker.peer(id);
        // Appends in flight are probably lost, so the peer is probed.
        if (node.isLeader() && peer != null && peer.state() == ReplicationProgress.State.REPLICATE) {
            peer.becomeProbe();
        }
    }

    void reportSnapshot(long id, boolean arrived) {
        ReplicationProgress peer = node.tracker.peer(id);
        if (!node.isLeader() || peer == null || peer.state() != ReplicationProgress.State.SNAPSHOT) {
            return;
        }
        if (!arrived) {
            peer.snapshotFailed();
        }
        peer.becomeProbe();
        // The next append waits for the peer's response to the snapshot or to a heartbeat.
        peer.pause();
    }
}
