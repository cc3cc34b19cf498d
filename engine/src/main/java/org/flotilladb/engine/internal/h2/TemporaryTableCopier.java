package org.flotilladb.engine.internal.h2;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.engine.internal.codec.RowCodec;
import org.h2.command.Command;
import org.h2.constraint.Constraint;
import org.h2.engine.Database;
import org.h2.engine.SessionLocal;
import org.h2.index.Cursor;
import org.h2.index.Index;
import org.h2.result.Row;
import org.h2.schema.Schema;
import org.h2.table.Column;
import org.h2.table.Table;
import org.h2.table.TableType;
import org.h2.util.HasSQL;

/**
 * Copies temporary tables with their committed rows from one mirror to another. Such tables exist only in the memory of
 * H2. Stateless.
 */
public final class TemporaryTableCopier {
    private static final String GENERATED_NAME = "CONSTRAINT_";

    private TemporaryTableCopier() {}

    /** Returns the global temporary tables of a mirror. */
    public static List<Table> global(Database database) {
        List<Table> found = new ArrayList<>();
        for (Schema schema : database.getAllSchemas()) {
            for (Table table : schema.getAllTablesAndViews(null)) {
                if (table.isTemporary() && table.isGlobalTemporary() && table.getTableType() == TableType.TABLE) {
                    found.add(table);
                }
            }
        }
        return found;
    }

    /** Returns whether all temporary tables of a session can be copied. */
    public static boolean canCopy(List<Table> tables) {
        return tables.stream().allMatch(table -> table.getTableType() == TableType.TABLE);
    }

    /**
     * Creates tables in another mirror, in the order of their creation, and copies their rows.
     *
     * @param from reads the rows
     * @param to a session of the other mirror without a transaction
     */
    public static void copy(List<Table> tables, SessionLocal from, SessionLocal to) {
        List<Table> inOrder = new ArrayList<>(tables);
        inOrder.sort((a, b) -> Integer.compare(a.getId(), b.getId()));
        List<String> constraints = new ArrayList<>();
        for (Table table : inOrder) {
            // The parser checks the user's present rights for the subqueries of the definition.
            Command create = to.prepareLocal(table.getCreateSQL());
            try (CreateTableRights rights = CreateTableRights.raise(to)) {
                create.executeUpdate(null);
            }
            Table copy =
                    to.getDatabase().getSchema(table.getSchema().getName()).resolveTableOrView(to, table.getName());
            for (Column column : table.getColumns()) {
                // A setting such as MODE may have changed, and with it the meaning of the type's name.
                copy.getColumn(column.getColumnId()).setType(column.getType());
            }
            copy.setOnCommitDrop(table.getOnCommitDrop());
            copy.setOnCommitTruncate(table.getOnCommitTruncate());
            copyRows(table, from, copy, to);
            for (Index index : table.getIndexes()) {
                String sql = index.getCreateSQL();
                if (sql != null && !index.getIndexType().getBelongsToConstraint()) {
                    run(to, sql);
                }
            }
            for (Constraint constraint : table.getConstraints()) {
                if (constraint.getTable() == table && constraint.getConstraintType() != Constraint.Type.DOMAIN) {
                    constraints.add(addingSql(constraint));
                }
            }
        }
        // All tables to which they refer exist now.
        constraints.stream().filter(sql -> sql != null).forEach(sql -> run(to, sql));
        to.commit(true);
    }

    /**
     * Removes a generated name. H2 may give the constraints of two local tables the same name, and would reject the
     * second one.
     */
    private static String addingSql(Constraint constraint) {
        String sql = constraint.getCreateSQLWithoutIndexes();
        return sql == null || !constraint.getName().startsWith(GENERATED_NAME)
                ? sql
                : sql.replace(" CONSTRAINT " + constraint.getSQL(HasSQL.DEFAULT_SQL_FLAGS), "");
    }

    private static void run(SessionLocal session, String sql) {
        session.prepareLocal(sql).executeUpdate(null);
    }

    private static void copyRows(Table table, SessionLocal from, Table copy, SessionLocal to) {
        Column[] columns = table.getColumns();
        Cursor cursor = table.getScanIndex(from).find(from, null, null, false);
        while (cursor.next()) {
            Row row = copy.getTemplateRow();
            for (int i = 0; i < columns.length; i++) {
                row.setValue(i, RowCodec.detached(cursor.get().getValue(i)));
            }
            copy.addRow(to, row);
        }
        to.commit(true);
    }
}
