package org.flotilladb.engine.internal.pushdown;

import org.h2.engine.SessionLocal;
import org.h2.index.Cursor;
import org.h2.result.SearchRow;
import org.h2.table.TableFilter;

/** An index that can use the query for which it is searched. */
public interface PushdownIndex {
    /**
     * Like an ascending {@link org.h2.index.Index#find}. The cursor may omit rows and columns that the query does not need.
     *
     * @param filter the first table of a query that locks no rows
     */
    Cursor findFor(TableFilter filter, SessionLocal session, SearchRow first, SearchRow last);
}
