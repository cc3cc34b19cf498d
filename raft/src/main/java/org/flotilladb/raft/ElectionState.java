package org.flotilladb.raft;

import java.util.TreeMap;
import org.flotilladb.raft.quorum.VoteResult;

/** Elections: requests votes, grants or rejects them, and counts them. */
final class ElectionState {
    /** A peer that has lost so many campaigns in a row may reach no majority, while another candidate does. */
    private static final int MAX_CAMPAIGNS_WITH_PRIORITY = 3;

    private final NodeState node;
    /** By voter: 1 if granted, -1 if rejected. Only the first response of a voter counts. */
    private final TreeMap<Long, Integer> votes = new TreeMap<>();

    /** The term of a TimeoutNow that waits until a committed membership change is applied; 0 for none. */
    private long deferredTerm;

    /** The campaigns that this peer has started since it last knew a leader. */
    private long campaigns;

    /** The kinds of campaign. */
    enum Kind {
        /** A pre-vote: checks whether an election would be won. */
        PRE_VOTE,
        ELECTION,
        /**
         * An election caused by a leader transfer or a split. Its vote requests carry the transfer flag, so vote
         * promises do not prevent the votes.
         */
        TRANSFER
    }

    ElectionState(NodeState node) {
        this.node = node;
    }

    void clearVotes() {
        votes.clear();
    }

    void leaderFound() {
        campaigns = 0;
    }

    /** Starts an election after the election timeout or for the user, unless a vote promise forbids it. */
    void start() {
        if (!node.leaderLease.hasVotePromise()) {
            boolean pre = node.config.preVote && !node.tracker.quorumVoters().isOnly(node.id);
            startIfEligible(pre ? Kind.PRE_VOTE : Kind.ELECTION);
        }
    }

    void startForTransfer() {
        startIfEligible(Kind.TRANSFER);
    }

    private void startIfEligible(Kind kind) {
        // A peer with an unapplied committed membership change might count votes by a membership that is no longer
        // valid.
        if (!node.isLeader() && node.tracker.canLead() && !node.log.hasUnappliedConfChange()) {
            campaigns++;
            campaign(kind);
        }
    }

    private void campaign(Kind kind) {
        boolean pre = kind == Kind.PRE_VOTE;
        if (pre) {
            node.becomePreCandidate();
        } else {
            node.becomeCandidate();
        }
        long requested = pre ? node.term + 1 : node.term;
        for (long voter : node.tracker.voters().ids().toList()) {
            if (voter == node.id) {
                // The candidate's own vote counts only when it is durable, like every vote.
                node.readyBuilder.send(Message.to(voter, pre ? MessageType.PRE_VOTE_RESP : MessageType.VOTE_RESP)
                        .from(node.id)
                        .term(requested)
                        .build());
            } else {
                node.readyBuilder.send(Message.to(voter, pre ? MessageType.PRE_VOTE : MessageType.VOTE)
                        .from(node.id)
                        .term(requested)
                        .log(node.log.lastTerm(), node.log.lastIndex())
                        .priority(node.config.priority)
                        .transferFlag(kind == Kind.TRANSFER)
                        .build());
            }
        }
    }

    /**
     * Handles a vote request for this term or a pre-vote request for a later term. Learners vote too, because they may
     * have become voters without knowing it.
     */
    void handleRequest(Message m) {
        boolean pre = m.type() == MessageType.PRE_VOTE;
        if (pre && winsTie(m)) {
            // The rival may have ignored the first request because of its vote promise.
            start();
            return;
        }
        boolean canVote =
                node.vote == m.from() || (node.vote == 0 && node.leader == 0) || (pre && m.term() > node.term);
        boolean grant = canVote
                && node.log.isUpToDate(m.index(), m.logTerm())
                && !hasHigherPriority(m)
                && !node.leaderLease.rejectsVoteInTerm(m);
        if (grant && !pre) {
            node.electionElapsed = 0;
            node.vote = m.from();
            node.followerLease.end();
        }
        MessageType type = pre ? MessageType.PRE_VOTE_RESP : MessageType.VOTE_RESP;
        if (grant) {
            node.readyBuilder.send(
                    Message.to(m.from(), type).from(node.id).term(m.term()).build());
        } else {
            reject(m.from(), type);
        }
    }

    /**
     * Whether this peer rejects the candidate because its own priority is higher. It must be able to win instead: it can
     * lead, its log ends with the same entry, and its own campaigns do not keep failing. A leader transfer is exempt.
     */
    private boolean hasHigherPriority(Message candidate) {
        return node.config.priority > candidate.priority() && canWinInsteadOf(candidate);
    }

    /**
     * Two peers that grant each other a pre-vote split the vote, and lose an election timeout. Among the many groups of a failed
     * node, some always would. So the peer with the lower ID does not respond.
     */
    private boolean winsTie(Message rival) {
        return node.role == Role.PRE_CANDIDATE
                && node.id < rival.from()
                && rival.term() == node.term + 1
                && rival.priority() == node.config.priority
                && canWinInsteadOf(rival);
    }

    private boolean canWinInsteadOf(Message candidate) {
        return candidate.logTerm() == node.log.lastTerm()
                && candidate.index() == node.log.lastIndex()
                && campaigns <= MAX_CAMPAIGNS_WITH_PRIORITY
                && node.tracker.canLead()
                && !candidate.transferFlag();
    }

    /**
     * Rejects a vote request, in this peer's term. The rejection contains the commit index: a candidate that does not
     * know that a membership change is committed may wait for the vote of a removed peer whose log is longer.
     */
    void reject(long candidate, MessageType type) {
        Message.Builder rejection = Message.to(candidate, type).reject(true, 0);
        long committed = node.log.committed();
        if (node.config.commitByVote && node.log.term(committed) > 0) {
            rejection.log(node.log.term(committed), committed);
        }
        node.send(rejection);
    }

    void learnCommitIndex(Message rejection) {
        if (rejection.reject() && !node.isLeader()) {
            commitIfStored(rejection);
        }
    }

    /** Advances the commit index to that of the sender, if this log contains that entry. */
    private void commitIfStored(Message m) {
        if (m.index() > node.log.committed() && node.log.matches(m.index(), m.logTerm())) {
            node.log.commitTo(m.index());
            if (node.role != Role.FOLLOWER && node.log.hasUnappliedConfChange()) {
                // The requested votes may belong to a membership that is no longer valid.
                node.becomeFollower(node.term, 0);
            }
        }
    }

    void handleResponse(Message m) {
        boolean expected =
                m.type() == MessageType.PRE_VOTE_RESP ? node.role == Role.PRE_CANDIDATE : node.role == Role.CANDIDATE;
        if (!expected) {
            return;
        }
        votes.putIfAbsent(m.from(), m.reject() ? -1 : 1);
        VoteResult result = node.tracker.quorumVoters().voteResult(voter -> votes.getOrDefault(voter, 0));
        switch (result) {
            case WON -> {
                if (node.role == Role.PRE_CANDIDATE) {
                    if (!needsAllVoters() || allGranted()) {
                        campaign(Kind.ELECTION);
                    }
                } else {
                    leaderFound();
                    node.becomeLeader();
                }
            }
            case LOST -> node.becomeFollower(node.term, 0);
            case PENDING -> {}
        }
    }

    /**
     * Whether this is the first election of a group that needs every voter. A term above 0 shows that all voters have
     * granted a pre-vote before, so an election interrupted by a crash needs only a quorum.
     */
    private boolean needsAllVoters() {
        return node.config.firstElectionByAll && node.term == 0 && node.log.lastIndex() == 0;
    }

    private boolean allGranted() {
        return node.tracker.voters().ids().toList().stream().allMatch(voter -> votes.getOrDefault(voter, 0) > 0);
    }

    /**
     * Handles a leader transfer to this peer. It is valid only in its own term and, with leases, only from the leader
     * that this peer follows.
     */
    void handleTimeoutNow(Message m) {
        if (node.role == Role.FOLLOWER && (!node.config.leases || m.from() == node.leader)) {
            commitIfStored(m);
            if (node.config.transferOnRemoval && node.log.hasUnappliedConfChange()) {
                deferredTerm = node.term;
            } else {
                startForTransfer();
            }
        }
    }

    /** Starts the election of a TimeoutNow that waited for entries to be applied. */
    void startDeferred() {
        if (deferredTerm != 0 && !node.log.hasUnappliedConfChange()) {
            boolean current = deferredTerm == node.term && node.role == Role.FOLLOWER;
            deferredTerm = 0;
            if (current) {
                startForTransfer();
            }
        }
    }
}
