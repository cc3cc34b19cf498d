package org.flotilladb.engine.internal.mirror;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.engine.internal.definition.Definition.Name;
import org.flotilladb.engine.internal.h2.CaseFunctions;
import org.flotilladb.engine.internal.h2.DefinitionModes;
import org.h2.engine.Database;
import org.h2.engine.Mode;
import org.h2.mode.DefaultNullOrdering;
import org.h2.schema.Schema;
import org.h2.table.Table;

/**
 * The settings that {@code SET} changes for all sessions of a database, and that H2 keeps only in memory. They remain
 * valid until this process closes the database, also when a new mirror replaces the current one. The catalog stores all
 * other settings. Immutable.
 */
public record DatabaseSettings(
        Mode mode,
        DefaultNullOrdering nullOrdering,
        boolean referentialIntegrity,
        boolean reusesResults,
        boolean overridesFunctions,
        int maxOperationMemory,
        boolean queryStatistics) {

    public static DatabaseSettings of(Database database) {
        return new DatabaseSettings(
                DefinitionModes.original(database.getMode()),
                database.getDefaultNullOrdering(),
                database.getReferentialIntegrity(),
                database.getOptimizeReuseResults(),
                CaseFunctions.allowsOverride(database),
                database.getMaxOperationMemory(),
                database.getQueryStatistics());
    }

    public void applyTo(Database database) {
        if (database.getMode().getEnum() != mode.getEnum()) {
            database.setMode(mode);
        }
        database.setDefaultNullOrdering(nullOrdering);
        database.setReferentialIntegrity(referentialIntegrity);
        database.setOptimizeReuseResults(reusesResults);
        CaseFunctions.allowOverride(database, overridesFunctions);
        database.setMaxOperationMemory(maxOperationMemory);
        if (database.getQueryStatistics() != queryStatistics) {
            database.setQueryStatistics(queryStatistics);
        }
    }

    /**
     * What a mirror passes to its successor.
     *
     * @param first the settings before any SET
     * @param unchecked the tables after {@code ALTER TABLE ... SET REFERENTIAL_INTEGRITY FALSE}
     */
    record Local(DatabaseSettings kept, DatabaseSettings first, List<Name> unchecked) {
        static Local of(CatalogMirror from) {
            List<Name> unchecked = new ArrayList<>();
            for (Schema schema : from.database().getAllSchemas()) {
                for (Table table : schema.getAllTablesAndViews(null)) {
                    if (!table.getCheckForeignKeyConstraints()) {
                        unchecked.add(new Name(schema.getName(), table.getName()));
                    }
                }
            }
            return new Local(DatabaseSettings.of(from.database()), from.firstSettings(), unchecked);
        }

        void applyTo(CatalogMirror to) {
            Database next = to.database();
            kept.applyTo(next);
            // The next mirror may be the first that has recorded settings.
            if (kept.mode.equals(first.mode) && !kept.mode.equals(to.firstSettings().mode)) {
                next.setMode(to.firstSettings().mode);
            }
            if (kept.nullOrdering == first.nullOrdering) {
                next.setDefaultNullOrdering(to.firstSettings().nullOrdering);
            }
            setChecks(to, false);
        }

        /** Gives the mirror of these settings those of a new one. */
        void undoIn(CatalogMirror own) {
            first.applyTo(own.database());
            setChecks(own, true);
        }

        private void setChecks(CatalogMirror mirror, boolean checks) {
            for (Name name : unchecked) {
                Schema schema = mirror.database().findSchema(name.schema());
                Table table = schema == null ? null : schema.findTableOrView(mirror.keeper(), name.name());
                if (table != null) {
                    table.setCheckForeignKeyConstraints(mirror.keeper(), checks, false);
                }
            }
        }
    }
}
