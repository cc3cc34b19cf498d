package org.flotilladb.region.store.host;

import java.util.Collection;
import java.util.List;
import java.util.Objects;
import org.flotilladb.proto.GroupMessage;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionEpoch;
import org.flotilladb.proto.Tombstone;
import org.flotilladb.raft.Message;
import org.flotilladb.raft.MessageType;
import org.flotilladb.raft.Snapshot;
import org.flotilladb.region.group.GroupMembership;
import org.flotilladb.region.group.RaftGroup;
import org.flotilladb.region.group.RaftMessageCodec;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.store.cluster.PlacementConnection;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.replica.HostedPeer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The life cycle of a peer, for all Raft groups. A message creates it without members, and a Raft snapshot initializes it.
 * It ends with a tombstone when it applies its removal or learns of it. The subclasses add what differs between Regions and
 * the Placement Driver. Used by the loop alone.
 */
abstract class PeerLifecycle<P extends HostedPeer> {
    private static final Logger LOG = LoggerFactory.getLogger(PeerLifecycle.class);
    private static final int MAX_UNINITIALIZED_PEERS = 1024;

    final StoreResources resources;
    final PlacementConnection cluster;
    final RaftOutbox outbox;
    private long invalidMessages;

    PeerLifecycle(StoreResources resources, PlacementConnection cluster, RaftOutbox outbox) {
        this.resources = resources;
        this.cluster = cluster;
        this.outbox = outbox;
    }

    abstract @Nullable P get(long groupId);

    /** The peers that receive ticks. Uninitialized peers are among them, because they do not hibernate. */
    abstract Collection<P> active();

    /** Whether a message is for this Store, and comes from a known sender. */
    abstract boolean accepts(GroupMessage wire, Message message);

    /** Handles a notice that only this kind of group knows. Returns false if there is more to do with the message. */
    boolean handlesNotice(GroupMessage wire, Message message) {
        return false;
    }

    /** Is asked for each message to a missing peer. */
    abstract boolean mayCreate(GroupMessage wire, long peerId);

    abstract P createUninitialized(long groupId, long peerId);

    /** Whether the Raft group may process a valid offer of a Raft snapshot now. */
    abstract boolean admitsSnapshot(P peer, GroupMessage wire, Message message);

    /** Called when an uninitialized peer is sent the beginning of the log instead of a Raft snapshot. */
    void refusedLog(P peer, GroupMessage wire, Message message) {}

    abstract void snapshotSent(P peer, Message message);

    /** Passes a Raft snapshot that the group has accepted to the {@link SnapshotInstaller}. */
    abstract void install(P peer, Snapshot snapshot);

    /** Called for an initialized follower that has received no message for a long time. */
    void askWhetherRemoved(P peer) {}

    /** Called when the tombstone of a peer is visible that has not applied its removal. */
    void removed(P peer, Region newer) {}

    /** Closes a peer and forgets it. */
    abstract void drop(P peer, String reason);

    /** The address of another peer of the group. */
    @Nullable
    String addressOf(P peer, long otherPeerId) {
        return cluster.addressOf(peer.liveness().storeOf(peer.region(), otherPeerId));
    }

    // ---- messages --------------------------------------------------------------------------------------------------

    /** The group that must process a message, or null if the message was handled here or dropped. */
    final @Nullable RaftGroup receive(GroupMessage wire, Message message, long nowNs) {
        if (!accepts(wire, message) || handlesNotice(wire, message)) {
            return null;
        }
        P peer = get(wire.getGroupId());
        if (wire.hasRemoved()) {
            if (peer != null && peer.peerId() == message.to()) {
                learn(peer, wire.getRemoved(), message.index(), message.logTerm());
            }
            return null;
        }
        if (peer == null) {
            peer = create(wire, message);
        } else {
            removeIfReplaced(peer, wire, message.to());
        }
        if (peer == null || peer.removed() || peer.peerId() != message.to()) {
            respondForRemovedPeer(wire, message);
            return null;
        }
        return admits(peer, wire, message, nowNs) ? peer.group() : null;
    }

    private boolean admits(P peer, GroupMessage wire, Message message, long nowNs) {
        if (wasMember(peer.region(), wire, message)) {
            outbox.removed(peer, wire, message);
            return false;
        }
        if (wire.getIsThere() || isInvalid(peer.group(), message, nowNs)) {
            return false;
        }
        peer.liveness().heard(peer.region(), message.from(), wire.getFromStore(), nowNs);
        peer.liveness().hasApplied(message.from(), wire.getEpoch());
        if (message.type() == MessageType.APP
                && message.index() == 0
                && !peer.isInitialized()
                && !resources.failPoints().hit("bare-peer-takes-the-log")) {
            // Only a peer that knows the initial members of its group may receive the first log entry.
            refusedLog(peer, wire, message);
            return false;
        }
        return message.type() != MessageType.SNAP || admitsSnapshot(peer, wire, message);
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

    /** Whether the sender was a member according to its own epoch, but has been removed since. */
    private static boolean wasMember(Region record, GroupMessage wire, Message message) {
        return GroupMembership.peer(record, message.from()) == null
                && wire.getEpoch().getConfVersion() > 0
                && wire.getEpoch().getConfVersion() < record.getEpoch().getConfVersion();
    }

    final void respondForRemovedPeer(GroupMessage wire, Message message) {
        Tombstone tombstone = RegionData.tombstone(resources.data(), wire.getGroupId());
        if (tombstone != null) {
            outbox.respondForRemovedPeer(tombstone, wire, message);
        }
    }

    final void send(RaftGroup group, Message message) {
        P peer = get(group.groupId());
        if (peer == null) {
            return;
        }
        if (message.type() == MessageType.SNAP) {
            snapshotSent(peer, message);
        }
        GroupMessage.Builder wire = GroupMessage.newBuilder()
                .setGroupId(group.groupId())
                .setMessage(RaftMessageCodec.toProto(message))
                .setEpoch(peer.region().getEpoch())
                .setToStore(peer.liveness().storeOf(peer.region(), message.to()));
        outbox.gather(addressOf(peer, message.to()), wire);
    }

    // ---- creation and removal --------------------------------------------------------------------------------------

    /** Creates an uninitialized peer, if the message is one that a leader or candidate sends to a new peer. */
    private @Nullable P create(GroupMessage wire, Message message) {
        long groupId = wire.getGroupId();
        long peerId = message.to();
        boolean begins = message.type() == MessageType.VOTE
                || message.type() == MessageType.PRE_VOTE
                || (message.type() == MessageType.HEARTBEAT && message.commit() == 0);
        if (!mayCreate(wire, peerId) || !begins || peerId <= 0) {
            return null;
        }
        Tombstone tombstone = RegionData.tombstone(resources.data(), groupId);
        if (tombstone != null && tombstone.getPeerId() >= peerId) {
            return null;
        }
        long uninitialized =
                active().stream().filter(peer -> !peer.isInitialized()).count();
        LogStore.GroupState state = resources.logs().load(groupId);
        if (uninitialized >= MAX_UNINITIALIZED_PEERS || (state != null && state.lastIndex() > 0)) {
            LOG.warn(
                    "Not creating peer {} of group {}: {} peers are uninitialized, and the log of the group is {}",
                    peerId,
                    groupId,
                    uninitialized,
                    state);
            return null;
        }
        return createUninitialized(groupId, peerId);
    }

    final void install(RaftGroup group) {
        install(Objects.requireNonNull(get(group.groupId())), group.installing());
    }

    /** A Store has one peer of a group at a time, and peer ids ascend: a higher id shows that this peer was removed. */
    private void removeIfReplaced(P peer, GroupMessage wire, long addressedId) {
        if (addressedId > peer.peerId() && isNewer(wire.getEpoch(), peer)) {
            LOG.info("Removing {}: peer {} replaces it", peer.group(), addressedId);
            Region.Builder newer = peer.region().toBuilder().setEpoch(wire.getEpoch());
            removeNow(peer, newer.clearPeers().build(), 0, 0);
        }
    }

    private static boolean isNewer(RegionEpoch epoch, HostedPeer peer) {
        return !peer.removed()
                && epoch.getConfVersion() > peer.region().getEpoch().getConfVersion();
    }

    /** Removes a peer if newer members do not include it. Returns whether it did. */
    final boolean learn(P peer, Region members, long index, long term) {
        boolean isRemoved = peer.isInitialized()
                && members.getPeersCount() > 0
                && isNewer(members.getEpoch(), peer)
                && GroupMembership.peer(members, peer.peerId()) == null;
        if (isRemoved) {
            LOG.info("Removing {}: another node reports that its group has removed it", peer.group());
            removeNow(peer, members, index, term);
        }
        return isRemoved;
    }

    /** @param index of the committed entry that removed the peer; 0 if it is unknown */
    final void removeNow(P peer, Region newer, long index, long term) {
        KvBatch batch = resources.data().batch();
        peer.remove(newer, index, term, batch);
        resources.data().write(batch);
        removed(peer, newer);
    }

    /** Checks the peers that have received no message for a long time: their group may have removed them. */
    final void checkForgotten(long nowNs) {
        long downNs = resources.settings().members().peerDownNs();
        for (P peer : List.copyOf(active())) {
            if (peer.removed()
                    || peer.group().node().isLeader()
                    || !peer.liveness().isForgotten(nowNs, downNs)) {
                continue;
            }
            if (peer.isInitialized()) {
                askWhetherRemoved(peer);
            } else {
                // Its vote stays in the log. The next message creates the peer again.
                LOG.info("Removing uninitialized peer {}: it never received a Raft snapshot", peer.group());
                drop(peer, "the peer never received a Raft snapshot");
            }
        }
    }
}
