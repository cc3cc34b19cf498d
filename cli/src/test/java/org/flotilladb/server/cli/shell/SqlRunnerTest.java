package org.flotilladb.server.cli.shell;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SqlRunnerTest {
    /** A query with several thousand rows. */
    private static final int CANCELLED_AT = 1003;

    /** A closed output, as after {@code | head -1}. */
    private static final class ClosedPipe extends OutputStream {
        @Override
        public void write(int b) throws IOException {
            throw new IOException("Broken pipe");
        }
    }

    @Test
    void closedOutputNamesTheRemainingStatements() throws Exception {
        assertEquals(
                "Error: standard output was closed; the statements from line 2 on were not run\n",
                errorsOf("SELECT 1;\nCREATE TABLE t (id INT);"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void cancelStopsOutputOfRows(boolean interactive) throws Exception {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        AtomicReference<ShellSession> runner = new AtomicReference<>();
        OutputStream impatient = new OutputStream() {
            @Override
            public void write(int b) throws IOException {
                printed.write(b);
                if (printed.toString(StandardCharsets.UTF_8).endsWith("\n" + CANCELLED_AT)) {
                    try {
                        runner.get().cancel().raise();
                    } catch (SQLException e) {
                        throw new IOException(e);
                    }
                }
            }
        };
        try (Connection connection = DriverManager.getConnection("jdbc:h2:mem:");
                PrintStream out = new PrintStream(impatient, true, StandardCharsets.UTF_8)) {
            runner.set(ShellFixture.session(connection, out, out, interactive ? ShellFixture.screen(80) : null));
            String script = "SELECT X + 1000 AS n FROM SYSTEM_RANGE(1, 5000); SELECT 'never';";
            assertFalse(runner.get().runScript(new StringReader(script), null));
            String cancelled = printed.toString(StandardCharsets.UTF_8);
            assertTrue(cancelled.contains("\n" + CANCELLED_AT + "\n"), cancelled);
            assertFalse(cancelled.contains("\n" + (CANCELLED_AT + 1) + "\n"), cancelled);
            assertFalse(cancelled.contains("never"), cancelled);
            runner.get().runTyped("SELECT 'again'");
            assertTrue(printed.toString(StandardCharsets.UTF_8).contains("again"));
        }
    }

    private static String errorsOf(String script) throws Exception {
        ByteArrayOutputStream errors = new ByteArrayOutputStream();
        try (Connection connection = DriverManager.getConnection("jdbc:h2:mem:");
                PrintStream out = new PrintStream(new ClosedPipe(), true, StandardCharsets.UTF_8);
                PrintStream err = new PrintStream(errors, true, StandardCharsets.UTF_8)) {
            boolean well = ShellFixture.session(connection, out, err, null).runScript(new StringReader(script), null);
            assertEquals(well, errors.size() == 0);
        }
        return errors.toString(StandardCharsets.UTF_8);
    }
}
