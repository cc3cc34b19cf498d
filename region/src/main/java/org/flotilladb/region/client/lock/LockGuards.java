package org.flotilladb.region.client.lock;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.Scheduler;
import org.jspecify.annotations.Nullable;

/**
 * The guards of one application process: its transactions with locks of FOR UPDATE. Such a lock may protect work on other
 * connections, so their commits must fail once it is lost. This class tells each commit which guards it relies on, and has their
 * locks copied to the log before. Thread-safe. It calls no {@link GuardLocks} under its monitor.
 */
public final class LockGuards implements Scheduler.Resumable {
    /** Younger locks protect only the commits of the thread that took them, so that short transactions need no copies. */
    private static final long OLD_NS = 100_000_000L;

    private static final long NEVER = Long.MAX_VALUE;

    /** The locks of one guard. */
    public interface GuardLocks {
        /** Copies the locks that have no copy yet. Completes with false if one is lost, and fails if that is unknown. */
        CompletableFuture<Boolean> copy();
    }

    /** One transaction with locks of FOR UPDATE. The monitor of its {@link LockGuards} guards the fields. */
    public final class Guard {
        private final long startTs;
        private final GuardLocks locks;

        /** The threads that have taken the locks without a copy. */
        private final List<Object> threads = new ArrayList<>(1);

        /** When the oldest lock was taken whose copy is not requested yet, or {@link #NEVER}. */
        private long uncopiedSinceNs = NEVER;

        /** The last request for copies. The next one waits for its end. */
        private CompletableFuture<?> copying = CompletableFuture.completedFuture(null);

        private boolean hasCopies;
        private boolean isLost;

        /** The {@link LockGuards#moment} after the application has ended the transaction, or {@link #NEVER}. */
        private long endedAt = NEVER;

        private Guard(long startTs, GuardLocks locks) {
            this.startTs = startTs;
            this.locks = locks;
        }

        public long startTs() {
            return startTs;
        }

        /** Notes further locks, and the thread that has taken them. */
        public void locked(Object thread) {
            synchronized (LockGuards.this) {
                uncopiedSinceNs = Math.min(uncopiedSinceNs, clock.nanoTime());
                if (!threads.contains(thread)) {
                    threads.add(thread);
                }
            }
        }

        /** Completes when all locks so far have their copies, or the transaction has ended. Fails with LOCK_LOST. */
        public CompletableFuture<?> copy() {
            CompletableFuture<Void> mine = new CompletableFuture<>();
            CompletableFuture<?> before;
            long sinceNs;
            synchronized (LockGuards.this) {
                if (uncopiedSinceNs == NEVER || isLost || endedAt != NEVER) {
                    return isLost ? CompletableFuture.failedFuture(LockErrors.lost(startTs)) : copying;
                }
                sinceNs = uncopiedSinceNs;
                uncopiedSinceNs = NEVER;
                before = copying;
                copying = mine;
            }
            var unused = before.handle((done, failure) -> null)
                    .thenCompose(done -> locks.copy())
                    .whenComplete((areKept, failure) -> {
                        Throwable error = copied(failure == null && areKept, failure, sinceNs);
                        if (error == null) {
                            mine.complete(null);
                        } else {
                            mine.completeExceptionally(error);
                        }
                    });
            return mine;
        }

        private @Nullable Throwable copied(boolean areKept, @Nullable Throwable failure, long sinceNs) {
            synchronized (LockGuards.this) {
                if (endedAt != NEVER) {
                    // The end of the transaction may have overtaken the request.
                    return null;
                }
                if (failure != null) {
                    uncopiedSinceNs = Math.min(uncopiedSinceNs, sinceNs);
                    return failure;
                }
                if (uncopiedSinceNs == NEVER) {
                    threads.clear();
                }
                hasCopies |= areKept;
                isLost |= !areKept;
                return isLost ? LockErrors.lost(startTs) : null;
            }
        }

        /** Called when the application ends the transaction. Returns whether commits may have relied on its locks. */
        public boolean end() {
            synchronized (LockGuards.this) {
                endedAt = endedAt == NEVER ? ++moment : endedAt;
                return hasCopies;
            }
        }

        /** Called when it is known whether the locks have lasted until {@link #end}. If not, all that had begun before fails. */
        public void close(boolean wereKept) {
            synchronized (LockGuards.this) {
                end();
                lostUntil = wereKept && !isLost ? lostUntil : Math.max(lostUntil, endedAt);
                open.remove(startTs, this);
                isIdle = open.isEmpty() && lostUntil == 0;
            }
        }

        /** Notes that the locks are lost, while the application does not know it. */
        public void lose() {
            synchronized (LockGuards.this) {
                isLost = true;
            }
        }
    }

    private final Clock clock;
    private Scheduler scheduler;
    private final FailPoints failPoints;
    private final TreeMap<Long, Guard> open = new TreeMap<>();

    /** Counts the ends of guards. */
    private volatile long moment;

    /** The transactions that have begun before this moment relied on a lock that was lost. */
    private long lostUntil;

    /** The transactions that have begun before this moment lock their rows in vain: see {@link #loseAll}. */
    private long voidUntil;

    /** Spares most commits the monitor. */
    private volatile boolean isIdle = true;

    private boolean hasTimer;

    public LockGuards(Clock clock, Scheduler scheduler, FailPoints failPoints) {
        this.clock = clock;
        this.scheduler = scheduler;
        this.failPoints = failPoints;
    }

    /** The present moment, which a transaction notes when it begins. */
    public long moment() {
        return moment;
    }

    /** Whether no guard is open, and none was ever lost. */
    public boolean isIdle() {
        return isIdle;
    }

    /** Notes that the locks of all transactions so far block no other one, for example because a restore has replaced their database. */
    public synchronized void loseAll() {
        voidUntil = ++moment;
        open.values().forEach(Guard::lose);
    }

    /** Called when the application continues with another client, which has this scheduler. The former one keeps no lock alive. */
    public synchronized void passTo(Scheduler next) {
        scheduler = next;
        hasTimer = false;
        loseAll();
    }

    /**
     * Adds a guard. {@link Guard#close} must follow.
     *
     * @param begunAt the {@link #moment} at which its transaction has begun
     */
    public synchronized Guard add(long startTs, long begunAt, GuardLocks locks) {
        Guard guard = new Guard(startTs, locks);
        guard.isLost = begunAt < voidUntil;
        // First, because a guard that its transaction has not received would never close.
        startTimer();
        open.put(startTs, guard);
        isIdle = false;
        return guard;
    }

    private void startTimer() {
        if (!hasTimer) {
            scheduler.afterMishaps(this);
            scheduler.schedule(OLD_NS / 2, this::copyOldLocks);
            hasTimer = true;
        }
    }

    /** A second timer ends at its next round. */
    @Override
    public synchronized void resume() {
        hasTimer = false;
        if (!open.isEmpty()) {
            startTimer();
        }
    }

    /** So that they outlast the failure of their leader also if no commit asks for it. */
    private void copyOldLocks() {
        List<Guard> due;
        synchronized (this) {
            hasTimer = false;
            if (!open.isEmpty()) {
                startTimer();
            }
            due = open.values().stream()
                    .filter(guard -> guard.copying.isDone() && isOld(guard))
                    .toList();
        }
        for (Guard guard : due) {
            var unused = guard.copy();
        }
    }

    private boolean isOld(Guard guard) {
        return guard.uncopiedSinceNs != NEVER && clock.nanoTime() - guard.uncopiedSinceNs >= OLD_NS;
    }

    /**
     * The starts of the guards that a commit must name. Fails with LOCK_LOST if one of them is known to be lost.
     *
     * @param begunAt the {@link #moment} at which the transaction has begun
     * @param own its guard, or null
     * @param thread the one that commits
     */
    public CompletableFuture<List<Long>> forCommit(long begunAt, @Nullable Guard own, Object thread) {
        if (isIdle) {
            return CompletableFuture.completedFuture(List.of());
        }
        List<Guard> due = new ArrayList<>();
        synchronized (this) {
            for (Guard guard : open.values()) {
                boolean isNeeded = isOld(guard) || guard.threads.contains(thread) || !guard.copying.isDone();
                if (isNeeded && !guard.equals(own) && guard.endedAt == NEVER && !failPoints.hit("guard-not-copied")) {
                    due.add(guard);
                }
            }
        }
        return CompletableFuture.allOf(due.stream().map(Guard::copy).toArray(CompletableFuture<?>[]::new))
                .thenApply(copied -> relevant(begunAt));
    }

    private synchronized List<Long> relevant(long begunAt) {
        if (begunAt < lostUntil) {
            throw LockErrors.lost(0);
        }
        List<Long> starts = new ArrayList<>();
        for (Guard guard : open.values()) {
            if (begunAt < guard.endedAt && guard.isLost) {
                throw LockErrors.lost(guard.startTs);
            }
            if (begunAt < guard.endedAt && guard.hasCopies) {
                starts.add(guard.startTs);
            }
        }
        return starts;
    }
}
