package org.flotilladb.region.store.replica;

import org.flotilladb.proto.Region;
import org.flotilladb.proto.Tombstone;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.common.RegionErrors;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.txn.RegionTransactions;

/**
 * Whether a peer serves requests as the leader. A new leader serves after it has applied an entry of its own term and has
 * received a timestamp from the Placement Driver. Used by the loop alone.
 */
final class ServingState {
    private final ReplicaState replica;
    private final ReplicaReads reads;
    private final RegionTransactions txn;
    private final PendingProposals proposals;
    private final CommandAdmission admission;
    private final ClusterDirectory cluster;
    private final PeerHost host;
    private final StoreResources store;

    /** The term in which this peer is the leader, or 0. */
    private long ledTerm;

    private boolean timestampRequested;
    private long sinceNs;

    ServingState(
            ReplicaState replica,
            ReplicaReads reads,
            RegionTransactions txn,
            PendingProposals proposals,
            CommandAdmission admission,
            ClusterDirectory cluster,
            PeerHost host,
            StoreResources store) {
        this.replica = replica;
        this.reads = reads;
        this.txn = txn;
        this.proposals = proposals;
        this.admission = admission;
        this.cluster = cluster;
        this.host = host;
        this.store = store;
    }

    long sinceNs() {
        return sinceNs;
    }

    /** Whether this peer leads, but does not serve yet. */
    boolean isStarting() {
        return ledTerm != 0 && replica.serveTerm != ledTerm;
    }

    /** Starts or ends serving after a change of the leader. Also called after every round. */
    void leadershipChanged() {
        if (replica.removed || replica.quarantined) {
            return;
        }
        reads.visible(replica.group().applied());
        store.counters().add(StoreCounter.LEASE_HOLDER_WAIT_NS, replica.node().takeLeaseHolderWaitNs());
        boolean leads = replica.node().isLeader();
        long term = replica.node().term();
        if ((!leads || term != ledTerm) && ledTerm != 0) {
            stop();
        }
        if (leads && term != ledTerm) {
            replica.liveness.begin(replica.region(), store.clock().nanoTime());
        }
        ledTerm = leads ? term : 0;
        if (leads
                && replica.serveTerm != term
                && !timestampRequested
                && !replica.isWitness()
                && replica.group().applied() >= replica.node().termStartIndex()) {
            // The order is a safety rule: apply an entry of the own term, then request a timestamp, then serve.
            timestampRequested = true;
            if (store.failPoints().hit("served-without-timestamp")) {
                start(term, 0);
            } else {
                cluster.freshTimestamp(ts -> start(term, ts));
            }
        }
        reads.publish();
    }

    private void start(long term, long freshTs) {
        if (replica.removed || replica.quarantined) {
            // That has happened while the timestamp was on its way. The log of a removed peer is deleted.
            return;
        }
        // A second timestamp of the same term is ignored: the reader already depends on the first one.
        if (replica.node().isLeader() && replica.node().term() == term && replica.serveTerm != term) {
            txn.start(freshTs, term, replica.node().termOf(replica.node().termStartIndex() - 1));
            replica.serveTerm = term;
            sinceNs = store.clock().nanoTime();
            reads.publish();
            host.report(replica.regionId());
        }
    }

    /** Requests the timestamp again: the request or its response may be lost. */
    void retryTimestamp() {
        if (isStarting()) {
            timestampRequested = false;
            leadershipChanged();
        }
    }

    void publish() {
        reads.publish();
    }

    /** Must be called when the applied entries are visible. */
    void applied() {
        txn.applied();
        reads.visible(replica.group().applied());
    }

    /** Ends serving. Commands that wait are redirected to the new leader. */
    private void stop() {
        replica.serveTerm = 0;
        replica.guardedIndex = 0;
        timestampRequested = false;
        reads.stop();
        replica.changes.reset();
        txn.stop();
        proposals.abandon("leadership of Region " + replica.regionId() + " was lost");
        admission.rejectAll(replica.notLeaderError());
        txn.rejectWaiting(replica.notLeaderError());
    }

    void quarantine() {
        replica.quarantined = true;
        stop();
    }

    void end() {
        replica.removed = true;
        stop();
    }

    void remove(Region without, long index, long term, KvBatch batch) {
        // Reads end before the data is deleted.
        end();
        Tombstone.Builder tombstone = RegionData.newTombstone(replica.peerId(), without, index, term);
        if (without.getPeersCount() > 0) {
            // Without peers only the epoch of the Region is known.
            tombstone.setRegion(without);
        }
        RegionData.remove(batch, replica.region(), tombstone.build(), store.failPoints());
    }

    void close(String reason) {
        replica.closed = true;
        proposals.close(reason);
        admission.rejectAll(RegionErrors.notReady(reason));
        reads.stop();
        txn.freeMemory();
        txn.rejectWaiting(RegionErrors.notReady(reason));
    }
}
