package org.flotilladb.server.cli;

import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import java.util.zip.ZipException;
import org.flotilladb.base.DecodedText.UndecodableException;
import org.flotilladb.engine.Progress;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.EncodingOption;
import org.flotilladb.server.cli.common.ProgressPrinter;
import org.flotilladb.server.cli.common.TerminalDetection;
import org.flotilladb.server.cli.common.UsageException;
import org.flotilladb.server.cli.connect.ConnectionOptions;
import org.flotilladb.server.cli.connect.NodeAddresses;
import org.flotilladb.server.cli.dump.DumpLoader;
import org.flotilladb.server.cli.dump.syntax.DumpDialect;
import org.flotilladb.server.cli.dump.syntax.DumpFile;
import org.flotilladb.server.cli.shell.CancelSignal;
import org.flotilladb.server.cli.shell.ShellConnection;
import org.flotilladb.server.cli.shell.ShellScript;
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

    @ArgGroup(multiplicity = "0..*")
    private List<Source> sources = new ArrayList<>();

    @Option(
            names = "--dialect",
            paramLabel = "NAME",
            description = "Load the SQL as a dump of another database: postgresql, mysql or sqlite. Lists what was"
                    + " left out.")
    private String dialectName;

    @Option(
            names = "--accept-losses",
            description = "With --dialect, load the dump even if that loses values, unique rules or foreign keys.")
    private boolean acceptsLosses;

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
                description = "Run these statements, then exit. Several -c and -f run in their order.")
        private String command;

        @Option(
                names = {"-f", "--file"},
                paramLabel = "FILE",
                description = "Run the statements of this file, also with gzip, then exit. - is standard input.")
        private Path file;
    }

    /** The command without options. */
    static ShellCommand of(String url) {
        ShellCommand command = new ShellCommand();
        command.url = url;
        return command;
    }

    @Override
    public Integer call() throws IOException, SQLException {
        boolean hasPrompt = sources.isEmpty() && TerminalDetection.isInteractive();
        options.check(dialectName != null, hasPrompt);
        if (dialectName != null) {
            return loadDump();
        } else if (acceptsLosses) {
            throw new UsageException("--accept-losses is for dumps; add --dialect, or omit it");
        }
        List<ShellScript> scripts = new ArrayList<>();
        try {
            // The files are opened first, so that a wrong one neither creates a database nor leaves half of the work
            // done.
            for (Source source : sources) {
                scripts.add(open(source));
            }
            try (ShellConnection database =
                    database(hasPrompt ? connectInBackground() : CompletableFuture.completedFuture(connect()))) {
                try {
                    return run(database, scripts);
                } finally {
                    // Without a prompt, the closing of the database would wait for it.
                    promptIsReady.cancel(false);
                }
            }
        } finally {
            for (ShellScript script : scripts) {
                script.close();
            }
        }
    }

    private ShellScript open(Source source) throws IOException {
        if (source.file == null) {
            return ShellScript.ofText(EncodingOption.checkArgument(source.command));
        }
        return source.file.toString().equals("-")
                ? standardInput()
                : ShellScript.ofFile(source.file, options.encoding());
    }

    private ShellScript standardInput() {
        return ShellScript.ofPipe(System.in, "standard input", options.encoding());
    }

    private int loadDump() throws IOException, SQLException {
        DumpDialect dialect = DumpDialect.named(dialectName)
                .orElseThrow(() -> new UsageException(
                        "there is no dialect '" + dialectName + "'; there are postgresql, mysql and sqlite"));
        if (sources.isEmpty() && TerminalDetection.isInteractive()) {
            throw new UsageException("--dialect loads a dump; name it with -f FILE, or send it to standard input");
        }
        try (SourceFile file = openDump();
                DumpFile dump = DumpFile.of(file, dialect, dumpEncoding())) {
            try (ShellConnection database = database(CompletableFuture.completedFuture(connect()))) {
                CancelSignal cancel = new CancelSignal();
                ResultDisplay display = new ResultDisplay(System.out, System.err, scriptScreen(), cancel::isRaised);
                SqlRunner runner = new SqlRunner(database, display, cancel);
                return new DumpLoader(dump, database.connection(), runner::run, System.err).load(acceptsLosses) ? 0 : 1;
            }
        } catch (UndecodableException e) {
            throw new CliException("the dump: " + EncodingOption.explain(e), e);
        } catch (EOFException | ZipException e) {
            throw SourceFile.damaged("the dump", e);
        }
    }

    /** The text of an argument is decoded already, whatever its statements or the option say. */
    private Charset dumpEncoding() {
        boolean isArgument = !sources.isEmpty() && sources.getFirst().file == null;
        return isArgument ? StandardCharsets.UTF_8 : EncodingOption.parse(options.encoding());
    }

    private SourceFile openDump() throws IOException {
        if (sources.isEmpty()) {
            return SourceFile.copy("standard input", System.in);
        }
        if (sources.stream().allMatch(source -> source.file == null)) {
            String text = sources.stream()
                    .map(source -> EncodingOption.checkArgument(source.command) + "\n;")
                    .collect(Collectors.joining("\n"));
            return SourceFile.copy("-c", new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8)));
        }
        if (sources.size() > 1) {
            throw new UsageException("--dialect loads one dump; join its files, for example with cat");
        }
        return SourceFile.of(sources.get(0).file.toString());
    }

    private Connection connect() throws SQLException {
        return NodeAddresses.areNodes(url) ? connections.openExisting("shell", url) : connections.open(url);
    }

    /** To open a database takes longer than all else before the prompt, and would take its processors. So it happens while the user types. */
    private CompletableFuture<Connection> connectInBackground() {
        connections.omitWarnings();
        ConnectionOptions.creationNote(url, connections.login()).ifPresent(System.err::println);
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
            return command.run(database, List.of());
        }
    }

    /** @param scripts empty for standard input */
    private int run(ShellConnection database, List<ShellScript> scripts) throws IOException, SQLException {
        CancelSignal cancel = new CancelSignal();
        try (TerminalScreen screen =
                        scripts.isEmpty() && TerminalDetection.isInteractive() ? TerminalScreen.ofSystem() : null;
                ResultDisplay display = new ResultDisplay(
                        System.out, System.err, screen == null ? scriptScreen() : screen, cancel::isRaised)) {
            ShellSession session = new ShellSession(database, display, cancel);
            options.applyTo(session);
            if (!scripts.isEmpty()) {
                return run(session, scripts);
            }
            if (screen == null) {
                try (ShellScript input = standardInput()) {
                    return run(session, List.of(input));
                }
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

    private int run(ShellSession session, List<ShellScript> scripts) throws IOException, SQLException {
        boolean succeeded =
                options.isSingleTransaction() ? session.runInOneTransaction(scripts) : session.runScripts(scripts);
        session.warnAboutUncommittedChanges();
        // A script of MySQL may succeed although its backslashes mean something else.
        scripts.forEach(script -> script.dialectAdvice().ifPresent(advice -> System.err.println("Hint: " + advice)));
        return succeeded ? 0 : 1;
    }
}
