package org.flotilladb.engine.internal.pushdown;

import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.flotilladb.engine.internal.pushdown.PushdownIndex.Matches;
import org.flotilladb.engine.internal.pushdown.PushdownIndex.RowsAhead;
import org.h2.index.Cursor;
import org.h2.result.Row;
import org.h2.result.SearchRow;

/** Returns rows that were read before, and then the rest of their search. Used by the thread of the session. */
final class MatchCursor implements RowsAhead {
    private final Matches matches;
    private final Supplier<Cursor> search;
    private int at = -1;
    private Cursor rest;
    /** The numbers of the rows that the search finds again. A function may have changed their positions. */
    private Set<Long> returned;

    /** @param search finds all rows, from the first one; not needed for complete matches */
    MatchCursor(Matches matches, Supplier<Cursor> search) {
        this.matches = matches;
        this.search = search;
    }

    @Override
    public boolean next() {
        if (rest == null && ++at >= matches.rows().size() && !matches.isComplete()) {
            rest = search.get();
            returned = matches.rows().stream().map(Row::getKey).collect(Collectors.toSet());
        }
        while (rest != null && rest.next()) {
            if (!returned.contains(rest.getSearchRow().getKey())) {
                return true;
            }
        }
        return at < matches.rows().size();
    }

    @Override
    public Row get() {
        return rest != null
                ? rest.get()
                : at < matches.rows().size() ? matches.rows().get(at) : null;
    }

    @Override
    public SearchRow getSearchRow() {
        return rest != null ? rest.getSearchRow() : get();
    }

    @Override
    public List<Row> ahead(int count) {
        if (rest != null) {
            return rest instanceof RowsAhead cursor ? cursor.ahead(count) : List.of();
        }
        int from = Math.min(at + 1, matches.rows().size());
        return matches.rows()
                .subList(from, Math.min(from + count, matches.rows().size()));
    }
}
