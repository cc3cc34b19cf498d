package org.flotilladb.server.node.http;

import java.security.cert.X509Certificate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A complete request to an {@link HttpPort}.
 *
 * @param path decoded, and without the query
 * @param headers returns the first value of a header, or an empty text
 * @param certificate that of the port for this connection; null without TLS
 */
public record WebRequest(
        String method,
        String path,
        UnaryOperator<String> headers,
        byte[] body,
        @Nullable X509Certificate certificate) {
    public String header(String name) {
        return headers.apply(name);
    }
}
