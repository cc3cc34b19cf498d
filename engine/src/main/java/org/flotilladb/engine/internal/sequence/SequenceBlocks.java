package org.flotilladb.engine.internal.sequence;

import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.statement.SequenceRequest;
import org.flotilladb.engine.internal.statement.StatementAnalyzer;
import org.flotilladb.engine.internal.table.MirrorContext;
import org.flotilladb.engine.internal.table.TakenSequenceValues;
import org.flotilladb.engine.internal.table.TakenSequenceValues.Received;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.command.Prepared;
import org.h2.engine.SessionLocal;
import org.h2.schema.Sequence;

/**
 * Gives the threads of a mirror the values of sequences, in blocks that no other process has. Safe for many threads: the monitor of this
 * object guards the {@link HeldBlocks}.
 *
 * <ul>
 * <li>A thread takes values only with a {@link SequenceTurns.Turn}, at whose beginning the block has enough of them.
 * <li>H2 counts the values itself, and reports the position only after it has returned one or more values beyond its cache. So a block for
 *     several threads must last for all of them until the next one has arrived. {@link SequenceSizes} ensures that.
 * <li>A function may take a value without a turn. If that value belongs to another process, its statement fails.
 * </ul>
 */
public final class SequenceBlocks {
    private final MirrorContext mirror;
    private final Set<Integer> usedByUserCode;
    private final HeldBlocks held = new HeldBlocks();
    private final SequenceRecords records;
    private final SequenceTurns turns;
    private final SequenceSizes sizes;
    private final OrderedValues ordered;
    private final StatementValues statementValues;
    private final BlockSupply supply;
    private final BlockHandOver handOver;
    private final SequenceDdl ddl;

    public SequenceBlocks(MirrorContext mirror, Set<Integer> usedByUserCode, OrderedValues ordered) {
        this.ordered = ordered;
        this.mirror = mirror;
        this.usedByUserCode = usedByUserCode;
        this.records = new SequenceRecords(mirror);
        this.turns = new SequenceTurns(mirror, this);
        this.sizes = new SequenceSizes(mirror, turns, usedByUserCode, ordered);
        this.statementValues = new StatementValues(ordered, records, sizes.generations);
        this.supply = new BlockSupply(mirror, held, records, sizes, ordered, statementValues);
        this.handOver = new BlockHandOver(mirror, held, supply, records, sizes, turns);
        this.ddl = new SequenceDdl(this, supply);
    }

    public SequenceDdl ddl() {
        return ddl;
    }

    StatementValues statementValues() {
        return statementValues;
    }

    SequenceSizes sizes() {
        return sizes;
    }

    static boolean exhausted(Sequence sequence) {
        return sequence.getCycle() == Sequence.Cycle.EXHAUSTED;
    }

    /** Returns the sequence with an id, or null. */
    public synchronized Sequence byId(int id) {
        SequenceBlock known = held.block(id);
        if (known != null) {
            return known.sequence;
        }
        for (Sequence sequence : records.sequences()) {
            if (sequence.getId() == id) {
                return sequence;
            }
        }
        return null;
    }

    /**
     * Waits for a turn at sequences, up to the lock timeout of the session.
     *
     * @param values how many values of each sequence the thread takes
     */
    public SequenceTurns.Turn turn(
            SessionLocal session, Collection<Sequence> sequences, SequenceRequest.Values values) {
        return turns.take(session, sequences, values);
    }

    /** Gives a statement of a function or trigger a turn at the sequences that it names, if they keep their order. Returns its end, or null. */
    public Runnable nestedTurn(SessionLocal session, Prepared statement) {
        SequenceRequest request = ordered.isAvailable() ? StatementAnalyzer.sequencesOf(session, statement) : null;
        List<Sequence> named = request == null
                ? List.of()
                : request.sequences().stream()
                        .filter(each -> supply.isOrdered(session, each) || sizes.isScarce(each))
                        .toList();
        return named.isEmpty() ? null : turn(session, named, request.values())::close;
    }

    /** See {@link SequenceTurns#suspendIdentityTurn}. */
    Runnable suspendIdentityTurn() {
        return turns.suspendIdentityTurn();
    }

    /** Called after each statement of a user. */
    public void statementEnds(TakenSequenceValues statement) {
        if (!statement.received().isEmpty()) {
            statement.received().forEach(statementValues::giveBack);
        }
    }

    /** See {@link SequenceTurns#awaitsOnlyValue}. */
    public boolean awaitsOnlyValue() {
        return turns.awaitsOnlyValue();
    }

    // ---- values of the allocator ------------------------------------------------------------------------------------

    /** Requests a value before the thread waits for its exclusive turn, so that the requests of several threads overlap. */
    void requestValue(SessionLocal session, Sequence sequence) {
        if (supply.isOrdered(session, sequence)) {
            returnBlockOfRecord(sequence);
            statementValues.receive(session, mirror.state(session).given(), sequence, null);
        }
    }

    /** A DDL statement has left this block, or it is from the time before the cluster had an allocator. */
    private synchronized void returnBlockOfRecord(Sequence sequence) {
        SequenceBlock block = held.block(sequence.getId());
        if (block != null && block.ticket == 0) {
            turns.runIfFree(sequence.getId(), () -> {
                returnUnused(sequence);
                return true;
            });
        }
    }

    /**
     * Makes the next value of the thread's statement the block of an exclusive turn. Returns false if there is no such value.
     *
     * @param isOnly whether the thread takes no further value in this turn, and may keep the turn until it ends
     */
    private boolean provideValue(SessionLocal session, Sequence sequence, boolean isOnly) {
        SequenceBlock before = held.block(sequence.getId());
        long at = sequence.getBaseValue();
        if (before != null && before.isOfTurn && before.holds(at)) {
            SequenceBlock.reportNext(sequence);
            return true;
        }
        // An INSERT with an explicit value may have moved the sequence forward.
        Long atLeast = before != null && before.isOfTurn && before.isBefore(at) ? at : null;
        Received values = statementValues.receive(session, mirror.state(session).given(), sequence, atLeast);
        if (values == null) {
            return false;
        }
        SequenceBlock block = new SequenceBlock(sequence, values.next, values.generation);
        values.next += sequence.getIncrement();
        block.end = values.next;
        block.isOfTurn = true;
        held.begin(block);
        if (isOnly) {
            block.reportAfterEnd();
        }
        return true;
    }

    /** Returns whether the turn had a value of its statement. The statement keeps it if H2 has not taken it. */
    private synchronized boolean endValue(SessionLocal session, Sequence sequence) {
        SequenceBlock block = held.block(sequence.getId());
        if (block == null || !block.isOfTurn) {
            return false;
        }
        Received values = mirror.state(session).given().received().get(sequence);
        long at = sequence.getBaseValue();
        if (values != null && at == block.start && values.next == block.end) {
            values.next = at;
        }
        held.leave(sequence.getId(), at);
        SequenceBlock.reportNext(sequence);
        return true;
    }

    // ---- taking blocks ----------------------------------------------------------------------------------------------

    /**
     * Takes a block if the thread's turn would not find enough values.
     *
     * @param isOnly see {@link #provideValue}
     */
    synchronized void provide(SessionLocal session, Sequence sequence, boolean isOnly) {
        if (exhausted(sequence)) {
            return;
        }
        boolean isOrdered = supply.isOrdered(session, sequence);
        if (isOrdered && turns.isExclusive(sequence.getId()) && provideValue(session, sequence, isOnly)) {
            return;
        }
        Received unused = mirror.state(session).given().received().get(sequence);
        if (unused != null) {
            // The statement has expected an exclusive turn. Its values would leave a gap before the block.
            statementValues.giveBack(sequence, unused);
        }
        SequenceBlock block = held.block(sequence.getId());
        if (block != null && isOrdered && (block.ticket == 0 || !ordered.isNewest(block))) {
            held.begin(supply.next(session, sequence, null));
            return;
        }
        if (block != null) {
            extend(session, block);
            return;
        }
        SequenceBlock first = supply.next(session, sequence, null);
        held.hold(first);
        if (first.start != sequence.getBaseValue() || first.empty()) {
            first.moveTo();
        }
    }

    private void extend(SessionLocal session, SequenceBlock block) {
        Sequence sequence = block.sequence;
        long at = sequence.getBaseValue();
        BigInteger needed = BigInteger.valueOf(sizes.reserve(session, sequence));
        if (block.holds(at) && (block.isLast() || block.left(at).compareTo(needed) >= 0)) {
            return;
        }
        // An INSERT with an explicit value may have moved the sequence forward.
        SequenceBlock next = supply.next(session, sequence, block.isBefore(at) ? at : null);
        if (next.start == block.end && !block.overflows && block.holds(at) && !next.empty()) {
            block.end = next.end;
            block.ticket = next.ticket;
            block.isOfTurn = false;
            block.overflows = next.overflows;
            return;
        }
        held.begin(next);
    }

    /** Called when H2 has used up its cached values, or an explicit value has moved the sequence forward. */
    public synchronized void positionMoved(SessionLocal session, int id) {
        SequenceBlock block = held.block(id);
        if (!turns.isHeld(id) && !mirror.state(session).pass().runsExclusively()) {
            usedByUserCode.add(id);
        }
        if (block == null) {
            firstWithoutTurn(session, id);
            return;
        }
        boolean exhausted = exhausted(block.sequence);
        boolean within = exhausted || !block.isBefore(block.sequence.getBaseValue());
        if ((within && turns.isLastOfTurn(id)) || exhausted) {
            // The next turn takes a block.
            return;
        }
        if (block.isOfTurn && !(turns.isExclusive(id) && (within || block.sequence.getBelongsToTable()))) {
            throw takenMeanwhile(block.sequence);
        }
        if (!block.isOfTurn || !provideValue(turns.session(), block.sequence, false)) {
            extend(session, block);
        }
    }

    /**
     * Called when a function or trigger has taken a value, and this process had no block. Throws if another process has
     * taken the same value.
     */
    private void firstWithoutTurn(SessionLocal session, int id) {
        Sequence sequence = byId(id);
        if (sequence == null) {
            return;
        }
        Long given = held.position(id);
        held.forget(id);
        SequenceBlock next = supply.next(session, sequence, null);
        held.hold(next);
        boolean good = given != null && given == next.start && !next.empty();
        long at = sequence.getBaseValue();
        if (good && !exhausted(sequence)) {
            good = !next.isBefore(at);
            extend(session, next);
        } else if (!good) {
            next.moveTo();
        }
        if (!good) {
            throw takenMeanwhile(sequence);
        }
    }

    private static KeySpaceException takenMeanwhile(Sequence sequence) {
        return new KeySpaceException(
                FailureKind.CONFLICT,
                "another process has taken the next values of sequence " + sequence.getName()
                        + " meanwhile: run the transaction again.");
    }

    // ---- values that were not used ----------------------------------------------------------------------------------

    /** Returns whether unused values can be returned at the end of a turn. */
    synchronized boolean mayReturnValues(SessionLocal session, Sequence sequence) {
        return !held.isCreatedBy(sequence.getId(), mirror.state(session).schemaChange())
                && !exhausted(sequence)
                && !sizes.isUsedByUserCode(sequence);
    }

    /** Called at the end of an exclusive turn. */
    void exclusiveTurnEnds(SessionLocal session, Sequence sequence) {
        if (endValue(session, sequence)) {
            return;
        }
        if (ordered.isAvailable() && sizes.declaredCache(sequence) == 1 && mayReturnValues(session, sequence)) {
            // A DDL statement takes a whole cache of H2, also of a sequence with few values.
            returnUnused(sequence);
        }
        if (sequence.getBelongsToTable() || SequenceSizes.isSmall(sequence) || !mayReturnValues(session, sequence)) {
            return;
        }
        synchronized (this) {
            SequenceBlock block = held.block(sequence.getId());
            if (block == null) {
                return;
            }
            long at = sequence.getBaseValue();
            if (mirror.hasUserCode() && !block.overflows && at == block.end && !block.isLast()) {
                // The next value does not belong to this process. If a function takes it, {@link #firstWithoutTurn}
                // checks it.
                held.leave(sequence.getId(), at);
            } else if (sizes.declaredCache(sequence) == 1) {
                returnUnused(sequence);
            }
        }
    }

    /**
     * Sets a sequence back after the rows with its last values were undone.
     *
     * @param from the first of these values
     * @param to the position of the sequence after the last one
     * @return false if the values are lost, because another session has taken values since, or a new block has begun
     */
    public boolean takeBack(Sequence sequence, long from, long to, Received received) {
        if (received != null) {
            boolean isPossible = received.next == to && !TakenSequenceValues.isAfter(sequence, received.first, from);
            if (isPossible) {
                received.next = from;
                statementValues.giveBack(sequence, received);
            }
            return isPossible;
        }
        return turns.runIfFree(sequence.getId(), () -> takeBackAlone(sequence, from, to));
    }

    private synchronized boolean takeBackAlone(Sequence sequence, long from, long to) {
        SequenceBlock block = held.block(sequence.getId());
        boolean possible = block != null
                && block.sequence == sequence
                && !exhausted(sequence)
                && !sizes.isUsedByUserCode(sequence)
                && sequence.getBaseValue() == to
                && block.holds(from);
        if (possible) {
            sequence.modify(from, null, null, null, null, null, SequenceBlock.validCacheSize(sequence));
        }
        return possible;
    }

    /**
     * Returns the values that exceed the usual size of a block, unless another process has taken values since. For a
     * sequence without a cache, it returns all values. If that is not possible, they are lost, so that the values of
     * all processes are ascending. The caller ensures that no thread has a turn.
     */
    synchronized void returnUnused(Sequence sequence) {
        int id = sequence.getId();
        SequenceBlock block = held.block(id);
        long at = sequence.getBaseValue();
        if (block == null || exhausted(sequence) || !block.holds(at)) {
            return;
        }
        BigInteger kept = BigInteger.valueOf(sizes.kept(sequence));
        if (block.left(at).compareTo(kept) <= 0) {
            return;
        }
        long end = BigInteger.valueOf(at)
                .add(kept.multiply(BigInteger.valueOf(sequence.getIncrement())))
                .longValueExact();
        boolean returned = supply.returnValues(end, block);
        if (kept.signum() == 0) {
            held.leave(sequence.getId(), at);
        } else if (returned) {
            block.end = end;
            block.overflows = false;
        }
        SequenceBlock.reportNext(sequence);
    }

    // ---- positions that users see -----------------------------------------------------------------------------------

    /**
     * Lets H2 show the position of each sequence after the values of all processes, for SCRIPT and INFORMATION_SCHEMA.
     * All values that are taken after this call are higher.
     */
    public void showPositions(SessionLocal session) {
        if (ordered.isAvailable()) {
            records.sequences().stream().filter(sizes::isOrdered).forEach(each -> ordered.drain(each.getId()));
        }
        List<Sequence> passed = findPassed();
        if (passed.isEmpty()) {
            return;
        }
        try (SequenceTurns.Turn turn = turn(session, passed, SequenceRequest.Values.NONE)) {
            synchronized (this) {
                for (Sequence sequence : passed) {
                    skipToStored(session, sequence);
                }
            }
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e);
        }
    }

    /** Returns the sequences of which another process has taken later values. */
    private synchronized List<Sequence> findPassed() {
        List<Sequence> all = records.sequences();
        all.removeIf(SequenceBlocks::exhausted);
        List<byte[]> stored = records.read(all);
        List<Sequence> passed = new ArrayList<>();
        for (int i = 0; i < all.size(); i++) {
            Sequence sequence = all.get(i);
            SequenceBlock block = held.block(sequence.getId());
            boolean isNewest = block == null
                    ? SequenceBlock.after(stored.get(i), sequence, BigInteger.ONE).start == sequence.getBaseValue()
                    : Arrays.equals(stored.get(i), block.stored());
            if (!isNewest) {
                passed.add(sequence);
            }
        }
        return passed;
    }

    private void skipToStored(SessionLocal session, Sequence sequence) {
        int id = sequence.getId();
        if (!turns.isExclusive(id)) {
            // Other threads are taking values, and need a block.
            held.begin(supply.next(session, sequence, null));
            return;
        }
        SequenceBlock block = held.block(id);
        if (block != null) {
            held.forget(id);
        }
        long at = sequence.getBaseValue();
        if (block != null && block.holds(at) && supply.returnValues(at, block)) {
            held.leave(id, at);
            return;
        }
        SequenceBlock next = SequenceBlock.after(records.read(List.of(sequence)).get(0), sequence, BigInteger.ONE);
        next.moveTo();
        held.expect(next);
    }

    // ---- the beginning and the end of a mirror ----------------------------------------------------------------------

    /** See {@link BlockHandOver#load}. */
    public synchronized void load(Map<Integer, SequenceBlock> unused) {
        handOver.load(unused);
    }

    /** See {@link BlockHandOver#renew}. */
    public synchronized void renew(Set<Integer> replacedIds) {
        handOver.renew(replacedIds);
    }

    /** See {@link BlockHandOver#takeUnused}. */
    public synchronized Map<Integer, SequenceBlock> takeUnused() {
        return handOver.takeUnused();
    }

    /** Like {@link #takeUnused}, but returns the values to the key space. */
    public synchronized void returnUnusedValues() {
        handOver.takeUnused().values().forEach(block -> supply.returnValues(block.start, block));
    }

    /** See {@link BlockHandOver#returnAll}. */
    public synchronized void returnAll() {
        handOver.returnAll();
    }
}
