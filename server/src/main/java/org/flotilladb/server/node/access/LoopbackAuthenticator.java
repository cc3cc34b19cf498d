package org.flotilladb.server.node.access;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.flotilladb.proto.AccessRights;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.Handshake;
import org.flotilladb.proto.Login;
import org.flotilladb.proto.LoginKey;
import org.flotilladb.proto.login.AccountSecret;
import org.flotilladb.proto.login.BoundScram;
import org.flotilladb.proto.login.Endpoints;
import org.flotilladb.proto.netty.ConnectionAuthenticator;

/**
 * Checks the logins at a node without certificates. The secret of the node's account gives all rights, and a password gives sessions. See
 * docs/internals/loopback.md. Safe for use by many threads.
 */
final class LoopbackAuthenticator implements ConnectionAuthenticator {
    private static final String SHARE =
            "run it under the account of the node, or give both the same " + AccountSecret.VARIABLE;
    private static final String OF_NODE = "a node needs the secret of the account that runs the other nodes: " + SHARE;
    private static final String OF_CLIENT =
            "this client lacks the secret of the node's account: log in with a user and a password that is not empty, or "
                    + SHARE;
    private static final String TOO_OLD =
            "the release of Flotilla is too old for the login that protects a node from other accounts"
                    + " of its machine: give it the release that this node runs";

    /** The secret needs none, but SCRAM has a place for it. */
    private static final byte[] NO_SALT = new byte[1];

    private final AccountSecret secret;
    private final BooleanSupplier isUpgrading;
    private final ClientAuthenticator users;
    private final CompletableFuture<?> mayCreate;

    /** A rejected node repeats its attempt every second. */
    private final Set<String> logged = ConcurrentHashMap.newKeySet();

    /** See {@link NodeSecurity#server}. */
    LoopbackAuthenticator(
            AccountSecret secret,
            BooleanSupplier isUpgrading,
            ClientAuthenticator users,
            CompletableFuture<?> mayCreate) {
        this.secret = secret;
        this.isUpgrading = isUpgrading;
        this.users = users;
        this.mayCreate = mayCreate;
    }

    @Override
    public Dialog begin(Handshake remote, String certificateName, Endpoints endpoints) {
        return remote.getLogin().getEndpoints().isEmpty()
                ? (step, answer) -> answer.accept(withoutLogin(endpoints))
                : new Proofs(remote.getLogin(), endpoints);
    }

    private Outcome withoutLogin(Endpoints endpoints) {
        if (endpoints.owner() == Endpoints.Owner.SAME) {
            return Outcome.accepted(Login.getDefaultInstance(), new OfAccount());
        }
        return isUpgrading.getAsBoolean()
                ? Outcome.accepted(Login.getDefaultInstance(), new WhileUpgrading())
                : rejected(Login.getDefaultInstance(), endpoints, TOO_OLD);
    }

    private Outcome rejected(Login first, Endpoints endpoints, String reason) {
        if (logged.add(reason)) {
            AuditLog.loginRejected(
                    first.getUser(), first.getDatabase(), endpoints.other().getAddress(), reason);
        }
        return Outcome.rejected(reason);
    }

    /** The login of one connection. One step at a time. */
    private final class Proofs implements Dialog {
        private final Login first;
        private final Endpoints endpoints;
        private final BoundScram scram;
        private boolean isChallenged;

        /** Null until the proof of the secret has failed. */
        private Dialog ofUser;

        /** The answer to the repeated handshake; null before a right proof. */
        private volatile Outcome last;

        Proofs(Login first, Endpoints endpoints) {
            this.first = first;
            this.endpoints = endpoints;
            this.scram = new BoundScram(first, endpoints);
        }

        @Override
        public void next(Login step, Consumer<Outcome> answer) {
            Consumer<Outcome> signing = outcome -> answer.accept(outcome.rights() == null ? outcome : proven(outcome));
            if (last != null) {
                answer.accept(last);
            } else if (ofUser != null) {
                ofUser.next(step, signing);
            } else if (isChallenged) {
                checkSecret(step, signing);
            } else {
                isChallenged = true;
                answer.accept(challenge());
            }
        }

        private Outcome challenge() {
            try {
                Login challenge = scram.challenge(LoginKey.KEY_SECRET, secret.readOrCreate(), NO_SALT);
                return challenge == null ? Outcome.rejected("the login is not valid") : Outcome.next(challenge);
            } catch (AccountSecret.UnusableException e) {
                String reason = "the node accepts no login, because " + e.getMessage();
                return Outcome.unavailable(rejected(first, endpoints, reason).rejectionReason());
            }
        }

        private void checkSecret(Login step, Consumer<Outcome> answer) {
            String signature = scram.finish(step);
            boolean isNode = first.getDatabase().isEmpty();
            if (signature != null) {
                // The work of other nodes must not wait, because it may be what creates the administrator.
                answer.accept(Outcome.accepted(
                        Login.newBuilder().setScram(signature).setComplete(true).build(),
                        isNode ? AccessRights.ALL : new OfAccount()));
            } else if (isNode || !first.getHasPassword()) {
                answer.accept(rejected(first, endpoints, isNode ? OF_NODE : OF_CLIENT));
            } else if (users == null || !mayCreate.isDone()) {
                answer.accept(Outcome.unavailable("the node is still starting"));
            } else {
                ofUser = users.begin(scram, endpoints.other().getAddress());
                ofUser.next(first.toBuilder().clearTicket().build(), answer);
            }
        }

        /** The ticket waits for the repeated handshake, because a relay can read the signature. */
        private Outcome proven(Outcome accepted) {
            last = Outcome.accepted(
                    accepted.reply().toBuilder()
                            .clearScram()
                            .setRequired(users != null && !isUpgrading.getAsBoolean())
                            .build(),
                    accepted.rights());
            return Outcome.proven(accepted.reply().getScram(), scram.sealKey());
        }
    }

    /** All rights, for a client of the node's account. */
    private class OfAccount implements AccessRights {
        @Override
        public String rejectionReason(Envelope request) {
            return null;
        }

        @Override
        public CompletableFuture<?> pending(Envelope request) {
            return mayCreate.isDone() || !(request.hasRegionRequest() || request.hasSessionRequest())
                    ? null
                    : mayCreate;
        }
    }

    /** The same for any process, as long as it may be an old node. */
    private final class WhileUpgrading extends OfAccount {
        @Override
        public String rejectionReason(Envelope request) {
            return hasShrunk() ? TOO_OLD : null;
        }

        @Override
        public boolean hasShrunk() {
            return !isUpgrading.getAsBoolean();
        }
    }
}
