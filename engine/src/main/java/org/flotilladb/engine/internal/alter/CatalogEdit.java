package org.flotilladb.engine.internal.alter;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.flotilladb.engine.internal.catalog.KeyRangeRemoval;
import org.flotilladb.engine.internal.catalog.MirrorVersion;
import org.flotilladb.engine.internal.catalog.SchemaChange;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.internal.definition.Definition;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.flotilladb.engine.keyspace.TransactionMode;

/**
 * One change of the catalog by a job. It holds the lock on the catalog from its creation. All sessions, also those of this
 * process, treat it like a DDL statement of another process. Used by one thread.
 */
public final class CatalogEdit implements AutoCloseable {

    private static final long FENCE_TIMEOUT_MS = 10_000;

    private final FlotillaDatabase database;
    private final StatementTransaction transaction;
    private final SchemaChange change;
    private final long lockTimeoutMs;
    private boolean isCommitted;

    public CatalogEdit(FlotillaDatabase database, long lockTimeoutMs) {
        this.database = database;
        this.lockTimeoutMs = lockTimeoutMs;
        this.transaction = database.keySpace()
                .begin(new TransactionMode(TransactionMode.Isolation.READ_COMMITTED, true, lockTimeoutMs));
        MirrorVersion version = new MirrorVersion(database.transactions(), database.id());
        try {
            version.changedTo(StoredNumber.of(transaction.lock(CatalogKeys.catalogVersion(database.id()))));
        } catch (RuntimeException e) {
            transaction.rollback();
            throw e;
        }
        this.change = SchemaChange.byJob(version);
        transaction.beginStatement();
    }

    public StatementTransaction transaction() {
        return transaction;
    }

    /** Rejects the open transactions that write these tables, and makes new ones wait. */
    void fence(Collection<Long> tables) {
        tables.forEach(table -> change.fence(table, FENCE_TIMEOUT_MS));
        change.announce();
    }

    /** Makes all later writers of some tables fill the change logs of a job; with 0, ends that. */
    void logChanges(List<Long> tables, long job) {
        fence(tables);
        CatalogCopy catalog = new CatalogCopy(database.id(), transaction);
        catalog.rowsWithJob(tables, job).forEach((key, value) -> write(key, catalog.get(key), value));
    }

    /** Replaces the value of a key of the catalog. A value is null if the key does not exist. */
    void write(byte[] key, byte[] before, byte[] after) {
        byte[] rows = CatalogKeys.catalogRows(database.id());
        if (KeyBytes.startsWith(key, rows)) {
            int id = (int) KeyBytes.signedAt(key, rows.length);
            change.changesRow(id, Definition.stored(id, before), Definition.stored(id, after));
        }
        if (after == null) {
            transaction.delete(key);
        } else {
            transaction.put(key, after);
        }
    }

    /** Locks the record of a job. Later reads see everything that is committed now. */
    void lockJob(long job) {
        transaction.lock(CatalogKeys.job(database.id(), job));
        transaction.beginStatement();
    }

    void drop(byte[] prefix) {
        KeyRangeRemoval.dropRange(transaction, prefix);
    }

    void dropTable(long table) {
        drop(CatalogKeys.tablePrefix(database.id(), table));
        database.lobs().dropTable(transaction, table);
    }

    /** Records that the entries of an index were dropped as a range, so that no index gets its id. */
    void retireIndexId(long id) {
        byte[] key = CatalogKeys.droppedIndexes(database.id());
        transaction.put(key, StoredNumber.toBytes(Math.max(id, StoredNumber.of(transaction.get(key)))));
    }

    /**
     * Writes the catalog of a dry run, and drops the keys of the tables and indexes that it no longer has.
     *
     * @param table the number of the table that the statement has changed or created
     */
    void adopt(DryRun run, Map<Long, TableShape> before, long table) {
        run.writeCatalog(this, table);
        Map<Long, TableShape> after = TableShape.ofAll(run);
        before.forEach((number, old) -> {
            if (!after.containsKey(number)) {
                dropTable(number);
                return;
            }
            old.indexes().forEach((prefix, id) -> {
                if (!after.get(number).indexes().containsKey(prefix)) {
                    drop(prefix);
                    retireIndexId(id);
                }
            });
        });
    }

    public void commit() {
        change.announce();
        change.complete(transaction);
        transaction.commit();
        isCommitted = true;
        change.raiseEpoch();
    }

    boolean isCommitted() {
        return isCommitted;
    }

    /** Waits for a lock that has prevented a fence, so that the next attempt does not stop the writers at once again. */
    @Override
    public void close() {
        if (!isCommitted) {
            transaction.rollback();
            change.withdraw();
        }
        if (change.guardedKey() != null) {
            database.transactions().awaitUnlocked(change.guardedKey(), lockTimeoutMs);
        }
    }
}
