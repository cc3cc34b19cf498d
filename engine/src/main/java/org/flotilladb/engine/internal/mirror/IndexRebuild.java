package org.flotilladb.engine.internal.mirror;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.Progress;
import org.flotilladb.engine.internal.catalog.KeyRangeRemoval;
import org.flotilladb.engine.internal.catalog.SchemaChange;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.internal.codec.TextOrderRecord;
import org.flotilladb.engine.internal.table.EntryIndex;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.internal.table.TextEntries;
import org.flotilladb.engine.internal.table.TextIndexes;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.flotilladb.engine.keyspace.TransactionMode;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;
import org.h2.result.Row;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the entries of all {@link TextIndexes} again, in the order that texts have in this process.
 *
 * <ol>
 *   <li>It locks the catalog and fences the tables, as a DDL statement does, so that their rows do not change.
 *   <li>It writes the new entries under a new generation, in small transactions. Processes with the old order still
 *       read the old entries. It also {@linkplain IndexRepair repairs} the other indexes that are damaged.
 *   <li>One transaction removes the old entries and records the new order. All processes then load the catalog again.
 * </ol>
 *
 * The other sessions of this process treat it like a change by another process. Used by one thread.
 */
public final class IndexRebuild {
    private static final Logger LOG = LoggerFactory.getLogger(IndexRebuild.class);
    private static final int BATCH_ENTRIES = 2000;
    private static final long LOCK_TIMEOUT_MS = 60_000;

    /** An entry to write. {@code unique} is false if its key contains the row number. */
    private record Entry(EntryIndex index, byte[] key, byte[] value, boolean unique) {}

    private final CatalogMirror mirror;
    private final SessionLocal session;
    private final SchemaChange definition;
    private final List<EntryIndex> indexes;
    private final List<EntryIndex> damaged;
    private final List<IndexRepair> repairs = new ArrayList<>();
    /** How many rows have the same values as another row, by the id of the unique index. */
    private final Map<Integer, Long> duplicates = new TreeMap<>();

    private long generation;
    private long written;

    private IndexRebuild(CatalogMirror mirror, SessionLocal session, List<EntryIndex> damaged) {
        this.damaged = damaged;
        this.mirror = mirror;
        this.session = session;
        this.definition = new SchemaChange(mirror.catalogVersion());
        this.indexes = TextEntries.indexes(session);
    }

    /**
     * Rebuilds the indexes, and retires the mirror.
     *
     * @param session decodes the rows. Its own transaction is not used
     * @param damaged the indexes to repair, none of which is among the {@link TextIndexes}
     * @return a summary for the user
     */
    public static String run(CatalogMirror mirror, SessionLocal session, List<EntryIndex> damaged) {
        IndexRebuild rebuild = new IndexRebuild(mirror, session, damaged);
        rebuild.run();
        rebuild.repairs.forEach(IndexRepair::checkUnique);
        return rebuild.report();
    }

    /**
     * Rebuilds the indexes of a database that no other process uses, if necessary. The mirror has no sessions of users.
     *
     * @return whether the caller must open a new mirror
     */
    static boolean runIfNeeded(CatalogMirror mirror) {
        if (!mirror.textIndexes().needRebuild()) {
            return false;
        }
        String name = mirror.owner().name();
        LOG.info("Rebuilding the indexes of {}: this process orders strings in another way", name);
        try {
            IndexRebuild rebuild = new IndexRebuild(mirror, mirror.keeper(), List.of());
            rebuild.run();
            mirror.sequences().returnAll();
            if (!rebuild.duplicates.isEmpty()) {
                LOG.warn("Unique indexes of {} have equal values: {}", name, rebuild.report());
            }
        } catch (KeySpaceException | DbException e) {
            // Tables without such indexes can be used nevertheless.
            LOG.warn("The indexes of {} could not be rebuilt; FLOTILLA_REBUILD_INDEXES() tries again", name, e);
            return mirror.retired();
        }
        return true;
    }

    private void run() {
        // The entries of an index that has not loaded would stay in the old generation.
        mirror.catalog().checkComplete();
        KeyTransaction change = mirror.keySpace()
                .begin(new TransactionMode(TransactionMode.Isolation.READ_COMMITTED, true, LOCK_TIMEOUT_MS));
        boolean complete = false;
        try {
            long version = StoredNumber.of(change.lock(CatalogKeys.catalogVersion(mirror.databaseId())));
            if (version != mirror.version()) {
                mirror.retire();
                throw new KeySpaceException(
                        FailureKind.STALE_SCHEMA, "another session has changed the catalog since this statement began");
            }
            definition.announce();
            for (KeySpaceTable table : tables()) {
                definition.fence(table.physicalId(), LOCK_TIMEOUT_MS);
            }
            change.beginStatement();
            generation = mirror.transactions().advance(CatalogKeys.keyGenerations(mirror.databaseId()), 1, 1);
            for (KeySpaceTable table : tables()) {
                build(change, table);
            }
            for (EntryIndex index : damaged) {
                repairs.add(
                        new IndexRepair(session, index, change, work -> write((KeySpaceTable) index.getTable(), work)));
            }
            repairs.forEach(IndexRepair::run);
            dropOlder(change);
            TextOrderRecord rules = mirror.textIndexes().ownRules(generation, duplicates.keySet());
            change.put(CatalogKeys.keyRules(mirror.databaseId()), rules.toBytes());
            definition.changesAllObjects();
            definition.complete(change);
            complete = true;
        } finally {
            if (!complete) {
                change.rollback();
                dropNew();
                definition.withdraw();
            }
        }
        mirror.retire();
        commit(change);
        mirror.keySpace().raiseCatalogEpoch();
    }

    private void commit(KeyTransaction change) {
        try {
            change.commit();
        } catch (KeySpaceException e) {
            if (e.kind() != FailureKind.UNKNOWN_OUTCOME) {
                dropNew();
            }
            definition.withdraw();
            throw e;
        }
    }

    private List<KeySpaceTable> tables() {
        return Stream.concat(indexes.stream(), damaged.stream())
                .map(index -> (KeySpaceTable) index.getTable())
                .distinct()
                .toList();
    }

    private byte[] prefix(EntryIndex index, long ofGeneration) {
        KeySpaceTable table = (KeySpaceTable) index.getTable();
        return CatalogKeys.index(mirror.databaseId(), table.physicalId(), index.getId(), ofGeneration);
    }

    private void build(KeyTransaction change, KeySpaceTable table) {
        List<EntryIndex> ofTable =
                indexes.stream().filter(index -> index.getTable() == table).toList();
        if (ofTable.isEmpty()) {
            return;
        }
        KeyCursor rows = change.scan(table.rowsPrefix(), KeyBytes.after(table.rowsPrefix()), false, 0);
        List<Entry> batch = new ArrayList<>();
        while (rows.next()) {
            Row row = table.decode(session, table.rowNumber(rows.key()), rows.value());
            for (EntryIndex index : ofTable) {
                byte[] key = index.entryKey(prefix(index, generation), session, row);
                batch.add(new Entry(index, key, EntryIndex.entryValue(row), index.unique(row)));
            }
            if (batch.size() >= BATCH_ENTRIES) {
                write(table, batch);
            }
        }
        write(table, batch);
    }

    private void write(KeySpaceTable table, Consumer<KeyTransaction> work) {
        session.checkCanceled();
        mirror.transactions().run(own -> {
            // Another process may consider this one dead, and drop the generation. Nothing may be written there
            // afterwards.
            definition.checkAnnounced(own);
            own.plans(table.prefix());
            work.accept(own);
            return 0;
        });
    }

    private void write(KeySpaceTable table, List<Entry> batch) {
        Map<Integer, Long> found = new TreeMap<>();
        write(table, own -> {
            found.clear();
            put(own, batch, found);
        });
        found.forEach((index, count) -> duplicates.merge(index, count, Long::sum));
        written += batch.size();
        batch.clear();
        Progress.tell(() -> table.qualifiedName() + ": " + Progress.counted(written, "index entry", "index entries")
                + " written so far");
    }

    /**
     * Writes entries. If the new order makes values of a unique index equal, the first row gets the usual key, and the
     * others get one with their row number.
     */
    private static void put(KeyTransaction own, List<Entry> batch, Map<Integer, Long> found) {
        List<byte[]> uniqueKeys =
                batch.stream().filter(Entry::unique).map(Entry::key).toList();
        List<byte[]> stored = own.getAll(uniqueKeys);
        Map<byte[], byte[]> taken = new TreeMap<>(Arrays::compareUnsigned);
        for (int i = 0; i < stored.size(); i++) {
            if (stored.get(i) != null) {
                taken.put(uniqueKeys.get(i), stored.get(i));
            }
        }
        for (Entry entry : batch) {
            byte[] other = entry.unique ? taken.putIfAbsent(entry.key, entry.value) : null;
            if (other == null || Arrays.equals(other, entry.value)) {
                own.put(entry.key, entry.value);
            } else {
                own.put(EntryIndex.keyOfDuplicate(entry.key, entry.value), entry.value);
                found.merge(entry.index.getId(), 1L, Long::sum);
            }
        }
    }

    /** Removes the old entries, and those of earlier attempts. */
    private void dropOlder(KeyTransaction change) {
        for (EntryIndex index : indexes) {
            for (long older = mirror.textIndexes().generation(); older < generation; older++) {
                if (KeyRangeRemoval.drop(session, change, prefix(index, older))) {
                    ((KeySpaceTable) index.getTable()).indexFactory().indexDropped(change, index.getId());
                }
            }
        }
    }

    private void dropNew() {
        if (written == 0) {
            return;
        }
        try {
            mirror.transactions().run(own -> {
                indexes.forEach(index -> KeyRangeRemoval.drop(session, own, prefix(index, generation)));
                return 0;
            });
        } catch (RuntimeException e) {
            // The next rebuild removes them.
        }
    }

    private String report() {
        StringBuilder text = new StringBuilder("Rebuilt ")
                .append(Progress.counted(indexes.size(), "index", "indexes"))
                .append(" with ")
                .append(Progress.counted(written, "entry", "entries"))
                .append('.');
        repairs.forEach(repair -> text.append(" Repaired the index " + repair.name() + "."));
        for (EntryIndex index : indexes) {
            Long count = duplicates.get(index.getId());
            if (count != null) {
                text.append(" The unique index ")
                        .append(index.getName())
                        .append(" of ")
                        .append(((KeySpaceTable) index.getTable()).qualifiedName())
                        .append(" has ")
                        .append(Progress.counted(count, "row", "rows"))
                        .append(" with the values of other rows: change or delete them; FLOTILLA_CHECK() lists them.");
            }
        }
        return text.toString();
    }
}
