package org.flotilladb.raft;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Defects of lease implementations, most of them known from other libraries. Each scenario ends in a stale read if a
 * safety rule is off, and in none if the rule is on. The switches are in this test, not in the library: a scenario
 * changes messages or settings, or its caller skips a required step.
 */
@DisplayName("Known defects of lease implementations")
class LeaseHoleTest {
    private static final long E_NS = RaftTestGroup.PROMISE_NS;
    private static final long MS = 1_000_000L;

    @ParameterizedTest
    @EnumSource
    void ruleOnPreventsStaleRead(Hole hole) throws Exception {
        assertFalse(hole.scenario.staleRead(true), "a read returned an old value");
    }

    @ParameterizedTest
    @EnumSource
    void ruleOffAllowsStaleRead(Hole hole) throws Exception {
        assertTrue(
                hole.scenario.staleRead(false),
                "no read returned an old value, so the scenario does not test the rule");
    }

    // ---- scenarios --------------------------------------------------------------------------------------------------

    private static boolean restartForgetsPromise(boolean ruleOn) throws ProposalDroppedException {
        boolean[] restarted = new boolean[1];
        RaftTestGroup group = ledByPeer1(RaftTestGroup.of(
                3, builder -> leases(builder, E_NS, RaftTestGroup.RATE_ERROR).promiseAtStart(restarted[0] && ruleOn)));
        expireVotePromiseOfPeer3(group);
        restarted[0] = true;
        group.restart(2);
        return readIsStaleAfterElectionOfPeer3(group, group.node(1).leaseUntilNs());
    }

    private static boolean restartForgetsLength(boolean ruleOn) throws ProposalDroppedException {
        long[] promiseNs = {4 * E_NS};
        boolean[] restarted = new boolean[1];
        RaftTestGroup group = ledByPeer1(RaftTestGroup.of(
                3,
                builder ->
                        leases(builder, promiseNs[0], RaftTestGroup.RATE_ERROR).promiseAtStart(restarted[0])));
        cut(group, 1, 3);
        group.ticks(45);
        restarted[0] = true;
        promiseNs[0] = E_NS;
        if (!ruleOn) {
            HardState state = group.peer(2).storage.hardState();
            group.peer(2).storage.setHardState(new HardState(state.term(), state.vote(), state.commit()));
        }
        group.restart(2);
        group.nowNs += E_NS + MS;
        return readIsStaleAfterElectionOfPeer3(group, group.node(1).leaseUntilNs());
    }

    private static boolean preVoteAlone(boolean ruleOn) throws ProposalDroppedException {
        RaftTestGroup group = ledByPeer1(RaftTestGroup.of(
                3,
                builder -> leases(builder, E_NS, RaftTestGroup.RATE_ERROR)
                        .promiseAtStart(false)
                        .preVote(false)
                        .electionTick(100)));
        expireVotePromiseOfPeer3(group);
        group.isolate(1);
        group.node(3).campaign(group.nowNs);
        group.peer(3).handleAll();
        for (Message m : group.takeWire()) {
            // Vote promises do not prevent a vote for the target of a leader transfer.
            boolean request = m.type() == MessageType.VOTE;
            group.deliver(
                    !request || ruleOn
                            ? m
                            : Message.to(m.to(), m.type())
                                    .from(m.from())
                                    .term(m.term())
                                    .log(m.logTerm(), m.index())
                                    .transferFlag(true)
                                    .build());
        }
        group.settle();
        return readIsStaleAfterElectionOfPeer3(group, group.node(1).leaseUntilNs());
    }

    private static boolean countedFromArrival(boolean ruleOn) throws ProposalDroppedException {
        RaftTestGroup group = ledByPeer1(withLeases());
        long sentNs = group.nowNs;
        group.node(1).tick(sentNs);
        group.node(1).tick(sentNs);
        group.peer(1).handleAll();
        group.takeWire().forEach(group::deliver);
        group.peer(2).handleAll();
        List<Message> answers = group.takeWire();
        group.nowNs = sentNs + E_NS * 9 / 10;
        for (Message m : answers) {
            group.deliver(Message.to(m.to(), m.type())
                    .from(m.from())
                    .term(m.term())
                    .context(m.context())
                    .lease(ruleOn ? m.sentNs() : group.nowNs, m.promiseNs())
                    .build());
        }
        group.nowNs = sentNs + E_NS + MS;
        return readIsStaleAfterElectionOfPeer3(group, group.node(1).leaseUntilNs());
    }

    private static boolean wallClock(boolean ruleOn) throws ProposalDroppedException {
        RaftTestGroup group = ledByPeer1(withLeases());
        group.nowNs += E_NS + MS;
        if (!ruleOn) {
            // The wall clock was set back.
            group.clock(1, ns -> ns - E_NS);
        }
        return readIsStaleAfterElectionOfPeer3(group, group.node(1).leaseUntilNs());
    }

    private static boolean clockRates(boolean ruleOn) throws ProposalDroppedException {
        double trusted = ruleOn ? RaftTestGroup.RATE_ERROR : 0;
        RaftTestGroup group =
                RaftTestGroup.of(3, builder -> leases(builder, E_NS, trusted).promiseAtStart(false));
        group.clock(1, ns -> (long) (ns * (1 - RaftTestGroup.RATE_ERROR)));
        group.clock(2, ns -> (long) (ns * (1 + RaftTestGroup.RATE_ERROR)));
        group.clock(3, ns -> (long) (ns * (1 + RaftTestGroup.RATE_ERROR)));
        ledByPeer1(group);
        group.nowNs += (long) (E_NS / (1 + RaftTestGroup.RATE_ERROR)) + MS;
        return readIsStaleAfterElectionOfPeer3(group, group.node(1).leaseUntilNs());
    }

    private static boolean suspended(boolean ruleOn) throws ProposalDroppedException {
        RaftTestGroup group = ledByPeer1(withLeases());
        long stoodStillNs = 2 * E_NS;
        group.clock(1, ns -> ns - stoodStillNs);
        group.nowNs += stoodStillNs;
        if (ruleOn) {
            group.node(1).suspectClock(group.clock(1));
        }
        return readIsStaleAfterElectionOfPeer3(group, group.node(1).leaseUntilNs());
    }

    private static boolean transfer(boolean ruleOn) throws ProposalDroppedException {
        RaftTestGroup group = ledByPeer1(withLeases());
        long beforeNs = group.node(1).leaseUntilNs();
        group.node(1).transferLeader(3, group.nowNs);
        group.peer(1).handleAll();
        group.takeWire().forEach(group::deliver);
        return readIsStaleAfterElectionOfPeer3(group, ruleOn ? group.node(1).leaseUntilNs() : beforeNs);
    }

    private static boolean leaderBehindReplica(boolean ruleOn) throws ProposalDroppedException {
        RaftTestGroup group = withHolder();
        group.peer(1).propose("new");
        group.peer(1).handle();
        group.takeWire().forEach(group::deliver);
        group.peer(2).handleAll();
        group.peer(3).handleAll();
        group.takeWire().forEach(group::deliver);
        // The leader commits the entry and announces it, but applies it slowly.
        Ready slow = group.node(1).ready();
        slow.messagesBeforePersist().forEach(group::deliver);
        group.peer(3).handleAll();
        assertTrue(group.peer(3).applied.contains("new"));
        assertTrue(group.nowNs < group.node(3).replicaLeaseUntilNs(), "the replica may serve reads");
        boolean lease = group.nowNs < group.node(1).leaseUntilNs();
        boolean waits = ruleOn && group.node(1).appliedIndex() < group.node(1).commitIndex();
        return lease && !waits && !group.peer(1).applied.contains("new");
    }

    private static boolean holderForgotten(boolean ruleOn) throws ProposalDroppedException {
        RaftTestGroup group = withHolder();
        ReplicaLease[] granted = new ReplicaLease[1];
        group.filter(message -> {
            granted[0] = message.to() == 3 && message.replicaLease() != null ? message.replicaLease() : granted[0];
            return true;
        });
        group.ticks(2);
        group.isolate(3);
        if (!ruleOn) {
            group.deliver(Message.to(1, MessageType.HEARTBEAT_RESP)
                    .from(3)
                    .term(group.node(1).term())
                    .replicaLease(ReplicaLease.of(
                            ReplicaLease.Kind.GIVE_BACK, granted[0].incarnation(), granted[0].number() + 1))
                    .build());
        }
        group.peer(1).propose("new");
        group.settle();
        assertTrue(group.nowNs < group.node(3).replicaLeaseUntilNs());
        return group.peer(1).applied.contains("new") && !group.peer(3).applied.contains("new");
    }

    // ---- shared steps -----------------------------------------------------------------------------------------------

    private static Config.Builder leases(Config.Builder builder, long promiseNs, double rateError) {
        return builder.leases(promiseNs, rateError, RaftTestGroup.MARGIN_NS);
    }

    private static RaftTestGroup withLeases() {
        return RaftTestGroup.withLeases(3);
    }

    /** Peer 1 leads. A heartbeat round has just renewed its lease. */
    private static RaftTestGroup ledByPeer1(RaftTestGroup group) throws ProposalDroppedException {
        group.elect(1);
        group.peer(1).propose("old");
        group.settle();
        group.ticks(4);
        assertTrue(group.clock(1) < group.node(1).leaseUntilNs(), "peer 1 has a lease");
        return group;
    }

    private static RaftTestGroup withHolder() throws ProposalDroppedException {
        RaftTestGroup group = ledByPeer1(withLeases());
        group.node(3).wantReplicaLease(true);
        group.ticks(4);
        assertTrue(group.nowNs < group.node(3).replicaLeaseUntilNs(), "peer 3 has a replica lease");
        return group;
    }

    private static void cut(RaftTestGroup group, long one, long other) {
        Predicate<Message> between = m -> (m.from() == one && m.to() == other) || (m.from() == other && m.to() == one);
        group.filter(between.negate());
    }

    /** The vote promise of peer 3 has expired, because peer 1 did not reach it. The lease depends on peer 2. */
    private static void expireVotePromiseOfPeer3(RaftTestGroup group) {
        cut(group, 1, 3);
        group.ticks(14);
        assertTrue(group.nowNs < group.node(1).leaseUntilNs());
    }

    /**
     * Isolates peer 1. Peer 3 campaigns and, if elected, acknowledges a write. Then peer 1 reads under the lease that
     * it believes to have. Returns whether the read misses the write.
     */
    private static boolean readIsStaleAfterElectionOfPeer3(RaftTestGroup group, long leaseUntilNs)
            throws ProposalDroppedException {
        group.isolate(1);
        group.node(3).campaign(group.clock(3));
        group.settle();
        if (group.node(3).isLeader()) {
            group.peer(3).propose("new");
            group.settle();
        }
        boolean acknowledged = group.peer(3).applied.contains("new");
        boolean served = group.node(1).isLeader() && group.clock(1) < leaseUntilNs;
        return served && acknowledged && !group.peer(1).applied.contains("new");
    }

    /** A scenario. Returns whether a read returned an old value. */
    private interface Scenario {
        boolean staleRead(boolean ruleOn) throws ProposalDroppedException;
    }

    enum Hole {
        /** etcd, raft-rs, MicroRaft, Ratis, OpenRaft. */
        RESTARTED_VOTER_FORGETS_ITS_PROMISE(LeaseHoleTest::restartForgetsPromise),
        RESTARTED_VOTER_SHORTENS_ITS_PROMISE(LeaseHoleTest::restartForgetsLength),
        /** JRaft. */
        PRE_VOTE_REPLACES_PROMISE(LeaseHoleTest::preVoteAlone),
        /** MicroRaft. */
        LEASE_STARTS_WHEN_RESPONSE_ARRIVES(LeaseHoleTest::countedFromArrival),
        /** MicroRaft. */
        LEASE_USES_WALL_CLOCK(LeaseHoleTest::wallClock),
        CLOCK_RATE_ERROR_IS_IGNORED(LeaseHoleTest::clockRates),
        SUSPENDED_MACHINE_KEEPS_ITS_LEASE(LeaseHoleTest::suspended),
        LEADER_KEEPS_ITS_LEASE_DURING_TRANSFER(LeaseHoleTest::transfer),
        /** TiKV, issue 16069. */
        LEADER_READS_BEFORE_APPLYING_COMMITTED_ENTRIES(LeaseHoleTest::leaderBehindReplica),
        WRITE_COMMITS_WITHOUT_LEASE_HOLDER(LeaseHoleTest::holderForgotten);

        private final Scenario scenario;

        Hole(Scenario scenario) {
            this.scenario = scenario;
        }
    }
}
