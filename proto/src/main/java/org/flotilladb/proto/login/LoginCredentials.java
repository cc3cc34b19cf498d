package org.flotilladb.proto.login;

import com.google.protobuf.ByteString;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.Base64;
import org.flotilladb.proto.Login;

/**
 * The user of a client, with a password or with the certificate of the connection. Creates the login of each connection. Safe for use by
 * many threads.
 */
public final class LoginCredentials {
    private static final int NONCE_BYTES = 18;
    private static final SecureRandom RANDOM = new SecureRandom();

    private final String database;
    private final String user;
    private final String password;
    private final byte[] passwordHash;
    private final boolean isForStatus;
    /** The last salted password, with its salt and iterations. All nodes use the same. */
    private Salted last;

    /** Of the last login with the password; empty before. */
    private volatile ByteString ticket = ByteString.EMPTY;

    private record Salted(byte[] salt, int iterations, byte[] password) {}

    /**
     * @param database the database that the client wants to use; empty: the main one
     * @param user the user in upper case; may be empty with a certificate
     * @param password null or empty to log in with the certificate
     * @param passwordHash H2's hash of the user name and the password, for users whose verifier is not stored yet. Empty: the
     *     other side must prove that it knows the password
     */
    public LoginCredentials(String database, String user, String password, byte[] passwordHash) {
        this(database, user, password, passwordHash, false);
    }

    private LoginCredentials(String database, String user, String password, byte[] passwordHash, boolean isForStatus) {
        this.isForStatus = isForStatus;
        this.database = database;
        this.user = user;
        this.password = password == null || password.isEmpty() ? null : password;
        this.passwordHash = passwordHash.clone();
    }

    /** Returns the same credentials for connections that only ask for the status of nodes. */
    public LoginCredentials forStatus() {
        return new LoginCredentials(database, user, password, passwordHash, true);
    }

    /** Starts the login of one connection. */
    public ClientLogin begin() {
        return new Dialog();
    }

    static String nonce() {
        byte[] bytes = new byte[NONCE_BYTES];
        RANDOM.nextBytes(bytes);
        return Base64.getEncoder().encodeToString(bytes);
    }

    private synchronized byte[] salted(byte[] salt, int iterations) {
        if (last == null || last.iterations != iterations || !Arrays.equals(last.salt, salt)) {
            last = new Salted(salt, iterations, ScramFunctions.saltedPassword(password, salt, iterations));
        }
        return last.password;
    }

    private final class Dialog implements ClientLogin {
        private final ScramClient scram = new ScramClient(user, nonce());
        /** Whether the node has no SCRAM message to prove itself with, because the last step was a ticket or a hash. */
        private boolean needsNoSignature;

        @Override
        public Login first() {
            Login.Builder step = Login.newBuilder().setDatabase(database).setUser(user);
            if (password != null) {
                step.setScram(scram.firstMessage()).setTicket(ticket);
            }
            needsNoSignature = !step.getTicket().isEmpty();
            return step.setForStatus(isForStatus).build();
        }

        @Override
        public Login next(Login step) {
            if (password == null || (step.getWantsPasswordHash() && passwordHash.length == 0)) {
                return null;
            }
            needsNoSignature = step.getWantsPasswordHash();
            if (step.getWantsPasswordHash()) {
                byte[] salt = new byte[ScramVerifier.SALT_BYTES];
                RANDOM.nextBytes(salt);
                return Login.newBuilder()
                        .setPasswordHash(ByteString.copyFrom(passwordHash))
                        .setVerifier(ScramVerifier.of(password, salt).toText())
                        .build();
            }
            String proof = scram.finalMessage(step.getScram(), LoginCredentials.this::salted);
            return proof == null ? null : Login.newBuilder().setScram(proof).build();
        }

        @Override
        public boolean accepts(Login last) {
            boolean accepts =
                    last.getComplete() && (password == null || needsNoSignature || scram.isAuthentic(last.getScram()));
            if (accepts && !last.getTicket().isEmpty()) {
                ticket = last.getTicket();
            }
            return accepts;
        }
    }
}
