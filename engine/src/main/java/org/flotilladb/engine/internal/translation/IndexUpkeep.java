package org.flotilladb.engine.internal.translation;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.flotilladb.engine.TokenList;
import org.flotilladb.engine.internal.codec.KeyCodec;
import org.flotilladb.engine.internal.h2.H2Statements;
import org.flotilladb.engine.internal.h2.HiddenColumn;
import org.h2.command.ddl.AlterTableAlterColumn;
import org.h2.engine.SessionLocal;
import org.h2.index.Index;
import org.h2.message.DbException;
import org.h2.schema.Schema;
import org.h2.table.Column;
import org.h2.table.Table;
import org.h2.util.HasSQL;
import org.jspecify.annotations.Nullable;

/** Lets the hidden columns of an index go with it, and with the columns that they read. Stateless. */
final class IndexUpkeep {
    private IndexUpkeep() {}

    /** Returns null unless the statement concerns such an index. */
    static @Nullable Translation translate(SessionLocal session, TokenList in) {
        int name = in.is(2, "IF", "EXISTS") ? 4 : 2;
        if (!in.at(name).isName() || !(in.is(0, "DROP", "INDEX") || in.is(0, "ALTER", "TABLE"))) {
            return null;
        }
        int end = in.nameEnd(name);
        if (in.is(0, "DROP")) {
            Schema schema = session.getDatabase()
                    .findSchema(
                            end - name > 1 ? Catalog.stored(session, in.at(end - 3)) : session.getCurrentSchemaName());
            Index index = schema == null ? null : schema.findIndex(session, Catalog.stored(session, in.at(end - 1)));
            return index == null || HiddenColumn.of(index.getColumns()).isEmpty()
                    ? null
                    : dropped(index.getTable(), List.of(index), List.of());
        }
        Table table;
        try {
            table = Catalog.table(session, in.part(name, end));
        } catch (DbException e) {
            // H2 knows whether a missing table is an error.
            return null;
        }
        return HiddenColumn.of(table.getColumns()).isEmpty() ? null : altered(session, table, in, end);
    }

    private static @Nullable Translation altered(SessionLocal session, Table table, TokenList in, int action) {
        if (in.is(action, "DROP") && !in.isIn(action + 1, Set.of("CONSTRAINT", "PRIMARY", "FOREIGN", "INDEX"))) {
            return withoutColumns(session, table, in.part(action + 1, in.size()));
        }
        if (in.isIn(action, Set.of("ALTER", "MODIFY", "CHANGE"))
                && session.prepare(in.text()) instanceof AlterTableAlterColumn alter) {
            Column next = H2Statements.columnChange(alter).changed();
            Column old = table.findColumn(Catalog.stored(
                    session,
                    in.at(action
                            + (in.is(action + 1, "COLUMN") ? 2 : 1)
                            + (in.has("COLUMN", "IF", "EXISTS") ? 2 : 0))));
            List<Index> indexes = old == null || next == null || keepsValues(table, old, next)
                    ? List.of()
                    : indexesOf(table, List.of(old), false);
            if (!indexes.isEmpty()) {
                throw Refusals.of(
                        "Another kind of type for a column in an expression of the index "
                                + indexes.getFirst().getTraceSQL(),
                        "drop the index first, and create it again afterwards");
            }
        }
        return null;
    }

    /** @param in the tokens after DROP. H2 reports any other form than a list of names */
    private static @Nullable Translation withoutColumns(SessionLocal session, Table table, TokenList in) {
        int start = in.is(0, "COLUMN") ? 1 : 0;
        boolean mayLack = in.is(start, "IF", "EXISTS");
        start += mayLack ? 2 : 0;
        int parentheses = in.is(start, "(") && in.next(start) == in.size() ? 1 : 0;
        List<TokenList> items = in.split(start + parentheses, in.size() - parentheses, ",");
        if (!items.stream().allMatch(each -> each.size() == 1 && each.at(0).isName())) {
            return null;
        }
        List<Column> columns = items.stream()
                .map(each -> table.getColumn(Catalog.stored(session, each.at(0)), mayLack))
                .filter(Objects::nonNull)
                .toList();
        List<Index> indexes = indexesOf(table, columns, true);
        return indexes.isEmpty() ? null : dropped(table, indexes, columns);
    }

    /** A condition gives a boolean for each type of whole numbers. */
    private static boolean keepsValues(Table table, Column old, Column next) {
        int type = next.getType().getValueType();
        return type == old.getType().getValueType()
                || (KeyCodec.isWhole(type)
                        && KeyCodec.isWhole(old.getType().getValueType())
                        && HiddenColumn.of(table.getColumns()).stream()
                                .noneMatch(each -> each.value() != null && each.reads(old)));
    }

    /** @param alsoAsKey whether a column counts that is a key beside hidden ones */
    private static List<Index> indexesOf(Table table, List<Column> columns, boolean alsoAsKey) {
        return table.getIndexes().stream()
                .filter(index -> !index.getIndexType().isScan()
                        && HiddenColumn.of(index.getColumns()).stream()
                                .anyMatch(hidden -> columns.stream()
                                        .anyMatch(each ->
                                                hidden.reads(each) || (alsoAsKey && index.getColumnIndex(each) >= 0))))
                .toList();
    }

    private static Translation dropped(Table table, List<Index> indexes, List<Column> others) {
        List<String> steps = new ArrayList<>();
        Set<Column> columns = new LinkedHashSet<>();
        for (Index index : indexes) {
            steps.add("DROP INDEX " + index.getSQL(HasSQL.DEFAULT_SQL_FLAGS));
            HiddenColumn.of(index.getColumns()).forEach(each -> columns.add(each.column()));
        }
        columns.addAll(others);
        steps.add("ALTER TABLE " + table.getSQL(HasSQL.DEFAULT_SQL_FLAGS) + " DROP COLUMN "
                + Column.writeColumns(new StringBuilder(), columns.toArray(Column[]::new), HasSQL.DEFAULT_SQL_FLAGS));
        return Translation.ofSteps(steps);
    }
}
