package org.flotilladb.server.cli.transfer.format;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.xml.stream.XMLStreamException;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.UsageException;
import org.flotilladb.server.cli.transfer.format.WorkbookFile.Sheet;

/** Reads the rows of a sheet of an .xlsx workbook. The number of a row serves as its line. Used by one thread at a time. */
final class SheetRows implements RowSource {
    private static final Pattern CELL = Pattern.compile("\\$?([A-Za-z]{1,3})\\$?(\\d{1,9})");

    /** @param firstLine the row of the header, or the first row if there is no header */
    record Layout(Sheet sheet, long firstLine) {}

    private final WorkbookFile workbook;
    private final WorkbookPart xml;
    private final ReadOptions options;
    private final long firstLine;
    private final SkippedLines skipped = new SkippedLines();

    /** The cells of the current row. */
    private final String[] values = new String[SourceRow.MAX_COLUMNS];

    private final SourceRow.Kind[] kinds = new SourceRow.Kind[SourceRow.MAX_COLUMNS];

    private List<String> names = List.of();
    private long line;
    private long mergedCount;
    private String firstMerged;

    /** Closing the rows closes the workbook. */
    SheetRows(WorkbookFile workbook, Layout layout, ReadOptions options) throws IOException {
        this.workbook = workbook;
        this.options = options;
        this.firstLine = layout.firstLine();
        try {
            this.xml = workbook.open(layout.sheet().part());
        } catch (IOException | XMLStreamException | RuntimeException e) {
            workbook.close();
            throw WorkbookFile.unreadable("", e);
        }
    }

    /** Chooses the sheet, and finds its header as in a CSV file. */
    static Layout detect(SourceFile file, ReadOptions options) throws IOException {
        Layout stated;
        List<SourceRow> sample = new ArrayList<>();
        try (WorkbookFile workbook = new WorkbookFile(file)) {
            stated = new Layout(chooseSheet(workbook, options), options.firstLine());
            SheetRows in = new SheetRows(workbook, stated, options);
            long before = 0;
            for (SourceRow row = in.nextLine();
                    row != null && sample.size() < CsvLayout.SAMPLE_ROWS;
                    row = in.nextLine()) {
                if (row.line() > before + 1) {
                    sample.add(new SourceRow(row.line() - 1, new String[0], null, null));
                }
                sample.add(row);
                before = row.line();
            }
        }
        int width = sample.stream().mapToInt(CsvLayout::used).max().orElse(1);
        sample.replaceAll(row -> new SourceRow(row.line(), Arrays.copyOf(row.values(), width), null, null));
        return new Layout(stated.sheet(), CsvLayout.firstLine(sample, width, stated.firstLine(), options));
    }

    private static Sheet chooseSheet(WorkbookFile workbook, ReadOptions options) throws IOException {
        List<Sheet> sheets = workbook.sheets();
        List<Sheet> chosen = new ArrayList<>();
        for (Sheet sheet : sheets) {
            if (options.sheet != null
                    ? sheet.name().equalsIgnoreCase(options.sheet)
                    : sheet.isVisible() && hasValues(workbook, sheet, options)) {
                if (options.sheet != null && !hasValues(workbook, sheet, options)) {
                    throw new CliException("the sheet " + SourceRow.shown(sheet.name())
                            + " is empty; choose another one with --sheet");
                }
                chosen.add(sheet);
            }
        }
        if (chosen.isEmpty() && options.sheet != null) {
            throw new UsageException(
                    "the workbook has no sheet " + SourceRow.shown(options.sheet) + "; it has " + listed(sheets));
        } else if (chosen.size() != 1) {
            throw new CliException(
                    chosen.isEmpty()
                            ? "the visible sheets of the workbook are empty"
                            : "the workbook has the sheets " + listed(chosen) + "; choose one with --sheet");
        }
        return chosen.get(0);
    }

    private static boolean hasValues(WorkbookFile workbook, Sheet sheet, ReadOptions options) throws IOException {
        return new SheetRows(workbook, new Layout(sheet, 1), options).nextLine() != null;
    }

    private static String listed(List<Sheet> sheets) {
        return String.join(
                ", ", sheets.stream().map(Sheet::name).map(SourceRow::shown).toList());
    }

    @Override
    public SourceRow next() {
        if (names.isEmpty() && !options.noHeader) {
            SourceRow header = nextLine();
            names = RowSource.namesOf(header == null || header.line() != firstLine ? null : header, firstLine);
            if (Arrays.asList(header.kinds()).contains(SourceRow.Kind.UNCALCULATED)) {
                throw new CliException("the header in line " + firstLine + " has " + SourceRow.UNCALCULATED_ADVICE);
            }
        }
        SourceRow row = nextLine();
        if (row == null) {
            return null;
        }
        if (row.values().length > names.size()) {
            // A sheet has no width, so a value may stand to the right of the header.
            names = new ArrayList<>(names);
            names.addAll(Collections.nCopies(row.values().length - names.size(), null));
        }
        for (int i = 0; i < row.values().length; i++) {
            if (row.kind(i) != SourceRow.Kind.UNCALCULATED && options.nullTexts.contains(row.value(i))) {
                row.values()[i] = null;
            }
        }
        return row;
    }

    /** Returns the next row with a value, from the first line on. */
    private SourceRow nextLine() {
        try {
            do {
                while (xml.nextChild(2)) {
                    if (xml.name().equals("mergeCell")) {
                        countMerged(xml.attribute("ref", ""));
                    } else if (xml.name().equals("row")) {
                        SourceRow row = readRow();
                        if (row.values().length > 0 && line >= firstLine) {
                            return row;
                        }
                        skipped.add(row, ',');
                    }
                }
            } while (xml.nextChild(1));
            return null;
        } catch (XMLStreamException | RuntimeException e) {
            throw WorkbookFile.unreadable("line " + Math.max(1, line) + ": ", e);
        }
    }

    private void countMerged(String range) {
        Matcher last = CELL.matcher(range.substring(range.indexOf(':') + 1));
        boolean isInTitle = last.matches() && Long.parseLong(last.group(2)) < firstLine;
        if (!isInTitle && mergedCount++ == 0) {
            firstMerged = range;
        }
    }

    /** The number of a row and the address of a cell are optional. */
    private SourceRow readRow() throws XMLStreamException {
        line = Math.max(line + 1, xml.number("r"));
        int column = -1;
        int used = 0;
        long lengthChars = 0;
        for (int depth = xml.depth(); xml.nextChild(depth, "c"); ) {
            String address = xml.attribute("r", "");
            column = address.isEmpty() ? column + 1 : columnOf(address);
            CellText cell = readCell();
            if (cell == null || cell.value().isEmpty()) {
                continue;
            }
            lengthChars += cell.value().length();
            if (column >= SourceRow.MAX_COLUMNS) {
                throw SourceRow.tooWide(line);
            } else if (lengthChars > SourceRow.MAX_HEAP_CHARS) {
                throw new XMLStreamException("the row has more than " + SourceRow.MAX_HEAP_CHARS + " characters");
            } else if (values[column] != null) {
                throw new XMLStreamException("column " + (column + 1) + " has two values");
            }
            values[column] = cell.value();
            kinds[column] = cell.kind();
            used = Math.max(used, column + 1);
        }
        SourceRow row = new SourceRow(line, Arrays.copyOf(values, used), Arrays.copyOf(kinds, used), null);
        Arrays.fill(values, 0, used, null);
        Arrays.fill(kinds, 0, used, null);
        return row;
    }

    private static int columnOf(String address) throws XMLStreamException {
        Matcher cell = CELL.matcher(address);
        if (!cell.matches()) {
            throw new XMLStreamException(SourceRow.shown(address) + " is not the address of a cell");
        }
        int number = 0;
        for (int i = cell.start(1); i < cell.end(1); i++) {
            number = number * 26 + Character.toUpperCase(address.charAt(i)) - 'A' + 1;
        }
        return number - 1;
    }

    /** Returns null for a cell without a value. */
    private CellText readCell() throws XMLStreamException {
        String type = xml.attribute("t", "n");
        int style = xml.number("s");
        String stored = null;
        boolean hasFormula = false;
        for (int depth = xml.depth(); xml.nextChild(depth); ) {
            switch (xml.name()) {
                case "f" -> hasFormula = true;
                case "v" -> stored = stored == null ? xml.text() : stored;
                case "is" -> {
                    type = "inlineStr";
                    stored = xml.text();
                }
                default -> {}
            }
        }
        if (hasFormula && !workbook.isResult(type, stored)) {
            return new CellText("=", SourceRow.Kind.UNCALCULATED);
        }
        return stored == null || stored.isEmpty() ? null : workbook.cell(type, style, stored);
    }

    @Override
    public List<String> names() {
        return names;
    }

    @Override
    public List<String> notes() {
        List<String> notes = skipped.notes();
        if (mergedCount > 0) {
            notes.add("Merged cells have their value only in the first cell, and their empty cells are NULL: "
                    + SourceRow.shown(firstMerged) + (mergedCount > 1 ? " and " + (mergedCount - 1) + " more" : "")
                    + ". To repeat a value, unmerge and fill its cells.");
        }
        return notes;
    }

    @Override
    public void close() throws IOException {
        workbook.close();
    }
}
