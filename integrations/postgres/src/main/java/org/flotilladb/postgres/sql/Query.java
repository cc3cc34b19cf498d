package org.flotilladb.postgres.sql;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A translated query. The text of a SELECT is put together last, because its surroundings may convert its columns.
 *
 * @param labels the names of its columns in the translation
 * @param head the text before the columns; for a query of another form, all its text
 * @param tail null for a query of another form
 * @param isSimple whether it has the same rows if its columns are converted in place
 */
record Query(
        List<Term> columns,
        List<String> labels,
        String head,
        @Nullable String tail,
        boolean isSimple) {
    interface Conversion {
        String apply(int index, Term column) throws SQLException;
    }

    /** A query whose text is complete. */
    static Query of(String sql, List<Term> columns, List<String> labels) {
        List<Term> outside = IntStream.range(0, columns.size())
                .mapToObj(i -> columns.get(i).at(labels.get(i)))
                .toList();
        return new Query(outside, labels, sql, null, false);
    }

    Query between(String before, String after) {
        return tail == null
                ? new Query(columns, labels, before + head + after, null, false)
                : new Query(columns, labels, before + head, tail + after, isSimple && after.isEmpty());
    }

    /** The same query with other names for its columns. */
    Query labeled(StatementInput to, List<String> names) {
        Query select = tail == null ? enclosed(to) : this;
        return new Query(select.columns, names, select.head, select.tail, select.isSimple);
    }

    String sql(StatementInput to) throws SQLException {
        return converted(to, (_, column) -> to.casts.closed(column).selected());
    }

    String converted(StatementInput to, Conversion conversion) throws SQLException {
        List<String> items = new ArrayList<>();
        boolean isInPlace = true;
        for (Term column : columns) {
            items.add(conversion.apply(items.size(), column));
            isInPlace &= isSimple || column.isOpen() || items.getLast().equals(column.selected());
        }
        return to.counted(isInPlace ? text(items) : enclosed(to).converted(to, conversion));
    }

    /** A simple query with the same rows. Its open columns are constants, so they move out. */
    Query enclosed(StatementInput to) {
        String alias = to.label();
        List<Term> outside = IntStream.range(0, columns.size())
                .mapToObj(i -> columns.get(i).isOpen()
                        ? columns.get(i)
                        : columns.get(i).at(alias + "." + labels.get(i)))
                .toList();
        String inner = text(columns.stream()
                .map(column -> column.isOpen() ? "0" : column.selected())
                .toList());
        return new Query(outside, labels, "SELECT", " FROM (" + inner + ") " + alias, true);
    }

    private String text(List<String> items) {
        return tail == null
                ? head
                : IntStream.range(0, items.size())
                        .mapToObj(i -> items.get(i) + " AS " + labels.get(i))
                        .collect(Collectors.joining(", ", head + " ", tail));
    }
}
