package org.flotilladb.engine.internal.sequence;

import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.catalog.SchemaChange;
import org.flotilladb.engine.internal.h2.H2CallContext;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.statement.SequenceRequest;
import org.flotilladb.engine.internal.statement.StatementAnalyzer;
import org.flotilladb.engine.internal.table.MirrorContext;
import org.flotilladb.engine.internal.table.SessionState;
import org.flotilladb.engine.internal.table.TakenSequenceValues;
import org.flotilladb.engine.internal.table.TakenSequenceValues.Received;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.command.Prepared;
import org.h2.engine.SessionLocal;
import org.h2.schema.Sequence;

/**
 * Distributes the values of sequences among all processes. The key space stores for each sequence where the next block
 * begins. A mirror takes a block when a session needs a value. The session must have a {@link SequenceTurns.Turn} at
 * the sequence.
 *
 * <p>H2 counts the values itself. It reports the position only when its cached values are used up, after it has
 * returned one or more further values. So a block for several threads must have enough values for all of them until the
 * next block has arrived. {@link SequenceSizes} and {@link SequenceTurns} ensure that. Safe for many threads.
 */
public final class SequenceBlocks {
    private final MirrorContext mirror;
    private final Set<Integer> usedByUserCode;
    private final Map<Integer, SequenceBlock> blocks = new HashMap<>();
    /** The next values of sequences without a block. They do not belong to this process so far. */
    private final Map<Integer, Long> positions = new HashMap<>();
    /** The sequences that an uncommitted DDL statement has created or restarted. */
    private final Map<Integer, SchemaChange> creating = new HashMap<>();

    private final SequenceRecords records;
    private final SequenceTurns turns;
    private final SequenceSizes sizes;
    private final OrderedValues ordered;
    private final StatementValues statementValues;

    public SequenceBlocks(MirrorContext mirror, Set<Integer> usedByUserCode, OrderedValues ordered) {
        this.ordered = ordered;
        this.mirror = mirror;
        this.usedByUserCode = usedByUserCode;
        this.records = new SequenceRecords(mirror);
        this.turns = new SequenceTurns(mirror, this);
        this.sizes = new SequenceSizes(mirror, turns, usedByUserCode, ordered);
        this.statementValues = new StatementValues(ordered, records, sizes.generations);
    }

    /** Returns the sequences of the mirror. */
    public SequenceRecords records() {
        return records;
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

    private Sequence find(int id) {
        SequenceBlock known = blocks.get(id);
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

    /** Returns the sequence with an id, or null. */
    public synchronized Sequence byId(int id) {
        return find(id);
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
                        .filter(each -> isOrdered(session, each) || sizes.isScarce(each))
                        .toList();
        return named.isEmpty() ? null : turn(session, named, request.values())::close;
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

    /** A DDL statement runs alone, and H2 takes the values for its rows without turns. */
    private boolean isOrdered(SessionLocal session, Sequence sequence) {
        return sizes.isOrdered(sequence)
                && !exhausted(sequence)
                && !mirror.state(session).pass().runsExclusively();
    }

    /** Requests a value before the thread waits for its exclusive turn, so that the requests of several threads overlap. */
    void requestValue(SessionLocal session, Sequence sequence) {
        if (isOrdered(session, sequence)) {
            returnBlockOfRecord(sequence);
            statementValues.receive(session, mirror.state(session).given(), sequence, null);
        }
    }

    /** A DDL statement has left this block, or it is from the time before the cluster had an allocator. */
    private synchronized void returnBlockOfRecord(Sequence sequence) {
        SequenceBlock block = blocks.get(sequence.getId());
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
        SequenceBlock before = blocks.get(sequence.getId());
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
        begin(block);
        if (isOnly) {
            block.reportAfterEnd();
        }
        return true;
    }

    private void begin(SequenceBlock block) {
        blocks.put(block.sequence.getId(), block);
        positions.remove(block.sequence.getId());
        block.moveTo();
    }

    /** Returns whether the turn had a value of its statement. The statement keeps it if H2 has not taken it. */
    private synchronized boolean endValue(SessionLocal session, Sequence sequence) {
        SequenceBlock block = blocks.get(sequence.getId());
        if (block == null || !block.isOfTurn) {
            return false;
        }
        Received values = mirror.state(session).given().received().get(sequence);
        long at = sequence.getBaseValue();
        if (values != null && at == block.start && values.next == block.end) {
            values.next = at;
        }
        leave(sequence, at);
        SequenceBlock.reportNext(sequence);
        return true;
    }

    // ---- taking blocks ----------------------------------------------------------------------------------------------

    /**
     * Sets the sequences of a new mirror to their next values. Continues with the values that older mirrors of this
     * process have not used.
     */
    public synchronized void loadAll(Map<Integer, SequenceBlock> unused) {
        List<Sequence> sequences = records.sequences();
        sequences.removeIf(SequenceBlocks::exhausted);
        load(sequences, unused);
    }

    /** Like {@link #loadAll}, for a mirror that has taken values of some sequences. */
    public synchronized void adopt(Map<Integer, SequenceBlock> unused) {
        List<Sequence> sequences = records.sequences();
        sequences.removeIf(sequence ->
                exhausted(sequence) || blocks.containsKey(sequence.getId()) || !unused.containsKey(sequence.getId()));
        load(sequences, unused);
    }

    private void load(List<Sequence> sequences, Map<Integer, SequenceBlock> unused) {
        if (sequences.isEmpty()) {
            return;
        }
        List<byte[]> stored = records.read(sequences);
        for (int i = 0; i < stored.size(); i++) {
            Sequence sequence = sequences.get(i);
            SequenceBlock unusedPart = unused.get(sequence.getId());
            if (unusedPart != null
                    && unusedPart.generation == SequenceBlock.storedGeneration(stored.get(i))
                    && unusedPart.sameOptions(sequence)
                    && (!sizes.isUsedByUserCode(sequence) || isEnoughForThreads(unusedPart))) {
                SequenceBlock block = SequenceBlock.unusedPart(unusedPart, sequence);
                block.moveTo();
                blocks.put(sequence.getId(), block);
                positions.remove(sequence.getId());
                continue;
            }
            SequenceBlock next = SequenceBlock.after(stored.get(i), sequence, BigInteger.ONE);
            if (next.empty()) {
                blocks.put(sequence.getId(), next);
            } else {
                positions.put(sequence.getId(), next.start);
            }
            if (next.start != sequence.getBaseValue() || next.empty()) {
                next.moveTo();
            }
        }
    }

    /** Returns whether the unused values are enough for several threads until H2 reports the first one. */
    private boolean isEnoughForThreads(SequenceBlock unusedPart) {
        return SequenceSizes.isSmall(unusedPart.sequence)
                || unusedPart
                                .left(unusedPart.start)
                                .compareTo(BigInteger.valueOf(sizes.unreported(unusedPart.sequence)))
                        >= 0;
    }

    /**
     * Takes the next block. Returns an empty one if no value is left.
     *
     * @param from the lowest start of the block, or null for the end of the last block
     */
    private SequenceBlock next(SessionLocal session, Sequence sequence, Long from) {
        int id = sequence.getId();
        SessionState state = mirror.state(session);
        long wanted = sizes.wanted(session, sequence);
        if (isBeingCreated(session, id)) {
            // Only this transaction can read the record of the new sequence.
            KeyTransaction transaction = state.transaction(session);
            SequenceBlock block = next(session, sequence, from, wanted, transaction);
            state.wrote(session);
            return block;
        }
        SequenceBlock allocated = isOrdered(session, sequence) ? statementValues.take(sequence, wanted, from) : null;
        if (allocated != null) {
            return allocated;
        }
        // The allocator must neither keep lower values than this block nor receive any before it is reserved.
        boolean drains = sizes.isOrdered(sequence);
        if (drains) {
            ordered.drain(id);
        }
        SequenceBlock[] taken = new SequenceBlock[1];
        mirror.transactions().run(own -> {
            taken[0] = next(session, sequence, from, wanted, own);
            return 0;
        });
        if (drains) {
            ordered.drain(id);
        }
        return taken[0];
    }

    private boolean isBeingCreated(SessionLocal session, int id) {
        SchemaChange by = creating.get(id);
        return by != null && by == mirror.state(session).schemaChange();
    }

    private SequenceBlock next(
            SessionLocal session, Sequence sequence, Long from, long wanted, KeyTransaction transaction) {
        byte[] key = records.key(sequence.getId());
        byte[] stored = transaction.get(key);
        SequenceBlock where = SequenceBlock.after(stored, sequence, BigInteger.ONE);
        long start = where.start;
        if (where.empty()) {
            return where;
        }
        if (from != null && TakenSequenceValues.isAfter(sequence, from, start)) {
            start = from;
        }
        SequenceBlock block = SequenceBlock.of(
                sequence, start, sizes.size(session, sequence, start, wanted), SequenceBlock.storedGeneration(stored));
        transaction.put(key, block.stored());
        return block;
    }

    /**
     * Takes a block if the thread's turn would not find enough values.
     *
     * @param isOnly see {@link #provideValue}
     */
    synchronized void provide(SessionLocal session, Sequence sequence, boolean isOnly) {
        if (exhausted(sequence)) {
            return;
        }
        boolean isOrdered = isOrdered(session, sequence);
        if (isOrdered && turns.isExclusive(sequence.getId()) && provideValue(session, sequence, isOnly)) {
            return;
        }
        SequenceBlock block = blocks.get(sequence.getId());
        if (block != null && isOrdered && (block.ticket == 0 || !ordered.isNewest(block))) {
            begin(next(session, sequence, null));
            return;
        }
        if (block != null) {
            extend(session, block);
            return;
        }
        SequenceBlock first = next(session, sequence, null);
        blocks.put(sequence.getId(), first);
        positions.remove(sequence.getId());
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
        SequenceBlock next = next(session, sequence, block.isBefore(at) ? at : null);
        if (next.start == block.end && !block.overflows && block.holds(at) && !next.empty()) {
            block.end = next.end;
            block.ticket = next.ticket;
            block.isOfTurn = false;
            block.overflows = next.overflows;
            return;
        }
        begin(next);
    }

    /** Called when H2 has used up its cached values, or an explicit value has moved the sequence forward. */
    public synchronized void positionMoved(SessionLocal session, int id) {
        SequenceBlock block = blocks.get(id);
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
        Sequence sequence = find(id);
        if (sequence == null) {
            return;
        }
        Long given = positions.remove(id);
        SequenceBlock next = next(session, sequence, null);
        blocks.put(id, next);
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
        return !isBeingCreated(session, sequence.getId()) && !exhausted(sequence) && !sizes.isUsedByUserCode(sequence);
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
            SequenceBlock block = blocks.get(sequence.getId());
            if (block == null) {
                return;
            }
            long at = sequence.getBaseValue();
            if (mirror.hasUserCode() && !block.overflows && at == block.end && !block.isLast()) {
                // The next value does not belong to this process. If a function takes it, {@link #firstWithoutTurn}
                // checks it.
                leave(sequence, at);
            } else if (sizes.declaredCache(sequence) == 1) {
                returnUnused(sequence);
            }
        }
    }

    /**
     * Called when a function or trigger is created. It can take values without a turn, and the blocks may be too small
     * for that. Returns all of them. The DDL statement runs alone.
     */
    public synchronized void userCodeCreated() {
        for (SequenceBlock block : List.copyOf(blocks.values())) {
            Sequence sequence = block.sequence;
            long at = sequence.getBaseValue();
            if (!sequence.getBelongsToTable()
                    && !SequenceSizes.isSmall(sequence)
                    && !exhausted(sequence)
                    && !creating.containsKey(sequence.getId())) {
                if (block.holds(at)) {
                    returnValues(at, block);
                }
                leave(sequence, at);
                SequenceBlock.reportNext(sequence);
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
        SequenceBlock block = blocks.get(sequence.getId());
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

    /** See {@link SequenceRecords#returnValues}. */
    private boolean returnValues(long from, SequenceBlock block) {
        if (block.ticket == 0) {
            return !block.isOfTurn && records.returnValues(block.sequence.getId(), from, block);
        }
        // The response may be lost, so the values are gone in any case.
        block.ticket = ordered.giveBack(block.sequence.getId(), block.ticket, from);
        return true;
    }

    private void leave(Sequence sequence, long at) {
        blocks.remove(sequence.getId());
        positions.put(sequence.getId(), at);
    }

    /**
     * Returns the values that exceed the usual size of a block, unless another process has taken values since. For a
     * sequence without a cache, it returns all values. If that is not possible, they are lost, so that the values of
     * all processes are ascending. The caller ensures that no thread has a turn.
     */
    synchronized void returnUnused(Sequence sequence) {
        int id = sequence.getId();
        SequenceBlock block = blocks.get(id);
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
        boolean returned = returnValues(end, block);
        if (kept.signum() == 0) {
            leave(sequence, at);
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
            SequenceBlock block = blocks.get(sequence.getId());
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
            begin(next(session, sequence, null));
            return;
        }
        SequenceBlock block = blocks.remove(id);
        long at = sequence.getBaseValue();
        if (block != null && block.holds(at) && returnValues(at, block)) {
            positions.put(id, at);
            return;
        }
        SequenceBlock next = SequenceBlock.after(records.read(List.of(sequence)).get(0), sequence, BigInteger.ONE);
        next.moveTo();
        if (next.empty()) {
            blocks.put(id, next);
        } else {
            positions.put(id, next.start);
        }
    }

    // ---- definitions ------------------------------------------------------------------------------------------------

    /** Called when a DDL statement creates or restarts a sequence. */
    public synchronized void created(SessionLocal session, int id, String sql) {
        blocks.remove(id);
        sizes.generations.remove(id);
        Sequence sequence = find(id);
        if (sequence == null) {
            return;
        }
        SessionState state = mirror.state(session);
        KeyTransaction transaction = state.transaction(session);
        long generation = ThreadLocalRandom.current().nextLong();
        long position = SequenceBlock.position(sql);
        if (exhausted(sequence)) {
            blocks.put(id, new SequenceBlock(sequence, position, generation));
            transaction.put(records.key(id), SequenceBlock.stored(SequenceBlock.last(sequence), true, generation));
        } else {
            positions.put(id, position);
            transaction.put(records.key(id), SequenceBlock.stored(position, false, generation));
        }
        creating.put(id, state.schemaChange());
        state.wrote(session);
    }

    /**
     * Called when a DDL statement has changed a sequence. If it does not restart the sequence, the block remains valid.
     */
    public synchronized void altered(SessionLocal session, int id, String sql) {
        SequenceBlock block = blocks.get(id);
        long position = SequenceBlock.position(sql);
        boolean unknown = block == null
                ? !Long.valueOf(position).equals(positions.get(id))
                : !block.holds(position) && position != block.end && !exhausted(block.sequence);
        SchemaChange definition = mirror.state(session).schemaChange();
        // H2 takes values for the rows of a new table, and does not report each of them.
        boolean filled = definition != null && creating.get(id) == definition;
        if (H2CallContext.restartsSequences() || (unknown && (filled || H2CallContext.altersSequence()))) {
            created(session, id, sql);
        } else if (block != null && block.isBefore(position)) {
            positionMoved(session, id);
        } else if (H2CallContext.altersSequence()) {
            // The values of the allocator may no longer fit the definition.
            ordered.drain(id);
        }
    }

    public synchronized void dropped(SessionLocal session, int id) {
        blocks.remove(id);
        positions.remove(id);
        mirror.state(session).transaction(session).delete(records.key(id));
        mirror.state(session).wrote(session);
    }

    // ---- the end of a mirror ----------------------------------------------------------------------------------------

    /**
     * Returns the unused values for the next mirror of this process. Running statements keep enough values until they
     * take the next block.
     *
     * @param ownPasses how many statements at the gate belong to the caller, which takes no values now
     */
    public synchronized Map<Integer, SequenceBlock> takeUnused(int ownPasses) {
        Map<Integer, SequenceBlock> all = new HashMap<>(blocks);
        blocks.clear();
        // Statements that pass the gate later find no block, and take one.
        boolean noStatements = mirror.gate().passed() <= ownPasses;
        Map<Integer, SequenceBlock> unused = new HashMap<>();
        all.forEach((id, block) -> {
            SequenceBlock unusedPart = exhausted(block.sequence) || block.ticket != 0 || block.isOfTurn
                    ? null
                    : takeUnused(id, block, noStatements);
            if (unusedPart == null) {
                blocks.put(id, block);
            } else {
                unused.put(id, unusedPart);
            }
        });
        return unused;
    }

    private SequenceBlock takeUnused(int id, SequenceBlock block, boolean noStatements) {
        Sequence sequence = block.sequence;
        BigInteger kept = BigInteger.ZERO;
        // Threads that take a turn later find no block.
        boolean free = noStatements
                || ((SequenceSizes.isSmall(sequence) || !sizes.isUsedByUserCode(sequence)) && turns.isFree(id));
        if (!free && SequenceSizes.isSmall(sequence)) {
            return null;
        }
        if (!free) {
            kept = BigInteger.valueOf(sizes.unreported(sequence));
        }
        BigInteger from = BigInteger.valueOf(sequence.getBaseValue())
                .add(kept.multiply(BigInteger.valueOf(sequence.getIncrement())));
        if (from.bitLength() >= Long.SIZE || !block.holds(from.longValueExact())) {
            return null;
        }
        SequenceBlock unusedPart = new SequenceBlock(sequence, from.longValueExact(), block.generation);
        unusedPart.end = block.end;
        unusedPart.overflows = block.overflows;
        if (kept.signum() > 0) {
            block.end = unusedPart.start;
            block.overflows = false;
            blocks.put(id, block);
        } else {
            // H2 has cached some of these values, and would return them without a report.
            sequence.modify(
                    sequence.getBaseValue(), null, null, null, null, null, SequenceBlock.validCacheSize(sequence));
        }
        return unusedPart;
    }

    /**
     * Returns the unused values to the key space, except those of sequences of which another process has taken a block
     * since.
     */
    public synchronized void returnAll() {
        blocks.forEach((id, block) -> {
            long at = block.sequence.getBaseValue();
            if (!exhausted(block.sequence) && block.holds(at)) {
                returnValues(at, block);
            }
        });
        blocks.clear();
    }
}
