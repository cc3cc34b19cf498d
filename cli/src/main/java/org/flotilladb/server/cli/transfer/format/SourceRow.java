package org.flotilladb.server.cli.transfer.format;

import org.flotilladb.server.cli.common.CliException;

/**
 * A row of a file, before its values are converted.
 *
 * @param line the line where the row begins, from 1
 * @param values null means NULL. The array may be shorter or longer than the list of columns
 * @param kinds the kind of each value; null in CSV
 * @param problem why the row cannot be imported, or null
 */
@SuppressWarnings("ArrayRecordComponent")
public record SourceRow(long line, String[] values, Kind[] kinds, String problem) {

    /** With this limit, an import needs at most 256 MB of heap. */
    public static final int MAX_LENGTH_CHARS = 4 << 20;

    public static final int MAX_COLUMNS = 2000;

    /** What the syntax of a file says about a value. */
    public enum Kind {
        /** A field of CSV, which may have any type. */
        FIELD,
        /** A string of JSON, or a text in a workbook. */
        STRING,
        /** A number, true or false of JSON or of a workbook. */
        LITERAL,
        /** An object or an array of JSON. */
        NESTED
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

    static CliException tooLong(long line) {
        return new CliException("line " + line + " begins a row of more than " + MAX_LENGTH_CHARS
                + " characters, which is the limit; look for a missing quote, or load such values through JDBC");
    }

    static CliException tooWide(long line) {
        return new CliException("line " + line + " exceeds the limit of " + MAX_COLUMNS
                + " columns; check the format and the line ends of the file");
    }
}
