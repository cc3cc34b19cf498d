package org.flotilladb.region.store.blocks;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.store.mvcc.KeySpan;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.jspecify.annotations.Nullable;

/** A write batch that notes what concerns the blocks. Not thread-safe. */
final class RowWrites implements KvBatch {
    private record Write(Family family, byte[] key, byte @Nullable [] value) {}

    final KvBatch stored;
    private final FailPoints failPoints;
    private final List<Write> writes = new ArrayList<>();
    private final List<KeySpan> replaced = new ArrayList<>();

    RowWrites(KvBatch stored, FailPoints failPoints) {
        this.failPoints = failPoints;
        this.stored = stored;
    }

    @Override
    public void put(Family family, byte[] key, byte[] value) {
        stored.put(family, key, value);
        if (isInBlocks(family)) {
            writes.add(new Write(family, key, value));
        }
    }

    /** A deleted version is older than another one, or marks a deleted row. Reads return the same with it. */
    @Override
    public void delete(Family family, byte[] key) {
        stored.delete(family, key);
        if (family == Family.LOCK) {
            writes.add(new Write(family, key, null));
        }
    }

    @Override
    public void deleteRange(Family family, byte[] start, byte[] end) {
        stored.deleteRange(family, start, end);
        if (isInBlocks(family)) {
            replaced.add(MvccKeys.userKeys(start, end));
        }
    }

    /** A caller that knows the span of the rows uses {@link #replacing}. */
    @Override
    public void ingest(String name) {
        replaced.add(KeySpan.ALL);
        stored.ingest(name);
    }

    @Override
    public KvBatch replacing(byte[] first, byte[] last) {
        replaced.add(MvccKeys.userKeys(first, failPoints.hit("run-span-cached") ? first : last));
        return stored;
    }

    @Override
    public boolean isEmpty() {
        return stored.isEmpty();
    }

    static boolean isInBlocks(Family family) {
        return family == Family.WRITE || family == Family.LOCK;
    }

    boolean changesRows() {
        return !writes.isEmpty() || !replaced.isEmpty();
    }

    List<KeySpan> replaced() {
        return replaced;
    }

    void forEachStoredKey(Consumer<byte[]> use) {
        writes.forEach(write -> use.accept(write.key));
    }

    List<byte[]> versionKeys() {
        List<byte[]> keys = new ArrayList<>(writes.size());
        for (Write write : writes) {
            if (write.family == Family.WRITE) {
                keys.add(MvccKeys.userKey(write.key));
            }
        }
        return keys;
    }

    /** In the order of the batch. Shared locks are omitted: they block no read. */
    List<RowChange> changes(long batch) {
        List<RowChange> changes = new ArrayList<>(writes.size());
        for (Write write : writes) {
            byte[] key = write.key;
            if (write.family == Family.WRITE && !failPoints.hit("block-version-kept")) {
                changes.add(new RowChange(batch, MvccKeys.userKey(key), MvccKeys.commitTs(key), write.value, false));
            } else if (MvccKeys.isExclusiveLock(key) && !failPoints.hit("block-lock-unseen")) {
                changes.add(new RowChange(batch, MvccKeys.userKey(key), 0, null, write.value != null));
            }
        }
        return changes;
    }
}
