package org.flotilladb.region.store.replica;

/**
 * Whether a peer serves requests as the leader. A new leader serves after it has applied an entry of its own term and has
 * received a timestamp from the Placement Driver. Used by the loop alone.
 */
public final class ServingState {
    private final RegionPeer peer;
    private final StoreContext store;

    /** The term in which this peer is the leader, or 0. */
    private long ledTerm;
    /** The term in which this leader serves, or 0. */
    private long serveTerm;

    private boolean timestampRequested;

    ServingState(RegionPeer peer, StoreContext store) {
        this.peer = peer;
        this.store = store;
    }

    long serveTerm() {
        return serveTerm;
    }

    /** Whether this peer leads, but does not serve yet. */
    boolean isStarting() {
        return ledTerm != 0 && serveTerm != ledTerm;
    }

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
            peer.txn.start(freshTs);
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
        timestampRequested = false;
    }
}
