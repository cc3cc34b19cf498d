package org.flotilladb.engine.internal.mirror;

import org.flotilladb.engine.internal.h2.CaseFunctions;
import org.flotilladb.engine.internal.h2.DefinitionModes;
import org.h2.engine.Database;
import org.h2.engine.Mode;
import org.h2.engine.SessionLocal;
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

    /** Copies the settings to another mirror, and also {@code ALTER TABLE ... SET REFERENTIAL_INTEGRITY FALSE}. */
    static void copy(CatalogMirror from, CatalogMirror to) {
        Database old = from.database();
        Database next = to.database();
        if (old == null || next == null) {
            return;
        }
        DatabaseSettings kept = of(old);
        kept.applyTo(next);
        // The next mirror may be the first that has recorded settings.
        if (kept.mode.equals(from.firstSettings().mode) && !kept.mode.equals(to.firstSettings().mode)) {
            next.setMode(to.firstSettings().mode);
        }
        if (kept.nullOrdering == from.firstSettings().nullOrdering) {
            next.setDefaultNullOrdering(to.firstSettings().nullOrdering);
        }
        SessionLocal keeper = to.keeper();
        for (Schema schema : old.getAllSchemas()) {
            Schema same = next.findSchema(schema.getName());
            for (Table table : schema.getAllTablesAndViews(null)) {
                Table copy = table.getCheckForeignKeyConstraints() || same == null
                        ? null
                        : same.findTableOrView(keeper, table.getName());
                if (copy != null) {
                    copy.setCheckForeignKeyConstraints(keeper, false, false);
                }
            }
        }
    }
}
