package org.flotilladb.region.placement.engine;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.proto.StoreState;
import org.flotilladb.region.placement.engine.PlacementOperator.Kind;
import org.flotilladb.region.placement.engine.view.ClusterView;
import org.flotilladb.region.placement.engine.view.RegionView;
import org.flotilladb.region.placement.engine.view.StoreView;

/** Starts operators for admin commands, or rejects the commands with a reason. */
public final class AdminOperators {
    private final ClusterView cluster;
    private final OperatorController operators;
    private final PeerMovePlanner moves;
    private final PeerColocator gathering;
    private final IdSource ids;

    AdminOperators(
            ClusterView cluster,
            OperatorController operators,
            PeerMovePlanner moves,
            PeerColocator gathering,
            IdSource ids) {
        this.cluster = cluster;
        this.operators = operators;
        this.moves = moves;
        this.gathering = gathering;
        this.ids = ids;
    }

    /**
     * The result of an admin command.
     *
     * @param operatorId the started operator, or 0 if nothing had to be done
     * @param refused why the command was rejected, or null
     * @param retry whether the command may succeed if it is repeated soon
     */
    public record Outcome(long operatorId, String refused, boolean retry) {
        private static final Outcome NOTHING = new Outcome(0, null, false);

        private static Outcome refused(String why) {
            return new Outcome(0, why, false);
        }

        private static Outcome later(String why) {
            return new Outcome(0, why, true);
        }
    }

    /** Splits a Region, so that the key becomes the first one of a Region. */
    public Outcome split(ByteString key) {
        RegionView region = cluster.regions().find(key.toByteArray());
        if (region == null) {
            return Outcome.later("the leader of this key's Region has not reported it yet");
        }
        if (region.region().getStart().equals(key)) {
            return Outcome.NOTHING;
        }
        List<OperatorStep> steps = SplitCheck.split(region, List.of(key), true, ids);
        return steps == null
                ? Outcome.later("no IDs for a split are available yet, or a membership change is in progress")
                : begin(region, "admin command: split", steps);
    }

    /** Merges a Region into the adjacent one on the left or right. */
    public Outcome merge(long regionId, boolean left) {
        RegionView region = cluster.regions().get(regionId);
        if (region == null) {
            return Outcome.refused("there is no Region " + regionId);
        }
        RegionView target = cluster.regions().adjacent(region, left);
        if (target == null) {
            return Outcome.refused("Region " + regionId + " has no adjacent Region on that side");
        }
        return merge(region, target);
    }

    /** Merges a Region into an adjacent one. Does nothing if this has been done already. */
    public Outcome mergeInto(long regionId, long targetId) {
        RegionView region = cluster.regions().get(regionId);
        RegionView target = cluster.regions().get(targetId);
        if (target != null && MergeCheck.hasTaken(target, regionId)) {
            return Outcome.NOTHING;
        }
        if (region == null || target == null) {
            return Outcome.refused("there is no Region " + (region == null ? regionId : targetId));
        }
        if (!cluster.regions().areAdjacent(region, target)) {
            return Outcome.refused(region + " and " + target + " are not adjacent: the end of one must be the start"
                    + " of the other");
        }
        return merge(region, target);
    }

    private Outcome merge(RegionView region, RegionView target) {
        PlacementOperator running = operators.of(region.id());
        if (running != null && running.mergesInto() == target.id()) {
            return new Outcome(running.id(), null, false);
        }
        String wrong = StepSafetyCheck.rejectsMerge(cluster, region, target);
        if (wrong == null) {
            wrong = gathering.rejects(region, target);
        }
        if (wrong != null) {
            return Outcome.refused(wrong);
        }
        if (operators.of(target.id()) != null) {
            return Outcome.later("Region " + target.id() + " has a running operator");
        }
        if (operators.isMergeTarget(region.id())) {
            return Outcome.later("another Region is being merged into " + region);
        }
        List<OperatorStep> steps = MergeCheck.merge(gathering, region, target);
        return steps == null ? Outcome.later("no IDs are available yet") : begin(region, "admin command: merge", steps);
    }

    /** Transfers the leader to the peer on another Store. */
    public Outcome moveLeader(long regionId, long storeId) {
        RegionView region = cluster.regions().get(regionId);
        if (region == null) {
            return Outcome.refused("there is no Region " + regionId);
        }
        if (region.leaderStoreId() == storeId) {
            operators.pin(regionId);
            return Outcome.NOTHING;
        }
        Peer peer = region.peerOn(storeId);
        if (peer == null || peer.getRole() == PeerRole.LEARNER) {
            return Outcome.refused("Region " + regionId + " has no voter on Store " + Long.toHexString(storeId)
                    + ": move a peer there first");
        }
        if (cluster.isWitness(peer)) {
            return Outcome.refused("Store " + Long.toHexString(storeId) + " is a witness: choose a Store with rows");
        }
        if (!cluster.acceptsLeaders(cluster.store(storeId)) || !cluster.isLive(region, peer)) {
            return Outcome.refused(
                    "the peer of Region " + regionId + " on Store " + Long.toHexString(storeId)
                            + " cannot become the leader: the Store is unresponsive or being drained, or the peer is not caught up");
        }
        operators.pin(regionId);
        return begin(region, "admin command: transfer the leader", List.of(new OperatorStep.TransferLeader(storeId)));
    }

    /** Moves a peer to another Store. */
    public Outcome movePeer(long regionId, long fromStoreId, long toStoreId) {
        RegionView region = cluster.regions().get(regionId);
        if (region == null) {
            return Outcome.refused("there is no Region " + regionId);
        }
        Peer old = region.peerOn(fromStoreId);
        if (old == null && region.peerOn(toStoreId) != null) {
            return Outcome.NOTHING;
        }
        StoreView to = cluster.store(toStoreId);
        Peer present = region.peerOn(toStoreId);
        if (old == null || (present != null && !cluster.isReadReplica(present))) {
            return Outcome.refused("Region " + regionId + " must have a peer on Store " + Long.toHexString(fromStoreId)
                    + " and none on Store " + Long.toHexString(toStoreId));
        }
        if (to == null || !cluster.acceptsPeers(to)) {
            return Outcome.refused("Store " + Long.toHexString(toStoreId)
                    + " accepts no peers at the moment: it is unresponsive, full, being drained, or unknown");
        }
        if (cluster.isReadReplica(old)) {
            return Outcome.refused("the peer on Store " + Long.toHexString(fromStoreId)
                    + " is a learner for the reads of its application: move a voter");
        }
        if (to.isWitness() && !cluster.mayVote(region, to, old)) {
            return Outcome.refused("Store " + Long.toHexString(toStoreId)
                    + " is a witness, and too few voters of Region " + regionId + " would have rows");
        }
        if (region.joint() || !cluster.hasQuorum(region)) {
            return Outcome.later("Region " + regionId + " is changing its members, or no majority of them responds");
        }
        operators.pin(regionId);
        List<OperatorStep> steps = moves.replace(region, old, to);
        return steps == null
                ? Outcome.later("no IDs are available yet")
                : begin(region, "admin command: move a peer", steps);
    }

    private Outcome begin(RegionView region, String reason, List<OperatorStep> steps) {
        PlacementOperator running = operators.of(region.id());
        if (running != null && running.steps().equals(steps)) {
            return new Outcome(running.id(), null, false);
        }
        if (running != null && running.kind().urgent()) {
            return Outcome.refused("Region " + region.id() + " has the running operator " + running.id() + " ("
                    + running.kind() + ": " + running.reason() + "): wait until it is done, or cancel it");
        }
        if (running != null) {
            operators.cancel(running, reason);
        }
        if (operators.running().size() >= OperatorController.MAX_RUNNING) {
            return Outcome.later(OperatorController.MAX_RUNNING + " operators are already running");
        }
        return new Outcome(operators.start(region, Kind.MANUAL, reason, steps).id(), null, false);
    }

    /** Cancels a running operator. Returns false if it is not running. The completed steps remain. */
    public boolean cancel(long operatorId) {
        for (PlacementOperator operator : operators.running()) {
            if (operator.id() == operatorId) {
                operators.cancel(operator, "admin command");
                return true;
            }
        }
        return false;
    }

    /** Whether a Store may change to a state. Starts no operator. */
    public Outcome checkState(long storeId, StoreState wanted) {
        StoreView store = cluster.store(storeId);
        if (store == null) {
            return Outcome.refused("there is no Store " + Long.toHexString(storeId) + " in this cluster");
        }
        if (store.state() == StoreState.STORE_REMOVED) {
            return Outcome.refused(hasLeft(storeId));
        }
        return switch (wanted) {
            case STORE_UP -> Outcome.NOTHING;
            case STORE_WITHOUT_LEADERS ->
                cluster.stores().stream().anyMatch(other -> other != store && cluster.mayAcceptLeaders(other))
                        ? Outcome.NOTHING
                        : Outcome.refused("no other Store can take over the leaders of " + store.name());
            case STORE_DRAINING -> {
                String why = rejectsDrain(store);
                yield why == null ? Outcome.NOTHING : Outcome.refused(why);
            }
            case STORE_GONE -> checkGone(store);
            default -> Outcome.refused("the state of a Store cannot be set to " + wanted);
        };
    }

    private Outcome checkGone(StoreView store) {
        if (cluster.isConnected(store)) {
            return Outcome.refused(rejectsLiveStore(store));
        }
        // After an election or a join, the Store has had no time yet to report to this leader.
        return store.hasHeartbeat() || cluster.isUnresponsive(store)
                ? Outcome.NOTHING
                : Outcome.later(store.name() + " may still run: it has not reported yet");
    }

    /** The error message for a Store that was removed from the cluster. */
    public static String hasLeft(long storeId) {
        return "Store " + Long.toHexString(storeId)
                + " was removed from the cluster: to use its node again, start it with an empty directory and --join or --discover";
    }

    /** A Store that was killed recently is treated as running until its next heartbeat is overdue. */
    private String rejectsLiveStore(StoreView store) {
        long sinceHeartbeatNs = store.sinceHeartbeatNs(cluster.nowNs());
        long waitNs = cluster.policy().unresponsiveAfterNs() - sinceHeartbeatNs;
        return "%s is alive: it reported %d s ago. Drain it and stop it first. If it is lost, repeat this in %d s"
                .formatted(store.name(), toSeconds(sinceHeartbeatNs), toSeconds(waitNs) + 1);
    }

    private static long toSeconds(long ns) {
        return TimeUnit.NANOSECONDS.toSeconds(ns);
    }

    private String rejectsDrain(StoreView store) {
        List<StoreView> others = cluster.stores().stream()
                .filter(other -> other != store && cluster.mayHavePeers(other))
                .toList();
        List<StoreView> silent = others.stream().filter(cluster::isUnresponsive).toList();
        int needed = Math.min(cluster.policy().replicas(), others.size() + (cluster.mayHavePeers(store) ? 1 : 0));
        int left = cluster.possibleVoters(
                others.stream().filter(other -> !silent.contains(other)).toList());
        if (left >= needed && left > 0) {
            return null;
        }
        String start = silent.isEmpty() ? "" : "start " + silent.get(0).name() + ", which does not respond, or ";
        return store.name() + " cannot be drained: " + needed + " replicas need the same number of Stores, and only "
                + left + " would remain; " + start + "add a Store, or lower the number of replicas";
    }
}
