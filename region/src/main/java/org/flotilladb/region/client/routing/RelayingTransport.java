package org.flotilladb.region.client.routing;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import org.flotilladb.proto.ClusterInfoRequest;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.Forward;
import org.flotilladb.proto.ForwardFailure;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.region.runtime.Clock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends requests through another node while this process does not reach their own. A request that fails is not repeated
 * here: its failure starts probes, directly and through the nodes that have responded last, and the next attempt of the
 * caller takes the way that works. Thread-safe.
 */
public final class RelayingTransport implements MessageTransport {
    private static final Logger LOG = LoggerFactory.getLogger(RelayingTransport.class);
    private static final long PROBE_EVERY_NS = 500_000_000L;
    private static final long PROBE_TIMEOUT_MS = 2000;
    private static final int MAX_PROBED_RELAYS = 4;
    private static final int MAX_NODES = 256;

    /** Each node answers it, to each user. */
    private static final Envelope PROBE = Envelope.newBuilder()
            .setPlacementRequest(PlacementRequest.newBuilder().setClusterInfo(ClusterInfoRequest.getDefaultInstance()))
            .build();

    private final MessageTransport direct;
    private final Clock clock;
    private final ConcurrentSkipListMap<String, NodePath> paths = new ConcurrentSkipListMap<>();

    public RelayingTransport(MessageTransport direct, Clock clock) {
        this.direct = direct;
        this.clock = clock;
    }

    @Override
    public void send(String address, Envelope message) {
        direct.send(address, message);
    }

    @Override
    public void request(String address, Envelope request, long timeoutMs, ResponseHandler handler) {
        if (request.hasStatusRequest()) {
            // Its sender wants to know whether this process reaches the node.
            direct.request(address, request, timeoutMs, handler);
            return;
        }
        NodePath path = pathTo(address);
        String relay = path.relay;
        if (relay != null) {
            path.probe(false);
        }
        new Attempt(path, relay, handler).send(request, timeoutMs);
    }

    private NodePath pathTo(String address) {
        NodePath known = paths.get(address);
        if (known != null) {
            return known;
        }
        if (paths.size() >= MAX_NODES) {
            // Most of them have left the cluster. The others return with their next request.
            paths.clear();
        }
        return paths.computeIfAbsent(address, NodePath::new);
    }

    @Override
    public void close() {
        direct.close();
    }

    /** How this process reaches one node. */
    private final class NodePath {
        private final String address;
        /** The node that forwards the requests, or null. */
        private volatile String relay;
        /** Whether the last direct request has received a response. */
        private volatile boolean responds;

        private volatile long respondedNs;
        private long nextProbeNs = clock.nanoTime();

        NodePath(String address) {
            this.address = address;
        }

        /** @param throughOthers whether to look for a relay, too */
        void probe(boolean throughOthers) {
            List<String> relays = throughOthers ? relays() : List.of();
            if ((throughOthers && relays.isEmpty()) || !isProbeDue()) {
                return;
            }
            new Attempt(this, null, null).send(PROBE, PROBE_TIMEOUT_MS);
            relays.forEach(other -> new Attempt(this, other, null).send(PROBE, PROBE_TIMEOUT_MS));
        }

        private synchronized boolean isProbeDue() {
            long nowNs = clock.nanoTime();
            boolean due = nowNs - nextProbeNs >= 0;
            nextProbeNs = due ? nowNs + PROBE_EVERY_NS : nextProbeNs;
            return due;
        }

        private List<String> relays() {
            // A copy, because the times change while they are sorted.
            List<Map.Entry<String, Long>> others = new ArrayList<>();
            paths.forEach((other, path) -> {
                if (path.responds && path != this) {
                    others.add(Map.entry(other, path.respondedNs));
                }
            });
            others.sort(Map.Entry.comparingByValue(Comparator.reverseOrder()));
            return others.stream()
                    .limit(MAX_PROBED_RELAYS)
                    .map(Map.Entry::getKey)
                    .toList();
        }

        void respondedDirectly() {
            respondedNs = clock.nanoTime();
            if (!responds) {
                synchronized (this) {
                    responds = true;
                    relay = null;
                }
            }
        }

        synchronized void respondedThrough(String other) {
            if (!responds && relay == null) {
                LOG.info(
                        "Sending requests through another node: {} does not respond, but {} reaches it",
                        address,
                        other);
                relay = other;
            }
        }

        /** @param through the relay, or null */
        synchronized void failed(String through) {
            if (through == null) {
                responds = false;
            } else if (through.equals(relay)) {
                relay = null;
            }
        }
    }

    private final class Attempt implements ResponseHandler {
        private final NodePath path;
        /** Null for a direct request. */
        private final String relay;
        /** Null for a probe. */
        private final ResponseHandler handler;

        Attempt(NodePath path, String relay, ResponseHandler handler) {
            this.path = path;
            this.relay = relay;
            this.handler = handler;
        }

        void send(Envelope request, long timeoutMs) {
            if (relay == null) {
                direct.request(path.address, request, timeoutMs, this);
            } else {
                Forward.Builder forward =
                        Forward.newBuilder().setAddress(path.address).setTimeoutMs(timeoutMs);
                direct.request(relay, request.toBuilder().setForward(forward).build(), timeoutMs, this);
            }
        }

        @Override
        public void onResponse(Envelope response) {
            if (response.hasForwardFailure()) {
                ForwardFailure failure = response.getForwardFailure();
                onFailure(new Failure(
                        failure.getNotSent() ? Failure.Kind.NOT_SENT : Failure.Kind.LOST,
                        "through " + relay + ": " + failure.getMessage()));
                return;
            }
            if (relay == null) {
                path.respondedDirectly();
            } else if (handler == null && response.hasForward()) {
                path.respondedThrough(relay);
            }
            if (handler != null) {
                handler.onResponse(response);
            }
        }

        @Override
        public void onFailure(Failure failure) {
            path.failed(relay);
            if (handler == null) {
                return;
            }
            switch (failure.kind()) {
                case NOT_SENT, LOST, TIMED_OUT -> path.probe(true);
                // Another way would not change the decision of the node.
                case REFUSED, OTHER_CLUSTER, NOT_AUTHENTICATED, CLOSED -> {}
            }
            handler.onFailure(failure);
        }

        @Override
        public void onProgress() {
            if (handler != null) {
                handler.onProgress();
            }
        }
    }
}
