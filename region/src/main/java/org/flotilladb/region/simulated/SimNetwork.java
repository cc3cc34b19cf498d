package org.flotilladb.region.simulated;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.TextFormat;
import java.io.PrintStream;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MessageHandler;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.SnapshotChunkResponse;
import org.flotilladb.region.runtime.RandomSource;
import org.flotilladb.region.runtime.Scheduler.Cancellable;
import org.jspecify.annotations.Nullable;

/**
 * The network between simulated processes. Every message is encoded with protobuf. One-way messages can be delayed,
 * lost, repeated and reordered. Requests and responses can be delayed and lost, but not repeated, as with a connection.
 * A cut affects one direction.
 */
public final class SimNetwork {
    /** About the time after which a client has repeated a request. */
    private static final int MAX_RETRY_NS = 4_000_000;

    private final SimTime time;
    private final RandomSource random;
    private final EventHash hash;
    private final FaultCounts faults;
    private final TreeMap<String, Endpoint> endpoints = new TreeMap<>();
    private final TreeSet<String> cuts = new TreeSet<>();

    private @Nullable PrintStream trace;
    private Listener listener = (from, message) -> {};
    private UnaryOperator<Envelope> filter = UnaryOperator.identity();
    private Listener check = (from, message) -> {};
    private int lossPerMille;
    private int repeatPerMille;
    private int latePerMille;
    private int damagePerMille;
    private long minDelayNs = 50_000;
    private long maxDelayNs = 500_000;
    private long lateNs = 300_000_000L;

    public SimNetwork(SimTime time, RandomSource random, EventHash hash, FaultCounts faults) {
        this.time = time;
        this.random = random;
        this.hash = hash;
        this.faults = faults;
    }

    /** Prints every message when it is sent. */
    public void trace(PrintStream to) {
        trace = to;
    }

    /** Receives each message when it is sent, on the thread of the sending process. */
    public interface Listener {
        void leaves(String from, Envelope message);
    }

    public void listen(Listener receiver) {
        listener = receiver;
    }

    /** Replaces each one-way message, so that a scenario can lose a part of it. */
    public void filter(UnaryOperator<Envelope> replacement) {
        filter = replacement;
    }

    /** Like {@link #listen}, for an invariant that holds beside the listener of a test. */
    public void check(Listener invariant) {
        check = invariant;
    }

    private void traced(String from, String to, String what, Envelope message) {
        check.leaves(from, message);
        listener.leaves(from, message);
        if (trace != null) {
            trace.println(time.nowNs() / 1000 + " us " + from + " -> " + to + " " + what + " "
                    + TextFormat.printer().emittingSingleLine(true).printToString(message));
        }
    }

    /** Sets the rates of faults, in messages per thousand. */
    public void faults(int loss, int repeat, int late) {
        this.lossPerMille = loss;
        this.repeatPerMille = repeat;
        this.latePerMille = late;
    }

    /** Sets how often the rows of a snapshot are damaged, in responses per thousand. */
    public void damage(int perMille) {
        damagePerMille = perMille;
    }

    /** Changes a byte of a row, or removes a row. */
    private Envelope damaged(Envelope response) {
        SnapshotChunkResponse chunk = response.getRegionResponse().getSnapshotChunk();
        if (damagePerMille == 0 || chunk.getRowsCount() == 0 || random.nextInt(1000) >= damagePerMille) {
            return response;
        }
        faults.add("snapshot rows damaged");
        SnapshotChunkResponse.Builder other = chunk.toBuilder();
        int at = random.nextInt(chunk.getRowsCount());
        byte[] value = chunk.getRows(at).getValue().toByteArray();
        if (value.length == 0) {
            other.removeRows(at);
        } else {
            value[random.nextInt(value.length)] ^= 1;
            other.setRows(at, chunk.getRows(at).toBuilder().setValue(ByteString.copyFrom(value)));
        }
        return Envelope.newBuilder()
                .setRegionResponse(RegionResponse.newBuilder().setSnapshotChunk(other))
                .build();
    }

    /** Makes a process reachable. It replaces an earlier incarnation. */
    public void register(String address, SimNode node, MessageHandler handler) {
        endpoints.put(address, new Endpoint(node, handler));
    }

    public void unregister(String address) {
        endpoints.remove(address);
    }

    /** Cuts the connection from one address to another, in this direction. */
    public void cut(String from, String to) {
        cuts.add(from + ">" + to);
    }

    /** Like {@link #cut}, for a limited time. */
    public void cutFor(long forNs, String from, String to) {
        cut(from, to);
        time.schedule(forNs, () -> join(from, to));
    }

    /** Restores the connection in this direction. */
    public void join(String from, String to) {
        cuts.remove(from + ">" + to);
    }

    public void healCuts() {
        cuts.clear();
    }

    /** Ends all faults of the network. */
    public void heal() {
        healCuts();
        faults(0, 0, 0);
        damage(0);
    }

    /** The transport of one incarnation of a process. */
    public MessageTransport transport(String address, SimNode node) {
        return new SimTransport(address, node);
    }

    private boolean lost(String from, String to) {
        if (cutNow(from, to)) {
            return true;
        }
        if (lossPerMille > 0 && random.nextInt(1000) < lossPerMille) {
            faults.add("message lost");
            return true;
        }
        return false;
    }

    /** A message in transit is also lost if the connection is cut. */
    private boolean cutNow(String from, String to) {
        boolean cut = cuts.contains(from + ">" + to);
        if (cut) {
            faults.add("message cut");
        }
        return cut;
    }

    /** A suspended machine receives no messages. */
    private boolean asleep(SimNode node) {
        if (node.suspended()) {
            faults.add("message to a suspended machine lost");
        }
        return node.suspended();
    }

    private long delayNs() {
        long delay = minDelayNs + random.nextInt((int) (maxDelayNs - minDelayNs));
        if (latePerMille > 0 && random.nextInt(1000) < latePerMille) {
            faults.add("message late");
            delay += random.nextInt((int) lateNs);
        }
        return delay;
    }

    private static boolean hasSharedLock(Envelope request) {
        return request.getRegionRequest().getPrewrite().getMutationsList().stream()
                .anyMatch(mutation -> mutation.getKind() == MutationKind.SHARED_LOCK);
    }

    private static Envelope parse(byte[] bytes) {
        try {
            return Envelope.parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("a message did not survive its own encoding", e);
        }
    }

    private record Endpoint(SimNode node, MessageHandler handler) {}

    private final class SimTransport implements MessageTransport {
        private final String self;
        private final SimNode node;

        SimTransport(String self, SimNode node) {
            this.self = self;
            this.node = node;
        }

        @Override
        public void send(String address, Envelope message) {
            if (!node.maySend()) {
                return;
            }
            byte[] bytes = filter.apply(message).toByteArray();
            hash.event(2, bytes.length, bytes);
            traced(self, address, "sends", message);
            if (lost(self, address)) {
                return;
            }
            deliver(address, bytes);
            if (repeatPerMille > 0 && random.nextInt(1000) < repeatPerMille) {
                faults.add("message repeated");
                deliver(address, bytes);
            }
        }

        private void deliver(String address, byte[] bytes) {
            time.schedule(delayNs(), () -> {
                Endpoint to = endpoints.get(address);
                if (to != null && !cutNow(self, address) && !asleep(to.node)) {
                    to.node.run(() -> to.handler.onMessage(parse(bytes)));
                }
            });
        }

        @Override
        public void request(String address, Envelope request, long timeoutMs, ResponseHandler handler) {
            if (!node.maySend()) {
                return;
            }
            Once once = new Once(node, handler);
            once.timer = node.schedule(
                    timeoutMs * 1_000_000L,
                    () -> once.fail(new Failure(Failure.Kind.TIMED_OUT, "no answer from " + address)));
            Endpoint target = endpoints.get(address);
            if (target == null || target.node.dead()) {
                time.schedule(
                        delayNs(), () -> once.fail(new Failure(Failure.Kind.NOT_SENT, "no connection to " + address)));
                return;
            }
            byte[] bytes = request.toByteArray();
            hash.event(3, bytes.length, bytes);
            traced(self, address, "asks", request);
            if (lost(self, address)) {
                return;
            }
            // After a timeout, the entry of the first attempt has long been applied. A reset lets the second one meet
            // it.
            boolean isReset = repeatPerMille > 0 && hasSharedLock(request) && random.nextInt(50) < repeatPerMille;
            if (isReset) {
                faults.add("connection reset");
                time.schedule(
                        0,
                        () -> once.fail(new Failure(Failure.Kind.LOST, "the connection to " + address + " was reset")));
            }
            time.schedule(delayNs() + (isReset ? random.nextInt(MAX_RETRY_NS) : 0), () -> {
                Endpoint to = endpoints.get(address);
                if (to != target) {
                    once.fail(new Failure(Failure.Kind.LOST, "the connection to " + address + " broke"));
                    return;
                }
                if (cutNow(self, address) || asleep(to.node)) {
                    return;
                }
                to.node.run(() -> to.handler.onRequest(parse(bytes), () -> !node.dead(), response -> {
                    if (to.node.dead()) {
                        return;
                    }
                    byte[] encoded = damaged(response).toByteArray();
                    hash.event(4, encoded.length, encoded);
                    traced(address, self, "answers", response);
                    if (lost(address, self)) {
                        return;
                    }
                    time.schedule(delayNs(), () -> {
                        if (!cutNow(address, self) && !asleep(node)) {
                            once.complete(parse(encoded));
                        }
                    });
                }));
            });
        }

        @Override
        public void close() {}
    }

    /** Calls a handler exactly once, in the process of the caller. */
    private static final class Once {
        private final SimNode node;
        private final MessageTransport.ResponseHandler handler;
        private boolean done;
        private Cancellable timer = () -> {};

        Once(SimNode node, MessageTransport.ResponseHandler handler) {
            this.node = node;
            this.handler = handler;
        }

        void complete(Envelope response) {
            end(() -> handler.onResponse(response));
        }

        void fail(MessageTransport.Failure failure) {
            end(() -> handler.onFailure(failure));
        }

        private void end(Runnable call) {
            node.run(() -> {
                if (!done) {
                    done = true;
                    timer.cancel();
                    call.run();
                }
            });
        }
    }
}
