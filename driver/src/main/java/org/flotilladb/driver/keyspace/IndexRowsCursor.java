package org.flotilladb.driver.keyspace;

import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.TreeMap;
import org.flotilladb.engine.keyspace.ReferenceCursor;
import org.flotilladb.region.client.PushdownReads;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.read.PushdownPage;
import org.flotilladb.region.runtime.KvReader.Pair;

/** Scans index entries, and receives with them those of their rows that the same Store can read. Used by one thread. */
final class IndexRowsCursor implements ReferenceCursor {
    private static final int FIRST_PAGE_ENTRIES = 128;
    /** A row costs the Store much more than an entry, and the caller may need only a few. */
    private static final int FIRST_PAGE_ROWS = 32;

    private static final int PAGE_ENTRIES = 512;
    private static final int MAX_PAGE_BYTES = 1 << 20;

    private final MeasuredCalls calls;
    private final Transaction transaction;
    private final PushdownReads reads;
    private final byte[] end;
    private final byte[] rowPrefix;
    private final int limitHint;
    private final TreeMap<byte[], byte[]> rows = new TreeMap<>(Arrays::compareUnsigned);
    /** The start of the next page; null at the end. */
    private byte[] from;

    private Iterator<Pair> entries = Collections.emptyIterator();
    private Pair entry;

    IndexRowsCursor(
            MeasuredCalls calls,
            Transaction transaction,
            PushdownReads reads,
            byte[] start,
            byte[] end,
            byte[] rowPrefix,
            int limitHint) {
        this.calls = calls;
        this.limitHint = Math.min(limitHint, PAGE_ENTRIES);
        this.transaction = transaction;
        this.reads = reads;
        this.from = start;
        this.end = end;
        this.rowPrefix = rowPrefix;
    }

    @Override
    public boolean next() {
        while (!entries.hasNext()) {
            if (from == null) {
                return false;
            }
            calls.checkCanceled();
            fetchPage();
        }
        entry = entries.next();
        return true;
    }

    private void fetchPage() {
        int limit = entry != null ? PAGE_ENTRIES : limitHint > 0 ? limitHint : FIRST_PAGE_ENTRIES;
        int maxRows = entry != null || limitHint > 0 ? limit : FIRST_PAGE_ROWS;
        PushdownPage content =
                calls.await(reads.scanWithReferenced(from, end, limit, MAX_PAGE_BYTES, rowPrefix, maxRows));
        byte[] resumeKey = content.page().resumeKey();
        reads.markRead(from, resumeKey == null ? end : resumeKey);
        from = resumeKey;
        entries = content.page().rows().iterator();
        rows.clear();
        content.referenced().forEach(row -> rows.put(row.key(), row.value()));
    }

    @Override
    public byte[] referenced() {
        byte[] key = Arrays.copyOf(rowPrefix, rowPrefix.length + entry.value().length);
        System.arraycopy(entry.value(), 0, key, rowPrefix.length, entry.value().length);
        byte[] row = rows.get(key);
        if (row == null || transaction.buffer().isWritten(key)) {
            return null;
        }
        transaction.dependOn(key);
        return row;
    }

    @Override
    public byte[] key() {
        return entry.key();
    }

    @Override
    public byte[] value() {
        return entry.value();
    }
}
