package org.flotilladb.proto.login;

import com.google.protobuf.ByteString;
import org.flotilladb.proto.Login;

/** The client's side of the login of one connection. Used by the event loop of the connection. */
public interface ClientLogin {
    Login first();

    /** Returns the answer to a step of the node; null if the step is not valid. */
    Login next(Login step);

    /**
     * Checks a step with {@code proven}.
     *
     * @return the key that protects the further frames, which is empty if they need none; null if the node does not know the key
     */
    default ByteString verify(Login signature) {
        return null;
    }

    /** Whether the node has shown by its last step that it knows the user. A certificate proves this by itself. */
    boolean accepts(Login last);

    /** Whether this side may believe a handshake that is no step of the login. */
    default boolean trustsNode(boolean isRejection) {
        return true;
    }

    /** Adds what only this side knows to the reason for which the node has rejected the login. */
    default String explain(String rejection) {
        return rejection;
    }
}
