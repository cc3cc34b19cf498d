package org.flotilladb.engine.internal.codec;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntSupplier;
import java.util.stream.Stream;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.h2.engine.CastDataProvider;
import org.h2.message.DbException;
import org.h2.result.SortOrder;
import org.h2.table.Column;
import org.h2.table.IndexColumn;
import org.h2.util.DateTimeUtils;
import org.h2.util.TimeZoneProvider;
import org.h2.value.CompareMode;
import org.h2.value.DataType;
import org.h2.value.ExtTypeInfoRow;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueArray;
import org.h2.value.ValueCollectionBase;
import org.h2.value.ValueDate;
import org.h2.value.ValueInterval;
import org.h2.value.ValueNull;
import org.h2.value.ValueTime;
import org.h2.value.ValueTimeTimeZone;
import org.h2.value.ValueTimestamp;
import org.h2.value.ValueTimestampTimeZone;
import org.h2.value.ValueUuid;

/**
 * Encodes values as bytes that have the order in which H2 compares the values. Each encoding is self-delimiting. It
 * follows a marker byte that sorts NULL first or last; in descending columns the bytes after the marker are inverted.
 * Immutable.
 */
public final class KeyCodec {
    private static final int NULL_FIRST = 1;
    public static final int NOT_NULL = 2;
    private static final int NULL_LAST = 3;

    private static final long NANOS_PER_DAY = DateTimeUtils.NANOS_PER_DAY;
    private static final BigDecimal MIN_LONG = BigDecimal.valueOf(Long.MIN_VALUE);
    private static final BigDecimal MAX_LONG = BigDecimal.valueOf(Long.MAX_VALUE);

    /** How to round the bound of a search that the column cannot represent exactly. */
    public enum Rounding {
        EXACT,
        DOWN,
        UP
    }

    /** The bound does not restrict this column: the search must use the prefix before it. */
    public static final class NoBoundException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        NoBoundException() {
            super(null, null, false, false);
        }
    }

    private final TypeInfo[] types;
    private final boolean[] descending;
    private final boolean[] nullsLast;
    /** Null without a collation. */
    private final TextOrder order;

    private final int enumOffset;

    public KeyCodec(IndexColumn[] columns, CompareMode compareMode) {
        this(columns, compareMode, () -> 0);
    }

    /** @param enumOffset what a key adds to the number of an ENUM value; asked only if a column has such values */
    public KeyCodec(IndexColumn[] columns, CompareMode compareMode, IntSupplier enumOffset) {
        types = new TypeInfo[columns.length];
        descending = new boolean[columns.length];
        nullsLast = new boolean[columns.length];
        for (int i = 0; i < columns.length; i++) {
            types[i] = columns[i].column.getType();
            int sort = columns[i].sortType;
            descending[i] = (sort & SortOrder.DESCENDING) != 0;
            nullsLast[i] = (sort & SortOrder.NULLS_LAST) != 0 || ((sort & SortOrder.NULLS_FIRST) == 0 && descending[i]);
        }
        order = TextOrder.of(compareMode);
        this.enumOffset = Stream.of(types).anyMatch(KeyCodec::hasEnum) ? enumOffset.getAsInt() : 0;
    }

    private static boolean hasEnum(TypeInfo type) {
        if (type.getExtTypeInfo() instanceof ExtTypeInfoRow row) {
            return row.getFields().stream().anyMatch(field -> hasEnum(field.getValue()));
        }
        return type.getExtTypeInfo() instanceof TypeInfo element ? hasEnum(element) : type.getValueType() == Value.ENUM;
    }

    /** Whether the keys have other numbers for ENUM values than this process. */
    public boolean shiftsEnums() {
        return enumOffset != 0;
    }

    /** Whether keys depend on an order of texts that may differ between processes or versions. */
    public boolean ordersTexts() {
        for (TypeInfo type : types) {
            if (ordersTexts(type)) {
                return true;
            }
        }
        return false;
    }

    private boolean ordersTexts(TypeInfo type) {
        return switch (type.getValueType()) {
            case Value.VARCHAR, Value.CHAR -> order != null;
            case Value.VARCHAR_IGNORECASE, Value.ROW -> true;
            case Value.ARRAY -> !(type.getExtTypeInfo() instanceof TypeInfo element) || ordersTexts(element);
            default -> false;
        };
    }

    /**
     * Describes keys that have a prefix, and then the first columns.
     *
     * @param positions of the columns in their table
     */
    public EntryLayout layout(int prefixBytes, int[] positions, int columnCount) {
        List<EntryLayout.Part> parts = new ArrayList<>();
        for (int i = 0; i < columnCount; i++) {
            EntryLayout.Fidelity fidelity = shiftsEnums() && hasEnum(types[i])
                    ? EntryLayout.Fidelity.NONE
                    : EntryLayout.fidelityOf(types[i], order != null);
            parts.add(new EntryLayout.Part(positions[i], types[i], descending[i], fidelity));
        }
        return EntryLayout.of(prefixBytes, parts);
    }

    public boolean descending(int column) {
        return descending[column];
    }

    /** Adds the value of one column. */
    public void add(KeyBytes key, int column, Value value, CastDataProvider provider, Rounding rounding) {
        if (value == ValueNull.INSTANCE) {
            key.add(nullsLast[column] ? NULL_LAST : NULL_FIRST);
            return;
        }
        key.add(NOT_NULL);
        int from = key.size();
        addValue(key, types[column], value, provider, rounding);
        if (descending[column]) {
            key.invertFrom(from);
        }
    }

    private void addValue(KeyBytes key, TypeInfo type, Value value, CastDataProvider provider, Rounding rounding) {
        if (rounding != Rounding.EXACT && ordersOtherwise(type.getValueType(), value.getValueType())) {
            throw new NoBoundException();
        }
        switch (type.getValueType()) {
            case Value.BOOLEAN -> key.add(value.convertToBoolean().getBoolean() ? 1 : 0);
            case Value.TINYINT, Value.SMALLINT, Value.INTEGER, Value.BIGINT -> key.addSigned(whole(value, rounding));
            case Value.NUMERIC -> addDecimal(key, decimal(value));
            case Value.DECFLOAT -> addDecfloat(key, value);
            // H2 compares a REAL as the decimal with its shortest digits: 0.1 as REAL equals the decimal 0.1, but not
            // the DOUBLE 0.1.
            case Value.REAL -> addDouble(key, value.getFloat());
            case Value.DOUBLE -> addDouble(key, value.getDouble());
            case Value.VARCHAR, Value.CLOB ->
                addString(key, value.getValueType() == Value.CHAR ? bound(value, rounding) : value.getString());
            case Value.CHAR -> addString(key, withoutTrailingBlanks(value.getString()));
            case Value.VARCHAR_IGNORECASE -> {
                if (order == null) {
                    addFolded(key, value.getString());
                } else {
                    addBytes(key, order.key(value.getString(), true));
                }
            }
            case Value.UUID -> {
                ValueUuid uuid = (ValueUuid) value.convertTo(type, provider);
                key.addLong(uuid.getHigh());
                key.addLong(uuid.getLow());
            }
            case Value.DATE ->
                key.addLong(flipped(((ValueDate) converted(value, type, provider, rounding)).getDateValue()));
            case Value.TIME ->
                key.addLong(flipped(((ValueTime) converted(value, type, provider, rounding)).getNanos()));
            case Value.TIME_TZ -> {
                ValueTimeTimeZone time = (ValueTimeTimeZone) converted(value, type, provider, rounding);
                key.addLong(
                        flipped(time.getNanos() - time.getTimeZoneOffsetSeconds() * DateTimeUtils.NANOS_PER_SECOND));
            }
            case Value.TIMESTAMP -> {
                ValueTimestamp timestamp = (ValueTimestamp) converted(value, type, provider, rounding);
                key.addLong(flipped(timestamp.getDateValue()));
                key.addLong(timestamp.getTimeNanos());
            }
            case Value.TIMESTAMP_TZ -> {
                ValueTimestampTimeZone at = (ValueTimestampTimeZone) converted(value, type, provider, rounding);
                long nanos = at.getTimeNanos() - at.getTimeZoneOffsetSeconds() * DateTimeUtils.NANOS_PER_SECOND;
                long day =
                        DateTimeUtils.absoluteDayFromDateValue(at.getDateValue()) + Math.floorDiv(nanos, NANOS_PER_DAY);
                key.addLong(flipped(day));
                key.addLong(Math.floorMod(nanos, NANOS_PER_DAY));
            }
            case Value.ENUM ->
                key.addSigned((long) value.convertTo(type, provider).getInt() + enumOffset);
            case Value.ARRAY ->
                addElements(
                        key, (TypeInfo) type.getExtTypeInfo(), (ValueArray) value.convertTo(type, provider), provider);
            case Value.ROW -> addElements(key, null, (ValueCollectionBase) value, provider);
            default -> {
                if (type.getValueType() >= Value.INTERVAL_YEAR
                        && type.getValueType() <= Value.INTERVAL_MINUTE_TO_SECOND) {
                    addInterval(key, (ValueInterval) value.convertTo(type, provider));
                } else {
                    addBytes(key, value.getBytesNoCopy());
                }
            }
        }
    }

    /** Whether H2 compares values of the two types in an order other than that of the column. */
    private static boolean ordersOtherwise(int column, int value) {
        return switch (column) {
            case Value.JSON -> value != Value.JSON;
            // With its time zone the value may belong to the previous or the next day.
            case Value.TIME -> value == Value.TIME_TZ;
            case Value.VARBINARY, Value.BINARY -> !DataType.isBinaryStringType(value);
            default -> false;
        };
    }

    /**
     * H2 treats a CHAR as equal to a VARCHAR with additional trailing blanks. These sort before the text with the next
     * character at that position.
     */
    private String bound(Value value, Rounding rounding) {
        String text = withoutTrailingBlanks(value.getString());
        if (rounding != Rounding.UP) {
            return text;
        }
        if (order != null) {
            throw new NoBoundException();
        }
        return text + (char) (' ' + 1);
    }

    private static Value converted(Value value, TypeInfo type, CastDataProvider provider, Rounding rounding) {
        if (value.getValueType() == type.getValueType()) {
            return value;
        }
        boolean toLocal = type.getValueType() == Value.TIMESTAMP || type.getValueType() == Value.DATE;
        Value rounded = toLocal && rounding != Rounding.EXACT && value instanceof ValueTimestampTimeZone at
                ? local(at, provider.currentTimeZone(), rounding)
                : value;
        return rounded.convertTo(TypeInfo.getTypeInfo(type.getValueType()), provider);
    }

    /**
     * Converts a moment to local time. At a change to or from daylight saving time an hour is repeated or skipped, and
     * H2 may interpret a local time in it with either offset. The bound therefore also considers the offsets of the
     * previous and the next day, and uses the outermost result.
     */
    private static ValueTimestamp local(ValueTimestampTimeZone at, TimeZoneProvider zone, Rounding rounding) {
        long epochS =
                DateTimeUtils.getEpochSeconds(at.getDateValue(), at.getTimeNanos(), at.getTimeZoneOffsetSeconds());
        long localS = epochS + zone.getTimeZoneOffsetUTC(epochS);
        for (long days = -1; days <= 1; days += 2) {
            long other = epochS + zone.getTimeZoneOffsetUTC(epochS + days * DateTimeUtils.SECONDS_PER_DAY);
            localS = rounding == Rounding.UP ? Math.max(localS, other) : Math.min(localS, other);
        }
        return ValueTimestamp.fromDateValueAndNanos(
                DateTimeUtils.dateValueFromLocalSeconds(localS),
                DateTimeUtils.nanosFromLocalSeconds(localS) + at.getTimeNanos() % DateTimeUtils.NANOS_PER_SECOND);
    }

    private static long flipped(long value) {
        return value ^ Long.MIN_VALUE;
    }

    private static long whole(Value value, Rounding rounding) {
        switch (value.getValueType()) {
            case Value.TINYINT, Value.SMALLINT, Value.INTEGER, Value.BIGINT:
                return value.getLong();
            default:
                if (rounding == Rounding.EXACT) {
                    return value.getLong();
                }
                RoundingMode mode = rounding == Rounding.DOWN ? RoundingMode.FLOOR : RoundingMode.CEILING;
                BigDecimal number = decimal(value).setScale(0, mode);
                if (value.getValueType() == Value.REAL) {
                    // H2 compares a REAL with BIGINT by its shortest digits, and with smaller integer types as DOUBLE.
                    BigDecimal exact = new BigDecimal(value.getDouble()).setScale(0, mode);
                    number = rounding == Rounding.DOWN ? number.min(exact) : number.max(exact);
                }
                if (number.compareTo(MIN_LONG) < 0 || number.compareTo(MAX_LONG) > 0) {
                    throw new NoBoundException();
                }
                return number.longValue();
        }
    }

    private static BigDecimal decimal(Value value) {
        try {
            return value.getBigDecimal();
        } catch (DbException e) {
            // NaN and infinities have no decimal representation.
            throw new NoBoundException();
        }
    }

    private static void addDecfloat(KeyBytes key, Value value) {
        double approximate = value.getDouble();
        boolean special = value.getValueType() == Value.DECFLOAT
                || value.getValueType() == Value.DOUBLE
                || value.getValueType() == Value.REAL;
        if (special && Double.isNaN(approximate)) {
            key.add(5);
        } else if (special && Double.isInfinite(approximate) && !finite(value)) {
            key.add(approximate > 0 ? 4 : 0);
        } else {
            addDecimal(key, value.getBigDecimal());
        }
    }

    /** A decimal may exceed the range of DOUBLE and still be finite. */
    private static boolean finite(Value value) {
        try {
            return value.getBigDecimal() != null;
        } catch (DbException e) {
            return false;
        }
    }

    /** Writes the sign, the exponent of the first digit, the digits and a terminator. */
    private static void addDecimal(KeyBytes key, BigDecimal number) {
        int sign = number.signum();
        key.add(2 + sign);
        if (sign == 0) {
            return;
        }
        BigDecimal plain = number.stripTrailingZeros();
        BigInteger unscaled = plain.unscaledValue().abs();
        String digits = unscaled.toString();
        int from = key.size();
        int exponent = digits.length() - plain.scale();
        int flippedExponent = exponent ^ Integer.MIN_VALUE;
        for (int shift = 24; shift >= 0; shift -= 8) {
            key.add(flippedExponent >>> shift);
        }
        // Two digits in each byte, as 1 to 100; 0 is the terminator.
        for (int i = 0; i < digits.length(); i += 2) {
            int high = digits.charAt(i) - '0';
            int low = i + 1 < digits.length() ? digits.charAt(i + 1) - '0' : 0;
            key.add(high * 10 + low + 1);
        }
        key.add(0);
        if (sign < 0) {
            key.invertFrom(from);
        }
    }

    private static void addDouble(KeyBytes key, double value) {
        long bits = Double.doubleToLongBits(value == 0 ? 0.0 : value);
        key.addLong(bits < 0 ? ~bits : bits ^ Long.MIN_VALUE);
    }

    private static String withoutTrailingBlanks(String text) {
        int end = text.length();
        while (end > 0 && text.charAt(end - 1) == ' ') {
            end--;
        }
        return text.substring(0, end);
    }

    /**
     * Encodes the text in the order of String.compareToIgnoreCase, which is that of code points. An unpaired surrogate
     * counts as a code point.
     */
    private static void addFolded(KeyBytes key, String text) {
        for (int i = 0; i < text.length(); ) {
            int point = text.codePointAt(i);
            i += Character.charCount(point);
            int folded = CaseFolding.fold(point);
            if (folded < 0x10000) {
                addUnit(key, folded);
            } else {
                key.add(0xf0 | folded >> 18).add(0x80 | (folded >> 12 & 0x3f));
                key.add(0x80 | (folded >> 6 & 0x3f)).add(0x80 | (folded & 0x3f));
            }
        }
        key.add(0).add(1);
    }

    /**
     * Encodes each UTF-16 code unit in one to three bytes that keep its order, like CESU-8, followed by a terminator.
     */
    private void addString(KeyBytes key, String text) {
        if (order != null) {
            addBytes(key, order.key(text, false));
            return;
        }
        for (int i = 0; i < text.length(); i++) {
            addUnit(key, text.charAt(i));
        }
        key.add(0).add(1);
    }

    private static void addUnit(KeyBytes key, int c) {
        if (c == 0) {
            key.add(0).add(0xff);
        } else if (c < 0x80) {
            key.add(c);
        } else if (c < 0x800) {
            key.add(0xc0 | c >> 6).add(0x80 | (c & 0x3f));
        } else {
            key.add(0xe0 | c >> 12).add(0x80 | (c >> 6 & 0x3f)).add(0x80 | (c & 0x3f));
        }
    }

    private static void addBytes(KeyBytes key, byte[] value) {
        for (byte b : value) {
            key.add(b);
            if (b == 0) {
                key.add(0xff);
            }
        }
        key.add(0).add(1);
    }

    private static void addInterval(KeyBytes key, ValueInterval interval) {
        key.add(interval.isNegative() ? 0 : 1);
        int from = key.size();
        key.addLong(interval.getLeading());
        key.addLong(interval.getRemaining());
        if (interval.isNegative()) {
            key.invertFrom(from);
        }
    }

    private void addElements(
            KeyBytes key, TypeInfo elementType, ValueCollectionBase values, CastDataProvider provider) {
        for (Value value : values.getList()) {
            if (value == ValueNull.INSTANCE) {
                key.add(NULL_FIRST);
            } else {
                key.add(NOT_NULL);
                TypeInfo type = elementType == null || elementType.getValueType() == Value.UNKNOWN
                        ? value.getType()
                        : elementType;
                addValue(key, type, value, provider, Rounding.EXACT);
            }
        }
        key.add(0);
    }

    /** Rejects columns whose values cannot be part of a key. */
    public static void check(Column column) {
        if (DataTypes.isLob(column.getType().getValueType())) {
            throw DbException.getUnsupportedException("Index on column: " + column.getCreateSQL());
        }
    }

    /** Whether a type has only integers that fit a long. */
    public static boolean isWhole(int type) {
        return switch (type) {
            case Value.TINYINT, Value.SMALLINT, Value.INTEGER, Value.BIGINT -> true;
            default -> false;
        };
    }
}
