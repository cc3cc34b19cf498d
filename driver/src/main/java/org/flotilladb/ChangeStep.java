package org.flotilladb;

import static org.flotilladb.ChangePages.KEY;
import static org.flotilladb.ChangePages.KIND;
import static org.flotilladb.ChangePages.NEW_ROW;
import static org.flotilladb.ChangePages.OFFSET;
import static org.flotilladb.ChangePages.OLD_ROW;
import static org.flotilladb.ChangePages.POSITION;
import static org.flotilladb.ChangePages.SCHEMA;
import static org.flotilladb.ChangePages.TABLE;
import static org.flotilladb.ChangePages.TRANSACTION;

import java.sql.SQLException;
import java.time.Instant;
import java.util.Comparator;
import java.util.PriorityQueue;
import org.flotilladb.engine.ChangeOffset;
import org.flotilladb.engine.factory.SortedTexts;
import org.flotilladb.engine.keyspace.KeyHistory;

/**
 * The oldest changes after an offset, up to a size. They arrive in pages in the order of their keys, and leave in batches in commit order.
 * A page that has failed can be read again, also on another connection. Used by one thread.
 */
final class ChangeStep implements AutoCloseable {
    /**
     * Each step of a backlog scans the tables, so steps are large. They are in a temporary file, or on the heap if the process cannot
     * create one.
     */
    static final long MAX_CHARS = Math.min(Runtime.getRuntime().maxMemory() / 8, 256 << 20);

    static final long MIN_CHARS = 1 << 20;

    private static final int SAMPLES = 256;

    /** The rows beyond a lowered end stay in the file, up to this multiple of the size. */
    private static final int MAX_GROWTH = 4;

    /** A scan ends at a DDL statement, and the next one opens another catalog. */
    private static final int MAX_SCANS = 16;

    private final ChangeOffset from;
    private final long sampleChars;

    /** Each of these positions stands for a share of the size. The highest one comes first. */
    private final PriorityQueue<String> samples = new PriorityQueue<>(Comparator.reverseOrder());

    private SortedTexts rows = new SortedTexts(ChangePages.COLUMNS);
    private long chars;
    private long clockOffsetMs;
    private boolean hasSurplus;

    /** Null for now, until the first page has named it. */
    private ChangeOffset end;

    private int scans;
    private ChangeOffset scanFrom;
    private ChangeOffset scanEnd;

    /** Null between two scans. */
    private String cursor;

    private boolean isBehind;
    private boolean isComplete;

    /**
     * @param to null for now
     * @param maxChars only a single transaction makes the step larger
     */
    ChangeStep(ChangeOffset from, ChangeOffset to, long maxChars) {
        this.from = from;
        this.scanFrom = from;
        this.end = to == null ? null : to.with("");
        this.sampleChars = Math.max(1, maxChars / SAMPLES);
    }

    ChangeOffset from() {
        return from;
    }

    ChangeOffset end() {
        return end;
    }

    /** Whether all pages are added. */
    boolean isComplete() {
        return isComplete;
    }

    boolean isEmpty() {
        return chars == 0;
    }

    /** Whether the step ends before the moment that was requested. */
    boolean isBehind() {
        return isBehind;
    }

    ChangePages.Page nextPage(ChangePages pages) throws SQLException {
        ChangeOffset to = cursor != null && scanEnd.compareTo(end) < 0 ? scanEnd : end;
        return pages.read(scanFrom, to == null ? null : to.position(), cursor);
    }

    /** @throws SQLException if the temporary file cannot be written. The step is then useless */
    void add(ChangePages.Page page) throws SQLException {
        end = end == null ? new ChangeOffset(page.to(), "") : end;
        for (String[] row : page.rows()) {
            if (isWithin(row)) {
                rows.add(row);
                count(row);
            }
        }
        cursor = page.cursor();
        clockOffsetMs = page.clockOffsetMs();
        scanEnd = page.end();
        if (cursor == null) {
            scanFrom = scanEnd;
            isComplete = !from.isStarting() && scanFrom.compareTo(end) >= 0;
            if (!isComplete && (from.isStarting() || ++scans == MAX_SCANS)) {
                end = scanFrom;
                isBehind = true;
                isComplete = true;
            }
        }
        if (hasSurplus && !isComplete && chars > MAX_GROWTH * SAMPLES * sampleChars) {
            beginAgain();
        }
    }

    private boolean isWithin(String[] row) {
        return row[POSITION].compareTo(end.position()) <= 0;
    }

    /** Lowers the end so far that the rows up to it have about the size of a step. The rows of a start come one page at a time. */
    private void count(String[] row) {
        long samplesBefore = chars / sampleChars;
        for (String text : row) {
            chars += text == null ? 0 : text.length();
        }
        for (long i = samplesBefore; i < chars / sampleChars && !from.isStarting(); i++) {
            samples.add(row[POSITION]);
            if (samples.size() > SAMPLES) {
                hasSurplus |= !samples.remove().equals(samples.element());
                isBehind = true;
                end = new ChangeOffset(samples.element(), "");
            }
        }
    }

    private void beginAgain() {
        rows.close();
        rows = new SortedTexts(ChangePages.COLUMNS);
        samples.clear();
        chars = 0;
        hasSurplus = false;
        scans = 0;
        scanFrom = from;
        cursor = null;
    }

    /** Passes the changes of a complete step. */
    <E extends Exception> void deliver(int maxChanges, ChangeBatches.Receiver<E> receiver) throws E {
        ChangeBatches<E> batches = new ChangeBatches<>(from, maxChanges, receiver);
        for (String[] row = rows.next(); row != null && isWithin(row); row = rows.next()) {
            batches.add(change(row), ChangeOffset.parse(row[OFFSET]));
        }
        batches.finish(end);
    }

    private Changes.Change change(String[] row) {
        return new Changes.Change(
                row[POSITION],
                timeOf(row[POSITION], clockOffsetMs),
                Long.parseLong(row[TRANSACTION]),
                row[SCHEMA],
                row[TABLE],
                Changes.Kind.valueOf(row[KIND]),
                row[KEY],
                row[OLD_ROW],
                row[NEW_ROW]);
    }

    static Instant timeOf(String position, long clockOffsetMs) {
        return Instant.ofEpochMilli(
                KeyHistory.timeMs(ChangeOffset.parse(position).timestamp()) - clockOffsetMs);
    }

    @Override
    public void close() {
        rows.close();
    }
}
