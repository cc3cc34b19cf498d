package org.flotilladb.server.cli.shell.terminal;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.flotilladb.server.cli.shell.output.ShellScreen;
import org.jline.reader.LineReaderBuilder;
import org.jline.terminal.Terminal;
import org.jline.terminal.TerminalBuilder;
import org.jline.terminal.impl.LineDisciplineTerminal;

/** A terminal of JLine, with the environment variables that choose its colors, its pager and its editor. */
public record TerminalScreen(Terminal terminal, Map<String, String> environment) implements ShellScreen, AutoCloseable {

    /** For a terminal that the system does not know, JLine logs stack traces, and then uses the codes of ANSI. */
    private static final class SilentLog {
        /** Without a reference the logger would lose its level. */
        private static final Logger JLINE = Logger.getLogger("org.jline");

        static TerminalBuilder builder() {
            JLINE.setLevel(Level.SEVERE);
            return TerminalBuilder.builder();
        }
    }

    public static TerminalScreen ofSystem() throws IOException {
        Terminal terminal = SilentLog.builder()
                .system(true)
                // The test for this mode waits for an answer of the terminal, which delays the prompt.
                .graphemeCluster(false)
                .encoding(StandardCharsets.UTF_8)
                .build();
        return new TerminalScreen(terminal, System.getenv());
    }

    /**
     * Lets another thread do what JLine does only once in a process: it loads its native library and its classes, and asks the system
     * about the terminal. That takes a third of the time until the prompt appears.
     */
    public static void preload() {
        Thread thread = new Thread(TerminalScreen::loadLineEditor, "flotilla-shell-preload");
        thread.setDaemon(true);
        thread.start();
    }

    private static void loadLineEditor() {
        TerminalBuilder builder = SilentLog.builder();
        builder.getProviders(null, new IllegalStateException());
        try (Terminal unused = new LineDisciplineTerminal(
                "preload", builder.computeType(), OutputStream.nullOutputStream(), StandardCharsets.UTF_8)) {
            LineReaderBuilder.builder().terminal(unused).build();
        } catch (IOException e) {
            // The real terminal reports what is wrong.
        }
    }

    /** A terminal that does not know its size reports 0. */
    @Override
    public int columns() {
        int columns = terminal.getColumns();
        return columns > 0 ? columns : ScriptScreen.DEFAULT_COLUMNS;
    }

    @Override
    public boolean hasColors() {
        return ScriptScreen.permitsColors(environment) && !isDumb();
    }

    private boolean isDumb() {
        return terminal.getType().startsWith(Terminal.TYPE_DUMB);
    }

    /** Returns a stream for one result, which starts a pager if the result is long. */
    OutputStream openPager() {
        String pager = environment.getOrDefault("PAGER", "command -v less >/dev/null && exec less; exec cat");
        int rows = pager.isBlank() || isDumb() || terminal.getRows() <= 0 ? 0 : terminal.getRows();
        ProcessBuilder program = program(pager).redirectInput(ProcessBuilder.Redirect.PIPE);
        // F ends after one screen, X leaves the rows on it, K ends with Ctrl-C, and R shows colors.
        program.environment().put("LESS", "-RK " + environment.getOrDefault("LESS", "-FX"));
        return new PagerStream(terminal.output(), rows, columns(), program);
    }

    String editor() {
        return variable("VISUAL").isBlank()
                ? variable("EDITOR").isBlank() ? "vi" : variable("EDITOR")
                : variable("VISUAL");
    }

    private String variable(String name) {
        return environment.getOrDefault(name, "");
    }

    /**
     * Prepares a command line from the environment to run in this terminal.
     *
     * @param arguments follow the command, and are not interpreted
     */
    ProcessBuilder program(String command, String... arguments) {
        // Without the trap, Ctrl-C would end sh while its program still uses the terminal.
        List<String> line = new ArrayList<>(List.of("sh", "-c", "trap : INT; " + command + " \"$@\"", "sh"));
        line.addAll(List.of(arguments));
        ProcessBuilder program = new ProcessBuilder(line).inheritIO();
        program.environment().remove("FLOTILLA_PASSWORD");
        return program;
    }

    @Override
    public void close() throws IOException {
        terminal.close();
    }
}
