package org.flotilladb.region.store.read;

import com.google.protobuf.ByteString;
import java.util.List;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.group.LeaseClock;
import org.flotilladb.region.runtime.ClosedIndexes;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.LocalReads;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.blocks.BlockStore;
import org.flotilladb.region.store.common.QuorumCheck;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.region.store.common.StoreCounters;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.mvcc.KeySpan;
import org.flotilladb.region.store.replica.ReadState;
import org.flotilladb.region.store.replica.ReadStates;
import org.flotilladb.region.store.replica.ReplicaReads;
import org.jspecify.annotations.Nullable;

/**
 * Reads at a timestamp on the thread of the caller, without the loop: as the leader, or at any replica if the leader has
 * closed the timestamp. The order of the steps is a safety rule (docs/internals/reads.md). Thread-safe.
 */
public final class LocalReader implements LocalReads {
    /** Larger requests are not prefetched: the calling thread may be a network thread that serves other connections. */
    private static final int MAX_PREFETCHED = 64;

    final ReadStates states;
    final BlockStore data;
    final LeaseClock leases;
    final StoreCounters counters;
    final FailPoints failPoints;

    private final Failed failed;

    /** Is notified on the reader's thread that rows of a peer cannot be read. */
    public interface Failed {
        void read(ReplicaReads peer, long rangeVersion, StorageException why);
    }

    public LocalReader(StoreResources resources, ReadStates states, Failed failed) {
        this.states = states;
        this.data = resources.data();
        this.leases = resources.leases();
        this.counters = resources.counters();
        this.failPoints = resources.failPoints();
        this.failed = failed;
    }

    // ---- at the leader ---------------------------------------------------------------------------------------------

    @Override
    public Read get(byte[] key, long readTs) {
        ReadState state = states.view().at(key);
        if (state == null || !state.leads()) {
            return Read.NOT_SERVED;
        }
        state.peer().raiseMaxTs(readTs);
        if (state.peer().latches().hides(key, readTs)) {
            return Read.NOT_SERVED;
        }
        try (ReadMoment moment = ReadMoment.take(this)) {
            return stillLeads(moment, state, readTs) ? moment.get(state, key, readTs) : Read.NOT_SERVED;
        }
    }

    @Override
    public Page scan(byte[] start, byte[] end, boolean reverse, int limit, int maxBytes, long readTs) {
        KeySpan span = KeySpan.of(start, end);
        ReadState state = states.view().first(span, reverse);
        if (state == null || !state.leads()) {
            return Page.NOT_SERVED;
        }
        KeySpan part = span.within(state.keys());
        state.peer().raiseMaxTs(readTs);
        if (state.peer().latches().firstHiding(part.start(), part.end(), readTs) != null) {
            return Page.NOT_SERVED;
        }
        try (ReadMoment moment = ReadMoment.take(this)) {
            return stillLeads(moment, state, readTs)
                    ? moment.scan(state, part, span, reverse, limit, maxBytes, readTs)
                    : Page.NOT_SERVED;
        }
    }

    /** Whether max_ts and the latches that a read has used were those of its moment, and the leader had a lease then. */
    private boolean stillLeads(ReadMoment moment, ReadState before, long readTs) {
        ReadState now = moment.states.at(before.keys().start());
        boolean serves = now != null
                && now.peer() == before.peer()
                && now.leads()
                && now.term() == before.term()
                && (now.rangeVersion() == before.rangeVersion() || failPoints.hit("range-unchecked-after-read"))
                && moment.holds(now.lease())
                && hasVersions(now, readTs);
        if (serves) {
            counters.count(StoreCounter.TIMESTAMP_READS);
        }
        return serves;
    }

    /** Whether garbage collection has removed no version that a read needs. The storage snapshot must be taken before. */
    private static boolean hasVersions(ReadState state, long readTs) {
        if (!state.peer().allowsRead(readTs)) {
            return false;
        }
        state.peer().load().readLocally();
        return true;
    }

    // ---- at closed timestamps --------------------------------------------------------------------------------------

    /** See {@link org.flotilladb.region.runtime.LocalNode#closed}. */
    public LocalReads closed(ClosedIndexes closed) {
        return new LocalReads() {
            @Override
            public Read get(byte[] key, long readTs) {
                try (ReadMoment moment = ReadMoment.take(LocalReader.this)) {
                    ReadState state = ifClosed(moment.states.at(key), closed, readTs);
                    return state == null ? Read.NOT_SERVED : moment.get(state, key, readTs);
                }
            }

            @Override
            public Page scan(byte[] start, byte[] end, boolean reverse, int limit, int maxBytes, long readTs) {
                KeySpan span = KeySpan.of(start, end);
                try (ReadMoment moment = ReadMoment.take(LocalReader.this)) {
                    ReadState state = ifClosed(moment.states.first(span, reverse), closed, readTs);
                    return state == null
                            ? Page.NOT_SERVED
                            : moment.scan(state, span.within(state.keys()), span, reverse, limit, maxBytes, readTs);
                }
            }
        };
    }

    /** The state if it has all versions at or below the timestamp. They never change, so the read needs no lease. */
    private @Nullable ReadState ifClosed(@Nullable ReadState state, ClosedIndexes closed, long readTs) {
        long index = state == null ? 0 : closed.indexFor(state.region().getId(), state.rangeVersion(), readTs);
        if (state == null
                || index == 0
                || (state.visibleIndex() < index && !failPoints.hit("closed-index-not-awaited"))
                || !hasVersions(state, readTs)) {
            return null;
        }
        counters.count(StoreCounter.CLOSED_READS);
        return state;
    }

    // ---- for the loop ----------------------------------------------------------------------------------------------

    /**
     * Looks up the rows of a prewrite or lock request on the thread of the caller. Otherwise the loop would wait for
     * the disk.
     */
    public void prefetch(RegionRequest request) {
        List<Mutation> mutations = request.getPrewrite().getMutationsList();
        List<ByteString> locked = request.getLockKeys().getKeysList();
        if (!data.isInMemory() && mutations.size() + locked.size() <= MAX_PREFETCHED) {
            mutations.forEach(mutation -> prefetch(mutation.getKey().toByteArray()));
            locked.forEach(key -> prefetch(key.toByteArray()));
        }
    }

    private void prefetch(byte[] key) {
        ReadState state = states.view().at(key);
        if (state != null && state.leads()) {
            try {
                data.prefetch(key, state.keys());
            } catch (StorageException e) {
                // The damaged row may be a neighbor, which the loop does not read.
                failed.read(state.peer(), state.rangeVersion(), e);
            }
        }
    }

    /** Reports that rows of a replica cannot be read. Throws the exception again if no other replica can have them. */
    void report(ReadState state, StorageException e) {
        ReplicaReads peer = state.peer();
        failed.read(peer, state.rangeVersion(), e);
        if (e.kind() != StorageException.Kind.DAMAGED_ROWS || QuorumCheck.isOnlyVoter(peer.region(), peer.peerId())) {
            throw e;
        }
    }
}
