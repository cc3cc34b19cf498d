package org.flotilladb.engine.memory;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.PlainTransaction;
import org.flotilladb.engine.keyspace.TransactionMode;
import org.flotilladb.engine.memory.MemoryCluster.Version;

/** A transaction of a {@link MemoryKeySpace}. Throws when it is used after its end. */
final class MemoryTransaction extends PlainTransaction {

    /**
     * A buffered write. A null value deletes the key. The commit fails if the key has a version newer than {@code
     * readTime}.
     */
    record Write(byte[] value, boolean mustNotExist, long readTime) {}

    private record Plan(long time, long mark) {}

    private record Undo(byte[] key, Write before, boolean shared) {}

    private final MemoryKeySpace keySpace;
    private final TransactionMode mode;
    private NavigableMap<byte[], Write> writes;
    private Map<byte[], Long> shared;
    private List<byte[]> locked;
    /** The number of locks acquired before the commit; the commit acquires the others. */
    private int lockedEarly;

    /** Keys that are locked because the transaction inserts them. */
    private final TreeSet<byte[]> lockedNew = new TreeSet<>(Arrays::compareUnsigned);

    private List<Undo> undo;
    private final Map<byte[], Plan> plans = new TreeMap<>(Arrays::compareUnsigned);
    /** The ranges that a serializable transaction has read; null at other isolation levels. */
    private final List<byte[][]> reads;

    private long time = -1;
    private boolean over;
    private boolean changesCatalog;

    MemoryTransaction(MemoryKeySpace keySpace, TransactionMode mode) {
        this.keySpace = keySpace;
        this.mode = mode;
        this.reads = mode.isolation() == TransactionMode.Isolation.SERIALIZABLE ? new ArrayList<>() : null;
    }

    private void reads(byte[] start, byte[] end) {
        if (reads != null) {
            reads.add(new byte[][] {start, end});
        }
    }

    private static byte[] after(byte[] key) {
        return Arrays.copyOf(key, key.length + 1);
    }

    NavigableMap<byte[], Write> writes() {
        return writes;
    }

    Set<byte[]> sharedKeys() {
        return shared == null ? Set.of() : shared.keySet();
    }

    private void check() {
        if (over) {
            throw new KeySpaceException(FailureKind.INTERNAL, "the transaction is used after its end");
        }
    }

    @Override
    public void beginStatement() {
        check();
        if (mode.isolation() == TransactionMode.Isolation.READ_COMMITTED) {
            time = -1;
        }
    }

    @Override
    public void start() {
        time();
    }

    @Override
    public long startTs() {
        return Math.max(0, time);
    }

    private long time() {
        check();
        if (time < 0) {
            time = keySpace.timestamp();
        }
        return time;
    }

    @Override
    public byte[] get(byte[] key) {
        long at = time();
        Write write = writes == null ? null : writes.get(key);
        if (write != null) {
            return write.value;
        }
        reads(key, after(key));
        Version version = keySpace.cluster.read(key, at);
        return version == null ? null : version.value;
    }

    @Override
    public List<byte[]> peekAll(List<byte[]> keys) {
        long at = time();
        List<byte[]> result = new ArrayList<>(keys.size());
        for (byte[] key : keys) {
            Write write = writes == null ? null : writes.get(key);
            Version version = keySpace.cluster.read(key, at);
            result.add(write != null ? write.value : version == null ? null : version.value);
        }
        return result;
    }

    @Override
    public List<byte[]> getAll(List<byte[]> keys, long mark) {
        List<byte[]> result = new ArrayList<>(keys.size());
        for (byte[] key : keys) {
            if (mark < 0) {
                result.add(get(key));
                continue;
            }
            KeyCursor one = scan(key, Arrays.copyOf(key, key.length + 1), false, 1, mark);
            result.add(one.next() ? one.value() : null);
        }
        return result;
    }

    /** The writes that were buffered at a mark; negative: all. */
    private NavigableMap<byte[], Write> writes(long mark) {
        NavigableMap<byte[], Write> then = new TreeMap<>(Arrays::compareUnsigned);
        if (writes != null) {
            then.putAll(writes);
        }
        for (int i = (int) mark() - 1; mark >= 0 && i >= mark; i--) {
            Undo step = undo.get(i);
            if (step.key != null && !step.shared) {
                if (step.before == null) {
                    then.remove(step.key);
                } else {
                    then.put(step.key, step.before);
                }
            }
        }
        return then;
    }

    @Override
    public List<byte[]> getAllCommitted(List<byte[]> keys) {
        long at = time();
        List<byte[]> result = new ArrayList<>(keys.size());
        for (byte[] key : keys) {
            reads(key, after(key));
            Version version = keySpace.cluster.read(key, at);
            result.add(version == null ? null : version.value);
        }
        return result;
    }

    @Override
    public boolean buffers(byte[] key) {
        return writes != null && writes.containsKey(key);
    }

    @Override
    public KeyCursor scan(byte[] start, byte[] end, boolean reverse, int limitHint, long mark) {
        keySpace.cluster.scanListener.accept(start);
        long at = time();
        reads(start, end);
        NavigableMap<byte[], Version> range = keySpace.cluster.data.tailMap(start, true);
        NavigableMap<byte[], Write> own = writes(mark).tailMap(start, true);
        if (end != null && end.length > 0) {
            range = range.headMap(end, false);
            own = own.headMap(end, false);
        }
        if (reverse) {
            range = range.descendingMap();
            own = own.descendingMap();
        }
        return new Merged(range, new ArrayList<>(own.entrySet()), at, reverse);
    }

    private final class Merged implements KeyCursor {
        private final Iterator<Map.Entry<byte[], Version>> stored;
        private final List<Map.Entry<byte[], Write>> own;
        private final long at;
        private final boolean reverse;
        private int ownAt;
        private Map.Entry<byte[], Version> waiting;
        private byte[] key;
        private byte[] value;

        Merged(NavigableMap<byte[], Version> range, List<Map.Entry<byte[], Write>> own, long at, boolean reverse) {
            this.stored = range.entrySet().iterator();
            this.own = own;
            this.at = at;
            this.reverse = reverse;
        }

        @Override
        public boolean next() {
            check();
            while (true) {
                if (waiting == null && stored.hasNext()) {
                    waiting = stored.next();
                }
                Map.Entry<byte[], Write> mine = ownAt < own.size() ? own.get(ownAt) : null;
                if (waiting == null && mine == null) {
                    return false;
                }
                int order = waiting == null
                        ? 1
                        : mine == null ? -1 : Arrays.compareUnsigned(waiting.getKey(), mine.getKey());
                if (waiting != null && mine != null && reverse) {
                    order = -order;
                }
                if (order < 0) {
                    Version version = MemoryCluster.at(waiting.getValue(), at);
                    key = waiting.getKey();
                    value = version == null ? null : version.value;
                    waiting = null;
                } else {
                    if (order == 0) {
                        waiting = null;
                    }
                    key = mine.getKey();
                    value = mine.getValue().value;
                    ownAt++;
                }
                if (value != null) {
                    return true;
                }
            }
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

    @Override
    public void put(byte[] key, byte[] value) {
        write(key, value, false);
    }

    @Override
    public void insert(byte[] key, byte[] value) {
        Write before = writes == null ? null : writes.get(key);
        if (before != null && before.value != null) {
            throw new KeySpaceException(
                    FailureKind.INTERNAL, "insert of a key that the transaction itself has written");
        }
        // After a deletion in this transaction, the insert replaces the old row and is validated like the deletion.
        write(key, value, before == null || before.mustNotExist);
    }

    @Override
    public void delete(byte[] key) {
        write(key, null, false);
    }

    @Override
    public void dropRange(byte[] start, byte[] end) {
        keySpace.cluster.drops.add(start);
        write(start, end, false);
    }

    @Override
    public void dependOn(byte[] key) {
        reads(key, after(key));
    }

    private void write(byte[] key, byte[] value, boolean mustNotExist) {
        long at = time();
        if (writes == null) {
            writes = new TreeMap<>(Arrays::compareUnsigned);
        }
        Write before = writes.get(key);
        long readTime = before == null ? at : before.readTime;
        remember(new Undo(key, before, false));
        writes.put(key, new Write(value, mustNotExist || (before != null && before.mustNotExist), readTime));
    }

    private void remember(Undo step) {
        if (undo == null) {
            undo = new ArrayList<>();
        }
        undo.add(step);
    }

    @Override
    public void lockShared(byte[] key) {
        long at = time();
        if (shared == null) {
            shared = new TreeMap<>(Arrays::compareUnsigned);
        }
        if (shared.putIfAbsent(key, at) == null) {
            remember(new Undo(key, null, true));
        }
    }

    @Override
    public void changesCatalog() {
        changesCatalog = true;
    }

    @Override
    public void plans(byte[] prefix) {
        plans.putIfAbsent(prefix, new Plan(time(), mark()));
    }

    @Override
    public byte[] lock(byte[] key, long waitMs) {
        long at = time();
        if (keySpace.cluster.locks.lock(key, this, waitMs < 0 ? mode.lockTimeoutMs() : waitMs)) {
            if (locked == null) {
                locked = new ArrayList<>();
            }
            locked.add(key);
            // A rollback to a savepoint keeps the lock, but its entry counts for the length of the undo list.
            remember(new Undo(null, null, false));
        }
        Write write = writes == null ? null : writes.get(key);
        if (write != null) {
            return write.value;
        }
        Version newest = keySpace.cluster.data.get(key);
        if (newest != null && newest.time > at && mode.isolation() != TransactionMode.Isolation.READ_COMMITTED) {
            throw new KeySpaceException(FailureKind.CONFLICT, "a locked row has changed since the transaction began");
        }
        return newest == null ? null : newest.value;
    }

    @Override
    public byte[] lockForUpdate(byte[] key, long waitMs) {
        byte[] value = lock(key, waitMs);
        keySpace.cluster.locks.guards(this);
        return value;
    }

    @Override
    public void lockUnchanged(List<byte[]> keys) {
        long at = time();
        // No other transaction locks or commits a key between the check and the locks.
        synchronized (keySpace.cluster.locks) {
            for (byte[] key : keys) {
                Version newest = keySpace.cluster.data.get(key);
                if (!keySpace.cluster.locks.isFreeFor(key, this) || (newest != null && newest.time > at)) {
                    throw new KeySpaceException(FailureKind.UNCONFIRMED, "a key of the group is locked or has changed");
                }
            }
            keys.forEach(key -> lock(key, 0));
        }
    }

    @Override
    public NewKeys lockNew(List<byte[]> keys, long waitMs) {
        long at = time();
        Map<byte[], byte[]> existing = new TreeMap<>(Arrays::compareUnsigned);
        boolean foundNewer = false;
        for (byte[] key : keys) {
            boolean isNew = keySpace.cluster.locks.lock(key, this, waitMs < 0 ? mode.lockTimeoutMs() : waitMs);
            Version newest = keySpace.cluster.data.get(key);
            boolean isNewer = newest != null && newest.time > at;
            boolean exists = newest != null && newest.value != null;
            boolean conflicts = isNewer && mode.isolation() != TransactionMode.Isolation.READ_COMMITTED;
            if (exists) {
                reads(key, after(key));
                existing.put(key, newest.value);
                foundNewer |= isNewer;
            }
            if (isNew && (exists || conflicts)) {
                keySpace.cluster.locks.unlock(List.of(key), this);
            } else if (isNew) {
                lockedNew.add(key);
            }
            if (conflicts) {
                throw new KeySpaceException(FailureKind.CONFLICT, "a key to be inserted has changed since the start");
            }
        }
        return new NewKeys(existing, foundNewer);
    }

    private boolean holds(byte[] key) {
        if (lockedNew.contains(key)) {
            return true;
        }
        if (locked != null) {
            for (byte[] each : locked.subList(0, lockedEarly)) {
                if (Arrays.equals(each, key)) {
                    return true;
                }
            }
        }
        return false;
    }

    @Override
    public long mark() {
        return undo == null ? 0 : undo.size();
    }

    @Override
    public void rollbackTo(long mark) {
        check();
        plans.values().removeIf(plan -> plan.mark >= mark);
        while (undo.size() > mark) {
            Undo step = undo.remove(undo.size() - 1);
            if (step.key == null) {
                continue;
            }
            if (step.shared) {
                shared.remove(step.key);
            } else if (step.before == null) {
                writes.remove(step.key);
                if (lockedNew.remove(step.key)) {
                    keySpace.cluster.locks.unlock(List.of(step.key), this);
                }
            } else {
                writes.put(step.key, step.before);
            }
        }
    }

    @Override
    public boolean hasWrites() {
        return (writes != null && !writes.isEmpty()) || locked != null;
    }

    /** Validates the transaction under the cluster's lock: no key on which it depends may have a newer version. */
    void validate() {
        writes.forEach((key, write) -> {
            Long sharedTime = keySpace.cluster.sharedTimes.get(key);
            if (sharedTime != null && sharedTime > write.readTime) {
                throw new KeySpaceException(
                        FailureKind.CONFLICT, "a transaction with a shared lock on a key to be written has committed");
            }
            Version newest = keySpace.cluster.data.get(key);
            if (newest == null) {
                return;
            }
            if (write.mustNotExist && newest.value != null) {
                throw new KeySpaceException(FailureKind.CONFLICT, "a key to be inserted exists by now");
            }
            boolean lockedBefore = mode.isolation() == TransactionMode.Isolation.READ_COMMITTED
                    && write.readTime > keySpace.cluster.locksLostAt()
                    && holds(key);
            if (newest.time > write.readTime && !lockedBefore) {
                throw new KeySpaceException(FailureKind.CONFLICT, "a key was written by another transaction");
            }
        });
        plans.forEach((prefix, plan) -> {
            if (keySpace.cluster.isBehindFence(prefix, plan.time)) {
                throw new KeySpaceException(FailureKind.CONFLICT, "a fence was raised after the write was planned");
            }
        });
        if (reads != null) {
            reads.forEach(this::validateRead);
        }
        if (shared != null) {
            shared.forEach((key, readTime) -> {
                Version newest = keySpace.cluster.data.get(key);
                if (newest != null && newest.time > readTime) {
                    throw new KeySpaceException(
                            FailureKind.CONFLICT, "a referenced key was written by another transaction");
                }
            });
        }
    }

    private void validateRead(byte[][] range) {
        NavigableMap<byte[], Version> rows = keySpace.cluster.data.tailMap(range[0], true);
        if (range[1] != null && range[1].length > 0) {
            rows = rows.headMap(range[1], false);
        }
        for (Version newest : rows.values()) {
            if (newest.time > time) {
                throw new KeySpaceException(FailureKind.CONFLICT, "what was read was changed by another transaction");
            }
        }
    }

    @Override
    public void commit() {
        check();
        try {
            if (writes != null && !writes.isEmpty()) {
                keySpace.cluster.commitListener.run();
                if (changesCatalog) {
                    keySpace.cluster.catalogListener.run();
                }
                lockedEarly = locked == null ? 0 : locked.size();
                for (byte[] key : writes.keySet()) {
                    lock(key);
                }
                keySpace.cluster.commit(this);
            }
        } finally {
            end();
        }
    }

    @Override
    public void rollback() {
        if (!over) {
            end();
        }
    }

    private void end() {
        over = true;
        keySpace.cluster.locks.unlock(lockedNew, this);
        if (locked != null) {
            keySpace.cluster.locks.unlock(locked, this);
        }
        keySpace.ended();
    }
}
