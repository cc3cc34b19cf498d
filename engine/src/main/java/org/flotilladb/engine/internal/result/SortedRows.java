package org.flotilladb.engine.internal.result;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.stream.StreamSupport;
import org.h2.engine.SessionLocal;
import org.h2.value.Value;
import org.jspecify.annotations.Nullable;

/**
 * Rows that can be searched by a key. Those that exceed their share of the heap are in a temporary file, and the heap has the keys of
 * some of them. Used by the thread of the session.
 */
final class SortedRows implements AutoCloseable {
    /** A search decodes the rows from one mark on, so these are close together while the heap allows it. Measured as on the heap. */
    private static final long MIN_MARK_DISTANCE_BYTES = 2048;

    private static final long MARK_BYTES = 80;

    /** @param start the number of the row on the heap, or of the block in the file that it begins */
    private record Mark(Value[] key, int start) {}

    private final SessionLocal session;
    private final int[] keyColumns;
    private final List<Mark> marks = new ArrayList<>();
    private List<Value[]> onHeap = List.of();
    private @Nullable ResultFile file;
    private ResultFile.@Nullable Run stored;

    /** Takes the rows, which were collected in the {@link #order} of these columns. */
    SortedRows(SessionLocal session, int[] keyColumns, CollectedRows rows) {
        this.session = session;
        this.keyColumns = keyColumns;
        if (rows.areOnHeap()) {
            onHeap = new ArrayList<>();
            rows.drainTo(row -> {
                marks.add(new Mark(keyOf(row, keyColumns), onHeap.size()));
                onHeap.add(row);
            });
            return;
        }
        ResultFile written = new ResultFile(rows.format());
        ResultFile.Run run = written.new Run();
        long shares = rows.sizeBytes() / HeapShare.of(session).maxBytes();
        long[] untilMarkBytes = {0};
        try {
            rows.drainTo(row -> {
                if (untilMarkBytes[0] <= 0) {
                    Value[] key = keyOf(row, keyColumns);
                    marks.add(new Mark(key, run.end().blockCount()));
                    untilMarkBytes[0] =
                            Math.max(MIN_MARK_DISTANCE_BYTES, shares * (MARK_BYTES + RowFormat.sizeBytes(key)));
                }
                untilMarkBytes[0] -= RowFormat.sizeBytes(row);
                run.add(row);
            });
            stored = run.end();
            file = written;
        } finally {
            if (file == null) {
                written.close();
            }
        }
    }

    static Comparator<Value[]> order(SessionLocal session, int[] keyColumns) {
        return (a, b) -> {
            int order = 0;
            for (int i = 0; i < keyColumns.length && order == 0; i++) {
                order = session.compare(a[keyColumns[i]], b[keyColumns[i]]);
            }
            return order;
        };
    }

    private static Value[] keyOf(Value[] row, int[] keyColumns) {
        Value[] key = new Value[keyColumns.length];
        Arrays.setAll(key, i -> row[keyColumns[i]]);
        return key;
    }

    /** Returns the rows between two keys, including these. A bound may lack the last columns of the key. */
    Iterator<Value[]> between(Value[] low, Value[] high) {
        int below = 0;
        for (int above = marks.size(); above - below > 1; ) {
            int middle = (below + above) >>> 1;
            if (compare(marks.get(middle).key, low) < 0) {
                below = middle;
            } else {
                above = middle;
            }
        }
        Iterator<Value[]> rest = stored == null ? onHeap.listIterator(below) : stored.iterator(marks.get(below).start);
        return StreamSupport.stream(Spliterators.spliteratorUnknownSize(rest, Spliterator.ORDERED), false)
                .dropWhile(row -> compare(keyOf(row, keyColumns), low) < 0)
                .takeWhile(row -> compare(keyOf(row, keyColumns), high) <= 0)
                .iterator();
    }

    private int compare(Value[] key, Value[] bound) {
        int order = 0;
        for (int i = 0; i < bound.length && order == 0; i++) {
            order = session.compare(key[i], bound[i]);
        }
        return order;
    }

    @Override
    public void close() {
        if (file != null) {
            file.close();
        }
    }
}
