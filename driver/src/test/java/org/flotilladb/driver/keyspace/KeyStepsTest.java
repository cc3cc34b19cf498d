package org.flotilladb.driver.keyspace;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeyStepsTest {
    @ParameterizedTest
    @CsvSource({
        "0180, 0200, 09, 0280 0300 0380",
        "0180, 0200, 0300, 0280",
        "01, 0101, 02, 0102 0103 0104",
        "01, 0100, 02, ''",
        "10, 80, ffff, f0",
        "10, 90, ffff, ''"
    })
    void keysAscendInEqualStepsAndStayBelowTheEnd(String from, String to, String end, String expected) {
        HexFormat hex = HexFormat.of();
        List<byte[]> keys = KeySteps.after(hex.parseHex(from), hex.parseHex(to), hex.parseHex(end), 3);
        assertEquals(
                expected, String.join(" ", keys.stream().map(hex::formatHex).toList()));
    }
}
