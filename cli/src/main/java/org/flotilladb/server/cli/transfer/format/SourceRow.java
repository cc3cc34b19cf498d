package org.flotilladb.server.cli.transfer.format;

import java.util.Map;
import org.flotilladb.server.cli.common.CliException;

/**
 * A row of a file, before its values are converted.
 *
 * @param line the line where the row begins, from 1
 * @param values null means NULL. Of a long value it has only the start. The array may be shorter or longer than the list of columns
 * @param kinds the kind of each value; null in CSV
 * @param problem why the row cannot be imported, or null
 * @param longValues by their columns
 */
@SuppressWarnings("ArrayRecordComponent")
public record SourceRow(long line, String[] values, Kind[] kinds, String problem, Map<Integer, LongValue> longValues) {

    /** With this limit, an import needs at most 256 MB of heap. */
    public static final int MAX_HEAP_CHARS = 4 << 20;

    /** That of a table. */
    public static final int MAX_COLUMNS = 16_384;

    public static final String UNCALCULATED_ADVICE = "a formula without a stored result; open the workbook in a"
            + " spreadsheet program, recalculate it and save it";

    /** What the syntax of a file says about a value. */
    public enum Kind {
        /** A field of CSV, which may have any type. */
        FIELD,
        /** A string of JSON, or a text in a workbook. */
        STRING,
        /** A number, true or false of JSON or of a workbook. */
        LITERAL,
        /** An object or an array of JSON. */
        NESTED,
        /** A formula of a workbook that has no stored result. */
        UNCALCULATED
    }

    SourceRow(long line, String[] values, Kind[] kinds, String problem) {
        this(line, values, kinds, problem, Map.of());
    }

    /** Null unless the value is long. */
    public LongValue longValue(int column) {
        return longValues.isEmpty() ? null : longValues.get(column);
    }

    public String value(int column) {
        return column < values.length ? values[column] : null;
    }

    public Kind kind(int column) {
        return kinds == null ? Kind.FIELD : kinds[column];
    }

    /** Shortens a value and puts it into quotes for a message. Control characters must not reach the terminal. */
    public static String shown(String value) {
        String start = value.length() > 40 ? value.substring(0, 37) + "..." : value;
        return "'" + printable(start) + "'";
    }

    public static String printable(String text) {
        return text.replaceAll("\\p{Cc}", " ");
    }

    static CliException tooWide(long line) {
        return new CliException("line " + line + " exceeds the limit of " + MAX_COLUMNS
                + " columns; check the format and the line ends of the file");
    }
}
