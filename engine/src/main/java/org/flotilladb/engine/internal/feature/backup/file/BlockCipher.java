package org.flotilladb.engine.internal.feature.backup.file;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Encrypts the blocks of one file with AES-GCM. The nonce has the number of the block and marks the last one, so blocks cannot be moved or
 * cut off. Thread-safe.
 */
final class BlockCipher {
    private static final int TAG_BITS = 128;
    private static final int NONCE_BYTES = 12;

    private final SecretKeySpec key;

    BlockCipher(byte[] key) {
        this.key = new SecretKeySpec(key, "AES");
    }

    /** Replaces a part of the array, and returns its new length. The array must have room for the tag. */
    int encrypt(byte[] bytes, int from, int length, long index, boolean isLast) {
        try {
            return cipher(Cipher.ENCRYPT_MODE, index, isLast).doFinal(bytes, from, length, bytes, from);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java cannot encrypt with AES-GCM", e);
        }
    }

    /** Like {@link #encrypt}. Throws if the block was changed. */
    int decrypt(byte[] bytes, int from, int length, long index, boolean isLast) throws GeneralSecurityException {
        if (length < TAG_BITS / Byte.SIZE) {
            throw new GeneralSecurityException("the block has no tag");
        }
        return cipher(Cipher.DECRYPT_MODE, index, isLast).doFinal(bytes, from, length, bytes, from);
    }

    /** Hides the checksum of the content, with which a reader could test guesses. */
    int hide(int checksum) {
        ByteBuffer bytes =
                ByteBuffer.allocate(Integer.BYTES + TAG_BITS / Byte.SIZE).putInt(checksum);
        encrypt(bytes.array(), 0, Integer.BYTES, -1, true);
        return bytes.getInt(0);
    }

    private Cipher cipher(int mode, long index, boolean isLast) throws GeneralSecurityException {
        byte[] nonce = ByteBuffer.allocate(NONCE_BYTES)
                .putLong(index)
                .putInt(isLast ? 1 : 0)
                .array();
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        cipher.init(mode, key, new GCMParameterSpec(TAG_BITS, nonce));
        return cipher;
    }
}
