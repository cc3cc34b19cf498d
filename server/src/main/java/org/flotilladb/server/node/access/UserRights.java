package org.flotilladb.server.node.access;

import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.flotilladb.driver.keyspace.KeyScope;
import org.flotilladb.proto.AccessRights;
import org.flotilladb.proto.Envelope;
import org.flotilladb.region.runtime.Clock;
import org.jspecify.annotations.Nullable;

/**
 * The rights of one connection of a user. They follow the catalog: when its epoch has changed, requests wait until the account was read
 * again. Used by the event loop of the connection, except where stated.
 */
public final class UserRights implements AccessRights {

    /** A process that fails within a DDL statement may leave the epoch as it is. */
    private static final long MAX_AGE_NS = 5_000_000_000L;

    /** What an account may do. Each level includes those before it. */
    enum Level {
        NOTHING,
        SESSIONS,
        KEYS_OF_DATABASE,
        CLUSTER
    }

    /** The facts of an account at one moment. */
    record Grant(Level level, KeyScope scope) {
        static final Grant NONE = new Grant(Level.NOTHING, KeyScope.ALL);
    }

    /**
     * The user of the connection.
     *
     * @param isOnLoopback whether another account of the machine has logged in without TLS. It gets only sessions, at any level
     */
    public record UserIdentity(String database, String user, boolean byCertificate, boolean isOnLoopback) {}

    private final UserIdentity identity;
    private final Level atLogin;
    private final LongSupplier catalogEpoch;
    private final Clock clock;
    private final Supplier<CompletableFuture<@Nullable Grant>> reader;

    private volatile Grant grant;
    private final DatabaseRights ofDatabase;
    private CompletableFuture<?> check = CompletableFuture.completedFuture(null);
    private boolean requestsWait;
    private long checkedEpoch;
    private long checkedNs;

    /**
     * @param epoch of the catalog before the grant was read
     * @param reader reads the account again; completes with null if the cluster does not answer
     */
    UserRights(
            UserIdentity identity,
            Grant grant,
            long epoch,
            LongSupplier catalogEpoch,
            Clock clock,
            Supplier<CompletableFuture<@Nullable Grant>> reader) {
        this.identity = identity;
        this.atLogin = grant.level;
        this.grant = grant;
        this.ofDatabase = new DatabaseRights(identity.database, grant.scope);
        this.checkedEpoch = epoch;
        this.catalogEpoch = catalogEpoch;
        this.clock = clock;
        this.checkedNs = clock.nanoTime();
        this.reader = reader;
    }

    /** Any thread. */
    public UserIdentity identity() {
        return identity;
    }

    /** The keys that the sessions of this user may reach. Any thread. */
    public KeyScope scope() {
        return grant.scope;
    }

    @Override
    public @Nullable CompletableFuture<?> pending(Envelope request) {
        if (request.hasStatusRequest() || hasEnded()) {
            return null;
        }
        long epoch = catalogEpoch.getAsLong();
        if (epoch != checkedEpoch || (check.isDone() && clock.nanoTime() - checkedNs > MAX_AGE_NS)) {
            requestsWait = epoch != checkedEpoch;
            checkedEpoch = epoch;
            checkedNs = clock.nanoTime();
            check = reader.get().thenAccept(this::follow);
        }
        return requestsWait && !check.isDone() ? check : null;
    }

    private void follow(@Nullable Grant next) {
        if (next != null && !hasEnded()) {
            // Open sessions keep their scope, so an administrator of the cluster that is one no more loses its login.
            boolean hasLostCluster = grant.level == Level.CLUSTER && next.level != Level.CLUSTER;
            grant = hasLostCluster || next.level == Level.NOTHING ? new Grant(Level.NOTHING, grant.scope) : next;
        }
    }

    private boolean hasEnded() {
        return grant.level == Level.NOTHING;
    }

    @Override
    public boolean hasShrunk() {
        return grant.level.compareTo(atLogin) < 0;
    }

    @Override
    public @Nullable String rejectionReason(Envelope request) {
        Level level = grant.level;
        if (level == Level.NOTHING) {
            return "The user " + identity.user + " or its database was dropped, or it has lost its rights: open another"
                    + " connection.";
        }
        if (request.hasSessionRequest()) {
            // The other node would see the rights of this one.
            return request.hasForward() ? "a session cannot run through another node" : null;
        }
        if (identity.isOnLoopback) {
            return request.hasStatusRequest() ? null : "Only the account of the node may send this request.";
        }
        if (level == Level.SESSIONS) {
            return request.hasStatusRequest()
                    ? null
                    : "The user " + identity.user + " is no administrator of the database " + identity.database
                            + ", so its SQL must run at a node: open another connection, with the newest driver.";
        }
        return level == Level.CLUSTER ? null : ofDatabase.rejectionReason(request);
    }
}
