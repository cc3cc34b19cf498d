package org.flotilladb.region.client.buffer;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.flotilladb.proto.ReadRange;
import org.flotilladb.region.client.common.ProtoBytes;

/**
 * The read set of a serializable transaction, including ranges without rows: disjoint ranges with a limit on their
 * number and size. Above the limit, adjacent ranges are joined across the gaps between them, first the ranges whose
 * keys have the longest common prefix. The joined ranges contain keys that were never read. This may cause unnecessary
 * conflicts, but no conflict is missed. Thread-safe.
 */
public final class ReadSet {
    static final int MAX_RANGES = 2048;
    static final int MAX_BYTES = 256 << 10;

    private static final byte[] NO_BOUND = new byte[0];

    /** Range ends by range start; an empty end means no upper bound. */
    private final TreeMap<byte[], byte[]> ranges = new TreeMap<>(Arrays::compareUnsigned);

    private long bytes;

    /** Adds one key that was read, whether or not it exists. */
    public synchronized void addKey(byte[] key) {
        Map.Entry<byte[], byte[]> before = ranges.floorEntry(key);
        if (before == null || !reaches(before.getValue(), key, false)) {
            add(key, Arrays.copyOf(key, key.length + 1));
        }
    }

    /** Adds {@code [start, end)}; a null or empty end means no upper bound. */
    public synchronized void add(byte[] start, byte[] end) {
        byte[] from = start;
        byte[] to = end == null ? NO_BOUND : end;
        if (to.length > 0 && Arrays.compareUnsigned(from, to) >= 0) {
            return;
        }
        Map.Entry<byte[], byte[]> before = ranges.floorEntry(from);
        if (before != null && reaches(before.getValue(), from, true)) {
            from = before.getKey();
            to = maxEnd(before.getValue(), to);
            remove(before);
        }
        for (Map.Entry<byte[], byte[]> next = ranges.ceilingEntry(from);
                next != null && reaches(to, next.getKey(), true);
                next = ranges.ceilingEntry(from)) {
            to = maxEnd(next.getValue(), to);
            remove(next);
        }
        put(from, to);
        if (ranges.size() > MAX_RANGES || bytes > MAX_BYTES) {
            joinRanges();
        }
    }

    private void put(byte[] start, byte[] end) {
        ranges.put(start, end);
        bytes += start.length + end.length;
    }

    private void remove(Map.Entry<byte[], byte[]> range) {
        ranges.remove(range.getKey());
        bytes -= range.getKey().length + range.getValue().length;
    }

    /** Whether a range with this end covers the key or, if {@code touching}, ends directly before it. */
    private static boolean reaches(byte[] end, byte[] key, boolean touching) {
        return end.length == 0 || Arrays.compareUnsigned(key, end) < (touching ? 1 : 0);
    }

    private static byte[] maxEnd(byte[] oneEnd, byte[] otherEnd) {
        if (oneEnd.length == 0 || otherEnd.length == 0) {
            return NO_BOUND;
        }
        return Arrays.compareUnsigned(oneEnd, otherEnd) >= 0 ? oneEnd : otherEnd;
    }

    /** A gap between two ranges, and the length of the common prefix of its two sides. */
    private record Gap(byte[] rightStart, int commonPrefix) {}

    private void joinRanges() {
        List<Gap> gaps = new ArrayList<>(ranges.size());
        byte[] leftEnd = null;
        for (Map.Entry<byte[], byte[]> range : ranges.entrySet()) {
            if (leftEnd != null) {
                int differAt = Arrays.mismatch(leftEnd, range.getKey());
                gaps.add(new Gap(range.getKey(), differAt < 0 ? leftEnd.length : differAt));
            }
            leftEnd = range.getValue();
        }
        gaps.sort(Comparator.comparingInt(Gap::commonPrefix).reversed());
        for (Gap gap : gaps) {
            if (ranges.size() <= MAX_RANGES / 2 && bytes <= MAX_BYTES / 2) {
                return;
            }
            close(gap);
        }
    }

    private void close(Gap gap) {
        Map.Entry<byte[], byte[]> left = ranges.lowerEntry(gap.rightStart);
        byte[] end = ranges.remove(gap.rightStart);
        ranges.put(left.getKey(), end);
        bytes -= left.getValue().length + gap.rightStart.length;
    }

    /** The ranges in key order. */
    public synchronized List<ReadRange> list() {
        List<ReadRange> result = new ArrayList<>(ranges.size());
        ranges.forEach((start, end) -> result.add(range(ProtoBytes.wrap(start), ProtoBytes.wrap(end))));
        return result;
    }

    /** @param readTs when the ranges were read; 0 for the start of the transaction */
    public List<ReadRange> list(long readTs) {
        return readTs == 0
                ? list()
                : list().stream()
                        .map(range -> range.toBuilder().setReadTs(readTs).build())
                        .toList();
    }

    public static ReadRange range(ByteString start, ByteString end) {
        return ReadRange.newBuilder().setStart(start).setEnd(end).build();
    }
}
