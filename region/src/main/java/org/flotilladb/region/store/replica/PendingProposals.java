package org.flotilladb.region.store.replica;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.flotilladb.proto.KeyWrite;
import org.flotilladb.proto.RegionEntry;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.raft.ConfChange;
import org.flotilladb.raft.Entry;
import org.flotilladb.raft.ProposalDroppedException;
import org.flotilladb.region.group.RaftGroup;
import org.flotilladb.region.runtime.StoreInvariants;
import org.flotilladb.region.store.common.RegionErrors;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.mvcc.MvccCommands;
import org.flotilladb.region.store.txn.CommandLog;
import org.flotilladb.region.store.txn.LatchedKey;
import org.flotilladb.region.store.txn.PendingCommand;
import org.flotilladb.region.store.txn.RegionTransactions;

/**
 * The proposals of a leader that have no response yet: first the proposed entries, in the order of the log, then the
 * applied ones, until their effects are visible. Used by the loop alone.
 */
public final class PendingProposals implements CommandLog {
    /**
     * A proposed entry.
     *
     * @param keys the latches that it holds
     * @param response the response after the entry was applied, unless the application returns another one
     */
    record Proposal(
            long index,
            long term,
            RegionEntry entry,
            long startTs,
            List<LatchedKey> keys,
            RegionResponse response,
            Consumer<RegionResponse> answer) {}

    /** An applied entry, or one that another leader has replaced. */
    record Finished(Proposal proposal, RegionResponse response) {
        void answer() {
            proposal.answer.accept(response);
        }
    }

    /** Holds the largest row of SQL, 16 MiB, with a lock whose primary is the largest index entry, 8 MiB. */
    static final long MAX_ENTRY_BYTES = 25L << 20;

    private static final long MAX_UNLOGGED_BYTES = 8L << 20;
    private static final int MAX_WRITE_OVERHEAD_BYTES = 32;

    private final ReplicaState replica;
    private final RegionTransactions txn;
    private final RowApplier rows;
    private final DiskSpaceGuard disk;
    private final PeerHost host;
    private final StoreResources store;
    private final ArrayDeque<Proposal> open = new ArrayDeque<>();
    private final List<Finished> finished = new ArrayList<>();

    PendingProposals(
            ReplicaState replica,
            RegionTransactions txn,
            RowApplier rows,
            DiskSpaceGuard disk,
            PeerHost host,
            StoreResources store) {
        this.replica = replica;
        this.txn = txn;
        this.rows = rows;
        this.disk = disk;
        this.host = host;
        this.store = store;
    }

    @Override
    public void propose(
            PendingCommand command,
            MvccCommands.Writes writes,
            boolean bringRows,
            long startTs,
            List<LatchedKey> keys,
            RegionResponse response) {
        Consumer<RegionResponse> answer = rows.countingFirstVersions(writes, command.answer);
        if (!skipsLog(writes.list())) {
            RegionEntry.Builder entry = RegionEntry.newBuilder().addAllWrites(writes.list());
            writes.runs().forEach(entry::addRuns);
            if (propose(answer, entry, null, bringRows, startTs, keys, response) && command.isGuarded) {
                replica.guardedIndex = replica.node().lastIndex();
            }
            return;
        }
        rows.writeWithoutLog(writes);
        store.counters().count(StoreCounter.PROPOSALS);
        finish(new Proposal(0, 0, null, startTs, keys, response, answer), response);
        // Not within this call: the responses wake other commands, which would deepen the stack.
        host.wroteWithoutLog(replica.regionId());
    }

    /**
     * Whether the writes may take effect immediately. An entry in the log, such as a split or a fence, must be applied
     * first. Writes near the size limit of an entry take the usual path, which rejects them like any other Store.
     */
    private boolean skipsLog(List<KeyWrite> writes) {
        if (!store.settings().commits().skipsLog() || !replica.group().isAllApplied()) {
            return false;
        }
        long bytes = 0;
        for (KeyWrite write : writes) {
            bytes += write.getKey().size() + write.getValue().size() + MAX_WRITE_OVERHEAD_BYTES;
        }
        return bytes < MAX_UNLOGGED_BYTES;
    }

    /**
     * Proposes a change of the Region itself. The response is created when the entry is applied.
     *
     * @param change the change of the membership that carries the entry, or null
     * @return false if the group accepts no proposal; the client has its response then
     */
    public boolean propose(Consumer<RegionResponse> client, RegionEntry.Builder entry, ConfChange change) {
        return propose(client, entry, change, false, 0, List.of(), RegionResponse.getDefaultInstance());
    }

    @Override
    public void proposeUnlatched(PendingCommand command, RegionEntry.Builder entry, RegionResponse response) {
        propose(command.answer, entry, null, false, 0, List.of(), response);
    }

    @Override
    public RegionResponse tryPropose(MvccCommands.Writes writes, Consumer<RegionResponse> answer) {
        RegionEntry entry = RegionEntry.newBuilder()
                .setEpoch(replica.region().getEpoch())
                .addAllWrites(writes.list())
                .build();
        RegionResponse refusal = submit(entry, null, false);
        if (refusal == null) {
            proposed(entry, 0, List.of(), RegionResponse.getDefaultInstance(), answer);
        }
        return refusal;
    }

    @Override
    public boolean isRangeSettled() {
        long rangeVersion = replica.region().getEpoch().getRangeVersion();
        return !replica.changes.changesRange()
                && (open.isEmpty() || open.peek().entry.getEpoch().getRangeVersion() == rangeVersion);
    }

    private boolean propose(
            Consumer<RegionResponse> client,
            RegionEntry.Builder builder,
            ConfChange change,
            boolean bringsRows,
            long startTs,
            List<LatchedKey> keys,
            RegionResponse response) {
        RegionEntry entry = builder.setEpoch(replica.region().getEpoch()).build();
        RegionResponse refusal = submit(entry, change, bringsRows);
        if (refusal != null) {
            txn.unlatch(keys);
            client.accept(refusal);
            txn.wake(keys);
            return false;
        }
        proposed(entry, startTs, keys, response, client);
        return true;
    }

    private void proposed(
            RegionEntry entry,
            long startTs,
            List<LatchedKey> keys,
            RegionResponse response,
            Consumer<RegionResponse> client) {
        store.counters().count(StoreCounter.PROPOSALS);
        Consumer<RegionResponse> answer = client;
        if (store.failPoints().hit("answered-when-proposed")) {
            client.accept(response);
            answer = late -> {};
        }
        RaftGroup group = replica.group();
        StoreInvariants.check(group.node().isLeader(), group, "has proposed without leading");
        StoreInvariants.check(
                open.isEmpty() || open.getLast().index < group.node().lastIndex(), "proposals are out of order");
        open.add(new Proposal(group.node().lastIndex(), group.node().term(), entry, startTs, keys, response, answer));
    }

    /** Passes an entry to the Raft group. Returns the error if it is not accepted, or null. */
    private RegionResponse submit(RegionEntry command, ConfChange change, boolean bringsRows) {
        byte[] entry = command.toByteArray();
        if (entry.length > MAX_ENTRY_BYTES) {
            return RegionErrors.tooLarge(entry.length, MAX_ENTRY_BYTES);
        }
        String full = disk.writeRejection(replica.region(), entry.length, bringsRows);
        if (full != null && !makesRoom(command)) {
            return !bringsRows && disk.mayBeDip() ? RegionErrors.busy(full) : RegionErrors.diskFull(full);
        }
        try {
            if (change == null) {
                replica.group().propose(entry);
            } else {
                replica.group().propose(change.withContext(entry));
            }
            return null;
        } catch (ProposalDroppedException e) {
            return RegionErrors.busy("Region " + replica.regionId() + ": " + e.getMessage());
        }
    }

    /**
     * Proposes that all replicas compute a checksum of the same state.
     *
     * @return the index of the entry, or 0 if the group accepts no proposal now
     */
    public long proposeCheck() {
        RegionEntry entry = RegionEntry.newBuilder()
                .setEpoch(replica.region().getEpoch())
                .setComputeChecksum(true)
                .build();
        boolean isAllowed =
                replica.serving() && disk.writeRejection(replica.region(), entry.getSerializedSize(), true) == null;
        return isAllowed ? append(entry) : 0;
    }

    /** Proposes an entry that needs no response. Returns its index, or 0 if the group accepts no proposal now. */
    long append(RegionEntry entry) {
        try {
            replica.group().propose(entry.toByteArray());
            return replica.group().node().lastIndex();
        } catch (ProposalDroppedException e) {
            return 0;
        }
    }

    /** Whether the entry is a step of garbage collection that is worth its space on a full disk. */
    private boolean makesRoom(RegionEntry command) {
        return PeerSafePoint.isMove(command)
                || command.hasRemoveRange()
                || (command.getRemovedBytes() > 0 && disk.hasRoomForGarbageCollection());
    }

    @Override
    public long closeIndex() {
        replica.node().skipCommitStep();
        return replica.node().lastIndex();
    }

    /**
     * Removes and returns the proposal of a committed entry, or null if this peer did not propose it. Earlier proposals
     * were replaced by another leader, and fail.
     */
    Proposal take(Entry entry) {
        Proposal proposal = null;
        while (!open.isEmpty() && open.peek().index <= entry.index()) {
            Proposal next = open.poll();
            if (next.index == entry.index() && next.term == entry.term()) {
                proposal = next;
            } else {
                finish(next, replica.notLeaderError());
            }
        }
        return proposal;
    }

    /** The command of an entry that this peer proposed, if it is the oldest proposal. Otherwise null. */
    RegionEntry proposed(Entry entry) {
        Proposal oldest = open.peek();
        return oldest != null && oldest.index == entry.index() && oldest.term == entry.term() ? oldest.entry : null;
    }

    /** Sets the response of a proposal. The client gets it when the effects are visible. Does nothing for null. */
    void finish(Proposal proposal, RegionResponse response) {
        if (proposal != null) {
            finished.add(new Finished(proposal, response));
        }
    }

    /**
     * Sends the responses of the applied entries, because their effects are visible. Then wakes the commands that wait
     * for their keys.
     */
    public void answerFinished() {
        if (finished.isEmpty()) {
            return;
        }
        List<Finished> now = takeFinished();
        for (Finished each : now) {
            txn.unlatch(each.proposal.keys);
        }
        for (Finished each : now) {
            // After a rejection, such as by a split, the client repeats its request and still needs the locks.
            if (!each.response.hasError()) {
                txn.unlock(each.proposal.keys, each.proposal.startTs);
            }
            each.answer();
        }
        for (Finished each : now) {
            txn.wake(each.proposal.keys);
        }
    }

    private List<Finished> takeFinished() {
        List<Finished> now = List.copyOf(finished);
        finished.clear();
        return now;
    }

    /**
     * Answers all proposals with an unknown outcome after the loss of leadership: a later leader may still commit the
     * entries.
     */
    void abandon(String why) {
        List<Proposal> now = List.copyOf(open);
        open.clear();
        now.forEach(each ->
                each.answer.accept(RegionErrors.unknown(why + " before the entry at " + each.index + " was applied")));
    }

    /** Answers all proposals with an unknown outcome, because the Store stops. */
    void close(String why) {
        open.forEach(each -> each.answer.accept(RegionErrors.unknown(why)));
        open.clear();
        takeFinished().forEach(unseen -> unseen.proposal.answer.accept(RegionErrors.unknown(why)));
    }
}
