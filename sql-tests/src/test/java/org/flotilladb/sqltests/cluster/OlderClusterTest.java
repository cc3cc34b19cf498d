package org.flotilladb.sqltests.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.InputStream;
import java.sql.Connection;
import java.sql.Statement;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.flotilladb.driver.DatabaseAccess;
import org.flotilladb.driver.ProvidedDatabase;
import org.flotilladb.driver.keyspace.ClusterInstances;
import org.flotilladb.driver.keyspace.RegionKeySpace;
import org.flotilladb.proto.ClusterVersion;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MessageHandler;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.runtime.system.LocalTransport;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.runtime.system.SystemClock;
import org.flotilladb.region.runtime.system.ThreadScheduler;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.storage.memory.MemoryLogStore;
import org.flotilladb.region.store.Store;
import org.flotilladb.region.store.common.StoreSettings;
import org.flotilladb.server.node.NodeTiming;
import org.flotilladb.tools.simulation.check.FieldVersions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A client of this release runs SQL on a Store that knows a lower cluster version. */
class OlderClusterTest {
    private static final List<String> ADDRESSES = List.of("older:7411");

    private final Set<String> tooNew = ConcurrentHashMap.newKeySet();

    /** The versions of the commits 21339fb, 537623e and 71d5b55e. */
    @ParameterizedTest
    @ValueSource(ints = {0, 2, 6})
    @Tag("heavy")
    void noStatementSendsFieldOfHigherVersion(int version) throws Exception {
        String name = "older" + version;
        String url = "jdbc:flotilla:mem:" + name;
        try (RegionKeySpace keySpace = open(version);
                ProvidedDatabase provided = ProvidedDatabase.provide(url, () -> keySpace);
                Connection connection = DatabaseAccess.createInMemory(url, name);
                Statement statement = connection.createStatement();
                InputStream script = getClass().getResourceAsStream("/every-statement.sql")) {
            for (String line : new String(script.readAllBytes(), UTF_8).lines().toList()) {
                statement.execute(line);
            }
        }
        assertEquals(Set.of(), tooNew);
    }

    private RegionKeySpace open(int version) {
        ThreadScheduler threads = new ThreadScheduler("older-store", 1);
        ThreadScheduler timers = new ThreadScheduler("older-client", 1);
        LocalTransport transport = new LocalTransport(null);
        Store store = new Store(
                StoreSettings.of(1, ADDRESSES, NodeTiming.FAST.groups(), true).withHighestVersion(version),
                new SystemClock(),
                threads,
                new SeededRandom(1),
                transport,
                new MemoryLogStore(),
                new MemoryKvStore(),
                known -> {},
                cause -> tooNew.add(cause.toString()));
        transport.register(ADDRESSES.get(0), new MessageHandler() {
            @Override
            public void onMessage(Envelope message) {}

            @Override
            public void onRequest(Envelope request, Responder responder) {
                Optional.ofNullable(FieldVersions.newerThan(version, request)).ifPresent(tooNew::add);
                store.onRequest(request, responder);
            }
        });
        store.start();
        TransactionClient client = new TransactionClient(
                ClientSettings.of(ADDRESSES),
                new ClientEnvironment(new SystemClock(), timers, new SeededRandom(2), transport, null));
        return new RegionKeySpace(
                client,
                RegionKeySpace.Location.CLUSTER,
                List::of,
                () -> null,
                () -> null,
                // A Store without a node answers no inquiries.
                new ClusterInstances(client, version < ClusterVersion.INQUIRIES ? transport : null),
                () -> {
                    store.closeAndWait();
                    threads.close();
                    timers.close();
                });
    }
}
