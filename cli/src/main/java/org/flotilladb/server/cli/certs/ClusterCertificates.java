package org.flotilladb.server.cli.certs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.flotilladb.server.cli.common.CliException;

/**
 * The directory with the certificates of a cluster: the files of the certificate authority, and one directory for each
 * node and user, which is copied to its machine. For one thread.
 */
public final class ClusterCertificates {
    private final Path root;
    private final Clock clock;
    private final SecureRandom random = new SecureRandom();

    public ClusterCertificates(Path root, Clock clock) {
        this.root = root;
        this.clock = clock;
    }

    /**
     * A directory for one machine.
     *
     * @param created whether this command made its certificate
     * @param existed whether it had one before
     */
    public record Result(
            CertificateRequest request, Path directory, boolean created, boolean existed, Instant validUntil) {}

    /**
     * Creates the missing certificates, and the certificate authority if it is missing. Issues
     * nothing if an existing certificate does not fit.
     *
     * @param renew whether existing certificates and their keys are replaced
     */
    public List<Result> issue(List<CertificateRequest> requests, int days, boolean renew)
            throws IOException, GeneralSecurityException {
        PemFiles.createDirectory(root);
        CertificateAuthority authority = CertificateAuthority.open(root, clock, random);
        List<Result> existing = new ArrayList<>();
        for (CertificateRequest request : requests) {
            existing.add(renew ? null : existing(request, authority));
        }
        List<Result> results = new ArrayList<>();
        for (int i = 0; i < requests.size(); i++) {
            Result known = existing.get(i);
            results.add(known != null ? known : create(requests.get(i), authority, days, renew));
        }
        return results;
    }

    private Result create(CertificateRequest request, CertificateAuthority authority, int days, boolean renew)
            throws IOException, GeneralSecurityException {
        Path directory = root.resolve(request.directory());
        boolean existed = Files.exists(certificateFile(request));
        PemFiles.createDirectory(directory);
        KeyPair keys = CertificateAuthority.generateKeys(random);
        X509Certificate certificate = authority.issue(request, keys.getPublic(), days);
        PemFiles.write(directory.resolve(CertificateAuthority.CERTIFICATE_FILE), authority.certificate(), true);
        PemFiles.write(keyFile(request), keys.getPrivate(), renew);
        PemFiles.write(certificateFile(request), certificate, renew);
        return new Result(
                request, directory, true, existed, certificate.getNotAfter().toInstant());
    }

    /** Returns null if there is no certificate yet. */
    private Result existing(CertificateRequest request, CertificateAuthority authority)
            throws IOException, GeneralSecurityException {
        Path file = certificateFile(request);
        Path key = keyFile(request);
        if (Files.notExists(file) && Files.notExists(key)) {
            return null;
        }
        for (Path each : List.of(file, key)) {
            if (Files.notExists(each)) {
                throw unsuitable(each + " is missing");
            }
        }
        X509Certificate certificate = PemFiles.readCertificate(file);
        Instant end = certificate.getNotAfter().toInstant();
        if (!authority.isSignerOf(certificate)) {
            throw unsuitable(file + " was signed by another certificate authority");
        } else if (end.isBefore(clock.instant())) {
            throw unsuitable(
                    file + " has expired on " + end.atOffset(ZoneOffset.UTC).toLocalDate());
        } else if (!hosts(certificate).equals(Set.copyOf(request.hosts()))) {
            throw unsuitable(file + " has other names or addresses");
        }
        return new Result(request, file.getParent(), false, true, end);
    }

    private static Set<String> hosts(X509Certificate certificate) throws GeneralSecurityException {
        Collection<List<?>> names = certificate.getSubjectAlternativeNames();
        return names == null
                ? Set.of()
                : names.stream().map(name -> String.valueOf(name.get(1))).collect(Collectors.toSet());
    }

    private static CliException unsuitable(String problem) {
        return new CliException(problem + ": add --renew to make a new certificate and key");
    }

    private Path certificateFile(CertificateRequest request) {
        return root.resolve(request.directory()).resolve(request.fileName() + ".crt");
    }

    private Path keyFile(CertificateRequest request) {
        return root.resolve(request.directory()).resolve(request.fileName() + ".key");
    }
}
