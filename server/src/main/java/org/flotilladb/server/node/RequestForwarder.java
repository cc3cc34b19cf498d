package org.flotilladb.server.node;

import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.Forward;
import org.flotilladb.proto.ForwardFailure;
import org.flotilladb.proto.MessageHandler.Responder;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.region.store.Store;

/**
 * Passes on the request of a client that does not reach another node of the cluster. The connection of the client has
 * checked its rights. Safe for use by many threads.
 */
final class RequestForwarder {
    private static final long MAX_TIMEOUT_MS = 60_000;

    private final Store store;
    private final MessageTransport transport;

    /** @param transport must use no relay itself, so that no request circles */
    RequestForwarder(Store store, MessageTransport transport) {
        this.store = store;
        this.transport = transport;
    }

    void forward(Envelope request, Responder responder) {
        String address = request.getForward().getAddress();
        store.otherNodes(nodes -> {
            if (nodes.contains(address)) {
                send(address, request, responder);
            } else {
                responder.respond(failure(address + " is no other node of this cluster", true));
            }
        });
    }

    private void send(String address, Envelope request, Responder responder) {
        long timeoutMs = Math.max(1, Math.min(request.getForward().getTimeoutMs(), MAX_TIMEOUT_MS));
        transport.request(
                address,
                request.toBuilder().clearForward().build(),
                timeoutMs,
                response -> responder.respond(response.toBuilder()
                        .setForward(Forward.getDefaultInstance())
                        .build()),
                failure -> responder.respond(
                        failure(failure.message(), failure.kind() == MessageTransport.Failure.Kind.NOT_SENT)));
    }

    private static Envelope failure(String message, boolean notSent) {
        return Envelope.newBuilder()
                .setForwardFailure(
                        ForwardFailure.newBuilder().setMessage(message).setNotSent(notSent))
                .build();
    }
}
