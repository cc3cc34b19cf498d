package org.flotilladb.engine.internal.sequence;

import java.math.BigInteger;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.flotilladb.engine.internal.table.MirrorContext;
import org.h2.engine.SessionLocal;
import org.h2.schema.Sequence;

/**
 * Determines how many values of a sequence a process takes at a time. That depends on the declared cache size, on how
 * many values are left, and on how many threads may take values before the next block has arrived. Safe for many
 * threads, except {@link #wanted} and {@link #kept}.
 */
final class SequenceSizes {
    private static final long SPARE_SESSIONS = 32;
    private static final int RESERVES_IN_BLOCK = 4;
    /** The size of a block is at most the number of remaining values divided by this. */
    private static final long MIN_BLOCKS = 64;

    private static final long FEW_VALUES = MIN_BLOCKS * SequenceDemand.MAX_VALUES;

    private final MirrorContext mirror;
    private final SequenceTurns turns;
    private final Set<Integer> usedByUserCode;
    private final OrderedValues ordered;

    /** The generations of the sequences, as far as this mirror has needed them. */
    final Map<Integer, Long> generations = new ConcurrentHashMap<>();

    private final Map<Integer, SequenceDemand> demands = new HashMap<>();
    /** The sequences whose cache size H2 cannot store. */
    private final Set<Integer> uncounted = ConcurrentHashMap.newKeySet();

    SequenceSizes(MirrorContext mirror, SequenceTurns turns, Set<Integer> usedByUserCode, OrderedValues ordered) {
        this.ordered = ordered;
        this.mirror = mirror;
        this.turns = turns;
        this.usedByUserCode = usedByUserCode;
    }

    /** Called when the id may belong to another sequence. The caller holds the lock of {@link SequenceBlocks}. */
    void forget(int id) {
        generations.remove(id);
        demands.remove(id);
        uncounted.remove(id);
    }

    /** Returns whether only one thread at a time can take values. */
    boolean isScarce(Sequence sequence) {
        return isSmall(sequence) || (declaredCache(sequence) == 1 && !isUsedByUserCode(sequence));
    }

    /**
     * Returns whether functions or triggers may take values. They take no turn, so the block must have spare values.
     */
    boolean isUsedByUserCode(Sequence sequence) {
        if (usedByUserCode.contains(sequence.getId())) {
            return true;
        }
        return !sequence.getBelongsToTable()
                && declaredCache(sequence) > 1
                && mirror.hasUserCode()
                && !isOrdered(sequence);
    }

    /**
     * Returns the cache size from the definition of the sequence. H2 cannot store it for descending sequences without
     * MINVALUE, which have the default size.
     */
    long declaredCache(Sequence sequence) {
        long cache = sequence.getCacheSize();
        if (cache < 1) {
            uncounted.add(sequence.getId());
        }
        long declared =
                cache < 1 || (cache == 1 && uncounted.contains(sequence.getId())) ? Sequence.DEFAULT_CACHE_SIZE : cache;
        // Such a sequence keeps its order without the allocator, which could lose a large part of it.
        return declared <= Sequence.DEFAULT_CACHE_SIZE && ordered.isAvailable() && hasFewLeft(sequence) ? 1 : declared;
    }

    private boolean hasFewLeft(Sequence sequence) {
        Long generation = generations.get(sequence.getId());
        return isSmall(sequence) || (generation != null && ordered.isNearItsEnd(generation));
    }

    /** Returns whether the values come from the allocator of the cluster, except in DDL statements. */
    boolean isOrdered(Sequence sequence) {
        long cache = ordered.isAvailable() ? declaredCache(sequence) : 0;
        return cache > 1 && cache <= Sequence.DEFAULT_CACHE_SIZE && !usedByUserCode.contains(sequence.getId());
    }

    /** Returns whether shared blocks would use up too large a part of the sequence. Depends only on the definition. */
    static boolean isSmall(Sequence sequence) {
        long steps =
                Long.divideUnsigned(sequence.getMaxValue() - sequence.getMinValue(), Math.abs(sequence.getIncrement()));
        return Long.compareUnsigned(steps, FEW_VALUES - 1) < 0;
    }

    static boolean areFew(BigInteger values) {
        return values.compareTo(BigInteger.valueOf(FEW_VALUES)) < 0;
    }

    /** Returns how many values threads of this process may take while the next block is fetched. */
    long reserve(SessionLocal session, Sequence sequence) {
        if (!turns.isExclusive(sequence.getId())) {
            return unreported(sequence);
        }
        if (mirror.state(session).pass().runsExclusively()) {
            return Math.max(1, sequence.getCacheSize());
        }
        // A function of another session may take a value before H2 reports the first one.
        boolean unseen = !isSmall(sequence) && !sequence.getBelongsToTable() && mirror.hasUserCode();
        return unseen ? Math.max(1, mirror.gate().passed()) : 1;
    }

    /**
     * Returns the size of the next block if enough values are left. The caller holds the lock of {@link
     * SequenceBlocks}.
     */
    long wanted(SessionLocal session, Sequence sequence) {
        long reserve = reserve(session, sequence);
        if (!turns.isExclusive(sequence.getId())) {
            return Math.max(SequenceDemand.MAX_VALUES, RESERVES_IN_BLOCK * reserve);
        }
        long demanded = demands.computeIfAbsent(sequence.getId(), unused -> new SequenceDemand())
                .next(declaredCache(sequence), System.nanoTime());
        return Math.max(demanded, reserve);
    }

    BigInteger size(SessionLocal session, Sequence sequence, long start, long wanted) {
        BigInteger size = BigInteger.valueOf(wanted);
        // The next block may be near the last value.
        if (!isSmall(sequence) && !turns.isExclusive(sequence.getId())) {
            return size;
        }
        BigInteger left = new SequenceBlock(sequence, start, 0).remaining();
        return left.divide(BigInteger.valueOf(MIN_BLOCKS))
                .min(size)
                .max(BigInteger.valueOf(reserve(session, sequence)));
    }

    /**
     * Returns how many values the process keeps when it returns unused ones. The caller holds the lock of {@link
     * SequenceBlocks}.
     */
    long kept(Sequence sequence) {
        long cache = declaredCache(sequence);
        SequenceDemand demand = demands.get(sequence.getId());
        return cache == 1 || isOrdered(sequence) ? 0 : Math.max(cache, demand == null ? 0 : demand.last());
    }

    /** Returns how many values threads of this process may take before H2 reports the first one. */
    long unreported(Sequence sequence) {
        return Math.max(1, sequence.getCacheSize()) * (mirror.sessionCount() + SPARE_SESSIONS);
    }
}
