package org.flotilladb.engine.internal.mirror;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.engine.internal.definition.Definition;
import org.h2.command.query.AllColumnsForPlan;
import org.h2.engine.MetaRecord;
import org.h2.engine.SessionLocal;
import org.h2.index.Cursor;
import org.h2.index.Index;
import org.h2.index.SingleRowCursor;
import org.h2.message.DbException;
import org.h2.result.Row;
import org.h2.result.SearchRow;
import org.h2.result.SortOrder;
import org.h2.table.TableFilter;

/**
 * The index through which H2 reads its catalog table. When H2 starts, it scans all rows to load them. This index loads them itself
 * at that moment, and shows H2 no row. Safe for many threads.
 */
final class CatalogIndex extends Index {
    private final Index rows;
    private final MirrorCatalog catalog;

    CatalogIndex(Index rows, MirrorCatalog catalog) {
        super(rows.getTable(), rows.getId(), rows.getName(), rows.getIndexColumns(), 1, rows.getIndexType());
        this.rows = rows;
        this.catalog = catalog;
    }

    @Override
    public Cursor find(SessionLocal session, SearchRow first, SearchRow last, boolean reverse) {
        if (first == null) {
            List<Definition> stored = new ArrayList<>();
            for (Cursor all = rows.find(session, null, null, false); all.next(); ) {
                MetaRecord row = new MetaRecord(all.get());
                // No object has the id 0. Stored rows with it have kept old clients out.
                if (row.getId() != 0) {
                    stored.add(new Definition(row.getId(), row.getObjectType(), row.getSQL()));
                }
            }
            catalog.load(session, stored);
        } else if (!catalog.isLoading(first.getValue(0).getInt())) {
            return rows.find(session, first, last, reverse);
        }
        return new SingleRowCursor(null);
    }

    @Override
    public Row getRow(SessionLocal session, long id) {
        return rows.getRow(session, id);
    }

    @Override
    public void close(SessionLocal session) {}

    @Override
    public void add(SessionLocal session, Row row) {
        throw onlySearches();
    }

    @Override
    public void remove(SessionLocal session, Row row) {
        throw onlySearches();
    }

    @Override
    public void remove(SessionLocal session) {
        throw onlySearches();
    }

    @Override
    public void truncate(SessionLocal session) {
        throw onlySearches();
    }

    @Override
    public boolean needRebuild() {
        throw onlySearches();
    }

    @Override
    public long getRowCount(SessionLocal session) {
        throw onlySearches();
    }

    @Override
    public long getRowCountApproximation(SessionLocal session) {
        throw onlySearches();
    }

    @Override
    public double getCost(
            SessionLocal session,
            int[] masks,
            TableFilter[] filters,
            int filter,
            SortOrder order,
            AllColumnsForPlan columns,
            boolean isSelect) {
        throw onlySearches();
    }

    private static RuntimeException onlySearches() {
        return DbException.getInternalError("H2 only searches the index of its catalog");
    }
}
