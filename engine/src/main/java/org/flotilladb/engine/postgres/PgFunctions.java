package org.flotilladb.engine.postgres;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.DateTimeException;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.Period;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.time.temporal.Temporal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.flotilladb.engine.ArrayText;
import org.h2.jdbc.JdbcConnection;
import org.h2.value.Value;
import org.h2.value.ValueArray;
import org.h2.value.ValueDecfloat;
import org.h2.value.ValueInterval;
import org.h2.value.ValueNumeric;
import org.h2.value.ValueToObjectConverter;
import org.jspecify.annotations.Nullable;

/**
 * The functions of PostgreSQL that H2 lacks, or has with another meaning. SQL calls them by the type of their result, as in
 * {@code FLOTILLA.PG_TEXT('left', name, -1)}. Each is NULL if an argument is. Views and indexes store such calls, so a name keeps its
 * meaning. Stateless.
 */
public final class PgFunctions {
    /** The names in the schema FLOTILLA, with their methods. They depend only on their arguments. */
    public static final Map<String, String> METHODS = Map.of(
            "PG_TEXT", "text",
            "PG_INT", "integer",
            "PG_NUMERIC", "numeric",
            "PG_FLOAT", "floating",
            "PG_BOOL", "flag",
            "PG_TIMESTAMP", "timestamp",
            "PG_MOMENT", "moment",
            "PG_VALUE", "value");

    private PgFunctions() {}

    public static @Nullable String text(String name, Value... arguments) throws SQLException {
        return (String) call(name, arguments);
    }

    public static @Nullable Integer integer(String name, Value... arguments) throws SQLException {
        return (Integer) call(name, arguments);
    }

    /** Also for intervals. */
    public static @Nullable BigDecimal numeric(String name, Value... arguments) throws SQLException {
        Object result = call(name, arguments);
        return result instanceof PgInterval interval ? interval.packed() : (BigDecimal) result;
    }

    public static @Nullable Double floating(String name, Value... arguments) throws SQLException {
        return (Double) call(name, arguments);
    }

    public static @Nullable Boolean flag(String name, Value... arguments) throws SQLException {
        return (Boolean) call(name, arguments);
    }

    public static @Nullable LocalDateTime timestamp(String name, Value... arguments) throws SQLException {
        return (LocalDateTime) call(name, arguments);
    }

    public static @Nullable OffsetDateTime moment(String name, Value... arguments) throws SQLException {
        return (OffsetDateTime) call(name, arguments);
    }

    /** For each other type. H2 learns it from a cast around the call. */
    public static Value value(String name, Value... arguments) throws SQLException {
        return toValue(call(name, arguments));
    }

    /** The zone of the session that runs a stored expression. */
    public static String zone(Connection connection) throws SQLException {
        return connection.unwrap(JdbcConnection.class).currentTimeZone().getId();
    }

    /** Converts a result of {@link ScalarText#parse}, or an array of them. An array has the intervals of H2. */
    public static Value toValue(@Nullable Object value) throws SQLException {
        if (value instanceof Object[] array) {
            Value[] elements = new Value[array.length];
            for (int i = 0; i < array.length; i++) {
                elements[i] = array[i] instanceof PgInterval interval
                        ? interval.stored()
                        : array[i] instanceof BigDecimal number ? ValueDecfloat.get(number) : toValue(array[i]);
            }
            return ValueArray.get(elements, null);
        }
        return value instanceof PgInterval interval
                ? ValueNumeric.get(interval.packed())
                : value instanceof Value given
                        ? given
                        : ValueToObjectConverter.objectToValue(null, value, Value.UNKNOWN);
    }

    static SQLException unsupported(String what, String alternative) {
        return new SQLException(what + " is not supported: " + alternative, "HYC00");
    }

    private static @Nullable Object call(String name, Value[] values) throws SQLException {
        for (Value value : values) {
            if (value.getValueType() == Value.NULL) {
                return null;
            }
        }
        try {
            return ofTexts(name, new Arguments(values));
        } catch (ArithmeticException e) {
            throw new SQLException("The result of " + name + " is out of range", "22003", e);
        } catch (IllegalArgumentException | DateTimeException e) {
            throw new SQLException(
                    "An argument of " + name + " is invalid" + (e.getMessage() == null ? "" : ": " + e.getMessage()),
                    "22023",
                    e);
        }
    }

    private static @Nullable Object ofTexts(String name, Arguments in) throws SQLException {
        return switch (name) {
            case "format" -> ScalarText.format(in.type(0), in.object(1, in.type(0)), in.zone(2));
            case "parse" -> ScalarText.parse(in.type(0), in.text(1), in.zone(2));
            case "format_each" -> {
                List<@Nullable String> texts = new ArrayList<>();
                for (Value element : ((ValueArray) in.values[1]).getList()) {
                    texts.add(text("format", in.values[0], element, in.values[2]));
                }
                yield ArrayText.format(texts);
            }
            case "parse_each" -> {
                List<@Nullable Object> elements = new ArrayList<>();
                for (String element : ArrayText.parse(in.text(1))) {
                    elements.add(element == null ? null : ScalarText.parse(in.type(0), element, in.zone(2)));
                }
                yield elements.toArray();
            }
            case "length" -> PgStrings.length(in.text(0));
            case "substr" -> {
                long count = in.values.length > 2 ? in.integer(2) : Long.MAX_VALUE / 2;
                ScalarText.require(count >= 0);
                yield PgStrings.slice(in.text(0), in.integer(1) - 1L, in.integer(1) - 1L + count);
            }
            case "left" -> PgStrings.slice(in.text(0), 0, in.integer(1) + (in.integer(1) < 0 ? in.length(0) : 0));
            case "right" ->
                PgStrings.slice(in.text(0), (in.integer(1) < 0 ? 0 : in.length(0)) - in.integer(1), in.length(0));
            case "strpos" -> PgStrings.position(in.text(0), in.text(1));
            case "lpad", "rpad" -> PgStrings.padded(in.text(0), in.integer(1), in.text(2), name.equals("lpad"));
            case "btrim", "ltrim", "rtrim" ->
                PgStrings.trimmed(in.text(0), in.text(1), !name.equals("rtrim"), !name.equals("ltrim"));
            case "rtrim_each" ->
                in.elements(0)
                        .map(each -> each == null ? null : PgStrings.trimmed(each, " ", false, true))
                        .toArray();
            case "split_part" -> PgStrings.splitPart(in.text(0), in.text(1), in.integer(2));
            case "string_to_array" -> {
                // Without a separator, each character is an element.
                yield in.text(0).isEmpty() || in.values[1].getBoolean()
                        ? in.text(0).codePoints().mapToObj(Character::toString).toArray()
                        : PgStrings.split(in.text(0), in.text(2));
            }
            case "array_to_string" -> in.elements(0).filter(Objects::nonNull).collect(Collectors.joining(in.text(1)));
            case "element" -> {
                Value[] elements = ((ValueArray) in.values[0]).getList();
                yield in.integer(1) >= 1 && in.integer(1) <= elements.length ? elements[in.integer(1) - 1] : null;
            }
            case "translate" -> PgStrings.translated(in.text(0), in.text(1), in.text(2));
            case "reverse" -> new StringBuilder(in.text(0)).reverse().toString();
            case "initcap" -> PgStrings.capitalized(in.text(0));
            case "ascii" -> in.text(0).codePoints().findFirst().orElse(0);
            case "chr" -> Character.toString(in.integer(0));
            case "md5" -> PgStrings.md5(in.values[0].getBytes());
            case "like" -> PgStrings.isLike(in.text(0), in.text(1), in.text(2));
            case "like_prefix" -> PgStrings.likePrefix(in.text(0));
            case "regexp_like" -> PosixRegex.of(in.text(1), in.text(2)).isFoundIn(in.text(0));
            case "regexp_part" -> PosixRegex.of(in.text(1), "").firstPart(in.text(0));
            case "regexp_replace" ->
                PosixRegex.of(in.text(1), in.text(3))
                        .replace(in.text(0), in.text(2), in.text(3).contains("g"));
            default -> ofNumbers(name, in);
        };
    }

    private static Object ofNumbers(String name, Arguments in) throws SQLException {
        return switch (name) {
            case "numeric" ->
                switch (in.values[0].getValueType()) {
                    case Value.REAL -> PgNumbers.exact(in.floating(0), 6);
                    case Value.DOUBLE -> PgNumbers.exact(in.floating(0), 15);
                    default -> in.number(0);
                };
            case "real" ->
                PgNumbers.real(in.values[0].getValueType() == Value.DOUBLE ? (Number) in.floating(0) : in.number(0));
            case "rint" -> Math.rint(in.floating(0));
            case "divide" -> PgNumbers.divide(in.number(0), in.number(1));
            case "mod" ->
                in.number(0)
                        .remainder(PgNumbers.nonZero(in.number(1)))
                        .setScale(Math.max(in.number(0).scale(), in.number(1).scale()));
            case "div" -> in.number(0).divide(PgNumbers.nonZero(in.number(1)), 0, RoundingMode.DOWN);
            case "round" -> PgNumbers.rounded(in.number(0), in.integer(1), RoundingMode.HALF_UP);
            case "trunc" -> PgNumbers.rounded(in.number(0), in.integer(1), RoundingMode.DOWN);
            case "ceil", "ceiling" -> PgNumbers.rounded(in.number(0), 0, RoundingMode.CEILING);
            case "floor" -> PgNumbers.rounded(in.number(0), 0, RoundingMode.FLOOR);
            case "power" -> PgNumbers.power(in.number(0), in.number(1));
            case "sqrt" ->
                PgNumbers.plain(in.number(0).sqrt(new MathContext(in.number(0).precision() + 16)));
            case "number_to_char" -> Patterns.format(in.number(0), in.text(1));
            default -> ofTimes(name, in);
        };
    }

    private static Object ofTimes(String name, Arguments in) throws SQLException {
        return switch (name) {
            case "zone" -> TimeText.zoneNamed(in.text(0)).getId();
            case "moment" -> TimeText.moment(in.local(0), in.zone(1));
            case "local" -> TimeText.inZone(in.moment(0), in.zone(1)).toLocalDateTime();
            case "earliest", "latest" -> localBound(in.moment(0), in.zone(1), name.equals("latest"));
            case "round_time" -> TimeText.rounded(in.temporal(0), in.integer(1));
            case "plus" -> plus(in.temporal(0), in.interval(1), in.values.length > 2 ? in.zone(2) : ZoneOffset.UTC);
            case "minus" ->
                in.temporal(0) instanceof LocalTime end
                        ? new PgInterval(0, 0, ChronoUnit.MICROS.between(in.temporal(1), end))
                        : PgInterval.between(in.temporal(1), in.temporal(0));
            case "age" ->
                in.local(0).isBefore(in.local(1))
                        ? PgInterval.age(in.local(0), in.local(1)).negated()
                        : PgInterval.age(in.local(1), in.local(0));
            case "interval" -> PgInterval.of((ValueInterval) in.values[0]);
            case "stored" -> in.interval(0).stored();
            case "times" -> in.interval(0).scaled(part -> part * in.floating(1));
            case "share" -> in.interval(0).scaled(part -> part / in.floating(1));
            case "extract" ->
                TimeFields.extract(
                        in.unit(0), in.values.length > 2 ? TimeText.inZone(in.moment(1), in.zone(2)) : in.temporal(1));
            case "extract_interval" -> TimeFields.extract(in.unit(0), in.interval(1));
            case "date_trunc" ->
                in.values.length > 2
                        ? TimeFields.truncate(in.unit(0), in.moment(1), in.zone(2))
                        : TimeFields.truncate(in.unit(0), in.local(1));
            case "date_bin" -> bin(in.interval(0), in.temporal(1), in.temporal(2));
            case "to_char" ->
                Patterns.format(
                        in.values.length > 2
                                ? TimeText.inZone(in.moment(0), in.zone(2))
                                : in.local(0).atOffset(ZoneOffset.UTC),
                        in.text(1));
            case "to_timestamp" -> Patterns.parse(in.text(0), in.text(1));
            case "of_epoch" -> {
                // PostgreSQL subtracts its own epoch before it rounds.
                double micros =
                        Math.rint((in.floating(0) - TimeText.EPOCH.toEpochSecond(ZoneOffset.UTC)) * PgInterval.SECOND);
                yield TimeText.EPOCH
                        .plus(new BigDecimal(micros).longValueExact(), ChronoUnit.MICROS)
                        .atOffset(ZoneOffset.UTC);
            }
            case "make_date" ->
                TimeFields.commonEra(LocalDate.of(in.integer(0), in.integer(1), in.integer(2)))
                        .atStartOfDay();
            case "series" -> series(in.temporal(0), in.temporal(1), in.interval(2), in.zone(3));
            default -> throw unsupported("The function " + name, "upgrade each node to the release of the port");
        };
    }

    /** Months and days are added on the calendar of the zone, and the time on its clock. */
    private static Temporal plus(Temporal start, PgInterval interval, ZoneId zone) {
        Temporal end = start;
        for (Period step : List.of(Period.ofMonths(interval.months()), Period.ofDays(interval.days()))) {
            if (!step.isZero() && !(start instanceof LocalTime)) {
                end = end instanceof OffsetDateTime moment
                        ? TimeText.moment(
                                TimeText.inZone(moment, zone).toLocalDateTime().plus(step), zone)
                        : end.plus(step);
            }
        }
        return end.plus(interval.micros(), ChronoUnit.MICROS);
    }

    /** No local time beyond the bound stands for a moment on this side of the given one, also when the clocks change. */
    private static LocalDateTime localBound(OffsetDateTime moment, ZoneId zone, boolean isLatest) {
        int before = TimeText.inZone(moment.minusDays(1), zone).getOffset().getTotalSeconds();
        int after = TimeText.inZone(moment.plusDays(1), zone).getOffset().getTotalSeconds();
        return LocalDateTime.ofInstant(
                moment.toInstant(),
                ZoneOffset.ofTotalSeconds(isLatest ? Math.max(before, after) : Math.min(before, after)));
    }

    private static Temporal bin(PgInterval stride, Temporal value, Temporal origin) {
        long micros = Math.addExact(Math.multiplyExact(stride.days(), PgInterval.DAY), stride.micros());
        ScalarText.require(stride.months() == 0 && micros > 0);
        return value.minus(Math.floorMod(ChronoUnit.MICROS.between(origin, value), micros), ChronoUnit.MICROS);
    }

    private static Object[] series(Temporal first, Temporal last, PgInterval step, ZoneId zone) throws SQLException {
        int direction = step.packed().setScale(0, RoundingMode.HALF_UP).signum();
        ScalarText.require(direction != 0);
        List<Temporal> values = new ArrayList<>();
        for (Temporal at = first; ChronoUnit.MICROS.between(at, last) * direction >= 0; at = plus(at, step, zone)) {
            if (values.size() == ArrayText.MAX_ELEMENTS) {
                throw unsupported(
                        "A series of more than " + values.size() + " times",
                        "multiply an interval by a series of numbers");
            }
            values.add(at);
        }
        return values.toArray();
    }

    /** The arguments of a call, of which none is NULL. */
    private static final class Arguments {
        final Value[] values;

        Arguments(Value[] values) {
            this.values = values;
        }

        String text(int index) {
            return values[index].getString();
        }

        long length(int index) {
            return PgStrings.length(text(index));
        }

        Stream<@Nullable String> elements(int index) {
            return Arrays.stream(((ValueArray) values[index]).getList()).map(Value::getString);
        }

        int integer(int index) {
            return values[index].getInt();
        }

        double floating(int index) {
            return values[index].getDouble();
        }

        BigDecimal number(int index) throws SQLException {
            return PgNumbers.plain(ScalarText.fitting(values[index].getBigDecimal()));
        }

        PgInterval interval(int index) {
            return PgInterval.unpacked(values[index].getBigDecimal());
        }

        String unit(int index) {
            return TimeFields.unit(text(index));
        }

        PgType type(int index) {
            return PgType.valueOf(text(index));
        }

        ZoneId zone(int index) {
            return ZoneId.of(text(index));
        }

        Temporal temporal(int index) {
            return (Temporal) ValueToObjectConverter.valueToDefaultObject(values[index], null, false);
        }

        LocalDateTime local(int index) {
            return temporal(index) instanceof LocalDate date ? date.atStartOfDay() : (LocalDateTime) temporal(index);
        }

        OffsetDateTime moment(int index) {
            return (OffsetDateTime) temporal(index);
        }

        Object object(int index, PgType type) throws SQLException {
            return switch (type) {
                case INTERVAL -> interval(index);
                case NUMERIC -> number(index);
                case FLOAT4 -> values[index].getFloat();
                case FLOAT8 -> floating(index);
                case BOOL -> values[index].getBoolean();
                case BYTEA, JSON, JSONB -> values[index].getBytes();
                case DATE, TIME, TIMETZ, TIMESTAMP, TIMESTAMPTZ -> temporal(index);
                case INT2, INT4, INT8, TEXT, VARCHAR, BPCHAR, UUID -> text(index);
            };
        }
    }
}
