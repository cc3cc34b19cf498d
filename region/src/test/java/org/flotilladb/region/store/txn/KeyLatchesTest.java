package org.flotilladb.region.store.txn;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class KeyLatchesTest {

    private static final int KEYS = 2000;

    private final KeyLatches latches = new KeyLatches();

    @Test
    void lookupsFindExactlyTheKeysOfSmallAndLargeProposals() {
        long seed = Long.getLong("flotilla.seed", 1);
        Random random = new Random(seed);
        TreeMap<Integer, KeyLatches.Hold> model = new TreeMap<>();
        List<List<LatchedKey>> proposals = new ArrayList<>();
        for (int step = 1; step <= 1000; step++) {
            if (proposals.size() > random.nextInt(40)) {
                List<LatchedKey> keys = proposals.remove(random.nextInt(proposals.size()));
                latches.release(keys);
                keys.forEach(each -> model.remove(number(each.key())));
            } else {
                List<LatchedKey> keys = new ArrayList<>(exclusive(random.ints(random.nextInt(100), 0, KEYS)
                        .filter(number -> !model.containsKey(number))
                        .distinct()
                        .sorted()));
                if (random.nextInt(10) == 0) {
                    Collections.shuffle(keys, random);
                }
                long commitTs = random.nextBoolean() ? KeyLatches.INVISIBLE : random.nextInt(100);
                KeyLatches.Hold hold = new KeyLatches.Hold(step, commitTs);
                latches.acquire(keys, hold);
                keys.forEach(each -> model.put(number(each.key()), hold));
                proposals.add(keys);
            }
            for (int lookup = 0; lookup < 20; lookup++) {
                compare(model, random, step, "seed " + seed);
            }
        }
    }

    private void compare(TreeMap<Integer, KeyLatches.Hold> model, Random random, long ownStartTs, String seed) {
        int start = random.nextInt(KEYS);
        int end = random.nextBoolean() ? KEYS : start + random.nextInt(10);
        long readTs = random.nextInt(100);
        KeyLatches.Hold hold = model.get(start);
        byte[] first = model.subMap(start, end).entrySet().stream()
                .filter(each -> each.getValue().commitTs <= readTs && each.getValue().startTs != ownStartTs)
                .map(Map.Entry::getKey)
                .map(KeyLatchesTest::key)
                .findFirst()
                .orElse(null);

        assertEquals(hold != null, latches.blocks(key(start), true), seed);
        assertEquals(hold != null && hold.commitTs <= readTs, latches.hides(key(start), readTs), seed);
        assertArrayEquals(
                first, latches.firstHiding(key(start), end == KEYS ? null : key(end), readTs, ownStartTs), seed);
    }

    @Test
    void keyOfLargeProposalCannotBeLatchedAgain() {
        latches.acquire(exclusive(IntStream.range(0, 32)), new KeyLatches.Hold(1, 0));

        for (int count : new int[] {1, 32}) {
            assertThrows(
                    IllegalStateException.class,
                    () -> latches.acquire(exclusive(IntStream.range(5, 5 + count)), new KeyLatches.Hold(2, 0)));
        }
    }

    @Test
    void sharedLatchBlocksOnlyItsOwnTransactionAndWriters() {
        List<LatchedKey> first = List.of(new LatchedKey(key(5), 1));
        List<LatchedKey> second = List.of(new LatchedKey(key(5), 2));
        latches.acquire(first, new KeyLatches.Hold(1, 0));
        assertFalse(latches.blocks(second.get(0)));
        latches.acquire(second, new KeyLatches.Hold(2, 0));

        latches.release(first);

        assertFalse(latches.blocks(first.get(0)));
        assertTrue(latches.blocks(second.get(0)));
        assertTrue(latches.blocks(LatchedKey.exclusive(key(5))));
        latches.release(second);
        assertFalse(latches.holds(key(5)));
    }

    @Test
    void clearEndsTheLatchesOfLargeProposal() {
        latches.acquire(exclusive(IntStream.range(0, 32)), new KeyLatches.Hold(1, 0));

        latches.clear();

        assertFalse(latches.holds(key(5)));
        assertFalse(latches.hides(key(5), 1));
    }

    private static List<LatchedKey> exclusive(IntStream numbers) {
        return numbers.mapToObj(number -> LatchedKey.exclusive(key(number))).toList();
    }

    private static byte[] key(int number) {
        return new byte[] {(byte) (number >> 8), (byte) number};
    }

    private static int number(byte[] key) {
        return (key[0] & 0xff) << 8 | (key[1] & 0xff);
    }
}
