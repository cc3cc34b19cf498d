package org.flotilladb.server.cli;

import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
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
import org.flotilladb.server.cli.shell.InteractiveShell;
import org.flotilladb.server.cli.shell.ScriptStart;
import org.flotilladb.server.cli.shell.SqlRunner;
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
            "written as \\\\, \\t, \\n or \\r. The first error ends the shell with exit code 1."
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
    private ConnectionOptions connections;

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

    @Override
    public Integer call() throws IOException, SQLException {
        if (dialectName != null) {
            return loadDump();
        }
        // The file is opened first, so that a wrong file name does not create a database.
        try (InputStream script = source == null ? null : source.open();
                Connection connection = connect()) {
            if (script == null) {
                return runStandardInput(connection, url);
            }
            SqlRunner runner = new SqlRunner(connection, System.out, System.err, TerminalDetection.isInteractive());
            return run(runner, script, source.file == null ? null : source.file.toString());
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
            try (Connection connection = connect()) {
                SqlRunner runner = new SqlRunner(connection, System.out, System.err, TerminalDetection.isInteractive());
                return new DumpLoader(dump, dialect, connection, runner::run, System.err).load() ? 0 : 1;
            }
        } catch (EOFException | ZipException | CharacterCodingException e) {
            throw SourceFile.damaged("the dump", e);
        }
    }

    private Connection connect() throws SQLException {
        return NodeAddresses.areNodes(url) ? connections.openExisting("shell", url) : connections.open(url);
    }

    /**
     * Runs the shell on an open connection: with line editing at a terminal, otherwise with the statements of standard
     * input.
     */
    static int runStandardInput(Connection connection, String url) throws IOException, SQLException {
        PrintStream out = System.out;
        boolean interactive = TerminalDetection.isInteractive();
        SqlRunner runner = new SqlRunner(connection, out, System.err, interactive);
        if (interactive) {
            ProgressPrinter progress = new ProgressPrinter(System.err, System::nanoTime);
            Progress.listen(progress::print);
            String product = connection.getMetaData().getDriverName();
            new InteractiveShell(
                            runner,
                            progress,
                            "Flotilla shell " + Main.ownVersion() + ", connected to " + url + " (" + product + ").")
                    .run(out);
            return 0;
        }
        return run(runner, System.in, "standard input");
    }

    private static int run(SqlRunner runner, InputStream script, String name) throws IOException {
        ScriptStart start = new ScriptStart(script, SourceFile.HEAD_BYTES);
        // This decoder rejects invalid UTF-8. The default decoder would replace it by question marks.
        Reader in = new BufferedReader(new InputStreamReader(start, StandardCharsets.UTF_8.newDecoder()));
        try {
            boolean succeeded = runner.runScript(in, name);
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
