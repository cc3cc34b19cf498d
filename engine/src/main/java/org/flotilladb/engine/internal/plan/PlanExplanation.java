package org.flotilladb.engine.internal.plan;

import java.util.LinkedHashSet;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.flotilladb.engine.Progress;
import org.flotilladb.engine.internal.h2.CommandTree;
import org.flotilladb.engine.internal.h2.H2Queries;
import org.flotilladb.engine.internal.h2.PlanParts;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.h2.command.dml.Explain;
import org.h2.command.query.Select;
import org.h2.table.DerivedTable;
import org.h2.table.TableFilter;

/** The lines that EXPLAIN adds to H2's text: the estimated rows of each table, and after ANALYZE the real ones. Stateless. */
final class PlanExplanation {
    /** The plans of smaller tables read as in H2. */
    private static final int MIN_ROWS = 1000;

    private PlanExplanation() {}

    static void begin(RunningCommand running, PlanParts parts) {
        boolean isLarge = parts.filters().stream()
                .anyMatch(each -> each.getTable() instanceof SampledTable
                        && each.getTable().getRowCountApproximation(each.getSession()) >= MIN_ROWS);
        if (!isLarge) {
            return;
        }
        Set<TableFilter> filters = new LinkedHashSet<>();
        CommandTree.visitPlan(running.statement(), part -> {
            if (part instanceof Select select && select.getTopTableFilter() != null) {
                select.getTopTableFilter().visit(filters::add);
            } else if (part instanceof TableFilter filter && filter.getSelect() == null) {
                filters.add(filter);
            }
        });
        filters.removeIf(each -> each.getNestedJoin() != null
                || !(H2Queries.cursor(each) instanceof HashingCursor cursor && cursor.estimate != null));
        for (TableFilter each : filters) {
            HashingCursor cursor = HashingCursor.of(each);
            cursor.searches = 0;
            cursor.foundRows = 0;
            cursor.otherRows = 0;
            cursor.hashedRows = -1;
        }
        boolean runs = !(running.statement() instanceof Explain);
        running.addToExplanation(
                () -> filters.stream().map(each -> line(each, runs)).collect(Collectors.joining()));
    }

    private static String line(TableFilter filter, boolean hasRun) {
        HashingCursor cursor = HashingCursor.of(filter);
        JoinStep estimate = Objects.requireNonNull(cursor.estimate);
        String name = filter.getTable() instanceof DerivedTable
                        || filter.getTableAlias().equals(filter.getTable().getName())
                ? filter.getTableAlias()
                : filter.getTable().getName() + " " + filter.getTableAlias();
        String text = name + ": estimated " + counts(estimate.foundRows(), estimate.searches())
                + (estimate.hashes() ? " of a hash table" : "")
                + String.format(Locale.ROOT, ", %,.0f kept", estimate.keptRows());
        if (hasRun) {
            text += "; found " + counts(cursor.foundRows, cursor.searches)
                    + (cursor.otherRows <= 0 ? "" : ", read " + Progress.counted(cursor.otherRows, "other", "others"))
                    + (cursor.hashedRows < 0
                            ? ""
                            : ", with a hash table of " + Progress.counted(cursor.hashedRows, "row", "rows"));
        }
        // A name must not end the comment.
        return "\n/* " + text.replace("*/", "* /").replace("/*", "/ *") + " */";
    }

    private static String counts(double rows, double searches) {
        return Progress.counted(Math.round(rows), "row", "rows") + " in "
                + Progress.counted(Math.round(searches), "search", "searches");
    }
}
