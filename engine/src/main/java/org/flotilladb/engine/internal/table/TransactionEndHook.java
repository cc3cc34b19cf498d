package org.flotilladb.engine.internal.table;

import java.util.function.Consumer;
import org.h2.engine.SessionLocal;
import org.h2.index.Index;
import org.h2.message.DbException;
import org.h2.schema.Schema;
import org.h2.table.Column;
import org.h2.table.VirtualTable;

/**
 * Calls Flotilla at the end of each transaction of H2. A session registers this table as locked when its transaction
 * first uses the key space. H2 unlocks all tables at the end of the transaction, after a commit and after a rollback.
 * The table belongs to no schema and has no rows. Used by the threads of the sessions.
 */
final class TransactionEndHook extends VirtualTable {
    private final Consumer<SessionLocal> onEnd;

    TransactionEndHook(Schema schema, Consumer<SessionLocal> onEnd) {
        super(schema, -1, "FLOTILLA_ANCHOR");
        setColumns(new Column[0]);
        setTemporary(true);
        this.onEnd = onEnd;
    }

    @Override
    public void unlock(SessionLocal session) {
        onEnd.accept(session);
    }

    @Override
    public Index getScanIndex(SessionLocal session) {
        throw DbException.getInternalError("the transaction end hook has no rows");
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
    public long getRowCount(SessionLocal session) {
        return 0;
    }

    @Override
    public long getRowCountApproximation(SessionLocal session) {
        return 0;
    }
}
