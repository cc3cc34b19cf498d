package org.flotilladb.server.node.access;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.flotilladb.base.Digests;
import org.flotilladb.proto.login.ScramVerifier;

/** Derives the values of logins that must be equal at all nodes and after a restart, and that no client can compute. Immutable. */
final class LoginSecret {
    private final byte[] key;

    LoginSecret(byte[] secret) {
        this.key = secret.clone();
    }

    /** The salt of a user without a stored one. */
    byte[] salt(String user) {
        return Arrays.copyOf(sign("salt " + user), ScramVerifier.SALT_BYTES);
    }

    /** A verifier that no password fits, so that an unknown user looks like a known one. */
    ScramVerifier unknown(String user) {
        return new ScramVerifier(ScramVerifier.ITERATIONS, salt(user), sign("stored key"), sign("server key"));
    }

    /**
     * Proves that a process has logged in to an account. It does not depend on the password.
     *
     * @param database the number of the database of the account; 0 for the administrators of the cluster
     * @param drops how often an earlier account with this name was dropped
     */
    ByteString ticket(long database, String user, long drops) {
        return ByteString.copyFrom(sign("ticket " + database + " " + drops + " " + user));
    }

    private byte[] sign(String text) {
        return Digests.hmac(key, text.getBytes(StandardCharsets.UTF_8));
    }
}
