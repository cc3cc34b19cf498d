package org.flotilladb.engine.internal.plan;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.index.Cursor;
import org.h2.index.Index;
import org.h2.index.IndexCondition;
import org.h2.message.DbException;
import org.h2.result.Row;
import org.h2.table.TableFilter;
import org.jspecify.annotations.Nullable;

/** The rows that a {@link Preselection} has found for the current search of a table. For one statement, on the thread of the session. */
final class PreselectedRows implements RunningCommand.Kept {
    private static final int ENTRY_BYTES = 64;

    final SessionLocal session;
    private final HashingCursor cursor;
    private final StepCosts costs;
    private final KeptMemory memory;
    private final Runnable onEnd;

    /** By their numbers, which is the order of a scan. */
    private final Map<Long, Row> rows = new TreeMap<>();

    private long sizeBytes;
    private double leftNs;

    PreselectedRows(SessionLocal session, HashingCursor cursor, Runnable onEnd) {
        this.session = session;
        this.cursor = cursor;
        this.costs = StepCosts.of(cursor.filter.getTable());
        this.memory = KeptMemory.of(session);
        this.onEnd = onEnd;
    }

    /** Returns the rows of the first attempt that succeeds, in an order that suits the query. Null if all fail. */
    @Nullable
    List<Row> find(List<Preselection.Attempt> attempts) {
        for (Preselection.Attempt each : attempts) {
            memory.giveBack(sizeBytes);
            sizeBytes = 0;
            leftNs = each.budgetNs();
            try {
                if (each.source().addTo(this)) {
                    return sorted();
                }
            } catch (DbException e) {
                // The statement may never compute this value.
                DataErrors.tolerate(e);
            } finally {
                rows.clear();
            }
        }
        return null;
    }

    private List<Row> sorted() {
        List<Row> sorted = new ArrayList<>(rows.values());
        TableFilter filter = cursor.filter;
        if (IndexOrder.isReliedOn(filter)) {
            if (TableEstimates.hasEntries(filter.getIndex())) {
                sorted.sort(filter.getIndex()::compareRows);
            }
            return H2Queries.isReverse(filter) ? sorted.reversed() : sorted;
        }
        return sorted;
    }

    long affordableSearches() {
        return (long) Math.min(Math.max(1, leftNs / costs.keyNs()), KeptMemory.MAX_STATEMENT_BYTES / 1024.0);
    }

    /** Returns false if the rows cost too much time or memory. */
    boolean addAll(Index index, List<IndexCondition> conditions) {
        Cursor found = cursor.searchOf(session, index, usable(index, conditions), false, 0);
        boolean fits = spend(costs.rangeNs());
        while (fits && found.next()) {
            fits = read(index) && add(found.get());
        }
        return fits;
    }

    /** Adds the first row of a range for which the conditions are true, if there is one. Returns false like {@link #addAll}. */
    boolean addFirst(Index index, List<IndexCondition> range, boolean reverse, List<Expression> conditions) {
        Cursor found = cursor.searchOf(session, index, usable(index, range), reverse, 2);
        boolean fits = spend(costs.rangeNs());
        while (fits && found.next()) {
            fits = read(index);
            Row row = found.get();
            cursor.filter.set(row);
            if (conditions.stream().allMatch(each -> each.getBooleanValue(session))) {
                return add(row);
            }
        }
        return fits;
    }

    private static ArrayList<IndexCondition> usable(Index index, List<IndexCondition> conditions) {
        ArrayList<IndexCondition> usable = new ArrayList<>(conditions);
        usable.removeIf(each ->
                !each.isAlwaysFalse() && (each.isCompoundColumns() || index.getColumnIndex(each.getColumn()) < 0));
        return usable;
    }

    private boolean read(Index index) {
        if (++cursor.otherRows % 1024 == 0) {
            session.checkCanceled();
        }
        return spend(costs.rowNs(TableEstimates.hasEntries(index), false));
    }

    private boolean spend(double ns) {
        cursor.charge(ns);
        leftNs -= ns;
        return leftNs >= 0;
    }

    private boolean add(Row row) {
        if (rows.putIfAbsent(row.getKey(), row) != null) {
            return true;
        }
        long bytes = ENTRY_BYTES + row.getMemory();
        boolean fits = rows.size() <= ShortcutProbe.rows(Integer.MAX_VALUE) && memory.take(bytes);
        sizeBytes += fits ? bytes : 0;
        return fits;
    }

    @Override
    public void close() {
        onEnd.run();
    }
}
