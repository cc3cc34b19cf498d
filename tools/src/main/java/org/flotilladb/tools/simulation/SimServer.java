package org.flotilladb.tools.simulation;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.flotilladb.proto.ClusterVersion;
import org.flotilladb.proto.JoinRequest;
import org.flotilladb.proto.Region;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.LocalReads.Read;
import org.flotilladb.region.runtime.NewestRows;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.simulated.BlockComparison;
import org.flotilladb.region.simulated.SimCrash;
import org.flotilladb.region.simulated.SimKvStore;
import org.flotilladb.region.simulated.SimLogStore;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.region.store.Store;
import org.flotilladb.region.store.blocks.BlockMemory;
import org.flotilladb.region.store.blocks.BlockSettings;
import org.flotilladb.region.store.common.ClusterRecord;
import org.flotilladb.region.store.common.CommitSettings;
import org.flotilladb.region.store.common.PeerView;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.region.store.common.StoreSettings;
import org.flotilladb.tools.simulation.check.ClusterInvariants;
import org.flotilladb.tools.simulation.check.SimulationFailure;
import org.flotilladb.tools.simulation.check.WorkloadKeys;

/** A simulated node. Its disks persist, and each incarnation has a new process with a Store. */
final class SimServer {
    private static final long RESTART_AFTER_NS = 200_000_000L;
    /** A low limit, so that the free space is checked before each write. */
    private static final long RESERVE_BYTES = 2;
    /** The counters of a Store that the report shows, with their names there. */
    private static final List<Map.Entry<StoreCounter, String>> EVENTS = List.of(
            Map.entry(StoreCounter.OLD_VERSIONS_REMOVED, "version garbage collected"),
            Map.entry(StoreCounter.DROPPED_RANGES_REMOVED, "dropped range removed"),
            Map.entry(StoreCounter.NEWEST_READS_AT_LEADERS, "newest versions read at a leader"),
            Map.entry(StoreCounter.NEWEST_READS_AT_REPLICAS, "newest versions read under a replica lease"),
            Map.entry(StoreCounter.NEWEST_READS_OF_SEVERAL_REGIONS, "newest versions read in several Regions"),
            Map.entry(StoreCounter.LEASE_SUSPENSIONS, "replica leases suspended"),
            Map.entry(StoreCounter.CLOSED_READS, "closed timestamp read at a replica"),
            Map.entry(StoreCounter.AUTOMATIC_SPLITS, "Region split automatically"),
            Map.entry(StoreCounter.MERGES_PREPARED, "merge prepared"),
            Map.entry(StoreCounter.MERGES, "merge committed"),
            Map.entry(StoreCounter.MERGES_ROLLED_BACK, "merge rolled back"),
            Map.entry(StoreCounter.MERGES_REFUSED, "merge refused"),
            Map.entry(StoreCounter.MERGES_PASSED, "merge skipped by a snapshot"),
            Map.entry(StoreCounter.MERGED_FORGOTTEN, "merged Regions forgotten"),
            Map.entry(StoreCounter.CHECKS_EQUAL, "check: replicas equal"),
            Map.entry(StoreCounter.CHECKS_UNFINISHED, "check: unfinished"),
            Map.entry(StoreCounter.PEERS_HIBERNATED, "peer hibernated"),
            Map.entry(StoreCounter.PEERS_WOKEN, "hibernated peer woken"));

    /** So long that loads and reads meet while a leader writes the files of a run. */
    private static final long RUN_FILE_NS = 5_000_000;

    private final SimWorld world;
    private BiFunction<Scheduler, RandomSource, CommitSettings> commits;
    private final int id;
    private final String address;
    private final SimLogStore logs;
    private final SimKvStore data;
    private final RandomSource random;
    private SimNode node;
    private Store store;
    private SimulationFailure deferredFailure;
    /** Whether the node is an initial member. Otherwise it joins the cluster. */
    private final boolean initialMember;
    /** The highest cluster version that the first incarnation knows. The next one is upgraded. */
    private final int firstVersion;

    private ClusterInvariants.Seen seen;
    private int incarnations;

    private long usableBytes = Long.MAX_VALUE;
    private long syncDelayNs;
    private long identity;
    /** What the report already has of the counters of this incarnation. */
    private final Map<StoreCounter, Long> counted = new EnumMap<>(StoreCounter.class);

    private final TreeSet<Long> quarantined = new TreeSet<>();

    SimServer(
            SimWorld world,
            int id,
            String address,
            boolean initialMember,
            SimulationSettings simulation,
            RandomSource random) {
        Supplier<KvStore> memory = simulation.memory();
        this.commits = simulation.isScripted()
                ? (scheduler, draws) -> CommitSettings.IN_LOOP
                : (scheduler, draws) -> SimSyncThreads.draw(scheduler, draws, this::syncDelayNs);
        this.initialMember = initialMember;
        this.world = world;
        this.id = id;
        this.address = address;
        this.random = random;
        RandomSource release = random.fork("release");
        boolean beginsOld = initialMember && release.nextInt(16) == 0;
        this.firstVersion = beginsOld ? ClusterVersion.OLDEST : ClusterVersion.HIGHEST;
        this.logs = new SimLogStore(world.faults());
        this.data = new SimKvStore(memory, world.faults());
        logs.observer(world.invariants().observer(id));
        data.onDamageMet((family, key) -> {
            world.faults().add("damaged row found");
            if (store != null) {
                world.damage().met(id, store.peers(), key);
            }
        });
    }

    int id() {
        return id;
    }

    String address() {
        return address;
    }

    SimNode node() {
        return node;
    }

    Store store() {
        return store;
    }

    SimLogStore logs() {
        return logs;
    }

    SimKvStore data() {
        return data;
    }

    /** The identity of the Store, or 0 if it has none yet. */
    long storeId() {
        return identity;
    }

    boolean up() {
        return node != null && !node.dead();
    }

    /** Sets whether the disks are full. Then they have either half of the reserve or no free space. */
    void full(boolean now, boolean nothingLeft) {
        usableBytes = !now ? Long.MAX_VALUE : nothingLeft ? 0 : RESERVE_BYTES / 2;
    }

    /** Sets the time that each fsync takes longer, if the Store runs it on another thread. */
    void slowSyncs(long delayNs) {
        syncDelayNs = delayNs;
    }

    long syncDelayNs() {
        return syncDelayNs;
    }

    /** Selects how the next incarnations run their fsync. */
    void syncWith(BiFunction<Scheduler, RandomSource, CommitSettings> selection) {
        commits = selection;
    }

    /** Starts an incarnation. */
    void start(FailPoints failPoints) {
        incarnations++;
        RandomSource life = random.fork("life " + incarnations);
        node = world.newProcess(life);
        seen = new ClusterInvariants.Seen();
        node.onPowerLoss(this::crashAndRestart);
        if (initialMember || ClusterRecord.read(data) != null) {
            open(life, failPoints);
        } else {
            store = null;
            SimNode mine = node;
            SimJoinRequest joining = new SimJoinRequest(
                    node,
                    world.network().transport(address, node),
                    world.addresses(),
                    JoinRequest.newBuilder().setAddress(address).setToken(id),
                    joined -> {
                        ClusterRecord.join(data, joined);
                        world.faults().add("Store joined");
                        if (mine == node && !mine.dead()) {
                            open(life, failPoints);
                        }
                    });
            node.run(joining::ask);
        }
    }

    private StoreSettings settings(FailPoints failPoints) {
        List<String> all = new ArrayList<>(world.addresses());
        if (!initialMember) {
            all.add(0, address);
        }
        return world.storeSettings(initialMember ? id : 0, all)
                .withDisk(() -> usableBytes, RESERVE_BYTES)
                .withBlocks(blocks())
                .withHighestVersion(incarnations == 1 ? firstVersion : ClusterVersion.HIGHEST)
                .withFailPoints(failPoints);
    }

    /** Small blocks, so that they are split and merged. On every second node they are also evicted often. */
    private BlockSettings blocks() {
        BlockMemory heap = new BlockMemory(id % 2 == 0 ? 12 << 10 : 256 << 10);
        return new BlockSettings(heap, 4, 512, new BlockComparison(this::blocksDiffer));
    }

    private void blocksDiffer(String how) {
        deferFailure(new SimulationFailure("node " + id + ": " + how));
    }

    /** Code that calls a Store may catch an exception, so the failure is thrown after the task. */
    private void deferFailure(SimulationFailure failure) {
        deferredFailure = deferredFailure == null ? failure : deferredFailure;
    }

    private void open(RandomSource life, FailPoints failPoints) {
        Store opened;
        try {
            opened = new Store(
                    settings(failPoints)
                            .withCommits(commits.apply(node, life.fork("syncs")))
                            .withRunWriters(new SimSyncThreads(node, life.fork("runs"), () -> RUN_FILE_NS)),
                    node,
                    node,
                    life.fork("store"),
                    world.network().transport(address, node),
                    logs,
                    data,
                    known -> identify(known.getStoreId()),
                    this::stopped);
        } catch (SimCrash crash) {
            crashAndRestart();
            return;
        } catch (StorageException e) {
            throw new SimulationFailure("the Store of node " + id + " cannot be opened: " + e, e);
        }
        store = opened;
        counted.clear();
        world.network().register(address, node, opened);
        SimNode mine = node;
        node.afterEachTask(() -> {
            if (deferredFailure != null) {
                throw deferredFailure;
            }
            if (mine == node && opened.failure() == null) {
                List<PeerView> peers = opened.peers();
                world.invariants().look(id, opened.storeId() != 0, peers, logs, seen);
                List<Region> corrupt = opened.corruptRegions();
                world.damage().look(id, corrupt, peers);
                countQuarantined(corrupt);
                world.placementRecords().look(id, opened, peers);
            }
        });
        node.run(opened::start);
    }

    private void countQuarantined(List<Region> now) {
        for (Region region : now) {
            if (quarantined.add(region.getId())) {
                world.faults().add("replica quarantined");
            }
        }
        quarantined.retainAll(now.stream().map(Region::getId).toList());
    }

    private void identify(long storeId) {
        if (identity != 0 && identity != storeId) {
            throw new SimulationFailure(
                    "node " + id + " was Store " + identity + " and now receives the identity " + storeId);
        }
        identity = storeId;
    }

    /** Called when the Store stops after an error, which ends the process. */
    private void stopped(RuntimeException cause) {
        if (cause.getCause() instanceof SimCrash) {
            return;
        }
        if (cause instanceof StorageException lost && lost.kind() == StorageException.Kind.DAMAGED_ROWS) {
            // The other replicas need this one, so an administrator restores the directory.
            world.faults().add("Store stopped by a damaged row");
            repairRows();
            crashAndRestart();
            return;
        }
        if (!(cause instanceof StorageException failed) || failed.kind() != StorageException.Kind.IO) {
            deferFailure(new SimulationFailure("the Store of node " + id + " has stopped: " + cause, cause));
            return;
        }
        crashAndRestart();
    }

    /** Whether the node has a quarantined replica. */
    boolean hasQuarantined() {
        return !quarantined.isEmpty();
    }

    /**
     * Reads the newest version of a key. The receiver is called only if the replica on this node can serve the read
     * immediately.
     *
     * @param receiver receives whether the key exists
     */
    void readNewest(String key, Consumer<Boolean> receiver) {
        if (!up() || store == null || world.time().nowNs() < node.pausedUntilNs()) {
            return;
        }
        try (NewestRows rows = store.newest(WorkloadKeys.bytes(key), false)) {
            Read read = rows.get(WorkloadKeys.bytes(key));
            if (read != Read.NOT_SERVED) {
                receiver.accept(read.value() != null);
            }
        } catch (SimCrash crash) {
            // The request for a lease was the last message of this node. The caller runs on another one.
            crashAndRestart();
        } catch (StorageException e) {
            // The row is damaged, and the Store has detected it.
            world.faults().add("damaged row read");
        }
    }

    /** Restores all damaged rows. */
    void repairRows() {
        data.damaged().clear();
    }

    private void crashAndRestart() {
        crash();
        restartLater(RESTART_AFTER_NS);
    }

    /** Ends this incarnation. Data that was not synced may be lost. */
    void crash() {
        world.damage().restarted(id);

        world.faults().add("hibernated leader crashed", hibernatedLeaders());
        node.crash();

        world.network().unregister(address);
        logs.crash(random);
        data.crash(random);
        countEvents();
        world.faults().add("node crashed");

        world.embeddedDied(this);
    }

    /** Adds to the report what the Store has counted since the last call. */
    void countEvents() {
        if (store != null) {
            for (Map.Entry<StoreCounter, String> event : EVENTS) {
                long now = store.counters().get(event.getKey());
                world.faults().add(event.getValue(), now - counted.getOrDefault(event.getKey(), 0L));
                counted.put(event.getKey(), now);
            }
        }
    }

    private long hibernatedLeaders() {
        return store != null
                ? peers().stream().filter(peer -> peer.leads() && peer.rests()).count()
                : 0;
    }

    void restartLater(long afterNs) {
        world.restart(this, afterNs);
    }

    /** Compares the replicas with those of the other nodes. */
    void compare() {
        // A Store that was just opened has not loaded its peers yet.
        if (up() && store != null && store.failure() == null && store.storeId() != 0) {
            if (store.counters().get(StoreCounter.FAILED_REQUESTS) > 0) {
                throw new SimulationFailure("a request to node " + id + " failed with an unexpected exception");
            }
            world.invariants().compare(id, store.peers(), store.corruptRegions(), data.written());
        }
    }

    List<PeerView> peers() {
        return store == null ? List.of() : store.peers();
    }

    /** Whether the node has a Store. It has none until it has joined the cluster. */
    boolean hasStore() {
        return store != null;
    }
}
