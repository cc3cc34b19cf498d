package org.flotilladb.region.store;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.TreeMap;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.group.ApplyBatch;
import org.flotilladb.region.group.RaftGroup;
import org.flotilladb.region.runtime.LogStore.LogBatch;
import org.flotilladb.region.runtime.StoreInvariants;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.host.HostedGroups;
import org.flotilladb.region.store.host.RaftOutbox;
import org.flotilladb.region.store.host.ReplicaRegistry;
import org.flotilladb.region.store.replica.HostedPeer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives the Raft groups of a Store. A round writes the logs of all groups in one batch and starts its fsync. Meanwhile it
 * applies the committed entries of earlier batches and sends their responses. Used by the loop alone.
 */
final class RoundProcessor {
    private static final Logger LOG = LoggerFactory.getLogger(RoundProcessor.class);

    private final StoreResources resources;
    private final HostedGroups hosted;
    private final ReplicaRegistry regions;
    private final RaftOutbox messages;
    private final LogSyncer syncer;

    /** The groups that take part in the current round. */
    private final TreeMap<Long, RaftGroup> touched = new TreeMap<>();

    /** The groups with messages that wait for an fsync. */
    private final TreeMap<Long, RaftGroup> unsynced = new TreeMap<>();

    /** The last batch whose messages were released. */
    private long released;

    RoundProcessor(
            StoreResources resources,
            HostedGroups hosted,
            ReplicaRegistry regions,
            RaftOutbox messages,
            LogSyncer syncer) {
        this.resources = resources;
        this.hosted = hosted;
        this.regions = regions;
        this.messages = messages;
        this.syncer = syncer;
    }

    /** Includes a group in the current round, because it may have work. */
    void touch(RaftGroup group) {
        touched.put(group.groupId(), group);
        regions.touched(group);
    }

    /**
     * The current time for the Raft groups. If the machine may have been suspended, the groups first drop their leases
     * and vote promises. New leases are published at the end of the round.
     */
    long now() {
        long now = resources.leases().nowNs();
        if (resources.leases().takeJump()) {
            LOG.warn(
                    "Dropping all leases: the wall clock has run ahead of the monotonic clock, so the machine may have been"
                            + " suspended, or its clock was set");
            for (HostedPeer peer : hosted.all()) {
                peer.group().suspectClock(now);
                touch(peer.group());
            }
        }
        return now;
    }

    /** Counts a command, and answers the commits without a log entry. */
    void finishCommand(RegionRequest command) {
        syncer.count(command);
        regions.answerUnlogged();
    }

    /** Whether a group waits for a round. A lock leaves none waiting. */
    boolean isNeeded() {
        return !touched.isEmpty();
    }

    /** Forgets the groups that wait for a round. */
    void clear() {
        touched.clear();
    }

    /** @param isLast whether the Store closes. Commits that wait for the running fsync, or for the next one, still end */
    void run(boolean isLast) {
        for (int batches = 0; isLast && batches < 2; batches++) {
            syncer.syncNow();
            run();
        }
        if (isLast || !mayWait()) {
            run();
        }
    }

    /** Whether the round is left to the end of the running fsync, so that new entries share a batch and a message. */
    private boolean mayWait() {
        return syncer.isSyncing() && syncer.synced() == released && !hasUrgentWork();
    }

    private boolean hasUrgentWork() {
        for (RaftGroup group : touched.values()) {
            if (group.hasUnapplied() || group.isRemoved()) {
                return true;
            }
        }
        return hosted.hasLeaving();
    }

    /** Runs one round. Publishes the leases at its end. */
    private void run() {
        do {
            while (writeReady()) {
                // A response may have caused new proposals.
            }
        } while (regions.resumeWaiting());
        hosted.endRound();
        for (RaftGroup group : new ArrayList<>(touched.values())) {
            HostedPeer peer = hosted.get(group.groupId());
            if (peer != null) {
                peer.leadershipChanged();
            }
        }
        touched.clear();
        messages.flush();
        syncer.start(false);
    }

    /** Sends the messages whose fsync has ended. The groups may then have entries to commit or apply. */
    private void releaseSynced() {
        if (syncer.synced() == released) {
            return;
        }
        StoreInvariants.check(released < syncer.synced(), "a durable batch has become unsynced");
        released = syncer.synced();
        for (Iterator<RaftGroup> groups = unsynced.values().iterator(); groups.hasNext(); ) {
            RaftGroup group = groups.next();
            HostedPeer peer = hosted.get(group.groupId());
            boolean isOpen = peer != null && peer.group() == group;
            if (!isOpen || !group.synced(released, hosted::send)) {
                groups.remove();
            }
            if (isOpen) {
                touch(group);
            }
        }
    }

    /** One step of all groups that have something to write, send or apply. Returns false if there are none. */
    private boolean writeReady() {
        regions.answerUnlogged();
        releaseSynced();
        regions.merges().catchUp();
        List<RaftGroup> ready = new ArrayList<>();
        for (RaftGroup group : touched.values()) {
            if (group.hasReady()) {
                ready.add(group);
            }
        }
        if (ready.isEmpty()) {
            return false;
        }
        publishReads(ready);
        LogBatch batch = resources.logs().batch();
        boolean sync = false;
        int entries = 0;
        boolean later = true;
        boolean leads = false;
        boolean applies = false;
        for (RaftGroup group : ready) {
            if (group.collect(batch, hosted::send)) {
                sync = true;
                entries += group.newEntries();
                later &= group.maySyncLater();
                leads |= group.node().isLeader();
            }
            applies |= group.hasUnapplied();
        }
        messages.flush();
        hosted.beginInstalls(ready);
        if (!batch.isEmpty()) {
            if (sync) {
                syncer.writeDurably(batch, entries, later, leads);
            } else {
                syncer.write(batch);
            }
            resources.counters().count(StoreCounter.ROUNDS);
        }
        syncer.start(applies);
        ApplyBatch effects = new ApplyBatch(resources.data());
        for (RaftGroup group : ready) {
            group.written(syncer.written());
            if (group.synced(syncer.synced(), hosted::send)) {
                unsynced.put(group.groupId(), group);
            }
            group.apply(effects);
        }
        effects.write();
        hosted.finishInstalls();
        messages.flush();
        for (RaftGroup group : ready) {
            group.finish();
        }
        return true;
    }

    /**
     * Publishes to local readers what the messages of this step reveal to other Stores, before the messages are sent:
     * entries that are acknowledged or committed, and leases that are released.
     */
    private void publishReads(List<RaftGroup> ready) {
        if (resources.failPoints().hit("sent-before-published")) {
            return;
        }
        for (RaftGroup group : ready) {
            HostedPeer peer = hosted.get(group.groupId());
            if (peer != null) {
                peer.publish();
            }
        }
    }
}
