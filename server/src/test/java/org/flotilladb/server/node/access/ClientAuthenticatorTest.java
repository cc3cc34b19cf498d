package org.flotilladb.server.node.access;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.proto.Handshake;
import org.flotilladb.proto.Login;
import org.flotilladb.proto.netty.ConnectionAuthenticator.Dialog;
import org.flotilladb.proto.netty.ConnectionAuthenticator.Outcome;
import org.flotilladb.region.runtime.system.SystemClock;
import org.flotilladb.region.runtime.system.ThreadScheduler;
import org.flotilladb.server.node.EmbeddedNodes;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Logins to a new cluster, also those of changed clients. */
@Timeout(300)
class ClientAuthenticatorTest {
    private final ThreadScheduler thread = new ThreadScheduler("test-login", 1);
    private KeySpace keySpace;

    @BeforeEach
    void openKeySpace() throws Exception {
        keySpace = new EmbeddedNodes().openMemory("logins", 1, 0);
    }

    @AfterEach
    void close() {
        thread.close();
        keySpace.close();
    }

    /** The password would otherwise be empty, so any client with a certificate could become the administrator. */
    @Test
    void withoutInitialPasswordOnlyCertificateCreatesAdministrator() throws Exception {
        Login byPassword =
                Login.newBuilder().setUser("SA").setScram("n,,n=SA,r=abc").build();
        Outcome rejected = next(begin("app"), byPassword);
        assertTrue(rejected.rejectionReason().contains("no administrator yet"), rejected::rejectionReason);
        assertNull(next(begin("sa"), Login.getDefaultInstance()).rejectionReason());
    }

    @Test
    void stepAfterRejectionIsRejected() throws Exception {
        Dialog login = begin(null);
        Outcome rejected =
                next(login, Login.newBuilder().setUser("X\nforged line").build());
        assertFalse(rejected.rejectionReason().isEmpty());
        assertFalse(next(login, Login.getDefaultInstance()).rejectionReason().isEmpty());
    }

    private Dialog begin(String certificateName) {
        return new ClientAuthenticator(() -> keySpace, null, new SystemClock(), thread)
                .begin(Handshake.getDefaultInstance(), certificateName, InetAddress.getLoopbackAddress());
    }

    private static Outcome next(Dialog login, Login step) throws Exception {
        CompletableFuture<Outcome> outcome = new CompletableFuture<>();
        login.next(step, outcome::complete);
        return outcome.get(30, TimeUnit.SECONDS);
    }
}
