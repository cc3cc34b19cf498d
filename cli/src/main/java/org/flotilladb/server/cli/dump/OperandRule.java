package org.flotilladb.server.cli.dump;

import static org.flotilladb.server.cli.dump.syntax.DumpDialect.MYSQL;
import static org.flotilladb.server.cli.dump.syntax.DumpDialect.POSTGRESQL;
import static org.flotilladb.server.cli.dump.syntax.DumpDialect.SQLITE;

import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.flotilladb.server.cli.dump.ColumnType.Form;
import org.flotilladb.server.cli.dump.syntax.DumpDialect;

/**
 * Operators and functions that H2 has too, but whose result differs for some columns. Immutable.
 *
 * @param operations in upper case
 */
record OperandRule(Set<DumpDialect> dialects, Set<String> operations, Predicate<DumpColumn> differsFor) {
    /** Stands for a cast to an integer, and for the assignment to such a column. */
    static final String TO_INTEGER = "the conversion to an integer";

    private static final Set<String> ORDER = Set.of("<", ">", "<=", ">=", "BETWEEN");

    static final List<OperandRule> ALL = List.of(
            // They round a half to the even neighbor, and H2 away from zero.
            new OperandRule(Set.of(POSTGRESQL, MYSQL), Set.of("ROUND", TO_INTEGER), OperandRule::isFloat),
            // H2 counts the blanks that fill the value where PostgreSQL does not, and the other way round.
            new OperandRule(
                    Set.of(POSTGRESQL),
                    Set.of("LENGTH", "CHAR_LENGTH", "~~", "!~~", "~~*", "!~~*", "LIKE", "~", "~*"),
                    column -> column.type().form() == Form.PADDED),
            // The difference of two dates is an interval in H2. MySQL and SQLite compute with their digits.
            new OperandRule(
                    Set.of(POSTGRESQL), Set.of("-"), column -> column.type().equals(ColumnType.DATE)),
            new OperandRule(Set.of(MYSQL, SQLITE), Set.of("-", "+"), OperandRule::isDate),
            // They compare texts.
            new OperandRule(Set.of(MYSQL), ORDER, column -> column.type().form() == Form.LABELS),
            new OperandRule(
                    Set.of(SQLITE),
                    ORDER,
                    column -> isDate(column) && !column.type().equals(ColumnType.DATE)),
            // SQLite keeps whole numbers in these columns as integers, and a fraction in a column of integers.
            new OperandRule(
                    Set.of(SQLITE),
                    Set.of("/"),
                    column -> hasFraction(column) && !column.source.name().matches(".*(real|floa|doub).*")),
            new OperandRule(Set.of(SQLITE), Set.of("%", TO_INTEGER), OperandRule::hasFraction));

    private static boolean isFloat(DumpColumn column) {
        return column.type().equals(ColumnType.REAL) || column.type().equals(ColumnType.DOUBLE);
    }

    private static boolean hasFraction(DumpColumn column) {
        return isFloat(column)
                || column.type().form() == Form.FIXED_POINT
                || column.type().form() == Form.DECIMAL;
    }

    private static boolean isDate(DumpColumn column) {
        return column.type().family() == ColumnType.Family.DATE;
    }
}
