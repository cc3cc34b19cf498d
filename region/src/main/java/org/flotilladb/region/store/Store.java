package org.flotilladb.region.store;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.flotilladb.base.threads.Mishaps;
import org.flotilladb.base.threads.Parts;
import org.flotilladb.proto.ClusterVersion;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.HandOverState;
import org.flotilladb.proto.KnownCluster;
import org.flotilladb.proto.MessageHandler;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.RaftBatch;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.StoreHeartbeat;
import org.flotilladb.proto.StorePhase;
import org.flotilladb.raft.RaftInvariantException;
import org.flotilladb.region.group.LeaseClock;
import org.flotilladb.region.group.RaftGroup;
import org.flotilladb.region.placement.PlacementGroup;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.runtime.ClosedIndexes;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.LocalNode;
import org.flotilladb.region.runtime.LocalReads;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.runtime.NewestRows;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.region.runtime.StaleReads;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.blocks.BlockStore;
import org.flotilladb.region.store.cluster.PlacementConnection;
import org.flotilladb.region.store.common.ClusterRecord;
import org.flotilladb.region.store.common.EventLoop;
import org.flotilladb.region.store.common.PeerView;
import org.flotilladb.region.store.common.RunThreads;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.region.store.common.StoreCounters;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.common.StoreRole;
import org.flotilladb.region.store.common.StoreSettings;
import org.flotilladb.region.store.common.WriteGate;
import org.flotilladb.region.store.consistency.QuarantinedPeers;
import org.flotilladb.region.store.consistency.ReplicaHealth;
import org.flotilladb.region.store.host.HostedGroups;
import org.flotilladb.region.store.host.IncomingSnapshots;
import org.flotilladb.region.store.host.OutgoingSnapshots;
import org.flotilladb.region.store.host.PlacementHost;
import org.flotilladb.region.store.host.RaftOutbox;
import org.flotilladb.region.store.host.ReplicaRegistry;
import org.flotilladb.region.store.host.RoundWork;
import org.flotilladb.region.store.maintenance.RangeDeleter;
import org.flotilladb.region.store.maintenance.RegionMaintenance;
import org.flotilladb.region.store.maintenance.SafePointPropagator;
import org.flotilladb.region.store.maintenance.SpaceReclaimer;
import org.flotilladb.region.store.maintenance.SplitChecker;
import org.flotilladb.region.store.maintenance.StaleLockResolver;
import org.flotilladb.region.store.read.LocalReader;
import org.flotilladb.region.store.read.NewestReader;
import org.flotilladb.region.store.replica.HostedPeer;
import org.flotilladb.region.store.replica.PeersByKey;
import org.flotilladb.region.store.replica.RegionPeer;
import org.flotilladb.region.store.replica.ReplicaReads;
import org.flotilladb.region.store.txn.LockAuthority;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One Store: the Region peers of one data directory and, on some nodes, a peer of the Placement Driver. A node creates it, and
 * an embedded database creates one for each of its directories.
 *
 * <p>One event loop handles the messages, requests and ticks of all peers, one after the other. After each batch, {@link RoundProcessor}
 * writes the logs, sends messages and applies entries. The loop runs on a thread of its own or, in an embedded database, on the thread of
 * the caller that finds it idle.
 *
 * <p>All public methods may be called on any thread, unless their documentation says otherwise. Local reads ({@link #get}, {@link #scan})
 * run on the thread of the caller, beside the loop.
 */
public final class Store implements MessageHandler, LocalNode, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Store.class);
    private static final int REGISTER_EVERY_TICKS = 5;
    private static final int BEAT_EVERY_TICKS = 10;
    private static final int ANNOUNCE_END_EVERY_TICKS = 2;
    private static final int COMPACT_EVERY_TICKS = 20;
    private static final int DISK_EVERY_TICKS = 5;
    /** Is notified once when the Store stops because of a failure. */
    public interface FailureListener {
        void failed(RuntimeException cause);
    }

    private final StoreSettings settings;
    private final StoreResources resources;
    private final LeaseClock leases;
    private final Scheduler scheduler;
    private final Consumer<KnownCluster> identity;
    private final EventLoop loop;
    private final StoreCounters counters = new StoreCounters();
    private final SyncTimes syncTimes;
    private final SenderCheck senders = new SenderCheck(counters);

    /** The cluster that the data store names when the Store is opened, or null. */
    private final KnownCluster known;

    private final PlacementHost placement;
    private final PlacementConnection cluster;
    private final ReplicaHealth health;
    private final ReplicaRegistry regions;
    private final IncomingSnapshots incoming;
    private final RegionMaintenance watch;
    private final InboundMessages inbound;
    private final RequestDispatcher requests;
    private final PeersByKey byKey = new PeersByKey();
    private final LocalReader reader;
    private final NewestReader newest;
    private final LogSyncer syncer;
    private final RoundProcessor rounds;
    private final HostedGroups groups;
    private final SpaceReclaimer space;
    private final SetBackDetector setBacks;
    private final StopState stop = new StopState();

    private final ReadSample readSample = new ReadSample();
    private volatile long ticks;
    private volatile boolean isEnded;
    /**
     * Reads the two databases. The loop starts with {@link #start}.
     *
     * @param identity receives, in the loop, the ids of the cluster and of this Store. They must be durable when it
     *     returns. It throws an exception if they do not fit the node's settings
     */
    public Store(
            StoreSettings settings,
            Clock clock,
            Scheduler scheduler,
            RandomSource random,
            MessageTransport transport,
            LogStore logs,
            KvStore stored,
            Consumer<KnownCluster> identity,
            FailureListener failures) {
        Scheduler background = settings.background(scheduler);
        BlockStore data = new BlockStore(stored, settings.blocks(), background::execute, settings.failPoints());
        settings.role().claim(data);
        this.settings = settings;
        this.scheduler = scheduler;
        this.identity = identity;
        this.syncTimes = new SyncTimes(settings.ownAddress());
        this.loop = new EventLoop(scheduler, settings.callerRuns(), this::round, stop::fail);
        leases = new LeaseClock(clock, settings.groups(), settings.failPoints());
        resources = new StoreResources(settings, clock, leases, logs, data, counters, new WriteGate());
        known = ClusterRecord.read(data);
        long life = random.fork("life").nextLong();
        cluster =
                new PlacementConnection(settings, clock, transport, loop, data, this::placement, this::carryOut, life);
        RaftOutbox messages = new RaftOutbox(transport, cluster, (address, batch) -> describe(address, batch, life));
        RoundWork round = new RoundWork(messages, this::touch, resources);
        placement = new PlacementHost(
                resources, random.fork("placement"), cluster, round, known, this::clusterKnown, loop::submit);
        health = new ReplicaHealth(settings, clock, background, loop, logs, data, counters, this::regions, messages);
        LocalReader.Failed unreadable = (peer, rangeVersion, e) ->
                loop.submit(() -> health.unreadableToClient(peer.region().getId(), rangeVersion, e));
        OutgoingSnapshots outgoing =
                new OutgoingSnapshots(settings.members(), data, background, random.fork("snapshots"), this::unreadable);
        incoming = new IncomingSnapshots(
                settings.members(), data, clock, background, transport, loop, settings.failPoints());
        LockAuthority lockAuthority =
                new LockAuthority(cluster::askLeader, leases, loop::submit, settings.failPoints());
        regions = new ReplicaRegistry(
                resources,
                random,
                cluster,
                byKey,
                outgoing,
                incoming,
                health,
                lockAuthority,
                new RunThreads(settings.runWriters(scheduler)::execute, loop::submit),
                round,
                syncTimes::meanNs,
                this::watch);
        groups = new HostedGroups(resources, placement, regions, round, cluster, incoming);
        reader = new LocalReader(resources, regions.readStates(), unreadable);
        newest = new NewestReader(resources, reader, byKey, scheduler, this::wantLease, readSample::record);
        // The keys of other processes do not show what the application here reads.
        NewestReader forOthers = new NewestReader(resources, reader, byKey, scheduler, this::wantLease, key -> {});
        SplitChecker.Work work = new SplitChecker.Work(data, background, loop::submit, this::unreadable);
        SafePointPropagator safePoints = new SafePointPropagator(
                settings.splits(),
                clock,
                cluster,
                regions,
                work,
                new StaleLockResolver(cluster, this::region, loop::submit),
                new RangeDeleter(clock, cluster, this::region, loop::submit, counters, settings.failPoints()),
                counters,
                settings.failPoints());
        watch = new RegionMaintenance(
                settings, clock, regions, work, safePoints, counters, cluster, cluster::executeInstructions);
        setBacks = new SetBackDetector(resources, cluster, this::groupRecords, life);
        space = new SpaceReclaimer(resources, settings.compactions(scheduler), loop::submit, safePoints, regions);
        syncer = new LogSyncer(resources, loop, syncTimes);
        rounds = new RoundProcessor(resources, groups, regions, messages, syncer);
        DirectRequests direct = new DirectRequests(settings, reader, forOthers, byKey, placement, cluster, loop);
        requests = new RequestDispatcher(
                resources, loop, rounds, regions, direct, placement, cluster.timestamps(), space, stop::reason);
        inbound = new InboundMessages(resources, loop, cluster, regions, groups, setBacks, rounds, stop::isRunning);
        stop.onFailure(List.of(
                watch::close,
                () -> regions.close(stop.reason()),
                () -> placement.close(stop.reason()),
                () -> failures.failed(stop.failure()),
                () -> LOG.error(
                        "Stopping the Store after a failure: {}", stop.failure().getMessage(), stop.failure())));
    }

    // Parts that refer to each other receive these methods. They call them only after the start.

    private PlacementHost placement() {
        return placement;
    }

    private ReplicaRegistry regions() {
        return regions;
    }

    private RegionMaintenance watch() {
        return watch;
    }

    /** Starts the loop. */
    public void start() {
        loop.submit(() -> {
            try {
                if (known != null) {
                    clusterKnown(known);
                }
                placement.start();
            } catch (RuntimeException e) {
                // For example, the data directory belongs to another cluster.
                stop.fail(e);
            }
        });
        scheduler.repeat(settings.groups().tickNs(), this::submitTick);
    }

    /** Starts the first election of each group without its timeout. For one Store of a new cluster in one process. */
    public void campaignInNewGroups() {
        loop.submit(() -> groups.all().stream()
                .map(HostedPeer::group)
                .filter(group -> stop.isRunning() && group.node().term() == 0)
                .forEach(group -> {
                    group.node().campaign(rounds.now());
                    touch(group);
                }));
    }

    private boolean submitTick() {
        if (stop.isRunning()) {
            loop.submit(this::tick);
        } else if (stop.hasStepsLeft()) {
            loop.submit(stop::runSteps);
        }
        return stop.isRunning() || stop.hasStepsLeft();
    }

    /** Rises while the loop runs. */
    public long ticks() {
        return ticks;
    }

    // ---- the loop --------------------------------------------------------------------------------------------------

    private void touch(RaftGroup group) {
        rounds.touch(group);
    }

    private void round() {
        round(false);
    }

    private void round(boolean isLast) {
        if (!stop.isRunning()) {
            rounds.clear();
            return;
        }
        try {
            rounds.run(isLast);
            if (isLast) {
                setBacks.saveChanges();
            }
        } catch (StorageException | RaftInvariantException e) {
            stop.fail(e);
        } catch (RuntimeException e) {
            stop.fail(e);
            throw e;
        }
    }

    private void tick() {
        long count = ticks + 1;
        ticks = count;
        syncer.tick();
        long now = rounds.now();
        groups.tick(now);
        watch.tick();
        newest.tick();
        resources.data().tick();
        if (settings.role() == StoreRole.APPLICATION) {
            readSample.tick();
        }
        if (count % REGISTER_EVERY_TICKS == 0) {
            cluster.requestPlace(placement::clusterStartedWithout);
            cluster.register();
        }
        if (count % BEAT_EVERY_TICKS == 0) {
            cluster.measureLoad(counters);
            cluster.sendHeartbeat(activity(), readSample.take());
        } else if (count % ANNOUNCE_END_EVERY_TICKS == 0) {
            cluster.announceEnd(activity());
        }
        if (count % COMPACT_EVERY_TICKS == 0) {
            groups.truncateLogs();
        }
        space.tick();
        setBacks.tick();
        if (count % DISK_EVERY_TICKS == 0) {
            regions.disk().check();
        }
    }

    private List<Region> groupRecords() {
        return groups.all().stream().map(HostedPeer::region).toList();
    }

    private void describe(String address, RaftBatch.Builder batch, long life) {
        counters.count(StoreCounter.MESSAGES_SENT);
        batch.setLeasesSuspended(regions.slowStores().isSuspended(address));
        setBacks.describe(
                address, batch.setLife(life).setDiskFull(regions.disk().isFull()));
    }

    /** Handles rows that a background task could not read. Any thread. */
    private void unreadable(Region region, StorageException why) {
        loop.submit(() -> health.unreadable(region.getId(), region.getEpoch().getRangeVersion(), why));
    }

    // ---- messages and requests -------------------------------------------------------------------------------------

    /**
     * Receives a message from another node.
     *
     * @param senderStoreId the Store at the other end of the connection, or 0 if it is unknown
     * @param senderAddress the address that the sender has named, or an empty string
     */
    public void onMessage(Envelope message, long senderStoreId, String senderAddress) {
        if (senders.accepts(message.getRaft(), senderStoreId)) {
            inbound.receive(message, senderAddress);
        }
    }

    @Override
    public void onMessage(Envelope message) {
        inbound.receive(message, "");
    }

    @Override
    public void onRequest(Envelope request, Responder responder) {
        onRequest(request, () -> false, responder);
    }

    @Override
    public void onRequest(Envelope request, BooleanSupplier isConnected, Responder responder) {
        requests.onRequest(request, isConnected, responder);
    }

    @Override
    public void execute(RegionRequest request, Consumer<RegionResponse> answer) {
        counters.count(StoreCounter.REQUESTS);
        requests.region(request, answer);
    }

    /** Executes the command of a Region. The response arrives on any thread, possibly within this call. */
    public void region(RegionRequest request, Consumer<RegionResponse> answer) {
        requests.region(request, answer);
    }

    /** Passes a request to the Placement Driver's peer on this node. */
    public void place(PlacementRequest request, Consumer<PlacementResponse> answer) {
        requests.place(request, () -> false, answer);
    }

    // ---- reads on the caller's thread ------------------------------------------------------------------------------

    @Override
    public Read get(byte[] key, long readTs) {
        readSample.record(key);
        newest.readAtTimestamp(key, null, false);
        return reader.get(key, readTs);
    }

    @Override
    public Page scan(byte[] start, byte[] end, boolean reverse, int limit, int maxBytes, long readTs) {
        readSample.record(start);
        newest.readAtTimestamp(start, end, reverse);
        return reader.scan(start, end, reverse, limit, maxBytes, readTs);
    }

    @Override
    public NewestRows newest(byte[] key, boolean steady, StaleReads session) {
        NewestRows rows = newest.open(key, steady, session);
        if (!stop.isRunning()) {
            rows.close();
        }
        return rows;
    }

    @Override
    public LocalReads closed(ClosedIndexes closed) {
        return reader.closed(closed);
    }

    /** Requests a replica lease, because a local read found none. */
    private void wantLease(ReplicaReads reads) {
        if (!settings.isWitness() && loop.queued() < settings.maxQueued()) {
            loop.submit(() -> {
                RegionPeer peer = regions.get(reads.region().getId());
                if (peer != null && peer.reads() == reads && !peer.removed()) {
                    reads.requestLease();
                    touch(peer.group());
                }
            });
        }
    }

    @Override
    public long tryTimestamp() {
        PlacementGroup group = placement.group();
        return stop.isRunning() && group != null ? group.tryTimestamp() : -1;
    }

    @Override
    public String address() {
        return settings.ownAddress();
    }

    @Override
    public long catalogEpoch() {
        return placement.catalogEpoch();
    }

    @Override
    public void raiseCatalogEpochInMemory() {
        placement.raiseCatalogEpochInMemory();
    }

    @Override
    public int clusterVersion() {
        return cluster.clusterVersion();
    }

    @Override
    public void countOwnCommit() {
        cluster.countOwnCommit();
    }

    @Override
    public void countRemoteQuery(String counter) {
        counters.remoteQuery(counter);
    }

    /** Records the address that a connecting Store has named. An empty address is ignored. */
    public void met(long otherStoreId, String address) {
        loop.submit(() -> cluster.updateAddress(otherStoreId, address));
    }

    /** Records the highest cluster version of the initial member at a position, from 1. */
    public void metFounder(int position, int highestVersion) {
        loop.submit(() -> {
            PlacementGroup group = placement.group();
            if (group != null && position != settings.nodeId()) {
                group.metFounder(position, highestVersion);
            }
        });
    }

    /**
     * Whether the Placement Driver knows that a Store has its identity on disk. The result may be slightly outdated.
     */
    public boolean isRegistered(long otherStoreId) {
        return placement.isRegistered(otherStoreId);
    }

    /** Whether a Store has left the cluster permanently, as far as the Placement Driver's peer on this node knows. */
    public boolean isRemoved(long otherStoreId) {
        return placement.isRemoved(otherStoreId);
    }

    /** Whether this Store is drained, so that its node may be stopped permanently. */
    public boolean isDrained() {
        return cluster.standing() == PlacementConnection.Standing.DRAINED;
    }

    /** Whether this Store was removed from its cluster. */
    public boolean hasLeft() {
        return cluster.standing() == PlacementConnection.Standing.REMOVED;
    }

    /** Whether another process uses the same Store id: one of the two has a copy of the data directory. */
    public boolean isCopy() {
        return cluster.standing() == PlacementConnection.Standing.COPY;
    }

    /** Why the cluster rejects this node, for example because its data directory was deleted. Null if it does not. */
    public String refusal() {
        return cluster.refusal();
    }

    /**
     * Passes the addresses of all other nodes to the callback, in the loop. The list is empty until the cluster is
     * known.
     */
    public void otherNodes(Consumer<List<String>> addresses) {
        loop.submit(() -> addresses.accept(cluster.otherAddresses()));
    }

    /** Tells the callback, in the loop, whether this Store is the only voter of a Region although the cluster has other nodes. */
    public void hasOnlyVote(Consumer<Boolean> answer) {
        loop.submit(() -> answer.accept(!cluster.otherAddresses().isEmpty()
                && regions.all().stream()
                        .map(peer -> peer.region().getPeersList().stream()
                                .filter(each -> each.getRole() != PeerRole.LEARNER)
                                .map(Peer::getStoreId)
                                .toList())
                        .anyMatch(List.of(storeId())::equals)));
    }

    /**
     * The time since the Placement Driver's leader last answered a heartbeat of this Store. Normally this is a second
     * or less. Without a quorum there is no leader, and the time grows.
     */
    public long placementSilentMs() {
        return cluster.unansweredHeartbeats()
                * (BEAT_EVERY_TICKS * settings.groups().tickNs() / 1_000_000L);
    }

    private void carryOut(RegionRequest instruction) {
        requests.carryOut(instruction);
    }

    private void clusterKnown(KnownCluster now) {
        if (cluster.isKnown()) {
            return;
        }
        // This comes first: it throws an exception if the cluster does not fit the settings.
        identity.accept(now);
        if (known == null) {
            ClusterRecord.write(resources.data(), now);
        }
        cluster.setKnown(now);
        if (known != null && known.getClusterVersion() < ClusterVersion.OLDEST) {
            // The raised version keeps the release that has written these data from opening them again.
            resources.data().sync();
        }
        groups.openRegions(now.getInit());
        if (known == null) {
            // A new cluster has its highest version when all founders have registered.
            loop.submit(cluster::register);
        }
    }

    public long storeId() {
        return cluster.storeId();
    }

    public StoreCounters counters() {
        return counters;
    }

    /** The number of fsync calls for the Raft logs. */
    public long logSyncs() {
        return resources.logs().syncCount();
    }

    /** The mean duration of the last fsync calls for the Raft logs. */
    public long logSyncNs() {
        return syncTimes.meanNs();
    }

    /**
     * The number of Regions with a peer on this Store, and the number that it leads. The result may be slightly
     * outdated.
     */
    public long[] regionsAndLeaders() {
        return byKey.regionsAndLeaders();
    }

    /** The data store, for the status, tests and checks. */
    public BlockStore data() {
        return resources.data();
    }

    private StoreHeartbeat.Builder activity() {
        return StoreHeartbeat.newBuilder().setDiskSlow(syncTimes.isSlow()).setReceivingSnapshots(incoming.count());
    }

    /** All peers, with the Placement Driver's peer first. Must be called in the loop, or while the loop is idle. */
    public List<PeerView> peers() {
        List<PeerView> views = new ArrayList<>();
        if (placement.group() != null) {
            views.add(placement.view());
        }
        views.addAll(regions.views());
        return views;
    }

    /** The Regions whose peer on this Store is quarantined. Threads: see {@link #peers}. */
    public List<Region> corruptRegions() {
        return health.corrupt().all().stream()
                .map(QuarantinedPeers.QuarantinedPeer::region)
                .toList();
    }

    /** Whether a replica on this Store is damaged and not replaced yet. Threads: see {@link #peers}. */
    public boolean hasDamage() {
        return health.hasDamage();
    }

    /**
     * The members of the Placement Driver's group, as a Region's record. It has no members if this node has no peer of
     * the group, or an uninitialized one. Threads: see {@link #peers}.
     */
    public Region placementMembers() {
        return placement.record();
    }

    /** The failure that stopped the Store, or null. */
    public RuntimeException failure() {
        return stop.failure();
    }

    /**
     * Starts to transfer the leadership of all groups to other Stores before this one stops. Also releases the replica
     * leases, because writes of other leaders would wait until they expire. The caller repeats this until no group is
     * left.
     *
     * @param left receives, in the loop, the number of groups that this Store still leads and another Store could lead
     */
    public void handOver(IntConsumer left) {
        loop.submit(() -> {
            regions.releaseReplicaLeases();
            left.accept(stop.isRunning() ? groups.transferLeaders(rounds.now()) : 0);
        });
    }

    /**
     * Announces the end of the process, so that the Placement Driver moves the votes of this Store. Releases the replica
     * leases, for which writes would wait when the replicas are gone.
     */
    public void enter(StorePhase phase) {
        loop.submit(() -> {
            if (stop.isRunning()) {
                regions.releaseReplicaLeases();
                cluster.enter(phase);
                cluster.announceEnd(activity());
            }
        });
    }

    public boolean isWitness() {
        return settings.isWitness();
    }

    public WriteGate gate() {
        return resources.gate();
    }

    /** Rejects all commits until this Store stops. The {@link #gate} shows when this has taken effect. */
    public void freeze() {
        loop.submit(resources.gate()::freeze);
    }

    /** How far the hand-over has come that {@link #enter} has started. */
    public HandOverState handOverState() {
        return cluster.handOverState();
    }

    /** Stops the Store after an Error in one of its tasks, which may have left any of its work half done. */
    public void taskFailed(Error error) {
        stop.failSoon(new IllegalStateException("the Store cannot continue after " + error, error));
    }

    /** Stops the Store. Pending commands get the error "unknown outcome". The caller closes the two databases. */
    @Override
    public void close() {
        if (stop.isClosed()) {
            return;
        }
        resources.data().close();
        loop.submit(() -> round(true));
        loop.submit(() -> {
            if (!stop.isClosed()) {
                stop.close();
                watch.close();
                regions.close("the node is stopping");
                placement.close("the node is stopping");
            }
        });
    }

    /**
     * Stops the Store, and waits up to ten seconds until the loop is idle, even if the thread is interrupted. After
     * that the caller may close the two databases. A round that waits longer for the disk fails on the closed
     * databases.
     */
    public void closeAndWait() {
        if (isEnded) {
            return;
        }
        close();
        if (!loop.awaitIdle() && Mishaps.errorOf(stop.failure()) != null) {
            // The application has not asked for this stop, so it must not risk the process by closing files that a
            // stalled call
            // still uses.
            throw new Parts.StillBusyException("The loop of the Store still waits, probably for its disk.");
        }
        loop.close();
        isEnded = true;
    }
}
