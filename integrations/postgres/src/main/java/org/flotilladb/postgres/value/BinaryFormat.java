package org.flotilladb.postgres.value;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.time.DateTimeException;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.time.temporal.Temporal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.flotilladb.engine.ArrayText;
import org.flotilladb.engine.postgres.PgInterval;
import org.flotilladb.engine.postgres.PgType;
import org.flotilladb.engine.postgres.ScalarText;
import org.flotilladb.engine.postgres.TimeText;
import org.flotilladb.postgres.wire.ClientMessage;
import org.flotilladb.postgres.wire.MessageBody;
import org.flotilladb.postgres.wire.PgException;
import org.jspecify.annotations.Nullable;

/** Values in PostgreSQL's binary format, with the same classes as in {@link TextFormat}. */
public final class BinaryFormat {
    public static final int OID_ARRAY = 1028;

    /** The type of the catalog's numbers, which has the format of an integer. */
    private static final int OID = 26;

    private static final LocalDateTime EPOCH = TimeText.EPOCH;
    private static final long EPOCH_SECONDS = EPOCH.toEpochSecond(ZoneOffset.UTC);
    private static final long MICROS_PER_SECOND = 1_000_000;

    /** A numeric consists of groups of so many decimal digits. */
    private static final int GROUP_DIGITS = 4;

    private static final int NEGATIVE = 0x4000;

    private BinaryFormat() {}

    public static byte[] encode(WireType type, Object value) throws SQLException {
        if (!type.isArray()) {
            return scalar(type.element(), value);
        }
        Object[] elements = (Object[]) value;
        MessageBody array = new MessageBody()
                .int32(elements.length == 0 ? 0 : 1)
                .int32(Arrays.asList(elements).contains(null) ? 1 : 0)
                .int32(type.element().oid);
        if (elements.length > 0) {
            array.int32(elements.length).int32(1);
        }
        for (Object element : elements) {
            array.value(element == null ? null : scalar(type.element(), element));
        }
        return array.toBytes();
    }

    private static byte[] scalar(PgType type, Object exact) throws SQLException {
        Object value = exact instanceof Temporal time ? TimeText.rounded(time, 6) : exact;
        ByteBuffer out = ByteBuffer.allocate(Math.max(0, type.sizeBytes));
        try {
            ByteBuffer filled = switch (type) {
                case TEXT, VARCHAR, BPCHAR -> ByteBuffer.wrap(TextFormat.utf8((String) value));
                case BYTEA, JSON -> ByteBuffer.wrap((byte[]) value);
                case JSONB ->
                    ByteBuffer.allocate(1 + ((byte[]) value).length)
                            .put((byte) 1)
                            .put((byte[]) value);
                case NUMERIC -> ByteBuffer.wrap(numeric((Number) value));
                case BOOL -> out.put((byte) ((Boolean) value ? 1 : 0));
                case INT2 -> out.putShort(((Number) value).shortValue());
                case INT4 -> out.putInt(((Number) value).intValue());
                case INT8 -> out.putLong(((Number) value).longValue());
                case FLOAT4 -> out.putFloat((Float) value);
                case FLOAT8 -> out.putDouble((Double) value);
                case UUID ->
                    out.putLong(((UUID) value).getMostSignificantBits())
                            .putLong(((UUID) value).getLeastSignificantBits());
                case DATE ->
                    out.putInt(Math.toIntExact(ChronoUnit.DAYS.between(EPOCH.toLocalDate(), (LocalDate) value)));
                case TIME -> out.putLong(micros((LocalTime) value));
                case TIMETZ ->
                    out.putLong(micros(((OffsetTime) value).toLocalTime()))
                            .putInt(-((OffsetTime) value).getOffset().getTotalSeconds());
                case TIMESTAMP -> out.putLong(micros(((LocalDateTime) value).atOffset(ZoneOffset.UTC)));
                case TIMESTAMPTZ -> out.putLong(micros((OffsetDateTime) value));
                case INTERVAL ->
                    out.putLong(((PgInterval) value).micros())
                            .putInt(((PgInterval) value).days())
                            .putInt(((PgInterval) value).months());
            };
            return filled.array();
        } catch (ArithmeticException e) {
            throw new PgException(
                    "22008", value + " is out of range for PostgreSQL's " + type.sqlName + ": cast it to VARCHAR");
        }
    }

    private static long micros(LocalTime time) {
        return micros(time.toSecondOfDay(), time.getNano());
    }

    private static long micros(OffsetDateTime moment) {
        return micros(moment.toEpochSecond() - EPOCH_SECONDS, moment.getNano());
    }

    private static long micros(long seconds, int nanos) {
        return Math.addExact(Math.multiplyExact(seconds, MICROS_PER_SECOND), nanos / 1000);
    }

    private static byte[] numeric(Number number) throws SQLException {
        if (!(number instanceof BigDecimal value)) {
            double special = number.doubleValue();
            int sign = Double.isNaN(special) ? 0xC000 : special > 0 ? 0xD000 : 0xF000;
            return new MessageBody().int32(0).int16(sign).int16(0).toBytes();
        }
        int scale = Math.max(0, ScalarText.fitting(value).scale());
        int fractionGroups = (scale + GROUP_DIGITS - 1) / GROUP_DIGITS;
        String plain = value.abs()
                .setScale(fractionGroups * GROUP_DIGITS)
                .unscaledValue()
                .toString();
        String digits = value.signum() == 0 ? "" : "0".repeat(Math.floorMod(-plain.length(), GROUP_DIGITS)) + plain;
        int groups = digits.length() / GROUP_DIGITS;
        int weight = groups == 0 ? 0 : groups - fractionGroups - 1;
        while (groups > 0 && digits.startsWith("0000", (groups - 1) * GROUP_DIGITS)) {
            groups--;
        }
        MessageBody out = new MessageBody()
                .int16(groups)
                .int16(weight)
                .int16(value.signum() < 0 ? NEGATIVE : 0)
                .int16(scale);
        for (int i = 0; i < groups; i++) {
            out.int16(Integer.parseInt(digits, i * GROUP_DIGITS, (i + 1) * GROUP_DIGITS, 10));
        }
        return out.toBytes();
    }

    /** @param zone gives its offset to a timestamp with time zone, which arrives without one */
    public static Object decode(WireType type, byte[] bytes, ZoneId zone) throws SQLException {
        if (!type.isArray()) {
            return scalar(type.element(), bytes, zone);
        }
        ClientMessage array = new ClientMessage('\0', bytes);
        int dimensions = array.int32();
        array.int32();
        int elementOid = array.int32();
        WireType element = WireType.withOid(elementOid == OID ? PgType.INT4.oid : elementOid);
        int count = dimensions == 0 ? 0 : array.int32();
        // Some drivers count from 0, and mean the same.
        if (dimensions != 0 && (dimensions != 1 || (array.int32() & ~1) != 0)) {
            throw PgException.unsupported("an array with several dimensions or with bounds", "send a plain list");
        }
        if (element == null
                || !(element.equals(WireType.of(type.element()))
                        || (element.isString() && type.element().isString()))) {
            throw new PgException("42804", "the elements of an array are not of the type " + type.element().sqlName);
        }
        if (count < 0 || count > ArrayText.MAX_ELEMENTS) {
            throw new PgException("54000", ArrayText.TOO_LONG);
        }
        List<@Nullable Object> values = new ArrayList<>();
        while (values.size() < count) {
            byte[] value = array.value();
            values.add(value == null ? null : scalar(type.element(), value, zone));
        }
        array.end();
        return values.toArray();
    }

    private static Object scalar(PgType type, byte[] bytes, ZoneId zone) throws SQLException {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        try {
            ScalarText.require(type.sizeBytes < 0 || type.sizeBytes == bytes.length);
            return switch (type) {
                case TEXT, VARCHAR, BPCHAR -> ClientMessage.utf8(bytes, 0, bytes.length);
                case BYTEA -> bytes;
                case JSON -> ScalarText.json(bytes);
                case JSONB -> {
                    ScalarText.require(in.get() == 1);
                    yield ScalarText.json(Arrays.copyOfRange(bytes, 1, bytes.length));
                }
                case NUMERIC -> numeric(in);
                case BOOL -> in.get() != 0;
                case INT2 -> in.getShort();
                case INT4 -> in.getInt();
                case INT8 -> in.getLong();
                case FLOAT4 -> in.getFloat();
                case FLOAT8 -> in.getDouble();
                case UUID -> new UUID(in.getLong(), in.getLong());
                case DATE -> EPOCH.toLocalDate().plusDays(finite(in.getInt(), Integer.MAX_VALUE));
                case TIME -> time(in);
                case TIMETZ -> time(in).atOffset(ZoneOffset.ofTotalSeconds(-in.getInt()));
                case TIMESTAMP -> timestamp(in);
                case TIMESTAMPTZ ->
                    timestamp(in)
                            .atOffset(ZoneOffset.UTC)
                            .atZoneSameInstant(zone)
                            .toOffsetDateTime();
                case INTERVAL -> {
                    long micros = in.getLong();
                    int days = in.getInt();
                    yield new PgInterval(in.getInt(), days, micros);
                }
            };
        } catch (IllegalArgumentException | BufferUnderflowException | DateTimeException | ArithmeticException e) {
            throw new PgException(
                    "22P03", "a binary parameter is no finite value of the type " + type.sqlName + ": check its type");
        }
    }

    private static LocalTime time(ByteBuffer in) {
        return LocalTime.ofNanoOfDay(Math.multiplyExact(in.getLong(), 1000));
    }

    private static LocalDateTime timestamp(ByteBuffer in) {
        return EPOCH.plus(finite(in.getLong(), Long.MAX_VALUE), ChronoUnit.MICROS);
    }

    /** The extreme values stand for infinity, which H2 lacks. */
    private static long finite(long value, long max) {
        ScalarText.require(value != max && value != -max - 1);
        return value;
    }

    private static BigDecimal numeric(ByteBuffer in) throws SQLException {
        int groups = in.getShort();
        int weight = in.getShort();
        int sign = in.getShort();
        int scale = in.getShort();
        ScalarText.require((sign == 0 || sign == NEGATIVE) && scale >= 0 && in.remaining() == groups * Short.BYTES);
        ScalarText.require(Math.max(groups, Math.max(scale, Math.abs(weight))) <= PgType.MAX_DIGITS);
        BigInteger digits = BigInteger.ZERO;
        while (in.hasRemaining()) {
            int group = in.getShort();
            ScalarText.require(group >= 0 && group < 10_000);
            digits = digits.multiply(BigInteger.valueOf(10_000)).add(BigInteger.valueOf(group));
        }
        BigDecimal value = new BigDecimal(sign == 0 ? digits : digits.negate(), (groups - weight - 1) * GROUP_DIGITS);
        return ScalarText.parameter(
                value.setScale(Math.max(scale, value.stripTrailingZeros().scale())));
    }
}
