package org.flotilladb.region.storage.memory;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.junit.jupiter.api.Test;

class OrderedTreeTest {
    private static final byte[] DIGITS = {0, 1, 0x7f, (byte) 0x80, (byte) 0xff};

    /** The keys share prefixes of many lengths, and end with the zeros that also pad a short key. */
    @Test
    void treeAndItsSnapshotsFindWhatASortedMapFinds() {
        long seed = Long.getLong("flotilla.seed", 1);
        System.out.println("seed " + seed);
        SplittableRandom random = new SplittableRandom(seed);
        KvStore tree = new MemoryKvStore();
        TreeMap<byte[], byte[]> map = new TreeMap<>(Arrays::compareUnsigned);
        for (int round = 0; round < 40; round++) {
            KvReader snapshot = tree.snapshot();
            TreeMap<byte[], byte[]> before = new TreeMap<>(map);
            int putsInTen = round < 20 ? 9 : 2;
            for (int batches = 0; batches < 200; batches++) {
                change(tree, map, putsInTen, random);
            }
            compare(tree, map, random);
            compare(snapshot, before, random);
        }
    }

    private static void change(KvStore tree, TreeMap<byte[], byte[]> map, int putsInTen, SplittableRandom random) {
        KvBatch batch = tree.batch();
        for (int i = 0; i < 5; i++) {
            byte[] key = key(random);
            byte[] existing = map.ceilingKey(key);
            if (existing == null || random.nextInt(10) < putsInTen) {
                batch.put(Family.WRITE, key, key);
                map.put(key, key);
            } else {
                batch.delete(Family.WRITE, existing);
                map.remove(existing);
            }
        }
        tree.write(batch);
    }

    private static void compare(KvReader tree, TreeMap<byte[], byte[]> map, SplittableRandom random) {
        for (int i = 0; i < 1000; i++) {
            byte[] key = key(random);
            KvReader.Pair next = tree.first(Family.WRITE, key, null);
            assertArrayEquals(map.ceilingKey(key), next == null ? null : next.key());
            assertArrayEquals(map.get(key), tree.get(Family.WRITE, key));
        }
    }

    private static byte[] key(SplittableRandom random) {
        byte[] key = new byte[random.nextInt(16)];
        for (int i = 0; i < key.length; i++) {
            key[i] = i >= 2 && i < 7 && random.nextInt(20) > 0 ? 0 : DIGITS[random.nextInt(DIGITS.length)];
        }
        return key;
    }
}
