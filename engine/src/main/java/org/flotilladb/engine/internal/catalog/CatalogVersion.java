package org.flotilladb.engine.internal.catalog;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.keyspace.KeyTransaction;

/**
 * The value of the catalog's version key: the version number, and the tables that each of the last changes concerned.
 * With it a transaction decides whether a later change of the catalog concerns its tables. Most statements read this value, so it is
 * short. A ring of other keys has the history: a copy of each 32nd value, and of those that omit the tables of their own change.
 * Immutable.
 */
final class CatalogVersion {
    /** The ring covers so many changes. */
    static final int HISTORY_CHANGES = 1 << 16;

    private static final int KEPT_CHANGES = 32;
    private static final int MAX_TABLES = 256;
    private static final CatalogVersion NONE = new CatalogVersion(0, List.of());

    /** @param tables the numbers of the tables in the key space; null if there are too many */
    private record Change(long version, List<Long> tables) {}

    private final long number;
    private final List<Change> changes;

    private CatalogVersion(long number, List<Change> changes) {
        this.number = number;
        this.changes = changes;
    }

    static CatalogVersion of(byte[] stored) {
        if (stored == null) {
            return NONE;
        }
        ByteBuffer in = ByteBuffer.wrap(stored);
        long number = in.getLong();
        List<Change> changes = new ArrayList<>();
        while (in.hasRemaining()) {
            long version = in.getLong();
            int count = in.getInt();
            List<Long> tables = count < 0 ? null : new ArrayList<>(count);
            for (int i = 0; i < count; i++) {
                tables.add(in.getLong());
            }
            changes.add(new Change(version, tables));
        }
        return new CatalogVersion(number, changes);
    }

    long number() {
        return number;
    }

    /** Writes the next version, after a change that concerned these tables. */
    void writeNext(KeyTransaction transaction, long database, Collection<Long> tables) {
        Change change = new Change(number + 1, List.copyOf(tables));
        List<Change> kept =
                new ArrayList<>(changes.subList(Math.max(0, changes.size() - KEPT_CHANGES + 1), changes.size()));
        kept.add(change);
        boolean isLarge = tables.size() > MAX_TABLES;
        if (isLarge || change.version % KEPT_CHANGES == 0) {
            transaction.put(key(database, change.version), new CatalogVersion(change.version, kept).toBytes());
        }
        if (isLarge) {
            kept.set(kept.size() - 1, new Change(change.version, null));
        }
        transaction.put(CatalogKeys.catalogVersion(database), new CatalogVersion(change.version, kept).toBytes());
    }

    private static byte[] key(long database, long version) {
        return CatalogKeys.catalogChange(database, version % HISTORY_CHANGES);
    }

    /**
     * The tables that were changed after a version; null if they are unknown.
     *
     * @param reader has read this value
     */
    Set<Long> touchedSince(long version, KeyTransaction reader, long database) {
        if (number - version > HISTORY_CHANGES) {
            return null;
        }
        Set<Long> touched = new HashSet<>();
        TreeSet<Long> missing =
                LongStream.rangeClosed(version + 1, number).boxed().collect(Collectors.toCollection(TreeSet::new));
        take(missing, touched);
        while (!missing.isEmpty()) {
            long first = missing.first();
            long nextCopy = (first + KEPT_CHANGES - 1) / KEPT_CHANGES * KEPT_CHANGES;
            reader.peekAll(List.of(key(database, first), key(database, nextCopy)))
                    .forEach(stored -> of(stored).take(missing, touched));
            if (missing.contains(first)) {
                return null;
            }
        }
        return touched;
    }

    private void take(Set<Long> missingVersions, Set<Long> touched) {
        for (Change change : changes) {
            if (change.tables != null && missingVersions.remove(change.version)) {
                touched.addAll(change.tables);
            }
        }
    }

    private byte[] toBytes() {
        int size = Long.BYTES;
        for (Change change : changes) {
            size += Long.BYTES + Integer.BYTES + (change.tables == null ? 0 : change.tables.size() * Long.BYTES);
        }
        ByteBuffer out = ByteBuffer.allocate(size).putLong(number);
        for (Change change : changes) {
            out.putLong(change.version).putInt(change.tables == null ? -1 : change.tables.size());
            if (change.tables != null) {
                change.tables.forEach(out::putLong);
            }
        }
        return out.array();
    }
}
