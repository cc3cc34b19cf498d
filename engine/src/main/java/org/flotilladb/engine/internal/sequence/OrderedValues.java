package org.flotilladb.engine.internal.sequence;

import java.math.BigInteger;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.table.TakenSequenceValues;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.flotilladb.engine.keyspace.SequenceAllocator;
import org.flotilladb.engine.keyspace.SequenceAllocator.Answer;
import org.flotilladb.engine.keyspace.SequenceAllocator.Values;
import org.h2.schema.Sequence;

/**
 * Takes values from the cluster's {@link SequenceAllocator}, and reserves more for it in the record of the sequence when it has none. All
 * mirrors of a database share one object. Safe for many threads.
 */
public final class OrderedValues {
    private static final int MAX_ATTEMPTS = 32;

    /** The values that were reserved for the allocator. Their lock lets one thread of the process reserve at a time. */
    private static final class Supply {
        private final SequenceDemand demand = new SequenceDemand();

        /** Counts the reservations, so that a thread that has waited for another one first tries the new values. */
        private volatile long count;
    }

    private final AutonomousTransactions transactions;
    private final long databaseId;

    /** Null if this process takes blocks. */
    private final SequenceAllocator allocator;

    private final Map<Integer, Supply> supplies = new ConcurrentHashMap<>();

    /** The generations of the sequences of which too few values are left to risk a gap. */
    private final Set<Long> nearTheirEnd = ConcurrentHashMap.newKeySet();

    public OrderedValues(AutonomousTransactions transactions, long databaseId) {
        this.transactions = transactions;
        this.databaseId = databaseId;
        this.allocator = transactions.keySpace().sequenceAllocator();
    }

    boolean isAvailable() {
        return allocator != null;
    }

    boolean isNearItsEnd(long generation) {
        return nearTheirEnd.contains(generation);
    }

    private byte[] key(int id) {
        return CatalogKeys.sequence(databaseId, id);
    }

    /**
     * Returns values that are beyond all that any process has received so far. Returns null if the allocator cannot serve the sequence.
     *
     * @param generation as the mirror knows it. That of the result may be newer
     * @param atLeast the lowest acceptable value, or null
     */
    SequenceBlock take(Sequence sequence, long generation, int count, Long atLeast) {
        Supply supply = supplies.computeIfAbsent(sequence.getId(), id -> new Supply());
        byte[] key = key(sequence.getId());
        Values offer = new Values(generation, sequence.getIncrement(), 0, 0);
        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
            long reservations = supply.count;
            Answer answer = allocator.take(key, offer, 0, count, atLeast);
            if (answer.values() == null) {
                synchronized (supply) {
                    if (supply.count != reservations && attempt < MAX_ATTEMPTS / 2) {
                        continue;
                    }
                    long wanted = count - 1 + supply.demand.next(Sequence.DEFAULT_CACHE_SIZE, System.nanoTime());
                    offer = reserve(sequence, wanted, atLeast);
                    if (offer == null) {
                        drain(sequence.getId());
                        return null;
                    }
                    answer = allocator.take(key, offer, answer.ticket(), count, atLeast);
                    supply.count++;
                }
            }
            if (answer.values() != null) {
                return block(sequence, answer);
            }
        }
        throw new KeySpaceException(
                FailureKind.CONFLICT,
                "other processes keep changing the sequence " + sequence.getName() + ": run the transaction again.");
    }

    /** Starts to take values. The result waits for them, and is null if {@link #take} is needed. */
    Supplier<SequenceBlock> takeEarly(Sequence sequence, long generation, int count) {
        Supplier<Answer> response = allocator.takeEarly(
                key(sequence.getId()), new Values(generation, sequence.getIncrement(), 0, 0), count);
        return () -> {
            Answer answer = response.get();
            return answer.values() == null ? null : block(sequence, answer);
        };
    }

    private static SequenceBlock block(Sequence sequence, Answer answer) {
        SequenceBlock block = new SequenceBlock(
                sequence, answer.values().first(), answer.values().generation());
        block.end = answer.values().end();
        block.ticket = answer.ticket();
        return block;
    }

    /** Returns null near the end of the sequence. */
    private Values reserve(Sequence sequence, long count, Long atLeast) {
        SequenceBlock[] reserved = new SequenceBlock[1];
        transactions.run(own -> {
            reserved[0] = reserve(sequence, count, atLeast, own);
            return 0;
        });
        SequenceBlock block = reserved[0];
        return block == null ? null : new Values(block.generation, sequence.getIncrement(), block.start, block.end);
    }

    private SequenceBlock reserve(Sequence sequence, long count, Long atLeast, KeyTransaction own) {
        byte[] key = key(sequence.getId());
        SequenceBlock where = SequenceBlock.after(own.get(key), sequence, BigInteger.ONE);
        long start =
                atLeast != null && TakenSequenceValues.isAfter(sequence, atLeast, where.start) ? atLeast : where.start;
        SequenceBlock block = SequenceBlock.of(sequence, start, BigInteger.valueOf(count), where.generation);
        if (where.empty() || SequenceSizes.areFew(block.remaining().subtract(BigInteger.valueOf(count)))) {
            nearTheirEnd.add(where.generation);
            return null;
        }
        own.put(key, block.stored());
        return block;
    }

    /** Returns whether no process has taken values after those of a block. */
    boolean isNewest(SequenceBlock block) {
        return allocator.check(key(block.sequence.getId()), block.ticket, null) != 0;
    }

    /** Gives back the values of a ticket from one on. Returns the next ticket, or 0 if the values are lost. */
    long giveBack(int id, long ticket, long unusedFrom) {
        try {
            return ticket == 0 ? 0 : allocator.check(key(id), ticket, unusedFrom);
        } catch (KeySpaceException e) {
            // A gap is no reason to fail a statement that has ended.
            return 0;
        }
    }

    /** Moves the values of the allocator back to the record, unless later ones have been reserved. */
    void drain(int id) {
        Values rest = isAvailable() ? allocator.drain(key(id)) : null;
        if (rest != null) {
            byte[] expected = SequenceBlock.stored(rest.end(), false, rest.generation());
            transactions.run(own -> {
                if (Arrays.equals(own.get(key(id)), expected)) {
                    own.put(key(id), SequenceBlock.stored(rest.first(), false, rest.generation()));
                }
                return 0;
            });
        }
    }

    /** Called when the database closes, so that a restart of the cluster leaves no gap. */
    public void drainUsed() {
        try {
            supplies.keySet().forEach(this::drain);
        } catch (KeySpaceException e) {
            // The cluster does not answer. The values are lost, or remain with the allocator.
        }
    }
}
