package org.flotilladb.proto.netty;

import java.util.Map;
import org.flotilladb.proto.login.LoginCredentials;
import org.flotilladb.proto.tls.TlsCertificates;

/**
 * Where a transport connects, and how it encrypts its connections and logs in.
 *
 * @param certificates null: connections are not encrypted
 * @param credentials the user; null: the certificate alone identifies this side, for example as a node, or there is no login
 * @param addressMap for the address of a node, the address that leads to it from this process, such as a forwarded port. The
 *     certificate of the node must match the first one
 */
public record ClientSecurity(
        TlsCertificates certificates, LoginCredentials credentials, Map<String, String> addressMap) {
    /** For clusters on one machine, and closed test networks. */
    public static final ClientSecurity NONE = new ClientSecurity(null, null);

    private static final LoginCredentials CERTIFICATE_ONLY = new LoginCredentials("", "", null, new byte[0]);

    public ClientSecurity(TlsCertificates certificates, LoginCredentials credentials) {
        this(certificates, credentials, Map.of());
    }

    /** For connections that only ask for the status of nodes, which must work without a majority. */
    public ClientSecurity forStatus() {
        return credentials == null ? this : new ClientSecurity(certificates, credentials.forStatus(), addressMap);
    }

    /** Starts the login of a connection; null if connections need none. */
    LoginCredentials.Dialog beginLogin() {
        return credentials != null ? credentials.begin() : certificates == null ? null : CERTIFICATE_ONLY.begin();
    }
}
