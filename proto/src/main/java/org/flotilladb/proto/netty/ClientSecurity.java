package org.flotilladb.proto.netty;

import java.util.Map;
import org.flotilladb.proto.login.ClientLogin;
import org.flotilladb.proto.login.Endpoints;
import org.flotilladb.proto.login.LoginCredentials;
import org.flotilladb.proto.login.LoopbackCredentials;
import org.flotilladb.proto.tls.TlsCertificates;

/**
 * Where a transport connects, and how it encrypts its connections and logs in.
 *
 * @param certificates null: connections are not encrypted
 * @param credentials the user; null: the certificate alone identifies this side, for example as a node, or there is no login
 * @param loopback what this side proves without certificates; or null
 * @param addressMap for the address of a node, the address that leads to it from this process, such as a forwarded port. The
 *     certificate of the node must match the first one
 */
public record ClientSecurity(
        TlsCertificates certificates,
        LoginCredentials credentials,
        LoopbackCredentials loopback,
        Map<String, String> addressMap) {
    /** Offers no login. */
    public static final ClientSecurity NONE = new ClientSecurity(null, null);

    private static final LoginCredentials CERTIFICATE_ONLY = new LoginCredentials("", "", null, new byte[0]);

    public ClientSecurity(TlsCertificates certificates, LoginCredentials credentials) {
        this(certificates, credentials, null, Map.of());
    }

    public static ClientSecurity withoutTls(LoopbackCredentials loopback, Map<String, String> addressMap) {
        return new ClientSecurity(null, null, loopback, addressMap);
    }

    /** For connections that only ask for the status of nodes, which must work without a majority. */
    public ClientSecurity forStatus() {
        return credentials == null
                ? this
                : new ClientSecurity(certificates, credentials.forStatus(), loopback, addressMap);
    }

    /** Starts the login of a connection; null if connections need none. */
    ClientLogin beginLogin(Endpoints endpoints) {
        if (loopback != null) {
            return loopback.begin(endpoints);
        }
        return credentials != null ? credentials.begin() : certificates == null ? null : CERTIFICATE_ONLY.begin();
    }
}
