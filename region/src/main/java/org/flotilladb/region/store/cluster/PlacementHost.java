package org.flotilladb.region.store.cluster;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.flotilladb.proto.ClusterVersion;
import org.flotilladb.proto.GroupMessage;
import org.flotilladb.proto.JoinResponse;
import org.flotilladb.proto.KnownCluster;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.StoreInfo;
import org.flotilladb.proto.Tombstone;
import org.flotilladb.raft.ConfState;
import org.flotilladb.raft.Entry;
import org.flotilladb.raft.Message;
import org.flotilladb.raft.MessageType;
import org.flotilladb.region.group.GroupMembership;
import org.flotilladb.region.group.HibernationSettings;
import org.flotilladb.region.group.LeaseClock;
import org.flotilladb.region.group.LogLimit;
import org.flotilladb.region.group.LogMemory;
import org.flotilladb.region.group.RaftGroup;
import org.flotilladb.region.placement.PlacementGroup;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.runtime.LogStore.LogBatch;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.store.common.PeerView;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.common.StoreSettings;
import org.flotilladb.region.store.replica.PeerLivenessTracker;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the Placement Driver's peer on this Store, if there is one. An initial member has a peer from the start.
 * Other Stores get one by a message, and lose it by a change of the membership, like the peers of Regions. Used by the
 * loop alone, except for the methods that say "any thread".
 */
public final class PlacementHost {
    private static final Logger LOG = LoggerFactory.getLogger(PlacementHost.class);
    private static final int FORGOTTEN_EVERY_TICKS = 10;
    /** A snapshot is a single message. If the receiver does not answer within this time, it gets another one. */
    private static final int SNAPSHOT_LOST_TICKS = 20;

    private final StoreSettings settings;
    private final Clock clock;
    private final LeaseClock leases;
    private final RandomSource random;
    private final LogStore logs;
    private final KvStore data;
    private final PlacementConnection cluster;
    private final Listener listener;
    private final Consumer<Runnable> loop;
    private final Consumer<RaftGroup> touch;
    private final PlacementInstaller installer;
    /** The first list of nodes, if this node was on it. Otherwise empty. */
    private final List<String> initialMembers;

    private final TreeMap<Long, Long> snapshotsSent = new TreeMap<>();
    private volatile Hosted hosted;
    private PeerLivenessTracker liveness;
    private boolean leaving;
    private long ticks;

    /**
     * The peer and its Raft group.
     *
     * @param createdByMessage whether the peer started without data
     */
    private record Hosted(PlacementGroup placement, RaftGroup raft, boolean createdByMessage) {
        boolean isUninitialized() {
            return createdByMessage && placement.members() == null;
        }

        Region record() {
            return placement.members() == null ? Region.getDefaultInstance() : placement.members();
        }
    }

    /** Receives the decisions of the group, in the loop. */
    public interface Listener {
        /** The cluster was founded. Names its initial state and the id of this Store. */
        void begun(KnownCluster known);

        void changed(Region members, long storesVersion, List<StoreInfo> stores);
    }

    /**
     * Opens the peer that is on disk, or the peer of a new cluster.
     *
     * @param known what this Store knows about its cluster, or null
     * @param loop runs a task in the loop; may be called on any thread
     * @param touch includes a Raft group in the current round
     */
    public PlacementHost(
            StoreSettings settings,
            Clock clock,
            LeaseClock leases,
            RandomSource random,
            LogStore logs,
            KvStore data,
            PlacementConnection cluster,
            KnownCluster known,
            Listener listener,
            Consumer<Runnable> loop,
            Consumer<RaftGroup> touch) {
        this.settings = settings;
        this.clock = clock;
        this.leases = leases;
        this.random = random;
        this.logs = logs;
        this.data = data;
        this.cluster = cluster;
        this.listener = listener;
        this.loop = loop;
        this.touch = touch;
        installer = new PlacementInstaller(logs, data);
        installer.recover();
        initialMembers = settings.nodeId() > 0 && (known == null || hasInitialMembers(known))
                ? settings.nodeAddresses()
                : List.of();
        if (known == null) {
            hosted = open(settings.nodeId(), false);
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
        Peer own = members == null ? null : GroupMembership.onStore(members, storeId);
        if (own != null) {
            hosted = open(own.getId(), false);
        } else {
            deleteRemovedLog();
            // Loads the classes of the Placement Driver. Otherwise the loop would read them from the disk, and delay
            // all commits, when this Store gets a member because other Stores end.
            stateMachine(0);
        }
    }

    /** Deletes a log that a crash left: the Store had written the tombstone, but had not deleted the log yet. */
    private void deleteRemovedLog() {
        LogStore.GroupState state = logs.load(PlacementGroup.GROUP_ID);
        if (state != null && state.lastIndex() > 0 && tombstone() != null) {
            deleteLog();
        }
    }

    private void deleteLog() {
        data.sync();
        LogBatch batch = logs.batch();
        batch.delete(PlacementGroup.GROUP_ID);
        logs.write(batch, false);
    }

    private Tombstone tombstone() {
        return RegionData.tombstone(data, PlacementGroup.GROUP_ID);
    }

    private Hosted open(long peerId, boolean byMessage) {
        liveness = new PeerLivenessTracker(clock.nanoTime());
        snapshotsSent.clear();
        PlacementGroup placement = stateMachine(peerId);
        RaftGroup raft = new RaftGroup(
                PlacementGroup.GROUP_ID,
                peerId,
                start(placement.members(), byMessage),
                // The group never hibernates: it allocates timestamps and receives heartbeats of all Stores.
                settings.groups().withRest(HibernationSettings.NEVER),
                random.nextLong(),
                logs,
                new LogMemory(settings.logs().maxMemoryBytes()),
                placement,
                index -> placement.snapshot(),
                leases);
        return new Hosted(placement, raft, byMessage);
    }

    private PlacementGroup stateMachine(long peerId) {
        return new PlacementGroup(
                data,
                initialMembers,
                settings.placement(),
                settings.highestVersion(),
                clock,
                leases,
                random.fork("peer " + peerId),
                new GroupListener(),
                loop,
                settings.failPoints());
    }

    private RaftGroup.Start start(Region members, boolean byMessage) {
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

    private final class GroupListener implements PlacementGroup.Listener {
        @Override
        public void begun(org.flotilladb.proto.ClusterInit init) {
            long own = cluster.storeId() != 0 ? cluster.storeId() : init.getStoreIds(settings.nodeId() - 1);
            listener.begun(
                    KnownCluster.newBuilder().setInit(init).setStoreId(own).build());
        }

        @Override
        public void changed(Region members, long storesVersion, List<StoreInfo> stores) {
            liveness.changed(members, clock.nanoTime());
            listener.changed(members, storesVersion, stores);
        }

        @Override
        public void removed(Region without, Entry by, KvBatch batch) {
            writeTombstone(without, by.index(), by.term(), batch);
        }
    }

    // ---- requests --------------------------------------------------------------------------------------------------

    /** The Raft group of the peer, or null. */
    public RaftGroup raft() {
        Hosted here = hosted;
        return here == null ? null : here.raft;
    }

    public boolean isHere() {
        return hosted != null;
    }

    /** Passes a request to the peer. Without a peer, responds with the address of another node. */
    public void handle(PlacementRequest request, Consumer<PlacementResponse> answer) {
        Hosted here = hosted;
        if (here == null) {
            answer.accept(cluster.answerWithoutPeer(request));
        } else {
            here.placement.handle(request, answer);
            touch.accept(here.raft);
        }
    }

    /** The address of the leader: empty if it is this node, and null if it is unknown. */
    String leader() {
        Hosted here = hosted;
        if (here == null || here.raft.node().leader() == 0) {
            return null;
        }
        return here.raft.node().isLeader() ? "" : addressOf(here.raft.node().leader());
    }

    /** The peer on this node, or null. Other threads than the loop may request only timestamps from it. */
    public PlacementGroup group() {
        Hosted here = hosted;
        return here == null ? null : here.placement;
    }

    /** Any thread. */
    public long catalogEpoch() {
        Hosted here = hosted;
        return here == null ? 0 : here.placement.catalogEpoch();
    }

    /** The cluster version that the peer has applied. Any thread. */
    int clusterVersion() {
        Hosted here = hosted;
        return here == null ? ClusterVersion.INITIAL : here.placement.clusterVersion();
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
        return here == null ? Region.getDefaultInstance() : here.record();
    }

    /** The Store of another peer, or 0 if it is unknown. */
    public long storeOf(long peerId) {
        return liveness.storeOf(record(), peerId);
    }

    /** The address of another peer, or null. */
    public String addressOf(long peerId) {
        long store = storeOf(peerId);
        String known = store == 0 ? null : cluster.addressOf(store);
        if (known != null) {
            return known;
        }
        // An initial member that starts late receives messages before it knows the cluster.
        return record().getPeersCount() == 0 && peerId > 0 && peerId <= initialMembers.size()
                ? initialMembers.get((int) peerId - 1)
                : null;
    }

    /** Whether a message is for the Placement Driver's peer on this Store, and comes from a known sender. */
    public boolean accepts(GroupMessage wire, long fromPeer) {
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

    /** The group that a message is for, or null. The message may create the peer. */
    public RaftGroup receiver(GroupMessage wire, Message message, long nowNs) {
        Hosted here = hosted == null ? create(wire, message) : hosted;
        if (here == null || here.placement.removed()) {
            return null;
        }
        if (message.to() > here.raft.node().id()
                && wire.getEpoch().getConfVersion() > here.record().getEpoch().getConfVersion()) {
            // A Store has one peer of the group at a time, and peer ids ascend: the present peer was removed.
            Region newer = here.record().toBuilder()
                    .setEpoch(wire.getEpoch())
                    .clearPeers()
                    .build();
            removeNow(newer, 0, 0);
            return null;
        }
        boolean unfit = message.to() != here.raft.node().id()
                // An uninitialized peer does not know the initial members, so it cannot start with the beginning of the
                // log.
                || (here.isUninitialized() && message.type() == MessageType.APP && message.index() == 0)
                || (message.type() == MessageType.SNAP && PlacementInstaller.parse(message.snapshot()) == null);
        if (unfit) {
            return null;
        }
        liveness.heard(here.record(), message.from(), wire.getFromStore(), nowNs);
        return here.raft;
    }

    private Hosted create(GroupMessage wire, Message message) {
        boolean begins = message.type() == MessageType.VOTE
                || message.type() == MessageType.PRE_VOTE
                || (message.type() == MessageType.HEARTBEAT && message.commit() == 0);
        if (!begins || message.to() <= 0 || cluster.storeId() == 0 || wire.getFromStore() == 0) {
            return null;
        }
        Tombstone tombstone = tombstone();
        LogStore.GroupState state = logs.load(PlacementGroup.GROUP_ID);
        if ((tombstone != null && tombstone.getPeerId() >= message.to()) || (state != null && state.lastIndex() > 0)) {
            return null;
        }
        LOG.info("Creating peer {} of the Placement Driver", message.to());
        hosted = open(message.to(), true);
        start();
        return hosted;
    }

    /** Records that a snapshot is sent, to detect that it is lost. */
    public void snapshotSent(long toPeer) {
        snapshotsSent.put(toPeer, ticks);
    }

    // ---- creation and removal --------------------------------------------------------------------------------------

    /** Handles the notice of another Store that the peer was removed. */
    public void removedNotice(GroupMessage wire) {
        Hosted here = hosted;
        if (here != null && wire.getMessage().getTo() == here.raft.node().id()) {
            learn(
                    wire.getRemoved(),
                    wire.getMessage().getIndex(),
                    wire.getMessage().getLogTerm());
        }
    }

    /**
     * Removes the peer if a newer membership does not include it.
     *
     * @param index of the committed entry that decided this membership
     */
    void learn(Region members, long index, long term) {
        Hosted here = hosted;
        if (here != null
                && !here.placement.removed()
                && !here.isUninitialized()
                && members.getPeersCount() > 0
                && members.getEpoch().getConfVersion()
                        > here.record().getEpoch().getConfVersion()
                && GroupMembership.peer(members, here.raft.node().id()) == null) {
            removeNow(members, index, term);
        }
    }

    /**
     * Handles the response that the cluster was founded without this initial member. If the cluster has replaced the
     * node's peer of the Placement Driver, the peer is removed. Otherwise the group sends it the whole state.
     */
    public void clusterStartedWithout(JoinResponse place) {
        Hosted here = hosted;
        Peer own = GroupMembership.onStore(place.getPlacement(), place.getStoreId());
        boolean belongs =
                own != null && here != null && own.getId() == here.raft.node().id();
        if (cluster.isKnown() || place.getPlacement().getPeersCount() == 0 || belongs) {
            return;
        }
        LOG.info(
                "Joining the cluster: it was founded without this node, and has replaced its peer of the Placement Driver");
        if (here != null && !here.placement.removed()) {
            removeNow(place.getPlacement(), 0, 0);
        }
        listener.begun(KnownCluster.newBuilder()
                .setInit(place.getInit())
                .setStoreId(place.getStoreId())
                .addAllStores(place.getStoresList())
                .setPlacement(place.getPlacement())
                .setClusterVersion(place.getClusterVersion())
                .build());
    }

    private void removeNow(Region without, long index, long term) {
        KvBatch batch = data.batch();
        hosted.placement.removedBy(batch);
        writeTombstone(without, index, term, batch);
        data.write(batch);
    }

    /** Replaces the peer's record by a tombstone. */
    private void writeTombstone(Region without, long index, long term, KvBatch batch) {
        LOG.info(
                "Removing peer {} of the Placement Driver: its group has removed it",
                hosted.raft.node().id());
        RaftGroup.deleteApplied(batch, PlacementGroup.GROUP_ID);
        if (!settings.failPoints().hit("placement-tombstone-forgotten")) {
            Tombstone tombstone = Tombstone.newBuilder()
                    .setPeerId(hosted.raft.node().id())
                    .setConfVersion(without.getEpoch().getConfVersion())
                    .setIndex(index)
                    .setTerm(term)
                    .build();
            batch.put(Family.META, RegionData.key('t', PlacementGroup.GROUP_ID), tombstone.toByteArray());
        }
        leaving = true;
    }

    /**
     * Deletes the log of a removed peer at the end of the round, when its last messages are sent and the tombstone is
     * durable.
     */
    public void removeLeaving() {
        if (leaving) {
            leaving = false;
            deleteLog();
            drop("the Placement Driver's peer was removed from this Store");
        }
    }

    private void drop(String reason) {
        Hosted gone = hosted;
        hosted = null;
        gone.placement.close(reason);
    }

    // ---- the loop --------------------------------------------------------------------------------------------------

    public void tick(long nowNs) {
        Hosted here = hosted;
        if (here == null) {
            return;
        }
        ticks++;
        here.raft.tick(nowNs);
        touch.accept(here.raft);
        reportLostSnapshots(here);
        if (ticks % FORGOTTEN_EVERY_TICKS == 0
                && here.isUninitialized()
                && liveness.isForgotten(nowNs, settings.members().peerDownNs())) {
            // Its vote stays in the log. The next message creates the peer again.
            drop("the Placement Driver's peer never received a snapshot");
        }
    }

    private void reportLostSnapshots(Hosted here) {
        List<Long> lost = new ArrayList<>();
        for (Map.Entry<Long, Long> sent : snapshotsSent.entrySet()) {
            if (ticks - sent.getValue() > SNAPSHOT_LOST_TICKS) {
                lost.add(sent.getKey());
            }
        }
        for (long peerId : lost) {
            snapshotsSent.remove(peerId);
            // The group ignores this if the snapshot has arrived.
            here.raft.node().reportSnapshot(peerId, false);
        }
    }

    public void suspectClock(long nowNs) {
        Hosted here = hosted;
        if (here != null) {
            here.raft.suspectClock(nowNs);
            touch.accept(here.raft);
        }
    }

    /** Adapts to a possible change of the leader. */
    public void leadershipChanged() {
        Hosted here = hosted;
        if (here != null) {
            here.placement.leadershipChanged();
        }
    }

    /** Proposes to truncate the log, if that frees enough of it. Returns whether entries can be deleted. */
    public boolean compact(long nowNs) {
        Hosted here = hosted;
        if (here == null) {
            return false;
        }
        here.placement.compact(
                settings.logs().keep(),
                new LogLimit(settings.members().logMaxEntriesBehind(), Long.MAX_VALUE),
                peerId -> peerId == here.raft.node().id()
                        || liveness.unheardNs(peerId, nowNs)
                                < settings.members().peerDownNs());
        return here.raft.wantsTruncation();
    }

    /** Deletes log entries whose effects are durable in the data store. */
    public void truncate(LogBatch batch) {
        Hosted here = hosted;
        if (here != null) {
            here.raft.truncate(here.raft.applied(), batch);
        }
    }

    /** Starts to install a snapshot that the group has accepted, before the log is written. */
    public void beginInstall(List<RaftGroup> ready) {
        Hosted here = hosted;
        if (here != null && ready.contains(here.raft) && here.raft.installing() != null) {
            installer.begin(here.raft.installing());
        }
    }

    /** Completes the installation after the log is written. */
    public void finishInstall() {
        if (installer.finish()) {
            hosted.placement.installed(data);
        }
    }

    public void close(String reason) {
        Hosted here = hosted;
        if (here != null) {
            here.placement.close(reason);
        }
    }

    /** The state of the peer for tests and status displays, or null. */
    public PeerView view() {
        Hosted here = hosted;
        return here == null
                ? null
                : PeerView.of(here.raft, null, here.raft.node().isLeader(), List.of());
    }
}
