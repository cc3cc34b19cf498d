package org.flotilladb.engine.internal.codec;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

/** Keys of VARCHAR_IGNORECASE columns do not depend on the Java version. */
class CaseFoldingTest {
    /** The hash of all folded code points, as Java 17 computes them. */
    private static final String SHA_256 = "6db4c52baaef252f2bc0fa4536528871ff077f4cf0338c81228edda1ee32d628";

    @Test
    void foldsEachCharacterAsJavaDoesOrNotAtAll() {
        for (int point = 0; point <= Character.MAX_CODE_POINT; point++) {
            if (CaseFolding.fold(point) != point) {
                assertEquals(
                        Character.toLowerCase(Character.toUpperCase(point)),
                        CaseFolding.fold(point),
                        "U+" + Integer.toHexString(point));
            }
        }
    }

    @Test
    void foldsEveryCharacterEquallyOnEveryJavaVersion() throws NoSuchAlgorithmException {
        MessageDigest digest = MessageDigest.getInstance("SHA-256");
        for (int point = 0; point <= Character.MAX_CODE_POINT; point++) {
            digest.update(ByteBuffer.allocate(Integer.BYTES).putInt(0, CaseFolding.fold(point)));
        }
        assertEquals(SHA_256, HexFormat.of().formatHex(digest.digest()));
    }
}
