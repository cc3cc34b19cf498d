package org.flotilladb.engine.internal.h2;

import java.util.List;
import java.util.Set;
import org.flotilladb.engine.ShortcutProbe;
import org.h2.command.dml.MergeUsing;
import org.h2.result.Row;

/**
 * The rows that a MERGE has matched, because none may match twice. H2's own set needs 60 bytes for each row, so its content moves to a
 * bitmap here. Used by the thread of the session.
 */
final class MergedRows {
    private static final int MAX_ROWS_IN_H2 = 1024;

    private final Set<Long> inH2;

    /**
     * H2 would keep each matched row here, and compare all of them with each source row that finds no match. A search of our tables finds the rows as
     * they were before the statement, so only a row that it has found again can be such a match.
     */
    private final List<Row> rowsBefore;

    private final RowNumberSet earlier = new RowNumberSet();

    @SuppressWarnings("unchecked")
    MergedRows(MergeUsing statement) {
        inH2 = (Set<Long>) H2Fields.MERGED_ROWS.get(statement);
        rowsBefore = (List<Row>) H2Fields.ROWS_BEFORE_MERGE.get(statement);
    }

    /** Called before H2 adds a row to its set. A row that has matched before returns to that set, so that H2 reports it. */
    void matches(Row row) {
        long rowNumber = row.getKey();
        if (inH2.size() >= ShortcutProbe.rows(MAX_ROWS_IN_H2)) {
            inH2.forEach(earlier::add);
            inH2.clear();
        }
        if (earlier.contains(rowNumber)) {
            inH2.add(rowNumber);
        }
        rowsBefore.clear();
        if (inH2.contains(rowNumber)) {
            rowsBefore.add(row);
        }
    }

    long sizeBytes() {
        return earlier.sizeBytes();
    }
}
