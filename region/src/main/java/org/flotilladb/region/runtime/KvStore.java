package org.flotilladb.region.runtime;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.flotilladb.base.KeyRun;

/**
 * The data of a Store: ordered byte keys in a few families.
 *
 * <ul>
 * <li>Threads: one thread writes, and any thread reads.
 * <li>Visibility: later snapshots contain all earlier writes.
 * <li>Durability: writes survive a crash of the process, but survive a power failure only after {@link #sync()}. After
 * a power failure, the Store applies the Raft log again.
 * </ul>
 */
public interface KvStore extends KvReader, AutoCloseable {

    /** The families. Each is a key space of its own. */
    enum Family {
        LOCK,
        WRITE,
        ROLLBACK,
        DEFAULT,
        /** Region records, applied indexes, the Placement Driver's state. */
        META
    }

    /** A consistent view of all earlier writes. The caller must close it soon. */
    KvSnapshot snapshot();

    /** Whether a storage snapshot costs nothing, and a read from it no more than one from a cache. */
    default boolean isInMemory() {
        return false;
    }

    /** Names that differ each time any release opens the files. They are empty for a store without files, and null if unknown. */
    record Opening(String previous, String current) {}

    default Opening opening() {
        return new Opening("", "");
    }

    /** Whether the files were known to be damaged when they were opened, and could not be repaired. */
    default boolean isUnrepaired() {
        return false;
    }

    /** Frees what the store has kept for further reads. The writing thread calls it several times a second. */
    default void tick() {}

    /** The memory outside the heap that is in use. */
    record NativeMemory(long cacheBytes, long writeBufferBytes) {
        public static final NativeMemory NONE = new NativeMemory(0, 0);
    }

    default NativeMemory nativeMemory() {
        return NativeMemory.NONE;
    }

    /** A new, empty batch. */
    KvBatch batch();

    /** Writes a batch atomically over all families, without an fsync. */
    void write(KvBatch batch);

    /** Makes all earlier writes durable before it returns. */
    void sync();

    /** The approximate size in bytes of {@code [start, end)} in the WRITE and DEFAULT families. */
    long approximateSizeBytes(byte[] start, byte[] end);

    /** Like {@link #approximateSizeBytes}, but before any compression. */
    default long approximateRowBytes(byte[] start, byte[] end) {
        return approximateSizeBytes(start, end);
    }

    default DataCompactor compactor() {
        return DataCompactor.NONE;
    }

    /**
     * Starts to collect rows from a Raft snapshot, separately from the data. An earlier collection with this name is
     * deleted. One other thread at a time may use the collection.
     *
     * @param name letters, digits and hyphens
     */
    Collection collect(String name);

    /**
     * Adds the rows of a finished collection to the data, over earlier writes. A crash may leave only a part of the
     * rows, and may lose earlier writes. A caller that needs more must first record the operation durably and repeat it
     * after a crash. The collection remains until it is dropped.
     */
    void ingest(String name);

    /**
     * Returns rows as a file that each store of this kind can {@link #stage}. Any thread.
     *
     * @param rows passes at least one key with its value, in ascending order
     */
    default byte[] fileOf(Family family, Consumer<BiConsumer<byte[], byte[]>> rows) {
        KeyRun file = new KeyRun(0);
        rows.accept(file::add);
        return file.toBytes();
    }

    /** Makes results of {@link #fileOf} a collection for {@link KvBatch#ingest}. It need not survive a crash. Any thread. */
    default void stage(String name, Map<Family, ByteBuffer> files) {
        try (Collection rows = collect(name)) {
            files.forEach((family, file) -> {
                byte[] packed = new byte[file.remaining()];
                file.get(packed);
                for (KeyRun.Reader reader = new KeyRun.Reader(packed); reader.next(); ) {
                    rows.put(family, reader.key(), reader.value());
                }
            });
            rows.finish();
        }
    }

    /** Deletes a collection, if it exists. */
    void dropCollection(String name);

    /** The names of all collections, ascending. After a crash, some may no longer be needed. */
    List<String> collections();

    @Override
    void close();

    /** A collection of rows to ingest. The caller must close it, finished or not. */
    interface Collection extends AutoCloseable {
        /** Adds a row. The keys of a family must ascend, and its rows must not be interleaved with other families. */
        void put(Family family, byte[] key, byte[] value);

        /** Completes the collection and makes it durable before it returns. */
        void finish();

        @Override
        void close();
    }

    /** A view of the data that does not change. */
    interface KvSnapshot extends KvReader, AutoCloseable {
        /** Announces the keys of the next calls of {@link #first} for {@link Family#WRITE}, in their order. Changes no result. */
        default void prefetchVersions(byte[][] keys) {}

        @Override
        void close();
    }

    /** Changes that are written atomically, in order. Not thread-safe. */
    interface KvBatch {
        void put(Family family, byte[] key, byte[] value);

        void delete(Family family, byte[] key);

        /** Deletes {@code [start, end)}. */
        void deleteRange(Family family, byte[] start, byte[] end);

        /**
         * Adds the rows of a finished collection, before all other changes of this batch, and then drops the collection. Snapshots have
         * the whole batch or nothing of it. A crash may leave only some or all of these rows, but then with all earlier batches.
         */
        void ingest(String name);

        /** Returns this batch for many writes between two stored keys. Caches then forget this span, and do not follow each write. */
        default KvBatch replacing(byte[] first, byte[] last) {
            return this;
        }

        boolean isEmpty();
    }
}
