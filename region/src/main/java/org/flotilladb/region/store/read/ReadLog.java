package org.flotilladb.region.store.read;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.LocalReads;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.LocalReads.Read;
import org.flotilladb.region.store.mvcc.KeySpan;
import org.jspecify.annotations.Nullable;

/**
 * The results that a statement has received. The statement may continue at a later moment at which they are the same. A
 * statement that reads more than the log holds stays at its moment. Not thread-safe.
 */
final class ReadLog {
    private static final int MAX_ROWS = 16_384;
    private static final int MAX_BYTES = 4 << 20;
    private static final int COUNT_ROWS = 2048;

    private interface Result {
        /** False also if the moment refuses the read. */
        boolean isSameAt(NewestMoment moment);
    }

    private record Value(byte[] key, boolean peeks, byte @Nullable [] value) implements Result {
        @Override
        public boolean isSameAt(NewestMoment moment) {
            Read now = moment.get(key, peeks);
            return now != Read.NOT_SERVED && Arrays.equals(now.value(), value);
        }
    }

    /** All rows of a span, in the order of the scan. */
    private record Rows(KeySpan span, boolean reverse, List<Pair> rows) implements Result {
        @Override
        public boolean isSameAt(NewestMoment moment) {
            int found = 0;
            for (KeySpan rest = span; ; ) {
                Page page = moment.scan(rest, false, rows.size() - found + 1, MAX_BYTES);
                for (Pair row : page.rows()) {
                    if (found == rows.size() || !isSame(row, rows.get(reverse ? rows.size() - 1 - found : found))) {
                        return false;
                    }
                    found++;
                }
                if (page.resumeKey() == null) {
                    return page != Page.NOT_SERVED && found == rows.size();
                }
                rest = new KeySpan(page.resumeKey(), span.end());
            }
        }

        private static boolean isSame(Pair one, Pair other) {
            return Arrays.equals(one.key(), other.key()) && Arrays.equals(one.value(), other.value());
        }
    }

    private record Count(KeySpan span, int rows) implements Result {
        @Override
        public boolean isSameAt(NewestMoment moment) {
            long found = 0;
            for (KeySpan rest = span; ; ) {
                Page page = moment.scan(rest, false, MAX_ROWS, LocalReads.ONLY_COUNT);
                found += page.rows().size();
                if (page.resumeKey() == null) {
                    return page != Page.NOT_SERVED && found == rows;
                }
                rest = new KeySpan(page.resumeKey(), span.end());
            }
        }
    }

    private final List<Result> results = new ArrayList<>(16);
    private long rowCount;
    private long sizeBytes;

    void add(byte[] key, boolean peeks, Read read) {
        if (fits(1, key.length + (read.value() == null ? 0 : read.value().length))) {
            results.add(new Value(key, peeks, read.value()));
        }
    }

    void add(KeySpan requested, boolean reverse, Page page, boolean isCount) {
        long pageBytes = 0;
        for (int i = 0; !isCount && !isFull() && i < page.rows().size(); i++) {
            pageBytes += page.rows().get(i).key().length + page.rows().get(i).value().length;
        }
        // To repeat a count takes no longer than to repeat a page, however many blocks it has added up.
        if (fits(Math.max(1, Math.min(page.rows().size(), isCount ? COUNT_ROWS : Integer.MAX_VALUE)), pageBytes)) {
            byte[] resume = page.resumeKey();
            KeySpan covered = resume == null
                    ? requested
                    : reverse ? new KeySpan(resume, requested.end()) : new KeySpan(requested.start(), resume);
            results.add(isCount ? new Count(covered, page.rows().size()) : new Rows(covered, reverse, page.rows()));
        }
    }

    private boolean fits(int rows, long bytes) {
        rowCount += rows;
        sizeBytes += bytes;
        return !isFull();
    }

    boolean isFull() {
        return rowCount > MAX_ROWS || sizeBytes > MAX_BYTES;
    }

    /** Repeats all reads. Returns false if one has another result, or if the moment refuses it. */
    boolean isSameAt(NewestMoment moment) {
        return !isFull() && results.stream().allMatch(result -> result.isSameAt(moment));
    }
}
