package org.flotilladb.tools.simulation.check;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.flotilladb.base.KeyRun;
import org.flotilladb.proto.Family;
import org.flotilladb.proto.Fence;
import org.flotilladb.proto.KeyWrite;
import org.flotilladb.proto.ReadRange;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionEntry;
import org.flotilladb.proto.RunFile;
import org.flotilladb.proto.SortedRun;
import org.flotilladb.proto.SplitRequest;
import org.flotilladb.raft.ConfChange;
import org.flotilladb.raft.Entry;
import org.flotilladb.raft.EntryType;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.store.mvcc.LockRecord;
import org.flotilladb.region.store.mvcc.MvccCommands;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.flotilladb.region.store.mvcc.SortedRuns;

/**
 * The expected data of each Region after each of its entries. This is a second, simple implementation of apply. It
 * receives the entries in the order in which they are committed. A state is represented by the sum of the hashes of its
 * rows.
 */
final class ReplicaModel {
    private final TreeMap<Long, Group> groups = new TreeMap<>();
    private final Consumer<List<KeyWrite>> onWrites;

    /** @param onWrites receives the writes of each entry that takes effect */
    ReplicaModel(Consumer<List<KeyWrite>> onWrites) {
        this.onWrites = onWrites;
    }

    private static final class Group {
        private long rangeVersion;
        private long confVersion;
        private long index;
        private long sum;
        private long safePoint;
        private long closedSafePoint;
        /** The timestamps of the fences by prefix, after each entry that changes them. */
        private final TreeMap<Long, TreeMap<ByteString, Long>> fences = new TreeMap<>();
        /** The index of the entry that prepared a merge into another Region, or 0. */
        private long preparedAt;

        private TreeMap<byte[], byte[]> rows = new TreeMap<>(Arrays::compareUnsigned);
        /** The expected state after each entry. */
        private final TreeMap<Long, State> states = new TreeMap<>();

        /** The states before entries with files, with the records of these files. */
        private final TreeMap<Long, State> statesWithNextFiles = new TreeMap<>();

        private void set(byte[] row, byte[] value) {
            byte[] before = value == null ? rows.remove(row) : rows.put(row, value);
            sum -= before == null ? 0 : hash(row, before);
            sum += value == null ? 0 : hash(row, value);
        }

        private void safePoint(long now, long closed) {
            safePoint = Math.max(safePoint, Math.max(now, closed));
            closedSafePoint = Math.max(closedSafePoint, closed);
        }

        private TreeMap<ByteString, Long> fences(long atIndex) {
            Map.Entry<Long, TreeMap<ByteString, Long>> last = fences.floorEntry(atIndex);
            return last == null ? new TreeMap<>(ByteString.unsignedLexicographicalComparator()) : last.getValue();
        }

        private void fence(ByteString prefix, long timestamp) {
            TreeMap<ByteString, Long> all = new TreeMap<>(fences(index));
            all.merge(prefix, timestamp, Math::max);
            fences.put(index, all);
        }

        private State state() {
            return new State(rangeVersion, confVersion, safePoint, closedSafePoint, sum);
        }
    }

    /** The state of a replica. */
    record State(long rangeVersion, long confVersion, long safePoint, long closedSafePoint, long sum) {}

    /**
     * The state of an existing replica, its number of rows, and the start timestamp of its oldest lock, or {@link
     * Long#MAX_VALUE} without locks.
     */
    record Look(State state, long rows, long oldestLock) {}

    /** Adds the initial Region of the cluster. */
    void first(Region region) {
        if (groups.isEmpty()) {
            Group group = new Group();
            group.rangeVersion = region.getEpoch().getRangeVersion();
            group.confVersion = region.getEpoch().getConfVersion();
            groups.put(region.getId(), group);
        }
    }

    /** Applies a committed entry of a Region. Known entries are ignored. */
    void committed(long regionId, Entry entry) {
        Group group = groups.get(regionId);
        if (group == null || entry.index() <= group.index) {
            return;
        }
        if (entry.index() != group.index + 1) {
            throw new SimulationFailure("entry " + entry.index() + " of Region " + regionId
                    + " is committed, but this entry is missing: " + (group.index + 1));
        }
        group.index++;
        if (entry.type() != EntryType.NORMAL) {
            change(group, entry);
        } else if (entry.data().length > 0) {
            apply(group, entry);
        }
        group.states.put(group.index, group.state());
    }

    private static void change(Group group, Entry entry) {
        ConfChange change = ConfChange.decode(entry);
        if (change.leavesJoint() || parse(entry, change.context()).getEpoch().getConfVersion() == group.confVersion) {
            group.confVersion++;
        }
    }

    private static RegionEntry parse(Entry entry, byte[] bytes) {
        try {
            return RegionEntry.parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            throw new SimulationFailure("entry " + entry.index() + " is damaged", e);
        }
    }

    private void apply(Group group, Entry entry) {
        RegionEntry command = parse(entry, entry.data());
        if (command.getCompactIndex() > 0 || command.getEpoch().getRangeVersion() != group.rangeVersion) {
            return;
        }
        boolean sameMembers = command.getEpoch().getConfVersion() == group.confVersion;
        if (command.hasPrepareMerge() || command.hasCommitMerge() || command.hasRefuseMerge()) {
            if (sameMembers) {
                merge(group, command);
            }
            return;
        }
        if (command.getRollbackMerge() > 0) {
            if (command.getRollbackMerge() == group.preparedAt) {
                group.preparedAt = 0;
                group.rangeVersion++;
            }
            return;
        }
        if (command.hasSplit()) {
            if (command.getEpoch().getConfVersion() == group.confVersion) {
                split(group, command.getSplit());
            }
            return;
        }
        group.safePoint(command.getSafePoint(), command.getClosedSafePoint());
        if (command.hasRaiseFence()) {
            Fence fence = command.getRaiseFence();
            group.fence(fence.getPrefix(), fence.getTimestamp());
        }
        if (command.hasRemoveRange()) {
            remove(group, command.getRemoveRange());
        }
        for (SortedRun run : command.getRunsList()) {
            if (run.hasFiles()) {
                set(
                        group,
                        writesOf(RegionEntry.newBuilder()
                                .addRuns(run.toBuilder().clearEndsLocks())
                                .build()));
                group.statesWithNextFiles.put(group.index - 1, group.state());
            }
        }
        List<KeyWrite> writes = writesOf(command);
        onWrites.accept(writes);
        set(group, writes);
    }

    private static void set(Group group, List<KeyWrite> writes) {
        for (KeyWrite write : writes) {
            group.set(
                    row(MvccCommands.family(write.getFamily()), write.getKey().toByteArray()),
                    write.getDelete() ? null : write.getValue().toByteArray());
        }
    }

    /** Whether a crash has left this state: the files of the next entry are ingested, and its batch is lost. */
    boolean isAheadByFiles(long regionId, long appliedIndex, State state) {
        return state.equals(groups.get(regionId).statesWithNextFiles.get(appliedIndex));
    }

    /** Also those of the sorted runs. */
    public static List<KeyWrite> writesOf(RegionEntry command) {
        MvccCommands.Writes writes = new MvccCommands.Writes();
        writes.list().addAll(command.getWritesList());
        for (SortedRun run : command.getRunsList()) {
            addFile(run.getFiles().getLocks(), Family.FAMILY_LOCK, writes);
            byte[] ended = run.getEndsLocks()
                    ? run.getFiles().getVersions().getContent().toByteArray()
                    : new byte[0];
            // A Store deletes the whole span, which must come to the same.
            for (KeyRun.Reader versions = new KeyRun.Reader(ended); versions.next(); ) {
                writes.delete(Family.FAMILY_LOCK, MvccKeys.prefix(MvccKeys.userKey(versions.key())));
            }
            addFile(run.getFiles().getVersions(), Family.FAMILY_WRITE, writes);
            addFile(run.getFiles().getLargeValues(), Family.FAMILY_DEFAULT, writes);
            SortedRuns.decode(
                    run,
                    (family, key, value) -> writes.put(
                            family == KvStore.Family.WRITE ? Family.FAMILY_WRITE : Family.FAMILY_DEFAULT, key, value));
        }
        return writes.list();
    }

    /** The files of a simulated store have the format of {@link KvStore#fileOf}. */
    private static void addFile(RunFile file, Family family, MvccCommands.Writes writes) {
        for (KeyRun.Reader records = new KeyRun.Reader(file.getContent().toByteArray()); records.next(); ) {
            writes.put(family, records.key(), records.value());
        }
    }

    private static void remove(Group group, ReadRange range) {
        byte[] lower = MvccKeys.lowerBound(range.getStart().toByteArray());
        byte[] upper = MvccKeys.upperBound(range.getEnd().toByteArray());
        for (byte[] row : List.copyOf(group.rows.keySet())) {
            if (Arrays.compareUnsigned(row, 1, row.length, lower, 0, lower.length) >= 0
                    && (upper == null || Arrays.compareUnsigned(row, 1, row.length, upper, 0, upper.length) < 0)) {
                group.set(row, null);
            }
        }
    }

    private void merge(Group group, RegionEntry command) {
        if (command.hasPrepareMerge()) {
            group.preparedAt = group.index;
            group.confVersion++;
            group.rangeVersion++;
        } else if (command.hasRefuseMerge()) {
            group.rangeVersion++;
        } else {
            Region source = command.getCommitMerge().getSource();
            Group part = groups.get(source.getId());
            if (part == null || part.preparedAt != source.getMerging().getPrepareIndex()) {
                throw new SimulationFailure("the merge of Region " + source.getId() + ", prepared at "
                        + source.getMerging().getPrepareIndex() + ", is committed, but it was rolled back");
            }
            group.rangeVersion = Math.max(group.rangeVersion, part.rangeVersion) + 1;
            part.rows.forEach(group::set);
            group.safePoint(part.safePoint, part.closedSafePoint);
            part.fences(part.index).forEach(group::fence);
        }
    }

    private void split(Group left, SplitRequest split) {
        left.rangeVersion += split.getKeysCount();
        TreeMap<byte[], byte[]> all = left.rows;
        left.rows = new TreeMap<>(Arrays::compareUnsigned);
        left.sum = 0;
        Group[] parts = new Group[split.getKeysCount() + 1];
        byte[][] starts = new byte[parts.length][];
        parts[0] = left;
        for (int i = 1; i < parts.length; i++) {
            parts[i] = new Group();
            parts[i].rangeVersion = left.rangeVersion;
            parts[i].confVersion = left.confVersion;
            parts[i].safePoint(left.safePoint, left.closedSafePoint);
            left.fences(left.index).forEach(parts[i]::fence);
            ByteString key = split.getKeys(i - 1);
            starts[i] = MvccKeys.lowerBound(key.toByteArray());
            groups.put(split.getNewRegionIds(i - 1), parts[i]);
        }
        for (Map.Entry<byte[], byte[]> each : all.entrySet()) {
            int part = parts.length - 1;
            byte[] row = each.getKey();
            while (part > 0 && Arrays.compareUnsigned(row, 1, row.length, starts[part], 0, starts[part].length) < 0) {
                part--;
            }
            parts[part].set(row, each.getValue());
        }
        for (int i = 1; i < parts.length; i++) {
            parts[i].states.put(0L, parts[i].state());
        }
    }

    private static byte[] row(KvStore.Family family, byte[] key) {
        byte[] row = new byte[key.length + 1];
        row[0] = (byte) family.ordinal();
        System.arraycopy(key, 0, row, 1, key.length);
        return row;
    }

    private static long hash(byte[] row, byte[] value) {
        CRC32C crc = new CRC32C();
        crc.update(row);
        long low = crc.getValue();
        crc.update(value.length);
        crc.update(value);
        return (low << 32 ^ crc.getValue() * 0x9e3779b97f4a7c15L) * 0xbf58476d1ce4e5b9L;
    }

    /** The expected state of a replica with this applied index, or null if it is unknown. */
    State expected(long regionId, long appliedIndex) {
        Group group = groups.get(regionId);
        return group == null ? null : group.states.get(appliedIndex);
    }

    /** The fences of a replica with this applied index. */
    TreeMap<ByteString, Long> fences(long regionId, long appliedIndex) {
        Group group = groups.get(regionId);
        return group == null || appliedIndex > group.index ? new TreeMap<>() : group.fences(appliedIndex);
    }

    /** Reads the state of a replica. */
    static Look look(KvStore data, Region region) {
        long sum = 0;
        long rows = 0;
        long oldestLock = Long.MAX_VALUE;
        byte[] lower = MvccKeys.lowerBound(region.getStart().toByteArray());
        byte[] upper = MvccKeys.upperBound(region.getEnd().toByteArray());
        for (KvStore.Family family : KvStore.Family.values()) {
            if (family == KvStore.Family.META) {
                continue;
            }
            try (KvCursor cursor = data.cursor(family, lower, upper)) {
                for (boolean more = cursor.seek(lower); more; more = cursor.next()) {
                    sum += hash(row(family, cursor.key()), cursor.value());
                    rows++;
                    if (family == KvStore.Family.LOCK && !MvccKeys.isLockCopy(cursor.key())) {
                        oldestLock = Math.min(
                                oldestLock, LockRecord.decode(cursor.value()).startTs());
                    }
                }
            }
        }
        State state = new State(
                region.getEpoch().getRangeVersion(),
                region.getEpoch().getConfVersion(),
                region.getSafePoint(),
                region.getClosedSafePoint(),
                sum);
        return new Look(state, rows, oldestLock);
    }

    /** The number of rows in a Store. */
    static long countRows(KvStore data) {
        LongAdder rows = new LongAdder();
        for (KvStore.Family family : EnumSet.complementOf(EnumSet.of(KvStore.Family.META))) {
            data.forEach(family, new byte[0], null, cursor -> rows.increment());
        }
        return rows.sum();
    }
}
