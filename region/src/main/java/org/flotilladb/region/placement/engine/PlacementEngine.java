package org.flotilladb.region.placement.engine;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;
import org.flotilladb.proto.HandOverState;
import org.flotilladb.proto.ListOperatorsResponse;
import org.flotilladb.proto.OperatorStatus;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionHeartbeat;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.StoreHeartbeat;
import org.flotilladb.proto.StoreHeartbeatResponse;
import org.flotilladb.proto.StorePhase;
import org.flotilladb.proto.StoreRecord;
import org.flotilladb.proto.StoreState;
import org.flotilladb.proto.StoreStatus;
import org.flotilladb.region.placement.engine.view.ClusterView;
import org.flotilladb.region.placement.engine.view.PlacementPolicy;
import org.flotilladb.region.placement.engine.view.RegionTable;
import org.flotilladb.region.placement.engine.view.RegionView;
import org.flotilladb.region.placement.engine.view.StoreView;
import org.flotilladb.region.runtime.FailPoints;

/**
 * Makes the decisions of the Placement Driver's leader and tracks the running operators. All inputs and results are
 * plain data, and the caller supplies the time. Not thread-safe.
 *
 * <p>The memory is bounded: Stores by the registry, Regions by {@link RegionTable}, operators by their maximum number.
 */
public final class PlacementEngine {
    /**
     * The maximum number of Regions without a recent heartbeat that one pass examines, and of requests in one response
     * to a Store.
     */
    private static final int PATROL = 256;

    private static final int INSTRUCTIONS = 64;
    private static final long REPORTED_LATELY_NS = 1_000_000_000L;
    private static final int ID_BITS_PER_TERM = 24;

    /** An ephemeral Store is gone after this multiple of the time after which it is unresponsive. */
    private static final int EPHEMERAL_PATIENCE = 2;

    /** Longer than an election. A leader that is still the leader after this time was paused together with its followers. */
    private static final long PAUSE_NS = 3_000_000_000L;

    private final ClusterView cluster;
    private final RegionTable regions;
    private final OperatorController operators;
    private final List<RegionCheck> checks;
    private final HomeChoice home;
    private final LeaderGathering leaders;
    private final RegionBalance regionBalance;
    private final LoadBalance loadBalance;
    private final AdminOperators steering;
    private final MembersCheck members;
    private final LostStoreCheck lostStores;
    private final HandOverCheck handOver;
    private final ReadDemand readDemand;
    private final RegionSizes sizes;
    private long patrolled;
    private long awakeNs;

    /**
     * @param regions shared with the caller, which adds heartbeats to it while another peer is the leader
     * @param failPoints switches off rules in tests
     */
    public PlacementEngine(RegionTable regions, IdSource ids, FailPoints failPoints) {
        this.regions = regions;
        cluster = new ClusterView(regions, failPoints);
        operators = new OperatorController(cluster);
        PeerMovePlanner moves = new PeerMovePlanner(cluster, operators, ids);
        PeerColocator gathering = new PeerColocator(cluster, operators, moves, ids);
        readDemand = new ReadDemand(cluster);
        sizes = new RegionSizes(cluster);
        handOver = new HandOverCheck(cluster, moves, readDemand);
        checks = List.of(
                new LeaderCheck(cluster, moves),
                handOver,
                new ReplicaCheck(cluster, operators, moves),
                new LearnerCheck(cluster, operators, moves, readDemand),
                new SplitCheck(ids),
                new SpreadCheck(cluster, operators, moves),
                new MergeCheck(cluster, operators, gathering, sizes));
        home = new HomeChoice(cluster, operators);
        leaders = new LeaderGathering(cluster, operators, moves, home);
        regionBalance = new RegionBalance(cluster, operators, moves, leaders, sizes);
        loadBalance = new LoadBalance(cluster, operators);
        steering = new AdminOperators(cluster, operators, moves, gathering, ids);
        members = new MembersCheck(cluster, home);
        lostStores = new LostStoreCheck(cluster);
    }

    // ---- events -----------------------------------------------------------------------------------------------------

    /** Called when this peer becomes the leader. There are no operators yet, and no Store counts as unresponsive. */
    public void lead(long term, long nowNs) {
        cluster.at(nowNs);
        awakeNs = nowNs;
        operators.restart((term & Integer.MAX_VALUE) << ID_BITS_PER_TERM);
        cluster.stores().forEach(store -> store.restart(nowNs));
        readDemand.restart();
        home.restart();
        sizes.restart();
        patrolled = 0;
    }

    /** Called in each tick of the leader, and before it decides. While it was paused, it could not hear any Store. */
    public void awake(long nowNs) {
        if (nowNs - awakeNs > PAUSE_NS) {
            cluster.stores().forEach(store -> store.restart(nowNs));
        }
        awakeNs = nowNs;
    }

    public void policy(PlacementPolicy policy) {
        cluster.policy(policy);
    }

    /** Must be called when the registry has changed. */
    public void stores(Collection<StoreRecord> records, long nowNs) {
        TreeSet<Long> known = new TreeSet<>();
        for (StoreRecord record : records) {
            known.add(record.getId());
            cluster.byId()
                    .computeIfAbsent(record.getId(), id -> new StoreView(record, nowNs))
                    .update(record);
        }
        cluster.byId().keySet().retainAll(known);
    }

    /** Receives the heartbeat of a Store. Heartbeats of unknown Stores are ignored. */
    public void heartbeat(StoreHeartbeat heartbeat, long nowNs) {
        StoreView store = cluster.store(heartbeat.getStoreId());
        if (store != null) {
            cluster.receive(store, heartbeat, nowNs);
            readDemand.receive(heartbeat, nowNs);
        }
    }

    /** Receives the heartbeat of a Region from its leader. Returns the next request for the leader, or null. */
    public RegionRequest report(RegionHeartbeat report, long nowNs) {
        cluster.at(nowNs);
        if (!regions.report(report, nowNs)) {
            return null;
        }
        operators.merged(report.getRegion());
        return decide(regions.get(report.getRegion().getId()));
    }

    /** Requests for the leaders on a Store whose Regions have not sent a heartbeat recently. */
    public List<RegionRequest> instructions(long storeId, long nowNs) {
        cluster.at(nowNs);
        List<RegionRequest> found = new ArrayList<>();
        for (PlacementOperator operator : List.copyOf(operators.running())) {
            RegionView region = regions.get(operator.regionId());
            if (region != null
                    && region.leaderStoreId() == storeId
                    && nowNs - region.heartbeatNs() > REPORTED_LATELY_NS
                    && found.size() < INSTRUCTIONS) {
                RegionRequest next = advance(region);
                if (next != null) {
                    found.add(next);
                }
            }
        }
        return found;
    }

    /**
     * Called about once a second. Ends late operators, examines some Regions without recent heartbeats, and starts
     * operators for balance.
     */
    public void pass(long nowNs) {
        cluster.at(nowNs);
        operators.expire();
        readDemand.expire();
        sizes.look();
        List<RegionView> some = regions.fromId(patrolled).stream().limit(PATROL).toList();
        for (RegionView region : some) {
            if (cluster.isConnected(cluster.store(region.leaderStoreId()))) {
                decide(region);
            }
        }
        patrolled = some.size() < PATROL ? 0 : some.get(PATROL - 1).id() + 1;
        if (cluster.policy().balance() && regions.complete()) {
            loadBalance.balance();
            leaders.gather();
            // A move would remove a replica that the standby of its Region has to copy again.
            if (operators.count(PlacementOperator.Kind.STANDBY) == 0) {
                regionBalance.balance();
            }
        }
    }

    private RegionRequest advance(RegionView region) {
        PlacementOperator running = operators.of(region.id());
        if (running != null && !running.kind().urgent() && inNeed(region)) {
            operators.cancel(running, "the Region needs a repair");
        }
        return operators.next(region);
    }

    private RegionRequest decide(RegionView region) {
        RegionRequest next = advance(region);
        if (operators.free(region.id()) && !cluster.expectsFurtherEnds()) {
            for (RegionCheck check : checks) {
                RegionCheck.Plan plan = check.check(region);
                if (plan != null) {
                    operators.start(region, plan.kind(), plan.reason(), plan.steps());
                    return operators.next(region);
                }
            }
        }
        return next;
    }

    private boolean inNeed(RegionView region) {
        return region.peers().stream()
                .anyMatch(peer -> cluster.isGone(peer.getStoreId())
                        || region.corrupt(peer)
                        || (peer.getRole() == PeerRole.VOTER && isWaitingToEnd(cluster.store(peer.getStoreId()))));
    }

    private boolean isWaitingToEnd(StoreView store) {
        return store.isEnding() && cluster.isRecent(store);
    }

    /** Adds to the response for a Store what it must know to split Regions. */
    public void describeLoad(long storeId, StoreHeartbeatResponse.Builder response) {
        StoreView store = cluster.store(storeId);
        response.setOverloaded(store != null && cluster.isOverloaded(store))
                .setLeadersSpread(cluster.areLeadersSpread())
                .setSplitBytes(sizes.splitBytes());
    }

    /** Whether the process of a Store waits for decisions before it ends. */
    public boolean isAnyWaitingToEnd(long nowNs) {
        cluster.at(nowNs);
        return cluster.stores().stream().anyMatch(this::isWaitingToEnd);
    }

    /**
     * Tells a Store whether it must wait before it ends.
     *
     * @param placement the members of the Placement Driver
     */
    public HandOverState handOverState(long storeId, Region placement, long nowNs) {
        cluster.at(nowNs);
        StoreView store = cluster.store(storeId);
        return store != null && store.isEnding() ? handOver.state(store, placement) : HandOverState.HAND_OVER_NONE;
    }

    /** Ephemeral Stores that must be declared as gone: they are silent, and all Regions have a majority without them. */
    public List<Long> killed(long nowNs) {
        cluster.at(nowNs);
        long limitNs = EPHEMERAL_PATIENCE * cluster.policy().unresponsiveAfterNs();
        return cluster.stores().stream()
                .filter(store -> store.state() != StoreState.STORE_GONE && store.state() != StoreState.STORE_REMOVED)
                .filter(store -> store.isEphemeral() && store.sinceHeartbeatNs(nowNs) >= limitNs)
                .filter(store -> lostStores.rejects(store) == null)
                .map(StoreView::id)
                .toList();
    }

    /** The check of the Placement Driver's own members. */
    public MembersCheck members(long nowNs) {
        cluster.at(nowNs);
        return members;
    }

    /**
     * Why a Store must not be declared as gone at the moment, although its node has returned with an empty directory.
     * Null if it may.
     */
    public String rejectsLoss(long storeId, long nowNs) {
        cluster.at(nowNs);
        StoreView store = cluster.store(storeId);
        return store == null ? null : lostStores.rejects(store);
    }

    /** Whether the Store is being drained and no Region has a peer on it. */
    public boolean isDrained(long storeId) {
        StoreView store = cluster.store(storeId);
        return store != null
                && store.state() == StoreState.STORE_DRAINING
                && regions.complete()
                && regions.regionCount(storeId) == 0;
    }

    /**
     * Stores that may be removed from the registry, because they have no peers and will not receive any. A drained
     * Store is removed when it has stopped.
     */
    public List<Long> removable(long nowNs) {
        cluster.at(nowNs);
        List<Long> found = new ArrayList<>();
        boolean complete = regions.complete();
        for (StoreView store : cluster.stores()) {
            boolean empty = complete && regions.regionCount(store.id()) == 0;
            boolean over = store.state() == StoreState.STORE_GONE
                    || (store.state() == StoreState.STORE_DRAINING && cluster.isUnresponsive(store))
                    || (store.isLeaving() && store.last().getPhase() == StorePhase.PHASE_STOPPING)
                    || (!store.store().getRegistered()
                            && store.store().getJoinToken() != 0
                            && cluster.isGone(store.id()));
            if (empty && over && store.state() != StoreState.STORE_REMOVED) {
                found.add(store.id());
            }
        }
        return found;
    }

    // ---- seeing and steering
    // -----------------------------------------------------------------------------------------

    /** The operators that administrators start. */
    public AdminOperators steering(long nowNs) {
        cluster.at(nowNs);
        return steering;
    }

    /** The status of all Stores in the registry. */
    public List<StoreStatus> storeStatus(long nowNs) {
        List<StoreStatus> all = new ArrayList<>();
        for (StoreView store : cluster.stores()) {
            all.add(StoreStatus.newBuilder()
                    .setStore(store.store())
                    .setEnding(store.isEnding())
                    .setHeard(store.hasHeartbeat())
                    .setSilentMs(store.sinceHeartbeatNs(nowNs) / 1_000_000L)
                    .setRegions(regions.regionCount(store.id()))
                    .setLeaders(regions.leaderCount(store.id()))
                    .setSizeBytes(regions.sizeBytes(store.id()))
                    .setCapacityBytes(store.last().getCapacityBytes())
                    .setAvailableBytes(store.last().getAvailableBytes())
                    .setReadsPerSecond(regions.reads(store.id()))
                    .setWritesPerSecond(regions.writes(store.id()))
                    .build());
        }
        return all;
    }

    /** All running operators, and the last ones that ended, newest first. */
    public ListOperatorsResponse operatorStatus(long nowNs) {
        ListOperatorsResponse.Builder all = ListOperatorsResponse.newBuilder();
        operators.running().forEach(operator -> all.addRunning(status(operator, nowNs)));
        operators.finished().forEach(operator -> all.addFinished(status(operator, nowNs)));
        return all.build();
    }

    private static OperatorStatus.Builder status(PlacementOperator operator, long nowNs) {
        OperatorStatus.Builder status = OperatorStatus.newBuilder()
                .setId(operator.id())
                .setRegionId(operator.regionId())
                .setKind(operator.kind().toString())
                .setReason(operator.reason())
                .setStep(operator.current())
                .setState(operator.state() + (operator.ended().isEmpty() ? "" : ": " + operator.ended()))
                .setAgeMs(operator.ageNs(nowNs) / 1_000_000L);
        operator.steps().forEach(step -> status.addSteps(step.toString()));
        return status;
    }

    /** For tests. */
    OperatorController operators() {
        return operators;
    }
}
