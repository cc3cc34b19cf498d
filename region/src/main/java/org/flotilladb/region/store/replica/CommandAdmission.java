package org.flotilladb.region.store.replica;

import org.flotilladb.proto.Context;
import org.flotilladb.proto.RegionEpoch;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.raft.RaftInvariantException;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.common.RegionErrors;
import org.flotilladb.region.store.txn.CommandExecutor;
import org.flotilladb.region.store.txn.LeaseWaitQueue;
import org.flotilladb.region.store.txn.PendingCommand;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether a peer may execute a command now. It checks the peer id, leadership, term, epoch, lease and safe
 * point. Used by the loop alone.
 */
public final class CommandAdmission {
    private static final Logger LOG = LoggerFactory.getLogger(CommandAdmission.class);

    private final RegionPeer peer;
    private final StoreContext store;
    private final CommandExecutor commands;
    private final LeaseWaitQueue leaseWaits = new LeaseWaitQueue();

    CommandAdmission(RegionPeer peer, StoreContext store) {
        this.peer = peer;
        this.store = store;
        this.commands = new CommandExecutor(peer.txn, peer.proposals, peer.safePoint::allowsRemoval, store.resources());
    }

    /**
     * Checks a command and executes it. The command gets a response, becomes a proposal, or waits. An unexpected
     * exception fails the request, but does not stop the Store.
     */
    public void handle(PendingCommand command) {
        try {
            receive(command);
        } catch (StorageException | RaftInvariantException | VirtualMachineError e) {
            // The Store stops after this exception. The command is in no queue yet, so it gets its response here.
            command.answer.accept(RegionErrors.stopped(peer.region().getId(), String.valueOf(e.getMessage())));
            throw e;
        } catch (RuntimeException e) {
            LOG.error(
                    "Unexpected exception in a request to Region {}",
                    peer.region().getId(),
                    e);
            store.counters().requestFailed();
            command.answer.accept(RegionErrors.busy("the request failed with an unexpected exception: " + e));
        }
    }

    private void receive(PendingCommand command) {
        RegionResponse rejection = rejection(command.request);
        if (rejection != null) {
            command.answer.accept(rejection);
            return;
        }
        if (!peer.leaseHolds() && !peer.mergeState.stopsServing()) {
            awaitLease(command);
            return;
        }
        RegionResponse tooOld = peer.safePoint.rejection(command.request);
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
            command.answer.accept(RegionErrors.stopped(peer.region().getId(), e.getMessage()));
            store.health().damaged(peer, e);
        }
    }

    private void execute(PendingCommand command, RegionRequest request) {
        switch (request.getCommandCase()) {
            case SPLIT -> peer.configChanges.proposeSplit(command, request.getSplit());
            case CHANGE_PEERS -> peer.configChanges.proposeChange(command, request.getChangePeers());
            case TRANSFER_LEADER -> peer.configChanges.transferLeader(command, request.getTransferLeader());
            case PREPARE_MERGE -> peer.mergeState.prepare(command, request.getPrepareMerge());
            case COMMIT_MERGE -> peer.mergeState.commit(command, request.getCommitMerge());
            case REFUSE_MERGE -> peer.mergeState.refuse(command, request.getRefuseMerge());
            case CHECK_REGION -> store.health().check(peer, command.answer);
            default -> commands.run(command);
        }
    }

    /** The error of a command that this peer may not execute, or null. */
    private RegionResponse rejection(RegionRequest request) {
        long regionId = peer.region().getId();
        Context context = request.getContext();
        if (context.getPeerId() != peer.peerId()) {
            return RegionErrors.peerMismatch(regionId, context.getPeerId(), peer.peerId());
        }
        if (!peer.serving()) {
            return notServing();
        }
        if (context.getTerm() != 0 && context.getTerm() != peer.serveTerm()) {
            return RegionErrors.staleTerm(regionId, context.getTerm(), peer.serveTerm());
        }
        if (!epochFits(request)) {
            return RegionErrors.epoch(peer.region());
        }
        return peer.mergeState.stopsServing() && !request.hasTransferLeader()
                ? RegionErrors.notReady(peer.mergeState.mergeInProgress())
                : null;
    }

    private RegionResponse notServing() {
        if (peer.group().node().isLeader()) {
            String why = peer.witness.isHere()
                    ? " is a witness, and no node with rows has caught up: start all nodes"
                    : " is not ready yet";
            return RegionErrors.notReady("the leader of Region " + peer.region().getId() + why);
        }
        if (!store.failPoints().hit("resting-follower-not-woken")) {
            // The client may ask this peer because the leader does not respond. Awake, the follower notices that.
            peer.wake();
        }
        return peer.notLeaderError();
    }

    /** Which part of the epoch a command checks is part of the wire contract. */
    private boolean epochFits(RegionRequest request) {
        RegionEpoch epoch = request.getContext().getEpoch();
        RegionEpoch now = peer.region().getEpoch();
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
        peer.wake();
        if (leaseWaits.add(command)) {
            store.awaitsLease(peer);
        } else {
            command.answer.accept(noLease());
        }
    }

    private RegionResponse noLease() {
        return RegionErrors.notReady("the leader of Region " + peer.region().getId() + " has no valid lease yet");
    }

    public boolean awaitsLease() {
        return !leaseWaits.isEmpty();
    }

    /** Executes the waiting commands if the lease is valid now. Returns whether it is. */
    public boolean resume() {
        peer.publish();
        if (!peer.serving() || !peer.leaseHolds()) {
            return false;
        }
        leaseWaits.takeAll().forEach(this::handle);
        return true;
    }

    /** Rejects the commands that have waited too long. */
    void expire(long nowNs) {
        if (awaitsLease()) {
            // The response must arrive before the timeout of the client.
            long timeoutNs = store.groupSettings().promiseNs() / 2;
            leaseWaits.takeArrivedUntil(nowNs - timeoutNs).forEach(command -> command.answer.accept(noLease()));
        }
    }

    /** Rejects all commands that wait for a lease. */
    void rejectAll(RegionResponse answer) {
        leaseWaits.takeAll().forEach(command -> command.answer.accept(answer));
    }
}
