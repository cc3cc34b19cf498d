package org.flotilladb.region.runtime;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.flotilladb.base.threads.Mishaps;
import org.flotilladb.proto.MessageTransport.Failure;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A request to a node in this process. It ends once, with a response or a failure, as a request over the network does. */
public final class LocalCall {
    private static final Logger LOG = LoggerFactory.getLogger(LocalCall.class);

    private LocalCall() {}

    /**
     * Exceptions of the node are caught, because the caller may be the event loop of another node.
     *
     * @param request passes the request to the node, with the given receiver of its response
     */
    public static <R> void run(
            String address, Consumer<Consumer<R>> request, Consumer<R> onResponse, Consumer<Failure> onFailure) {
        // A node that throws may have responded already, or may respond while it stops.
        AtomicBoolean hasEnded = new AtomicBoolean();
        try {
            request.accept(response -> {
                if (!hasEnded.getAndSet(true)) {
                    onResponse.accept(response);
                }
            });
        } catch (RuntimeException e) {
            if (!hasEnded.getAndSet(true)) {
                onFailure.accept(
                        new Failure(Failure.Kind.LOST, "node " + address + " failed to process the request: " + e));
            }
            try {
                LOG.error("Node {} failed to process a request", address, e);
            } catch (OutOfMemoryError noRoom) {
                // The caller is often the callback of a future, which would swallow this and never complete its
                // request.
                Mishaps.note(noRoom);
            }
        }
    }
}
