package org.flotilladb.postgres.sql;

import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.ParameterMetaData;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Types;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.TokenList;
import org.flotilladb.postgres.value.BinaryFormat;
import org.flotilladb.postgres.value.PgType;
import org.flotilladb.postgres.value.TextFormat;
import org.flotilladb.postgres.value.TimeText;
import org.flotilladb.postgres.value.WireType;
import org.flotilladb.postgres.wire.ClientMessage;
import org.flotilladb.postgres.wire.MemoryAccount;
import org.flotilladb.postgres.wire.PgException;
import org.jspecify.annotations.Nullable;

/** The text of a statement for JDBC, with the types and sources of its parameters. Immutable. */
public final class TypedSql {
    /** What a client declares for a parameter whose type the server should find. */
    private static final Set<Integer> UNDECLARED_OIDS = Set.of(0, 705);

    /**
     * A parameter of the client.
     *
     * @param described the type in which the client sends it; null if unknown
     * @param bound the type in which JDBC gets it. It differs for a string that stands for JSON, for example
     */
    private record Parameter(
            @Nullable WireType described, @Nullable WireType bound) {}

    /** A parameter of JDBC: one of the client, counted from 0, or else a string of the statement, or else a setting. */
    private record Source(int parameter, @Nullable WireType stringType, String text) {}

    /** Returns the present value of a setting. */
    public interface SettingReader {
        String get(String name) throws SQLException;
    }

    private final List<Parameter> parameters = new ArrayList<>();
    private final Map<Source, Integer> sources = new LinkedHashMap<>();
    private final BitSet riskyParameters = new BitSet();

    /** The parameters beside a column of the type REAL. */
    private final BitSet realParameters = new BitSet();

    private final String text;

    /**
     * @param declaredOids the types that the client has declared for the first parameters
     * @param unknownIsText whether to cast the parameters of unknown types. H2 needs that only where it cannot infer a type either
     */
    TypedSql(TokenList tokens, List<Integer> declaredOids, ValueSlots slots, boolean unknownIsText) throws PgException {
        Map<Integer, WireType> expected = new HashMap<>();
        int count = declaredOids.size();
        for (int i = 0; i < tokens.size(); i++) {
            if (isOfClient(tokens.at(i))) {
                int index = index(tokens.at(i));
                count = Math.max(count, index + 1);
                WireType type = slots.typeAt(i);
                if (type != null
                        && expected.putIfAbsent(index, type) != null
                        && ValueSlots.isMisread(type) != ValueSlots.isMisread(expected.get(index))) {
                    throw new PgException(
                            "42P08", "the places of $" + (index + 1) + " expect different types: use two parameters");
                }
            }
        }
        for (int i = 0; i < count; i++) {
            parameters.add(parameter(i < declaredOids.size() ? declaredOids.get(i) : 0, expected.get(i)));
            realParameters.set(i, WireType.of(PgType.FLOAT4).equals(expected.get(i)));
        }
        List<SqlToken> out = tokens.copy();
        for (int i = 0; i < tokens.size(); i++) {
            if (slots.isRisky(i) && isOfClient(tokens.at(i))) {
                riskyParameters.set(index(tokens.at(i)));
            } else if (slots.isRisky(i)
                    && ValueSlots.looksStructured(Objects.requireNonNullElse(tokens.string(i), ""))) {
                throw needsCast(PgException.quote(tokens.at(i).text()));
            }
            String placeholder = placeholder(tokens, i, slots.typeAt(i), unknownIsText);
            if (placeholder != null) {
                out.set(i, TokenList.added(SqlToken.Kind.SYMBOL, placeholder));
            }
        }
        text = TokenList.text(out);
    }

    private static boolean isOfClient(SqlToken token) {
        return token.kind() == SqlToken.Kind.PARAMETER && !token.text().startsWith(CastRewriter.SETTING);
    }

    private static int index(SqlToken token) throws PgException {
        int number = token.text().matches("\\$\\d{1,5}")
                ? Integer.parseInt(token.text().substring(1))
                : 0;
        if (number < 1 || number > ValueSlots.MAX_SLOTS) {
            throw new PgException(
                    "42601",
                    "syntax error at " + PgException.quote(token.text())
                            + ": write parameters as $1, $2 and so on, and quote strings with ' or $$");
        }
        return number - 1;
    }

    private static Parameter parameter(int oid, @Nullable WireType expected) throws PgException {
        if (UNDECLARED_OIDS.contains(oid)) {
            return new Parameter(expected, expected);
        }
        WireType declared = WireType.withOid(oid);
        if (declared == null) {
            throw PgException.unsupported("a parameter of the type with the OID " + oid, "send it as text");
        }
        return new Parameter(declared, declared.isString() && ValueSlots.isMisread(expected) ? expected : declared);
    }

    private @Nullable String placeholder(
            TokenList tokens, int index, @Nullable WireType expected, boolean unknownIsText) throws PgException {
        SqlToken token = tokens.at(index);
        if (isOfClient(token)) {
            WireType bound = parameters.get(index(token)).bound();
            WireType cast = bound == null && unknownIsText ? WireType.TEXT : bound;
            // Beside a column the value keeps its own type, and the engine's shortcuts recognize a plain parameter.
            boolean isPlain = expected != null
                    && (bound == null
                            || !bound.element().isJson()
                            || expected.element().isJson());
            return placeholder(new Source(index(token), null, ""), isPlain ? null : cast);
        }
        if (token.kind() == SqlToken.Kind.PARAMETER) {
            return placeholder(
                    new Source(-1, null, token.text().substring(CastRewriter.SETTING.length())), WireType.TEXT);
        }
        String string = expected == null ? null : tokens.string(index);
        if (expected == null || string == null) {
            return null;
        }
        boolean losesOffset = (expected.element() == PgType.TIMESTAMP
                        || expected.element() == PgType.TIME
                        || expected.element() == PgType.DATE)
                && TimeText.hasOffset(string);
        return ValueSlots.isMisread(expected) || losesOffset
                ? placeholder(new Source(-1, expected, string), null)
                : null;
    }

    /** Equal sources get the same number, so that H2 recognizes an expression in GROUP BY. */
    private String placeholder(Source source, @Nullable WireType cast) {
        sources.putIfAbsent(source, sources.size() + 1);
        String plain = "?" + sources.get(source);
        return cast == null ? plain : "CAST(" + plain + " AS " + cast.castName() + ")";
    }

    public String text() {
        return text;
    }

    /** An estimate of its memory. */
    public long sizeBytes() {
        return 4L * text.length()
                + 64L * parameters.size()
                + sources.keySet().stream()
                        .mapToLong(each -> 100 + 2L * each.text().length())
                        .sum();
    }

    /** An unknown type is 0, for which drivers send any value as text. */
    public List<Integer> parameterOids() {
        return parameters.stream()
                .map(each -> each.described() == null ? 0 : each.described().oid())
                .toList();
    }

    boolean hasUnknownTypes() {
        return parameters.stream().anyMatch(each -> each.bound() == null);
    }

    /** Reads the value of a parameter of the client. Its memory is borrowed from the account. */
    public Object decode(int index, byte[] bytes, boolean isBinary, ZoneId zone, MemoryAccount memory)
            throws PgException {
        Parameter parameter = parameters.get(index);
        WireType type = parameter.bound();
        // Two bytes of an array can become an object.
        memory.borrow(type != null && type.isArray() ? Math.min(32L * bytes.length, 8 << 20) : 0);
        Object value;
        if (isBinary && Objects.equals(type, parameter.described())) {
            value = type == null ? bytes : BinaryFormat.decode(type, bytes, zone);
        } else {
            value = TextFormat.parse(
                    type == null ? WireType.TEXT : type, ClientMessage.utf8(bytes, 0, bytes.length), zone);
        }
        if (value instanceof String string
                && ((type == null && TimeText.isInOtherZone(string, zone))
                        || (riskyParameters.get(index) && ValueSlots.looksStructured(string)))) {
            throw needsCast("$" + (index + 1));
        }
        return value;
    }

    static PgException needsCast(String value) {
        return new PgException(
                "42P18",
                "the type of " + value
                        + " is unknown, and its meaning depends on it: add a cast such as ::json, ::timestamptz or ::text");
    }

    /** @param values those of the client, from {@link #decode} */
    public void bind(PreparedStatement statement, List<@Nullable Object> values, ZoneId zone, SettingReader settings)
            throws SQLException {
        int index = 0;
        for (Source source : sources.keySet()) {
            WireType type = source.stringType();
            if (source.parameter() >= 0) {
                Object value = values.get(source.parameter());
                index++;
                // H2 would store infinity or zero.
                if (realParameters.get(source.parameter())
                        && value instanceof Number number
                        && exceedsReal(number)
                        && isStillReal(statement.getConnection(), index)) {
                    throw new PgException(
                            "22003",
                            "the value " + PgException.quote(number.toString()) + " is out of range for the type real");
                }
                statement.setObject(index, value);
            } else {
                statement.setObject(
                        ++index,
                        type == null ? settings.get(source.text()) : TextFormat.parse(type, source.text(), zone));
            }
        }
    }

    private static boolean exceedsReal(Number number) {
        boolean isFinite = number instanceof BigDecimal || Double.isFinite(number.doubleValue());
        return (isFinite && Float.isInfinite(number.floatValue()))
                || (number.floatValue() == 0 && number.doubleValue() != 0);
    }

    /** The table may have changed since the statement was described. */
    private boolean isStillReal(Connection connection, int index) throws SQLException {
        try (PreparedStatement fresh = connection.prepareStatement(text)) {
            ParameterMetaData parameters = fresh.getParameterMetaData();
            return parameters.getPrecision(index) <= 0 || parameters.getParameterType(index) == Types.REAL;
        }
    }
}
