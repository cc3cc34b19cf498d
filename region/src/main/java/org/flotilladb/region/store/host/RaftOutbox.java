package org.flotilladb.region.store.host;

import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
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
import org.flotilladb.raft.RawNode;
import org.flotilladb.region.group.GroupMembership;
import org.flotilladb.region.group.RaftMessageCodec;
import org.flotilladb.region.store.cluster.PlacementConnection;
import org.flotilladb.region.store.consistency.ReplicaHealth;
import org.flotilladb.region.store.replica.HostedPeer;
import org.flotilladb.region.store.replica.RegionPeer;
import org.jspecify.annotations.Nullable;

/**
 * Sends the Raft messages of all groups of a Store, and the notices about peers, which Raft does not see. Each may be lost.
 * They are collected by address until {@link #flush}, so that a round sends few frames. Used by the loop only.
 */
public final class RaftOutbox implements ReplicaHealth.Notices {
    /** Far below the limit of a frame, because one more message of the same size may follow. */
    private static final int MAX_BATCH_BYTES = 4 << 20;

    private final MessageTransport transport;
    private final PlacementConnection cluster;
    private final BiConsumer<String, RaftBatch.Builder> describer;
    private final TreeMap<String, RaftBatch.Builder> batches = new TreeMap<>();
    private final TreeMap<String, Integer> batchBytes = new TreeMap<>();

    /** @param describer adds the state of this Store to a batch for an address */
    public RaftOutbox(
            MessageTransport transport, PlacementConnection cluster, BiConsumer<String, RaftBatch.Builder> describer) {
        this.transport = transport;
        this.cluster = cluster;
        this.describer = describer;
    }

    /**
     * Notifies a peer of its removal. The notice contains the commit index. A candidate that does not know that the
     * removal is committed may need the vote of the removed peer, and learns it from the rejection.
     */
    @Override
    public void removed(HostedPeer peer, GroupMessage wire, Message message) {
        RawNode node = peer.group().node();
        RaftMessage.Builder commit = header(MessageType.HEARTBEAT, message.to(), message.from())
                .setIndex(node.commitIndex())
                .setLogTerm(node.termOf(node.commitIndex()));
        gather(wire.getFromStore(), wire(wire.getGroupId(), commit).setRemoved(peer.region()));
    }

    /**
     * Responds for a peer that was removed from this Store. A candidate may request its vote because it does not know
     * that the removal is committed. The rejection contains a committed entry at or after the removal, from which the
     * candidate learns it.
     */
    void respondForRemovedPeer(Tombstone tombstone, GroupMessage wire, Message message) {
        if (tombstone.getMerged()) {
            gather(
                    wire.getFromStore(),
                    notice(wire.getGroupId(), message.to(), message.from()).setMerged(tombstone.getRegion()));
            return;
        }
        boolean pre = message.type() == MessageType.PRE_VOTE;
        if (!(pre || message.type() == MessageType.VOTE)
                || tombstone.getIndex() == 0
                || tombstone.getPeerId() != message.to()) {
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
        return wire(regionId, header(MessageType.HEARTBEAT_RESP, from, to));
    }

    private static RaftMessage.Builder header(MessageType type, long from, long to) {
        return RaftMessage.newBuilder().setType(type.code()).setFrom(from).setTo(to);
    }

    private static GroupMessage.Builder wire(long groupId, RaftMessage.Builder header) {
        return GroupMessage.newBuilder().setGroupId(groupId).setMessage(header);
    }

    /** To the leader: an uninitialized peer cannot start with the beginning of the log. */
    void needsSnapshot(GroupMessage append, Message message) {
        RaftMessage.Builder header = header(MessageType.HEARTBEAT, message.to(), message.from());
        gather(append.getFromStore(), wire(append.getGroupId(), header).setNeedsSnapshot(true));
    }

    /** To the leader of a merge's source: as far as this Store knows, the merge cannot be committed any more. */
    void mergeRefused(RegionPeer source, long prepareIndex) {
        Peer leader =
                GroupMembership.peer(source.region(), source.group().node().leader());
        if (leader != null && leader.getId() != source.peerId()) {
            gather(
                    leader.getStoreId(),
                    notice(source.region().getId(), source.peerId(), leader.getId())
                            .setMergeRefused(prepareIndex));
        }
    }

    /** To the other peers of a Region: asks whether this peer was removed. */
    void askWhetherRemoved(RegionPeer peer) {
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

    /** From a Region's leader to a Store: asks whether it has peers of the merged Regions that this record names. */
    void requestMergedPeers(RegionPeer leader, Region names, long storeId) {
        gather(storeId, notice(names.getId(), leader.peerId(), 0).setNames(names));
    }

    /** The response: this Store has none. */
    void confirmNoMergedPeers(GroupMessage question) {
        gather(
                question.getFromStore(),
                notice(question.getGroupId(), 0, question.getMessage().getFrom())
                        .setNoneLeft(question.getNames().getEpoch().getRangeVersion()));
    }

    /** To the leader that offered a Raft snapshot: this Store could not receive it. */
    void snapshotFailed(IncomingSnapshots.Offer offer) {
        RaftMessage.Builder header =
                header(MessageType.HEARTBEAT, offer.peerId(), offer.message().from());
        gather(
                offer.fromStore(),
                wire(offer.regionId(), header)
                        .setSnapshotFailed(offer.snapshot().getId()));
    }

    @Override
    public void sendReplicaCheck(Region region, long fromPeer, long toStore, long toPeer, ReplicaCheck about) {
        RaftMessage.Builder header = header(MessageType.HEARTBEAT, fromPeer, toPeer);
        gather(toStore, wire(region.getId(), header).setEpoch(region.getEpoch()).setCheck(about));
    }

    /** To all other Stores of the cluster: this Store is running. */
    void sendHeartbeat() {
        for (long storeId : cluster.otherStoreIds()) {
            // Sends a batch even when it stays empty.
            batches.computeIfAbsent(cluster.addressOf(storeId), a -> RaftBatch.newBuilder());
        }
    }

    private void gather(long toStore, GroupMessage.Builder wire) {
        gather(cluster.addressOf(toStore), wire.setToStore(toStore));
    }

    void gather(@Nullable String address, GroupMessage.Builder wire) {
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

    public void flush() {
        while (!batches.isEmpty()) {
            Map.Entry<String, RaftBatch.Builder> next = batches.pollFirstEntry();
            send(next.getKey(), next.getValue());
        }
    }

    private void send(String address, RaftBatch.Builder batch) {
        batchBytes.remove(address);
        describer.accept(address, batch.setFromStore(cluster.storeId()));
        transport.send(address, Envelope.newBuilder().setRaft(batch).build());
    }
}
