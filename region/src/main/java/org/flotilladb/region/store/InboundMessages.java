package org.flotilladb.region.store;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.GroupMessage;
import org.flotilladb.proto.RaftBatch;
import org.flotilladb.raft.Message;
import org.flotilladb.region.group.RaftGroup;
import org.flotilladb.region.group.RaftMessageCodec;
import org.flotilladb.region.store.cluster.PlacementConnection;
import org.flotilladb.region.store.common.EventLoop;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.host.HostedGroups;
import org.flotilladb.region.store.host.ReplicaRegistry;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives Raft messages from other nodes, and passes them to the groups in the loop. Drops messages while too many
 * wait: Raft sends them again. {@link #receive} may be called on any thread.
 */
final class InboundMessages {
    private static final Logger LOG = LoggerFactory.getLogger(InboundMessages.class);

    /** With more queued messages the Store drops new ones, unless the queue is empty. */
    private static final long MAX_QUEUED_BYTES = 64L << 20;

    private final StoreResources resources;
    private final EventLoop loop;
    private final PlacementConnection cluster;
    private final ReplicaRegistry regions;
    private final HostedGroups groups;
    private final SetBackDetector setBacks;
    private final RoundProcessor rounds;
    private final BooleanSupplier isRunning;
    private final AtomicLong queuedBytes = new AtomicLong();

    InboundMessages(
            StoreResources resources,
            EventLoop loop,
            PlacementConnection cluster,
            ReplicaRegistry regions,
            HostedGroups groups,
            SetBackDetector setBacks,
            RoundProcessor rounds,
            BooleanSupplier isRunning) {
        this.resources = resources;
        this.loop = loop;
        this.cluster = cluster;
        this.regions = regions;
        this.groups = groups;
        this.setBacks = setBacks;
        this.rounds = rounds;
        this.isRunning = isRunning;
    }

    /** @param senderAddress the address that the sender has named, or an empty string */
    void receive(Envelope message, String senderAddress) {
        if (!message.hasRaft() || loop.queued() >= resources.settings().maxQueued()) {
            return;
        }
        int sizeBytes = message.getSerializedSize();
        if (queuedBytes.addAndGet(sizeBytes) > MAX_QUEUED_BYTES + sizeBytes) {
            queuedBytes.addAndGet(-sizeBytes);
            return;
        }
        loop.submit(() -> {
            queuedBytes.addAndGet(-sizeBytes);
            // A Store that failed while it opened its peers has some without a Raft group.
            if (isRunning.getAsBoolean()) {
                handle(message.getRaft(), senderAddress);
            }
        });
    }

    private void handle(RaftBatch batch, String senderAddress) {
        if (!setBacks.accepts(batch)) {
            return;
        }
        if (cluster.isOther(batch.getFromStore())) {
            regions.hibernation().heard(batch.getFromStore(), batch.getLife());
            regions.disk().heard(batch.getFromStore(), batch.getDiskFull());
            if (batch.getLeasesSuspended()) {
                regions.slowStores().suspendedByOther();
            }
            cluster.updateAddress(batch.getFromStore(), senderAddress);
        }
        batch.getMessagesList().forEach(this::step);
    }

    private void step(GroupMessage wire) {
        Message message;
        try {
            message = RaftMessageCodec.fromProto(wire.getMessage());
        } catch (IllegalArgumentException e) {
            LOG.warn("Dropping a message of group {}: {}", wire.getGroupId(), e.getMessage());
            return;
        }
        if (message.type().isLocal()) {
            LOG.warn(
                    "Dropping a message {} of group {}: peers do not send messages of this type",
                    message.type(),
                    wire.getGroupId());
            return;
        }
        RaftGroup group = groups.receive(wire, message);
        if (group != null) {
            group.step(message, rounds.now());
            rounds.touch(group);
        }
    }
}
