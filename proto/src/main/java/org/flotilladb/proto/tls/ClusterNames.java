package org.flotilladb.proto.tls;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * DNS names that stand for all nodes of a cluster. Nodes that come and go are reached at IP addresses, which their one certificate cannot
 * contain. Immutable.
 */
final class ClusterNames {
    private final List<String> names;

    /** @param addresses each as {@code host} or {@code host:port} */
    ClusterNames(Collection<String> addresses) {
        names = addresses.stream()
                .map(address -> address.replaceFirst("\\.?(:\\d+)?$", "").toLowerCase(Locale.ROOT))
                .toList();
    }

    /** Whether the certificate has one of the names itself. A wildcard does not count, because other services may share it. */
    boolean areIn(X509Certificate certificate) {
        return CertificateName.hosts(certificate).stream().anyMatch(names::contains);
    }

    private boolean areServedBy(X509Certificate certificate) {
        List<String> hosts = CertificateName.hosts(certificate);
        return names.stream()
                .anyMatch(name -> hosts.contains(name) || hosts.contains(name.replaceFirst("^[^.]+\\.", "*.")));
    }

    /** Returns a check of nodes that accepts a certificate for one of the names at every address. */
    X509ExtendedTrustManager extend(X509ExtendedTrustManager usual) {
        return new X509ExtendedTrustManager() {
            @Override
            public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
                    throws CertificateException {
                if (areServedBy(chain[0])) {
                    // Without the engine, the JDK checks everything except the host.
                    usual.checkServerTrusted(chain, type);
                } else {
                    usual.checkServerTrusted(chain, type, engine);
                }
            }

            @Override
            public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
                    throws CertificateException {
                usual.checkServerTrusted(chain, type, socket);
            }

            @Override
            public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
                usual.checkServerTrusted(chain, type);
            }

            @Override
            public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
                    throws CertificateException {
                usual.checkClientTrusted(chain, type, engine);
            }

            @Override
            public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
                    throws CertificateException {
                usual.checkClientTrusted(chain, type, socket);
            }

            @Override
            public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
                usual.checkClientTrusted(chain, type);
            }

            @Override
            public X509Certificate[] getAcceptedIssuers() {
                return usual.getAcceptedIssuers();
            }
        };
    }
}
