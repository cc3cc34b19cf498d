package org.flotilladb.console;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import org.flotilladb.server.node.http.WebRequest;

/** Keeps other web sites and other users of the machine away from the console. Immutable. */
final class RequestGuard {
    private static final SecureRandom RANDOM = new SecureRandom();
    private static final int SECRET_BYTES = 16;

    private final String host;
    private final boolean isEncrypted;
    private final String token = newSecret();

    RequestGuard(String host, boolean isEncrypted) {
        this.host = host;
        this.isEncrypted = isEncrypted;
    }

    static String newSecret() {
        byte[] secret = new byte[SECRET_BYTES];
        RANDOM.nextBytes(secret);
        return HexFormat.of().formatHex(secret);
    }

    /** A browser does not send the fragment, so the token appears in no request line and no referrer. */
    String address(int port) {
        return scheme() + host + ":" + port + (isEncrypted ? "/" : "/#token=" + token);
    }

    private String scheme() {
        return isEncrypted ? "https://" : "http://";
    }

    /** Refuses a site whose name resolves to this machine, and a page of another site. Any port is valid, because tunnels change it. */
    void checkSite(WebRequest request) {
        String authority = request.header("Host").toLowerCase(Locale.ROOT);
        String name = authority.replaceFirst(":\\d+$", "");
        X509Certificate own = request.certificate();
        if (own != null ? !isInCertificate(own, name) : !isLoopback(name)) {
            throw new RefusedRequest(
                    403,
                    "The console does not answer to this host name: use "
                            + (isEncrypted ? "a name in the certificate of the node." : host + "."));
        }
        String origin = request.header("Origin");
        if (!origin.isEmpty() && !origin.equalsIgnoreCase(scheme() + authority)) {
            throw new RefusedRequest(403, "The console answers only its own page: open its address.");
        }
    }

    private boolean isLoopback(String name) {
        return name.equalsIgnoreCase(host) || name.matches("localhost|127(\\.\\d{1,3}){3}|\\[::1]");
    }

    private static boolean isInCertificate(X509Certificate own, String name) {
        List<String> forms = List.of(name.startsWith("[") ? expanded(name) : name, name.replaceFirst("^[^.]+", "*"));
        try {
            Collection<List<?>> names = own.getSubjectAlternativeNames();
            return names != null
                    && names.stream()
                            .anyMatch(each ->
                                    forms.contains(String.valueOf(each.get(1)).toLowerCase(Locale.ROOT)));
        } catch (CertificateParsingException e) {
            return false;
        }
    }

    /** A browser abbreviates an IPv6 address, and the JDK lists all eight groups for a certificate. */
    private static String expanded(String literal) {
        String address =
                literal.replaceAll("[\\[\\]]", "").replaceFirst("^:", "0:").replaceFirst(":$", ":0");
        int zeros = 9 - address.split(":", -1).length;
        return address.replace("::", ":" + "0:".repeat(Math.max(0, zeros)));
    }

    void checkToken(WebRequest request) {
        byte[] sent = request.header("Authorization").getBytes(StandardCharsets.UTF_8);
        if (!isEncrypted && !MessageDigest.isEqual(("Bearer " + token).getBytes(StandardCharsets.UTF_8), sent)) {
            throw new RefusedRequest(
                    403, "The token is missing or old: open the whole address that Flotilla printed at its start.");
        }
    }
}
