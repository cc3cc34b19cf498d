package org.flotilladb.postgres.sql;

import java.sql.PreparedStatement;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.flotilladb.engine.TokenList;
import org.flotilladb.engine.postgres.PgFunctions;
import org.flotilladb.engine.postgres.PgInterval;
import org.flotilladb.engine.postgres.TimeText;
import org.flotilladb.postgres.value.BinaryFormat;
import org.flotilladb.postgres.value.ResultColumn;
import org.flotilladb.postgres.value.TextFormat;
import org.flotilladb.postgres.value.WireType;
import org.flotilladb.postgres.wire.ClientMessage;
import org.flotilladb.postgres.wire.MemoryAccount;
import org.flotilladb.postgres.wire.PgException;
import org.h2.value.ValueJson;
import org.jspecify.annotations.Nullable;

/** The translation of a client's statement, with the types of its parameters and its columns. Immutable. */
public final class TypedSql {
    private final String text;
    private final Parameters parameters;
    private final @Nullable List<ResultColumn> columns;

    /** What the translation has read. */
    private final Map<List<List<String>>, TableShapes.Shape> tables;

    private final Map<String, String> settings;
    private final ZoneId zone;
    private final boolean hasOwnCalls;

    private TypedSql(String text, StatementInput from, @Nullable List<ResultColumn> columns) {
        this.text = text;
        this.columns = columns;
        parameters = from.parameters;
        tables = from.tables;
        settings = from.settings;
        zone = from.surroundings.zone();
        hasOwnCalls = from.hasOwnCalls;
    }

    /**
     * Translates the statement, but does not run it.
     *
     * @param declaredOids the types that the client has declared for the first parameters
     */
    public static TypedSql of(TokenList tokens, List<Integer> declaredOids, Surroundings surroundings)
            throws SQLException {
        StatementInput to = new StatementInput(tokens, new Parameters(declaredOids), surroundings);
        String explain = to.accept("EXPLAIN") ? "EXPLAIN" + to.copy("ANALYZE") + to.copy("PLAN", "FOR") + " " : "";
        StatementKind kind = StatementKind.of(tokens.part(to.at, tokens.size()));
        List<Term> terms = null;
        String sql;
        if (kind == StatementKind.CHANGE) {
            RowChanges changes = new RowChanges(to, new Scope(null));
            sql = changes.read();
            terms = changes.returned();
        } else if (kind == StatementKind.QUERY && !to.is("SHOW")) {
            Query query = to.queries.read(new Scope(null));
            terms = new ArrayList<>();
            for (Term column : query.columns()) {
                terms.add(to.casts.closed(column));
            }
            sql = query.sql(to);
        } else if (to.accept("CALL")) {
            sql = "CALL " + to.casts.foreign(to.expressions.read(new Scope(null)));
        } else {
            sql = new Definitions(to).read();
        }
        if (to.at < tokens.size()) {
            throw to.syntaxError();
        }
        boolean hasOwnResult = !explain.isEmpty() || (terms == null && kind != StatementKind.CHANGE);
        return new TypedSql(
                explain + sql,
                to,
                hasOwnResult ? described(explain + sql, null, to) : terms == null ? null : columns(sql, terms, to));
    }

    private static @Nullable List<ResultColumn> columns(String sql, List<Term> terms, StatementInput to)
            throws SQLException {
        if (terms.stream().anyMatch(Term::isForeign)) {
            return described(sql, terms, to);
        }
        return terms.stream().map(TypedSql::column).toList();
    }

    private static ResultColumn column(Term term) {
        return term.detail() instanceof Term.Stored stored
                ? new ResultColumn(
                        term.name(),
                        Objects.requireNonNull(stored.column().type()),
                        stored.column().modifier())
                : new ResultColumn(term.name(), Objects.requireNonNull(term.type()), -1);
    }

    /** Asks the database for the types that only it knows. Returns null if the statement has no rows. */
    private static @Nullable List<ResultColumn> described(String sql, @Nullable List<Term> terms, StatementInput to)
            throws SQLException {
        try (PreparedStatement prepared = to.surroundings.tables().connection.prepareStatement(sql)) {
            ResultSetMetaData shape = prepared.getMetaData();
            if (shape == null) {
                return null;
            }
            List<ResultColumn> columns = new ArrayList<>();
            for (int i = 1; i <= shape.getColumnCount(); i++) {
                Term term = terms == null ? null : terms.get(i - 1);
                String name = term == null ? to.rules.shown(shape.getColumnLabel(i), Set.of()) : term.name();
                columns.add(term == null || term.isForeign() ? ResultColumn.of(shape, i, name) : column(term));
            }
            return columns;
        }
    }

    public String text() {
        return text;
    }

    /** Null if it returns no rows. */
    public @Nullable List<ResultColumn> columns() {
        return columns;
    }

    /** Whether it may have effects that its text does not show. */
    public boolean hasOwnCalls() {
        return hasOwnCalls;
    }

    /** Whether the settings that the translation has read still have their values. */
    public boolean fitsSettings(Surroundings now) throws SQLException {
        for (Map.Entry<String, String> setting : settings.entrySet()) {
            if (!setting.getValue().equals(now.settings().get(setting.getKey()))) {
                return false;
            }
        }
        return zone.equals(now.zone());
    }

    /** Whether its tables still have the same columns. */
    public boolean fitsTables(TableShapes now) throws SQLException {
        for (Map.Entry<List<List<String>>, TableShapes.Shape> table : tables.entrySet()) {
            if (!table.getValue().equals(now.find(table.getKey()))) {
                return false;
            }
        }
        return true;
    }

    /** Whether a client that knows the other's parameters and columns can use this one. */
    public boolean replaces(TypedSql other) {
        return parameters.bound.equals(other.parameters.bound) && Objects.equals(columns, other.columns);
    }

    /** An estimate of its memory. */
    public long sizeBytes() {
        return 4L * text.length()
                + 64L * parameters.bound.size()
                + 200L
                        * tables.values().stream()
                                .mapToInt(each -> each.columns().size())
                                .sum();
    }

    /** An unknown type is 0, for which drivers send any value as text. */
    public List<Integer> parameterOids() {
        return parameters.described.stream()
                .map(type -> type == null ? 0 : type.oid())
                .toList();
    }

    /** Reads the value of a parameter of the client. Its memory is borrowed from the account. */
    public Object decode(int index, byte[] bytes, boolean isBinary, ZoneId sessionZone, MemoryAccount memory)
            throws SQLException {
        WireType type = parameters.bound.get(index);
        // Two bytes of an array can become an object.
        memory.borrow(type != null && type.isArray() ? Math.min(32L * bytes.length, 8 << 20) : 0);
        if (isBinary && Objects.equals(type, parameters.described.get(index))) {
            return type == null ? bytes : BinaryFormat.decode(type, bytes, sessionZone);
        }
        String value = ClientMessage.utf8(bytes, 0, bytes.length);
        if (type == null
                && (TimeText.isInOtherZone(value, sessionZone) || value.startsWith("{") || value.startsWith("\\x"))) {
            throw new PgException(
                    "42P18",
                    "the type of $" + (index + 1)
                            + " is unknown, and its meaning depends on it: add a cast such as ::json, ::timestamptz or ::text");
        }
        return type == null ? value : TextFormat.parse(type, value, sessionZone);
    }

    /** @param values those of the client, from {@link #decode} */
    public void bind(PreparedStatement statement, List<@Nullable Object> values) throws SQLException {
        for (Map.Entry<Integer, Integer> parameter : parameters.numbers.entrySet()) {
            int index = parameter.getKey();
            Object value = index < 0
                    ? PgFunctions.text("like_prefix", PgFunctions.toValue(values.get(~index)))
                    : values.get(index);
            if (value instanceof PgInterval || value instanceof Object[]) {
                statement.setObject(parameter.getValue(), PgFunctions.toValue(value));
            } else if (value instanceof byte[] bytes
                    && Objects.requireNonNullElse(parameters.bound.get(parameter.getKey()), WireType.TEXT)
                            .element()
                            .isJson()) {
                statement.setObject(parameter.getValue(), ValueJson.fromJson(bytes));
            } else {
                statement.setObject(parameter.getValue(), value);
            }
        }
    }
}
