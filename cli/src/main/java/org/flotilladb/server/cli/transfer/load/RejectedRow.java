package org.flotilladb.server.cli.transfer.load;

import org.flotilladb.server.cli.transfer.format.SourceRow;

/**
 * A row that is not imported.
 *
 * @param column the name of the column in the table; null if the problem concerns the row, or names its column
 */
record RejectedRow(SourceRow row, String column, String problem) {

    String message() {
        return "line " + row.line() + (column == null ? "" : ", column " + column) + ": " + problem;
    }
}
