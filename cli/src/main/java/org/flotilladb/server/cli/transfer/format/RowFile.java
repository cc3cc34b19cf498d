package org.flotilladb.server.cli.transfer.format;

import java.io.IOException;
import java.io.Reader;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.util.Map;
import org.flotilladb.base.DecodedText;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.EncodingOption;
import org.flotilladb.server.cli.common.UsageException;

/** A file whose format, encoding and layout are known. Immutable. */
public final class RowFile {
    public static final String PARQUET_ADVICE = "Flotilla does not read or write Parquet; convert it with DuckDB, for"
            + " example: duckdb -c \"COPY (FROM 'a.parquet') TO 'a.csv'\", or the other way round";

    private static final int SAMPLE_CHARS = 1 << 18;

    private static final Map<String, String> OTHER_FORMATS = Map.of(
            "PAR1\u0015", PARQUET_ADVICE,
            "PK\3\4", "this is a ZIP archive, or a workbook other than .xlsx; unpack it, or save it as .xlsx or CSV",
            "\u00d0\u00cf\u0011\u00e0",
                    "this is a workbook of Excel in the format .xls, or with a password; save it as a plain .xlsx or as CSV",
            "SQLite format 3\0", "this is a database of SQLite; load its .dump with 'flotilla shell URL -f FILE'",
            "%PDF-", "this is a PDF document; import reads CSV, TSV, JSON Lines and .xlsx",
            "(\u00b5/\u00fd", "this file is compressed with zstd; decompress it, or use gzip",
            "\u00fd7zXZ", "this file is compressed with xz; decompress it, or use gzip",
            "BZh91AY", "this file is compressed with bzip2; decompress it, or use gzip");

    private final SourceFile file;
    private final ReadOptions options;
    private final Charset charset;

    /** Null unless it is CSV. */
    private final CsvLayout layout;

    /** Null unless it is a workbook. */
    private final SheetRows.Layout sheet;

    private final boolean hasObjectPerLine;

    public RowFile(SourceFile file, ReadOptions options) throws IOException {
        this.file = file;
        this.options = options;
        this.sheet = WorkbookFile.isWorkbook(file) ? SheetRows.detect(file, options) : null;
        if (sheet != null) {
            this.charset = null;
            this.layout = null;
            this.hasObjectPerLine = false;
            return;
        } else if (options.sheet != null) {
            throw new UsageException("--sheet is for .xlsx workbooks, and this file is none");
        }
        rejectOtherFormats();
        String sample;
        try (DecodedText in = text()) {
            this.charset = in.charset();
            sample = sample(in);
        }
        String start = sample.stripLeading();
        FileFormat format = options.format != null ? options.format : FileFormat.ofName(file.name());
        // The JSON Lines of a table without rows are empty.
        if (start.isEmpty() && format != FileFormat.JSONL) {
            throw new CliException("the file is empty");
        }
        boolean isJson = format == null ? start.matches("(?s)(\\[\\s*)?\\{.*") : format == FileFormat.JSONL;
        this.layout = isJson ? null : CsvLayout.detect(sample, sample.length() < SAMPLE_CHARS, options);
        String firstLine = start.lines().findFirst().orElse("").strip();
        this.hasObjectPerLine = !firstLine.startsWith("[") && (!firstLine.startsWith("{") || firstLine.endsWith("}"));
    }

    private void rejectOtherFormats() throws IOException {
        String head = file.head();
        OTHER_FORMATS.forEach((magic, advice) -> {
            if (head.startsWith(magic)) {
                throw new CliException(advice);
            }
        });
        if (options.format == null && FileFormat.extension(file.name()).equals("sql")) {
            throw new CliException("this is a SQL script; run it with 'flotilla shell URL -f FILE'");
        }
    }

    private static String sample(Reader in) throws IOException {
        CharBuffer sample = CharBuffer.allocate(SAMPLE_CHARS);
        int count = 0;
        while (count >= 0 && sample.hasRemaining()) {
            count = in.read(sample);
        }
        return sample.flip().toString();
    }

    private DecodedText text() throws IOException {
        return file.text(EncodingOption.parse(options.encoding));
    }

    /** For a pass that needs only the start and the length of each {@link LongValue}. */
    public RowSource inspect() throws IOException {
        return open(false);
    }

    public RowSource open() throws IOException {
        return open(true);
    }

    private RowSource open(boolean keepsLongValues) throws IOException {
        if (sheet != null) {
            return new SheetRows(new WorkbookFile(file), sheet, options);
        }
        return layout == null
                ? new JsonRows(text(), hasObjectPerLine, keepsLongValues)
                : new CsvRows(text(), layout, options, keepsLongValues);
    }

    public SourceFile source() {
        return file;
    }

    public boolean hasNames() {
        return firstLine() == 0 || !options.noHeader;
    }

    /** 0 for JSON. */
    private long firstLine() {
        return sheet != null ? sheet.firstLine() : layout != null ? layout.firstLine() : 0;
    }

    /** The line of the header if it was detected, otherwise 0. */
    public long detectedHeaderLine() {
        return options.noHeader || options.headerLine != null ? 0 : firstLine();
    }

    /** Spreadsheets write semicolons in countries whose decimal mark is the comma. */
    public boolean suggestsDecimalComma() {
        return layout != null && layout.separator() == ';';
    }

    /** Describes what was detected, in one line. */
    public String description() {
        String header = options.noHeader ? ", no header" : ", header in line " + firstLine();
        if (sheet != null) {
            return "workbook, sheet " + SourceRow.shown(sheet.sheet().name()) + header;
        }
        String text = (layout == null ? "JSON" : "CSV") + (file.isCompressed() ? ", gzip, " : ", ") + charset;
        if (layout == null) {
            return text;
        }
        return text + ", separator " + (layout.separator() == '\t' ? "tab" : "'" + layout.separator() + "'") + header;
    }
}
