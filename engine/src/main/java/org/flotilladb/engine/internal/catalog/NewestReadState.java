package org.flotilladb.engine.internal.catalog;

import org.flotilladb.base.FailureKind;
import org.flotilladb.base.RemoteReadReason;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.StatementTransaction;

/**
 * How the current statement of a session reads the newest versions, without a timestamp. The first table that the
 * statement opens fixes the state of all its reads. Used by the thread of the session.
 */
public final class NewestReadState {
    /** How a statement reads. */
    public enum ReadMode {
        /** At a timestamp. */
        TIMESTAMP,
        /** The newest versions of a few keys. */
        FEW_KEYS,
        /** The newest versions, from one storage snapshot. */
        SNAPSHOT
    }

    private final MirrorVersion catalogVersion;
    private ReadMode readMode = ReadMode.TIMESTAMP;
    /** Whether the next table that the statement opens fixes the state of its reads. */
    private boolean awaitsTable;
    /** Whether the statement has read the newest versions. */
    private boolean hasRead;
    /** The transaction if another process has served the reads. Null otherwise. */
    private StatementTransaction remoteReader;

    public NewestReadState(MirrorVersion catalogVersion) {
        this.catalogVersion = catalogVersion;
    }

    /**
     * Lets the next statement read the newest versions. The caller runs the statement again if that is not sufficient.
     */
    public void allow(ReadMode allowed) {
        readMode = allowed;
        hasRead = false;
        remoteReader = null;
    }

    public boolean isAllowed() {
        return readMode != ReadMode.TIMESTAMP;
    }

    /** Returns whether the last statement has begun to read the newest versions. */
    public boolean hasRead() {
        return hasRead;
    }

    /** Returns whether another process has served its reads. */
    public boolean isRemote() {
        return remoteReader != null;
    }

    public void awaitTable() {
        awaitsTable = true;
    }

    public boolean awaitsTable() {
        return awaitsTable;
    }

    /** Ends the statement. Returns whether it has read the newest versions. */
    public boolean end(StatementTransaction transaction) {
        readMode = ReadMode.TIMESTAMP;
        awaitsTable = false;
        if (hasRead && transaction != null) {
            transaction.endNewest();
        }
        return hasRead;
    }

    /**
     * Returns whether the mirror fits the rows that another process has served. The version of the catalog arrives with
     * these rows.
     *
     * @param wasInTransaction whether the statement may have read only the writes of its transaction, without a request
     */
    public boolean fitsCatalog(boolean wasInTransaction) {
        if (remoteReader == null) {
            return true;
        }
        byte[] version = remoteReader.besideNewest();
        return version == null ? wasInTransaction : catalogVersion.isVersion(version);
    }

    /** Fixes the state of the statement's reads. Then checks that the mirror fits this state. */
    public void read(StatementTransaction transaction, long table, byte[] prefix) {
        awaitsTable = false;
        boolean steady = readMode == ReadMode.SNAPSHOT;
        if (table != 0 && transaction.readNewestRemotely(catalogVersion.key())) {
            Shortcut.REMOTE_NEWEST_READ.count();
            remoteReader = transaction;
            hasRead = true;
            return;
        }
        hasRead = Shortcut.NEWEST_READ.countIf(table != 0 && transaction.readNewest(prefix, steady));
        if (!hasRead) {
            throw new KeySpaceException(table == 0 ? RemoteReadReason.CATALOG_CHANGED : transaction.whyNotNewest());
        }
        if (!catalogVersion.isNewest(transaction)) {
            throw new KeySpaceException(FailureKind.STALE_SCHEMA, "the catalog is newer than this statement");
        }
    }
}
