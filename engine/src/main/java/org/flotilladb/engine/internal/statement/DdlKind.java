package org.flotilladb.engine.internal.statement;

import java.util.Set;
import org.flotilladb.engine.internal.h2.CommandTree;
import org.flotilladb.engine.internal.h2.H2Statements;
import org.h2.command.CommandInterface;
import org.h2.command.Prepared;
import org.h2.command.ddl.AlterTableAddConstraint;
import org.h2.command.ddl.AlterTableAlterColumn;
import org.h2.command.ddl.AlterTableDropConstraint;
import org.h2.command.ddl.CreateIndex;
import org.h2.command.ddl.CreateRole;
import org.h2.command.ddl.CreateSchema;
import org.h2.command.ddl.CreateSequence;
import org.h2.command.ddl.CreateTable;
import org.h2.command.ddl.CreateTableData;
import org.h2.command.ddl.CreateUser;
import org.h2.command.ddl.DefineCommand;
import org.h2.command.ddl.DropIndex;
import org.h2.command.ddl.DropRole;
import org.h2.command.ddl.DropSchema;
import org.h2.command.ddl.DropSequence;
import org.h2.command.ddl.DropTable;
import org.h2.command.ddl.DropTrigger;
import org.h2.command.ddl.DropUser;
import org.h2.command.ddl.DropView;
import org.h2.command.ddl.TruncateTable;
import org.h2.table.Table;

/** The kinds of statements that may change the catalog. The kind determines how such a statement is run. */
public enum DdlKind {
    /** Changes nothing that other sessions see: it concerns temporary tables of its session, or finds that its table exists. */
    LOCAL,
    /** May find that there is nothing to change. H2 looks for the object before it changes anything. */
    CONDITIONAL,
    /** One DDL statement. H2 commits the open transaction before it, so the session can run it on another mirror. */
    SINGLE,
    /** Several statements, or one whose text is computed: it may or may not commit the open transaction. */
    SCRIPT,
    /** Changes a global temporary table, which exists only in the mirror that the sessions of this process share. */
    SHARED;

    /** For these objects H2 changes nothing before it locks the catalog. */
    private static final Set<Class<?>> CREATED_IF_MISSING = Set.of(
            CreateTable.class,
            CreateSchema.class,
            CreateSequence.class,
            CreateUser.class,
            CreateRole.class,
            CreateIndex.class,
            AlterTableAlterColumn.class);

    private static final Set<Class<?>> DROPPED_IF_PRESENT = Set.of(
            DropTable.class,
            DropSchema.class,
            DropSequence.class,
            DropUser.class,
            DropRole.class,
            DropIndex.class,
            DropView.class,
            DropTrigger.class,
            AlterTableDropConstraint.class);

    static DdlKind of(DefineCommand statement) {
        CreateTableData created = statement instanceof CreateTable ? H2Statements.tableData(statement) : null;
        if (created != null ? createsNoSharedTable(statement, created) : dropsLocalTables(statement)) {
            return LOCAL;
        }
        if (created != null && statement.isTransactional()) {
            return SCRIPT;
        }
        if (created != null && created.globalTemporary) {
            return SHARED;
        }
        boolean looksFirst = (CREATED_IF_MISSING.contains(statement.getClass())
                        && H2Statements.hasIfNotExists(statement))
                || (DROPPED_IF_PRESENT.contains(statement.getClass()) && H2Statements.hasIfExists(statement))
                // TRUNCATE deletes a few rows like DELETE. With RESTART it resets sequences, which changes the catalog.
                || (statement instanceof TruncateTable && !H2Statements.restartsIdentity(statement));
        return looksFirst ? CONDITIONAL : SINGLE;
    }

    /**
     * Returns whether H2 may reject a statement for the name of its object, which it does before it changes anything. Applications that
     * run such statements at each start then need no new mirror for each.
     */
    static boolean looksFirst(DefineCommand statement) {
        return switch (statement) {
            case CreateTable _ -> exists(statement, H2Statements.tableData(statement));
            case AlterTableAlterColumn _ -> H2Statements.existingColumn(statement) != null;
            case CreateSequence _ ->
                H2Statements.schema(statement).findSequence(H2Statements.sequenceName(statement)) != null;
            case CreateIndex _ -> {
                String name = H2Statements.indexName(statement);
                yield name != null && H2Statements.schema(statement).findIndex(statement.getSession(), name) != null;
            }
            case AlterTableAddConstraint constraint -> {
                String name = constraint.getConstraintName();
                yield name != null
                        && H2Statements.schema(statement).findConstraint(statement.getSession(), name) != null;
            }
            default -> DROPPED_IF_PRESENT.contains(statement.getClass());
        };
    }

    private static boolean exists(Prepared createTable, CreateTableData table) {
        return H2Statements.schema(createTable).resolveTableOrView(createTable.getSession(), table.tableName) != null;
    }

    private static boolean createsNoSharedTable(Prepared statement, CreateTableData table) {
        if (!table.temporary && H2Statements.hasIfNotExists(statement)) {
            return exists(statement, table);
        }
        // A foreign key would change the table that it refers to.
        boolean[] refers = {false};
        CommandTree.visit(
                statement,
                part -> refers[0] |= part instanceof AlterTableAddConstraint constraint
                        && constraint.getType() == CommandInterface.ALTER_TABLE_ADD_CONSTRAINT_REFERENTIAL);
        return table.temporary && !table.globalTemporary && !refers[0];
    }

    private static boolean dropsLocalTables(Prepared statement) {
        if (!(statement instanceof DropTable)) {
            return false;
        }
        for (Table table : H2Statements.droppedTables(statement)) {
            boolean isHarmless = table == null
                    ? H2Statements.hasIfExists(statement)
                    : table.isTemporary() && !table.isGlobalTemporary();
            if (!isHarmless) {
                return false;
            }
        }
        return true;
    }
}
