package org.flotilladb.driver.keyspace;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.base.threads.Mishaps;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.buffer.BufferCursor;
import org.flotilladb.region.client.buffer.WriteBuffer;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.LateTimestamps;
import org.flotilladb.region.runtime.LocalReads;
import org.flotilladb.region.runtime.LocalReads.Page;

/**
 * Scans committed rows and merges them with the writes of the transaction: those at the start of the scan or at a
 * savepoint position. Pages start small and grow. All pages have the same read timestamp. Used by one thread.
 */
final class MergedCursor implements KeyCursor {
    private static final int FIRST_PAGE_ROWS = 32;
    /** A request costs as much as a hundred rows. */
    private static final int FIRST_REMOTE_PAGE_ROWS = 128;

    private static final int MAX_PAGE_ROWS = 2048;
    private static final int BULK_PAGE_ROWS = 4096;
    private static final int MAX_PAGE_BYTES = 1 << 20;

    private final MeasuredCalls calls;
    private final Transaction transaction;
    private final long readTs;
    private final boolean reverse;
    private final int firstRows;
    private final boolean isBulk;
    /** The position at the next row that the transaction has written; null if there is none. */
    private BufferCursor own;

    private byte[] start;
    private byte[] end;
    private List<Pair> page = List.of();
    private int pageAt;
    private int pageRows;
    private boolean ended;
    /** The next page, if it was requested ahead. */
    private CompletableFuture<Page> ahead;

    /** After a mishap, that page may never come. */
    private long aheadEpoch;

    /** The caller has said that the next page is all that it needs. */
    private boolean needsOnePage;

    private byte[] key;
    private byte[] value;

    MergedCursor(
            MeasuredCalls calls,
            Transaction transaction,
            long readTs,
            byte[] start,
            byte[] end,
            boolean reverse,
            int limitHint,
            long savepoint) {
        this.calls = calls;
        this.transaction = transaction;
        this.readTs = readTs;
        this.start = start;
        this.end = end;
        this.reverse = reverse;
        this.firstRows = transaction.client().hasLocalNode() ? FIRST_PAGE_ROWS : FIRST_REMOTE_PAGE_ROWS;
        this.isBulk = limitHint == KeyTransaction.BULK;
        this.needsOnePage = limitHint > 0 && limitHint <= MAX_PAGE_ROWS;
        this.pageRows = isBulk ? BULK_PAGE_ROWS : limitHint > 0 ? Math.min(limitHint, MAX_PAGE_ROWS) : firstRows;
        this.own = own(transaction.buffer(), start, end, reverse, savepoint);
    }

    private static BufferCursor own(WriteBuffer buffer, byte[] start, byte[] end, boolean reverse, long savepoint) {
        if (buffer.isEmpty()) {
            return null;
        }
        BufferCursor own =
                savepoint < 0 ? buffer.scan(start, end, reverse) : buffer.scan(start, end, reverse, savepoint);
        return own.next() ? own : null;
    }

    @Override
    public boolean next() {
        while (true) {
            Pair committed = committed();
            if (committed == null && own == null) {
                return false;
            }
            int order = committed == null ? 1 : own == null ? -1 : compare(committed.key(), own.key());
            if (order < 0) {
                pageAt++;
                key = committed.key();
                value = committed.value();
                return true;
            }
            key = own.key();
            value = own.value();
            own = own.next() ? own : null;
            if (order == 0) {
                pageAt++;
            }
            if (value != null) {
                return true;
            }
        }
    }

    @Override
    public boolean nextFrom(byte[] from) {
        while (own != null && Arrays.compareUnsigned(own.key(), from) < 0) {
            own = own.next() ? own : null;
        }
        boolean usedOneRow = pageAt <= 1;
        skipInPage(from);
        if (pageAt == page.size() && ahead != null && !usedOneRow) {
            // The key is probably in the page that is already requested.
            committed();
            skipInPage(from);
            usedOneRow = true;
        }
        if (pageAt == page.size() && !ended && Arrays.compareUnsigned(start, from) < 0) {
            start = from;
            ended = end != null && Arrays.compareUnsigned(from, end) >= 0;
            ahead = null;
            // A larger page would be skipped as well.
            pageRows = usedOneRow ? firstRows : pageRows;
        }
        return next();
    }

    @Override
    public int skip() {
        if (own != null) {
            return next() ? 1 : 0;
        }
        if (!hasCommitted(LocalReads.ONLY_COUNT)) {
            return 0;
        }
        int skipped = page.size() - pageAt;
        pageAt = page.size();
        return skipped;
    }

    private void skipInPage(byte[] from) {
        while (pageAt < page.size() && Arrays.compareUnsigned(page.get(pageAt).key(), from) < 0) {
            pageAt++;
        }
    }

    private int compare(byte[] a, byte[] b) {
        int order = Arrays.compareUnsigned(a, b);
        return reverse ? -order : order;
    }

    private Pair committed() {
        return hasCommitted(pageBytes()) ? page.get(pageAt) : null;
    }

    private int pageBytes() {
        return isBulk ? LocalReads.BULK_BYTES : MAX_PAGE_BYTES;
    }

    /** @param localBytes the size of a page from the Store of this process */
    private boolean hasCommitted(int localBytes) {
        while (pageAt >= page.size()) {
            if (ended) {
                return false;
            }
            ahead = aheadEpoch == Mishaps.epoch() ? ahead : null;
            Page next = ahead != null
                    ? calls.await(ahead)
                    : transaction.tryScan(start, end, reverse, pageRows, localBytes, readTs);
            boolean isLocal = ahead == null && next != Page.NOT_SERVED;
            if (next == Page.NOT_SERVED) {
                next = calls.read(transaction, this::requestPage);
            }
            page = next.rows();
            pageAt = 0;
            pageRows = isBulk ? pageRows : Math.min(MAX_PAGE_ROWS, Math.max(firstRows, pageRows * 4));
            if (next.resumeKey() == null) {
                ended = true;
            } else if (reverse) {
                end = next.resumeKey();
            } else {
                start = next.resumeKey();
            }
            if (page.isEmpty() && !ended) {
                calls.checkCanceled();
            }
            aheadEpoch = Mishaps.epoch();
            ahead = ended || needsOnePage || !transaction.mayScanAhead() ? null : readAhead(isLocal);
            needsOnePage = false;
        }
        return true;
    }

    /** Returns null if the next page is not worth it. */
    private CompletableFuture<Page> readAhead(boolean wasLocal) {
        boolean hasTimestamp = readTs != Transaction.NEWEST && readTs != LateTimestamps.PENDING;
        if (isBulk && hasTimestamp && transaction.client().hasLocalNode()) {
            // A page takes much longer than the start of a thread, and so no pool outlives the database.
            // The position does not change before the page has arrived, unless nextFrom drops that page.
            return Workers.onOwnThread("flotilla-read-ahead", this::requestPage).thenCompose(read -> read);
        }
        // A scan that has come so far will probably continue.
        return !wasLocal && pageRows >= MAX_PAGE_ROWS ? requestPage() : null;
    }

    private CompletableFuture<Page> requestPage() {
        return transaction.scan(start, end, reverse, pageRows, pageBytes(), readTs);
    }

    @Override
    public byte[] key() {
        return key;
    }

    @Override
    public byte[] value() {
        return value;
    }
}
