package org.flotilladb.proto.tls;

import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/** The content of {@link CertificateFiles} at one moment. Immutable. */
final class LoadedCertificates {
    private static final String[] PROTOCOLS = {"TLSv1.3", "TLSv1.2"};
    private static final byte[] SIGNED = {1, 2, 3, 4};

    private final SslContext client;
    private final SslContext server;
    private final X509Certificate firstToExpire;

    private LoadedCertificates(SslContext client, SslContext server, X509Certificate firstToExpire) {
        this.client = client;
        this.server = server;
        this.firstToExpire = firstToExpire;
    }

    /** @throws CertificateException if a file is not valid, or the key does not belong to the certificate */
    static LoadedCertificates load(CertificateFiles files, ClusterNames names) {
        List<X509Certificate> authority = certificates(files.authority());
        List<X509Certificate> all = new ArrayList<>(authority);
        SslContextBuilder client = SslContextBuilder.forClient();
        SslContextBuilder server = null;
        if (files.certificate() != null) {
            List<X509Certificate> chain = certificates(files.certificate());
            PrivateKey key = privateKey(files.key(), chain.get(0));
            checkPair(files, chain.get(0), key);
            all.addAll(chain);
            client.keyManager(key, chain);
            server = SslContextBuilder.forServer(key, chain)
                    .sslProvider(SslProvider.JDK)
                    .protocols(PROTOCOLS)
                    .trustManager(authority)
                    .clientAuth(ClientAuth.OPTIONAL);
        }
        try {
            return new LoadedCertificates(
                    client.sslProvider(SslProvider.JDK)
                            .protocols(PROTOCOLS)
                            .trustManager(names.extend(trustManager(authority)))
                            .endpointIdentificationAlgorithm("HTTPS")
                            .build(),
                    server == null ? null : server.build(),
                    all.stream()
                            .min(Comparator.comparing(X509Certificate::getNotAfter))
                            .orElseThrow());
        } catch (IOException | GeneralSecurityException e) {
            throw new CertificateException(
                    "The certificates in " + files.authority().getParent() + " cannot be used: " + e.getMessage(), e);
        }
    }

    private static X509ExtendedTrustManager trustManager(List<X509Certificate> authority)
            throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        for (X509Certificate each : authority) {
            store.setCertificateEntry("authority " + store.size(), each);
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
        factory.init(store);
        return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
    }

    /** The configuration of connections that this side opens. */
    SslContext client() {
        return client;
    }

    /** The configuration of connections that this side accepts; null without a certificate. */
    SslContext server() {
        return server;
    }

    Instant expiresAt() {
        return firstToExpire.getNotAfter().toInstant();
    }

    /** The subject of the certificate that expires first. */
    String firstToExpire() {
        return firstToExpire.getSubjectX500Principal().getName();
    }

    static List<X509Certificate> certificates(Path file) {
        try (InputStream in = new ByteArrayInputStream(Files.readAllBytes(file))) {
            Collection<?> found = CertificateFactory.getInstance("X.509").generateCertificates(in);
            if (!found.isEmpty()) {
                return found.stream().map(X509Certificate.class::cast).toList();
            }
        } catch (IOException | GeneralSecurityException e) {
            throw new CertificateException("The file " + file + " is not a PEM certificate: " + e.getMessage(), e);
        }
        throw new CertificateException("The file " + file + " contains no certificate.");
    }

    private static PrivateKey privateKey(Path file, X509Certificate certificate) {
        try {
            return PrivateKeyFile.read(file, certificate.getPublicKey());
        } catch (IOException e) {
            throw new CertificateException("The file " + file + " cannot be read: " + e.getMessage(), e);
        }
    }

    /** Signs a text, because the JDK notices a wrong key only when a connection begins. */
    private static void checkPair(CertificateFiles files, X509Certificate certificate, PrivateKey key) {
        String algorithm = switch (key.getAlgorithm()) {
            case "EC" -> "SHA256withECDSA";
            case "RSA" -> "SHA256withRSA";
            default -> key.getAlgorithm();
        };
        boolean fits;
        try {
            Signature signer = Signature.getInstance(algorithm);
            signer.initSign(key);
            signer.update(SIGNED);
            byte[] signature = signer.sign();
            Signature verifier = Signature.getInstance(algorithm);
            verifier.initVerify(certificate);
            verifier.update(SIGNED);
            fits = verifier.verify(signature);
        } catch (GeneralSecurityException e) {
            fits = false;
        }
        if (!fits) {
            throw new CertificateException(
                    "The key " + files.key() + " does not belong to the certificate " + files.certificate() + ".");
        }
    }
}
