package org.flotilladb.engine.internal.h2;

import java.lang.invoke.VarHandle;
import java.util.ArrayList;
import org.h2.engine.SessionLocal;
import org.h2.index.Cursor;
import org.h2.index.IndexCondition;
import org.h2.index.IndexCursor;
import org.h2.table.TableFilter;

/**
 * A cursor of H2 whose searches start at their first row. For IN, H2's own would first continue the last search if that has ended early, and return its
 * rows twice. Used by the thread of the session.
 */
public class RestartingCursor extends IndexCursor {
    private static final VarHandle LAST_SEARCH = H2Fields.CURSOR.handle(IndexCursor.class);

    /** Replaces H2's cursor of a planned table, view or derived table. */
    static void install(TableFilter filter) {
        Object own = H2Fields.CURSOR.get(filter);
        if (filter.getIndex() != null && !(own instanceof RestartingCursor)) {
            RestartingCursor cursor = new RestartingCursor();
            cursor.setIndex(filter.getIndex(), H2Fields.IS_REVERSE.isSet(own));
            H2Fields.CURSOR.set(filter, cursor);
        }
    }

    @Override
    public void prepare(SessionLocal session, ArrayList<IndexCondition> conditions) {
        LAST_SEARCH.set((IndexCursor) this, (Cursor) null);
        super.prepare(session, conditions);
    }
}
