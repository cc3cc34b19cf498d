package org.flotilladb.engine.internal.h2;

import java.util.IdentityHashMap;
import java.util.Map;
import org.flotilladb.base.RemoteReadReason;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.h2.table.Table;

/**
 * Collects for {@code EXPLAIN ANALYZE} how the statement has read each table, and which replica has served it. H2 asks
 * the indexes for the text of the plan on the thread that has run the statement, and passes no session.
 */
public final class ReadExplanations {
    private record Notes(Map<Table, String> reads, Map<Table, String> pushdowns, String refusal) {}

    private static final ThreadLocal<Notes> NOTES = new ThreadLocal<>();

    private ReadExplanations() {}

    /**
     * Called before this thread runs an EXPLAIN ANALYZE.
     *
     * @param refusal why a query does not read the newest versions, or null
     */
    public static void begin(RemoteReadReason refusal) {
        NOTES.set(new Notes(
                new IdentityHashMap<>(),
                new IdentityHashMap<>(),
                refusal == null ? "" : "; not local, because " + refusal.text()));
    }

    public static void end() {
        NOTES.remove();
    }

    /** Called when the statement reads a table. */
    public static void note(Table table, byte[] prefix, StatementTransaction transaction) {
        Notes notes = NOTES.get();
        if (notes != null) {
            String read = transaction.describeReads(prefix);
            if (read != null) {
                notes.reads.put(table, read + notes.refusal);
            }
        }
    }

    /** Called when a scan of a table runs a program. */
    public static void notePushdown(Table table, String how) {
        Notes notes = NOTES.get();
        if (notes != null) {
            notes.pushdowns.put(table, how);
        }
    }

    /** Adds to the plan of an index how its table was read, if that is known. */
    public static String explain(Table table, String plan) {
        Notes notes = NOTES.get();
        return notes == null ? plan : plan + noteOf(table, notes.reads) + noteOf(table, notes.pushdowns);
    }

    private static String noteOf(Table table, Map<Table, String> notes) {
        String note = notes.get(table);
        return note == null ? "" : " (" + note + ")";
    }
}
