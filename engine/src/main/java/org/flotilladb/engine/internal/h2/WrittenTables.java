package org.flotilladb.engine.internal.h2;

import java.util.IdentityHashMap;
import java.util.Map;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.table.Table;

/** The tables that the current statement of a session writes. Used by the thread of the session. */
public final class WrittenTables {
    /** The position in the write buffer at the beginning of the statement. */
    private final Map<Table, Long> from = new IdentityHashMap<>();

    public void begins(Table table, long mark) {
        from.put(table, mark);
    }

    public void ends(Table table) {
        from.remove(table);
    }

    public boolean contains(Table table) {
        return from.containsKey(table);
    }

    public void clear() {
        if (!from.isEmpty()) {
            from.clear();
        }
    }

    /**
     * Returns how much of the write buffer a read of the table can see. A statement does not see its own rows, but the
     * checks of constraints do.
     *
     * @return a position in the write buffer, or -1 for all of it
     */
    public long readsUpTo(Table table, KeyTransaction transaction) {
        Long mark = from.isEmpty() ? null : from.get(table);
        return mark != null && transaction.mark() > mark && H2CallContext.readsWhileItInserts() ? mark : -1;
    }
}
