package org.flotilladb.server.cli.transfer.format;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;
import org.dhatim.fastexcel.reader.Cell;
import org.dhatim.fastexcel.reader.ReadableWorkbook;
import org.dhatim.fastexcel.reader.ReadingOptions;
import org.dhatim.fastexcel.reader.Row;
import org.dhatim.fastexcel.reader.Sheet;
import org.dhatim.fastexcel.reader.SheetVisibility;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.UsageException;

/** Reads the rows of a sheet of an .xlsx workbook. The number of a row serves as its line. Used by one thread at a time. */
final class SheetRows implements RowSource {
    /** The library keeps the texts of a workbook on the heap, as strings. */
    private static final int HEAP_FRACTION = 4;

    private static final Pattern PROGRAM = Pattern.compile("fileVersion[^>]*\\sappName=[\"']([^\"']*)");

    /**
     * @param firstLine the row of the header, or the first row if there is no header
     * @param program the spreadsheet program that has saved the workbook; empty if a library has written it
     */
    record Layout(String sheet, long firstLine, String program) {}

    private final ReadableWorkbook workbook;
    private final ReadOptions options;
    private final long firstLine;
    private final LocalDate dayZero;
    private final boolean isCalculated;
    private final Iterator<Row> rows;
    private final SkippedLines skipped = new SkippedLines();

    private List<String> names = List.of();
    private long line;
    private long firstEmptyFormulaLine;

    SheetRows(SourceFile file, Layout layout, ReadOptions options) throws IOException {
        this(open(file), layout, options);
    }

    /** Closing the rows closes the workbook. */
    private SheetRows(ReadableWorkbook workbook, Layout layout, ReadOptions options) throws IOException {
        this.workbook = workbook;
        this.options = options;
        this.firstLine = layout.firstLine();
        this.dayZero = CellText.dayZero(layout.program(), workbook.isDate1904());
        this.isCalculated = !layout.program().isEmpty();
        try {
            this.rows = workbook.findSheet(layout.sheet())
                    .orElseThrow()
                    .openStream()
                    .iterator();
        } catch (IOException | RuntimeException e) {
            workbook.close();
            throw unreadable(e);
        }
    }

    /** Throws if it is a workbook whose texts do not fit the heap. */
    static boolean isWorkbook(SourceFile file) throws IOException {
        if (file.isCompressed() || !file.head().startsWith("PK\3\4")) {
            return false;
        }
        try (ZipFile zip = new ZipFile(file.path().toFile())) {
            ZipEntry texts = zip.getEntry("xl/sharedStrings.xml");
            if (texts != null && texts.getSize() > Runtime.getRuntime().maxMemory() / HEAP_FRACTION) {
                throw new CliException(
                        "the texts of this workbook have " + (texts.getSize() >> 20) + " MB, and need " + HEAP_FRACTION
                                + " times as much heap; raise -Xmx in FLOTILLA_JAVA_OPTS, or save the sheet as CSV");
            }
            return zip.getEntry("xl/workbook.xml") != null;
        } catch (ZipException e) {
            throw SourceFile.damaged("this workbook or ZIP archive", e);
        }
    }

    private static ReadableWorkbook open(SourceFile file) {
        try {
            // Only its format tells a date from a number.
            return new ReadableWorkbook(file.path().toFile(), new ReadingOptions(true, false));
        } catch (IOException | RuntimeException e) {
            throw unreadable(e);
        }
    }

    private static CliException unreadable(Exception cause) {
        return cause instanceof CliException known
                ? known
                : new CliException(
                        "cannot read this workbook (" + cause.getMessage()
                                + "); save it again as .xlsx, or save the sheet as CSV",
                        cause);
    }

    /** Chooses the sheet, and finds its header as in a CSV file. */
    static Layout detect(SourceFile file, ReadOptions options) throws IOException {
        Layout stated;
        List<SourceRow> sample = new ArrayList<>();
        try (ReadableWorkbook workbook = open(file)) {
            stated = new Layout(chooseSheet(workbook, options), options.firstLine(), programOf(file));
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
        return new Layout(
                stated.sheet(), CsvLayout.firstLine(sample, width, stated.firstLine(), options), stated.program());
    }

    private static String programOf(SourceFile file) throws IOException {
        try (ZipFile zip = new ZipFile(file.path().toFile())) {
            byte[] head = zip.getInputStream(zip.getEntry("xl/workbook.xml")).readNBytes(SourceFile.HEAD_BYTES);
            Matcher name = PROGRAM.matcher(new String(head, StandardCharsets.UTF_8));
            return name.find() ? name.group(1) : "";
        }
    }

    private static String chooseSheet(ReadableWorkbook workbook, ReadOptions options) throws IOException {
        List<Sheet> sheets = workbook.getSheets().toList();
        List<String> chosen = new ArrayList<>();
        for (Sheet sheet : sheets) {
            if (options.sheet != null
                    ? sheet.getName().equalsIgnoreCase(options.sheet)
                    : sheet.getVisibility() == SheetVisibility.VISIBLE && hasValues(workbook, sheet, options)) {
                if (options.sheet != null && !hasValues(workbook, sheet, options)) {
                    throw new CliException("the sheet " + SourceRow.shown(sheet.getName())
                            + " is empty; choose another one with --sheet");
                }
                chosen.add(sheet.getName());
            }
        }
        if (chosen.isEmpty() && options.sheet != null) {
            throw new UsageException("the workbook has no sheet " + SourceRow.shown(options.sheet) + "; it has "
                    + listed(sheets.stream().map(Sheet::getName).toList()));
        } else if (chosen.size() != 1) {
            throw new CliException(
                    chosen.isEmpty()
                            ? "the visible sheets of the workbook are empty"
                            : "the workbook has the sheets " + listed(chosen) + "; choose one with --sheet");
        }
        return chosen.get(0);
    }

    private static boolean hasValues(ReadableWorkbook workbook, Sheet sheet, ReadOptions options) throws IOException {
        return new SheetRows(workbook, new Layout(sheet.getName(), 1, ""), options).nextLine() != null;
    }

    private static String listed(List<String> sheets) {
        return String.join(", ", sheets.stream().map(SourceRow::shown).toList());
    }

    @Override
    public SourceRow next() {
        if (names.isEmpty() && !options.noHeader) {
            SourceRow header = nextLine();
            names = RowSource.namesOf(header == null || header.line() != firstLine ? null : header, firstLine);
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
        Arrays.asList(row.values()).replaceAll(value -> options.nullTexts.contains(value) ? null : value);
        return row;
    }

    /** Returns the next row with a value, from the first line on. */
    private SourceRow nextLine() {
        try {
            while (rows.hasNext()) {
                SourceRow row = convert(rows.next());
                if (row.values().length > 0 && line >= firstLine) {
                    return row;
                }
                skipped.add(row, ',');
            }
            return null;
        } catch (RuntimeException e) {
            throw unreadable(e);
        }
    }

    private SourceRow convert(Row cells) {
        // The number of a row is optional.
        line = Math.max(line + 1, cells.getRowNum());
        String[] values = new String[cells.getCellCount()];
        SourceRow.Kind[] kinds = new SourceRow.Kind[values.length];
        long lengthChars = 0;
        for (Cell cell : cells) {
            if (cell != null && cell.getValue() != null) {
                CellText text = CellText.of(cell, dayZero);
                values[cell.getColumnIndex()] = text.value().isEmpty() ? null : text.value();
                kinds[cell.getColumnIndex()] = text.kind();
                lengthChars += text.value().length();
            } else if (cell != null && lacksResult(cell) && firstEmptyFormulaLine == 0) {
                firstEmptyFormulaLine = line;
            }
        }
        int used = CsvLayout.used(new SourceRow(line, values, kinds, null));
        if (used > SourceRow.MAX_COLUMNS) {
            throw SourceRow.tooWide(line);
        } else if (lengthChars > SourceRow.MAX_LENGTH_CHARS) {
            throw SourceRow.tooLong(line);
        }
        return new SourceRow(line, Arrays.copyOf(values, used), Arrays.copyOf(kinds, used), null);
    }

    /** An empty result is an empty text, except from libraries, which write it for each formula. */
    private boolean lacksResult(Cell cell) {
        return cell.getFormula() != null && (cell.getRawValue() == null || !isCalculated);
    }

    @Override
    public List<String> names() {
        return names;
    }

    @Override
    public List<String> notes() {
        List<String> notes = skipped.notes();
        if (firstEmptyFormulaLine > 0) {
            notes.add("Formulas without a stored result are NULL, first in line " + firstEmptyFormulaLine
                    + ". A spreadsheet program stores the results when it saves the file.");
        }
        return notes;
    }

    @Override
    public void close() throws IOException {
        workbook.close();
    }
}
