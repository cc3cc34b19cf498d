package org.flotilladb.engine.internal.pushdown;

import org.flotilladb.engine.ShortcutProbe;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.ResultCursor;

/** Runs a program with groups on the thread of the session, which is faster than H2's aggregation of each row. */
final class LocalEvaluation implements ResultCursor {
    /** The statement can be cancelled after so many rows. */
    private static final int ROWS_PER_RESULT = 16_384;

    private final ScanProgram program;
    private final KeyCursor rows;
    private byte[] result;
    private boolean hasEnded;
    /** Whether the groups are so small that H2 alone is faster. */
    private boolean passesRows;

    LocalEvaluation(ScanProgram program, KeyCursor rows) {
        this.program = program;
        this.rows = rows;
    }

    @Override
    public boolean next() {
        result = null;
        if (hasEnded || passesRows) {
            return !hasEnded && rows.next();
        }
        ProgramRun run = new ProgramRun(program);
        int rowCount = 0;
        boolean hasRoom = true;
        while (hasRoom && rowCount < ShortcutProbe.rows(ROWS_PER_RESULT)) {
            boolean counts = run.needsOnlyCount();
            int passed = counts ? rows.skip() : rows.next() ? 1 : 0;
            if (passed == 0) {
                hasEnded = true;
                break;
            }
            // Rows that are only counted take almost no time.
            rowCount += Math.min(passed, ROWS_PER_RESULT / 16);
            if (counts) {
                run.addCount(passed);
            } else {
                ShortcutProbe.atEntry();
                hasRoom = run.add(rows.key(), rows.value());
            }
        }
        passesRows = run.returnedCount() > rowCount / 4;
        result = run.result();
        return true;
    }

    @Override
    public byte[] result() {
        return result;
    }

    @Override
    public byte[] key() {
        return rows.key();
    }

    @Override
    public byte[] value() {
        return rows.value();
    }
}
