package org.flotilladb.engine.internal.h2;

import java.util.IdentityHashMap;
import java.util.Map;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.flotilladb.engine.keyspace.RemoteReadReason;
import org.h2.table.Table;

/**
 * Collects for {@code EXPLAIN ANALYZE} how the statement has read each table, and which replica has served it. H2 asks
 * the indexes for the text of the plan on the thread that has run the statement, and passes no session.
 */
public final class ReadExplanations {
    private static final ThreadLocal<Map<Table, String>> EXPLAINED = new ThreadLocal<>();
    private static final ThreadLocal<Map<Table, String>> PUSHED_DOWN = new ThreadLocal<>();

    private static final ThreadLocal<String> REFUSAL = new ThreadLocal<>();

    private ReadExplanations() {}

    /**
     * Called before this thread runs an EXPLAIN ANALYZE.
     *
     * @param refusal why a query does not read the newest versions, or null
     */
    public static void begin(RemoteReadReason refusal) {
        EXPLAINED.set(new IdentityHashMap<>());
        PUSHED_DOWN.set(new IdentityHashMap<>());
        REFUSAL.set(refusal == null ? "" : "; not local, because " + refusal.text());
    }

    public static void end() {
        EXPLAINED.remove();
        PUSHED_DOWN.remove();
        REFUSAL.remove();
    }

    /** Called when the statement reads a table. */
    public static void note(Table table, byte[] prefix, KeyTransaction transaction) {
        Map<Table, String> reads = EXPLAINED.get();
        if (reads != null) {
            String read = transaction.describeReads(prefix);
            if (read != null) {
                reads.put(table, read + REFUSAL.get());
            }
        }
    }

    /** Called when a scan of a table runs a program. */
    public static void notePushdown(Table table, String how) {
        Map<Table, String> notes = PUSHED_DOWN.get();
        if (notes != null) {
            notes.put(table, how);
        }
    }

    /** Adds to the plan of an index how its table was read, if that is known. */
    public static String explain(Table table, String plan) {
        return plan + noteOf(table, EXPLAINED.get()) + noteOf(table, PUSHED_DOWN.get());
    }

    private static String noteOf(Table table, Map<Table, String> notes) {
        String note = notes == null ? null : notes.get(table);
        return note == null ? "" : " (" + note + ")";
    }
}
