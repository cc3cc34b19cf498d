package org.flotilladb.engine.internal.h2;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.h2.engine.Database;
import org.h2.engine.SessionLocal;
import org.h2.index.MetaIndex;
import org.h2.result.Row;
import org.h2.result.SearchRow;
import org.h2.schema.Schema;
import org.h2.table.Column;
import org.h2.table.IndexColumn;
import org.h2.table.MetaTable;
import org.h2.table.Table;
import org.h2.value.ValueVarchar;

/** A table of INFORMATION_SCHEMA without {@linkplain HiddenColumn hidden columns}. An index shows their expressions. Safe for many threads. */
public final class ShownColumns extends MetaTable {
    private final MetaTable original;

    private ShownColumns(MetaTable original) {
        super(original.getSchema(), original.getId(), 0);
        this.original = original;
        setObjectName(original.getName());
        setColumns(Arrays.stream(original.getColumns()).map(Column::getClone).toArray(Column[]::new));
        indexColumn = getColumn(identifier("TABLE_NAME")).getColumnId();
        metaIndex = new MetaIndex(this, IndexColumn.wrap(new Column[] {getColumn(indexColumn)}), false);
        setIndexes();
    }

    /** Called when a table is created on a mirror. Only a database with such columns pays for it. */
    @SuppressWarnings("unchecked")
    public static void installFor(SessionLocal session, List<Column> columns) {
        if (columns.stream().anyMatch(each -> HiddenColumn.isName(each.getName()))) {
            Database database = session.getDatabase();
            Schema schema = database.getSchema(database.sysIdentifier("INFORMATION_SCHEMA"));
            Map<String, Table> tables = (Map<String, Table>) H2Methods.META_TABLES.call(schema, false);
            for (String name : List.of("COLUMNS", "INDEX_COLUMNS")) {
                // With CASE_INSENSITIVE_IDENTIFIERS, only get and put of this map ignore the case.
                Table table = tables.get(database.sysIdentifier(name));
                tables.put(
                        database.sysIdentifier(name),
                        table instanceof ShownColumns ? table : new ShownColumns((MetaTable) table));
            }
        }
    }

    @Override
    public ArrayList<Row> generateRows(SessionLocal session, SearchRow first, SearchRow last) {
        ArrayList<Row> rows = original.generateRows(session, first, last);
        int name = getColumn(identifier("COLUMN_NAME")).getColumnId();
        boolean ofIndexes = findColumn(identifier("INDEX_NAME")) != null;
        for (Row row : rows) {
            String column = row.getValue(name).getString();
            if (HiddenColumn.isName(column)) {
                Table table = database.getSchema(row.getValue(indexColumn - 1).getString())
                        .findTableOrView(session, row.getValue(indexColumn).getString());
                HiddenColumn hidden = HiddenColumn.of(table.getColumn(column));
                String shown = hidden == null ? column : ofIndexes ? HiddenColumn.shown(hidden.value()) : null;
                row.setValue(name, shown == null ? null : ValueVarchar.get(shown));
            }
        }
        rows.removeIf(row -> row.getValue(name) == null);
        return rows;
    }

    @Override
    public long getMaxDataModificationId() {
        return original.getMaxDataModificationId();
    }
}
