package org.flotilladb.proto.login;

import com.google.protobuf.ByteString;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import org.flotilladb.proto.Login;
import org.flotilladb.proto.LoginKey;

/**
 * What a node or a client without TLS can prove: the secret of its account, and perhaps the password of a user. It sends neither. See
 * docs/internals/loopback.md. Safe for use by many threads.
 */
public final class LoopbackCredentials {
    private final AccountSecret secret;
    private final Login identity;
    private final UnaryOperator<byte[]> storedHash;
    private final BooleanSupplier trustsAll;

    /** Whether only the processes of this account may omit the login. */
    private volatile boolean isStrict;

    /** Of the last login with the password; empty before. */
    private volatile ByteString ticket = ByteString.EMPTY;

    private LoopbackCredentials(
            AccountSecret secret, Login.Builder identity, UnaryOperator<byte[]> storedHash, BooleanSupplier trustsAll) {
        this.secret = secret;
        this.identity = identity.build();
        this.storedHash = storedHash;
        this.trustsAll = trustsAll;
    }

    /** @param trustsAll whether any process may be a node without a login now */
    public static LoopbackCredentials ofNode(AccountSecret secret, BooleanSupplier trustsAll) {
        LoopbackCredentials node = new LoopbackCredentials(secret, Login.newBuilder(), null, trustsAll);
        node.isStrict = true;
        return node;
    }

    /**
     * @param user in upper case
     * @param storedHash returns H2's hash of the user's password with a salt; null without a password
     * @param trustsAll whether any process may be a node without a login
     */
    public static LoopbackCredentials ofClient(
            AccountSecret secret, String database, String user, UnaryOperator<byte[]> storedHash, boolean trustsAll) {
        return new LoopbackCredentials(
                secret,
                Login.newBuilder().setDatabase(database).setUser(user).setHasPassword(storedHash != null),
                storedHash,
                () -> trustsAll);
    }

    /** Starts the login of one connection. */
    public ClientLogin begin(Endpoints endpoints) {
        return new Dialog(endpoints);
    }

    private final class Dialog implements ClientLogin {
        /** The secret, and a token and a password for each of two accounts. */
        private static final int MAX_CHALLENGES = 5;

        private final Endpoints endpoints;
        private final ScramClient scram = new ScramClient(identity.getUser(), LoginCredentials.nonce());
        private final Login first;
        private int challenges;
        private ByteString sealKey = ByteString.EMPTY;
        private boolean isProven;
        private String problemOfSecret = "";

        Dialog(Endpoints endpoints) {
            this.endpoints = endpoints;
            first = identity.toBuilder()
                    .setScram(scram.firstMessage())
                    .setEndpoints(endpoints.outward())
                    .setHasTicket(!ticket.isEmpty())
                    .build();
        }

        @Override
        public Login first() {
            return first;
        }

        @Override
        public Login next(Login step) {
            if (isProven || ++challenges > MAX_CHALLENGES) {
                return null;
            }
            String proof = scram.finalMessage(step.getScram(), (salt, iterations) -> {
                byte[] bound = BoundScram.bind(key(step.getKey(), salt), first, step.getEndpoints());
                sealKey = BoundScram.sealKey(bound, first, step.getEndpoints(), step.getScram());
                return bound;
            });
            return proof == null ? null : Login.newBuilder().setScram(proof).build();
        }

        /** For a key that this side lacks, returns one that no node can sign with. */
        private byte[] key(LoginKey kind, byte[] salt) {
            byte[] key = switch (kind) {
                case KEY_SECRET -> readSecret();
                case KEY_TICKET -> first.getHasTicket() ? ticket.toByteArray() : null;
                case KEY_PASSWORD ->
                    storedHash == null || salt.length == 0
                            ? null
                            : BoundScram.passwordKey(storedHash.apply(salt), salt);
                case UNRECOGNIZED -> null;
            };
            return key != null
                    ? key
                    : ByteString.copyFromUtf8(LoginCredentials.nonce()).toByteArray();
        }

        private byte[] readSecret() {
            try {
                return secret.read();
            } catch (AccountSecret.UnusableException e) {
                problemOfSecret = "; here, " + e.getMessage();
                return null;
            }
        }

        @Override
        public ByteString verify(Login signature) {
            isProven = !isProven && scram.isAuthentic(signature.getScram());
            return isProven ? sealKey : null;
        }

        @Override
        public boolean accepts(Login last) {
            if (isProven) {
                if (last.getRequired()) {
                    isStrict = true;
                }
                if (!last.getTicket().isEmpty()) {
                    ticket = last.getTicket();
                }
            }
            return isProven;
        }

        @Override
        public boolean trustsNode(boolean isRejection) {
            if (isProven || trustsAll.getAsBoolean()) {
                return true;
            }
            boolean isClient = !identity.getDatabase().isEmpty();
            // A rejection has no lasting effect on a client.
            if (isClient && (isRejection || !endpoints.other().getAddress().isLoopbackAddress())) {
                return true;
            }
            return switch (endpoints.owner()) {
                case SAME -> true;
                case ROOT, UNKNOWN -> !isStrict;
                case OTHER -> false;
            };
        }

        @Override
        public String explain(String rejection) {
            return rejection + problemOfSecret;
        }
    }
}
