package org.flotilladb.server.cli;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.server.cli.shell.CancelSignal;
import org.flotilladb.server.cli.shell.ShellConnection;
import org.flotilladb.server.cli.shell.ShellSession;
import org.flotilladb.server.cli.shell.output.ResultDisplay;
import org.flotilladb.server.cli.shell.terminal.InteractiveShell;
import org.flotilladb.server.cli.shell.terminal.TerminalScreen;
import org.jline.terminal.Size;
import org.jline.terminal.impl.LineDisciplineTerminal;

/**
 * Loads the classes that the start of a command needs, so that the script {@code flotilla} can cache them. It has no terminal, and the
 * classes of the prompt would otherwise take a third of the time until it appears.
 */
public final class StartTraining {
    private static final String URL = "jdbc:flotilla:mem:start";

    private StartTraining() {}

    public static void main(String[] args) throws IOException, SQLException {
        int code = Main.runWithLog(
                "shell", URL, "-c", "CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1); SELECT * FROM t");
        TerminalScreen.ofSystem().close();
        LineDisciplineTerminal terminal = new LineDisciplineTerminal(
                "training", "xterm", OutputStream.nullOutputStream(), StandardCharsets.UTF_8);
        terminal.setSize(Size.of(80, 24));
        terminal.processInputBytes("SELECT 1;\n\\q\n".getBytes(StandardCharsets.UTF_8));
        CancelSignal cancel = new CancelSignal();
        try (TerminalScreen screen = new TerminalScreen(terminal, Map.of());
                ResultDisplay display = new ResultDisplay(System.out, System.err, screen, cancel::isRaised);
                ShellConnection database = new ShellConnection(
                        CompletableFuture.completedFuture(DriverManager.getConnection(URL)),
                        URL,
                        new Properties(),
                        DriverManager::getConnection)) {
            // No file can have this path, so nothing is saved.
            new InteractiveShell(screen, new ShellSession(database, display, cancel), Path.of("/dev/null/history"))
                    .run(() -> {});
        }
        System.exit(code);
    }
}
