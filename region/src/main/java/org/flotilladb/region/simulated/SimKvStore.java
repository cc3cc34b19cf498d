package org.flotilladb.region.simulated;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.flotilladb.region.runtime.ChangeBatch;
import org.flotilladb.region.runtime.ChangeBatch.Change;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.runtime.StorageException;
import org.jspecify.annotations.Nullable;

/**
 * A simulated data disk, based on any in-memory store. It records the batches since the last sync, and a crash keeps a
 * random prefix of them. The disk outlives the process.
 */
public final class SimKvStore implements KvStore {
    private final Supplier<KvStore> memory;
    private final FaultCounts faults;
    private final List<Batch> unsynced = new ArrayList<>();
    private final TreeMap<String, Batch> collections = new TreeMap<>();
    private final DamagedRows damaged = new DamagedRows(this::damageMet);
    private BiConsumer<Family, byte[]> damageListener = (family, key) -> {};
    private KvStore durable;
    private KvStore live;
    private @Nullable Runnable beforeSnapshot;
    private @Nullable Runnable afterSnapshot;

    private int crashAtWrite = -1;
    private @Nullable SimNode crashing;
    private int crashAtIngest = -1;

    /** @param memory creates an empty in-memory store */
    public SimKvStore(Supplier<KvStore> memory, FaultCounts faults) {
        this.memory = memory;
        this.faults = faults;
        this.durable = memory.get();
        this.live = memory.get();
    }

    /** The damaged rows. */
    public DamagedRows damaged() {
        return damaged;
    }

    /** Sets the receiver of damaged rows that are read. */
    public void onDamageMet(BiConsumer<Family, byte[]> listener) {
        damageListener = listener;
    }

    private void damageMet(Family family, byte[] key) {
        damageListener.accept(family, key);
    }

    /** All written rows, including damaged ones, for checks. */
    public KvStore written() {
        return live;
    }

    /** The rows of a store or of its snapshot, including damaged ones, for checks. */
    public static KvReader undamaged(KvReader rows) {
        return rows instanceof SimKvStore store ? store.live : DamagedRows.below(rows);
    }

    /** Causes a power failure during the write after the next {@code writes}. */
    public void crashAtWrite(int writes, SimNode node) {
        crashAtWrite = writes;
        crashing = node;
    }

    /**
     * Causes a power failure when the next collection is ingested: before it (0), after it (1), or at one of the
     * following writes.
     */
    public void crashAtIngest(int step, SimNode node) {
        crashAtIngest = step;
        crashing = node;
    }

    /**
     * Simulates a power failure. It keeps synced batches, a random prefix of the others, and ingested files, which do
     * not use the log. Unfinished collections keep some of their files.
     */
    public void crash(RandomSource random) {
        int kept = unsynced.isEmpty() ? 0 : random.nextInt(unsynced.size() + 1);
        if (kept < unsynced.size()) {
            faults.add("data batches lost");
        }
        for (int i = 0; i < unsynced.size(); i++) {
            if (i < kept || unsynced.get(i).finished) {
                unsynced.get(i).replay(durable);
            }
        }
        unsynced.clear();
        collections.values().forEach(rows -> {
            if (!rows.finished) {
                rows.changes()
                        .subList(
                                random.nextInt(rows.changes().size() + 1),
                                rows.changes().size())
                        .clear();
            }
        });
        crashAtWrite = -1;
        crashAtIngest = -1;
        crashing = null;

        live = copyOf(durable);
        damaged.retain(live);
    }

    private KvStore copyOf(KvStore rows) {
        KvStore copy = memory.get();
        for (Family family : Family.values()) {
            KvBatch batch = copy.batch();
            rows.forEach(family, new byte[0], null, cursor -> batch.put(family, cursor.key(), cursor.value()));
            copy.write(batch);
        }
        return copy;
    }

    /** A snapshot of the disk, with all written batches and all finished collections. */
    public SimKvStore copy() {
        SimKvStore copy = new SimKvStore(memory, faults);
        copy.durable = copyOf(live);
        copy.live = copyOf(live);
        copy.collections.putAll(collections);
        copy.collections.values().removeIf(rows -> !rows.finished);
        return copy;
    }

    @Override
    public byte[] get(Family family, byte[] key) {
        return damaged.over(live).get(family, key);
    }

    @Override
    public KvCursor cursor(Family family, byte[] lower, byte[] upper) {
        return damaged.over(live).cursor(family, lower, upper);
    }

    @Override
    public Pair first(Family family, byte[] key, byte[] upper) {
        return damaged.over(live).first(family, key, upper);
    }

    /** Runs an event before the next snapshot is taken, after the first checks of its reader. */
    public void beforeNextSnapshot(Runnable event) {
        beforeSnapshot = event;
    }

    /** Runs an event after the next snapshot is taken, before its reader continues. */
    public void afterNextSnapshot(Runnable event) {
        afterSnapshot = event;
    }

    @Override
    public KvSnapshot snapshot() {
        Runnable first = beforeSnapshot;
        if (first != null) {
            beforeSnapshot = null;
            first.run();
        }
        KvSnapshot taken = damaged.over(live.snapshot());
        Runnable event = afterSnapshot;
        if (event != null) {
            afterSnapshot = null;
            event.run();
        }
        return taken;
    }

    @Override
    public KvBatch batch() {
        return new Batch();
    }

    @Override
    public Collection collect(String name) {
        Batch rows = new Batch();
        collections.put(name, rows);
        return new Collection() {
            @Override
            public void put(Family family, byte[] key, byte[] value) {
                rows.put(family, key, value);
            }

            @Override
            public void finish() {
                rows.finished = true;
                maybeCrash("finish of a collection");
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public void ingest(String name) {
        Batch rows = collections.get(name);
        if (rows == null) {
            throw new StorageException(StorageException.Kind.CORRUPT, "unknown collection " + name);
        }
        if (crashAtIngest == 0) {
            faults.add("crash during a snapshot ingestion");
            throw Objects.requireNonNull(crashing).die("snapshot");
        }
        faults.add("snapshot ingested");
        write(rows);
        if (crashAtIngest == 1) {
            faults.add("crash during a snapshot ingestion");
            throw Objects.requireNonNull(crashing).die("snapshot");
        }
        if (crashAtIngest > 1) {
            crashAtWrite = crashAtIngest - 2;
            crashAtIngest = -1;
        }
    }

    @Override
    public void dropCollection(String name) {
        collections.remove(name);
    }

    @Override
    public List<String> collections() {
        return List.copyOf(collections.keySet());
    }

    private void maybeCrash(String where) {
        if (crashAtWrite >= 0 && crashAtWrite-- == 0) {
            faults.add("crash during a data write");
            throw Objects.requireNonNull(crashing).die(where);
        }
    }

    @Override
    public void write(KvBatch batch) {
        if (crashing != null && Objects.requireNonNull(crashing).dead()) {
            throw new SimCrash("data write");
        }
        Batch written = (Batch) batch;
        for (String name : written.collections()) {
            sync();
            faults.add("run ingested");
            write(Objects.requireNonNull(collections.remove(name)));
        }
        written.replay(live);
        written.changes().forEach(change -> damaged.replaced(change.family(), change.key(), change.end()));
        unsynced.add(written);
        maybeCrash("data write");
    }

    @Override
    public void sync() {
        for (Batch batch : unsynced) {
            batch.replay(durable);
        }
        unsynced.clear();
    }

    @Override
    public long approximateSizeBytes(byte[] start, byte[] end) {
        // Counts the exact size. Stores have different estimates, but a run must make the same decisions with all of
        // them.
        long bytes = 0;
        for (Family family : new Family[] {Family.WRITE, Family.DEFAULT}) {
            try (KvCursor cursor = live.cursor(family, start, end)) {
                for (boolean more = cursor.seek(start); more; more = cursor.next()) {
                    bytes += cursor.key().length + cursor.value().length;
                }
            }
        }
        return bytes;
    }

    @Override
    public void close() {}

    private static final class Batch extends ChangeBatch {
        /** Whether the files of a collection are on the disk. */
        private boolean finished;

        void replay(KvStore store) {
            KvBatch batch = store.batch();
            for (Change change : changes()) {
                if (change.end() != null) {
                    batch.deleteRange(change.family(), change.key(), change.end());
                } else if (change.value() == null) {
                    batch.delete(change.family(), change.key());
                } else {
                    batch.put(change.family(), change.key(), change.value());
                }
            }
            store.write(batch);
        }
    }
}
