package org.flotilladb.engine.internal.h2;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.h2.constraint.Constraint;
import org.h2.engine.Database;
import org.h2.engine.DbObject;
import org.h2.engine.Right;
import org.h2.engine.RightOwner;
import org.h2.engine.SessionLocal;
import org.h2.schema.Schema;
import org.h2.schema.SchemaObject;
import org.h2.table.Table;
import org.h2.table.TableSynonym;
import org.h2.table.TableView;

/**
 * Takes objects out of a database of H2, and lets it load others as it does when it starts. Except in {@link #dropTemporary}, none of
 * H2's code for DROP runs, so no row is touched, and an open result keeps its table. No statement may run meanwhile. Stateless.
 */
public final class LoadedObjects {
    private LoadedObjects() {}

    /** Returns the stored objects in some schemas and outside of schemas, without the settings. */
    public static List<DbObject> of(Database database, Collection<Schema> schemas) {
        ArrayList<SchemaObject> inSchemas = new ArrayList<>();
        schemas.forEach(schema -> schema.getAll(inSchemas));
        List<DbObject> all = new ArrayList<>(inSchemas);
        all.addAll(schemas);
        all.addAll(database.getAllUsersAndRoles());
        all.addAll(database.getAllRights());
        all.addAll(database.getAllComments());
        all.removeIf(object -> object.getId() <= 0 || (object.isTemporary() && !(object instanceof Right)));
        return all;
    }

    /** Removes objects, and the references that their dependencies have to them. The caller includes all that depend on them. */
    public static void remove(Database database, Collection<DbObject> objects) {
        for (DbObject object : objects) {
            if (object instanceof SchemaObject inSchema) {
                inSchema.getSchema().remove(inSchema);
                unlink(inSchema);
            } else {
                ((Map<?, ?>) H2Methods.OBJECTS_OF_TYPE.call(database, object.getType())).remove(object.getName());
            }
        }
        if (objects.stream().anyMatch(Right.class::isInstance)) {
            removeLostRights(database);
        }
    }

    private static void unlink(SchemaObject object) {
        if (object instanceof Constraint constraint && constraint.getTable() != null) {
            constraint.getTable().removeConstraint(constraint);
            constraint.getRefTable().removeConstraint(constraint);
        } else if (object instanceof TableView view && view.getTables() != null) {
            view.getTables().forEach(table -> table.removeDependentView(view));
        } else if (object instanceof TableSynonym synonym && synonym.getSynonymFor() instanceof Table table) {
            table.removeSynonym(synonym);
        }
    }

    /** Drops global temporary tables, whose rows H2 has. Their stored views, grants and synonyms are only taken out. */
    public static void dropTemporary(Database database, List<Table> tables) {
        load(
                database,
                () -> tables.forEach(table -> {
                    remove(database, List.copyOf(table.getDependentViews()));
                    table.getSchema().remove(table);
                    table.removeChildrenAndResources(database.getSystemSession());
                }));
    }

    /** Leaves each user and role only the rights that the database has. H2 gives a right to its user before it stores it. */
    public static void removeLostRights(Database database) {
        Map<?, ?> rights = (Map<?, ?>) H2Methods.OBJECTS_OF_TYPE.call(database, DbObject.RIGHT);
        // The rights on the tables of Flotilla itself are not stored.
        Predicate<Object> isLost =
                each -> each instanceof Right right && right.getId() > 0 && rights.get(right.getName()) != right;
        for (RightOwner owner : database.getAllUsersAndRoles()) {
            for (H2Fields field : List.of(H2Fields.GRANTED_RIGHTS, H2Fields.GRANTED_ROLES)) {
                if (field.get(owner) instanceof Map<?, ?> granted) {
                    granted.values().removeIf(isLost);
                }
            }
        }
    }

    /** Frees the names that a failed statement has reserved for its constraints and indexes. */
    public static void freeNames(Schema schema) {
        ((Set<?>) H2Fields.RESERVED_NAMES.get(schema)).clear();
    }

    /** Returns the ids that no new object gets. The caller may change them. */
    public static BitSet usedIds(Database database) {
        return (BitSet) H2Fields.USED_IDS.get(database);
    }

    /** Whether a session has objects, or will free the ids of objects, which another process may have given to its own. */
    public static boolean areHeldBy(SessionLocal session) {
        return !session.getLocalTempTables().isEmpty() || H2Fields.FREED_IDS.get(session) != null;
    }

    /** Runs a loader in the state that H2 has when it starts: it then stores no definition and checks no row. */
    public static void load(Database database, Runnable loader) {
        SessionLocal session = database.getSystemSession();
        session.lock();
        H2Fields.IS_STARTING.set(database, true);
        try {
            loader.run();
            session.commit(true);
        } finally {
            H2Fields.IS_STARTING.set(database, false);
            session.unlock();
            CommandListener.forgetPlans(database);
        }
    }
}
