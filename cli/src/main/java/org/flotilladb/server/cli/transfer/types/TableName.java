package org.flotilladb.server.cli.transfer.types;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.engine.JobInserts;
import org.flotilladb.server.cli.common.SqlNames;
import org.flotilladb.server.cli.common.UsageException;

/** The name of a table as the database stores it. */
public record TableName(String schema, String name) {
    private static final String PART = "(\"(?:[^\"]|\"\")++\"|[^\".]++)";
    private static final Pattern QUALIFIED = Pattern.compile("(?:" + PART + "\\.)?" + PART);

    /** Parses {@code table} or {@code schema.table}. Parts in double quotes keep their letter case, as in SQL. */
    public static TableName parse(Connection connection, String text) throws SQLException {
        Matcher parts = QUALIFIED.matcher(text);
        if (!parts.matches()) {
            throw new UsageException("--table wants NAME or SCHEMA.NAME, but got '" + text + "'");
        }
        SqlNames names = new SqlNames(connection);
        String schema = parts.group(1) == null ? connection.getSchema() : part(parts.group(1), names);
        TableName table = new TableName(schema, part(parts.group(2), names));
        return parts.group(2).startsWith("\"") ? table : table.orSimilar(connection);
    }

    private static String part(String text, SqlNames names) {
        return text.startsWith("\"") ? text.substring(1, text.length() - 1).replace("\"\"", "\"") : names.folded(text);
    }

    /** Returns the table that the name of a file suggests. */
    public static TableName ofFile(Connection connection, Path file) throws SQLException {
        String stem = file.getFileName().toString().replaceFirst("(?i)(?<=.)(\\.[^.]+)?(\\.gz)?$", "");
        String name = new SqlNames(connection).created(stem.replace('.', '_'));
        return new TableName(connection.getSchema(), name).orSimilar(connection);
    }

    /** Prefers an existing table whose name differs only in letter case. */
    private TableName orSimilar(Connection connection) throws SQLException {
        List<String> similar =
                neighbors(connection).stream().filter(name::equalsIgnoreCase).toList();
        return similar.size() == 1 ? new TableName(schema, similar.get(0)) : this;
    }

    private List<String> neighbors(Connection connection) throws SQLException {
        List<String> names = new ArrayList<>();
        try (PreparedStatement query = connection.prepareStatement(
                "SELECT TABLE_NAME FROM INFORMATION_SCHEMA.TABLES WHERE TABLE_SCHEMA = ?")) {
            query.setString(1, schema);
            try (ResultSet tables = query.executeQuery()) {
                while (tables.next()) {
                    names.add(tables.getString(1));
                }
            }
        }
        return names;
    }

    public boolean exists(Connection connection) throws SQLException {
        return neighbors(connection).contains(name);
    }

    /** Returns a query of all columns. {@code SELECT *} would omit the invisible ones. */
    public String selectAll(Connection connection) throws SQLException {
        List<String> columns = columnNames(connection);
        if (columns.isEmpty()) {
            // The name is a synonym, or wrong. The database knows which.
            try (Statement statement = connection.createStatement();
                    ResultSet none = statement.executeQuery("SELECT * FROM " + sql() + " WHERE 1 = 0")) {
                ResultSetMetaData first = none.getMetaData();
                columns = new TableName(first.getSchemaName(1), first.getTableName(1)).columnNames(connection);
            }
        }
        return "SELECT " + (columns.isEmpty() ? "*" : String.join(", ", columns)) + " FROM " + sql();
    }

    private List<String> columnNames(Connection connection) throws SQLException {
        List<String> names = new ArrayList<>();
        try (PreparedStatement query = connection.prepareStatement("SELECT COLUMN_NAME FROM INFORMATION_SCHEMA.COLUMNS"
                + " WHERE TABLE_SCHEMA = ? AND TABLE_NAME = ? ORDER BY ORDINAL_POSITION")) {
            query.setString(1, schema);
            query.setString(2, name);
            try (ResultSet columns = query.executeQuery()) {
                while (columns.next()) {
                    names.add(SqlNames.quoted(columns.getString(1)));
                }
            }
        }
        return names;
    }

    public boolean isEmpty(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet first = statement.executeQuery("SELECT 1 FROM " + sql() + " FETCH FIRST ROW ONLY")) {
            return !first.next();
        }
    }

    public long countRows(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet count = statement.executeQuery("SELECT COUNT(*) FROM " + sql())) {
            count.next();
            return count.getLong(1);
        }
    }

    /** Like {@link #toString}, with the quotes that a statement needs. */
    public String written(SqlNames names) throws SQLException {
        return (toString().equals(name) ? "" : names.written(schema) + ".") + names.written(name);
    }

    public String sql() {
        return SqlNames.quoted(schema) + "." + SqlNames.quoted(name);
    }

    /** Values for identity columns replace the generated ones. */
    public JobInserts.Insert insert(List<TableColumn> columns) {
        boolean hasIdentity = columns.stream().anyMatch(TableColumn::isIdentity);
        return JobInserts.Insert.of(
                "INSERT INTO " + sql() + " (" + TableColumn.sqlList(columns) + ")"
                        + (hasIdentity ? " OVERRIDING SYSTEM VALUE" : ""),
                columns.size());
    }

    @Override
    public String toString() {
        return schema.equalsIgnoreCase("PUBLIC") ? name : schema + "." + name;
    }
}
