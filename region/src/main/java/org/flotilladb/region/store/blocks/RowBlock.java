package org.flotilladb.region.store.blocks;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.flotilladb.region.store.mvcc.KeySpan;
import org.flotilladb.region.store.mvcc.WriteRecord;
import org.jspecify.annotations.Nullable;

/**
 * The newest version of each key of a span, as {@link PackedRow}s. Deleted keys stay until {@link #merge} purges them. Immutable.
 *
 * <p>A changed block shares the array of its predecessor, and has the changed rows in a second one. The garbage collector would
 * otherwise have to move a whole block for each write, and the JVM would answer that with a larger heap.
 */
final class RowBlock {
    /** The second array has at most this share of the first one. Then both are joined. */
    private static final int CHANGED_SHARE = 8;

    /** This object, the headers of its arrays, and its place in the {@link RowCache}. */
    private static final int OVERHEAD_BYTES = 336;

    /**
     * What the block does not know of the past.
     *
     * @param batch changes up to this write batch are not marked
     * @param purgedTs the last deletion of a key that the block no longer lists
     * @param purgedKeys the number of such keys; an estimate after a split
     */
    record Horizon(long batch, long purgedTs, long purgedKeys) {}

    final KeySpan span;
    final Horizon horizon;

    /** The number and size of the rows that have a value or a lock. */
    final int liveRows;

    final int liveBytes;

    private final byte[] data;
    private final byte[] changed;

    /**
     * For each row its offset and its head. The offsets of {@link #changed} follow those of {@link #data}. The head is the first four
     * bytes of the packed key. A search compares heads, and so avoids a cache miss for each key.
     */
    private final int[] index;

    /** All keys of the span begin with so many bytes of its start. */
    private final int prefixLength;

    /** The last commit timestamp of all rows, the purged ones too; -1 until a count needs it. */
    private volatile long newestTs = -1;

    /** The same for their write batches, or the maximum if a row is locked. Written before {@link #newestTs}. */
    private long newestBatch;

    private RowBlock(KeySpan span, Horizon horizon, byte[] data, byte[] changed, int[] index, int rows, int bytes) {
        this.span = span;
        this.horizon = horizon;
        this.data = data;
        this.changed = changed;
        this.index = index;
        this.prefixLength = prefixLength(span);
        this.liveRows = rows;
        this.liveBytes = bytes;
    }

    private static int prefixLength(KeySpan span) {
        return span.end() == null ? 0 : Math.max(0, Arrays.mismatch(span.start(), span.end()));
    }

    /** @param rows in ascending order */
    static RowBlock of(KeySpan span, Horizon horizon, List<BlockRow> rows) {
        return new RowBlock(span, horizon, BlockRow.NONE, BlockRow.NONE, new int[0], 0, 0).with(rows);
    }

    // ---- reads -----------------------------------------------------------------------------------------------------

    /** Whether the block lists each key that has a value for a reader of this write batch and timestamp. */
    boolean serves(long batch, long readTs) {
        return horizon.batch <= batch && horizon.purgedTs <= readTs;
    }

    int size() {
        return index.length / 2;
    }

    /** The number of keys that a scan of the data store would pass. */
    long storedKeys() {
        return size() + horizon.purgedKeys;
    }

    int heapBytes() {
        return OVERHEAD_BYTES + 2 * span.start().length + data.length + changed.length + index.length * Integer.BYTES;
    }

    /** The position of a key of the span, as in {@link Arrays#binarySearch(int[], int)}. */
    int find(byte[] key) {
        int head = head(key, prefixLength, key.length);
        int low = 0;
        int high = size() - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            int order = Integer.compareUnsigned(index[2 * middle + 1], head);
            if (order == 0) {
                byte[] bytes = array(middle);
                int at = offset(middle);
                order = Arrays.compareUnsigned(
                        bytes, PackedRow.keyAt(bytes, at), PackedRow.keyEnd(bytes, at), key, prefixLength, key.length);
            }
            if (order == 0) {
                return middle;
            } else if (order < 0) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return ~low;
    }

    /** The number of rows below any key; null is the end of the key space. */
    int countBelow(byte @Nullable [] key) {
        if (key == null || !span.endsAfter(key)) {
            return size();
        }
        int found = Arrays.compareUnsigned(key, span.start()) <= 0 ? 0 : find(key);
        return found < 0 ? ~found : found;
    }

    private static int head(byte[] bytes, int from, int end) {
        int head = 0;
        for (int i = from; i < from + Integer.BYTES; i++) {
            head = head << Byte.SIZE | (i < end ? bytes[i] & 0xff : 0);
        }
        return head;
    }

    /** Whether a row has no lock, and is the one that a reader of this write batch and timestamp finds in the data store. */
    boolean isCurrent(int row, long batch, long readTs) {
        return !isLocked(row) && commitTs(row) <= readTs && batch(row) <= batch;
    }

    /** Whether a reader of this write batch and timestamp finds exactly the {@link #liveRows} in the data store. */
    boolean isAllCurrent(long batch, long readTs) {
        long lastTs = newestTs;
        if (lastTs < 0) {
            long lastBatch = horizon.batch;
            lastTs = horizon.purgedTs;
            for (int row = 0; row < size(); row++) {
                lastTs = Math.max(lastTs, commitTs(row));
                lastBatch = Math.max(lastBatch, isLocked(row) ? Long.MAX_VALUE : batch(row));
            }
            newestBatch = lastBatch;
            newestTs = lastTs;
        }
        return lastTs <= readTs && newestBatch <= batch;
    }

    /** The first key from this one on that has a lock, or a version above a timestamp; null if the block lists none. */
    byte @Nullable [] firstChanged(byte[] from, long readTs) {
        for (int row = countBelow(from); row < size(); row++) {
            if (!isCurrent(row, Long.MAX_VALUE, readTs)) {
                return key(row);
            }
        }
        return null;
    }

    boolean hasValue(int row) {
        byte[] bytes = array(row);
        int versionAt = PackedRow.keyEnd(bytes, offset(row));
        return versionAt < PackedRow.versionEnd(bytes, offset(row)) && !WriteRecord.isDelete(bytes, versionAt);
    }

    byte[] key(int row) {
        byte[] bytes = array(row);
        int from = PackedRow.keyAt(bytes, offset(row));
        int length = PackedRow.keyEnd(bytes, offset(row)) - from;
        byte[] key = Arrays.copyOf(span.start(), prefixLength + length);
        System.arraycopy(bytes, from, key, prefixLength, length);
        return key;
    }

    /** The value of a row that has one; null if it is too large for its version. */
    byte @Nullable [] inlineValue(int row) {
        byte[] bytes = array(row);
        int at = offset(row);
        return WriteRecord.inlineValue(bytes, PackedRow.keyEnd(bytes, at), PackedRow.versionEnd(bytes, at));
    }

    byte[] version(int row) {
        return PackedRow.version(array(row), offset(row));
    }

    BlockRow row(int row) {
        return PackedRow.read(key(row), array(row), offset(row));
    }

    private byte[] array(int row) {
        return index[2 * row] < data.length ? data : changed;
    }

    private int offset(int row) {
        int at = index[2 * row];
        return at < data.length ? at : at - data.length;
    }

    private long commitTs(int row) {
        return PackedRow.commitTs(array(row), offset(row));
    }

    private long batch(int row) {
        return PackedRow.batch(array(row), offset(row));
    }

    private boolean isLocked(int row) {
        return PackedRow.isLocked(array(row), offset(row));
    }

    private boolean isLive(int row) {
        return isLocked(row) || hasValue(row);
    }

    /** With the whole key, so that the size does not depend on the block. */
    private int sizeBytes(int row) {
        return prefixLength + PackedRow.sizeBytes(array(row), offset(row));
    }

    // ---- changes ---------------------------------------------------------------------------------------------------

    /** @param changes of keys of the span, ordered by key and then by time */
    RowBlock after(List<RowChange> changes) {
        List<BlockRow> rows = new ArrayList<>(changes.size());
        for (RowChange change : changes) {
            int last = rows.size() - 1;
            if (last >= 0 && Arrays.equals(rows.get(last).key(), change.key())) {
                rows.set(last, rows.get(last).after(change));
            } else {
                int at = find(change.key());
                rows.add((at < 0 ? BlockRow.withoutVersion(change.key()) : row(at)).after(change));
            }
        }
        return rows.isEmpty() ? this : with(rows);
    }

    /** Adds or replaces rows. */
    private RowBlock with(List<BlockRow> rows) {
        int[] positions = new int[rows.size()];
        int count = size();
        int changedBytes = changed.length;
        int live = liveRows;
        int bytesOfLive = liveBytes;
        for (int i = 0; i < positions.length; i++) {
            BlockRow row = rows.get(i);
            int at = find(row.key());
            int rowBytes = PackedRow.sizeBytes(row, prefixLength);
            positions[i] = at;
            count += at < 0 ? 1 : 0;
            changedBytes += rowBytes;
            if (at >= 0 && isLive(at)) {
                live--;
                bytesOfLive -= sizeBytes(at);
            }
            if (row.isLocked() || (row.version().length > 0 && !WriteRecord.isDelete(row.version()))) {
                live++;
                bytesOfLive += prefixLength + rowBytes;
            }
        }
        byte[] nextChanged = Arrays.copyOf(changed, changedBytes);
        int[] nextIndex = new int[2 * count];
        int from = 0;
        int filled = 0;
        for (int i = 0, end = changed.length; i < positions.length; i++) {
            BlockRow row = rows.get(i);
            int to = positions[i] < 0 ? ~positions[i] : positions[i];
            System.arraycopy(index, 2 * from, nextIndex, filled, 2 * (to - from));
            filled += 2 * (to - from);
            nextIndex[filled++] = data.length + end;
            nextIndex[filled++] = head(row.key(), prefixLength, row.key().length);
            end = PackedRow.write(row, prefixLength, nextChanged, end);
            from = positions[i] < 0 ? to : to + 1;
        }
        System.arraycopy(index, 2 * from, nextIndex, filled, 2 * (size() - from));
        if (size() == 0) {
            return new RowBlock(span, horizon, nextChanged, BlockRow.NONE, nextIndex, live, bytesOfLive);
        }
        RowBlock next = new RowBlock(span, horizon, data, nextChanged, nextIndex, live, bytesOfLive);
        return changedBytes <= data.length / CHANGED_SHARE ? next : next.part(span, 0, count);
    }

    /** This block, or its parts in ascending order if it has more than twice the size of a new one. */
    List<RowBlock> split(BlockSettings sizes) {
        if (size() < 2 || sizes.fitOneBlock(size() / 2, (data.length + (long) size() * prefixLength) / 2)) {
            return List.of(this);
        }
        List<RowBlock> parts = new ArrayList<>();
        byte[] start = span.start();
        for (int from = 0, to = 1; from < size(); from = to++) {
            for (long bytes = sizeBytes(from);
                    to < size() && sizes.fitOneBlock(to + 1L - from, bytes + sizeBytes(to));
                    to++) {
                bytes += sizeBytes(to);
            }
            byte[] end = to < size() ? key(to) : span.end();
            parts.add(part(new KeySpan(start, end), from, to));
            start = end;
        }
        return parts;
    }

    /** Copies some rows to one array. */
    private RowBlock part(KeySpan keys, int from, int to) {
        int partPrefixLength = prefixLength(keys);
        int live = 0;
        int bytesOfLive = 0;
        int partBytes = 0;
        for (int row = from; row < to; row++) {
            int rowBytes = sizeBytes(row);
            partBytes += rowBytes - partPrefixLength;
            if (isLive(row)) {
                live++;
                bytesOfLive += rowBytes;
            }
        }
        byte[] bytes = new byte[partBytes];
        int[] partIndex = new int[2 * (to - from)];
        for (int row = from, at = 0; row < to; row++) {
            int end = PackedRow.copy(array(row), offset(row), partPrefixLength - prefixLength, bytes, at);
            partIndex[2 * (row - from)] = at;
            partIndex[2 * (row - from) + 1] = head(bytes, PackedRow.keyAt(bytes, at), PackedRow.keyEnd(bytes, at));
            at = end;
        }
        Horizon known = new Horizon(horizon.batch, horizon.purgedTs, horizon.purgedKeys * (to - from) / size());
        return new RowBlock(keys, known, bytes, BlockRow.NONE, partIndex, live, bytesOfLive);
    }

    /**
     * Joins blocks and purges their deleted keys.
     *
     * @param blocks adjacent ones, in ascending order
     */
    static RowBlock merge(List<RowBlock> blocks) {
        List<BlockRow> rows = new ArrayList<>();
        long batch = 0;
        long purgedTs = 0;
        long storedKeys = 0;
        for (RowBlock block : blocks) {
            batch = Math.max(batch, block.horizon.batch);
            purgedTs = Math.max(purgedTs, block.horizon.purgedTs);
            storedKeys += block.storedKeys();
            for (int at = 0; at < block.size(); at++) {
                BlockRow row = block.row(at);
                if (block.isLive(at)) {
                    rows.add(row);
                } else {
                    batch = Math.max(batch, row.batch());
                    purgedTs = Math.max(purgedTs, row.newestTs());
                }
            }
        }
        KeySpan span = new KeySpan(
                blocks.get(0).span.start(), blocks.get(blocks.size() - 1).span.end());
        return of(span, new Horizon(batch, purgedTs, storedKeys - rows.size()), rows);
    }
}
