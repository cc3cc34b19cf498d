package org.flotilladb.engine.internal.session;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.engine.NearestWord;
import org.flotilladb.engine.SqlText;
import org.h2.api.ErrorCode;
import org.h2.constraint.Constraint;
import org.h2.engine.SessionLocal;
import org.h2.jdbc.JdbcException;
import org.h2.message.DbException;
import org.h2.schema.Schema;
import org.h2.table.Column;
import org.h2.table.Table;
import org.h2.util.HasSQL;
import org.h2.util.ParserUtil;

/**
 * Extends H2's error messages with advice and shortens quoted statements. Exception class, SQLState and error code do
 * not change.
 */
public final class ErrorAdvice {
    private static final int MAX_QUOTED = 100;
    /** The search for similar names stops after this many, because it should not take longer than the statement. */
    private static final int MAX_NAMES = 10_000;

    private static final List<String> WORDS = List.of(
            ("SELECT INSERT UPDATE DELETE MERGE CREATE ALTER DROP TRUNCATE EXPLAIN COMMIT ROLLBACK SAVEPOINT CALL SHOW GRANT REVOKE"
                            + " FROM INTO VALUES WHERE GROUP ORDER HAVING LIMIT OFFSET FETCH UNION JOIN INNER LEFT RIGHT OUTER"
                            + " TABLE INDEX VIEW SCHEMA SEQUENCE COLUMN PRIMARY FOREIGN REFERENCES CONSTRAINT UNIQUE DEFAULT"
                            + " CHECK NULL DISTINCT BETWEEN LIKE EXISTS")
                    .split(" "));

    /** H2 marks the position of a syntax error with this text. */
    private static final String MARK = "[*]";

    private static final Pattern WORD_AT_MARK = Pattern.compile("\\[\\*\\](\\w+)", Pattern.UNICODE_CHARACTER_CLASS);
    private static final Pattern WORD_BEFORE_MARK =
            Pattern.compile("(\\w+)\\s+\\[\\*\\]", Pattern.UNICODE_CHARACTER_CLASS);
    private static final Pattern PARAMETER = Pattern.compile("\"(.*)\"", Pattern.DOTALL);
    private static final Pattern ESCAPED_TEXT = Pattern.compile("U&(['\"])(.*?)\\1");
    private static final Pattern ESCAPED_CHARACTER = Pattern.compile("\\\\+(?:\\+([0-9a-fA-F]{6})|([0-9a-fA-F]{4}))");

    private static final Pattern HIDDEN_COLUMN = Pattern.compile("FLOTILLA\\$.{1,200}?\\$\\d++(\\$IF|\\$WHERE)?");

    private ErrorAdvice() {}

    /** Returns an error with a better message, or the error itself. */
    public static SQLException with(SQLException e, SessionLocal session) {
        if (!(e instanceof JdbcException h2) || h2.getOriginalMessage() == null) {
            return e;
        }
        String message = h2.getOriginalMessage();
        String better = HIDDEN_COLUMN
                .matcher(readable(message))
                .replaceAll(name -> name.group().endsWith("WHERE") ? "(condition)" : "(expression)");
        switch (e.getErrorCode()) {
            case ErrorCode.SYNTAX_ERROR_1, ErrorCode.SYNTAX_ERROR_2 ->
                better = shortened(better) + syntax(better, h2.getSQL(), session);
            case ErrorCode.FUNCTION_NOT_FOUND_1 -> {
                String start = parameter(better) + "(";
                better += quotes(
                        columns(h2.getSQL(), session),
                        session,
                        name -> name.regionMatches(true, 0, start, 0, start.length()));
            }
            case ErrorCode.TABLE_OR_VIEW_NOT_FOUND_1 -> better += suggestion(parameter(better), tables(session));
            case ErrorCode.COLUMN_NOT_FOUND_1 -> better += column(parameter(better), h2.getSQL(), session);

            case ErrorCode.CHECK_CONSTRAINT_VIOLATED_1 -> better = withCondition(better, session);
            default -> {
                // Nothing to add.
            }
        }
        if (better.equals(message)) {
            return e;
        }
        SQLException advised =
                DbException.getJdbcSQLException(better, h2.getSQL(), e.getSQLState(), e.getErrorCode(), e, null);
        if (e.getNextException() != null) {
            advised.setNextException(e.getNextException());
        }
        return advised;
    }

    /** H2 writes texts with non-ASCII characters as {@code U&'\00eb'}. */
    private static String readable(String message) {
        return message.contains("U&")
                ? ESCAPED_TEXT.matcher(message).replaceAll(text -> Matcher.quoteReplacement(decoded(text)))
                : message;
    }

    private static String decoded(MatchResult text) {
        String plain = ESCAPED_CHARACTER.matcher(text.group(2)).replaceAll(escaped -> {
            String digits = escaped.group(1) != null ? escaped.group(1) : escaped.group(2);
            int codePoint = Integer.parseInt(digits, 16);
            return Matcher.quoteReplacement(
                    Character.isValidCodePoint(codePoint) ? Character.toString(codePoint) : escaped.group());
        });
        return text.group(1) + plain + text.group(1);
    }

    /** Quotes only the part of the statement around the error. */
    private static String shortened(String message) {
        int mark = message.indexOf(MARK);
        int start = message.indexOf('"') + 1;
        int end = message.indexOf("\"; expected \"", mark);
        end = end < 0 ? message.lastIndexOf('"') : end;
        if (mark < start || end < mark) {
            return message;
        }
        int from = mark - start > MAX_QUOTED ? mark - MAX_QUOTED : start;
        int to = Math.min(end, mark + MAX_QUOTED);
        return message.substring(0, start)
                + (from > start ? "..." : "")
                + message.substring(from, to)
                + (to < end ? "..." : "")
                + message.substring(end);
    }

    private static String syntax(String message, String sql, SessionLocal session) {
        Matcher at = WORD_AT_MARK.matcher(message);
        String word = at.find() ? at.group(1) : "";
        if (message.endsWith("expected \"identifier\"") && ParserUtil.isKeyword(word, true)) {
            String name = word.toUpperCase(Locale.ROOT);
            return "; " + name + " is a reserved word: write it in double quotes (\"" + asStored(word, session)
                    + "\"), or allow it as a name by the setting NON_KEYWORDS=" + name;
        }
        String advice = quotes(columns(sql, session), session, name -> touchesMark(message, name));
        if (!advice.isEmpty() || word.isEmpty()) {
            return advice;
        }
        Matcher before = WORD_BEFORE_MARK.matcher(message);
        String suggestion = suggestion(word, WORDS);
        return !suggestion.isEmpty() || !before.find() ? suggestion : suggestion(before.group(1), WORDS);
    }

    /** Whether the name stands around the place of a syntax error, or ends just before it. */
    private static boolean touchesMark(String message, String name) {
        int mark = message.indexOf(MARK);
        if (mark < 0) {
            return false;
        }
        String text = message.substring(0, mark) + message.substring(mark + MARK.length());
        for (int start = Math.max(1, mark - name.length() - 1); start <= mark; start++) {
            if (text.regionMatches(true, start, name, 0, name.length())
                    && text.charAt(start - 1) != '"'
                    && !Character.isJavaIdentifierPart(text.charAt(start - 1))) {
                return true;
            }
        }
        return false;
    }

    /** Shows how to write a column that needs quotes, such as an imported YEAR, if the statement seems to mean it. */
    private static String quotes(List<String> columns, SessionLocal session, Predicate<String> isMeant) {
        var settings = session.getDatabase().getSettings();
        return columns.stream()
                .filter(name ->
                        !ParserUtil.isSimpleIdentifier(name, settings.databaseToUpper, settings.databaseToLower))
                .filter(isMeant)
                .findFirst()
                .map(name -> "; write the name of the column in double quotes: \"" + name.replace("\"", "\"\"") + '"')
                .orElse("");
    }

    /** Returns an unquoted name in the form in which H2 stores it. */
    private static String asStored(String name, SessionLocal session) {
        var settings = session.getDatabase().getSettings();
        return settings.databaseToUpper
                ? name.toUpperCase(Locale.ROOT)
                : settings.databaseToLower ? name.toLowerCase(Locale.ROOT) : name;
    }

    private static String suggestion(String word, Iterable<String> known) {
        String nearest = NearestWord.of(word, known);
        return nearest == null ? "" : " (did you mean " + nearest + "?)";
    }

    private static String column(String name, String sql, SessionLocal session) {
        String own = name.substring(name.lastIndexOf('.') + 1);
        List<String> columns = columns(sql, session);
        String advice = quotes(
                columns,
                session,
                // H2 reads CM/S as a division, and misses CM.
                known -> known.equalsIgnoreCase(own)
                        || (sql != null && known.startsWith(own) && SqlText.contains(sql, known)));
        if (!advice.isEmpty()) {
            return advice;
        }
        for (String column : columns) {
            if (column.equalsIgnoreCase(own) && !column.equals(own)) {
                return " (did you mean " + column + "?)";
            }
        }
        if (sql != null && sql.contains('"' + name + '"')) {
            return "; double quotes enclose names, and single quotes enclose text: '" + name + "'";
        }
        return suggestion(own, columns);
    }

    /** The columns of the tables that the statement may name. */
    private static List<String> columns(String sql, SessionLocal session) {
        List<String> columns = new ArrayList<>();
        for (Table table : visibleTables(session)) {
            if (sql != null && SqlText.contains(sql, table.getName())) {
                for (Column column : table.getColumns()) {
                    columns.add(column.getName());
                }
            }
        }
        return columns;
    }

    private static List<String> tables(SessionLocal session) {
        return visibleTables(session).stream().map(Table::getName).toList();
    }

    private static List<Table> visibleTables(SessionLocal session) {
        Schema schema = session.getDatabase().findSchema(session.getCurrentSchemaName());
        return schema == null
                ? List.of()
                : schema.getAllTablesAndViews(session).stream().limit(MAX_NAMES).toList();
    }

    private static String parameter(String message) {
        Matcher parameter = PARAMETER.matcher(message);
        return parameter.find() ? parameter.group(1) : "";
    }

    /** H2's message names the constraint but omits its condition. */
    private static String withCondition(String message, SessionLocal session) {
        String name = parameter(message).replaceFirst(": $", "");
        for (Schema schema : session.getDatabase().getAllSchemas()) {
            Constraint constraint = schema.findConstraint(session, name);
            if (constraint != null && constraint.getExpression() != null) {
                return message.replace(
                        name + ": \"",
                        name + ": " + constraint.getExpression().getSQL(HasSQL.TRACE_SQL_FLAGS | HasSQL.NO_CASTS)
                                + '"');
            }
        }
        return message;
    }
}
