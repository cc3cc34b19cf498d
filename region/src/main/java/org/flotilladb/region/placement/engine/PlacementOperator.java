package org.flotilladb.region.placement.engine;

import java.util.List;
import org.flotilladb.proto.PeerChangeKind;
import org.flotilladb.region.placement.engine.view.ClusterView;
import org.flotilladb.region.placement.engine.view.RegionView;

/**
 * A decision about one Region, as a sequence of steps. Each Region has at most one running operator. Each step leaves
 * the Region in a valid state, so an operator may end after any of them. The checks later clean up what it leaves, such
 * as a learner.
 */
public final class PlacementOperator {
    private static final long MS = 1_000_000L;
    private static final long STEP_NS = 60_000 * MS;
    /** The time limit for a step that transfers a Region's data. */
    private static final long ADD_NS = 600_000 * MS;

    /** The purpose of an operator, in order of urgency. */
    public enum Kind {
        /** An administrator started it. */
        MANUAL("asked for"),
        /** The Store of a peer is gone. */
        REPLACE("replace gone peer"),
        /** The Region has too few voters. */
        ADD("add replica"),
        /** The Region has too many voters, or learners that are not needed. */
        REMOVE("remove extra peer"),
        /** The leader is on a Store that must not have leaders. */
        EVICT("move leader away"),
        /** The Store is being drained. */
        DRAIN("drain"),
        /** The process of a Store ends, or an ephemeral one was killed. */
        HAND_OVER("hand over"),
        /** The leader proposes to split the Region. */
        SPLIT("split"),
        /** Two peers share a zone or a host, and another Store would avoid this. */
        SPREAD("spread by label"),
        /** The Region has ephemeral voters, and no learner that could take over from one. */
        STANDBY("add standby"),
        /** An application reads the Region, and its Store has no replica of it. */
        READ_REPLICA("add read replica"),
        /** The leader is not on the Store that leads the Placement Driver. */
        GATHER("gather leaders"),
        /** A Store has too many peers. */
        BALANCE_REGIONS("balance Regions"),
        /** A Store is saturated, and another one is idle. */
        BALANCE_LOAD("balance load"),
        /** Two adjacent Regions are small and idle. */
        MERGE("merge");

        private final String words;

        Kind(String words) {
            this.words = words;
        }

        /** Whether the operator repairs the Region. Other operators are cancelled if the Region needs a repair. */
        public boolean urgent() {
            return compareTo(SPREAD) < 0;
        }

        @Override
        public String toString() {
            return words;
        }
    }

    /** The state of an operator. */
    public enum State {
        RUNNING,
        DONE,
        /** An administrator or a more urgent operator ended it. */
        CANCELLED,
        /** A step exceeded its time limit. */
        TIMED_OUT,
        /** The Region has changed, so that a step is no longer possible. */
        STALE
    }

    private final long id;
    private final long regionId;
    private final Kind kind;
    private final String reason;
    private final List<OperatorStep> steps;
    private final long createdNs;
    private int current;
    private long stepSinceNs;
    /** The configuration version of the Region when its leader first received the present step, or -1. */
    private long askedInConfVersion = -1;

    private State state = State.RUNNING;
    private String ended = "";
    private long endedNs;

    PlacementOperator(long id, RegionView region, Kind kind, String reason, List<OperatorStep> steps, long nowNs) {
        if (steps.isEmpty()) {
            throw new IllegalArgumentException("an operator on " + region + " without steps: " + reason);
        }
        this.id = id;
        this.regionId = region.id();
        this.kind = kind;
        this.reason = reason;
        this.steps = List.copyOf(steps);
        this.createdNs = nowNs;
        this.stepSinceNs = nowNs;
    }

    public long id() {
        return id;
    }

    public long regionId() {
        return regionId;
    }

    public Kind kind() {
        return kind;
    }

    public String reason() {
        return reason;
    }

    public List<OperatorStep> steps() {
        return steps;
    }

    /** The index of the present step, starting at 0; the number of steps when all are done. */
    public int current() {
        return current;
    }

    OperatorStep step() {
        return steps.get(current);
    }

    /** The steps that are not done yet. */
    public List<OperatorStep> left() {
        return steps.subList(current, steps.size());
    }

    public State state() {
        return state;
    }

    /** Why the operator ended; empty while it runs and if it succeeded. */
    public String ended() {
        return ended;
    }

    /** The time since its start, or its total time if it has ended. */
    public long ageNs(long nowNs) {
        return (state == State.RUNNING ? nowNs : endedNs) - createdNs;
    }

    /** The Region into which this operator merges its own Region, or 0. */
    public long mergesInto() {
        return steps.get(steps.size() - 1) instanceof OperatorStep.Merge merge ? merge.targetId() : 0;
    }

    /** Starts the next step. Returns false if the last step is done. */
    boolean advance(long nowNs) {
        current++;
        stepSinceNs = nowNs;
        askedInConfVersion = -1;
        return current < steps.size();
    }

    /**
     * Called before the leader receives the present step. Returns false if the leader has received it before and the
     * membership has changed since then.
     */
    boolean asksIn(long confVersion) {
        if (askedInConfVersion == -1) {
            askedInConfVersion = confVersion;
        }
        return !(step() instanceof OperatorStep.ChangePeers) || askedInConfVersion == confVersion;
    }

    /** A step that waits for the data of a learner is not late while these arrive. */
    boolean late(ClusterView cluster) {
        long tookNs = cluster.nowNs() - stepSinceNs;
        if (!(step() instanceof OperatorStep.ChangePeers step)) {
            return tookNs > STEP_NS;
        }
        return tookNs > (step.addsTo() == 0 ? STEP_NS : ADD_NS)
                && step.changes().stream()
                        .noneMatch(change -> change.getKind() != PeerChangeKind.REMOVE
                                && cluster.isReceiving(change.getPeer().getStoreId()));
    }

    void end(State how, String why, long nowNs) {
        state = how;
        ended = why;
        endedNs = nowNs;
    }

    @Override
    public String toString() {
        return "operator " + id + " on Region " + regionId + " (" + kind + ": " + reason + "), step " + current + " of "
                + steps + (state == State.RUNNING ? "" : ", " + state + " " + ended);
    }
}
