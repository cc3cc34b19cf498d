package org.flotilladb.engine.internal.codec;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.h2.engine.CastDataProvider;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueBigint;
import org.h2.value.ValueBinary;
import org.h2.value.ValueBoolean;
import org.h2.value.ValueDate;
import org.h2.value.ValueDouble;
import org.h2.value.ValueInteger;
import org.h2.value.ValueNull;
import org.h2.value.ValueNumeric;
import org.h2.value.ValueReal;
import org.h2.value.ValueTime;
import org.h2.value.ValueTimestamp;
import org.h2.value.ValueUuid;
import org.h2.value.ValueVarbinary;
import org.h2.value.ValueVarchar;

/** Reads the columns of a row from its index entry: the reverse of {@link KeyCodec}, for the types whose keys lose nothing. Immutable. */
public final class EntryLayout {
    /** Longer numbers are read from the row. */
    private static final int MAX_DIGITS = 200;

    /** What an entry tells about a column. The position of a constant is its code in a program. */
    public enum Fidelity {
        /** Only whether it is NULL: the key lacks the case, the time zone or the trailing blanks. */
        NONE,
        /** A value that compares as equal: the key lacks the scale of a NUMERIC. */
        EQUAL,
        /** The value of the row. */
        EXACT
    }

    private static final List<Fidelity> FIDELITIES = List.of(Fidelity.values());

    /** @param column the position in the table */
    record Part(int column, TypeInfo type, boolean descending, Fidelity fidelity) {}

    private final int prefixBytes;
    private final Part[] parts;
    /** The column whose value is the row number, or null. */
    private final Part number;

    private EntryLayout(int prefixBytes, List<Part> parts, Part number) {
        this.prefixBytes = prefixBytes;
        this.parts = parts.toArray(new Part[0]);
        this.number = number;
    }

    /** @param parts the columns that all keys have */
    static EntryLayout of(int prefixBytes, List<Part> parts) {
        return new EntryLayout(
                prefixBytes,
                parts.stream()
                        .takeWhile(part -> width(part.type.getValueType()) != UNKNOWN)
                        .toList(),
                null);
    }

    /** Adds the column whose value is the row number. */
    public EntryLayout withRowNumber(int column, TypeInfo type) {
        return new EntryLayout(prefixBytes, List.of(parts), new Part(column, type, false, Fidelity.EXACT));
    }

    static Fidelity fidelityOf(TypeInfo type, boolean hasCollation) {
        return switch (type.getValueType()) {
            case Value.VARCHAR -> hasCollation ? Fidelity.NONE : Fidelity.EXACT;
            // In some modes a value keeps a smaller scale than that of its column.
            case Value.NUMERIC -> type.getScale() == 0 ? Fidelity.EXACT : Fidelity.EQUAL;
            case Value.CHAR, Value.VARCHAR_IGNORECASE, Value.TIME_TZ, Value.TIMESTAMP_TZ -> Fidelity.NONE;
            default -> Fidelity.EXACT;
        };
    }

    private static final int UNKNOWN = -1;
    private static final int SIGNED = -2;
    private static final int DECIMAL = -3;
    private static final int TERMINATED = -4;

    /** The number of bytes of a value, or how to find its end. */
    private static int width(int type) {
        return switch (type) {
            case Value.BOOLEAN -> 1;
            case Value.REAL, Value.DOUBLE, Value.DATE, Value.TIME, Value.TIME_TZ -> Long.BYTES;
            case Value.UUID, Value.TIMESTAMP, Value.TIMESTAMP_TZ -> 2 * Long.BYTES;
            case Value.TINYINT, Value.SMALLINT, Value.INTEGER, Value.BIGINT, Value.ENUM -> SIGNED;
            case Value.NUMERIC -> DECIMAL;
            case Value.VARCHAR, Value.CHAR, Value.VARCHAR_IGNORECASE, Value.VARBINARY, Value.BINARY -> TERMINATED;
            default -> UNKNOWN;
        };
    }

    /** The position of a column of the table in the key, or -1. */
    public int position(int column) {
        for (int i = 0; i < parts.length; i++) {
            if (parts[i].column == column) {
                return i;
            }
        }
        return -1;
    }

    public boolean isRowNumber(int column) {
        return number != null && number.column == column;
    }

    public Fidelity fidelity(int column) {
        int position = position(column);
        return isRowNumber(column) ? Fidelity.EXACT : position < 0 ? Fidelity.NONE : parts[position].fidelity;
    }

    /** The length of a key up to the end of its first columns. */
    public int length(byte[] key, int columnCount) {
        int at = prefixBytes;
        for (int i = 0; i < columnCount; i++) {
            at = key[at] == KeyCodec.NOT_NULL ? end(key, at + 1, parts[i]) : at + 1;
        }
        return at;
    }

    private static int end(byte[] key, int start, Part part) {
        int mask = part.descending ? 0xff : 0;
        int width = width(part.type.getValueType());
        int head = (key[start] ^ mask) & 0xff;
        int at = start;
        switch (width) {
            case SIGNED -> at += 1 + (head < 0x80 ? 0x7f - head : head - 0x80);
            case DECIMAL -> {
                if (head != 2) {
                    byte terminator = (byte) (head < 2 ? ~mask : mask);
                    at += 1 + Integer.BYTES;
                    while (key[at] != terminator) {
                        at++;
                    }
                }
                at++;
            }
            case TERMINATED -> {
                while (key[at] != (byte) mask || key[at + 1] != (byte) (mask ^ 1)) {
                    at++;
                }
                at += 2;
            }
            default -> at += width;
        }
        return at;
    }

    /**
     * Returns a column of the entry's row, or null if only the row has it.
     *
     * @param least what the value must at least have in common with that of the row
     */
    public Value read(byte[] key, byte[] value, int column, Fidelity least, CastDataProvider provider) {
        if (isRowNumber(column)) {
            return whole(KeyBytes.signedAt(value, 0), number.type, provider);
        }
        int position = position(column);
        if (position < 0) {
            return null;
        }
        Part part = parts[position];
        int start = length(key, position);
        if (key[start++] != KeyCodec.NOT_NULL) {
            return ValueNull.INSTANCE;
        }
        if (part.fidelity != Fidelity.EXACT && part.fidelity != least) {
            return null;
        }
        int end = end(key, start, part);
        return part.descending
                ? decode(inverted(key, start, end), 0, end - start, part.type, provider)
                : decode(key, start, end, part.type, provider);
    }

    private static byte[] inverted(byte[] key, int start, int end) {
        byte[] bytes = new byte[end - start];
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] = (byte) ~key[start + i];
        }
        return bytes;
    }

    private static Value decode(byte[] key, int at, int end, TypeInfo type, CastDataProvider provider) {
        return switch (type.getValueType()) {
            case Value.BOOLEAN -> ValueBoolean.get(key[at] != 0);
            case Value.TINYINT, Value.SMALLINT, Value.INTEGER, Value.BIGINT, Value.ENUM ->
                whole(KeyBytes.signedAt(key, at), type, provider);
            case Value.NUMERIC -> decimal(key, at, end);
            case Value.REAL -> ValueReal.get((float) doubleAt(key, at));
            case Value.DOUBLE -> ValueDouble.get(doubleAt(key, at));
            case Value.DATE -> ValueDate.fromDateValue(longAt(key, at) ^ Long.MIN_VALUE);
            case Value.TIME -> ValueTime.fromNanos(longAt(key, at) ^ Long.MIN_VALUE);
            case Value.TIMESTAMP ->
                ValueTimestamp.fromDateValueAndNanos(longAt(key, at) ^ Long.MIN_VALUE, longAt(key, at + Long.BYTES));
            case Value.UUID -> ValueUuid.get(longAt(key, at), longAt(key, at + Long.BYTES));
            case Value.VARCHAR -> ValueVarchar.get(text(key, at, end - 2));
            case Value.VARBINARY -> ValueVarbinary.getNoCopy(bytes(key, at, end - 2));
            case Value.BINARY -> ValueBinary.getNoCopy(bytes(key, at, end - 2));
            default -> null;
        };
    }

    private static Value whole(long number, TypeInfo type, CastDataProvider provider) {
        return switch (type.getValueType()) {
            case Value.BIGINT -> ValueBigint.get(number);
            case Value.INTEGER -> ValueInteger.get((int) number);
            default -> ValueInteger.get((int) number).convertTo(type, provider);
        };
    }

    private static long longAt(byte[] key, int at) {
        long value = 0;
        for (int i = 0; i < Long.BYTES; i++) {
            value = value << 8 | (key[at + i] & 0xff);
        }
        return value;
    }

    /** H2 has no negative zero and only one NaN. */
    private static double doubleAt(byte[] key, int at) {
        long bits = longAt(key, at);
        return Double.longBitsToDouble(bits < 0 ? bits ^ Long.MIN_VALUE : ~bits);
    }

    private static Value decimal(byte[] key, int at, int end) {
        int sign = key[at] - 2;
        if (sign == 0) {
            return ValueNumeric.ZERO;
        }
        byte[] bytes = sign < 0 ? inverted(key, at + 1, end - 1) : Arrays.copyOfRange(key, at + 1, end - 1);
        int exponent = 0;
        for (int i = 0; i < Integer.BYTES; i++) {
            exponent = exponent << 8 | (bytes[i] & 0xff);
        }
        exponent ^= Integer.MIN_VALUE;
        int digitCount = 2 * (bytes.length - Integer.BYTES);
        if (digitCount > MAX_DIGITS || exponent > MAX_DIGITS || exponent < -MAX_DIGITS) {
            return null;
        }
        BigInteger digits = BigInteger.ZERO;
        for (int i = Integer.BYTES; i < bytes.length; i++) {
            digits = digits.multiply(BigInteger.valueOf(100)).add(BigInteger.valueOf(bytes[i] - 1L));
        }
        BigDecimal number = new BigDecimal(sign < 0 ? digits.negate() : digits, digitCount - exponent);
        return ValueNumeric.getAnyScale(number.stripTrailingZeros());
    }

    private static String text(byte[] key, int start, int end) {
        int at = start;
        while (at < end && key[at] > 0) {
            at++;
        }
        if (at == end) {
            return new String(key, start, end - start, StandardCharsets.ISO_8859_1);
        }
        StringBuilder text = new StringBuilder(end - start);
        for (at = start; at < end; ) {
            int first = key[at++] & 0xff;
            if (first < 0x80) {
                text.append((char) first);
                at += first == 0 ? 1 : 0;
            } else if (first < 0xe0) {
                text.append((char) ((first & 0x1f) << 6 | (key[at++] & 0x3f)));
            } else {
                text.append((char) ((first & 0x0f) << 12 | (key[at] & 0x3f) << 6 | (key[at + 1] & 0x3f)));
                at += 2;
            }
        }
        return text.toString();
    }

    private static byte[] bytes(byte[] key, int start, int end) {
        byte[] bytes = new byte[end - start];
        int size = 0;
        for (int at = start; at < end; at += key[at] == 0 ? 2 : 1) {
            bytes[size++] = key[at];
        }
        return Arrays.copyOf(bytes, size);
    }

    // ---- as a part of a program -------------------------------------------------------------------------------------

    public void encode(RowWriter out) {
        out.number(prefixBytes);
        out.number(parts.length);
        for (Part part : parts) {
            encode(part, out);
        }
        out.write(number == null ? 0 : 1);
        if (number != null) {
            encode(number, out);
        }
    }

    /** A Store does not know the labels of an ENUM. */
    private static void encode(Part part, RowWriter out) {
        out.number(part.column);
        out.write(part.type.getValueType());
        out.write(part.descending ? 1 : 0);
        out.write(FIDELITIES.indexOf(part.type.getValueType() == Value.ENUM ? Fidelity.NONE : part.fidelity));
    }

    /** Throws a RuntimeException if the bytes are invalid. */
    public static EntryLayout decode(RowReader in) {
        int prefixBytes = (int) in.number();
        List<Part> parts = new ArrayList<>();
        for (int left = in.count(); left > 0; left--) {
            parts.add(decodePart(in));
        }
        return new EntryLayout(prefixBytes, parts, in.next() == 0 ? null : decodePart(in));
    }

    private static Part decodePart(RowReader in) {
        int column = (int) in.number();
        int type = in.next();
        if (width(type) == UNKNOWN) {
            throw new IllegalArgumentException("no index entry has a column of type " + type);
        }
        return new Part(column, TypeInfo.getTypeInfo(type), in.next() != 0, FIDELITIES.get(in.next()));
    }
}
