package org.flotilladb.server.cli.transfer.format;

import java.util.List;
import java.util.stream.IntStream;
import org.flotilladb.server.cli.common.CliException;

/** Decides whether the lines above the first full row of a CSV file are plainly a title. Stateless. */
final class TitleSearch {
    /** The import shows each of these lines. */
    static final int MAX_TITLE_LINES = 30;

    private TitleSearch() {}

    /**
     * Throws unless the rows before the header are a title. They could also be the header and the first rows of a table whose later values
     * contain the separator.
     *
     * @param rows the first rows of the file, including empty ones
     * @param header the index of the supposed header
     */
    static void requireTitle(List<SourceRow> rows, int header) {
        List<SourceRow> title = rows.subList(0, header).stream()
                .filter(row -> CsvLayout.used(row) > 0)
                .toList();
        if (title.isEmpty() || (title.size() <= MAX_TITLE_LINES && isPlain(title, rows, header))) {
            return;
        }
        SourceRow first = title.get(0);
        long line = rows.get(header).line();
        throw new CliException("line " + line + " has " + CsvLayout.used(rows.get(header)) + " values, but line "
                + first.line() + " has "
                + CsvLayout.used(first) + ". If the table begins in line " + line + ", add --skip " + (line - 1)
                + ". If it begins in line " + first.line() + ", add --skip " + (first.line() - 1)
                + ", and correct line " + line + " or name another --separator");
    }

    private static boolean isPlain(List<SourceRow> title, List<SourceRow> rows, int header) {
        if (title.stream().allMatch(row -> String.valueOf(row.value(0)).startsWith("#"))) {
            return true;
        }
        SourceRow names = rows.get(header);
        List<SourceRow> below = rows.subList(header + 1, rows.size()).stream()
                .filter(row -> CsvLayout.used(row) > 0)
                .toList();
        // If the rows below are as narrow as the title, the supposed header may be a row with a remark beside it.
        int titleWidth = CsvLayout.used(title.get(title.size() - 1));
        long wider =
                below.stream().filter(row -> CsvLayout.used(row) > titleWidth).count();
        boolean hasGap = IntStream.range(1, CsvLayout.used(names))
                .anyMatch(column -> names.value(column) == null && names.value(column - 1) != null);
        boolean isFilled = below.isEmpty() || 2 * wider > below.size();
        // A spreadsheet pads its title. With two columns, this could be a header whose second name is missing.
        boolean isPadded = title.get(0).values().length >= Math.max(3, CsvLayout.used(names));
        boolean isSetOff = CsvLayout.used(rows.get(header - 1)) == 0;
        if (title.size() == 1 && (isSetOff ? isFilled || (wider > 0 && !hasGap) : isPadded && isFilled && !hasGap)) {
            return true;
        }
        // Narrower rows with numbers in their first column are a table of their own.
        boolean hasRows =
                title.stream().skip(1).filter(row -> isNumeric(row.value(0))).count() > 1;
        return !hasRows && (isFilled || isSetOff) && namesNumbers(names, below);
    }

    /** Whether a row is a header: one of its words is above a column of numbers or dates. */
    private static boolean namesNumbers(SourceRow names, List<SourceRow> below) {
        return IntStream.range(0, CsvLayout.used(names)).anyMatch(column -> {
            List<String> values = below.stream()
                    .map(row -> row.value(column))
                    .filter(value -> value != null && !value.isEmpty())
                    .toList();
            long numbers = values.stream().filter(TitleSearch::isNumeric).count();
            return names.value(column) != null && !isNumeric(names.value(column)) && 10 * numbers > 9L * values.size();
        });
    }

    private static boolean isNumeric(String value) {
        return value != null && value.matches("[-+]?[.,]?\\d[\\d.,:/+\\- TZeE]*+");
    }
}
