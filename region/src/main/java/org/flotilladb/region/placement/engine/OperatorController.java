package org.flotilladb.region.placement.engine;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.TreeMap;
import org.flotilladb.proto.Context;
import org.flotilladb.proto.MergedRegion;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerChangeKind;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.placement.engine.PlacementOperator.Kind;
import org.flotilladb.region.placement.engine.PlacementOperator.State;
import org.flotilladb.region.placement.engine.view.ClusterView;
import org.flotilladb.region.placement.engine.view.RegionTable;
import org.flotilladb.region.placement.engine.view.RegionView;

/** The running operators, at most one for each Region, and the last ones that ended. */
public final class OperatorController {
    /** The maximum number of running operators of all kinds. */
    public static final int MAX_RUNNING = 1024;

    static final int HISTORY = 256;
    /** After a failed operator, a Region receives no new one for this time. */
    private static final long RETRY_NS = 5_000_000_000L;
    /** A process waits for its hand-over, whose step may only have come too soon after a leader transfer. */
    private static final long RETRY_HAND_OVER_NS = 1_000_000_000L;
    /** After a transfer because of its load, a Region stays for this time, so that the effect can be measured. */
    private static final long SETTLED_NS = 60_000_000_000L;

    /** A Region stays for this time where an administrator has put it. */
    private static final long PINNED_NS = 600_000_000_000L;

    private static final int MAX_PAUSED = 100_000;

    private final ClusterView cluster;
    private final TreeMap<Long, PlacementOperator> byRegion = new TreeMap<>();
    private final ArrayDeque<PlacementOperator> finished = new ArrayDeque<>();
    private final EnumMap<Kind, Integer> counts = new EnumMap<>(Kind.class);
    /** Regions into which others are being merged, with the number of these merges. */
    private final TreeMap<Long, Integer> mergeTargets = new TreeMap<>();

    private final TreeMap<Long, Long> failedUntilNs = new TreeMap<>();
    private final TreeMap<Long, Long> settledUntilNs = new TreeMap<>();
    private final TreeMap<Long, Long> pinnedUntilNs = new TreeMap<>();
    private Outlook outlook;
    private long nextId;

    public OperatorController(ClusterView cluster) {
        this.cluster = cluster;
    }

    /** Forgets all operators. New operators have IDs from {@code firstId}. */
    public void restart(long firstId) {
        byRegion.clear();
        finished.clear();
        counts.clear();
        mergeTargets.clear();
        failedUntilNs.clear();
        settledUntilNs.clear();
        pinnedUntilNs.clear();
        outlook = null;
        nextId = firstId;
    }

    /** The running operator of a Region, or null. */
    public PlacementOperator of(long regionId) {
        return byRegion.get(regionId);
    }

    public Collection<PlacementOperator> running() {
        return byRegion.values();
    }

    /** The ended operators, newest first. */
    public List<PlacementOperator> finished() {
        return new ArrayList<>(finished);
    }

    public int count(Kind kind) {
        return counts.getOrDefault(kind, 0);
    }

    /** The expected number of peers and leaders on each Store when all running operators are done. */
    public Outlook outlook() {
        if (outlook == null) {
            outlook = new Outlook(
                    cluster.regions(), cluster.fails("what-is-under-way-not-counted") ? List.of() : byRegion.values());
        }
        return outlook;
    }

    /** Whether an operator may start: none is running, and none has failed recently. */
    public boolean free(long regionId) {
        return !byRegion.containsKey(regionId)
                && byRegion.size() < MAX_RUNNING
                && failedUntilNs.getOrDefault(regionId, Long.MIN_VALUE) <= cluster.nowNs();
    }

    /** Whether the Region may be moved for balance. */
    public boolean freeForBalance(long regionId) {
        return free(regionId)
                && !isMergeTarget(regionId)
                && settledUntilNs.getOrDefault(regionId, Long.MIN_VALUE) <= cluster.nowNs();
    }

    /** Whether the leader of the Region may be moved for speed. */
    public boolean freeForTransfer(long regionId) {
        return freeForBalance(regionId)
                && !pinnedUntilNs.containsKey(regionId)
                && !cluster.isBeingCopied(cluster.regions().get(regionId));
    }

    /** Records that an administrator has placed the Region. */
    public void pin(long regionId) {
        pause(pinnedUntilNs, regionId, PINNED_NS);
    }

    public boolean isAnyPinned() {
        return !pinnedUntilNs.isEmpty();
    }

    /** Whether other Regions are being merged into this one, so that its peers must not be moved. */
    public boolean isMergeTarget(long regionId) {
        return mergeTargets.containsKey(regionId);
    }

    /** Starts an operator on a Region that has none. */
    public PlacementOperator start(RegionView region, Kind kind, String reason, List<OperatorStep> steps) {
        PlacementOperator operator = new PlacementOperator(nextId++, region, kind, reason, steps, cluster.nowNs());
        if (byRegion.putIfAbsent(region.id(), operator) != null) {
            throw new IllegalStateException(region + " already has a running operator: " + byRegion.get(region.id()));
        }
        counts.merge(kind, 1, Integer::sum);
        if (operator.mergesInto() != 0) {
            mergeTargets.merge(operator.mergesInto(), 1, Integer::sum);
        }
        outlook = null;
        return operator;
    }

    /**
     * The next request for the Region's leader, or null. First it advances the operator past the steps that the
     * heartbeat shows to be done.
     */
    public RegionRequest next(RegionView region) {
        PlacementOperator operator = byRegion.get(region.id());
        if (operator == null) {
            return null;
        }
        outlook = null;
        while (true) {
            OperatorStep step = operator.step();
            switch (step.progress(region)) {
                case DONE -> {
                    if (!operator.advance(cluster.nowNs())) {
                        end(operator, State.DONE, "");
                        return null;
                    }
                }
                case WAIT -> {
                    if (step instanceof OperatorStep.ChangePeers change
                            && change.addsTo() != 0
                            && !cluster.isConnected(cluster.store(change.addsTo()))) {
                        end(operator, State.STALE, "the Store that should receive a peer is unresponsive");
                    }
                    return null;
                }
                case IMPOSSIBLE -> {
                    end(operator, State.STALE, "the Region has changed: " + step + " is no longer possible");
                    return null;
                }
                case ASK -> {
                    String why = StepSafetyCheck.rejects(cluster, region, step);
                    if (why == null
                            && !operator.asksIn(region.region().getEpoch().getConfVersion())) {
                        // The step may have been done and undone. A peer that was removed must not return.
                        why = "the membership has changed since the leader received the step: " + step;
                    }
                    if (why != null) {
                        end(operator, State.STALE, why);
                        return null;
                    }
                    return step.command(region).setContext(context(region)).build();
                }
            }
        }
    }

    private static Context context(RegionView region) {
        Peer leader = region.leader();
        return Context.newBuilder()
                .setRegionId(region.id())
                .setEpoch(region.region().getEpoch())
                .setPeerId(leader == null ? 0 : leader.getId())
                .setTerm(region.report().getTerm())
                .build();
    }

    /** Ends the operators of Regions that were merged into a reporting Region. */
    public void merged(Region target) {
        for (MergedRegion each : target.getMergedList()) {
            PlacementOperator operator = byRegion.get(each.getRegionId());
            if (operator != null) {
                boolean wanted = operator.step() instanceof OperatorStep.Merge;
                end(operator, wanted ? State.DONE : State.STALE, wanted ? "" : "it was merged into another Region");
            }
        }
    }

    /** Ends operators that exceed their time limit. */
    public void expire() {
        for (PlacementOperator operator : List.copyOf(byRegion.values())) {
            if (operator.late(cluster)) {
                end(operator, State.TIMED_OUT, operator.step() + " was not confirmed in time");
            }
        }
        failedUntilNs.values().removeIf(until -> until <= cluster.nowNs());
        pinnedUntilNs.values().removeIf(until -> until <= cluster.nowNs());
        settledUntilNs.values().removeIf(until -> until <= cluster.nowNs());
    }

    public void cancel(PlacementOperator operator, String why) {
        end(operator, State.CANCELLED, why);
    }

    private void end(PlacementOperator operator, State how, String why) {
        byRegion.remove(operator.regionId());
        counts.merge(operator.kind(), -1, Integer::sum);
        mergeTargets.computeIfPresent(operator.mergesInto(), (id, count) -> count == 1 ? null : count - 1);
        outlook = null;
        operator.end(how, why, cluster.nowNs());
        finished.addFirst(operator);
        if (finished.size() > HISTORY) {
            finished.removeLast();
        }
        if (how == State.STALE || how == State.TIMED_OUT) {
            pause(
                    failedUntilNs,
                    operator.regionId(),
                    operator.kind() == Kind.HAND_OVER ? RETRY_HAND_OVER_NS : RETRY_NS);
        }
        if (operator.kind() == Kind.BALANCE_LOAD) {
            pause(settledUntilNs, operator.regionId(), SETTLED_NS);
        }
    }

    private void pause(TreeMap<Long, Long> until, long regionId, long forNs) {
        if (until.size() < MAX_PAUSED) {
            until.put(regionId, cluster.nowNs() + forNs);
        }
    }

    /** The number of peers and leaders on each Store, including the effects of running operators. */
    public static final class Outlook {
        private final RegionTable regions;
        private final TreeMap<Long, Integer> regionsMore = new TreeMap<>();
        private final TreeMap<Long, Integer> leadersMore = new TreeMap<>();
        private final TreeMap<Long, Integer> receiving = new TreeMap<>();
        private final TreeMap<Long, Integer> sending = new TreeMap<>();

        Outlook(RegionTable regions, Collection<PlacementOperator> running) {
            this.regions = regions;
            for (PlacementOperator operator : running) {
                RegionView region = regions.get(operator.regionId());
                if (region != null) {
                    operator.left().forEach(step -> add(region, step));
                }
            }
        }

        private void add(RegionView region, OperatorStep step) {
            if (step instanceof OperatorStep.TransferLeader transfer && region.leaderStoreId() != transfer.storeId()) {
                leadersMore.merge(transfer.storeId(), 1, Integer::sum);
                leadersMore.merge(region.leaderStoreId(), -1, Integer::sum);
            } else if (step instanceof OperatorStep.ChangePeers change) {
                change.changes().forEach(each -> {
                    long storeId = each.getPeer().getStoreId();
                    boolean there = region.peer(each.getPeer().getId()) != null;
                    if (each.getKind() == PeerChangeKind.ADD_LEARNER && !OperatorStep.ChangePeers.demotes(each)) {
                        regionsMore.merge(storeId, there ? 0 : 1, Integer::sum);
                        receiving.merge(storeId, 1, Integer::sum);
                        sending.merge(region.leaderStoreId(), 1, Integer::sum);
                    } else if (each.getKind() == PeerChangeKind.REMOVE) {
                        regionsMore.merge(storeId, there ? -1 : 0, Integer::sum);
                    }
                });
            }
        }

        public int regions(long storeId) {
            return regions.regionCount(storeId) + regionsMore.getOrDefault(storeId, 0);
        }

        public int leaders(long storeId) {
            return regions.leaderCount(storeId) + leadersMore.getOrDefault(storeId, 0);
        }

        /** The number of peers that are being added on a Store. */
        public int receiving(long storeId) {
            return receiving.getOrDefault(storeId, 0);
        }

        /** The number of peers that are being added to Regions whose leader is on a Store. */
        public int sending(long storeId) {
            return sending.getOrDefault(storeId, 0);
        }
    }
}
