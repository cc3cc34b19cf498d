package org.flotilladb.region.store.replica;

import java.util.concurrent.atomic.AtomicLong;
import org.flotilladb.region.store.txn.CommandReader;

/**
 * Whether a peer serves requests as the leader. A new leader serves after it has applied an entry of its own term and has
 * received a timestamp from the Placement Driver.
 *
 * <p>The loop changes this state. Local readers call {@link #raiseMaxTs} on their own threads.
 */
public final class ServingState {
    private final RegionPeer peer;
    private final StoreContext store;
    /** The highest timestamp at which the Region was read. Later commits get higher timestamps. */
    private final AtomicLong maxTs = new AtomicLong();

    /** Null while the peer serves nothing, and from an entry that changes more than single rows until it is visible. */
    private CommandReader reader;

    private boolean readerEnded;
    /** The term in which this peer is the leader, or 0. */
    private long ledTerm;
    /** The term in which this leader serves, or 0. */
    private long serveTerm;

    private boolean timestampRequested;

    ServingState(RegionPeer peer, StoreContext store) {
        this.peer = peer;
        this.store = store;
    }

    CommandReader reader() {
        return reader;
    }

    long serveTerm() {
        return serveTerm;
    }

    /** Whether this peer leads, but does not serve yet. */
    boolean isStarting() {
        return ledTerm != 0 && serveTerm != ledTerm;
    }

    void raiseMaxTs(long ts) {
        if (store.failPoints().hit("max-ts-not-raised")) {
            return;
        }
        long now = maxTs.get();
        while (now < ts && !maxTs.compareAndSet(now, ts)) {
            now = maxTs.get();
        }
    }

    long maxTs() {
        return maxTs.get();
    }

    // ---- leadership ------------------------------------------------------------------------------------------------

    /** Starts or ends serving after a change of the leader. Also called after every round. */
    void leadershipChanged() {
        boolean leads = peer.group().node().isLeader();
        long term = peer.group().node().term();
        if ((!leads || term != ledTerm) && ledTerm != 0) {
            peer.stopServing();
        }
        if (leads && term != ledTerm) {
            peer.liveness.begin(peer.region(), store.clock().nanoTime());
        }
        ledTerm = leads ? term : 0;
        if (leads
                && serveTerm != term
                && !timestampRequested
                && !peer.witness.isHere()
                && peer.group().applied() >= peer.group().node().termStartIndex()) {
            // The order is a safety rule: apply an entry of the own term, then request a timestamp, then serve.
            timestampRequested = true;
            if (store.failPoints().hit("served-without-timestamp")) {
                start(term, 0);
            } else {
                store.freshTimestamp(ts -> start(term, ts));
            }
        }
        peer.publish();
    }

    private void start(long term, long freshTs) {
        // A second timestamp of the same term is ignored: the reader already depends on the first one.
        if (peer.group().node().isLeader() && peer.group().node().term() == term && serveTerm != term) {
            raiseMaxTs(freshTs);
            reader = newReader(freshTs);
            serveTerm = term;
            peer.publish();
            store.report(peer);
        }
    }

    /** Requests the timestamp again: the request or its response may be lost. */
    public void retryTimestamp() {
        if (isStarting()) {
            timestampRequested = false;
            peer.leadershipChanged();
        }
    }

    /** Ends serving. Called before the peer releases its latches and locks. */
    void stop() {
        serveTerm = 0;
        peer.reads.stop();
        reader = null;
        readerEnded = false;
        timestampRequested = false;
    }

    // ---- the reader of commands ------------------------------------------------------------------------------------

    private CommandReader newReader(long rolledBackUpTo) {
        return new CommandReader(store.data(), store.clock(), store.failPoints(), peer.region(), rolledBackUpTo);
    }

    /** Drops the reader before an entry changes more than single rows. {@link #applied} creates a new one. */
    void endReader() {
        if (reader != null) {
            reader = null;
            readerEnded = true;
        }
    }

    /** Updates the reader when the applied entries are visible. */
    void applied() {
        if (reader != null) {
            reader.visible();
        }
        if (readerEnded && peer.serving()) {
            // The Region may have received rows of another Region, and with them records of transactions that were
            // rolled back there.
            reader = newReader(Long.MAX_VALUE);
            store.freshTimestamp(reader::setRolledBackBefore);
        }
        readerEnded = false;
    }
}
