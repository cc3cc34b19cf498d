package org.flotilladb.base;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SortedEntriesTest {

    /** Few different bytes give long ties, equal keys, and keys that continue others with zeros. */
    private static final byte[] BYTES = {0, 0, 0, 1, 127, -128, -1};

    @ParameterizedTest
    @CsvSource({"0, 1000", "1, 1", "2, 1", "20000, 1000000", "20000, 5000"})
    void entriesComeInTheOrderOfTheirKeys(int count, int maxBytes) {
        long seed = Long.getLong("flotilla.seed", 1);
        Random random = new Random(seed);
        SortedEntries entries = new SortedEntries(maxBytes, UncheckedIOException::new);
        List<String> added = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            byte[] key = new byte[random.nextInt(20)];
            for (int at = random.nextInt(10); at < key.length; at++) {
                key[at] = BYTES[random.nextInt(BYTES.length)];
            }
            byte[] value = {(byte) (i >> 8), (byte) i};
            entries.add(key, value);
            added.add(text(key, value));
        }

        List<String> keys = new ArrayList<>();
        List<String> found = new ArrayList<>();
        try (entries) {
            // Another pass must not disturb this one.
            entries.sorted().forEachRemaining(entry -> {});
            entries.sorted().forEachRemaining(entry -> {
                keys.add(HexFormat.of().formatHex(entry.getKey()));
                found.add(text(entry.getKey(), entry.getValue()));
            });
        }

        assertEquals(keys.stream().sorted().toList(), keys, "seed " + seed);
        assertEquals(added.stream().sorted().toList(), found.stream().sorted().toList(), "seed " + seed);
    }

    @Test
    void interruptLosesNoEntryAndStaysSet() {
        try (SortedEntries entries = new SortedEntries(1, UncheckedIOException::new)) {
            Thread.currentThread().interrupt();
            for (byte key = 9; key >= 0; key--) {
                entries.add(new byte[] {key}, new byte[0]);
            }
            List<Byte> keys = new ArrayList<>();
            entries.sorted().forEachRemaining(entry -> keys.add(entry.getKey()[0]));
            assertTrue(Thread.interrupted());
            assertEquals("[0, 1, 2, 3, 4, 5, 6, 7, 8, 9]", keys.toString());
        }
    }

    private static String text(byte[] key, byte[] value) {
        return HexFormat.of().formatHex(key) + " " + HexFormat.of().formatHex(value);
    }
}
