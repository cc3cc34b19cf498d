package org.flotilladb.server.cli.transfer.format;

/** The conventions by which export and import keep values apart that CSV alone cannot. Stateless. */
public final class CsvText {
    /** NULL as PostgreSQL and MySQL write it. Export needs it for a row of only NULLs, which would be an empty row. */
    public static final String NULL = "\\N";

    /** The start of a long text must decide. So a text with this many apostrophes gets another one, whatever follows them. */
    private static final int MAX_APOSTROPHES = 100;

    private CsvText() {}

    /**
     * Whether export writes an apostrophe before a text, because a spreadsheet would run it as a formula. A text that
     * already has such apostrophes gets another one, so that import can always remove one.
     */
    public static boolean needsApostrophe(String text) {
        int i = 0;
        while (i < text.length() && text.charAt(i) == '\'') {
            i++;
        }
        return i >= MAX_APOSTROPHES || (i < text.length() && "=+-@\t\r".indexOf(text.charAt(i)) >= 0);
    }

    /** Whether the first character of a field is such an apostrophe. */
    static boolean hasApostrophe(String field) {
        return field.startsWith("'") && needsApostrophe(field.substring(1));
    }

    /** Whether import removes this character at the ends of a field without quotes. */
    public static boolean isBlank(char c) {
        return c == ' ' || c == '\t';
    }
}
