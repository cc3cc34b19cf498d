package org.flotilladb.engine.internal.pushdown;

import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.flotilladb.engine.internal.pushdown.ProgramResult.ResultRow;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.ResultCursor;
import org.h2.engine.SessionLocal;

/** The rows in the results of a program, and the rows that no program has evaluated, in key order. Used by one thread. */
final class ResultRows {
    /**
     * H2 adds the integers of an AVG in a double. Up to this sum of absolute values no addition rounds, so their order does not matter.
     * It also excludes an overflow of a SUM.
     */
    static final long MAX_EXACT_MAGNITUDE = 1L << 53;

    private static final long MAX_MAGNITUDE_OF_ROW = 1L << 31;

    private final SessionLocal session;
    private final ResultCursor results;
    private final Function<byte[], KeyCursor> scanFrom;
    private final Consumer<Boolean> onEvaluation;
    private Iterator<ResultRow> pending = Collections.emptyIterator();
    private long magnitude;
    /** Replaces {@link #results} when partial sums might change the result of the query. */
    private KeyCursor plainRows;

    private boolean hasResults;
    private boolean hasPlainRows;

    /**
     * @param scanFrom opens a scan without a program, from a key to the end of the range
     * @param onEvaluation learns that the program has run, and whether other rows have come without it. A Store may decline to run it
     */
    ResultRows(
            SessionLocal session,
            ResultCursor results,
            Function<byte[], KeyCursor> scanFrom,
            Consumer<Boolean> onEvaluation) {
        this.onEvaluation = onEvaluation;
        this.session = session;
        this.results = results;
        this.scanFrom = scanFrom;
    }

    /** Returns null after the last row. */
    ResultRow next() {
        while (plainRows == null && !pending.hasNext()) {
            if (!results.next()) {
                return null;
            }
            if (results.result() == null) {
                notePlainRows();
                addMagnitude(MAX_MAGNITUDE_OF_ROW);
                return new ResultRow(results.key(), results.value(), List.of());
            }
            session.checkCanceled();
            take(ProgramResult.decode(results.result()));
        }
        if (plainRows != null) {
            return plainRows.next() ? new ResultRow(plainRows.key(), plainRows.value(), List.of()) : null;
        }
        return pending.next();
    }

    private void take(ProgramResult result) {
        addMagnitude(result.magnitude() + result.rows().size() * MAX_MAGNITUDE_OF_ROW);
        if (result.magnitude() > 0 && !isExact()) {
            notePlainRows();
            plainRows = scanFrom.apply(result.rows().get(0).key());
        } else {
            if (!hasResults) {
                onEvaluation.accept(hasPlainRows);
            }
            hasResults = true;
            pending = result.rows().iterator();
        }
    }

    private void notePlainRows() {
        if (hasResults && !hasPlainRows) {
            onEvaluation.accept(true);
        }
        hasPlainRows = true;
    }

    private void addMagnitude(long more) {
        magnitude = Math.min(magnitude + more, MAX_EXACT_MAGNITUDE + 1);
    }

    /** Whether the sums of all rows so far are the same in every order. */
    boolean isExact() {
        return magnitude <= MAX_EXACT_MAGNITUDE;
    }
}
