package org.flotilladb.server.cli.certs;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Date;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.flotilladb.server.cli.common.CliException;

/** The certificate authority of a cluster: {@code ca.crt} and {@code ca.key} in a directory. */
final class CertificateAuthority {
    static final String CERTIFICATE_FILE = "ca.crt";
    private static final String KEY_FILE = "ca.key";
    private static final int YEARS = 10;
    private static final int SERIAL_NUMBER_BITS = 127;
    /** Certificates are valid this long before they are made, for machines whose clocks are behind. */
    private static final Duration CLOCK_TOLERANCE = Duration.ofHours(1);

    private final Clock clock;
    private final SecureRandom random;
    private final X509Certificate certificate;
    private final PrivateKey key;

    private CertificateAuthority(Clock clock, SecureRandom random, X509Certificate certificate, PrivateKey key) {
        this.clock = clock;
        this.random = random;
        this.certificate = certificate;
        this.key = key;
    }

    /** Reads the authority from its directory, or creates it if both files are missing. */
    static CertificateAuthority open(Path directory, Clock clock, SecureRandom random)
            throws IOException, GeneralSecurityException {
        Path certificateFile = directory.resolve(CERTIFICATE_FILE);
        Path keyFile = directory.resolve(KEY_FILE);
        if (Files.notExists(certificateFile) && Files.notExists(keyFile)) {
            CertificateAuthority created = create(clock, random);
            PemFiles.write(keyFile, created.key, false);
            PemFiles.write(certificateFile, created.certificate, false);
            return created;
        }
        for (Path file : new Path[] {certificateFile, keyFile}) {
            if (Files.notExists(file)) {
                throw new CliException(file + " is missing: restore it from a copy, or use a new directory for a new"
                        + " certificate authority");
            }
        }
        X509Certificate certificate = PemFiles.readCertificate(certificateFile);
        PrivateKey key = PemFiles.readKey(keyFile, certificate.getPublicKey());
        CertificateAuthority existing = new CertificateAuthority(clock, random, certificate, key);
        existing.check(certificateFile, keyFile);
        return existing;
    }

    private static CertificateAuthority create(Clock clock, SecureRandom random)
            throws IOException, GeneralSecurityException {
        KeyPair pair = generateKeys(random);
        Instant now = clock.instant();
        X500Name name = name("Flotilla CA");
        X509v3CertificateBuilder builder = new JcaX509v3CertificateBuilder(
                name,
                serialNumber(random),
                Date.from(now.minus(CLOCK_TOLERANCE)),
                Date.from(now.atOffset(ZoneOffset.UTC).plusYears(YEARS).toInstant()),
                name,
                pair.getPublic());
        JcaX509ExtensionUtils extensions = new JcaX509ExtensionUtils();
        builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(0));
        builder.addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
        builder.addExtension(
                Extension.subjectKeyIdentifier, false, extensions.createSubjectKeyIdentifier(pair.getPublic()));
        return new CertificateAuthority(clock, random, sign(builder, pair.getPrivate()), pair.getPrivate());
    }

    private void check(Path certificateFile, Path keyFile) throws GeneralSecurityException {
        if (certificate.getBasicConstraints() < 0) {
            throw new CliException(certificateFile + " is not the certificate of a certificate authority");
        }
        Instant end = certificate.getNotAfter().toInstant();
        if (end.isBefore(clock.instant())) {
            throw new CliException(certificateFile + " has expired on "
                    + end.atOffset(ZoneOffset.UTC).toLocalDate()
                    + ": use a new directory for a new certificate authority");
        }
        X509v3CertificateBuilder trial = builder(certificate.getPublicKey(), name("trial"), end);
        if (!isSignerOf(sign(trial, key))) {
            throw new CliException(keyFile + " is not the key of " + certificateFile + ": restore both from a copy");
        }
    }

    X509Certificate certificate() {
        return certificate;
    }

    boolean isSignerOf(X509Certificate other) {
        try {
            other.verify(certificate.getPublicKey());
            return true;
        } catch (GeneralSecurityException e) {
            return false;
        }
    }

    static KeyPair generateKeys(SecureRandom random) throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"), random);
        return generator.generateKeyPair();
    }

    /** Signs a certificate that is valid for some days, but not longer than the authority itself. */
    X509Certificate issue(CertificateRequest request, PublicKey publicKey, int days)
            throws IOException, GeneralSecurityException {
        Instant end = clock.instant().plus(Duration.ofDays(days));
        Instant last = certificate.getNotAfter().toInstant();
        X509v3CertificateBuilder builder =
                builder(publicKey, name(request.commonName()), end.isBefore(last) ? end : last);
        JcaX509ExtensionUtils extensions = new JcaX509ExtensionUtils();
        builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(false));
        builder.addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature));
        builder.addExtension(
                Extension.extendedKeyUsage,
                false,
                new ExtendedKeyUsage(
                        request.isNode()
                                ? new KeyPurposeId[] {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth}
                                : new KeyPurposeId[] {KeyPurposeId.id_kp_clientAuth}));
        if (request.isNode()) {
            builder.addExtension(Extension.subjectAlternativeName, false, alternativeNames(request));
        }
        builder.addExtension(Extension.subjectKeyIdentifier, false, extensions.createSubjectKeyIdentifier(publicKey));
        builder.addExtension(
                Extension.authorityKeyIdentifier, false, extensions.createAuthorityKeyIdentifier(certificate));
        return sign(builder, key);
    }

    private static GeneralNames alternativeNames(CertificateRequest request) {
        return new GeneralNames(request.hosts().stream()
                .map(host ->
                        new GeneralName(HostNames.isAddress(host) ? GeneralName.iPAddress : GeneralName.dNSName, host))
                .toArray(GeneralName[]::new));
    }

    private X509v3CertificateBuilder builder(PublicKey publicKey, X500Name subject, Instant end) {
        return new JcaX509v3CertificateBuilder(
                certificate,
                serialNumber(random),
                Date.from(clock.instant().minus(CLOCK_TOLERANCE)),
                Date.from(end),
                subject,
                publicKey);
    }

    private static X500Name name(String commonName) {
        return new X500NameBuilder(BCStyle.INSTANCE)
                .addRDN(BCStyle.CN, commonName)
                .build();
    }

    private static BigInteger serialNumber(SecureRandom random) {
        return new BigInteger(SERIAL_NUMBER_BITS, random).setBit(SERIAL_NUMBER_BITS);
    }

    private static X509Certificate sign(X509v3CertificateBuilder builder, PrivateKey key)
            throws GeneralSecurityException {
        try {
            String algorithm = key.getAlgorithm().equals("RSA") ? "SHA256withRSA" : "SHA256withECDSA";
            return new JcaX509CertificateConverter()
                    .getCertificate(builder.build(new JcaContentSignerBuilder(algorithm).build(key)));
        } catch (OperatorCreationException e) {
            throw new GeneralSecurityException(e);
        }
    }
}
