package org.flotilladb.postgres.catalog;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.postgres.PgFunctions;
import org.flotilladb.engine.postgres.PgType;
import org.flotilladb.postgres.value.WireType;
import org.flotilladb.postgres.wire.PgException;
import org.h2.value.Value;
import org.jspecify.annotations.Nullable;

/** The functions of PostgreSQL's catalog. H2 calls them by reflection. They run no SQL, because that would restart H2's timeout. */
public final class CatalogFunctions {
    /** The names in SQL, and their methods. */
    static final Map<String, String> METHODS = Map.ofEntries(
            Map.entry("current_schemas", "schemas"),
            Map.entry("current_setting", "setting"),
            Map.entry("format_type", "formatType"),
            Map.entry("pg_collation_is_visible", "isDefaultCollation"),
            Map.entry("pg_get_constraintdef", "constraintDefinition"),
            Map.entry("pg_get_expr", "expression"),
            Map.entry("pg_get_indexdef", "indexDefinition"),
            Map.entry("pg_get_serial_sequence", "serialSequence"),
            Map.entry("pg_get_statisticsobjdef_columns", "statisticsColumns"),
            Map.entry("pg_get_triggerdef", "constraintDefinition"),
            Map.entry("pg_get_userbyid", "owner"),
            Map.entry("pg_is_other_temp_schema", "isOfOtherSession"),
            Map.entry("pg_relation_is_publishable", "isPublishable"),
            Map.entry("pg_table_is_visible", "isVisible"),
            Map.entry("pg_type_is_visible", "isType"),
            Map.entry("port_database", "database"),
            Map.entry("port_name", "name"),
            Map.entry("port_oid", "oid"),
            Map.entry("quote_ident", "quoted"),
            Map.entry("to_regtype", "typeOid"));

    /** The rows that the running query sees. */
    static final ScopedValue<CatalogRows> ROWS = ScopedValue.newInstance();

    static final Set<PgType> TIMES = Set.of(PgType.TIME, PgType.TIMETZ, PgType.TIMESTAMP, PgType.TIMESTAMPTZ);

    /** A search takes steps in proportion to the square of this length. */
    private static final int MAX_SEARCHED_CHARS = 5000;

    private CatalogFunctions() {}

    /** Stands for the function of the engine that matches patterns. H2 alone would notice a cancellation only after 128 rows. */
    public static @Nullable Boolean flag(String name, Value... arguments) throws SQLException {
        CatalogLimits.checkNotCancelled();
        if (Stream.of(arguments)
                .anyMatch(each -> Objects.toString(each.getString(), "").length() > MAX_SEARCHED_CHARS)) {
            throw PgException.unsupported("to search so long a text in the catalog", "search it in your program");
        }
        return PgFunctions.flag(name, arguments);
    }

    public static String formatType(long oid, @Nullable Integer modifier) {
        WireType type = WireType.withOid(oid);
        if (type == null) {
            return oid == 0 ? "-" : "???";
        } else if (modifier != null && modifier >= 0 && TIMES.contains(type.element())) {
            return type.sqlName(-1).replaceFirst(" ", "(" + modifier + ") ");
        }
        return type.sqlName(modifier == null ? -1 : modifier);
    }

    public static @Nullable Long typeOid(@Nullable String name) {
        WireType type = name == null
                ? null
                : WireType.known(
                        SqlToken.code(name.replaceFirst("^_(.*)", "$1[]").replace("pg_catalog.", "")));
        return type == null ? null : (Long) (long) type.oid();
    }

    public static @Nullable String expression(@Nullable String text, long table) {
        return text;
    }

    public static @Nullable String expression(@Nullable String text, long table, boolean isPretty) {
        return text;
    }

    public static @Nullable String indexDefinition(long oid) {
        return indexDefinition(oid, 0, false);
    }

    /** @param column 0 for the whole index */
    public static @Nullable String indexDefinition(long oid, int column, boolean isPretty) {
        return ROWS.get().texts.get(List.of(column > 0 || isPretty ? "key" : "index", oid, column));
    }

    public static @Nullable String constraintDefinition(long oid) {
        String pretty = constraintDefinition(oid, true);
        return pretty == null ? null : pretty.replaceFirst("(?s)^CHECK (.*)", "CHECK ($1)");
    }

    public static @Nullable String constraintDefinition(long oid, boolean isPretty) {
        return isPretty ? ROWS.get().texts.get(List.of("definition", oid)) : constraintDefinition(oid);
    }

    public static @Nullable String serialSequence(@Nullable String table, @Nullable String column) throws PgException {
        Long oid = oid("regclass", table);
        return oid == null || column == null ? null : ROWS.get().texts.get(List.of("sequence", oid, column));
    }

    /** No number is that of such statistics. */
    public static @Nullable String statisticsColumns(long oid) {
        return null;
    }

    /** Only schemas have owners, so the number of an owner is that of its schema. */
    public static @Nullable String owner(long oid) {
        return ROWS.get().texts.get(List.of("owner", oid));
    }

    public static @Nullable Boolean isVisible(long oid) {
        String name = ROWS.get().texts.get(List.of("regclass", oid));
        return name == null ? null : (Boolean) (SqlToken.code(name).size() == 1);
    }

    /** All types are in pg_catalog, which is on each search path. */
    public static boolean isType(long oid) {
        return WireType.withOid(oid) != null;
    }

    public static boolean isDefaultCollation(long oid) {
        return oid == CatalogRows.DEFAULT_COLLATION;
    }

    /** A session sees only its own temporary tables. */
    public static boolean isOfOtherSession(long schema) {
        return false;
    }

    /** Flotilla has no publications. */
    public static boolean isPublishable(long oid) {
        return false;
    }

    public static String[] schemas(boolean withImplicit) {
        return (withImplicit ? ROWS.get().wholePath : ROWS.get().searchPath).toArray(String[]::new);
    }

    /** The translation answers for a name that is a string. SQLAlchemy sends this one as a parameter. */
    public static String setting(@Nullable String name) throws PgException {
        if (!"default_table_access_method".equals(name)) {
            throw PgException.unsupported("current_setting with this argument", "write the name as a string");
        }
        return "heap";
    }

    public static String database() {
        return ROWS.get().database;
    }

    public static @Nullable String quoted(@Nullable String name) {
        return name == null ? null : CatalogTexts.inSql(name);
    }

    /** @param kind such as regclass */
    public static @Nullable Long oid(String kind, @Nullable String name) throws PgException {
        if (name == null || name.matches("\\d{1,10}")) {
            return name == null ? null : Long.valueOf(name);
        }
        Long oid = kind.equals("regtype")
                ? typeOid(name)
                : ROWS.get().numbers.get(List.of(kind, CatalogTexts.normalized(name)));
        if (oid == null) {
            throw new PgException(
                    kind.equals("regclass") ? "42P01" : kind.equals("regtype") ? "42704" : "3F000",
                    "the catalog has no " + kind.substring("reg".length()) + " " + PgException.quote(name));
        }
        return oid;
    }

    public static @Nullable String name(String kind, @Nullable String written) throws PgException {
        if (written == null || kind.equals("regproc")) {
            return written == null ? null : CatalogTexts.normalized(written).replaceFirst("^pg_catalog\\.", "");
        }
        long oid = Objects.requireNonNull(oid(kind, written));
        String name = kind.equals("regtype") && isType(oid)
                ? formatType(oid, null)
                : ROWS.get().texts.get(List.of(kind, oid));
        return name != null ? name : oid == 0 ? "-" : Long.toString(oid);
    }
}
