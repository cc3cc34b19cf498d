package org.flotilladb.raft;

import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;

/**
 * Settings of one peer, created with {@link #builder}. Elections and heartbeats are measured in ticks, leases in
 * nanoseconds. The defaults suit a server. Each rule beyond standard Raft has its own switch.
 */
public final class Config {
    final long id;
    final Storage storage;
    final int electionTick;
    final int heartbeatTick;
    final long applied;
    final long maxSizePerMessageBytes;
    final long maxCommittedPerReadyBytes;
    final int maxInflightMessages;
    final long maxInflightBytes;
    final long maxUncommittedBytes;
    final int maxPendingReads;
    final boolean preVote;
    final boolean firstElectionByAll;
    final boolean checkQuorum;
    final boolean asyncStorageWrites;
    final boolean stepDownOnRemoval;
    final boolean transferOnRemoval;
    final boolean tellNewerTerm;
    final boolean commitByVote;
    final boolean proposalForwarding;
    final boolean confChangeValidation;
    final ReadOnlyOption readOnlyOption;
    final long priority;
    final boolean leases;
    final long promiseNs;
    final double clockRateError;
    final long marginNs;
    final boolean promiseAtStart;
    final long seed;
    final boolean eagerCommit;
    final int commitStep;
    final boolean batchedAppends;
    final boolean holdUntilDurable;
    final int hibernateAfterTicks;
    final LongPredicate hibernateWithout;
    final LongPredicate withholdLeaseFrom;
    final BooleanSupplier mayCampaign;
    /** Null if terms always rise by one. */
    final BooleanSupplier randomTerms;

    private Config(Builder b) {
        id = b.id;
        storage = b.storage;
        electionTick = b.electionTick;
        heartbeatTick = b.heartbeatTick;
        applied = b.applied;
        maxSizePerMessageBytes = b.maxSizePerMessageBytes;
        maxCommittedPerReadyBytes = b.maxCommittedPerReadyBytes;
        maxInflightMessages = b.maxInflightMessages;
        maxInflightBytes = b.maxInflightBytes;
        maxUncommittedBytes = b.maxUncommittedBytes;
        maxPendingReads = b.maxPendingReads;
        preVote = b.preVote;
        firstElectionByAll = b.firstElectionByAll;
        checkQuorum = b.checkQuorum;
        asyncStorageWrites = b.asyncStorageWrites;
        stepDownOnRemoval = b.stepDownOnRemoval;
        transferOnRemoval = b.transferOnRemoval;
        tellNewerTerm = b.tellNewerTerm;
        commitByVote = b.commitByVote;
        proposalForwarding = b.proposalForwarding;
        confChangeValidation = b.confChangeValidation;
        readOnlyOption = b.readOnlyOption;
        priority = b.priority;
        leases = b.promiseNs > 0;
        promiseNs = b.promiseNs;
        clockRateError = b.clockRateError;
        marginNs = b.marginNs;
        promiseAtStart = b.promiseAtStart;
        seed = b.seed;
        eagerCommit = b.eagerCommit;
        commitStep = b.commitStep;
        batchedAppends = b.batchedAppends;
        holdUntilDurable = b.holdUntilDurable;
        hibernateAfterTicks = b.hibernateAfterTicks;
        hibernateWithout = b.hibernateWithout;
        withholdLeaseFrom = b.withholdLeaseFrom;
        mayCampaign = b.mayCampaign;
        randomTerms = b.randomTerms;
    }

    /**
     * Starts the settings of a peer.
     *
     * @param id the id of this peer, above 0
     * @param storage the stored state of this peer, including its membership
     */
    public static Builder builder(long id, Storage storage) {
        return new Builder(id, storage);
    }

    /** Builder for settings. {@link #build} reports the name of an invalid field. */
    public static final class Builder {
        private final long id;
        private final Storage storage;
        private int electionTick = 10;
        private int heartbeatTick = 1;
        private long applied;
        private long maxSizePerMessageBytes = 1 << 20;
        private long maxCommittedPerReadyBytes = 64L << 20;
        private int maxInflightMessages = 256;
        private long maxInflightBytes;
        private long maxUncommittedBytes = 64L << 20;
        private int maxPendingReads = 4096;
        private boolean preVote = true;
        private boolean firstElectionByAll;
        private boolean checkQuorum = true;
        private boolean asyncStorageWrites;
        private boolean stepDownOnRemoval = true;
        private boolean transferOnRemoval = true;
        private boolean tellNewerTerm = true;
        private boolean commitByVote = true;
        private boolean proposalForwarding = true;
        private boolean confChangeValidation = true;
        private ReadOnlyOption readOnlyOption = ReadOnlyOption.SAFE;
        private long priority;
        private long promiseNs;
        private double clockRateError = 0.05;
        private long marginNs = 1_000_000;
        private boolean promiseAtStart = true;
        private long seed;
        private boolean eagerCommit = true;
        private int commitStep = 1;
        private boolean batchedAppends = true;
        private boolean holdUntilDurable = true;
        private int hibernateAfterTicks;
        private LongPredicate hibernateWithout = peer -> false;
        private LongPredicate withholdLeaseFrom = peer -> false;
        private BooleanSupplier mayCampaign = () -> true;
        private BooleanSupplier randomTerms;

        private Builder(long id, Storage storage) {
            this.id = id;
            this.storage = Objects.requireNonNull(storage, "storage");
        }

        /**
         * The number of ticks without a leader before an election; the actual number is random in {@code [n, 2n)}. The
         * default is 10, with a heartbeat at every tick. Finer ticks would cost each group more calls without any
         * benefit, because heartbeats set the pace.
         */
        public Builder electionTick(int value) {
            electionTick = value;
            return this;
        }

        /** The number of ticks between two heartbeats; 1 by default. */
        public Builder heartbeatTick(int value) {
            heartbeatTick = value;
            return this;
        }

        /** The last entry that the application has applied. Entries up to it are not handed out again. */
        public Builder applied(long value) {
            applied = value;
            return this;
        }

        /** Limit for the bytes of entries in one append. A single larger entry is still sent. */
        public Builder maxSizePerMessageBytes(long value) {
            maxSizePerMessageBytes = value;
            return this;
        }

        /**
         * Limit for the bytes of committed entries that are handed out and not yet applied. A single larger entry is
         * still handed out.
         */
        public Builder maxCommittedPerReadyBytes(long value) {
            maxCommittedPerReadyBytes = value;
            return this;
        }

        /** Limit for the number of appends in flight to one peer. */
        public Builder maxInflightMessages(int value) {
            maxInflightMessages = value;
            return this;
        }

        /** Limit for the bytes of appends in flight to one peer; 0 for no limit. The last append may exceed it. */
        public Builder maxInflightBytes(long value) {
            maxInflightBytes = value;
            return this;
        }

        /** Limit for the bytes of proposals that are not applied yet. Further proposals are rejected. */
        public Builder maxUncommittedBytes(long value) {
            maxUncommittedBytes = value;
            return this;
        }

        /** Limit for ReadIndex requests that wait at a leader. Further requests are dropped. */
        public Builder maxPendingReads(int value) {
            maxPendingReads = value;
            return this;
        }

        /**
         * Whether a peer checks that it could win an election before it raises its term (thesis, section 9.6). Without
         * pre-vote, a removed voter that does not know of its removal keeps raising terms, and a member with a short
         * log can spread these terms to the leader permanently. The user must then stop removed peers.
         */
        public Builder preVote(boolean value) {
            preVote = value;
            return this;
        }

        /**
         * Whether the first election of a group needs the pre-vote of every voter instead of a quorum. Peers that have
         * lost their logs look like a new group. This rule prevents them from electing a leader without the peers that
         * still have the log.
         */
        public Builder firstElectionByAll(boolean value) {
            firstElectionByAll = value;
            return this;
        }

        /** Whether a leader steps down if no quorum has responded for an election timeout. */
        public Builder checkQuorum(boolean value) {
            checkQuorum = value;
            return this;
        }

        /** Whether messages request storing and applying, so that the next Ready does not wait for them. */
        public Builder asyncStorageWrites(boolean value) {
            asyncStorageWrites = value;
            return this;
        }

        /** Whether a leader steps down immediately when it is removed or becomes a learner. */
        public Builder stepDownOnRemoval(boolean value) {
            stepDownOnRemoval = value;
            return this;
        }

        /**
         * Whether a leader appends nothing after its own removal and transfers its leadership when it steps down. The
         * remaining voters then have logs of the same length and can win an election with the vote of the removed
         * leader.
         */
        public Builder transferOnRemoval(boolean value) {
            transferOnRemoval = value;
            return this;
        }

        /**
         * Whether a peer responds to a vote request of an older term, so that the candidate learns the current term.
         */
        public Builder tellNewerTerm(boolean value) {
            tellNewerTerm = value;
            return this;
        }

        /** Whether a rejected vote contains the commit index, so that a candidate learns it without being elected. */
        public Builder commitByVote(boolean value) {
            commitByVote = value;
            return this;
        }

        /** Whether a follower forwards proposals to the leader instead of rejecting them. */
        public Builder proposalForwarding(boolean value) {
            proposalForwarding = value;
            return this;
        }

        /** Whether a leader rejects a membership change while another one is pending. Only tests switch this off. */
        public Builder confChangeValidation(boolean value) {
            confChangeValidation = value;
            return this;
        }

        public Builder readOnlyOption(ReadOnlyOption value) {
            readOnlyOption = value;
            return this;
        }

        /**
         * The priority of this peer as the leader; 0 by default. A voter rejects a candidate of lower priority unless
         * the candidate's log is newer, the voter itself cannot lead now or keeps losing its campaigns, or the candidate
         * is the target of a leader transfer.
         */
        public Builder priority(long value) {
            priority = value;
            return this;
        }

        /**
         * Enables vote promises and leases.
         *
         * @param promisedElectionTimeoutNs the time E for which a peer grants no vote after a message from the leader
         * @param rateError the largest error of a clock's rate
         * @param leaseMarginNs the safety margin by which each lease is shortened
         */
        public Builder leases(long promisedElectionTimeoutNs, double rateError, long leaseMarginNs) {
            promiseNs = promisedElectionTimeoutNs;
            clockRateError = rateError;
            marginNs = leaseMarginNs;
            return this;
        }

        /**
         * Whether this peer waits for the promised election timeout after its start. Set this to false only for a peer
         * that cannot have made a vote promise before: its group has never had a leader, or the peer is the only member
         * of a group whose membership has never changed.
         */
        public Builder promiseAtStart(boolean value) {
            promiseAtStart = value;
            return this;
        }

        /** The seed of the random election timeouts. It should differ between peers and between starts. */
        public Builder seed(long value) {
            seed = value;
            return this;
        }

        /** Whether a leader sends a new commit index immediately instead of with its next append or heartbeat. */
        public Builder eagerCommit(boolean value) {
            eagerCommit = value;
            return this;
        }

        /**
         * An append carries a new commit index only if it has risen by so many entries, so that the follower applies
         * them together. Heartbeats and the appends for lease holders always carry it. Above 1 this requires that
         * {@link #eagerCommit} is off.
         */
        public Builder commitStep(int entries) {
            commitStep = entries;
            return this;
        }

        /**
         * Lets a candidate raise its term by a random step of up to 2<sup>20</sup>, while the supplier returns true. Peers
         * whose storage was set back then do not use a term again, provided that each start has another {@link #seed}. By
         * default, terms rise by one. All peers of the group must have this setting before any supplier returns true.
         */
        public Builder randomTerms(BooleanSupplier isOn) {
            randomTerms = Objects.requireNonNull(isOn, "isOn");
            return this;
        }

        /** Whether all proposals made between two Readies are sent in one append instead of one each. */
        public Builder batchedAppends(boolean value) {
            batchedAppends = value;
            return this;
        }

        /**
         * Whether all messages wait for the fsync, except those of a leader whose term and vote are durable. If off,
         * only votes and acknowledgments wait.
         */
        public Builder holdUntilDurable(boolean value) {
            holdUntilDurable = value;
            return this;
        }

        /**
         * The number of consecutive idle ticks after which the leader hibernates the group (see {@link
         * RawNode#isHibernated}); 0 disables hibernation. All peers should have the same value.
         */
        public Builder hibernateAfterTicks(int value) {
            hibernateAfterTicks = value;
            return this;
        }

        /**
         * Unreachable peers, which may miss entries without keeping the group awake; none by default. The leader
         * evaluates the predicate at ticks. When a peer is reachable again, the user calls {@link RawNode#wake} on
         * groups in which it may have missed entries.
         */
        public Builder hibernateWithout(LongPredicate value) {
            hibernateWithout = Objects.requireNonNull(value, "hibernateWithout");
            return this;
        }

        /**
         * Peers whose requests for a replica lease the leader ignores at present; none by default. A lease that was granted
         * stays valid until it expires, so the answer may change at any time.
         */
        public Builder withholdLeaseFrom(LongPredicate value) {
            withholdLeaseFrom = Objects.requireNonNull(value, "withholdLeaseFrom");
            return this;
        }

        /**
         * Whether the peer may campaign now that its election timeout has passed; always by default. If not, it asks again at
         * the next tick, and still votes. A process with many groups limits its elections in this way.
         */
        public Builder mayCampaign(BooleanSupplier value) {
            mayCampaign = Objects.requireNonNull(value, "mayCampaign");
            return this;
        }

        /**
         * Validates and creates the settings.
         *
         * @throws IllegalArgumentException with the name of the invalid field
         */
        public Config build() {
            check(id > 0, "id must be above 0, is " + id);
            check(heartbeatTick > 0, "heartbeatTick must be above 0, is " + heartbeatTick);
            check(
                    electionTick > heartbeatTick,
                    "electionTick " + electionTick + " must be above heartbeatTick " + heartbeatTick);
            check(preVote || !firstElectionByAll, "firstElectionByAll requires preVote");
            check(applied >= 0, "applied must not be negative, is " + applied);
            check(maxInflightMessages > 0, "maxInflightMessages must be above 0, is " + maxInflightMessages);
            check(
                    maxInflightBytes == 0 || maxInflightBytes >= maxSizePerMessageBytes,
                    "maxInflightBytes " + maxInflightBytes + " must be 0 or at least maxSizePerMessageBytes "
                            + maxSizePerMessageBytes);
            check(maxSizePerMessageBytes >= 0, "maxSizePerMessageBytes must not be negative");
            check(maxCommittedPerReadyBytes > 0, "maxCommittedPerReadyBytes must be above 0");
            check(maxUncommittedBytes > 0, "maxUncommittedBytes must be above 0");
            check(commitStep > 0, "commitStep must be above 0, is " + commitStep);
            check(commitStep == 1 || !eagerCommit, "a commitStep above 1 requires that eagerCommit is off");
            check(maxPendingReads > 0, "maxPendingReads must be above 0");
            check(promiseNs >= 0, "promisedElectionTimeoutNs must not be negative");
            check(clockRateError >= 0 && clockRateError < 0.5, "clockRateError must be in [0, 0.5)");
            check(hibernateAfterTicks >= 0, "hibernateAfterTicks must not be negative, is " + hibernateAfterTicks);
            check(marginNs >= 0, "marginNs must not be negative");
            check(
                    promiseNs == 0 || marginNs < promiseNs * (1 - clockRateError) / (1 + clockRateError),
                    "marginNs " + marginNs + " is too large: no lease remains with promisedElectionTimeoutNs "
                            + promiseNs);
            check(promiseNs == 0 || holdUntilDurable, "leases require holdUntilDurable");
            check(
                    readOnlyOption != ReadOnlyOption.LEASE_BASED || checkQuorum,
                    "readOnlyOption LEASE_BASED requires checkQuorum");
            return new Config(this);
        }

        private static void check(boolean condition, String message) {
            if (!condition) {
                throw new IllegalArgumentException("Raft configuration: " + message);
            }
        }
    }
}
