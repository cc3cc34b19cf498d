package org.flotilladb.server.node.access;

import com.google.protobuf.ByteString;
import java.net.InetAddress;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Base64;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.factory.DatabaseUsers;
import org.flotilladb.engine.factory.InitialAdministrator;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.proto.AccessRights;
import org.flotilladb.proto.Handshake;
import org.flotilladb.proto.Login;
import org.flotilladb.proto.LoginKey;
import org.flotilladb.proto.login.BoundScram;
import org.flotilladb.proto.login.Endpoints;
import org.flotilladb.proto.login.ScramServer;
import org.flotilladb.proto.login.ScramVerifier;
import org.flotilladb.proto.netty.ConnectionAuthenticator;
import org.flotilladb.proto.tls.CertificateName;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.server.node.access.UserAccounts.Account;
import org.flotilladb.server.node.access.UserRights.Grant;
import org.flotilladb.server.node.access.UserRights.Level;
import org.flotilladb.server.node.access.UserRights.UserIdentity;

/**
 * Checks logins against the users of the databases. It reads the catalog on a thread of its own, because this takes requests to the cluster.
 *
 * <p>Nodes log in with a certificate for {@link CertificateName#NODE}. A user of a database may use this database. An administrator of the database
 * main administers the cluster and may use all databases. Before that database exists, the initial administrator may log in.
 */
public final class ClientAuthenticator implements ConnectionAuthenticator {
    private static final int MAX_WAITING = 200;
    private static final int NONCE_BYTES = 18;
    private static final String WRONG = "wrong user name or password";

    private static final String NO_USERS =
            "the node cannot check logins, because it does not reach a majority of the nodes";
    private static final AccessRights STATUS_ONLY = request -> request.hasStatusRequest() ? null : NO_USERS;

    private final Supplier<KeySpace> keySpace;
    private final String initialPassword;
    private final Scheduler thread;
    private final LoginThrottle throttle;
    private final UserAccounts users;
    private final LongSupplier catalogEpoch;
    private final Clock clock;
    private final AtomicInteger waiting = new AtomicInteger();
    private final SecureRandom random = new SecureRandom();
    /** Counts the checks for which the cluster has not answered. */
    private final AtomicInteger timeouts = new AtomicInteger();

    private LoginSecret secret;
    private RelayedLogins relayed = new RelayedLogins();

    /**
     * @param keySpace the cluster; called on the given thread
     * @param catalogEpoch the newest one that this node knows; must not block
     * @param initialPassword the password of the initial administrator as long as it has no other; or null
     * @param thread runs the checks, which may block it
     */
    public ClientAuthenticator(
            Supplier<KeySpace> keySpace,
            LongSupplier catalogEpoch,
            String initialPassword,
            Clock clock,
            Scheduler thread) {
        this.users = new UserAccounts(keySpace);
        this.catalogEpoch = catalogEpoch;
        this.clock = clock;
        this.keySpace = keySpace;
        this.initialPassword = initialPassword;
        this.thread = thread;
        this.throttle = new LoginThrottle(clock);
    }

    /** Exempts these logins from the delays. Call it before the first login. */
    public ClientAuthenticator exempting(RelayedLogins logins) {
        relayed = logins;
        return this;
    }

    @Override
    public Dialog begin(Handshake remote, String certificateName, Endpoints endpoints) {
        boolean isNode = remote.getNodeId() != 0 || remote.getStoreId() != 0;
        if (CertificateName.NODE.equals(certificateName)) {
            return (step, answer) -> answer.accept(
                    Outcome.accepted(Login.newBuilder().setComplete(true).build(), AccessRights.ALL));
        }
        if (isNode) {
            return (step, answer) -> answer.accept(Outcome.rejected("a node needs a certificate with the common name "
                    + CertificateName.NODE + (certificateName == null ? "" : ", it has " + certificateName)));
        }
        return new UserLogin(certificateName, endpoints.other().getAddress());
    }

    /** Starts the login of a user without TLS. Its last outcome has the signature of the node. */
    Dialog begin(BoundScram bound, InetAddress address) {
        return new LoopbackLogin(bound, address);
    }

    /** What the operator must know about the rights of users; or an empty text. Any thread. */
    public String warning() {
        return users.exception();
    }

    /** Completes with null if the cluster does not answer. */
    private CompletableFuture<Grant> readAgain(UserIdentity identity, Account account) {
        CompletableFuture<Grant> grant = new CompletableFuture<>();
        int timeoutsBefore = timeouts.get();
        thread.execute(() -> {
            try {
                if (timeouts.get() == timeoutsBefore) {
                    grant.complete(users.find(identity.database(), identity.user()).stream()
                            .filter(each -> each.continues(account))
                            .map(Account::grant)
                            .findFirst()
                            .orElse(Grant.NONE));
                }
            } catch (KeySpaceException e) {
                timeouts.incrementAndGet();
            } finally {
                grant.complete(null);
            }
        });
        return grant;
    }

    /** The login of one client. One step at a time. */
    private class UserLogin implements Dialog {
        private final String certificateName;
        private final InetAddress address;
        Login first;
        private String database;
        String user;
        private boolean isRelayed;
        /** The accounts with the name of the user that the password has not failed for. The client proves it for the first one. */
        private final Deque<Account> accounts = new ArrayDeque<>();

        private ScramServer scram;

        /** Of the catalog before the accounts were read. */
        private long epoch;

        UserLogin(String certificateName, InetAddress address) {
            // H2 stores the names of users in upper case.
            this.certificateName = certificateName == null ? null : certificateName.toUpperCase(Locale.ROOT);
            this.address = address;
        }

        @Override
        public void next(Login step, Consumer<Outcome> answer) {
            if (first != null) {
                later(0, () -> prove(step), answer);
                return;
            }
            first = step;
            database = step.getDatabase().isEmpty() ? DatabaseUsers.MAIN : AuditLog.name(step.getDatabase());
            user = step.getUser().isEmpty() && certificateName != null
                    ? certificateName
                    : AuditLog.name(step.getUser());
            isRelayed = relayed.includes(address, database, user);
            Runnable begin = () -> later(isRelayed ? 0 : throttle.delayMs(address, user), this::begin, answer);
            if (step.getTicket().isEmpty()) {
                begin.run();
                return;
            }
            // A ticket cannot be guessed, so the failures of other clients do not delay it.
            later(0, this::checkTicket, outcome -> {
                if (outcome == null) {
                    begin.run();
                } else {
                    answer.accept(outcome);
                }
            });
        }

        private void later(long delayMs, Supplier<Outcome> check, Consumer<Outcome> answer) {
            if (waiting.incrementAndGet() > MAX_WAITING) {
                waiting.decrementAndGet();
                answer.accept(Outcome.unavailable("too many clients log in at the moment: try again"));
                return;
            }
            int timeoutsBefore = timeouts.get();
            thread.schedule(delayMs * 1_000_000, () -> {
                waiting.decrementAndGet();
                // Otherwise the timeouts of all waiting logins would add up.
                answer.accept(timeouts.get() == timeoutsBefore ? run(check) : withoutUsers());
            });
        }

        private Outcome run(Supplier<Outcome> check) {
            try {
                if (secret == null) {
                    secret = new LoginSecret(DatabaseUsers.loginSecret(keySpace.get()));
                }
                return check.get();
            } catch (KeySpaceException e) {
                if (e.kind() != FailureKind.UNAVAILABLE) {
                    return Outcome.unavailable("the node cannot read the users at the moment: " + e.getMessage());
                }
                timeouts.incrementAndGet();
                return withoutUsers();
            }
        }

        private Outcome withoutUsers() {
            return first.getForStatus() && first.getScram().isEmpty() && certificateName != null
                    ? Outcome.accepted(Login.newBuilder().setComplete(true).build(), STATUS_ONLY)
                    : Outcome.unavailable(NO_USERS);
        }

        /** Returns null if the ticket fits no account. */
        private Outcome checkTicket() {
            for (Account account : findAccounts()) {
                if (MessageDigest.isEqual(
                        ticket(account).toByteArray(), first.getTicket().toByteArray())) {
                    return succeeded(account, "ticket", Login.newBuilder());
                }
            }
            return null;
        }

        Outcome begin() {
            boolean byCertificate = first.getScram().isEmpty();
            if (byCertificate && certificateName == null) {
                return failed("log in with a user and a password, or with a client certificate of this cluster");
            }
            if (byCertificate && !certificateName.equals(user)) {
                return failed("the certificate is for the user " + certificateName + ", not for " + user);
            }
            accounts.addAll(findAccounts());
            if (!byCertificate && initialPassword != null && accounts.stream().anyMatch(Account::awaitsPassword)) {
                try {
                    InitialAdministrator.setPassword(keySpace.get(), initialPassword);
                } catch (SQLException e) {
                    return Outcome.unavailable(
                            "the node cannot store the initial password at the moment: " + e.getMessage());
                }
                accounts.clear();
                accounts.addAll(findAccounts());
            }
            accounts.removeIf(account -> account.user() == null && !byCertificate && initialPassword == null);
            if (accounts.isEmpty() && !users.hasMain()) {
                return failed("the cluster has no administrator yet: connect as " + DatabaseUsers.INITIAL_ADMIN
                        + " with the password that its nodes were started with (FLOTILLA_ADMIN_PASSWORD), or with the"
                        + " client certificate of " + DatabaseUsers.INITIAL_ADMIN);
            }
            if (!byCertificate) {
                return challenge();
            }
            return accounts.isEmpty()
                    ? failed("there is no user " + user)
                    : succeeded(accounts.element(), "certificate", Login.newBuilder());
        }

        /** An unknown user receives the same steps as a known one with a wrong password. */
        private Outcome challenge() {
            ScramVerifier verifier = accounts.isEmpty() ? secret.unknown(user) : verifier(accounts.element());
            if (verifier == null) {
                scram = null;
                return Outcome.next(
                        Login.newBuilder().setWantsPasswordHash(true).build());
            }
            byte[] nonce = new byte[NONCE_BYTES];
            random.nextBytes(nonce);
            scram = ScramServer.begin(
                    verifier, first.getScram(), Base64.getEncoder().encodeToString(nonce));
            return scram == null
                    ? failed(WRONG)
                    : Outcome.next(
                            Login.newBuilder().setScram(scram.firstMessage()).build());
        }

        Outcome prove(Login step) {
            Account account = accounts.poll();
            String signature = scram == null ? checkHash(account, step) : scram.finish(step.getScram());
            if (signature == null || account == null) {
                return accounts.isEmpty() ? failed(WRONG) : challenge();
            }
            return succeeded(
                    account, "password", Login.newBuilder().setScram(signature).setTicket(ticket(account)));
        }

        /** Returns an empty signature, or null if the hash is wrong. */
        private String checkHash(Account account, Login step) {
            if (account == null
                    || account.user() == null
                    || !account.user().hasPassword(step.getPasswordHash().toByteArray())) {
                return null;
            }
            // All nodes of a URL receive a verifier at the same time. One that is stored already keeps its salt.
            if (ScramVerifier.parse(step.getVerifier()) != null && verifier(account) == null) {
                account.user().storeVerifier(keySpace.get(), step.getVerifier());
            }
            return "";
        }

        List<Account> findAccounts() {
            epoch = catalogEpoch.getAsLong();
            return users.find(database, user);
        }

        /** Returns null if none is stored. */
        private ScramVerifier verifier(Account account) {
            if (account.user() == null) {
                return ScramVerifier.of(initialPassword, secret.salt(user));
            }
            String stored = account.user().verifier(keySpace.get());
            return stored == null ? null : ScramVerifier.parse(stored);
        }

        ByteString ticket(Account account) {
            return secret.ticket(account.grant().scope().number(), user, account.drops());
        }

        Outcome failed(String reason) {
            accounts.clear();
            if (!isRelayed) {
                throttle.failed(address, user);
            }
            AuditLog.loginRejected(user, database, address, reason);
            return Outcome.rejected(reason);
        }

        Outcome succeeded(Account account, String proof, Login.Builder last) {
            throttle.succeeded(address, user);
            AuditLog.loginAccepted(user, database, address, proof);
            UserIdentity identity =
                    new UserIdentity(database, user, first.getScram().isEmpty(), this instanceof LoopbackLogin);
            return Outcome.accepted(
                    last.setComplete(true)
                            .setSqlAtNode(
                                    identity.isOnLoopback() || account.grant().level() == Level.SESSIONS)
                            .build(),
                    new UserRights(
                            identity, account.grant(), epoch, catalogEpoch, clock, () -> readAgain(identity, account)));
        }
    }

    /** Without TLS, the client cannot know the node before its proof. So it proves its ticket or its password, and sends neither. */
    private final class LoopbackLogin extends UserLogin {
        private static final int H2_SALT_BYTES = 8;

        private final BoundScram bound;
        private final Deque<Attempt> attempts = new ArrayDeque<>();

        /** @param account null for an unknown user, who receives the same steps as a known one */
        private record Attempt(Account account, LoginKey key) {}

        LoopbackLogin(BoundScram bound, InetAddress address) {
            super(null, address);
            this.bound = bound;
        }

        @Override
        Outcome begin() {
            List<Account> found = findAccounts().stream()
                    .filter(account -> account.user() != null && !account.user().isWithoutPassword())
                    .toList();
            for (LoginKey key : first.getHasTicket()
                    ? List.of(LoginKey.KEY_TICKET, LoginKey.KEY_PASSWORD)
                    : List.of(LoginKey.KEY_PASSWORD)) {
                found.forEach(account -> attempts.add(new Attempt(account, key)));
                if (found.isEmpty()) {
                    attempts.add(new Attempt(null, key));
                }
            }
            return ask(attempts.element());
        }

        private Outcome ask(Attempt attempt) {
            Account account = attempt.account;
            byte[] salt = account == null
                    ? Arrays.copyOf(secret.salt(user), H2_SALT_BYTES)
                    : account.user().salt();
            byte[] unknown = secret.unknown(user).storedKey();
            byte[] key = attempt.key == LoginKey.KEY_PASSWORD
                    ? BoundScram.passwordKey(
                            account == null ? unknown : account.user().storedHash(), salt)
                    : account == null ? unknown : ticket(account).toByteArray();
            return Outcome.next(bound.challenge(attempt.key, key, salt));
        }

        @Override
        Outcome prove(Login step) {
            Attempt attempt = attempts.remove();
            String signature = bound.finish(step);
            if (signature == null || attempt.account == null) {
                return attempts.isEmpty() ? failed(WRONG) : ask(attempts.element());
            }
            return succeeded(
                    attempt.account,
                    attempt.key == LoginKey.KEY_TICKET ? "ticket" : "password",
                    Login.newBuilder().setScram(signature).setTicket(ticket(attempt.account)));
        }
    }
}
