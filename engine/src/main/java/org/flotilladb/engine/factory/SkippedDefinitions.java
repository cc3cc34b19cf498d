package org.flotilladb.engine.factory;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.flotilladb.engine.internal.h2.H2Sessions;
import org.h2.engine.DbObject;
import org.h2.engine.MetaRecord;
import org.h2.engine.SessionLocal;
import org.h2.index.Cursor;
import org.h2.schema.Schema;
import org.h2.table.Table;

/**
 * Finds what a plain H2 database has not loaded from its file. In read-only mode, H2 skips a definition that fails and
 * reports no error, so an import would lose tables without a message. Stateless.
 */
public final class SkippedDefinitions {
    private static final Set<Integer> TYPES =
            Set.of(DbObject.TABLE_OR_VIEW, DbObject.SEQUENCE, DbObject.CONSTRAINT, DbObject.DOMAIN, DbObject.CONSTANT);

    private SkippedDefinitions() {}

    /** Returns the statements of the file's catalog whose objects do not exist. */
    public static List<String> of(Connection h2) throws SQLException {
        SessionLocal session = H2Sessions.of(h2);
        Set<Integer> loaded = new HashSet<>();
        for (Schema schema : session.getDatabase().getAllSchemasNoMeta()) {
            List<Collection<? extends DbObject>> kinds = List.of(
                    schema.getAllTablesAndViews(null),
                    schema.getAllSequences(),
                    schema.getAllConstraints(),
                    schema.getAllDomains(),
                    schema.getAllConstants());
            kinds.forEach(objects -> objects.forEach(object -> loaded.add(object.getId())));
        }
        List<String> skipped = new ArrayList<>();
        Table catalog = H2Sessions.catalogTable(session.getDatabase());
        Cursor rows = catalog.getScanIndex(session).find(session, null, null, false);
        while (rows.next()) {
            MetaRecord record = new MetaRecord(rows.get());
            if (TYPES.contains(record.getObjectType()) && !loaded.contains(record.getId())) {
                skipped.add(record.getSQL());
            }
        }
        return skipped;
    }
}
