package org.flotilladb.server.node.access;

import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.Base64;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.flotilladb.engine.factory.DatabaseUsers;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.proto.Handshake;
import org.flotilladb.proto.Login;
import org.flotilladb.proto.login.ScramServer;
import org.flotilladb.proto.login.ScramVerifier;
import org.flotilladb.proto.netty.ConnectionAuthenticator;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.runtime.Scheduler;

/**
 * Checks logins against the users of the databases. It reads the catalog on a thread of its own, because this takes requests to the cluster.
 *
 * <p>Nodes log in with a certificate for {@link #NODE}. A user of a database may use this database. An administrator of the database {@link
 * #MAIN} administers the cluster and may use all databases. Before that database exists, the initial administrator may log in.
 */
public final class ClientAuthenticator implements ConnectionAuthenticator {
    /** The common name in the certificates of nodes. */
    public static final String NODE = "node";

    /** The database whose administrators administer the cluster. */
    static final String MAIN = "main";

    /** The user that creates the database {@link #MAIN}. */
    public static final String INITIAL_ADMIN = "SA";

    private static final int MAX_WAITING = 200;
    private static final int NONCE_BYTES = 18;
    private static final String WRONG = "wrong user name or password";

    private final Supplier<KeySpace> keySpace;
    private final String initialPassword;
    private final Scheduler thread;
    private final LoginThrottle throttle;
    private final AtomicInteger waiting = new AtomicInteger();
    private final SecureRandom random = new SecureRandom();
    /** Determines the salts of unknown users, so that they look like known ones. */
    private final byte[] secret = randomBytes(ScramVerifier.SALT_BYTES);

    private DatabaseUsers mainUsers;

    /**
     * @param keySpace the cluster; called on the given thread
     * @param initialPassword the password of {@link #INITIAL_ADMIN} before the database {@link #MAIN} exists; or null
     * @param thread runs the checks, which may block it
     */
    public ClientAuthenticator(Supplier<KeySpace> keySpace, String initialPassword, Clock clock, Scheduler thread) {
        this.keySpace = keySpace;
        this.initialPassword = initialPassword;
        this.thread = thread;
        this.throttle = new LoginThrottle(clock);
    }

    @Override
    public Dialog begin(Handshake remote, String certificateName, InetAddress address) {
        boolean isNode = remote.getNodeId() != 0 || remote.getStoreId() != 0;
        if (NODE.equals(certificateName)) {
            return (step, answer) -> answer.accept(Outcome.accepted(complete(""), AccessRights.ALL));
        }
        if (isNode) {
            return (step, answer) -> answer.accept(Outcome.rejected("a node needs a certificate with the common name "
                    + NODE + (certificateName == null ? "" : ", it has " + certificateName)));
        }
        return new UserLogin(certificateName, address);
    }

    private static Login complete(String scram) {
        return Login.newBuilder().setScram(scram).setComplete(true).build();
    }

    private byte[] randomBytes(int count) {
        byte[] bytes = new byte[count];
        random.nextBytes(bytes);
        return bytes;
    }

    /** The account for which a client proves its password. */
    private record Account(DatabaseUsers.User user, AccessRights rights, ScramVerifier verifier) {}

    /** The login of one client. One step at a time. */
    private final class UserLogin implements Dialog {
        private final String certificateName;
        private final InetAddress address;
        private String database;
        private String user;
        private Account account;
        private ScramServer scram;

        UserLogin(String certificateName, InetAddress address) {
            // H2 stores the names of users in upper case.
            this.certificateName = certificateName == null ? null : certificateName.toUpperCase(Locale.ROOT);
            this.address = address;
        }

        @Override
        public void next(Login step, Consumer<Outcome> answer) {
            if (waiting.incrementAndGet() > MAX_WAITING) {
                waiting.decrementAndGet();
                answer.accept(Outcome.rejected("too many clients log in at the moment: try again"));
                return;
            }
            long delayMs = user == null ? throttle.delayMs(address, AuditLog.name(step.getUser())) : 0;
            thread.schedule(delayMs * 1_000_000, () -> {
                waiting.decrementAndGet();
                answer.accept(check(step));
            });
        }

        private Outcome check(Login step) {
            try {
                return user == null ? begin(step) : prove(step);
            } catch (KeySpaceException e) {
                return Outcome.rejected("the node cannot read the users at the moment: " + e.getMessage());
            }
        }

        private Outcome begin(Login first) {
            database = first.getDatabase().isEmpty() ? MAIN : AuditLog.name(first.getDatabase());
            boolean byCertificate = first.getScram().isEmpty();
            user = first.getUser().isEmpty() && certificateName != null
                    ? certificateName
                    : AuditLog.name(first.getUser());
            if (byCertificate && certificateName == null) {
                return failed("log in with a user and a password, or with a client certificate of this cluster");
            }
            if (byCertificate && !certificateName.equals(user)) {
                return failed("the certificate is for the user " + certificateName + ", not for " + user);
            }
            account = account(byCertificate);
            if (account == null && lacksAdministrator()) {
                return failed("the cluster has no administrator yet: connect as " + INITIAL_ADMIN
                        + " with the password that its nodes were started with (FLOTILLA_ADMIN_PASSWORD), or with the"
                        + " client certificate of " + INITIAL_ADMIN);
            }
            if (byCertificate) {
                return account == null ? failed("there is no user " + user) : succeeded("certificate", "");
            }
            if (account != null && account.verifier == null) {
                return Outcome.next(
                        Login.newBuilder().setWantsPasswordHash(true).build());
            }
            // An unknown user receives the same answers as a known one with a wrong password.
            ScramVerifier verifier = account == null ? unknown(user) : account.verifier;
            scram = ScramServer.begin(
                    verifier, first.getScram(), Base64.getEncoder().encodeToString(randomBytes(NONCE_BYTES)));
            return scram == null
                    ? failed(WRONG)
                    : Outcome.next(
                            Login.newBuilder().setScram(scram.firstMessage()).build());
        }

        private Outcome prove(Login step) {
            if (scram != null) {
                String last = scram.finish(step.getScram());
                return last == null || account == null ? failed(WRONG) : succeeded("password", last);
            }
            if (account == null || account.user == null) {
                return failed(WRONG);
            }
            if (!account.user.hasPassword(step.getPasswordHash().toByteArray())) {
                return failed(WRONG);
            }
            if (ScramVerifier.parse(step.getVerifier()) != null) {
                account.user.storeVerifier(keySpace.get(), step.getVerifier());
            }
            return succeeded("password", "");
        }

        /** Returns the account, or null if there is none. */
        private Account account(boolean byCertificate) {
            KeySpace cluster = keySpace.get();
            mainUsers = DatabaseUsers.read(cluster, MAIN, mainUsers);
            DatabaseUsers own = database.equals(MAIN) ? mainUsers : DatabaseUsers.read(cluster, database, null);
            DatabaseUsers.User found = own == null ? null : own.find(user);
            if (found != null) {
                boolean isClusterAdmin = database.equals(MAIN) && found.isAdmin();
                return account(found, isClusterAdmin ? AccessRights.ALL : new DatabaseRights(database, own));
            }
            DatabaseUsers.User admin = mainUsers == null ? null : mainUsers.find(user);
            if (admin != null && admin.isAdmin()) {
                return account(admin, AccessRights.ALL);
            }
            boolean isInitialAdmin = lacksAdministrator() && user.equals(INITIAL_ADMIN);
            if (!isInitialAdmin || (!byCertificate && initialPassword == null)) {
                return null;
            }
            ScramVerifier verifier =
                    byCertificate ? null : ScramVerifier.of(initialPassword, randomBytes(ScramVerifier.SALT_BYTES));
            return new Account(null, AccessRights.ALL, verifier);
        }

        private boolean lacksAdministrator() {
            return mainUsers == null || mainUsers.isEmpty();
        }

        private Account account(DatabaseUsers.User found, AccessRights rights) {
            String stored = found.verifier(keySpace.get());
            return new Account(found, rights, stored == null ? null : ScramVerifier.parse(stored));
        }

        private Outcome failed(String reason) {
            throttle.failed(address, user);
            AuditLog.LOG.warn("Login rejected: user {}, database {}, from {}: {}", user, database, address, reason);
            return Outcome.rejected(reason);
        }

        private Outcome succeeded(String proof, String lastScram) {
            throttle.succeeded(address, user);
            AuditLog.LOG.info("Login: user {}, database {}, from {}, by {}", user, database, address, proof);
            return Outcome.accepted(complete(lastScram), account.rights);
        }
    }

    /** A verifier that no password fits. The same user always receives the same salt. */
    private ScramVerifier unknown(String user) {
        byte[] name = user.getBytes(StandardCharsets.UTF_8);
        byte[] seed = Arrays.copyOf(secret, secret.length + name.length);
        System.arraycopy(name, 0, seed, secret.length, name.length);
        byte[] salt =
                Arrays.copyOf(DatabaseUsers.passwordHash(Base64.getEncoder().encodeToString(seed), ""), 16);
        return new ScramVerifier(ScramVerifier.ITERATIONS, salt, randomBytes(32), randomBytes(32));
    }
}
