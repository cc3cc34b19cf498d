package org.flotilladb.engine.internal.pushdown;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.function.Function;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.engine.internal.codec.EntryLayout;
import org.flotilladb.engine.internal.codec.RowLayout;
import org.flotilladb.engine.internal.h2.ReadExplanations;
import org.flotilladb.engine.internal.pushdown.ProgramResult.ResultRow;
import org.flotilladb.engine.internal.pushdown.QueryCompiler.GroupedQuery;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.flotilladb.engine.keyspace.ResultCursor;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.h2.engine.SessionLocal;
import org.h2.index.Index;
import org.h2.result.SearchRow;
import org.h2.table.Table;
import org.h2.table.TableFilter;

/** Scans the rows in {@code [start, end)} of a table with a program, and chooses where it runs. Used by the thread of the session. */
public final class ScanPushdown {
    /** The limits of the groups that are sorted in memory in place of reading an index. */
    private static final int MAX_SORTED_ROWS = 32_768;

    private static final int MAX_SORTED_BYTES = 4 << 20;

    private static final int ALL_ROWS = Integer.MAX_VALUE;

    private static final ScanProgram COUNT_ROWS =
            new ScanProgram(ScanProgram.ALL_ROWS, new BitSet(), true, List.of(), List.of(RowAggregate.COUNT_ALL));

    private final SessionLocal session;
    private final Table table;
    private final RowLayout layout;
    private final StatementTransaction transaction;
    private final byte[] start;
    private final byte[] end;
    private final long mark;

    /**
     * @param layout of the rows in the range; the plain one for entries
     * @param mark as in {@link StatementTransaction#scan(byte[], byte[], boolean, int, long)}
     */
    public ScanPushdown(
            SessionLocal session,
            Table table,
            RowLayout layout,
            StatementTransaction transaction,
            byte[] start,
            byte[] end,
            long mark) {
        this.session = session;
        this.table = table;
        this.layout = layout;
        this.transaction = transaction;
        this.start = start;
        this.end = end;
        this.mark = mark;
    }

    /**
     * The first row or entry of each group, or null if the query does not allow it. Only H2 may move the cursor.
     *
     * @param entries null if the range consists of rows
     */
    public KeyCursor groups(TableFilter filter, EntryLayout entries) {
        GroupedQuery query = compileGroups(filter, entries);
        return query == null ? null : new QueryFeed(session, run(query.program().with(layout))::next, query);
    }

    private GroupedQuery compileGroups(TableFilter filter, EntryLayout entries) {
        return filter.getSelect().isGroupQuery() ? new QueryCompiler(session, filter).grouped(entries) : null;
    }

    /**
     * Like {@link #groups}, in place of a scan of a whole index. H2 chooses such a scan for GROUP BY, and relies on its order. Also returns
     * null if there are too many groups.
     *
     * @param decode decodes the value of a row
     */
    public KeyCursor groupsInOrderOf(Index index, TableFilter filter, Function<byte[], SearchRow> decode) {
        GroupedQuery query = compileGroups(filter, null);
        if (query == null || query.program().dependsOnOrder()) {
            return null;
        }
        record Decoded(ResultRow row, SearchRow columns) {}
        List<Decoded> all = new ArrayList<>();
        long sizeBytes = 0;
        ResultRows rows = run(query.program().with(layout));
        for (ResultRow row = rows.next(); row != null; row = rows.next()) {
            sizeBytes += row.value().length;
            for (ProgramResult.Partial partial : row.others()) {
                sizeBytes += Long.BYTES + partial.value().getMemory();
            }
            if (all.size() >= ShortcutProbe.rows(MAX_SORTED_ROWS) || sizeBytes > MAX_SORTED_BYTES || !rows.isExact()) {
                return null;
            }
            all.add(new Decoded(row, decode.apply(row.value())));
        }
        Shortcut.SORTED_GROUPS.count();
        all.sort(Comparator.comparing(Decoded::columns, index::compareRows));
        Iterator<Decoded> sorted = all.iterator();
        return new QueryFeed(session, () -> sorted.hasNext() ? sorted.next().row() : null, query);
    }

    /** The rows that may meet the condition, with the columns that the query uses. Null if no Store can omit anything. */
    public KeyCursor filteredRows(Search search) {
        if (!transaction.canEvaluate(start, end)) {
            return null;
        }
        ScanProgram program = new QueryCompiler(session, search.filter()).filtered(search.topCount());
        ResultCursor results = program == null
                ? null
                : atStores(program.with(layout), program.order() == null ? search.keyCount() : ALL_ROWS);
        return results == null ? null : new QueryFeed(session, rowsOf(results, stepOf(program))::next, null);
    }

    /**
     * All rows, for a job that reads them once.
     *
     * @param columns the others may have any value; null for all
     */
    public KeyCursor bulkRows(BitSet columns) {
        ResultCursor results = columns == null || !transaction.canEvaluate(start, end)
                ? null
                : atStores(
                        new ScanProgram(ScanProgram.ALL_ROWS, columns, false, List.of(), List.of()).with(layout),
                        ALL_ROWS);
        return results == null
                ? transaction.scan(start, end, false, KeyTransaction.BULK)
                : new QueryFeed(session, rowsOf(results, null)::next, null);
    }

    /**
     * Adds the first keys with each prefix to the list of that prefix, each followed by its value. Returns false if the Stores cannot do this.
     *
     * @param found has the prefixes, which are in the range
     */
    public boolean addKeysWithPrefixes(NavigableMap<byte[], List<byte[]>> found, int maxKeys) {
        byte[] program = PrefixRun.encode(found.keySet(), maxKeys);
        if (program.length > PrefixRun.MAX_BYTES || !transaction.canEvaluate(start, end)) {
            return false;
        }
        Shortcut.PREFIX_LOOKUPS.count();
        ResultRows rows = rowsOf(transaction.evaluate(start, end, program, ALL_ROWS), null);
        for (ResultRow row = rows.next(); row != null; row = rows.next()) {
            // Each request counts anew, and a Store may also answer with all keys.
            Map.Entry<byte[], List<byte[]>> prefix = found.floorEntry(row.key());
            if (PrefixRun.compare(row.key(), prefix.getKey()) == 0
                    && prefix.getValue().size() < 2 * maxKeys) {
                prefix.getValue().add(row.key());
                prefix.getValue().add(row.value());
            }
        }
        return true;
    }

    public long countRows() {
        long count = 0;
        ResultRows rows = run(COUNT_ROWS);
        for (ResultRow row = rows.next(); row != null; row = rows.next()) {
            count += row.others().isEmpty() ? 1 : 1 + row.others().get(0).count();
            session.checkCanceled();
        }
        return count;
    }

    private ResultRows run(ScanProgram program) {
        ResultCursor results = transaction.canEvaluate(start, end) ? atStores(program, ALL_ROWS) : null;
        if (results == null) {
            Shortcut.GROUPS_IN_SCAN.count();
            return rowsOf(new LocalEvaluation(program, scanFrom(start)), "aggregated during the scan");
        }
        return rowsOf(results, stepOf(program));
    }

    /** Returns null if the Stores would reject the program because of the size of its constants. */
    private ResultCursor atStores(ScanProgram program, int limitHint) {
        byte[] encoded = program.encode();
        try {
            ScanProgram.decode(encoded);
        } catch (UnsupportedProgramException e) {
            return null;
        }
        if (program.isGrouped()) {
            Shortcut.GROUPS_AT_STORES.count();
        } else if (program.order() != null) {
            Shortcut.ORDER_AT_STORES.count();
        } else {
            Shortcut.FILTER_AT_STORES.count();
        }
        return transaction.evaluate(start, end, encoded, limitHint);
    }

    private static String stepOf(ScanProgram program) {
        if (program.isGrouped()) {
            return "aggregated at the Stores";
        } else if (program.order() != null) {
            return "sorted at the Stores";
        }
        return program.filter() == ScanProgram.ALL_ROWS ? "columns chosen at the Stores" : "filtered at the Stores";
    }

    /** @param step what EXPLAIN ANALYZE says if the program runs, or null */
    private ResultRows rowsOf(ResultCursor results, String step) {
        return new ResultRows(session, results, this::scanFrom, isPartial -> {
            if (step != null) {
                ReadExplanations.notePushdown(table, isPartial ? "partly " + step : step);
            }
        });
    }

    private KeyCursor scanFrom(byte[] key) {
        return transaction.scan(key, end, false, 0, mark);
    }
}
