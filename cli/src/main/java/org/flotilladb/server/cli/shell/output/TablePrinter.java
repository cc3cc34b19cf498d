package org.flotilladb.server.cli.shell.output;

import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Prints one result for people, as a table or with a line for each value. It measures a window of rows before it prints
 * them, so memory is bounded. If a later window needs wider columns, the header is repeated. Used by one thread.
 */
final class TablePrinter {
    private static final int WINDOW_ROWS = 1000;
    private static final int WINDOW_CELLS = 50_000;
    private static final int WINDOW_CHARS = 1 << 20;
    /** Text in a narrower column is harder to read than a line for each value. */
    private static final int MIN_TEXT_WIDTH = 16;
    /** Labels, numbers and times are wrapped only beyond this width. */
    private static final int MAX_UNBROKEN_WIDTH = 35;

    private static final String GAP = " | ";
    private static final Cell NULL = new Cell(List.of("NULL"), true);

    private final ResultColumns columns;
    private final LineOutput out;
    private final List<Cell> header;
    private final int[] neededWidths;
    private int[] widths = {};
    private Shape shape;
    private long rowCount;

    /** What happens to a result that is wider than the screen. */
    enum Shape {
        /** Long values are wrapped. If that is not enough, the result is vertical. */
        WRAPPED,
        /** The result is vertical. */
        UNWRAPPED,
        /** Each result is vertical. */
        VERTICAL
    }

    /** The escaped lines of a value. */
    private record Cell(List<String> lines, boolean isNull) {
        static Cell of(@Nullable String value) {
            if (value == null) {
                return NULL;
            }
            if (value.indexOf('\n') < 0) {
                // Without colors, only the quotes tell this text from null.
                return new Cell(List.of(value.equals("NULL") ? "\"NULL\"" : ScreenText.visible(value)), false);
            }
            return new Cell(
                    Arrays.stream(value.split("(?<=\n)"))
                            .map(ScreenText::visible)
                            .toList(),
                    false);
        }

        int width() {
            int width = 0;
            for (String line : lines) {
                width = Math.max(width, ScreenText.width(line));
            }
            return width;
        }

        List<String> wrapped(int width) {
            if (lines.size() == 1) {
                return ScreenText.wrap(lines.get(0), width);
            }
            return lines.stream()
                    .flatMap(line -> ScreenText.wrap(line, width).stream())
                    .toList();
        }
    }

    TablePrinter(ResultColumns columns, LineOutput out, Shape shape) {
        this.columns = columns;
        this.out = out;
        this.shape = shape;
        this.header = columns.labels().stream()
                .map(label -> new Cell(List.of(ScreenText.visible(label)), false))
                .toList();
        this.neededWidths = header.stream().mapToInt(Cell::width).toArray();
    }

    /** Returns the number of rows. */
    long print() throws SQLException, IOException {
        List<List<Cell>> window = new ArrayList<>();
        long chars = 0;
        while (columns.next()) {
            List<Cell> row = new ArrayList<>(columns.count());
            for (int i = 0; i < columns.count(); i++) {
                String value = columns.shortText(i);
                row.add(Cell.of(value));
                neededWidths[i] = Math.max(neededWidths[i], row.get(i).width());
                chars += value == null ? 0 : value.length();
            }
            window.add(row);
            if (window.size() == WINDOW_ROWS || window.size() * row.size() >= WINDOW_CELLS || chars >= WINDOW_CHARS) {
                printWindow(window);
                window.clear();
                chars = 0;
            }
        }
        printWindow(window);
        if (rowCount == 0 && shape == Shape.VERTICAL) {
            for (Cell label : header) {
                out.styledLine(out.bold(label.lines.get(0)));
            }
        }
        return rowCount;
    }

    private void printWindow(List<List<Cell>> rows) throws IOException {
        if (shape != Shape.VERTICAL) {
            fitColumns();
        }
        for (List<Cell> row : rows) {
            rowCount++;
            if (shape == Shape.VERTICAL) {
                printRecord(row);
            } else {
                printRow(row, false);
            }
        }
    }

    /** Narrows the widest columns until the table fits, and prints the header if the widths are new. */
    private void fitColumns() throws IOException {
        // The last column of the screen is for the mark of a wrapped value.
        int room = out.columns() - 1 - GAP.length() * (columns.count() - 1);
        int limit = Math.min(room, IntStream.of(neededWidths).max().orElse(0));
        while (limit > 0 && IntStream.of(widthsUpTo(limit)).sum() > room) {
            limit--;
        }
        int[] fitted = widthsUpTo(limit);
        if (IntStream.of(fitted).sum() > room || (shape == Shape.UNWRAPPED && !Arrays.equals(fitted, neededWidths))) {
            shape = Shape.VERTICAL;
        } else if (!Arrays.equals(fitted, widths)) {
            widths = fitted;
            printRow(header, true);
            out.styledLine(String.join(
                    "-+-", IntStream.of(widths).mapToObj("-"::repeat).toList()));
        }
    }

    private int[] widthsUpTo(int limit) {
        int[] limited = new int[neededWidths.length];
        for (int i = 0; i < limited.length; i++) {
            int unbroken =
                    columns.isUnbreakable(i) ? neededWidths[i] : header.get(i).width();
            int least = Math.max(MIN_TEXT_WIDTH, Math.min(unbroken, MAX_UNBROKEN_WIDTH));
            limited[i] = Math.min(neededWidths[i], Math.max(least, limit));
        }
        return limited;
    }

    private void printRow(List<Cell> row, boolean isHeader) throws IOException {
        List<List<String>> cells = new ArrayList<>(row.size());
        int height = 1;
        for (int i = 0; i < row.size(); i++) {
            cells.add(row.get(i).wrapped(widths[i]));
            height = Math.max(height, cells.get(i).size());
        }
        for (int y = 0; y < height; y++) {
            StringBuilder line = new StringBuilder();
            for (int i = 0; i < row.size(); i++) {
                String text = y < cells.get(i).size() ? cells.get(i).get(y) : "";
                String padding = " ".repeat(Math.max(0, widths[i] - ScreenText.width(text)));
                String styled = isHeader ? out.bold(text) : row.get(i).isNull ? out.faint(text) : text;
                boolean continues = y + 1 < cells.get(i).size();
                line.append(i > 0 ? "| " : "")
                        .append(columns.isNumber(i) && !isHeader ? padding + styled : styled + padding)
                        .append(continues ? out.faint("+") : " ");
            }
            out.styledLine(line.toString().stripTrailing());
        }
    }

    private void printRecord(List<Cell> row) throws IOException {
        int labelWidth = Math.min(header.stream().mapToInt(Cell::width).max().orElse(0), out.columns() / 2);
        int room = Math.max(2, out.columns() - 1 - labelWidth - GAP.length());
        int valueWidth = Math.min(room, IntStream.of(neededWidths).max().orElse(0));
        String title = "-[ RECORD " + rowCount + " ]";
        int ruleWidth = labelWidth + GAP.length() + Math.min(valueWidth, 200);
        out.styledLine(title + "-".repeat(Math.max(0, ruleWidth - title.length())));
        for (int i = 0; i < row.size(); i++) {
            List<String> labels = header.get(i).wrapped(labelWidth);
            List<String> values = row.get(i).wrapped(room);
            for (int y = 0; y < Math.max(labels.size(), values.size()); y++) {
                String label = y < labels.size() ? labels.get(y) : "";
                String value = y < values.size() ? values.get(y) : "";
                String line = out.bold(label)
                        + " ".repeat(Math.max(0, labelWidth - ScreenText.width(label)))
                        + GAP
                        + (row.get(i).isNull ? out.faint(value) : value);
                out.styledLine(line.stripTrailing());
            }
        }
    }
}
