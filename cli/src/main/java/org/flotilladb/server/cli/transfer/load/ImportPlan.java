package org.flotilladb.server.cli.transfer.load;

import java.io.PrintStream;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.flotilladb.engine.NearestWord;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.SqlNames;
import org.flotilladb.server.cli.common.UsageException;
import org.flotilladb.server.cli.transfer.format.SourceRow;
import org.flotilladb.server.cli.transfer.types.FileSurvey;
import org.flotilladb.server.cli.transfer.types.TableColumn;
import org.flotilladb.server.cli.transfer.types.TableName;
import org.flotilladb.server.cli.transfer.types.ValueConverter;

/** Assigns the columns of a file to those of an existing or a new table. Immutable after its construction. */
final class ImportPlan {

    /**
     * A column of the file that is imported.
     *
     * @param field its index in the file
     * @param remark such as why a new column is text; may be empty
     */
    record Mapping(int field, TableColumn column, String typeSql, String remark) {}

    private static final int MAX_NAME_LENGTH = 250;

    private final FileSurvey survey;
    private final ImportOptions options;
    private final TableName table;
    private final SqlNames names;
    private final boolean createsTable;
    private final List<Mapping> mappings = new ArrayList<>();
    private final List<String> notes;
    private final List<TableColumn> primaryKey = new ArrayList<>();

    ImportPlan(Connection connection, TableName table, boolean createsTable, FileSurvey survey, ImportOptions options)
            throws SQLException {
        this.survey = survey;
        this.options = options;
        this.table = table;
        this.names = new SqlNames(connection);
        this.notes = new ArrayList<>(survey.notes());
        this.createsTable = createsTable;
        if (createsTable) {
            planNewTable();
        } else {
            planExistingTable(TableColumn.of(connection, table));
        }
        if (mappings.stream().allMatch(each -> each.column.isComputed())) {
            throw new CliException("the file has no column to import");
        }
        if (options.errors == null) {
            mappings.forEach(each -> survey.requireResults(each.field));
        }
    }

    /** Omits skipped columns, and empty ones without a name, which spreadsheets leave at the end of each row. */
    private List<Integer> fields() {
        List<Integer> fields = new ArrayList<>();
        Set<String> unused = new HashSet<>(options.skippedColumns);
        for (int field = 0; field < survey.names().size(); field++) {
            String name = survey.names().get(field);
            String key = name == null ? String.valueOf(field + 1) : SqlNames.matchKey(name);
            Predicate<String> namesField = skipped -> SqlNames.matchKey(skipped).equals(key);
            unused.removeIf(namesField);
            boolean isPadding = name == null && survey.file().hasNames() && !survey.hasValues(field);
            if (!isPadding && options.skippedColumns.stream().noneMatch(namesField)) {
                fields.add(field);
            }
        }
        if (!unused.isEmpty()) {
            throw new UsageException("--skip-column names " + unused + ", but the file has no such column");
        }
        return fields;
    }

    private void planNewTable() {
        long headerLine = survey.file().detectedHeaderLine();
        if (headerLine > 0 && survey.headerLooksLikeRow()) {
            throw new CliException("line " + headerLine + " looks like a row, not like a header; add --no-header, or"
                    + " --header-line " + headerLine + " if it has the names of the columns");
        }
        Set<String> taken = new HashSet<>();
        for (int field : fields()) {
            String header = survey.names().get(field);
            // Libraries for data frames write their index as a first column without a name.
            if (header == null && headerLine > 0 && field > 0) {
                throw new CliException("column " + (field + 1) + " has values, but no name in line " + headerLine
                        + "; choose the header with --header-line, or add --skip-column " + (field + 1));
            }
            String wanted = names.created(header == null || header.isBlank() ? "c" + (field + 1) : header);
            if (wanted.length() > MAX_NAME_LENGTH) {
                throw new CliException("the name of column " + (field + 1) + " has more than " + MAX_NAME_LENGTH
                        + " characters; shorten it, or check --separator");
            }
            String name = wanted;
            for (int number = 2; !taken.add(name.toUpperCase(Locale.ROOT)); number++) {
                name = wanted + "_" + number;
            }
            FileSurvey.ChosenType type = survey.type(field);
            mappings.add(new Mapping(field, TableColumn.planned(name, type.sql()), type.sql(), type.reason()));
        }
        for (String name : options.primaryKey) {
            TableColumn column = find(name, columns());
            if (column == null) {
                throw new UsageException("--primary-key names '" + name + "', but the file has no such column");
            }
            primaryKey.add(column);
        }
    }

    private void planExistingTable(List<TableColumn> columns) {
        List<Integer> fields = fields();
        if (!survey.file().hasNames() && fields.size() > columns.size()) {
            throw new CliException("the rows have " + fields.size() + " fields, but table " + table + " has "
                    + columns.size() + " columns; omit fields with --skip-column NUMBER");
        }
        List<TableColumn> missing = new ArrayList<>(columns);
        for (int i = 0; i < fields.size(); i++) {
            int field = fields.get(i);
            TableColumn column = survey.file().hasNames() ? named(field, columns, missing) : columns.get(i);
            missing.remove(column);
            mappings.add(
                    new Mapping(field, column, column.type(), column.isComputed() ? "computed by the table " : ""));
        }
        mappings.sort(Comparator.comparing(each -> each.column.isComputed()));
        missing.removeIf(TableColumn::isComputed);
        for (TableColumn column : missing) {
            if (column.isRequired()) {
                throw new CliException("the file has no column " + column.name() + ", which table " + table
                        + " requires; add it to the file, or give it a default");
            }
        }
        if (!missing.isEmpty()) {
            notes.add("These columns are not in the file and get their defaults: "
                    + missing.stream().map(TableColumn::name).collect(Collectors.joining(", ")) + ".");
        }
        if (!options.primaryKey.isEmpty()) {
            notes.add("--primary-key has no effect, because the table exists.");
        }
    }

    private TableColumn named(int field, List<TableColumn> columns, List<TableColumn> free) {
        String header = survey.names().get(field);
        String name = header == null ? "c" + (field + 1) : header;
        TableColumn column = find(name, free);
        // A table that an import has created has a number after each repeated name.
        for (int number = 2; column == null && find(name, columns) != null && number <= columns.size(); number++) {
            column = find(name + "_" + number, free);
        }
        if (column != null) {
            return column;
        }
        if (find(name, columns) != null) {
            throw new CliException("the file has column " + survey.label(field) + " twice; rename one of them");
        }
        String near = NearestWord.of(name, free.stream().map(TableColumn::name).toList());
        throw new CliException("table " + table + " has no column " + survey.label(field)
                + (near == null ? "" : " (it has " + near + ")")
                + "; correct the header, or add --skip-column " + survey.label(field)
                + (field == 0 && survey.file().detectedHeaderLine() > 0 ? ", --header-line or --no-header" : ""));
    }

    /** Prefers the exact name. Returns null if no column has a similar one. */
    private static TableColumn find(String name, List<TableColumn> columns) {
        String key = SqlNames.matchKey(name);
        return columns.stream()
                .filter(column -> column.name().equals(name))
                .findFirst()
                .or(() -> columns.stream()
                        .filter(column -> column.name().equalsIgnoreCase(name))
                        .findFirst())
                .or(() -> columns.stream()
                        .filter(column -> SqlNames.matchKey(column.name()).equals(key))
                        .findFirst())
                .orElse(null);
    }

    boolean createsTable() {
        return createsTable;
    }

    /** The columns that the table computes come last. */
    List<Mapping> mappings() {
        return mappings;
    }

    List<TableColumn> columns() {
        return mappings.stream().map(Mapping::column).toList();
    }

    /** Throws if the values of the field are ambiguous for this column. */
    ValueConverter converter(int field, TableColumn column) {
        return new ValueConverter(
                survey,
                field,
                column,
                other -> !createsTable
                        && mappings.stream()
                                .anyMatch(each -> each.field == other && !ValueConverter.isNumber(each.column)));
    }

    String createSql() {
        return mappings.stream()
                        .map(each -> SqlNames.quoted(each.column.name()) + " " + each.typeSql)
                        .collect(Collectors.joining(", ", "CREATE TABLE " + table.sql() + " (", ""))
                + (primaryKey.isEmpty() ? ")" : ", PRIMARY KEY (" + TableColumn.sqlList(primaryKey) + "))");
    }

    /** Throws if values are ambiguous, before it prints anything. */
    void print(PrintStream out) throws SQLException {
        List<String> remarks = mappings.stream()
                .map(each -> each.remark + converter(each.field, each.column).notation())
                .toList();
        List<String> written = new ArrayList<>();
        for (Mapping each : mappings) {
            written.add(names.written(each.column.name()));
        }
        int nameWidth = written.stream().mapToInt(String::length).max().orElseThrow();
        int typeWidth =
                mappings.stream().mapToInt(each -> each.typeSql.length()).max().orElseThrow();
        out.println("File: " + survey.file().description() + ", " + ImportJob.rows(survey.rows()));
        out.println((createsTable ? "New table " : "Existing table ") + table.written(names) + ":");
        for (int i = 0; i < mappings.size(); i++) {
            Mapping each = mappings.get(i);
            String line = String.format(
                    "  %-" + nameWidth + "s  %-" + typeWidth + "s  %s", written.get(i), each.typeSql, remarks.get(i));
            out.println(SourceRow.printable(line).stripTrailing());
        }
        notes.forEach(out::println);
    }
}
