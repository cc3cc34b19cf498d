package org.flotilladb.region.simulated;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.flotilladb.raft.Entry;
import org.flotilladb.raft.HardState;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.storage.memory.MemoryLogStore;
import org.jspecify.annotations.Nullable;

/**
 * A simulated log disk: a list of batches, synced or not. A crash keeps the synced batches and a random prefix of the
 * others. A batch is either complete or missing, as a checksum ensures. The disk outlives the process, and {@link
 * #crash} is called between two incarnations.
 */
public final class SimLogStore implements LogStore {

    /** Defects of the disk. They are seeded bugs that the invariants must detect. */
    public enum DiskDefect {
        /** An fsync returns without syncing. */
        SYNC_IGNORED,
        /** An fsync syncs all batches except the last one. So messages leave before their batch is synced. */
        SYNC_LATE,
        /** The vote of a peer is not written. */
        VOTE_FORGOTTEN
    }

    /** Observes all writes. Called by the process that writes. */
    public interface Observer {
        /**
         * Called when entries were written, synced or not. {@code previousTerm} is the term of the entry before the
         * first one, or -1.
         */
        void appended(long groupId, List<Entry> entries, long previousTerm);

        /** Called when entries are synced. */
        void durable(long groupId, List<Entry> entries);
    }

    private static final Observer NO_OBSERVER = new Observer() {
        @Override
        public void appended(long groupId, List<Entry> entries, long previousTerm) {}

        @Override
        public void durable(long groupId, List<Entry> entries) {}
    };

    private final FaultCounts faults;
    private MemoryLogStore durable = new MemoryLogStore();
    private MemoryLogStore live = new MemoryLogStore();
    private final List<Batch> unsynced = new ArrayList<>();
    private Observer observer = NO_OBSERVER;
    private @Nullable DiskDefect defect;
    private long syncs;
    private long durableChanges;
    private int crashAtWrite = -1;
    private @Nullable SimNode crashing;
    private int failAtWrite = -1;

    public SimLogStore(FaultCounts faults) {
        this.faults = faults;
    }

    public void observer(Observer listener) {
        observer = listener;
    }

    /** Sets a defect, or null for none. */
    public void defect(DiskDefect seeded) {
        defect = seeded;
    }

    /**
     * Causes a power failure during the write after the next {@code writes}, before or after the data is on the disk.
     */
    public void crashAtWrite(int writes, SimNode node) {
        crashAtWrite = writes;
        crashing = node;
    }

    /** Makes the write after the next {@code writes} fail. The Store must then stop. */
    public void failAtWrite(int writes) {
        failAtWrite = writes;
    }

    /** Simulates a power failure. It keeps synced batches and a random prefix of the others. */
    public void crash(RandomSource random) {
        int kept = unsynced.isEmpty() ? 0 : random.nextInt(unsynced.size() + 1);
        if (kept < unsynced.size()) {
            faults.add("log batches lost");
        }
        for (int i = 0; i < kept; i++) {
            makeDurable(unsynced.get(i));
        }
        unsynced.clear();
        live = durable.copy();
        crashAtWrite = -1;
        crashing = null;
        failAtWrite = -1;
    }

    /** A snapshot of the disk, which has the synced batches. */
    public SimLogStore copy() {
        SimLogStore copy = new SimLogStore(faults);
        copy.durable = durable.copy();
        copy.live = durable.copy();
        copy.durableChanges = durableChanges;
        return copy;
    }

    @Override
    public long durablePosition() {
        return durableChanges + 1;
    }

    private void makeDurable(Batch batch) {
        batch.apply(durable, NO_OBSERVER);
        durableChanges += batch.changes.size();
        for (Change change : batch.changes) {
            if (change instanceof Appended appended) {
                observer.durable(appended.groupId, appended.entries);
            }
        }
    }

    @Override
    public List<Long> groups() {
        return live.groups();
    }

    @Override
    public GroupState load(long groupId) {
        return live.load(groupId);
    }

    @Override
    public List<Entry> entries(long groupId, long low, long highExclusive, long maxSizeBytes) {
        return live.entries(groupId, low, highExclusive, maxSizeBytes);
    }

    @Override
    public long sizeBytes(long groupId, long low, long highExclusive) {
        return live.sizeBytes(groupId, low, highExclusive);
    }

    @Override
    public LogBatch batch() {
        return new Batch();
    }

    @Override
    public void write(LogBatch batch, boolean sync) {
        if (crashing != null && Objects.requireNonNull(crashing).dead()) {
            throw new SimCrash("log write");
        }
        if (failAtWrite >= 0 && failAtWrite-- == 0) {
            faults.add("log write failed");
            throw new StorageException(StorageException.Kind.IO, "simulated disk: the write failed");
        }
        boolean crash = crashAtWrite >= 0 && crashAtWrite-- == 0;
        Batch written = (Batch) batch;

        written.apply(live, observer);
        unsynced.add(written);
        if (crash) {
            faults.add("crash during a log write");
            throw Objects.requireNonNull(crashing).die("log write");
        }
        if (sync) {
            syncs++;
            if (defect != DiskDefect.SYNC_IGNORED) {
                int upTo = defect == DiskDefect.SYNC_LATE ? unsynced.size() - 1 : unsynced.size();
                for (Batch each : unsynced.subList(0, upTo)) {
                    makeDurable(each);
                }
                unsynced.subList(0, upTo).clear();
            }
        }
    }

    @Override
    public boolean giveRoomBack() {
        return false;
    }

    @Override
    public long syncCount() {
        return syncs;
    }

    @Override
    public void close() {}

    /** One change of one log. */
    private interface Change {
        void addTo(LogBatch batch);
    }

    private record Appended(long groupId, List<Entry> entries) implements Change {
        @Override
        public void addTo(LogBatch batch) {
            batch.append(groupId, entries);
        }

        /** The term of the entry before the first one, or -1. */
        long previousTerm(LogStore logs) {
            long index = entries.get(0).index() - 1;
            GroupState state = logs.load(groupId);
            if (state == null || index == state.truncatedIndex()) {
                return state == null ? 0 : state.truncatedTerm();
            }
            return index < state.truncatedIndex() || index > state.lastIndex()
                    ? -1
                    : logs.entries(groupId, index, index + 1, 0).get(0).term();
        }
    }

    private final class Batch implements LogBatch {
        private final List<Change> changes = new ArrayList<>();

        void apply(LogStore logs, Observer listener) {
            for (Change change : changes) {
                if (change instanceof Appended appended) {
                    listener.appended(appended.groupId, appended.entries, appended.previousTerm(logs));
                }
                LogBatch one = logs.batch();
                change.addTo(one);
                logs.write(one, false);
            }
        }

        @Override
        public void append(long groupId, List<Entry> entries) {
            if (!entries.isEmpty()) {
                changes.add(new Appended(groupId, List.copyOf(entries)));
            }
        }

        @Override
        public void setHardState(long groupId, HardState state) {
            HardState stored = defect == DiskDefect.VOTE_FORGOTTEN
                    ? new HardState(state.term(), 0, state.commit(), state.promiseNs())
                    : state;
            changes.add(batch -> batch.setHardState(groupId, stored));
        }

        @Override
        public void truncate(long groupId, long index, long term) {
            changes.add(batch -> batch.truncate(groupId, index, term));
        }

        @Override
        public void beginAfter(long groupId, long index, long term) {
            changes.add(batch -> batch.beginAfter(groupId, index, term));
        }

        @Override
        public void delete(long groupId) {
            changes.add(batch -> batch.delete(groupId));
        }

        @Override
        public boolean isEmpty() {
            return changes.isEmpty();
        }
    }
}
