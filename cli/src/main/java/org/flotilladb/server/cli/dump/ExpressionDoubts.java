package org.flotilladb.server.cli.dump;

import static org.flotilladb.server.cli.dump.syntax.DumpDialect.SQLITE;

import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.flotilladb.server.cli.dump.syntax.DumpDialect;
import org.flotilladb.server.cli.dump.syntax.DumpToken;
import org.flotilladb.server.cli.dump.syntax.DumpValue;
import org.flotilladb.server.cli.dump.syntax.TokenCursor;

/** Finds the parts of one expression or query that H2 might accept with another meaning. Used by one thread. */
final class ExpressionDoubts {
    private static final Set<String> COMPARISONS = Set.of("=", "==", "<>", "!=", "<", ">", "<=", ">=", "BETWEEN");
    private static final Set<String> BETWEEN_EXPRESSIONS =
            Set.of(",", "SELECT", "FROM", "WHERE", "ON", "AND", "OR", "GROUP", "HAVING", "ORDER", "UNION");
    /** Their results are no plain texts or integers, whatever their operands are. */
    private static final Set<String> OTHER_RESULTS = Set.of(
            "/",
            "=",
            "<",
            ">",
            "<=",
            ">=",
            "<>",
            "IS",
            "TRUE",
            "FALSE",
            "AVG",
            "SQRT",
            "POWER",
            "EXP",
            "LN",
            "LOG",
            "RANDOM",
            "RAND",
            "NOW",
            "CURRENT_TIMESTAMP",
            "NUMERIC",
            "DOUBLE",
            "REAL",
            "BOOLEAN",
            "EPOCH");

    private final DumpSchema schema;
    private final DumpDialect dialect;
    private final String valueColumn;
    private final Collection<DumpTable> tables;
    private String first;

    /**
     * @param valueColumn the column that the word VALUE means, or null
     * @param tables those whose columns the names may mean
     */
    ExpressionDoubts(DumpSchema schema, String valueColumn, Collection<DumpTable> tables) {
        this.schema = schema;
        this.dialect = schema.dialect;
        this.valueColumn = valueColumn;
        this.tables = tables;
    }

    /** Why the result may differ from that of the dialect, or null. */
    String first() {
        return first;
    }

    void add(String construct) {
        first = first != null ? first : construct + " may have another result in Flotilla";
    }

    /** The tokens are an operand that becomes text. */
    void checkText(List<DumpToken> operand) {
        for (int i = 0; i < operand.size(); i++) {
            DumpToken token = operand.get(i);
            // The condition of a CASE is not its result.
            while (token.is("WHEN")
                    && i + 1 < operand.size()
                    && !operand.get(i + 1).is("THEN")) {
                i++;
            }
            List<DumpColumn> columns = columns(token);
            if (columns.stream().anyMatch(column -> !EqualMeanings.hasSameText(column.type(), dialect))) {
                add("the conversion of " + columns.get(0).name + " to text");
            } else if (columns.isEmpty() && token.isIn(OTHER_RESULTS) && !isSqliteTime(token)) {
                add("the conversion of a computed value to text");
            }
        }
    }

    /** It is a text in SQLite, and its translation converts to the same text. */
    private boolean isSqliteTime(DumpToken token) {
        return dialect == SQLITE && token.is("CURRENT_TIMESTAMP");
    }

    /** Returns the columns that a token may mean. */
    List<DumpColumn> columns(DumpToken token) {
        if (!token.isName()) {
            return List.of();
        }
        String name = valueColumn != null && token.is("VALUE") ? valueColumn : schema.name(token);
        return tables.stream()
                .map(table -> table.columns.get(name))
                .filter(Objects::nonNull)
                .toList();
    }

    /** Checks the operations of a query or an expression, but not those within its parentheses. */
    void checkOperations(List<DumpToken> tokens) {
        for (TokenCursor parts = new TokenCursor(tokens, 0); !parts.atEnd(); ) {
            checkExpression(parts.until(BETWEEN_EXPRESSIONS));
        }
    }

    private void checkExpression(List<DumpToken> expression) {
        Set<String> operations = new LinkedHashSet<>();
        for (TokenCursor in = new TokenCursor(expression, 0); !in.atEnd(); in.skip()) {
            operations.add(in.peek().keyword());
            if (dialect == SQLITE && in.at("/") && operations.contains("SUM")) {
                // In H2 the sum of BIGINT is a decimal, whose quotient keeps its fraction.
                add("the division of a sum");
            } else if (dialect == SQLITE && in.peek().isIn(COMPARISONS)) {
                checkTextWithNumber(in.peek(-1), in.peek(1));
                checkTextWithNumber(in.peek(1), in.peek(-1));
            }
        }
        if (operations.contains("||")) {
            checkText(expression);
        }
        if (!hasInterval(expression)) {
            operations.forEach(operation -> checkOperands(operation, expression));
        }
    }

    /** SQLite compares them as texts, and H2 as numbers. */
    private void checkTextWithNumber(DumpToken name, DumpToken literal) {
        if (literal.kind() == DumpToken.Kind.LITERAL && literal.value().kind() == DumpValue.Kind.NUMBER) {
            columns(name).stream()
                    .filter(column -> column.type().family() == ColumnType.Family.TEXT)
                    .findFirst()
                    .ifPresent(column -> add("the comparison of " + column.name + " with a number"));
        }
    }

    /** A column may also have this name. */
    private boolean hasInterval(List<DumpToken> expression) {
        for (TokenCursor in = new TokenCursor(expression, 0); !in.atEnd(); in.next()) {
            if (in.at("INTERVAL")
                    && (columns(in.peek()).isEmpty()
                            || in.peek(-1).is("::")
                            || in.peek(1).kind() == DumpToken.Kind.LITERAL)) {
                return true;
            }
        }
        return false;
    }

    void checkOperands(String operation, List<DumpToken> operands) {
        for (OperandRule rule : OperandRule.ALL) {
            if (rule.dialects().contains(dialect) && rule.operations().contains(operation)) {
                operands.stream()
                        .flatMap(token -> columns(token).stream())
                        .filter(rule.differsFor())
                        .findFirst()
                        .ifPresent(column -> add(operation + " of " + column.name));
            }
        }
    }
}
