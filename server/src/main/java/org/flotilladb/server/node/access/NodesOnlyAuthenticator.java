package org.flotilladb.server.node.access;

import org.flotilladb.proto.AccessRights;
import org.flotilladb.proto.Handshake;
import org.flotilladb.proto.Login;
import org.flotilladb.proto.login.Endpoints;
import org.flotilladb.proto.netty.ConnectionAuthenticator;
import org.flotilladb.proto.tls.CertificateName;

/** Accepts other nodes at a node that has no Store yet, and therefore cannot check the login of a user. */
public final class NodesOnlyAuthenticator implements ConnectionAuthenticator {
    @Override
    public Dialog begin(Handshake remote, String certificateName, Endpoints endpoints) {
        if (!CertificateName.NODE.equals(certificateName)) {
            // This closes the connection, and the client tries another node. After a rejection it would give up.
            throw new IllegalStateException("this node belongs to no cluster yet");
        }
        return (step, answer) -> answer.accept(
                Outcome.accepted(Login.newBuilder().setComplete(true).build(), AccessRights.ALL));
    }
}
