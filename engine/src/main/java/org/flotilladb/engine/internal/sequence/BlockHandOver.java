package org.flotilladb.engine.internal.sequence;

import java.math.BigInteger;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.flotilladb.engine.internal.table.MirrorContext;
import org.h2.schema.Sequence;

/** Passes the unused values of sequences from a retired mirror to its successor. Guarded by {@link SequenceBlocks}. */
record BlockHandOver(
        MirrorContext mirror,
        HeldBlocks held,
        BlockSupply supply,
        SequenceRecords records,
        SequenceSizes sizes,
        SequenceTurns turns) {
    /** Sets the sequences without a known position to their next values. Those without a block continue with the unused values. */
    void load(Map<Integer, SequenceBlock> unused) {
        List<Sequence> sequences = records.sequences();
        sequences.removeIf(sequence -> SequenceBlocks.exhausted(sequence)
                || held.block(sequence.getId()) != null
                || (held.position(sequence.getId()) != null && !unused.containsKey(sequence.getId())));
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
                held.begin(SequenceBlock.unusedPart(unusedPart, sequence));
                continue;
            }
            SequenceBlock next = SequenceBlock.after(stored.get(i), sequence, BigInteger.ONE);
            held.expect(next);
            if (next.start != sequence.getBaseValue() || next.empty()) {
                next.moveTo();
            }
        }
    }

    /**
     * Lets a renewed mirror begin like a new one: without blocks. It keeps the other positions, which may be behind in any mirror. Only
     * a function would notice that, when it takes a value without a turn.
     */
    void renew(Set<Integer> replacedIds) {
        for (int id : replacedIds) {
            held.dropped(id);
            sizes.forget(id);
        }
        held.all().forEach((id, block) -> {
            if (!SequenceBlocks.exhausted(block.sequence)) {
                held.forget(id);
                SequenceBlock.reportNext(block.sequence);
            }
        });
        if (mirror.hasUserCode()) {
            records.sequences().stream()
                    .filter(each -> !each.getBelongsToTable() && !SequenceBlocks.exhausted(each))
                    .forEach(each -> held.forget(each.getId()));
        }
        load(Map.of());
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
     * Returns the unused values for the next mirror of this process. Running statements keep enough values until they
     * take the next block.
     */
    Map<Integer, SequenceBlock> takeUnused() {
        // Statements that pass the gate later find no block, and take one.
        boolean noStatements = mirror.gate().passed() == 0;
        Map<Integer, SequenceBlock> unused = new HashMap<>();
        held.all().forEach((id, block) -> {
            SequenceBlock unusedPart = SequenceBlocks.exhausted(block.sequence) || block.ticket != 0 || block.isOfTurn
                    ? null
                    : takeUnused(id, block, noStatements);
            if (unusedPart != null) {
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
        } else {
            held.forget(id);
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
    void returnAll() {
        held.all().forEach((id, block) -> {
            long at = block.sequence.getBaseValue();
            if (!SequenceBlocks.exhausted(block.sequence) && block.holds(at)) {
                supply.returnValues(at, block);
            }
            held.forget(id);
        });
    }
}
