package org.flotilladb.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.AclEntry;
import java.nio.file.attribute.AclEntryPermission;
import java.nio.file.attribute.AclEntryType;
import java.nio.file.attribute.AclFileAttributeView;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.LocalFiles;
import org.flotilladb.driver.DirectoryGuests;
import org.flotilladb.driver.keyspace.ClusterKeySpaces;
import org.flotilladb.driver.keyspace.DirectoryHost;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.proto.AccessRights;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.Login;
import org.flotilladb.proto.MessageHandler;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.MessageTransport.Failure;
import org.flotilladb.proto.netty.ClientSecurity;
import org.flotilladb.proto.netty.ConnectionAuthenticator;
import org.flotilladb.proto.netty.ConnectionAuthenticator.Outcome;
import org.flotilladb.proto.netty.HandshakePolicy;
import org.flotilladb.proto.netty.NettyServer;
import org.flotilladb.proto.netty.NettyThreads;
import org.flotilladb.proto.netty.NettyTransport;
import org.flotilladb.proto.netty.ServerSecurity;
import org.flotilladb.region.storage.rocksdb.DataDirectory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A second opening in one process meets the lock as another process does. */
@Timeout(120)
class SharedDirectoryTest {
    @TempDir
    private Path folder;

    private final Guests guests = new Guests();

    private static final class Guests implements DirectoryGuests {
        volatile boolean areWelcome = true;

        @Override
        public boolean areWelcome() {
            return areWelcome;
        }

        @Override
        public Runnable enter() {
            return () -> {};
        }
    }

    private KeySpace open(Path directory, int nodes) throws SQLException {
        return new EmbeddedNodes().openFile(directory, nodes, 0, false, guests, 1);
    }

    private DirectoryHost host() throws IOException {
        return DirectoryHost.read(folder.resolve(DataDirectory.HOST), folder);
    }

    private static Failure.Kind refusalOf(DirectoryHost host) {
        return assertThrows(DirectoryHost.Refusal.class, () -> ClusterKeySpaces.connect(host))
                .kind();
    }

    @Test
    void onlyReadersOfTheSecretGetIn() throws Exception {
        try (KeySpace first = open(folder, 0);
                NettyThreads threads = new NettyThreads("stranger", 1);
                NettyTransport withoutLogin =
                        new NettyTransport(threads, HandshakePolicy.CLIENT, ClientSecurity.NONE, () -> {})) {
            DirectoryHost host = host();
            assertFalse(LocalFiles.exceedsMode(folder.resolve(DataDirectory.HOST), "rw-------"));
            assertEquals(
                    Failure.Kind.NOT_AUTHENTICATED,
                    refusalOf(new DirectoryHost(host.directory(), "guessed", host.ports())));
            String address = "127.0.0.1:" + host.ports().get(host.ports().firstKey());
            assertNotNull(withoutLogin
                    .ask(address, MessageTransport.STATUS_REQUEST, 60_000)
                    .get()
                    .failure());
        }
        assertNull(host());
    }

    @Test
    void secretIsWrittenForItsOwnerAloneOnWindows() throws IOException {
        List<AclEntry> inherited = List.of(AclEntry.newBuilder()
                .setType(AclEntryType.ALLOW)
                .setPrincipal(() -> "Users")
                .setPermissions(AclEntryPermission.READ_DATA)
                .build());
        try (FileSystem windows = Jimfs.newFileSystem(Configuration.windows().toBuilder()
                .setAttributeViews("acl")
                .setDefaultAttributeValue("acl:acl", inherited)
                .build())) {
            // Under Windows, the real file system is tested, too.
            for (Path directory : List.of(windows.getPath("C:\\"), folder)) {
                Path file = directory.resolve(DataDirectory.HOST);
                new DirectoryHost("db", "secret", new TreeMap<>()).write(file);
                AclFileAttributeView view = Files.getFileAttributeView(file, AclFileAttributeView.class);
                if (view != null) {
                    // Wine adds the system to each list.
                    assertEquals(
                            List.of(view.getOwner().getName()),
                            view.getAcl().stream()
                                    .map(entry -> entry.principal().getName())
                                    .filter(name -> !name.endsWith("\\SYSTEM"))
                                    .toList());
                }
            }
        }
    }

    /** Each of these would be accepted behind TLS, where the certificate shows who answers. */
    @ParameterizedTest
    @ValueSource(strings = {"no login", "no proof", "asks for the hash"})
    void guestLeavesAProgramThatDoesNotKnowTheSecret(String trick) throws Exception {
        Outcome complete = Outcome.accepted(Login.newBuilder().setComplete(true).build(), AccessRights.ALL);
        Outcome asks =
                Outcome.next(Login.newBuilder().setWantsPasswordHash(true).build());
        ConnectionAuthenticator impostor = (remote, name, from) -> (step, answer) ->
                answer.accept(trick.equals("no proof") || step.getScram().isEmpty() ? complete : asks);
        MessageHandler echo = new MessageHandler() {
            @Override
            public void onMessage(Envelope message) {}

            @Override
            public void onRequest(Envelope request, Responder responder) {
                responder.respond(request);
            }
        };
        try (NettyThreads threads = new NettyThreads("impostor", 1);
                NettyServer server = NettyServer.bind(
                        threads,
                        new InetSocketAddress("127.0.0.1", 0),
                        HandshakePolicy.CLIENT,
                        new ServerSecurity(null, trick.equals("no login") ? null : impostor),
                        echo)) {
            assertNotNull(refusalOf(new DirectoryHost(
                    "db",
                    "secret",
                    new TreeMap<>(Map.of("file:db", server.address().getPort())))));
        }
    }

    @Test
    void fileThatCameWithACopyDoesNotLeadToTheOriginal(@TempDir Path copy) throws Exception {
        try (KeySpace original = open(folder, 0);
                DataDirectory lockedCopy = DataDirectory.open(copy)) {
            Files.copy(folder.resolve(DataDirectory.HOST), copy.resolve(DataDirectory.HOST));
            SQLException e = assertThrows(SQLException.class, () -> open(copy, 0));
            assertTrue(e.getMessage().contains("does not serve it: add ;AUTO_SERVER=TRUE"), e.getMessage());
        }
    }

    @Test
    void guestWaitsForTheDatabaseAndReachesAllStores() throws Exception {
        guests.areWelcome = false;
        try (KeySpace first = open(folder, 3)) {
            SQLException e = assertThrows(SQLException.class, () -> open(folder, 0));
            assertTrue(e.getMessage().contains("is still opening it"), e.getMessage());
            guests.areWelcome = true;
            try (KeySpace second = open(folder, 0)) {
                assertTrue(second.isGuest());
                assertFalse(second.isOfThisProcess() || second.isCluster());
                assertEquals(first.directory(), second.directory());
                assertEquals(
                        3,
                        second.status().stream()
                                .filter(line -> line.name().equals("pid"))
                                .count());
                guests.areWelcome = false;
                assertEquals(
                        FailureKind.CLOSED,
                        assertThrows(KeySpaceException.class, () -> second.catalogEpoch(true))
                                .kind());
                assertTrue(second.failure().getMessage().contains("a new one opens the directory"));
            }
        }
    }
}
