package org.flotilladb.server.cli.dump;

import static org.flotilladb.server.cli.common.SqlNames.quoted;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.flotilladb.server.cli.common.SqlNames;
import org.flotilladb.server.cli.dump.DumpTable.ForeignKey;
import org.flotilladb.server.cli.dump.DumpTable.KeyKind;
import org.flotilladb.server.cli.dump.DumpTable.TableCheck;
import org.flotilladb.server.cli.dump.DumpTable.TableKey;
import org.flotilladb.server.cli.dump.ExpressionTranslator.Translation;
import org.flotilladb.server.cli.dump.syntax.DumpDialect;
import org.flotilladb.server.cli.dump.syntax.DumpException;
import org.flotilladb.server.cli.dump.syntax.DumpToken;
import org.flotilladb.server.cli.dump.syntax.DumpValue;
import org.flotilladb.server.cli.dump.syntax.LiteralParser;

/** Creates the objects of a {@link DumpSchema} in the target database, and lists those it rejects. Used by one thread. */
final class SchemaWriter {
    /** The SQLStates for the name of an index and of a constraint that is in use. */
    private static final Set<String> NAME_IN_USE = Set.of("42S11", "90045");

    private static final String NO_UNIQUE_CONSTRAINT = "90057";
    private static final String PARENT_MISSING = "23506";

    private final DumpSchema schema;
    private final TargetDatabase target;
    private final LoadReport report;

    /** @param target that of the schema, or that of a {@link Rehearsal} */
    SchemaWriter(DumpSchema schema, TargetDatabase target, LoadReport report) {
        this.schema = schema;
        this.target = target;
        this.report = report;
    }

    /** Adapts the definitions to the values of the first reading. It changes no database. */
    void settle() {
        CaseConflicts.resolve(schema);
        for (DumpTable table : schema.tables.values()) {
            if (table.partitionOf != null) {
                reportPartition(table);
            } else if (table.existsInTarget()) {
                table.columns.values().forEach(column -> reportValues(table, column));
            } else {
                settle(table);
            }
        }
    }

    private void settle(DumpTable table) {
        for (DumpColumn column : table.columns.values()) {
            String what = table.name + "." + column.name;
            reportType(column, what);
            reportValues(table, column);
            if (column.identity != null && column.type().family() != ColumnType.Family.INTEGER) {
                report.leftOut(
                        column.line, "the automatic numbers of " + what, table.omitsValuesOf(column) || column.hasNull);
                column.identity = null;
            }
            if (column.looseCollation != null && table.hasUniqueKeyWith(column)) {
                report.lost(column.line, "COLLATE " + column.looseCollation + " in the unique key of " + what);
            }
        }
        TableKey key = table.primaryKey();
        if (key != null && key.columns().stream().map(table.columns::get).anyMatch(SchemaWriter::storesNull)) {
            report.changed(
                    key.line(), "the primary key of " + table.name + " is a unique key, because it contains NULL");
            table.keys.set(
                    table.keys.indexOf(key),
                    new TableKey(KeyKind.UNIQUE, key.name(), key.columns(), key.items(), true, key.line()));
        }
    }

    /** pg_dump repeats the keys of a partitioned table for each partition. */
    private void reportPartition(DumpTable partition) {
        DumpTable root = partition.root();
        for (TableKey key : partition.keys) {
            boolean isUnique = key.kind() != KeyKind.INDEX;
            if (root.keys.stream()
                    .noneMatch(
                            own -> own.columns().equals(key.columns()) && (!isUnique || own.kind() != KeyKind.INDEX))) {
                report.leftOut(
                        key.line(),
                        describe(isUnique ? "key" : "index", key.name(), partition) + ", a single partition",
                        isUnique);
            }
        }
        for (ForeignKey key : partition.foreignKeys) {
            if (root.foreignKeys.stream()
                    .noneMatch(own ->
                            own.columns().equals(key.columns()) && own.parent().equals(key.parent()))) {
                report.lost(key.line(), describe("foreign key", key.name(), partition) + ", a single partition");
            }
        }
    }

    private void reportValues(DumpTable table, DumpColumn column) {
        String what = table.name + "." + column.name;
        if (column.type().family() != ColumnType.Family.DATE) {
            // A column that has become text keeps these values.
            column.zeroDateCount = 0;
        }
        if (column.zeroDateCount > 0) {
            report.lost(
                    column.line,
                    "the zero date in " + LoadReport.count(column.zeroDateCount, "row") + " of " + what
                            + ", which becomes NULL");
        }
        if (column.infinityCount > 0 && column.type().family() != ColumnType.Family.TEXT) {
            report.lost(
                    column.line,
                    "infinity in " + LoadReport.count(column.infinityCount, "row") + " of " + what
                            + ", which becomes the year 999999999 or -999999999");
        }
        if (column.rounded != null) {
            report.lost(column.line, "digits of " + column.rounded + ", which " + what + " rounds");
        }
        if (column.computed && column.hasValue) {
            report.lost(column.line, "the values of " + what + ": its table computes its own");
        }
    }

    /** Creates what the rows need. */
    void beforeRows() {
        Map<String, Long> schemas = new HashMap<>(schema.schemaLines);
        schema.tables.forEach((name, table) -> schemas.putIfAbsent(name.schema(), table.line));
        schema.views.forEach((name, view) -> schemas.putIfAbsent(name.schema(), view.line()));
        schema.sequences.forEach((name, sequence) -> schemas.putIfAbsent(name.schema(), sequence.line));
        // The owner of a schema need not have the right to create one.
        target.schemas().forEach(schemas::remove);
        schemas.forEach((name, line) -> target.require("CREATE SCHEMA IF NOT EXISTS " + quoted(name), line));
        schema.sequences.forEach((name, sequence) -> {
            if (sequence.column == null && sequence.options != null) {
                target.require("CREATE SEQUENCE " + name.sql() + sequence.options, sequence.line);
            }
        });
        for (DumpTable table : schema.storedTables()) {
            if (!table.existsInTarget()) {
                createTable(table);
            }
            // The rows need the unique keys, so that a duplicate is replaced, skipped, or reported with its line.
            table.keys.stream().filter(key -> key.kind() != KeyKind.INDEX).forEach(key -> {
                createKey(table, key);
                createFoldedKey(table, key);
            });
        }
    }

    /** Keeps SQLite's rule for columns that have become case-sensitive, by a second key on invisible copies with ASCII in lower case. */
    private void createFoldedKey(DumpTable table, TableKey key) {
        String add = "ALTER TABLE " + table.name.sql() + " ADD ";
        String what = "COLLATE NOCASE in " + describe("key", key.name(), table);
        List<String> columns = new ArrayList<>(key.columns());
        for (int i = 0; i < columns.size(); i++) {
            String name = columns.get(i);
            if (table.column(name, key.line()).needsFoldedKey) {
                columns.set(i, name + "$NOCASE");
                String sql = add + "COLUMN IF NOT EXISTS " + quoted(columns.get(i))
                        + " VARCHAR INVISIBLE GENERATED ALWAYS AS (TRANSLATE(" + quoted(name)
                        + ", 'ABCDEFGHIJKLMNOPQRSTUVWXYZ', 'abcdefghijklmnopqrstuvwxyz'))";
                if (!succeeded(target.attempt(sql, key.line()), key.line(), what, true)) {
                    return;
                }
            }
        }
        if (!columns.equals(key.columns())) {
            succeeded(target.attempt(add + "UNIQUE " + list(columns), key.line()), key.line(), what, true);
        }
    }

    /** Drops without CASCADE, so that the dump removes no view or foreign key that it does not restore. */
    void dropObjects() {
        List<ObjectName> views = dropped("VIEW");
        while (!views.isEmpty()) {
            // A view can be dropped after the views that use it.
            if (!views.removeIf(view -> target.attempt(drop("VIEW", List.of(view)), line(view)) == null)) {
                target.require(drop("VIEW", List.of(views.get(0))), line(views.remove(0)));
            }
        }
        List<ObjectName> tables = dropped("TABLE");
        if (!tables.isEmpty()) {
            target.require(drop("TABLE", tables), line(tables.get(0)));
        }
        dropped("SEQUENCE").forEach(name -> target.require("DROP SEQUENCE " + name.sql(), line(name)));
    }

    private List<ObjectName> dropped(String kind) {
        return schema.dropLines.keySet().stream()
                .filter(name -> kind.equals(schema.existing.get(name)))
                .collect(Collectors.toCollection(ArrayList::new));
    }

    private long line(ObjectName dropped) {
        return schema.dropLines.get(dropped);
    }

    private static String drop(String kind, List<ObjectName> names) {
        return names.stream().map(ObjectName::sql).collect(Collectors.joining(", ", "DROP " + kind + " ", " RESTRICT"));
    }

    private void createTable(DumpTable table) {
        target.useTimeZone(table.timeZone, table.line);
        String start = table.columns.values().stream()
                .map(column -> column(table, column))
                .collect(Collectors.joining(", ", "CREATE TABLE " + table.name.sql() + " (", ""));
        TableKey primary = table.primaryKey();
        SQLException rejection = primary == null
                ? target.attempt(start + ")", table.line)
                : named(
                        table,
                        primary.name(),
                        table.line,
                        name -> start + ", " + constraint(name) + "PRIMARY KEY " + list(primary.columns()) + ")");
        if (rejection != null) {
            throw TargetDatabase.failure(rejection, table.line);
        }
        if (table.comment != null) {
            target.require(
                    "COMMENT ON TABLE " + table.name.sql() + " IS " + ColumnType.toSql(table.comment), table.line);
        }
    }

    private static boolean storesNull(DumpColumn column) {
        return (column.hasNull && column.identity == null) || column.zeroDateCount > 0;
    }

    private String column(DumpTable table, DumpColumn column) {
        String what = table.name + "." + column.name;
        StringBuilder sql =
                new StringBuilder(quoted(column.name) + " " + column.type().sql());
        boolean notNull = column.notNull && column.zeroDateCount == 0;
        if (column.identity != null) {
            sql.append(" GENERATED ").append(column.identity).append(" AS IDENTITY");
            sql.append(column.identityOptions.isEmpty() ? "" : " (" + column.identityOptions + ")");
            sql.append(schema.dialect == DumpDialect.POSTGRESQL ? "" : " DEFAULT ON NULL");
        } else if (column.generated != null) {
            String expression = generation(table, column, what);
            column.computed = expression != null && !column.hasValue;
            column.uncheckedGeneration = column.hasValue ? expression : null;
            notNull &= column.computed;
            sql.append(column.computed ? " GENERATED ALWAYS AS (" + expression + ")" : "");
        } else if (column.defaultValue != null) {
            DumpValue value = LiteralParser.parse(column.defaultValue, schema.dialect);
            if (column.isZeroDate(value)) {
                report.leftOut(column.line, "the zero date as the default of " + what, table.omitsValuesOf(column));
                notNull = false;
            } else if (value.kind() != DumpValue.Kind.NULL) {
                String literal = value.isLiteral() ? column.type().literal(value, schema.dialect) : null;
                String expression = literal != null
                        ? literal
                        : expression(
                                table,
                                column,
                                column.defaultValue,
                                "the default of " + what,
                                table.omitsValuesOf(column));
                sql.append(expression == null ? "" : " DEFAULT (" + expression + ")");
            }
        }
        if (column.onUpdate != null) {
            String expression = expression(table, column, column.onUpdate, "ON UPDATE of " + what, false);
            sql.append(expression == null ? "" : " ON UPDATE " + expression);
        }
        sql.append(column.comment == null ? "" : " COMMENT " + ColumnType.toSql(column.comment));
        return sql.append(notNull ? " NOT NULL" : "").toString();
    }

    private String generation(DumpTable table, DumpColumn column, String name) {
        boolean isNeeded = table.omitsValuesOf(column) || (table.rowCount > 0 && !column.hasValue);
        String what = isNeeded
                ? "the values of " + name + ", which the dump leaves to its expression"
                : "the expression of " + name + (column.hasValue ? ", which keeps the values of the dump" : "");
        // A unique key on a column that stays NULL would accept each new row.
        boolean isLoss = isNeeded || table.hasUniqueKeyWith(column);
        for (DumpToken token : column.generated) {
            DumpColumn used = token.isName() ? table.columns.get(schema.name(token)) : null;
            if (used != null
                    && used.type().family() != used.source.candidates().get(0).family()
                    && !used.isUntyped()) {
                report.leftOut(column.line, what + ": " + used.name + " has values of another type", isLoss);
                return null;
            }
        }
        return expression(table, column, column.generated, what, isLoss);
    }

    private void reportType(DumpColumn column, String what) {
        String type = what + " has the type " + column.type().sql();
        if (column.isUntyped()) {
            report.changed(column.line, type + ", chosen by its values");
        } else if (column.misfit != null) {
            report.changed(column.line, type + " because of the value " + column.misfit);
        } else if (!column.source.known() || column.source.name().matches(".*(geom|point|polygon|linestring).*")) {
            report.changed(column.line, type + " instead of " + column.source.name());
        }
    }

    /** Returns an expression of a column as SQL. Returns null and lists it if the database rejects it. */
    private String expression(DumpTable table, DumpColumn column, List<DumpToken> tokens, String what, boolean isLoss) {
        String sql = translate(
                () -> ExpressionTranslator.translateValue(tokens, schema, table, column), column.line, what, isLoss);
        if (sql == null) {
            return null;
        }
        String row = table.columns.values().stream()
                .map(each -> "CAST(NULL AS " + each.type().sql() + ") " + quoted(each.name))
                .collect(Collectors.joining(", "));
        // A query without rows takes no value from a sequence.
        String trial = "SELECT CAST((" + sql + ") AS " + column.type().sql() + ") FROM (SELECT " + row + ")"
                + (sql.contains("NEXT VALUE FOR") ? " WHERE FALSE" : "");
        return succeeded(target.attempt(trial, column.line), column.line, what, isLoss) ? sql : null;
    }

    /** Returns null and lists the expression unless it is known to keep its meaning. */
    private String translate(Supplier<Translation> translation, long line, String what, boolean isLoss) {
        String problem;
        try {
            Translation result = translation.get();
            if (result.doubt() == null) {
                return result.sql();
            }
            problem = result.doubt();
        } catch (DumpException e) {
            problem = e.getMessage();
        }
        report.leftOut(line, what + ": " + problem, isLoss);
        return null;
    }

    private boolean succeeded(SQLException rejection, long line, String what, boolean isLoss) {
        if (rejection != null) {
            report.leftOut(line, what + ": " + LoadReport.reason(rejection), isLoss);
        }
        return rejection == null;
    }

    private void createKey(DumpTable table, TableKey key) {
        if (key.kind() == KeyKind.PRIMARY && !table.existsInTarget()) {
            return;
        }
        boolean isUnique = key.kind() != KeyKind.INDEX;
        String what = describe(isUnique ? "key" : "index", key.name(), table);
        String indexed = indexed(table, key, what, isUnique);
        if (indexed == null) {
            return;
        }
        String unique = key.nullsDistinct() ? "UNIQUE " : "UNIQUE NULLS NOT DISTINCT ";
        String add = "ALTER TABLE " + table.name.sql() + " ADD ";
        SQLException rejection = named(table, key.name(), key.line(), name -> switch (key.kind()) {
            case PRIMARY -> add + constraint(name) + "PRIMARY KEY " + list(key.columns());
            case UNIQUE -> add + constraint(name) + unique + list(key.columns());
            case UNIQUE_INDEX, INDEX ->
                "CREATE " + (key.kind() == KeyKind.INDEX ? "" : unique) + "INDEX "
                        + (name == null ? "" : new ObjectName(table.name.schema(), name).sql()) + " ON "
                        + table.name.sql() + indexed;
        });
        succeeded(rejection, key.line(), what, isUnique && !isNameInUse(rejection));
    }

    /** Returns the list of an index with its condition, or null if a part has no translation. */
    private String indexed(DumpTable table, TableKey key, String what, boolean isUnique) {
        Function<List<DumpToken>, String> sql = tokens -> translate(
                () -> ExpressionTranslator.translate(tokens, schema, table.name.schema(), null, List.of(table)),
                key.line(),
                what,
                isUnique);
        StringJoiner items = new StringJoiner(", ", " (", ")");
        for (DumpTable.KeyItem item : key.items()) {
            String expression = item.expression().isEmpty() ? "" : sql.apply(item.expression());
            if (expression == null) {
                return null;
            }
            items.add((expression.isEmpty() ? "" : "(" + expression + ")") + item.sql());
        }
        String condition = key.condition().isEmpty() ? "" : sql.apply(key.condition());
        return condition == null ? null : items + (condition.isEmpty() ? "" : " WHERE " + condition);
    }

    /** Runs a statement that names an index or constraint. The dialects need such names to be unique only in a table. */
    private SQLException named(DumpTable table, String name, long line, UnaryOperator<String> statement) {
        SQLException rejection = target.attempt(statement.apply(name), line);
        if (name == null || !isNameInUse(rejection) || table.existsInTarget()) {
            return rejection;
        }
        String longer = table.name.name() + "_" + name;
        rejection = target.attempt(statement.apply(longer), line);
        if (rejection == null) {
            report.changed(line, name + " of " + table.name + " is named " + longer + ", because the name is in use");
        }
        return isNameInUse(rejection) ? target.attempt(statement.apply(null), line) : rejection;
    }

    private static boolean isNameInUse(SQLException rejection) {
        return rejection != null && NAME_IN_USE.contains(rejection.getSQLState());
    }

    private static String constraint(String name) {
        return name == null ? "" : "CONSTRAINT " + quoted(name) + " ";
    }

    static String list(List<String> columns) {
        return columns.stream().map(SqlNames::quoted).collect(Collectors.joining(", ", "(", ")"));
    }

    private static String describe(String kind, String name, DumpTable table) {
        return (name == null ? "a " + kind : "the " + kind + " " + name) + " of " + table.name;
    }

    /** Creates what needs the rows, or would depend on their order. */
    void afterRows() {
        schema.sequences.forEach((name, sequence) -> {
            if (sequence.column == null && sequence.nextValue != null) {
                String sql = "ALTER SEQUENCE " + name.sql() + " RESTART WITH " + sequence.nextValue;
                succeeded(
                        target.attempt(sql, sequence.line),
                        sequence.line,
                        "the position of the sequence " + name,
                        false);
            }
        });
        for (DumpTable table : schema.storedTables()) {
            advanceIdentities(table);
            table.columns.values().forEach(column -> compareGenerated(table, column));
            table.keys.stream().filter(key -> key.kind() == KeyKind.INDEX).forEach(key -> createKey(table, key));
            table.checks.forEach(check -> createCheck(table, check));
        }
        createForeignKeys();
    }

    void createForeignKeys() {
        schema.storedTables().forEach(table -> table.foreignKeys.forEach(key -> createForeignKey(table, key)));
    }

    /** Lets the database compute a column only if it arrives at the values of the dump. */
    private void compareGenerated(DumpTable table, DumpColumn column) {
        String name = table.name + "." + column.name;
        if (column.uncheckedGeneration == null) {
            return;
        }
        String what = "the expression of " + name + ", which keeps the values of the dump";
        boolean isLoss = table.omitsValuesOf(column) || table.hasUniqueKeyWith(column);
        String type = column.type().sql();
        // A row may also leave the value to the expression.
        String differs =
                "SELECT 1 FROM " + table.name.sql() + " WHERE " + quoted(column.name) + " IS DISTINCT FROM CAST(("
                        + column.uncheckedGeneration + ") AS " + type + ")"
                        + (column.hasNull ? "" : " AND " + quoted(column.name) + " IS NOT NULL") + " LIMIT 1";
        boolean[] hasOthers = {false};
        if (!succeeded(target.attempt(differs, column.line, () -> hasOthers[0] = true), column.line, what, isLoss)) {
            return;
        }
        if (hasOthers[0]) {
            report.leftOut(column.line, what + ": Flotilla computes other values", isLoss);
            return;
        }
        String alter = "ALTER TABLE " + table.name.sql() + " ALTER COLUMN " + quoted(column.name) + " " + type
                + " GENERATED ALWAYS AS (" + column.uncheckedGeneration + ")" + (column.notNull ? " NOT NULL" : "")
                + (column.comment == null ? "" : " COMMENT " + ColumnType.toSql(column.comment));
        succeeded(target.attempt(alter, column.line), column.line, what, isLoss);
    }

    /** Moves the identity columns of a table past their rows, and to the position that the dump names. */
    void advanceIdentities(DumpTable table) {
        for (DumpColumn column : table.columns.values()) {
            if (column.identity == null) {
                continue;
            }
            BigInteger next = column.nextValue;
            if (!column.identityOptions.matches(".*(INCREMENT BY -|CYCLE).*")) {
                String max = target.query(
                                "SELECT MAX(" + quoted(column.name) + ") FROM " + table.name.sql(), table.line)
                        .get(0)[0];
                BigInteger afterRows = max == null
                        ? BigInteger.ZERO
                        : new BigDecimal(max).toBigInteger().add(BigInteger.ONE);
                if (afterRows.signum() > 0 && (next == null || next.compareTo(afterRows) < 0)) {
                    next = afterRows;
                }
            }
            if (next != null) {
                String sql = "ALTER TABLE " + table.name.sql() + " ALTER COLUMN " + quoted(column.name)
                        + " RESTART WITH " + next;
                succeeded(
                        target.attempt(sql, column.line),
                        column.line,
                        "the next number of " + table.name + "." + column.name,
                        false);
            }
        }
    }

    private void createCheck(DumpTable table, TableCheck check) {
        String what = describe("check", check.name(), table);
        String condition = translate(
                () -> ExpressionTranslator.translate(
                        check.condition(), schema, table.name.schema(), check.valueColumn(), List.of(table)),
                check.line(),
                what,
                false);
        if (condition != null) {
            String add = "ALTER TABLE " + table.name.sql() + " ADD ";
            String own = check.valueColumn() == null ? check.name() : null;
            succeeded(
                    named(table, own, check.line(), name -> add + constraint(name) + "CHECK (" + condition + ")"),
                    check.line(),
                    what,
                    false);
        }
    }

    private void createForeignKey(DumpTable table, ForeignKey key) {
        UnaryOperator<String> statement = name -> "ALTER TABLE " + table.name.sql() + " ADD " + constraint(name)
                + "FOREIGN KEY " + list(key.columns()) + " REFERENCES "
                + key.parent().sql()
                + (key.parentColumns().isEmpty() ? "" : " " + list(key.parentColumns())) + key.actions();
        SQLException rejection = named(table, key.name(), key.line(), statement);
        if (rejection != null && NO_UNIQUE_CONSTRAINT.equals(rejection.getSQLState()) && hasUniqueIndex(key)) {
            // The dialects accept a unique index where H2 needs a constraint.
            target.require(
                    "ALTER TABLE " + key.parent().sql() + " ADD UNIQUE " + list(key.parentColumns()), key.line());
            rejection = named(table, key.name(), key.line(), statement);
        }
        String what = describe("foreign key", key.name(), table);
        if (rejection != null && PARENT_MISSING.equals(rejection.getSQLState())) {
            // As in the source, these rows stay, and the key holds for each later change.
            report.changed(
                    key.line(),
                    what + " has rows without a parent in " + key.parent() + "; 'flotilla check' lists them");
            rejection = named(table, key.name(), key.line(), name -> statement.apply(name) + " NOCHECK");
        }
        if (rejection != null && NO_UNIQUE_CONSTRAINT.equals(rejection.getSQLState())) {
            report.lost(key.line(), what + ": its columns in " + key.parent() + " have no unique key");
        } else {
            succeeded(rejection, key.line(), what, !isNameInUse(rejection));
        }
    }

    private boolean hasUniqueIndex(ForeignKey key) {
        DumpTable parent = schema.tables.get(key.parent());
        return parent != null
                && parent.keys.stream()
                        .anyMatch(index -> index.kind() == KeyKind.UNIQUE_INDEX
                                && Set.copyOf(index.columns()).equals(Set.copyOf(key.parentColumns())));
    }
}
