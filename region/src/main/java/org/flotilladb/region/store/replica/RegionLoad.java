package org.flotilladb.region.store.replica;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.flotilladb.proto.Family;
import org.flotilladb.proto.KeyWrite;
import org.flotilladb.proto.RegionHeartbeat;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.RunFile;
import org.flotilladb.proto.SortedRun;

/**
 * The size of a Region and its request rates, as its peer on this Store knows them. The loop calls all methods except
 * {@link #readLocally} and {@link #foundRow}, which readers call on their own threads.
 *
 * <p>The size is the result of the last measurement plus the writes applied since. Before the first measurement it is
 * an estimate.
 */
public final class RegionLoad {
    /** Half of a change in the rate is visible after this time. */
    private static final long SETTLES_NS = 5_000_000_000L;

    private static final int SAMPLES = 64;
    private static final int SAMPLED_OF = 16;

    /** Bytes of keys and values, and the number of versions and locks. */
    public record Size(long bytes, long keys) {
        public static final Size NONE = new Size(0, 0);

        public Size plus(Size other) {
            return new Size(bytes + other.bytes, keys + other.keys);
        }

        public Size minus(Size other) {
            return new Size(Math.max(0, bytes - other.bytes), Math.max(0, keys - other.keys));
        }

        /** The size of one of several equal parts. */
        public Size part(int parts) {
            return new Size(bytes / parts, keys / parts);
        }
    }

    /** A rate per second, as an exponentially weighted moving average. */
    private static final class Rate {
        private long counted;
        private double perSecond;

        void roll(long total, long elapsedNs) {
            // No exp(): its last bit differs between JVMs.
            double weight = (double) elapsedNs / (elapsedNs + SETTLES_NS);
            perSecond += weight * ((total - counted) * 1e9 / elapsedNs - perSecond);
            counted = total;
        }

        void halve() {
            perSecond /= 2;
        }

        long perSecond() {
            return Math.round(perSecond);
        }
    }

    private final LongAdder localReads = new LongAdder();
    private final Rate reads = new Rate();
    private final Rate writes = new Rate();
    private final Rate requests = new Rate();
    /** Whether a read has found a row since the last {@link #roll}. */
    private volatile boolean hasFoundRow;

    private long foundRowNs;
    private long readRequests;
    private long writeRequests;
    private long rolledNs;
    /** A ring buffer of the keys of every {@code SAMPLED_OF}-th request; null before the first. */
    private ByteString[] samples;

    private int sampled;

    private Size size = Size.NONE;
    private Size written = Size.NONE;
    /** The part of the size that is known to be in locks. */
    private Size locks = Size.NONE;

    private boolean measured;
    private boolean awaitsCompaction;
    /** Of the values that are stored apart from their versions, since this peer was opened. */
    private long largeBytes;

    private long largeValues;
    /** The last limit for which a walk has found no split key, and the size at that time. */
    private long unsplitLimitBytes;

    private long unsplitBytes;
    private boolean waiting;
    private long dividesAfterNs;

    public RegionLoad(long nowNs) {
        rolledNs = nowNs;
        foundRowNs = nowNs;
        dividesAfterNs = nowNs;
    }

    // ---- size ------------------------------------------------------------------------------------------------------

    /** Counts the writes of an applied entry. */
    public void wrote(List<KeyWrite> applied) {
        for (KeyWrite write : applied) {
            boolean isVersion = write.getFamily() == Family.FAMILY_WRITE;
            if (write.getFamily() == Family.FAMILY_LOCK) {
                wroteLock(write);
            } else if (!write.getDelete() && (isVersion || write.getFamily() == Family.FAMILY_DEFAULT)) {
                wroteValue(isVersion, write.getKey().size(), write.getValue().size());
            }
        }
    }

    /** Counts a version, or the large value of one. */
    void wroteValue(boolean isVersion, int keyBytes, int valueBytes) {
        wroteValues(isVersion, 1, keyBytes, valueBytes);
    }

    void ingested(SortedRun run) {
        RunFile versions = run.getFiles().getVersions();
        RunFile large = run.getFiles().getLargeValues();
        RunFile ofLocks = run.getFiles().getLocks();
        wroteValues(true, versions.getRecords(), versions.getKeyBytes(), versions.getValueBytes());
        wroteValues(false, large.getRecords(), large.getKeyBytes(), large.getValueBytes());
        addLocks(new Size(ofLocks.getKeyBytes() + ofLocks.getValueBytes(), ofLocks.getRecords()));
        removeLocks(run.getEndsLocks() ? versions.getRecords() : 0);
    }

    private void wroteValues(boolean areVersions, long count, long keyBytes, long valueBytes) {
        Size more = new Size(keyBytes + valueBytes, areVersions ? count : 0);
        size = size.plus(more);
        written = written.plus(more);
        largeBytes += areVersions ? 0 : valueBytes;
        largeValues += areVersions ? 0 : count;
    }

    private void wroteLock(KeyWrite write) {
        if (write.getDelete()) {
            removeLocks(1);
        } else {
            addLocks(new Size((long) write.getKey().size() + write.getValue().size(), 1));
        }
    }

    private void addLocks(Size added) {
        locks = locks.plus(added);
        size = size.plus(added);
    }

    /** A deletion does not tell the size of its lock, so it takes the mean. */
    private void removeLocks(long count) {
        long known = Math.min(count, locks.keys);
        if (known > 0) {
            Size removed = new Size(locks.bytes / locks.keys * known, known);
            locks = locks.minus(removed);
            size = size.minus(removed);
        }
    }

    /** Subtracts versions that garbage collection has removed. */
    void removed(long bytes, long keys) {
        size = size.minus(new Size(bytes, keys));
    }

    /** Estimates what so many deleted rows occupy. They may be the few large rows among many small ones. */
    long bytesOfRows(long rows) {
        long ofLarge = largeValues == 0 ? 0 : Math.min(rows, largeValues) * (largeBytes / largeValues);
        return Math.min(size.bytes, Math.max(ofLarge, rows * (size.bytes / Math.max(1, size.keys))));
    }

    public Size size() {
        return size;
    }

    /** The size of all writes applied on this Store; an argument for {@link #measured}. */
    public Size written() {
        return written;
    }

    public boolean isMeasured() {
        return measured;
    }

    /** @param writtenBefore the value of {@link #written} when the measurement began */
    public void measured(Size found, Size writtenBefore) {
        size = found.plus(written.minus(writtenBefore));
        measured = true;
    }

    /** Sets the size after the Region's range has changed. The size is an estimate unless it was measured. */
    public void becomes(Size other, boolean isMeasured) {
        size = other;
        measured = isMeasured;
        unsplitLimitBytes = 0;
    }

    /** The size of the removed rows is unknown: the Region must be measured again. */
    void rangeRemoved() {
        becomes(size, false);
        awaitsCompaction = true;
    }

    /** Repeats the measurement after {@link #rangeRemoved}, because the files contained the removed rows until now. */
    public void filesCompacted() {
        if (awaitsCompaction) {
            awaitsCompaction = false;
            becomes(size, false);
        }
    }

    /** Records that a walk has found no split key. */
    public void cannotSplitAt(long limitBytes) {
        unsplitLimitBytes = limitBytes;
        unsplitBytes = size.bytes;
    }

    /** Whether the Region is above the limit. After a walk without a result, it must first grow by half, and by half of the limit. */
    public boolean needsSplitAt(long limitBytes) {
        boolean rests =
                limitBytes == unsplitLimitBytes && size.bytes <= unsplitBytes + Math.max(limitBytes, unsplitBytes) / 2;
        return size.bytes > limitBytes && !rests;
    }

    /** Whether the Region waits for a measurement. */
    public boolean isWaiting() {
        return waiting;
    }

    public void waits(boolean now) {
        waiting = now;
    }

    // ---- request rates ---------------------------------------------------------------------------------------------

    /** Counts a read that was served on the caller's thread. Any thread. */
    public void readLocally() {
        localReads.increment();
    }

    /** Records that a read has found a row. Any thread. */
    public void foundRow() {
        if (!hasFoundRow) {
            hasFoundRow = true;
        }
    }

    /** Records whether the response to a request has rows. */
    public void answered(RegionResponse response) {
        if (response.getGet().getFound()
                || response.getBatchGet().getRowsCount() > 0
                || response.getScan().getRowsCount() > 0
                || !response.getScan().getPackedRows().isEmpty()) {
            foundRow();
        }
    }

    /** Counts a request. */
    public void requested(RegionRequest request) {
        switch (request.getCommandCase()) {
            case GET -> read(1, request.getGet().getKey());
            case SCAN -> read(1, request.getScan().getStart());
            case BATCH_GET -> {
                int keys = request.getBatchGet().getKeysCount();
                if (keys > 0) {
                    read(keys, request.getBatchGet().getKeys(keys / 2));
                }
            }
            case PREWRITE -> {
                int keys = request.getPrewrite().getMutationsCount();
                if (keys > 0) {
                    writeRequests += keys;
                    sample(request.getPrewrite().getMutations(keys / 2).getKey());
                }
            }
            default -> {
                // Other requests are rare, or follow a counted write.
            }
        }
    }

    /** Counts reads outside the loop as requests instead of local reads, because only requests cause a split. */
    public void sampled(ByteString key, int count) {
        readRequests += count;
        localReads.add(-count);
        for (int i = 0; i < SAMPLED_OF; i++) {
            sample(key);
        }
    }

    private void read(int keys, ByteString key) {
        readRequests += keys;
        sample(key);
    }

    private void sample(ByteString key) {
        if (sampled++ % SAMPLED_OF == 0) {
            if (samples == null) {
                samples = new ByteString[SAMPLES];
            }
            samples[sampled / SAMPLED_OF % SAMPLES] = key;
        }
    }

    /** Updates the averages. */
    public void roll(long nowNs) {
        long elapsedNs = nowNs - rolledNs;
        if (elapsedNs > 0) {
            rolledNs = nowNs;
            if (hasFoundRow) {
                hasFoundRow = false;
                foundRowNs = nowNs;
            }
            reads.roll(readRequests + localReads.sum(), elapsedNs);
            writes.roll(writeRequests, elapsedNs);
            requests.roll(readRequests + writeRequests, elapsedNs);
        }
    }

    /** Halves the rates after a split, which moved about half of the requests to another Region. */
    public void halve() {
        reads.halve();
        writes.halve();
        requests.halve();
        samples = null;
        sampled = 0;
    }

    /** Whether the Region may be searched for a split key that halves its requests. */
    public boolean mayDivide(long nowNs) {
        return nowNs - dividesAfterNs >= 0;
    }

    public void divideAgainAfter(long ns) {
        dividesAfterNs = ns;
    }

    /** Reads and writes per second that arrived as requests. */
    public long requestsPerSecond() {
        return requests.perSecond();
    }

    /** Reads and writes per second, including local reads. */
    public long perSecond() {
        return readsPerSecond() + writes.perSecond();
    }

    /**
     * Reads are no load while none of them finds a row. Each poll of a queue passes the empty Regions before its first row, and
     * would keep them from being merged.
     */
    private long readsPerSecond() {
        return rolledNs - foundRowNs > SETTLES_NS ? 0 : reads.perSecond();
    }

    /** The keys of recent requests, ascending. There are few after few requests. */
    public List<ByteString> samples() {
        List<ByteString> keys = new ArrayList<>();
        for (int i = 0; samples != null && i < SAMPLES; i++) {
            if (samples[i] != null) {
                keys.add(samples[i]);
            }
        }
        keys.sort(ByteString.unsignedLexicographicalComparator());
        return keys;
    }

    /** Adds the size and the rates to a heartbeat. */
    public void report(RegionHeartbeat.Builder report) {
        report.setSizeBytes(size.bytes)
                .setKeys(size.keys)
                .setReadsPerSecond(readsPerSecond())
                .setWritesPerSecond(writes.perSecond());
    }
}
