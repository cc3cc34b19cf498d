package org.flotilladb.region.store.txn;

import com.google.protobuf.UnsafeByteOperations;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.flotilladb.proto.LockGrant;
import org.flotilladb.proto.LockInfo;
import org.flotilladb.proto.LockOwner;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.region.runtime.StoreInvariants;

/**
 * The row locks of a Region in its leader's memory: those of FOR UPDATE and of the rows that an explicit transaction has
 * written. Some have a {@link LockCopies copy} in the log. All locks of a transaction become overdue together, unless its
 * client renews them. Used by the loop only.
 */
final class MemoryLocks {
    /** A transaction with all its locks in this Region. */
    static final class LockHolder {
        final long startTs;
        final TreeSet<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);
        private final byte[] primary;

        /** Null if the request has named none. The locks then end when they are overdue. */
        LockOwner process;

        long ttlMs;
        long expiresNs;

        /** Whether commits of other transactions may rely on some of these locks. */
        boolean guards;

        /** Whether they may come to rely on them, because a lock was requested for FOR UPDATE. */
        boolean mayGuard;

        /** Whether the locks are about to be released without the consent of the transaction. */
        boolean hasEnded;

        private int copies;

        private LockHolder(long startTs, byte[] primary, LockOwner process) {
            this.startTs = startTs;
            this.primary = primary;
            this.process = process;
        }

        boolean lacksCopies() {
            return copies < keys.size();
        }

        void extend(long fromNs, long byMs) {
            ttlMs = byMs;
            expiresNs = Math.max(expiresNs, fromNs + byMs * 1_000_000L);
        }
    }

    /** The lock of one key. */
    static final class RowLock {
        final LockHolder holder;

        /** The leader since whose grant the transaction has had the lock without a break. */
        LockGrant grant;

        private boolean hasCopy;

        private RowLock(LockHolder holder, LockGrant grant) {
            this.holder = holder;
            this.grant = grant;
        }

        boolean hasCopy() {
            return hasCopy;
        }

        void noteCopy() {
            holder.copies += hasCopy ? 0 : 1;
            hasCopy = true;
        }
    }

    private final TreeMap<byte[], RowLock> locks = new TreeMap<>(Arrays::compareUnsigned);
    private final TreeMap<Long, LockHolder> holders = new TreeMap<>();

    /** The start timestamp of another transaction that holds the key, or 0. An overdue lock counts until it is released. */
    long holder(byte[] key, long startTs) {
        RowLock lock = get(key);
        return lock == null || lock.holder.startTs == startTs ? 0 : lock.holder.startTs;
    }

    /** The lowest locked key from this one on, or null. */
    byte[] firstFrom(byte[] start) {
        return locks.ceilingKey(start);
    }

    /** Null if the key is free. */
    RowLock get(byte[] key) {
        return locks.isEmpty() ? null : locks.get(key);
    }

    /** Null unless the transaction holds the key. */
    RowLock own(byte[] key, long startTs) {
        RowLock lock = get(key);
        return lock != null && lock.holder.startTs == startTs ? lock : null;
    }

    /** Null if the transaction has no lock. */
    LockHolder transaction(long startTs) {
        return holders.get(startTs);
    }

    Collection<LockHolder> transactions() {
        return holders.values();
    }

    boolean hasCopies(long startTs) {
        LockHolder holder = holders.isEmpty() ? null : holders.get(startTs);
        return holder != null && holder.copies > 0;
    }

    LockInfo info(byte[] key) {
        LockHolder holder = locks.get(key).holder;
        return LockInfo.newBuilder()
                .setKey(UnsafeByteOperations.unsafeWrap(key))
                .setPrimary(UnsafeByteOperations.unsafeWrap(holder.primary))
                .setStartTs(holder.startTs)
                .setKind(MutationKind.LOCK)
                .setInMemory(true)
                .build();
    }

    /** A lock on a key with the prefix, or null. With {@code onlyGuards}, one of a transaction with locks of FOR UPDATE. */
    LockInfo anyWithPrefix(byte[] prefix, boolean onlyGuards) {
        for (LockHolder holder : holders.values()) {
            byte[] key = !onlyGuards || holder.guards || holder.mayGuard ? holder.keys.ceiling(prefix) : null;
            if (key != null
                    && key.length >= prefix.length
                    && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length)) {
                return info(key);
            }
        }
        return null;
    }

    /** Locks a key that no other transaction holds. The caller {@link LockHolder#extend extends} the holder. */
    RowLock acquire(byte[] key, byte[] primary, long startTs, LockOwner process, LockGrant grant) {
        RowLock lock = locks.computeIfAbsent(key, free -> {
            LockHolder holder = holders.computeIfAbsent(startTs, start -> new LockHolder(start, primary, process));
            holder.keys.add(key);
            return new RowLock(holder, grant);
        });
        StoreInvariants.check(lock.holder.startTs == startTs, "two transactions hold one row lock");
        return lock;
    }

    /** Returns whether the transaction held the key. */
    boolean release(byte[] key, long startTs) {
        RowLock lock = own(key, startTs);
        if (lock != null) {
            remove(key, lock);
        }
        return lock != null;
    }

    private void remove(byte[] key, RowLock lock) {
        locks.remove(key);
        lock.holder.keys.remove(key);
        lock.holder.copies -= lock.hasCopy ? 1 : 0;
        StoreInvariants.check(
                lock.holder.copies >= 0 && lock.holder.copies <= lock.holder.keys.size(), "a copy has no lock");
        if (lock.holder.keys.isEmpty()) {
            holders.remove(lock.holder.startTs);
        }
    }

    /** Releases the locks on all keys that do not match. */
    void releaseAllExcept(Predicate<byte[]> kept) {
        List<byte[]> gone = new ArrayList<>(locks.keySet());
        gone.removeIf(kept);
        gone.forEach(key -> remove(key, locks.get(key)));
    }

    int size() {
        return locks.size();
    }

    void clear() {
        locks.clear();
        holders.clear();
    }
}
