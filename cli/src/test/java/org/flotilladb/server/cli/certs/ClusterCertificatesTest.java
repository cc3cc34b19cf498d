package org.flotilladb.server.cli.certs;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.CertPathValidator;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Date;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.UsageException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(300)
class ClusterCertificatesTest {
    private static final String NODE = "db1.example.com,10.0.0.5,2001:db8::7,bücher.example";
    private static final String SERVER_USE = "1.3.6.1.5.5.7.3.1";
    private static final String CLIENT_USE = "1.3.6.1.5.5.7.3.2";

    @TempDir
    private Path folder;

    private Instant now = Instant.now();

    @Test
    void certificatesAreIssuedAndRenewedOnWindows() throws Exception {
        try (FileSystem windows = Jimfs.newFileSystem(Configuration.windows())) {
            folder = windows.getPath("C:\\certs");
            issue(365, false, NODE);
            issue(365, true, NODE);
            read("db1.example.com/node.crt").verify(read("ca.crt").getPublicKey());
        }
    }

    @Test
    void certificatesPassPkixValidation() throws Exception {
        issue(365, false, NODE);
        for (String file : List.of("db1.example.com/node.crt", "client-ANN/client.crt")) {
            PKIXParameters parameters = new PKIXParameters(Set.of(new TrustAnchor(read("ca.crt"), null)));
            parameters.setRevocationEnabled(false);
            CertPathValidator.getInstance("PKIX")
                    .validate(
                            CertificateFactory.getInstance("X.509").generateCertPath(List.of(read(file))), parameters);
        }
    }

    @Test
    void nodeIsServerAndClientAndUserIsClientOnly() throws Exception {
        issue(365, false, NODE);
        X509Certificate node = read("db1.example.com/node.crt");
        assertEquals("CN=node", node.getSubjectX500Principal().getName());
        assertEquals(List.of(SERVER_USE, CLIENT_USE), node.getExtendedKeyUsage());
        assertEquals(
                List.of(
                        "db1.example.com",
                        "10.0.0.5",
                        "2001:db8:0:0:0:0:0:7",
                        "xn--bcher-kva.example",
                        "localhost",
                        "127.0.0.1",
                        "0:0:0:0:0:0:0:1"),
                node.getSubjectAlternativeNames().stream()
                        .map(name -> name.get(1))
                        .toList());
        X509Certificate user = read("client-ANN/client.crt");
        assertEquals("CN=ANN", user.getSubjectX500Principal().getName());
        assertEquals(List.of(CLIENT_USE), user.getExtendedKeyUsage());
        for (X509Certificate each : List.of(node, user)) {
            assertEquals(-1, each.getBasicConstraints());
            assertEquals(
                    now.plusSeconds(365L * 24 * 3600).getEpochSecond(),
                    end(each).getEpochSecond());
        }
        assertEquals(0, read("ca.crt").getBasicConstraints());
        assertEquals(
                now.atOffset(ZoneOffset.UTC).plusYears(10).toEpochSecond(),
                end(read("ca.crt")).getEpochSecond());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"db1.example.com", "10.0.0.5", "2001:db8::7", "bücher.example", "localhost", "127.0.0.1", "::1"})
    @Tag("heavy")
    void tlsHandshakeAcceptsEachNameOfNode(String name) throws Exception {
        issue(365, false, NODE);
        assertEquals("CN=ANN", handshake("client-ANN/client", name));
        assertEquals("CN=node", handshake("db1.example.com/node", name));
    }

    @Test
    void tlsHandshakeRejectsOtherNamesAndOtherAuthorities() throws Exception {
        issue(365, false, NODE);
        assertThrows(SSLException.class, () -> handshake("client-ANN/client", "db2.example.com"));
        Path first = folder;
        folder = Files.createDirectory(first.resolve("other"));
        issue(365, false, NODE);
        Files.copy(folder.resolve("client-ANN/client.crt"), first.resolve("stranger.crt"));
        Files.copy(folder.resolve("client-ANN/client.key"), first.resolve("stranger.key"));
        folder = first;
        assertThrows(Exception.class, () -> handshake("stranger", "db1.example.com"));
    }

    /** Connects over loopback with mutual TLS. Returns the client's subject as the server sees it. */
    private String handshake(String client, String expectedHost) throws Exception {
        SslContext server = SslContextBuilder.forServer(
                        file("db1.example.com/node.crt"), file("db1.example.com/node.key"))
                .sslProvider(SslProvider.JDK)
                .trustManager(file("db1.example.com/ca.crt"))
                .clientAuth(ClientAuth.REQUIRE)
                .build();
        SslContext ours = SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .trustManager(file("ca.crt"))
                .keyManager(file(client + ".crt"), file(client + ".key"))
                .build();
        try (SSLServerSocket listener = (SSLServerSocket) ((JdkSslContext) server)
                .context()
                .getServerSocketFactory()
                .createServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            listener.setNeedClientAuth(true);
            CompletableFuture<String> subject = CompletableFuture.supplyAsync(() -> {
                try (SSLSocket accepted = (SSLSocket) listener.accept()) {
                    String name = accepted.getSession().getPeerPrincipal().getName();
                    accepted.getOutputStream().write(1);
                    return name;
                } catch (java.io.IOException e) {
                    throw new java.io.UncheckedIOException(e);
                }
            });
            try (Socket plain = new Socket(listener.getInetAddress(), listener.getLocalPort());
                    SSLSocket socket = (SSLSocket) ((JdkSslContext) ours)
                            .context()
                            .getSocketFactory()
                            .createSocket(plain, expectedHost, listener.getLocalPort(), true)) {
                SSLParameters parameters = socket.getSSLParameters();
                parameters.setEndpointIdentificationAlgorithm("HTTPS");
                socket.setSSLParameters(parameters);
                socket.startHandshake();
                assertEquals(1, socket.getInputStream().read());
            }
            return subject.get();
        }
    }

    @Test
    void onlyOwnerCanReadKeysAndDirectories() throws Exception {
        folder = folder.resolve("new/certs");
        issue(365, false, NODE);
        for (String directory : List.of("", "db1.example.com", "client-ANN")) {
            assertEquals("rwx------", mode(directory));
        }
        for (String key : List.of("ca.key", "db1.example.com/node.key", "client-ANN/client.key")) {
            assertEquals("rw-------", mode(key));
        }
        assertArrayEquals(bytes("ca.crt"), bytes("db1.example.com/ca.crt"));
        assertArrayEquals(bytes("ca.crt"), bytes("client-ANN/ca.crt"));
        try (var files = Files.walk(folder)) {
            assertEquals(8, files.filter(Files::isRegularFile).count(), "temporary files remain");
        }
    }

    @Test
    void existingCertificatesAreKept() throws Exception {
        assertTrue(issue(365, false, NODE).stream().allMatch(ClusterCertificates.Result::created));
        byte[] certificate = bytes("db1.example.com/node.crt");
        byte[] key = bytes("db1.example.com/node.key");
        List<ClusterCertificates.Result> again = issue(30, false, NODE, "db2.example.com");
        assertEquals(
                List.of(false, true, false),
                again.stream().map(ClusterCertificates.Result::created).toList());
        assertArrayEquals(certificate, bytes("db1.example.com/node.crt"));
        assertArrayEquals(key, bytes("db1.example.com/node.key"));
    }

    @Test
    void renewReplacesCertificatesAndKeepsAuthority() throws Exception {
        issue(365, false, NODE);
        byte[] authority = bytes("ca.crt");
        byte[] authorityKey = bytes("ca.key");
        X509Certificate before = read("db1.example.com/node.crt");
        issue(700, true, NODE);
        assertArrayEquals(authority, bytes("ca.crt"));
        assertArrayEquals(authorityKey, bytes("ca.key"));
        X509Certificate after = read("db1.example.com/node.crt");
        assertNotEquals(before.getSerialNumber(), after.getSerialNumber());
        assertNotEquals(before.getPublicKey(), after.getPublicKey());
        assertTrue(end(after).isAfter(end(before)));
        assertEquals("CN=ANN", handshake("client-ANN/client", "db1.example.com"));
    }

    @Test
    void certificatesEndWithTheirAuthority() throws Exception {
        issue(365, false, NODE);
        now = end(read("ca.crt")).minusSeconds(3600);
        issue(365, true, NODE);
        assertEquals(end(read("ca.crt")), end(read("db1.example.com/node.crt")));
        now = now.plusSeconds(7200);
        assertFails("ca.crt has expired on ", true, NODE);
    }

    @Test
    void unsuitableCertificateIsReportedAndKept() throws Exception {
        issue(365, false, NODE);
        assertFails("node.crt has other names or addresses: add --renew", false, "db2", "db1.example.com");
        assertFalse(Files.exists(folder.resolve("db2")));
        now = now.plusSeconds(400L * 24 * 3600);
        assertFails("node.crt has expired on ", false, NODE);
        Files.delete(folder.resolve("db1.example.com/node.key"));
        assertFails("node.key is missing: add --renew", false, NODE);
        issue(365, true, NODE);
        assertDoesNotThrow(() -> read("db1.example.com/node.crt").checkValidity(Date.from(now)));
    }

    @Test
    void damagedAuthorityIsReported() throws Exception {
        issue(365, false, NODE);
        byte[] certificate = bytes("ca.crt");
        byte[] key = bytes("ca.key");
        for (String garbage : List.of(
                "",
                "garbage",
                "-----BEGIN PRIVATE KEY-----\n?\n-----END PRIVATE KEY-----\n",
                "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n")) {
            Files.writeString(folder.resolve("ca.crt"), garbage);
            assertFails("ca.crt contains no certificate in PEM format", true, NODE);
            Files.write(folder.resolve("ca.crt"), certificate);
            Files.writeString(folder.resolve("ca.key"), garbage);
            assertFails("ca.key contains no PRIVATE KEY in PEM format", true, NODE);
            Files.write(folder.resolve("ca.key"), key);
        }
        Files.write(folder.resolve("ca.key"), bytes("db1.example.com/node.key"));
        assertFails("ca.key is not the key of ", true, NODE);
        Files.write(folder.resolve("ca.crt"), bytes("db1.example.com/node.crt"));
        assertFails("ca.crt is not the certificate of a certificate authority", true, NODE);
        Files.delete(folder.resolve("ca.key"));
        assertFails("ca.key is missing: restore it", true, NODE);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "DB1.Example.com.   | db1.example.com",
                "[2001:DB8::1]      | 2001:db8:0:0:0:0:0:1",
                "::ffff:10.0.0.5    | 10.0.0.5",
                "船.example          | xn--3d1a.example",
                "3com.example       | 3com.example"
            })
    void hostIsNormalized(String host, String expected) {
        assertEquals(expected, HostNames.normalize(host));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                " ",
                ",",
                "db1,",
                "db1:7411",
                "10.0.0.5:7411",
                "[::1]:7411",
                "10.0.0.256",
                "10.0.0",
                "1",
                "fe80::1%eth0",
                "::1::",
                ":",
                "x:y",
                "a..b",
                ".",
                "..",
                "../x",
                "a/b",
                "a b",
                "-a",
                "a_b",
                "a／b",
                "*.example.com",
                "http://db1"
            })
    void invalidHostIsRejected(String host) {
        UsageException e = assertThrows(UsageException.class, () -> CertificateRequest.forNode(host));
        assertTrue(e.getMessage().contains("is neither a host name nor an IP address"), e.getMessage());
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " ", "a/b", "a\\b", "a\nb", "node", "NODE"})
    void invalidUserIsRejected(String user) {
        assertThrows(UsageException.class, () -> CertificateRequest.forUser(user));
        assertThrows(UsageException.class, () -> CertificateRequest.forUser("x".repeat(65)));
    }

    private List<ClusterCertificates.Result> issue(int days, boolean renew, String... hosts) throws Exception {
        List<CertificateRequest> requests = new java.util.ArrayList<>();
        for (String host : hosts) {
            requests.add(CertificateRequest.forNode(host));
        }
        requests.add(CertificateRequest.forUser("ANN"));
        return new ClusterCertificates(folder, Clock.fixed(now, ZoneOffset.UTC)).issue(requests, days, renew);
    }

    private void assertFails(String message, boolean renew, String... hosts) {
        CliException e = assertThrows(CliException.class, () -> issue(365, renew, hosts));
        assertTrue(e.getMessage().contains(message), e.getMessage());
    }

    private X509Certificate read(String name) throws Exception {
        return PemFiles.readCertificate(folder.resolve(name));
    }

    private static Instant end(X509Certificate certificate) {
        return certificate.getNotAfter().toInstant();
    }

    private byte[] bytes(String name) throws Exception {
        return Files.readAllBytes(folder.resolve(name));
    }

    private java.io.File file(String name) {
        return folder.resolve(name).toFile();
    }

    private String mode(String name) throws Exception {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(folder.resolve(name)));
    }
}
