package org.flotilladb.server.cli.transfer.format;

import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.UsageException;

/**
 * How the lines of a CSV file form a table.
 *
 * @param firstLine the line of the header, or of the first row if there is no header
 */
record CsvLayout(char separator, long firstLine) {

    /** If two fit equally, the first one wins: commas are more frequent within values. */
    private static final String SEPARATORS = "\t;|,";

    private static final Pattern SEPARATOR_LINE = Pattern.compile("(?i)\"?sep=(.)\"?[ ,;]*\\R");
    private static final int SAMPLE_ROWS = 200;

    /** @param isWhole whether the sample is the whole file */
    static CsvLayout detect(String sample, boolean isWhole, ReadOptions options) {
        if (options.headerLine != null && (options.headerLine < 1 || options.noHeader)) {
            throw new UsageException("--header-line wants a line from 1, and excludes --no-header");
        }
        if (options.skippedLines != null && (options.skippedLines < 0 || options.headerLine != null)) {
            throw new UsageException("--skip wants a number of lines from 0, and excludes --header-line");
        }
        Matcher stated = SEPARATOR_LINE.matcher(sample);
        boolean isStated = stated.lookingAt();
        long skippedLines = options.skippedLines == null ? 0 : options.skippedLines;
        long firstLine = options.headerLine != null ? options.headerLine : Math.max(skippedLines + 1, isStated ? 2 : 1);
        String candidates = options.separator != null
                ? String.valueOf(FileFormat.separator(options.separator))
                : options.format == FileFormat.TSV ? "\t" : isStated ? stated.group(1) : SEPARATORS;
        Trial best = null;
        for (int i = 0; i < candidates.length(); i++) {
            char separator = candidates.charAt(i);
            Trial trial = new Trial(new CsvLayout(separator, firstLine), sample, isWhole, options);
            if (best == null || trial.score() > best.score() || best.score() == 0) {
                best = trial;
            }
        }
        boolean searches = options.headerLine == null && options.skippedLines == null && !options.noHeader;
        SourceRow header = searches ? best.header() : null;
        if (header != null) {
            TitleSearch.requireTitle(best.rows, best.rows.indexOf(header));
        }
        return new CsvLayout(best.layout.separator, header == null ? firstLine : header.line());
    }

    /** The first rows of the file, split at one separator. */
    private static final class Trial {
        private final CsvLayout layout;
        private final List<SourceRow> rows = new ArrayList<>();

        /** The number of fields that most fields have in their row. */
        private int width = 1;

        private int rowsOfWidth;

        Trial(CsvLayout layout, String sample, boolean isWhole, ReadOptions options) {
            this.layout = layout;
            try (CsvRows in = new CsvRows(new StringReader(sample), layout, options)) {
                for (SourceRow row = in.nextLine(); row != null && rows.size() < SAMPLE_ROWS; row = in.nextLine()) {
                    rows.add(row);
                }
                if (!isWhole && rows.size() > 1) {
                    rows.remove(rows.size() - 1);
                }
            } catch (CliException | IOException e) {
                // The rows before the error are the sample. With the right separator, the import reports the error.
            }
            Map<Integer, Integer> counts = new TreeMap<>();
            rows.stream()
                    .filter(row -> used(row) > 0)
                    .forEach(row -> counts.merge(row.values().length, 1, Integer::sum));
            counts.forEach((fields, count) -> {
                if (fields * count >= width * rowsOfWidth) {
                    width = fields;
                    rowsOfWidth = count;
                }
            });
        }

        int score() {
            return width > 1 ? rowsOfWidth : 0;
        }

        /** Passes rows that fill only the first field, and shorter rows that an empty line separates from the table. May return null. */
        SourceRow header() {
            int tableWidth = rows.stream()
                    .filter(row -> row.values().length == width)
                    .mapToInt(CsvLayout::used)
                    .max()
                    .orElse(1);
            SourceRow shorter = null;
            for (SourceRow row : rows) {
                int used = used(row);
                if (used >= Math.max(1, tableWidth)) {
                    return shorter != null ? shorter : row;
                }
                if (used == 0
                        && shorter != null
                        && shorter.values().length == width
                        && 2 * used(shorter) > tableWidth) {
                    // This row is rather a header whose last columns are mostly empty.
                    return shorter;
                } else if (used == 0) {
                    shorter = null;
                } else if (used > 1 && shorter == null) {
                    shorter = row;
                }
            }
            return null;
        }
    }

    /** The number of fields up to the last one with a value. */
    static int used(SourceRow row) {
        int used = row.values().length;
        while (used > 0 && (row.values()[used - 1] == null || row.values()[used - 1].isEmpty())) {
            used--;
        }
        return used;
    }
}
