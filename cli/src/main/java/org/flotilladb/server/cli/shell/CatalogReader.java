package org.flotilladb.server.cli.shell;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.SqlNames;
import org.flotilladb.server.cli.shell.output.SqlWords;

/** Reads the objects of a database. It keeps nothing, so it sees the changes of other clients. Used by one thread. */
public final class CatalogReader {
    private static final Set<String> SYSTEM_SCHEMAS =
            SqlWords.words("INFORMATION_SCHEMA FLOTILLA PG_CATALOG PG_TOAST SYS SYSIBM");

    private final Connection connection;
    private final DatabaseMetaData meta;
    private final SqlNames names;

    public CatalogReader(Connection connection) throws SQLException {
        this.connection = connection;
        this.meta = connection.getMetaData();
        this.names = new SqlNames(connection);
    }

    public static boolean isSystemSchema(String schema) {
        return SYSTEM_SCHEMAS.contains(schema.toUpperCase(Locale.ROOT));
    }

    /** Whether H2 has refused a statement because the user is no administrator, or may not read a table. */
    public static boolean lacksRight(SQLException error) {
        return "90040".equals(error.getSQLState()) || "90096".equals(error.getSQLState());
    }

    DatabaseMetaData meta() {
        return meta;
    }

    public SqlNames names() {
        return names;
    }

    public boolean isFlotilla() throws SQLException {
        return String.valueOf(meta.getURL()).startsWith("jdbc:flotilla:");
    }

    /** Whether the database has the statements and tables of H2, as Flotilla does. */
    boolean isH2() throws SQLException {
        return isFlotilla() || meta.getDatabaseProductName().equals("H2");
    }

    void requireH2(String what) throws SQLException {
        if (!isH2()) {
            throw new CliException(
                    "only Flotilla and H2 tell " + what + ", and this is " + meta.getDatabaseProductName());
        }
    }

    /** JDBC cannot tell, so the answer for other databases is false. */
    public boolean hasUncommittedChanges() throws SQLException {
        return isH2() && !query("SELECT 1 WHERE TRANSACTION_ID() IS NOT NULL").isEmpty();
    }

    public String currentSchema() throws SQLException {
        return Objects.requireNonNullElse(connection.getSchema(), "");
    }

    public List<String> schemas() throws SQLException {
        return column(rows(meta.getSchemas(), "TABLE_SCHEM"));
    }

    /** Returns the tables, views and sequences of all schemas, sorted by their names. */
    public List<CatalogObject> objects() throws SQLException {
        List<CatalogObject> objects = new ArrayList<>();
        Set<List<String>> tables = new LinkedHashSet<>(tables(null));
        for (String schema : schemas()) {
            // Flotilla lists its own tables only on request.
            tables.addAll("FLOTILLA".equalsIgnoreCase(schema) ? tables(schema) : List.of());
        }
        for (List<String> row : tables) {
            String type = row.get(2).toLowerCase(Locale.ROOT).replace("base ", "");
            if (!type.endsWith("index")) {
                objects.add(new CatalogObject(row.get(0), row.get(1), type, row.get(3)));
            }
        }
        if (isH2()) {
            // The metadata of H2 lists neither.
            query("""
                    SELECT SEQUENCE_SCHEMA, SEQUENCE_NAME, 'sequence', REMARKS FROM INFORMATION_SCHEMA.SEQUENCES
                    UNION ALL SELECT TABLE_SCHEMA, TABLE_NAME, 'local temporary', REMARKS FROM INFORMATION_SCHEMA.TABLES
                        WHERE TABLE_TYPE = 'LOCAL TEMPORARY'""").forEach(row -> objects.add(new CatalogObject(row.get(0), row.get(1), row.get(2), row.get(3))));
        }
        objects.sort(Comparator.comparing(CatalogObject::schema).thenComparing(CatalogObject::name));
        return objects;
    }

    private List<List<String>> tables(String schema) throws SQLException {
        return rows(
                meta.getTables(connection.getCatalog(), schema, "%", null),
                "TABLE_SCHEM",
                "TABLE_NAME",
                "TABLE_TYPE",
                "REMARKS");
    }

    public List<String> columnNames(CatalogObject table) throws SQLException {
        return column(
                isH2()
                        ? ofTable("SELECT COLUMN_NAME FROM INFORMATION_SCHEMA.COLUMNS", table, "")
                        : columns(table, "COLUMN_NAME"));
    }

    /** Runs a query of H2's INFORMATION_SCHEMA for one table. */
    List<List<String>> ofTable(String select, CatalogObject table, String order) throws SQLException {
        return query(select + " WHERE TABLE_SCHEMA = ? AND TABLE_NAME = ? " + order, table.schema(), table.name());
    }

    /** Returns these fields of {@link DatabaseMetaData#getColumns} for each column. */
    List<List<String>> columns(CatalogObject table, String... fields) throws SQLException {
        return rows(meta.getColumns(null, exactly(table.schema()), exactly(table.name()), "%"), fields);
    }

    private String exactly(String name) throws SQLException {
        String escape = meta.getSearchStringEscape();
        return name.replace(escape, escape + escape).replace("_", escape + "_").replace("%", escape + "%");
    }

    public Set<String> functions() throws SQLException {
        Set<String> functions = new TreeSet<>(SqlWords.AGGREGATES);
        String builtIn = String.join(
                ",",
                meta.getNumericFunctions(),
                meta.getStringFunctions(),
                meta.getTimeDateFunctions(),
                meta.getSystemFunctions());
        functions.addAll(List.of(builtIn.toUpperCase(Locale.ROOT).split(",")));
        functions.removeIf(name -> name.isEmpty() || SqlWords.RESERVED.contains(name));
        if (isFlotilla()) {
            functions.addAll(SqlWords.FLOTILLA_FUNCTIONS);
        }
        return functions;
    }

    /** Returns the functions that users have created in the current schema. */
    public List<String> routines() throws SQLException {
        return column(rows(meta.getProcedures(null, exactly(currentSchema()), "%"), "PROCEDURE_NAME"));
    }

    /** Returns a name as a statement needs it: in quotes only if it would mean something else without them. */
    public String sqlName(String name) {
        boolean isPlain = name.matches("[\\p{L}_][\\p{L}\\d_]*")
                && names.folded(name).equals(name)
                && !SqlWords.RESERVED.contains(name.toUpperCase(Locale.ROOT));
        return isPlain ? name : SqlNames.quoted(name);
    }

    /** Omits the current schema. */
    String sqlName(String schema, String name) throws SQLException {
        return (schema.isEmpty() || schema.equals(currentSchema()) ? "" : sqlName(schema) + ".") + sqlName(name);
    }

    /** Returns all values of a query as text, with an empty text for null. */
    List<List<String>> query(String sql, String... parameters) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            for (int i = 0; i < parameters.length; i++) {
                statement.setString(i + 1, parameters[i]);
            }
            return rows(statement.executeQuery());
        }
    }

    /** Returns these fields of each row, or all if none is named, with an empty text for null. Closes the result. */
    static List<List<String>> rows(ResultSet result, String... fields) throws SQLException {
        try (result) {
            int count = fields.length > 0 ? fields.length : result.getMetaData().getColumnCount();
            List<List<String>> rows = new ArrayList<>();
            while (result.next()) {
                List<String> row = new ArrayList<>();
                for (int i = 0; i < count; i++) {
                    String value = fields.length > 0 ? result.getString(fields[i]) : result.getString(i + 1);
                    row.add(Objects.requireNonNullElse(value, ""));
                }
                rows.add(row);
            }
            return rows;
        }
    }

    private static List<String> column(List<List<String>> rows) {
        return rows.stream().map(row -> row.get(0)).toList();
    }
}
