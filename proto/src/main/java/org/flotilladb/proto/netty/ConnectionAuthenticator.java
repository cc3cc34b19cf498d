package org.flotilladb.proto.netty;

import com.google.protobuf.ByteString;
import java.util.function.Consumer;
import org.flotilladb.proto.AccessRights;
import org.flotilladb.proto.Handshake;
import org.flotilladb.proto.Login;
import org.flotilladb.proto.login.Endpoints;

/** Checks the logins of nodes and clients at a server. Called on event loops, and must not block. */
public interface ConnectionAuthenticator {
    /**
     * Starts the login of a connection.
     *
     * @param certificateName the user in the certificate of the other side, the name of nodes, or null
     */
    Dialog begin(Handshake remote, String certificateName, Endpoints endpoints);

    /** The login of one connection. */
    interface Dialog {
        /**
         * Answers the next step of the other side.
         *
         * @param answer receives the outcome once, on any thread
         */
        void next(Login step, Consumer<Outcome> answer);
    }

    /**
     * The outcome of one step.
     *
     * @param reply the next step of the server
     * @param rejectionReason null unless the login has failed
     * @param rights what the other side may do; null unless the login is complete
     * @param sealKey null unless the reply proves the server, after which the other side repeats its handshake. If it is not empty, it protects
     *     the further frames
     */
    record Outcome(Login reply, String rejectionReason, AccessRights rights, ByteString sealKey) {
        public static Outcome next(Login reply) {
            return new Outcome(reply, null, null, null);
        }

        public static Outcome proven(String signature, ByteString sealKey) {
            return new Outcome(
                    Login.newBuilder().setProven(true).setScram(signature).build(), null, null, sealKey);
        }

        public static Outcome rejected(String reason) {
            return new Outcome(Login.newBuilder().setRejected(true).build(), reason, null, null);
        }

        /** The credentials may be right, and a later attempt may succeed. */
        public static Outcome unavailable(String reason) {
            return new Outcome(
                    Login.newBuilder().setRejected(true).setUnavailable(true).build(), reason, null, null);
        }

        public static Outcome accepted(Login reply, AccessRights rights) {
            return new Outcome(reply, null, rights, null);
        }
    }
}
