package org.flotilladb.driver.jdbc;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.engine.SqlScanner;
import org.flotilladb.engine.SqlText;
import org.h2.api.ErrorCode;
import org.h2.expression.condition.CompareLike;
import org.h2.expression.function.RegexpFunction;
import org.h2.message.DbException;

/**
 * Statements with a LIKE or a regular expression on a constant or a parameter. H2 computes such a match while it parses, where nothing can
 * interrupt it. So only a few of them run in a process at the same time. Thread-safe.
 */
final class ConstantMatches {
    private static final int MAX_RUNNING = Math.max(4, Runtime.getRuntime().availableProcessors());

    /** The search for the start or the end of an operand gives up after so many characters. */
    private static final int MAX_OPERAND_CHARS = 500;

    private static final long POLL_MS = 50;

    private static final Pattern OPERATOR =
            Pattern.compile("(?i)\\bREGEXP_(LIKE|REPLACE|SUBSTR)\"? *+\\(|\\b(NOT ++)?(I?LIKE|REGEXP)\\b|!?~");

    /** A name that is a whole argument, or begins one. */
    private static final Pattern COLUMN =
            Pattern.compile("(?i)[(,] *+(?!(NULL|TRUE|FALSE|END)\\b)[\\p{L}_\"`][\\p{L}\\w$\"`]*+ *+([,).|]|AS\\b)");

    /** Tells for each running statement whether it was cancelled. */
    private static final List<BooleanSupplier> RUNNING = new ArrayList<>();

    private ConstantMatches() {}

    /** Returns false if each match names a column. The text must tell, because H2's parser is what may not end. */
    static boolean mayBeIn(String sql) {
        if (sql == null
                || !(SqlText.contains(sql, "LIKE") || SqlText.contains(sql, "REGEXP") || sql.indexOf('~') >= 0)) {
            return false;
        }
        String code = SqlScanner.code(sql);
        for (Matcher operator = OPERATOR.matcher(code); operator.find(); ) {
            String operands = operator.group(1) != null
                    ? inParentheses(code, operator.end() - 1, 1)
                    : operandBefore(code, operator.start());
            if (!COLUMN.matcher(operands).find()) {
                return true;
            }
        }
        return false;
    }

    private static String operandBefore(String code, int position) {
        int end = position;
        while (end > 0 && code.charAt(end - 1) == ' ') {
            end--;
        }
        if (code.startsWith(")", end - 1)) {
            return inParentheses(code, end - 1, -1);
        }
        int start = end;
        while (start > 0
                && (Character.isJavaIdentifierPart(code.charAt(start - 1))
                        || "\"`".indexOf(code.charAt(start - 1)) >= 0)) {
            start--;
        }
        return "(" + code.substring(start, end) + ")";
    }

    /** @param step 1 from an opening parenthesis, -1 from a closing one */
    private static String inParentheses(String code, int from, int step) {
        int depth = 0;
        for (int at = from; at >= 0 && at < code.length() && Math.abs(at - from) < MAX_OPERAND_CHARS; at += step) {
            depth += code.charAt(at) == '(' ? 1 : code.charAt(at) == ')' ? -1 : 0;
            if (depth == 0) {
                return code.substring(Math.min(from, at), Math.max(from, at) + 1);
            }
        }
        return "";
    }

    /** Runs such a statement when it is its turn. Throws if all turns belong to statements that have not obeyed their cancellation. */
    static <T> T run(BooleanSupplier isCancelled, StatementExecutor.Work<T> work) throws SQLException {
        enter(isCancelled);
        try {
            return work.run();
        } finally {
            synchronized (RUNNING) {
                RUNNING.remove(isCancelled);
                RUNNING.notifyAll();
            }
        }
    }

    private static void enter(BooleanSupplier isCancelled) throws SQLException {
        synchronized (RUNNING) {
            while (RUNNING.size() >= MAX_RUNNING) {
                if (RUNNING.stream().allMatch(BooleanSupplier::getAsBoolean)) {
                    throw new SQLException(
                            "The statement was not run, because " + MAX_RUNNING
                                    + " cancelled statements with a LIKE or a regular expression on a constant still compute: match a column, or restart the process.",
                            "53300");
                }
                try {
                    RUNNING.wait(POLL_MS);
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                }
                if (isCancelled.getAsBoolean() || Thread.currentThread().isInterrupted()) {
                    throw DbException.getJdbcSQLException(ErrorCode.STATEMENT_WAS_CANCELED);
                }
            }
            RUNNING.add(isCancelled);
        }
    }

    /** Returns whether the thread is within a match of H2. It is then not committing. Java shows only the innermost 1,024 calls. */
    static boolean isMatching(Thread thread) {
        return Arrays.stream(thread.getStackTrace())
                .map(StackTraceElement::getClassName)
                .anyMatch(name -> name.equals(CompareLike.class.getName())
                        || name.equals(RegexpFunction.class.getName())
                        || name.startsWith(Pattern.class.getName()));
    }
}
