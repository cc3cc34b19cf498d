package org.flotilladb.server.cli.transfer.types;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.flotilladb.server.cli.common.SqlNames;

/**
 * A column as INFORMATION_SCHEMA describes it.
 *
 * @param type the name of the type in upper case, without parameters
 * @param precision the limit of the characters, digits or bits
 * @param scale the digits of the fraction of a number or a second
 * @param parts the element of an array, or the fields of a row; otherwise empty
 * @param isRequired whether an INSERT must give it a value
 */
public record TableColumn(
        String name,
        String type,
        long precision,
        int scale,
        List<TableColumn> parts,
        boolean isIdentity,
        boolean isComputed,
        boolean isRequired) {

    private static final String QUERY = """
            SELECT COLUMN_NAME, DATA_TYPE, COALESCE(CHARACTER_MAXIMUM_LENGTH, NUMERIC_PRECISION),
                COALESCE(NUMERIC_SCALE, DATETIME_PRECISION), IS_IDENTITY, IS_GENERATED,
                IS_NULLABLE, COALESCE(COLUMN_DEFAULT, DOMAIN_NAME), DTD_IDENTIFIER
            FROM INFORMATION_SCHEMA.COLUMNS WHERE TABLE_SCHEMA = ? AND TABLE_NAME = ? ORDER BY ORDINAL_POSITION""";

    private static final String PARTS_QUERY = """
            SELECT %s, DATA_TYPE, COALESCE(CHARACTER_MAXIMUM_LENGTH, NUMERIC_PRECISION), COALESCE(NUMERIC_SCALE, DATETIME_PRECISION),
                DTD_IDENTIFIER FROM INFORMATION_SCHEMA.%s WHERE OBJECT_SCHEMA = ? AND OBJECT_NAME = ? AND OBJECT_TYPE = 'TABLE' AND %s""";

    /** Returns the columns of a table in their order, including invisible ones. */
    public static List<TableColumn> of(Connection connection, TableName table) throws SQLException {
        List<TableColumn> columns = new ArrayList<>();
        try (PreparedStatement query = connection.prepareStatement(QUERY)) {
            query.setString(1, table.schema());
            query.setString(2, table.name());
            try (ResultSet row = query.executeQuery()) {
                while (row.next()) {
                    String type = row.getString(2).toUpperCase(Locale.ROOT);
                    boolean isIdentity = "YES".equals(row.getString(5));
                    boolean isComputed = "ALWAYS".equals(row.getString(6));
                    boolean needsValue = "NO".equals(row.getString(7)) && row.getString(8) == null;
                    columns.add(new TableColumn(
                            row.getString(1),
                            type,
                            row.getLong(3),
                            row.getInt(4),
                            parts(connection, table, type, row.getString(9)),
                            isIdentity,
                            isComputed,
                            needsValue && !isIdentity && !isComputed));
                }
            }
        }
        return columns;
    }

    private static List<TableColumn> parts(Connection connection, TableName table, String type, String identifier)
            throws SQLException {
        List<TableColumn> parts = new ArrayList<>();
        if (!type.equals("ARRAY") && !type.equals("ROW")) {
            return parts;
        }
        String sql = type.equals("ARRAY")
                ? PARTS_QUERY.formatted("''", "ELEMENT_TYPES", "COLLECTION_TYPE_IDENTIFIER = ?")
                : PARTS_QUERY.formatted("FIELD_NAME", "FIELDS", "ROW_IDENTIFIER = ? ORDER BY ORDINAL_POSITION");
        try (PreparedStatement query = connection.prepareStatement(sql)) {
            query.setString(1, table.schema());
            query.setString(2, table.name());
            query.setString(3, identifier);
            try (ResultSet row = query.executeQuery()) {
                while (row.next()) {
                    String partType = row.getString(2).toUpperCase(Locale.ROOT);
                    List<TableColumn> inner = parts(connection, table, partType, row.getString(5));
                    parts.add(new TableColumn(
                            row.getString(1), partType, row.getLong(3), row.getInt(4), inner, false, false, false));
                }
            }
        }
        return parts;
    }

    /** Describes a column that does not exist yet. It has only a name and a type. */
    public static TableColumn planned(String name, String typeSql) {
        String type = typeSql.replaceAll("\\(.*\\)", "")
                .replace("VARCHAR", "CHARACTER VARYING")
                .replace("CLOB", "CHARACTER LARGE OBJECT");
        return new TableColumn(name, type, 0, 0, List.of(), false, false, false);
    }

    public static String sqlList(List<TableColumn> columns) {
        return columns.stream().map(column -> SqlNames.quoted(column.name)).collect(Collectors.joining(", "));
    }
}
