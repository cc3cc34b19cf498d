package org.flotilladb.proto.netty;

import org.flotilladb.proto.tls.TlsCertificates;

/**
 * How a server encrypts its connections and checks logins.
 *
 * @param certificates null: connections are not encrypted
 * @param authenticator null: the server requires no login
 */
public record ServerSecurity(TlsCertificates certificates, ConnectionAuthenticator authenticator) {
    /** For closed test networks. */
    public static final ServerSecurity NONE = new ServerSecurity(null, null);
}
