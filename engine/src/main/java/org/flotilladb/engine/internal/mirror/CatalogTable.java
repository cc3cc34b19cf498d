package org.flotilladb.engine.internal.mirror;

import java.sql.SQLException;
import java.util.Arrays;
import java.util.Set;
import java.util.function.Consumer;
import org.flotilladb.engine.internal.catalog.DdlStatement;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.definition.Definition;
import org.flotilladb.engine.internal.h2.CreateTableRights;
import org.flotilladb.engine.internal.h2.H2CallContext;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.command.ddl.CreateTableData;
import org.h2.engine.Database;
import org.h2.engine.DbObject;
import org.h2.engine.SessionLocal;
import org.h2.index.Index;
import org.h2.index.IndexType;
import org.h2.message.DbException;
import org.h2.result.Row;
import org.h2.schema.Schema;
import org.h2.table.IndexColumn;
import org.h2.table.Table;

/**
 * The catalog table SYS of H2, with a row for each object. Each write is a change of the catalog. The only exception is
 * the position of a sequence, which H2 stores here when its cached values run out. Safe for many threads.
 */
public final class CatalogTable extends KeySpaceTable {
    private static final int ID_COLUMN = 0;
    private static final int TYPE_COLUMN = 2;
    private static final int SQL_COLUMN = 3;
    /** Objects that can run statements of their own. */
    private static final Set<Integer> USER_CODE = Set.of(DbObject.FUNCTION_ALIAS, DbObject.AGGREGATE, DbObject.TRIGGER);

    private final CatalogMirror mirror;
    private final MirrorCatalog catalog;

    /** @param builtIns adds the objects to a database that definitions can use without defining them */
    public CatalogTable(CreateTableData data, CatalogMirror mirror, Consumer<Database> builtIns) {
        super(data, mirror, 0, CatalogKeys.catalogRows(mirror.databaseId()));
        this.mirror = mirror;
        this.catalog = new MirrorCatalog(mirror, builtIns);
        mirror.setDefiner(this::exclusiveSession);
        mirror.setCatalog(catalog);
    }

    @Override
    public Index addIndex(
            SessionLocal session,
            String name,
            int id,
            IndexColumn[] columns,
            int uniqueColumnCount,
            IndexType type,
            boolean create,
            String comment) {
        return new CatalogIndex(
                super.addIndex(session, name, id, columns, uniqueColumnCount, type, create, comment), catalog);
    }

    /**
     * H2 locks this table exclusively before each change of the catalog. The session then gets the lock on the catalog
     * in the key space, too.
     */
    @Override
    public boolean lock(SessionLocal session, int lockType) {
        CreateTableRights.restore();
        boolean bySystem = session == session.getDatabase().getSystemSession();
        if (bySystem && mirror.complete() && (mirror.sequences().awaitsOnlyValue() || !H2CallContext.inside())) {
            // H2 stores the position of a sequence, which this table ignores. The DDL statement that has the lock may
            // wait for the session that takes a value.
            return false;
        }
        boolean defines = lockType == EXCLUSIVE_LOCK && mirror.complete() && !bySystem;
        if (defines && !super.isLockedExclusivelyBy(session)) {
            if (needsNoLock(session)) {
                return false;
            }
            try {
                mirror.state(session).pass().defines(session);
            } catch (KeySpaceException e) {
                throw SqlErrorConverter.convert(e);
            }
        }
        boolean had = super.lock(session, lockType);
        if (!had && defines) {
            try {
                mirror.state(session).lockCatalog(session);
                if (H2CallContext.changesDomain()) {
                    fenceDomains(session);
                }
            } catch (KeySpaceException e) {
                throw SqlErrorConverter.convert(e);
            }
        }
        return had;
    }

    private boolean needsNoLock(SessionLocal session) {
        DdlStatement ddl = mirror.state(session).pass().ddl();
        boolean local = H2CallContext.concernsLocalTable();
        if (!local && (ddl == null || !ddl.onlyLooks())) {
            return false;
        }
        // H2 has already recorded the session as the owner of the lock.
        session.getDatabase().unlockMeta(session);
        return local || ddl.needsNoLock();
    }

    /**
     * Called by H2 before it writes an altered sequence. If the session has no lock, H2 writes the sequence with the
     * system session, in another transaction than the statement.
     */
    @Override
    public boolean isLockedExclusivelyBy(SessionLocal session) {
        if (!super.isLockedExclusivelyBy(session)
                && mirror.complete()
                && session != session.getDatabase().getSystemSession()
                && !mirror.sequences().awaitsOnlyValue()
                && H2CallContext.altersSequence()) {
            lock(session, EXCLUSIVE_LOCK);
        }
        return super.isLockedExclusivelyBy(session);
    }

    private static void fenceDomains(SessionLocal session) {
        for (Schema schema : session.getDatabase().getAllSchemas()) {
            for (Table table : schema.getAllTablesAndViews(null)) {
                if (table instanceof KeySpaceTable region && hasDomain(region)) {
                    region.fence(session);
                }
            }
        }
    }

    private static boolean hasDomain(KeySpaceTable table) {
        return Arrays.stream(table.getColumns()).anyMatch(column -> column.getDomain() != null);
    }

    /** H2 runs the text of each row when it opens a mirror. Other clients may have written these rows. */
    @Override
    public Row decode(SessionLocal session, long number, byte[] value) {
        Row row = super.decode(session, number, value);
        if (!mirror.complete()) {
            try {
                mirror.owner().guard().check(sql(row), session.getDatabase());
            } catch (SQLException e) {
                throw DbException.convert(e);
            }
        }
        return row;
    }

    @Override
    public void addRow(SessionLocal session, Row row) {
        if (catalog.isLoading(id(row))) {
            return;
        }
        if (type(row) == DbObject.USER && mirror.complete() && mirror.keySpace().isCluster()) {
            AdminPasswords.check(sql(row));
        }
        change(session, row);
        super.addRow(session, row);
        if (isSequence(row)) {
            mirror.sequences().ddl().created(session, id(row), sql(row));
        } else if (mirror.complete() && USER_CODE.contains(type(row))) {
            mirror.sequences().ddl().userCodeCreated();
        }
    }

    @Override
    public void removeRow(SessionLocal session, Row row) {
        change(session, row);
        noteRevocations(session, row);
        super.removeRow(session, row);
        if (isSequence(row)) {
            mirror.sequences().ddl().dropped(session, id(row));
        }
    }

    /** H2 reads the row of a sequence to store its position. This method avoids the request: no row is needed. */
    @Override
    public Row getRow(SessionLocal session, long number) {
        if (!reportsValue(session)) {
            return super.getRow(session, number);
        }
        positionMoved(session, (int) number);
        session.getDatabase().getNextModificationDataId();
        return null;
    }

    private boolean reportsValue(SessionLocal session) {
        if (mirror.sequences() == null) {
            return false;
        }
        return mirror.sequences().awaitsOnlyValue()
                || (H2CallContext.givesValue()
                        && (session != session.getDatabase().getSystemSession() || !H2CallContext.inside()));
    }

    @Override
    public void updateRow(SessionLocal session, Row oldRow, Row newRow) {
        boolean bySystem = session == session.getDatabase().getSystemSession();
        if (isSequence(newRow) && (bySystem ? !H2CallContext.inside() : H2CallContext.givesValue())) {
            positionMoved(session, id(newRow));
            session.getDatabase().getNextModificationDataId();
            return;
        }
        if (!isSequence(newRow) && Definition.areSame(sql(oldRow), sql(newRow)) && !H2CallContext.setsSelectivity()) {
            // A statement that writes no other row has changed nothing, and needs neither a fence nor a new version.
            return;
        }
        change(session, newRow);
        noteRevocations(session, oldRow);
        if (H2CallContext.altersColumns() && catalog.isView(id(newRow))) {
            // H2 has only compiled the view again. Its new text has the types and values of the mode of this process.
            return;
        }
        catalog.checkUpdate(id(newRow), type(newRow), sql(newRow));
        super.updateRow(session, oldRow, newRow);
        if (H2CallContext.analyzes()) {
            analyzed(session, id(newRow));
        }
        if (isSequence(newRow)) {
            mirror.sequences().ddl().altered(session, id(newRow), sql(newRow));
        }
    }

    /**
     * Called when ANALYZE stores a table in the catalog. The catalog does not contain the number of rows, so Flotilla
     * analyzes the table, too.
     */
    private void analyzed(SessionLocal session, int tableId) {
        for (Schema schema : session.getDatabase().getAllSchemasNoMeta()) {
            for (Table table : schema.getAllTablesAndViews(null)) {
                if (table.getId() == tableId && table instanceof KeySpaceTable region) {
                    mirror.owner().statistics().analyze(region);
                }
            }
        }
    }

    private void positionMoved(SessionLocal session, int id) {
        try {
            if (mirror.sequences() != null) {
                mirror.sequences().positionMoved(session, id);
            }
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e);
        }
    }

    private void change(SessionLocal session, Row row) {
        try {
            mirror.changedObjects().add(id(row));
            mirror.state(session).changeCatalog(session);
            catalog.rowWritten(id(row));
            // H2 reuses the last result of a query on INFORMATION_SCHEMA until this number changes.
            session.getDatabase().getNextModificationDataId();
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e);
        }
    }

    private void noteRevocations(SessionLocal session, Row former) {
        if (RevokedRights.arePossible(session)) {
            Definition definition = new Definition(id(former), type(former), sql(former));
            mirror.state(session).schemaChange().revokes(RevokedRights.of(session.getDatabase(), definition));
        }
    }

    private static boolean isSequence(Row row) {
        return type(row) == DbObject.SEQUENCE;
    }

    private static int type(Row row) {
        return row.getValue(TYPE_COLUMN).getInt();
    }

    private static int id(Row row) {
        return row.getValue(ID_COLUMN).getInt();
    }

    private static String sql(Row row) {
        return row.getValue(SQL_COLUMN).getString();
    }
}
