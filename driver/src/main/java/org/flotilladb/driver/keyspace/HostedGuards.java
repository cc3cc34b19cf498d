package org.flotilladb.driver.keyspace;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.proto.SessionRequest;
import org.flotilladb.proto.SessionResponse;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.lock.LockErrors;
import org.flotilladb.region.client.lock.LockGuards;

/**
 * The locks of FOR UPDATE of a session at a node. Only its client knows which other sessions belong to its application. So the
 * client asks for copies of these locks, and names the guards of each operation. Thread-safe.
 */
public final class HostedGuards {
    /** Has at most the open transaction of this session. */
    private final LockGuards own;

    private volatile Transaction current;
    private volatile CompletableFuture<List<Long>> ofOperation = CompletableFuture.completedFuture(List.of());

    HostedGuards(RegionKeySpace keySpace) {
        this.own = keySpace.client().newGuards();
    }

    void join(Transaction transaction) {
        transaction.join(own);
        transaction.relyOn(() -> ofOperation);
        current = transaction;
    }

    public void operationBegins(SessionRequest request) {
        ofOperation = request.getHasLostGuard()
                ? CompletableFuture.failedFuture(LockErrors.lost(0))
                : CompletableFuture.completedFuture(request.getGuardsList());
    }

    /** Tells the client whether the open transaction is a guard. */
    public void operationEnds(SessionResponse.Builder response) {
        Transaction open = current;
        if (open != null && open.isOver()) {
            // It would keep its rows on the heap.
            current = null;
        } else if (open != null && open.guardLocks() > 0) {
            response.setGuard(open.startTs()).setGuardLocks(open.guardLocks());
        }
    }

    /** Fails unless the locks have their copies, or their transaction has ended. */
    public CompletableFuture<?> copy(long startTs) {
        Transaction open = current;
        return open != null && open.startTs() == startTs
                ? open.copyGuardLocks()
                : CompletableFuture.completedFuture(null);
    }

    /** Called before a rollback that the client has not asked for. */
    public void abandon() {
        Transaction open = current;
        if (open != null) {
            open.abandon();
        }
    }
}
