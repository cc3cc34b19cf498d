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
    private final Map<List<String>, TableShapes.Shape> tables;

    private final Map<String, String> settings;
    private final ZoneId zone;
    private final boolean suitsAnyTypes;

    private TypedSql(String text, StatementInput from, @Nullable List<ResultColumn> columns) {
        this.text = text;
        this.columns = columns;
        parameters = from.parameters;
        tables = from.tables;
        settings = from.settings;
        zone = from.surroundings.zone();
        suitsAnyTypes = from.suitsAnyTypes;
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
            sql = withWildcard(query, to);
        } else if (to.accept("CALL")) {
            sql = "CALL " + to.casts.foreign(to.expressions.read(new Scope(null)));
        } else {
            sql = new Definitions(to).read();
        }
        if (to.at < tokens.size()) {
            throw to.syntaxError();
        }
        to.suitsAnyTypes &= kind == StatementKind.QUERY;
        boolean hasOwnResult = !explain.isEmpty() || (terms == null && kind != StatementKind.CHANGE);
        return new TypedSql(
                explain + sql,
                to,
                hasOwnResult ? described(explain + sql, null, to) : terms == null ? null : columns(sql, terms, to));
    }

    /** The result of {@code SELECT * FROM t} shows by itself that the table has changed. */
    private static String withWildcard(Query query, StatementInput to) throws SQLException {
        boolean isWholeTable = to.suitsAnyTypes
                && to.in.is(0, "SELECT", "*", "FROM")
                && to.tables.size() == 1
                && query.columns().size()
                        == to.tables.values().iterator().next().columns().size()
                && !to.in.has("USING")
                && !to.in.has("ORDER");
        to.suitsAnyTypes &= isWholeTable || !to.hasWildcard;
        return isWholeTable ? "SELECT *" + query.tail() : query.sql(to);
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
                        stored.column().modifier(),
                        stored.column().stored())
                : new ResultColumn(term.name(), Objects.requireNonNull(term.type()), -1, null);
    }

    /** Asks the database for the types that only it knows. Returns null if the statement has no rows. */
    private static @Nullable List<ResultColumn> described(String sql, @Nullable List<Term> terms, StatementInput to)
            throws SQLException {
        to.suitsAnyTypes = false;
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

    /**
     * Whether the statement would have the same translation now. That asks the database for each table once in a transaction, except for
     * a query that is right for columns of any type. Its result is {@linkplain #checkResult checked} instead.
     */
    public boolean isCurrent(Surroundings now) throws SQLException {
        for (Map.Entry<String, String> setting : settings.entrySet()) {
            if (!setting.getValue().equals(now.settings().get(setting.getKey()))) {
                return false;
            }
        }
        for (Map.Entry<List<String>, TableShapes.Shape> table :
                suitsAnyTypes ? Map.<List<String>, TableShapes.Shape>of().entrySet() : tables.entrySet()) {
            if (!table.getValue().equals(now.tables().find(table.getKey()))) {
                return false;
            }
        }
        return zone.equals(now.zone());
    }

    /** Throws if a table has changed, so that the client would misread the result. */
    public void checkResult(ResultSetMetaData shape) throws SQLException {
        List<ResultColumn> expected = Objects.requireNonNull(columns);
        boolean isSame = shape.getColumnCount() == expected.size();
        for (int i = 0; isSame && suitsAnyTypes && i < expected.size(); i++) {
            isSame = expected.get(i).describes(shape, i + 1);
        }
        if (!isSame) {
            throw new PgException("0A000", PgException.STALE_PLAN);
        }
    }

    /** Whether a client that knows the other's parameters and columns can use this one. */
    public boolean replaces(TypedSql other) {
        return parameters.bound.equals(other.parameters.bound)
                && (columns == null || other.columns == null
                        ? columns == other.columns
                        : columns.stream()
                                .map(ResultColumn::forClient)
                                .toList()
                                .equals(other.columns.stream()
                                        .map(ResultColumn::forClient)
                                        .toList()));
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
            Object value = values.get(parameter.getKey());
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
