package org.flotilladb.engine.internal.table;

import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.internal.definition.Definition;
import org.flotilladb.engine.internal.h2.H2CallContext;
import org.flotilladb.engine.internal.h2.H2Statements;
import org.flotilladb.engine.internal.h2.H2Statements.ColumnChange;
import org.h2.api.ErrorCode;
import org.h2.command.CommandInterface;
import org.h2.command.ddl.AlterTableAddConstraint;
import org.h2.command.ddl.AlterTableAlterColumn;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;
import org.h2.table.Column;

/** Corrects an ALTER TABLE for columns when H2 locks its table, which is after the check of the rights and before any change. Stateless. */
final class ColumnChanges {
    private ColumnChanges() {}

    /**
     * Throws if the statement adds a column that exists, or returns true with IF NOT EXISTS. H2 would first lock the table and begin its
     * copy.
     */
    static boolean addsExistingColumn(AlterTableAlterColumn statement) {
        String existing = H2Statements.existingColumn(statement);
        if (existing != null && !H2Statements.hasIfNotExists(statement)) {
            throw DbException.get(ErrorCode.DUPLICATE_COLUMN_NAME_1, existing);
        }
        return existing != null;
    }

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
                && isSame(statement.getSession(), table, former, next);
        if (isUnchanged) {
            // H2 takes this for ALTER COLUMN IF EXISTS on a missing column.
            statement.setOldColumn(null);
        }
        return isUnchanged;
    }

    private static boolean isSame(SessionLocal session, KeySpaceTable table, Column former, Column next) {
        if (H2Statements.continuesIdentity(next, former)) {
            // Only SET DATA TYPE does so, and it keeps all but the type.
            return next.getType().equals(former.getType()) && Objects.equals(next.getDomain(), former.getDomain());
        }
        return !next.hasIdentityOptions()
                && !H2CallContext.setsSelectivity()
                && Definition.areSame(next.getCreateSQL(), former.getCreateSQL())
                && KeptRows.keepsValues(session, table, next);
    }

    /** H2 checks no existing row against a CHECK or REFERENCES within the definition of a column. */
    static void checkExistingRows(AlterTableAlterColumn statement) {
        List<AlterTableAddConstraint> constraints = H2Statements.addedConstraints(statement).stream()
                .filter(AlterTableAddConstraint.class::isInstance)
                .map(AlterTableAddConstraint.class::cast)
                .filter(each -> each.getType() == CommandInterface.ALTER_TABLE_ADD_CONSTRAINT_CHECK
                        || each.getType() == CommandInterface.ALTER_TABLE_ADD_CONSTRAINT_REFERENTIAL)
                .toList();
        BitSet unchecked = constraints.isEmpty() ? new BitSet() : withNoCheck(statement.getSQL());
        for (int i = 0; i < constraints.size(); i++) {
            constraints.get(i).setCheckExisting(!unchecked.get(i));
        }
    }

    /** Returns the positions of those checks and foreign keys that end with NOCHECK. H2's parser gives the others within a column the same flag. */
    private static BitSet withNoCheck(String sql) {
        BitSet found = new BitSet();
        List<SqlToken> tokens = SqlToken.code(sql);
        int count = 0;
        int depth = 0;
        for (int i = 0; i < tokens.size(); i++) {
            SqlToken token = tokens.get(i);
            SqlToken next = SqlToken.at(tokens, i + 1);
            depth += token.is("(") ? 1 : token.is(")") ? -1 : 0;
            if (depth == 1 && ((token.is("CHECK") && next.is("(")) || token.is("REFERENCES"))) {
                count++;
            } else if (depth == 1 && count > 0 && token.is("NOCHECK") && (next.is(",") || next.is(")"))) {
                found.set(count - 1);
            }
        }
        return found;
    }
}
