package org.flotilladb.engine.internal.sequence;

import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.internal.h2.H2Sessions;
import org.flotilladb.engine.internal.table.TakenSequenceValues;
import org.h2.schema.Sequence;

/**
 * The values of a sequence from {@code start} to the one before {@code end}, in the direction of the sequence. The key
 * space stores where the next block begins, and a generation. The generation changes when the sequence is created or
 * restarted, so that no process uses an older block. Guarded by {@link SequenceBlocks}.
 */
public final class SequenceBlock {
    private static final Pattern POSITION = Pattern.compile("(RESTART|START) WITH (-?\\d+)");
    private static final int STORED_BYTES = Long.BYTES + 1 + Long.BYTES;

    final Sequence sequence;
    final long start;
    final long generation;
    long end;
    /** Whether the end is outside the range of long. */
    boolean overflows;

    /** Identifies the values at the allocator; 0 for values from the record. */
    long ticket;

    /** Whether the block is one value of a statement, for one exclusive turn. */
    boolean isOfTurn;

    /** Creates an empty block. */
    SequenceBlock(Sequence sequence, long start, long generation) {
        this.sequence = sequence;
        this.start = start;
        this.end = start;
        this.generation = generation;
    }

    /** Creates a block of {@code count} values, or fewer if the sequence ends before. */
    static SequenceBlock of(Sequence sequence, long start, BigInteger count, long generation) {
        SequenceBlock block = new SequenceBlock(sequence, start, generation);
        BigInteger length = count.min(block.remaining()).max(BigInteger.ZERO);
        BigInteger end = BigInteger.valueOf(start).add(length.multiply(BigInteger.valueOf(sequence.getIncrement())));
        block.overflows = end.bitLength() >= Long.SIZE;
        block.end = block.overflows ? last(sequence) : end.longValueExact();
        return block;
    }

    /** Creates a block for the unused values of another mirror. Both mirrors have an object for the same sequence. */
    static SequenceBlock unusedPart(SequenceBlock other, Sequence sequence) {
        SequenceBlock block = new SequenceBlock(sequence, other.start, other.generation);
        block.end = other.end;
        block.overflows = other.overflows;
        return block;
    }

    static long last(Sequence sequence) {
        return sequence.getIncrement() > 0 ? sequence.getMaxValue() : sequence.getMinValue();
    }

    static long first(Sequence sequence) {
        return sequence.getIncrement() > 0 ? sequence.getMinValue() : sequence.getMaxValue();
    }

    boolean empty() {
        return start == end && !overflows;
    }

    /** Returns how many values the sequence has from the start of the block to its last value. */
    BigInteger remaining() {
        return BigInteger.valueOf(last(sequence))
                .subtract(BigInteger.valueOf(start))
                .divide(BigInteger.valueOf(sequence.getIncrement()))
                .add(BigInteger.ONE);
    }

    boolean holds(long value) {
        boolean up = sequence.getIncrement() > 0;
        return up ? start <= value && (overflows || value < end) : start >= value && (overflows || value > end);
    }

    /** Returns how many values the block has from {@code value} on. */
    BigInteger left(long value) {
        BigInteger to = BigInteger.valueOf(overflows ? last(sequence) : end);
        return to.subtract(BigInteger.valueOf(value)).divide(BigInteger.valueOf(sequence.getIncrement()));
    }

    /** Returns whether a value is after the end of the block. */
    boolean isBefore(long value) {
        return !overflows && TakenSequenceValues.isAfter(sequence, value, end);
    }

    /** Returns whether the sequence has no values after the block. */
    boolean isLast() {
        return overflows || TakenSequenceValues.isAfter(sequence, end, last(sequence));
    }

    boolean sameOptions(Sequence other) {
        return sequence.getIncrement() == other.getIncrement()
                && sequence.getMinValue() == other.getMinValue()
                && sequence.getMaxValue() == other.getMaxValue();
    }

    /**
     * Returns the cache size for {@link Sequence#modify}, or null to keep it. For descending sequences without
     * MINVALUE, H2 computes an invalid cache size, and then accepts only 1.
     */
    static Long validCacheSize(Sequence sequence) {
        return sequence.getCacheSize() < 1 ? 1L : null;
    }

    /**
     * Sets H2's sequence to the start of the block. If the block is empty, H2 reports an exhausted sequence for the
     * next value.
     */
    void moveTo() {
        Long cache = validCacheSize(sequence);
        if (empty()) {
            sequence.modify(null, null, null, null, null, Sequence.Cycle.EXHAUSTED, cache);
        } else {
            sequence.modify(start, null, null, null, null, null, cache);
        }
    }

    /** Saves the report of the block's values, which costs more than the insert of a row. */
    void reportAfterEnd() {
        synchronized (sequence) {
            H2Sessions.setMargin(sequence, end);
        }
    }

    /** Makes H2 report the next value that it returns, even if more values are in its cache. */
    static void reportNext(Sequence sequence) {
        sequence.modify(null, null, null, null, null, null, validCacheSize(sequence));
    }

    /** Returns the next block after the stored end of the last one. */
    static SequenceBlock after(byte[] stored, Sequence sequence, BigInteger size) {
        long generation = storedGeneration(stored);
        if (stored == null) {
            return of(sequence, sequence.getBaseValue(), size, generation);
        }
        long next = StoredNumber.of(stored);
        boolean over = storedOverflows(stored) || TakenSequenceValues.isAfter(sequence, next, last(sequence));
        if (over && sequence.getCycle() == Sequence.Cycle.CYCLE) {
            return of(sequence, first(sequence), size, generation);
        }
        return over ? new SequenceBlock(sequence, next, generation) : of(sequence, next, size, generation);
    }

    /** Returns the next value of a sequence according to its CREATE statement. */
    static long position(String sql) {
        long start = 1;
        Matcher matcher = POSITION.matcher(sql);
        while (matcher.find()) {
            start = Long.parseLong(matcher.group(2));
        }
        return start;
    }

    // ---- as stored: the next block's start, whether that is beyond the numbers, the generation ----------------------

    byte[] stored() {
        return stored(end, overflows, generation);
    }

    static byte[] stored(long next, boolean overflows, long generation) {
        return ByteBuffer.allocate(STORED_BYTES)
                .putLong(next)
                .put((byte) (overflows ? 1 : 0))
                .putLong(generation)
                .array();
    }

    static boolean storedOverflows(byte[] stored) {
        return stored.length > Long.BYTES && stored[Long.BYTES] != 0;
    }

    static long storedGeneration(byte[] stored) {
        return stored == null || stored.length < STORED_BYTES
                ? 0
                : ByteBuffer.wrap(stored).getLong(Long.BYTES + 1);
    }
}
