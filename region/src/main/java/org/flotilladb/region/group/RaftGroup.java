package org.flotilladb.region.group;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;
import org.flotilladb.raft.ConfChange;
import org.flotilladb.raft.ConfState;
import org.flotilladb.raft.Config;
import org.flotilladb.raft.Entry;
import org.flotilladb.raft.EntryType;
import org.flotilladb.raft.HardState;
import org.flotilladb.raft.Message;
import org.flotilladb.raft.MessageType;
import org.flotilladb.raft.PeerStatus;
import org.flotilladb.raft.ProposalDroppedException;
import org.flotilladb.raft.RawNode;
import org.flotilladb.raft.Ready;
import org.flotilladb.raft.Snapshot;
import org.flotilladb.raft.tracker.ReplicationProgress;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.runtime.LogStore.LogBatch;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.runtime.StoreInvariants;

/**
 * One peer of one Raft group. It connects the state machine of the raft library with the log, the data store and the
 * messages of the Store. In each round, the Store's event loop calls {@link #collect}, {@link #written},
 * {@link #synced}, {@link #apply} and {@link #finish}, in this order. If the fsync ends later, it calls {@link #synced} again.
 * Only synced entries are applied. No other thread may call this class.
 */
public final class RaftGroup {
    /** Limits the entries in flight to a slow follower, because one round may send all of them in one message. */
    private static final long MAX_INFLIGHT_BYTES = 8L << 20;

    /** The most entries that the target of a leader transfer may lack. During a transfer the group accepts no writes. */
    private static final long MAX_TRANSFER_LAG = 1000;

    /** A follower without a lease applies so many entries in one write, or what a heartbeat finds committed. */
    private static final int FOLLOWER_APPLY_ENTRIES = 32;

    /** A membership change without effect. */
    public static final ConfChange NO_CHANGE = ConfChange.one(ConfChange.Kind.UPDATE, 0);

    private final long groupId;
    private final GroupStorage storage;
    private final RawNode node;
    private final StateMachine machine;
    private final LeaseClock leases;
    private final byte[] appliedKey;
    private Ready ready;
    private final SyncResponses responses = new SyncResponses();
    /** The messages of the current Ready that wait for its fsync. */
    private List<Message> afterSync = List.of();
    /** Messages to this peer itself whose fsync has ended. */
    private final List<Message> toSelf = new ArrayList<>();

    /** A hard state that is not in the log store yet, or null. */
    private HardState unwritten;

    /** The members of a group with only this peer. */
    private final ConfState onlyMember;

    private ConfState members;
    /** Committed entries that may not be applied yet. */
    private final ArrayDeque<Entry> waiting = new ArrayDeque<>();
    /** The entries applied in this round. */
    private final List<Entry> appliedNow = new ArrayList<>();

    private final List<ConfChange> changes = new ArrayList<>();
    private boolean holding;
    private long applied;
    private long allowedTruncation;

    /**
     * The state of a group when it is opened.
     *
     * @param grown whether the membership has changed since the group was created
     * @param applied the last entry whose changes are in the data store
     * @param afterSplit whether a split has just created the group: its peers then keep the vote promises of the
     *     original Region
     * @param firstByAll whether the first election requires the votes of all voters
     */
    public record Start(ConfState members, boolean grown, long applied, boolean afterSplit, boolean firstByAll) {
        /** A group whose first election requires only a majority. */
        public Start(ConfState members, boolean grown, long applied, boolean afterSplit) {
            this(members, grown, applied, afterSplit, false);
        }

        /** The same group, but its first election requires the votes of all voters. */
        public Start withFirstByAll() {
            return new Start(members, grown, applied, afterSplit, true);
        }

        /** A group whose members are always the voters 1 to {@code count}. */
        public static Start fixed(int count, long applied) {
            List<Long> voters = new ArrayList<>();
            for (long i = 1; i <= count; i++) {
                voters.add(i);
            }
            return new Start(ConfState.of(voters, List.of()), false, applied, false);
        }
    }

    /**
     * Opens the group.
     *
     * @param snapshots returns a snapshot at an index or later; or null if the snapshot is not ready yet
     */
    public RaftGroup(
            long groupId,
            long peerId,
            Start start,
            GroupSettings settings,
            long seed,
            LogStore logs,
            LogMemory memory,
            StateMachine machine,
            LongFunction<Snapshot> snapshots,
            LeaseClock leases) {
        this.leases = leases;
        this.groupId = groupId;
        this.machine = machine;
        this.applied = start.applied;
        this.appliedKey = appliedKey(groupId);
        this.onlyMember = ConfState.ofVoters(peerId);
        this.members = start.members;
        storage = new GroupStorage(groupId, start.members, logs, memory, snapshots);
        if (start.grown) {
            storage.membersChanged();
        }
        if (applied > storage.lastIndex()) {
            throw new StorageException(
                    StorageException.Kind.CORRUPT,
                    "Group " + groupId + " has applied entry " + applied + ", but its log ends at "
                            + storage.lastIndex()
                            + ": the log directory is older than the data directory; restore both together.");
        }
        if (applied < storage.firstIndex() - 1) {
            throw new StorageException(
                    StorageException.Kind.CORRUPT,
                    "Group " + groupId + " has applied entry " + applied + ", but its log begins at "
                            + storage.firstIndex()
                            + ": the data directory is older than the log directory, or has lost what was synced;"
                            + " restore both together.");
        }
        // A peer that has always been the only member has made no vote promises, so it may start an election
        // immediately. The log is checked as well, because the data store may have lost the last membership changes.
        boolean alone = !start.grown && start.members.equals(onlyMember) && !storage.changesMembersAfter(applied);
        Config config = Config.builder(peerId, storage)
                .electionTick(settings.electionTicks())
                .heartbeatTick(settings.heartbeatTicks())
                .applied(applied)
                .leases(settings.promiseNs(), settings.clockRateError(), settings.marginNs())
                .promiseAtStart(!alone && (start.afterSplit || !storage.isNew()))
                .firstElectionByAll(start.firstByAll)
                .proposalForwarding(false)
                .maxInflightBytes(MAX_INFLIGHT_BYTES)
                .eagerCommit(false)
                .commitStep(FOLLOWER_APPLY_ENTRIES)
                .asyncStorageWrites(true)
                .hibernateAfterTicks(settings.rest().afterTicks())
                .hibernateWithout(machine::outOfReach)
                .withholdLeaseFrom(machine::withholdsLease)
                .mayCampaign(machine::mayCampaign)
                .randomTerms(machine::allowsRandomTerms)
                .seed(seed)
                .build();
        long nowNs = leases.nowNs();
        node = new RawNode(config, nowNs);
        if (alone) {
            node.campaign(nowNs);
        }
    }

    private static byte[] appliedKey(long groupId) {
        return ByteBuffer.allocate(9).put((byte) 'a').putLong(groupId).array();
    }

    /** The index of the last entry whose changes are in the data store. */
    public static long readApplied(KvReader reader, long groupId) {
        byte[] value = reader.get(Family.META, appliedKey(groupId));
        return value == null ? 0 : ByteBuffer.wrap(value).getLong();
    }

    public RawNode node() {
        return node;
    }

    public long groupId() {
        return groupId;
    }

    /** The last applied index, including this round. */
    public long applied() {
        return applied;
    }

    /** The leader lease of this peer. {@link LeaseClock#holds} checks it. */
    public LeaseClock.Lease lease() {
        return leases.until(node.leaseUntilNs());
    }

    /** The follower lease of this peer for reads of the newest versions. {@link LeaseClock#holds} checks it. */
    public LeaseClock.Lease replicaLease() {
        long untilNs = node.replicaLeaseUntilNs();
        return untilNs == Long.MIN_VALUE ? LeaseClock.Lease.NONE : leases.from(node.replicaLeaseStartNs(), untilNs);
    }

    /** The moment of {@link RawNode#heardIndex}, as a lease that starts and ends then. */
    public LeaseClock.Lease heardAsOf() {
        return leases.from(node.heardAsOfNs(), node.heardAsOfNs());
    }

    /** Revokes the leases after a possible suspension of the machine. */
    public void suspectClock(long nowNs) {
        node.suspectClock(nowNs);
    }

    /** Proposes a command. Its index is the node's last index afterwards. */
    public void propose(byte[] data) throws ProposalDroppedException {
        node.propose(data);
    }

    /** Sends a snapshot instead of the first log entries to new peers from now on. */
    public void beginWithSnapshots() {
        storage.membersChanged();
    }

    /** Proposes a membership change. */
    public void propose(ConfChange change) throws ProposalDroppedException {
        node.proposeConfChange(change);
    }

    /** Returns why a message is invalid, or null. The caller must not pass an invalid message to {@link #step}. */
    public String refuses(Message message, long nowNs) {
        return MessageValidator.findError(message, node, nowNs);
    }

    public void step(Message message, long nowNs) {
        node.step(message, nowNs);
    }

    /** Adds entries that are known to be committed; see {@link RawNode#learnCommitted}. */
    public void learnCommitted(List<Entry> entries, long nowNs) {
        node.learnCommitted(entries, nowNs);
    }

    /** The log entries in a range, both ends included. */
    public List<Entry> entries(long first, long last) {
        List<Entry> found = new ArrayList<>();
        for (long next = first; next <= last; ) {
            List<Entry> some = storage.entries(next, last + 1, Long.MAX_VALUE);
            found.addAll(some);
            next += some.size();
        }
        return found;
    }

    /** On a leader: whether the peer is replicating normally and has this entry. */
    public boolean has(long peerId, long index) {
        return isInStep(peerId, node.commitIndex() - index);
    }

    /** Whether the group is hibernated and needs no ticks. */
    public boolean isResting() {
        return node.isHibernated();
    }

    /**
     * Ends the hibernation. A leader renews its lease with a round of messages, and a follower checks that it has a
     * leader.
     */
    public void wake(long nowNs) {
        node.wake(nowNs);
    }

    /** On a hibernated leader: checks whether the followers are hibernated, too. */
    public void checkRest(long nowNs) {
        node.checkHibernation(nowNs);
    }

    // ---- the steps of a round ----------------------------------------------------------------------------------

    public boolean hasReady() {
        return node.hasReady() || (!waiting.isEmpty() && machine.mayApply(waiting.peek()));
    }

    /** Whether the group has committed entries that it has not applied. */
    public boolean hasUnapplied() {
        return node.commitIndex() > applied;
    }

    /** Whether this peer was removed. The Store closes it at the end of the round. */
    public boolean isRemoved() {
        return machine.removed();
    }

    /** Whether every entry of the log is applied and visible. */
    public boolean isAllApplied() {
        return ready == null && node.lastIndex() == applied;
    }

    /** Whether committed entries wait until they may be applied. This peer must not receive a snapshot then. */
    public boolean applyingWaits() {
        return !waiting.isEmpty();
    }

    /**
     * Starts a round: sends the messages that may precede the fsync, and adds entries and hard state to the batch.
     *
     * @return whether the batch requires an fsync
     */
    public boolean collect(LogBatch batch, BiConsumer<RaftGroup, Message> send) {
        StoreInvariants.check(ready == null, this, "has not finished its last round");
        ready = node.ready();
        StoreInvariants.check(
                ready.snapshot() == null || waiting.isEmpty(), this, "installs a snapshot over waiting entries");
        for (Message message : ready.messagesBeforePersist()) {
            if (message.type() == MessageType.STORAGE_APPEND) {
                afterSync = message.responses();
            } else if (message.type() != MessageType.STORAGE_APPLY) {
                send.accept(this, message);
            }
        }
        if (ready.snapshot() != null) {
            batch.beginAfter(groupId, ready.snapshot().index(), ready.snapshot().term());
        }
        if (!ready.entries().isEmpty()) {
            batch.append(groupId, ready.entries());
        }
        // A new commit index alone does not require a write. It is stored with the next entries.
        if (ready.hardState() != null) {
            unwritten = ready.hardState();
        }
        if (unwritten != null && ready.mustSync()) {
            batch.setHardState(groupId, unwritten);
            unwritten = null;
        }
        return ready.mustSync();
    }

    /** The number of entries that this round writes. */
    public int newEntries() {
        return ready.entries().size();
    }

    /** The snapshot that replaces the log and the data in this round, or null. */
    public Snapshot installing() {
        return ready.snapshot();
    }

    /**
     * Whether the loop may continue during the fsync of this round. Elections and Raft snapshots are rare, and the Store
     * completes each of their steps within one round.
     */
    public boolean maySyncLater() {
        return ready.softState() == null
                && ready.snapshot() == null
                && !ready.entries().isEmpty()
                && (!node.isLeader() || node.committedInTerm());
    }

    /**
     * Continues the round after the batch was written.
     *
     * @param batch the number of the last batch that needs an fsync
     */
    public void written(long batch) {
        if (ready.snapshot() != null) {
            storage.installed(ready.snapshot());
            storage.membersChanged();
        }
        storage.appended(ready.entries());
        if (ready.mustSync()) {
            responses.wrote(batch);
        }
        responses.add(afterSync);
        afterSync = List.of();
    }

    /**
     * Sends the messages that have waited for the fsync of this batch or an earlier one.
     *
     * @return whether other messages still wait
     */
    public boolean synced(long batch, BiConsumer<RaftGroup, Message> send) {
        responses.release(batch, message -> {
            if (message.to() == node.id()) {
                toSelf.add(message);
            } else {
                send.accept(this, message);
            }
        });
        if (ready == null) {
            stepToSelf();
        }
        return !responses.isEmpty();
    }

    private void stepToSelf() {
        if (!toSelf.isEmpty()) {
            long nowNs = leases.nowNs();
            toSelf.forEach(message -> node.step(message, nowNs));
            toSelf.clear();
        }
    }

    /** Applies committed entries: adds their changes to the batch of the round. */
    public void apply(ApplyBatch effects) {
        waiting.addAll(ready.committedEntries());
        while (!waiting.isEmpty() && machine.mayApply(waiting.peek())) {
            Entry entry = waiting.poll();
            StoreInvariants.check(entry.index() == applied + 1, this, "skips or repeats an entry");
            StoreInvariants.check(entry.index() <= node.commitIndex(), this, "applies an entry that is not committed");
            appliedNow.add(entry);
            applied = entry.index();
            if (entry.type() == EntryType.NORMAL) {
                machine.apply(entry, effects.batch());
            } else {
                changes.add(machine.applyChange(entry, ConfChange.decode(entry), effects.batch()));
            }
            if (machine.wantsView()) {
                noteApplied(effects);
                effects.write();
                machine.view();
            }
        }
        if (!appliedNow.isEmpty()) {
            noteApplied(effects);
        }
    }

    private void noteApplied(ApplyBatch effects) {
        if (!machine.removed()) {
            putApplied(effects.batch(), appliedKey, applied);
        }
    }

    /** Adds the applied index of a group to a batch. */
    public static void putApplied(KvBatch batch, long groupId, long index) {
        putApplied(batch, appliedKey(groupId), index);
    }

    private static void putApplied(KvBatch batch, byte[] key, long index) {
        batch.put(Family.META, key, ByteBuffer.allocate(8).putLong(index).array());
    }

    /** Adds the removal of a group's applied index to a batch. */
    public static void deleteApplied(KvBatch batch, long groupId) {
        batch.delete(Family.META, appliedKey(groupId));
    }

    /** Ends the round after the changes have become visible. Responses may be sent now. */
    public void finish() {
        Ready done = ready;
        ready = null;
        if (done.snapshot() != null) {
            StoreInvariants.check(done.snapshot().index() >= applied, this, "goes back by a snapshot");
            applied = done.snapshot().index();
            members = done.snapshot().confState();
        }
        if (!changes.isEmpty()) {
            for (ConfChange change : changes) {
                members = node.applyConfChange(change);
            }
            changes.clear();
            storage.membersChanged();
            machine.membersChanged(members);
        }
        List<Entry> now = List.copyOf(appliedNow);
        appliedNow.clear();
        stepToSelf();
        if (!now.isEmpty()) {
            node.step(
                    Message.to(node.id(), MessageType.STORAGE_APPLY_RESP)
                            .from(Message.APPLY_THREAD)
                            .entries(now)
                            .build(),
                    leases.nowNs());
        }
        if (holding != applyingWaits()) {
            holding = applyingWaits();
            node.holdApplying(holding, leases.nowNs());
        }
        if (!now.isEmpty()) {
            if (members.equals(onlyMember)) {
                storage.forgetApplied(applied);
            }
            machine.applied();
        }
        machine.leadershipChanged();
    }

    public void tick(long nowNs) {
        node.tick(nowNs);
    }

    /** On a leader: see {@link TruncationIndex#choose}. Otherwise 0. */
    public long compactIndex(LogLimit keep, LogLimit maxBehind, LongPredicate inReach) {
        return node.isLeader()
                ? new TruncationIndex(node, storage, applied, allowedTruncation).choose(keep, maxBehind, inReach)
                : 0;
    }

    /** On a leader: whether the peer is replicating normally with at most this lag. */
    public boolean isInStep(long peerId, long maxLag) {
        for (PeerStatus peer : node.status().peers()) {
            if (peer.id() == peerId) {
                return isInStep(peer, maxLag);
            }
        }
        return false;
    }

    private boolean isInStep(PeerStatus peer, long maxLag) {
        return peer.state() == ReplicationProgress.State.REPLICATE && node.commitIndex() - peer.match() <= maxLag;
    }

    /**
     * On a leader: transfers the leadership to the voter with the longest log, unless a transfer is running.
     *
     * @param prepare is called before the transfer starts, and puts it off by returning false
     * @return false if no eligible voter responds and has caught up
     */
    public boolean transferToLongestLog(LongPredicate eligible, BooleanSupplier prepare, long nowNs) {
        PeerStatus best = null;
        for (PeerStatus peer : node.status().peers()) {
            boolean fits = peer.id() != node.id()
                    && !peer.learner()
                    && peer.recentActive()
                    && isInStep(peer, MAX_TRANSFER_LAG)
                    && eligible.test(peer.id());
            if (fits && (best == null || peer.match() > best.match())) {
                best = peer;
            }
        }
        if (best != null && node.status().transferTo() == 0 && prepare.getAsBoolean()) {
            node.transferLeader(best.id(), nowNs);
        }
        return best != null;
    }

    /** On a leader: whether a peer may lack log entries. */
    public boolean isAnyoneBehind() {
        return node.lowestMatch() != node.lastIndex();
    }

    /** The number of entries that the slowest peer has not confirmed to this leader; 0 on a follower. */
    public long lagEntries() {
        return node.isLeader() ? node.lastIndex() - node.lowestMatch() : 0;
    }

    /** On a leader: the peers that have not caught up. */
    public List<Long> behind(long maxLag) {
        if (!isAnyoneBehind()) {
            return List.of();
        }
        List<Long> result = new ArrayList<>();
        for (PeerStatus peer : node.status().peers()) {
            if (!isInStep(peer, maxLag)) {
                result.add(peer.id());
            }
        }
        return result;
    }

    /** Allows the truncation up to this index, after the group has committed it. */
    public void allowTruncation(long index) {
        allowedTruncation = Math.max(allowedTruncation, index);
    }

    /** Whether the log has entries that can be truncated. */
    public boolean wantsTruncation() {
        return allowedTruncation >= storage.firstIndex();
    }

    /**
     * Truncates the log up to the allowed index.
     *
     * @param durableIndex the applied index at the last fsync of the data store
     */
    public void truncate(long durableIndex, LogBatch batch) {
        long upTo = Math.min(allowedTruncation, durableIndex);
        if (upTo >= storage.firstIndex()) {
            StoreInvariants.check(upTo <= applied, this, "truncates entries that it has not applied");
            storage.truncate(upTo, batch);
        }
    }

    @Override
    public String toString() {
        return "group " + groupId + " " + node;
    }
}
