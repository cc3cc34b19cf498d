package org.flotilladb.server.cli.shell;

import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.flotilladb.server.cli.shell.output.TextListing;

/** The columns, indexes and constraints of one table or view. Used by one thread. */
final class TableDescription {
    /** Drivers report a length that is not limited as a very large one. */
    private static final int UNLIMITED_LENGTH = 1_000_000_000;

    private static final int UNLIMITED_DIGITS = 100_000;
    /** The names that people write. Those of the standard would wrap in 80 columns. */
    private static final Map<String, String> SHORT_TYPES = Map.of(
            "CHARACTER VARYING", "VARCHAR",
            "BINARY VARYING", "VARBINARY",
            "CHARACTER LARGE OBJECT", "CLOB",
            "BINARY LARGE OBJECT", "BLOB");

    /** JDBC's metadata lacks invisible columns, domains, and the ways in which H2 computes a value. */
    private static final String COLUMNS_OF_H2 = """
            SELECT COLUMN_NAME,
                COALESCE(DOMAIN_NAME, DATA_TYPE_SQL(TABLE_SCHEMA, TABLE_NAME, 'TABLE', DTD_IDENTIFIER)),
                IS_NULLABLE,
                CONCAT_WS(' ', CASE WHEN IS_IDENTITY = 'YES' THEN 'identity' END, LOWER(IDENTITY_GENERATION),
                    CASE WHEN IS_GENERATED = 'ALWAYS' THEN 'generated as' END, GENERATION_EXPRESSION, COLUMN_DEFAULT,
                    CASE WHEN COLUMN_ON_UPDATE IS NOT NULL THEN 'on update' END, COLUMN_ON_UPDATE,
                    CASE WHEN NOT IS_VISIBLE THEN 'invisible' END),
                REMARKS
            FROM INFORMATION_SCHEMA.COLUMNS""";

    private static final String TRIGGERS_OF_H2 = """
            SELECT * FROM (
                SELECT CONCAT_WS(' ', TRIGGER_NAME, ACTION_TIMING, LISTAGG(EVENT_MANIPULATION, ', '), 'FOR EACH',
                        ACTION_ORIENTATION, JAVA_CLASS),
                    EVENT_OBJECT_SCHEMA TABLE_SCHEMA, EVENT_OBJECT_TABLE TABLE_NAME
                FROM INFORMATION_SCHEMA.TRIGGERS
                GROUP BY TRIGGER_NAME, ACTION_TIMING, ACTION_ORIENTATION, JAVA_CLASS, TABLE_SCHEMA, TABLE_NAME)""";

    private final CatalogReader catalog;
    private final CatalogObject table;
    private final List<String> notes = new ArrayList<>();

    record TableIndex(String name, String definition) {}

    TableDescription(CatalogReader catalog, CatalogObject table) {
        this.catalog = catalog;
        this.table = table;
    }

    TextListing listing() throws SQLException {
        if (table.isTable()) {
            addNotes(
                    "Indexes:",
                    indexes().stream()
                            .map(index -> catalog.sqlName(index.name) + " " + index.definition)
                            .toList());
            addNotes("Checks:", fromH2("""
                    SELECT T.CONSTRAINT_NAME || ' CHECK (' || CHECK_CLAUSE || ')' FROM INFORMATION_SCHEMA.TABLE_CONSTRAINTS T
                    JOIN INFORMATION_SCHEMA.CHECK_CONSTRAINTS USING (CONSTRAINT_SCHEMA, CONSTRAINT_NAME)"""));
            DatabaseMetaData meta = catalog.meta();
            addNotes("Foreign keys:", foreignKeys(meta.getImportedKeys(null, table.schema(), table.name()), false));
            addNotes("Referenced by:", foreignKeys(meta.getExportedKeys(null, table.schema(), table.name()), true));
        } else {
            addNotes("Query:", fromH2("SELECT VIEW_DEFINITION FROM INFORMATION_SCHEMA.VIEWS"));
        }
        addNotes("Triggers:", fromH2(TRIGGERS_OF_H2));
        List<List<String>> columns = new ArrayList<>();
        List<String> comments = new ArrayList<>();
        for (List<String> row :
                catalog.isH2() ? catalog.ofTable(COLUMNS_OF_H2, table, "ORDER BY ORDINAL_POSITION") : columns()) {
            String name = catalog.sqlName(row.get(0));
            columns.add(List.of(name, shortType(row.get(1)), row.get(2).equals("NO") ? "not null" : "", row.get(3)));
            if (!row.get(4).isEmpty()) {
                comments.add(name + ": " + row.get(4));
            }
        }
        addNotes("Comments:", comments);
        String title = table.type().substring(0, 1).toUpperCase(Locale.ROOT)
                + table.type().substring(1) + " "
                + catalog.sqlName(table.schema(), table.name())
                + (table.comment().isEmpty() ? "" : ": " + table.comment());
        return new TextListing(title, List.of("Column", "Type", "Nullable", "Default"), columns, notes);
    }

    private static String shortType(String type) {
        return SHORT_TYPES.entrySet().stream()
                .filter(name -> type.startsWith(name.getKey()))
                .map(name -> name.getValue() + type.substring(name.getKey().length()))
                .findAny()
                .orElse(type);
    }

    /** Returns the fields of {@link #COLUMNS_OF_H2} for other databases. */
    private List<List<String>> columns() throws SQLException {
        List<List<String>> columns = new ArrayList<>();
        for (List<String> row : catalog.columns(
                table,
                "COLUMN_NAME",
                "DATA_TYPE",
                "TYPE_NAME",
                "COLUMN_SIZE",
                "DECIMAL_DIGITS",
                "IS_NULLABLE",
                "COLUMN_DEF",
                "IS_AUTOINCREMENT",
                "IS_GENERATEDCOLUMN",
                "REMARKS")) {
            String generated =
                    row.get(7).equals("YES") ? "identity" : row.get(8).equals("YES") ? "generated" : "";
            columns.add(List.of(
                    row.get(0),
                    row.get(2) + size(Integer.parseInt(row.get(1)), row.get(2), row.get(3), row.get(4)),
                    row.get(5),
                    (generated + " " + row.get(6)).strip(),
                    row.get(9)));
        }
        return columns;
    }

    private static String size(int type, String typeName, String sizeText, String scale) {
        long size = sizeText.isEmpty() ? 0 : Long.parseLong(sizeText);
        return switch (type) {
            case Types.CHAR, Types.VARCHAR, Types.NCHAR, Types.NVARCHAR, Types.BINARY, Types.VARBINARY ->
                size > 0 && size < UNLIMITED_LENGTH && !typeName.equalsIgnoreCase("UUID") ? "(" + size + ")" : "";
            case Types.NUMERIC, Types.DECIMAL ->
                size > 0 && size < UNLIMITED_DIGITS ? "(" + size + (scale.isEmpty() ? "" : ", " + scale) + ")" : "";
            default -> "";
        };
    }

    /** Returns the indexes, that of the primary key first. */
    List<TableIndex> indexes() throws SQLException {
        DatabaseMetaData meta = catalog.meta();
        List<String> primaryKey =
                CatalogReader.rows(meta.getPrimaryKeys(null, table.schema(), table.name()), "KEY_SEQ", "COLUMN_NAME")
                        .stream()
                        .sorted(Comparator.comparing(row -> Integer.parseInt(row.get(0))))
                        .map(row -> row.get(1))
                        .toList();
        ResultSet info = meta.getIndexInfo(null, table.schema(), table.name(), false, true);
        List<TableIndex> indexes = new ArrayList<>();
        boolean hasPrimary = false;
        for (List<List<String>> index : grouped(
                CatalogReader.rows(info, "INDEX_NAME", "COLUMN_NAME", "ASC_OR_DESC", "NON_UNIQUE", "FILTER_CONDITION"),
                1)) {
            // Drivers spell a boolean as FALSE, f or 0.
            boolean isUnique = index.get(0).get(3).matches("(?i)f.*|0");
            boolean isPrimary = !hasPrimary
                    && isUnique
                    && index.stream().map(row -> row.get(1)).toList().equals(primaryKey);
            hasPrimary |= isPrimary;
            String condition = index.get(0).get(4);
            String columns = index.stream()
                    .map(row -> (row.get(1).contains("(") ? row.get(1) : catalog.sqlName(row.get(1)))
                            + (row.get(2).equals("D") ? " DESC" : ""))
                    .collect(Collectors.joining(
                            ", ", "(", condition == null || condition.isEmpty() ? ")" : ") WHERE " + condition));
            indexes.add(
                    isPrimary ? 0 : indexes.size(),
                    new TableIndex(
                            index.get(0).get(0), (isPrimary ? "PRIMARY KEY " : isUnique ? "UNIQUE " : "") + columns));
        }
        return indexes;
    }

    private List<String> foreignKeys(ResultSet keys, boolean namesOwner) throws SQLException {
        List<String> lines = new ArrayList<>();
        List<List<String>> rows = CatalogReader.rows(
                keys,
                "FK_NAME",
                "FKTABLE_SCHEM",
                "FKTABLE_NAME",
                "FKCOLUMN_NAME",
                "PKTABLE_SCHEM",
                "PKTABLE_NAME",
                "PKCOLUMN_NAME",
                "UPDATE_RULE",
                "DELETE_RULE");
        for (List<List<String>> key : grouped(rows, 3)) {
            List<String> first = key.get(0);
            lines.add(catalog.sqlName(first.get(0)) + " "
                    + (namesOwner ? "ON " + catalog.sqlName(first.get(1), first.get(2)) + " " : "")
                    + names(key, 3) + " REFERENCES " + catalog.sqlName(first.get(4), first.get(5)) + " " + names(key, 6)
                    + rule("UPDATE", first.get(7)) + rule("DELETE", first.get(8)));
        }
        return lines;
    }

    private String names(List<List<String>> rows, int field) {
        return rows.stream().map(row -> catalog.sqlName(row.get(field))).collect(Collectors.joining(", ", "(", ")"));
    }

    private static String rule(String event, String rule) {
        return switch (rule.isEmpty() ? DatabaseMetaData.importedKeyNoAction : Integer.parseInt(rule)) {
            case DatabaseMetaData.importedKeyCascade -> " ON " + event + " CASCADE";
            case DatabaseMetaData.importedKeySetNull -> " ON " + event + " SET NULL";
            case DatabaseMetaData.importedKeySetDefault -> " ON " + event + " SET DEFAULT";
            default -> "";
        };
    }

    /** Groups the rows that are equal in their first fields. */
    private static Collection<List<List<String>>> grouped(List<List<String>> rows, int keyFields) {
        Map<List<String>, List<List<String>>> groups = new LinkedHashMap<>();
        rows.forEach(row -> groups.computeIfAbsent(row.subList(0, keyFields), key -> new ArrayList<>())
                .add(row));
        return groups.values();
    }

    /** JDBC's metadata has no checks, triggers or queries of views. */
    private List<String> fromH2(String query) throws SQLException {
        return !catalog.isH2()
                ? List.of()
                : catalog.ofTable(query, table, "").stream()
                        .flatMap(row -> row.get(0).lines())
                        .toList();
    }

    private void addNotes(String heading, List<String> lines) {
        if (!lines.isEmpty()) {
            notes.add(heading);
            lines.forEach(line -> notes.add("    " + line));
        }
    }
}
