package org.flotilladb.postgres.catalog;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.flotilladb.postgres.value.WireType;
import org.flotilladb.postgres.wire.PgException;
import org.jspecify.annotations.Nullable;

/** The functions of PostgreSQL's catalog. H2 calls them by reflection, with the connection of the query. */
public final class CatalogFunctions {
    /** The names in SQL, and their methods. */
    static final Map<String, String> METHODS = Map.ofEntries(
            Map.entry("format_type", "formatType"),
            Map.entry("to_regtype", "typeOid"),
            Map.entry("pg_get_expr", "expression"),
            Map.entry("pg_get_indexdef", "indexDefinition"),
            Map.entry("pg_get_constraintdef", "constraintDefinition"),
            Map.entry("pg_get_userbyid", "owner"),
            Map.entry("pg_table_is_visible", "isVisible"),
            Map.entry("pg_type_is_visible", "isType"),
            Map.entry("pg_is_other_temp_schema", "isTemporarySchema"),
            Map.entry("pg_partition_ancestors", "ancestors"),
            Map.entry("current_schemas", "schemas"),
            Map.entry("port_class_name", "className"),
            Map.entry("port_class_oid", "classOid"));

    private static final String CLASSES = " FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE ";

    private CatalogFunctions() {}

    public static @Nullable String formatType(long oid, @Nullable Integer modifier) {
        WireType type = WireType.withOid(oid);
        return type == null ? null : type.sqlName(modifier == null ? -1 : modifier);
    }

    public static @Nullable Long typeOid(@Nullable String name) {
        return WireType.all().stream()
                .filter(type ->
                        type.catalogName().equals(name) || type.sqlName(-1).equals(name))
                .map(type -> (long) type.oid())
                .findFirst()
                .orElse(null);
    }

    public static @Nullable String expression(@Nullable String text, long table, boolean isPretty) {
        return text;
    }

    /** @param column 0 for the whole index */
    public static @Nullable String indexDefinition(Connection catalog, long oid, int column, boolean isPretty)
            throws SQLException {
        return column == 0
                ? value(catalog, "SELECT port_definition FROM pg_index WHERE indexrelid = ?", oid)
                : value(catalog, "SELECT attname FROM pg_attribute WHERE attrelid = ? AND attnum = ?", oid, column);
    }

    public static @Nullable String constraintDefinition(Connection catalog, long oid, boolean isPretty)
            throws SQLException {
        return value(catalog, "SELECT port_definition FROM pg_constraint WHERE oid = ?", oid);
    }

    /** Only schemas have owners, so the number of an owner is that of its schema. */
    public static @Nullable String owner(Connection catalog, long oid) throws SQLException {
        return value(catalog, "SELECT port_owner FROM pg_namespace WHERE oid = ?", oid);
    }

    public static boolean isVisible(Connection catalog, long oid) throws SQLException {
        return value(catalog, "SELECT 1" + CLASSES + "c.oid = ? AND n.nspname IN (TABLE port_path)", oid) != null;
    }

    /** All types are in pg_catalog, which is on each search path. */
    public static boolean isType(long oid) {
        return WireType.withOid(oid) != null;
    }

    /** Temporary tables have no schemas of their own. */
    public static boolean isTemporarySchema(long oid) {
        return false;
    }

    public static String[] schemas(Connection catalog, boolean withImplicit) throws SQLException {
        List<String> names = new ArrayList<>(withImplicit ? List.of("pg_catalog") : List.of());
        try (Statement query = catalog.createStatement();
                ResultSet path = query.executeQuery("TABLE port_path")) {
            while (path.next()) {
                names.add(path.getString(1));
            }
        }
        return names.toArray(String[]::new);
    }

    /** No table has partitions. */
    public static long ancestors(long oid) {
        return oid;
    }

    public static @Nullable String className(Connection catalog, long oid) throws SQLException {
        String prefix = isVisible(catalog, oid) ? "" : "n.nspname || '.' || ";
        return value(catalog, "SELECT " + prefix + "c.relname" + CLASSES + "c.oid = ?", oid);
    }

    public static long classOid(Connection catalog, String name) throws SQLException {
        String oid = name.matches("\\d{1,10}")
                ? name
                : value(
                        catalog,
                        "SELECT c.oid" + CLASSES
                                + "n.nspname || '.' || c.relname = ?1 OR c.relname = ?1 AND n.nspname IN (TABLE port_path)",
                        name);
        if (oid == null) {
            throw new PgException("42P01", "there is no table " + PgException.quote(name));
        }
        return Long.parseLong(oid);
    }

    private static @Nullable String value(Connection catalog, String sql, Object... parameters) throws SQLException {
        try (PreparedStatement query = catalog.prepareStatement(sql)) {
            for (int i = 0; i < parameters.length; i++) {
                query.setObject(i + 1, parameters[i]);
            }
            try (ResultSet row = query.executeQuery()) {
                return row.next() ? row.getString(1) : null;
            }
        }
    }
}
