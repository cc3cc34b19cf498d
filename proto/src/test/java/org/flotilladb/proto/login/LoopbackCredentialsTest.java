package org.flotilladb.proto.login;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import org.flotilladb.proto.Login;
import org.flotilladb.proto.LoginKey;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Whom a node or a client without TLS believes. */
class LoopbackCredentialsTest {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    /** No such connection exists, so its owner is unknown. */
    private static final Endpoints UNKNOWN =
            new Endpoints(new InetSocketAddress(LOOPBACK, 1), new InetSocketAddress(LOOPBACK, 2));

    private static final Login COMPLETE =
            Login.newBuilder().setComplete(true).setRequired(true).build();

    private AccountSecret secret;
    private LoopbackCredentials client;

    @BeforeEach
    void createSecret(@TempDir Path folder) throws Exception {
        secret = AccountSecret.of(folder.resolve("secret").toString());
        secret.readOrCreate();
        client = LoopbackCredentials.ofClient(secret, "main", "SA", salt -> new byte[32], false);
    }

    @Test
    void clientBelievesNoListenerThatCannotSign() {
        ClientLogin login = client.begin(UNKNOWN);
        assertFalse(login.accepts(COMPLETE));
        assertNull(login.next(Login.newBuilder().setWantsPasswordHash(true).build()));

        Login answer = login.next(node(login).challenge(LoginKey.KEY_SECRET, new byte[32], new byte[1]));
        assertNull(login.verify(answer));
        assertFalse(login.accepts(COMPLETE));
    }

    @Test
    void clientDemandsLoginOnceItsClusterHas() throws Exception {
        assertTrue(client.begin(UNKNOWN).trustsNode(false));

        ClientLogin login = client.begin(UNKNOWN);
        BoundScram node = node(login);
        String signature = node.finish(login.next(node.challenge(LoginKey.KEY_SECRET, secret.read(), new byte[1])));
        ByteString sealKey = login.verify(Login.newBuilder().setScram(signature).build());
        assertNotNull(sealKey);
        assertTrue(sealKey.isEmpty(), "a direct connection needs no seal");
        assertTrue(login.accepts(COMPLETE));

        assertFalse(client.begin(UNKNOWN).trustsNode(false));
    }

    @Test
    void nodeBelievesNoRejectionWithoutLoginAfterTheUpgrade() {
        assertTrue(LoopbackCredentials.ofNode(secret, () -> true).begin(UNKNOWN).trustsNode(true));
        assertFalse(
                LoopbackCredentials.ofNode(secret, () -> false).begin(UNKNOWN).trustsNode(true));
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    @EnabledIfSystemProperty(
            named = "user.name",
            matches = "root",
            disabledReason = "it starts a process as another user")
    void clientDistrustsSocketOfAnotherAccountUnlessInsecure() throws Exception {
        try (ServerSocket server = new ServerSocket(0, 1, LOOPBACK)) {
            String connect = "exec 3<>/dev/tcp/127.0.0.1/" + server.getLocalPort() + "; read -r";
            Process other = new ProcessBuilder("setpriv", "--reuid", "65534", "bash", "-c", connect).start();
            try (Socket socket = server.accept()) {
                Endpoints endpoints =
                        new Endpoints((InetSocketAddress) socket.getLocalSocketAddress(), (InetSocketAddress)
                                socket.getRemoteSocketAddress());
                assertFalse(client.begin(endpoints).trustsNode(false));
                assertTrue(LoopbackCredentials.ofClient(secret, "main", "", null, true)
                        .begin(endpoints)
                        .trustsNode(false));

                other.destroy();
                other.waitFor();
                assertFalse(client.begin(endpoints).trustsNode(false), "a closed socket is not one of root");
            } finally {
                other.destroy();
            }
        }
    }

    private static BoundScram node(ClientLogin login) {
        return new BoundScram(login.first(), new Endpoints(UNKNOWN.other(), UNKNOWN.own()));
    }
}
