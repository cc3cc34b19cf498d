package org.flotilladb.proto.netty;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.flotilladb.proto.AccessRights;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.Handshake;
import org.flotilladb.proto.Login;
import org.flotilladb.proto.MessageHandler;
import org.flotilladb.proto.MessageTransport.Failure;
import org.flotilladb.proto.MessageTransport.ResponseHandler;
import org.flotilladb.proto.NodeStatusRequest;
import org.flotilladb.proto.NodeStatusResponse;
import org.flotilladb.proto.login.Endpoints;
import org.flotilladb.proto.login.LoginCredentials;
import org.flotilladb.proto.login.ScramServer;
import org.flotilladb.proto.login.ScramVerifier;
import org.flotilladb.proto.tls.CertificateFiles;
import org.flotilladb.proto.tls.TestAuthority;
import org.flotilladb.proto.tls.TlsCertificates;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Encrypted connections over loopback: which clients a server accepts, and the reasons that the others receive. */
@Timeout(300)
class TlsConnectionTest {
    private static final long SEED = Long.getLong("flotilla.seed", 20261223L);
    private static final Duration YEAR = Duration.ofDays(365);

    @TempDir
    Path directory;

    private final NettyThreads threads = new NettyThreads("test-tls", 2);
    private TestAuthority authority;

    @BeforeEach
    void createAuthority() throws Exception {
        authority = new TestAuthority("test authority");
    }

    @AfterEach
    void close() {
        threads.close();
    }

    @Test
    void clientLogsInWithPassword() throws Exception {
        try (NettyServer server = serve(node("localhost", YEAR))) {
            assertEquals("accepted", request(server, "localhost", clientOf(authority, "correct")));
            assertEquals("accepted", request(server, "127.0.0.1", clientOf(authority, "correct")));
            assertEquals("wrong user or password", request(server, "localhost", clientOf(authority, "wrong")));
        }
    }

    @Test
    void clientLogsInWithCertificate() throws Exception {
        try (NettyServer server = serve(node("localhost", YEAR))) {
            CertificateFiles files = authority.client(directory.resolve("client"), "SA");
            assertEquals(
                    "accepted", request(server, "localhost", new ClientSecurity(new TlsCertificates(files), null)));
            CertificateFiles foreign = new TestAuthority("foreign").client(directory.resolve("foreign"), "SA");
            ClientSecurity mixed = new ClientSecurity(
                    new TlsCertificates(new CertificateFiles(
                            directory.resolve("client/ca.crt"), foreign.certificate(), foreign.key())),
                    null);
            // The server names its authorities, and the client then sends no certificate of others.
            assertEquals("no certificate", request(server, "localhost", mixed));
        }
    }

    @Test
    void clientRejectsCertificatesOfOtherNodes() throws Exception {
        try (NettyServer server = serve(node("db1.example.com", YEAR))) {
            assertContains("for another host", request(server, "localhost", clientOf(authority, "correct")));
        }
        try (NettyServer server = serve(node("localhost", Duration.ofDays(-1)))) {
            assertContains("has expired", request(server, "localhost", clientOf(authority, "correct")));
        }
        try (NettyServer server = serve(node("localhost", YEAR))) {
            assertContains(
                    "authority that this side does not trust",
                    request(server, "localhost", clientOf(new TestAuthority("foreign"), "correct")));
        }
    }

    @Test
    void certificateOfMappedNodeMustMatchItsAdvertisedAddress() throws Exception {
        try (NettyServer server = serve(node("db1.invalid", YEAR))) {
            String port = ":" + server.address().getPort();
            ClientSecurity direct = clientOf(authority, "correct");
            ClientSecurity mapped = new ClientSecurity(
                    direct.certificates(),
                    direct.credentials(),
                    null,
                    Map.of("db1.invalid" + port, "127.0.0.1" + port, "db2.invalid" + port, "127.0.0.1" + port));
            assertEquals("accepted", request(server, "db1.invalid", mapped));
            assertContains("for another host", request(server, "db2.invalid", mapped));
        }
    }

    @Test
    void certificateForNameOfClusterServesAtEveryAddress() throws Exception {
        List<String> names = List.of("other.internal", "App.Internal.:7411");
        CertificateFiles files = authority.node(directory, "app.internal", "app.internal", YEAR);
        ClientSecurity peer = new ClientSecurity(new TlsCertificates(files, names), null);
        try (NettyServer server = serve(new ServerSecurity(peer.certificates(), new OneUser()))) {
            assertEquals("accepted", request(server, "127.0.0.1", peer));
            ClientSecurity ofOtherCluster =
                    new ClientSecurity(new TlsCertificates(files, List.of("other.internal:7411")), null);
            assertContains("for another host", request(server, "127.0.0.1", ofOtherCluster));
            CertificateFiles foreign = new TestAuthority("foreign").client(directory.resolve("foreign"), "SA");
            assertContains(
                    "authority that this side does not trust",
                    request(server, "127.0.0.1", new ClientSecurity(new TlsCertificates(foreign, names), null)));
        }
    }

    @Test
    void wildcardServesNameOfClusterButIdentifiesNoNode() throws Exception {
        TlsCertificates certificates = new TlsCertificates(
                authority.node(directory, "web", "*.app.internal", YEAR), List.of("db.app.internal"));
        try (NettyServer server = serve(new ServerSecurity(certificates, new OneUser()))) {
            assertEquals("no certificate", request(server, "127.0.0.1", new ClientSecurity(certificates, null)));
        }
    }

    @Test
    void bothAuthoritiesAreTrustedDuringRotation() throws Exception {
        CertificateFiles old = authority.node(directory.resolve("old"), "localhost", YEAR);
        CertificateFiles next = new TestAuthority("test authority").node(directory.resolve("next"), "localhost", YEAR);
        String both = Files.readString(old.authority()) + Files.readString(next.authority());
        List<TlsCertificates> sides = new ArrayList<>();
        for (CertificateFiles files : List.of(old, next)) {
            Files.writeString(files.authority(), both);
            sides.add(new TlsCertificates(files));
        }
        for (int i = 0; i < 2; i++) {
            try (NettyServer server = serve(new ServerSecurity(sides.get(i), new OneUser()))) {
                assertEquals("accepted", request(server, "localhost", new ClientSecurity(sides.get(1 - i), null)));
            }
        }
    }

    @Test
    void serverRejectsExpiredClientCertificate() throws Exception {
        try (NettyServer server = serve(node("localhost", YEAR))) {
            CertificateFiles expired = authority.client(directory.resolve("client"), "SA", Duration.ofDays(-1));
            String outcome = request(server, "localhost", new ClientSecurity(new TlsCertificates(expired), null));
            // In TLS 1.3 the alert follows the handshake, so the client may see only the end of the connection.
            assertNotEquals("accepted", outcome);
        }
    }

    @Test
    void bothSidesNameMissingEncryption() throws Exception {
        try (NettyServer server = serve(node("localhost", YEAR))) {
            assertContains("this node uses TLS: add ;CERTS=DIR", request(server, "localhost", ClientSecurity.NONE));
        }
        try (NettyServer server = serve(ServerSecurity.NONE)) {
            assertContains("does not use TLS", request(server, "localhost", clientOf(authority, "correct")));
        }
    }

    @Test
    void changedCertificatesApplyToNewConnections() throws Exception {
        TlsCertificates certificates = new TlsCertificates(authority.node(directory, "other.example.com", YEAR));
        try (NettyServer server = serve(new ServerSecurity(certificates, new OneUser()))) {
            assertContains("for another host", request(server, "localhost", clientOf(authority, "correct")));
            authority.node(directory, "localhost", YEAR);
            certificates.reloadIfChanged();
            assertEquals("accepted", request(server, "localhost", clientOf(authority, "correct")));
        }
    }

    @Test
    @Tag("heavy")
    void invalidDataEndsOnlyItsConnection() throws Exception {
        SplittableRandom random = new SplittableRandom(SEED);
        try (NettyServer server = serve(node("localhost", YEAR))) {
            for (int i = 0; i < 100; i++) {
                byte[] bytes = new byte[1 + random.nextInt(5000)];
                random.nextBytes(bytes);
                // Every second connection looks like the start of TLS.
                bytes[0] = i % 2 == 0 ? 22 : bytes[0];
                try (Socket socket = new Socket("127.0.0.1", server.address().getPort())) {
                    socket.getOutputStream().write(bytes);
                } catch (IOException e) {
                    // The server has closed the connection before the client had sent everything.
                }
            }
            assertEquals("accepted", request(server, "localhost", clientOf(authority, "correct")), "seed " + SEED);
        }
    }

    @Test
    void serverLimitsConnectionsWithoutLogin() throws Exception {
        try (NettyServer server = serve(node("localhost", YEAR))) {
            List<Socket> silent = new ArrayList<>();
            for (int i = 0; i < 200; i++) {
                silent.add(new Socket("127.0.0.1", server.address().getPort()));
            }
            try (Socket tooMany = new Socket("127.0.0.1", server.address().getPort())) {
                assertEquals(-1, tooMany.getInputStream().read());
            }
            for (Socket one : silent) {
                one.close();
            }
            String outcome = "";
            for (int i = 0; i < 100 && !outcome.equals("accepted"); i++) {
                outcome = request(server, "localhost", clientOf(authority, "correct"));
            }
            assertEquals("accepted", outcome);
        }
    }

    private ServerSecurity node(String host, Duration validFor) throws Exception {
        return new ServerSecurity(new TlsCertificates(authority.node(directory, host, validFor)), new OneUser());
    }

    private ClientSecurity clientOf(TestAuthority trusted, String password) throws Exception {
        CertificateFiles files = trusted.client(directory.resolve("trusted"), "unused");
        return new ClientSecurity(
                new TlsCertificates(CertificateFiles.ofAuthority(files.authority())),
                new LoginCredentials("main", "SA", password, new byte[0]));
    }

    private NettyServer serve(ServerSecurity security) throws IOException {
        return NettyServer.bind(
                threads,
                new InetSocketAddress(InetAddress.getByName("127.0.0.1"), 0),
                HandshakePolicy.CLIENT,
                security,
                new StatusHandler());
    }

    /** Returns "accepted", or the reason of the failure. */
    private String request(NettyServer server, String host, ClientSecurity security) throws Exception {
        Envelope status = Envelope.newBuilder()
                .setStatusRequest(NodeStatusRequest.getDefaultInstance())
                .build();
        CompletableFuture<String> outcome = new CompletableFuture<>();
        try (NettyTransport transport = new NettyTransport(threads, HandshakePolicy.CLIENT, security, () -> {})) {
            transport.request(host + ":" + server.address().getPort(), status, 30_000, new ResponseHandler() {
                @Override
                public void onResponse(Envelope response) {
                    outcome.complete("accepted");
                }

                @Override
                public void onFailure(Failure failure) {
                    outcome.complete(failure.message());
                }
            });
            return outcome.get(30, TimeUnit.SECONDS);
        }
    }

    private static void assertContains(String part, String message) {
        assertTrue(message.contains(part), message);
    }

    private static final class StatusHandler implements MessageHandler {
        @Override
        public void onMessage(Envelope message) {}

        @Override
        public void onRequest(Envelope request, Responder responder) {
            responder.respond(Envelope.newBuilder()
                    .setStatusResponse(NodeStatusResponse.getDefaultInstance())
                    .build());
        }
    }

    /** Knows nodes, and the user SA by password or by certificate. */
    private static final class OneUser implements ConnectionAuthenticator {
        private static final ScramVerifier VERIFIER = ScramVerifier.of("correct", new byte[16]);

        @Override
        public Dialog begin(Handshake remote, String certificateName, Endpoints endpoints) {
            return new Dialog() {
                private ScramServer scram;

                @Override
                public void next(Login step, Consumer<Outcome> answer) {
                    if (scram != null) {
                        String last = scram.finish(step.getScram());
                        answer.accept(
                                last == null
                                        ? Outcome.rejected("wrong user or password")
                                        : Outcome.accepted(complete(last), AccessRights.ALL));
                    } else if (step.getScram().isEmpty()) {
                        answer.accept(
                                "SA".equals(certificateName) || "node".equals(certificateName)
                                        ? Outcome.accepted(complete(""), AccessRights.ALL)
                                        : Outcome.rejected("no certificate"));
                    } else {
                        scram = assertInstanceOf(
                                ScramServer.class, ScramServer.begin(VERIFIER, step.getScram(), "server"));
                        answer.accept(Outcome.next(Login.newBuilder()
                                .setScram(scram.firstMessage())
                                .build()));
                    }
                }
            };
        }

        private static Login complete(String scram) {
            return Login.newBuilder().setScram(scram).setComplete(true).build();
        }
    }
}
