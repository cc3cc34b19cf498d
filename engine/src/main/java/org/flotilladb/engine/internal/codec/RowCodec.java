package org.flotilladb.engine.internal.codec;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.flotilladb.engine.internal.lob.LobStorage;
import org.flotilladb.engine.internal.lob.SpooledLob;
import org.flotilladb.engine.internal.lob.StoredLob;
import org.h2.api.IntervalQualifier;
import org.h2.engine.CastDataProvider;
import org.h2.message.DbException;
import org.h2.value.ExtTypeInfoEnum;
import org.h2.value.ExtTypeInfoRow;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueArray;
import org.h2.value.ValueBigint;
import org.h2.value.ValueBinary;
import org.h2.value.ValueBlob;
import org.h2.value.ValueBoolean;
import org.h2.value.ValueChar;
import org.h2.value.ValueClob;
import org.h2.value.ValueCollectionBase;
import org.h2.value.ValueDate;
import org.h2.value.ValueDecfloat;
import org.h2.value.ValueDouble;
import org.h2.value.ValueGeometry;
import org.h2.value.ValueInteger;
import org.h2.value.ValueInterval;
import org.h2.value.ValueJavaObject;
import org.h2.value.ValueJson;
import org.h2.value.ValueLob;
import org.h2.value.ValueNull;
import org.h2.value.ValueNumeric;
import org.h2.value.ValueReal;
import org.h2.value.ValueRow;
import org.h2.value.ValueSmallint;
import org.h2.value.ValueTime;
import org.h2.value.ValueTimeTimeZone;
import org.h2.value.ValueTimestamp;
import org.h2.value.ValueTimestampTimeZone;
import org.h2.value.ValueTinyint;
import org.h2.value.ValueUuid;
import org.h2.value.ValueVarbinary;
import org.h2.value.ValueVarchar;
import org.h2.value.ValueVarcharIgnoreCase;

/** Encodes and decodes rows: a format number, the number of columns, and each value after its type. Stateless. */
public final class RowCodec {
    /** The maximum size of all LOBs that a row contains itself. */
    public static final int MAX_LOB_BYTES = SpooledLob.MAX_MEMORY_BYTES;

    private static final int FORMAT = 1;
    /** The format of a row that refers to LOBs. */
    private static final int FORMAT_WITH_STORED_LOBS = 2;
    /** Added to the type of a LOB to which the row refers. */
    private static final int STORED = 0x80;

    /** Added to the type of a text with an unpaired surrogate. */
    private static final int TORN = 0x80;

    private static final int DECFLOAT_FINITE = 0;
    private static final int DECFLOAT_NAN = 1;
    private static final int DECFLOAT_POSITIVE_INFINITY = 2;
    private static final int DECFLOAT_NEGATIVE_INFINITY = 3;

    private RowCodec() {}

    /** Returns the value for a temporary table. It remains readable when the original row changes. */
    public static Value detached(Value value) {
        return LobStorage.isOutside(value) ? value : inline(value);
    }

    public static byte[] encode(Value[] values) {
        RowWriter out = new RowWriter();
        out.write(FORMAT);
        out.number(values.length);
        boolean namesLobs = false;
        for (Value value : values) {
            StoredLob lob = LobStorage.stored(value);
            if (lob == null) {
                write(out, value == null ? ValueNull.INSTANCE : value);
            } else {
                namesLobs = true;
                out.write(value.getValueType() | STORED);
                out.number(lob.table());
                out.number(lob.id());
                out.number(lob.sizeBytes());
                out.number(lob.characters());
            }
        }
        byte[] bytes = out.toBytes();
        if (namesLobs) {
            bytes[0] = FORMAT_WITH_STORED_LOBS;
        }
        return bytes;
    }

    /** Writes one value that is no reference to a LOB. */
    public static void write(RowWriter out, Value value) {
        int type = value.getValueType();
        if (isText(type)) {
            writeText(out, type, value.getString());
            return;
        }
        out.write(type);
        switch (type) {
            case Value.NULL -> {}
            case Value.BOOLEAN -> out.write(value.getBoolean() ? 1 : 0);
            case Value.TINYINT, Value.SMALLINT, Value.INTEGER, Value.BIGINT -> out.signed(value.getLong());
            case Value.NUMERIC -> writeDecimal(out, value.getBigDecimal());
            case Value.DECFLOAT -> writeDecfloat(out, value);
            case Value.REAL -> out.fixed(Float.floatToIntBits(value.getFloat()));
            case Value.DOUBLE -> out.fixed(Double.doubleToLongBits(value.getDouble()));
            case Value.UUID -> {
                out.fixed(((ValueUuid) value).getHigh());
                out.fixed(((ValueUuid) value).getLow());
            }
            case Value.DATE -> out.signed(((ValueDate) value).getDateValue());
            case Value.TIME -> out.signed(((ValueTime) value).getNanos());
            case Value.TIME_TZ -> {
                out.signed(((ValueTimeTimeZone) value).getNanos());
                out.signed(((ValueTimeTimeZone) value).getTimeZoneOffsetSeconds());
            }
            case Value.TIMESTAMP -> {
                out.signed(((ValueTimestamp) value).getDateValue());
                out.signed(((ValueTimestamp) value).getTimeNanos());
            }
            case Value.TIMESTAMP_TZ -> {
                out.signed(((ValueTimestampTimeZone) value).getDateValue());
                out.signed(((ValueTimestampTimeZone) value).getTimeNanos());
                out.signed(((ValueTimestampTimeZone) value).getTimeZoneOffsetSeconds());
            }
            case Value.ENUM -> {
                out.signed(value.getInt());
                out.text(value.getString());
            }
            case Value.CLOB, Value.BLOB -> out.block(lobBytes(value));
            case Value.ARRAY, Value.ROW -> {
                Value[] elements = ((ValueCollectionBase) value).getList();
                out.number(elements.length);
                for (Value element : elements) {
                    write(out, element);
                }
            }
            default -> {
                if (isInterval(type)) {
                    ValueInterval interval = (ValueInterval) value;
                    out.write(interval.isNegative() ? 1 : 0);
                    out.number(interval.getLeading());
                    out.number(interval.getRemaining());
                } else {
                    out.block(value.getBytesNoCopy());
                }
            }
        }
    }

    private static boolean isText(int type) {
        return type == Value.VARCHAR || type == Value.CHAR || type == Value.VARCHAR_IGNORECASE;
    }

    private static void writeText(RowWriter out, int type, String text) {
        if (RowWriter.isTorn(text)) {
            out.write(type | TORN);
            out.units(text);
        } else {
            out.write(type);
            out.text(text);
        }
    }

    /** Reads the content of a LOB to the heap. */
    public static Value inline(Value value) {
        return switch (value.getValueType()) {
            case Value.CLOB -> ValueClob.createSmall(lobBytes(value));
            case Value.BLOB -> ValueBlob.createSmall(lobBytes(value));
            default -> value;
        };
    }

    private static byte[] lobBytes(Value value) {
        long sizeBytes = ((ValueLob) value).octetLength();
        if (sizeBytes > MAX_LOB_BYTES) {
            throw DbException.getUnsupportedException(
                    "a LOB of " + sizeBytes + " bytes within an ARRAY or ROW; the limit" + " is " + MAX_LOB_BYTES
                            + ": use a column of type BLOB or CLOB");
        }
        return value.getValueType() == Value.CLOB
                ? value.getString().getBytes(StandardCharsets.UTF_8)
                : value.getBytesNoCopy();
    }

    private static void writeDecimal(RowWriter out, BigDecimal number) {
        out.signed(number.scale());
        out.block(number.unscaledValue().toByteArray());
    }

    private static void writeDecfloat(RowWriter out, Value value) {
        if (value == ValueDecfloat.NAN) {
            out.write(DECFLOAT_NAN);
        } else if (value == ValueDecfloat.POSITIVE_INFINITY) {
            out.write(DECFLOAT_POSITIVE_INFINITY);
        } else if (value == ValueDecfloat.NEGATIVE_INFINITY) {
            out.write(DECFLOAT_NEGATIVE_INFINITY);
        } else {
            out.write(DECFLOAT_FINITE);
            writeDecimal(out, value.getBigDecimal());
        }
    }

    /**
     * Decodes the values of a row.
     *
     * @param types the types of the table's columns. Columns that the row lacks are NULL
     * @param lobs reads the LOBs to which the row refers
     */
    public static Value[] decode(byte[] bytes, TypeInfo[] types, CastDataProvider provider, LobStorage lobs) {
        return new StoredRow(0, bytes, types, RowLayout.PLAIN, provider, lobs).getValueList();
    }

    /** Moves to the first column, and returns the number of columns. */
    public static int readHead(RowReader in) {
        int format = in.next();
        if (format != FORMAT && format != FORMAT_WITH_STORED_LOBS) {
            throw DbException.getInternalError("a row of format " + format + "; this release knows formats up to "
                    + FORMAT_WITH_STORED_LOBS + ": a newer release has written it, use that release");
        }
        return (int) in.number();
    }

    /** Returns whether a row refers to LOBs. */
    static boolean namesLobs(RowReader in) {
        return in.first() == FORMAT_WITH_STORED_LOBS;
    }

    /** Returns the LOBs to which a row refers in columns that were dropped. */
    public static List<StoredLob> droppedLobs(byte[] row, RowLayout layout) {
        List<StoredLob> lobs = new ArrayList<>();
        RowReader in = new RowReader(row);
        int count = namesLobs(in) ? readHead(in) : 0;
        for (int position = 0; position < count; position++) {
            if ((in.peek() == (Value.CLOB | STORED) || in.peek() == (Value.BLOB | STORED))
                    && layout.isUnused(position)) {
                in.next();
                lobs.add(readLob(in));
            } else {
                skip(in);
            }
        }
        return lobs;
    }

    /** Returns a row with NULL in the columns that were dropped. */
    public static byte[] withoutDroppedColumns(byte[] row, RowLayout layout) {
        RowReader in = new RowReader(row);
        RowWriter out = new RowWriter();
        int count = readHead(in);
        int copied = 0;
        for (int position = 0; position < count; position++) {
            int start = in.position();
            skip(in);
            if (layout.isUnused(position)) {
                out.append(row, copied, start - copied);
                out.write(Value.NULL);
                copied = in.position();
            }
        }
        out.append(row, copied, row.length - copied);
        return out.toBytes();
    }

    private static StoredLob readLob(RowReader in) {
        return new StoredLob(in.number(), in.number(), in.number(), in.number());
    }

    /** Skips one value. */
    public static void skip(RowReader in) {
        int valueType = in.next();
        switch (valueType) {
            case Value.NULL -> {}
            case Value.BOOLEAN -> in.skip(1);
            case Value.TINYINT, Value.SMALLINT, Value.INTEGER, Value.BIGINT, Value.DATE, Value.TIME -> in.number();
            case Value.REAL, Value.DOUBLE -> in.skip(Long.BYTES);
            case Value.NUMERIC, Value.ENUM -> {
                in.number();
                in.skipBlock();
            }
            case Value.DECFLOAT -> {
                if (in.next() == DECFLOAT_FINITE) {
                    in.number();
                    in.skipBlock();
                }
            }
            case Value.UUID -> in.skip(2 * Long.BYTES);
            case Value.TIME_TZ, Value.TIMESTAMP -> {
                in.number();
                in.number();
            }
            case Value.TIMESTAMP_TZ -> {
                in.number();
                in.number();
                in.number();
            }
            case Value.CLOB | STORED, Value.BLOB | STORED -> {
                in.number();
                in.number();
                in.number();
                in.number();
            }
            case Value.ARRAY, Value.ROW -> {
                for (long left = in.number(); left > 0; left--) {
                    skip(in);
                }
            }
            default -> {
                if (isInterval(valueType)) {
                    in.skip(1);
                    in.number();
                    in.number();
                } else {
                    in.skipBlock();
                }
            }
        }
    }

    private static boolean isInterval(int valueType) {
        return valueType >= Value.INTERVAL_YEAR && valueType <= Value.INTERVAL_MINUTE_TO_SECOND;
    }

    /** Reads one value. */
    public static Value read(RowReader in, TypeInfo type, CastDataProvider provider, LobStorage lobs) {
        int valueType = in.next();
        switch (valueType) {
            case Value.NULL:
                return ValueNull.INSTANCE;
            case Value.BOOLEAN:
                return ValueBoolean.get(in.next() != 0);
            case Value.TINYINT:
                return ValueTinyint.get((byte) in.signed());
            case Value.SMALLINT:
                return ValueSmallint.get((short) in.signed());
            case Value.INTEGER:
                return ValueInteger.get((int) in.signed());
            case Value.BIGINT:
                return ValueBigint.get(in.signed());
            case Value.NUMERIC:
                return ValueNumeric.get(readDecimal(in));
            case Value.DECFLOAT:
                return switch (in.next()) {
                    case DECFLOAT_NAN -> ValueDecfloat.NAN;
                    case DECFLOAT_POSITIVE_INFINITY -> ValueDecfloat.POSITIVE_INFINITY;
                    case DECFLOAT_NEGATIVE_INFINITY -> ValueDecfloat.NEGATIVE_INFINITY;
                    default -> ValueDecfloat.get(readDecimal(in));
                };
            case Value.REAL:
                return ValueReal.get(Float.intBitsToFloat((int) in.fixed()));
            case Value.DOUBLE:
                return ValueDouble.get(Double.longBitsToDouble(in.fixed()));
            case Value.VARCHAR:
                return ValueVarchar.get(in.text());
            case Value.CHAR:
                return ValueChar.get(in.text());
            case Value.VARCHAR_IGNORECASE:
                return ValueVarcharIgnoreCase.get(in.text());
            case Value.VARCHAR | TORN:
                return ValueVarchar.get(in.units());
            case Value.CHAR | TORN:
                return ValueChar.get(in.units());
            case Value.VARCHAR_IGNORECASE | TORN:
                return ValueVarcharIgnoreCase.get(in.units());
            case Value.UUID: {
                long high = in.fixed();
                return ValueUuid.get(high, in.fixed());
            }
            case Value.DATE:
                return type.getValueType() == Value.TIMESTAMP
                        ? ValueTimestamp.fromDateValueAndNanos(in.signed(), 0)
                        : ValueDate.fromDateValue(in.signed());
            case Value.TIME:
                return ValueTime.fromNanos(in.signed());
            case Value.TIME_TZ: {
                long nanos = in.signed();
                return ValueTimeTimeZone.fromNanos(nanos, (int) in.signed());
            }
            case Value.TIMESTAMP: {
                long date = in.signed();
                long nanos = in.signed();
                // In the mode Oracle, earlier releases have mixed these two types in one column.
                return nanos == 0 && type.getValueType() == Value.DATE
                        ? ValueDate.fromDateValue(date)
                        : ValueTimestamp.fromDateValueAndNanos(date, nanos);
            }
            case Value.TIMESTAMP_TZ: {
                long date = in.signed();
                long nanos = in.signed();
                return ValueTimestampTimeZone.fromDateValueAndNanos(date, nanos, (int) in.signed());
            }
            case Value.ENUM: {
                int ordinal = (int) in.signed();
                String label = in.text();
                if (type.getExtTypeInfo() instanceof ExtTypeInfoEnum values) {
                    return values.getValue(label, provider);
                }
                throw DbException.getInternalError("an ENUM value " + ordinal + " in a column of type " + type);
            }
            case Value.CLOB:
                return ValueClob.createSmall(in.block());
            case Value.BLOB:
                return ValueBlob.createSmall(in.block());
            case Value.CLOB | STORED, Value.BLOB | STORED:
                return lobs.value(valueType & ~STORED, readLob(in));
            case Value.VARBINARY:
                return ValueVarbinary.getNoCopy(in.block());
            case Value.BINARY:
                return ValueBinary.getNoCopy(in.block());
            case Value.JAVA_OBJECT:
                return ValueJavaObject.getNoCopy(in.block());
            case Value.JSON:
                return ValueJson.getInternal(in.block());
            case Value.GEOMETRY:
                return ValueGeometry.get(in.block());
            case Value.ARRAY: {
                TypeInfo component = type.getExtTypeInfo() instanceof TypeInfo known ? known : TypeInfo.TYPE_UNKNOWN;
                return ValueArray.get(component, readAll(in, component, provider, lobs), provider);
            }
            case Value.ROW:
                return readRow(in, type, provider, lobs);
            default:
                if (isInterval(valueType)) {
                    boolean negative = in.next() != 0;
                    long leading = in.number();
                    return ValueInterval.from(
                            IntervalQualifier.valueOf(valueType - Value.INTERVAL_YEAR), negative, leading, in.number());
                }
                throw DbException.getInternalError("a value of type " + valueType + " in a row");
        }
    }

    private static Value readRow(RowReader in, TypeInfo type, CastDataProvider provider, LobStorage lobs) {
        Value[] elements = new Value[in.count()];
        if (!(type.getExtTypeInfo() instanceof ExtTypeInfoRow fields)
                || fields.getFields().size() != elements.length) {
            for (int i = 0; i < elements.length; i++) {
                elements[i] = read(in, TypeInfo.TYPE_UNKNOWN, provider, lobs);
            }
            return ValueRow.get(elements);
        }
        int at = 0;
        for (Map.Entry<String, TypeInfo> field : fields.getFields()) {
            elements[at++] = read(in, field.getValue(), provider, lobs);
        }
        return ValueRow.get(type, elements);
    }

    private static Value[] readAll(RowReader in, TypeInfo type, CastDataProvider provider, LobStorage lobs) {
        Value[] elements = new Value[in.count()];
        for (int i = 0; i < elements.length; i++) {
            elements[i] = read(in, type, provider, lobs);
        }
        return elements;
    }

    private static BigDecimal readDecimal(RowReader in) {
        int scale = (int) in.signed();
        return in.peek() <= Long.BYTES
                ? BigDecimal.valueOf(in.shortBlock(), scale)
                : new BigDecimal(new BigInteger(in.block()), scale);
    }
}
