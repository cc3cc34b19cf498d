package org.flotilladb.engine.internal.txn;

import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.catalog.MirrorVersion;
import org.flotilladb.engine.internal.catalog.NewestReadState;
import org.flotilladb.engine.internal.catalog.Revocations;
import org.flotilladb.engine.internal.catalog.SchemaChange;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.h2.engine.User;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the transaction of one session from using a table whose definition has changed since the transaction began.
 * Reads are checked with the version of the catalog at their timestamp, writes with the fences of the tables. Used by
 * the thread of the session.
 */
public final class SchemaCheck {
    private static final long CHECK_EVERY_NS = 1_000_000_000L;

    private final MirrorVersion catalogVersion;
    private long versionAtBegin;
    /** The epoch that was known before the timestamp of the current statement was taken. */
    private long epochBefore;
    /** The tables that DDL statements have changed since the version of the mirror. Null: perhaps all. */
    private @Nullable Set<Long> changed = Set.of();
    /** The tables that had changed when the transaction came to this mirror from another one, and that it must not use. */
    private Set<Long> changedBeforeMove = Set.of();

    /** The changes since the version of the mirror at the last {@link #checkRights}, whatever the timestamp of the transaction. */
    private Set<Long> newest = Set.of();

    private long rightsCheckedNs;

    /** The tables that a serializable transaction has read. */
    private final Set<StoredTable> read = Collections.newSetFromMap(new IdentityHashMap<>());
    /** The tables whose fences are checked at the commit. */
    private final Set<StoredTable> written = Collections.newSetFromMap(new IdentityHashMap<>());

    SchemaCheck(MirrorVersion catalogVersion) {
        this.catalogVersion = catalogVersion;
    }

    void transactionBegins() {
        versionAtBegin = catalogVersion.number();
        // To clear an IdentityHashMap writes its whole table, also if it is empty.
        if (!read.isEmpty() || !written.isEmpty()) {
            read.clear();
            written.clear();
        }

        changed = Set.of();
        changedBeforeMove = Set.of();
        newest = Set.of();
        rightsCheckedNs = System.nanoTime();
    }

    /**
     * Continues the checks of a transaction that comes from a spoiled mirror. This mirror may show later versions of the catalog. They
     * fit neither the rows of a snapshot nor those that the transaction has written.
     *
     * @return false if the tables of these versions are unknown
     */
    boolean continueFrom(SchemaCheck former, StatementTransaction transaction, boolean readsSnapshot) {
        transactionBegins();
        Set<Long> tables =
                catalogVersion.changedAfter(readsSnapshot ? former.versionAtBegin : former.catalogVersion.number());
        if (tables == null) {
            return false;
        }
        tables.removeIf(table ->
                !readsSnapshot && !transaction.hasPlanned(CatalogKeys.tablePrefix(catalogVersion.databaseId(), table)));
        tables.addAll(former.changedBeforeMove);
        changedBeforeMove = tables;
        changed = readsSnapshot ? former.changed : Set.of();
        epochBefore = former.epochBefore;
        return true;
    }

    /** Called before a statement takes its timestamp. */
    void timestampFollows() {
        epochBefore = catalogVersion.keySpace().catalogEpoch(false);
    }

    /** Returns whether the mirror is as new as the timestamp of a transaction. */
    boolean isMirrorCurrent(StatementTransaction transaction) {
        return catalogVersion.isCurrent(transaction, epochBefore);
    }

    /** Returns whether all changes between the mirror and the timestamp of a transaction concern other tables. */
    boolean areUnaffected(List<Long> tables, StatementTransaction transaction) {
        Set<Long> others = catalogVersion.onlyChangedTables(transaction, epochBefore);
        return others != null && tables.stream().noneMatch(others::contains);
    }

    /**
     * Finds the tables that the statement cannot read, because the catalog at its timestamp is newer than the mirror.
     */
    void statementReads(StatementTransaction transaction) {
        changed = catalogVersion.changedTables(transaction, epochBefore);
    }

    /** Called when a statement reads the newest versions. {@link NewestReadState} has its own check. */
    void newestRead() {
        changed = Set.of();
    }

    /**
     * Called before a statement of a transaction that keeps its mirror. Throws if the user has lost a right that is not limited to
     * one table. A statement with a timestamp of its own learns of revocations anyway when it reads, but one with a snapshot must
     * ask. An administrator can only lose that status, and asks once a second.
     */
    void checkRights(User user, boolean readsSnapshot) {
        long nowNs = System.nanoTime();
        if ((readsSnapshot && !user.isAdmin()) || nowNs - rightsCheckedNs > CHECK_EVERY_NS) {
            Set<Long> changes =
                    catalogVersion.isNewestNow() ? Set.of() : catalogVersion.changedAfter(catalogVersion.number());
            if (changes == null) {
                throw revoked();
            }
            newest = changes;
            rightsCheckedNs = nowNs;
        }
        if (Revocations.concern(newest, user, Revocations.ALL_TABLES)) {
            throw revoked();
        }
    }

    private static KeySpaceException revoked() {
        return new KeySpaceException(FailureKind.STALE_SCHEMA, "rights were revoked after this transaction had begun");
    }

    /** Throws if the statement cannot read a table. */
    void checkRead(User user, StoredTable table, boolean readsSnapshot) {
        if (changed == null
                || (!changed.isEmpty() && changed.contains(table.physicalId()))
                || (!changedBeforeMove.isEmpty() && changedBeforeMove.contains(table.physicalId()))
                || catalogVersion.isSpoiled(table.physicalId())) {
            throw stale(table);
        }
        long id = table.physicalId();
        if (Revocations.concern(changed, user, id) || Revocations.concern(newest, user, id)) {
            throw revoked();
        }
        if (readsSnapshot
                && versionAtBegin != catalogVersion.number()
                && (id == 0 || !catalogVersion.isUnchangedSince(id, versionAtBegin))) {
            // Another session of this process has changed the objects of H2. They may not fit the rows of the snapshot.
            throw stale(table);
        }
    }

    /**
     * Makes the commit of a serializable transaction fail if the rows of a table are dropped as a range. They get no
     * newer versions.
     */
    void dependOn(StoredTable table, StatementTransaction transaction) {
        if (table.physicalId() != 0 && read.add(table)) {
            transaction.dependOn(table.prefix());
        }
    }

    boolean isWriteChecked(StoredTable table) {
        return written.contains(table);
    }

    /**
     * Called before the first write to a table. Makes the commit fail if a DDL statement fences the table before. If
     * such a statement is announced, waits for its end and throws, so that the transaction runs again.
     *
     * @param releaseTables releases the transaction's locks of tables in this process
     */
    void checkWrite(StoredTable table, StatementTransaction transaction, long lockTimeoutMs, Runnable releaseTables) {
        transaction.start();
        if (transaction.hasPlanned(table.prefix())) {
            // An earlier statement has passed this check. A DDL statement that is announced now may be waiting for its
            // locks.
            written.add(table);
            return;
        }
        byte[] announcement = catalogVersion.announcement(transaction, epochBefore);
        if (SchemaChange.names(announcement, table.physicalId())) {
            if (transaction.hasWrites()) {
                // The DDL statement may wait for rows that this transaction has locked.
                throw stale(table);
            }
            // The next DDL statement may get the catalog first, and then waits for the table.
            releaseTables.run();
            SchemaChange.await(catalogVersion, announcement, lockTimeoutMs);
            throw stale(table);
        }
        if (announcement != null) {
            SchemaChange.passed(catalogVersion, announcement);
        }
        transaction.plans(table.prefix());
        written.add(table);
    }

    /** Called when writes were undone. The checks of their tables are undone, too. */
    void writesUndone() {
        written.clear();
    }

    public static KeySpaceException stale(StoredTable table) {
        return new KeySpaceException(
                FailureKind.STALE_SCHEMA,
                "the definition of " + table.getName() + " was changed after this transaction had begun");
    }
}
