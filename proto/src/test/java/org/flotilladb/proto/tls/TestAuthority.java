package org.flotilladb.proto.tls;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;

/** A certificate authority for tests. */
public final class TestAuthority {
    private final X509Bundle authority;

    public TestAuthority(String name) throws Exception {
        authority = new CertificateBuilder()
                .ecp256()
                .subject("CN=" + name)
                .setIsCertificateAuthority(true)
                .buildSelfSigned();
    }

    /** Writes the certificate of a node for a DNS name and 127.0.0.1. */
    public CertificateFiles node(Path directory, String host, Duration validFor) throws Exception {
        return node(directory, "node", host, validFor);
    }

    public CertificateFiles node(Path directory, String commonName, String host, Duration validFor) throws Exception {
        CertificateBuilder node = valid(validFor)
                .subject("CN=" + commonName)
                .addExtendedKeyUsageServerAuth()
                .addExtendedKeyUsageClientAuth();
        if (host.startsWith("*")) {
            // The builder accepts no wildcards.
            node.addExtensionOctetString(
                    "2.5.29.17", false, new GeneralNames(new GeneralName(GeneralName.dNSName, host)).getEncoded());
        } else {
            node.addSanDnsName(host);
        }
        write(directory, "node", host.equals("localhost") ? node.addSanIpAddress("127.0.0.1") : node);
        return CertificateFiles.ofNode(directory);
    }

    public CertificateFiles client(Path directory, String user) throws Exception {
        return client(directory, user, Duration.ofDays(100));
    }

    public CertificateFiles client(Path directory, String user, Duration validFor) throws Exception {
        write(directory, "client", valid(validFor).subject("CN=" + user).addExtendedKeyUsageClientAuth());
        return CertificateFiles.ofClient(directory);
    }

    private static CertificateBuilder valid(Duration duration) {
        Instant now = Instant.now();
        return new CertificateBuilder()
                .ecp256()
                .notBefore(now.minus(Duration.ofDays(10)))
                .notAfter(now.plus(duration));
    }

    private void write(Path directory, String name, CertificateBuilder builder) throws Exception {
        X509Bundle issued = builder.buildIssuedBy(authority);
        Files.createDirectories(directory);
        Files.writeString(directory.resolve("ca.crt"), authority.getCertificatePEM());
        Files.writeString(directory.resolve(name + ".crt"), issued.getCertificatePathPEM());
        Files.writeString(directory.resolve(name + ".key"), issued.getPrivateKeyPEM());
    }
}
