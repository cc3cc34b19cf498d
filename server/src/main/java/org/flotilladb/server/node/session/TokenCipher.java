package org.flotilladb.server.node.session;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.sql.SQLException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.flotilladb.region.client.CommitMarkers.CommitMarker;
import org.jspecify.annotations.Nullable;

/**
 * Seals what a client carries from one node to another. The client can neither read it, because a key may contain values of a row, nor
 * forge it. Each user of each database has a key of its own. Used by one thread at a time.
 */
final class TokenCipher {

    private static final SecureRandom RANDOM = new SecureRandom();
    private static final int NONCE_BYTES = 12;
    private static final int TAG_BITS = 128;
    private static final byte[] LOGIN = {'l'};
    private static final byte[] WITNESS = {'w'};

    private final SecretKeySpec key;
    private final Cipher cipher;

    /** Begins at a random number, and counts. */
    private final ByteBuffer nonce = ByteBuffer.allocate(NONCE_BYTES);

    TokenCipher(byte[] secret, String database, String user) {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            digest.update(secret);
            String owner = "session " + database.length() + " " + database + user;
            key = new SecretKeySpec(digest.digest(owner.getBytes(StandardCharsets.UTF_8)), "AES");
            cipher = Cipher.getInstance("AES/GCM/NoPadding");
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JDK has no AES-GCM", e);
        }
        RANDOM.nextBytes(nonce.array());
    }

    ByteString sealLogin(byte[] login) {
        return seal(LOGIN, login);
    }

    byte[] login(ByteString sealed) throws SQLException {
        return open(LOGIN, sealed);
    }

    ByteString seal(@Nullable CommitMarker marker) {
        return marker == null
                ? ByteString.EMPTY
                : seal(
                        WITNESS,
                        ByteBuffer.allocate(Long.BYTES + marker.key().length)
                                .putLong(marker.startTs())
                                .put(marker.key())
                                .array());
    }

    CommitMarker marker(ByteString sealed) throws SQLException {
        ByteBuffer bytes = ByteBuffer.wrap(open(WITNESS, sealed));
        CommitMarker marker = new CommitMarker(bytes.getLong(), new byte[bytes.remaining()]);
        bytes.get(marker.key());
        return marker;
    }

    private ByteString seal(byte[] purpose, byte[] plain) {
        nonce.putLong(0, nonce.getLong(0) + 1);
        byte[] sealed = new byte[NONCE_BYTES + plain.length + TAG_BITS / Byte.SIZE];
        nonce.get(0, sealed, 0, NONCE_BYTES);
        try {
            cipher.init(Cipher.ENCRYPT_MODE, key, new GCMParameterSpec(TAG_BITS, nonce.array()));
            cipher.updateAAD(purpose);
            cipher.doFinal(plain, 0, plain.length, sealed, NONCE_BYTES);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("cannot seal a token", e);
        }
        return UnsafeByteOperations.unsafeWrap(sealed);
    }

    private byte[] open(byte[] purpose, ByteString token) throws SQLException {
        byte[] sealed = token.toByteArray();
        try {
            cipher.init(Cipher.DECRYPT_MODE, key, new GCMParameterSpec(TAG_BITS, sealed, 0, NONCE_BYTES));
            cipher.updateAAD(purpose);
            return cipher.doFinal(sealed, NONCE_BYTES, sealed.length - NONCE_BYTES);
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new SQLException("No node has given this token to this user.", "28000", e);
        }
    }
}
