package org.flotilladb.server.cli.transfer.format;

import java.io.IOException;
import java.io.Reader;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.transfer.format.CsvFields.Form;

/** Reads the rows of a CSV file. Used by one thread at a time. */
final class CsvRows implements RowSource {
    private final Reader text;
    private final CsvLayout layout;
    private final ReadOptions options;
    private final CsvFields fields;
    private final RowBuffer buffer;
    private final Set<Form> forms = EnumSet.noneOf(Form.class);
    private final List<String> values = new ArrayList<>();
    private long line;
    private boolean isEmpty;
    private boolean isHeader;
    private List<String> names;
    private int requiredFields;
    private final SkippedLines skipped = new SkippedLines();
    private long firstTrimmedLine;
    private long firstUnguardedLine;

    CsvRows(Reader text, CsvLayout layout, ReadOptions options, boolean keepsLongValues) {
        this.text = text;
        this.layout = layout;
        this.options = options;
        this.fields = new CsvFields(text, layout.separator(), !options.noQuotes);
        this.buffer = new RowBuffer(keepsLongValues);
    }

    @Override
    public SourceRow next() throws IOException {
        if (names == null && !options.noHeader) {
            readHeader();
        }
        SourceRow row = nextLine();
        while (row != null && isEmpty) {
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
            return new SourceRow(row.line(), row.values(), null, problem, row.longValues());
        }
        return row;
    }

    private void readHeader() throws IOException {
        isHeader = true;
        SourceRow header = nextLine();
        isHeader = false;
        names = RowSource.namesOf(header, layout.firstLine());
        requiredFields = CsvLayout.used(header);
        firstTrimmedLine = 0;
    }

    /** Returns the next row from the first line of the layout on, also if it is empty. */
    SourceRow nextLine() throws IOException {
        while (!fields.hasEnded()) {
            SourceRow row = readRow();
            if (row.line() >= layout.firstLine()) {
                return row;
            }
            skipped.add(row, layout.separator());
        }
        return null;
    }

    private SourceRow readRow() throws IOException {
        line = fields.line();
        isEmpty = true;
        values.clear();
        buffer.beginRow(line);
        do {
            if (values.size() == SourceRow.MAX_COLUMNS) {
                throw SourceRow.tooWide(line);
            }
            String usual = fields.readPlain(buffer.roomChars());
            values.add(usual != null ? plain(buffer.passed(usual)) : readField());
        } while (fields.readSeparator());
        return new SourceRow(line, values.toArray(new String[values.size()]), null, null, buffer.longValues());
    }

    private String readField() throws IOException {
        Form form = fields.readField(buffer);
        forms.add(form);
        return switch (form) {
            case PLAIN, STRAY_QUOTE -> {
                String value = buffer.endValue(values.size());
                isEmpty &= !isLong();
                yield isLong() ? value : plain(value);
            }
            case QUOTED -> quoted(buffer.endValue(values.size()));
            case UNCLOSED -> throw malformed("the quote is never closed; close it");
            case MALFORMED -> throw malformed("text follows the closing quote; write a quote within a value twice");
        };
    }

    private CliException malformed(String advice) {
        return new CliException(
                "line " + line + ", field " + (values.size() + 1) + ": " + advice + ", or use --no-quotes");
    }

    private boolean isLong() {
        return buffer.longValues().containsKey(values.size());
    }

    private String quoted(String value) {
        isEmpty = false;
        if (options.verbatim || !CsvText.hasApostrophe(value)) {
            return unlessNull(value);
        }
        firstUnguardedLine = firstUnguardedLine == 0 ? line : firstUnguardedLine;
        if (isLong()) {
            buffer.longValues().compute(values.size(), (_, whole) -> whole.after(1));
        }
        return value.substring(1);
    }

    private String plain(String value) {
        int start = 0;
        int end = value.length();
        while (start < end && CsvText.isBlank(value.charAt(start))) {
            start++;
        }
        while (start < end && CsvText.isBlank(value.charAt(end - 1))) {
            end--;
        }
        isEmpty &= start == end;
        String kept = options.verbatim ? value : value.substring(start, end);
        if (kept.length() < value.length() && start < end && firstTrimmedLine == 0) {
            firstTrimmedLine = line;
        }
        return kept.isEmpty() || kept.equals(CsvText.NULL) ? null : unlessNull(kept);
    }

    private String unlessNull(String value) {
        return !isHeader && !options.nullTexts.isEmpty() && options.nullTexts.contains(value) ? null : value;
    }

    /** Whether the fields so far have quotes, and each quote stands where RFC 4180 has one. The text may be the start of a file. */
    boolean hasOnlyProperQuotes() {
        return (forms.contains(Form.QUOTED) || forms.contains(Form.UNCLOSED))
                && !forms.contains(Form.STRAY_QUOTE)
                && !forms.contains(Form.MALFORMED);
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
        text.close();
    }
}
