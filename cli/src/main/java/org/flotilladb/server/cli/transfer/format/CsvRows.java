package org.flotilladb.server.cli.transfer.format;

import de.siegmar.fastcsv.reader.CsvCallbackHandler;
import de.siegmar.fastcsv.reader.CsvParseException;
import de.siegmar.fastcsv.reader.CsvReader;
import de.siegmar.fastcsv.reader.FieldMismatchStrategy;
import de.siegmar.fastcsv.reader.RecordType;
import java.io.IOException;
import java.io.Reader;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import org.flotilladb.server.cli.common.CliException;

/** Reads the rows of a CSV file. FastCSV splits the fields. Used by one thread at a time. */
final class CsvRows implements RowSource {
    /** Unicode reserves these code points for the internal use of programs. */
    private static final char NO_QUOTE = '\ufdd0';

    private static final String END_MARK = "\ufdd1\ufdd2";

    private final CsvLayout layout;
    private final ReadOptions options;
    private final Fields fields = new Fields();
    private final CsvReader<SourceRow> reader;
    private final Iterator<SourceRow> lines;

    private List<String> names;
    private int requiredFields;
    private final SkippedLines skipped = new SkippedLines();
    private long firstTrimmedLine;
    private long firstUnguardedLine;

    CsvRows(Reader text, CsvLayout layout, ReadOptions options) {
        this.layout = layout;
        this.options = options;
        this.reader = CsvReader.builder()
                .fieldSeparator(layout.separator())
                .quoteCharacter(options.noQuotes ? NO_QUOTE : '"')
                // This also selects FastCSV's relaxed parser. The strict one of version 4 joins two rows if a value in
                // quotes ends with a carriage return.
                .trimWhitespacesAroundQuotes(true)
                .skipEmptyLines(false)
                .extraFieldStrategy(FieldMismatchStrategy.IGNORE)
                .missingFieldStrategy(FieldMismatchStrategy.IGNORE)
                .maxBufferSize(SourceRow.MAX_LENGTH_CHARS + (1 << 16))
                .build(fields, new WithEndMark(text));
        this.lines = reader.iterator();
    }

    @Override
    public SourceRow next() throws IOException {
        if (names == null && !options.noHeader) {
            readHeader();
        }
        SourceRow row = nextLine();
        while (row != null && fields.isEmpty) {
            row = nextLine();
        }
        if (row == null) {
            return null;
        }
        int count = row.values().length;
        if (names == null) {
            names = Collections.nCopies(count, null);
            requiredFields = count;
        }
        if (count < requiredFields || (count > names.size() && CsvLayout.used(row) > names.size())) {
            String problem = "the row has " + count + (count == 1 ? " field" : " fields") + ", but the "
                    + (options.noHeader ? "first row" : "header") + " has " + names.size();
            return new SourceRow(row.line(), row.values(), null, problem);
        }
        return row;
    }

    private void readHeader() throws IOException {
        fields.isHeader = true;
        SourceRow header = nextLine();
        fields.isHeader = false;
        names = RowSource.namesOf(header, layout.firstLine());
        requiredFields = CsvLayout.used(header);
        firstTrimmedLine = 0;
    }

    /** Returns the next row from the first line of the layout on, also if it is empty. */
    SourceRow nextLine() throws IOException {
        try {
            while (lines.hasNext()) {
                SourceRow row = lines.next();
                String last = row.values()[row.values().length - 1];
                if (last != null && last.endsWith(END_MARK)) {
                    if (row.values().length == 1 && last.equals(END_MARK)) {
                        return null;
                    }
                    throw new CliException("line " + row.line() + ", field " + row.values().length
                            + ": the quote is never closed; close it, or use --no-quotes");
                }
                if (row.line() >= layout.firstLine()) {
                    return row;
                }
                skipped.add(row, layout.separator());
            }
            return null;
        } catch (UncheckedIOException e) {
            throw e.getCause();
        } catch (CsvParseException e) {
            throw explained(e);
        }
    }

    private CliException explained(CsvParseException e) {
        Throwable cause = e.getCause() == null ? e : e.getCause();
        if (cause instanceof CliException known) {
            return known;
        }
        if (String.valueOf(cause.getMessage()).contains("buffer size")) {
            return SourceRow.tooLong(fields.line);
        }
        return new CliException(
                "line " + fields.line + ", field " + (fields.count + 1) + ": text follows the closing quote; write"
                        + " a quote within a value twice, or use --no-quotes",
                e);
    }

    @Override
    public List<String> names() {
        return names == null ? List.of() : names;
    }

    @Override
    public List<String> notes() {
        List<String> notes = skipped.notes();
        if (firstTrimmedLine > 0) {
            notes.add(
                    "Spaces around values are removed, first in line " + firstTrimmedLine + ". --verbatim keeps them.");
        }
        if (firstUnguardedLine > 0) {
            notes.add("Apostrophes before formulas are removed, first in line " + firstUnguardedLine
                    + ". --verbatim keeps them.");
        }
        return notes;
    }

    @Override
    public void close() throws IOException {
        reader.close();
    }

    /** Collects the fields of a row. FastCSV's own rows do not tell an empty field from an empty text in quotes. */
    private final class Fields extends CsvCallbackHandler<SourceRow> {
        private String[] values = new String[16];
        private int count;
        private int lengthChars;
        private long line;
        private boolean isEmpty;
        private boolean isHeader;

        @Override
        protected void beginRecord(long startingLine) {
            line = startingLine;
            count = 0;
            lengthChars = 0;
            isEmpty = true;
        }

        @Override
        protected void addField(char[] buffer, int offset, int length, boolean isQuoted) {
            lengthChars += length;
            if (lengthChars > SourceRow.MAX_LENGTH_CHARS) {
                throw SourceRow.tooLong(line);
            }
            if (count == SourceRow.MAX_COLUMNS) {
                throw SourceRow.tooWide(line);
            }
            if (count == values.length) {
                values = Arrays.copyOf(values, 2 * count);
            }
            values[count++] = isQuoted ? quoted(new String(buffer, offset, length)) : plain(buffer, offset, length);
        }

        private String quoted(String text) {
            isEmpty = false;
            if (!options.verbatim && text.startsWith("'") && CsvText.needsApostrophe(text)) {
                firstUnguardedLine = firstUnguardedLine == 0 ? line : firstUnguardedLine;
                return text.substring(1);
            }
            return unlessNull(text);
        }

        private String plain(char[] buffer, int offset, int length) {
            int start = offset;
            int end = offset + length;
            while (start < end && CsvText.isBlank(buffer[start])) {
                start++;
            }
            while (start < end && CsvText.isBlank(buffer[end - 1])) {
                end--;
            }
            isEmpty &= start == end;
            if (options.verbatim) {
                start = offset;
                end = offset + length;
            } else if (end - start < length && start < end && firstTrimmedLine == 0) {
                firstTrimmedLine = line;
            }
            String text = start == end ? null : new String(buffer, start, end - start);
            return text == null || text.equals(CsvText.NULL) ? null : unlessNull(text);
        }

        private String unlessNull(String text) {
            return !isHeader && options.nullTexts.contains(text) ? null : text;
        }

        @Override
        protected void setEmpty() {
            values[0] = null;
            count = 1;
        }

        @Override
        protected void setComment(char[] buffer, int offset, int length) {
            throw new IllegalStateException("comments are switched off");
        }

        @Override
        protected RecordType getRecordType() {
            return RecordType.DATA;
        }

        @Override
        protected int getFieldCount() {
            return count;
        }

        @Override
        protected SourceRow buildRecord() {
            return new SourceRow(line, Arrays.copyOf(values, Math.max(1, count)), null, null);
        }
    }

    /**
     * Adds a last line. FastCSV reads the rest of a file as one value after a quote that is never closed, and this value
     * then contains the line.
     */
    private static final class WithEndMark extends Reader {
        private final Reader text;
        private final Reader mark = new StringReader("\n" + END_MARK);
        private boolean hasEnded;

        WithEndMark(Reader text) {
            this.text = text;
        }

        @Override
        public int read(char[] buffer, int offset, int length) throws IOException {
            int count = hasEnded ? -1 : text.read(buffer, offset, length);
            hasEnded = count < 0;
            return hasEnded ? mark.read(buffer, offset, length) : count;
        }

        @Override
        public void close() throws IOException {
            text.close();
        }
    }
}
