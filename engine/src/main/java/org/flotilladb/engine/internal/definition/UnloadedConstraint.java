package org.flotilladb.engine.internal.definition;

import java.util.HashSet;
import java.util.function.Consumer;
import org.h2.constraint.Constraint;
import org.h2.constraint.ConstraintCheck;
import org.h2.engine.SessionLocal;
import org.h2.expression.ValueExpression;
import org.h2.result.Row;
import org.h2.table.Column;
import org.h2.table.Table;
import org.jspecify.annotations.Nullable;

/**
 * Stands in for a constraint, index or trigger that does not load. It rejects each write that would need the definition, and
 * each copy of the table. Safe for many threads.
 */
public final class UnloadedConstraint extends ConstraintCheck {
    private final UnloadedDefinition unloaded;
    private final Table parent;
    private final Consumer<SessionLocal> onDrop;

    /** @param parent the table to which a foreign key refers; otherwise {@code table} */
    UnloadedConstraint(
            String name, Table table, Table parent, UnloadedDefinition unloaded, Consumer<SessionLocal> onDrop) {
        super(table.getSchema(), unloaded.definition().id(), name, table);
        this.unloaded = unloaded;
        this.parent = parent;
        this.onDrop = onDrop;
        setExpression(ValueExpression.FALSE);
        setComment(unloaded.message());
    }

    /** Throws if a definition that protects the rows of this table has not loaded. TRUNCATE calls no constraint. */
    public static void checkNone(Table table) {
        for (Constraint constraint : table.getConstraints()) {
            if (constraint instanceof UnloadedConstraint standIn) {
                throw standIn.unloaded.error();
            }
        }
    }

    @Override
    public void checkRow(SessionLocal session, Table written, @Nullable Row oldRow, @Nullable Row newRow) {
        if (written == table || oldRow != null) {
            throw unloaded.error();
        }
    }

    @Override
    public String getCreateSQL() {
        return unloaded.definition().sql();
    }

    /** Called by SCRIPT. */
    @Override
    public String getCreateSQLWithoutIndexes() {
        throw unloaded.error();
    }

    @Override
    public String getCreateSQLForCopy(Table copy, String quotedName) {
        throw unloaded.error();
    }

    /** Called by DROP COLUMN, which would drop a constraint without columns. */
    @Override
    public HashSet<Column> getReferencedColumns(Table of) {
        throw unloaded.error();
    }

    @Override
    public void removeChildrenAndResources(SessionLocal session) {
        onDrop.accept(session);
        parent.removeConstraint(this);
        super.removeChildrenAndResources(session);
    }
}
