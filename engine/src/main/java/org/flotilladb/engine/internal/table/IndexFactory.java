package org.flotilladb.engine.internal.table;

import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.KeyCodec;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.api.ErrorCode;
import org.h2.engine.Database;
import org.h2.engine.SessionLocal;
import org.h2.index.Cursor;
import org.h2.index.Index;
import org.h2.index.IndexType;
import org.h2.message.DbException;
import org.h2.mode.DefaultNullOrdering;
import org.h2.result.SearchRow;
import org.h2.result.SortOrder;
import org.h2.table.IndexColumn;
import org.h2.table.TableBase;

/**
 * Creates the indexes of one table, for DDL statements and when a mirror loads the catalog. Used by the session that
 * has locked the catalog.
 */
public final class IndexFactory {
    private final KeySpaceTable table;
    private final Database h2;

    IndexFactory(KeySpaceTable table, Database h2) {
        this.table = table;
        this.h2 = h2;
    }

    /**
     * Creates an index with its entries.
     *
     * @param id the number that H2 has allocated
     * @param isNew false if the index exists and only its object is created
     */
    Index create(
            SessionLocal session,
            String name,
            int id,
            IndexColumn[] given,
            int uniqueColumnCount,
            IndexType type,
            boolean isNew) {
        IndexColumn[] columns = prepareColumns(given, type);
        h2.lockMeta(session);
        RowIndex rows = table.rowIndex();
        int main = rows.mainColumn() == SearchRow.ROWID_INDEX
                ? TableBase.getMainIndexColumn(type, columns)
                : SearchRow.ROWID_INDEX;
        KeySpaceTable original = KeptRows.twinOf(table);
        if (main != SearchRow.ROWID_INDEX
                && (original == null
                        ? !canHaveMainColumn(session)
                        : original.getMainIndexColumn() == SearchRow.ROWID_INDEX)) {
            main = SearchRow.ROWID_INDEX;
        }
        if (type.isSpatial()) {
            throw DbException.getUnsupportedException("SPATIAL INDEX; queries with && work without one");
        }
        if (main != SearchRow.ROWID_INDEX) {
            rows.setMainColumn(main);
            return new DelegateIndex(table, id, name, columns, rows, type);
        }
        EntryIndex kept =
                original == null ? null : KeptRows.sameIndex(original, table, columns, uniqueColumnCount, type);
        if (kept != null) {
            return new EntryIndex(table, id, kept.keyId(), name, columns, uniqueColumnCount, type);
        }
        int unusedId = isNew && !h2.isStarting() ? unusedIndexId(session, id) : id;
        EntryIndex index = new EntryIndex(table, unusedId, unusedId, name, columns, uniqueColumnCount, type);
        if (isNew) {
            table.fence(session);
        }
        if (!h2.isStarting() && isNew) {
            addEntries(session, index);
        }
        return index;
    }

    /** Checks the columns of a primary key. Gives the columns of other indexes an explicit order of NULL. */
    private IndexColumn[] prepareColumns(IndexColumn[] given, IndexType type) {
        for (IndexColumn each : given) {
            KeyCodec.check(each.column);
        }
        if (type.isPrimaryKey()) {
            for (IndexColumn each : given) {
                if (each.column.isNullable()) {
                    throw DbException.get(ErrorCode.COLUMN_MUST_NOT_BE_NULLABLE_1, each.column.getName());
                }
            }
            for (IndexColumn each : given) {
                each.column.setPrimaryKey(true);
            }
            return given;
        }
        DefaultNullOrdering ordering = h2.getDefaultNullOrdering();
        IndexColumn[] result = given.clone();
        for (int i = 0; i < result.length; i++) {
            int sort = result[i].sortType;
            if ((sort & (SortOrder.NULLS_FIRST | SortOrder.NULLS_LAST)) == 0) {
                IndexColumn explicit = new IndexColumn(result[i].columnName, ordering.addExplicitNullOrdering(sort));
                explicit.column = result[i].column;
                result[i] = explicit;
            }
        }
        return result;
    }

    /**
     * Returns whether the primary key can be the number of the row, which requires an empty table. A mirror that loads
     * the catalog must repeat the decision that was made when the index was created: an index that was refused has
     * entries of its own.
     */
    private boolean canHaveMainColumn(SessionLocal session) {
        if (h2.isStarting()) {
            return table.getId() == 0 || !table.mirror().isMainColumnRefused(table.physicalId());
        }
        boolean isPossible = table.mirror().observer().allowsMainColumn()
                && !table.rowIndex().find(session, null, null, false).next();
        recordMainColumn(session, isPossible);
        return isPossible;
    }

    /** Records the decision for later mirrors. Replaces the record of an earlier primary key. */
    private void recordMainColumn(SessionLocal session, boolean possible) {
        byte[] refused = CatalogKeys.mainColumnRefused(table.mirror().databaseId(), table.physicalId());
        if (possible) {
            table.transaction(session).delete(refused);
        } else {
            table.transaction(session).put(refused, new byte[] {1});
        }
        table.wrote(session);
    }

    private void addEntries(SessionLocal session, EntryIndex index) {
        table.write(session, () -> {
            Cursor cursor = table.rowIndex().find(session, null, null, false);
            while (cursor.next()) {
                session.checkCanceled();
                index.add(session, cursor.get());
            }
        });
    }

    /**
     * Records that the entries of an index were dropped as a range. H2 uses the ids of dropped indexes again. New
     * entries under such an id would be removed together with the old ones.
     */
    public void indexDropped(KeyTransaction transaction, int indexId) {
        byte[] key = CatalogKeys.droppedIndexes(table.mirror().databaseId());
        transaction.put(key, StoredNumber.toBytes(Math.max(indexId, StoredNumber.of(transaction.get(key)))));
    }

    private int unusedIndexId(SessionLocal session, int given) {
        byte[] key = CatalogKeys.droppedIndexes(table.mirror().databaseId());
        long dropped = StoredNumber.of(table.transaction(session).get(key));
        int id = given;
        while (id <= dropped) {
            id = h2.allocateObjectId();
        }
        return id;
    }
}
