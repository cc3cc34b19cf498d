package org.flotilladb.server.cli.shell.output;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.flotilladb.engine.SqlScanner;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.ErrorFormatter;
import org.jspecify.annotations.Nullable;

/**
 * Shows results and messages with the settings of one shell. Without a terminal, the standard output has only rows, and
 * an error is one line. Used by one thread.
 */
public final class ResultDisplay implements AutoCloseable {
    private final PrintStream out;
    private final PrintStream err;
    private final @Nullable ShellScreen screen;
    private final BooleanSupplier cancelled;
    private OutputFormat format;
    private OutputFormat rowFormat;
    private boolean showsTime;
    private boolean showsHeader = true;
    private @Nullable Supplier<OutputStream> pager;
    private boolean pages = true;
    private @Nullable OutputFile file;

    private record OutputFile(Path path, PrintStream stream) {}

    /** Writes one result, and returns the number of its rows. */
    @FunctionalInterface
    private interface Content {
        long write(LineOutput out) throws SQLException, IOException;
    }

    /** @param screen null if the standard output is no terminal */
    public ResultDisplay(PrintStream out, PrintStream err, @Nullable ShellScreen screen, BooleanSupplier cancelled) {
        this.out = out;
        this.err = err;
        this.screen = screen;
        this.cancelled = cancelled;
        this.format = screen == null ? OutputFormat.TABS : OutputFormat.TABLE;
        this.rowFormat = format;
        this.showsTime = screen != null;
    }

    public boolean isTerminal() {
        return screen != null;
    }

    public OutputFormat format() {
        return format;
    }

    public void setFormat(OutputFormat format) {
        this.format = format;
        rowFormat = format == OutputFormat.VERTICAL || format == OutputFormat.AUTO ? rowFormat : format;
    }

    /** The last format that has a line for each row. */
    public OutputFormat rowFormat() {
        return rowFormat;
    }

    public boolean showsTime() {
        return showsTime;
    }

    public void setShowsTime(boolean showsTime) {
        this.showsTime = showsTime;
    }

    public boolean showsHeader() {
        return showsHeader;
    }

    /** Whether the formats tabs and csv begin with the names of the columns. */
    public void setShowsHeader(boolean showsHeader) {
        this.showsHeader = showsHeader;
    }

    /** @param pager returns a stream for one result, whose closing waits for the user */
    public void setPager(Supplier<OutputStream> pager) {
        this.pager = pager;
    }

    /** Whether long results go to the pager, if there is one. */
    public void setPages(boolean pages) {
        this.pages = pages;
    }

    /** Whether the reader of the standard output has left. */
    public boolean isOutputClosed() {
        return out.checkError();
    }

    /** Sends the next results to a file, which it replaces. After a failure the results go where they went before. */
    public void redirect(Path path) throws IOException {
        PrintStream stream =
                new PrintStream(new BufferedOutputStream(Files.newOutputStream(path)), false, StandardCharsets.UTF_8);
        close();
        file = new OutputFile(path, stream);
    }

    /** Sends the next results to the standard output again. */
    @Override
    public void close() {
        if (file != null) {
            file.stream.close();
            file = null;
        }
    }

    /** Returns the number of rows, or -1 if the user or the reader has stopped the output. */
    private long show(Content content) throws SQLException, IOException {
        if (file != null) {
            long count = write(content, file.stream, null);
            if (file.stream.checkError()) {
                throw new CliException("cannot write to " + file.path + ", so it is incomplete; is its disk full?");
            }
            return count;
        }
        if (pager == null || !pages) {
            return write(content, out, screen);
        }
        try (PrintStream paged = new PrintStream(pager.get(), false, StandardCharsets.UTF_8)) {
            return write(content, paged, screen);
        }
    }

    private long write(Content content, PrintStream stream, @Nullable ShellScreen target)
            throws SQLException, IOException {
        try (LineOutput lines = new LineOutput(stream, target, cancelled)) {
            long count = content.write(lines);
            lines.flush();
            return count;
        } catch (LineOutput.EndedException e) {
            return -1;
        }
    }

    public void showText(String text) throws SQLException, IOException {
        show(lines -> {
            lines.line(text);
            return 0;
        });
    }

    public void showListings(List<TextListing> listings) throws SQLException, IOException {
        show(lines -> {
            for (TextListing listing : listings) {
                boolean hasText = format.permitsText() && !listing.title().isEmpty();
                if (hasText) {
                    lines.heading(listing.title());
                }
                format.print(listing.result(), showsHeader, lines);
                if (hasText) {
                    for (String note : listing.notes()) {
                        lines.line(String.join("\n      ", ScreenText.wrap(note, Math.max(20, lines.columns() - 7))));
                    }
                    lines.line("");
                }
            }
            return 0;
        });
    }

    /** Shows the rows of a statement, and then their number. */
    public void showRows(ResultSet rows, long elapsedNs) throws SQLException, IOException {
        long count = show(lines -> format.print(rows, showsHeader, lines));
        String stopped = cancelled.getAsBoolean() ? "Cancelled" : "Not all rows were shown";
        summary(count < 0 ? stopped : count == 1 ? "1 row" : count + " rows", elapsedNs);
    }

    /** Shows the result of EXPLAIN: as a tree instead of a table, if it is the one text that H2 returns. */
    public void showPlan(ResultSet rows, boolean hasRun, long elapsedNs) throws SQLException, IOException {
        if ((format != OutputFormat.TABLE && format != OutputFormat.AUTO)
                || !new ResultColumns(rows).labels().equals(List.of("PLAN"))) {
            showRows(rows, elapsedNs);
            return;
        }
        show(lines -> {
            while (rows.next()) {
                PlanTree.print(rows.getString(1), hasRun ? "time: " + time(elapsedNs) : "", lines);
            }
            return 0;
        });
    }

    /** Tells a person what a statement has done, and how long the database needed. */
    public void summary(String what, long elapsedNs) {
        if (screen != null) {
            out.println("(" + what + (showsTime ? ", " + time(elapsedNs) : "") + ")");
        } else if (showsTime) {
            err.println("Time: " + time(elapsedNs));
        }
    }

    private static String time(long elapsedNs) {
        double ms = elapsedNs / 1e6;
        return String.format(Locale.ROOT, ms < 100 ? "%.1f ms" : "%.0f ms", ms);
    }

    /** Prints a text on the standard output, also while results go to a file. */
    public void echo(String text) {
        out.println(screen == null ? text : ScreenText.harmless(text));
    }

    /** Confirms a command to a person. */
    public void note(String text) {
        if (screen != null) {
            echo(text);
        }
    }

    public void warning(String text) {
        message("Warning:", text);
    }

    public void error(String text) {
        message("Error:", text);
    }

    /**
     * Shows the error of a statement. A terminal also gets the line with its place.
     *
     * @param where the text before the message
     * @param firstLine the number of the line with the first token of the statement
     */
    public void error(String where, SQLException error, String sql, int firstLine) {
        ErrorPlace place = screen == null ? null : ErrorPlace.of(sql, error).orElse(null);
        error(where + (place == null ? ErrorFormatter.of(error) : place.message()));
        if (screen != null && place != null) {
            int start = Math.min(SqlToken.head(sql, 1).get(0).start(), place.index());
            long line = firstLine + SqlScanner.lineBreaks(sql.substring(start, place.index()));
            ScreenText.pointer("LINE " + line + ": ", sql, place.index(), screen.columns())
                    .forEach(err::println);
        }
    }

    private void message(String label, String text) {
        out.flush();
        if (screen == null) {
            err.println(label + " " + text);
            return;
        }
        // After Ctrl-C the terminal shows ^C, so the message starts on a new line.
        err.println((cancelled.getAsBoolean() ? "\n" : "")
                + (screen.hasColors() ? "\033[1;31m" + label + "\033[0m " : label + " ")
                + ScreenText.harmless(text));
    }
}
