package org.flotilladb.engine.internal.mirror;

import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.h2.LoadedObjects;
import org.flotilladb.engine.internal.h2.TemporaryTableCopier;
import org.flotilladb.engine.internal.table.TemporaryTable;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.api.ErrorCode;
import org.h2.message.DbException;
import org.h2.table.Table;

/**
 * The global temporary tables of a mirror, which all sessions of this process share. When a new mirror replaces this
 * one, the tables and their committed rows are copied there. Transactions that are still open on this mirror can then
 * neither use the tables nor commit changes of them. Safe for many threads.
 */
public final class GlobalTemporaryTables implements TemporaryTable.SharedTables {
    private static final long MAX_WAIT_MS = 10_000;

    private final CatalogMirror mirror;
    private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock();
    private volatile boolean hasCreated;
    private volatile boolean copied;

    GlobalTemporaryTables(CatalogMirror mirror) {
        this.mirror = mirror;
    }

    /** Called when a global temporary table is created. */
    public void tableCreated() {
        hasCreated = true;
    }

    /** Returns whether this mirror has ever had such a table. */
    public boolean mayExist() {
        return hasCreated;
    }

    /** Returns whether such tables exist. */
    boolean hasTables() {
        return hasCreated && !TemporaryTableCopier.global(mirror.database()).isEmpty();
    }

    /** Returns whether tables exist that no newer mirror has. Another process may have given their ids to its objects. */
    boolean areInUse() {
        return !copied && hasTables();
    }

    /** Drops the tables before the mirror is renewed. Returns whether it has ever had any, which may have left traces. */
    boolean dropCopied() {
        if (!hasCreated) {
            return false;
        }
        LoadedObjects.dropTemporary(mirror.database(), TemporaryTableCopier.global(mirror.database()));
        hasCreated = false;
        copied = false;
        return true;
    }

    /**
     * Called before a statement that may change the tables, and before the commit of its transaction. The tables are
     * not copied before {@link #release}.
     */
    @Override
    public void acquire() {
        lock.readLock().lock();
        if (copied) {
            lock.readLock().unlock();
            throw new KeySpaceException(
                    FailureKind.STALE_SCHEMA,
                    "a global temporary table of this transaction now belongs to the new catalog");
        }
    }

    @Override
    public void release() {
        lock.readLock().unlock();
    }

    /** Copies the tables to a newer mirror. Omits tables that do not fit its catalog. */
    void copyTo(CatalogMirror newer) throws SQLException {
        if (!hasCreated
                || copied
                || mirror.database() == null
                || mirror.keeper().isClosed()) {
            return;
        }
        boolean locked = false;
        try {
            locked = lock.writeLock().tryLock(MAX_WAIT_MS, TimeUnit.MILLISECONDS);
            if (!locked) {
                throw DbException.get(ErrorCode.LOCK_TIMEOUT_1, "the global temporary tables")
                        .getSQLException();
            }
            for (Table table : TemporaryTableCopier.global(mirror.database())) {
                copyTable(table, newer);
            }
            copied = true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw DbException.get(ErrorCode.STATEMENT_WAS_CANCELED).getSQLException();
        } finally {
            if (locked) {
                lock.writeLock().unlock();
            }
        }
    }

    private void copyTable(Table table, CatalogMirror newer) {
        try {
            TemporaryTableCopier.copy(
                    List.of(table), mirror.keeper(), newer.database().getSystemSession());
        } catch (DbException | KeySpaceException e) {
            newer.database().getSystemSession().rollback();
        }
    }
}
