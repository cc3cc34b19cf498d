package org.flotilladb.region.store;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.GroupMessage;
import org.flotilladb.proto.RaftBatch;
import org.flotilladb.region.group.RaftGroup;
import org.flotilladb.region.store.cluster.PlacementConnection;
import org.flotilladb.region.store.common.EventLoop;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.lifecycle.ReplicaRegistry;

/**
 * Receives Raft messages from other nodes, and passes them to the groups in the loop. Drops messages while too many
 * wait: Raft sends them again. {@link #receive} may be called on any thread.
 */
final class InboundMessages {
    /** With more queued messages the Store drops new ones, unless the queue is empty. */
    private static final long MAX_QUEUED_BYTES = 64L << 20;

    private final StoreResources resources;
    private final EventLoop loop;
    private final PlacementConnection cluster;
    private final ReplicaRegistry regions;
    private final RaftMessageDispatcher messages;
    private final LongSupplier now;
    private final Consumer<RaftGroup> touch;
    private final BooleanSupplier isRunning;
    private final AtomicLong queuedBytes = new AtomicLong();

    /**
     * @param now the current time for a group; the groups may have to drop their leases first
     * @param touch includes a group in the current round
     */
    InboundMessages(
            StoreResources resources,
            EventLoop loop,
            PlacementConnection cluster,
            ReplicaRegistry regions,
            RaftMessageDispatcher messages,
            LongSupplier now,
            Consumer<RaftGroup> touch,
            BooleanSupplier isRunning) {
        this.resources = resources;
        this.loop = loop;
        this.cluster = cluster;
        this.regions = regions;
        this.messages = messages;
        this.now = now;
        this.touch = touch;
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
        if (cluster.isOther(batch.getFromStore())) {
            if (!messages.accepts(batch)) {
                return;
            }
            regions.hibernation().heard(batch.getFromStore(), batch.getLife());
            regions.disk().heard(batch.getFromStore(), batch.getDiskFull());
            cluster.updateAddress(batch.getFromStore(), senderAddress);
        }
        batch.getMessagesList().forEach(this::step);
    }

    private void step(GroupMessage wire) {
        RaftMessageDispatcher.Incoming incoming =
                messages.accept(wire, resources.leases().nowNs());
        if (incoming != null) {
            incoming.group().step(incoming.message(), now.getAsLong());
            touch.accept(incoming.group());
        }
    }
}
