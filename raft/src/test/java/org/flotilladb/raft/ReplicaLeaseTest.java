package org.flotilladb.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.flotilladb.raft.ConfChange.Kind;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("Replica leases")
class ReplicaLeaseTest {

    @Test
    void replicaWithoutRequestGetsNoLease() {
        RaftTestGroup group = withHolder();
        assertEquals(Long.MIN_VALUE, group.node(2).replicaLeaseUntilNs());
        assertEquals(Long.MIN_VALUE, group.node(1).replicaLeaseUntilNs(), "the leader uses its leader lease");
    }

    @Test
    void holderDoesNotAcknowledgeANoticeOfTheCommit() throws Exception {
        RaftTestGroup group = ledByPeer1(
                ConfState.ofVoters(1L, 2L, 3L),
                3,
                builder -> builder.eagerCommit(false).batchedAppends(true));
        group.node(3).wantReplicaLease(true);
        group.ticks(4);
        List<MessageType> ofHolder = new ArrayList<>();
        group.filter(message -> (message.from() != 3 && message.to() != 3) || ofHolder.add(message.type()));
        group.node(1).propose(new byte[1]);
        group.settle();
        assertEquals(List.of(MessageType.APP, MessageType.APP_RESP, MessageType.APP), ofHolder);
    }

    @Test
    void firstLeaseArrivesWithoutATick() {
        RaftTestGroup group = withHolder();
        group.node(2).requestReplicaLease(group.nowNs);
        group.settle();
        assertTrue(holds(group, 2));
    }

    @Test
    void hibernatedGroupGrantsALeaseWithoutATick() {
        RaftTestGroup group = hibernated(ConfState.ofVoters(1L, 2L, 3L, 4L, 5L), 5);
        assertTrue(group.node(1).leaseUntilNs() < group.nowNs, "the lease of the leader has expired");
        group.node(3).requestReplicaLease(group.nowNs);
        group.settle();
        assertTrue(holds(group, 3));
    }

    @Test
    void leaderWithoutMajoritySendsOneEarlyHeartbeatInEachRound() {
        RaftTestGroup group = hibernated(ConfState.of(List.of(1L, 2L), List.of(3L)), 3);
        int[] heartbeats = new int[1];
        group.filter(message -> {
            heartbeats[0] += message.type() == MessageType.HEARTBEAT && message.to() == 3 ? 1 : 0;
            return message.to() != 2;
        });
        group.node(3).requestReplicaLease(group.nowNs);
        group.settle();
        assertEquals(1, heartbeats[0]);
        assertFalse(holds(group, 3));
    }

    @Test
    void withheldLeaseDelaysCommitsUntilItExpires() throws Exception {
        Set<Long> withheld = new HashSet<>();
        RaftTestGroup group =
                ledByPeer1(ConfState.ofVoters(1L, 2L, 3L), 3, builder -> builder.withholdLeaseFrom(withheld::contains));
        group.node(3).wantReplicaLease(true);
        group.ticks(4);
        withheld.add(3L);
        group.filter(message -> message.to() != 3 || message.type() != MessageType.APP);
        group.node(1).propose(new byte[1]);
        group.ticks(2);
        assertTrue(holds(group, 3));
        assertTrue(group.node(1).commitIndex() < group.node(1).lastIndex());

        group.filter(message -> true);
        group.ticks(12);
        assertFalse(holds(group, 3));
        withheld.clear();
        group.ticks(4);
        assertTrue(holds(group, 3));
    }

    @Test
    void leaseExpiresWhenRequestsStop() {
        RaftTestGroup group = withHolder();
        group.node(3).wantReplicaLease(false);
        group.ticks(12);
        assertFalse(holds(group, 3));
    }

    @Test
    void leaseIsNotRenewedWhileAnUncommittedEntryIsMissing() throws Exception {
        RaftTestGroup group = withHolder();
        group.filter(message -> message.entries().isEmpty());
        group.node(1).propose(new byte[1]);
        group.ticks(12);
        assertTrue(group.nowNs < group.node(1).leaseUntilNs(), "the heartbeats pass");
        assertFalse(holds(group, 3));
        group.filter(message -> true);
        group.ticks(4);
        assertTrue(holds(group, 3));
    }

    @Test
    void leaseEndsBeforeLeaderLease() {
        RaftTestGroup group = withHolder();
        assertTrue(group.node(3).replicaLeaseUntilNs() <= group.node(1).leaseUntilNs());
    }

    @Test
    void renewalLosesNoTimeWhileItsRequestWaitsForTheHeartbeat() {
        RaftTestGroup group = withHolder();
        long leaderUntilNs = group.node(1).leaseUntilNs();
        group.tick();
        assertEquals(leaderUntilNs - RaftTestGroup.MARGIN_NS, group.node(3).replicaLeaseUntilNs());
    }

    @Test
    void leaseOfLearnerEndsBeforeLeaderLease() {
        RaftTestGroup group =
                ledByPeer1(ConfState.of(java.util.List.of(1L, 2L, 3L), java.util.List.of(4L)), 4, builder -> {});
        group.node(4).wantReplicaLease(true);
        group.ticks(4);
        assertTrue(holds(group, 4));
        long leaderUntilNs = group.node(1).leaseUntilNs();
        group.filter(message -> message.from() + message.to() == 1 + 4);
        for (int i = 0; i < 30; i++) {
            group.tick();
            assertTrue(group.node(4).replicaLeaseUntilNs() <= leaderUntilNs, "after " + i + " ticks");
        }
    }

    @Test
    void leaseFromSingleVoterEndsBeforeItsVotePromiseAfterRestart() {
        RaftTestGroup group = ledByPeer1(ConfState.of(List.of(1L), List.of(2L)), 2, builder -> {});
        group.node(2).wantReplicaLease(true);
        long[] longestNs = new long[1];
        group.filter(message -> {
            if (message.type() == MessageType.HEARTBEAT && message.replicaLease() != null) {
                longestNs[0] = Math.max(longestNs[0], message.replicaLease().durationNs());
            }
            return true;
        });
        group.ticks(6);
        assertTrue(group.nowNs < group.node(2).replicaLeaseUntilNs());
        // A learner with the slowest clock requests a lease just before the grant. The leader has the fastest clock and
        // restarts just after the grant.
        double lastsNs = longestNs[0] / (1 - RaftTestGroup.RATE_ERROR);
        assertTrue(lastsNs <= RaftTestGroup.PROMISE_NS / (1 + RaftTestGroup.RATE_ERROR), longestNs[0] + " ns granted");
    }

    @Test
    void onlyALeaseHolderLearnsEachCommitAtOnce() throws Exception {
        RaftTestGroup group = ledByPeer1(
                ConfState.ofVoters(1L, 2L, 3L),
                3,
                builder -> builder.eagerCommit(false).commitStep(4));
        group.node(3).wantReplicaLease(true);
        group.ticks(4);
        long before = group.node(2).commitIndex();
        List<Long> steps = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            group.peer(1).propose("x");
            group.settle();
            assertEquals(group.node(1).commitIndex(), group.node(3).commitIndex());
            steps.add(group.node(2).commitIndex() - before);
        }
        assertEquals(List.of(0L, 0L, 0L, 0L, 4L, 4L), steps);
        group.tick();
        assertEquals(before + 6, group.node(2).commitIndex(), "a heartbeat brings the rest");

        group.peer(1).propose("awaited by a reader");
        group.settle();
        group.node(1).skipCommitStep();
        group.peer(1).propose("x");
        group.settle();
        assertEquals(before + 7, group.node(2).commitIndex());
    }

    @Test
    void commitWaitsForLeaseHolder() throws Exception {
        RaftTestGroup group = withHolder();
        long committed = group.node(1).commitIndex();
        group.isolate(3);
        group.peer(1).propose("x");
        group.settle();
        assertEquals(
                committed, group.node(1).commitIndex(), "the lease holder lacks the entry that peers 1 and 2 have");
        int ticks = 0;
        while (group.node(1).commitIndex() == committed) {
            assertTrue(ticks++ < 20, "an unreachable lease holder delays writes only until its lease expires");
            assertTrue(ticks > 10 || !holds(group, 3) || group.node(1).commitIndex() == committed);
            group.tick();
        }
        assertFalse(holds(group, 3));
    }

    @Test
    void releasedLeaseDoesNotDelayWrites() throws Exception {
        RaftTestGroup group = withHolder();
        group.node(3).wantReplicaLease(false);
        group.node(3).releaseReplicaLease(group.nowNs);
        group.settle();
        assertEquals(Long.MIN_VALUE, group.node(3).replicaLeaseUntilNs());
        long committed = group.node(1).commitIndex();
        group.isolate(3);
        group.peer(1).propose("x");
        group.settle();
        assertEquals(committed + 1, group.node(1).commitIndex());
    }

    @Test
    void grantAfterReleaseIsIgnored() {
        RaftTestGroup group = withHolder();
        Message[] late = new Message[1];
        group.filter(message -> {
            boolean grant =
                    message.replicaLease() != null && message.replicaLease().kind() == ReplicaLease.Kind.GRANT;
            late[0] = grant ? message : late[0];
            return !grant;
        });
        group.ticks(4);
        group.node(3).releaseReplicaLease(group.nowNs);
        group.deliver(late[0]);
        assertEquals(Long.MIN_VALUE, group.node(3).replicaLeaseUntilNs());
    }

    @Test
    void repeatedGrantIsIgnored() {
        RaftTestGroup group = withHolder();
        Message[] grant = new Message[1];
        group.filter(message -> {
            if (message.replicaLease() != null && message.replicaLease().kind() == ReplicaLease.Kind.GRANT) {
                grant[0] = message;
            }
            return true;
        });
        group.ticks(4);
        long untilNs = group.node(3).replicaLeaseUntilNs();
        group.nowNs += 100;
        group.deliver(grant[0]);
        assertEquals(untilNs, group.node(3).replicaLeaseUntilNs());
    }

    @Test
    void grantToEarlierIncarnationIsIgnored() {
        RaftTestGroup group = withHolder();
        Message[] grant = new Message[1];
        group.filter(message -> {
            if (message.replicaLease() != null && message.replicaLease().kind() == ReplicaLease.Kind.GRANT) {
                grant[0] = message;
                return false;
            }
            return true;
        });
        group.ticks(4);
        RawNode again = new RawNode(
                Config.builder(3, group.peer(3).storage)
                        .applied(group.node(3).appliedIndex())
                        .leases(RaftTestGroup.PROMISE_NS, RaftTestGroup.RATE_ERROR, RaftTestGroup.MARGIN_NS)
                        .seed(77)
                        .build(),
                group.nowNs);
        again.wantReplicaLease(true);
        // The new incarnation has sent as many requests as the earlier one.
        Message heartbeat = Message.to(3, MessageType.HEARTBEAT)
                .from(1)
                .term(grant[0].term())
                .build();
        for (long number = 0; number < grant[0].replicaLease().number(); number++) {
            again.step(heartbeat, group.nowNs);
        }
        again.step(grant[0], group.nowNs);
        assertEquals(Long.MIN_VALUE, again.replicaLeaseUntilNs());
    }

    @Test
    void delayedRequestAndReleaseDoNotEndNewerLease() throws Exception {
        RaftTestGroup group = withHolder();
        List<Message> asked = new ArrayList<>();
        group.filter(message -> {
            if (message.from() == 3 && message.replicaLease() != null) {
                asked.add(message);
            }
            return true;
        });
        group.ticks(2);
        group.node(3).releaseReplicaLease(group.nowNs);
        group.settle();
        Message oldQuestion = asked.get(0);
        Message givenBack = asked.get(asked.size() - 1);
        assertEquals(ReplicaLease.Kind.GIVE_BACK, givenBack.replicaLease().kind());
        group.ticks(4);
        assertTrue(holds(group, 3));
        // The network repeats both messages. The heartbeat round between them grants the old request.
        group.deliver(oldQuestion);
        group.filter(message -> message.from() != 3);
        group.ticks(2);
        group.deliver(givenBack);
        group.isolate(3);
        long committed = group.node(1).commitIndex();
        group.peer(1).propose("x");
        group.settle();
        assertTrue(holds(group, 3));
        assertEquals(committed, group.node(1).commitIndex());
    }

    @Test
    void laggingReplicaGetsNoLease() throws Exception {
        RaftTestGroup group = withHolder();
        group.node(3).wantReplicaLease(false);
        group.ticks(12);
        group.node(3).wantReplicaLease(true);
        // Peer 3 receives heartbeats but no appends.
        group.filter(message -> message.type() != MessageType.APP || message.to() != 3);
        for (int i = 0; i < 20; i++) {
            group.peer(1).propose("x" + i);
            group.tick();
        }
        assertFalse(holds(group, 3));
        assertEquals(group.node(1).lastIndex(), group.node(1).commitIndex(), "the replica does not delay writes");
        group.heal();
        group.ticks(6);
        assertTrue(holds(group, 3));
    }

    @Test
    void leaseIsNotUsedDuringSnapshotIngestion() {
        RaftTestGroup group = withHolder();
        group.node(3).holdApplying(true, group.nowNs);
        assertFalse(holds(group, 3));
        group.node(3).holdApplying(false, group.nowNs);
        assertTrue(holds(group, 3));
    }

    /** Records the leases that the leader grants to peer 3 from now on, whether or not the grants arrive. */
    private static List<Message> grantsTo3(RaftTestGroup group, boolean arrive, Predicate<Message> also) {
        List<Message> grants = new ArrayList<>();
        group.filter(message -> {
            boolean grant = message.to() == 3
                    && message.replicaLease() != null
                    && message.replicaLease().kind() == ReplicaLease.Kind.GRANT;
            if (grant) {
                grants.add(message);
            }
            return also.test(message) && (arrive || !grant);
        });
        return grants;
    }

    @Test
    void probedReplicaGetsNoLease() {
        RaftTestGroup group = withHolder();
        group.node(1).reportUnreachable(3);
        List<Message> grants = grantsTo3(group, true, message -> message.type() != MessageType.APP);
        group.ticks(20);
        assertEquals(List.of(), grants);
        group.heal();
        group.ticks(4);
        assertTrue(holds(group, 3));
    }

    @Test
    void jointConfigurationPreventsGrants() throws Exception {
        RaftTestGroup group = withHolder();
        group.node(3).releaseReplicaLease(group.nowNs);
        group.settle();
        group.node(1)
                .proposeConfChange(ConfChange.of(
                        ConfChange.Transition.JOINT_EXPLICIT, List.of(new ConfChange.Single(Kind.ADD_VOTER, 4))));
        List<Message> grants = grantsTo3(group, true, message -> true);
        group.settle();
        group.ticks(20);
        assertEquals(List.of(1L, 2L, 3L), group.members(1).votersOutgoing());
        assertEquals(List.of(), grants);
        group.node(1).proposeConfChange(ConfChange.leaveJoint());
        group.settle();
        group.ticks(6);
        assertTrue(holds(group, 3));
    }

    @Test
    void leaderWithoutLeaseGrantsNoLease() {
        RaftTestGroup group = withHolder();
        List<Message> grants = grantsTo3(group, true, message -> true);
        // Peer 3 has sent a request that the next heartbeat would grant, but the leader's own lease has expired.
        group.node(1).suspectClock(group.nowNs);
        assertEquals(Long.MIN_VALUE, group.node(1).leaseUntilNs());
        group.node(1).tick(group.nowNs);
        group.node(1).tick(group.nowNs);
        group.peer(1).handleAll();
        assertTrue(group.takeWire().stream().anyMatch(message -> message.type() == MessageType.HEARTBEAT));
        assertEquals(List.of(), grants);
    }

    @Test
    void leaderCountsLeaseForSlowestReplicaClock() throws Exception {
        RaftTestGroup group = RaftTestGroup.joinable(
                ConfState.ofVoters(1L, 2L, 3L),
                3,
                builder -> builder.leases(RaftTestGroup.PROMISE_NS, RaftTestGroup.RATE_ERROR, 0)
                        .promiseAtStart(false));
        group.clock(1, ns -> (long) (ns * (1 + RaftTestGroup.RATE_ERROR)));
        group.clock(3, ns -> (long) (ns * (1 - RaftTestGroup.RATE_ERROR)));
        group.elect(1);
        group.node(3).wantReplicaLease(true);
        group.ticks(3);
        // The request arrives immediately, and the next heartbeat grants it at the same time.
        for (int i = 0; i < 4; i++) {
            group.node(1).tick(group.clock(1));
            group.settle();
        }
        long holdsUntilNs = (long) (group.node(3).replicaLeaseUntilNs() / (1 - RaftTestGroup.RATE_ERROR));
        assertTrue(group.nowNs < holdsUntilNs);
        group.isolate(3);
        group.peer(1).propose("x");
        group.settle();
        group.nowNs = holdsUntilNs - 1000;
        long index = group.node(1).lastIndex();
        group.node(1).tick(group.clock(1));
        group.settle();
        assertTrue(group.node(1).commitIndex() < index, "peer 3 may still read");
        group.nowNs = holdsUntilNs + RaftTestGroup.PROMISE_NS;
        group.node(1).tick(group.clock(1));
        group.settle();
        assertEquals(index, group.node(1).commitIndex());
    }

    @Test
    void replicaCountsLeaseFromRequestMinusMargin() {
        RaftTestGroup group = withHolder();
        group.node(3).releaseReplicaLease(group.nowNs);
        group.settle();
        TreeMap<Long, Long> askedNs = new TreeMap<>();
        List<Message> grants = grantsTo3(group, false, message -> {
            ReplicaLease lease = message.replicaLease();
            if (lease != null && lease.kind() == ReplicaLease.Kind.ASK) {
                askedNs.put(lease.number(), group.nowNs);
            }
            return true;
        });
        group.ticks(6);
        Message grant = grants.get(grants.size() - 1);
        group.nowNs += 77;
        group.deliver(grant);
        ReplicaLease lease = grant.replicaLease();
        assertEquals(
                askedNs.get(lease.number()) + lease.durationNs() - RaftTestGroup.MARGIN_NS,
                group.node(3).replicaLeaseUntilNs());
    }

    @Test
    void grantIsUsableWhenItsIndexIsApplied() {
        RaftTestGroup group = withHolder();
        group.node(3).releaseReplicaLease(group.nowNs);
        group.settle();
        List<Message> grants = grantsTo3(group, false, message -> true);
        group.ticks(4);
        Message grant = grants.get(grants.size() - 1);
        ReplicaLease lease = grant.replicaLease();
        group.deliver(Message.to(3, MessageType.HEARTBEAT)
                .from(1)
                .term(grant.term())
                .commit(grant.commit())
                .replicaLease(new ReplicaLease(
                        lease.kind(), lease.incarnation(), lease.number(), lease.durationNs(), lease.index() + 1))
                .build());
        assertEquals(Long.MIN_VALUE, group.node(3).replicaLeaseUntilNs());
    }

    @Test
    void grantAfterRevocationIsIgnored() {
        RaftTestGroup group = withHolder();
        List<Message> grants = grantsTo3(group, false, message -> true);
        group.ticks(4);
        Message grant = grants.get(grants.size() - 1);
        ReplicaLease lease = grant.replicaLease();
        group.deliver(Message.to(3, MessageType.HEARTBEAT)
                .from(1)
                .term(grant.term())
                .replicaLease(ReplicaLease.of(ReplicaLease.Kind.TAKE_BACK, lease.incarnation(), lease.number()))
                .build());
        group.deliver(grant);
        assertEquals(Long.MIN_VALUE, group.node(3).replicaLeaseUntilNs());
    }

    @Test
    void voteEndsLease() {
        RaftTestGroup group = withHolder();
        group.nowNs += 1;
        group.deliver(Message.to(3, MessageType.VOTE)
                .from(2)
                .term(group.node(3).term() + 1)
                .log(99, 99)
                .transferFlag(true)
                .build());
        assertEquals(Long.MIN_VALUE, group.node(3).replicaLeaseUntilNs());
    }

    @Test
    void newerTermEndsLease() {
        RaftTestGroup group = withHolder();
        group.deliver(Message.to(3, MessageType.HEARTBEAT)
                .from(2)
                .term(group.node(3).term() + 1)
                .build());
        assertEquals(Role.FOLLOWER, group.node(3).role());
        assertEquals(Long.MIN_VALUE, group.node(3).replicaLeaseUntilNs());
    }

    @Test
    void voteInSameTermEndsLease() {
        RaftTestGroup group = ledByPeer1(ConfState.of(List.of(1L, 2L), List.of(3L)), 3, builder -> {});
        group.node(3).wantReplicaLease(true);
        group.ticks(4);
        assertTrue(holds(group, 3));
        long term = group.node(3).term();
        group.node(3).forgetLeader();
        group.deliver(Message.to(3, MessageType.VOTE)
                .from(2)
                .term(term)
                .log(99, 99)
                .transferFlag(true)
                .build());
        assertEquals(2, group.node(3).status().hardState().vote());
        assertEquals(Long.MIN_VALUE, group.node(3).replicaLeaseUntilNs());
    }

    @Test
    void transferRevokesLeaseFirst() {
        RaftTestGroup group = withHolder();
        boolean[] handedOver = new boolean[1];
        group.filter(message -> {
            handedOver[0] |= message.type() == MessageType.TIMEOUT_NOW;
            return message.type() != MessageType.HEARTBEAT_RESP || message.from() != 3;
        });
        group.node(1).transferLeader(2, group.nowNs);
        group.settle();
        assertEquals(Long.MIN_VALUE, group.node(3).replicaLeaseUntilNs(), "taken back");
        assertFalse(handedOver[0], "the leader has not received the release yet");
        group.heal();
        group.ticks(3);
        assertEquals(2, group.leader());
    }

    @Test
    void membershipChangeRevokesLeaseFirst() throws Exception {
        RaftTestGroup group = withHolder();
        ConfChange change = ConfChange.one(Kind.ADD_LEARNER, 4);
        assertThrows(ProposalDroppedException.class, () -> group.node(1).proposeConfChange(change));
        group.settle();
        assertEquals(Long.MIN_VALUE, group.node(3).replicaLeaseUntilNs());
        group.node(1).proposeConfChange(change);
        group.settle();
        assertEquals(java.util.List.of(4L), group.members(1).learners());
    }

    @Test
    void lateRetryOfMembershipChangeFindsNoNewLeases() throws Exception {
        RaftTestGroup group = withHolder();
        ConfChange change = ConfChange.one(Kind.ADD_LEARNER, 4);
        assertThrows(ProposalDroppedException.class, () -> group.node(1).proposeConfChange(change));
        group.ticks(25);
        group.node(1).proposeConfChange(change);
        group.settle();
        assertEquals(java.util.List.of(4L), group.members(1).learners());
        group.ticks(4);
        assertTrue(holds(group, 3), "grants resume immediately");
    }

    @Test
    void grantsResumeWhenMembershipChangeIsNotRetried() {
        RaftTestGroup group = withHolder();
        ConfChange change = ConfChange.one(Kind.ADD_LEARNER, 4);
        assertThrows(ProposalDroppedException.class, () -> group.node(1).proposeConfChange(change));
        group.ticks(50);
        assertTrue(holds(group, 3));
    }

    @Test
    void suspectedClockEndsLeasesAndRenewsVotePromise() {
        RaftTestGroup group = withHolder();
        group.node(3).suspectClock(group.nowNs);
        assertEquals(Long.MIN_VALUE, group.node(3).replicaLeaseUntilNs());
        group.node(1).suspectClock(group.nowNs);
        assertEquals(Long.MIN_VALUE, group.node(1).leaseUntilNs());
        group.node(2).suspectClock(group.nowNs);
        group.isolate(1);
        group.node(2).campaign(group.nowNs);
        assertEquals(Role.FOLLOWER, group.node(2).role());
    }

    @Test
    void renewalDoesNotWaitForNewEntries() throws Exception {
        RaftTestGroup group = withHolder();
        group.peer(1).propose("x");
        group.settle();
        group.ticks(2);
        assertTrue(holds(group, 3));
        assertTrue(group.peer(3).applied.contains("x"));
    }

    private static RaftTestGroup ledByPeer1(ConfState members, int peers, Consumer<Config.Builder> settings) {
        RaftTestGroup group = RaftTestGroup.joinable(
                members,
                peers,
                builder -> settings.accept(
                        builder.leases(RaftTestGroup.PROMISE_NS, RaftTestGroup.RATE_ERROR, RaftTestGroup.MARGIN_NS)
                                .promiseAtStart(false)));
        group.elect(1);
        return group;
    }

    private static RaftTestGroup hibernated(ConfState members, int peers) {
        RaftTestGroup group = ledByPeer1(members, peers, builder -> builder.hibernateAfterTicks(3));
        group.ticks(40);
        return group;
    }

    /** Creates a group in which peer 1 leads and peer 3 has a replica lease. */
    private static RaftTestGroup withHolder() {
        RaftTestGroup group = ledByPeer1(ConfState.ofVoters(1L, 2L, 3L), 4, builder -> {});
        group.node(3).wantReplicaLease(true);
        group.ticks(4);
        assertTrue(holds(group, 3), "peer 3 holds a lease");
        return group;
    }

    private static boolean holds(RaftTestGroup group, long id) {
        return group.nowNs < group.node(id).replicaLeaseUntilNs();
    }
}
