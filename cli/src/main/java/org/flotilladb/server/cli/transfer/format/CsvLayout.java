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

/**
 * How the lines of a CSV file form a table.
 *
 * @param firstLine the line of the header, or of the first row if there is no header
 */
record CsvLayout(char separator, long firstLine) {

    /** If two fit equally, the first one wins: commas are more frequent within values. */
    private static final String SEPARATORS = "\t;|,";

    private static final Pattern SEPARATOR_LINE = Pattern.compile("(?i)\"?sep=(.)\"?[ ,;]*\\R");
    static final int SAMPLE_ROWS = 200;

    /** @param isWhole whether the sample is the whole file */
    static CsvLayout detect(String sample, boolean isWhole, ReadOptions options) {
        Matcher stated = SEPARATOR_LINE.matcher(sample);
        boolean isStated = stated.lookingAt();
        long firstLine = Math.max(options.firstLine(), isStated && options.headerLine == null ? 2 : 1);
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
        return new CsvLayout(best.layout.separator, firstLine(best.rows, best.width, firstLine, options));
    }

    /**
     * Returns the line of the header below a title, unless an option has stated the first line.
     *
     * @param width the number of fields of the table
     */
    static long firstLine(List<SourceRow> rows, int width, long stated, ReadOptions options) {
        boolean searches = options.headerLine == null && options.skippedLines == null && !options.noHeader;
        SourceRow header = searches ? header(rows, width) : null;
        if (header == null) {
            return stated;
        }
        TitleSearch.requireTitle(rows, rows.indexOf(header));
        return header.line();
    }

    /** Passes rows that fill only the first field, and shorter rows that an empty line separates from the table. May return null. */
    private static SourceRow header(List<SourceRow> rows, int width) {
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
            if (used == 0 && shorter != null && shorter.values().length == width && 2 * used(shorter) > tableWidth) {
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

    /** The first rows of the file, split at one separator. */
    private static final class Trial {
        private final CsvLayout layout;
        private final List<SourceRow> rows = new ArrayList<>();

        /** The number of fields that most fields have in their row. */
        private int width = 1;

        private int rowsOfWidth;
        /** Whether the quotes confirm the separator. Values of many lines can give another one more rows. */
        private final boolean isConfirmed;

        Trial(CsvLayout layout, String sample, boolean isWhole, ReadOptions options) {
            this.layout = layout;
            CsvRows in = new CsvRows(new StringReader(sample), layout, options, false);
            try (in) {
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
            isConfirmed = in.hasOnlyProperQuotes() && counts.size() == 1;
        }

        int score() {
            return width > 1 ? rowsOfWidth + (isConfirmed ? SAMPLE_ROWS : 0) : 0;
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
