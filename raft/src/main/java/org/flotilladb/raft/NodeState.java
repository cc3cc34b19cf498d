package org.flotilladb.raft;

import org.flotilladb.raft.tracker.ReplicationProgress;

/**
 * State that all components of a peer share: term, vote, role, timers, log and membership. Only this class changes the
 * role.
 */
final class NodeState {
    private static final int TERM_STEP_BITS = 20;

    final Config config;
    final long id;
    final RaftLog log;
    final ReadyBuilder readyBuilder;
    final ProgressTracker tracker;
    final LeaderLease leaderLease;
    final ElectionState electionState;
    final LeaderState leaderState;
    final LeaderTransferState leaderTransfer;
    final FollowerState followerState;
    final ReadIndexQueue readIndexQueue;
    final FollowerLeaseGrantor leaseGrantor;
    final FollowerLease followerLease;
    final HibernationState hibernation;

    /** The time passed to the current call, on the peer's monotonic clock. */
    long nowNs;

    long term;
    long vote;
    /** 0 when unknown. */
    long leader;

    Role role = Role.FOLLOWER;
    int electionElapsed;
    int heartbeatElapsed;
    int randomizedElectionTick;
    private long randomCount;

    NodeState(Config config, long nowNs) {
        this.config = config;
        this.id = config.id;
        this.nowNs = nowNs;
        RaftState state = config.storage.initialState();
        HardState hard = state.hardState();
        long applied = Math.max(config.applied, config.storage.firstIndex() - 1);
        log = new RaftLog(config.storage, Math.max(hard.commit(), applied), applied, config.maxCommittedPerReadyBytes);
        term = hard.term();
        vote = hard.vote();
        readyBuilder = new ReadyBuilder(this);
        tracker = new ProgressTracker(this);
        leaderLease = new LeaderLease(this, hard.promiseNs());
        electionState = new ElectionState(this);
        leaderState = new LeaderState(this);
        leaderTransfer = new LeaderTransferState(this);
        followerState = new FollowerState(this);
        readIndexQueue = new ReadIndexQueue(this);
        leaseGrantor = new FollowerLeaseGrantor(this);
        followerLease = new FollowerLease(this, nextRandom());
        hibernation = new HibernationState(this);
        tracker.restore(state.confState());
        enterTerm(term);
        readyBuilder.initialize(hard.promiseNs());
    }

    boolean isLeader() {
        return role == Role.LEADER;
    }

    HardState hardState() {
        return new HardState(term, vote, log.committed(), leaderLease.promisedNs());
    }

    // ---- transitions ------------------------------------------------------------------------------------------------

    void becomeFollower(long newTerm, long newLeader) {
        if (role == Role.LEADER) {
            leaderLease.leadershipEnded();
        }
        enterTerm(newTerm);
        role = Role.FOLLOWER;
        leader = newLeader;
    }

    /** A pre-candidate keeps its term and its vote. */
    void becomePreCandidate() {
        if (role == Role.LEADER) {
            throw new RaftInvariantException("peer " + id + " cannot campaign while it leads term " + term);
        }
        role = Role.PRE_CANDIDATE;
        leader = 0;
        electionState.clearVotes();
    }

    void becomeCandidate() {
        if (role == Role.LEADER) {
            throw new RaftInvariantException("peer " + id + " cannot campaign while it leads term " + term);
        }
        boolean isRandom = config.randomTerms != null && config.randomTerms.getAsBoolean();
        enterTerm(term + 1 + (isRandom ? nextRandom() >>> (Long.SIZE - TERM_STEP_BITS) : 0));
        role = Role.CANDIDATE;
        vote = id;
    }

    void becomeLeader() {
        enterTerm(term);
        role = Role.LEADER;
        leader = id;
        ReplicationProgress self = tracker.self();
        self.acknowledged(log.stableIndex());
        self.becomeReplicate();
        self.setRecentActive(true);
        leaderState.startTerm();
    }

    private void enterTerm(long newTerm) {
        if (newTerm < term) {
            throw new RaftInvariantException("term " + term + " of peer " + id + " would go back to " + newTerm);
        }
        if (newTerm != term) {
            term = newTerm;
            vote = 0;
            followerLease.end();
        }
        leader = 0;
        electionElapsed = 0;
        heartbeatElapsed = 0;
        randomizeElectionTimeout();
        electionState.clearVotes();
        tracker.resetProgress();
        leaderState.reset();
        readIndexQueue.reset();
        leaseGrantor.reset();
        hibernation.reset();
    }

    private void randomizeElectionTimeout() {
        randomizedElectionTick = config.electionTick + (int) Long.remainderUnsigned(nextRandom(), config.electionTick);
    }

    /** The next pseudo-random number of this peer (SplitMix64; Steele, Lea and Flood, 2014). */
    private long nextRandom() {
        long z = config.seed + id * 0x632be59bd9b4e019L + ++randomCount * 0x9e3779b97f4a7c15L;
        z = (z ^ (z >>> 30)) * 0xbf58476d1ce4e5b9L;
        z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
        return z ^ (z >>> 31);
    }

    /** Sends a message with this peer's id and term. */
    void send(Message.Builder message) {
        readyBuilder.send(message.from(id).term(term).build());
    }

    @Override
    public String toString() {
        return "peer " + id + " " + role + " term " + term + " leader " + leader + " commit " + log.committed()
                + " last " + log.lastIndex();
    }
}
