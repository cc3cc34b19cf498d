package org.flotilladb.region.store.read;

import java.util.List;
import java.util.Objects;
import org.flotilladb.region.group.LeaseClock;
import org.flotilladb.region.group.LeaseClock.Lease;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.LocalReads.Read;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.blocks.RowSnapshot;
import org.flotilladb.region.store.mvcc.KeySpan;
import org.flotilladb.region.store.mvcc.MvccReader;
import org.flotilladb.region.store.replica.ReadState;
import org.flotilladb.region.store.replica.ReadStates;
import org.jspecify.annotations.Nullable;

/**
 * The rows of a Store and the states of its replicas at one moment. Each read outside the loop takes one, finds the state
 * of its Region, decides by the rules of its kind whether that state allows the read, and reads. Never waits. Not
 * thread-safe.
 */
final class ReadMoment implements AutoCloseable {
    private static final int MAX_ATTEMPTS = 16;

    final ReadStates.View states;
    private final LocalReader store;

    /** Null if there are no states, and after the end. */
    private @Nullable RowSnapshot rows;

    private LeaseClock.@Nullable Reading clock;

    private ReadMoment(LocalReader store, ReadStates.View states, @Nullable RowSnapshot rows) {
        this.store = store;
        this.states = states;
        this.rows = rows;
    }

    /** The states are those of the moment of the storage snapshot if they are the same before and after it. */
    static ReadMoment take(LocalReader store) {
        ReadStates.View before = store.states.view();
        // A Store that has stopped has no states, and its data store may be closed.
        for (int attempt = 0; attempt < MAX_ATTEMPTS && !before.isEmpty(); attempt++) {
            RowSnapshot rows = store.data.rows();
            ReadStates.View after = store.states.view();
            if (after == before || store.failPoints.hit("states-before-snapshot")) {
                return new ReadMoment(store, before, rows);
            }
            if (store.failPoints.hit("states-after-snapshot")) {
                return new ReadMoment(store, after, rows);
            }
            rows.close();
            before = after;
        }
        return new ReadMoment(store, ReadStates.View.EMPTY, null);
    }

    /** The clock is read once, soon after the moment, so that a long statement does not outlast the leases. */
    boolean holds(Lease lease) {
        if (lease == Lease.FOREVER) {
            return true;
        }
        if (clock == null) {
            clock = store.leases.read();
        }
        return store.leases.holds(lease, clock);
    }

    void prefetch(List<byte[]> keys) {
        if (rows != null) {
            rows.prefetch(keys);
        }
    }

    Read get(ReadState state, byte[] key, long readTs) {
        return get(state, key, readTs, MvccReader.NO_BYPASS);
    }

    /** Returns {@link Read#NOT_SERVED} if the row is damaged. */
    Read get(ReadState state, byte[] key, long readTs, long[] bypass) {
        try {
            Read read = Objects.requireNonNull(rows).get(key, state.keys(), readTs, bypass);
            if (read.value() != null) {
                state.peer().load().foundRow();
            }
            return read;
        } catch (StorageException e) {
            store.report(state, e);
            return Read.NOT_SERVED;
        }
    }

    /**
     * Returns {@link Page#NOT_SERVED} if a row is damaged.
     *
     * @param part the first part of the span in the order of the scan, in the Region. The next page continues after it
     */
    Page scan(ReadState state, KeySpan part, KeySpan span, boolean reverse, int limit, int maxBytes, long readTs) {
        Page page;
        try {
            page = Objects.requireNonNull(rows)
                    .scan(part, state.keys(), reverse, limit, maxBytes, readTs, MvccReader.NO_BYPASS);
        } catch (StorageException e) {
            store.report(state, e);
            return Page.NOT_SERVED;
        }
        if (!page.rows().isEmpty()) {
            state.peer().load().foundRow();
        }
        boolean continues = page.resumeKey() == null && (reverse ? part.startsAfter(span) : part.endsBefore(span));
        return continues ? new Page(page.rows(), reverse ? part.start() : part.end(), null) : page;
    }

    @Override
    public void close() {
        if (rows != null) {
            rows.close();
            rows = null;
        }
    }
}
