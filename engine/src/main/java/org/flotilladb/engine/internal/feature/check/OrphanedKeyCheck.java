package org.flotilladb.engine.internal.feature.check;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.flotilladb.engine.Progress;
import org.flotilladb.engine.internal.alter.OnlineChanges;
import org.flotilladb.engine.internal.catalog.KeyRangeRemoval;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.feature.check.CheckReport.Finding;
import org.flotilladb.engine.internal.feature.check.CheckReport.Kind;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.mirror.KeyFormatter;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.keyspace.ClusterAdmin;
import org.flotilladb.engine.keyspace.ClusterAdmin.LeftLock;
import org.flotilladb.engine.keyspace.ClusterAdmin.LockPage;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.engine.SessionLocal;

/**
 * Finds locks of transactions that have ended, and keys of dropped tables and indexes. Both need space, but cause no
 * wrong results. Used by one thread.
 */
final class OrphanedKeyCheck {
    /**
     * A client releases its locks after the commit, and other transactions release those that they find. An older lock
     * shows that neither has happened.
     */
    private static final long LEFT_AFTER_MS = 60_000;

    private static final long MAX_COUNTED = 100_000;

    private final SessionLocal session;
    private final CheckReport report;
    private final KeyFormatter names;

    OrphanedKeyCheck(SessionLocal session, CheckReport report) {
        this.session = session;
        this.report = report;
        this.names = new KeyFormatter(session);
    }

    // ---- locks ------------------------------------------------------------------------------------------------------

    /**
     * Finds orphaned locks in a range. Must run before the range is read, because each read releases the orphaned locks
     * that it finds.
     */
    void findLocks(ClusterAdmin cluster, byte[] start, byte[] end) {
        for (byte[] from = start; from != null; ) {
            session.checkCanceled();
            LockPage page = cluster.leftLocks(from, end, LEFT_AFTER_MS);
            page.locks().forEach(this::found);
            from = page.next();
        }
    }

    private void found(LeftLock lock) {
        String owner = switch (lock.owner()) {
            case COMMITTED -> "was committed";
            case ROLLED_BACK -> "was rolled back";
            case SILENT -> "has lost its client";
        };
        report.add(new Finding(
                Kind.LOCK_LEFT,
                names.table(lock.key()),
                null,
                null,
                lock.key(),
                String.format(
                        Locale.ROOT,
                        "Orphaned lock on %s: transaction %d began %,d s ago and %s. Its primary key is on %s.",
                        names.at(lock.key()),
                        lock.startTs(),
                        lock.ageMs() / 1000,
                        owner,
                        names.at(lock.primary()))));
    }

    // ---- keys -------------------------------------------------------------------------------------------------------

    private record Range(byte[] start, byte[] end) {
        static Range of(byte[] prefix) {
            return new Range(prefix, KeyBytes.after(prefix));
        }
    }

    /** Finds keys that belong to no table, index or job, within the tables of this database. */
    void findKeys(KeyTransaction reader, List<KeySpaceTable> tables) {
        List<Range> known = new ArrayList<>();
        OnlineChanges.hiddenPrefixes(CatalogMirror.of(session), reader).forEach(prefix -> known.add(Range.of(prefix)));
        CatalogMirror.of(session).catalog().unloadedPrefixes().forEach(prefix -> known.add(Range.of(prefix)));
        for (KeySpaceTable table : tables) {
            known.add(Range.of(table.rowsPrefix()));
            table.entryIndexes().forEach(index -> known.add(Range.of(index.prefix())));
        }
        known.sort((a, b) -> Arrays.compareUnsigned(a.start, b.start));
        Range all = Range.of(CatalogKeys.tables(CatalogMirror.of(session).databaseId()));
        byte[] from = all.start;
        for (Range each : known) {
            findKeys(reader, from, each.start);
            from = Arrays.compareUnsigned(from, each.end) < 0 ? each.end : from;
        }
        findKeys(reader, from, all.end);
    }

    private void findKeys(KeyTransaction reader, byte[] start, byte[] end) {
        byte[] from = start;
        while (Arrays.compareUnsigned(from, end) < 0) {
            session.checkCanceled();
            KeyCursor first = reader.scan(from, end, false, 1);
            if (!first.next()) {
                return;
            }
            byte[] key = first.key();
            if (KeyRangeRemoval.isRange(key, first.value())) {
                // The range was dropped. MVCC garbage collection removes it.
                from = first.value();
                continue;
            }
            byte[] owner = names.owner(key);
            from = KeyBytes.after(owner);
            long count = count(reader, key, Arrays.compareUnsigned(from, end) < 0 ? from : end);
            report.add(new Finding(
                    Kind.KEYS_LEFT,
                    names.table(key),
                    null,
                    null,
                    key,
                    (count == MAX_COUNTED ? "At least " : "") + Progress.counted(count, "key", "keys")
                            + " of " + names.at(owner) + (count == 1 ? " is" : " are")
                            + " orphaned: the catalog has no such table or index."));
        }
    }

    private long count(KeyTransaction reader, byte[] start, byte[] end) {
        KeyCursor keys = reader.scan(start, end, false, 0);
        long count = 0;
        while (count < MAX_COUNTED && keys.next()) {
            count++;
        }
        return count;
    }
}
