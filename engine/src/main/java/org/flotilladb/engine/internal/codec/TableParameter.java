package org.flotilladb.engine.internal.codec;

/**
 * The parameter of the table engine, which the catalog stores with each table. A release without change logs cannot
 * parse the parameter of a table that a job changes, so it never writes an unlogged row.
 *
 * @param table the number of the table in the key space
 * @param job the job that changes the table, or 0
 */
public record TableParameter(long table, long job) {

    private static final String JOB = " is changed by job ";

    public static TableParameter parse(String text) {
        int at = text.indexOf(JOB);
        return at < 0
                ? new TableParameter(Long.parseLong(text), 0)
                : new TableParameter(
                        Long.parseLong(text.substring(0, at)), Long.parseLong(text.substring(at + JOB.length())));
    }

    public String text() {
        return job == 0 ? Long.toString(table) : table + JOB + job;
    }
}
