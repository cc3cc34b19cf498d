package org.flotilladb.region.store.replica;

import com.google.protobuf.ByteString;
import java.util.Map;
import java.util.TreeMap;
import org.flotilladb.proto.Family;
import org.flotilladb.proto.KeyWrite;
import org.flotilladb.proto.Region;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.mvcc.VersionCollector;
import org.flotilladb.region.store.mvcc.VersionCollector.Deletions;
import org.flotilladb.region.store.mvcc.WriteRecord;

/**
 * Decides which part of a Region garbage collection scans next. The first scan divides the Region into spans, and the
 * writes are then counted for each span. So a busy queue beside a large table causes scans of the queue alone, and an
 * interrupted pass continues at its last span. Used by the loop only.
 */
public final class GarbageSpans {
    /** A span is scanned again when one eighth of its versions may be obsolete. */
    private static final int OBSOLETE_PART = 8;
    /** A span with fewer versions than this is scanned as soon as any of them is obsolete. */
    private static final long SMALL_KEYS = 4096;
    /** After a day a span is scanned even if few versions are obsolete, so that deleted rows do not stay on disk. */
    private static final long MAX_SCAN_INTERVAL_NS = 86_400_000_000_000L;

    /** Deleted rows of this size are worth a scan of any span. */
    private static final long WORTH_SCAN_BYTES = 16L << 20;
    /** The estimate of that size may be wrong each time, so such scans have this distance. */
    private static final long MIN_SCAN_INTERVAL_NS = 20_000_000_000L;
    /** Deleted rows of this size are worth an earlier move of the safe point. */
    private static final long WORTH_MOVE_BYTES = 1L << 20;

    /** By their lowest stored key. Empty before the first scan. */
    private final TreeMap<ByteString, Span> spans = new TreeMap<>(ByteString.unsignedLexicographicalComparator());

    private long rangeVersion;

    private static final class Span {
        /** The closed safe point of the last scan, or 0 if there was none. */
        private long sweptAt;

        private long sweptNs;
        private long keptVersions;
        private long keptBytes;
        /** The kept versions that a later safe point makes obsolete. */
        private long left;

        private Deletions leftDeletions = Deletions.NONE;
        /** The writes since the start of the last scan that may make a version obsolete. */
        private long changes;

        private long deletions;

        boolean isWorthScan(RegionLoad load, long nowNs) {
            long obsolete = left + changes;
            long deletedBytes = load.bytesOfRows(leftDeletions.count() + deletions);
            return obsolete > 0
                    && (keptVersions < SMALL_KEYS
                            || obsolete >= keptVersions / OBSOLETE_PART
                            || nowNs - sweptNs
                                    > (deletedBytes < WORTH_SCAN_BYTES ? MAX_SCAN_INTERVAL_NS : MIN_SCAN_INTERVAL_NS));
        }

        void add(Span next) {
            sweptAt = Math.min(sweptAt, next.sweptAt);
            keptVersions += next.keptVersions;
            keptBytes += next.keptBytes;
            left += next.left;
            leftDeletions = leftDeletions.plus(next.leftDeletions);
            changes += next.changes;
            deletions += next.deletions;
        }
    }

    /** The scan of one span. */
    public final class Sweep {
        private final ByteString start;
        private final Span span;
        private final long safePoint;
        private final long spanBytes;
        private final long changesBefore;
        private final long deletionsBefore;
        private final VersionCollector collector;

        private Sweep(KvReader data, Region region, ByteString start, Span span, long spanBytes) {
            this.start = start;
            this.span = span;
            this.spanBytes = spanBytes;
            safePoint = region.getClosedSafePoint();
            changesBefore = span.changes;
            deletionsBefore = span.deletions;
            ByteString end = spans.higherKey(start);
            collector = new VersionCollector(
                    data,
                    start.toByteArray(),
                    end == null ? RegionData.upper(region) : end.toByteArray(),
                    safePoint,
                    spanBytes);
        }

        public VersionCollector collector() {
            return collector;
        }

        /** Records that all obsolete versions that the collector has found are removed. */
        public void complete(long nowNs) {
            if (!span.equals(spans.get(start))) {
                return;
            }
            span.sweptAt = safePoint;
            span.sweptNs = nowNs;
            span.keptVersions = collector.keptVersions();
            span.keptBytes = collector.keptBytes();
            span.left = collector.left();
            span.leftDeletions = collector.deletions();
            span.changes = Math.max(0, span.changes - changesBefore);
            span.deletions -= deletionsBefore;
            if (collector.rest() != null) {
                spans.put(ByteString.copyFrom(collector.rest()), new Span());
            }
            Map.Entry<ByteString, Span> before = spans.lowerEntry(start);
            if (before != null && before.getValue().keptBytes + span.keptBytes < spanBytes / 2) {
                before.getValue().add(span);
                spans.remove(start);
            }
        }
    }

    /** Counts a write that is being applied. */
    void wrote(KeyWrite write) {
        Span span = spanOf(write);
        if (span != null) {
            span.changes++;
            span.deletions +=
                    write.getFamily() == Family.FAMILY_WRITE && WriteRecord.isDelete(write.getValue()) ? 1 : 0;
        }
    }

    /** Takes back the count of a key's first version. A load of new rows would otherwise cause scans that find nothing. */
    void wasFirstVersion(KeyWrite write) {
        Span span = spanOf(write);
        if (span != null) {
            span.changes--;
        }
    }

    /** Null if the write leaves no garbage, or no scan has begun. */
    private Span spanOf(KeyWrite write) {
        boolean counts = !write.getDelete()
                && (write.getFamily() == Family.FAMILY_WRITE || write.getFamily() == Family.FAMILY_ROLLBACK);
        Map.Entry<ByteString, Span> found = counts ? spans.floorEntry(write.getKey()) : null;
        return found == null ? null : found.getValue();
    }

    /** Discards the results of all scans, for example because the Region's rows have been replaced. */
    public void forget() {
        spans.clear();
    }

    private boolean areOf(Region region) {
        return !spans.isEmpty() && rangeVersion == region.getEpoch().getRangeVersion();
    }

    /**
     * The next scan, or null if none is due. A Store that has not led the Region knows nothing of its garbage, and scans all
     * of it.
     *
     * @param sweepsAt each span is scanned at this safe point or a later one, however few of its versions are obsolete
     */
    public Sweep next(KvReader data, Region region, RegionLoad load, long sweepsAt, long spanBytes, long nowNs) {
        long closed = region.getClosedSafePoint();
        if (closed > 0 && !areOf(region)) {
            spans.clear();
            spans.put(ByteString.copyFrom(RegionData.lower(region)), new Span());
            rangeVersion = region.getEpoch().getRangeVersion();
        }
        Map.Entry<ByteString, Span> oldest = null;
        for (Map.Entry<ByteString, Span> each : spans.entrySet()) {
            Span span = each.getValue();
            boolean isForced = span.sweptAt == 0 || (span.sweptAt < sweepsAt && sweepsAt <= closed);
            if (span.sweptAt < (oldest == null ? closed : oldest.getValue().sweptAt)
                    && (isForced || span.isWorthScan(load, nowNs))) {
                oldest = each;
            }
        }
        return oldest == null ? null : new Sweep(data, region, oldest.getKey(), oldest.getValue(), spanBytes);
    }

    /** Whether the Region, with its present range, has no obsolete version at or below the safe point. */
    public boolean isSwept(Region region, long safePoint) {
        return areOf(region) && spans.values().stream().allMatch(span -> span.sweptAt >= safePoint);
    }

    /** The lowest safe point above this one that starts to free many deleted rows, or {@link Long#MAX_VALUE}. */
    public long wantedAfter(long safePoint, RegionLoad load) {
        Deletions all = Deletions.NONE;
        for (Span span : spans.values()) {
            all = span.leftDeletions.lastTs() > safePoint ? all.plus(span.leftDeletions) : all;
        }
        return load.bytesOfRows(all.count()) >= WORTH_MOVE_BYTES
                ? Math.max(all.firstTs(), safePoint + 1)
                : Long.MAX_VALUE;
    }
}
