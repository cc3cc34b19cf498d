package org.flotilladb.driver.session;

import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import org.flotilladb.driver.cluster.BlockingCalls;
import org.flotilladb.proto.MessageTransport.Reply;
import org.flotilladb.proto.SessionAction;
import org.flotilladb.proto.SessionRequest;
import org.flotilladb.proto.SessionResponse;
import org.flotilladb.region.client.lock.LockGuards;
import org.jspecify.annotations.Nullable;

/**
 * The part of one session at a node in the {@link LockGuards guards} of its application. Used under the lock of the session,
 * except {@link #close}.
 */
final class SessionGuard {
    private final LockGuards application;
    private long begunAt;
    private long lockCount;

    /** Null unless the open transaction has locks of FOR UPDATE. */
    private volatile LockGuards.@Nullable Guard own;

    SessionGuard(LockGuards application) {
        this.application = application;
    }

    /** Names the guards in a request that may commit. Its node decides whether it does. */
    void protect(SessionRequest.Builder request, boolean isInTransaction) throws SQLException {
        begunAt = isInTransaction ? begunAt : application.moment();
        if (!request.hasExecute() && !request.hasJob() && request.getAction() != SessionAction.SESSION_COMMIT) {
            return;
        }
        CompletableFuture<List<Long>> guards = application.forCommit(begunAt, own, Thread.currentThread());
        boolean areKept = BlockingCalls.awaitSql(guards.handle((starts, failure) -> failure == null));
        // Also after an earlier attempt of the request.
        request.setHasLostGuard(request.getHasLostGuard() || !areKept)
                .clearGuards()
                .addAllGuards(areKept ? guards.join() : List.of());
    }

    /** @param copy asks the node of the session for copies of the locks of a transaction */
    void learn(SessionResponse response, LongFunction<CompletableFuture<Reply>> copy) {
        long startTs = response.getGuard();
        LockGuards.Guard guard = own;
        if (guard != null && guard.startTs() != startTs) {
            close();
            guard = null;
        }
        if (guard == null && startTs != 0) {
            guard = application.add(
                    startTs,
                    begunAt,
                    () -> copy.apply(startTs)
                            .thenApply(reply -> reply.failure() == null
                                    && !reply.response().getSessionResponse().hasGone()));
            own = guard;
            lockCount = 0;
        }
        if (guard != null && response.getGuardLocks() != lockCount) {
            lockCount = response.getGuardLocks();
            guard.locked(Thread.currentThread());
        }
    }

    /** Called when the session has left its node. */
    void lose() {
        LockGuards.Guard guard = own;
        if (guard != null) {
            guard.lose();
        }
    }

    /** Called when the application learns of the end of the transaction, or closes the connection. */
    void close() {
        LockGuards.Guard guard = own;
        own = null;
        if (guard != null) {
            guard.close(true);
        }
    }
}
