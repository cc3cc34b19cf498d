package org.flotilladb.engine.internal.table;

import java.util.List;
import java.util.function.Consumer;
import org.h2.command.ddl.CreateTableData;
import org.h2.engine.SessionLocal;
import org.h2.index.Index;
import org.h2.index.IndexType;
import org.h2.message.DbException;
import org.h2.result.Row;
import org.h2.table.IndexColumn;
import org.h2.table.TableBase;
import org.h2.table.TableType;

/**
 * Calls Flotilla at the end of each transaction of H2. A session registers this table as locked when its transaction
 * first uses the key space. H2 unlocks all tables at the end of the transaction, after a commit and after a rollback.
 * The table belongs to no schema and has no rows. Used by the threads of the sessions.
 */
final class TransactionEndHook extends TableBase {
    private final Consumer<SessionLocal> onEnd;

    TransactionEndHook(CreateTableData data, Consumer<SessionLocal> onEnd) {
        super(data);
        this.onEnd = onEnd;
    }

    @Override
    public void unlock(SessionLocal session) {
        onEnd.accept(session);
    }

    private static RuntimeException never() {
        return DbException.getInternalError("the transaction end hook has no rows");
    }

    @Override
    public void close(SessionLocal session) {}

    @Override
    public Index addIndex(
            SessionLocal session,
            String name,
            int id,
            IndexColumn[] columns,
            int uniqueColumns,
            IndexType type,
            boolean create,
            String comment) {
        throw never();
    }

    @Override
    public void removeRow(SessionLocal session, Row row) {
        throw never();
    }

    @Override
    public long truncate(SessionLocal session) {
        throw never();
    }

    @Override
    public void addRow(SessionLocal session, Row row) {
        throw never();
    }

    @Override
    public void checkSupportAlter() {}

    @Override
    public TableType getTableType() {
        return TableType.TABLE;
    }

    @Override
    public Index getScanIndex(SessionLocal session) {
        throw never();
    }

    @Override
    public List<Index> getIndexes() {
        return List.of();
    }

    @Override
    public long getMaxDataModificationId() {
        return Long.MAX_VALUE;
    }

    @Override
    public boolean isDeterministic() {
        return true;
    }

    @Override
    public boolean canGetRowCount(SessionLocal session) {
        return false;
    }

    @Override
    public boolean canDrop() {
        return false;
    }

    @Override
    public long getRowCount(SessionLocal session) {
        return 0;
    }

    @Override
    public long getRowCountApproximation(SessionLocal session) {
        return 0;
    }
}
