package org.flotilladb.region.client.buffer;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.TreeMap;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.KeyRun;
import org.flotilladb.base.TemporarySpace;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.client.common.ProtoBytes;

/**
 * The writes and locks of one transaction. A savepoint position is a position in the {@link WriteHistory}: a rollback to it removes the
 * later writes. Locks granted by leaders are separate, because they remain held after a rollback. Writes move to temporary files when
 * they exceed their share of the {@link TransactionMemory}. Not thread-safe, except where stated.
 */
public final class WriteBuffer {
    private static final int LARGE_KEYS = 10_000;
    private static final long LARGE_BYTES = 4 << 20;

    /** The memory of a lock besides its key: two entries here, and one in the leader, which is often in the same process. */
    private static final int LOCK_OVERHEAD_BYTES = 230;

    /** Small transactions do not reserve memory. */
    private static final long UNRESERVED_BYTES = 64 << 10;

    private static final long RESERVATION_BYTES = 1 << 20;

    /**
     * The buffered change of a key.
     *
     * @param forUpdateTs a version above this timestamp is a conflict; 0 for the start timestamp
     * @param held whether the key is locked in the memory of its leader
     * @param kind what the commit sends. It does not tell the state of the key: a LOCK may stand for a deleted row
     * @param isWritten whether the transaction reads {@code value} in place of the stored version
     */
    public record Change(MutationKind kind, byte[] value, long forUpdateTs, boolean held, boolean isWritten) {}

    private final TransactionMemory memory;
    private final WriteHistory history = new WriteHistory();
    /** Keys locked in the memory of their leader, with the timestamp above which a version is a conflict. */
    private final TreeMap<byte[], Long> held = new TreeMap<>(Arrays::compareUnsigned);

    private final InsertLocks insertLocks = new InsertLocks();

    private long lockBytes;
    private long otherBytes;
    private long takenBytes;

    /** Why no temporary file could be created, as in a read-only container; or null. The writes then stay on the heap. */
    private IOException noFiles;

    private boolean changesCatalog;

    /** The first key of the sorted run, or null. */
    private byte[] runStart;

    public WriteBuffer(TransactionMemory memory) {
        this.memory = memory;
    }

    /** Whether a mutation of this kind changes the stored value. */
    public static boolean writes(MutationKind kind) {
        return kind == MutationKind.PUT
                || kind == MutationKind.INSERT
                || kind == MutationKind.DELETE
                || kind == MutationKind.DROP_RANGE
                || kind == MutationKind.RUN;
    }

    /**
     * Whether a write of the history decides the value of its key. A LOCK there says that the key is absent: the transaction has deleted
     * its own insert, or touched an unused key. The locks of existing rows are not in the history.
     */
    static boolean decidesValue(BufferedWrite write) {
        return write != null && write.kind() != MutationKind.SHARED_LOCK;
    }

    // ---- reads -----------------------------------------------------------------------------------------------------

    public boolean isEmpty() {
        return history.isEmpty() && held.isEmpty();
    }

    /** Whether the buffer contains writes, not only locks. A spilled buffer counts as written. */
    public boolean hasWrites() {
        return history.hasWrites();
    }

    /** Whether some writes are in temporary files. They cannot be read after {@link #giveBack}. Any thread. */
    public boolean isSpilled() {
        return history.isSpilled();
    }

    /** The approximate number of written and locked keys; a key that is both may count twice. */
    public int size() {
        return (int) Math.min(Integer.MAX_VALUE, history.size() + held.size());
    }

    /** Whether the transaction has so many keys or bytes that its locks need a longer time to live. */
    public boolean isLarge() {
        return size() > LARGE_KEYS
                || history.recentBytes() + lockBytes > LARGE_BYTES
                || history.fileBytes() > LARGE_BYTES;
    }

    /** The buffered change of a key, or null. */
    public Change get(byte[] key) {
        Change change = isEmpty() ? null : change(key, history.find(key), held.get(key), true);
        return change != null && !change.held && insertLocks.contains(key)
                ? new Change(change.kind, change.value, change.forUpdateTs, true, change.isWritten)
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

    /** Whether this transaction has written or deleted the key, also if its writes cancel out. */
    public boolean isWritten(byte[] key) {
        return decidesValue(history.find(key));
    }

    /** Whether the commit changes the stored value of the key. */
    public boolean changesAtCommit(byte[] key) {
        BufferedWrite write = history.find(key);
        return write != null && writes(write.kind());
    }

    private Change change(byte[] key, BufferedWrite write, Long lockedTs, boolean withValue) {
        if (write == null) {
            return lockedTs == null ? null : new Change(MutationKind.LOCK, null, lockedTs, true, false);
        }
        MutationKind kind = write.kind();
        return new Change(
                lockedTs != null && kind == MutationKind.SHARED_LOCK ? MutationKind.LOCK : kind,
                withValue ? write.value().get() : null,
                insertLocks.forUpdateTs(key, write.forUpdateTs()),
                lockedTs != null,
                decidesValue(write));
    }

    /** Rows written in {@code [start, end)}; a null or empty end means no upper bound. */
    public BufferCursor scan(byte[] start, byte[] end, boolean reverse) {
        return scan(start, end, reverse, mark());
    }

    /** As {@link #scan(byte[], byte[], boolean)}, at a savepoint position that has not been rolled back. */
    public BufferCursor scan(byte[] start, byte[] end, boolean reverse, long mark) {
        ScanBounds keys = new ScanBounds(start, end == null || end.length == 0 ? null : end, reverse);
        return new BufferCursor(history.new Cursor(keys, mark));
    }

    /** Whether the key was written after a savepoint position that has not been rolled back. */
    public boolean changedSince(byte[] key, long mark) {
        BufferedWrite write = history.find(key);
        return write != null && write.position() >= mark;
    }

    // ---- writes ----------------------------------------------------------------------------------------------------

    private Change before(byte[] key) {
        return change(key, history.find(key), held.get(key), false);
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

    /** The commit has nothing to delete for an own insert. It still checks the key for conflicts, as a lock. */
    public void delete(byte[] key, long forUpdateTs) {
        Change before = before(key);
        boolean own = before != null
                && before.isWritten
                && (before.kind == MutationKind.INSERT || before.kind == MutationKind.LOCK);
        write(key, own ? MutationKind.LOCK : MutationKind.DELETE, null, ts(before, forUpdateTs));
    }

    public void dropRange(byte[] start, byte[] end, long forUpdateTs) {
        write(start, MutationKind.DROP_RANGE, end, ts(before(start), forUpdateTs));
    }

    /** The buffer knows only the first key of the run, so the transaction must not use its span again. */
    public void insertRun(KeyRun run, long forUpdateTs) {
        if (runStart != null || before(run.firstKey()) != null || run.sizeBytes() > KeyRun.MAX_BYTES) {
            throw new ClientException(
                    FailureKind.UNCONFIRMED, "the run is too large, or the transaction has used its span");
        }
        write(run.firstKey(), MutationKind.RUN, run.toBytes(), forUpdateTs);
        runStart = run.firstKey();
    }

    /** The first key of {@link #insertRun}, or null. */
    public byte[] runStart() {
        return runStart;
    }

    /** The size of a sorted run that a commit in two phases may make of these writes. */
    public long runBytes() {
        return memory.runBytes();
    }

    /** Whether another attempt could lock all these keys, and keep a list of them. Also after {@link #giveBack}. */
    public boolean fitsLocks() {
        return memory.allowsLocks(size() * (3L * LOCK_OVERHEAD_BYTES / 2));
    }

    /** Whether so many further locks stay within the share of the locks. */
    public boolean hasRoomForLocks(int keys) {
        return memory.allowsLocks(lockBytes + (long) keys * LOCK_OVERHEAD_BYTES);
    }

    /** Adds a lock that the key's leader has granted. */
    public void lock(byte[] key, long forUpdateTs) {
        if (!held.containsKey(key)) {
            reserve(key.length + LOCK_OVERHEAD_BYTES);
            held.put(key, ts(before(key), forUpdateTs));
            lockBytes += key.length + LOCK_OVERHEAD_BYTES;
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
            lockBytes += LOCK_OVERHEAD_BYTES;
        }
    }

    /** Removes locks that {@link #lock} has added. */
    public void unlock(List<byte[]> keys) {
        for (byte[] key : keys) {
            lockBytes -= held.remove(key) != null ? key.length + LOCK_OVERHEAD_BYTES : 0;
        }
    }

    /** Gives the writes after a savepoint position the late timestamp of their statement. */
    public void confirm(long mark, long timestamp) {
        history.confirm(mark, timestamp);
    }

    /** Removes the locks of keys whose insert was undone. */
    public void releaseInserted(List<byte[]> keys) {
        for (byte[] key : keys) {
            lockBytes -= insertLocks.remove(key) ? LOCK_OVERHEAD_BYTES : 0;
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
        if (!memory.allowsWrites(history.recentBytes())) {
            spill();
        }
        reserve(key.length + (value == null ? 0L : value.length) + WriteHistory.WRITE_OVERHEAD_BYTES);
        history.add(key, kind, value, forUpdateTs);
    }

    // ---- memory ----------------------------------------------------------------------------------------------------

    /** The number of writes on the heap. */
    public int recentWrites() {
        return history.recentCount();
    }

    /** Moves the writes from the heap to a temporary file, if there can be one. Fails with TOO_LARGE if the file has no room. */
    public void spill() {
        TemporarySpace space = memory.temporarySpace();
        if (space == null || noFiles != null || history.recentCount() == 0) {
            return;
        }
        try {
            history.spill(space);
            keepReserved(Math.min(takenBytes, heapBytes()));
        } catch (IOException e) {
            noFiles = e;
        }
    }

    /** Counts the memory that the caller holds for this transaction, in place of the last such number. */
    public void countOtherMemory(long bytes) {
        if (bytes > otherBytes) {
            reserve(bytes - otherBytes);
        }
        otherBytes = bytes;
    }

    private long heapBytes() {
        return history.heapBytes() + lockBytes + otherBytes;
    }

    /** Reserves memory before any change. */
    private void reserve(long added) {
        long wanted = heapBytes() + added;
        memory.check(wanted, noFiles);
        if (wanted > UNRESERVED_BYTES + takenBytes) {
            long more = Math.max(RESERVATION_BYTES, wanted - UNRESERVED_BYTES - takenBytes);
            memory.take(more);
            takenBytes += more;
        }
    }

    private void keepReserved(long bytes) {
        if (takenBytes != bytes) {
            memory.giveBack(takenBytes - bytes);
            takenBytes = bytes;
        }
    }

    /** Releases the reserved memory and the files at the end of the transaction. */
    public void giveBack() {
        keepReserved(0);
        history.close();
    }

    // ---- savepoints ------------------------------------------------------------------------------------------------

    /** The current savepoint position. Each write increases it, a lock does not. */
    public long mark() {
        return history.end();
    }

    /**
     * Undoes the writes after a savepoint position. Locks remain in the buffer, because they remain held.
     *
     * @return keys that were locked for an undone insert; the caller must release them
     */
    public List<byte[]> rollbackTo(long mark) {
        // Undone writes in files are not read, so each lock must show that it still has a write.
        boolean asksAll = !history.isInLog(mark);
        List<byte[]> undone = new ArrayList<>();
        history.rollbackTo(mark, key -> {
            if (insertLocks.contains(key)) {
                undone.add(key);
            }
        });
        return asksAll
                ? insertLocks.list().stream()
                        .filter(key -> history.find(key) == null)
                        .toList()
                : undone;
    }

    // ---- the commit ------------------------------------------------------------------------------------------------

    /** Frees the memory that only speeds up searches for single keys. The commit reads its keys in order, and needs the heap. */
    public void beginCommit() {
        history.dropFilters();
    }

    /** Marks the transaction of a DDL statement, which does not use an async commit. */
    public void markCatalogChange() {
        changesCatalog = true;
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
        return new Mutations(withValues, new byte[0]);
    }

    /** The mutations from a key on, without values. */
    public Iterator<Mutation> mutationsFrom(byte[] start) {
        return new Mutations(false, start);
    }

    private final class Mutations implements Iterator<Mutation> {
        private final boolean withValues;
        private final WriteHistory.Cursor writes;
        private final Iterator<Map.Entry<byte[], Long>> locks;
        private BufferedWrite write;
        private Map.Entry<byte[], Long> lock;

        Mutations(boolean withValues, byte[] start) {
            this.withValues = withValues;
            this.writes = history
            .new Cursor(start.length == 0 ? ScanBounds.ALL : new ScanBounds(start, null, false), Long.MAX_VALUE);
            this.locks = held.tailMap(start).entrySet().iterator();
            this.write = writes.next();
            this.lock = nextLock();
        }

        private Map.Entry<byte[], Long> nextLock() {
            return locks.hasNext() ? locks.next() : null;
        }

        @Override
        public boolean hasNext() {
            return write != null || lock != null;
        }

        @Override
        public Mutation next() {
            if (!hasNext()) {
                throw new NoSuchElementException();
            }
            int first = lock == null ? -1 : write == null ? 1 : Arrays.compareUnsigned(write.key(), lock.getKey());
            byte[] key = first <= 0 ? write.key() : lock.getKey();
            Change change = change(key, first <= 0 ? write : null, first >= 0 ? lock.getValue() : null, withValues);
            write = first <= 0 ? writes.next() : write;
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
