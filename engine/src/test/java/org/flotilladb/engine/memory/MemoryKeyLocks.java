package org.flotilladb.engine.memory;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.keyspace.KeySpaceException;

/** Exclusive locks on keys, with waits, timeouts and immediate deadlock detection. Thread-safe. */
final class MemoryKeyLocks {
    private final Map<ByteBuffer, MemoryTransaction> owners = new HashMap<>();
    private final Map<MemoryTransaction, MemoryTransaction> waitsFor = new HashMap<>();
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
            longestWaitMs = Math.max(longestWaitMs, waitMs);
            try {
                wait(leftMs);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new KeySpaceException(FailureKind.LOCK_TIMEOUT, "interrupted while waiting for a lock", e);
            } finally {
                waitsFor.remove(transaction);
            }
        }
    }

    synchronized boolean isFreeFor(byte[] key, MemoryTransaction transaction) {
        return owners.getOrDefault(ByteBuffer.wrap(key), transaction) == transaction;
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

    synchronized int waiting() {
        return waitsFor.size();
    }

    /** The number of locks held; 0 after all transactions have ended. */
    synchronized int held() {
        return owners.size();
    }
}
