package org.flotilladb.engine.internal.alter;

import java.sql.SQLException;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.flotilladb.engine.internal.codec.StoredRow;
import org.flotilladb.engine.internal.h2.Replacements;
import org.flotilladb.engine.internal.h2.SessionDependence;
import org.flotilladb.engine.internal.lob.LobStorage;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.internal.table.EntryIndex;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.api.ErrorCode;
import org.h2.constraint.Constraint;
import org.h2.constraint.ConstraintCheck;
import org.h2.constraint.ConstraintReferential;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;
import org.h2.result.Row;
import org.h2.result.SearchRow;
import org.h2.table.Column;
import org.h2.table.IndexColumn;
import org.h2.util.HasSQL;
import org.h2.value.ValueNull;

/**
 * The difference between the catalog before and after a statement's {@link DryRun}: what a job has to write and to check
 * for each row. Used by one thread.
 */
final class ChangePlan implements AutoCloseable {

    private final DryRun run;
    private final Map<Long, TableShape> before;
    private final Map<Long, TableShape> after;

    /** Null for CREATE TABLE AS. */
    private final TableShape source;

    /** The table after the statement. Null if the statement has changed none. */
    private final KeySpaceTable target;

    /** Null unless the table is copied. */
    private final RowConversion conversion;

    private final List<EntryIndex> newIndexes;
    private final List<Constraint> newConstraints;
    private final List<ForeignKeyCheck> newForeignKeys;

    /** The existing columns that become NOT NULL. */
    private final List<Column> newlyRequired;

    private ChangePlan(DryRun run, ChangeCheckpoint state) throws SQLException {
        this.run = run;
        JobStatement statement = state.statement;
        this.before = TableShape.ofAll(run);
        for (String definition : statement.definitions()) {
            run.execute(definition);
        }
        this.after = TableShape.ofAll(run);
        this.source = statement.query() == null ? before.get(run.watcher().changedTable()) : null;
        Map<Long, KeySpaceTable> tables = run.tables();
        this.target = tables.getOrDefault(state.newTable, source == null ? null : tables.get(source.number()));
        this.conversion = source != null && writesRows()
                ? RowConversion.of(source, target, run.watcher().copyFilter())
                : null;
        this.newIndexes = target == null
                ? List.of()
                : TableShape.entryIndexes(target)
                        .filter(index -> writesRows() || !source.indexes().containsKey(index.prefix()))
                        .toList();
        this.newConstraints = target == null
                ? List.of()
                : TableShape.ownConstraints(target)
                        .filter(each -> source == null || !source.constraints().contains(each.getName()))
                        .filter(each -> each.getConstraintType().isUnique()
                                || source == null
                                || run.watcher().checksRows(each))
                        .toList();
        this.newForeignKeys = newConstraints.stream()
                .filter(ConstraintReferential.class::isInstance)
                .map(each -> new ForeignKeyCheck(run.h2(), (ConstraintReferential) each, writtenParent(each)))
                .toList();
        this.newlyRequired = target == null || source == null
                ? List.of()
                : Stream.of(target.getColumns())
                        .filter(column ->
                                !column.isNullable() && source.nullable().contains(column.getName()))
                        .toList();
        if (target != null) {
            Replacements.installIn(run.h2(), target);
        }
        run.continueSequences(state.sequences);
        // The query of CREATE TABLE AS sees its incomplete table in H2, too.
        run.setIncomplete(source == null ? List.of() : hiddenPrefixes());
    }

    /** Returns the parent of a new foreign key as the other sessions write it. */
    private TableShape writtenParent(Constraint reference) {
        long number = ((KeySpaceTable) reference.getRefTable()).physicalId();
        return number == target.physicalId() && source != null ? source : after.get(number);
    }

    /** Runs the statement of a job on the catalog that a transaction reads. Throws its errors. */
    static ChangePlan of(FlotillaDatabase database, KeyTransaction reader, ChangeCheckpoint state) throws SQLException {
        return of(new DryRun(database, reader, state), state);
    }

    /** Runs the statement of a job in a dry run, which closes with the plan. Throws its errors. */
    static ChangePlan of(DryRun run, ChangeCheckpoint state) throws SQLException {
        boolean isPlanned = false;
        try {
            ChangePlan plan = new ChangePlan(run, state);
            isPlanned = true;
            return plan;
        } finally {
            if (!isPlanned) {
                run.close();
            }
        }
    }

    DryRun run() {
        return run;
    }

    Map<Long, TableShape> before() {
        return before;
    }

    TableShape source() {
        return source;
    }

    KeySpaceTable target() {
        return target;
    }

    /** 0 if it is unknown. */
    long estimatedRows() {
        return source == null ? 0 : source.estimatedRows();
    }

    List<EntryIndex> newIndexes() {
        return newIndexes;
    }

    /** Returns whether the job fills a new table. Otherwise it writes at most index entries. */
    boolean writesRows() {
        return target != null && !before.containsKey(target.physicalId());
    }

    /** Returns the columns that the new indexes and {@link #check} read, or null for all. */
    BitSet columnsForIndexes() {
        if (!writesRows() && newConstraints.stream().anyMatch(ConstraintCheck.class::isInstance)) {
            return null;
        }
        return Stream.concat(
                        newlyRequired.stream(), newIndexes.stream().flatMap(index -> Stream.of(index.getColumns())))
                .mapToInt(Column::getColumnId)
                .filter(id -> id != SearchRow.ROWID_INDEX)
                .collect(BitSet::new, BitSet::set, BitSet::or);
    }

    List<ForeignKeyCheck> newForeignKeys() {
        return newForeignKeys;
    }

    /** Describes the new foreign keys. Like the {@link #layout}, they must be the same in each dry run of a job. */
    String references() {
        return newForeignKeys.stream().map(ForeignKeyCheck::describe).sorted().collect(Collectors.joining("\n"));
    }

    /** Returns the numbers of the other tables to which the new foreign keys refer. */
    List<Long> parents() {
        return newForeignKeys.stream()
                .map(ForeignKeyCheck::parentTable)
                .filter(table -> table != (source == null ? target.physicalId() : source.number()))
                .distinct()
                .toList();
    }

    /** Returns whether the statement needs the rows, and a job can process them one by one. */
    boolean suitsJob() {
        return !run.watcher().hasFunctionRead() && takesRowsOneByOne() && !copyNeedsSession();
    }

    /** A copy also computes the generated columns, and checks the domains, that the statement does not name. */
    private boolean copyNeedsSession() {
        return writesRows() && Stream.of(target.getColumns()).anyMatch(SessionDependence::ofRewritten);
    }

    /** Returns whether the statement needs the rows, and no row depends on other rows of its table. */
    boolean takesRowsOneByOne() {
        if (target == null
                || run.watcher().createdTables().size() > 1
                || changesOtherKeys()
                || !newForeignKeys.stream().allMatch(ForeignKeyCheck::canFindParents)) {
            return false;
        }
        if (source == null) {
            return true;
        }
        return writesRows() ? conversion != null : readsRows();
    }

    /** Returns whether the existing rows decide if the statement is valid. */
    boolean canRejectRows() {
        return source != null
                && (writesRows()
                        || !newConstraints.isEmpty()
                        || !newlyRequired.isEmpty()
                        || newIndexes.stream().anyMatch(index -> index.getUniqueColumnCount() > 0));
    }

    private boolean readsRows() {
        return !newIndexes.isEmpty() || !newConstraints.isEmpty() || !newlyRequired.isEmpty() || !keepsRowNumbers();
    }

    /** Returns whether the statement changes columns, and needs no row. A dropped primary key needs the last row number. */
    boolean changesOnlyLayout() {
        return source != null
                && target != null
                && !run.watcher().hasFunctionRead()
                && run.watcher().createdTables().equals(Set.of(source.number()))
                && !changesOtherKeys()
                && !readsRows()
                && target.layout().position(target.getMainIndexColumn())
                        == source.layout().position(source.mainColumn());
    }

    /** In some modes, a foreign key creates a unique index in its parent. */
    private boolean changesOtherKeys() {
        return after.values().stream()
                .anyMatch(shape -> shape.number() != target.physicalId()
                        && !(before.containsKey(shape.number())
                                && before.get(shape.number()).covers(shape)));
    }

    /** Returns whether each row keeps its number. The change log names rows by their numbers. */
    boolean keepsRowNumbers() {
        if (source == null || target == null || target.getMainIndexColumn() == SearchRow.ROWID_INDEX) {
            return true;
        }
        int main = target.getMainIndexColumn();
        return conversion == null
                ? target.layout().position(main) == source.layout().position(source.mainColumn())
                : source.mainColumn() != SearchRow.ROWID_INDEX && conversion.copies(source.mainColumn(), main);
    }

    /** Returns whether the statement drops the column whose values are the row numbers. A job would keep these. */
    boolean dropsRowNumbers() {
        return conversion != null
                && source.mainColumn() >= 0
                && target.findColumn(source.columns().get(source.mainColumn())) == null;
    }

    /** Returns whether the kept rows get a default such as CURRENT_TIMESTAMP. Each dry run would give them another value. */
    boolean hasChangingDefault() {
        return source != null
                && !writesRows()
                && Stream.of(target.getColumns())
                        .filter(column -> !source.columns().contains(column.getName()))
                        .map(Column::getEffectiveDefaultExpression)
                        .anyMatch(value -> value != null && !value.isConstant());
    }

    /** Returns the prefixes of the keys that the job writes. */
    List<byte[]> hiddenPrefixes() {
        return writesRows()
                ? List.of(target.prefix())
                : newIndexes.stream().map(EntryIndex::prefix).toList();
    }

    /**
     * Describes all that the written keys and the checks depend on. Each dry run of a job must have the same layout, although
     * other DDL statements may change the catalog in between.
     */
    String layout() {
        if (target == null) {
            return "";
        }
        StringBuilder text = new StringBuilder()
                .append(source == null ? 0 : source.number())
                .append(" to ")
                .append(target.physicalId())
                .append(" by ")
                .append(target.getMainIndexColumn())
                .append(" reading ")
                .append(run.watcher().readTables());
        for (Column column : target.getColumns()) {
            text.append('\n').append(column.getName()).append(' ');
            column.getType().getSQL(text, HasSQL.DEFAULT_SQL_FLAGS).append(column.isNullable() ? "" : " NOT NULL");
        }
        for (EntryIndex index : newIndexes) {
            text.append('\n')
                    .append(index.getId())
                    .append(' ')
                    .append(index.getUniqueColumnCount())
                    .append(' ');
            IndexColumn.writeColumns(text, index.getIndexColumns(), HasSQL.DEFAULT_SQL_FLAGS);
        }
        if (!target.layout().isPlain()) {
            text.append('\n').append(target.layout().parameters(0));
        }
        if (!newIndexes.isEmpty() && run.textOrder() != null) {
            text.append('\n').append(HexFormat.of().formatHex(run.textOrder()));
        }
        return text.append('\n')
                .append(newConstraints.size())
                .append(" constraints")
                .toString();
    }

    /** Decodes a row that the sessions have written, for {@link #convert}. */
    Row decode(long number, byte[] value, LobStorage lobs) {
        return writesRows()
                ? new StoredRow(number, value, source.types(), source.layout(), run.h2(), lobs)
                : new StoredRow(number, value, target.types(), target.layout(), run.h2(), lobs);
    }

    /** Returns a row of the table as it is after the statement. Throws if it violates the new definition. */
    Row convert(SessionLocal session, Row sourceRow) {
        if (conversion == null) {
            check(session, sourceRow);
            return sourceRow;
        }
        // H2 looks for NULL before it computes the new values.
        checkRequired(sourceRow, column -> source.columns().indexOf(column.getName()));
        Row row = conversion.convert(session, sourceRow);
        check(session, row);
        return row;
    }

    private void checkRequired(Row row, ToIntFunction<Column> index) {
        for (Column column : newlyRequired) {
            if (row.getValue(index.applyAsInt(column)).equals(ValueNull.INSTANCE)) {
                throw DbException.get(ErrorCode.COLUMN_CONTAINS_NULL_VALUES_1, column.getTraceSQL());
            }
        }
    }

    /** Throws if a new row violates a new NOT NULL or CHECK constraint. */
    void check(SessionLocal session, Row row) {
        checkRequired(row, Column::getColumnId);
        for (Constraint constraint : newConstraints) {
            if (constraint instanceof ConstraintCheck) {
                constraint.checkRow(session, target, null, row);
            }
        }
    }

    @Override
    public void close() {
        run.close();
    }
}
