package org.flotilladb.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.stream.LongStream;
import org.flotilladb.raft.ConfChange.Kind;
import org.flotilladb.raft.ConfChange.Single;
import org.flotilladb.raft.ConfChange.Transition;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("Leader transfer")
class TransferTest {

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void upToDateTargetLeadsImmediately(boolean leases) {
        RaftTestGroup group = leases ? RaftTestGroup.withLeases(3) : RaftTestGroup.of(3);
        group.elect(1);
        group.ticks(3);
        group.node(1).transferLeader(3, group.nowNs);
        group.settle();
        assertEquals(3, group.leader());
        assertEquals(3, group.node(1).leader());
    }

    /** With the former membership the target would wait for their votes. */
    @Test
    void targetLeadsImmediatelyAfterVotersWereRemoved() throws Exception {
        RaftTestGroup group = RaftTestGroup.joinable(
                ConfState.ofVoters(1L, 2L, 3L, 4L, 5L), 5, builder -> builder.eagerCommit(false));
        group.elect(1);
        List<Single> removals = LongStream.of(3, 4, 5)
                .mapToObj(id -> new Single(Kind.REMOVE, id))
                .toList();
        group.node(1).proposeConfChange(ConfChange.of(Transition.JOINT_IMPLICIT, removals));
        group.settle();
        assertEquals(ConfState.ofVoters(1L, 2L), group.members(1));
        group.filter(message -> message.to() <= 2);
        group.node(1).transferLeader(2, group.nowNs);
        group.settle();
        assertEquals(2, group.leader());
    }

    /** As a learner the target would ignore the request, and the group would reject writes for an election timeout. */
    @Test
    void promotedTargetLeadsAlthoughItMissedTheCommitIndex() throws Exception {
        RaftTestGroup group =
                RaftTestGroup.joinable(ConfState.ofVoters(1L, 2L), 3, builder -> builder.eagerCommit(false));
        group.elect(1);
        group.node(1).proposeConfChange(ConfChange.of(Transition.AUTO, List.of(new Single(Kind.ADD_LEARNER, 3))));
        group.settle();
        group.filter(message ->
                message.type() != MessageType.APP || !message.entries().isEmpty());
        group.node(1).proposeConfChange(ConfChange.of(Transition.AUTO, List.of(new Single(Kind.ADD_VOTER, 3))));
        group.settle();
        assertEquals(ConfState.ofVoters(1L, 2L, 3L), group.members(1));
        group.node(1).transferLeader(3, group.nowNs);
        group.settle();
        assertEquals(3, group.leader());
    }

    @Test
    void laggingTargetCatchesUpFirst() throws Exception {
        RaftTestGroup group = RaftTestGroup.of(3);
        RaftTestGroup.Peer leader = group.elect(1);
        group.isolate(3);
        leader.propose("a");
        group.settle();
        boolean[] timeoutNowSent = new boolean[1];
        group.filter(message -> {
            timeoutNowSent[0] |= message.type() == MessageType.TIMEOUT_NOW;
            return message.type() != MessageType.APP || message.to() != 3;
        });
        leader.node.transferLeader(3, group.nowNs);
        group.settle();
        assertFalse(timeoutNowSent[0], "TimeoutNow must wait until the target has the whole log");
        group.heal();
        group.ticks(2);
        assertEquals(3, group.leader());
        assertEquals(leader.log(), group.peer(3).log());
    }

    @Test
    void proposalsAreRejectedDuringTransfer() {
        RaftTestGroup group = RaftTestGroup.of(3);
        RaftTestGroup.Peer leader = group.elect(1);
        group.isolate(3);
        leader.node.transferLeader(3, group.nowNs);
        assertThrows(ProposalDroppedException.class, () -> leader.propose("x"));
    }

    @Test
    void transferToUnreachableTargetTimesOut() throws Exception {
        RaftTestGroup group = RaftTestGroup.of(3);
        RaftTestGroup.Peer leader = group.elect(1);
        group.isolate(3);
        leader.node.transferLeader(3, group.nowNs);
        group.ticks(11);
        leader.propose("x");
        group.settle();
        assertTrue(leader.node.isLeader());
        assertTrue(leader.applied.contains("x"));
    }

    @Test
    void transferRestartsElectionTimeout() {
        RaftTestGroup group = RaftTestGroup.of(3);
        RaftTestGroup.Peer leader = group.elect(1);
        group.ticks(8);
        group.isolate(3);
        leader.node.transferLeader(3, group.nowNs);
        group.ticks(9);
        assertEquals(3, leader.node.status().transferTo());
        group.ticks(1);
        assertEquals(0, leader.node.status().transferTo());
    }

    @Test
    void transferToLeaderOrUnknownPeerIsIgnored() throws Exception {
        RaftTestGroup group = RaftTestGroup.of(3);
        RaftTestGroup.Peer leader = group.elect(1);
        leader.node.transferLeader(1, group.nowNs);
        leader.node.transferLeader(99, group.nowNs);
        leader.propose("x");
        group.settle();
        assertTrue(leader.applied.contains("x"));
    }

    @Test
    void newTransferReplacesPreviousOne() {
        RaftTestGroup group = RaftTestGroup.of(3);
        RaftTestGroup.Peer leader = group.elect(1);
        group.isolate(3);
        leader.node.transferLeader(3, group.nowNs);
        leader.node.transferLeader(2, group.nowNs);
        group.settle();
        assertEquals(2, group.leader());
    }

    @Test
    void repeatedTransferRequestIsIgnored() {
        RaftTestGroup group = RaftTestGroup.of(3);
        RaftTestGroup.Peer leader = group.elect(1);
        long term = leader.node.term();
        leader.node.transferLeader(3, group.nowNs);
        leader.node.transferLeader(3, group.nowNs);
        group.settle();
        assertEquals(3, group.leader());
        assertEquals(term + 1, group.node(3).term());
    }

    @Test
    void followerForwardsTransferRequest() {
        RaftTestGroup group = RaftTestGroup.of(3);
        group.elect(1);
        group.node(2).transferLeader(2, group.nowNs);
        group.settle();
        assertEquals(2, group.leader());
    }

    @Test
    void leadershipCanMoveThroughAllPeers() {
        RaftTestGroup group = RaftTestGroup.withLeases(3);
        group.elect(1);
        for (long to : new long[] {2, 3, 1, 2}) {
            group.node(group.leader()).transferLeader(to, group.nowNs);
            group.settle();
            assertEquals(to, group.leader());
        }
    }

    @Test
    void campaignAfterSplitDoesNotWaitForVotePromises() {
        RaftTestGroup group = RaftTestGroup.of(
                3,
                builder -> builder.leases(RaftTestGroup.PROMISE_NS, RaftTestGroup.RATE_ERROR, RaftTestGroup.MARGIN_NS));
        group.node(2).campaignAfterSplit(group.nowNs);
        group.settle();
        assertEquals(2, group.leader());
    }

    @Test
    void leaderStepsDownAfterFailedTransfer() {
        RaftTestGroup group = RaftTestGroup.withLeases(3);
        group.elect(1);
        group.ticks(3);
        group.filter(message -> message.type() != MessageType.TIMEOUT_NOW);
        group.node(1).transferLeader(3, group.nowNs);
        group.settle();
        long term = group.node(1).term();
        assertEquals(1, group.leader());
        assertTrue(group.node(1).leaseUntilNs() < group.nowNs);
        group.ticks(100);
        long leader = group.leader();
        assertTrue(group.node(leader).term() > term, "still term " + term);
        assertTrue(group.node(leader).leaseUntilNs() > group.nowNs);
    }
}
