package org.flotilladb.region.store.mvcc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Arrays;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class KeyTreeTest {
    private static final int STEPS = 12_000;

    private final Random random = new Random(Long.getLong("flotilla.seed", 1));

    @Test
    void treeFindsTheValuesOfASortedMapWhileItGrowsAndShrinks() {
        KeyTree<Integer> index = new KeyTree<>();
        TreeMap<byte[], Integer> expected = new TreeMap<>(Arrays::compareUnsigned);
        for (int step = 0; step < STEPS; step++) {
            byte[] key = randomKey();
            if (random.nextInt(10) < (step < STEPS / 2 ? 9 : 1)) {
                expected.put(key, step);
                index = index.with(key, step);
            } else if (!expected.isEmpty()) {
                byte[] next = expected.ceilingKey(key);
                byte[] removed = next == null ? key : next;
                expected.remove(removed);
                index = index.without(removed);
            }
            byte[] asked = random.nextBoolean() ? key : randomKey();
            assertEquals(value(expected.floorEntry(asked)), index.below(asked, true));
            assertEquals(value(expected.lowerEntry(asked)), index.below(asked, false));
            assertEquals(value(expected.higherEntry(asked)), index.above(asked));
            assertEquals(value(expected.lastEntry()), index.below(null, false));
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

    private static Integer value(Map.Entry<byte[], Integer> entry) {
        return entry == null ? null : entry.getValue();
    }
}
