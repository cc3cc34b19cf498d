package org.flotilladb.engine.internal.h2;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.h2.command.Prepared;
import org.h2.command.ddl.AlterIndexRename;
import org.h2.command.ddl.DropIndex;
import org.h2.command.ddl.SetComment;
import org.h2.constraint.Constraint;
import org.h2.engine.DbObject;
import org.h2.engine.SessionLocal;
import org.h2.index.Index;
import org.h2.schema.Schema;
import org.h2.table.Table;
import org.jspecify.annotations.Nullable;

/**
 * Makes the name of a unique constraint a second name of its index. Hibernate's schema update drops and adds a constraint at each start
 * unless it finds an index with that name, and a duplicate in between loses the constraint permanently. The catalog keeps H2's names, so this
 * also covers the constraints of earlier releases. Stateless.
 */
public final class ConstraintIndexes {

    private static final Pattern GENERATED_CONSTRAINT = Pattern.compile("CONSTRAINT_[0-9A-F]+");
    private static final Pattern GENERATED_INDEX = Pattern.compile(".*_INDEX_[0-9A-F]+");

    private ConstraintIndexes() {}

    /** Returns the names under which the metadata list an index. H2's name is left out only if no user has chosen it. */
    public static List<String> names(Index index) {
        List<String> names = new ArrayList<>();
        for (Constraint constraint : index.getTable().getConstraints()) {
            if (constraint.usesIndex(index) && namesIndex(constraint)) {
                names.add(constraint.getName());
            }
        }
        if (names.isEmpty()
                || !index.getIndexType().getBelongsToConstraint()
                || !GENERATED_INDEX.matcher(index.getName()).matches()) {
            names.add(index.getName());
        }
        return names;
    }

    /** Returns H2's name for the index of a table that has this second name, or else the given name. */
    public static String ownName(Table table, String name) {
        for (Constraint constraint : table.getConstraints()) {
            if (constraint.getName().equals(name) && namesIndex(constraint)) {
                return constraint.getIndex().getName();
            }
        }
        return name;
    }

    private static boolean namesIndex(Constraint constraint) {
        Table table = constraint.getTable();
        return constraint.getConstraintType() == Constraint.Type.UNIQUE
                && !table.isTemporary()
                && hasChosenName(constraint)
                && table.getIndexes().stream()
                        .noneMatch(index -> constraint.getName().equals(index.getName()));
    }

    /** H2 does not record who has named a constraint. But only a name of the user becomes a part of the name of its index. */
    private static boolean hasChosenName(Constraint constraint) {
        return !GENERATED_CONSTRAINT.matcher(constraint.getName()).matches()
                || constraint.getIndex().getName().startsWith(constraint.getName() + "_INDEX_");
    }

    /**
     * Lets a statement on an index accept a second name, and returns what undoes this, or null. DROP INDEX IF EXISTS stays as in H2, where
     * migrations use it before they drop a constraint with that name.
     */
    static @Nullable Runnable resolve(SessionLocal session, Prepared statement) {
        if (statement instanceof DropIndex && !H2Statements.hasIfExists(statement)) {
            return resolve(session, statement, H2Statements.schema(statement), H2Fields.DROPPED_INDEX);
        }
        if (statement instanceof AlterIndexRename) {
            return resolve(
                    session, statement, (Schema) H2Fields.RENAMED_INDEX_SCHEMA.get(statement), H2Fields.RENAMED_INDEX);
        }
        if (statement instanceof SetComment
                && H2Fields.COMMENTED_TYPE.get(statement).equals(DbObject.INDEX)) {
            String schema = Objects.requireNonNullElse(
                    (String) H2Fields.COMMENTED_SCHEMA.get(statement), session.getCurrentSchemaName());
            return resolve(session, statement, session.getDatabase().findSchema(schema), H2Fields.COMMENTED_NAME);
        }
        return null;
    }

    private static @Nullable Runnable resolve(
            SessionLocal session, Prepared statement, @Nullable Schema schema, H2Fields field) {
        String name = (String) field.get(statement);
        Constraint constraint =
                schema == null || schema.findIndex(session, name) != null ? null : schema.findConstraint(session, name);
        if (constraint == null || !namesIndex(constraint)) {
            return null;
        }
        field.set(statement, constraint.getIndex().getName());
        return () -> field.set(statement, name);
    }
}
