package org.flotilladb.region.store.blocks;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.store.mvcc.KeySpan;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.flotilladb.region.store.mvcc.MvccReader;
import org.flotilladb.region.store.mvcc.WriteRecord;

/** Reads one block from the data store. Used by one thread. */
final class BlockLoader {
    private static final int MAX_BYTES = 256 << 10;

    /** After so many versions of one key, a seek is cheaper than further steps. */
    private static final int STEPS_BEFORE_SEEK = 4;

    private final KvCursor versions;
    private final List<BlockRow> rows = new ArrayList<>();

    /** Whether the cursor is on a version. */
    private boolean more;

    private BlockLoader(KvCursor versions) {
        this.versions = versions;
    }

    /**
     * Reads the first keys of a span, or its last ones. Deleted and locked keys count.
     *
     * @param stored contains this write batch, and perhaps later ones
     */
    static RowBlock load(KvReader stored, long batch, KeySpan span, boolean reverse, int maxKeys) {
        BlockLoader loader;
        KeySpan covered;
        byte[] lower = MvccKeys.lowerBound(span.start());
        try (KvCursor versions =
                MvccReader.cursor(stored, Family.WRITE, lower, MvccKeys.upperBound(span.end()), reverse)) {
            loader = new BlockLoader(versions);
            covered = reverse ? loader.readLast(span, maxKeys) : loader.readFirst(span, lower, maxKeys);
        }
        List<RowChange> locks = locks(stored, covered, reverse, maxKeys + 1);
        if (locks.size() > maxKeys) {
            // A large commit has locked more keys than fit the heap, and they have no versions yet.
            byte[] beyond = locks.remove(reverse ? 0 : maxKeys).key();
            KeySpan part = reverse
                    ? new KeySpan(KeySpan.of(beyond).end(), covered.end())
                    : new KeySpan(covered.start(), beyond);
            loader.rows.removeIf(row -> !part.contains(row.key()));
            covered = part;
        }
        return RowBlock.of(covered, new RowBlock.Horizon(batch, 0, 0), loader.rows)
                .after(locks);
    }

    /** Like {@link #load} for one key. It needs no cursor, so the filters of the data store can spare it most files. */
    static RowBlock loadKey(KvReader stored, long batch, byte[] key) {
        byte[] prefix = MvccKeys.prefix(key);
        byte[] end = MvccKeys.prefixEnd(prefix);
        List<RowChange> found = new ArrayList<>();
        Pair version = stored.first(Family.WRITE, prefix, end);
        while (version != null) {
            long commitTs = MvccKeys.commitTs(version.key());
            found.add(new RowChange(0, key, commitTs, version.value(), false));
            version = WriteRecord.isLock(version.value())
                    ? stored.first(
                            Family.WRITE, MvccKeys.write(key, WriteRecord.changedTs(version.value(), commitTs)), end)
                    : null;
        }
        if (stored.get(Family.LOCK, prefix) != null) {
            found.add(new RowChange(0, key, 0, null, true));
        }
        return RowBlock.of(KeySpan.of(key), new RowBlock.Horizon(batch, 0, 0), List.of())
                .after(found);
    }

    private KeySpan readFirst(KeySpan span, byte[] lower, int maxKeys) {
        more = versions.seek(lower);
        for (int bytes = 0; more && rows.size() < maxKeys && bytes < MAX_BYTES; ) {
            BlockRow row = readKey();
            rows.add(row);
            bytes += row.key().length + row.version().length;
        }
        return more ? new KeySpan(span.start(), MvccKeys.userKey(versions.key())) : span;
    }

    /** The versions of a key are stored newest first. So this finds the first key, and reads from there. */
    private KeySpan readLast(KeySpan span, int maxKeys) {
        byte[] first = null;
        more = versions.seekBefore(null);
        for (int keys = 0, bytes = 0; more && keys < maxKeys && bytes < MAX_BYTES; keys++) {
            first = versions.key();
            bytes += first.length + versions.value().length;
            int prefixLength = first.length - MvccKeys.SUFFIX_BYTES;
            for (int steps = 1; isOn(first, prefixLength); steps++) {
                more = steps <= STEPS_BEFORE_SEEK
                        ? versions.previous()
                        : versions.seekBefore(Arrays.copyOf(first, prefixLength));
            }
        }
        if (first == null) {
            return span;
        }
        KeySpan covered = more ? new KeySpan(MvccKeys.userKey(first), span.end()) : span;
        more = versions.seek(Arrays.copyOf(first, first.length - MvccKeys.SUFFIX_BYTES));
        while (more) {
            rows.add(readKey());
        }
        return covered;
    }

    /** Reads the key whose newest version the cursor is on, and moves to the next key. */
    private BlockRow readKey() {
        byte[] newest = versions.key();
        int prefixLength = newest.length - MvccKeys.SUFFIX_BYTES;
        byte[] key = MvccKeys.userKey(newest, prefixLength);
        long commitTs = MvccKeys.commitTs(newest);
        byte[] version = versions.value();
        long lockTs = WriteRecord.isLock(version) ? commitTs : 0;
        byte[] lockVersion = WriteRecord.isLock(version) ? version : BlockRow.NONE;
        while (WriteRecord.isLock(version)) {
            more = versions.seek(MvccKeys.write(key, WriteRecord.changedTs(version, commitTs)));
            if (!isOn(newest, prefixLength)) {
                return new BlockRow(key, 0, BlockRow.NONE, lockTs, lockVersion, false, 0);
            }
            commitTs = MvccKeys.commitTs(versions.key());
            version = versions.value();
        }
        for (int steps = 1; isOn(newest, prefixLength); steps++) {
            more = steps <= STEPS_BEFORE_SEEK
                    ? versions.next()
                    : versions.seek(MvccKeys.prefixEnd(Arrays.copyOf(newest, prefixLength)));
        }
        return new BlockRow(key, commitTs, version, lockTs, lockVersion, false, 0);
    }

    private boolean isOn(byte[] version, int prefixLength) {
        return more && MvccKeys.isVersionOf(version, prefixLength, versions.key());
    }

    /** The first or the last locks of a span, in ascending order. */
    private static List<RowChange> locks(KvReader stored, KeySpan span, boolean reverse, int limit) {
        List<RowChange> found = new ArrayList<>();
        byte[] lower = MvccKeys.lowerBound(span.start());
        try (KvCursor locks = MvccReader.cursor(stored, Family.LOCK, lower, MvccKeys.upperBound(span.end()), reverse)) {
            for (boolean more = reverse ? locks.seekBefore(null) : locks.seek(lower);
                    more && found.size() < limit;
                    more = reverse ? locks.previous() : locks.next()) {
                if (MvccKeys.isExclusiveLock(locks.key())) {
                    found.add(new RowChange(0, MvccKeys.userKey(locks.key()), 0, null, true));
                }
            }
        }
        if (reverse) {
            Collections.reverse(found);
        }
        return found;
    }
}
