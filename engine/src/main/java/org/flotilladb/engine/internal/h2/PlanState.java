package org.flotilladb.engine.internal.h2;

import java.lang.invoke.VarHandle;
import java.util.ArrayList;
import java.util.List;
import org.h2.command.Prepared;
import org.h2.command.ddl.CreateTable;
import org.h2.command.ddl.DefineCommand;
import org.h2.command.dml.DataChangeStatement;
import org.h2.command.dml.Explain;
import org.h2.command.dml.Insert;
import org.h2.command.dml.MergeUsing;
import org.h2.command.query.Query;
import org.h2.command.query.Select;
import org.h2.command.query.SelectUnion;
import org.h2.engine.Database;
import org.h2.expression.Expression;
import org.h2.index.QueryExpressionIndex;
import org.h2.index.RecursiveIndex;
import org.h2.result.ResultInterface;
import org.h2.schema.Schema;
import org.h2.table.CTE;
import org.h2.table.Table;
import org.h2.table.TableFilter;
import org.h2.table.TableView;

/**
 * Keeps what H2 stores in a plan during one execution from reaching another. docs/internals/h2-behavior.md lists this state. Each method
 * changes only the plans of the calling session, except {@link #detachViews}.
 */
public final class PlanState {
    private static final VarHandle SCANNED_ROWS = H2Fields.SCANNED_ROWS.handle(Prepared.class);
    private static final VarHandle LAST_RESULT = H2Fields.LAST_RESULT.handle(Query.class);
    private static final VarHandle LAST_EXISTS = H2Fields.LAST_EXISTS.handle(Query.class);

    private PlanState() {}

    /** Called before each execution. Only the first one of a plan has work to do. */
    static void begin(RunningCommand running) {
        Prepared statement = running.statement();
        if ((int) SCANNED_ROWS.get(statement) != 0) {
            return;
        }
        keepNoResult(resultOf(statement));
        if (statement instanceof Query query && KeyLookups.isLookup(query)) {
            keepNoRowOfViews(query);
        }
        running.plansLate = statement instanceof DefineCommand;
        PlanSurvey survey = adapt(running);
        if (survey.hasLateQuery || survey.hasLateRecursion) {
            running.plansLate = true;
            running.readsHistory |= CommandTree.any(statement, StatementEffects::readsHistoryRows);
            running.readsFilesLate = CommandTree.any(statement, TextFiles::areReadBy);
            running.locksLate = running.locksRows();
            running.alsoOnEnd(() -> adapt(running));
        } else if (!running.plansLate) {
            // H2 counts no rows for MIN, MAX and COUNT(*), or if it finds none. The count only paces its checks for a
            // cancellation.
            SCANNED_ROWS.set(statement, 1);
        }
        running.correctsLate = running.plansLate && CommandTree.any(statement, PlanCorrections::mayApplyTo);
        if (survey.table != null
                && !survey.hasLateQuery
                && !running.readsHistory
                && mayImprove(running, survey.parts)) {
            survey.table.improvePlans(running.session(), running, survey.parts);
            survey.parts.filters().forEach(filter -> sortLockedRows(filter.getSelect()));
        }
    }

    /** The text of a view's plan becomes its definition, and a lookup by key has only one plan. */
    private static boolean mayImprove(RunningCommand running, PlanParts parts) {
        Prepared statement =
                running.statement() instanceof Explain explain ? explain.getCommand() : running.statement();
        return statement instanceof Query query
                ? running.isExplained()
                        || !parts.subqueries().isEmpty()
                        || parts.filters().size() > 1
                        || !KeyLookups.isLookup(query)
                : statement instanceof DataChangeStatement || statement instanceof CreateTable;
    }

    /** What a walk through a plan has found. H2 plans recursions, FINAL TABLE and SET only when they run. */
    private static final class PlanSurvey {
        final PlanParts parts = new PlanParts(new ArrayList<>(), new ArrayList<>());
        PlanParts.PlannedTable table;
        boolean hasLateQuery;
        boolean hasLateRecursion;
        boolean readsHistory;
        boolean needsReplacements;

        PlanSurvey(Prepared statement) {
            CommandTree.visitPlan(statement, part -> {
                PlanCorrections.apply(statement.getSession(), statement, part);
                adapt(part);
            });
            if (needsReplacements) {
                Replacements.install(statement);
            }
        }

        private void adapt(Object part) {
            if (part instanceof TableFilter filter) {
                RestartingCursor.install(filter);
                parts.filters().add(filter);
                table = filter.getTable() instanceof PlanParts.PlannedTable planned ? planned : table;
            } else if (H2Expressions.subqueryOf(part) != null) {
                parts.subqueries().add((Expression) part);
            }
            sortLockedRows(part);
            TextFiles.install(part);
            readsHistory |= StatementEffects.readsHistoryRows(part);
            needsReplacements |= Replacements.applyTo(part);
            hasLateRecursion |= part instanceof RecursiveIndex recursion && recursion.getQuery() == null;
            hasLateQuery |= part instanceof Select select && select.getTopTableFilter() == null;
            hasLateQuery |= part instanceof MergeUsing merge
                    && merge.getSourceTableFilter().getIndex() == null;
        }
    }

    private static PlanSurvey adapt(RunningCommand running) {
        PlanSurvey survey = new PlanSurvey(running.statement());
        running.readsHistory |= survey.readsHistory;
        return survey;
    }

    /** Prepares a further plan of a view for its first execution. */
    public static PlanParts adapt(Query view) {
        return new PlanSurvey(view).parts;
    }

    /** Makes the next execution of a statement look like its first one. */
    static void planAgain(Prepared statement) {
        SCANNED_ROWS.set(statement, 0);
    }

    /**
     * Our indexes let a locking query use their order, so that it locks no rows beyond its limit. Without a limit it sorts its result,
     * because a row may have changed before it was locked.
     */
    static void sortLockedRows(Object part) {
        if (part instanceof Select select
                && select.getForUpdate() != null
                && (select.getFetch() == null || select.isFetchPercent())) {
            H2Fields.SORTED_BY_INDEX.set(select, 0);
        }
    }

    /** Returns the query that has the rows of the statement, or null. */
    private static Query resultOf(Prepared statement) {
        if (statement instanceof Insert) {
            return (Query) H2Fields.INSERT_QUERY.get(statement);
        }
        return statement instanceof Query query ? query : null;
    }

    /** Such a query runs once in a statement, unless it starts again without its clauses. */
    private static void keepNoResult(Query query) {
        if (query instanceof SelectUnion union) {
            keepNoResult(union.getLeft());
            keepNoResult(union.getRight());
        } else if (query != null) {
            query.disableCache();
        }
    }

    /** H2's check of a view's last result costs a tenth of a lookup by key. All uses of this plan can read the one row again instead. */
    private static void keepNoRowOfViews(Query lookup) {
        List<Query> chain = new ArrayList<>();
        for (Query each = lookup; each != null; each = firstView(each)) {
            chain.add(each);
        }
        boolean[] hasSubquery = {false};
        CommandTree.visitPlan(lookup, part -> hasSubquery[0] |= part instanceof Query && !chain.contains(part));
        if (!hasSubquery[0]) {
            chain.forEach(Query::disableCache);
        }
    }

    /** Returns the query of the first table if that is a view or derived table, and no recursion. Null otherwise. */
    private static Query firstView(Query query) {
        return query instanceof Select select
                        && select.getTopTableFilter() != null
                        && select.getTopTableFilter().getIndex() instanceof QueryExpressionIndex source
                        && !(source instanceof RecursiveIndex)
                ? source.getQuery()
                : null;
    }

    /** Called after a statement of the application. Frees the rows of its first view, which may be as many as it has returned. */
    static void end(Prepared statement) {
        freeSource(resultOf(statement));
    }

    private static void freeSource(Query query) {
        if (query instanceof SelectUnion union) {
            freeSource(union.getLeft());
            freeSource(union.getRight());
        }
        Query view = firstView(query);
        if (view != null) {
            forgetResult(view);
            freeSource(view);
        }
    }

    /**
     * Called after a statement that has ended early, or has run within another. H2 would take the rows of an unfinished recursion for the
     * result of the next one, and would give the outer statement the rows of a view as the inner one has seen them.
     */
    public static void forget(Object statementOrPart) {
        CommandTree.visitPlan(statementOrPart, part -> {
            if (part instanceof CTE table) {
                table.setRecursiveResult(null);
            } else if (part instanceof Query query) {
                forgetResult(query);
            }
        });
    }

    /** Returns the queries of a plan that read a table, also through views. */
    static List<Query> queriesOf(Prepared statement, Table table) {
        List<Query> found = new ArrayList<>();
        CommandTree.visitPlan(statement, part -> {
            if (part instanceof Query query && CommandTree.any(query, each -> each == table)) {
                found.add(query);
            }
        });
        return found;
    }

    static void forgetResult(Query query) {
        if (query instanceof SelectUnion union) {
            forgetResult(union.getLeft());
            forgetResult(union.getRight());
        }
        LAST_RESULT.set(query, (ResultInterface) null);
        LAST_EXISTS.set(query, (Boolean) null);
    }

    /**
     * Lets all views report the modification number 0. A view would remember, for all sessions, the number of the session that has created
     * it. This changes no result, but a subquery on the view would run again for each row while that number is higher than its own.
     */
    static void detachViews(Database database) {
        for (Schema schema : database.getAllSchemasNoMeta()) {
            for (Table table : schema.getAllTablesAndViews(null)) {
                if (table instanceof TableView) {
                    H2Fields.VIEW_CHECKED_AT.set(table, Long.MAX_VALUE);
                    H2Fields.VIEW_DATA_ID.set(table, 0L);
                }
            }
        }
    }
}
