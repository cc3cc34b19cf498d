package org.flotilladb.engine.internal.activity;

import java.util.stream.LongStream;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;

/** The sums over executions of a statement. Immutable. */
public record StatementTotals(
        long calls, long totalNs, long maxNs, long rows, long requests, long localCalls, long errors, long conflicts) {
    public static final StatementTotals NONE = new StatementTotals(0, 0, 0, 0, 0, 0, 0, 0);

    public StatementTotals plus(StatementTotals other) {
        return new StatementTotals(
                calls + other.calls,
                totalNs + other.totalNs,
                Math.max(maxNs, other.maxNs),
                rows + other.rows,
                requests + other.requests,
                localCalls + other.localCalls,
                errors + other.errors,
                conflicts + other.conflicts);
    }

    void write(RowWriter out) {
        LongStream.of(calls, totalNs, maxNs, rows, requests, localCalls, errors, conflicts)
                .forEach(out::number);
    }

    static StatementTotals read(RowReader in) {
        return new StatementTotals(
                in.number(), in.number(), in.number(), in.number(), in.number(), in.number(), in.number(), in.number());
    }
}
