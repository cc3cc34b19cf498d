package org.flotilladb.server.node.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.factory.SqlDatabases;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.proto.AccessRights;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.Handshake;
import org.flotilladb.proto.Login;
import org.flotilladb.proto.NodeStatusRequest;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.login.Endpoints;
import org.flotilladb.proto.netty.ConnectionAuthenticator.Dialog;
import org.flotilladb.proto.netty.ConnectionAuthenticator.Outcome;
import org.flotilladb.region.runtime.Scheduler;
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
    private static final InetSocketAddress LOOPBACK = new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);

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

    /** Each call of {@link #begin} has another authenticator, like another node or a restart. */
    @Test
    void unknownUserHasTheSameSaltAtEachNode() throws Exception {
        try (SqlDatabase main = SqlDatabases.open(keySpace, "main", Map.of())) {
            main.connect("SA", "secret".toCharArray(), Map.of()).close();
        }
        assertEquals(salt("NOBODY"), salt("NOBODY"));
        assertNotEquals(salt("NOBODY"), salt("OTHER"));
    }

    private String salt(String user) throws Exception {
        Login first = Login.newBuilder().setUser(user).setScram("n,,n=x,r=abc").build();
        return next(begin(null), first).reply().getScram().split(",", -1)[1];
    }

    @Test
    void withoutMajorityOnlyCertificateAsksForStatus() throws Exception {
        ClientAuthenticator cutOff = new ClientAuthenticator(
                () -> {
                    throw new KeySpaceException(FailureKind.UNAVAILABLE, "no answer");
                },
                () -> 0,
                null,
                new SystemClock(),
                thread);
        Function<String, Dialog> client =
                name -> cutOff.begin(Handshake.getDefaultInstance(), name, new Endpoints(LOOPBACK, LOOPBACK));
        Login forStatus = Login.newBuilder().setForStatus(true).build();
        assertTrue(next(client.apply("sa"), Login.getDefaultInstance()).reply().getUnavailable());
        assertTrue(next(client.apply(null), forStatus).reply().getUnavailable());

        AccessRights rights = next(client.apply("sa"), forStatus).rights();
        assertNull(rights.rejectionReason(Envelope.newBuilder()
                .setStatusRequest(NodeStatusRequest.getDefaultInstance())
                .build()));
        assertNotNull(rights.rejectionReason(Envelope.newBuilder()
                .setRegionRequest(RegionRequest.getDefaultInstance())
                .build()));
    }

    @Test
    void loginsThatAPortRelaysAreNeitherDelayedNorCounted() throws Exception {
        List<Long> delaysNs = new ArrayList<>();
        Scheduler recording = new Scheduler() {
            @Override
            public void execute(Runnable task) {
                task.run();
            }

            @Override
            public Cancellable schedule(long delayNs, Runnable task) {
                delaysNs.add(delayNs);
                task.run();
                return () -> {};
            }
        };
        RelayedLogins relayed = new RelayedLogins();
        ClientAuthenticator node =
                new ClientAuthenticator(() -> keySpace, () -> 0, null, new SystemClock(), recording).exempting(relayed);
        RelayedLogins.Attempt wrong = () -> {
            node.begin(Handshake.getDefaultInstance(), null, new Endpoints(LOOPBACK, LOOPBACK))
                    .next(Login.newBuilder().setUser("APP").build(), outcome -> {});
            return null;
        };
        for (int i = 0; i < 4; i++) {
            relayed.relay("main", "app", wrong);
        }
        for (int i = 0; i < 4; i++) {
            wrong.connect();
        }
        relayed.relay("main", "app", wrong);
        relayed.relay("main", "other", wrong);
        assertEquals(
                "0000000+0+",
                delaysNs.stream().map(delayNs -> delayNs == 0 ? "0" : "+").collect(Collectors.joining()));
    }

    private Dialog begin(String certificateName) {
        return new ClientAuthenticator(() -> keySpace, () -> 0, null, new SystemClock(), thread)
                .begin(Handshake.getDefaultInstance(), certificateName, new Endpoints(LOOPBACK, LOOPBACK));
    }

    private static Outcome next(Dialog login, Login step) throws Exception {
        CompletableFuture<Outcome> outcome = new CompletableFuture<>();
        login.next(step, outcome::complete);
        return outcome.get(30, TimeUnit.SECONDS);
    }
}
