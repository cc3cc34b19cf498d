package org.flotilladb.engine.internal.h2;

import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import org.h2.engine.Database;
import org.h2.mvstore.db.MVTable;
import org.h2.table.Table;

/**
 * Lets H2 reuse the result of a subquery within one statement. H2 does so if no table of the subquery has a higher
 * modification number than the database had at the start of the statement ({@link
 * org.h2.table.Table#getMaxDataModificationId}). H2 passes no session to this method, so the current statement is found
 * by its thread.
 */
public final class SubqueryResults {
    /** Makes H2 run the subquery again. */
    static final long NEVER = Long.MAX_VALUE;

    /** Only set while the thread runs a statement, because it refers to tables, and so to a whole H2 database. */
    private static final ThreadLocal<SubqueryResults> RUNNING = new ThreadLocal<>();

    private static final SubqueryResults NONE = new SubqueryResults();

    private final Set<Table> written = Collections.newSetFromMap(new IdentityHashMap<>());
    private long number = NEVER;
    /** How many commands have begun to read in this statement. Each may read at another timestamp. */
    private int readers;

    /**
     * Called before this thread runs a statement.
     *
     * @return the statement that calls it, or null, for {@link #resume}
     */
    public static SubqueryResults enter() {
        SubqueryResults outer = RUNNING.get();
        RUNNING.set(NONE);
        return outer;
    }

    /** Called after a statement. The statement that has called it, if any, continues. */
    public static void resume(SubqueryResults outer) {
        if (outer == null) {
            RUNNING.remove();
        } else {
            RUNNING.set(outer);
        }
    }

    /**
     * Makes H2 forget the results of earlier statements for temporary tables. It would reuse them although a parameter in a
     * WITH clause has changed (issue 4228 of H2).
     */
    public static void forget(Iterable<Table> temporaries) {
        for (Table table : temporaries) {
            if (table instanceof MVTable stored) {
                stored.setModificationDataId(table.getDatabase().getNextModificationDataId());
            }
        }
    }

    public static long numberOf(Table table) {
        SubqueryResults statement = RUNNING.get();
        return statement == null ? NEVER : statement.number(table);
    }

    /** Called before H2 starts the statement. H2 does not reuse results of earlier statements. */
    public void statementBegins(Database database) {
        number = database.getNextModificationDataId();
        readers = 0;
        written.clear();
        if (RUNNING.get() != null) {
            RUNNING.set(this);
        }
    }

    /** Called when a command begins to read: the statement itself, or one in a function or trigger. */
    public void readingBegins() {
        readers++;
    }

    public void writes(Table table) {
        written.add(table);
    }

    /**
     * Before the first read, H2 asks for the query of the statement itself. It would keep the whole result on the heap.
     */
    private long number(Table table) {
        return readers == 1 && !written.contains(table) ? number : NEVER;
    }
}
