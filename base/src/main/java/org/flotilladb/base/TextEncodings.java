package org.flotilladb.base;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Recognizes the encodings that the first bytes of a file show. Stateless. */
public final class TextEncodings {
    private TextEncodings() {}

    /** Returns the encoding that a byte order mark or the zero bytes of UTF-16 show, or null. The decoded text may begin with U+FEFF. */
    public static @Nullable Charset marked(byte[] head) {
        if (startsWith(head, 0xff, 0xfe, 0, 0)) {
            return Charset.forName("UTF-32LE");
        } else if (startsWith(head, 0, 0, 0xfe, 0xff)) {
            return Charset.forName("UTF-32BE");
        } else if (startsWith(head, 0xef, 0xbb, 0xbf)) {
            return StandardCharsets.UTF_8;
        } else if (startsWith(head, 0xff, 0xfe) || hasZeros(head, 1)) {
            return StandardCharsets.UTF_16LE;
        }
        return startsWith(head, 0xfe, 0xff) || hasZeros(head, 0) ? StandardCharsets.UTF_16BE : null;
    }

    public static Charset markedOrUtf8(byte[] head) {
        return Objects.requireNonNullElse(marked(head), StandardCharsets.UTF_8);
    }

    private static boolean startsWith(byte[] head, int... mark) {
        return head.length >= mark.length && IntStream.range(0, mark.length).allMatch(i -> head[i] == (byte) mark[i]);
    }

    private static boolean hasZeros(byte[] head, int parity) {
        int[] zeros = new int[2];
        for (int i = 0; i < head.length; i++) {
            zeros[i % 2] += head[i] == 0 ? 1 : 0;
        }
        return zeros[parity] > head.length / 10 && zeros[parity] > 4 * zeros[1 - parity];
    }
}
