package org.flotilladb.engine.internal.definition;

import java.util.ArrayList;
import java.util.List;
import org.h2.engine.SessionLocal;
import org.h2.index.Index;
import org.h2.index.IndexType;
import org.h2.result.Row;
import org.h2.schema.Schema;
import org.h2.table.Column;
import org.h2.table.IndexColumn;
import org.h2.table.Table;
import org.h2.table.TableType;
import org.h2.value.TypeInfo;
import org.jspecify.annotations.Nullable;

/** Stands in for a table that does not load. DROP TABLE works, and each other use fails. Safe for many threads. */
public final class UnloadedTable extends Table {
    private final UnloadedDefinition unloaded;
    private final @Nullable Table storage;
    /** The ids of the definitions without an object that end with the table. */
    private final List<Integer> attachedIds = new ArrayList<>();

    /** @param storage locks and drops the keys of the table; null if it has none */
    UnloadedTable(Schema schema, String name, UnloadedDefinition unloaded, @Nullable Table storage) {
        super(schema, unloaded.definition().id(), name, true, true);
        this.unloaded = unloaded;
        this.storage = storage;
        // INSERT counts the columns before it calls the table.
        List<Column> named = new ArrayList<>();
        for (String column : unloaded.definition().columns()) {
            if (named.stream().noneMatch(other -> database.equalsIdentifiers(column, other.getName()))) {
                named.add(new Column(column, TypeInfo.TYPE_VARCHAR));
            }
        }
        setColumns(named.toArray(Column[]::new));
        setComment(unloaded.message());
    }

    public UnloadedDefinition unloaded() {
        return unloaded;
    }

    void attach(int id) {
        attachedIds.add(id);
    }

    @Override
    public boolean lock(SessionLocal session, int lockType) {
        if (lockType != EXCLUSIVE_LOCK) {
            throw unloaded.error();
        }
        return storage != null && storage.lock(session, lockType);
    }

    @Override
    public boolean canDrop() {
        return true;
    }

    @Override
    public void removeChildrenAndResources(SessionLocal session) {
        if (storage != null) {
            storage.removeChildrenAndResources(session);
        }
        super.removeChildrenAndResources(session);
        attachedIds.forEach(id -> database.removeMeta(session, id));
        invalidate();
    }

    @Override
    public String getCreateSQL() {
        return unloaded.definition().sql();
    }

    @Override
    public TableType getTableType() {
        return TableType.TABLE;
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
        return false;
    }

    @Override
    public boolean canGetRowCount(SessionLocal session) {
        return false;
    }

    @Override
    public long getRowCountApproximation(SessionLocal session) {
        return 0;
    }

    @Override
    public void close(SessionLocal session) {}

    @Override
    public Index getScanIndex(SessionLocal session) {
        throw unloaded.error();
    }

    @Override
    public Column findColumn(String name) {
        throw unloaded.error();
    }

    @Override
    public Column getColumn(String name) {
        throw unloaded.error();
    }

    @Override
    public long getRowCount(SessionLocal session) {
        throw unloaded.error();
    }

    @Override
    public void fire(SessionLocal session, int type, boolean beforeAction) {
        throw unloaded.error();
    }

    @Override
    public void addRow(SessionLocal session, Row row) {
        throw unloaded.error();
    }

    @Override
    public void removeRow(SessionLocal session, Row row) {
        throw unloaded.error();
    }

    @Override
    public boolean canTruncate() {
        throw unloaded.error();
    }

    @Override
    public long truncate(SessionLocal session) {
        throw unloaded.error();
    }

    @Override
    public void checkSupportAlter() {
        throw unloaded.error();
    }

    @Override
    public void checkRename() {
        throw unloaded.error();
    }

    @Override
    public boolean canReference() {
        throw unloaded.error();
    }

    @Override
    public Index addIndex(
            SessionLocal session,
            String name,
            int id,
            IndexColumn[] columns,
            int uniqueColumnCount,
            IndexType type,
            boolean create,
            String comment) {
        throw unloaded.error();
    }
}
