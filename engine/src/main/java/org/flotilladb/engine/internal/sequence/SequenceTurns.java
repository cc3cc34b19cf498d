package org.flotilladb.engine.internal.sequence;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BooleanSupplier;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.statement.SequenceRequest.Values;
import org.flotilladb.engine.internal.table.MirrorContext;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.api.ErrorCode;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;
import org.h2.schema.Sequence;

/**
 * Decides which threads of a process can take values of a sequence at the same time. H2 reports the values only after
 * it has returned them, and not each one. So several threads need a block with enough values for all of them. Of a
 * small block, only one thread at a time takes values. Safe for many threads.
 */
public final class SequenceTurns {
    /** How often a thread that waits for an exclusive turn checks whether other threads share theirs. */
    private static final long CHECK_INTERVAL_MS = 10;

    private final MirrorContext mirror;
    private final SequenceBlocks blocks;
    private final ConcurrentHashMap<Integer, ReentrantReadWriteLock> locks = new ConcurrentHashMap<>();
    /** The last turn of the thread. Turns can be nested. */
    private final ThreadLocal<Turn> newest = new ThreadLocal<>();

    SequenceTurns(MirrorContext mirror, SequenceBlocks blocks) {
        this.mirror = mirror;
        this.blocks = blocks;
    }

    /** The right to take values of sequences, until the same thread closes it. */
    public final class Turn implements AutoCloseable {
        private final Turn outer = newest.get();
        private final SessionLocal session;
        private final Values values;
        private final Set<Integer> asked = new TreeSet<>();
        private final Map<Integer, Sequence> exclusive = new TreeMap<>();
        private final List<Sequence> shared = new ArrayList<>(1);

        /** The sequences at which an outer turn is exclusive. It may still need a value. */
        private final List<Sequence> borrowed = new ArrayList<>(0);

        private final Map<Sequence, Long> cacheSizes = new HashMap<>(2);
        /** The positions of the sequences at the beginning of an exclusive turn. */
        private final Map<Sequence, Long> before = new HashMap<>(2);

        /** Null unless the turn is for the identity columns of a row. */
        ColumnSequences.IdentityTurn ofRow;

        private Turn(SessionLocal session, Values values) {
            this.session = session;
            this.values = values;
        }

        @Override
        public void close() {
            if (outer == null) {
                newest.remove();
            } else {
                newest.set(outer);
            }
            cacheSizes.forEach((sequence, size) -> sequence.modify(null, null, null, null, null, null, size));
            exclusive.values().forEach(this::release);
            borrowed.forEach(each -> blocks.provide(session, each, false));
            for (Sequence sequence : shared) {
                ReentrantReadWriteLock lock = lock(sequence.getId());
                lock.readLock().unlock();
                if (blocks.mayReturnValues(session, sequence)
                        && lock.writeLock().tryLock()) {
                    try {
                        blocks.returnUnused(sequence);
                    } finally {
                        lock.writeLock().unlock();
                    }
                }
            }
        }

        private void release(Sequence sequence) {
            try {
                Long from = before.get(sequence);
                if (from != null) {
                    mirror.state(session).given().add(sequence, from, sequence.getBaseValue());
                }
                blocks.exclusiveTurnEnds(session, sequence);
            } finally {
                lock(sequence.getId()).writeLock().unlock();
            }
        }
    }

    /**
     * Waits for a turn at sequences, up to the lock timeout of the session, and ensures that they have values.
     *
     * @param values how many values of each sequence the thread takes
     */
    Turn take(SessionLocal session, Collection<Sequence> sequences, Values values) {
        mirror.state(session).checks().takesValues(sequences.stream().anyMatch(blocks.sizes()::isScarce));
        Turn turn = new Turn(session, values);
        newest.set(turn);
        boolean done = false;
        try {
            // All threads lock sequences in the order of their ids, so that they cannot form a deadlock cycle.
            Map<Integer, Sequence> inOrder = new TreeMap<>();
            sequences.forEach(sequence -> inOrder.put(sequence.getId(), sequence));
            for (Sequence sequence : inOrder.values()) {
                join(turn, session, sequence);
            }
            done = true;
            return turn;
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e);
        } finally {
            if (!done) {
                turn.close();
            }
        }
    }

    /** Ends the last turn of the thread if it is for the identity columns of a row. Returns the task that takes it again. */
    Runnable suspendIdentityTurn() {
        Turn turn = newest.get();
        if (turn == null || turn.ofRow == null) {
            return () -> {};
        }
        turn.ofRow.close();
        return turn.ofRow::open;
    }

    private ReentrantReadWriteLock lock(int id) {
        return locks.computeIfAbsent(id, unused -> new ReentrantReadWriteLock());
    }

    private void join(Turn turn, SessionLocal session, Sequence sequence) {
        int id = sequence.getId();
        boolean isNested = isHeld(id);
        if (!isNested) {
            boolean takesOne = turn.values == Values.ONE || turn.values == Values.ONE_BEFORE_WAITING;
            if (takesOne && lock(id).getReadLockCount() == 0) {
                blocks.requestValue(session, sequence);
            }
            if (waitForLock(session, sequence, turn.values)) {
                turn.exclusive.put(id, sequence);
                reportValues(turn, session, sequence);
            } else {
                turn.shared.add(sequence);
            }
        }
        turn.asked.add(id);
        if (isNested && isExclusive(id)) {
            turn.borrowed.add(sequence);
        }
        if (turn.values != Values.NONE || !isExclusive(id)) {
            blocks.provide(session, sequence, turn.values == Values.ONE && !isNested);
        }
        if (turn.exclusive.containsKey(id)) {
            turn.before.put(sequence, sequence.getBaseValue());
        }
    }

    /**
     * Makes H2 report each value that {@link #isLastOfTurn} must see. Not for DDL statements, which would store the
     * changed cache size.
     */
    private void reportValues(Turn turn, SessionLocal session, Sequence sequence) {
        if (turn.values == Values.ONE
                || turn.values == Values.NONE
                || SequenceBlocks.exhausted(sequence)
                || mirror.state(session).pass().runsExclusively()) {
            return;
        }
        if (turn.values == Values.MANY) {
            turn.cacheSizes.put(sequence, Math.max(1, sequence.getCacheSize()));
            sequence.modify(null, null, null, null, null, null, 1L);
        } else {
            // H2 reports the next value after each change of the sequence.
            SequenceBlock.reportNext(sequence);
        }
    }

    /** @return whether the turn is exclusive */
    private boolean waitForLock(SessionLocal session, Sequence sequence, Values values) {
        ReentrantReadWriteLock lock = lock(sequence.getId());
        boolean onlyExclusive = blocks.sizes().isScarce(sequence);
        boolean together =
                !onlyExclusive && (values == Values.MANY || blocks.sizes().isUsedByUserCode(sequence));
        try {
            if (together || onlyExclusive) {
                Lock wanted = together ? lock.readLock() : lock.writeLock();
                if (!wanted.tryLock(session.getLockTimeout(), TimeUnit.MILLISECONDS)) {
                    throw DbException.get(ErrorCode.LOCK_TIMEOUT_1, sequence.getName());
                }
                return onlyExclusive;
            }
            long startNs = System.nanoTime();
            long timeoutNs = TimeUnit.MILLISECONDS.toNanos(session.getLockTimeout());
            while (!lock.writeLock().tryLock()) {
                // Statements that take many values may run for a long time.
                if (lock.getReadLockCount() > 0 && lock.readLock().tryLock()) {
                    return false;
                }
                if (lock.writeLock().tryLock(CHECK_INTERVAL_MS, TimeUnit.MILLISECONDS)) {
                    return true;
                }
                if (System.nanoTime() - startNs > timeoutNs) {
                    throw DbException.get(ErrorCode.LOCK_TIMEOUT_1, sequence.getName());
                }
            }
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw DbException.get(ErrorCode.STATEMENT_WAS_CANCELED);
        }
    }

    /** Returns the session of the thread's turn. H2 reports values on its system session. */
    SessionLocal session() {
        return newest.get().session;
    }

    /** Returns whether this thread has a turn at the sequence. */
    boolean isHeld(int id) {
        return isExclusive(id) || lock(id).getReadHoldCount() > 0;
    }

    /** Returns whether this thread has an exclusive turn at the sequence. */
    boolean isExclusive(int id) {
        return lock(id).isWriteLockedByCurrentThread();
    }

    /**
     * Runs a task if no thread has a turn at the sequence. Returns the result of the task, or false if it did not run.
     */
    boolean runIfFree(int id, BooleanSupplier task) {
        ReentrantReadWriteLock lock = lock(id);
        if (!lock.writeLock().tryLock()) {
            return false;
        }
        try {
            return task.getAsBoolean();
        } finally {
            lock.writeLock().unlock();
        }
    }

    /** Returns whether no thread has a turn at the sequence. */
    boolean isFree(int id) {
        return runIfFree(id, () -> true);
    }

    /**
     * Returns whether this thread runs an INSERT that has yet to take its only value of a sequence, and calls no code of
     * users. Until then H2 uses the catalog table only to report this value. This avoids a search of the call stack,
     * which would take as long as the INSERT.
     */
    boolean awaitsOnlyValue() {
        Turn turn = newest.get();
        return turn != null
                && turn.values == Values.ONE_BEFORE_WAITING
                && !turn.exclusive.isEmpty()
                && !mirror.hasUserCode()
                && !mirror.state(turn.session).pass().runsExclusively();
    }

    /**
     * Called when H2 reports a value that it has returned to this thread.
     *
     * @return whether the thread takes no further value in this turn
     */
    boolean isLastOfTurn(int id) {
        Turn turn = newest.get();
        while (turn != null && !turn.asked.contains(id)) {
            turn = turn.outer;
        }
        if (turn == null || turn.values == Values.MANY || !isExclusive(id)) {
            return false;
        }
        if (turn.values == Values.ONE_BEFORE_WAITING) {
            Sequence own = turn.exclusive.remove(id);
            if (own != null) {
                turn.asked.remove(id);
                turn.release(own);
            }
        }
        return true;
    }
}
