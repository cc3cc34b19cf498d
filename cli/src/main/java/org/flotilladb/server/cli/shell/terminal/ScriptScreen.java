package org.flotilladb.server.cli.shell.terminal;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.server.cli.shell.output.ShellScreen;

/**
 * The terminal of a script. JLine would set its attributes, for which the system stops a process in the background. Used
 * by one thread.
 */
public final class ScriptScreen implements ShellScreen {
    static final int DEFAULT_COLUMNS = 80;

    private static final Pattern ROWS_AND_COLUMNS = Pattern.compile("\\d+ ([1-9]\\d{0,4})\\s*");

    private int columns;

    static boolean permitsColors(Map<String, String> environment) {
        return environment.getOrDefault("NO_COLOR", "").isEmpty();
    }

    @Override
    public int columns() {
        if (columns == 0) {
            columns = measure();
        }
        return columns;
    }

    private static int measure() {
        try {
            Process stty = new ProcessBuilder("stty", "size")
                    .redirectInput(ProcessBuilder.Redirect.INHERIT)
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            Matcher size = ROWS_AND_COLUMNS.matcher(
                    new String(stty.getInputStream().readNBytes(100), StandardCharsets.US_ASCII));
            return size.matches() ? Integer.parseInt(size.group(1)) : DEFAULT_COLUMNS;
        } catch (IOException e) {
            // The system has no stty.
            return DEFAULT_COLUMNS;
        }
    }

    @Override
    public boolean hasColors() {
        return permitsColors(System.getenv())
                && !System.getenv().getOrDefault("TERM", "dumb").equals("dumb");
    }
}
