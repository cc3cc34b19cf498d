package org.flotilladb.engine.memory;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.keyspace.KeySpaceException;

/** Exclusive locks on keys, with waits, timeouts and immediate deadlock detection. Thread-safe. */
final class MemoryKeyLocks {
    private final Map<ByteBuffer, MemoryTransaction> owners = new HashMap<>();
    private final Map<MemoryTransaction, MemoryTransaction> waitsFor = new HashMap<>();
    private final Set<MemoryTransaction> guards = new HashSet<>();
    private final List<byte[]> awaitedKeys = new ArrayList<>();
    private long longestWaitMs;
    private long timeouts;
    private FailureKind nextFailure;

    /** Acquires a lock. Returns false if the transaction already holds it. */
    synchronized boolean lock(byte[] key, MemoryTransaction transaction, long waitMs) {
        FailureKind failure = nextFailure;
        nextFailure = null;
        if (failure != null) {
            throw new KeySpaceException(failure, "the test fails this lock");
        }
        ByteBuffer name = ByteBuffer.wrap(key);
        long deadlineNs = System.nanoTime() + waitMs * 1_000_000L;
        while (true) {
            MemoryTransaction owner = owners.get(name);
            if (owner == transaction) {
                return false;
            }
            if (owner == null) {
                owners.put(name, transaction);
                return true;
            }
            for (MemoryTransaction at = owner; at != null; at = waitsFor.get(at)) {
                if (at == transaction) {
                    throw new KeySpaceException(FailureKind.CONFLICT, "a deadlock between transactions");
                }
            }
            long leftMs = (deadlineNs - System.nanoTime()) / 1_000_000L;
            if (leftMs <= 0) {
                timeouts++;
                throw new KeySpaceException(
                        FailureKind.LOCK_TIMEOUT, "a row is locked by another transaction for " + waitMs + " ms");
            }
            waitsFor.put(transaction, owner);
            awaitedKeys.add(key);
            longestWaitMs = Math.max(longestWaitMs, waitMs);
            try {
                wait(leftMs);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new KeySpaceException(FailureKind.LOCK_TIMEOUT, "interrupted while waiting for a lock", e);
            } finally {
                waitsFor.remove(transaction);
                awaitedKeys.remove(key);
            }
        }
    }

    synchronized boolean isFreeFor(byte[] key, MemoryTransaction transaction) {
        return owners.getOrDefault(ByteBuffer.wrap(key), transaction) == transaction;
    }

    synchronized void guards(MemoryTransaction transaction) {
        guards.add(transaction);
    }

    /** A locked key with the prefix, or null. With {@code onlyGuards}, one of a transaction with locks of FOR UPDATE. */
    synchronized byte[] anyWithPrefix(byte[] prefix, boolean onlyGuards) {
        guards.retainAll(owners.values());
        return owners.entrySet().stream()
                .filter(lock -> !onlyGuards || guards.contains(lock.getValue()))
                .map(lock -> lock.getKey().array())
                .filter(key -> MemoryCluster.begins(key, prefix))
                .findAny()
                .orElse(null);
    }

    synchronized void failNext(FailureKind kind) {
        nextFailure = kind;
    }

    synchronized void unlock(Iterable<byte[]> keys, MemoryTransaction transaction) {
        for (byte[] key : keys) {
            owners.remove(ByteBuffer.wrap(key), transaction);
        }
        notifyAll();
    }

    synchronized void loseAll() {
        owners.clear();
        notifyAll();
    }

    synchronized long longestWaitMs() {
        return longestWaitMs;
    }

    synchronized long timeouts() {
        return timeouts;
    }

    synchronized boolean isAwaited(Predicate<byte[]> key) {
        return awaitedKeys.stream().anyMatch(key);
    }

    synchronized int waiting() {
        return waitsFor.size();
    }

    /** The number of locks held; 0 after all transactions have ended. */
    synchronized int held() {
        return owners.size();
    }
}
