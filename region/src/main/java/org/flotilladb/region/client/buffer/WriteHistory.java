package org.flotilladb.region.client.buffer;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.flotilladb.base.TemporaryFile;
import org.flotilladb.base.TemporarySpace;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.region.runtime.KeyBloomFilter;
import org.flotilladb.region.runtime.LateTimestamps;

/**
 * All writes of a transaction, including those that later writes have replaced, because a savepoint may return to them. The recent
 * writes are on the heap, in a log with an index. {@link #spill} moves them to a sorted file. Not thread-safe, except {@link #close} and
 * {@link #size}.
 */
final class WriteHistory {
    /** The memory of a write besides its key and value: the record header, the index entry, and unused space. */
    static final int WRITE_OVERHEAD_BYTES = 40;

    /** So many files of one size become one. Each lookup and each scan asks all files, and each merge copies their writes. */
    private static final int MERGED_FILES = 8;

    private final WriteLog log = new WriteLog();
    private final SortedKeyIndex order = new SortedKeyIndex(log);

    /** From the oldest to the newest. Each has a write that is not undone. Replaced at each change. */
    private volatile List<WriteFile> files = List.of();

    /** The position at which the log begins. */
    private long logStart;

    private long recentBytes;
    private int recentCount;

    /** The keys of the log whose newest record is no mere lock. */
    private int writtenKeys;

    private long indexBytes;
    private long fileBytes;

    /** Incremented when writes move or end, so that open cursors search their place again. */
    private int generation;

    boolean isEmpty() {
        return order.size() == 0 && !isSpilled();
    }

    boolean isSpilled() {
        return !files.isEmpty();
    }

    /** Whether there may be more than locks. Exact unless writes are in files. */
    boolean hasWrites() {
        return writtenKeys > 0 || isSpilled();
    }

    /** The number of keys. Each write in a file counts as one. */
    long size() {
        long size = order.size();
        for (WriteFile file : files) {
            size += file.count();
        }
        return size;
    }

    int recentCount() {
        return recentCount;
    }

    /** The memory that a spill would free. */
    long recentBytes() {
        return recentBytes;
    }

    long heapBytes() {
        return recentBytes + indexBytes;
    }

    long fileBytes() {
        return fileBytes;
    }

    /** The position after the last write. */
    long end() {
        return logStart + log.end();
    }

    void add(byte[] key, MutationKind kind, byte[] value, long forUpdateTs) {
        long previous = order.find(key);
        long position = log.append(kind, key, value, forUpdateTs, previous);
        order.put(key, position);
        count(position, previous, 1);
    }

    /** @param sign 1 for a record that is added, -1 for one that is removed */
    private void count(long position, long previous, int sign) {
        recentCount += sign;
        recentBytes += sign * ((long) log.sizeBytes(position) + WRITE_OVERHEAD_BYTES);
        writtenKeys += WriteBuffer.writes(log.kind(position)) ? sign : 0;
        writtenKeys -= previous != WriteLog.NO_RECORD && WriteBuffer.writes(log.kind(previous)) ? sign : 0;
    }

    /** The newest write of a key, or null. */
    BufferedWrite find(byte[] key) {
        long position = order.find(key);
        if (position != WriteLog.NO_RECORD) {
            return recent(key, position);
        }
        List<WriteFile> all = files;
        long hash = all.isEmpty() ? 0 : KeyBloomFilter.hash(key);
        BufferedWrite found = null;
        for (int i = all.size() - 1; i >= 0 && found == null; i--) {
            found = all.get(i).find(key, hash);
        }
        return found;
    }

    private BufferedWrite recent(byte[] key, long position) {
        return new BufferedWrite(
                key, log.kind(position), log.forUpdateTs(position), logStart + position, () -> log.value(position));
    }

    /** The newest write of each key before a savepoint position. Writes, spills and rollbacks may happen between its steps. */
    final class Cursor {
        private final ScanBounds keys;
        private final long mark;
        private Supplier<BufferedWrite> source;
        private int seenGeneration = generation - 1;
        private byte[] lastKey;

        Cursor(ScanBounds keys, long mark) {
            this.keys = keys;
            this.mark = mark;
        }

        /** Null after the last key. */
        BufferedWrite next() {
            if (seenGeneration != generation) {
                source = newestWrites(lastKey == null ? keys : keys.after(lastKey), mark);
                seenGeneration = generation;
            }
            BufferedWrite write = source.get();
            lastKey = write == null ? lastKey : write.key();
            return write;
        }
    }

    private Supplier<BufferedWrite> newestWrites(ScanBounds keys, long mark) {
        SortedKeyIndex.Iteration sorted = order.new Iteration(keys.from(), keys.reverse());
        Supplier<BufferedWrite> ofLog = isInLog(mark) ? () -> nextRecent(sorted, keys, mark - logStart) : () -> null;
        if (!isSpilled()) {
            return ofLog;
        }
        List<Supplier<BufferedWrite>> sources = new ArrayList<>(List.of(ofLog));
        for (WriteFile file : files) {
            if (file.firstPosition() < mark) {
                sources.add(file.scan(keys, mark));
            }
        }
        return new WriteMerge(sources, keys.reverse())::nextKey;
    }

    private BufferedWrite nextRecent(SortedKeyIndex.Iteration sorted, ScanBounds keys, long markInLog) {
        for (long at = sorted.next(); at != WriteLog.NO_RECORD && !keys.endsBefore(sorted.key()); at = sorted.next()) {
            long position = at;
            while (position >= markInLog) {
                position = log.previous(position);
            }
            if (position != WriteLog.NO_RECORD) {
                return recent(sorted.key(), position);
            }
        }
        return null;
    }

    /** Whether the log has writes before a savepoint position. */
    boolean isInLog(long mark) {
        return mark > logStart;
    }

    /**
     * Undoes the writes from a position on.
     *
     * @param forgotten receives the keys that are left without a write, but only if the position {@link #isInLog}
     */
    void rollbackTo(long mark, Consumer<byte[]> forgotten) {
        generation++;
        if (isInLog(mark)) {
            log.removeFrom(mark - logStart, position -> undo(position, forgotten));
            return;
        }
        clearLog(mark);
        if (isSpilled()) {
            files.forEach(file -> file.undoFrom(mark));
            replaceFiles(
                    (int) files.stream()
                            .filter(file -> file.firstPosition() < mark)
                            .count(),
                    List.of());
        }
    }

    private void undo(long position, Consumer<byte[]> forgotten) {
        long previous = log.previous(position);
        if (previous == WriteLog.NO_RECORD) {
            byte[] key = log.key(position);
            order.remove(key);
            if (!isSpilled() || find(key) == null) {
                forgotten.accept(key);
            }
        } else {
            order.put(log.key(position), previous);
        }
        count(position, previous, -1);
    }

    private void clearLog(long nextStart) {
        log.clear();
        order.clear();
        logStart = nextStart;
        recentBytes = 0;
        recentCount = 0;
        writtenKeys = 0;
    }

    /** Gives the writes after a savepoint position the late timestamp of their statement. */
    void confirm(long mark, long timestamp) {
        generation++;
        log.replaceTimestamp(Math.max(0, mark - logStart), LateTimestamps.PENDING, timestamp);
        for (WriteFile file : files) {
            file.confirm(timestamp);
        }
    }

    /**
     * Moves the recent writes to a file. After a failure the writes are as before.
     *
     * @throws IOException if no file can be created
     */
    void spill(TemporarySpace space) throws IOException {
        // The sizes of the files are the digits of a counter, so each write is copied once for each digit.
        int from = files.size();
        long count = recentCount;
        while (from >= MERGED_FILES - 1 && files.get(from - MERGED_FILES + 1).count() < count * MERGED_FILES / 2) {
            for (int i = 1; i < MERGED_FILES; i++) {
                count += files.get(--from).count();
            }
        }
        List<Supplier<BufferedWrite>> sources = new ArrayList<>(List.of(new RecentWrites()));
        files.subList(from, files.size()).forEach(file -> sources.add(file.scan(ScanBounds.ALL, Long.MAX_VALUE)));
        WriteMerge sorted = new WriteMerge(sources, false);
        replaceFiles(from, List.of(new WriteFile(new TemporaryFile(".writes", space), space, sorted::next, count)));
        clearLog(end());
        generation++;
    }

    /** All records of the log in the order of a file. */
    private final class RecentWrites implements Supplier<BufferedWrite> {
        private final SortedKeyIndex.Iteration sorted = order.new Iteration(ScanBounds.ALL.start(), false);
        private long position = WriteLog.NO_RECORD;

        @Override
        public BufferedWrite get() {
            position = position == WriteLog.NO_RECORD ? position : log.previous(position);
            position = position == WriteLog.NO_RECORD ? sorted.next() : position;
            return position == WriteLog.NO_RECORD ? null : recent(sorted.key(), position);
        }
    }

    private void replaceFiles(int from, List<WriteFile> added) {
        List<WriteFile> next = new ArrayList<>(files.subList(0, from));
        next.addAll(added);
        files.subList(from, files.size()).forEach(WriteFile::close);
        files = next;
        indexBytes = next.stream().mapToLong(WriteFile::heapBytes).sum();
        fileBytes = next.stream().mapToLong(WriteFile::sizeBytes).sum();
    }

    void dropFilters() {
        files.forEach(WriteFile::dropFilter);
    }

    /** Removes the files. Reads that need them fail from now on. */
    void close() {
        for (WriteFile file : files) {
            file.close();
        }
    }
}
