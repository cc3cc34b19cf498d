package org.flotilladb.region.store.blocks;

import static org.junit.jupiter.api.Assertions.assertSame;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.flotilladb.region.store.mvcc.KeySpan;
import org.junit.jupiter.api.Test;

class SlotIndexTest {
    private static final int STEPS = 12_000;

    private final Random random = new Random(Long.getLong("flotilla.seed", 1));

    @Test
    void indexFindsTheSlotsOfASortedMapWhileItGrowsAndShrinks() {
        SlotIndex index = new SlotIndex();
        TreeMap<byte[], BlockSlot> expected = new TreeMap<>(Arrays::compareUnsigned);
        for (int step = 0; step < STEPS; step++) {
            byte[] key = randomKey();
            if (random.nextInt(10) < (step < STEPS / 2 ? 9 : 1) && !expected.containsKey(key)) {
                RowBlock block = RowBlock.of(KeySpan.of(key), new RowBlock.Horizon(0, 0, 0), List.of());
                expected.put(key, new BlockSlot(block, 0, 0));
                index.add(expected.get(key));
            } else if (!expected.isEmpty()) {
                byte[] next = expected.ceilingKey(key);
                index.remove(expected.remove(next == null ? expected.firstKey() : next));
            }
            byte[] asked = random.nextBoolean() ? key : randomKey();
            assertSame(slot(expected.floorEntry(asked)), index.below(asked, true));
            assertSame(slot(expected.lowerEntry(asked)), index.below(asked, false));
            assertSame(slot(expected.higherEntry(asked)), index.above(asked));
            assertSame(slot(expected.lastEntry()), index.below(null, false));
        }
    }

    /** Many keys have long common prefixes, and differ only in trailing zeros. */
    private byte[] randomKey() {
        byte[] key = new byte[random.nextInt(24)];
        for (int i = 0; i < key.length; i++) {
            key[i] = (byte) (random.nextInt(5) == 0 ? random.nextInt(5) - 2 : 0);
        }
        return key;
    }

    private static BlockSlot slot(Map.Entry<byte[], BlockSlot> entry) {
        return entry == null ? null : entry.getValue();
    }
}
