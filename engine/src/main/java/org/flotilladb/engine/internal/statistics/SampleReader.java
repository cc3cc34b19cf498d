package org.flotilladb.engine.internal.statistics;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import org.flotilladb.engine.internal.statistics.TableSample.Picked;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeyTransaction;

/** Reads a {@link TableSample} with few requests. The same rows give the same sample. For one use. */
public final class SampleReader {
    private static final int ROWS = 4096;
    private static final int MAX_BYTES = 2 << 20;
    private static final int FIRST_BATCH = 32;
    /** If fewer of the numbers between the first and the last row exist, guessing them takes too long. */
    private static final int MAX_NUMBERS_FOR_EACH_ROW = 8;

    private static final int BLOCK_ROWS = 32;

    private final KeyTransaction reader;
    private final byte[] prefix;
    private final Random random = new Random(0);
    private final List<Picked> picked = new ArrayList<>();
    private long sizeBytes;

    /** @param prefix that of the table's rows */
    public SampleReader(KeyTransaction reader, byte[] prefix) {
        this.reader = reader;
        this.prefix = prefix;
    }

    public TableSample read(long expectedRows, TableSample.Decoder decoder) {
        double rows = expectedRows <= ROWS ? readAll() : -1;
        boolean isExact = rows >= 0;
        if (rows < 0) {
            rows = readRandomNumbers();
        }
        if (rows < 0) {
            rows = readBlocks(expectedRows);
        }
        Collections.shuffle(picked, random);
        // Where the two roughly agree, the statistics are more exact.
        boolean corrects = isExact || Math.abs(rows - expectedRows) > expectedRows / 4.0;
        return new TableSample(List.copyOf(picked), corrects ? rows - expectedRows : 0, decoder);
    }

    /** Like the other ways, returns the rows of the table, or -1 if this way does not suit it. */
    private double readAll() {
        KeyCursor cursor = reader.scan(prefix, KeyBytes.after(prefix), false, ROWS);
        while (cursor.next()) {
            if (isFull()) {
                return startAgain();
            }
            pick(cursor.value(), picked.size());
        }
        return picked.size();
    }

    private double readRandomNumbers() {
        Long first = TableSampler.outermost(reader, prefix, false, Long.MAX_VALUE);
        Long last = TableSampler.outermost(reader, prefix, true, Long.MAX_VALUE);
        if (first == null || last == null) {
            return 0;
        }
        long numbers = last - first + 1;
        Set<Long> tried = new HashSet<>();
        // The last untried numbers would take long to find.
        for (int batch = FIRST_BATCH; numbers > 0 && !isFull() && tried.size() < numbers / 2; ) {
            List<byte[]> keys = new ArrayList<>();
            while (keys.size() < batch && tried.size() < numbers / 2) {
                long number = first + Math.floorMod(random.nextLong(), numbers);
                if (tried.add(number)) {
                    keys.add(KeyBytes.withSigned(prefix, number));
                }
            }
            reader.getAll(keys).stream().filter(Objects::nonNull).forEach(row -> pick(row, picked.size()));
            if (tried.size() > MAX_NUMBERS_FOR_EACH_ROW * picked.size()) {
                return startAgain();
            }
            long missing = Math.min(ROWS - picked.size(), (MAX_BYTES - sizeBytes) * picked.size() / sizeBytes + 1);
            batch = (int) Math.max(1, Math.min(missing * tried.size() / picked.size(), 16L * batch));
        }
        return tried.isEmpty() ? -1 : (double) numbers * picked.size() / tried.size();
    }

    private double readBlocks(long expectedRows) {
        long rows = new TableSampler(new TableSampler.Source() {
                    private int block;

                    @Override
                    public void read(long first, int rowCount, TableSampler.Visitor visitor) {
                        KeyCursor cursor = reader.scan(
                                KeyBytes.withSigned(prefix, first), KeyBytes.after(prefix), false, rowCount);
                        block++;
                        for (int i = 0; cursor.next(); i++) {
                            long number = KeyBytes.signedAt(cursor.key(), prefix.length);
                            if (i < BLOCK_ROWS && !isFull() && seen.add(number)) {
                                pick(cursor.value(), block);
                            }
                            if (!visitor.visit(
                                    new TableSampler.SampledRow(number, new long[0], cursor.value().length))) {
                                return;
                            }
                        }
                    }

                    private final Set<Long> seen = new HashSet<>();

                    @Override
                    public Long last(long highest) {
                        return TableSampler.outermost(reader, prefix, true, highest);
                    }
                })
                .estimate();
        // The sampler overestimates some distributions of numbers.
        return Math.min(rows, Math.max(2 * expectedRows, picked.size()));
    }

    private boolean isFull() {
        return picked.size() >= ROWS || sizeBytes >= MAX_BYTES;
    }

    private void pick(byte[] row, int block) {
        picked.add(new Picked(row, block));
        sizeBytes += row.length;
    }

    private double startAgain() {
        picked.clear();
        sizeBytes = 0;
        return -1;
    }
}
