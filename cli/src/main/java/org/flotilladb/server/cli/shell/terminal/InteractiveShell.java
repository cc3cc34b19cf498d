package org.flotilladb.server.cli.shell.terminal;

import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.util.Objects;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.ErrorFormatter;
import org.flotilladb.server.cli.shell.ShellDialog;
import org.flotilladb.server.cli.shell.ShellSession;
import org.flotilladb.server.cli.shell.output.ScreenText;
import org.jline.reader.EndOfFileException;
import org.jline.reader.LineReader;
import org.jline.reader.LineReaderBuilder;
import org.jline.reader.UserInterruptException;
import org.jline.terminal.Terminal;

/** The prompt: it reads statements over several lines, and hands them to the session. Used by one thread. */
public final class InteractiveShell implements ShellDialog {
    /** The line editor draws the whole input after each key. */
    private static final long MAX_EDITED_BYTES = 1 << 20;

    private final TerminalScreen screen;
    private final ShellSession session;
    private final LineReader reader;
    /** The text with which the next input begins. */
    private String draft = "";

    public InteractiveShell(TerminalScreen screen, ShellSession session, Path historyFile) {
        this.screen = screen;
        this.session = session;
        this.reader = LineReaderBuilder.builder()
                .terminal(screen.terminal())
                .appName("flotilla")
                .parser(new PromptParser())
                .completer(new ShellCompleter(session.database()))
                .completionMatcher(new ShellCompleter.NameMatcher())
                .highlighter(screen.hasColors() ? new SqlHighlighter() : null)
                .history(new ShellHistory())
                .option(LineReader.Option.DISABLE_EVENT_EXPANSION, true)
                .option(LineReader.Option.CASE_INSENSITIVE, true)
                .option(LineReader.Option.CASE_INSENSITIVE_SEARCH, true)
                // JLine would also change the blanks within literals.
                .option(LineReader.Option.HISTORY_REDUCE_BLANKS, false)
                .build();
        reader.getWidgets().put(LineReader.EXPAND_OR_COMPLETE, this::tab);
        if (ShellHistory.prepare(historyFile)) {
            reader.setVariable(LineReader.HISTORY_FILE, historyFile);
        }
        if (!screen.hasColors()) {
            reader.setVariable(LineReader.COMPLETION_STYLE_STARTING, "bold");
            reader.setVariable(LineReader.COMPLETION_STYLE_DESCRIPTION, "faint");
        }
    }

    /**
     * Runs until the user leaves the shell. The first prompt does not wait for the database. If it cannot be opened,
     * this method throws the reason.
     *
     * @param beforeInput runs before each input is executed
     */
    public void run(Runnable beforeInput) throws IOException, SQLException {
        screen.terminal().handle(Terminal.Signal.INT, signal -> cancel());
        session.setDialog(this);
        session.display().setPager(screen::openPager);
        session.database().afterOpening(this::printWarnings, Thread.currentThread()::interrupt);
        while (!session.hasQuit()) {
            String input = Thread.interrupted() ? "" : readInput();
            try {
                session.database().connection();
            } finally {
                // The interrupt has ended the prompt, and must not disturb the closing of the terminal.
                Thread.interrupted();
            }
            try {
                beforeInput.run();
                session.runTyped(PromptParser.withCommands(input));
            } catch (CliException e) {
                session.display().error(ErrorFormatter.of(e));
            }
        }
        if (session.database().inTransaction()) {
            session.display().note("Autocommit is off: uncommitted changes are rolled back.");
        }
    }

    /** Some terminals paste text as if it were typed. Its tabs in literals and at the start of a line must stay. */
    private boolean tab() {
        String before = reader.getBuffer().upToCursor();
        int lineStart = before.lastIndexOf('\n') + 1;
        boolean indents = lineStart > 0 && before.substring(lineStart).isBlank();
        if (!PromptParser.isCommand(before) && (indents || SqlToken.kindAfter(before) == SqlToken.Kind.STRING)) {
            reader.getBuffer().write('\t');
            return true;
        }
        return Objects.requireNonNull(reader.getBuiltinWidgets().get(LineReader.EXPAND_OR_COMPLETE))
                .apply();
    }

    /** Runs on the thread that has opened the database, while the user may be typing. */
    private void printWarnings(Connection connection) {
        try {
            for (SQLWarning w = connection.getWarnings(); w != null; w = w.getNextWarning()) {
                reader.printAbove("Warning: " + ScreenText.harmless(ErrorFormatter.of(w)));
            }
        } catch (SQLException e) {
            // The user has already left, or the next statement reports what is wrong.
        }
    }

    private String readInput() {
        // JLine expands % in a prompt.
        String name = ScreenText.visible(session.database().name()).replace("%", "%%");
        String end = session.database().inTransaction() ? "*> " : "> ";
        reader.setVariable(LineReader.SECONDARY_PROMPT_PATTERN, name + "-" + end);
        String start = draft;
        draft = "";
        try {
            return reader.readLine(name + "=" + end, null, start);
        } catch (UserInterruptException e) {
            return "";
        } catch (EndOfFileException e) {
            return "\\q";
        }
    }

    private void cancel() {
        session.database().cancelOpening();
        try {
            session.cancel().raise();
        } catch (SQLException e) {
            session.display().error("the statement could not be cancelled: " + ErrorFormatter.of(e));
        }
    }

    /** A reader of its own neither waits for a semicolon nor has a history. */
    @Override
    public String askPassword() {
        try {
            return LineReaderBuilder.builder()
                    .terminal(screen.terminal())
                    .parser((line, cursor, context) -> new PromptParser().parse("", 0, context))
                    .option(LineReader.Option.DISABLE_EVENT_EXPANSION, true)
                    .build()
                    .readLine("Password: ", '\0');
        } catch (UserInterruptException | EndOfFileException e) {
            throw new CliException("no password was entered", e);
        }
    }

    @Override
    public void edit(Path file) throws IOException {
        String path = file.toAbsolutePath().toString();
        int exitCode =
                screen.program(screen.editor(), path).start().onExit().join().exitValue();
        if (exitCode != 0) {
            throw new CliException("the editor '" + screen.editor() + "' has ended with exit code " + exitCode
                    + "; the variable EDITOR names another one");
        }
        if (Files.size(file) > MAX_EDITED_BYTES) {
            throw new CliException(file + " is too long for the prompt; run it with \\i");
        }
        try {
            draft = Files.readString(file)
                    .replace("\uFEFF", "")
                    .replace("\r\n", "\n")
                    .strip();
        } catch (CharacterCodingException e) {
            throw new CliException(file + " is not in UTF-8; convert it first, for example with iconv", e);
        }
    }
}
