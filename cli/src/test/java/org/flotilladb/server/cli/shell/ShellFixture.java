package org.flotilladb.server.cli.shell;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.io.StringReader;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.server.cli.connect.ConnectionOptions;
import org.flotilladb.server.cli.shell.output.ResultDisplay;
import org.flotilladb.server.cli.shell.output.ShellScreen;

/** Sessions of the shell without a prompt. */
final class ShellFixture {
    private ShellFixture() {}

    static ShellSession session(Connection connection, PrintStream out, PrintStream err, ShellScreen screen) {
        return session(CompletableFuture.completedFuture(connection), "jdbc:test", out, err, screen);
    }

    static ShellSession session(
            CompletableFuture<Connection> opening, String url, PrintStream out, PrintStream err, ShellScreen screen) {
        CancelSignal cancel = new CancelSignal();
        ShellConnection database = new ShellConnection(opening, url, new Properties(), new ConnectionOptions()::openAs);
        return new ShellSession(database, new ResultDisplay(out, err, screen, cancel::isRaised), cancel);
    }

    /** A screen without colors. */
    static ShellScreen screen(int columns) {
        return new ShellScreen() {
            @Override
            public int columns() {
                return columns;
            }

            @Override
            public boolean hasColors() {
                return false;
            }
        };
    }

    /** Runs a script to its end, and returns its results and errors without the times. A width of 0 is a pipe. */
    static String run(String url, int columns, String script) throws Exception {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(printed, true, UTF_8);
        ShellSession session = session(open(url), url, out, out, columns == 0 ? null : screen(columns));
        try (ShellConnection database = session.database();
                ResultDisplay display = session.display()) {
            display.setShowsTime(false);
            session.setVariable("ON_ERROR_STOP", "off");
            session.runScript(new StringReader(script), null);
        }
        return withoutTimes(printed.toString(UTF_8));
    }

    static CompletableFuture<Connection> open(String url) throws SQLException {
        return CompletableFuture.completedFuture(DriverManager.getConnection(url));
    }

    static String withoutTimes(String text) {
        return text.replaceAll("[\\d.]+ ms", "T ms");
    }
}
