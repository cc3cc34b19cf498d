package org.flotilladb.region.store.blocks;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.store.mvcc.KeySpan;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.jspecify.annotations.Nullable;

/**
 * The long runs of deleted keys that scans have found, as records in the data store. They become blocks when the Store starts, so the first
 * poll of a queue need not pass all its finished jobs. A batch that writes a key of a run also changes its record, so each record is true in
 * each state that a crash can leave. Used by the writing thread.
 */
final class DeletedRuns {
    private static final byte[] PREFIX = "b/".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] PREFIX_END = "b0".getBytes(StandardCharsets.US_ASCII);

    /** Names the opening of the data store that has kept the records true. Commit eea2778a writes rows without regard to them. */
    private static final byte[] KEEPER = "b-keeper".getBytes(StandardCharsets.US_ASCII);

    private static final int MAX_RUNS = 4096;

    /**
     * No key of the span has a value or an exclusive lock.
     *
     * @param lastTs no key has a later version
     * @param keys an estimate
     */
    @SuppressWarnings("ArrayRecordComponent")
    private record Run(KeySpan span, byte @Nullable [] storedEnd, long lastTs, long keys) {
        Run(KeySpan span, long lastTs, long keys) {
            this(span, MvccKeys.upperBound(span.end()), lastTs, keys);
        }

        boolean endsAfter(byte[] storedKey) {
            return storedEnd == null || Arrays.compareUnsigned(storedKey, storedEnd) < 0;
        }
    }

    private final long minKeys;

    /** By the stored form of their first keys. A write outside of them is not decoded. */
    private final TreeMap<byte[], Run> runs = new TreeMap<>(Arrays::compareUnsigned);

    /** Whether the data store may have records that {@link #runs} lacks. */
    private boolean isUncertain;

    /** The name of this opening, until it is stored. */
    private @Nullable String unstoredKeeper;

    DeletedRuns(KvStore stored, BlockSettings settings) {
        this.minKeys = settings.longRunKeys();
        KvStore.Opening opening = stored.opening();
        byte[] keeper = stored.get(Family.META, KEEPER);
        boolean areTrue = (keeper == null ? "" : new String(keeper, StandardCharsets.UTF_8)).equals(opening.previous());
        this.unstoredKeeper = "".equals(opening.current()) ? null : opening.current();
        try (KvCursor records = stored.cursor(Family.META, PREFIX, PREFIX_END)) {
            boolean exist = records.seek(PREFIX);
            isUncertain = exist && !areTrue;
            for (boolean more = exist && areTrue; more; more = records.next()) {
                Run run = decode(records.key(), records.value());
                runs.put(MvccKeys.prefix(run.span.start()), run);
            }
        }
    }

    List<RowBlock> blocks() {
        return runs.values().stream()
                .map(run -> RowBlock.of(run.span, new RowBlock.Horizon(0, run.lastTs, run.keys), List.of()))
                .toList();
    }

    /** Takes the keys that a batch changes out of the runs. Returns the keys that were in one. */
    List<byte[]> beforeWrite(RowWrites writes) {
        clearIfUncertain(writes.stored);
        if (runs.isEmpty()) {
            return List.of();
        }
        writes.replaced().forEach(span -> cut(span, writes.stored));
        List<byte[]> inRuns = new ArrayList<>();
        writes.forEachStoredKey(storedKey -> {
            Map.Entry<byte[], Run> below = runs.floorEntry(storedKey);
            if (below != null && below.getValue().endsAfter(storedKey)) {
                byte[] key = MvccKeys.userKey(storedKey);
                cut(KeySpan.of(key), writes.stored);
                inRuns.add(key);
            }
        });
        return inRuns;
    }

    /** Takes a span out of the runs. */
    void cut(KeySpan span, KvBatch batch) {
        clearIfUncertain(batch);
        byte[] end = span.end();
        Map.Entry<byte[], Run> last = end == null ? runs.lastEntry() : runs.lowerEntry(MvccKeys.prefix(end));
        while (last != null && last.getValue().span.endsAfter(span.start())) {
            Run run = last.getValue();
            last = runs.lowerEntry(last.getKey());
            remove(run, batch);
            boolean hasHead = span.startsAfter(run.span);
            boolean hasTail = span.endsBefore(run.span);
            // So scattered writes end a run, and do not divide it again and again.
            long keys = hasHead && hasTail ? run.keys / 2 : run.keys;
            if (hasHead) {
                add(new Run(new KeySpan(run.span.start(), span.start()), run.lastTs, keys), batch);
            }
            if (hasTail) {
                add(new Run(new KeySpan(end, run.span.end()), run.lastTs, keys), batch);
            }
        }
    }

    /** Records the runs between the live rows of a block, which has all changes of the data store. */
    void record(RowBlock block, KvBatch batch) {
        RowBlock purged = RowBlock.merge(List.of(block));
        long lastTs = purged.horizon.purgedTs();
        long keys = purged.horizon.purgedKeys() / (purged.size() + 1);
        if (keys < minKeys) {
            return;
        }
        cut(block.span, batch);
        byte[] start = block.span.start();
        for (int row = 0; row < purged.size(); row++) {
            byte[] live = purged.key(row);
            add(new Run(new KeySpan(start, live), lastTs, keys), batch);
            start = KeySpan.of(live).end();
        }
        add(new Run(new KeySpan(start, block.span.end()), lastTs, keys), batch);
        while (runs.size() > MAX_RUNS) {
            remove(Collections.min(runs.values(), Comparator.comparingLong(Run::lastTs)), batch);
        }
    }

    /** Says that the records are those of this opening. Otherwise the next one drops them. */
    void confirm(KvBatch batch) {
        if (unstoredKeeper != null && !runs.isEmpty()) {
            batch.put(Family.META, KEEPER, unstoredKeeper.getBytes(StandardCharsets.UTF_8));
            unstoredKeeper = null;
        }
    }

    /** Called when a batch with changes of the records has failed. The next one removes them all. */
    void writeFailed() {
        runs.clear();
        isUncertain = true;
    }

    private void clearIfUncertain(KvBatch batch) {
        if (isUncertain) {
            batch.deleteRange(Family.META, PREFIX, PREFIX_END);
            isUncertain = false;
        }
    }

    private void add(Run run, KvBatch batch) {
        if (run.keys >= minKeys && run.span.endsAfter(run.span.start())) {
            runs.put(MvccKeys.prefix(run.span.start()), run);
            batch.put(Family.META, recordKey(run), encode(run));
        }
    }

    private void remove(Run run, KvBatch batch) {
        runs.remove(MvccKeys.prefix(run.span.start()));
        batch.delete(Family.META, recordKey(run));
    }

    private static byte[] recordKey(Run run) {
        byte[] start = run.span.start();
        return ByteBuffer.allocate(PREFIX.length + start.length)
                .put(PREFIX)
                .put(start)
                .array();
    }

    private static byte[] encode(Run run) {
        byte[] end = run.span.end() == null ? BlockRow.NONE : run.span.end();
        return ByteBuffer.allocate(2 * Long.BYTES + end.length)
                .putLong(run.lastTs)
                .putLong(run.keys)
                .put(end)
                .array();
    }

    private static Run decode(byte[] key, byte[] value) {
        ByteBuffer numbers = ByteBuffer.wrap(value);
        KeySpan span = KeySpan.of(
                Arrays.copyOfRange(key, PREFIX.length, key.length),
                Arrays.copyOfRange(value, 2 * Long.BYTES, value.length));
        return new Run(span, numbers.getLong(), numbers.getLong());
    }
}
