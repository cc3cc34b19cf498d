package org.flotilladb.region.store.txn;

import com.google.protobuf.UnsafeByteOperations;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.flotilladb.proto.LockInfo;
import org.flotilladb.proto.MutationKind;

/**
 * Pessimistic locks that exist only in the leader's memory: those of FOR UPDATE and of the rows that an explicit
 * transaction has written. If they are lost, a transaction may fail with a conflict at commit, but results stay
 * correct: prewrite compares versions with the for_update_ts of each key. All locks of a transaction expire together,
 * unless its client renews them. Used by the loop only.
 */
final class MemoryLocks {
    /** A transaction with all its locks in this Region. */
    private static final class Owner {
        private final long startTs;
        private final byte[] primary;
        private final TreeSet<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);
        private long expiresNs;

        private Owner(long startTs, byte[] primary) {
            this.startTs = startTs;
            this.primary = primary;
        }
    }

    private final TreeMap<byte[], Owner> locks = new TreeMap<>(Arrays::compareUnsigned);
    private final TreeMap<Long, Owner> owners = new TreeMap<>();

    /**
     * The start timestamp of another transaction that holds the key, or 0. An expired lock counts until {@link #expire}
     * releases it, so that waiting transactions come first.
     */
    long holder(byte[] key, long startTs) {
        if (locks.isEmpty()) {
            return 0;
        }
        Owner owner = locks.get(key);
        return owner == null || owner.startTs == startTs ? 0 : owner.startTs;
    }

    LockInfo info(byte[] key) {
        Owner owner = locks.get(key);
        return LockInfo.newBuilder()
                .setKey(UnsafeByteOperations.unsafeWrap(key))
                .setPrimary(UnsafeByteOperations.unsafeWrap(owner.primary))
                .setStartTs(owner.startTs)
                .setKind(MutationKind.LOCK)
                .setInMemory(true)
                .build();
    }

    /** The first lock on a key with the prefix, or null. */
    LockInfo firstWithPrefix(byte[] prefix) {
        byte[] key = locks.ceilingKey(prefix);
        boolean matches = key != null
                && key.length >= prefix.length
                && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length);
        return matches ? info(key) : null;
    }

    /** Locks a key that no other transaction holds. */
    void acquire(byte[] key, byte[] primary, long startTs, long expiresNs) {
        Owner owner = owners.computeIfAbsent(startTs, start -> new Owner(start, primary));
        owner.expiresNs = Math.max(owner.expiresNs, expiresNs);
        owner.keys.add(key);
        locks.put(key, owner);
    }

    /** Extends the locks of a transaction and returns their number. */
    int renew(long startTs, long expiresNs) {
        Owner owner = owners.get(startTs);
        if (owner == null) {
            return 0;
        }
        owner.expiresNs = Math.max(owner.expiresNs, expiresNs);
        return owner.keys.size();
    }

    /** Returns whether the transaction held the key. */
    boolean release(byte[] key, long startTs) {
        if (locks.isEmpty()) {
            return false;
        }
        Owner owner = locks.get(key);
        if (owner == null || owner.startTs != startTs) {
            return false;
        }
        remove(key, owner);
        return true;
    }

    private void remove(byte[] key, Owner owner) {
        locks.remove(key);
        owner.keys.remove(key);
        if (owner.keys.isEmpty()) {
            owners.remove(owner.startTs);
        }
    }

    /** Releases all locks of the transaction and returns their keys. */
    List<byte[]> releaseAll(long startTs) {
        Owner owner = owners.remove(startTs);
        if (owner == null) {
            return List.of();
        }
        owner.keys.forEach(locks::remove);
        return List.copyOf(owner.keys);
    }

    /** Releases expired locks and returns their keys. */
    List<byte[]> expire(long nowNs) {
        List<Long> expired = new ArrayList<>();
        for (Owner owner : owners.values()) {
            if (owner.expiresNs <= nowNs) {
                expired.add(owner.startTs);
            }
        }
        List<byte[]> released = new ArrayList<>();
        expired.forEach(startTs -> released.addAll(releaseAll(startTs)));
        return released;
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
        owners.clear();
    }
}
