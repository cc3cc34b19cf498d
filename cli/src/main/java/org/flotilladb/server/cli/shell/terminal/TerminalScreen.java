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
import org.jline.terminal.Terminal;
import org.jline.terminal.TerminalBuilder;

/** A terminal of JLine, with the environment variables that choose its colors, its pager and its editor. */
public record TerminalScreen(Terminal terminal, Map<String, String> environment) implements ShellScreen, AutoCloseable {

    /** Without a reference the logger would lose its level. */
    private static final Logger JLINE_LOG = Logger.getLogger("org.jline");

    public static TerminalScreen ofSystem() throws IOException {
        // For a terminal that the system does not know, JLine logs stack traces, and then uses the codes of ANSI.
        JLINE_LOG.setLevel(Level.SEVERE);
        Terminal terminal = TerminalBuilder.builder()
                .system(true)
                // The test for this mode waits for an answer of the terminal, which delays the prompt.
                .graphemeCluster(false)
                .encoding(StandardCharsets.UTF_8)
                .build();
        return new TerminalScreen(terminal, System.getenv());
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
