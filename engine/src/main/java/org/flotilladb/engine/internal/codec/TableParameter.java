package org.flotilladb.engine.internal.codec;

/**
 * The first parameter of the table engine, which the catalog stores with each table.
 *
 * @param table the number of the table in the key space
 * @param hasLayout whether the further parameters describe a {@link RowLayout}
 * @param job the job that changes the table, or 0
 */
public record TableParameter(long table, boolean hasLayout, long job) {
    private static final String LAYOUT = " has a layout";
    private static final String JOB = " is changed by job ";

    public static TableParameter parse(String text) {
        int at = text.indexOf(JOB);
        String first = at < 0 ? text : text.substring(0, at);
        boolean hasLayout = first.endsWith(LAYOUT);
        return new TableParameter(
                Long.parseLong(hasLayout ? first.substring(0, first.length() - LAYOUT.length()) : first),
                hasLayout,
                at < 0 ? 0 : Long.parseLong(text.substring(at + JOB.length())));
    }

    /** Also accepts the parameters of other engines. */
    public static boolean namesLayout(String text) {
        return text.contains(LAYOUT);
    }

    /** The first word, which is the number of the table unless the parameter is of another engine. */
    public static String numberIn(String text) {
        return text.split(" ", 2)[0];
    }

    public TableParameter withJob(long next) {
        return new TableParameter(table, hasLayout, next);
    }

    public String text() {
        return table + (hasLayout ? LAYOUT : "") + (job == 0 ? "" : JOB + job);
    }
}
