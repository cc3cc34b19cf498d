package org.flotilladb.engine.internal.h2;

import java.sql.PreparedStatement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.h2.command.CommandInterface;
import org.h2.command.Prepared;
import org.h2.command.ddl.AlterTableAddConstraint;
import org.h2.command.ddl.CreateTableData;
import org.h2.command.dml.DataChangeStatement;
import org.h2.command.dml.Delete;
import org.h2.command.dml.Insert;
import org.h2.command.dml.Update;
import org.h2.command.query.Query;
import org.h2.engine.DbObject;
import org.h2.expression.Expression;
import org.h2.expression.ParameterInterface;
import org.h2.schema.Schema;
import org.h2.table.Column;
import org.h2.table.Table;
import org.h2.table.TableFilter;

/** The private parts of H2's parsed writes and DDL statements. Stateless. */
public final class H2Statements {
    private H2Statements() {}

    public static List<?> valueRows(Prepared insert) {
        return (List<?>) H2Fields.INSERT_ROWS.get(insert);
    }

    /** True for OVERRIDING SYSTEM VALUE, false for OVERRIDING USER VALUE, and otherwise null. */
    public static Boolean overridesSystem(Insert insert) {
        return (Boolean) H2Fields.INSERT_OVERRIDES.get(insert);
    }

    public static boolean ignoresDuplicates(Prepared insert) {
        return H2Fields.INSERT_IGNORES.isSet(insert);
    }

    /** Null without ON DUPLICATE KEY UPDATE. */
    public static Map<?, ?> duplicateKeyUpdates(Prepared insert) {
        return (Map<?, ?>) H2Fields.INSERT_UPDATES.get(insert);
    }

    /** May be null. */
    public static Expression condition(Prepared updateOrDelete) {
        return (Expression) H2Fields.WRITE_CONDITION.get(updateOrDelete);
    }

    /** May be null. */
    public static Expression limit(Prepared updateOrDelete) {
        return (Expression) H2Fields.WRITE_LIMIT.get(updateOrDelete);
    }

    /** Whether the statement is an UPDATE or DELETE of all rows that meet its condition in this table, so that their order is of no account. */
    public static boolean changesAllRowsOf(Prepared statement, TableFilter filter) {
        boolean isTarget = statement instanceof Update update
                ? update.getTableFilter() == filter
                : statement instanceof Delete delete && delete.getTableFilter() == filter;
        return isTarget && limit(statement) == null;
    }

    /** Whether an UPDATE gives a column a value, also by ON UPDATE or as a generated column. */
    public static boolean assigns(Update update, int column) {
        return ((Object[]) H2Fields.ASSIGNMENTS.get(H2Fields.SET_CLAUSES.get(update)))[column] != null
                || update.getTable().getColumn(column).isGenerated();
    }

    /** The expressions that the VALUES of an INSERT or the SET of an UPDATE give to single columns. */
    public static Stream<Map.Entry<Column, Expression>> assigned(DataChangeStatement change) {
        if (change instanceof Insert) {
            Column[] columns = Objects.requireNonNullElseGet(
                    (Column[]) H2Fields.INSERT_COLUMNS.get(change), change.getTable()::getVisibleColumns);
            return valueRows(change).stream()
                    .map(Expression[].class::cast)
                    .flatMap(row -> IntStream.range(0, Math.min(row.length, columns.length))
                            .mapToObj(i -> Map.entry(columns[i], row[i])));
        }
        Object[] actions = change instanceof Update
                ? (Object[]) H2Fields.ASSIGNMENTS.get(H2Fields.SET_CLAUSES.get(change))
                : new Object[0];
        return IntStream.range(0, actions.length)
                .filter(i -> actions[i] != null
                        && actions[i].getClass().getSimpleName().equals("SetSimple"))
                .mapToObj(i -> Map.entry(
                        change.getTable().getColumn(i), (Expression) H2Fields.ASSIGNED_VALUE.get(actions[i])));
    }

    public static String procedureName(Prepared prepareOrDeallocate) {
        return (String) H2Fields.PROCEDURE_NAME.get(prepareOrDeallocate);
    }

    public static CreateTableData tableData(Prepared createTable) {
        return (CreateTableData) H2Fields.TABLE_DATA.get(createTable);
    }

    /** Null without AS. */
    public static Query tableQuery(Prepared createTable) {
        return (Query) H2Fields.TABLE_QUERY.get(createTable);
    }

    /** Null if H2 generates the name. */
    public static String indexName(Prepared createIndex) {
        return (String) H2Fields.INDEX_NAME.get(createIndex);
    }

    public static String sequenceName(Prepared createSequence) {
        return (String) H2Fields.SEQUENCE_NAME.get(createSequence);
    }

    public static boolean hasIfExists(Prepared drop) {
        return H2Fields.IF_EXISTS.isSet(drop);
    }

    public static boolean hasIfNotExists(Prepared create) {
        return H2Fields.IF_NOT_EXISTS.isSet(create);
    }

    public static boolean restartsIdentity(Prepared truncate) {
        return H2Fields.RESTART.isSet(truncate);
    }

    public static Schema schema(Prepared schemaCommand) {
        return (Schema) H2Fields.SCHEMA.get(schemaCommand);
    }

    /** The tables of DROP TABLE; null for one that does not exist. */
    public static List<Table> droppedTables(Prepared dropTable) {
        List<Table> tables = new ArrayList<>();
        for (Object name : (List<?>) H2Fields.DROPPED_TABLES.get(dropTable)) {
            Schema schema = (Schema) H2Fields.SCHEMA.get(name);
            tables.add(
                    schema == null
                            ? null
                            : schema.findTableOrView(dropTable.getSession(), (String) H2Fields.TABLE_NAME.get(name)));
        }
        return tables;
    }

    /** @param changed the new definition of an existing column, or null */
    public record ColumnChange(Table table, Column changed, boolean hasUsing) {}

    public static ColumnChange columnChange(Prepared alterColumn) {
        return new ColumnChange(
                schema(alterColumn)
                        .resolveTableOrView(alterColumn.getSession(), (String) H2Fields.TABLE_NAME.get(alterColumn)),
                (Column) H2Fields.CHANGED_COLUMN.get(alterColumn),
                H2Fields.COLUMN_USING.get(alterColumn) != null);
    }

    /** Returns the first column that an ALTER TABLE adds although its table has one of that name, or null. */
    public static String existingColumn(Prepared alterColumn) {
        List<?> added = (List<?>) H2Fields.ADDED_COLUMNS.get(alterColumn);
        Table table = added == null ? null : columnChange(alterColumn).table();
        return table == null
                ? null
                : added.stream()
                        .map(Column.class::cast)
                        // The columns belong to a table as soon as H2 has begun to add them.
                        .filter(column -> column.getTable() == null)
                        .map(Column::getName)
                        .filter(table::doesColumnExist)
                        .findFirst()
                        .orElse(null);
    }

    /** Returns whether a new definition of an identity column only continues the sequence that the column has. */
    public static boolean continuesIdentity(Column next, Column former) {
        return next.hasIdentityOptions()
                && former.getSequence() != null
                && former.getSequence().equals(H2Fields.FORMER_SEQUENCE.get(H2Fields.IDENTITY_OPTIONS.get(next)));
    }

    /** The constraints and indexes that a statement adds together with its columns. */
    public static List<?> addedConstraints(Prepared withColumns) {
        List<?> commands = (List<?>) H2Fields.ADDED_CONSTRAINTS.get(withColumns);
        return commands == null ? List.of() : commands;
    }

    /** The constraints that an ALTER TABLE has added with its columns, and with NOCHECK. */
    public static Set<String> uncheckedConstraints(Prepared alterColumn) {
        return addedConstraints(alterColumn).stream()
                .filter(each -> each instanceof AlterTableAddConstraint && !H2Fields.CHECKS_ROWS.isSet(each))
                .map(each -> ((AlterTableAddConstraint) each).getConstraintName())
                .collect(Collectors.toSet());
    }

    /** The caller must store both objects again, or drop them. */
    public static void exchangeIds(DbObject one, DbObject other) {
        int id = one.getId();
        H2Fields.OBJECT_ID.set(one, other.getId());
        H2Fields.OBJECT_ID.set(other, id);
    }

    /** Returns the parameters of an open statement of H2, also one of a session at a node. */
    public static List<? extends ParameterInterface> parameters(PreparedStatement h2) {
        return ((CommandInterface) H2Fields.COMMAND.get(h2)).getParameters();
    }
}
