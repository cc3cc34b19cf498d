package org.flotilladb.engine.memory;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.keyspace.ClusterAdmin.LeftLock;
import org.flotilladb.engine.keyspace.KeyHistory;
import org.flotilladb.engine.keyspace.KeySpaceException;

/**
 * The state that all processes share: the versions of keys, the clock, the locks and the splits. Commits are applied
 * one at a time; reads need no lock. Thread-safe.
 */
public final class MemoryCluster {
    /** The number of versions kept for each key. Reads in an older snapshot fail. */
    private static final int KEPT_VERSIONS = 2048;

    /**
     * One version of a key, linked to the next older one. Immutable, except that the list is truncated when it becomes
     * too long.
     */
    static final class Version {
        final long time;
        final byte[] value;
        final int length;
        volatile Version older;

        Version(long time, byte[] value, Version older) {
            this.time = time;
            this.value = value;
            this.older = older;
            this.length = older == null ? 1 : older.length + 1;
        }
    }

    final ConcurrentSkipListMap<byte[], Version> data = new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
    /** The last commit time of a transaction that held a shared lock on the key. */
    final ConcurrentSkipListMap<byte[], Long> sharedTimes = new ConcurrentSkipListMap<>(Arrays::compareUnsigned);

    private final ConcurrentSkipListMap<byte[], Long> fences = new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
    final MemoryKeyLocks locks = new MemoryKeyLocks();
    final AtomicLong catalogEpoch = new AtomicLong(1);
    private final TreeSet<byte[]> splits = new TreeSet<>(Arrays::compareUnsigned);
    private volatile long now = 1;
    private volatile long locksLostAt;
    /** 0 for a cluster without a history. */
    volatile long origin;

    volatile boolean isProtected;
    private volatile boolean fencesHeedLocks;
    volatile Runnable commitListener = () -> {};
    volatile Runnable catalogListener = () -> {};
    volatile Consumer<byte[]> scanListener = start -> {};
    private final AtomicReference<CommitFault> fault = new AtomicReference<>();
    private final AtomicLong commits = new AtomicLong();
    /** The admin commands received, as text. */
    final List<String> commands = new CopyOnWriteArrayList<>();
    /** The number of requests for the state of the cluster. */
    final AtomicLong questions = new AtomicLong();

    private final AtomicLong writes = new AtomicLong();
    /** The start keys of dropped ranges. */
    final ConcurrentSkipListSet<byte[]> drops = new ConcurrentSkipListSet<>(Arrays::compareUnsigned);
    /** Orphaned locks, in key order. */
    final List<LeftLock> leftLocks = new CopyOnWriteArrayList<>();

    /** Adds an orphaned lock. Locks must be added in key order. */
    public void leaveLock(LeftLock lock) {
        leftLocks.add(lock);
    }

    /** A fault for the next commit with writes. */
    public interface CommitFault {
        /** Whether the fault follows a successful commit. */
        boolean afterwards();

        void fail();
    }

    /** The access of a new process to this cluster. */
    public MemoryKeySpace process() {
        return new MemoryKeySpace(this);
    }

    /** Makes the key spaces of all processes protected. */
    public MemoryCluster protect() {
        isProtected = true;
        return this;
    }

    /** Lets locked rows prevent a fence, as in a real cluster. Otherwise a DDL statement never waits for another process. */
    public void letFencesHeedLocks() {
        fencesHeedLocks = true;
    }

    /** Lets processes read the changes. */
    public MemoryCluster withHistory(long nonZeroOrigin) {
        origin = nonZeroOrigin;
        return this;
    }

    /** Like a snapshot of all volumes. */
    public synchronized MemoryCluster copy() {
        MemoryCluster copy = new MemoryCluster().withHistory(origin);
        copy.data.putAll(data);
        copy.now = now;
        return copy;
    }

    /** Returns a fresh timestamp, whose time has advanced by a duration and is at least that of the wall clock. */
    public synchronized long advance(long passedMs, long wallMs) {
        now = Math.max(now + 1, Math.max(KeyHistory.timeMs(now) + passedMs, wallMs) << KeyHistory.COUNTER_BITS);
        return now;
    }

    /** The access of a process that uses the cluster exclusively. */
    public MemoryKeySpace onlyProcess() {
        return new MemoryKeySpace(this, true);
    }

    /** Sets what runs on the thread of each commit with writes, before it. An exception fails the commit. */
    public void beforeEachCommit(Runnable listener) {
        commitListener = listener;
    }

    /** Like {@link #beforeEachCommit}, only for the commits that change the catalog. */
    public void beforeEachCatalogChange(Runnable listener) {
        catalogListener = listener;
    }

    /** The listener gets the start of the range. */
    public void beforeEachScan(Consumer<byte[]> listener) {
        scanListener = listener;
    }

    public void failNextLock(FailureKind kind) {
        locks.failNext(kind);
    }

    /** Makes the next commit with writes fail without effect. */
    public void failNextCommit(FailureKind kind) {
        plan(false, kind);
    }

    /** Makes the next commit with writes fail after it was applied. */
    public void failAfterNextCommit(FailureKind kind) {
        plan(true, kind);
    }

    private void plan(boolean afterwards, FailureKind kind) {
        fault.set(new CommitFault() {
            @Override
            public boolean afterwards() {
                return afterwards;
            }

            @Override
            public void fail() {
                throw new KeySpaceException(kind, "planned by the test: " + kind);
            }
        });
    }

    /** Drops all locks without notifying their owners, like a leader that stops. */
    public synchronized void loseLocks() {
        locks.loseAll();
        locksLostAt = now;
    }

    /** Locks acquired up to this time are lost. */
    long locksLostAt() {
        return locksLostAt;
    }

    /** The admin commands received so far. */
    public List<String> commands() {
        return commands;
    }

    /** The number of requests for the state of the cluster so far. */
    public long questions() {
        return questions.get();
    }

    /** The number of commits with writes so far. */
    public long commits() {
        return commits.get();
    }

    /** The number of keys written by commits so far. */
    public long writes() {
        return writes.get();
    }

    /** The longest lock timeout of a transaction that had to wait. */
    public long longestWaitMs() {
        return locks.longestWaitMs();
    }

    /** The number of lock requests that have timed out. */
    public long lockTimeouts() {
        return locks.timeouts();
    }

    /** The number of transactions that wait for a lock. */
    public int waiting() {
        return locks.waiting();
    }

    /** Whether a transaction waits for the lock of a row or an index entry. */
    public boolean isRowAwaited() {
        return locks.isAwaited(key -> !CatalogKeys.isMetadata(key));
    }

    /** Removes all dropped ranges, as if they were below the safe point. Returns the number of removed keys. */
    public synchronized long removeDropped() {
        long removed = 0;
        for (byte[] start : drops) {
            Version newest = data.get(start);
            if (newest != null && newest.value != null) {
                removed += data.subMap(start, newest.value).size();
                data.subMap(start, newest.value).clear();
            }
        }
        return removed;
    }

    /** The number of keys with a value. */
    public long liveKeys() {
        return data.values().stream().filter(v -> v.value != null).count();
    }

    /** The number of keys whose value contains these bytes. */
    public long liveKeysHolding(byte[] part) {
        String text = new String(part, StandardCharsets.ISO_8859_1);
        return data.values().stream()
                .filter(v -> v.value != null && new String(v.value, StandardCharsets.ISO_8859_1).contains(text))
                .count();
    }

    /** The number of keys with this prefix and a value. */
    public long liveKeysWithPrefix(byte[] prefix) {
        return data.tailMap(prefix).entrySet().stream()
                .takeWhile(e -> begins(e.getKey(), prefix))
                .filter(e -> e.getValue().value != null)
                .count();
    }

    /** Whether any key with this prefix was ever written. */
    public boolean everHadPrefix(byte[] prefix) {
        byte[] key = data.ceilingKey(prefix);
        return key != null && begins(key, prefix);
    }

    static boolean begins(byte[] key, byte[] prefix) {
        return key.length >= prefix.length && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length);
    }

    long now() {
        return now;
    }

    Version read(byte[] key, long time) {
        return at(data.get(key), time);
    }

    static Version at(Version version, long time) {
        Version found = version;
        while (found != null && found.time > time) {
            Version older = found.older;
            if (older == null && found.length > 1) {
                throw new KeySpaceException(
                        FailureKind.INTERNAL,
                        "snapshot " + time + " is too old: versions of its key begin at " + found.time);
            }
            found = older;
        }
        return found;
    }

    /** Validates and applies a transaction's writes. The caller holds the locks of all written keys. */
    void commit(MemoryTransaction transaction) {
        CommitFault planned = fault.getAndSet(null);
        if (planned != null && !planned.afterwards()) {
            planned.fail();
        }
        synchronized (this) {
            transaction.validate();
            long time = now + 1;
            transaction
                    .writes()
                    .forEach((key, write) -> data.compute(key, (k, newest) -> {
                        Version version = new Version(time, write.value(), newest);
                        if (version.length % KEPT_VERSIONS == 0) {
                            Version last = version;
                            for (int i = 0; i < KEPT_VERSIONS / 2; i++) {
                                last = last.older;
                            }
                            last.older = null;
                        }
                        return version;
                    }));
            transaction.sharedKeys().forEach(key -> sharedTimes.put(key, time));
            now = time;
        }
        commits.incrementAndGet();
        writes.addAndGet(transaction.writes().size());
        if (planned != null) {
            planned.fail();
        }
    }

    /** A commit is a single step in this cluster, so there are no commits to wait for. */
    synchronized void raiseFence(byte[] prefix) {
        now = now + 1;
        fences.put(prefix, now);
    }

    /** Returns a locked key that prevents the fence, or null. */
    synchronized byte[] raiseFenceUnlessLocked(byte[] prefix, boolean onlyGuards) {
        byte[] locked = fencesHeedLocks ? locks.anyWithPrefix(prefix, onlyGuards) : null;
        if (locked == null) {
            raiseFence(prefix);
        }
        return locked;
    }

    /** Whether a fence was raised after that time. */
    boolean isBehindFence(byte[] prefix, long time) {
        return fences.getOrDefault(prefix, 0L) > time;
    }

    public synchronized void split(byte[] key) {
        splits.add(key);
    }

    synchronized List<byte[]> splits() {
        return List.copyOf(splits);
    }
}
