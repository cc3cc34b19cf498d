package org.flotilladb.engine.internal.alter;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.flotilladb.engine.keyspace.PlainTransaction;

/**
 * A transaction of a {@link ScratchKeySpace}. One thread runs all such transactions, so they need no locks and no
 * snapshots.
 */
final class ScratchTransaction extends PlainTransaction {

    /** @param value null for a deletion */
    @SuppressWarnings("ArrayRecordComponent")
    private record Write(byte[] key, byte[] value) {}

    private final ScratchKeySpace space;
    private final Supplier<KeyTransaction> beginReal;
    private final List<Write> log = new ArrayList<>();

    /** The newest value of each key in the log. */
    private final NavigableMap<byte[], byte[]> written = new TreeMap<>(Arrays::compareUnsigned);

    /** Reads and writes shared sequences. Null before the first use. */
    private KeyTransaction sequences;

    ScratchTransaction(ScratchKeySpace space, Supplier<KeyTransaction> beginReal) {
        this.space = space;
        this.beginReal = beginReal;
    }

    private KeyTransaction sequences() {
        if (sequences == null) {
            sequences = beginReal.get();
        }
        return sequences;
    }

    @Override
    public byte[] get(byte[] key) {
        KeyTransaction real = space.isSharedSequence(key) ? sequences() : space.readerOf(key);
        if (real != null) {
            return real.get(key);
        }
        return written.containsKey(key) ? written.get(key) : space.keys().get(key);
    }

    @Override
    public List<byte[]> getAll(List<byte[]> keys, long mark) {
        boolean areOfTables = !keys.isEmpty() && keys.stream().allMatch(key -> space.readerOf(key) != null);
        return areOfTables
                ? space.readerOf(keys.get(0)).getAll(keys)
                : keys.stream().map(this::get).toList();
    }

    @Override
    public List<byte[]> getAllCommitted(List<byte[]> keys) {
        return keys.stream().map(space.keys()::get).toList();
    }

    @Override
    public List<byte[]> peekAll(List<byte[]> keys) {
        return getAll(keys);
    }

    @Override
    public boolean buffers(byte[] key) {
        return written.containsKey(key);
    }

    @Override
    public KeyCursor scan(byte[] start, byte[] end, boolean reverse, int limitHint, long mark) {
        KeyTransaction real = space.readerOf(start);
        if (real != null) {
            return real.scan(start, end, reverse, limitHint);
        }
        NavigableMap<byte[], byte[]> range = new TreeMap<>(space.keys().subMap(start, end));
        apply(written.subMap(start, end), range);
        Iterator<Map.Entry<byte[], byte[]>> entries =
                (reverse ? range.descendingMap() : range).entrySet().iterator();
        return new KeyCursor() {
            private Map.Entry<byte[], byte[]> entry;

            @Override
            public boolean next() {
                entry = entries.hasNext() ? entries.next() : null;
                return entry != null;
            }

            @Override
            public byte[] key() {
                return entry.getKey();
            }

            @Override
            public byte[] value() {
                return entry.getValue();
            }
        };
    }

    private static void apply(Map<byte[], byte[]> writes, NavigableMap<byte[], byte[]> keys) {
        writes.forEach((key, value) -> keys.compute(key, (same, before) -> value));
    }

    @Override
    public void put(byte[] key, byte[] value) {
        if (space.readerOf(key) != null) {
            throw new KeySpaceException(
                    FailureKind.REFUSED,
                    "A function has tried to write rows during the change of a large table: write them in a statement of their own.");
        }
        if (space.isSharedSequence(key)) {
            sequences().put(key, value);
        } else {
            log.add(new Write(key, value));
            written.put(key, value);
        }
    }

    @Override
    public void insert(byte[] key, byte[] value) {
        put(key, value);
    }

    @Override
    public void delete(byte[] key) {
        put(key, null);
    }

    @Override
    public void dropRange(byte[] start, byte[] end) {
        put(start, end);
    }

    @Override
    public byte[] lock(byte[] key, long waitMs) {
        return get(key);
    }

    @Override
    public void lockUnchanged(List<byte[]> keys) {}

    @Override
    public NewKeys lockNew(List<byte[]> keys, long waitMs) {
        NavigableMap<byte[], byte[]> existing = new TreeMap<>(Arrays::compareUnsigned);
        keys.forEach(key -> existing.compute(key, (same, none) -> space.keys().get(key)));
        return new NewKeys(existing, false);
    }

    @Override
    public void beginStatement() {}

    @Override
    public void start() {}

    @Override
    public void dependOn(byte[] key) {}

    @Override
    public void lockShared(byte[] key) {}

    @Override
    public void plans(byte[] prefix) {}

    @Override
    public long mark() {
        return log.size();
    }

    @Override
    public void rollbackTo(long mark) {
        log.subList((int) mark, log.size()).clear();
        written.clear();
        log.forEach(write -> written.put(write.key, write.value));
    }

    @Override
    public boolean hasWrites() {
        return !log.isEmpty();
    }

    @Override
    public void commit() {
        if (sequences != null) {
            sequences.commit();
        }
        apply(written, space.keys());
    }

    @Override
    public void rollback() {
        if (sequences != null) {
            sequences.rollback();
        }
    }
}
