package org.flotilladb.proto;

import java.util.concurrent.CompletableFuture;

/** What the other side of a connection may do. Called on event loops, and must not block. */
public interface AccessRights {
    /** Everything. */
    AccessRights ALL = request -> null;

    /** Returns why a request, a message or the handshake of a node is not permitted, or null if it is. */
    String rejectionReason(Envelope request);

    /** Whether the other side has lost rights since its login. Its rejected requests then tell it to log in again. */
    default boolean hasShrunk() {
        return false;
    }

    /** Returns null if the rights are known to be current. Otherwise the request waits for the future. */
    default CompletableFuture<?> pending(Envelope request) {
        return null;
    }
}
