package org.flotilladb.engine.internal.result;

import java.lang.ref.WeakReference;
import org.flotilladb.engine.Shortcut;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.h2.KeyLookups;
import org.flotilladb.engine.internal.h2.PlanState;
import org.flotilladb.engine.internal.h2.QueryLimits;
import org.flotilladb.engine.internal.h2.QueryRunner;
import org.flotilladb.engine.internal.h2.QueryStreams;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.result.ResultBuilder.Clauses;
import org.h2.command.query.Query;
import org.h2.command.query.Select;
import org.h2.command.query.SelectUnion;
import org.h2.command.query.SelectUnion.UnionType;
import org.h2.engine.SessionLocal;
import org.h2.index.IndexSort;
import org.h2.index.QueryExpressionIndex;
import org.h2.result.ResultInterface;
import org.h2.result.SortOrder;
import org.h2.table.TableFilter;
import org.h2.value.Value;

/**
 * Runs one query that only reads. H2 runs it as usual until its result grows large. The query then starts again, within the same statement
 * and so on the same rows, and passes its rows to a {@link ResultBuilder}. Used by the thread of the session.
 */
public final class LargeResults implements QueryRunner {
    /** H2 reports its progress after so many rows. */
    private static final int STEP_ROWS = 128;

    /** An Error, because H2 ignores the exceptions of its listener. */
    private static final class Outgrown extends Error {
        private static final long serialVersionUID = 1L;

        Outgrown() {
            super(null, null, false, false);
        }
    }

    /** Whether the last execution has had many rows. The next one then needs no first attempt. */
    private boolean wasLarge;

    /** The last plan of the query, and whether it has at most one row. Weak, because a plan keeps its parameters. */
    private WeakReference<Query> plan = new WeakReference<>(null);

    private boolean isLookup;

    @Override
    public boolean takes(SessionLocal session, Query query) {
        if (!plan.refersTo(query)) {
            plan = new WeakReference<>(query);
            isLookup = KeyLookups.isLookup(query);
        }
        boolean readsTable = query instanceof Select select
                && !(select.getTopTableFilter().getIndex() instanceof QueryExpressionIndex);
        if (isLookup) {
            (readsTable ? Shortcut.KEY_LOOKUP : Shortcut.VIEW_LOOKUP).count();
            return false;
        }
        if (readsTable && query instanceof Select select) {
            // H2 keeps groups and windows on the heap, also for its file databases.
            boolean collects = select.isGroupQuery() && !H2Queries.hasSortedGroups(select);
            if (collects || select.isWindowQuery() || stopsEarly(session, select)) {
                return false;
            }
        }
        return canBuild(session, query);
    }

    private static boolean stopsEarly(SessionLocal session, Select select) {
        QueryLimits limits =
                select.getFetch() == null || select.isGroupQuery() ? null : QueryLimits.of(select, session);
        return limits != null
                && limits.fetch() <= ShortcutProbe.rows(STEP_ROWS)
                && (select.getSortOrder() == null || H2Queries.indexSortedColumns(select) > 0);
    }

    private static boolean canBuild(SessionLocal session, Query query) {
        boolean isKnown = query instanceof SelectUnion union
                ? union.getUnionType() == UnionType.UNION || union.getUnionType() == UnionType.UNION_ALL
                : query instanceof Select select && !select.isQuickAggregateQuery();
        return isKnown && QueryLimits.of(query, session) != null;
    }

    @Override
    public ResultInterface run(SessionLocal session, RunningCommand running, Query query, long maxRows) {
        boolean isLazy = session.isLazyQueryExecution();
        try {
            if (!wasLarge || isLazy) {
                running.watchRows(rows -> {
                    if (areMany(session, query, rows)) {
                        throw new Outgrown();
                    }
                });
                try {
                    return query.query(maxRows);
                } catch (Outgrown e) {
                    PlanState.forget(query);
                }
            }
            Shortcut.LARGE_RESULT.count();
            wasLarge = false;
            running.watchRows(rows -> wasLarge = wasLarge || areMany(session, query, rows));
            running.setStreams(true);
            session.setLazyQueryExecution(true);
            return build(session, query, maxRows);
        } finally {
            session.setLazyQueryExecution(isLazy);
            running.setStreams(false);
        }
    }

    /** H2 does not show the rows of its result, so the current rows of the tables stand for them. */
    private static boolean areMany(SessionLocal session, Query query, long rows) {
        if (rows == 0) {
            return false;
        }
        long rowBytes = 0;
        TableFilter filter = query instanceof Select select ? select.getTopTableFilter() : null;
        for (; filter != null; filter = filter.getJoin()) {
            rowBytes += H2Queries.currentRow(filter) == null
                    ? 0
                    : H2Queries.currentRow(filter).getMemory();
        }
        return rows > session.getDatabase().getMaxMemoryRows()
                || HeapShare.of(session).isExceeded(rows, rows * rowBytes);
    }

    private static ResultInterface build(SessionLocal session, Query query, long maxRows) {
        QueryLimits own = QueryLimits.of(query, session);
        if (own == null
                || !canBuild(session, query)
                || (query instanceof Select && H2Queries.jumpsToDistinctValues(query))) {
            return collect(session, query, maxRows);
        }
        QueryLimits limits = new QueryLimits(own.offset(), maxRows > 0 ? Math.min(maxRows, own.fetch()) : own.fetch());
        SortOrder order = H2Queries.order(query);
        boolean distinct = H2Queries.isDistinct(query)
                || (query instanceof SelectUnion union && union.getUnionType() == UnionType.UNION);
        int[] distinctOn = query instanceof Select ? H2Queries.distinctOnColumns(query) : null;
        boolean isSorted = query instanceof Select
                && !query.isAnyDistinct()
                && H2Queries.indexSortedColumns(query) == IndexSort.FULLY_SORTED;
        Clauses clauses =
                new Clauses(distinct, distinctOn, order, order != null && !isSorted, limits, query.isWithTies());
        try (ResultBuilder builder = new ResultBuilder(session, query, clauses)) {
            if (query instanceof SelectUnion union) {
                if (addPart(session, union, union.getLeft(), builder)) {
                    addPart(session, union, union.getRight(), builder);
                }
            } else {
                addRows(query, builder);
            }
            return builder.finish();
        }
    }

    private static ResultInterface collect(SessionLocal session, Query query, long maxRows) {
        session.setLazyQueryExecution(false);
        try {
            return query.query(maxRows);
        } finally {
            session.setLazyQueryExecution(true);
        }
    }

    private static boolean addPart(SessionLocal session, SelectUnion union, Query part, ResultBuilder builder) {
        try (ResultInterface rows = build(session, part, 0)) {
            while (rows.next()) {
                Value[] row = new Value[union.getColumnCount()];
                for (int i = 0; i < row.length; i++) {
                    row[i] = rows.currentRow()[i].convertTo(
                            union.getExpressions().get(i).getType(), session);
                }
                if (!builder.add(row)) {
                    return false;
                }
            }
            return true;
        }
    }

    /** Runs a SELECT lazily, without the clauses that the builder applies. */
    private static void addRows(Query select, ResultBuilder builder) {
        Runnable endStream = QueryStreams.prepare(select);
        Runnable restoreClauses = H2Queries.removeClauses(select);
        try (ResultInterface rows = select.query(0)) {
            boolean needsMore = true;
            while (needsMore && rows.next()) {
                needsMore = builder.add(rows.currentRow());
            }
        } finally {
            endStream.run();
            restoreClauses.run();
        }
    }
}
