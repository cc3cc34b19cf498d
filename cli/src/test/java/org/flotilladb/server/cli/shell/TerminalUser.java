package org.flotilladb.server.cli.shell;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.flotilladb.server.cli.shell.terminal.InteractiveShell;
import org.flotilladb.server.cli.shell.terminal.TerminalScreen;
import org.jline.terminal.Size;
import org.jline.terminal.impl.LineDisciplineTerminal;
import org.jline.utils.ScreenTerminal;
import org.jline.utils.ScreenTerminalOutputStream;

/** Types into the shell through an emulated terminal of 80 columns, and reads its screen. */
final class TerminalUser implements AutoCloseable {
    static final String CTRL_C = "\003";
    /** Only a test that fails waits so long. */
    private static final long PATIENCE_MS = 60_000;

    private static final int COLUMNS = 80;
    private static final int ROWS = 50;

    private final ScreenTerminal screen = new ScreenTerminal(COLUMNS, ROWS);
    private final ByteArrayOutputStream written = new ByteArrayOutputStream();
    private final AtomicInteger inputCount = new AtomicInteger();
    private final LineDisciplineTerminal terminal;
    private final FutureTask<Void> shell;

    TerminalUser(String url, Path history, Map<String, String> environment) throws Exception {
        this(ShellFixture.open(url), url, history, environment);
    }

    TerminalUser(CompletableFuture<Connection> opening, String url, Path history, Map<String, String> environment)
            throws Exception {
        OutputStream shown = new ScreenTerminalOutputStream(screen, UTF_8, OutputStream.nullOutputStream());
        OutputStream recorded = new OutputStream() {
            @Override
            public void write(int b) throws IOException {
                written.write(b);
                shown.write(b);
            }

            @Override
            public void flush() throws IOException {
                shown.flush();
            }
        };
        terminal = new LineDisciplineTerminal("test", "xterm", recorded, UTF_8);
        terminal.setSize(Size.of(COLUMNS, ROWS));
        TerminalScreen shellScreen = new TerminalScreen(terminal, environment);
        PrintStream out = new PrintStream(terminal.output(), true, UTF_8);
        ShellSession session = ShellFixture.session(opening, url, out, out, shellScreen);
        shell = new FutureTask<>(() -> {
            try (ShellConnection database = session.database()) {
                new InteractiveShell(shellScreen, session, history).run(inputCount::incrementAndGet);
            }
            return null;
        });
        new Thread(shell, "shell").start();
        awaitPrompt();
    }

    void type(String keys) throws IOException {
        terminal.processInputBytes(keys.getBytes(UTF_8));
    }

    /** Clears the screen, enters an input, and returns when the shell has begun to run it. */
    void start(String input) throws Exception {
        int before = inputCount.get();
        type("\f" + input + "\r");
        await(text -> inputCount.get() > before);
    }

    /** Enters an input, and returns the screen with the next prompt. */
    String enter(String input) throws Exception {
        start(input);
        return awaitPrompt();
    }

    String awaitPrompt() throws InterruptedException {
        return await(text -> text.matches("(?s)(.*\n)?[^\\s]+=\\*?>"));
    }

    String awaitText(String wanted) throws InterruptedException {
        return await(text -> text.contains(wanted));
    }

    String await(Predicate<String> condition) throws InterruptedException {
        long deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(PATIENCE_MS);
        while (true) {
            String text = ShellFixture.withoutTimes(screen.toString()
                    .lines()
                    .map(String::stripTrailing)
                    .collect(Collectors.joining("\n"))
                    .strip());
            if (condition.test(text)) {
                return text;
            }
            assertTrue(System.nanoTime() < deadlineNs, "the screen stays at:\n" + text);
            screen.waitDirty(20);
            screen.isDirty();
        }
    }

    /** All that the shell has written, with its escape sequences. */
    String written() {
        return written.toString(UTF_8);
    }

    /** Waits for the end of the shell, and throws its failure. */
    void awaitEnd() throws Exception {
        shell.get(PATIENCE_MS, TimeUnit.MILLISECONDS);
    }

    @Override
    public void close() throws Exception {
        try (terminal) {
            if (!shell.isDone()) {
                type("\\q\r");
                awaitEnd();
            }
        }
    }
}
