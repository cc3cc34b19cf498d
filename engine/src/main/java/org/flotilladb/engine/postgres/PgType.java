package org.flotilladb.engine.postgres;

import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The scalar types of PostgreSQL that the port knows. Each has an array type. */
public enum PgType {
    BOOL(16, 1000, 1, "boolean", "BOOLEAN", "BIT"),
    INT2(21, 1005, 2, "smallint", "SMALLINT", "TINYINT"),
    INT4(23, 1007, 4, "integer", "INTEGER", "INT"),
    INT8(20, 1016, 8, "bigint", "BIGINT"),
    FLOAT4(700, 1021, 4, "real", "REAL"),
    FLOAT8(701, 1022, 8, "double precision", "DOUBLE PRECISION", "DOUBLE", "FLOAT"),
    /** H2's NUMERIC without a scale would round to whole numbers. */
    NUMERIC(1700, 1231, -1, "numeric", "DECFLOAT(" + PgType.MAX_DIGITS + ")", "DECFLOAT", "DECIMAL", "DEC", "NUMBER"),
    VARCHAR(1043, 1015, -1, "character varying", "VARCHAR", "VARCHAR_IGNORECASE"),
    /** Also stands for each type of H2 that PostgreSQL lacks. */
    TEXT(25, 1009, -1, "text", "VARCHAR", "CHARACTER LARGE OBJECT", "CLOB"),
    BPCHAR(1042, 1014, -1, "character", "VARCHAR", "CHAR"),
    BYTEA(17, 1001, -1, "bytea", "VARBINARY", "BINARY", "BINARY VARYING", "BINARY LARGE OBJECT", "BLOB", "JAVA_OBJECT"),
    DATE(1082, 1182, 4, "date", "DATE"),
    TIME(1083, 1183, 8, "time without time zone", "TIME(6)"),
    TIMETZ(1266, 1270, 12, "time with time zone", "TIME(6) WITH TIME ZONE"),
    TIMESTAMP(1114, 1115, 8, "timestamp without time zone", "TIMESTAMP(6)"),
    TIMESTAMPTZ(1184, 1185, 8, "timestamp with time zone", "TIMESTAMP(6) WITH TIME ZONE"),
    INTERVAL(1186, 1187, 16, "interval", "INTERVAL DAY(18) TO SECOND(6)"),
    UUID(2950, 2951, 16, "uuid", "UUID"),
    JSON(114, 199, -1, "json", "JSON"),
    /** H2 has one type for both. */
    JSONB(3802, 3807, -1, "jsonb", "JSON");

    /** The largest precision that PostgreSQL can declare, and the limit of a parameter. */
    public static final int MAX_DIGITS = 1000;

    private static final Map<String, PgType> BY_NAME = new HashMap<>();

    static {
        for (PgType type : values()) {
            BY_NAME.put(type.name(), type);
            BY_NAME.put(type.sqlName.toUpperCase(Locale.ROOT), type);
            for (String name : type.otherNames.split(",", -1)) {
                if (!name.isEmpty()) {
                    BY_NAME.putIfAbsent(name, type);
                }
            }
        }
    }

    public final int oid;
    public final int arrayOid;
    public final int sizeBytes;
    public final String sqlName;
    public final String castName;
    private final String otherNames;

    /** @param castName a type of H2 that holds each value of this one */
    PgType(int oid, int arrayOid, int sizeBytes, String sqlName, String castName, String... otherNames) {
        this.oid = oid;
        this.arrayOid = arrayOid;
        this.sizeBytes = sizeBytes;
        this.sqlName = sqlName;
        this.castName = castName;
        this.otherNames = castName + "," + String.join(",", otherNames);
    }

    /**
     * Returns null for a type that only H2 has, such as ENUM.
     *
     * @param name of H2 or PostgreSQL, in upper case and without lengths
     */
    public static @Nullable PgType named(String name) {
        return name.startsWith("INTERVAL ") ? INTERVAL : BY_NAME.get(name);
    }

    public boolean isString() {
        return this == TEXT || this == VARCHAR || this == BPCHAR;
    }

    public boolean isJson() {
        return this == JSON || this == JSONB;
    }
}
