package org.flotilladb.server.cli;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.security.Security;
import java.sql.SQLException;
import java.util.List;
import java.util.Properties;
import org.flotilladb.driver.UrlSecrets;
import org.flotilladb.server.cli.common.ErrorFormatter;
import org.flotilladb.server.cli.common.UsageException;
import org.flotilladb.server.cli.transfer.ChangesCommand;
import org.flotilladb.server.cli.transfer.ExportCommand;
import org.flotilladb.server.cli.transfer.ImportCommand;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.MaxValuesExceededException;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.UnmatchedArgumentException;

/** The entry point of {@code ./flotilla}. It parses the command line, runs a command and returns its exit code. */
@Command(
        name = "flotilla",
        description = "A SQL database for Java: JDBC over Regions over Raft over RocksDB.",
        versionProvider = Main.Version.class)
public final class Main implements Runnable {

    private static final List<Class<?>> COMMANDS = List.of(
            DemoCommand.class,
            ServerCommand.class,
            ShellCommand.class,
            ConsoleCommand.class,
            PostgresCommand.class,
            ImportCommand.class,
            ExportCommand.class,
            ChangesCommand.class,
            StatusCommand.class,
            ClusterCommand.class,
            CheckCommand.class,
            BackupCommand.class,
            RestoreCommand.class,
            CertsCommand.class,
            RecoverCommand.class,
            BenchCommand.class,
            ClasspathCommand.class,
            CompletionCommand.class,
            SimulateCommand.class,
            HistoryCommand.class);

    private static final String LOG_CONFIGURATION = "logback.configurationFile";
    private static final String NAME_CACHE_SECONDS = "networkaddress.cache.ttl";
    private static final String LOG_LEVEL = "FLOTILLA_LOG_LEVEL";

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            scope = ScopeType.INHERIT,
            description = "Show this help and exit.")
    private boolean help;

    @Option(
            names = {"-V", "--version"},
            versionHelp = true,
            scope = ScopeType.INHERIT,
            description = "Print the version and exit.")
    private boolean version;

    @Option(names = "--verbose", scope = ScopeType.INHERIT, description = "Print the stack trace of a failure too.")
    private boolean verbose;

    public static void main(String[] args) {
        System.exit(runWithLog(args));
    }

    /** Sets up the log and the standard streams of this process, and returns the exit code. */
    static int runWithLog(String... args) {
        shortenNameCache();
        configureLog(args.length > 0 && (args[0].equals("server") || args[0].equals("postgres")));
        System.setOut(utf8(FileDescriptor.out));
        System.setErr(utf8(FileDescriptor.err));
        int code = run(System.out, System.err, args);
        System.out.flush();
        System.err.flush();
        return code;
    }

    /** Nodes may change their addresses, for example in containers. By default, the JDK keeps an address for 30 s. */
    private static void shortenNameCache() {
        if (Security.getProperty(NAME_CACHE_SECONDS) == null) {
            Security.setProperty(NAME_CACHE_SECONDS, "5");
        }
    }

    /**
     * Configures the log of this process. Applications that embed the server configure logging themselves. A server or port
     * logs for its operator. Other commands report errors as messages and do not load a logging backend, which would
     * take a fifth of the time of a short command.
     */
    private static void configureLog(boolean server) {
        if (System.getProperty(LOG_CONFIGURATION) != null) {
            return;
        }
        if (server || System.getenv(LOG_LEVEL) != null) {
            System.setProperty(LOG_CONFIGURATION, "org/flotilladb/server/cli/logback-cli.xml");
        } else {
            System.setProperty("slf4j.internal.verbosity", "WARN");
            System.setProperty("slf4j.provider", "org.slf4j.helpers.NOP_FallbackServiceProvider");
        }
    }

    /** Runs a command line and returns its exit code. Prints only to these streams. */
    static int run(PrintStream out, PrintStream err, String... args) {
        int code = execute(out, err, args);
        // A PrintStream hides its failures, and a script would continue with half of the output.
        if (out.checkError()) {
            err.println("flotilla: standard output is closed or full, so the output is incomplete");
            return code == 0 ? CommandLine.ExitCode.SOFTWARE : code;
        }
        return code;
    }

    private static int execute(PrintStream out, PrintStream err, String... args) {
        if (args.length == 2 && args[0].equals("shell") && args[1].startsWith("jdbc:")) {
            // There is no option to parse, and the parser would take a third of the time until the prompt appears.
            try {
                return ShellCommand.of(args[1]).call();
            } catch (IOException | SQLException | RuntimeException e) {
                return failed(e, err, false);
            }
        }
        CommandLine line = commandLine(args.length == 0 ? "" : args[0]);
        giveVersion(line);
        line.setOut(new PrintWriter(out, true, StandardCharsets.UTF_8));
        line.setErr(new PrintWriter(err, true, StandardCharsets.UTF_8));
        line.setCaseInsensitiveEnumValuesAllowed(true);
        line.setUsageHelpWidth(100);
        line.setParameterExceptionHandler(Main::wrongCommandLine);
        line.setExecutionExceptionHandler((e, command, parsed) -> failed(e, err, line.<Main>getCommand().verbose));
        return line.execute(withHelp(args));
    }

    private static int failed(Exception e, PrintStream err, boolean isVerbose) {
        err.println("flotilla: " + UrlSecrets.hiddenIn(ErrorFormatter.of(e)));
        if (isVerbose) {
            e.printStackTrace(err);
        }
        return e instanceof UsageException ? CommandLine.ExitCode.USAGE : CommandLine.ExitCode.SOFTWARE;
    }

    /**
     * Returns the parser for one command, or for all if none has this name. To read the options of all commands would
     * double the time until one starts.
     */
    static CommandLine commandLine(String name) {
        List<Class<?>> named = COMMANDS.stream()
                .filter(command -> command != CompletionCommand.class
                        && command.getAnnotation(Command.class).name().equals(name))
                .toList();
        CommandLine line = new CommandLine(new Main());
        (named.isEmpty() ? COMMANDS : named).forEach(line::addSubcommand);
        return line;
    }

    /** Subcommands inherit the option --version, but not its provider. */
    private static void giveVersion(CommandLine line) {
        for (CommandLine sub : line.getSubcommands().values()) {
            sub.getCommandSpec().versionProvider(new Version());
            giveVersion(sub);
        }
    }

    /** Supports {@code help} and {@code help COMMAND}, which many users enter first. */
    private static String[] withHelp(String... args) {
        if (args.length == 0 || args.length > 2 || !args[0].equals("help")) {
            return args;
        }
        return args.length == 1 ? new String[] {"--help"} : new String[] {args[1], "--help"};
    }

    private static int wrongCommandLine(ParameterException e, String[] args) {
        String message = e instanceof UnmatchedArgumentException unmatched
                ? unmatched(unmatched)
                : ErrorFormatter.oneLine(String.valueOf(e.getMessage())).replaceFirst("^Error: ", "");
        if (e instanceof MaxValuesExceededException) {
            message = "an option that takes one value is given twice";
        }
        String end = message.endsWith(".") || message.endsWith("?") ? "" : ".";
        e.getCommandLine()
                .getErr()
                .println("flotilla: " + UrlSecrets.hiddenIn(message) + end + " See '"
                        + e.getCommandLine().getCommandSpec().qualifiedName() + " --help'.");
        return CommandLine.ExitCode.USAGE;
    }

    private static String unmatched(UnmatchedArgumentException e) {
        String argument = e.getUnmatched().get(0);
        CommandLine command = e.getCommandLine();
        if (e.isUnknownOption()) {
            return "there is no option '" + argument + "'"
                    + e.getSuggestions().stream()
                            .findFirst()
                            .map(near -> "; did you mean " + near + "?")
                            .orElse("");
        }
        if (command.getSubcommands().isEmpty()) {
            return "'" + argument + "' is one argument too many; "
                    + (command.getCommand() instanceof ShellCommand
                            ? "put -c before SQL and -f before a file, and "
                            : "")
                    + "use quotes for an argument with spaces";
        }
        List<String> near = e.getSuggestions();
        return "there is no command '" + argument + "'; "
                + (near.isEmpty()
                        ? "there are "
                                + String.join(", ", command.getSubcommands().keySet())
                        : "did you mean " + near.get(0) + "?");
    }

    @Override
    public void run() {
        throw new UsageException(
                "a command is missing: demo, server, shell, console, postgres, import, export, changes, status, cluster, check, backup, restore, certs, recover, bench,"
                        + " classpath, completion, simulate or history (see 'flotilla --help')");
    }

    private static PrintStream utf8(FileDescriptor descriptor) {
        OutputStream file = new FileOutputStream(descriptor);
        return new PrintStream(new java.io.BufferedOutputStream(file, 8192), true, StandardCharsets.UTF_8);
    }

    /** The versions of Flotilla and Java in one line. */
    static final class Version implements IVersionProvider {
        @Override
        public String[] getVersion() {
            return new String[] {"flotilla " + ownVersion() + " (Java " + Runtime.version() + ")"};
        }
    }

    /** Returns the version that the build wrote into the jar. */
    static String ownVersion() {
        Properties properties = new Properties();
        try (InputStream in = Main.class.getResourceAsStream("version.properties")) {
            if (in != null) {
                properties.load(in);
            }
        } catch (IOException e) {
            throw new java.io.UncheckedIOException(e);
        }
        return properties.getProperty("version", "unknown");
    }
}
