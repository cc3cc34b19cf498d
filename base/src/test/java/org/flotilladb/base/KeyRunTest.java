package org.flotilladb.base;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Arrays;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class KeyRunTest {
    private final long seed = Long.getLong("flotilla.seed", 1);
    private final Random random = new Random(seed);

    /** Few different bytes, so that keys share their starts, and some are the start of the next one. */
    private byte[] bytes(int maxLength) {
        byte[] bytes = new byte[random.nextInt(maxLength + 1)];
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] = (byte) (random.nextInt(3) - 1);
        }
        return bytes;
    }

    private TreeMap<byte[], byte[]> someRows() {
        TreeMap<byte[], byte[]> rows = new TreeMap<>(Arrays::compareUnsigned);
        int maxLength = random.nextBoolean() ? 4 : 300;
        for (int left = 1 + random.nextInt(30); left > 0; left--) {
            rows.put(bytes(maxLength), bytes(maxLength));
        }
        return rows;
    }

    private static KeyRun runOf(Map<byte[], byte[]> rows) {
        KeyRun run = new KeyRun(0);
        rows.forEach(run::add);
        return run;
    }

    @Test
    void readerReturnsWhatWasAdded() {
        for (int round = 0; round < 500; round++) {
            TreeMap<byte[], byte[]> rows = someRows();
            KeyRun run = runOf(rows);
            KeyRun.Reader reader = new KeyRun.Reader(run.toBytes());
            rows.forEach((key, value) -> {
                assertTrue(reader.next(), "seed " + seed);
                assertArrayEquals(key, reader.key(), "seed " + seed);
                assertArrayEquals(value, reader.value(), "seed " + seed);
            });
            assertFalse(reader.next());
            assertEquals(rows.size(), run.count());
            assertArrayEquals(rows.lastKey(), KeyRun.checkedLastKey(run.toBytes(), rows.firstKey()));
        }
    }

    @Test
    void damagedRunIsRefusedUnlessItsKeysStillAscend() {
        int refused = 0;
        for (int round = 0; round < 5000; round++) {
            KeyRun run = runOf(someRows());
            byte[] damaged = run.toBytes();
            damaged[random.nextInt(damaged.length)] = (byte) random.nextInt();
            damaged = random.nextInt(8) == 0 ? Arrays.copyOf(damaged, random.nextInt(damaged.length)) : damaged;
            byte[] last;
            try {
                last = KeyRun.checkedLastKey(damaged, run.firstKey());
            } catch (IllegalArgumentException e) {
                refused++;
                continue;
            }
            KeyRun again = new KeyRun(0);
            for (KeyRun.Reader reader = new KeyRun.Reader(damaged); reader.next(); ) {
                again.add(reader.key(), reader.value());
            }
            assertArrayEquals(run.firstKey(), again.firstKey(), "seed " + seed);
            assertArrayEquals(last, again.lastKey(), "seed " + seed);
        }
        assertTrue(refused > 500 && refused < 4900, "refused: " + refused);
    }

    @Test
    void sharedBytesCountTowardsTheLimit() {
        KeyRun run = new KeyRun(0);
        for (int i = 0; i <= KeyRun.MAX_BYTES >> 20; i++) {
            byte[] key = new byte[1 << 20];
            key[key.length - 1] = (byte) i;
            run.add(key, new byte[0]);
        }
        assertThrows(IllegalArgumentException.class, () -> KeyRun.checkedLastKey(run.toBytes(), run.firstKey()));
    }
}
