package org.flotilladb.raft;

import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import org.flotilladb.raft.quorum.IdSet;
import org.flotilladb.raft.tracker.ReplicationProgress;

/**
 * One peer of one Raft group as a pure state machine. Its input is messages, ticks and proposals, its output is {@link
 * Ready}. Time is a parameter, in nanoseconds on the peer's monotonic clock. Not thread-safe. The implementation
 * follows "In Search of an Understandable Consensus Algorithm" (Ongaro and Ousterhout), sections 5 to 8, and Ongaro's
 * thesis, sections 3.10 (leader transfer), 4 (membership), 6.4 (reads), 9.6 (pre-vote) and 10.2.1 (writing to the
 * leader's disk in parallel).
 */
public final class RawNode {
    private final NodeState node;
    private final RaftMessageHandler handler;
    /** Whether a {@link TickList} contains this peer. */
    boolean inTickList;

    /** Starts a peer from the state in its storage. */
    public RawNode(Config config, long nowNs) {
        node = new NodeState(config, nowNs);
        handler = new RaftMessageHandler(node);
    }

    // ---- requests of the user ---------------------------------------------------------------------------------------

    /** Advances the election and heartbeat timers by one tick. Ticks have no effect while the peer hibernates. */
    public void tick(long now) {
        node.nowNs = now;
        if (node.hibernation.isActive()) {
            return;
        }
        node.electionElapsed++;
        if (node.isLeader()) {
            node.leaderState.tick();
        } else if (node.electionElapsed >= node.randomizedElectionTick
                && node.tracker.canLead()
                && !node.leaderLease.hasVotePromise()
                && node.config.mayCampaign.getAsBoolean()) {
            node.electionElapsed = 0;
            node.electionState.start();
        }
    }

    /** Starts an election immediately, unless a vote promise forbids it. */
    public void campaign(long now) {
        node.nowNs = now;
        node.hibernation.wake();
        node.electionState.start();
    }

    /**
     * Campaigns immediately to become the first leader of a group that a split has created. Call it only on the Store
     * whose peer led the old group when it applied the split. The vote promises of the new peers protect only the lease
     * of that peer, and it no longer serves keys of the new group. The vote requests therefore carry the transfer flag,
     * as after a TimeoutNow.
     */
    public void campaignAfterSplit(long now) {
        node.nowNs = now;
        if (node.term == 0) {
            node.electionState.startForTransfer();
        }
    }

    /** Lets each append carry the commit index until the followers know that the present log is committed. */
    public void skipCommitStep() {
        node.leaderState.skipCommitStep();
    }

    /** Sends the commit index to the followers with the next Ready, even if {@code eagerCommit} is off. */
    public void announceCommit() {
        if (node.isLeader()) {
            node.leaderState.broadcastCommit();
        }
    }

    /**
     * Proposes a command. The leader appends it to its log; a follower forwards it to the leader if forwarding is on.
     * Success does not mean that the command will be committed.
     */
    public void propose(byte[] data) throws ProposalDroppedException {
        if (node.isLeader()) {
            node.hibernation.wake();
            node.leaderState.propose(data);
        } else {
            handler.propose(List.of(new Entry(EntryType.NORMAL, 0, 0, data)));
        }
    }

    /**
     * Proposes a membership change. If another change is pending, or if the change is invalid for the current
     * membership (for example because it removes the last voter), the leader appends an entry without effect instead.
     *
     * @throws ProposalDroppedException also if the leader recently heard from no majority of the new voters
     */
    public void proposeConfChange(ConfChange change) throws ProposalDroppedException {
        // Waking discards the activity recorded before the hibernation, which missingMajorityReason evaluates.
        node.hibernation.wake();
        String stall = node.isLeader() ? node.leaderState.missingMajorityReason(change) : null;
        if (stall != null) {
            throw new ProposalDroppedException(stall);
        }
        forceConfChange(change);
    }

    /** Like {@link #proposeConfChange}, but without the check that a majority of the new voters is alive. */
    public void forceConfChange(ConfChange change) throws ProposalDroppedException {
        handler.propose(List.of(new Entry(change.entryType(), 0, 0, change.encode())));
    }

    /**
     * Applies a committed membership change. Call it when the entry is applied. If the application rejects the change,
     * pass a change of peer 0 instead.
     *
     * @return the new membership, to be stored with the applied state
     */
    public ConfState applyConfChange(ConfChange change) {
        return node.tracker.apply(change);
    }

    /**
     * Recovers a group that has permanently lost so many voters that the others are no majority. Until this peer
     * restarts, majorities do not include the lost voters. Call this on the survivor with the longest log, let it
     * campaign, and remove the lost voters with {@link #forceConfChange}. A lost voter must never return with its old
     * log. The result states which entries may be lost. If the remaining voters still were a majority, no entry is
     * lost.
     *
     * @throws IllegalArgumentException if no voter would remain, or if this peer is among the lost voters
     */
    public RecoveryReport declareLost(List<Long> voters) {
        node.tracker.declareLost(IdSet.of(voters));
        return new RecoveryReport(voters, node.log.committed(), node.log.lastIndex());
    }

    /** Starts a leader transfer to another voter. The target campaigns once it has the leader's whole log. */
    public void transferLeader(long peer, long now) {
        node.nowNs = now;
        node.hibernation.wake();
        handler.handleTransfer(
                Message.to(node.id, MessageType.TRANSFER_LEADER).from(peer).build());
    }

    /**
     * Requests an index for a linearizable read: the read may start once this index is applied. The index arrives in a
     * later Ready. It never arrives if messages are lost or the leader changes, so the caller must retry after a
     * timeout.
     *
     * @return false if no request was sent, because no leader is known or too many reads are waiting
     */
    public boolean readIndex(byte[] context, long now) {
        node.nowNs = now;
        node.hibernation.wake();
        return node.readIndexQueue.request(context);
    }

    /**
     * Sets whether this replica requests a replica lease with each heartbeat response while it is a follower. Off by
     * default. Switch it on when the replica receives reads, and off when they stop.
     */
    public void wantReplicaLease(boolean wanted) {
        node.followerLease.setWanted(wanted);
    }

    /**
     * Like {@code wantReplicaLease(true)}, but wakes the group and sends the first request now. The lease then arrives
     * after one round trip, or after two if the leader must renew its own.
     */
    public void requestReplicaLease(long now) {
        wake(now);
        node.followerLease.setWanted(true);
        node.followerState.requestLease();
    }

    /** Releases the replica lease, so that writes do not wait for a replica that shuts down. */
    public void releaseReplicaLease(long now) {
        node.nowNs = now;
        node.followerState.releaseLease();
    }

    /**
     * The end of this follower's replica lease on its monotonic clock, or {@link Long#MIN_VALUE} if it has none. A read
     * under the lease notes {@link #lastIndex} on arrival, waits until that index is applied, takes its storage
     * snapshot, and then checks the clock and the term.
     */
    public long replicaLeaseUntilNs() {
        return node.followerLease.untilNs();
    }

    /**
     * The time of the request for the current replica lease, on this peer's monotonic clock. The lease is counted from
     * this time.
     */
    public long replicaLeaseStartNs() {
        return node.followerLease.startNs();
    }

    /**
     * The index that a storage snapshot must contain to be read under the current replica lease. Entries up to it may
     * have been committed while this replica had no lease.
     */
    public long replicaLeaseIndex() {
        return node.followerLease.fromIndex();
    }

    /**
     * An index that covers all entries committed before {@link #heardAsOfNs}, even if the lease has ended. A replica
     * that has applied it returns data at most as old as that time. 0 if unknown.
     */
    public long heardIndex() {
        return node.followerLease.heardIndex();
    }

    /** The time for {@link #heardIndex}, on this peer's monotonic clock. */
    public long heardAsOfNs() {
        return node.followerLease.heardAsOfNs();
    }

    /** Whether this leader has granted a replica lease that may still be valid. */
    public boolean hasLeaseHolders() {
        return node.leaseGrantor.hasHolders();
    }

    /** Whether this leader has granted a replica lease to a peer. May be true a little longer than the lease lasts. */
    public boolean isLeaseHolder(long peer) {
        return node.leaseGrantor.isHolder(peer);
    }

    /**
     * On a leader, passes each other peer that lacks an entry which a quorum had before this time. With a replica lease, such
     * a peer has delayed the commit since then.
     */
    public void forEachPeerBehindSince(long timeNs, LongConsumer action) {
        for (ReplicationProgress each : node.tracker.peers()) {
            if (each.id() != node.id && each.isBehindSince(timeNs)) {
                action.accept(each.id());
            }
        }
    }

    /**
     * Returns how long entries held by a quorum have waited for lease holders on this leader since the last call, in
     * nanoseconds.
     */
    public long takeLeaseHolderWaitNs() {
        return node.leaderState.takeLeaseHolderWaitNs();
    }

    /**
     * Reports that this machine may have been suspended, because its wall clock has gained on its monotonic clock.
     * Other clocks may have advanced in the meantime. The peer drops all leases and makes a new vote promise, as after
     * a restart.
     */
    public void suspectClock(long now) {
        node.nowNs = now;
        node.followerLease.end();
        node.leaderLease.suspectClock();
    }

    /** Makes a follower forget its leader, so that it may grant pre-votes. An existing vote promise stays valid. */
    public void forgetLeader() {
        boolean leased = node.config.readOnlyOption == ReadOnlyOption.LEASE_BASED && !node.config.leases;
        if (node.role == Role.FOLLOWER && !leased) {
            node.leader = 0;
        }
    }

    /**
     * Pauses or resumes applying, for users that ingest a snapshot in the background. While paused, a Ready contains no
     * committed entries and no further snapshot, and this peer neither campaigns nor uses a replica lease. It still
     * stores entries, responds and votes.
     *
     * <p>The user durably records that the snapshot must be ingested, pauses applying, calls {@link #advance}, and
     * resumes after the whole snapshot is ingested. After a restart before that, the user must pause applying again
     * immediately.
     */
    public void holdApplying(boolean on, long now) {
        node.nowNs = now;
        node.log.pauseForUser(on);
        handler.handleWaitingSnapshot();
    }

    /**
     * Adds entries that are known to be committed although no leader sent them, for example from the final log of a
     * merged group. They must directly follow a committed entry in this peer's log; the peer need not know that this
     * entry is committed. If an entry was missing here, this peer stops leading or campaigning in its term.
     */
    public void learnCommitted(List<Entry> entries, long now) {
        node.nowNs = now;
        node.hibernation.wake();
        node.followerState.learnCommitted(entries);
    }

    /** Reports that the last message to a peer was not delivered. */
    public void reportUnreachable(long peer) {
        node.leaderState.reportUnreachable(peer);
    }

    /**
     * Reports whether a snapshot reached a peer. Call it for each snapshot that was sent: until then, or until the
     * peer's own response arrives, the leader sends the peer no entries. That response may be lost too.
     */
    public void reportSnapshot(long peer, boolean arrived) {
        node.leaderState.reportSnapshot(peer, arrived);
    }

    // ---- messages ---------------------------------------------------------------------------------------------------

    /** Processes a message from another peer of this group or from this peer's storage threads. */
    public Stepped step(Message m, long now) {
        node.nowNs = now;
        boolean fromThread = m.from() == Message.APPEND_THREAD || m.from() == Message.APPLY_THREAD;
        if (m.type().isLocal() && !fromThread) {
            return Stepped.LOCAL_MESSAGE;
        }
        if (m.type().isAnswer() && node.tracker.peer(m.from()) == null) {
            return Stepped.UNKNOWN_PEER;
        }
        return handler.process(m);
    }

    // ---- output -----------------------------------------------------------------------------------------------------

    public boolean hasReady() {
        return node.readyBuilder.hasReady();
    }

    /** Returns the work to do now. Without asynchronous storage writes, call {@link #advance} before the next call. */
    public Ready ready() {
        return node.readyBuilder.build();
    }

    /** Reports that the last Ready has been stored, sent and applied. */
    public void advance() {
        advance(node.readyBuilder.committedEntries());
    }

    /**
     * Reports that the last Ready has been stored and sent, and that the given entries have been applied. They may come
     * from this Ready or earlier ones, and must be in log order. A user that postpones some entries calls {@link
     * #holdApplying} immediately, so that no later entries are handed out before the postponed ones are applied.
     */
    public void advance(List<Entry> applied) {
        for (Message message : node.readyBuilder.advance()) {
            handler.process(message);
        }
        if (!applied.isEmpty()) {
            handler.handleApplied(applied);
        }
    }

    // ---- state ------------------------------------------------------------------------------------------------------

    public long id() {
        return node.id;
    }

    public long term() {
        return node.term;
    }

    /** The leader of this term, or 0 if unknown. */
    public long leader() {
        return node.leader;
    }

    public Role role() {
        return node.role;
    }

    public boolean isLeader() {
        return node.isLeader();
    }

    public long commitIndex() {
        return node.log.committed();
    }

    /** The last entry that the user has reported as applied. */
    public long appliedIndex() {
        return node.log.applied();
    }

    public long lastIndex() {
        return node.log.lastIndex();
    }

    /** The number of data bytes in the entries after an index, including entries that are not stored yet. */
    public long dataBytesAfter(long index) {
        return Entry.dataBytes(node.log.entries(index + 1, node.log.lastIndex() + 1, Long.MAX_VALUE));
    }

    /**
     * The entries of a range, including entries that are not stored yet. Empty if the log does not have all of them.
     *
     * @param last the last index, inclusive
     */
    public List<Entry> entries(long first, long last) {
        return first < node.log.firstIndex() || last > node.log.lastIndex() || first > last
                ? List.of()
                : node.log.entries(first, last + 1, Long.MAX_VALUE);
    }

    /** The term of an entry in this peer's log, or -1 if the entry is compacted or missing. */
    public long termOf(long index) {
        return node.log.term(index);
    }

    /** The index of the first entry of this leader's term. Undefined if this peer does not lead. */
    public long termStartIndex() {
        return node.leaderState.termStartIndex();
    }

    /**
     * Whether this peer leads and has committed an entry of its own term. Only then is its commit index the commit
     * index of the group.
     */
    public boolean committedInTerm() {
        return node.leaderState.committedInTerm();
    }

    /** On a leader, the highest index that all members are known to have. */
    public long lowestMatch() {
        long lowest = Long.MAX_VALUE;
        for (ReplicationProgress each : node.tracker.peers()) {
            lowest = Math.min(lowest, each.match());
        }
        return lowest;
    }

    /**
     * The end of the leader lease on this peer's monotonic clock: until then no other peer can become the leader.
     * {@link Long#MIN_VALUE} means no lease, {@link Long#MAX_VALUE} a group with a single voter. The caller must take
     * its storage snapshot first and read the clock afterwards.
     */
    public long leaseUntilNs() {
        return node.leaderLease.leaseUntilNs();
    }

    /**
     * Whether this peer hibernates ({@link Config.Builder#hibernateAfterTicks}). It needs no ticks until it receives a
     * request or a message. The leader lease expires during the hibernation. A hibernated group does not detect the
     * loss of its leader before the next request. Therefore, when a process fails, the user calls {@link #wake} for the
     * groups that it led.
     */
    public boolean isHibernated() {
        return node.hibernation.isActive();
    }

    /** Ends the hibernation. A leader renews its lease immediately, a follower checks that it has a leader. */
    public void wake(long now) {
        node.nowNs = now;
        if (node.hibernation.isActive()) {
            node.hibernation.wake();
            if (node.isLeader()) {
                node.leaderState.sendHeartbeats();
            }
        }
    }

    /**
     * Checks on a hibernated leader that the other peers still agree. Those that agree respond and continue to
     * hibernate; any other response wakes the group. Call this from time to time: a follower that missed its removal,
     * or that failed, is silent as well.
     */
    public void checkHibernation(long now) {
        node.nowNs = now;
        if (node.hibernation.isActive() && node.isLeader()) {
            node.leaderState.sendHeartbeats();
        }
    }

    public Status status() {
        List<PeerStatus> peers = new ArrayList<>();
        if (node.isLeader()) {
            for (ReplicationProgress each : node.tracker.peers()) {
                peers.add(PeerStatus.of(each));
            }
        }
        return new Status(
                node.id,
                node.hardState(),
                node.readyBuilder.softState(),
                node.log.applied(),
                node.tracker.confState(),
                node.leaderTransfer.target(),
                peers);
    }

    /** Sets the next election timeout in ticks, for scripted tests. */
    void setRandomizedElectionTick(int ticks) {
        node.randomizedElectionTick = ticks;
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder(node.toString());
        if (node.isLeader()) {
            for (ReplicationProgress each : node.tracker.peers()) {
                text.append(" [").append(each.id()).append(' ').append(each).append(']');
            }
        }
        return text.toString();
    }
}
