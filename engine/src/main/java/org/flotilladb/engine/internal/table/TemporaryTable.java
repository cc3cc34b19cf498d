package org.flotilladb.engine.internal.table;

import java.util.HashSet;
import org.flotilladb.engine.internal.h2.ForwardReads;
import org.flotilladb.engine.internal.h2.H2Sessions;
import org.flotilladb.engine.internal.h2.RepeatedRun;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.h2.Upsert;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.api.ErrorCode;
import org.h2.command.ddl.CreateTableData;
import org.h2.command.dml.MergeUsing;
import org.h2.engine.SessionLocal;
import org.h2.index.Cursor;
import org.h2.index.Index;
import org.h2.message.DbException;
import org.h2.mvstore.MVMap;
import org.h2.mvstore.db.MVIndex;
import org.h2.mvstore.db.MVTable;
import org.h2.result.Row;
import org.h2.table.Column;
import org.h2.value.VersionedValue;

/**
 * A temporary table, whose rows H2 stores itself. It sees each use, also one by a trigger or function, which the description of a statement does
 * not show. Safe for many threads.
 */
public final class TemporaryTable extends MVTable {
    /** The global temporary tables of a mirror, which move to its successor. */
    public interface SharedTables {
        /** Keeps them on this mirror until {@link #release}. Throws if they have moved. */
        void acquire();

        void release();
    }

    private final MirrorContext mirror;
    private final SharedTables shared;

    private TemporaryTable(CreateTableData data, MirrorContext mirror, SharedTables shared) {
        super(data, data.session.getDatabase().getStore());
        this.mirror = mirror;
        this.shared = shared;
    }

    public static TemporaryTable create(CreateTableData data, MirrorContext mirror, SharedTables shared) {
        TemporaryTable table = new TemporaryTable(data, mirror, shared);
        H2Sessions.addToStore(table);
        return table;
    }

    @Override
    public boolean lock(SessionLocal session, int lockType) {
        if (isGlobalTemporary() && RunningCommand.of(session) instanceof RunningCommand running && running.isNested()) {
            requireOnThisMirror();
        }
        boolean wasLocked = super.lock(session, lockType);
        if (lockType == WRITE_LOCK) {
            mirror.state(session).temporaryCommit(session).wrote(isGlobalTemporary() ? shared : null);
            if (!wasLocked && !session.getTransaction().allowNonRepeatableRead()) {
                // H2 would take the snapshot of the transaction at its first read. Earlier writes would stay in it
                // after a rollback to a savepoint.
                withNewestRows(session, () -> {});
            }
        }
        return wasLocked;
    }

    private void requireOnThisMirror() {
        try {
            shared.acquire();
            shared.release();
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e);
        }
    }

    /** Above READ COMMITTED, the first call takes the snapshot of the transaction instead. */
    private void withNewestRows(SessionLocal session, Runnable reads) {
        HashSet<MVMap<Object, VersionedValue<Object>>> maps = new HashSet<>();
        getIndexes().forEach(index -> maps.add(mapOf(index)));
        session.getTransaction().executeWithStatementSnapshot(maps, reads);
    }

    @SuppressWarnings("unchecked")
    private static MVMap<Object, VersionedValue<Object>> mapOf(Index index) {
        return ((MVIndex<Object, Object>) index).getMVMap();
    }

    @Override
    public Index getIndexForColumn(Column column, boolean findsFirstOrLast, boolean findsNext) {
        Index index = super.getIndexForColumn(column, findsFirstOrLast, findsNext);
        return index != null && findsFirstOrLast ? new ForwardReads(index) : index;
    }

    @Override
    public void convertInsertRow(SessionLocal session, Row row, Boolean overridingSystem) {
        Upsert.rowBegins(session, this);
        super.convertInsertRow(session, row, overridingSystem);
    }

    @Override
    public void addRow(SessionLocal session, Row row) {
        if (Upsert.of(session, this) instanceof Upsert clause) {
            clause.addOrUpdate(row, () -> super.addRow(session, row));
            return;
        }
        try {
            super.addRow(session, row);
        } catch (DbException e) {
            if (e.getErrorCode() == ErrorCode.DUPLICATE_KEY_1
                    && e.getSource() instanceof Index index
                    && RunningCommand.of(session) instanceof RunningCommand running
                    && running.mergeInto(this) instanceof MergeUsing merge
                    && hasMissedRow(merge, index, row)) {
                throw RepeatedRun.request(running, getName());
            }
            throw e;
        }
    }

    /** Whether the row with the same key is one of another transaction, which the MERGE would have matched. */
    private boolean hasMissedRow(MergeUsing merge, Index index, Row rejected) {
        SessionLocal session = merge.getSession();
        Row[] found = {null};
        withNewestRows(session, () -> {
            Cursor rows = index.find(session, rejected, rejected, false);
            found[0] = rows.next() ? rows.get() : null;
        });
        return found[0] != null
                && !session.getTransaction()
                        .openMapX(mapOf(getScanIndex(session)))
                        .isSameTransaction(found[0].getKey())
                && MergeRaces.hasMissed(merge, found[0]);
    }
}
