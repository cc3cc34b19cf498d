package org.flotilladb.region.store.blocks;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.flotilladb.region.store.mvcc.KeySpan;
import org.flotilladb.region.store.mvcc.WriteRecord;
import org.jspecify.annotations.Nullable;

/**
 * The newest version of each key of a span, in one array. Deleted keys stay until {@link #merge} purges them. Immutable.
 *
 * <p>A row consists of: 1 if it is locked, the length of its lock version, its commit timestamp, the length of its key,
 * the key, the version, and the lock version with its timestamp in front.
 */
final class RowBlock {
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle INTS = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);

    private static final int LOCK_VERSION_BYTES_AT = 1;
    private static final int COMMIT_TS_AT = 2;
    private static final int KEY_BYTES_AT = COMMIT_TS_AT + Long.BYTES;
    private static final int KEY_AT = KEY_BYTES_AT + Integer.BYTES;

    /** This object, the headers of its arrays, and its place in the {@link BlockCache}. */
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

    /**
     * For each row its offset and its head, then the end of the data. The head is the four bytes after the prefix that all
     * keys of the span have. A search compares heads, and so avoids a cache miss for each key.
     */
    private final int[] index;

    private final int prefixLength;

    /** See {@link BlockRow#batch}. Null until a row changes. */
    private final long @Nullable [] batches;

    /** The last commit timestamp of all rows, the purged ones too; -1 until a count needs it. */
    private volatile long newestTs = -1;

    /** The same for their write batches, or the maximum if a row is locked. Written before {@link #newestTs}. */
    private long newestBatch;

    private RowBlock(
            KeySpan span, Horizon horizon, byte[] data, int[] index, long @Nullable [] batches, int rows, int bytes) {
        this.span = span;
        this.horizon = horizon;
        this.data = data;
        this.index = index;
        this.batches = batches;
        this.prefixLength = prefixLength(span);
        this.liveRows = rows;
        this.liveBytes = bytes;
    }

    private static int prefixLength(KeySpan span) {
        return span.end() == null ? 0 : Math.max(0, Arrays.mismatch(span.start(), span.end()));
    }

    /** @param rows in ascending order */
    static RowBlock of(KeySpan span, Horizon horizon, List<BlockRow> rows) {
        return new RowBlock(span, horizon, BlockRow.NONE, new int[1], null, 0, 0).with(rows);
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
        return OVERHEAD_BYTES
                + 2 * span.start().length
                + data.length
                + index.length * Integer.BYTES
                + (batches == null ? 0 : batches.length * Long.BYTES);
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
                order = Arrays.compareUnsigned(data, offset(middle) + KEY_AT, keyEnd(middle), key, 0, key.length);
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
        return !isLocked(row) && commitTs(row) <= readTs && (batches == null || batches[row] <= batch);
    }

    /** Whether a reader of this write batch and timestamp finds exactly the {@link #liveRows} in the data store. */
    boolean isAllCurrent(long batch, long readTs) {
        long lastTs = newestTs;
        if (lastTs < 0) {
            long lastBatch = horizon.batch;
            lastTs = horizon.purgedTs;
            for (int row = 0; row < size(); row++) {
                lastTs = Math.max(lastTs, commitTs(row));
                lastBatch = Math.max(lastBatch, isLocked(row) ? Long.MAX_VALUE : batches == null ? 0 : batches[row]);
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
        int at = keyEnd(row);
        return at < versionEnd(row) && !WriteRecord.isDelete(data, at);
    }

    byte[] key(int row) {
        return Arrays.copyOfRange(data, offset(row) + KEY_AT, keyEnd(row));
    }

    /** The value of a row that has one; null if it is too large for its version. */
    byte @Nullable [] inlineValue(int row) {
        return WriteRecord.inlineValue(data, keyEnd(row), versionEnd(row));
    }

    byte[] version(int row) {
        return Arrays.copyOfRange(data, keyEnd(row), versionEnd(row));
    }

    BlockRow row(int row) {
        int lockAt = versionEnd(row);
        int end = offset(row + 1);
        return new BlockRow(
                key(row),
                commitTs(row),
                version(row),
                lockAt == end ? 0 : (long) LONGS.get(data, lockAt),
                lockAt == end ? BlockRow.NONE : Arrays.copyOfRange(data, lockAt + Long.BYTES, end),
                isLocked(row),
                batches == null ? 0 : batches[row]);
    }

    private int offset(int row) {
        return index[2 * row];
    }

    private int keyEnd(int row) {
        return offset(row) + KEY_AT + (int) INTS.get(data, offset(row) + KEY_BYTES_AT);
    }

    private int versionEnd(int row) {
        return offset(row + 1) - data[offset(row) + LOCK_VERSION_BYTES_AT];
    }

    private long commitTs(int row) {
        return (long) LONGS.get(data, offset(row) + COMMIT_TS_AT);
    }

    private boolean isLocked(int row) {
        return data[offset(row)] != 0;
    }

    private boolean isLive(int row) {
        return isLocked(row) || hasValue(row);
    }

    private int sizeBytes(int row) {
        return offset(row + 1) - offset(row);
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
        int bytes = data.length;
        int live = liveRows;
        int bytesOfLive = liveBytes;
        boolean hasBatches = batches != null;
        for (int i = 0; i < positions.length; i++) {
            BlockRow row = rows.get(i);
            int at = find(row.key());
            positions[i] = at;
            count += at < 0 ? 1 : 0;
            bytes += sizeBytes(row) - (at < 0 ? 0 : sizeBytes(at));
            hasBatches |= row.batch() != 0;
            if (at >= 0 && isLive(at)) {
                live--;
                bytesOfLive -= sizeBytes(at);
            }
            if (row.isLocked() || (row.version().length > 0 && !WriteRecord.isDelete(row.version()))) {
                live++;
                bytesOfLive += sizeBytes(row);
            }
        }
        long[] nextBatches = hasBatches ? new long[count] : null;
        RowBlock next =
                new RowBlock(span, horizon, new byte[bytes], new int[2 * count + 1], nextBatches, live, bytesOfLive);
        int from = 0;
        int filled = 0;
        for (int i = 0; i < positions.length; i++) {
            int to = positions[i] < 0 ? ~positions[i] : positions[i];
            next.copy(filled, this, from, to);
            filled += to - from;
            next.put(filled++, rows.get(i));
            from = positions[i] < 0 ? to : to + 1;
        }
        next.copy(filled, this, from, size());
        return next;
    }

    private static int sizeBytes(BlockRow row) {
        return KEY_AT + row.key().length + row.version().length + lockVersionBytes(row);
    }

    private static int lockVersionBytes(BlockRow row) {
        return row.lockVersion().length == 0 ? 0 : Long.BYTES + row.lockVersion().length;
    }

    /** Fills the next row of a new block. */
    private void put(int position, BlockRow row) {
        int at = offset(position);
        byte[] key = row.key();
        data[at] = (byte) (row.isLocked() ? 1 : 0);
        data[at + LOCK_VERSION_BYTES_AT] = (byte) lockVersionBytes(row);
        LONGS.set(data, at + COMMIT_TS_AT, row.commitTs());
        INTS.set(data, at + KEY_BYTES_AT, key.length);
        at = append(row.version(), append(key, at + KEY_AT));
        if (row.lockVersion().length > 0) {
            LONGS.set(data, at, row.lockTs());
            at = append(row.lockVersion(), at + Long.BYTES);
        }
        index[2 * position + 1] = head(key, prefixLength, key.length);
        index[2 * position + 2] = at;
        if (batches != null) {
            batches[position] = row.batch();
        }
    }

    private int append(byte[] bytes, int at) {
        System.arraycopy(bytes, 0, data, at, bytes.length);
        return at + bytes.length;
    }

    /** Fills the next rows of a new block with those of another one. */
    private void copy(int position, RowBlock source, int from, int to) {
        int shift = offset(position) - source.offset(from);
        System.arraycopy(
                source.data, source.offset(from), data, offset(position), source.offset(to) - source.offset(from));
        for (int row = from, at = 2 * position; row < to; row++, at += 2) {
            index[at + 1] = prefixLength == source.prefixLength
                    ? source.index[2 * row + 1]
                    : head(source.data, source.offset(row) + KEY_AT + prefixLength, source.keyEnd(row));
            index[at + 2] = source.offset(row + 1) + shift;
        }
        if (batches != null && source.batches != null) {
            System.arraycopy(source.batches, from, batches, position, to - from);
        }
    }

    /** This block, or its parts in ascending order if it has more than twice the size of a new one. */
    List<RowBlock> split(BlockSettings sizes) {
        if (size() < 2 || sizes.fitOneBlock(size() / 2, data.length / 2)) {
            return List.of(this);
        }
        List<RowBlock> parts = new ArrayList<>();
        byte[] start = span.start();
        for (int from = 0, to = 1; from < size(); from = to++) {
            while (to < size() && sizes.fitOneBlock(to + 1L - from, (long) offset(to + 1) - offset(from))) {
                to++;
            }
            byte[] end = to < size() ? key(to) : span.end();
            parts.add(part(new KeySpan(start, end), from, to));
            start = end;
        }
        return parts;
    }

    private RowBlock part(KeySpan keys, int from, int to) {
        int live = 0;
        int bytesOfLive = 0;
        for (int row = from; row < to; row++) {
            live += isLive(row) ? 1 : 0;
            bytesOfLive += isLive(row) ? sizeBytes(row) : 0;
        }
        RowBlock part = new RowBlock(
                keys,
                new Horizon(horizon.batch, horizon.purgedTs, horizon.purgedKeys * (to - from) / size()),
                new byte[offset(to) - offset(from)],
                new int[2 * (to - from) + 1],
                batches == null ? null : new long[to - from],
                live,
                bytesOfLive);
        part.copy(0, this, from, to);
        return part;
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
