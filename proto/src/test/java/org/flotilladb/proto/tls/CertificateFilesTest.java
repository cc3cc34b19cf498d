package org.flotilladb.proto.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Certificates and keys as other tools issue them. */
class CertificateFilesTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource({"rsa2048, RSA", "ecp256, EC", "ecp384, EC"})
    void secretOfKubernetesMayHavePkcs1OrSec1Key(CertificateBuilder.Algorithm algorithm, String label)
            throws Exception {
        X509Bundle issued = issue(algorithm, "CN=node");
        writeKey(label, issued);
        new TlsCertificates(CertificateFiles.ofNode(directory));
        assertEquals(CertificateFiles.ofNode(directory), CertificateFiles.ofClient(directory));

        issue(CertificateBuilder.Algorithm.ecp256, "CN=node");
        assertRejected("does not belong to");
    }

    @Test
    void keyWithPasswordIsRejectedWithRemedy() throws Exception {
        issue(CertificateBuilder.Algorithm.ecp256, "CN=node");
        Files.writeString(directory.resolve("tls.key"), pem("EC PRIVATE KEY", "Proc-Type: 4,ENCRYPTED\n\nAAAA"));
        assertRejected("has a password: remove it with openssl");
        Files.writeString(directory.resolve("tls.key"), pem("EC PRIVATE KEY", "AAAA"));
        assertRejected("is damaged");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "CN=alice,CN=Users,DC=example,DC=com | alice",
                "CN=alice,CN=node                    | alice",
                "OU=x,UID=7+CN=alice,CN=Users        | alice"
            })
    void mostSpecificCommonNameIsTheUser(String subject, String user) throws Exception {
        issue(CertificateBuilder.Algorithm.ecp256, subject);
        assertEquals(user, CertificateFiles.clientName(directory));
    }

    private X509Bundle issue(CertificateBuilder.Algorithm algorithm, String subject) throws Exception {
        X509Bundle issued = new CertificateBuilder()
                .algorithm(algorithm)
                .subject(subject)
                .setIsCertificateAuthority(true)
                .buildSelfSigned();
        Files.writeString(directory.resolve("ca.crt"), issued.getCertificatePEM());
        Files.writeString(directory.resolve("tls.crt"), issued.getCertificatePEM());
        return issued;
    }

    /** {@code openssl ecparam -genkey} writes the parameters before the key. */
    private void writeKey(String label, X509Bundle issued) throws Exception {
        byte[] key = PrivateKeyInfo.getInstance(issued.getKeyPair().getPrivate().getEncoded())
                .getPrivateKey()
                .getOctets();
        Files.writeString(
                directory.resolve("tls.key"),
                pem("EC PARAMETERS", "BggqhkjOPQMBBw==")
                        + pem(label + " PRIVATE KEY", Base64.getMimeEncoder().encodeToString(key)));
    }

    private static String pem(String label, String content) {
        return "-----BEGIN " + label + "-----\n" + content + "\n-----END " + label + "-----\n";
    }

    private void assertRejected(String reason) {
        String message = assertThrows(
                        CertificateException.class, () -> new TlsCertificates(CertificateFiles.ofNode(directory)))
                .getMessage();
        assertTrue(message.contains(reason), message);
    }
}
