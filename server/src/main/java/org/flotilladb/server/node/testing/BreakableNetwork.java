package org.flotilladb.server.node.testing;

import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MessageHandler;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.MessageTransport.Failure;
import org.flotilladb.proto.MessageTransport.ResponseHandler;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.region.runtime.system.LocalTransport;
import org.jspecify.annotations.Nullable;

/**
 * Connects the nodes of a {@link BreakableCluster} and their client by method calls. A stopped node refuses requests. A cut loses them, as
 * a network does, so they end with their timeout. Thread-safe.
 */
final class BreakableNetwork {
    private final LocalTransport nodes = new LocalTransport(null);
    private final Scheduler timers;
    private volatile Set<String> cutOff = Set.of();

    BreakableNetwork(Scheduler timers) {
        this.timers = timers;
    }

    void attach(String address, MessageHandler node) {
        nodes.register(address, node);
    }

    void detach(String address) {
        nodes.unregister(address);
    }

    /** These nodes reach one another and the client, and no other node. */
    void cutOff(Set<String> addresses) {
        cutOff = Set.copyOf(addresses);
    }

    /** @param sender null for the client */
    MessageTransport from(@Nullable String sender) {
        return new MessageTransport() {
            @Override
            public void send(String address, Envelope message) {
                if (reaches(sender, address)) {
                    nodes.send(address, message);
                }
            }

            @Override
            public void request(String address, Envelope request, long timeoutMs, ResponseHandler handler) {
                ResponseHandler limited = withTimeout(address, timeoutMs, handler);
                if (reaches(sender, address)) {
                    nodes.request(address, request, timeoutMs, limited);
                }
            }

            @Override
            public void close() {}
        };
    }

    private boolean reaches(@Nullable String sender, String receiver) {
        Set<String> side = cutOff;
        return sender == null || side.contains(sender) == side.contains(receiver);
    }

    private ResponseHandler withTimeout(String address, long timeoutMs, ResponseHandler handler) {
        AtomicBoolean hasEnded = new AtomicBoolean();
        Scheduler.Cancellable timer = timers.schedule(TimeUnit.MILLISECONDS.toNanos(timeoutMs), () -> {
            if (!hasEnded.getAndSet(true)) {
                handler.onFailure(new Failure(
                        Failure.Kind.TIMED_OUT, address + " has not responded within " + timeoutMs + " ms"));
            }
        });
        return new ResponseHandler() {
            @Override
            public void onResponse(Envelope response) {
                timer.cancel();
                if (!hasEnded.getAndSet(true)) {
                    handler.onResponse(response);
                }
            }

            @Override
            public void onFailure(Failure failure) {
                timer.cancel();
                if (!hasEnded.getAndSet(true)) {
                    handler.onFailure(failure);
                }
            }
        };
    }
}
