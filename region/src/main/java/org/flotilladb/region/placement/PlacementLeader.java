package org.flotilladb.region.placement;

import java.util.List;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.flotilladb.proto.EphemeralLabel;
import org.flotilladb.proto.JoinRequest;
import org.flotilladb.proto.JoinResponse;
import org.flotilladb.proto.LockWaitsRequest;
import org.flotilladb.proto.LockWaitsResponse;
import org.flotilladb.proto.PlacementEntry;
import org.flotilladb.proto.PlacementError;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.RegionHeartbeat;
import org.flotilladb.proto.RegionHeartbeatRequest;
import org.flotilladb.proto.RegionHeartbeatResponse;
import org.flotilladb.proto.RegionPeers;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegisterStoreRequest;
import org.flotilladb.proto.RegisterStoreResponse;
import org.flotilladb.proto.StoreChange;
import org.flotilladb.proto.StoreHeartbeat;
import org.flotilladb.proto.StoreHeartbeatResponse;
import org.flotilladb.proto.StoreInfo;
import org.flotilladb.proto.StorePhase;
import org.flotilladb.proto.StoreRecord;
import org.flotilladb.proto.StoreState;
import org.flotilladb.region.placement.engine.PlacementEngine;
import org.flotilladb.region.placement.engine.view.PlacementPolicy;
import org.flotilladb.region.placement.engine.view.RegionTable;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.runtime.FailPoints;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The tasks of the Placement Driver's leader: it receives the heartbeats of Stores and Regions, admits new Stores, and
 * runs the placement engine. Nothing here is stored, and each new leader starts from the beginning. Only the event loop
 * uses it.
 */
final class PlacementLeader {
    private static final Logger LOG = LoggerFactory.getLogger(PlacementLeader.class);
    private static final long PASS_NS = 1_000_000_000L;

    /** While a process waits for the hand-over of its votes. */
    private static final long HURRIED_PASS_NS = 200_000_000L;

    private final PlacementState state;
    private final RegionTable regions;
    private final PlacementLog log;
    private final IdAllocator ids;
    private final MemberChanges members;
    private final Clock clock;
    private final BooleanSupplier leaseHolds;
    private final PlacementEngine engine;
    private final DeadlockDetector deadlocks = new DeadlockDetector();
    private final DuplicateStoreDetector processes = new DuplicateStoreDetector();
    private final ClusterVersionUpgrade versions;
    /** Stores whose change was proposed and is not applied yet, and the tokens of joining Stores. */
    private final TreeSet<Long> changing = new TreeSet<>();

    private final TreeSet<Long> joining = new TreeSet<>();
    private boolean leads;
    private long nextPassNs;
    private long knownStores;
    private int knownRecords;

    PlacementLeader(
            PlacementState state,
            RegionTable regions,
            PlacementLog log,
            IdAllocator ids,
            MemberChanges members,
            Clock clock,
            BooleanSupplier leaseHolds,
            FailPoints failPoints) {
        this.state = state;
        this.regions = regions;
        this.log = log;
        this.ids = ids;
        this.members = members;
        this.clock = clock;
        this.leaseHolds = leaseHolds;
        this.engine = new PlacementEngine(regions, ids, failPoints);
        this.versions = new ClusterVersionUpgrade(state, log);
    }

    /** Called when this peer is the leader and has applied an entry of its term. */
    void begin(long term) {
        long nowNs = clock.nanoTime();
        if (state.members() != null && state.members().getPeersCount() > 1) {
            LOG.info("This node leads the Placement Driver in term {}", term);
        }
        leads = true;
        changing.clear();
        joining.clear();
        ids.restart();
        members.begin();
        knownStores = -1;
        engine.lead(term, nowNs);
        deadlocks.begin(term);
        processes.clear();
        versions.begin();
        follow();
        nextPassNs = nowNs + PASS_NS;
    }

    void end() {
        leads = false;
    }

    PlacementEngine engine() {
        return engine;
    }

    /** Passes changes of the applied state to the engine. */
    void follow() {
        if (leads) {
            engine.policy(PlacementPolicy.of(state.settings()));
            // Adding the initial Stores does not change the version.
            boolean others = state.stores().version() != knownStores
                    || state.stores().records().size() != knownRecords;
            if (others) {
                knownStores = state.stores().version();
                knownRecords = state.stores().records().size();
                engine.stores(state.stores().records(), clock.nanoTime());
            }
        }
    }

    /** Runs the periodic tasks. */
    void tick() {
        if (!leads) {
            return;
        }
        long nowNs = awakeNs();
        // In each tick, because the first statements of a new cluster need its version.
        raiseVersion();
        if (nowNs < nextPassNs) {
            return;
        }
        nextPassNs = nowNs + (engine.isAnyWaitingToEnd(nowNs) ? HURRIED_PASS_NS : PASS_NS);
        for (long storeId : engine.killed(nowNs)) {
            if (leaseHolds.getAsBoolean() && changing.add(storeId)) {
                LOG.warn(
                        "Replacing the peers of Store {} at {}: it is ephemeral and sends no heartbeats",
                        Long.toHexString(storeId),
                        state.stores().addressOf(storeId));
                change(StoreChange.newBuilder().setId(storeId).setState(StoreState.STORE_GONE));
            }
        }
        for (long storeId : engine.removable(nowNs)) {
            if (!keepsPlacement(storeId) && changing.add(storeId)) {
                LOG.info("Removing Store {} from the cluster: it has no peers", Long.toHexString(storeId));
                change(StoreChange.newBuilder().setId(storeId).setState(StoreState.STORE_REMOVED));
            }
        }
        members.look(engine.members(nowNs));
        engine.pass(nowNs);
    }

    /** The time for a decision. The engine learns it first, because a pause of this process is no silence of the Stores. */
    private long awakeNs() {
        long nowNs = clock.nanoTime();
        engine.awake(nowNs);
        return nowNs;
    }

    private void raiseVersion() {
        if (joining.isEmpty()) {
            versions.look();
        }
    }

    private boolean keepsPlacement(long storeId) {
        return RegionPeers.onStore(state.members(), storeId) != null;
    }

    private void change(StoreChange.Builder change) {
        log.propose(
                PlacementEntry.newBuilder().addStores(change).build(),
                () -> changing.remove(change.getId()),
                error -> changing.remove(change.getId()));
    }

    // ---- heartbeats ------------------------------------------------------------------------------------------------

    RegionHeartbeatResponse.Builder report(RegionHeartbeatRequest request) {
        long nowNs = awakeNs();
        RegionHeartbeatResponse.Builder response = RegionHeartbeatResponse.newBuilder();
        // Without a lease, another leader may already have made other decisions.
        boolean decides = leaseHolds.getAsBoolean();
        for (RegionHeartbeat report : request.getRegionsList()) {
            RegionRequest instruction = engine.report(report, nowNs);
            if (instruction != null && decides) {
                response.addInstructions(instruction);
            }
        }
        return response;
    }

    StoreHeartbeatResponse heartbeat(StoreHeartbeat heartbeat) {
        StoreRecord known = state.stores().get(heartbeat.getStoreId());
        if (known == null || known.getState() == StoreState.STORE_REMOVED) {
            return StoreHeartbeatResponse.newBuilder()
                    .setState(StoreState.STORE_REMOVED)
                    .build();
        }
        long nowNs = awakeNs();
        String address = heartbeat.getAddress();
        if (processes.isCopy(known.getId(), heartbeat.getLife(), nowNs)) {
            LOG.warn(
                    "Stopping the duplicate process of Store {} at {}: an earlier process has the same identity",
                    Long.toHexString(known.getId()),
                    address);
            return StoreHeartbeatResponse.newBuilder().setCopy(true).build();
        }
        if (versions.rejects(heartbeat.getHighestVersion()) != null) {
            // The Store stops when it receives the version. Its heartbeat is not counted, so it receives no peers and
            // is eventually replaced.
            return StoreHeartbeatResponse.newBuilder()
                    .setState(known.getState())
                    .setClusterVersion(state.clusterVersion())
                    .build();
        }
        versions.report(known.getId(), heartbeat.getHighestVersion());
        engine.heartbeat(heartbeat, nowNs);
        if (heartbeat.getPhase() != StorePhase.PHASE_RUNNING) {
            nextPassNs = Math.min(nextPassNs, nowNs + HURRIED_PASS_NS);
        }
        StoreChange.Builder change = StoreChange.newBuilder().setId(known.getId());
        boolean moved = !address.isEmpty()
                && address.length() <= StoreRegistry.MAX_ADDRESS_CHARS
                && !(known.getReported() && known.getAddress().equals(address));
        if (moved) {
            change.setAddress(address);
        }
        boolean lost = heartbeat.getLogLost() && known.getState() != StoreState.STORE_GONE;
        if (lost) {
            LOG.warn(
                    "Replacing the peers of Store {} at {}: it has lost a part of its log",
                    Long.toHexString(known.getId()),
                    address);
            change.setState(StoreState.STORE_GONE);
        }
        if ((moved || lost) && changing.add(known.getId())) {
            change(change);
        }
        StoreHeartbeatResponse.Builder response = StoreHeartbeatResponse.newBuilder()
                .setState(known.getState())
                .setStoresVersion(state.stores().version())
                .setClusterVersion(state.clusterVersion())
                .setPlacement(state.members())
                .setPlacementIndex(members.committed())
                .setPlacementTerm(members.committedTerm())
                .setHandOver(engine.handOverState(known.getId(), state.members(), nowNs))
                .setDrained(engine.isDrained(known.getId()) && !keepsPlacement(known.getId()));
        engine.describeLoad(known.getId(), response);
        if (leaseHolds.getAsBoolean()) {
            response.addAllInstructions(engine.instructions(known.getId(), nowNs));
        }
        if (heartbeat.getKnownStoresVersion() != state.stores().version()) {
            response.addAllStores(state.stores().infos());
        }
        return response.build();
    }

    /** Receives the lock waits of a Store. */
    LockWaitsResponse lockWaits(LockWaitsRequest request) {
        return deadlocks.report(request, clock.nanoTime());
    }

    // ---- the registry
    // ------------------------------------------------------------------------------------------------

    void register(RegisterStoreRequest request, Consumer<PlacementResponse> response, Consumer<PlacementError> failed) {
        StoreRecord known = state.stores().get(request.getStoreId());
        if (known == null || known.getState() == StoreState.STORE_REMOVED) {
            failed.accept(PlacementErrors.refused("Store " + Long.toHexString(request.getStoreId())
                    + " no longer belongs to this cluster: start the node with an empty"
                    + " directory to join again"));
            return;
        }
        String old = versions.rejects(request.getHighestVersion());
        if (old != null) {
            failed.accept(PlacementErrors.refused(old));
            return;
        }
        versions.report(known.getId(), request.getHighestVersion());
        raiseVersion();
        StoreChange.Builder change =
                StoreChange.newBuilder().setId(known.getId()).setRegistered(true);
        if (!request.getAddress().isEmpty()) {
            String wrong = StoreRegistry.validate(request.getAddress(), request.getLabelsList());
            if (wrong != null) {
                failed.accept(PlacementErrors.refused(wrong));
                return;
            }
            change.setAddress(request.getAddress()).addAllLabels(request.getLabelsList());
        }
        boolean same = known.getRegistered()
                && known.getReported()
                && known.getAddress().equals(request.getAddress())
                && known.getLabelsList().equals(request.getLabelsList());
        if (same && known.getState() != StoreState.STORE_WITHOUT_LEADERS) {
            response.accept(registered(known.getId()));
            return;
        }
        if (known.getState() == StoreState.STORE_WITHOUT_LEADERS) {
            // The Store was drained of leaders for a restart, which is now complete.
            change.setState(StoreState.STORE_UP);
        }
        log.propose(
                PlacementEntry.newBuilder().addStores(change).build(),
                () -> response.accept(registered(known.getId())),
                failed);
    }

    private PlacementResponse registered(long storeId) {
        return PlacementResponse.newBuilder()
                .setRegisterStore(RegisterStoreResponse.newBuilder().setState(stateOf(storeId)))
                .build();
    }

    private StoreState stateOf(long storeId) {
        StoreRecord record = state.stores().get(storeId);
        return record == null ? StoreState.STORE_REMOVED : record.getState();
    }

    /**
     * Handles an initial member that starts after the others have formed the cluster. Its peer of the Placement Driver
     * may have been replaced already.
     */
    private void found(int position, Consumer<PlacementResponse> response, Consumer<PlacementError> failed) {
        if (position < 1 || position > state.init().getStoreIdsCount()) {
            failed.accept(PlacementErrors.refused("the cluster has "
                    + state.init().getStoreIdsCount() + " initial members, so there is no member " + position));
            return;
        }
        long storeId = state.init().getStoreIds(position - 1);
        StoreRecord record = state.stores().get(storeId);
        if (record == null || record.getState() == StoreState.STORE_REMOVED) {
            failed.accept(
                    PlacementErrors.refused(
                            "Store " + Long.toHexString(storeId)
                                    + " has left this cluster: start the node with an empty directory and --join or --discover to come back"));
        } else if (record.getRegistered()) {
            failed.accept(PlacementErrors.refused(LostDirectoryError.message(position, storeId)));
        } else {
            response.accept(joined(storeId));
        }
    }

    void join(JoinRequest request, Consumer<PlacementResponse> response, Consumer<PlacementError> failed) {
        String old = versions.rejects(request.getHighestVersion());
        if (old != null) {
            failed.accept(PlacementErrors.refused(old));
            return;
        }
        if (request.getFounder() != 0 && !request.getReplaceLost()) {
            found(request.getFounder(), response, failed);
            return;
        }
        String wrong = rejects(request);
        if (wrong != null) {
            failed.accept(PlacementErrors.refused(wrong));
            return;
        }
        PlacementEntry.Builder entry = PlacementEntry.newBuilder();
        for (StoreRecord record : state.stores().records()) {
            if (record.getState() == StoreState.STORE_REMOVED) {
                continue;
            }
            if (record.getJoinToken() == request.getToken()) {
                response.accept(joined(record.getId()));
                return;
            }
            if (!wasAt(record, request)) {
                continue;
            }
            if (!record.getRegistered() && record.getJoinToken() != 0) {
                // The Store never registered. Its node was restarted with an empty directory.
                entry.addStores(StoreChange.newBuilder().setId(record.getId()).setState(StoreState.STORE_REMOVED));
            } else if (!record.getRegistered() && request.getFounder() != 0) {
                // An initial member that starts for the first time has lost nothing.
                response.accept(joined(record.getId()));
                return;
            } else if (record.getState() != StoreState.STORE_GONE) {
                PlacementError error = rejectsReplacement(record, request);
                if (error != null) {
                    failed.accept(error);
                    return;
                }
                LOG.warn(
                        "Replacing the peers of Store {} at {}: its node has returned with an empty directory",
                        Long.toHexString(record.getId()),
                        state.stores().addressOf(record.getId()));
                entry.addStores(StoreChange.newBuilder().setId(record.getId()).setState(StoreState.STORE_GONE));
            }
        }
        if (state.stores().size() >= StoreRegistry.MAX_STORES) {
            failed.accept(PlacementErrors.refused(
                    "the cluster already has the maximum of " + StoreRegistry.MAX_STORES + " Stores"));
            return;
        }
        if (!joining.add(request.getToken())) {
            failed.accept(PlacementErrors.notReady("this Store is already joining"));
            return;
        }
        ids.addStore(
                StoreChange.newBuilder()
                        .setAddress(request.getAddress())
                        .addAllLabels(request.getLabelsList())
                        .setJoinToken(request.getToken()),
                entry,
                storeId -> {
                    joining.remove(request.getToken());
                    response.accept(joined(storeId));
                },
                error -> {
                    joining.remove(request.getToken());
                    failed.accept(error);
                });
    }

    /** Whether the node that joins had this Store before, according to its address or its position among the peers. */
    private boolean wasAt(StoreRecord record, JoinRequest request) {
        if (request.getDiscovered()
                && record.getRegistered()
                && !request.getReplaceLost()
                && !EphemeralLabel.isIn(record.getLabelsList())) {
            return false;
        }
        return state.stores().addressOf(record.getId()).equals(request.getAddress())
                || (request.getReplaceLost()
                        && record.getId() == state.stores().initialStore(request.getFounder(), request.getAddress()));
    }

    /** Why the Store at the address of a joining node must not be replaced, or null. */
    private PlacementError rejectsReplacement(StoreRecord record, JoinRequest request) {
        if (!request.getReplaceLost() && !EphemeralLabel.isIn(record.getLabelsList())) {
            return PlacementErrors.refused("address " + request.getAddress() + " has Store "
                    + Long.toHexString(record.getId())
                    + " already: start the node with that Store's directory. If the directory is lost, start the node"
                    + " with --replace-lost");
        }
        String why = leaseHolds.getAsBoolean()
                ? engine.rejectsLoss(record.getId(), awakeNs())
                : "the leader of the Placement Driver has no valid lease at the moment";
        return why == null ? null : PlacementErrors.notReady(why);
    }

    private String rejects(JoinRequest request) {
        if (request.getToken() == 0) {
            return "invalid join request: the token is missing";
        }
        if (request.getClusterId() != 0
                && request.getClusterId() != state.init().getClusterId()) {
            return "this is cluster " + Long.toHexString(state.init().getClusterId()) + ", not "
                    + Long.toHexString(request.getClusterId()) + ": check the addresses of the nodes to join";
        }
        return StoreRegistry.validate(request.getAddress(), request.getLabelsList());
    }

    private PlacementResponse joined(long storeId) {
        List<StoreInfo> stores = state.stores().infos();
        return PlacementResponse.newBuilder()
                .setJoin(JoinResponse.newBuilder()
                        .setInit(state.init())
                        .setStoreId(storeId)
                        .addAllStores(stores)
                        .setPlacement(state.members())
                        .setClusterVersion(state.clusterVersion()))
                .build();
    }

    RegionTable regions() {
        return regions;
    }
}
