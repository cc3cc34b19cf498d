package org.flotilladb.tools.simulation;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.PrewriteRequest;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.tools.simulation.check.TransactionRequests;

/** A client process that records its messages and dies before or after one of them. */
final class MortalClient implements MessageTransport {
    private static final int TIMESTAMP_LOGICAL_BITS = 18;
    private static final int NEVER = Integer.MAX_VALUE;

    private final SimNode node;
    private final MessageTransport network;
    private final TransactionClient client;
    /** The kinds of its messages in their order. If the client died before a message, this is the last one. */
    private final List<String> sent = new ArrayList<>();

    private int diesBefore = NEVER;
    private int diesAfter = NEVER;
    private String diesBeforeKind;
    private long locksEndMs;
    private long firstLockEndsMs = Long.MAX_VALUE;
    private boolean prewrites;

    MortalClient(SimWorld world, String name, boolean asyncCommit) {
        SeededRandom random = new SeededRandom(name.hashCode());
        node = world.newProcess(random.fork("process"));
        network = world.network().transport(name, node);
        client = new TransactionClient(
                new ClientSettings(
                                world.addresses(),
                                world.operationTimeoutMs(),
                                world.requestTimeoutMs(),
                                world.lockTtlMs())
                        .withAsyncCommit(asyncCommit),
                new ClientEnvironment(node, node, random.fork("client"), this, null, FailPoints.OFF));
    }

    /** The client dies before it sends the message with this number, starting at 1. */
    MortalClient dyingBefore(int message) {
        diesBefore = message;
        return this;
    }

    /** The client dies after it has sent the message with this number, starting at 1. */
    MortalClient dyingAfter(int message) {
        diesAfter = message;
        return this;
    }

    /** The client dies before it sends the first message of this kind. */
    MortalClient dyingBefore(RegionRequest.CommandCase kind) {
        diesBeforeKind = kind.name();
        return this;
    }

    /** Runs a task in its process. */
    void run(Runnable work) {
        node.run(work);
    }

    TransactionClient client() {
        return client;
    }

    boolean dead() {
        return node.dead();
    }

    List<String> sent() {
        return sent;
    }

    /** The expiry of its last lock, in milliseconds of timestamps, or 0 if it has requested none. */
    long locksEndMs() {
        return locksEndMs;
    }

    /**
     * The expiry of its first prewritten lock, unless the client has renewed it. A repeated prewrite does not change
     * the expiry.
     */
    long firstLockEndsMs() {
        return firstLockEndsMs;
    }

    @Override
    public void request(String address, Envelope request, long timeoutMs, ResponseHandler handler) {
        if (node.dead()) {
            return;
        }
        String kind = TransactionRequests.kindOf(request);
        sent.add(kind);
        if (sent.size() == diesBefore || kind.equals(diesBeforeKind)) {
            throw node.die("send");
        }
        noteLocks(request.getRegionRequest());
        network.request(address, request, timeoutMs, handler);
        if (sent.size() == diesAfter) {
            throw node.die("sent");
        }
    }

    private void noteLocks(RegionRequest request) {
        switch (request.getCommandCase()) {
            case PREWRITE -> {
                // The lock replaces one in memory with a longer time to live.
                locksEndMs = prewrites ? locksEndMs : 0;
                prewrites = true;
                PrewriteRequest prewrite = request.getPrewrite();
                firstLockEndsMs = Math.min(firstLockEndsMs, endMs(prewrite.getStartTs(), prewrite.getTtlMs()));
                lock(request.getPrewrite().getStartTs(), request.getPrewrite().getTtlMs());
            }
            case LOCK_KEYS ->
                lock(request.getLockKeys().getStartTs(), request.getLockKeys().getTtlMs());
            case HEARTBEAT ->
                lock(request.getHeartbeat().getStartTs(), request.getHeartbeat().getTtlMs());
            default -> {}
        }
    }

    private void lock(long startTs, long ttlMs) {
        locksEndMs = Math.max(locksEndMs, endMs(startTs, ttlMs));
    }

    private static long endMs(long startTs, long ttlMs) {
        return (startTs >>> TIMESTAMP_LOGICAL_BITS) + ttlMs;
    }

    @Override
    public void send(String address, Envelope message) {
        network.send(address, message);
    }

    @Override
    public void close() {
        network.close();
    }
}
