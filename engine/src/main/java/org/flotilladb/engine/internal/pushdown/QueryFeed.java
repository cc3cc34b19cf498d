package org.flotilladb.engine.internal.pushdown;

import java.util.List;
import java.util.function.Supplier;
import org.flotilladb.engine.internal.h2.H2Expressions;
import org.flotilladb.engine.internal.pushdown.ProgramResult.Partial;
import org.flotilladb.engine.internal.pushdown.ProgramResult.ResultRow;
import org.flotilladb.engine.internal.pushdown.QueryCompiler.GroupedQuery;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.h2.command.query.SelectGroups;
import org.h2.engine.SessionLocal;
import org.h2.expression.aggregate.Aggregate;
import org.h2.message.DbException;

/**
 * Passes the rows of a program to H2. H2 checks the condition of a row, finds its group and aggregates it as usual. When H2 asks for the
 * next row, that group is still the current one, and this class adds the partial aggregates of the rows that H2 never sees. So the
 * cursor must not be read ahead of H2. Used by the thread of the session.
 */
final class QueryFeed implements KeyCursor {
    private final SessionLocal session;
    private final Supplier<ResultRow> rows;
    private final GroupedQuery query;
    private ResultRow current;
    /** The number of rows that H2 had aggregated before the current one. */
    private int aggregatedBefore;

    /**
     * @param rows returns null after the last row
     * @param query null for a program without groups
     */
    QueryFeed(SessionLocal session, Supplier<ResultRow> rows, GroupedQuery query) {
        this.session = session;
        this.rows = rows;
        this.query = query;
    }

    @Override
    public boolean next() {
        if (current != null && !current.others().isEmpty()) {
            addToCurrentGroup(current.others());
        }
        current = rows.get();
        if (query != null) {
            aggregatedBefore = groups().getCurrentGroupRowId();
        }
        return current != null;
    }

    private SelectGroups groups() {
        return query.select().getGroupDataIfCurrent(true);
    }

    private void addToCurrentGroup(List<Partial> partials) {
        SelectGroups groups = groups();
        if (groups.getCurrentGroupRowId() != aggregatedBefore + 1) {
            throw DbException.getInternalError(
                    "H2 has rejected a row that the push-down has accepted: add PUSHDOWN=FALSE to the URL, and report the query");
        }
        for (int i = 0; i < partials.size(); i++) {
            Aggregate function = query.functions().get(i);
            if (partials.get(i).count() > 0) {
                add(function, groups.getCurrentGroupExprData(function), partials.get(i));
            }
        }
    }

    private void add(Aggregate function, Object state, Partial partial) {
        switch (function.getAggregateType()) {
            case COUNT_ALL, COUNT -> H2Expressions.addToCount(state, partial.count());
            case AVG -> {
                H2Expressions.addToAggregate(state, session, partial.value());
                H2Expressions.addToCount(state, partial.count() - 1);
            }
            default -> H2Expressions.addToAggregate(state, session, partial.value());
        }
    }

    @Override
    public byte[] key() {
        return current.key();
    }

    @Override
    public byte[] value() {
        return current.value();
    }
}
