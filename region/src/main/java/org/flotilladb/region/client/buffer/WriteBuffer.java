package org.flotilladb.region.client.buffer;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.TreeMap;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.region.client.common.ProtoBytes;
import org.flotilladb.region.runtime.LateTimestamps;

/**
 * The writes and locks of one transaction. Writes are kept in two orders: a log in the order of the calls, and an index
 * in key order. A savepoint position is a position in the log: a rollback to it removes the later writes. Locks granted
 * by leaders are separate, because they remain held after a rollback. Not thread-safe, except where stated.
 */
public final class WriteBuffer {
    private static final int LARGE_KEYS = 10_000;
    private static final long LARGE_BYTES = 4 << 20;

    /** The memory of a write besides its key and value: the record header, the index entry, and unused space. */
    private static final int WRITE_OVERHEAD_BYTES = 40;

    private static final int LOCK_OVERHEAD_BYTES = 100;
    /** Small transactions do not reserve memory. */
    private static final long UNRESERVED_BYTES = 64 << 10;

    private static final long RESERVATION_BYTES = 1 << 20;

    /**
     * The buffered change of a key.
     *
     * @param forUpdateTs a version above this timestamp is a conflict; 0 for the start timestamp
     * @param held whether the key is locked in the memory of its leader
     */
    public record Change(MutationKind kind, byte[] value, long forUpdateTs, boolean held) {
        /** Whether the change affects the reads of this transaction. */
        public boolean writes() {
            return WriteBuffer.writes(kind);
        }
    }

    private final TransactionMemory memory;
    private final WriteLog log = new WriteLog();
    private final SortedKeyIndex order = new SortedKeyIndex(log);
    /** Keys locked in the memory of their leader, with the timestamp above which a version is a conflict. */
    private final TreeMap<byte[], Long> held = new TreeMap<>(Arrays::compareUnsigned);

    private final InsertLocks insertLocks = new InsertLocks();

    private List<ByteString> ownedPrefixes = List.of();
    private long bytes;
    private long takenBytes;
    private int writeCount;
    private boolean changesCatalog;

    public WriteBuffer(TransactionMemory memory) {
        this.memory = memory;
    }

    public static boolean writes(MutationKind kind) {
        return kind == MutationKind.PUT
                || kind == MutationKind.INSERT
                || kind == MutationKind.DELETE
                || kind == MutationKind.DROP_RANGE;
    }

    // ---- reads -----------------------------------------------------------------------------------------------------

    public boolean isEmpty() {
        return order.size() == 0 && held.isEmpty();
    }

    /** Whether the buffer contains writes, not only locks. */
    public boolean hasWrites() {
        return writeCount > 0;
    }

    /** The approximate number of written and locked keys; a key that is both may count twice. */
    public int size() {
        return order.size() + held.size();
    }

    /** Whether the transaction has so many keys or bytes that its locks need a longer time to live. */
    public boolean isLarge() {
        return size() > LARGE_KEYS || bytes > LARGE_BYTES;
    }

    /** The buffered change of a key, or null. */
    public Change get(byte[] key) {
        Change change = isEmpty() ? null : change(key, order.find(key), held.get(key), true);
        return change != null && !change.held && insertLocks.contains(key)
                ? new Change(change.kind, change.value, change.forUpdateTs, true)
                : change;
    }

    /**
     * Whether the buffer contains a lock of the key. Under the transaction's monitor, safe for the thread that renews
     * locks.
     */
    public boolean holds(byte[] key) {
        return held.containsKey(key) || insertLocks.contains(key);
    }

    /** All locked keys. Under the transaction's monitor, safe for the thread that renews locks. */
    public List<byte[]> lockedKeys() {
        List<byte[]> keys = new ArrayList<>(held.keySet());
        keys.addAll(insertLocks.list());
        return keys;
    }

    /** The locks of inserted keys. */
    public InsertLocks insertLocks() {
        return insertLocks;
    }

    /** Whether the buffer contains a lock of a key with this prefix. */
    boolean holdsUnder(byte[] prefix) {
        byte[] key = held.ceilingKey(prefix);
        return key != null && Arrays.equals(prefix, Arrays.copyOf(key, prefix.length));
    }

    /** Whether this transaction has written the key. */
    public boolean writes(byte[] key) {
        long position = order.find(key);
        return position != WriteLog.NO_RECORD && writes(log.kind(position));
    }

    private Change change(byte[] key, long position, Long lockedTs, boolean withValue) {
        if (position == WriteLog.NO_RECORD) {
            return lockedTs == null ? null : new Change(MutationKind.LOCK, null, lockedTs, true);
        }
        MutationKind kind = log.kind(position);
        return new Change(
                lockedTs != null && kind == MutationKind.SHARED_LOCK ? MutationKind.LOCK : kind,
                withValue ? log.value(position) : null,
                insertLocks.forUpdateTs(key, log.forUpdateTs(position)),
                lockedTs != null);
    }

    /** Rows written in {@code [start, end)}; a null or empty end means no upper bound. */
    public BufferCursor scan(byte[] start, byte[] end, boolean reverse) {
        return scan(start, end, reverse, mark());
    }

    /** As {@link #scan(byte[], byte[], boolean)}, at a savepoint position that has not been rolled back. */
    public BufferCursor scan(byte[] start, byte[] end, boolean reverse, long mark) {
        return new BufferCursor(log, order, start, end, reverse, mark);
    }

    /** Whether the key was written after a savepoint position that has not been rolled back. */
    public boolean changedSince(byte[] key, long mark) {
        return order.find(key) >= mark;
    }

    /**
     * The newest record of a key before a savepoint position.
     *
     * @param newest the newest record of the key
     */
    static long at(WriteLog log, long newest, long mark) {
        long position = newest;
        while (position >= mark) {
            position = log.previous(position);
        }
        return position;
    }

    // ---- writes ----------------------------------------------------------------------------------------------------

    private Change before(byte[] key) {
        return change(key, order.find(key), held.get(key), false);
    }

    public void put(byte[] key, byte[] value, long forUpdateTs) {
        Change before = before(key);
        boolean insert = before != null && before.kind == MutationKind.INSERT;
        write(key, insert ? MutationKind.INSERT : MutationKind.PUT, value, ts(before, forUpdateTs));
    }

    public void insert(byte[] key, byte[] value, long forUpdateTs) {
        Change before = before(key);
        boolean replaces = before != null && before.kind == MutationKind.DELETE;
        write(key, replaces ? MutationKind.PUT : MutationKind.INSERT, value, ts(before, forUpdateTs));
    }

    public void delete(byte[] key, long forUpdateTs) {
        Change before = before(key);
        boolean own = before != null && before.kind == MutationKind.INSERT;
        write(key, own ? MutationKind.LOCK : MutationKind.DELETE, null, ts(before, forUpdateTs));
    }

    public void dropRange(byte[] start, byte[] end, long forUpdateTs) {
        write(start, MutationKind.DROP_RANGE, end, ts(before(start), forUpdateTs));
    }

    /** Adds a lock that the key's leader has granted. */
    public void lock(byte[] key, long forUpdateTs) {
        if (!held.containsKey(key)) {
            reserve(key.length + LOCK_OVERHEAD_BYTES);
            held.put(key, ts(before(key), forUpdateTs));
            releaseInserted(List.of(key));
        }
    }

    /**
     * Adds the lock of a key that this transaction inserts. The next write reserves its memory.
     *
     * @param isNewer whether the lock timestamp is above the read timestamp of the statement
     */
    public void lockInserted(byte[] key, long forUpdateTs, boolean isNewer) {
        if (!holds(key)) {
            insertLocks.add(key, forUpdateTs, isNewer);
            bytes += LOCK_OVERHEAD_BYTES;
        }
    }

    /** Removes locks that {@link #lock} has added. */
    public void unlock(List<byte[]> keys) {
        for (byte[] key : keys) {
            bytes -= held.remove(key) != null ? key.length + LOCK_OVERHEAD_BYTES : 0;
        }
    }

    /** Gives the writes after a savepoint position the late timestamp of their statement. */
    public void confirm(long mark, long timestamp) {
        log.replaceTimestamp(mark, LateTimestamps.PENDING, timestamp);
    }

    /** Removes the locks of keys whose insert was undone. */
    public void releaseInserted(List<byte[]> keys) {
        for (byte[] key : keys) {
            bytes -= insertLocks.remove(key) ? LOCK_OVERHEAD_BYTES : 0;
        }
    }

    /** Gives an unused key a version at the commit, which no read returns. */
    public void touch(byte[] key, long forUpdateTs) {
        write(key, MutationKind.LOCK, null, forUpdateTs);
    }

    public void lockShared(byte[] key, long forUpdateTs) {
        Change before = before(key);
        if (before == null) {
            write(key, MutationKind.SHARED_LOCK, null, ts(before, forUpdateTs));
        }
    }

    /**
     * The first timestamp of a key applies: later writes derive from the version that was read then, so any version
     * after it is a conflict. 0 stands for the start timestamp, the earliest.
     */
    private static long ts(Change before, long forUpdateTs) {
        return before == null ? forUpdateTs : before.forUpdateTs;
    }

    private void write(byte[] key, MutationKind kind, byte[] value, long forUpdateTs) {
        reserve(key.length + (value == null ? 0L : value.length) + WRITE_OVERHEAD_BYTES);
        long previous = order.find(key);
        order.put(key, log.append(kind, key, value, forUpdateTs, previous));
        writeCount += writes(kind) ? 1 : 0;
        writeCount -= previous != WriteLog.NO_RECORD && writes(log.kind(previous)) ? 1 : 0;
    }

    /** Reserves memory before any change. */
    private void reserve(long added) {
        long wanted = bytes + added;
        memory.check(wanted);
        if (wanted > UNRESERVED_BYTES + takenBytes) {
            long more = Math.max(RESERVATION_BYTES, wanted - UNRESERVED_BYTES - takenBytes);
            memory.take(more);
            takenBytes += more;
        }
        bytes = wanted;
    }

    /** Releases the reserved memory at the end of the transaction. */
    public void giveBack() {
        if (takenBytes != 0) {
            memory.giveBack(takenBytes);
            takenBytes = 0;
        }
    }

    // ---- savepoints ------------------------------------------------------------------------------------------------

    /** The current savepoint position. Each write increases it, a lock does not. */
    public long mark() {
        return log.end();
    }

    /**
     * Undoes the writes after a savepoint position. Locks remain in the buffer, because they remain held.
     *
     * @return keys that were locked for an undone insert; the caller must release them
     */
    public List<byte[]> rollbackTo(long mark) {
        if (mark == 0) {
            log.clear();
            order.clear();
            writeCount = 0;
            bytes = (long) insertLocks.size() * LOCK_OVERHEAD_BYTES;
            held.keySet().forEach(key -> bytes += key.length + LOCK_OVERHEAD_BYTES);
            return insertLocks.list();
        }
        List<byte[]> undone = new ArrayList<>();
        log.removeFrom(mark, position -> {
            byte[] key = log.key(position);
            long previous = log.previous(position);
            if (previous == WriteLog.NO_RECORD) {
                order.remove(key);
                if (insertLocks.contains(key)) {
                    undone.add(key);
                }
            } else {
                order.put(key, previous);
            }
            bytes -= log.sizeBytes(position) + WRITE_OVERHEAD_BYTES;
            writeCount -= writes(log.kind(position)) ? 1 : 0;
            writeCount += previous != WriteLog.NO_RECORD && writes(log.kind(previous)) ? 1 : 0;
        });
        return undone;
    }

    // ---- the commit ------------------------------------------------------------------------------------------------

    /** Marks the transaction of a DDL statement, which does not use an async commit. */
    public void markCatalogChange() {
        changesCatalog = true;
    }

    /** Declares that no other transaction writes keys with these prefixes while this one runs. */
    public void own(List<byte[]> prefixes) {
        ownedPrefixes = prefixes.stream().map(ProtoBytes::wrap).toList();
    }

    public List<ByteString> ownedPrefixes() {
        return ownedPrefixes;
    }

    public boolean changesCatalog() {
        return changesCatalog;
    }

    /**
     * The mutations to commit, in key order. They are created on demand, so the buffer must not change during the
     * iteration.
     *
     * @param withValues whether the mutations contain values, or only keys and kinds
     */
    public Iterator<Mutation> mutations(boolean withValues) {
        return new Mutations(withValues);
    }

    private final class Mutations implements Iterator<Mutation> {
        private final boolean withValues;
        private final SortedKeyIndex.Iteration writes = order.new Iteration(new byte[0], false);
        private final Iterator<Map.Entry<byte[], Long>> locks = held.entrySet().iterator();
        private long position = writes.next();
        private Map.Entry<byte[], Long> lock = nextLock();

        Mutations(boolean withValues) {
            this.withValues = withValues;
        }

        private Map.Entry<byte[], Long> nextLock() {
            return locks.hasNext() ? locks.next() : null;
        }

        @Override
        public boolean hasNext() {
            return position != WriteLog.NO_RECORD || lock != null;
        }

        @Override
        public Mutation next() {
            if (!hasNext()) {
                throw new NoSuchElementException();
            }
            int first = lock == null
                    ? -1
                    : position == WriteLog.NO_RECORD ? 1 : Arrays.compareUnsigned(writes.key(), lock.getKey());
            byte[] key = first <= 0 ? writes.key() : lock.getKey();
            Change change = change(
                    key, first <= 0 ? position : WriteLog.NO_RECORD, first >= 0 ? lock.getValue() : null, withValues);
            position = first <= 0 ? writes.next() : position;
            lock = first >= 0 ? nextLock() : lock;
            ByteString value = change.value == null ? ByteString.EMPTY : ProtoBytes.wrap(change.value);
            return Mutation.newBuilder()
                    .setKind(change.kind)
                    .setKey(ProtoBytes.wrap(key))
                    .setForUpdateTs(change.forUpdateTs)
                    .setValue(value)
                    .build();
        }
    }
}
