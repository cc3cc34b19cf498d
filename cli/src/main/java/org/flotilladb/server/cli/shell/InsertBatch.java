package org.flotilladb.server.cli.shell;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.engine.SqlScanner;
import org.flotilladb.server.cli.common.ErrorFormatter;
import org.flotilladb.server.cli.shell.output.ResultDisplay;

/**
 * Runs consecutive INSERTs of a script in one transaction, which needs one fsync instead of one for each statement. If
 * a statement fails, the batch commits the earlier ones, as autocommit would have done. Used by one thread.
 */
final class InsertBatch {
    private static final int MAX_STATEMENTS = 1000;
    private static final int MAX_CHARS = 1 << 20;
    /** Fewer statements do not repay the query for triggers. */
    private static final int MIN_STATEMENTS = 4;

    private static final Pattern HEAD =
            Pattern.compile(" *+INSERT ++INTO ++[^()]*?(?:\\([^()]*+\\) *+)?\\bVALUES\\b", Pattern.CASE_INSENSITIVE);
    private static final Pattern WORD = Pattern.compile("(?<![\\w.'])[\\p{L}_]\\w*+|[\"`]");
    private static final Set<String> LITERAL_WORDS = Set.of(
            "NULL",
            "TRUE",
            "FALSE",
            "DEFAULT",
            "X",
            "N",
            "U",
            "DATE",
            "TIME",
            "TIMESTAMP",
            "WITH",
            "ZONE",
            "JSON",
            "UUID",
            "ARRAY");

    private final ShellConnection database;
    private final String source;
    private final SqlRunner single;
    private final ResultDisplay display;
    private final List<StatementSplitter.Statement> pending = new ArrayList<>();
    private long pendingChars;
    private boolean failed;

    InsertBatch(ShellConnection database, String source, SqlRunner single, ResultDisplay display) {
        this.database = database;
        this.source = source;
        this.single = single;
        this.display = display;
    }

    /** Whether the statement is an INSERT of literals. A function or a query might notice the transaction. */
    static boolean accepts(String sql) {
        String code = SqlScanner.code(sql);
        Matcher head = HEAD.matcher(code);
        if (!head.lookingAt()) {
            return false;
        }
        Matcher word = WORD.matcher(code).region(head.end(), code.length());
        while (word.find()) {
            if (!LITERAL_WORDS.contains(word.group().toUpperCase(Locale.ROOT))) {
                return false;
            }
        }
        return true;
    }

    static String where(String source, int line) {
        return source == null ? "" : source + ", line " + line + ": ";
    }

    /** Adds a statement, and runs the batch if it is full. Returns false if a statement has failed. */
    boolean add(StatementSplitter.Statement statement) {
        pending.add(statement);
        pendingChars += statement.sql().length();
        return (pending.size() < MAX_STATEMENTS && pendingChars < MAX_CHARS) || flush();
    }

    /** Runs the pending statements. Returns false if one of them or an earlier one has failed. */
    boolean flush() {
        if (!pending.isEmpty()) {
            try {
                failed = !(mayShareTransaction() ? runTogether() : runOneByOne());
            } catch (SQLException e) {
                String lines = "lines " + pending.get(0).line() + " to "
                        + pending.get(pending.size() - 1).line();
                display.error((source == null ? "" : source + ", " + lines + ": ") + ErrorFormatter.of(e));
                failed = true;
            }
            pending.clear();
            pendingChars = 0;
        }
        return !failed;
    }

    /** Other databases may undo the whole transaction after an error. A trigger may commit, or act outside. */
    private boolean mayShareTransaction() throws SQLException {
        Connection connection = database.connection();
        if (pending.size() < MIN_STATEMENTS
                || !connection.getAutoCommit()
                || !String.valueOf(connection.getMetaData().getURL()).startsWith("jdbc:flotilla:")) {
            return false;
        }
        try (Statement statement = connection.createStatement();
                ResultSet triggers = statement.executeQuery("SELECT TRIGGER_NAME FROM INFORMATION_SCHEMA.TRIGGERS")) {
            return !triggers.next();
        }
    }

    private boolean runOneByOne() {
        return pending.stream().allMatch(each -> single.run(each.sql(), where(source, each.line()), each.line()));
    }

    private boolean runTogether() throws SQLException {
        Connection connection = database.connection();
        long startNs = System.nanoTime();
        long rowCount = 0;
        String error = null;
        connection.setAutoCommit(false);
        try (Statement statement = connection.createStatement()) {
            for (int i = 0; i < pending.size() && error == null; i++) {
                try {
                    rowCount += statement.executeLargeUpdate(pending.get(i).sql());
                } catch (SQLException e) {
                    if (!undoesOnlyStatement(e)) {
                        throw e;
                    }
                    error = where(source, pending.get(i).line()) + ErrorFormatter.of(e);
                }
            }
            connection.commit();
        } catch (SQLException e) {
            if (String.valueOf(e.getSQLState()).startsWith("08") || connection.isClosed()) {
                // The commit may have succeeded, so the statements must not run again.
                throw e;
            }
            connection.rollback();
            connection.setAutoCommit(true);
            return runOneByOne();
        }
        connection.setAutoCommit(true);
        display.summary(SqlRunner.changed(rowCount), System.nanoTime() - startNs);
        if (error != null) {
            display.error(error);
        }
        return error == null;
    }

    /** These errors concern the values or the text of a statement. A second run would use up values of sequences. */
    private static boolean undoesOnlyStatement(SQLException e) {
        return String.valueOf(e.getSQLState()).matches("(2[123]|42).*");
    }
}
