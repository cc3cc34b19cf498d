package org.flotilladb.engine.internal.pushdown;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.engine.internal.codec.RowReader;
import org.h2.value.Value;

/**
 * The decoded result of a {@link ProgramRun}.
 *
 * @param magnitude the sum of the absolute values of all INTEGER and smaller numbers in partial sums
 * @param rows in key order, unless the program has an order
 */
record ProgramResult(long magnitude, List<ResultRow> rows) {
    /** @param others for each aggregate of the program, its state for further rows of the same group; may be empty */
    record ResultRow(byte[] key, byte[] value, List<Partial> others) {}

    /** @param value the sum, minimum or maximum of {@code count} values that are not NULL */
    record Partial(long count, Value value) {}

    static ProgramResult decode(byte[] bytes) {
        RowReader in = new RowReader(bytes);
        long magnitude = in.number();
        List<ResultRow> rows = new ArrayList<>();
        for (int rowsLeft = in.count(); rowsLeft > 0; rowsLeft--) {
            byte[] key = in.block();
            byte[] value = in.block();
            List<Partial> others = new ArrayList<>();
            for (int left = in.count(); left > 0; left--) {
                long count = in.number();
                others.add(new Partial(count, ProgramValues.readTrusted(in)));
            }
            rows.add(new ResultRow(key, value, others));
        }
        return new ProgramResult(magnitude, rows);
    }
}
