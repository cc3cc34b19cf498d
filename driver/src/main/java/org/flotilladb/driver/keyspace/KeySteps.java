package org.flotilladb.driver.keyspace;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Guesses where the next pages of a scan end, by treating keys as numbers. */
final class KeySteps {
    private KeySteps() {}

    /**
     * Returns at most {@code count} ascending keys between {@code to} and {@code end}, exclusive. They are as far apart as {@code from}
     * and {@code to}.
     */
    static List<byte[]> after(byte[] from, byte[] to, byte[] end, int count) {
        int length = Math.max(from.length, to.length);
        byte[] first = Arrays.copyOf(from, length);
        byte[] second = Arrays.copyOf(to, length);
        List<byte[]> keys = new ArrayList<>();
        for (byte[] last = second; keys.size() < count; ) {
            byte[] next = new byte[length];
            int carry = 0;
            for (int i = length - 1; i >= 0; i--) {
                carry += (last[i] & 0xff) + (second[i] & 0xff) - (first[i] & 0xff);
                next[i] = (byte) carry;
                carry >>= Byte.SIZE;
            }
            if (Arrays.compareUnsigned(next, last) <= 0 || Arrays.compareUnsigned(next, end) >= 0) {
                break;
            }
            keys.add(next);
            last = next;
        }
        return keys;
    }
}
