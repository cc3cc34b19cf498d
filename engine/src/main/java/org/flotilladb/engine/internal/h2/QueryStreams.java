package org.flotilladb.engine.internal.h2;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.engine.Shortcut;
import org.h2.command.dml.Insert;
import org.h2.command.query.Query;
import org.h2.command.query.Select;
import org.h2.command.query.SelectUnion;
import org.h2.command.query.SelectUnion.UnionType;
import org.h2.index.QueryExpressionIndex;
import org.h2.index.RecursiveIndex;
import org.h2.table.TableFilter;
import org.h2.table.TableView;
import org.h2.value.TypeInfo;
import org.h2.value.Value;

/**
 * Chooses the queries of a statement that H2 may run lazily. A lazy query keeps its position in its plan, which all uses of a view or of a
 * WITH query share. So a query is lazy only if nothing else can run it before its last row. Used by the thread of the session.
 */
public final class QueryStreams {
    private final List<Query> queries = new ArrayList<>();
    /** The query of a view or derived table, once for each use. */
    private final List<Query> sources = new ArrayList<>();

    private final boolean outlivesStatement;
    /** Whether code or a recursion may plan further uses while the statement runs. */
    private boolean hasUnknownUses;

    private QueryStreams(Query query, boolean outlivesStatement) {
        this.outlivesStatement = outlivesStatement;
        CommandTree.visitPlan(query, part -> {
            if (part instanceof Query each) {
                queries.add(each);
            } else if (part instanceof TableFilter filter && filter.getIndex() instanceof QueryExpressionIndex source) {
                sources.add(source.getQuery());
            }
            hasUnknownUses |= part instanceof RecursiveIndex
                    || StatementEffects.hasEffects(part)
                    || StatementEffects.passesConnection(part);
        });
    }

    /** A table that hides the writes of a statement from its queries, see {@link RunningCommand#readsUpTo}. */
    public interface StreamTarget {}

    /** Returns the query of an INSERT if nothing can notice that it runs between the writes, and null otherwise. */
    static Query ofInsert(Insert insert) {
        Query query = (Query) H2Fields.INSERT_QUERY.get(insert);
        boolean streams = query != null
                && H2Fields.INSERT_UPDATES.get(insert) == null
                && insert.getTable() instanceof StreamTarget
                && !StatementEffects.tablesRunCode(insert)
                && !CommandTree.any(
                        query,
                        part -> StatementEffects.hasEffects(part)
                                || StatementEffects.passesConnection(part)
                                || StatementEffects.readsSession(part));
        return streams ? query : null;
    }

    /** Prepares a query whose rows are all read within its statement. Returns what the caller must run afterwards. */
    public static Runnable prepare(Query query) {
        List<Query> eager = new QueryStreams(query, false).keepOthersEager(query);
        // Another statement may stream the same view.
        return () -> eager.forEach(each -> each.setNeverLazy(false));
    }

    /** Prepares a query whose rows the application reads between other statements, which may use the same views. */
    static void prepareOpenResult(Query query) {
        new QueryStreams(query, true).keepOthersEager(query);
    }

    /** Eager subqueries also run only once, because H2 reuses no result of a lazy query. */
    private List<Query> keepOthersEager(Query query) {
        // Rows can be locked only while their statement runs.
        if (!outlivesStatement || queries.stream().allMatch(each -> each.getForUpdate() == null)) {
            stream(query);
        }
        queries.removeIf(Query::isNeverLazy);
        queries.forEach(each -> each.setNeverLazy(true));
        return queries;
    }

    private void stream(Query query) {
        if (query instanceof SelectUnion union && !passesRowsUnchanged(union)) {
            return;
        }
        queries.remove(query);
        if (query instanceof SelectUnion union) {
            stream(union.getLeft());
            stream(union.getRight());
        } else if (query instanceof Select select
                && select.getTopTableFilter().getIndex() instanceof QueryExpressionIndex source
                && !hasUnknownUses
                && !(outlivesStatement && source.getTable() instanceof TableView)
                && sources.indexOf(source.getQuery()) == sources.lastIndexOf(source.getQuery())) {
            Shortcut.STREAMED_VIEW.count();
            stream(source.getQuery());
        }
    }

    /** A lazy UNION ALL does not convert the values of its parts. */
    private static boolean passesRowsUnchanged(SelectUnion union) {
        boolean isUnchanged = union.getUnionType() == UnionType.UNION_ALL;
        for (int i = 0; i < union.getColumnCount(); i++) {
            TypeInfo type = union.getExpressions().get(i).getType();
            for (Query part : List.of(union.getLeft(), union.getRight())) {
                isUnchanged &= needsNoConversion(part.getExpressions().get(i).getType(), type);
            }
        }
        return isUnchanged;
    }

    public static boolean needsNoConversion(TypeInfo from, TypeInfo to) {
        return switch (from.getValueType()) {
            case Value.NULL -> true;
            case Value.CHAR, Value.BINARY, Value.ENUM, Value.ARRAY, Value.ROW -> from.equals(to);
            default -> from.getValueType() == to.getValueType() && from.getScale() == to.getScale();
        };
    }
}
