package org.flotilladb.postgres.value;

import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.postgres.PgType;
import org.jspecify.annotations.Nullable;

/** The type of a parameter or column as a client sees it: a scalar, or an array with one dimension. */
public record WireType(PgType element, boolean isArray) {
    public static final WireType TEXT = of(PgType.TEXT);

    public static WireType of(PgType scalar) {
        return new WireType(scalar, false);
    }

    public static List<WireType> all() {
        return Stream.of(PgType.values())
                .flatMap(type -> Stream.of(of(type), new WireType(type, true)))
                .toList();
    }

    public static @Nullable WireType withOid(long oid) {
        for (PgType type : PgType.values()) {
            if (type.oid == oid || type.arrayOid == oid) {
                return new WireType(type, type.arrayOid == oid);
            }
        }
        return null;
    }

    /**
     * A type that only H2 has is text.
     *
     * @param name a type in SQL, such as {@code CHARACTER VARYING(9) ARRAY}
     */
    public static WireType named(String name) {
        return Objects.requireNonNullElse(known(SqlToken.code(name)), TEXT);
    }

    /** Returns null for a type that only H2 has. */
    public static @Nullable WireType of(ResultSetMetaData columns, int index) throws SQLException {
        String name = columns.getColumnTypeName(index);
        return name.equals("FLOAT") && columns.getPrecision(index) <= 24
                ? of(PgType.FLOAT4)
                : known(SqlToken.code(name));
    }

    /** That includes arrays of arrays, because those of H2 need not be rectangular. */
    public static @Nullable WireType known(List<SqlToken> name) {
        List<String> words = new ArrayList<>();
        int depth = 0;
        int dimensions = 0;
        SqlToken previous = SqlToken.NONE;
        for (SqlToken token : name) {
            depth += token.is("(") ? 1 : token.is(")") ? -1 : 0;
            if (depth == 0 && (token.is("ARRAY") || (token.is("[") && !previous.is("ARRAY")))) {
                dimensions++;
            } else if (depth == 0 && token.kind() == SqlToken.Kind.WORD) {
                words.add(token.upper());
            }
            previous = token;
        }
        PgType element = PgType.named(String.join(" ", words));
        return dimensions > 1 || element == null ? null : new WireType(element, dimensions == 1);
    }

    public WireType scalar() {
        return of(element);
    }

    public int oid() {
        return isArray ? element.arrayOid : element.oid;
    }

    /** Negative if it varies. */
    public int sizeBytes() {
        return isArray ? -1 : element.sizeBytes;
    }

    /** The type of H2 that holds each value of this one. */
    public String castName() {
        return element.castName + (isArray ? " ARRAY" : "");
    }

    public boolean isString() {
        return !isArray && element.isString();
    }

    /** The name in {@code pg_type}. */
    public String catalogName() {
        return (isArray ? "_" : "") + element.name().toLowerCase(Locale.ROOT);
    }

    /** Packs length and scale as PostgreSQL does. Returns -1 if the type has none, or PostgreSQL could not declare them. */
    public int modifier(long precision, int scale) {
        if (element == PgType.NUMERIC) {
            return precision > 0 && precision <= PgType.MAX_DIGITS && scale >= 0 && scale <= PgType.MAX_DIGITS
                    ? (((int) precision << 16) | scale) + 4
                    : -1;
        }
        boolean hasLength = element == PgType.VARCHAR || element == PgType.BPCHAR;
        return hasLength && precision > 0 && precision <= 10 << 20 ? (int) precision + 4 : -1;
    }

    /** The name that psql shows. */
    public String sqlName(int modifier) {
        int packed = modifier - 4;
        String size = element == PgType.NUMERIC ? (packed >> 16) + "," + (packed & 0xffff) : Integer.toString(packed);
        return element.sqlName + (packed < 0 ? "" : "(" + size + ")") + (isArray ? "[]" : "");
    }
}
