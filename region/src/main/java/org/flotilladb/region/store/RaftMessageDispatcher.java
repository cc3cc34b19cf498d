package org.flotilladb.region.store;

import java.util.Map;
import java.util.TreeMap;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.GroupMessage;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.RaftBatch;
import org.flotilladb.proto.RaftMessage;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.ReplicaCheck;
import org.flotilladb.proto.Tombstone;
import org.flotilladb.raft.Message;
import org.flotilladb.raft.MessageType;
import org.flotilladb.region.group.GroupMembership;
import org.flotilladb.region.group.RaftGroup;
import org.flotilladb.region.group.RaftMessageCodec;
import org.flotilladb.region.placement.PlacementGroup;
import org.flotilladb.region.store.cluster.PlacementConnection;
import org.flotilladb.region.store.cluster.PlacementHost;
import org.flotilladb.region.store.common.StoreCounters;
import org.flotilladb.region.store.common.StoreSettings;
import org.flotilladb.region.store.consistency.ReplicaHealth;
import org.flotilladb.region.store.lifecycle.IncomingSnapshots;
import org.flotilladb.region.store.lifecycle.ReplicaRegistry;
import org.flotilladb.region.store.replica.RegionPeer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Converts the Raft messages of all groups of a Store to and from the wire format, and handles messages that concern no
 * Raft group. Outgoing messages are collected by address, so that a round sends few frames. Used by the loop only.
 */
final class RaftMessageDispatcher implements ReplicaRegistry.Notices, ReplicaHealth.Notices {
    private static final Logger LOG = LoggerFactory.getLogger(RaftMessageDispatcher.class);
    /** Far below the limit of a frame, because one more message of the same size may follow. */
    private static final int MAX_BATCH_BYTES = 4 << 20;

    private final StoreSettings settings;
    private final MessageTransport transport;
    private final PlacementConnection cluster;
    private final PlacementHost placement;
    private final ReplicaRegistry regions;
    private final StoreCounters counters;
    private final long incarnation;
    private final SetBackDetector setBacks;
    private final TreeMap<String, RaftBatch.Builder> batches = new TreeMap<>();
    private final TreeMap<String, Integer> batchBytes = new TreeMap<>();
    private long invalidMessages;

    /** A message for a group of this Store. */
    record Incoming(RaftGroup group, Message message) {}

    /** @param incarnation a new number each time the Store is opened */
    RaftMessageDispatcher(
            StoreSettings settings,
            MessageTransport transport,
            PlacementConnection cluster,
            PlacementHost placement,
            ReplicaRegistry regions,
            StoreCounters counters,
            SetBackDetector setBacks,
            long incarnation) {
        this.setBacks = setBacks;
        this.incarnation = incarnation;
        this.counters = counters;
        this.settings = settings;
        this.transport = transport;
        this.cluster = cluster;
        this.placement = placement;
        this.regions = regions;
    }

    /** See {@link SetBackDetector#accepts}. */
    boolean accepts(RaftBatch batch) {
        return setBacks.accepts(batch);
    }

    /** Returns the message if a group of this Store must process it, or null if it was handled here or dropped. */
    Incoming accept(GroupMessage wire, long nowNs) {
        Message message;
        try {
            message = RaftMessageCodec.fromProto(wire.getMessage());
        } catch (IllegalArgumentException e) {
            LOG.warn("Dropping a message of group {}: {}", wire.getGroupId(), e.getMessage());
            return null;
        }
        if (message.type().isLocal()) {
            LOG.warn(
                    "Dropping a message {} of group {}: peers do not send messages of this type",
                    message.type(),
                    wire.getGroupId());
            return null;
        }
        return wire.getGroupId() == PlacementGroup.GROUP_ID
                ? ofPlacement(wire, message, nowNs)
                : ofRegion(wire, message, nowNs);
    }

    private boolean isInvalid(RaftGroup group, Message message, long nowNs) {
        String why = group.refuses(message, nowNs);
        if (why == null) {
            return false;
        }
        invalidMessages++;
        if (Long.bitCount(invalidMessages) == 1) {
            // Logs powers of two only, so that many invalid messages do not fill the log.
            LOG.warn(
                    "Dropping an invalid message for {}: {}: {} ({} such messages so far)",
                    group,
                    message,
                    why,
                    invalidMessages);
        }
        return true;
    }

    private Incoming ofPlacement(GroupMessage wire, Message message, long nowNs) {
        if (!placement.accepts(wire, message.from())) {
            return null;
        }
        if (wire.hasRemoved()) {
            placement.removedNotice(wire);
            return null;
        }
        RaftGroup group = placement.receiver(wire, message, nowNs);
        if (group == null) {
            respondForRemovedPeer(wire, message);
            return null;
        }
        if (isInvalid(group, message, nowNs)) {
            return null;
        }
        if (wasMember(placement.record(), wire, message)) {
            notifyRemoved(placement.record(), group, wire, message);
            return null;
        }
        return new Incoming(group, message);
    }

    /** Whether the sender was a member according to its own epoch, but has been removed since. */
    private static boolean wasMember(Region record, GroupMessage wire, Message message) {
        return GroupMembership.peer(record, message.from()) == null
                && wire.getEpoch().getConfVersion() > 0
                && wire.getEpoch().getConfVersion() < record.getEpoch().getConfVersion();
    }

    private Incoming ofRegion(GroupMessage wire, Message message, long nowNs) {
        if (wire.getToStore() != cluster.storeId() || cluster.addressOf(wire.getFromStore()) == null) {
            return null;
        }
        if (wire.hasRemoved()) {
            regions.lifecycle().removedNotice(wire);
            return null;
        }
        if (wire.getNeedsSnapshot()) {
            regions.lifecycle().needsSnapshot(wire);
            return null;
        }
        if (wire.hasMerged()) {
            regions.merges().mergedNotice(wire);
            return null;
        }
        if (wire.getMergeRefused() != 0) {
            regions.merges().refusalConfirmed(wire);
            return null;
        }
        if (wire.hasNames()) {
            regions.merges().tracker().checkMerged(wire);
            return null;
        }
        if (wire.getNoneLeft() != 0) {
            regions.merges().tracker().confirmed(wire);
            return null;
        }
        if (wire.getSnapshotFailed() != 0) {
            regions.outgoing().reportLost(regions, wire.getGroupId(), message.from());
            return null;
        }
        if (wire.hasCheck()) {
            if (regions.get(wire.getGroupId()) == null) {
                respondForRemovedPeer(wire, message);
            } else {
                regions.health().received(wire, message);
            }
            return null;
        }
        RegionPeer peer = regions.lifecycle().receiver(wire, message.type(), message.to());
        if (peer == null) {
            respondForRemovedPeer(wire, message);
            return null;
        }
        if (wasMember(peer.region(), wire, message)) {
            notifyRemoved(peer.region(), peer.group(), wire, message);
            return null;
        }
        if (wire.getIsThere() || isInvalid(peer.group(), message, nowNs)) {
            return null;
        }
        peer.liveness().heard(peer.region(), message.from(), wire.getFromStore(), nowNs);
        peer.liveness().hasApplied(message.from(), wire.getEpoch());
        if (message.type() == MessageType.SNAP) {
            regions.intake().handleOffer(peer, wire, message);
            return null;
        }
        if (message.type() == MessageType.APP
                && message.index() == 0
                && !peer.isInitialized()
                && !settings.failPoints().hit("bare-peer-takes-the-log")) {
            // Only a peer that knows the initial members of its group may receive the first log entry. This Store may
            // not have applied the split yet, or a snapshot of the original Region may have skipped the split.
            if (peer.isStuckUninitialized()) {
                gather(
                        wire.getFromStore(),
                        GroupMessage.newBuilder()
                                .setGroupId(wire.getGroupId())
                                .setMessage(RaftMessage.newBuilder()
                                        .setType(MessageType.HEARTBEAT.code())
                                        .setTo(message.from())
                                        .setFrom(message.to()))
                                .setNeedsSnapshot(true));
            }
            return null;
        }
        return new Incoming(peer.group(), message);
    }

    @Override
    public void removed(RegionPeer peer, GroupMessage wire, Message message) {
        notifyRemoved(peer.region(), peer.group(), wire, message);
    }

    /**
     * Notifies a peer of its removal. The notice contains the commit index. A candidate that does not know that the
     * removal is committed may need the vote of the removed peer, and learns it from the rejection.
     */
    private void notifyRemoved(Region without, RaftGroup group, GroupMessage wire, Message message) {
        long committed = group.node().commitIndex();
        gather(
                wire.getFromStore(),
                GroupMessage.newBuilder()
                        .setGroupId(wire.getGroupId())
                        .setMessage(RaftMessage.newBuilder()
                                .setType(MessageType.HEARTBEAT.code())
                                .setTo(message.from())
                                .setFrom(message.to())
                                .setIndex(committed)
                                .setLogTerm(group.node().termOf(committed)))
                        .setRemoved(without));
    }

    /**
     * Responds for a peer that was removed from this Store. A candidate may request its vote because it does not know
     * that the removal is committed. The rejection contains a committed entry at or after the removal, from which the
     * candidate learns it.
     */
    private void respondForRemovedPeer(GroupMessage wire, Message message) {
        Region merged = regions.merges().mergedRecord(wire.getGroupId());
        if (merged != null) {
            gather(
                    wire.getFromStore(),
                    notice(wire.getGroupId(), message.to(), message.from()).setMerged(merged));
            return;
        }
        boolean pre = message.type() == MessageType.PRE_VOTE;
        Tombstone tombstone = pre || message.type() == MessageType.VOTE ? regions.tombstone(wire.getGroupId()) : null;
        if (tombstone == null || tombstone.getIndex() == 0 || tombstone.getPeerId() != message.to()) {
            return;
        }
        Message refusal = Message.to(message.from(), pre ? MessageType.PRE_VOTE_RESP : MessageType.VOTE_RESP)
                .from(message.to())
                .term(pre ? message.term() - 1 : message.term())
                .log(tombstone.getTerm(), tombstone.getIndex())
                .reject(true, 0)
                .build();
        gather(
                wire.getFromStore(),
                GroupMessage.newBuilder().setGroupId(wire.getGroupId()).setMessage(RaftMessageCodec.toProto(refusal)));
    }

    private static GroupMessage.Builder notice(long regionId, long from, long to) {
        return GroupMessage.newBuilder()
                .setGroupId(regionId)
                .setMessage(RaftMessage.newBuilder()
                        .setType(MessageType.HEARTBEAT_RESP.code())
                        .setTo(to)
                        .setFrom(from));
    }

    @Override
    public void mergeRefused(RegionPeer source, long prepareIndex) {
        Peer leader =
                GroupMembership.peer(source.region(), source.group().node().leader());
        if (leader != null && leader.getId() != source.peerId()) {
            gather(
                    leader.getStoreId(),
                    notice(source.region().getId(), source.peerId(), leader.getId())
                            .setMergeRefused(prepareIndex));
        }
    }

    @Override
    public void askWhetherRemoved(RegionPeer peer) {
        for (Peer member : peer.region().getPeersList()) {
            if (member.getId() != peer.peerId()) {
                gather(
                        member.getStoreId(),
                        notice(peer.region().getId(), peer.peerId(), member.getId())
                                .setEpoch(peer.region().getEpoch())
                                .setIsThere(true));
            }
        }
    }

    @Override
    public void requestMergedPeers(RegionPeer leader, Region names, long storeId) {
        gather(storeId, notice(names.getId(), leader.peerId(), 0).setNames(names));
    }

    @Override
    public void confirmNoMergedPeers(GroupMessage question) {
        gather(
                question.getFromStore(),
                notice(question.getGroupId(), 0, question.getMessage().getFrom())
                        .setNoneLeft(question.getNames().getEpoch().getRangeVersion()));
    }

    @Override
    public void snapshotFailed(IncomingSnapshots.Offer offer) {
        gather(
                offer.fromStore(),
                GroupMessage.newBuilder()
                        .setGroupId(offer.regionId())
                        .setMessage(RaftMessage.newBuilder()
                                .setType(MessageType.HEARTBEAT.code())
                                .setTo(offer.message().from())
                                .setFrom(offer.peerId()))
                        .setSnapshotFailed(offer.snapshot().getId()));
    }

    @Override
    public void sendReplicaCheck(Region region, long fromPeer, long toStore, long toPeer, ReplicaCheck about) {
        gather(
                toStore,
                GroupMessage.newBuilder()
                        .setGroupId(region.getId())
                        .setEpoch(region.getEpoch())
                        .setMessage(RaftMessage.newBuilder()
                                .setType(MessageType.HEARTBEAT.code())
                                .setTo(toPeer)
                                .setFrom(fromPeer))
                        .setCheck(about));
    }

    @Override
    public void sendHeartbeat() {
        for (long storeId : cluster.otherStoreIds()) {
            // Sends a batch even when it stays empty.
            batches.computeIfAbsent(cluster.addressOf(storeId), a -> RaftBatch.newBuilder());
        }
    }

    /** Sends a Raft message with the next {@link #flush}, or immediately when many bytes have been collected. */
    void send(RaftGroup group, Message message) {
        GroupMessage.Builder wire =
                GroupMessage.newBuilder().setGroupId(group.groupId()).setMessage(RaftMessageCodec.toProto(message));
        if (group.groupId() == PlacementGroup.GROUP_ID) {
            wire.setEpoch(placement.record().getEpoch()).setToStore(placement.storeOf(message.to()));
            if (message.type() == MessageType.SNAP) {
                placement.snapshotSent(message.to());
            }
            gather(placement.addressOf(message.to()), wire);
            return;
        }
        RegionPeer peer = regions.get(group.groupId());
        wire.setEpoch(peer.region().getEpoch());
        if (message.type() == MessageType.SNAP) {
            regions.outgoing().sent(IncomingSnapshots.parse(message).getId(), message.to());
        }
        gather(peer.liveness().storeOf(peer.region(), message.to()), wire);
    }

    private void gather(long toStore, GroupMessage.Builder wire) {
        gather(cluster.addressOf(toStore), wire.setToStore(toStore));
    }

    private void gather(String address, GroupMessage.Builder wire) {
        if (address == null) {
            return;
        }
        wire.setFromStore(cluster.storeId());
        batches.computeIfAbsent(address, a -> RaftBatch.newBuilder()).addMessages(wire);
        int bytes = batchBytes.merge(address, wire.getMessage().getSerializedSize(), Integer::sum);
        if (bytes > MAX_BATCH_BYTES) {
            send(address, batches.remove(address));
        }
    }

    void flush() {
        while (!batches.isEmpty()) {
            Map.Entry<String, RaftBatch.Builder> next = batches.pollFirstEntry();
            send(next.getKey(), next.getValue());
        }
    }

    private void send(String address, RaftBatch.Builder batch) {
        batchBytes.remove(address);
        counters.messageSent();
        batch.setFromStore(cluster.storeId())
                .setLife(incarnation)
                .setDiskFull(regions.disk().isFull());
        setBacks.describe(address, batch);
        transport.send(address, Envelope.newBuilder().setRaft(batch).build());
    }
}
