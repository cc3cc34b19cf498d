package org.flotilladb.proto.tls;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;

/**
 * The PEM files of a node or a client.
 *
 * @param authority the certificates of the authorities that this side trusts
 * @param certificate the certificate chain of this side; null for a client that logs in with a password
 * @param key the private key of this side; null without a certificate
 */
public record CertificateFiles(Path authority, Path certificate, Path key) {
    private static final String AUTHORITY = "ca.crt";

    /**
     * The files {@code ca.crt}, {@code node.crt} and {@code node.key} of a directory. The last two may be named {@code tls.crt} and {@code
     * tls.key}, as in a secret of Kubernetes.
     *
     * @throws CertificateException if a file is missing
     */
    public static CertificateFiles ofNode(Path directory) {
        return of(directory, firstPresent(directory, "node", "tls"));
    }

    /**
     * The files {@code ca.crt}, {@code client.crt} and {@code client.key} of a directory. Commands on the machine of a node may use its
     * {@code node.crt} and {@code node.key} instead. The names {@code tls.crt} and {@code tls.key} work, too.
     *
     * @throws CertificateException if a file is missing
     */
    public static CertificateFiles ofClient(Path directory) {
        return of(directory, clientFile(directory));
    }

    private static String clientFile(Path directory) {
        return firstPresent(directory, "client", "node", "tls");
    }

    /** Without any of the certificates, the error names the first. */
    private static String firstPresent(Path directory, String... names) {
        return Stream.of(names)
                .filter(name -> Files.exists(directory.resolve(name + ".crt")))
                .findFirst()
                .orElse(names[0]);
    }

    /** For a client that logs in with a password. */
    public static CertificateFiles ofAuthority(Path file) {
        return new CertificateFiles(checked(file), null, null);
    }

    private static CertificateFiles of(Path directory, String name) {
        if (!Files.isDirectory(directory)) {
            throw new CertificateException("There is no directory " + directory + " with certificates.");
        }
        return new CertificateFiles(
                checked(directory.resolve(AUTHORITY)),
                checked(directory.resolve(name + ".crt")),
                checked(directory.resolve(name + ".key")));
    }

    /** A text that changes with the content of the files, and when the certificate expires. */
    public String fingerprint(Instant now) {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            for (Path file : certificate == null ? List.of(authority) : List.of(authority, certificate, key)) {
                digest.update(Files.readAllBytes(file));
            }
            boolean hasExpired = certificate != null
                    && LoadedCertificates.certificates(certificate)
                            .get(0)
                            .getNotAfter()
                            .toInstant()
                            .isBefore(now);
            return HexFormat.of().formatHex(digest.digest()) + (hasExpired ? " expired" : "");
        } catch (IOException | NoSuchAlgorithmException e) {
            throw new CertificateException("The certificates beside " + authority + " cannot be read: " + e, e);
        }
    }

    private static Path checked(Path file) {
        if (!Files.isRegularFile(file)) {
            throw new CertificateException("The file " + file + " is missing.");
        }
        if (!Files.isReadable(file)) {
            throw new CertificateException("The file " + file + " is not readable for this user.");
        }
        return file;
    }

    /**
     * The user in the certificate of a client; empty if the file is missing, which an attempt to connect will report. A certificate without
     * a common name can only be that of a node.
     */
    public static String clientName(Path directory) {
        try {
            String name = CertificateName.of(
                    LoadedCertificates.certificates(directory.resolve(clientFile(directory) + ".crt"))
                            .get(0));
            return name == null ? CertificateName.NODE : name;
        } catch (CertificateException e) {
            return "";
        }
    }
}
