package org.flotilladb.engine.internal.h2;

import org.flotilladb.engine.Shortcut;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import org.h2.command.dml.Insert;
import org.h2.command.query.Query;
import org.h2.command.query.Select;
import org.h2.command.query.SelectUnion;
import org.h2.engine.DbObject;
import org.h2.expression.aggregate.JavaAggregate;
import org.h2.expression.function.JavaFunction;
import org.h2.index.QueryExpressionIndex;
import org.h2.schema.UserDefinedFunction;

/**
 * Prepares queries whose rows are written while they are read. H2 would first collect all rows on the heap, unless it runs the query
 * lazily. Stateless.
 */
public final class QueryStreams {
    private QueryStreams() {}

    /** Returns whether an INSERT can stream its query. Code of users would notice that the query runs between the writes. */
    static boolean prepareInsert(Insert insert) {
        Query query = (Query) H2Fields.INSERT_QUERY.get(insert);
        if (query == null || H2Fields.INSERT_UPDATES.get(insert) != null) {
            return false;
        }
        HashSet<DbObject> ofTable = new HashSet<>();
        insert.getTable().addDependencies(ofTable);
        List<?> triggers = insert.getTable().getTriggers();
        boolean[] runsUserCode = {
            (triggers != null && !triggers.isEmpty())
                    || ofTable.stream().anyMatch(UserDefinedFunction.class::isInstance)
        };
        CommandTree.visit(
                query, part -> runsUserCode[0] |= part instanceof JavaFunction || part instanceof JavaAggregate);
        if (!runsUserCode[0]) {
            prepare(query);
        }
        return !runsUserCode[0];
    }

    /** Keeps subqueries and joined queries eager. H2 reuses no result of a lazy query, so it would run them again for each row. */
    public static void prepare(Query query) {
        List<Query> readOnce = new ArrayList<>();
        addReadOnce(query, readOnce);
        CommandTree.visit(query, part -> {
            if (part instanceof Query inner && !readOnce.contains(inner)) {
                inner.setNeverLazy(true);
            }
        });
    }

    private static void addReadOnce(Query query, List<Query> readOnce) {
        readOnce.add(query);
        if (query instanceof SelectUnion union) {
            addReadOnce(union.getLeft(), readOnce);
            addReadOnce(union.getRight(), readOnce);
        } else if (query instanceof Select select
                && select.getTopTableFilter().getIndex() instanceof QueryExpressionIndex source
                && source.getQuery() != null) {
            Shortcut.STREAMED_VIEW.count();
            addReadOnce(source.getQuery(), readOnce);
        }
    }
}
