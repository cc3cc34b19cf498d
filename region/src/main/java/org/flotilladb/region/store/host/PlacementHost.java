package org.flotilladb.region.store.host;

import com.google.protobuf.InvalidProtocolBufferException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.flotilladb.proto.ClusterInit;
import org.flotilladb.proto.ClusterVersion;
import org.flotilladb.proto.GroupMessage;
import org.flotilladb.proto.JoinResponse;
import org.flotilladb.proto.KnownCluster;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PlacementInstall;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.PlacementSnapshot;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionPeers;
import org.flotilladb.proto.StoreInfo;
import org.flotilladb.proto.Tombstone;
import org.flotilladb.raft.ConfState;
import org.flotilladb.raft.Entry;
import org.flotilladb.raft.Message;
import org.flotilladb.raft.Snapshot;
import org.flotilladb.region.group.GroupMembership;
import org.flotilladb.region.group.HibernationSettings;
import org.flotilladb.region.group.LogLimit;
import org.flotilladb.region.group.LogMemory;
import org.flotilladb.region.group.RaftGroup;
import org.flotilladb.region.placement.PlacementGroup;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.cluster.LocalPlacement;
import org.flotilladb.region.store.cluster.PlacementConnection;
import org.flotilladb.region.store.common.MemberSettings;
import org.flotilladb.region.store.common.PeerView;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.common.StoreSettings;
import org.flotilladb.region.store.replica.HostedPeer;
import org.flotilladb.region.store.replica.PeerLivenessTracker;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the Placement Driver's peer on this Store, if there is one. An initial member has a peer from the start.
 * Other Stores get one by a message, and lose it by a change of the membership, like the peers of Regions. Used by the
 * loop alone, except for the methods that say "any thread".
 */
public final class PlacementHost extends PeerLifecycle<PlacementHost.Hosted> implements LocalPlacement {
    private static final Logger LOG = LoggerFactory.getLogger(PlacementHost.class);
    /** A snapshot is a single message. If the receiver does not answer within this time, it gets another one. */
    private static final int SNAPSHOT_LOST_TICKS = 20;

    private static final byte[] NOTE = "q/install".getBytes(StandardCharsets.US_ASCII);

    private final StoreSettings settings;
    private final RandomSource random;
    private final KvStore data;
    private final Consumer<KnownCluster> founded;
    private final Consumer<Runnable> loop;
    private final Consumer<RaftGroup> touch;
    private final SnapshotInstaller installer;
    private final LeavingPeers leaving;
    /** The first list of nodes, if this node was on it. Otherwise empty. */
    private final List<String> initialMembers;

    private volatile @Nullable Hosted hosted;
    private long ticks;

    /**
     * Opens the peer that is on disk, or the peer of a new cluster.
     *
     * @param known what this Store knows about its cluster, or null
     * @param founded receives, in the loop, the initial state of the cluster and the id of this Store
     * @param loop runs a task in the loop; may be called on any thread
     */
    public PlacementHost(
            StoreResources resources,
            RandomSource random,
            PlacementConnection cluster,
            RoundWork round,
            @Nullable KnownCluster known,
            Consumer<KnownCluster> founded,
            Consumer<Runnable> loop) {
        super(resources, cluster, round.outbox);
        this.settings = resources.settings();
        this.random = random;
        this.data = resources.data();
        this.founded = founded;
        this.loop = loop;
        this.touch = round.touch;
        this.installer = round.installer;
        this.leaving = round.leaving;
        initialMembers = settings.nodeId() > 0 && (known == null || hasInitialMembers(known))
                ? settings.nodeAddresses()
                : List.of();
        recoverInstall();
        if (known == null) {
            hosted = new Hosted(settings.nodeId(), false);
        } else {
            reopen(known.getStoreId());
        }
    }

    /** Whether the node's settings list the initial members, possibly with new addresses. */
    private boolean hasInitialMembers(KnownCluster known) {
        return settings.nodeAddresses().size() == known.getInit().getStoreIdsCount()
                && known.getInit().getStoreIds(settings.nodeId() - 1) == known.getStoreId();
    }

    private void reopen(long storeId) {
        Region members = PlacementGroup.membersIn(data);
        Peer own = members == null ? null : RegionPeers.onStore(members, storeId);
        if (own != null) {
            hosted = new Hosted(own.getId(), false);
        } else {
            deleteRemovedLog();
            // Loads the classes of the Placement Driver. Otherwise the loop would read them from the disk, and delay
            // all commits, when this Store gets a member because other Stores end.
            stateMachine(0, null);
        }
    }

    /** Deletes a log that a crash left: the Store had written the tombstone, but had not deleted the log yet. */
    private void deleteRemovedLog() {
        LogStore.GroupState state = resources.logs().load(PlacementGroup.GROUP_ID);
        if (state != null && state.lastIndex() > 0 && RegionData.tombstone(data, PlacementGroup.GROUP_ID) != null) {
            leaving.deleteLogs(List.of(PlacementGroup.GROUP_ID));
        }
    }

    private PlacementGroup stateMachine(long peerId, PlacementGroup.@Nullable Listener events) {
        return new PlacementGroup(
                data,
                initialMembers,
                settings.placement(),
                settings.highestVersion(),
                resources.clock(),
                resources.leases(),
                random.fork("peer " + peerId),
                events,
                loop,
                settings.failPoints());
    }

    private RaftGroup.Start start(@Nullable Region members, boolean byMessage) {
        long applied = RaftGroup.readApplied(data, PlacementGroup.GROUP_ID);
        if (members != null) {
            return new RaftGroup.Start(
                    GroupMembership.confState(members), GroupMembership.isGrown(members), applied, false);
        }
        if (byMessage) {
            return new RaftGroup.Start(ConfState.EMPTY, true, applied, false);
        }
        RaftGroup.Start first = RaftGroup.Start.fixed(initialMembers.size(), applied);
        return settings.foundedByAll() ? first.withFirstByAll() : first;
    }

    /** Starts the peer. */
    public void start() {
        Hosted here = hosted;
        if (here != null) {
            here.placement.start(here.raft);
            touch.accept(here.raft);
        }
    }

    // ---- requests --------------------------------------------------------------------------------------------------

    @Override
    public void handle(PlacementRequest request, Consumer<PlacementResponse> answer) {
        handle(request, () -> false, answer);
    }

    /** @param isConnected whether the connection of the sender is still open */
    public void handle(PlacementRequest request, BooleanSupplier isConnected, Consumer<PlacementResponse> answer) {
        Hosted here = hosted;
        if (here == null) {
            answer.accept(cluster.answerWithoutPeer(request));
        } else {
            here.placement.handle(request, isConnected, answer);
            touch.accept(here.raft);
        }
    }

    @Override
    public @Nullable String leader() {
        Hosted here = hosted;
        if (here == null || here.raft.node().leader() == 0) {
            return null;
        }
        return here.raft.node().isLeader()
                ? ""
                : addressOf(here, here.raft.node().leader());
    }

    /** The peer on this node, or null. Other threads than the loop may request only timestamps from it. */
    public @Nullable PlacementGroup group() {
        Hosted here = hosted;
        return here == null ? null : here.placement;
    }

    /** Any thread. */
    public long catalogEpoch() {
        Hosted here = hosted;
        return here == null ? 0 : here.placement.catalogEpoch();
    }

    /** Any thread. */
    public void raiseCatalogEpochInMemory() {
        Objects.requireNonNull(hosted, "no Placement Driver").placement.raiseCatalogEpochInMemory();
    }

    @Override
    public int clusterVersion() {
        Hosted here = hosted;
        return here == null ? ClusterVersion.OLDEST : here.placement.clusterVersion();
    }

    /** Any thread. */
    public boolean isRegistered(long storeId) {
        Hosted here = hosted;
        return here != null && here.placement.isRegistered(storeId);
    }

    /** Any thread. */
    public boolean isRemoved(long storeId) {
        Hosted here = hosted;
        return here != null && here.placement.isRemoved(storeId);
    }

    // ---- messages --------------------------------------------------------------------------------------------------

    /** The membership record of the peer. It has no members if there is no peer. */
    public Region record() {
        Hosted here = hosted;
        return here == null ? Region.getDefaultInstance() : here.region();
    }

    @Override
    @Nullable
    String addressOf(Hosted peer, long peerId) {
        long store = peer.liveness.storeOf(peer.region(), peerId);
        String known = store == 0 ? null : cluster.addressOf(store);
        if (known != null) {
            return known;
        }
        // An initial member that starts late receives messages before it knows the cluster.
        return record().getPeersCount() == 0 && peerId > 0 && peerId <= initialMembers.size()
                ? initialMembers.get((int) peerId - 1)
                : null;
    }

    @Override
    boolean accepts(GroupMessage wire, Message message) {
        long fromPeer = message.from();
        long own = cluster.storeId();
        Hosted here = hosted;
        if (wire.getFromStore() == 0 && here != null && here.placement.isRegisteredFounder(fromPeer)) {
            // The sender has lost its Store id: its data directory was deleted, and its votes with it.
            return false;
        }
        boolean initialMember = fromPeer > 0 && fromPeer <= initialMembers.size();
        boolean known =
                own == 0 || wire.getFromStore() == 0 ? initialMember : cluster.addressOf(wire.getFromStore()) != null;
        return known && (wire.getToStore() == 0 || own == 0 || wire.getToStore() == own);
    }

    // ---- creation and removal --------------------------------------------------------------------------------------

    @Override
    @Nullable
    Hosted get(long groupId) {
        return hosted;
    }

    @Override
    List<Hosted> active() {
        Hosted here = hosted;
        return here == null ? List.of() : List.of(here);
    }

    @Override
    boolean mayCreate(GroupMessage wire, long peerId) {
        return cluster.storeId() != 0 && wire.getFromStore() != 0;
    }

    @Override
    Hosted createUninitialized(long groupId, long peerId) {
        LOG.info("Creating peer {} of the Placement Driver", peerId);
        Hosted created = new Hosted(peerId, true);
        hosted = created;
        start();
        return created;
    }

    @Override
    public void learn(Region members, long index, long term) {
        active().forEach(here -> learn(here, members, index, term));
    }

    /**
     * Handles the response that the cluster was founded without this initial member. If the cluster has replaced the
     * node's peer of the Placement Driver, the peer is removed. Otherwise the group sends it the whole state.
     */
    public void clusterStartedWithout(JoinResponse place) {
        Hosted here = hosted;
        Peer own = RegionPeers.onStore(place.getPlacement(), place.getStoreId());
        boolean belongs =
                own != null && here != null && own.getId() == here.raft.node().id();
        if (cluster.isKnown() || place.getPlacement().getPeersCount() == 0 || belongs) {
            return;
        }
        LOG.info(
                "Joining the cluster: it was founded without this node, and has replaced its peer of the Placement Driver");
        if (here != null && !here.placement.removed()) {
            removeNow(here, place.getPlacement(), 0, 0);
        }
        founded.accept(KnownCluster.newBuilder()
                .setInit(place.getInit())
                .setStoreId(place.getStoreId())
                .addAllStores(place.getStoresList())
                .setPlacement(place.getPlacement())
                .setClusterVersion(place.getClusterVersion())
                .build());
    }

    @Override
    void drop(Hosted peer, String reason) {
        hosted = null;
        peer.placement.close(reason);
    }

    // ---- Raft snapshots --------------------------------------------------------------------------------------------

    /** Decodes the snapshot. Returns null if it is not a valid one of group 0. */
    private static @Nullable PlacementSnapshot parse(Snapshot snapshot) {
        if (snapshot == null) {
            return null;
        }
        try {
            PlacementSnapshot parsed = PlacementSnapshot.parseFrom(snapshot.data());
            return parsed.hasInit() && parsed.hasMembers() ? parsed : null;
        } catch (InvalidProtocolBufferException e) {
            return null;
        }
    }

    /** Adds a record to a batch, so that the next opening of the Store creates or replaces its PD member. */
    public static void schedule(PlacementInstall install, KvBatch batch) {
        batch.put(Family.META, NOTE, install.toByteArray());
    }

    @Override
    boolean admitsSnapshot(Hosted peer, GroupMessage wire, Message message) {
        return parse(message.snapshot()) != null;
    }

    @Override
    void snapshotSent(Hosted peer, Message message) {
        peer.snapshotsSent.put(message.to(), ticks);
    }

    @Override
    void install(Hosted peer, Snapshot snapshot) {
        PlacementInstall note = PlacementInstall.newBuilder()
                .setSnapshot(parse(snapshot))
                .setIndex(snapshot.index())
                .setTerm(snapshot.term())
                .build();
        installer.add(installOf(note), () -> peer.placement.installed(data));
    }

    private SnapshotInstaller.Install installOf(PlacementInstall note) {
        return new SnapshotInstaller.Install(
                PlacementGroup.GROUP_ID, note.getIndex(), note.getTerm(), NOTE, note.toByteArray(), () -> {
                    KvBatch batch = data.batch();
                    PlacementGroup.restore(note.getSnapshot(), batch);
                    return batch;
                });
    }

    private void recoverInstall() {
        byte[] stored = data.get(Family.META, NOTE);
        try {
            if (stored != null) {
                installer.recover(installOf(PlacementInstall.parseFrom(stored)));
            }
        } catch (InvalidProtocolBufferException e) {
            throw new StorageException(
                    StorageException.Kind.CORRUPT, "the installation record of a snapshot of group 0 is damaged", e);
        }
    }

    // ---- the loop --------------------------------------------------------------------------------------------------

    void tick(long nowNs) {
        Hosted here = hosted;
        if (here == null) {
            return;
        }
        ticks++;
        here.raft.tick(nowNs);
        here.placement.tick();
        touch.accept(here.raft);
        reportLostSnapshots(here);
    }

    private void reportLostSnapshots(Hosted here) {
        List<Long> lost = new ArrayList<>();
        for (Map.Entry<Long, Long> sent : here.snapshotsSent.entrySet()) {
            if (ticks - sent.getValue() > SNAPSHOT_LOST_TICKS) {
                lost.add(sent.getKey());
            }
        }
        for (long peerId : lost) {
            here.snapshotsSent.remove(peerId);
            // The group ignores this if the snapshot has arrived.
            here.raft.node().reportSnapshot(peerId, false);
        }
    }

    public void close(String reason) {
        Hosted here = hosted;
        if (here != null) {
            here.placement.close(reason);
        }
    }

    /** The state of the peer for tests and status displays, or null. */
    public @Nullable PeerView view() {
        Hosted here = hosted;
        return here == null
                ? null
                : PeerView.of(here.raft, null, here.raft.node().isLeader(), List.of());
    }

    /** The peer: the state machine of the Placement Driver and its Raft group. */
    final class Hosted implements HostedPeer, PlacementGroup.Listener {
        private final PeerLivenessTracker liveness =
                new PeerLivenessTracker(resources.clock().nanoTime());
        private final TreeMap<Long, Long> snapshotsSent = new TreeMap<>();
        private final boolean createdByMessage;
        private final PlacementGroup placement;
        private final RaftGroup raft;

        Hosted(long peerId, boolean createdByMessage) {
            this.createdByMessage = createdByMessage;
            placement = stateMachine(peerId, this);
            raft = new RaftGroup(
                    PlacementGroup.GROUP_ID,
                    peerId,
                    start(placement.members(), createdByMessage),
                    // The group never hibernates: it allocates timestamps and receives heartbeats of all Stores.
                    settings.groups().withRest(HibernationSettings.NEVER),
                    random.nextLong(),
                    resources.logs(),
                    new LogMemory(settings.logs().maxMemoryBytes()),
                    placement,
                    index -> placement.snapshot(),
                    resources.leases());
        }

        @Override
        public RaftGroup group() {
            return raft;
        }

        @Override
        public long peerId() {
            return raft.node().id();
        }

        @Override
        public Region region() {
            return placement.members() == null ? Region.getDefaultInstance() : placement.members();
        }

        @Override
        public boolean isInitialized() {
            return !createdByMessage || placement.members() != null;
        }

        @Override
        public PeerLivenessTracker liveness() {
            return liveness;
        }

        @Override
        public void leadershipChanged() {
            placement.leadershipChanged();
        }

        @Override
        public void compact(LogLimit keep, MemberSettings members) {
            long nowNs = resources.leases().nowNs();
            placement.compact(
                    keep,
                    new LogLimit(members.logMaxEntriesBehind(), Long.MAX_VALUE),
                    id -> id == peerId() || liveness.unheardNs(id, nowNs) < members.peerDownNs());
        }

        @Override
        public void begun(ClusterInit init) {
            long own = cluster.storeId() != 0 ? cluster.storeId() : init.getStoreIds(settings.nodeId() - 1);
            founded.accept(
                    KnownCluster.newBuilder().setInit(init).setStoreId(own).build());
        }

        @Override
        public void changed(Region members, long storesVersion, List<StoreInfo> stores) {
            liveness.changed(members, resources.clock().nanoTime());
            cluster.changed(members, storesVersion, stores);
        }

        @Override
        public boolean removed() {
            return placement.removed();
        }

        @Override
        public void removed(Region without, Entry by, KvBatch batch) {
            writeTombstone(without, by.index(), by.term(), batch);
        }

        @Override
        public void remove(Region without, long index, long term, KvBatch batch) {
            placement.removedBy(batch);
            writeTombstone(without, index, term, batch);
        }

        /** Replaces the peer's record by a tombstone. */
        private void writeTombstone(Region without, long index, long term, KvBatch batch) {
            LOG.info("Removing peer {} of the Placement Driver: its group has removed it", peerId());
            RaftGroup.deleteApplied(batch, PlacementGroup.GROUP_ID);
            if (!settings.failPoints().hit("placement-tombstone-forgotten")) {
                Tombstone tombstone =
                        RegionData.newTombstone(peerId(), without, index, term).build();
                batch.put(Family.META, RegionData.key('t', PlacementGroup.GROUP_ID), tombstone.toByteArray());
            }
            leaving.add(
                    PlacementGroup.GROUP_ID,
                    () -> drop(this, "the Placement Driver's peer was removed from this Store"));
        }
    }
}
