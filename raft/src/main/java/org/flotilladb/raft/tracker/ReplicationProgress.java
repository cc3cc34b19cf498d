package org.flotilladb.raft.tracker;

/**
 * A leader's view of one peer's log, and the appends in flight to the peer. The peer has all entries up to {@code
 * match}; {@code next} is the next one to send.
 */
public final class ReplicationProgress {
    /** The replication states. */
    public enum State {
        /** The leader sends one append at a time until it finds the last matching entry. */
        PROBE,
        /** The leader sends appends without waiting, up to the limits of the window. */
        REPLICATE,
        /** The peer receives a snapshot. The leader sends no entries. */
        SNAPSHOT
    }

    /** A larger probe may still be in transit on a slow link when the next heartbeat is answered. */
    private static final long MAX_REPEATED_PROBE_BYTES = 16 << 10;

    private final long id;
    private final boolean learner;
    private final InflightWindow inflights;
    private State state = State.PROBE;
    private long match;
    private long next;
    private long sentCommit;
    private long pendingSnapshot;
    private boolean recentActive;
    /** The value of recentActive in the previous window. A new peer counts as active. */
    private boolean activeBefore = true;

    private boolean flowPaused;
    private boolean largeProbeSent;

    /** The sending time of the newest message for which the peer returned a vote promise; MIN_VALUE for none. */
    private long promisedSentNs = Long.MIN_VALUE;
    /** The newest ReadIndex round to which the peer responded. */
    private long answeredRound;

    /** An entry that a quorum has had since {@link #awaitedSinceNs}. It stays the same until the peer has it. */
    private long awaitedIndex;

    private long awaitedSinceNs;

    public ReplicationProgress(
            long id, boolean learner, long match, long next, boolean recentActive, InflightWindow inflights) {
        this.id = id;
        this.learner = learner;
        this.match = match;
        this.next = next;
        this.recentActive = recentActive;
        this.inflights = inflights;
    }

    /** Returns this progress for the peer as a voter or learner. */
    public ReplicationProgress as(boolean asLearner) {
        if (learner == asLearner) {
            return this;
        }
        ReplicationProgress other = new ReplicationProgress(id, asLearner, match, next, recentActive, inflights);
        other.state = state;
        other.sentCommit = sentCommit;
        other.pendingSnapshot = pendingSnapshot;
        other.activeBefore = activeBefore;
        other.flowPaused = flowPaused;
        other.largeProbeSent = largeProbeSent;
        other.promisedSentNs = promisedSentNs;
        other.answeredRound = answeredRound;
        other.awaitedIndex = awaitedIndex;
        other.awaitedSinceNs = awaitedSinceNs;
        return other;
    }

    // ---- state transitions ------------------------------------------------------------------------------------------

    public void becomeProbe() {
        // After a snapshot, the probe starts at the entry that follows it, assuming that the snapshot arrived.
        long after = state == State.SNAPSHOT ? pendingSnapshot : 0;
        enter(State.PROBE);
        next = Math.max(match, after) + 1;
        sentCommit = Math.min(sentCommit, next - 1);
    }

    public void becomeReplicate() {
        enter(State.REPLICATE);
        next = match + 1;
    }

    public void becomeSnapshot(long snapshotIndex) {
        enter(State.SNAPSHOT);
        pendingSnapshot = snapshotIndex;
        next = snapshotIndex + 1;
        sentCommit = snapshotIndex;
    }

    private void enter(State newState) {
        state = newState;
        largeProbeSent = false;
        flowPaused = false;
        pendingSnapshot = 0;
        inflights.clear();
    }

    /** Records that the snapshot was lost. The next probe starts after the last matching entry. */
    public void snapshotFailed() {
        pendingSnapshot = 0;
    }

    // ---- sent messages and responses --------------------------------------------------------------------------------

    /** Records an append that was sent. */
    public void sent(int entries, long sizeBytes) {
        if (state == State.REPLICATE) {
            if (entries > 0) {
                next += entries;
                inflights.add(next - 1, sizeBytes);
            }
            // A full window pauses replication until the peer responds.
            flowPaused = inflights.full();
        } else if (state == State.PROBE) {
            flowPaused |= entries > 0;
            largeProbeSent |= sizeBytes > MAX_REPEATED_PROBE_BYTES;
        } else {
            throw new IllegalStateException("append sent to " + this);
        }
    }

    /** Records that a quorum has all entries up to an index. */
    public void quorumHas(long index, long nowNs) {
        if (match >= awaitedIndex) {
            awaitedIndex = index;
            awaitedSinceNs = nowNs;
        }
    }

    /** Whether the peer lacks an entry that a quorum had before this time. */
    public boolean isBehindSince(long timeNs) {
        return match < awaitedIndex && awaitedSinceNs - timeNs < 0;
    }

    /** Records the commit index in a message that was sent. */
    public void sentCommit(long commit) {
        sentCommit = commit;
    }

    /** The commit index in the last message to the peer. */
    public long sentCommit() {
        return sentCommit;
    }

    /** Whether the peer can apply more entries when it learns this commit index. */
    public boolean canBumpCommit(long commit) {
        return commit > sentCommit && sentCommit < next - 1;
    }

    /** Records that the peer has all entries up to an index. Returns true if the index has advanced. */
    public boolean acknowledged(long index) {
        if (index <= match) {
            return false;
        }
        match = index;
        next = Math.max(next, index + 1);
        flowPaused = false;
        return true;
    }

    /**
     * Records that the peer rejected an append after the entry {@code rejected}. The peer's log may match at {@code
     * hint}.
     *
     * @return false if the response belongs to an older append
     */
    public boolean refused(long rejected, long hint) {
        if (state == State.REPLICATE) {
            if (rejected <= match) {
                return false;
            }
            next = match + 1;
        } else {
            if (next - 1 != rejected) {
                return false;
            }
            next = Math.max(Math.min(rejected, hint + 1), match + 1);
            flowPaused = false;
            largeProbeSent = false;
        }
        sentCommit = Math.min(sentCommit, next - 1);
        return true;
    }

    /** Whether an append may have entries. Otherwise the response to an empty one shows whether earlier ones were lost. */
    public boolean takesEntries() {
        return state == State.REPLICATE ? !inflights.full() : !largeProbeSent;
    }

    public boolean paused() {
        return state == State.SNAPSHOT || flowPaused;
    }

    public void pause() {
        flowPaused = true;
    }

    public void resume() {
        flowPaused = false;
    }

    // ---- state ------------------------------------------------------------------------------------------------------

    public long id() {
        return id;
    }

    public boolean learner() {
        return learner;
    }

    public State state() {
        return state;
    }

    public long match() {
        return match;
    }

    public long next() {
        return next;
    }

    public long pendingSnapshot() {
        return pendingSnapshot;
    }

    public InflightWindow inflights() {
        return inflights;
    }

    /** Whether the peer responded since the last check of the quorum. */
    public boolean recentActive() {
        return recentActive;
    }

    public void setRecentActive(boolean active) {
        recentActive = active;
    }

    /** Starts a new activity window, after the leader has checked its quorum. */
    public void beginWindow() {
        activeBefore = recentActive;
        recentActive = false;
    }

    /** Discards the recorded activity, because it is too old. */
    public void forgetActivity() {
        activeBefore = false;
        recentActive = false;
    }

    /** Whether the peer responded in this activity window or the previous one. */
    public boolean heardLately() {
        return recentActive || activeBefore;
    }

    public long promisedSentNs() {
        return promisedSentNs;
    }

    /** Records a vote promise in the response to a message sent at {@code sentNs}. */
    public void promised(long sentNs) {
        promisedSentNs = Math.max(promisedSentNs, sentNs);
    }

    /** Discards the vote promises received so far. */
    public void forgetPromise() {
        promisedSentNs = Long.MIN_VALUE;
    }

    public long answeredRound() {
        return answeredRound;
    }

    /** Records the response to a ReadIndex round. Returns true if the round is newer than the previous one. */
    public boolean answered(long round) {
        boolean news = round > answeredRound;
        answeredRound = Math.max(answeredRound, round);
        return news;
    }

    /** Such as "REPLICATE match=4 next=6 inflight=1". */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        text.append(state).append(" match=").append(match).append(" next=").append(next);
        if (learner) {
            text.append(" learner");
        }
        if (paused()) {
            text.append(" paused");
        }
        if (pendingSnapshot > 0) {
            text.append(" pendingSnap=").append(pendingSnapshot);
        }
        if (!recentActive) {
            text.append(" inactive");
        }
        if (inflights.count() > 0) {
            text.append(" inflight=").append(inflights.count()).append(inflights.full() ? "[full]" : "");
        }
        return text.toString();
    }
}
