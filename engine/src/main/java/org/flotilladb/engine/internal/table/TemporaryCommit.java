package org.flotilladb.engine.internal.table;

import org.flotilladb.engine.internal.h2.H2CallContext;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.table.TemporaryTable.SharedTables;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.command.ddl.CreateTableData;
import org.h2.engine.SessionLocal;
import org.h2.mvstore.db.MVTable;

/**
 * Commits the key space before H2 commits the rows of temporary tables, which it could not undo after a conflict. {@link TransactionEndHook}
 * comes too late for that. But H2 gives each of its changed tables a new modification number before every commit, so a session registers
 * this empty table as changed. Used by the thread of the session.
 */
final class TemporaryCommit extends MVTable {
    private final SessionLocal session;
    private final SessionState state;

    private boolean hasWrites;
    /** Null unless the transaction has written a global table. */
    private SharedTables shared;

    private boolean holdsShared;

    TemporaryCommit(SessionLocal session, SessionState state) {
        super(definition(session), session.getDatabase().getStore());
        this.session = session;
        this.state = state;
    }

    private static CreateTableData definition(SessionLocal session) {
        CreateTableData data = new CreateTableData();
        data.schema = session.getDatabase().getMainSchema();
        data.tableName = "FLOTILLA_TEMPORARY_COMMIT";
        // H2 compares tables by their ids, and the hook for the end has -1.
        data.id = -2;
        data.temporary = true;
        data.session = session;
        return data;
    }

    /** @param global null for a local table */
    void wrote(SharedTables global) {
        shared = global != null ? global : shared;
        if (!hasWrites) {
            hasWrites = true;
            session.registerTableAsLocked(this);
            session.registerTableAsUpdated(this);
        }
    }

    @Override
    public void setModificationDataId(long id) {
        // The key space does not take part in the commits within a DDL statement.
        if (H2CallContext.commits() && (state.schemaChange() == null || !H2CallContext.inside())) {
            state.commitBeforeH2(session);
        }
    }

    /** Keeps the global tables on this mirror until H2 has committed. Rolls back if they have moved without the rows. */
    void holdSharedTables() {
        if (shared != null && !holdsShared) {
            try {
                shared.acquire();
                holdsShared = true;
            } catch (KeySpaceException e) {
                session.rollback();
                throw SqlErrorConverter.convert(e);
            }
        }
    }

    @Override
    public void unlock(SessionLocal owner) {
        if (holdsShared) {
            shared.release();
        }
        holdsShared = false;
        hasWrites = false;
        shared = null;
    }
}
