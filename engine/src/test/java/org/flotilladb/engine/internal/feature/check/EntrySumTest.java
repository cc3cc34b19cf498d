package org.flotilladb.engine.internal.feature.check;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.HexFormat;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EntrySumTest {
    /** Each entry is a key and a value in hexadecimal digits, with a colon between them. */
    private static EntrySum sum(String entries) {
        EntrySum sum = new EntrySum();
        for (String entry : entries.split(" ", -1)) {
            String[] parts = entry.split(":", -1);
            sum.add(HexFormat.of().parseHex(parts[0]), HexFormat.of().parseHex(parts[1]));
        }
        return sum;
    }

    @ParameterizedTest
    @CsvSource({
        "01:0a 02:0b, 02:0b 01:0a, true",
        "01:0a 02:0b, 01:0b 02:0a, false",
        "01: 04:, 02: 03:, false",
        "0102:, 01:02, false",
        "01:, 0001:, false",
        "010203040506070809:, 010203040506070909:, false"
    })
    void sumDependsOnTheEntriesButNotOnTheirOrder(String some, String others, boolean isSame) {
        assertEquals(isSame, sum(some).isSameAs(sum(others)));
    }
}
