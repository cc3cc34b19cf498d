package org.flotilladb.engine.internal.table;

import java.util.List;
import org.flotilladb.engine.internal.definition.Definition;
import org.flotilladb.engine.internal.h2.H2Statements;
import org.flotilladb.engine.internal.h2.H2Statements.ColumnChange;
import org.flotilladb.engine.internal.statement.StatementText;
import org.h2.command.ddl.AlterTableAddConstraint;
import org.h2.command.ddl.AlterTableAlterColumn;
import org.h2.table.Column;

/** Corrects an ALTER TABLE for columns when H2 locks its table, which is after the check of the rights and before any change. Stateless. */
final class ColumnChanges {
    private ColumnChanges() {}

    /**
     * Lets the statement end without a change if it gives a column its present definition, and returns whether it does. H2 would replace
     * the table if the column has a default, and thereby fail its writers.
     */
    static boolean skipIfUnchanged(AlterTableAlterColumn statement, KeySpaceTable table) {
        ColumnChange change = H2Statements.columnChange(statement);
        Column next = change.changed();
        Column former = next == null ? null : table.findColumn(next.getName());
        boolean isUnchanged = former != null
                && !change.hasUsing()
                && H2Statements.addedConstraints(statement).isEmpty()
                && !next.hasIdentityOptions()
                && Definition.areSame(next.getCreateSQL(), former.getCreateSQL())
                && KeptRows.keepsValues(statement.getSession(), table, next);
        if (isUnchanged) {
            // H2 takes this for ALTER COLUMN IF EXISTS on a missing column.
            statement.setOldColumn(null);
        }
        return isUnchanged;
    }

    /**
     * H2 checks no existing row against a CHECK or REFERENCES within the definition of a column. Its parser gives such a constraint the same
     * flag as one with NOCHECK, so only the tokens tell them apart.
     */
    static void checkExistingRows(AlterTableAlterColumn statement) {
        List<?> added = H2Statements.addedConstraints(statement);
        if (added.isEmpty()
                || new StatementText(statement.getSQL(), statement.getSession().getMode()).hasWord("NOCHECK")) {
            return;
        }
        for (Object each : added) {
            if (each instanceof AlterTableAddConstraint constraint) {
                constraint.setCheckExisting(true);
            }
        }
    }
}
