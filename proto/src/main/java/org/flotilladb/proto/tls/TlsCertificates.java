package org.flotilladb.proto.tls;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The certificates of a node or a client. New connections use replaced files without a restart. Safe for use by many threads; event
 * loops may call it.
 */
public final class TlsCertificates {
    private static final Logger LOG = LoggerFactory.getLogger(TlsCertificates.class);
    private static final long CHECK_INTERVAL_NS = TimeUnit.SECONDS.toNanos(5);
    private static final Duration WARN_BEFORE = Duration.ofDays(30);

    private final CertificateFiles files;
    private final ClusterNames names;
    private LoadedCertificates current;
    private List<Object> stamp;
    private long checkedNs;

    /** @throws CertificateException if the files are not valid */
    public TlsCertificates(CertificateFiles files) {
        this(files, List.of());
    }

    /**
     * @param clusterNames names that stand for all nodes, each as {@code host} or {@code host:port}. A certificate for one of them is that of a
     *     node, at any address.
     * @throws CertificateException if the files are not valid
     */
    public TlsCertificates(CertificateFiles files, List<String> clusterNames) {
        this.files = files;
        this.names = new ClusterNames(clusterNames);
        this.stamp = stamp(files);
        this.current = LoadedCertificates.load(files, names);
        this.checkedNs = System.nanoTime();
    }

    public CertificateFiles files() {
        return files;
    }

    /** Returns the user of a verified certificate, {@link CertificateName#NODE}, or null. */
    public String owner(X509Certificate certificate) {
        return names.areIn(certificate) ? CertificateName.NODE : CertificateName.of(certificate);
    }

    /** The handler of a connection to a node. It verifies that the certificate contains this host or a name of the cluster. */
    public SslHandler client(ByteBufAllocator allocator, String host, int port) {
        // An IPv6 address has brackets in an address, but not in a certificate.
        String name = host.startsWith("[") && host.endsWith("]") ? host.substring(1, host.length() - 1) : host;
        return current().client().newHandler(allocator, name, port);
    }

    /** The handler of an accepted connection. The client may have a certificate. */
    public SslHandler server(ByteBufAllocator allocator) {
        return current().server().newHandler(allocator);
    }

    /** The present certificate of a node, for a server of the JDK. */
    public SSLContext serverContext() {
        return ((JdkSslContext) current().server()).context();
    }

    /** The warning for the 30 days before a certificate expires, and afterwards; else null. */
    public String warning(Instant now) {
        LoadedCertificates loaded = current();
        Duration left = Duration.between(now, loaded.expiresAt());
        if (left.compareTo(WARN_BEFORE) > 0) {
            return null;
        }
        return "The certificate " + loaded.firstToExpire() + " of "
                + files.authority().getParent()
                + (left.isNegative() ? " has expired on " : " expires on ") + loaded.expiresAt()
                + ": replace the files; a restart is not necessary.";
    }

    /** When the first of the certificates expires. */
    public Instant expiresAt() {
        return current().expiresAt();
    }

    private synchronized LoadedCertificates current() {
        long nowNs = System.nanoTime();
        if (nowNs - checkedNs >= CHECK_INTERVAL_NS) {
            checkedNs = nowNs;
            reloadIfChanged();
        }
        return current;
    }

    /** Reads changed files. Files that are not valid, for example because only one was replaced so far, change nothing. */
    public synchronized void reloadIfChanged() {
        List<Object> newest = stamp(files);
        if (newest.equals(stamp)) {
            return;
        }
        stamp = newest;
        try {
            current = LoadedCertificates.load(files, names);
            LOG.info(
                    "New connections use the changed certificates of {}",
                    files.authority().getParent());
        } catch (CertificateException e) {
            LOG.warn("The previous certificates remain in use: {}", e.getMessage());
        }
    }

    /** The size and the time of change of each file. */
    private static List<Object> stamp(CertificateFiles files) {
        List<Object> stamp = new ArrayList<>();
        for (Path file : new Path[] {files.authority(), files.certificate(), files.key()}) {
            try {
                stamp.add(file == null ? 0 : List.of(Files.getLastModifiedTime(file), Files.size(file)));
            } catch (IOException e) {
                stamp.add(-1);
            }
        }
        return stamp;
    }
}
