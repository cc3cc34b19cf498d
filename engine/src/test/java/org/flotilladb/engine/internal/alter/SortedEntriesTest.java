package org.flotilladb.engine.internal.alter;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SortedEntriesTest {

    /** Few different bytes give long ties, equal keys, and keys that continue others with zeros. */
    private static final byte[] BYTES = {0, 0, 0, 1, 127, -128, -1};

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 20_000})
    void entriesAreWrittenInTheOrderOfTheirKeys(int count) {
        long seed = Long.getLong("flotilla.seed", 1);
        Random random = new Random(seed);
        SortedEntries entries = new SortedEntries();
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

        entries.sort();
        List<String> written = new ArrayList<>();
        for (int next = 0; next < entries.size(); ) {
            next = entries.write((key, value) -> written.add(text(key, value)), next, 300);
        }

        assertEquals(added.stream().sorted().toList(), written, "seed " + seed);
    }

    private static String text(byte[] key, byte[] value) {
        return HexFormat.of().formatHex(key) + " " + HexFormat.of().formatHex(value);
    }
}
