package org.flotilladb.server.cli.transfer.types;

import org.flotilladb.server.cli.transfer.format.SourceRow;

/** Counts the values of a column that have some property, and keeps the first one for messages. */
final class ValueTally {
    private long count;
    private long firstLine;
    private String first;

    void add(long line, String value) {
        if (count++ == 0) {
            firstLine = line;
            first = SourceRow.shown(value);
        }
    }

    long count() {
        return count;
    }

    boolean any() {
        return count > 0;
    }

    long firstLine() {
        return firstLine;
    }

    String example() {
        return "line " + firstLine + " has " + first;
    }
}
