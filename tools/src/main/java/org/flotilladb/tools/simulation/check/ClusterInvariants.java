package org.flotilladb.tools.simulation.check;

import com.google.protobuf.InvalidProtocolBufferException;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.zip.CRC32C;
import org.flotilladb.proto.Family;
import org.flotilladb.proto.Fence;
import org.flotilladb.proto.KeyWrite;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionEntry;
import org.flotilladb.raft.Entry;
import org.flotilladb.raft.EntryType;
import org.flotilladb.region.placement.PlacementGroup;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.simulated.FaultCounts;
import org.flotilladb.region.simulated.SimLogStore;
import org.flotilladb.region.store.common.PeerView;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.mvcc.WriteRecord;

/**
 * The invariants between nodes, checked after every step: one leader for each term, equal logs, no lost committed
 * entries, key ranges without gaps and overlaps, increasing epochs, data that equals the result of the applied entries,
 * and no acknowledged commit before a majority of the disks has synced it.
 */
public final class ClusterInvariants {
    /** A Region has at least two voters. */
    private static final int MAJORITY = 2;

    private final int members;
    private final RegionRecords records = new RegionRecords();
    /** Removed peers that knew their Region: group, node, peer. */
    private final TreeSet<Position> removedPeers = new TreeSet<>();

    private final TreeMap<Integer, TreeSet<Position>> alive = new TreeMap<>();
    private final TreeMap<Position, Known> entries = new TreeMap<>();
    private final TreeMap<Position, Long> committedTerms = new TreeMap<>();
    private final TreeMap<Position, Integer> leaders = new TreeMap<>();
    private final ReplicaModel model;
    private final TreeMap<Long, TreeMap<Position, Integer>> durableCommits = new TreeMap<>();
    private final DurableAsyncLocks<Position> durableLocks = new DurableAsyncLocks<>();
    private final TreeSet<Long> ledBefore = new TreeSet<>();
    private long elections;
    private long replicasCompared;
    private ElectionWatcher watcher = (node, group) -> {};

    /** An index or a term of a group. The term is also used if the index is not unique. */
    private record Position(long group, long at, long term) implements Comparable<Position> {
        @Override
        public int compareTo(Position other) {
            int byGroup = Long.compare(group, other.group);
            if (byGroup != 0) {
                return byGroup;
            }
            int byAt = Long.compare(at, other.at);
            return byAt != 0 ? byAt : Long.compare(term, other.term);
        }
    }

    private record Known(long previousTerm, int check, int bytes) {}

    /** The commit indexes and epochs that one incarnation of a node has shown. */
    public static final class Seen {
        private final TreeMap<Long, Long> peer = new TreeMap<>();
        private final TreeMap<Long, Long> commit = new TreeMap<>();
        private final TreeMap<Long, Region> region = new TreeMap<>();

        /** A different peer of the group may have replaced the previous one. */
        private void peerIs(long group, long id) {
            Long before = peer.put(group, id);
            if (before != null && before != id) {
                commit.remove(group);
                region.remove(group);
            }
        }
    }

    /** @param nodes the number of members of the Placement Driver */
    public ClusterInvariants(int nodes, FaultCounts counts) {
        members = nodes;
        model = new ReplicaModel(new AsyncOutcomes(counts)::applied);
    }

    /** The Regions according to the newest records. */
    public RegionRecords records() {
        return records;
    }

    /** The number of elected leaders in all groups. */
    public long elections() {
        return elections;
    }

    /** How often the data of a replica was compared with the result of its entries. */
    public long replicasCompared() {
        return replicasCompared;
    }

    /** Receives each elected leader. */
    public interface ElectionWatcher {
        void elected(int node, long group);
    }

    public void watch(ElectionWatcher listener) {
        watcher = listener;
    }

    private static void broken(String what) {
        throw new SimulationFailure(what);
    }

    // ---- logs ------------------------------------------------------------------------------------------------------

    /** The observer for the log disk of a node. */
    public SimLogStore.Observer observer(int node) {
        return new SimLogStore.Observer() {
            @Override
            public void appended(long groupId, List<Entry> appended, long previousTerm) {
                long previous = previousTerm;
                for (Entry entry : appended) {
                    written(node, groupId, entry, previous);
                    previous = entry.term();
                }
            }

            @Override
            public void durable(long groupId, List<Entry> durable) {
                if (groupId != PlacementGroup.GROUP_ID) {
                    durable.forEach(entry -> recordCommits(node, groupId, entry));
                }
            }
        };
    }

    /** Log matching: entries with the same index and term are equal, and so are their predecessors. */
    private void written(int node, long groupId, Entry entry, long previousTerm) {
        CRC32C crc = new CRC32C();
        crc.update(entry.data());
        Known now = new Known(previousTerm, (int) crc.getValue(), entry.data().length);
        Known before = entries.putIfAbsent(new Position(groupId, entry.index(), entry.term()), now);
        if (before != null && !before.equals(now)) {
            broken("logs do not match: node " + node + " has another entry " + entry.index() + " of term "
                    + entry.term() + " in group " + groupId + " than was recorded before (" + now + ", " + before
                    + ")");
        }
    }

    private void recordCommits(int node, long groupId, Entry entry) {
        if (entry.data().length == 0 || entry.type() != EntryType.NORMAL) {
            return;
        }
        RegionEntry command;
        try {
            command = RegionEntry.parseFrom(entry.data());
        } catch (InvalidProtocolBufferException e) {
            throw new SimulationFailure("entry " + entry.index() + " of group " + groupId + " is damaged", e);
        }
        Position position = new Position(groupId, entry.index(), entry.term());
        for (KeyWrite write : ReplicaModel.writesOf(command)) {
            if (write.getFamily() == Family.FAMILY_WRITE && !write.getDelete()) {
                long startTs = WriteRecord.startTs(write.getValue().toByteArray());
                durableCommits
                        .computeIfAbsent(startTs, ts -> new TreeMap<>())
                        .merge(position, 1 << node, (a, b) -> a | b);
            } else if (write.getFamily() == Family.FAMILY_LOCK && !write.getDelete()) {
                durableLocks.synced(write, position, node);
            }
        }
    }

    /**
     * Called when a client receives the commit of the transaction with this start timestamp. Returns the violation, or
     * null.
     */
    public String acknowledged(long startTs) {
        int best = 0;
        for (int nodes : durableCommits.getOrDefault(startTs, new TreeMap<>()).values()) {
            best = Math.max(best, Integer.bitCount(nodes));
        }
        best = Math.max(best, durableLocks.disksOfWeakestLock(startTs));
        return best >= Math.min(MAJORITY, members)
                ? null
                : "the commit of the transaction with start " + startTs + " was acknowledged when " + best
                        + " disks had synced it";
    }

    // ---- after each task of a node ---------------------------------------------------------------------------------

    /**
     * Checks a node after one of its tasks.
     *
     * @param open whether its Regions are loaded
     */
    public void look(int node, boolean open, List<PeerView> peers, SimLogStore log, Seen seen) {
        checkRemovedPeers(node, peers);
        for (PeerView peer : peers) {
            long group = peer.groupId();
            seen.peerIs(group, peer.peerId());
            if (peer.region() != null) {
                model.first(peer.region());
                records.seen(peer.region());
            }
            if (peer.leads()) {
                lead(node, group, peer.term());
            }
            if (peer.appliedIndex() > peer.commitIndex() || peer.commitIndex() > peer.lastIndex()) {
                broken("node " + node + ", group " + group + ": applied, commit and last index are out of order: "
                        + peer.appliedIndex() + ", " + peer.commitIndex() + ", " + peer.lastIndex());
            }
            Long known = seen.commit.get(group);
            long from = known == null ? peer.commitIndex() + 1 : known + 1;
            if (known == null) {
                from = Math.max(1, log.load(group) == null ? 1 : log.load(group).firstIndex());
            }
            if (known != null && peer.commitIndex() < known) {
                broken("node " + node + ", group " + group + ": the commit index goes back from " + known + " to "
                        + peer.commitIndex());
            }
            if (known == null || peer.commitIndex() > known) {
                committed(node, group, from, peer.commitIndex(), log);
                seen.commit.put(group, peer.commitIndex());
            }
            if (peer.region() != null) {
                Region before = seen.region.put(group, peer.region());
                if (before != peer.region()) {
                    checkSafePoint(node, peer);
                    checkFences(node, peer);
                }
                if (before != null
                        && (before.getEpoch().getRangeVersion()
                                        > peer.region().getEpoch().getRangeVersion()
                                || before.getEpoch().getConfVersion()
                                        > peer.region().getEpoch().getConfVersion())) {
                    broken("node " + node + ": the epoch of Region " + group + " goes back from " + before.getEpoch()
                            + " to " + peer.region().getEpoch());
                }
            }
        }
        recordRemovedPeers(node, open, peers);
    }

    /** Checked immediately, because a leader of a Region without a safe point would repair it. */
    private void checkSafePoint(int node, PeerView peer) {
        ReplicaModel.State expected = model.expected(peer.groupId(), peer.appliedIndex());
        if (expected != null && expected.safePoint() != peer.region().getSafePoint()) {
            broken("node " + node + ", Region " + peer.groupId() + ": the safe point is "
                    + peer.region().getSafePoint() + ", but its entries result in " + expected.safePoint());
        }
    }

    private void checkFences(int node, PeerView peer) {
        model.fences(peer.groupId(), peer.appliedIndex()).forEach((prefix, timestamp) -> {
            Fence fence =
                    Fence.newBuilder().setPrefix(prefix).setTimestamp(timestamp).build();
            boolean concerns = RegionData.contains(peer.region(), prefix.toByteArray())
                    || peer.region().getStart().startsWith(prefix);
            if (concerns && !RegionRecords.hasHadFence(peer.region(), fence)) {
                broken("node " + node + ", Region " + peer.groupId() + " has lost a fence: " + fence);
            }
        });
    }

    /** A removed peer must not return to its node. */
    private void checkRemovedPeers(int node, List<PeerView> peers) {
        for (PeerView peer : peers) {
            if (removedPeers.contains(new Position(peer.groupId(), node, peer.peerId()))) {
                broken("node " + node + ": peer " + peer.peerId() + " of Region " + peer.groupId()
                        + " was removed and has returned");
            }
        }
    }

    /** Records peers that have disappeared and no longer belong to their Regions. */
    private void recordRemovedPeers(int node, boolean open, List<PeerView> peers) {
        TreeSet<Position> before = alive.computeIfAbsent(node, n -> new TreeSet<>());
        TreeSet<Position> now = new TreeSet<>();
        for (PeerView peer : peers) {
            if (peer.region() != null) {
                now.add(new Position(peer.groupId(), node, peer.peerId()));
            }
        }
        if (open) {
            for (Position each : before) {
                boolean gone = records.isGone(each.group, each.term) || records.isMerged(each.group);
                if (!now.contains(each) && gone) {
                    removedPeers.add(each);
                }
            }
            alive.put(node, now);
        }
    }

    private void lead(int node, long group, long term) {
        Integer before = leaders.putIfAbsent(new Position(group, 0, term), node);
        if (before == null) {
            // The first leader of a group does not count as an election, since every split has one.
            elections += ledBefore.add(group) ? 0 : 1;
            watcher.elected(node, group);
        } else if (before != node) {
            broken("nodes " + before + " and " + node + " both lead group " + group + " in term " + term);
        }
    }

    private void committed(int node, long group, long known, long to, SimLogStore log) {
        // Entries before a snapshot are not in this log.
        long from = log.load(group) == null
                ? known
                : Math.max(known, log.load(group).firstIndex());
        if (from > to) {
            return;
        }
        for (Entry entry : log.entries(group, from, to + 1, Long.MAX_VALUE)) {
            Long before = committedTerms.putIfAbsent(new Position(group, entry.index(), 0), entry.term());
            if (before != null && before != entry.term()) {
                broken("node " + node + " has committed entry " + entry.index() + " of group " + group + " with term "
                        + entry.term() + ", it was committed with term " + before + " before");
            }
            if (group != PlacementGroup.GROUP_ID) {
                model.committed(group, entry);
            }
        }
    }

    // ---- periodically ----------------------------------------------------------------------------------------------

    /**
     * Checks that the Regions cover the key space exactly once, that the Regions of a node do not overlap, that the
     * node has no rows outside of them, and that its data equals that of other nodes that have applied the same
     * entries.
     *
     * @param out Regions whose replica is quarantined
     */
    public void compare(int node, List<PeerView> peers, List<Region> out, KvStore data) {
        records.check();
        TreeMap<byte[], Region> byStart = new TreeMap<>(Arrays::compareUnsigned);
        for (PeerView peer : peers) {
            if (peer.region() != null) {
                Region twin = byStart.put(peer.region().getStart().toByteArray(), peer.region());
                if (twin != null) {
                    broken("node " + node + ": Regions " + twin.getId() + " and " + peer.groupId()
                            + " begin at the same key");
                }
            }
        }
        Region before = null;
        for (Region each : byStart.values()) {
            if (before != null
                    && (before.getEnd().isEmpty()
                            || Arrays.compareUnsigned(
                                            before.getEnd().toByteArray(),
                                            each.getStart().toByteArray())
                                    > 0)) {
                broken("node " + node + ": Regions " + before.getId() + " and " + each.getId() + " overlap");
            }
            before = each;
        }
        long rows = 0;
        for (Region region : out) {
            rows += ReplicaModel.look(data, region).rows();
        }
        for (PeerView peer : peers) {
            ReplicaModel.State expected =
                    peer.region() == null ? null : model.expected(peer.groupId(), peer.appliedIndex());
            if (peer.region() != null) {
                ReplicaModel.Look found = ReplicaModel.look(data, peer.region());
                rows += found.rows();
                if (found.oldestLock() <= peer.region().getClosedSafePoint()) {
                    broken("node " + node + ", Region " + peer.groupId() + ": a lock of start " + found.oldestLock()
                            + " exists although the safe point " + peer.region().getClosedSafePoint() + " is closed");
                }
                if (expected != null) {
                    replicasCompared++;
                    if (!expected.equals(found.state())
                            && !model.isAheadByFiles(peer.groupId(), peer.appliedIndex(), found.state())) {
                        broken("node " + node + ": the replica of Region " + peer.groupId() + " that has applied "
                                + peer.appliedIndex() + " entries differs from their result: " + found
                                + " instead of " + expected);
                    }
                }
            }
        }
        long all = ReplicaModel.countRows(data);
        if (all != rows) {
            broken("node " + node + ": " + (all - rows) + " rows are outside of all Regions of the node");
        }
    }
}
