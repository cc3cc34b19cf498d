package org.flotilladb.region.store.recovery;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.flotilladb.proto.KnownCluster;
import org.flotilladb.proto.KnownLives;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionPeers;
import org.flotilladb.raft.ConfChange;
import org.flotilladb.raft.Entry;
import org.flotilladb.raft.EntryType;
import org.flotilladb.raft.HardState;
import org.flotilladb.region.group.GroupSettings;
import org.flotilladb.region.group.RaftGroup;
import org.flotilladb.region.placement.PlacementGroup;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.runtime.LogStore.GroupState;
import org.flotilladb.region.runtime.LogStore.LogBatch;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.Store;
import org.flotilladb.region.store.common.ClusterRecord;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.common.StoreHistory;
import org.flotilladb.region.store.common.StoreRole;
import org.flotilladb.region.store.common.StoreSettings;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The databases of a stopped Store that has survived the loss of a majority. The caller has opened them, and nothing
 * else uses them. Not thread-safe.
 */
public final class SurvivingStore {
    private static final Logger LOG = LoggerFactory.getLogger(SurvivingStore.class);
    private static final int MAX_READ_BYTES = 1 << 20;

    private final String name;
    private final LogStore logs;
    private final KvStore data;
    private final KnownCluster known;
    private final Map<Region, Boolean> readable = new LinkedHashMap<>();
    private final Environment environment;

    /**
     * What the Store needs besides its databases.
     *
     * @param transport a transport that reaches no other node
     */
    public record Environment(Clock clock, RandomSource random, MessageTransport transport) {}

    /**
     * @param name the name in messages
     * @throws StorageException if the Store belongs to no cluster
     */
    public SurvivingStore(String name, LogStore logs, KvStore data, Environment environment) {
        this.name = name;
        this.logs = logs;
        this.data = data;
        this.environment = environment;
        known = ClusterRecord.read(data);
        if (known == null) {
            throw refused(name + " belongs to no cluster, so there is nothing to recover");
        }
        if (StoreRole.isWitness(data)) {
            throw refused(name + " belongs to a witness and has no rows: name only the directories of the other nodes");
        }
    }

    /** The end of a log. The log with the higher position contains all committed entries of the other one. */
    record Position(long term, long index) implements Comparable<Position> {
        @Override
        public int compareTo(Position other) {
            return term == other.term ? Long.compare(index, other.index) : Long.compare(term, other.term);
        }
    }

    static StorageException refused(String message) {
        return new StorageException(StorageException.Kind.REFUSED, message + ".");
    }

    String name() {
        return name;
    }

    LogStore logs() {
        return logs;
    }

    KvStore data() {
        return data;
    }

    KnownCluster known() {
        return known;
    }

    long id() {
        return known.getStoreId();
    }

    /** The histories on which the data depend: that of this Store, and those that it knows of the others. */
    List<StoreHistory> histories() {
        KnownLives lives = StoreHistory.read(data);
        List<StoreHistory> all = new ArrayList<>();
        lives.getOthersList().forEach(other -> all.add(StoreHistory.of(other)));
        if (lives.getOwnCount() > 0) {
            all.add(new StoreHistory(id(), lives.getOwnList(), logs.durablePosition()).written());
        }
        return all;
    }

    /** The Regions with a sound replica on this Store. All rows are read, because the recovery deletes the other replicas. */
    List<Region> regions() {
        return RegionData.regions(data).stream()
                .filter(region -> RegionData.corrupt(data, region.getId()) == null)
                .filter(region -> readable.computeIfAbsent(region, this::isReadable))
                .toList();
    }

    private boolean isReadable(Region region) {
        try {
            RegionCopy.read(data, region, (_, _, _) -> {});
            return true;
        } catch (StorageException e) {
            if (e.kind() != StorageException.Kind.DAMAGED_ROWS) {
                throw e;
            }
            LOG.error("The recovery cannot use Region {} in {}: {}", region.getId(), name, e.getMessage());
            return false;
        }
    }

    /** Returns the position of a log. It is (0, 0) if there is none. */
    Position position(long groupId) {
        GroupState state = logs.load(groupId);
        if (state == null || state.lastIndex() == 0) {
            return new Position(0, 0);
        }
        long last = state.lastIndex();
        long term = last == state.truncatedIndex()
                ? state.truncatedTerm()
                : logs.entries(groupId, last, last + 1, Long.MAX_VALUE).get(0).term();
        return new Position(term, last);
    }

    /**
     * Applies the complete logs with the former members of the groups. The majority that knew which of the last entries
     * were committed is lost, so all of them count as committed. Durable on return.
     */
    void applyLogs() {
        TreeMap<Long, Region> groups = new TreeMap<>();
        RegionData.regions(data).forEach(region -> groups.put(region.getId(), region));
        Region members = PlacementGroup.membersIn(data);
        if (members != null) {
            groups.put(PlacementGroup.GROUP_ID, members);
        }
        LogBatch batch = logs.batch();
        groups.forEach((group, record) -> commitAll(group, RegionPeers.onStore(record, id()), batch));
        logs.write(batch, true);
        runStore();
        data.sync();
        for (Region region : regions()) {
            long applied = RaftGroup.readApplied(data, region.getId());
            if (applied < position(region.getId()).index()) {
                throw refused("The log of Region " + region.getId() + " in " + name + " cannot be applied after entry "
                        + applied);
            }
        }
    }

    private void commitAll(long group, Peer own, LogBatch batch) {
        GroupState state = logs.load(group);
        if (state == null || own == null) {
            return;
        }
        long commit = state.lastIndex();
        Entry removal = ownRemoval(group, own, state);
        if (removal != null) {
            // The peers that should have replaced this one are lost, so it stays.
            commit = removal.index();
            batch.append(group, List.of(new Entry(EntryType.NORMAL, removal.term(), removal.index(), null)));
        }
        HardState hard = state.hardState();
        batch.setHardState(group, new HardState(hard.term(), hard.vote(), commit, hard.promiseNs()));
    }

    /** The first entry that is not applied and removes the peer, or null. */
    private Entry ownRemoval(long group, Peer own, GroupState state) {
        boolean isLeaving = own.getRole() == PeerRole.LEAVING_VOTER;
        long next = Math.max(state.firstIndex(), RaftGroup.readApplied(data, group) + 1);
        while (next <= state.lastIndex()) {
            for (Entry entry : logs.entries(group, next, state.lastIndex() + 1, MAX_READ_BYTES)) {
                if (entry.type() != EntryType.NORMAL && removes(ConfChange.decode(entry), own, isLeaving)) {
                    return entry;
                }
                next = entry.index() + 1;
            }
        }
        return null;
    }

    private static boolean removes(ConfChange change, Peer own, boolean isLeaving) {
        return change.leavesJoint()
                ? isLeaving
                : change.changes().contains(new ConfChange.Single(ConfChange.Kind.REMOVE, own.getId()));
    }

    /** Opens the Store without a network and without ticks. It applies what is committed, and holds no elections. */
    private void runStore() {
        TaskQueue tasks = new TaskQueue();
        List<RuntimeException> failures = new ArrayList<>();
        Store store = new Store(
                StoreSettings.of(0, List.of(name), GroupSettings.DEFAULT, true),
                environment.clock(),
                tasks,
                environment.random(),
                environment.transport(),
                logs,
                data,
                cluster -> {},
                failures::add);
        store.start();
        tasks.run();
        store.close();
        tasks.run();
        if (!failures.isEmpty()) {
            throw failures.get(0);
        }
    }

    /** Runs tasks on the thread of the caller, and drops those with a delay. */
    private static final class TaskQueue implements Scheduler {
        private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();

        void run() {
            while (!tasks.isEmpty()) {
                tasks.remove().run();
            }
        }

        @Override
        public void execute(Runnable task) {
            tasks.add(task);
        }

        @Override
        public Cancellable schedule(long delayNs, Runnable task) {
            return () -> {};
        }
    }
}
