package org.flotilladb.region.store.replica;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.proto.Context;
import org.flotilladb.proto.RegionEpoch;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.raft.RaftInvariantException;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.common.RegionErrors;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.txn.CommandExecutor;
import org.flotilladb.region.store.txn.PendingCommand;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether a peer may execute a command now. It checks the peer id, leadership, term, epoch, lease and safe
 * point. Used by the loop alone.
 */
final class CommandAdmission {
    private static final Logger LOG = LoggerFactory.getLogger(CommandAdmission.class);
    private static final int MAX_LEASE_WAITS = 1000;

    private final ReplicaState replica;
    private final ReplicaReads reads;
    private final PeerSafePoint safePoint;
    private final CommandExecutor commands;
    private final ConfigChangeProposer configChanges;
    private final PeerMergeState merges;
    private final ConsistencyChecker health;
    private final PeerHost host;
    private final StoreResources store;
    private final ArrayDeque<PendingCommand> leaseWaits = new ArrayDeque<>(0);

    CommandAdmission(
            ReplicaState replica,
            ReplicaReads reads,
            PeerSafePoint safePoint,
            CommandExecutor commands,
            ConfigChangeProposer configChanges,
            PeerMergeState merges,
            ConsistencyChecker health,
            PeerHost host,
            StoreResources store) {
        this.replica = replica;
        this.reads = reads;
        this.safePoint = safePoint;
        this.commands = commands;
        this.configChanges = configChanges;
        this.merges = merges;
        this.health = health;
        this.host = host;
        this.store = store;
    }

    /**
     * Checks a command and executes it. The command gets a response, becomes a proposal, or waits. An unexpected
     * exception fails the request, but does not stop the Store.
     */
    void handle(PendingCommand command) {
        try {
            receive(command);
        } catch (StorageException | RaftInvariantException | VirtualMachineError e) {
            // The Store stops after this exception. The command is in no queue yet, so it gets its response here.
            command.answer.accept(RegionErrors.stopped(replica.regionId(), String.valueOf(e.getMessage())));
            throw e;
        } catch (RuntimeException e) {
            LOG.error("Unexpected exception in a request to Region {}", replica.regionId(), e);
            store.counters().count(StoreCounter.FAILED_REQUESTS);
            command.answer.accept(RegionErrors.busy("the request failed with an unexpected exception: " + e));
        }
    }

    private void receive(PendingCommand command) {
        RegionResponse rejection = rejection(command.request);
        if (rejection != null) {
            command.answer.accept(rejection);
            return;
        }
        if (!reads.leaseHolds() && !replica.changes.stopsServing()) {
            awaitLease(command);
            return;
        }
        RegionResponse tooOld = safePoint.rejection(command.request);
        if (tooOld != null) {
            command.answer.accept(tooOld);
            return;
        }
        try {
            execute(command, command.request);
        } catch (StorageException e) {
            if (e.kind() != StorageException.Kind.DAMAGED_ROWS) {
                throw e;
            }
            // Another replica may still have the rows.
            command.answer.accept(RegionErrors.stopped(replica.regionId(), e.getMessage()));
            health.damaged(replica.regionId(), e);
        }
    }

    private void execute(PendingCommand command, RegionRequest request) {
        switch (request.getCommandCase()) {
            case SPLIT -> configChanges.proposeSplit(command, request.getSplit());
            case CHANGE_PEERS -> configChanges.proposeChange(command, request.getChangePeers());
            case TRANSFER_LEADER -> configChanges.transferLeader(command, request.getTransferLeader());
            case PREPARE_MERGE -> merges.prepare(command, request.getPrepareMerge());
            case COMMIT_MERGE -> merges.commit(command, request.getCommitMerge());
            case REFUSE_MERGE -> merges.refuse(command, request.getRefuseMerge());
            case CHECK_REGION -> health.check(replica.regionId(), command.answer);
            default -> commands.run(command);
        }
    }

    /** The error of a command that this peer may not execute, or null. */
    private RegionResponse rejection(RegionRequest request) {
        long regionId = replica.regionId();
        Context context = request.getContext();
        if (context.getPeerId() != replica.peerId()) {
            return RegionErrors.peerMismatch(regionId, context.getPeerId(), replica.peerId());
        }
        if (!replica.serving()) {
            return notServing();
        }
        if (context.getTerm() != 0 && context.getTerm() != replica.serveTerm) {
            return RegionErrors.staleTerm(regionId, context.getTerm(), replica.serveTerm);
        }
        if (!epochFits(request)) {
            return RegionErrors.epoch(replica.region());
        }
        if (replica.changes.stopsServing() && !request.hasTransferLeader()) {
            return RegionErrors.notReady(replica.changes.mergeInProgress());
        }
        // The copies of the locks precede the change in the log, and none after it would take effect.
        boolean changesLocks = request.hasLockKeys() || request.hasUnlockKeys();
        return changesLocks
                        && replica.changes.changesRange()
                        && !store.failPoints().hit("locks-granted-in-split")
                ? RegionErrors.notReady("the range of Region " + regionId + " is being changed")
                : null;
    }

    private RegionResponse notServing() {
        if (replica.node().isLeader()) {
            String why = replica.isWitness()
                    ? " is a witness, and no node with rows has caught up: start all nodes"
                    : " is not ready yet";
            return RegionErrors.notReady("the leader of Region " + replica.regionId() + why);
        }
        if (!store.failPoints().hit("resting-follower-not-woken")) {
            // The client may ask this peer because the leader does not respond. Awake, the follower notices that.
            replica.wake();
        }
        return replica.notLeaderError();
    }

    /** Which part of the epoch a command checks is part of the wire contract. */
    private boolean epochFits(RegionRequest request) {
        RegionEpoch epoch = request.getContext().getEpoch();
        RegionEpoch now = replica.region().getEpoch();
        boolean sameRange = epoch.getRangeVersion() == now.getRangeVersion();
        boolean sameMembers = epoch.getConfVersion() == now.getConfVersion();
        return switch (request.getCommandCase()) {
            case TRANSFER_LEADER -> true;
            case CHANGE_PEERS -> sameMembers || store.failPoints().hit("change-epoch-unchecked");
            case SPLIT, PREPARE_MERGE -> sameRange && sameMembers;
            case COMMIT_MERGE, REFUSE_MERGE ->
                (sameRange && sameMembers) || store.failPoints().hit("merge-epoch-unchecked");
            default -> sameRange;
        };
    }

    // ---- commands that wait for a lease ----------------------------------------------------------------------------

    /**
     * The leader of a hibernated group has no lease. The next heartbeats renew it, or show that the group has another
     * leader.
     */
    private void awaitLease(PendingCommand command) {
        replica.wake();
        if (leaseWaits.size() < MAX_LEASE_WAITS) {
            leaseWaits.add(command);
            host.awaitsLease(replica.regionId());
        } else {
            command.answer.accept(noLease());
        }
    }

    private RegionResponse noLease() {
        return RegionErrors.notReady("the leader of Region " + replica.regionId() + " has no valid lease yet");
    }

    boolean awaitsLease() {
        return !leaseWaits.isEmpty();
    }

    /** Executes the waiting commands if the lease is valid now. Returns whether it is. */
    boolean resume() {
        reads.publish();
        if (!replica.serving() || !reads.leaseHolds()) {
            return false;
        }
        takeArrivedUntil(Long.MAX_VALUE).forEach(this::handle);
        return true;
    }

    /** Rejects the commands that have waited too long. */
    void expire(long nowNs) {
        if (awaitsLease()) {
            // The response must arrive before the timeout of the client.
            long timeoutNs = store.settings().groups().promiseNs() / 2;
            takeArrivedUntil(nowNs - timeoutNs).forEach(command -> command.answer.accept(noLease()));
        }
    }

    /** Rejects all commands that wait for a lease. */
    void rejectAll(RegionResponse answer) {
        takeArrivedUntil(Long.MAX_VALUE).forEach(command -> command.answer.accept(answer));
    }

    private List<PendingCommand> takeArrivedUntil(long timeNs) {
        List<PendingCommand> taken = new ArrayList<>();
        while (awaitsLease() && leaseWaits.peek().arrivedNs <= timeNs) {
            taken.add(leaseWaits.poll());
        }
        return taken;
    }
}
