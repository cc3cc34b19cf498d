package org.flotilladb.postgres.sql;

import java.util.ArrayList;
import java.util.BitSet;
import java.sql.Connection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import java.sql.ParameterMetaData;
import java.util.regex.Pattern;
import org.flotilladb.postgres.wire.PgException;
import org.flotilladb.postgres.value.PgType;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Set;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.postgres.value.TimeText;
import org.flotilladb.postgres.value.WireType;

/**
 * Finds the types that the places of a statement expect of its parameters, and of those strings that H2 would misread, such as the
 * text of a JSON value. Some places show their type in the tokens. For those beside a column, H2 prepares a variant of the statement.
 */
final class ValueSlots {
    /** The limit of the protocol. */
    static final int MAX_SLOTS = 65_535;

    private static final Set<String> COMPARISONS = Set.of("=", "<", ">", "<=", ">=", "<>", "!=");
    private static final Set<String> OPERATORS = Set.of("+", "-", "*", "/", "%", "||", "::", "[", ".", "AT", "FORMAT");
    private static final Set<String> QUANTIFIERS = Set.of("ANY", "ALL", "SOME");
    private static final Set<String> BEFORE_COUNT = Set.of("LIMIT", "OFFSET", "FIRST", "NEXT", "TOP");
    private static final Set<String> BEFORE_PATTERN = Set.of("LIKE", "ILIKE", "REGEXP", "ESCAPE", "~");
    private static final Pattern JSON_OR_ARRAY = Pattern.compile("(?s)\\s*+([{\\[\"].*|(-?\\d[\\d.eE+-]*+|true|false|null)\\s*)");

    private final TokenList tokens;

    /** The variant that H2 prepares. In it, each slot beside a column is a parameter of its own. */
    private final List<SqlToken> variant;

    private final List<Integer> besideColumns = new ArrayList<>();
    private final Map<Integer, WireType> types = new HashMap<>();

    /** The words BETWEEN and their ANDs after a column, which the variant replaces by comparisons. */
    private final BitSet bounds = new BitSet();

    private final BitSet rowsOfValues = new BitSet();

    ValueSlots(TokenList tokens, boolean hasStrings) throws PgException {
        this.tokens = tokens;
        variant = tokens.copy();
        for (int i = 0; i < tokens.size(); i++) {
            if (tokens.is(i, "BETWEEN")) {
                splitBetween(i);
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
        return text != null && (text.contains("\\") || JSON_OR_ARRAY.matcher(text).matches() || TimeText.hasOffset(text));
    }

    /** H2 infers no type in BETWEEN. */
    private void splitBetween(int between) {
        int column = tokens.is(between - 1, "NOT") ? between - 2 : between - 1;
        int and = tokens.find(between + 1, Set.of("AND", "BETWEEN", "CASE"));
        boolean isColumn = tokens.at(column).isName() && !SelectItem.isKeyword(tokens.at(column));
        if (isColumn && tokens.is(and, "AND") && !tokens.isIn(between + 1, Set.of("SYMMETRIC", "ASYMMETRIC")) && !tokens.is(column, "ROWS")
                && !tokens.is(column, "RANGE") && !tokens.is(column, "GROUPS")) {
            replace(between - 1, column == between - 1 ? tokens.at(column).text() : "");
            replace(between, ">=");
            replace(and, "AND " + TokenList.text(tokens.range(tokens.nameStart(column), column + 1)) + " <=");
            bounds.set(between);
            bounds.set(and);
        }
    }

    private void examine(int slot) {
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
            return WireType.named(tokens.range(start, CastRewriter.typeEnd(tokens, start)));
        }
        if (tokens.isIn(slot - 1, BEFORE_COUNT)) {
            return WireType.of(PgType.INT8);
        }
        return tokens.isIn(slot - 1, BEFORE_PATTERN) || tokens.is(slot + 1, "FORMAT", "JSON") ? WireType.TEXT : null;
    }

    private boolean isBesideColumn(int slot) {
        if (tokens.isIn(slot - 1, OPERATORS) || tokens.isIn(slot + 1, OPERATORS)) {
            return false;
        }
        int list = tokens.opener(slot);
        boolean isElement = (list == slot - 1 || tokens.is(slot - 1, ",")) && list >= 0 && (rowsOfValues.get(list) || tokens.is(list - 1, "IN"));
        boolean isTypedString = tokens.at(slot).kind() == SqlToken.Kind.STRING && tokens.at(slot - 1).isName() && !SelectItem.isKeyword(tokens.at(slot - 1));
        return isElement
                || isQuantified(slot)
                || (slot > 0 && bounds.get(slot - 1))
                || tokens.isIn(slot - 1, COMPARISONS)
                || (tokens.isIn(slot + 1, COMPARISONS) && !isTypedString);
    }

    private boolean isQuantified(int slot) {
        return tokens.isIn(slot - 3, COMPARISONS) && tokens.isIn(slot - 2, QUANTIFIERS) && tokens.is(slot - 1, "(") && tokens.is(slot + 1, ")");
    }

    private void replace(int index, String text) {
        variant.set(index, TokenList.added(SqlToken.Kind.SYMBOL, text));
    }

    /** Asks the database for the types of the slots beside columns. */
    void infer(Connection connection) throws SQLException {
        if (besideColumns.isEmpty()) {
            return;
        }
        try (PreparedStatement prepared = connection.prepareStatement(TokenList.text(variant))) {
            ParameterMetaData parameters = prepared.getParameterMetaData();
            for (int i = 0; i < besideColumns.size(); i++) {
                // H2 reports an unknown type as a VARCHAR without a length.
                if (parameters.getPrecision(i + 1) > 0) {
                    int slot = besideColumns.get(i);
                    WireType type = WireType.named(parameters.getParameterTypeName(i + 1));
                    types.put(slot, isQuantified(slot) ? new WireType(type.element(), true) : type);
                }
            }
        }
    }

    /** Null if the place of this token does not determine a type. */
    @Nullable WireType typeAt(int index) {
        return types.get(index);
    }
}
