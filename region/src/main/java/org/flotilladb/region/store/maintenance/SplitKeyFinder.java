package org.flotilladb.region.store.maintenance;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.flotilladb.proto.Region;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.flotilladb.region.store.replica.RegionLoad.Size;

/**
 * Counts the rows of a Region and finds split keys, in small steps. Each step reads the newest state, so that no
 * snapshot stays open between steps; concurrent writes may be counted or not.
 * A lock counts like the version that it will become, so a large commit spreads over many Regions before it is decided.
 * {@link SplitChecker} runs the steps one after another on the threads of its scheduler.
 *
 * <p>A piece has a quarter to three quarters of the limit. It ends where two adjacent keys have the shortest common prefix,
 * and of such places at the one nearest to half of the limit. So a table stays with its indexes if it fits.
 */
public final class SplitKeyFinder {
    /** The limit of one step, which takes about a millisecond. */
    private static final int STEP_ROWS = 1024;

    private static final int STEP_BYTES = 256 << 10;
    /** The maximum number of split keys of one walk. Another walk finds those after them. */
    static final int MAX_BORDERS = 16;

    private static final int SAMPLED_ROWS = 64;

    private final KvStore data;
    private final byte[] lower;
    private final byte[] upper;
    private final long maxBytes;
    private final List<ByteString> borders = new ArrayList<>();
    private final List<Size> pieces = new ArrayList<>();
    /** The next keys of versions, large values and locks; null where the end was reached. */
    private final byte[][] from;

    private byte[] last;
    private int lastPrefix;
    private long bytes;
    private long keys;
    /** The best end of the present piece so far, or null. */
    private End end;

    /** A place to split, before a stored key. */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    private record End(byte[] key, int commonBytes, Size piece) {}

    /**
     * The result of a walk.
     *
     * @param borders the split keys: each begins a new piece
     * @param pieces the sizes of the pieces: before the first split key, between two split keys, and after the last one
     * @param complete whether the walk reached the end of the Region; if not, the last piece is larger than stated
     */
    public record Found(List<ByteString> borders, List<Size> pieces, boolean complete) {
        public Size total() {
            Size sum = Size.NONE;
            for (Size piece : pieces) {
                sum = sum.plus(piece);
            }
            return sum;
        }
    }

    public SplitKeyFinder(KvStore data, Region region, long maxBytes) {
        this.data = data;
        this.maxBytes = maxBytes;
        lower = RegionData.lower(region);
        upper = RegionData.upper(region);
        from = new byte[][] {lower, lower, lower};
    }

    /** Estimates the size of a Region from RocksDB's approximate size and the first rows. */
    public static Size estimate(KvStore data, Region region) {
        byte[] lower = RegionData.lower(region);
        long sizeBytes = data.approximateRowBytes(lower, RegionData.upper(region));
        long sampledBytes = 0;
        int rows = 0;
        try (KvCursor cursor = data.cursor(Family.WRITE, lower, RegionData.upper(region))) {
            for (boolean more = cursor.seek(lower); more && rows < SAMPLED_ROWS; more = cursor.next()) {
                sampledBytes += cursor.key().length + cursor.value().length;
                rows++;
            }
        }
        return new Size(sizeBytes, rows == 0 ? 0 : sizeBytes / (sampledBytes / rows));
    }

    /** Reads the next rows. Returns false at the end of the walk. */
    public boolean step() {
        int rows = 0;
        int read = 0;
        try (KvCursor versions = data.passing(Family.WRITE, lower, upper);
                KvCursor large = data.passing(Family.DEFAULT, lower, upper);
                KvCursor locks = data.cursor(Family.LOCK, lower, upper)) {
            KvCursor[] cursors = {versions, large, locks};
            for (int i = 0; i < from.length; i++) {
                from[i] = from[i] != null && cursors[i].seek(from[i]) ? cursors[i].key() : null;
            }
            for (int i = lowest(); i >= 0; i = lowest()) {
                if (rows++ >= STEP_ROWS || read >= STEP_BYTES) {
                    return true;
                }
                int valueBytes = cursors[i].value().length;
                if (!take(from[i], valueBytes, !cursors[i].equals(large))) {
                    return false;
                }
                read += from[i].length + valueBytes;
                from[i] = cursors[i].next() ? cursors[i].key() : null;
            }
        }
        return false;
    }

    /** The family with the lowest key that is not counted yet, or -1 at the end. */
    private int lowest() {
        int lowest = -1;
        for (int i = 0; i < from.length; i++) {
            if (from[i] != null && (lowest < 0 || Arrays.compareUnsigned(from[i], from[lowest]) < 0)) {
                lowest = i;
            }
        }
        return lowest;
    }

    /** Counts a row. Returns false if the row would begin one piece too many. */
    private boolean take(byte[] key, int valueBytes, boolean version) {
        boolean newKey = last == null || !MvccKeys.sameKey(last, lastPrefix, key);
        if (newKey) {
            if (last != null && !offerEnd(key)) {
                return false;
            }
            last = key;
            lastPrefix = MvccKeys.prefixLength(key);
        }
        bytes += key.length + valueBytes;
        keys += version ? 1 : 0;
        return true;
    }

    /** Considers a split before this key, and ends the piece if it is large. Returns false if there are too many pieces. */
    private boolean offerEnd(byte[] key) {
        while (bytes > 0 && bytes >= maxBytes / 4) {
            int commonBytes = Arrays.mismatch(last, key);
            boolean isFull = bytes >= maxBytes - maxBytes / 4;
            if (end == null || (!isFull && isBetterEnd(commonBytes))) {
                end = new End(key, commonBytes, new Size(bytes, keys));
            }
            if (!isFull) {
                break;
            }
            if (borders.size() == MAX_BORDERS) {
                return false;
            }
            borders.add(ByteString.copyFrom(MvccKeys.userKey(end.key)));
            pieces.add(end.piece);
            bytes -= end.piece.bytes();
            keys -= end.piece.keys();
            end = null;
        }
        return true;
    }

    private boolean isBetterEnd(int commonBytes) {
        return commonBytes == end.commonBytes
                ? Math.abs(bytes - maxBytes / 2) < Math.abs(end.piece.bytes() - maxBytes / 2)
                : commonBytes < end.commonBytes;
    }

    /**
     * The result after the end of the walk. Without split keys the Region is not too large, or consists of one large
     * key.
     */
    public Found found() {
        boolean complete = lowest() < 0;
        Size rest = new Size(bytes, keys);
        pieces.add(rest);
        Found all = new Found(List.copyOf(borders), List.copyOf(pieces), complete);
        Size total = all.total();
        if (complete && total.bytes() <= maxBytes) {
            return new Found(List.of(), List.of(total), true);
        }
        if (!complete || rest.bytes() >= maxBytes / 4 || borders.size() < 2) {
            return all;
        }
        // The last piece is too small for a Region of its own.
        List<Size> joined = new ArrayList<>(pieces.subList(0, pieces.size() - 2));
        joined.add(pieces.get(pieces.size() - 2).plus(rest));
        return new Found(List.copyOf(borders.subList(0, borders.size() - 1)), joined, true);
    }
}
