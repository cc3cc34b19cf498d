package org.flotilladb.engine.internal.feature.backup.s3;

import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.flotilladb.base.threads.Mishaps;
import org.jspecify.annotations.Nullable;

/** Keeps one HTTP client for the process, so that all backups share its connections. Its threads are daemons. Thread-safe. */
final class SharedHttpClient {
    private static @Nullable HttpClient client;
    private static String trustedFile = "";
    private static long createdEpoch;

    private SharedHttpClient() {}

    static synchronized HttpClient of(AwsSettings settings) throws BucketException {
        String file = settings.get("aws.caBundle", "AWS_CA_BUNDLE");
        // A full heap ends the thread of the client's selector, after which no request ends.
        long epoch = Mishaps.epoch();
        if (client == null || !file.equals(trustedFile) || epoch != createdEpoch) {
            // With HTTP/2, idle downloads would fill large buffers and block the others on their connection.
            HttpClient.Builder builder =
                    HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(Duration.ofSeconds(10));
            client = (file.isEmpty() ? builder : builder.sslContext(trusting(file))).build();
            trustedFile = file;
            createdEpoch = epoch;
        }
        return client;
    }

    private static SSLContext trusting(String file) throws BucketException {
        try (InputStream in = Files.newInputStream(Path.of(file))) {
            KeyStore authorities = KeyStore.getInstance(KeyStore.getDefaultType());
            authorities.load(null, null);
            for (Certificate each : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
                authorities.setCertificateEntry("authority" + authorities.size(), each);
            }
            TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init(authorities);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, trust.getTrustManagers(), null);
            return context;
        } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
            throw new BucketException("AWS_CA_BUNDLE cannot be read (" + e + "); set it to a PEM file of certificates");
        }
    }
}
