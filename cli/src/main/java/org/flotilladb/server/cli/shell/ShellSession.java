package org.flotilladb.server.cli.shell;

import java.io.IOException;
import java.io.Reader;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import org.flotilladb.base.DecodedText.UndecodableException;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.ErrorFormatter;
import org.flotilladb.server.cli.shell.output.MetaCommandText;
import org.flotilladb.server.cli.shell.output.ResultDisplay;
import org.flotilladb.server.cli.shell.output.ShellVariables;

/** Runs the statements and commands of scripts and of the prompt, and keeps the state between them. Used by one thread. */
public final class ShellSession {
    private final ShellConnection database;
    private final ResultDisplay display;
    private final CancelSignal cancel;
    private final SqlRunner runner;
    private final ShellVariables variables = new ShellVariables();
    private final Deque<Path> openFiles = new ArrayDeque<>();
    /** Null without a prompt. */
    private ShellDialog dialog;

    private String encoding;
    private boolean continuesOnError;
    private boolean isSingleTransaction;
    private boolean hasQuit;
    private String lastSql = "";

    public ShellSession(ShellConnection database, ResultDisplay display, CancelSignal cancel) {
        this.database = database;
        this.display = display;
        this.cancel = cancel;
        this.runner = new SqlRunner(database, display, cancel);
    }

    /** Sets the encoding of the files that scripts include; null for UTF-8. */
    public void setEncoding(String encoding) {
        this.encoding = encoding;
    }

    /** Runs the scripts in order, and returns whether all their statements and commands have succeeded. */
    public boolean runScripts(List<ShellScript> scripts) throws IOException {
        boolean succeeded = true;
        for (int i = 0; i < scripts.size() && !ends(succeeded); i++) {
            succeeded &= run(scripts.get(i));
            // A file that was saved for psql may end with \q, and must not hide the next one.
            hasQuit &= scripts.get(i).path() == null;
        }
        return succeeded;
    }

    private boolean ends(boolean hasSucceeded) {
        return hasQuit || cancel.isRaised() || (!hasSucceeded && (!continuesOnError || isSingleTransaction));
    }

    private boolean run(ShellScript script) throws IOException {
        Reader text = script.text();
        if (script.path() != null) {
            openFiles.push(script.path());
        }
        try {
            return runScript(text, script.name());
        } catch (UndecodableException e) {
            throw script.undecodable(e);
        } finally {
            openFiles.removeFirstOccurrence(script.path());
        }
    }

    /**
     * Runs the statements and commands of a script in order, and returns whether all have succeeded.
     *
     * @param source the name in error messages, before the line number; null for none
     */
    public boolean runScript(Reader script, String source) throws IOException {
        return run(new StatementSplitter(script), source);
    }

    /** Like {@link #runScripts}, but commits all changes at the end, or none after an error. */
    public boolean runInOneTransaction(List<ShellScript> scripts) throws IOException, SQLException {
        Connection connection = database.connection();
        connection.setAutoCommit(false);
        isSingleTransaction = true;
        boolean succeeded = false;
        try {
            succeeded = runScripts(scripts);
        } finally {
            if (!succeeded && !connection.isClosed()) {
                connection.rollback();
                display.warning("the transaction was rolled back");
            }
        }
        if (succeeded) {
            connection.commit();
        }
        return succeeded;
    }

    /** Called after the last script. A forgotten COMMIT would otherwise look like a success. */
    public void warnAboutUncommittedChanges() throws SQLException {
        if (database.inTransaction()
                && !database.connection().isClosed()
                && new CatalogReader(database.connection()).hasUncommittedChanges()) {
            display.warning("the script has ended without COMMIT, so its last changes are rolled back");
        }
    }

    /** Runs what the user has entered at the prompt. */
    public void runTyped(String text) throws IOException {
        cancel.clear();
        StatementSplitter entries = StatementSplitter.ofTyped(new StringReader(text));
        if (!run(entries, null) && entries.next() != null) {
            display.note("The rest of the input was not run.");
        }
    }

    /** Resolves a path of {@code \ir} against the directory of the running script. */
    Path besideScript(Path file) {
        return openFiles.isEmpty() ? file : openFiles.element().resolveSibling(file);
    }

    /** Runs the script of {@code \i}. */
    boolean runFile(Path file) throws IOException {
        for (Path open : openFiles) {
            if (Files.isSameFile(open, file)) {
                throw new CliException(file + " includes itself, so it would never end");
            }
        }
        try (ShellScript script = ShellScript.ofFile(file, encoding)) {
            return run(script);
        }
    }

    private boolean run(StatementSplitter entries, String source) throws IOException {
        InsertBatch inserts = new InsertBatch(database, source, runner, display);
        boolean succeeded = true;
        try {
            for (StatementSplitter.Statement next = entries.next(inserts::flush);
                    next != null;
                    next = entries.next(inserts::flush)) {
                if (display.isOutputClosed()) {
                    if (inserts.flush()) {
                        display.error("standard output was closed; the statements from line " + next.line()
                                + " on were not run");
                    }
                    return false;
                }
                boolean isDone = !cancel.isRaised() && run(next, source, inserts);
                succeeded &= isDone;
                if (ends(isDone)) {
                    return succeeded && !cancel.isRaised();
                }
            }
        } catch (StatementSplitter.UnclosedException e) {
            if (inserts.flush()) {
                display.error((source == null ? "" : source + ": ") + e.getMessage());
            }
            return false;
        } catch (IOException | CliException e) {
            if (!inserts.flush()) {
                return false;
            }
            throw e;
        }
        // The command reports a failed output when it ends.
        return inserts.flush() && succeeded && !display.isOutputClosed();
    }

    private boolean run(StatementSplitter.Statement entry, String source, InsertBatch inserts) {
        String where = InsertBatch.where(source, entry.line());
        try {
            if (entry.command() != null) {
                return inserts.flush() && runCommand(entry, where);
            }
            lastSql = variables.expand(entry.sql());
            // The prompt shows the result of each statement as it runs. A batch ends at its first error.
            if ((source != null || !display.isTerminal()) && !continuesOnError && InsertBatch.accepts(lastSql)) {
                return inserts.add(new StatementSplitter.Statement(lastSql, entry.line(), null));
            }
            return inserts.flush() && runLast(where, entry.line());
        } catch (SQLException | IOException | CliException e) {
            display.error(where + ErrorFormatter.of(e));
            return false;
        }
    }

    private boolean runCommand(StatementSplitter.Statement entry, String where) throws SQLException, IOException {
        MetaCommandText text = MetaCommandText.of(entry.command());
        MetaCommand command = MetaCommand.named(text.name());
        if (!entry.sql().isEmpty()) {
            lastSql = variables.expand(entry.sql());
            if (!command.takesStatement()) {
                throw new CliException("the statement before " + text.name() + " has no semicolon; nothing was run");
            }
        }
        MetaCommandText expanded = new MetaCommandText(text.name(), variables.expand(text.argument()));
        return new MetaCommandRunner(this, expanded, where).run(command);
    }

    /** Runs the last statement, for the first time or again. */
    boolean runLast(String where, int line) throws SQLException {
        if (lastSql.isEmpty()) {
            throw new CliException("there is no statement to run yet; enter one first");
        }
        if (isSingleTransaction) {
            SingleTransaction.check(database.connection(), lastSql);
        }
        return runner.run(lastSql, where, line);
    }

    /** Two names are settings of psql, and its scripts rely on their effect. */
    public void setVariable(String name, String value) {
        if (name.equals("AUTOCOMMIT")) {
            throw new CliException("AUTOCOMMIT is a setting of the database here; enter SET AUTOCOMMIT OFF; or BEGIN;");
        }
        if (name.equals("ON_ERROR_STOP")) {
            continuesOnError = !value.isEmpty() && !isOn(name, value);
        }
        variables.set(name, value);
    }

    static boolean isOn(String setting, String value) {
        return switch (value.toLowerCase(Locale.ROOT)) {
            case "on", "true", "yes", "1" -> true;
            case "off", "false", "no", "0" -> false;
            default -> throw new CliException(setting + " wants on or off, but got '" + value + "'");
        };
    }

    public ShellConnection database() {
        return database;
    }

    public ResultDisplay display() {
        return display;
    }

    public CancelSignal cancel() {
        return cancel;
    }

    ShellVariables variables() {
        return variables;
    }

    String lastSql() {
        return lastSql;
    }

    /** Returns null without a prompt. */
    ShellDialog dialog() {
        return dialog;
    }

    public void setDialog(ShellDialog dialog) {
        this.dialog = dialog;
    }

    void quit() {
        hasQuit = true;
    }

    public boolean hasQuit() {
        return hasQuit;
    }
}
