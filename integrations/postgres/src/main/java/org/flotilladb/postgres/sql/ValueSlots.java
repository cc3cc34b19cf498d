package org.flotilladb.postgres.sql;

import java.sql.Connection;
import java.sql.ParameterMetaData;
import java.sql.PreparedStatement;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.flotilladb.engine.SqlGrammar;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.TokenList;
import org.flotilladb.postgres.value.PgType;
import org.flotilladb.postgres.value.TimeText;
import org.flotilladb.postgres.value.WireType;
import org.flotilladb.postgres.wire.PgException;
import org.h2.api.ErrorCode;
import org.jspecify.annotations.Nullable;

/**
 * Finds the types that the places of a statement expect of its parameters, and of those strings that H2 would misread, such as the
 * text of a JSON value. Some places show their type in the tokens. For those beside a column, H2 prepares a variant of the statement.
 */
final class ValueSlots {
    /** The limit of the protocol. */
    static final int MAX_SLOTS = 65_535;

    private static final Set<String> COMPARISONS = Set.of("=", "<", ">", "<=", ">=", "<>", "!=");
    private static final Set<String> OPERATORS =
            Set.of("+", "-", "*", "/", "%", "||", "::", "[", ".", "AT", "FORMAT", "->", "->>");
    private static final Set<String> QUANTIFIERS = Set.of("ANY", "ALL", "SOME");
    private static final Set<String> BEFORE_COUNT = Set.of("LIMIT", "OFFSET", "FIRST", "NEXT", "TOP");
    private static final Set<String> BEFORE_PATTERN = Set.of("LIKE", "ILIKE", "REGEXP", "ESCAPE", "~", "@>", "<@");
    private static final Pattern JSON_OR_ARRAY =
            Pattern.compile("(?s)\\s*+([{\\[\"].*|(-?\\d[\\d.eE+-]*+|true|false|null)\\s*)");

    private final TokenList tokens;

    /** The variant that H2 prepares. In it, each slot beside a column is a parameter of its own. */
    private final List<SqlToken> variant;

    private final List<Integer> besideColumns = new ArrayList<>();
    private final Map<Integer, WireType> types = new HashMap<>();

    /** The words BETWEEN and their ANDs after a column, which the variant replaces by comparisons. */
    private final BitSet bounds = new BitSet();

    private final BitSet rowsOfValues = new BitSet();
    private final BitSet slots = new BitSet();

    /** The slots of unknown types that may end up in a column for which H2 would misread a string. */
    private final BitSet risky = new BitSet();

    ValueSlots(TokenList tokens, boolean hasStrings) throws PgException {
        this.tokens = tokens;
        variant = tokens.copy();
        for (int i = 0; i < tokens.size(); i++) {
            if (tokens.is(i, "BETWEEN")) {
                splitBetween(i);
            } else if (tokens.is(i, "MERGE", "INTO")) {
                mergeAsInsert(i);
            } else if (tokens.is(i, "(")) {
                boolean isLater = tokens.is(i - 2, ")", ",") && rowsOfValues.get(tokens.opener(i - 2));
                rowsOfValues.set(i, tokens.is(i - 1, "VALUES") || isLater);
            } else if (tokens.at(i).kind() == SqlToken.Kind.PARAMETER || (hasStrings && isDoubtful(tokens.string(i)))) {
                examine(i);
            }
        }
        if (besideColumns.size() > MAX_SLOTS) {
            throw new PgException("54000", "the statement has more than " + MAX_SLOTS + " values: split it");
        }
    }

    private static boolean isDoubtful(@Nullable String text) {
        return text != null
                && (text.contains("\\") || JSON_OR_ARRAY.matcher(text).matches() || TimeText.hasOffset(text));
    }

    /** H2 infers no type in BETWEEN. */
    private void splitBetween(int between) {
        int column = tokens.is(between - 1, "NOT") ? between - 2 : between - 1;
        int and = tokens.find(between + 1, Set.of("AND", "BETWEEN", "CASE"));
        boolean isColumn = tokens.at(column).isName() && !SelectItem.isKeyword(tokens.at(column));
        if (isColumn
                && tokens.is(and, "AND")
                && !tokens.isIn(between + 1, Set.of("SYMMETRIC", "ASYMMETRIC"))
                && !tokens.is(column, "ROWS")
                && !tokens.is(column, "RANGE")
                && !tokens.is(column, "GROUPS")) {
            replace(between - 1, column == between - 1 ? tokens.at(column).text() : "");
            replace(between, ">=");
            replace(and, "AND " + TokenList.text(tokens.range(tokens.nameStart(column), column + 1)) + " <=");
            bounds.set(between);
            bounds.set(and);
        }
    }

    /** H2 infers no type in MERGE with VALUES either. */
    private void mergeAsInsert(int merge) {
        int source = tokens.find(merge + 1, Set.of("KEY", "VALUES", "USING", "SELECT", "MERGE"));
        int values = tokens.is(source, "KEY", "(") ? tokens.next(source + 1) : source;
        if (tokens.is(values, "VALUES")) {
            replace(merge, "INSERT");
            IntStream.range(source, values).forEach(i -> replace(i, ""));
        }
    }

    private void examine(int slot) {
        slots.set(slot);
        boolean isParameter = tokens.at(slot).kind() == SqlToken.Kind.PARAMETER;
        WireType shown = shownType(slot);
        if (shown != null) {
            types.put(slot, shown);
        }
        if (shown == null && isBesideColumn(slot)) {
            besideColumns.add(slot);
            replace(slot, "?");
            if (isQuantified(slot)) {
                replace(slot - 2, "");
            }
        } else if (isParameter) {
            replace(slot, "NULL");
        }
    }

    private @Nullable WireType shownType(int slot) {
        if (tokens.is(slot + 1, "::") || (tokens.is(slot - 2, "CAST", "(") && tokens.is(slot + 1, "AS"))) {
            int start = Math.min(slot + 2, tokens.size());
            return WireType.named(tokens.range(start, SqlGrammar.typeEnd(tokens, start)));
        }
        if (tokens.isIn(slot - 1, BEFORE_COUNT)) {
            return WireType.of(PgType.INT8);
        }
        return tokens.isIn(slot - 1, BEFORE_PATTERN)
                        || tokens.is(slot + 1, "FORMAT", "JSON")
                        || tokens.is(tokens.opener(slot) - 1, "JSONB_SET")
                ? WireType.TEXT
                : null;
    }

    private boolean isBesideColumn(int slot) {
        if (tokens.isIn(slot - 1, OPERATORS) || tokens.isIn(slot + 1, OPERATORS)) {
            return false;
        }
        int list = tokens.opener(slot);
        boolean isElement = (list == slot - 1 || tokens.is(slot - 1, ","))
                && list >= 0
                && (rowsOfValues.get(list) || tokens.is(list - 1, "IN"));
        return isElement
                || isQuantified(slot)
                || (slot > 0 && bounds.get(slot - 1))
                || tokens.isIn(slot - 1, COMPARISONS)
                || (tokens.isIn(slot + 1, COMPARISONS) && !isTypedString(slot));
    }

    private boolean isQuantified(int slot) {
        return tokens.isIn(slot - 3, COMPARISONS)
                && tokens.isIn(slot - 2, QUANTIFIERS)
                && tokens.is(slot - 1, "(")
                && tokens.is(slot + 1, ")");
    }

    private void replace(int index, String text) {
        variant.set(index, TokenList.added(SqlToken.Kind.SYMBOL, text));
    }

    /** Asks the database for the types of the slots beside columns. */
    void infer(Connection connection) throws SQLException {
        inferBesideColumns(
                connection,
                0,
                StatementKind.of(tokens) == StatementKind.CHANGE ? SqlGrammar.returning(tokens) : tokens.size());
        // H2 infers no types within FINAL TABLE (...), or before RETURNING.
        for (int opener : StatementKind.deltaTables(tokens)) {
            inferBesideColumns(connection, opener + 1, tokens.next(opener) - 1);
        }
        int where = tokens.find(0, Set.of("WHERE"));
        slots.stream()
                .filter(slot -> slot < where && !types.containsKey(slot) && !isTypedString(slot))
                .forEach(risky::set);
        if (!risky.isEmpty() && !(StatementKind.changesRows(tokens) && mayWriteMisreadColumn(connection))) {
            risky.clear();
        }
    }

    private boolean mayWriteMisreadColumn(Connection connection) throws SQLException {
        int start = IntStream.range(0, tokens.size())
                        .filter(i -> tokens.is(i, "INTO") || tokens.is(i, "UPDATE"))
                        .findFirst()
                        .orElse(-1)
                + 1;
        int end = start + 1;
        while (tokens.is(end, ".")) {
            end += 2;
        }
        if (start == 0 || end > tokens.size()) {
            return false;
        }
        boolean namesColumns = tokens.is(start - 1, "UPDATE") || (tokens.is(end, "(") && !tokens.is(end + 1, "SELECT"));
        Set<String> names = new HashSet<>();
        tokens.range(0, tokens.size()).stream()
                .filter(SqlToken::isName)
                .forEach(name -> names.add(NameRules.lower(name.unquoted())));
        try (PreparedStatement query =
                connection.prepareStatement("SELECT * FROM " + TokenList.text(tokens.range(start, end)))) {
            ResultSetMetaData columns = query.getMetaData();
            for (int i = 1; i <= columns.getColumnCount(); i++) {
                if (isMisread(WireType.named(columns.getColumnTypeName(i)))
                        && (!namesColumns || names.contains(NameRules.lower(columns.getColumnLabel(i))))) {
                    return true;
                }
            }
        } catch (SQLException e) {
            if (e.getErrorCode() != ErrorCode.NOT_ENOUGH_RIGHTS_FOR_1) {
                throw e;
            }
            // The user may write the table, but not read it.
            return true;
        }
        return false;
    }

    /** Whether H2 would convert PostgreSQL's text of such a value to another value, without an error. */
    static boolean isMisread(@Nullable WireType type) {
        return type != null && (type.isArray() || type.element().isJson() || type.element() == PgType.BYTEA);
    }

    /** Whether PostgreSQL could read the text as JSON, as an array or as bytes. */
    static boolean looksStructured(String text) {
        return text.startsWith("\\x") || JSON_OR_ARRAY.matcher(text).matches();
    }

    boolean isRisky(int index) {
        return risky.get(index);
    }

    private boolean isTypedString(int slot) {
        return tokens.at(slot).kind() == SqlToken.Kind.STRING
                && tokens.at(slot - 1).isName()
                && !SelectItem.isKeyword(tokens.at(slot - 1))
                && !tokens.is(slot - 1, "THEN");
    }

    /** Prepares the part of the variant between these indexes. */
    private void inferBesideColumns(Connection connection, int start, int end) throws SQLException {
        List<Integer> inPart = besideColumns.stream()
                .filter(slot -> slot >= start && slot < end)
                .toList();
        if (inPart.isEmpty()) {
            return;
        }
        try (PreparedStatement prepared = connection.prepareStatement(TokenList.text(variant.subList(start, end)))) {
            ParameterMetaData parameters = prepared.getParameterMetaData();
            for (int i = 0; i < inPart.size(); i++) {
                // H2 reports an unknown type as a VARCHAR without a length.
                if (parameters.getPrecision(i + 1) > 0) {
                    int slot = inPart.get(i);
                    WireType type = WireType.named(parameters.getParameterTypeName(i + 1));
                    types.put(slot, isQuantified(slot) ? new WireType(type.element(), true) : type);
                }
            }
        }
    }

    /** Null if the place of this token does not determine a type. */
    @Nullable
    WireType typeAt(int index) {
        return types.get(index);
    }
}
