package org.flotilladb.server.cli;

import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.zip.ZipException;
import org.flotilladb.engine.Progress;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.ProgressPrinter;
import org.flotilladb.server.cli.common.TerminalDetection;
import org.flotilladb.server.cli.common.UsageException;
import org.flotilladb.server.cli.connect.ConnectionOptions;
import org.flotilladb.server.cli.connect.NodeAddresses;
import org.flotilladb.server.cli.dump.DumpLoader;
import org.flotilladb.server.cli.dump.syntax.DumpDialect;
import org.flotilladb.server.cli.shell.CancelSignal;
import org.flotilladb.server.cli.shell.ScriptStart;
import org.flotilladb.server.cli.shell.ShellConnection;
import org.flotilladb.server.cli.shell.ShellSession;
import org.flotilladb.server.cli.shell.SqlRunner;
import org.flotilladb.server.cli.shell.output.ResultDisplay;
import org.flotilladb.server.cli.shell.output.ShellScreen;
import org.flotilladb.server.cli.shell.terminal.InteractiveShell;
import org.flotilladb.server.cli.shell.terminal.ScriptScreen;
import org.flotilladb.server.cli.shell.terminal.TerminalScreen;
import org.flotilladb.server.cli.transfer.format.SourceFile;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command {@code shell} runs SQL from a terminal, an argument, a file or a pipe. */
@Command(
        name = "shell",
        description = "Run SQL from -c, from -f or from standard input. At a terminal it is interactive.",
        footer = {
            "",
            "If input or output is not a terminal, it prints a header line and then one row per line, with",
            "a tab between columns and NULL for null. A backslash, tab or line break inside a value is",
            "written as \\\\, \\t, \\n or \\r. The first error ends the shell with exit code 1.",
            "",
            "The shell also runs commands such as \\d and \\copy. \\? lists them."
        })
final class ShellCommand implements Callable<Integer> {

    @Parameters(paramLabel = "URL", description = "For example jdbc:flotilla:file:./data or jdbc:flotilla:mem:test.")
    private String url;

    @ArgGroup
    private Source source;

    @Option(
            names = "--dialect",
            paramLabel = "NAME",
            description = "Load the SQL as a dump of another database: postgresql, mysql or sqlite. Lists what was"
                    + " left out.")
    private String dialectName;

    @Mixin
    private ShellOptions options = new ShellOptions();

    @Mixin
    private ConnectionOptions connections = new ConnectionOptions();

    private final CompletableFuture<Void> promptIsReady = new CompletableFuture<>();

    /** The source of the SQL, if it is not standard input. */
    private static final class Source {
        @Option(
                names = {"-c", "--command"},
                paramLabel = "SQL",
                description = "Run these statements, then exit. May be given several times.")
        private List<String> commands;

        @Option(
                names = {"-f", "--file"},
                paramLabel = "FILE",
                description = "Run the statements of this file (UTF-8), then exit.")
        private Path file;

        private InputStream open() throws IOException {
            if (commands != null) {
                return new ByteArrayInputStream(String.join("\n;\n", commands).getBytes(StandardCharsets.UTF_8));
            }
            return Files.newInputStream(checkedFile());
        }

        private SourceFile openDump() throws IOException {
            if (commands == null) {
                return SourceFile.of(checkedFile().toString());
            }
            byte[] text = (String.join("\n;\n", commands) + "\n;").getBytes(StandardCharsets.UTF_8);
            return SourceFile.copy("-c", new ByteArrayInputStream(text));
        }

        private Path checkedFile() {
            if (Files.isDirectory(file)) {
                throw new CliException(file + " is a directory; -f wants a file with SQL statements");
            }
            return file;
        }
    }

    /** The command without options. */
    static ShellCommand of(String url) {
        ShellCommand command = new ShellCommand();
        command.url = url;
        return command;
    }

    @Override
    public Integer call() throws IOException, SQLException {
        boolean hasPrompt = source == null && TerminalDetection.isInteractive();
        options.check(dialectName != null, hasPrompt);
        if (dialectName != null) {
            return loadDump();
        }
        // The file is opened first, so that a wrong file name does not create a database.
        try (InputStream script = source == null ? null : source.open();
                ShellConnection database =
                        database(hasPrompt ? connectInBackground() : CompletableFuture.completedFuture(connect()))) {
            try {
                return run(database, script);
            } finally {
                // Without a prompt, the closing of the database would wait for it.
                promptIsReady.cancel(false);
            }
        }
    }

    private int loadDump() throws IOException, SQLException {
        DumpDialect dialect = DumpDialect.named(dialectName)
                .orElseThrow(() -> new UsageException(
                        "there is no dialect '" + dialectName + "'; there are postgresql, mysql and sqlite"));
        if (source == null && TerminalDetection.isInteractive()) {
            throw new UsageException("--dialect loads a dump; name it with -f FILE, or send it to standard input");
        }
        try (SourceFile file = source == null ? SourceFile.copy("standard input", System.in) : source.openDump();
                SourceFile dump = file.withAsciiBytes()) {
            dialect.check(dump);
            try (ShellConnection database = database(CompletableFuture.completedFuture(connect()))) {
                CancelSignal cancel = new CancelSignal();
                ResultDisplay display = new ResultDisplay(System.out, System.err, scriptScreen(), cancel::isRaised);
                SqlRunner runner = new SqlRunner(database, display, cancel);
                return new DumpLoader(dump, dialect, database.connection(), runner::run, System.err).load() ? 0 : 1;
            }
        } catch (EOFException | ZipException | CharacterCodingException e) {
            throw SourceFile.damaged("the dump", e);
        }
    }

    private Connection connect() throws SQLException {
        return NodeAddresses.areNodes(url) ? connections.openExisting("shell", url) : connections.open(url);
    }

    /** To open a database takes longer than all else before the prompt, and would take its processors. So it happens while the user types. */
    private CompletableFuture<Connection> connectInBackground() {
        connections.omitWarnings();
        return promptIsReady.thenApplyAsync(
                ready -> {
                    try {
                        return connect();
                    } catch (SQLException e) {
                        throw new CompletionException(e);
                    }
                },
                task -> new Thread(task, "flotilla-shell-connect").start());
    }

    private ShellConnection database(CompletableFuture<Connection> opening) {
        return new ShellConnection(opening, url, connections.login(), connections::openAs);
    }

    private static ShellScreen scriptScreen() {
        return TerminalDetection.isInteractive() ? new ScriptScreen() : null;
    }

    /**
     * Runs the shell on an open connection: with line editing at a terminal, otherwise with the statements of standard
     * input.
     */
    static int runStandardInput(Connection connection, String url) throws IOException, SQLException {
        ShellCommand command = of(url);
        // The caller has printed them.
        connection.clearWarnings();
        try (ShellConnection database = command.database(CompletableFuture.completedFuture(connection))) {
            return command.run(database, null);
        }
    }

    /** @param script null for standard input */
    private int run(ShellConnection database, InputStream script) throws IOException, SQLException {
        CancelSignal cancel = new CancelSignal();
        try (TerminalScreen screen =
                        script == null && TerminalDetection.isInteractive() ? TerminalScreen.ofSystem() : null;
                ResultDisplay display = new ResultDisplay(
                        System.out, System.err, screen == null ? scriptScreen() : screen, cancel::isRaised)) {
            ShellSession session = new ShellSession(database, display, cancel);
            options.applyTo(session);
            if (script != null && source.file != null) {
                session.enter(source.file);
                return run(session, script, source.file.toString());
            }
            if (script != null) {
                return run(session, script, null);
            }
            if (screen == null) {
                return run(session, System.in, "standard input");
            }
            ProgressPrinter progress = new ProgressPrinter(System.err, System::nanoTime);
            Progress.listen(progress::print);
            display.note("Flotilla shell " + Main.ownVersion() + " for " + database.publicUrl()
                    + "\n\\? lists the commands, \\q leaves.");
            Path history =
                    Path.of(System.getenv().getOrDefault("HOME", System.getProperty("user.home")), ".flotilla_history");
            InteractiveShell prompt = new InteractiveShell(screen, session, history);
            promptIsReady.complete(null);
            prompt.run(progress::restart);
            return 0;
        }
    }

    private int run(ShellSession session, InputStream script, String name) throws IOException, SQLException {
        ScriptStart start = new ScriptStart(script, SourceFile.HEAD_BYTES);
        Reader in = ShellSession.utf8(start);
        try {
            boolean succeeded =
                    options.isSingleTransaction() ? session.runInOneTransaction(in, name) : session.runScript(in, name);
            session.warnAboutUncommittedChanges();
            // A script of MySQL may succeed although its backslashes mean something else.
            advice(start, name).ifPresent(advice -> System.err.println("Hint: " + advice));
            return succeeded ? 0 : 1;
        } catch (CharacterCodingException e) {
            throw new CliException(
                    advice(start, name).orElse(name + " is not in UTF-8; convert it first, for example with iconv"), e);
        }
    }

    private static Optional<String> advice(ScriptStart start, String name) {
        return name == null
                ? Optional.empty()
                : DumpDialect.recognize(start.text()).map(found -> found.advice(name));
    }
}
