package org.flotilladb.engine;

import java.sql.SQLException;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;

/**
 * Commits rows together with the checkpoint of a job, so that a job that continues after a crash inserts each row
 * exactly once. The rows pass all checks, defaults and triggers of an INSERT. It has the thread safety of its session.
 */
public interface JobInserts {
    /**
     * An INSERT or a MERGE.
     *
     * @param head the statement up to the word VALUES, without this word
     * @param row the values of one row in parentheses. Each parameter is the value of a column
     */
    record Insert(String head, String row) {
        /** Each column has a parameter. */
        public static Insert of(String head, int columns) {
            return new Insert(head, "(?" + ",?".repeat(columns - 1) + ")");
        }

        public String sql(int rows) {
            return head + " VALUES " + String.join(",", Collections.nCopies(rows, row));
        }
    }

    /**
     * A row that the table does not accept.
     *
     * @param index the position of the row in the list
     */
    record RefusedRow(int index, SQLException cause) {}

    /** Turns parameters into stored rows without the session. Safe for many threads. */
    interface Encoder {
        /** Returns null if the row needs an INSERT, for example to find its error, or for its index entries. */
        EncodedRow encode(Object[] row);

        /** Returns null unless rows in the order of one parameter have ascending keys and entries, and only its values can be duplicates. */
        SortKey sortKey();

        /** Whether one row may follow the other in a run. */
        boolean ascend(EncodedRow row, EncodedRow next);
    }

    /** @param isUuid false for an integer */
    record SortKey(int parameter, boolean isUuid) {}

    @SuppressWarnings("ArrayRecordComponent")
    record EncodedRow(long number, byte[] value) {}

    /** Returns null if each row needs an INSERT: the table has checks or triggers, or the session is at a node. */
    default Encoder encoder(Insert insert) throws SQLException {
        return null;
    }

    /**
     * Commits encoded rows as a sorted run, with the result of {@link #commit}. Returns false, and commits nothing, if the definition of
     * the table has changed, or the span of the rows is not unused.
     */
    default boolean commitRun(Insert insert, Encoder encoder, List<EncodedRow> rows, OwnedJob job, byte[] checkpoint)
            throws SQLException {
        return false;
    }

    /** The rows of one statement share H2's costs for a statement. */
    static int rowsPerStatement(int columns) {
        return Math.max(1, 500 / Math.max(1, columns));
    }

    /**
     * Runs one transaction. The session must be in autocommit mode.
     *
     * @param rows parameters for {@link java.sql.PreparedStatement#setObject}, the same number in each row. A {@code List} is a value of the type ROW
     * @param checkpoint receives the rows that the transaction omits, and returns the checkpoint. It may be called more
     *     than once, and the last call counts. If it throws, nothing is committed
     */
    void commit(Insert insert, List<Object[]> rows, OwnedJob job, Function<List<RefusedRow>, byte[]> checkpoint)
            throws SQLException;
}
