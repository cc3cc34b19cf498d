package org.flotilladb.postgres.value;

import java.math.BigDecimal;
import java.sql.Array;
import java.sql.Blob;
import java.sql.Clob;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Types;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.flotilladb.engine.postgres.PgFunctions;
import org.flotilladb.engine.postgres.PgInterval;
import org.flotilladb.engine.postgres.PgType;
import org.flotilladb.postgres.wire.MemoryAccount;
import org.flotilladb.postgres.wire.PgException;
import org.h2.api.Interval;
import org.h2.value.ValueInterval;
import org.jspecify.annotations.Nullable;

/** A column in the message RowDescription. */
public record ResultColumn(String name, WireType type, int modifier) {
    public static ResultColumn text(String name) {
        return new ResultColumn(name, WireType.TEXT, -1);
    }

    public static ResultColumn of(ResultSetMetaData columns, int index, String name) throws SQLException {
        String typeName = columns.getColumnTypeName(index);
        WireType type = Objects.requireNonNullElse(
                WireType.of(columns, index),
                typeName.startsWith("ENUM") && typeName.endsWith(") ARRAY")
                        ? new WireType(PgType.TEXT, true)
                        : WireType.TEXT);
        // Clients round to the scale, which only stored values are sure to have.
        boolean isStored = !columns.getTableName(index).isEmpty() && !type.isArray() && !typeName.equals("DECFLOAT");
        int modifier = isStored ? type.modifier(columns.getPrecision(index), columns.getScale(index)) : -1;
        return new ResultColumn(name, type, modifier);
    }

    /** Returns the value in the class that {@link TextFormat} and {@link BinaryFormat} expect. A LOB borrows its memory first. */
    public @Nullable Object read(ResultSet row, int index, MemoryAccount memory) throws SQLException {
        if (type.isArray()) {
            Array array = row.getArray(index);
            if (array == null) {
                return null;
            }
            List<@Nullable Object> values = new ArrayList<>();
            try (ResultSet elements = array.getResultSet()) {
                while (elements.next()) {
                    values.add(scalar(elements, 2, memory));
                }
            }
            array.free();
            return values.toArray();
        }
        return scalar(row, index, memory);
    }

    private @Nullable Object scalar(ResultSet row, int index, MemoryAccount memory) throws SQLException {
        return switch (type.element()) {
            case BOOL -> row.getObject(index, Boolean.class);
            case INT2, INT4, INT8 -> row.getObject(index, Long.class);
            case FLOAT4 -> row.getObject(index, Float.class);
            case FLOAT8 -> row.getObject(index, Double.class);
            case NUMERIC -> decimal(row.getString(index));
            case TEXT, BYTEA -> large(row, index, memory);
            case VARCHAR -> row.getString(index);
            case BPCHAR -> padded(row.getString(index));
            case JSON, JSONB -> row.getBytes(index);
            case DATE -> row.getObject(index, LocalDate.class);
            case TIME -> row.getObject(index, LocalTime.class);
            case TIMETZ -> row.getObject(index, OffsetTime.class);
            case TIMESTAMP -> row.getObject(index, LocalDateTime.class);
            case TIMESTAMPTZ -> row.getObject(index, OffsetDateTime.class);
            case UUID -> row.getObject(index, UUID.class);
            case INTERVAL -> interval(row, index);
        };
    }

    /** A DECFLOAT may be infinite or not a number, which only a Double can hold. */
    private static @Nullable Number decimal(@Nullable String text) {
        if (text == null) {
            return null;
        }
        return Character.isLetter(text.charAt(text.length() - 1))
                ? (Number) Double.valueOf(text)
                : new BigDecimal(text);
    }

    /** H2 pads to a number of chars, and in some modes not at all. */
    private @Nullable String padded(@Nullable String text) {
        return text == null
                ? null
                : text + " ".repeat(Math.max(0, modifier - 4 - text.codePointCount(0, text.length())));
    }

    private static @Nullable PgInterval interval(ResultSet row, int index) throws SQLException {
        Object value = row.getObject(index);
        try {
            return value instanceof Interval stored
                    ? PgInterval.of((ValueInterval) PgFunctions.toValue(stored))
                    : value == null ? null : PgInterval.unpacked(row.getBigDecimal(index));
        } catch (ArithmeticException e) {
            throw new PgException(
                    "22008", "an interval is out of range for PostgreSQL: use extract(epoch from ...) of smaller ones");
        }
    }

    private @Nullable Object large(ResultSet row, int index, MemoryAccount memory) throws SQLException {
        boolean isBinary = type.element() == PgType.BYTEA;
        int jdbcType = row.getMetaData().getColumnType(index);
        if (jdbcType == Types.BLOB || jdbcType == Types.CLOB) {
            Object lob = row.getObject(index);
            long length = lob instanceof Blob blob ? blob.length() : lob instanceof Clob clob ? clob.length() : 0;
            // The value, and its text in two encodings.
            memory.borrow(5 * length);
        }
        return isBinary ? row.getBytes(index) : row.getString(index);
    }
}
