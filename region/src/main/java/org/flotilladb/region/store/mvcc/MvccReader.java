package org.flotilladb.region.store.mvcc;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.flotilladb.proto.LockInfo;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.LocalReads.Read;
import org.flotilladb.region.runtime.StorageException;

/** Reads one state of the store at a timestamp. Thread-safe if the state is. */
public final class MvccReader {
    public static final long[] NO_BYPASS = new long[0];

    /** The maximum number of keys that are examined for one page, including keys without a visible row. */
    public static final int MAX_KEYS = 16_384;

    /**
     * Where a page ends. Each limit is at least 1.
     *
     * @param bytes the page ends when it exceeds this size
     * @param deletedKeys the page ends after so many keys in turn have no visible row
     */
    public record PageLimits(int rows, int bytes, int deletedKeys) {
        public PageLimits(int rows, int bytes) {
            this(rows, bytes, MAX_KEYS);
        }
    }

    /** A page of so many rows belongs to a long scan. */
    private static final int PASSING_ROWS = 1024;

    private MvccReader() {}

    /**
     * The value at a timestamp, or the lock that blocks the read.
     *
     * @param bypass start timestamps, ascending, of transactions that will commit above {@code readTs}; their locks do
     *     not block the read
     */
    public static Read get(KvReader reader, byte[] key, long readTs, long[] bypass) {
        byte[] prefix = MvccKeys.prefix(key);
        byte[] locked = reader.get(Family.LOCK, prefix);
        if (locked != null) {
            LockRecord lock = LockRecord.decode(locked);
            if (blocks(lock, readTs, bypass)) {
                return new Read(null, lock.info(key));
            }
        }
        byte[] from = readTs == Long.MAX_VALUE ? prefix : MvccKeys.write(key, readTs);
        byte[] end = MvccKeys.prefixEnd(prefix);
        while (true) {
            Pair version = reader.first(Family.WRITE, from, end);
            if (version == null || WriteRecord.isDelete(version.value())) {
                return Read.ABSENT;
            }
            if (!WriteRecord.isLock(version.value())) {
                return new Read(valueOf(reader, key, version.value()), null);
            }
            long changedTs = WriteRecord.changedTs(version.value(), MvccKeys.commitTs(version.key()));
            if (changedTs == 0) {
                return Read.ABSENT;
            }
            from = MvccKeys.write(key, changedTs);
        }
    }

    public static boolean blocks(LockRecord lock, long readTs, long[] bypass) {
        return lock.startTs() <= readTs
                && lock.minCommitTs() <= readTs
                && lock.changesValue()
                && Arrays.binarySearch(bypass, lock.startTs()) < 0;
    }

    /** The value of a version that has one. */
    public static byte[] valueOf(KvReader reader, byte[] key, byte[] record) {
        if (!WriteRecord.isLarge(record)) {
            return WriteRecord.value(record);
        }
        byte[] value = reader.get(Family.DEFAULT, MvccKeys.large(key, WriteRecord.startTs(record)));
        if (value == null) {
            throw new StorageException(
                    StorageException.Kind.DAMAGED_ROWS,
                    "the value of a version with start " + WriteRecord.startTs(record) + " is missing");
        }
        return value;
    }

    /**
     * One page of a span at a timestamp. A page can be empty and still have a resume key, if many rows were deleted.
     *
     * @param reader a state of the store that does not change during the call
     */
    public static Page scan(
            KvReader reader, KeySpan span, boolean reverse, PageLimits limits, long readTs, long[] bypass) {
        byte[] lower = MvccKeys.lowerBound(span.start());
        byte[] upper = MvccKeys.upperBound(span.end());
        Page page;
        try (KvCursor writes = !reverse && limits.rows >= PASSING_ROWS
                ? reader.passing(Family.WRITE, lower, upper)
                : cursor(reader, Family.WRITE, lower, upper, reverse)) {
            page = new Scan(reader, writes, lower, readTs, reverse).run(limits);
        }
        // Searches only the range of the page for locks. Each released lock leaves a tombstone, which is as expensive
        // to skip as a row, and the whole range has many more of them than the page has rows.
        byte[] resume = page.resumeKey() == null ? null : MvccKeys.prefix(page.resumeKey());
        byte[] from = reverse && resume != null ? resume : lower;
        byte[] to = reverse || resume == null ? upper : resume;
        try (KvCursor locks = cursor(reader, Family.LOCK, from, to, reverse)) {
            int passed = 0;
            for (boolean more = reverse ? locks.seekBefore(null) : locks.seek(from);
                    more;
                    more = reverse ? locks.previous() : locks.next()) {
                if (MvccKeys.isExclusiveLock(locks.key())) {
                    boolean blocks = blocks(LockRecord.decode(locks.value()), readTs, bypass);
                    // The new keys of a large commit have no versions that would end the page.
                    if (blocks || passed++ == MAX_KEYS) {
                        return upToLock(page, locks, reverse, blocks);
                    }
                }
            }
        }
        return page;
    }

    /** Opens the cheapest cursor for a scan in one direction. */
    public static KvCursor cursor(KvReader reader, Family family, byte[] lower, byte[] upper, boolean reverse) {
        return reverse ? reader.cursor(family, lower, upper) : reader.ascending(family, lower, upper);
    }

    /** The rows of the page before a lock. The page contains a lock that blocks only if there are no such rows. */
    private static Page upToLock(Page page, KvCursor locks, boolean reverse, boolean blocks) {
        byte[] key = MvccKeys.userKey(locks.key());
        int before = 0;
        for (Pair row : page.rows()) {
            int order = Arrays.compareUnsigned(row.key(), key);
            if (reverse ? order <= 0 : order >= 0) {
                break;
            }
            before++;
        }
        // The upper bound is exclusive, so a reverse scan that stopped before this key resumes directly after it.
        byte[] resume = reverse ? Arrays.copyOf(key, key.length + 1) : key;
        LockInfo info = blocks && before == 0 ? LockRecord.decode(locks.value()).info(key) : null;
        return new Page(page.rows().subList(0, before), resume, info);
    }

    /** Collects the rows of one page, without regard to locks. */
    private static final class Scan {
        private static final int MAX_FIRST_CAPACITY = 256;

        /** After so many versions of one key, a seek is cheaper than further steps. */
        private static final int STEPS_BEFORE_SEEK = 4;

        private final KvReader reader;
        private final KvCursor writes;
        private final byte[] lower;
        private final long readTs;
        private final boolean reverse;
        /** Whether {@code writes} is positioned on a version. */
        private boolean more;

        Scan(KvReader reader, KvCursor writes, byte[] lower, long readTs, boolean reverse) {
            this.reader = reader;
            this.writes = writes;
            this.lower = lower;
            this.readTs = readTs;
            this.reverse = reverse;
        }

        Page run(PageLimits limits) {
            List<Pair> rows = new ArrayList<>(Math.min(limits.rows, MAX_FIRST_CAPACITY));
            more = reverse ? writes.seekBefore(null) : writes.seek(lower);
            long bytes = 0;
            int keys = 0;
            int deletedKeys = 0;
            while (more) {
                byte[] at = writes.key();
                int prefixLength = at.length - MvccKeys.SUFFIX_BYTES;
                byte[] record = reverse ? visibleBackward(at, prefixLength) : visibleForward(at, prefixLength);
                if (record != null) {
                    byte[] key = MvccKeys.userKey(at, prefixLength);
                    byte[] value = valueOf(reader, key, record);
                    rows.add(new Pair(key, value));
                    bytes += key.length + value.length;
                }
                keys++;
                deletedKeys = record == null ? deletedKeys + 1 : 0;
                boolean isFull = rows.size() >= limits.rows || bytes >= limits.bytes;
                if (more && (isFull || keys >= MAX_KEYS || deletedKeys >= limits.deletedKeys)) {
                    return new Page(rows, MvccKeys.userKey(reverse ? at : writes.key()), null);
                }
            }
            return new Page(rows, null, null);
        }

        /** Returns the newest PUT of the key at or below the timestamp, or null. Moves to the next key. */
        private byte[] visibleForward(byte[] at, int prefixLength) {
            byte[] version = at;
            for (int steps = 1; version != null; steps++) {
                long ts = MvccKeys.commitTs(version);
                // Each call of value() copies the record out of RocksDB.
                byte[] record = ts <= readTs ? writes.value() : null;
                if (record != null && !WriteRecord.isLock(record)) {
                    toNextKey(at, prefixLength);
                    return WriteRecord.isDelete(record) ? null : record;
                }
                if (steps % STEPS_BEFORE_SEEK == 0) {
                    byte[] to = at.clone();
                    MvccKeys.putLong(to, prefixLength, ~(record == null ? readTs : WriteRecord.changedTs(record, ts)));
                    more = writes.seek(to);
                } else {
                    more = writes.next();
                }
                version = isOnKey(at, prefixLength) ? writes.key() : null;
            }
            return null;
        }

        private boolean isOnKey(byte[] at, int prefixLength) {
            return more && MvccKeys.isVersionOf(at, prefixLength, writes.key());
        }

        private void toNextKey(byte[] at, int prefixLength) {
            for (int i = 0; i < STEPS_BEFORE_SEEK; i++) {
                more = writes.next();
                if (!isOnKey(at, prefixLength)) {
                    return;
                }
            }
            more = writes.seek(MvccKeys.prefixEnd(Arrays.copyOf(at, prefixLength)));
        }

        /** Like {@link #visibleForward}, but moves to the previous key. */
        private byte[] visibleBackward(byte[] at, int prefixLength) {
            toPreviousKey(at, prefixLength);
            byte[] from = at.clone();
            byte[] end = MvccKeys.prefixEnd(Arrays.copyOf(at, prefixLength));
            long ts = readTs;
            while (true) {
                MvccKeys.putLong(from, prefixLength, ~ts);
                Pair version = reader.first(Family.WRITE, from, end);
                if (version == null || WriteRecord.isDelete(version.value())) {
                    return null;
                }
                if (!WriteRecord.isLock(version.value())) {
                    return version.value();
                }
                ts = WriteRecord.changedTs(version.value(), MvccKeys.commitTs(version.key()));
            }
        }

        private void toPreviousKey(byte[] at, int prefixLength) {
            for (int i = 0; more && i < 4; i++) {
                more = writes.previous();
                if (more && !MvccKeys.sameKey(at, prefixLength, writes.key())) {
                    return;
                }
            }
            if (more) {
                more = writes.seekBefore(Arrays.copyOf(at, prefixLength));
            }
        }
    }
}
