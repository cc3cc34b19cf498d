package org.flotilladb.proto;

import java.util.function.BooleanSupplier;

/** The receiving side of a {@link MessageTransport}. Called on transport threads; must not block. */
public interface MessageHandler {

    /** A one-way message. */
    void onMessage(Envelope message);

    /**
     * A one-way message.
     *
     * @param sender the handshake of the connection on which it arrived
     */
    default void onMessage(Handshake sender, Envelope message) {
        onMessage(message);
    }

    /** A request. The handler must call the responder exactly once, at any time and on any thread. */
    void onRequest(Envelope request, Responder responder);

    /**
     * A request from a transport that has connections.
     *
     * @param isConnected whether the connection of the sender is still open; for any thread, at any later time
     */
    default void onRequest(Envelope request, BooleanSupplier isConnected, Responder responder) {
        onRequest(request, responder);
    }

    /** Returns the handler for the requests of one accepted connection. */
    default MessageHandler forConnection(AccessRights rights) {
        return this;
    }

    /** Called on the handler of a connection after its last request. */
    default void onClose() {}

    /** Sends the response to one request. */
    @FunctionalInterface
    interface Responder {
        void respond(Envelope response);
    }
}
