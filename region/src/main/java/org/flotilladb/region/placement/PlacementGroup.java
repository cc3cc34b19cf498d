package org.flotilladb.region.placement;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.flotilladb.proto.AllocateIdsResponse;
import org.flotilladb.proto.ClusterInfoResponse;
import org.flotilladb.proto.ClusterInit;
import org.flotilladb.proto.ClusterVersion;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PlacementEntry;
import org.flotilladb.proto.PlacementError;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.PlacementSettings;
import org.flotilladb.proto.PlacementSnapshot;
import org.flotilladb.proto.RaiseCatalogEpochResponse;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionHeartbeat;
import org.flotilladb.proto.RegionHeartbeatRequest;
import org.flotilladb.proto.RegionHeartbeatResponse;
import org.flotilladb.proto.RenewLeaseResponse;
import org.flotilladb.proto.StoreInfo;
import org.flotilladb.proto.TimestampRequest;
import org.flotilladb.raft.ConfChange;
import org.flotilladb.raft.ConfState;
import org.flotilladb.raft.Entry;
import org.flotilladb.raft.ProposalDroppedException;
import org.flotilladb.raft.RaftInvariantException;
import org.flotilladb.raft.Snapshot;
import org.flotilladb.region.group.GroupMembership;
import org.flotilladb.region.group.LeaseClock;
import org.flotilladb.region.group.LogCommandParser;
import org.flotilladb.region.group.LogLimit;
import org.flotilladb.region.group.RaftGroup;
import org.flotilladb.region.group.StateMachine;
import org.flotilladb.region.placement.engine.view.PlacementPolicy;
import org.flotilladb.region.placement.engine.view.RegionTable;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.RandomSource;

/**
 * One peer of the Placement Driver: the state machine of Raft group 0. Only the Store's event loop calls it, except for
 * the methods that are marked as thread-safe.
 */
public final class PlacementGroup implements StateMachine {
    /** The ID of the Placement Driver's Raft group. */
    public static final long GROUP_ID = 0;

    private static final int MAX_IDS = 1 << 20;

    private final Clock clock;
    private final FailPoints failPoints;
    private final RandomSource random;
    private final List<String> nodeAddresses;
    private final int highestVersion;
    private final Listener listener;
    private final TimestampService timestamps;
    private final PlacementState state;
    private final RegionTable regions = new RegionTable();
    private final RouteLookup routes;
    /**
     * A random ID of this Region table. Other nodes detect by a new ID that this node was restarted and lost their
     * reports.
     */
    private final long tableId;

    private final IdAllocator ids;
    private final MemberChanges members;
    private final PlacementLeader leader;
    private final AdminRequestHandler steering;
    private final SafePointCoordinator safePoints;
    private final ProcessLeases processes;
    private final LockRevocations revocations;
    private final ArrayDeque<Proposal> proposals = new ArrayDeque<>();
    private final List<Runnable> responses = new ArrayList<>();
    /** The highest cluster versions of the other initial members, by their positions. */
    private final TreeMap<Integer, Integer> founderVersions = new TreeMap<>();

    private RaftGroup group;

    private long ledTerm;
    private long readyTerm;
    private boolean initProposed;
    private boolean initAnnounced;
    private boolean removed;
    /** The versions of the state that the listener last received. */
    private long announcedStores;

    private long announcedMembers;

    /** Receives what the group has decided. Called in the event loop. */
    public interface Listener {
        /** Called once, when the initial configuration of the cluster is known. */
        void begun(ClusterInit init);

        /** Called when the members of the group or the addresses of Stores have changed. */
        void changed(Region members, long storesVersion, List<StoreInfo> stores);

        /**
         * Called when the entry that is being applied removes this peer.
         *
         * @param without the members without this peer
         * @param by the entry that removes it
         * @param batch receives the tombstone of the peer
         */
        void removed(Region without, Entry by, KvBatch batch);
    }

    private record Proposal(long index, long term, Runnable done, Consumer<PlacementError> failed) {}

    /**
     * Creates the peer from the applied state in the store.
     *
     * @param nodeAddresses the sorted addresses of the initial members if this node is one of them; otherwise empty
     * @param defaults values of settings that no administrator has changed
     * @param highestVersion the highest cluster version that this node supports
     * @param loop runs a task in the event loop; thread-safe
     * @param failPoints switches on seeded bugs in tests
     */
    public PlacementGroup(
            KvReader stored,
            List<String> nodeAddresses,
            PlacementSettings defaults,
            int highestVersion,
            Clock clock,
            LeaseClock leases,
            RandomSource random,
            Listener listener,
            Consumer<Runnable> loop,
            FailPoints failPoints) {
        this.clock = clock;
        this.failPoints = failPoints;
        this.random = random;
        this.tableId = random.fork("table").nextLong() | 1;
        this.nodeAddresses = List.copyOf(nodeAddresses);
        this.highestVersion = highestVersion;
        this.listener = listener;
        this.state = new PlacementState(stored, this.nodeAddresses, defaults);
        this.routes = new RouteLookup(state, regions);
        this.timestamps = new TimestampService(clock, leases, state, this::propose, this::mayPropose, loop);
        this.ids = new IdAllocator(state, this::propose, timestamps::leaseHolds);
        this.members = new MemberChanges(state, ids, this::propose, leases, this::publishLease);
        this.leader = new PlacementLeader(
                state, regions, this::propose, ids, members, clock, timestamps::leaseHolds, failPoints);
        this.safePoints =
                new SafePointCoordinator(state, this::propose, timestamps::now, timestamps::last, clock, tableId);
        this.processes = new ProcessLeases(clock);
        this.revocations = new LockRevocations(
                state, processes, this::propose, timestamps::leaseHolds, clock, leases.quietNs(), failPoints);
        this.steering = new AdminRequestHandler(state, leader, this::propose, clock, safePoints::status);
        if (state.init() != null) {
            seedRoutes();
        }
    }

    /**
     * The members that a data store has recorded, in the form of a Region; null if the store has no state of the group.
     */
    public static Region membersIn(KvReader stored) {
        return new PlacementState(stored, List.of()).members();
    }

    /** The initial configuration of the cluster that a data store has recorded, or null. */
    public static ClusterInit initIn(KvReader stored) {
        return new PlacementState(stored, List.of()).init();
    }

    /** The complete state that a data store has recorded, or null. */
    public static PlacementSnapshot snapshotIn(KvReader stored) {
        PlacementState state = new PlacementState(stored, List.of());
        return state.init() == null ? null : state.snapshot();
    }

    /** Deletes the state of the group from a data store. */
    public static void delete(KvBatch batch) {
        PlacementState.delete(batch);
    }

    /** Replaces the state in a data store with a Raft snapshot. */
    public static void restore(PlacementSnapshot snapshot, KvBatch batch) {
        PlacementState.restore(snapshot, batch);
    }

    /** Must be called once, before any other method. */
    public void start(RaftGroup ownGroup) {
        group = ownGroup;
        members.start(ownGroup);
        announce();
    }

    /** Notifies the listener of changes. */
    private void announce() {
        if (state.init() == null) {
            return;
        }
        if (!initAnnounced) {
            initAnnounced = true;
            listener.begun(state.init());
        }
        long version = state.members().getEpoch().getConfVersion();
        if (announcedStores != state.stores().version() || announcedMembers != version) {
            announcedStores = state.stores().version();
            announcedMembers = version;
            listener.changed(state.members(), announcedStores, state.stores().infos());
        }
    }

    /** The members in the form of a Region; null if this peer does not know the cluster yet. */
    public Region members() {
        return state.members();
    }

    /** Whether a Store has stored its identity on its disk. Thread-safe. */
    public boolean isRegistered(long storeId) {
        return state.stores().isRegistered(storeId);
    }

    /** Whether a peer is on an initial member that has stored its identity on its disk. */
    public boolean isRegisteredFounder(long peerId) {
        return state.init() != null
                && peerId > 0
                && peerId <= state.init().getStoreIdsCount()
                && isRegistered(state.init().getStoreIds((int) peerId - 1));
    }

    /** Whether a Store has left the cluster permanently. Thread-safe. */
    public boolean isRemoved(long storeId) {
        return state.stores().isRemoved(storeId);
    }

    /**
     * Allocates a timestamp on the caller's thread. Returns -1 if the caller must send a request instead. Thread-safe.
     */
    public long tryTimestamp() {
        return timestamps.tryAllocate();
    }

    /** Like {@link #tryTimestamp}, for a request. Returns null if the loop must handle it. */
    public PlacementResponse tryTimestamps(TimestampRequest request) {
        return timestamps.tryAnswer(request);
    }

    /** The catalog epoch in the state that this peer has applied. */
    public long catalogEpoch() {
        return state.catalogEpoch();
    }

    /** Only for a group with one peer. Thread-safe. */
    public void raiseCatalogEpochInMemory() {
        state.raiseCatalogEpoch(1);
    }

    /**
     * The cluster version in the state that this peer has applied, see {@link org.flotilladb.proto.ClusterVersion}.
     * Thread-safe.
     */
    public int clusterVersion() {
        return state.clusterVersion();
    }

    // ---- the log -------------------------------------------------------------------------------------------------

    @Override
    public void apply(Entry entry, KvBatch batch) {
        if (entry.data().length > 0 && !removed) {
            applyCommand(parse(entry, entry.data()), batch);
        }
        respond(entry);
    }

    /**
     * Completes the proposals up to this entry. Their responses are sent in {@link #applied}, when the effects are
     * visible.
     */
    private void respond(Entry entry) {
        while (!proposals.isEmpty() && proposals.peek().index <= entry.index()) {
            Proposal proposal = proposals.poll();
            if (proposal.index == entry.index() && proposal.term == entry.term()) {
                responses.add(proposal.done);
            } else {
                responses.add(() -> proposal.failed.accept(notLeader()));
            }
        }
    }

    private void applyCommand(PlacementEntry command, KvBatch batch) {
        boolean begins = command.hasInit() && state.init() == null;
        state.apply(command, batch);
        if (begins) {
            seedRoutes();
        }
        if (command.getCompactIndex() > 0) {
            group.allowTruncation(command.getCompactIndex());
        }
    }

    @Override
    public ConfChange applyChange(Entry entry, ConfChange change, KvBatch batch) {
        respond(entry);
        if (removed) {
            return change;
        }
        Region next;
        if (change.leavesJoint()) {
            next = GroupMembership.left(state.members());
        } else {
            PlacementEntry command = parse(entry, change.context());
            if (command.getMembersVersion() != state.members().getEpoch().getConfVersion()) {
                return RaftGroup.NO_CHANGE;
            }
            next = GroupMembership.after(state.members(), command.getChangeMembers());
        }
        state.members(next, batch);
        if (GroupMembership.peer(next, group.node().id()) == null) {
            remove(next, entry, batch);
        }
        return change;
    }

    private static PlacementEntry parse(Entry entry, byte[] bytes) {
        return LogCommandParser.parse(PlacementEntry.parser(), bytes, GROUP_ID, entry.index());
    }

    /** Deletes the state of this peer, which no longer belongs to the group. */
    private void remove(Region without, Entry by, KvBatch batch) {
        removed = true;
        PlacementState.delete(batch);
        listener.removed(without, by, batch);
    }

    @Override
    public boolean removed() {
        return removed;
    }

    @Override
    public void membersChanged(ConfState now) {
        ConfState expected = GroupMembership.confState(state.members());
        if (!removed && !now.equals(expected)) {
            throw new RaftInvariantException(group + " has the members " + now + ", its record " + expected);
        }
    }

    /** One Region covers the whole key space until the first leader reports its Region. */
    private void seedRoutes() {
        regions.report(
                RegionHeartbeat.newBuilder()
                        .setRegion(state.init().getFirstRegion())
                        .build(),
                clock.nanoTime());
    }

    @Override
    public void applied() {
        timestamps.applied();
        announce();
        leader.follow();
        List<Runnable> now = List.copyOf(responses);
        responses.clear();
        now.forEach(Runnable::run);
    }

    @Override
    public void leadershipChanged() {
        boolean leads = group.node().isLeader() && !removed;
        long term = group.node().term();
        if (!leads || term != ledTerm) {
            failAll(notLeader());
            ledTerm = leads ? term : 0;
            readyTerm = 0;
            initProposed = false;
            leader.end();
            safePoints.end();
        }
        if (!leads) {
            return;
        }
        if (readyTerm != term && group.applied() >= group.node().termStartIndex()) {
            readyTerm = term;
            if (state.init() != null && state.clusterVersion() < ClusterVersion.OLDEST) {
                // No Store needs to report, because the handshake admits none that knows less. This entry precedes all
                // that need it.
                propose(
                        PlacementEntry.newBuilder()
                                .setClusterVersion(ClusterVersion.OLDEST)
                                .build(),
                        () -> {},
                        error -> {});
            }
            timestamps.lead(failPoints.hit("timestamp-bound-forgotten") ? 0 : state.timestampBound());
            leader.begin(term);
            safePoints.begin();
            revocations.begin();
        }
        if (readyTerm == term) {
            if (state.init() == null && !initProposed) {
                initProposed = true;
                propose(
                        ClusterBootstrap.entry(nodeAddresses, versionOfFounders(), random),
                        () -> {},
                        error -> initProposed = false);
            }
            publishLease();
            leader.tick();
            safePoints.tick();
        }
    }

    /** Notes what the handshake of another initial member says. All of them connect before the first election. */
    public void metFounder(int position, int itsHighestVersion) {
        if (position > 0 && position <= nodeAddresses.size()) {
            founderVersions.put(position, itsHighestVersion);
        }
    }

    /** A founder may die before it reports to the new cluster, which would then lack its features until that one is replaced. */
    private int versionOfFounders() {
        return founderVersions.size() < nodeAddresses.size() - 1
                ? ClusterVersion.OLDEST
                : founderVersions.values().stream().reduce(highestVersion, Math::min);
    }

    @Override
    public boolean allowsRandomTerms() {
        return !failPoints.hit("terms-repeat");
    }

    /** Called with each tick of the Store, on every peer. */
    public void tick() {
        processes.tick(PlacementPolicy.of(state.settings()).lockLeaseMs() * 1_000_000L);
        revocations.tick();
    }

    private void publishLease() {
        timestamps.lease(group.lease());
    }

    private void failAll(PlacementError why) {
        timestamps.end(why);
        List<Proposal> lost = List.copyOf(proposals);
        proposals.clear();
        lost.forEach(proposal -> proposal.failed.accept(why));
    }

    /** Fails all waiting requests, because the Store stops. */
    public void close(String reason) {
        failAll(PlacementErrors.notReady(reason));
    }

    private PlacementError notLeader() {
        long leader = group.node().leader();
        String address = leader > 0 && !group.node().isLeader() ? addressOf(leader) : "";
        return PlacementErrors.notLeader(state.init() != null, leader > 0, address);
    }

    /** The address of a peer's node, or empty if it is unknown. */
    private String addressOf(long peerId) {
        if (state.members() == null) {
            return peerId <= nodeAddresses.size() ? nodeAddresses.get((int) peerId - 1) : "";
        }
        Peer peer = GroupMembership.peer(state.members(), peerId);
        return peer == null ? "" : state.stores().addressOf(peer.getStoreId());
    }

    private void propose(PlacementEntry entry, Runnable done, Consumer<PlacementError> failed) {
        propose(entry, null, done, failed);
    }

    /** @param change the membership change that carries the entry, or null */
    private void propose(PlacementEntry entry, ConfChange change, Runnable done, Consumer<PlacementError> failed) {
        try {
            if (change == null) {
                group.propose(entry.toByteArray());
            } else {
                group.propose(change.withContext(entry.toByteArray()));
            }
        } catch (ProposalDroppedException e) {
            failed.accept(group.node().isLeader() ? PlacementErrors.notReady(e.getMessage()) : notLeader());
            return;
        }
        proposals.add(new Proposal(group.node().lastIndex(), group.node().term(), done, failed));
    }

    /** Whether this peer is the leader and knows all promises of the earlier leaders. */
    private boolean mayPropose() {
        return group.node().isLeader() && readyTerm == group.node().term();
    }

    // ---- requests ------------------------------------------------------------------------------------------------

    /**
     * Handles a request. The response is sent immediately or when the log entry is applied.
     *
     * @param isConnected whether the connection of the sender is still open
     */
    public void handle(PlacementRequest request, BooleanSupplier isConnected, Consumer<PlacementResponse> response) {
        switch (request.getCommandCase()) {
            case CLUSTER_INFO -> {
                ClusterInfoResponse.Builder info = ClusterInfoResponse.newBuilder();
                if (state.init() != null) {
                    info.setInit(state.init())
                            .setStoresVersion(state.stores().version())
                            .addAllStores(state.stores().infos())
                            .setPlacement(state.members())
                            .setClusterVersion(state.clusterVersion());
                }
                response.accept(
                        PlacementResponse.newBuilder().setClusterInfo(info).build());
            }
            case RENEW_LEASE -> {
                processes.renew(request.getRenewLease(), isConnected);
                response.accept(PlacementResponse.newBuilder()
                        .setRenewLease(memberAddresses())
                        .build());
            }
            case LOCATE -> response.accept(routes.locate(request.getLocate()));
            case FIND_REGION ->
                response.accept(routes.find(request.getFindRegion().getRegionId()));
            case REGION_HEARTBEAT ->
                response.accept(PlacementResponse.newBuilder()
                        .setRegionHeartbeat(report(request.getRegionHeartbeat()).setTableId(tableId))
                        .build());
            case COMMAND_NOT_SET ->
                PlacementErrors.refuse(
                        response,
                        PlacementError.newBuilder()
                                .setMessage("unknown command: this node runs an older release")
                                .build());
            default -> {
                Consumer<PlacementError> failed = error -> PlacementErrors.refuse(response, error);
                if (!group.node().isLeader()) {
                    failed.accept(notLeader());
                } else if (!ready()) {
                    failed.accept(PlacementErrors.notReady(
                            "the leader of the Placement Driver was just elected and is not ready yet"));
                } else {
                    handleAsLeader(request, response, failed);
                }
            }
        }
    }

    private RenewLeaseResponse.Builder memberAddresses() {
        RenewLeaseResponse.Builder addresses = RenewLeaseResponse.newBuilder();
        if (state.members() != null) {
            state.members().getPeersList().forEach(peer -> addresses.addMembers(addressOf(peer.getId())));
        }
        return addresses;
    }

    private boolean ready() {
        return mayPropose() && state.init() != null;
    }

    private RegionHeartbeatResponse.Builder report(RegionHeartbeatRequest request) {
        if (ready()) {
            return leader.report(request);
        }
        // Followers keep the reports, so that the next leader knows the Regions.
        request.getRegionsList().forEach(report -> regions.report(report, clock.nanoTime()));
        return RegionHeartbeatResponse.newBuilder();
    }

    private void handleAsLeader(
            PlacementRequest request, Consumer<PlacementResponse> response, Consumer<PlacementError> failed) {
        switch (request.getCommandCase()) {
            case TIMESTAMP -> timestamps.handle(request.getTimestamp(), response);
            case ALLOCATE_IDS -> {
                int count = Math.max(1, Math.min(request.getAllocateIds().getCount(), MAX_IDS));
                ids.allocate(
                        count,
                        first -> response.accept(PlacementResponse.newBuilder()
                                .setAllocateIds(AllocateIdsResponse.newBuilder()
                                        .setFirst(first)
                                        .setCount(count))
                                .build()),
                        failed);
            }
            case RAISE_CATALOG_EPOCH ->
                propose(
                        PlacementEntry.newBuilder().setRaiseCatalogEpochBy(1).build(),
                        () -> response.accept(PlacementResponse.newBuilder()
                                .setRaiseCatalogEpoch(
                                        RaiseCatalogEpochResponse.newBuilder().setCatalogEpoch(state.catalogEpoch()))
                                .build()),
                        failed);
            case REGISTER_STORE -> leader.register(request.getRegisterStore(), response, failed);
            case JOIN -> leader.join(request.getJoin(), response, failed);
            case STORE_HEARTBEAT ->
                response.accept(PlacementResponse.newBuilder()
                        .setStoreHeartbeat(leader.heartbeat(request.getStoreHeartbeat()))
                        .build());
            case LOCK_WAITS ->
                response.accept(PlacementResponse.newBuilder()
                        .setLockWaits(leader.lockWaits(request.getLockWaits()))
                        .build());
            case ANNOUNCE ->
                response.accept(PlacementResponse.newBuilder()
                        .setAnnounce(safePoints.announced(request.getAnnounce()))
                        .build());
            case SAFE_POINT ->
                response.accept(PlacementResponse.newBuilder()
                        .setSafePoint(safePoints.resolved(request.getSafePoint()))
                        .build());
            case HISTORY -> HistoryHolds.handle(request.getHistory(), state, this::propose, response, failed);
            case JUDGE_LOCKS -> revocations.judge(request.getJudgeLocks(), response, failed);
            case CONFIRM_GUARDS -> revocations.confirm(request.getConfirmGuards(), response, failed);
            case CHANGE_MEMBERS -> members.handle(request.getChangeMembers(), response, failed);
            default -> steering.handle(request, response, failed);
        }
    }

    /**
     * Called periodically on the leader. Proposes to truncate the log if enough entries can be removed.
     *
     * @param keep the part of the log to keep after the entries that the slowest reachable peer has
     * @param maxBehind the largest part of the log that is kept for a slow peer; peers that lack more receive a Raft
     *     snapshot
     */
    public void compact(LogLimit keep, LogLimit maxBehind, LongPredicate inReach) {
        long index = group.compactIndex(keep, maxBehind, inReach);
        if (index > 0 && readyTerm == group.node().term()) {
            propose(PlacementEntry.newBuilder().setCompactIndex(index).build(), () -> {}, error -> {});
        }
    }

    // ---- snapshots -------------------------------------------------------------------------------------------------

    /**
     * The applied state. It is small, so it travels in the message of the Raft library. Returns null if there is no
     * state yet.
     */
    public Snapshot snapshot() {
        if (state.init() == null || removed) {
            return null;
        }
        return new Snapshot(
                group.applied(),
                group.node().termOf(group.applied()),
                GroupMembership.confState(state.members()),
                state.snapshot().toByteArray());
    }

    /** Called when a Raft snapshot has replaced the state in the data store. */
    public void installed(KvReader stored) {
        state.load(stored);
        seedRoutes();
        timestamps.applied();
        announce();
    }

    /** Deletes the state of a peer that was removed without applying the entry that removed it. */
    public void removedBy(KvBatch batch) {
        removed = true;
        PlacementState.delete(batch);
        leadershipChanged();
    }
}
