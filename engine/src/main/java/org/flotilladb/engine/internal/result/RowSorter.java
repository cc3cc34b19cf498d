package org.flotilladb.engine.internal.result;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.Predicate;
import org.h2.engine.SessionLocal;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.jspecify.annotations.Nullable;

/** Sorts more rows than fit on the heap, by merging sorted runs. Equal rows keep their order. Used by the thread of the session. */
public final class RowSorter implements AutoCloseable {
    private static final int MAX_MERGED_RUNS = 64;

    private record Head(Value[] row, int run, Iterator<Value[]> rest) {}

    private final Runnable checkCanceled;
    private final HeapShare share;
    private final Comparator<Value[]> order;
    private final @Nullable Comparator<Value[]> identity;
    private final long maxRows;
    private final RowFormat format;

    /** Null until a run is written. */
    private @Nullable ResultFile file;

    private List<Value[]> buffer = new ArrayList<>();
    private long bufferBytes;
    private List<Iterable<Value[]>> runs = new ArrayList<>();

    /**
     * @param identity if not null, only the first of rows that it finds equal is kept; the order must bring them together
     * @param maxRows later rows are not needed
     */
    RowSorter(
            SessionLocal session,
            RowFormat format,
            Comparator<Value[]> order,
            @Nullable Comparator<Value[]> identity,
            long maxRows) {
        this(HeapShare.of(session), session::checkCanceled, format, order, identity, maxRows);
    }

    RowSorter(
            HeapShare share,
            Runnable checkCanceled,
            RowFormat format,
            Comparator<Value[]> order,
            @Nullable Comparator<Value[]> identity,
            long maxRows) {
        this.checkCanceled = checkCanceled;
        this.share = share;
        this.order = order;
        this.identity = identity;
        this.maxRows = maxRows;
        this.format = format;
    }

    /** For rows of texts outside of a session, which are ordered by their first one. */
    public static RowSorter ofTexts(int columns) {
        TypeInfo[] types = new TypeInfo[columns];
        Arrays.fill(types, TypeInfo.TYPE_VARCHAR);
        Comparator<Value[]> order = Comparator.comparing(row -> row[0].getString());
        return new RowSorter(HeapShare.ANY_ROWS, () -> {}, new RowFormat(null, types), order, null, Long.MAX_VALUE);
    }

    /** Returns true, because each row may be the first. */
    public boolean add(Value[] row) {
        buffer.add(row);
        bufferBytes += RowFormat.sizeBytes(row);
        if (share.isExceeded(buffer.size(), bufferBytes)) {
            sortBuffer();
            if (share.isExceeded(2L * buffer.size(), 2 * bufferBytes)) {
                runs.add(write(List.of(buffer)));
                buffer = new ArrayList<>();
                bufferBytes = 0;
            }
        }
        return true;
    }

    private void sortBuffer() {
        buffer.sort(order);
        List<Value[]> all = buffer;
        buffer = new ArrayList<>();
        bufferBytes = 0;
        merge(List.of(all), row -> {
            bufferBytes += RowFormat.sizeBytes(row);
            return buffer.add(row);
        });
    }

    private ResultFile.Run write(List<Iterable<Value[]>> parts) {
        file = file == null ? new ResultFile(format) : file;
        ResultFile.Run run = file.new Run();
        merge(parts, row -> {
            run.add(row);
            return true;
        });
        return run.end();
    }

    /** Passes the rows in their order, until the receiver returns false. */
    void drainTo(Predicate<Value[]> receiver) {
        merge(lastRuns(), receiver);
    }

    /** Like {@link #drainTo}, for a sorter that omits no rows. */
    public Iterator<Value[]> sorted() {
        return new Merge(lastRuns());
    }

    /** Merges runs until one more merge gives the result. */
    private List<Iterable<Value[]>> lastRuns() {
        sortBuffer();
        runs.add(buffer);
        if (file == null) {
            return runs;
        }
        // A merge has a block and a row of each run on the heap.
        int width = (int) Math.max(2, Math.min(MAX_MERGED_RUNS, share.maxBytes() / (2L * file.largestBlockBytes())));
        while (runs.size() > width) {
            List<Iterable<Value[]>> longer = new ArrayList<>();
            for (int from = 0; from < runs.size(); from += width) {
                longer.add(write(runs.subList(from, Math.min(from + width, runs.size()))));
            }
            runs = longer;
        }
        return runs;
    }

    private void merge(List<Iterable<Value[]>> parts, Predicate<Value[]> receiver) {
        Merge rows = new Merge(parts);
        Value[] last = null;
        for (long seen = 0, passed = 0; passed < maxRows && rows.hasNext(); seen++) {
            if ((seen & 1023) == 0) {
                checkCanceled.run();
            }
            Value[] row = rows.next();
            if (identity == null || last == null || identity.compare(last, row) != 0) {
                last = row;
                passed++;
                if (!receiver.test(last)) {
                    return;
                }
            }
        }
    }

    private final class Merge implements Iterator<Value[]> {
        private final PriorityQueue<Head> heads =
                new PriorityQueue<>(Comparator.comparing(Head::row, order).thenComparingInt(Head::run));

        Merge(List<Iterable<Value[]>> parts) {
            for (int i = 0; i < parts.size(); i++) {
                advance(i, parts.get(i).iterator());
            }
        }

        private void advance(int run, Iterator<Value[]> rest) {
            if (rest.hasNext()) {
                heads.add(new Head(rest.next(), run, rest));
            }
        }

        @Override
        public boolean hasNext() {
            return !heads.isEmpty();
        }

        @Override
        public Value[] next() {
            Head head = heads.remove();
            advance(head.run, head.rest);
            return head.row;
        }
    }

    @Override
    public void close() {
        if (file != null) {
            file.close();
        }
    }
}
