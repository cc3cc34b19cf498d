package org.flotilladb.region.placement;

import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.flotilladb.proto.PlacementEntry;
import org.flotilladb.proto.PlacementError;
import org.flotilladb.proto.StoreChange;
import org.flotilladb.region.placement.engine.IdSource;

/**
 * Allocates IDs from the replicated counter. Only the leader of the Placement Driver uses it, in its event loop.
 *
 * <p>A range of IDs is committed in the log before any ID of it is used. An ID is returned only while the leader's
 * lease is valid: without a lease, a new leader may already have allocated higher IDs.
 */
final class IdAllocator implements IdSource {
    /** The number of IDs that are reserved for the placement engine, which cannot wait for the log. */
    private static final int POOL = 1024;

    private final PlacementState state;
    private final PlacementLog log;
    private final BooleanSupplier leaseHolds;
    private long nextProposed;
    private long poolNext;
    private long poolEnd;
    private boolean poolProposed;

    /** @param leaseHolds whether the leader's lease is valid */
    IdAllocator(PlacementState state, PlacementLog log, BooleanSupplier leaseHolds) {
        this.state = state;
        this.log = log;
        this.leaseHolds = leaseHolds;
    }

    /**
     * Called when a term of this leader begins or ends. Another leader may have allocated the IDs that were only
     * proposed.
     */
    void restart() {
        nextProposed = 0;
        poolNext = 0;
        poolEnd = 0;
        poolProposed = false;
    }

    private long propose(int count, PlacementEntry.Builder entry, LongConsumer done, Consumer<PlacementError> failed) {
        long first = Math.max(state.nextId(), nextProposed);
        nextProposed = first + count;
        log.propose(entry.setNextId(first + count).build(), () -> done.accept(first), failed);
        return first;
    }

    /**
     * Allocates {@code count} consecutive IDs that are committed in the log, and returns the first one. IDs only
     * increase over time, for the engine too: on each Store, a newer peer of a Region must have a higher ID than the
     * older ones.
     */
    void allocate(int count, LongConsumer done, Consumer<PlacementError> failed) {
        if (poolEnd - poolNext >= count) {
            poolNext += count;
            respond(poolNext - count, done, failed);
            return;
        }
        poolEnd = poolNext;
        propose(count, PlacementEntry.newBuilder(), first -> respond(first, done, failed), failed);
    }

    private void respond(long first, LongConsumer done, Consumer<PlacementError> failed) {
        if (leaseHolds.getAsBoolean()) {
            done.accept(first);
        } else {
            failed.accept(
                    PlacementErrors.notReady("the leader of the Placement Driver has no valid lease at the moment"));
        }
    }

    /** Adds a Store with a new ID, together with other changes in one log entry. */
    void addStore(
            StoreChange.Builder store,
            PlacementEntry.Builder others,
            LongConsumer done,
            Consumer<PlacementError> failed) {
        long id = Math.max(state.nextId(), nextProposed);
        while (state.stores().get(id) != null) {
            // The initial Stores have random IDs.
            id++;
        }
        nextProposed = id;
        propose(1, others.addStores(store.setId(id).setAdd(true)), done, failed);
    }

    @Override
    public long take(int count) {
        if (poolEnd - poolNext >= count) {
            poolNext += count;
            return poolNext - count;
        }
        if (!poolProposed) {
            poolProposed = true;
            int wanted = Math.max(POOL, 2 * count);
            propose(
                    wanted,
                    PlacementEntry.newBuilder(),
                    first -> {
                        poolProposed = false;
                        // Otherwise other requests have received higher IDs in the meantime.
                        if (nextProposed == first + wanted) {
                            poolNext = first;
                            poolEnd = nextProposed;
                        }
                    },
                    error -> poolProposed = false);
        }
        return 0;
    }
}
