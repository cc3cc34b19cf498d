package org.flotilladb.engine.internal.result;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.Predicate;
import org.h2.engine.SessionLocal;
import org.h2.value.Value;
import org.jspecify.annotations.Nullable;

/** Sorts more rows than fit on the heap, by merging sorted runs. Equal rows keep their order. Used by the thread of the session. */
final class RowSorter implements AutoCloseable {
    private static final int MAX_MERGED_RUNS = 64;

    private record Head(Value[] row, int run, Iterator<Value[]> rest) {}

    private final SessionLocal session;
    private final HeapShare share;
    private final Comparator<Value[]> order;
    private final @Nullable Comparator<Value[]> identity;
    private final long maxRows;
    private final ResultFile file;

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
        this.session = session;
        this.share = HeapShare.of(session);
        this.order = order;
        this.identity = identity;
        this.maxRows = maxRows;
        this.file = new ResultFile(format);
    }

    /** Returns true, because each row may be the first. */
    boolean add(Value[] row) {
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
        ResultFile.Run run = file.new Run();
        merge(parts, row -> {
            run.add(row);
            return true;
        });
        return run.end();
    }

    /** Passes the rows in their order, until the receiver returns false. */
    void drainTo(Predicate<Value[]> receiver) {
        sortBuffer();
        runs.add(buffer);
        // A merge has a block and a row of each run on the heap.
        int width = (int) Math.max(2, Math.min(MAX_MERGED_RUNS, share.maxBytes() / (2L * file.largestBlockBytes())));
        while (runs.size() > width) {
            List<Iterable<Value[]>> longer = new ArrayList<>();
            for (int from = 0; from < runs.size(); from += width) {
                longer.add(write(runs.subList(from, Math.min(from + width, runs.size()))));
            }
            runs = longer;
        }
        merge(runs, receiver);
    }

    private void merge(List<Iterable<Value[]>> parts, Predicate<Value[]> receiver) {
        PriorityQueue<Head> heads =
                new PriorityQueue<>(Comparator.comparing(Head::row, order).thenComparingInt(Head::run));
        for (int i = 0; i < parts.size(); i++) {
            advance(heads, i, parts.get(i).iterator());
        }
        Value[] last = null;
        for (long seen = 0, passed = 0; passed < maxRows && !heads.isEmpty(); seen++) {
            if ((seen & 1023) == 0) {
                session.checkCanceled();
            }
            Head head = heads.remove();
            if (identity == null || last == null || identity.compare(last, head.row) != 0) {
                last = head.row;
                passed++;
                if (!receiver.test(last)) {
                    return;
                }
            }
            advance(heads, head.run, head.rest);
        }
    }

    private static void advance(PriorityQueue<Head> heads, int run, Iterator<Value[]> rest) {
        if (rest.hasNext()) {
            heads.add(new Head(rest.next(), run, rest));
        }
    }

    @Override
    public void close() {
        file.close();
    }
}
