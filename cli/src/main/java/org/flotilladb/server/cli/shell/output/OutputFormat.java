package org.flotilladb.server.cli.shell.output;

import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import org.flotilladb.server.cli.common.TerminalDetection;
import org.flotilladb.server.cli.transfer.format.CsvOutput;
import org.flotilladb.server.cli.transfer.format.ResultExport;

/** The formats of results. Each one prints rows while it reads them. */
public enum OutputFormat {
    /** Aligned columns that fit the terminal. */
    TABLE,
    /** A line for each value. */
    VERTICAL,
    /** A table if no value must be wrapped, otherwise vertical. */
    AUTO,
    /** A header line, then one line per row, with tabs between columns and {@code NULL} for null. */
    TABS,
    /** As the command {@code export} writes it. */
    CSV,
    /** An array with an object for each row. */
    JSON,
    /** A line with an object for each row. */
    JSONL,
    /** A table of GitHub's Markdown. */
    MARKDOWN;

    /** An underscore within a word is no markup, and is common in names. */
    private static final Pattern MARKUP = Pattern.compile("[\\\\|*`\\[\\]<>&~$]|(?<![\\p{L}\\d])_|_(?![\\p{L}\\d])");

    /** Prints rows for a command other than the shell: a table at a terminal, otherwise with tabs. */
    public static void printPlain(ResultSet rows, PrintStream out) throws SQLException {
        try (LineOutput lines = new LineOutput(out, null, () -> false)) {
            (TerminalDetection.isInteractive() ? TABLE : TABS).print(rows, true, lines);
        } catch (LineOutput.EndedException e) {
            // The command reports the failed output when it ends.
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the number of rows. */
    long print(ResultSet rows, boolean hasHeader, LineOutput out) throws SQLException, IOException {
        return switch (this) {
            case TABLE -> new TablePrinter(new ResultColumns(rows), out, TablePrinter.Shape.WRAPPED).print();
            case AUTO -> new TablePrinter(new ResultColumns(rows), out, TablePrinter.Shape.UNWRAPPED).print();
            case VERTICAL -> new TablePrinter(new ResultColumns(rows), out, TablePrinter.Shape.VERTICAL).print();
            case TABS -> printTabs(new ResultColumns(rows), hasHeader, out);
            case CSV -> {
                CsvOutput csv = new CsvOutput(out, ',', true);
                yield hasHeader ? new ResultExport(rows).writeCsv(csv) : new ResultExport(rows).writeCsvRows(csv);
            }
            case JSON -> new ResultExport(rows).writeJsonArray(out);
            case JSONL -> new ResultExport(rows).writeJsonLines(out);
            case MARKDOWN -> printMarkdown(new ResultColumns(rows), out);
        };
    }

    /** Whether lines of text may stand around the rows. They would spoil the other formats for their parsers. */
    boolean permitsText() {
        return this == TABLE || this == AUTO || this == VERTICAL || this == TABS;
    }

    private static long printTabs(ResultColumns columns, boolean hasHeader, LineOutput out)
            throws SQLException, IOException {
        if (hasHeader) {
            out.line(String.join(
                    "\t", columns.labels().stream().map(ScreenText::inOneLine).toList()));
        }
        long count = 0;
        for (; columns.next(); count++) {
            StringJoiner line = new StringJoiner("\t");
            for (int i = 0; i < columns.count(); i++) {
                String value = columns.text(i);
                line.add(value == null ? "NULL" : ScreenText.inOneLine(value));
            }
            out.line(line.toString());
        }
        return count;
    }

    private static long printMarkdown(ResultColumns columns, LineOutput out) throws SQLException, IOException {
        StringBuilder header = new StringBuilder("|");
        StringBuilder rule = new StringBuilder("|");
        for (int i = 0; i < columns.count(); i++) {
            header.append(' ').append(markdown(columns.labels().get(i))).append(" |");
            rule.append(columns.isNumber(i) ? " ---: |" : " --- |");
        }
        out.line(header + "\n" + rule);
        long count = 0;
        for (; columns.next(); count++) {
            StringJoiner line = new StringJoiner(" | ", "| ", " |");
            for (int i = 0; i < columns.count(); i++) {
                String value = columns.shortText(i);
                line.add(value == null ? "*NULL*" : markdown(value));
            }
            out.line(line.toString());
        }
        // Otherwise the next result would continue this table.
        out.line("");
        return count;
    }

    private static String markdown(String text) {
        String escaped = MARKUP.matcher(text).replaceAll("\\\\$0");
        return ScreenText.harmless(escaped.replace("\r\n", "\n").replace("\n", "<br>"));
    }

    /** The name that users enter. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
