package org.flotilladb.engine.internal.table;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.stream.StreamSupport;
import org.flotilladb.engine.JobInserts;
import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.engine.internal.catalog.KeyRangeRemoval;
import org.flotilladb.engine.internal.catalog.RowNumbers;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.RowLayout;
import org.flotilladb.engine.internal.codec.StoredRow;
import org.flotilladb.engine.internal.definition.UnloadedConstraint;
import org.flotilladb.engine.internal.h2.ConstraintIndexes;
import org.flotilladb.engine.internal.h2.CopiedDefinitions;
import org.flotilladb.engine.internal.h2.CreateTableRights;
import org.flotilladb.engine.internal.h2.H2CallContext;
import org.flotilladb.engine.internal.h2.PlanParts;
import org.flotilladb.engine.internal.h2.QueryStreams;
import org.flotilladb.engine.internal.h2.ReadExplanations;
import org.flotilladb.engine.internal.h2.RunningCommand;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.h2.StatementEffects;
import org.flotilladb.engine.internal.h2.Upsert;
import org.flotilladb.engine.internal.plan.Planner;
import org.flotilladb.engine.internal.plan.SampledTable;
import org.flotilladb.engine.internal.statistics.LiveStatistics;
import org.flotilladb.engine.internal.statistics.PlannerStatistics;
import org.flotilladb.engine.internal.statistics.SampleReader;
import org.flotilladb.engine.internal.statistics.TableSample;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.h2.api.Trigger;
import org.h2.command.ddl.CreateTableData;
import org.h2.constraint.Constraint;
import org.h2.constraint.ConstraintUnique;
import org.h2.engine.Database;
import org.h2.engine.DbObject;
import org.h2.engine.Right;
import org.h2.engine.SessionLocal;
import org.h2.index.Index;
import org.h2.index.IndexType;
import org.h2.result.LocalResult;
import org.h2.result.Row;
import org.h2.result.SearchRow;
import org.h2.schema.MetaSchema;
import org.h2.schema.Schema;
import org.h2.schema.TriggerObject;
import org.h2.table.Column;
import org.h2.table.IndexColumn;
import org.h2.table.Table;
import org.h2.table.TableBase;
import org.h2.table.TableType;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueBigint;

/**
 * A table of H2 whose rows and index entries are keys of the key space. The key of a row ends with its number: the primary key if that is
 * one whole number, otherwise a number from a counter.
 *
 * <p>A mirror has one object for each table, which all its sessions use. So it keeps nothing of a transaction: that is in {@link
 * SessionState}. It passes the calls of H2 on: reads to its indexes, the steps of a change to {@link TableChanges}, writes to {@link
 * TableWriter}, and locks to {@link RowLocker} and {@link TableLocker}. Safe for many threads.
 */
public class KeySpaceTable extends TableBase
        implements TableRows, InsertChecks.Target, QueryStreams.StreamTarget, SampledTable, PlanParts.PlannedTable {
    private final MirrorContext mirror;
    private final Database h2;
    private final long physicalId;
    private final byte[] rowsPrefix;
    private final byte[] prefix;
    private final RowLayout layout;
    private final RowIndex rows;
    private final List<Index> indexes = new ArrayList<>();
    private final IndexFactory indexFactory;
    private final TableLocker locker;
    private final TableWriter writer;
    private final RowLocker rowLocker = new RowLocker(this);
    private final TableChanges changes;
    private final RowNumbers numbers;
    private final LiveStatistics statistics;
    private final PlannerStatistics plannerStatistics;

    private final ForeignKeyLocks references;
    private final RowSequences rowSequences;
    private final RowLobs lobs;
    private TypeInfo[] types;
    private Column rowIdColumn;

    public KeySpaceTable(CreateTableData data, MirrorContext mirror, long physicalId) {
        this(data, mirror, physicalId, CatalogKeys.rows(mirror.databaseId(), physicalId));
    }

    public KeySpaceTable(CreateTableData data, MirrorContext mirror, long physicalId, byte[] rowsPrefix) {
        super(data);
        this.mirror = mirror;
        this.h2 = data.session.getDatabase();
        this.physicalId = physicalId;
        this.rowsPrefix = rowsPrefix;
        this.prefix = CatalogKeys.tablePrefix(mirror.databaseId(), physicalId);
        this.layout = physicalId == 0 ? RowLayout.PLAIN : RowLayout.of(data.tableEngineParams);
        this.numbers = mirror.tableResources().rowNumbers(physicalId);
        this.statistics = mirror.tableResources().statistics().of(physicalId);
        this.indexFactory = new IndexFactory(this, h2);
        this.references = new ForeignKeyLocks(this);
        this.writer = new TableWriter(this, h2, data.tableEngineParams, statistics, references);
        this.changes = new TableChanges(this, writer, rowLocker, references);
        this.locker = new TableLocker(this, mirror, h2, writer.job());
        this.rowSequences = mirror.rowSequences(this);
        this.lobs = new RowLobs(this, mirror.lobs());
        rows = new RowIndex(this, getId());
        indexes.add(rows);
        this.plannerStatistics = new PlannerStatistics(statistics, columns, layout);
        mirror.observer().created(this);
    }

    /** Returns the tables of a session's database whose rows are in the key space, without the catalog itself. */
    public static List<KeySpaceTable> all(SessionLocal session) {
        List<KeySpaceTable> found = new ArrayList<>();
        for (Schema schema : session.getDatabase().getAllSchemas()) {
            if (schema instanceof MetaSchema) {
                continue;
            }
            for (Table table : schema.getAllTablesAndViews(null)) {
                if (table instanceof KeySpaceTable regionTable) {
                    found.add(regionTable);
                }
            }
        }
        return found;
    }

    public MirrorContext mirror() {
        return mirror;
    }

    /** Returns the name with the schema, for messages. */
    public String qualifiedName() {
        return getSchema().getName() + "." + getName();
    }

    @Override
    public long physicalId() {
        return physicalId;
    }

    /** Returns the common prefix of the keys of all rows. */
    public byte[] rowsPrefix() {
        return rowsPrefix;
    }

    @Override
    public byte[] prefix() {
        return prefix;
    }

    @Override
    public byte[] rowKey(long number) {
        return KeyBytes.withSigned(rowsPrefix, number);
    }

    public long rowNumber(byte[] rowKey) {
        return KeyBytes.signedAt(rowKey, rowsPrefix.length);
    }

    public RowIndex rowIndex() {
        return rows;
    }

    @Override
    public TypeInfo[] types() {
        TypeInfo[] known = types;
        if (known == null) {
            known = new TypeInfo[columns.length];
            for (int i = 0; i < known.length; i++) {
                known[i] = columns[i].getType();
            }
            types = known;
        }
        return known;
    }

    @Override
    public RowLayout layout() {
        return layout;
    }

    @Override
    public Row decode(SessionLocal session, long number, byte[] value) {
        if (ShortcutProbe.isInstalled() && physicalId != 0) {
            state(session).probeRead(session);
        }
        return new StoredRow(number, value, types(), layout, session, mirror.lobs());
    }

    @Override
    public StatementTransaction transaction(SessionLocal session) {
        try {
            SessionLocal reader = physicalId == 0 ? session : RunningCommand.readerFor(session);
            StatementTransaction transaction = mirror.state(reader).transaction(reader, this);
            ReadExplanations.note(this, prefix, transaction);
            return transaction;
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e);
        }
    }

    /** Returns the position in the write buffer up to which the current statement sees writes of this table, or -1 for all. */
    long readsUpTo(SessionLocal session, StatementTransaction transaction) {
        RunningCommand running = RunningCommand.of(session);
        long mark = running == null ? -1 : running.readsUpTo(this, transaction);
        return mark < 0 || state(session).schemaChange() != null ? -1 : mark;
    }

    SessionState state(SessionLocal session) {
        return mirror.state(session);
    }

    void wrote(SessionLocal session) {
        mirror.state(session).wrote(session);
    }

    // ---- rows -------------------------------------------------------------------------------------------------------

    /** Runs writes that belong together. If one of them fails, all are undone. */
    void write(SessionLocal session, Runnable writes) {
        writer.write(session, writes);
    }

    @Override
    public void addRow(SessionLocal session, Row row) {
        if (Upsert.of(session, this) instanceof Upsert clause) {
            clause.addOrUpdate(row, () -> add(session, row));
        } else {
            add(session, row);
        }
    }

    private void add(SessionLocal session, Row row) {
        state(session).checks().inserts(row);
        changes.afterEarlierRows(session, () -> writer.add(session, row));
        state(session).countRows(statistics, 1, 1);
    }

    /** Returns whether an insert only stores its row and the index entries. */
    public boolean insertsPlainly() {
        return physicalId != 0
                && writer.job() == 0
                && !hasInsertTrigger()
                && StreamSupport.stream(getConstraints().spliterator(), false)
                        .allMatch(each -> each.getTable() != this || each instanceof ConstraintUnique);
    }

    /** Inserts rows into a table that {@link #insertsPlainly}, and has no index entries. See {@link org.flotilladb.engine.keyspace.KeyTransaction#insertRun}. */
    public void insertRun(SessionLocal session, List<JobInserts.EncodedRow> encoded) {
        session.getUser().checkTableRight(this, Right.INSERT);
        lock(session, WRITE_LOCK);
        writer.addRun(session, encoded);
        state(session).countRows(statistics, encoded.size(), encoded.size());
    }

    @Override
    public boolean fireBeforeRow(SessionLocal session, Row oldRow, Row newRow) {
        return changes.fire(session, () -> super.fireBeforeRow(session, oldRow, newRow))
                || changes.takes(session, oldRow, newRow);
    }

    /** Makes H2 pass each row to {@link #fireBeforeRow}, also without constraints and triggers. */
    @Override
    public boolean fireRow() {
        return true;
    }

    @Override
    public void fireAfterRow(SessionLocal session, Row oldRow, Row newRow, boolean rollback) {
        if (rollback || oldRow != null || !state(session).checks().postponesReferences(session, this, newRow)) {
            changes.fire(session, () -> {
                super.fireAfterRow(session, oldRow, newRow, rollback);
                return true;
            });
        }
    }

    @Override
    public void checkReferences(SessionLocal session, Row row) {
        RunningCommand.seeingAllWrites(session, () -> {
            super.fireAfterRow(session, null, row, false);
            return true;
        });
    }

    @Override
    public boolean hasInsertTrigger() {
        return StatementEffects.hasTrigger(this, Trigger.INSERT);
    }

    @Override
    public InsertChecks.Parents references() {
        return references;
    }

    @Override
    public void removeRow(SessionLocal session, Row row) {
        changes.removeRow(session, row);
    }

    @Override
    public void updateRow(SessionLocal session, Row oldRow, Row newRow) {
        rowLocker.checkNotWritten(session, oldRow);
        writer.update(session, oldRow, newRow);
    }

    @Override
    public void updateRows(SessionLocal session, LocalResult pairs, Runnable checkCanceled) {
        changes.updateRows(session, pairs, checkCanceled);
    }

    @Override
    public Row lockRow(SessionLocal session, Row row, int timeoutMillis) {
        return rowLocker.lock(session, row, timeoutMillis);
    }

    @Override
    public boolean isRowLockable() {
        return true;
    }

    @Override
    public Row getRow(SessionLocal session, long number) {
        return rows.getRow(session, number);
    }

    /** Called by H2 at the beginning and at the end of each statement that changes rows, and before queries. */
    @Override
    public void fire(SessionLocal session, int type, boolean beforeAction) {
        if (type == Trigger.SELECT) {
            RunningCommand.queryBegins(session);
            super.fire(session, type, beforeAction);
            return;
        }
        changes.correctStoredExpressions(session);
        if (beforeAction) {
            changes.begins(session, type, () -> super.fire(session, type, true));
        } else {
            changes.ends(session, type);
            super.fire(session, type, false);
        }
    }

    /** Returns the LOBs of the rows. */
    public RowLobs lobs() {
        return lobs;
    }

    // ---- generated values -------------------------------------------------------------------------------------------

    @Override
    public void convertInsertRow(SessionLocal session, Row newRow, Boolean overridingSystem) {
        Upsert.rowBegins(session, this);
        changes.afterEarlierRows(session, () -> {
            try (RowSequences.Turns turns =
                    rowSequences.turns(session, newRow, Boolean.FALSE.equals(overridingSystem))) {
                super.convertInsertRow(session, newRow, overridingSystem);
            }
        });
    }

    @Override
    public void convertUpdateRow(SessionLocal session, Row row, boolean fromTrigger) {
        try (RowSequences.Turns turns = rowSequences.turns(session, row, false)) {
            RunningCommand.seeingAllWrites(session, () -> {
                super.convertUpdateRow(session, row, fromTrigger);
                return true;
            });
        }
    }

    /** Returns a number for a new row whose primary key is not its number. The number is unique in the cluster. */
    long nextRowNumber(SessionLocal session) {
        try {
            state(session).tableNumbers().numbersRowsWith(numbers);
            return numbers.next(mirror.version());
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e);
        }
    }

    /** Called for a new row with an explicit number. */
    void skipRowNumber(long number) {
        numbers.skip(number);
    }

    /** Makes new rows follow the existing ones, whose numbers were the values of a primary key. */
    void continueRowNumbers(SessionLocal session) {
        try {
            numbers.continueAfterRows(transaction(session));
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e);
        }
    }

    // ---- removal of all rows ----------------------------------------------------------------------------------------

    @Override
    public long truncate(SessionLocal session) {
        return writer.truncate(session);
    }

    /** Returns whether the current statement truncates so many rows that it drops the key range. */
    boolean truncatesMany(SessionLocal session) {
        return H2CallContext.truncates()
                && !isReferenced()
                && KeyRangeRemoval.areMany(session, transaction(session), prefix);
    }

    /** Returns whether this transaction has dropped the key range of the table. */
    public boolean isDropped(SessionLocal session) {
        return KeyRangeRemoval.isDropped(transaction(session), prefix);
    }

    @Override
    public void removeChildrenAndResources(SessionLocal session) {
        String name = getName();
        CopiedDefinitions.restoreSettings();
        KeySpaceTable twin = KeptRows.twinOf(this);
        if (twin != null) {
            KeptRows.handOverIndexIds(session, this, twin);
        } else if (getId() != 0) {
            fence(session);
            writer.drop(session);
        }
        super.removeChildrenAndResources(session);
        // Constraints have removed their own indexes before.
        while (indexes.size() > 1) {
            Index index = indexes.get(1);
            index.remove(session);
            if (index.getName() != null) {
                h2.removeSchemaObject(session, index);
            }
            indexes.remove(index);
        }
        h2.removeMeta(session, getId());
        rows.remove(session);
        close(session);
        invalidate();
        if (H2CallContext.copiesTable()) {
            CreateTableRights.raiseForCopy(session);
            CopiedDefinitions.begin(session, name, twin != null);
        }
    }

    // ---- indexes ----------------------------------------------------------------------------------------------------

    @Override
    public Index addIndex(
            SessionLocal session,
            String indexName,
            int indexId,
            IndexColumn[] indexColumns,
            int uniqueColumnCount,
            IndexType indexType,
            boolean create,
            String comment) {
        Index index =
                indexFactory.create(session, indexName, indexId, indexColumns, uniqueColumnCount, indexType, create);
        index.setTemporary(isTemporary());
        if (index.getCreateSQL() != null) {
            index.setComment(comment);
            h2.addSchemaObject(session, index);
        }
        indexes.add(index);
        setModified();
        return index;
    }

    public IndexFactory indexFactory() {
        return indexFactory;
    }

    @Override
    public Index getScanIndex(SessionLocal session) {
        return rows;
    }

    @Override
    public List<Index> getIndexes() {
        return indexes;
    }

    /** H2 resolves the names of USE INDEX here. */
    @Override
    public Index getIndex(String name) {
        return super.getIndex(ConstraintIndexes.ownName(this, name));
    }

    /** Returns a new list of the indexes that have entries in the key space. */
    public List<EntryIndex> entryIndexes() {
        List<EntryIndex> found = new ArrayList<>();
        for (Index index : getIndexes()) {
            if (index instanceof EntryIndex entries) {
                found.add(entries);
            }
        }
        return found;
    }

    @Override
    public int getMainIndexColumn() {
        return rows.mainColumn();
    }

    // ---- locks ------------------------------------------------------------------------------------------------------

    @Override
    public boolean lock(SessionLocal session, int lockType) {
        return locker.lock(session, lockType);
    }

    /** Keeps all other sessions and processes from writing the table until the session's DDL statement has ended. */
    public void fence(SessionLocal session) {
        locker.fence(session);
    }

    private void fenceForDefiner() {
        SessionLocal definer = mirror.definer();
        if (definer != null) {
            fence(definer);
        }
    }

    /** Returns the session that holds the exclusive lock, or null. */
    protected SessionLocal exclusiveSession() {
        return locker.exclusiveSession();
    }

    /** Called by H2 before it reads the rows to which a new foreign key refers. */
    @Override
    public boolean canReference() {
        fenceForDefiner();
        return true;
    }

    @Override
    public void addTrigger(TriggerObject trigger) {
        fenceForDefiner();
        super.addTrigger(trigger);
    }

    @Override
    public void removeTrigger(TriggerObject trigger) {
        fenceForDefiner();
        super.removeTrigger(trigger);
    }

    @Override
    public boolean isLockedExclusively() {
        return locker.exclusiveSession() != null;
    }

    @Override
    public boolean isLockedExclusivelyBy(SessionLocal session) {
        return locker.exclusiveSession() == session;
    }

    // ---- plans ------------------------------------------------------------------------------------------------------

    @Override
    public void improvePlans(SessionLocal session, RunningCommand running, PlanParts parts) {
        if (improvesPlans(session)) {
            Planner.improve(session, running, parts);
        }
    }

    @Override
    public boolean improvesPlans(SessionLocal session) {
        return mirror.options(session).improvesPlans() && !mirror.isDryRun();
    }

    /** Reads in a transaction of its own, so that the sample is no part of what the session has read. */
    @Override
    public TableSample sample(SessionLocal session) {
        TableSample.Decoder decoder =
                (reader, bytes) -> new StoredRow(0, bytes, types(), layout, reader, mirror.lobs());
        // A session that accepts older rows must work without a majority.
        return plannerStatistics.sample(
                state(session).staleness().isAllowed()
                        ? null
                        : expectedRows -> mirror.transactions()
                                .read(reader -> new SampleReader(reader, rowsPrefix).read(expectedRows, decoder)));
    }

    @Override
    public Row rowWithNumber(SessionLocal session, long number) {
        List<Row> found = rows.findAll(session, List.<Value[]>of(new Value[] {ValueBigint.get(number)}), null)
                .get(0)
                .rows();
        return found.isEmpty() ? null : found.get(0);
    }

    @Override
    public boolean hasEntries(Index index) {
        return index instanceof EntryIndex;
    }

    @Override
    public boolean isLocal() {
        return mirror.keySpace().isOfThisProcess();
    }

    // ---- properties -------------------------------------------------------------------------------------------------

    @Override
    public void close(SessionLocal session) {}

    /** Part of H2's messages. */
    @Override
    public String toString() {
        return getTraceSQL();
    }

    /** Without the parameters of the table engine, which are not valid in another database. */
    @Override
    public String getCreateSQL() {
        String sql = super.getCreateSQL();
        int at = sql == null ? -1 : sql.lastIndexOf("\nWITH \"");
        return at < 0 ? sql : sql.substring(0, at);
    }

    /** H2 shows the result as CACHED or MEMORY, in SCRIPT and INFORMATION_SCHEMA. */
    @Override
    public boolean isPersistIndexes() {
        return !mirror.keySpace().isInMemory();
    }

    @Override
    public void checkSupportAlter() {}

    /** H2 rejects a table that needs one with a higher id, because its own loader follows the ids. Ours does not. */
    @Override
    public void addDependencies(HashSet<DbObject> dependencies) {
        if (!h2.isStarting() && !H2CallContext.createsTable()) {
            super.addDependencies(dependencies);
        }
    }

    @Override
    public TableType getTableType() {
        return TableType.TABLE;
    }

    @Override
    public long getMaxDataModificationId() {
        return RunningCommand.modificationId();
    }

    @Override
    public boolean isDeterministic() {
        return true;
    }

    @Override
    public boolean canGetRowCount(SessionLocal session) {
        return true;
    }

    @Override
    public boolean canDrop() {
        return true;
    }

    @Override
    public boolean canTruncate() {
        UnloadedConstraint.checkNone(this);
        return getCheckForeignKeyConstraints() && h2.getReferentialIntegrity() ? !isReferenced() : true;
    }

    /** Returns whether a foreign key refers to this table. */
    boolean isReferenced() {
        for (Constraint constraint : getConstraints()) {
            if (constraint.getConstraintType() == Constraint.Type.REFERENTIAL && constraint.getRefTable() == this) {
                return true;
            }
        }
        return false;
    }

    @Override
    public long getRowCount(SessionLocal session) {
        return rows.getRowCount(session);
    }

    @Override
    public long getRowCountApproximation(SessionLocal session) {
        return statistics.rows();
    }

    public PlannerStatistics plannerStatistics() {
        return plannerStatistics;
    }

    @Override
    public Column getRowIdColumn() {
        if (rowIdColumn == null) {
            rowIdColumn = new Column(Column.ROWID, TypeInfo.TYPE_BIGINT, this, SearchRow.ROWID_INDEX);
            rowIdColumn.setRowId(true);
            rowIdColumn.setNullable(false);
        }
        return rowIdColumn;
    }
}
