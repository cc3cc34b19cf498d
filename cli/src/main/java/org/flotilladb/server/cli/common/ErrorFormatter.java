package org.flotilladb.server.cli.common;

import java.io.FileNotFoundException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.sql.SQLException;
import java.util.Locale;
import java.util.regex.Pattern;
import org.flotilladb.tools.bench.BenchmarkException;

/** Formats an exception as a message of one line for the user. All commands use it. */
public final class ErrorFormatter {

    /** The end of a message of H2: the statement, the error code and the build. */
    private static final Pattern STATEMENT_TAIL =
            Pattern.compile("; SQL statement:\\R.*\\[\\d+-\\d+]\\s*$", Pattern.DOTALL);

    private static final Pattern CODE_TAIL = Pattern.compile("\\s*\\[\\d+-\\d+]\\s*$");

    private ErrorFormatter() {}

    public static String of(Throwable failure) {
        if (failure instanceof CliException || failure instanceof BenchmarkException) {
            return oneLine(String.valueOf(failure.getMessage()));
        }
        if (failure instanceof SQLException sql) {
            return of(sql);
        }
        if (failure instanceof NoSuchFileException || failure instanceof FileNotFoundException) {
            return "there is no file " + oneLine(String.valueOf(failure.getMessage()));
        }
        if (failure instanceof AccessDeniedException) {
            return "not allowed to read or write " + oneLine(String.valueOf(failure.getMessage()));
        }
        String name = failure.getClass().getSimpleName().replaceFirst("(Exception|Error)$", "");
        String message = failure.getMessage();
        String what = name.isEmpty() ? failure.getClass().getName() : words(name);
        return message == null || message.isBlank() ? what : oneLine(message) + " (" + what + ")";
    }

    /** Removes the SQL statement from the message and appends the SQLState. */
    private static String of(SQLException failure) {
        String message = String.valueOf(failure.getMessage());
        message = STATEMENT_TAIL.matcher(message).replaceFirst("");
        message = oneLine(CODE_TAIL.matcher(message).replaceFirst(""));
        String state = failure.getSQLState();
        if (message.startsWith("No suitable driver")) {
            return "no driver accepts this URL; Flotilla's URLs begin with jdbc:flotilla:, other databases need"
                    + " --driver and --classpath [08001]";
        }
        return state == null || state.isEmpty() ? message : message + " [" + state + "]";
    }

    /** Replaces line breaks by blanks. */
    public static String oneLine(String text) {
        return text.strip().replaceAll("\\s*\\R\\s*", " ");
    }

    private static String words(String camelCase) {
        return camelCase.replaceAll("(?<=[a-z])(?=[A-Z])", " ").toLowerCase(Locale.ROOT);
    }
}
