package org.flotilladb.region.placement;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionHeartbeat;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.client.routing.AdminClient;
import org.flotilladb.region.group.GroupSettings;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.simulated.EventHash;
import org.flotilladb.region.simulated.FaultCounts;
import org.flotilladb.region.simulated.SimKvStore;
import org.flotilladb.region.simulated.SimLogStore;
import org.flotilladb.region.simulated.SimNetwork;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.region.simulated.SimTime;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.store.Store;
import org.flotilladb.region.store.common.LogSettings;
import org.flotilladb.region.store.common.PeerView;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.common.StoreRole;
import org.flotilladb.region.store.common.StoreSettings;

/** Stores with different roles in virtual time, on simulated disks and a simulated network. Nodes count from 0. */
final class RoleCluster {
    final SeededRandom random;
    final SimNetwork network;
    final TransactionClient client;
    final List<Node> nodes = new ArrayList<>();
    private final SimTime time;
    private final UnaryOperator<StoreSettings> settings;
    final FaultCounts faults = new FaultCounts();
    private final List<String> addresses = new ArrayList<>();

    /** A node over all its incarnations. */
    final class Node {
        final String address = "node" + nodes.size() + ":7411";
        final SimKvStore data = new SimKvStore(MemoryKvStore::new, faults);
        private final SimLogStore logs = new SimLogStore(faults);
        private final StoreRole role;
        private SimNode process;
        Store store;
        /** A client in the process of the node. */
        TransactionClient application;

        IntSupplier processorPercent = () -> 0;

        Node(StoreRole role) {
            this.role = role;
        }

        void start() {
            startAs(role);
        }

        void startAs(StoreRole now) {
            process = new SimNode(time, 0, 1, 0);
            store = new Store(
                    settings.apply(StoreSettings.of(nodes.indexOf(this) + 1, addresses, GroupSettings.DEFAULT, false)
                            .withLogs(new LogSettings(10, 1 << 10, 1 << 20))
                            .withProcessorPercent(() -> processorPercent.getAsInt())
                            .withRole(now)),
                    process,
                    process,
                    new SeededRandom(random.nextLong()),
                    network.transport(address, process),
                    logs,
                    data,
                    known -> {},
                    failure -> {
                        throw failure;
                    });
            network.register(address, process, store);
            process.run(store::start);
            application = new TransactionClient(
                    ClientSettings.of(addresses),
                    new ClientEnvironment(
                            process,
                            process,
                            new SeededRandom(nodes.indexOf(this)),
                            network.transport(address, process),
                            store));
        }

        /** Loses a random part of what was not synced. */
        void crash() {
            process.crash();
            network.unregister(address);
            logs.crash(random);
            data.crash(random);
        }

        void isolate() {
            for (String other : addresses) {
                network.cut(address, other);
                network.cut(other, address);
            }
        }

        List<PeerView> peers() {
            return store.peers().stream()
                    .filter(peer -> peer.groupId() != 0 && peer.region() != null)
                    .toList();
        }

        boolean hasRows() {
            return RegionData.ROWS.stream().anyMatch(family -> data.first(family, new byte[0], null) != null);
        }
    }

    RoleCluster(long seed, StoreRole... roles) {
        this(seed, UnaryOperator.identity(), roles);
    }

    RoleCluster(long seed, UnaryOperator<StoreSettings> settings, StoreRole... roles) {
        this.settings = settings;
        random = new SeededRandom(seed);
        EventHash hash = new EventHash();
        time = new SimTime(random.fork("time"), hash);
        network = new SimNetwork(time, random.fork("network"), hash, faults);
        for (StoreRole role : roles) {
            Node node = new Node(role);
            nodes.add(node);
            addresses.add(node.address);
        }
        nodes.forEach(Node::start);
        SimNode process = new SimNode(time, 0, 1, 0);
        client = new TransactionClient(
                ClientSettings.of(addresses),
                new ClientEnvironment(
                        process, process, random.fork("client"), network.transport("client", process), null));
        run(10_000);
    }

    static byte[] key(int number) {
        return "k%05d".formatted(number).getBytes(StandardCharsets.UTF_8);
    }

    AdminClient admin() {
        return client.placement().steering();
    }

    List<Region> regions() {
        return done(admin().regions(new byte[0], 1000)).getRegionsList().stream()
                .map(RegionHeartbeat::getRegion)
                .toList();
    }

    CompletableFuture<Void> put(int number) {
        Transaction write = client.begin(false);
        write.put(key(number), key(number));
        return write.commit();
    }

    void write(int from, int to) {
        IntStream.range(from, to).forEach(number -> done(put(number)));
    }

    void assertRows(IntStream numbers) {
        List<byte[]> keys = numbers.mapToObj(RoleCluster::key).toList();
        assertArrayEquals(keys.toArray(), done(client.begin(false).getAll(keys)).toArray());
    }

    long nowMs() {
        return time.nowNs() / 1_000_000;
    }

    void run(long ms) {
        long untilNs = time.nowNs() + ms * 1_000_000;
        while (time.nextNs() <= untilNs) {
            time.step();
        }
        time.advanceTo(untilNs);
    }

    void await(String what, BooleanSupplier condition) {
        long deadlineMs = nowMs() + 120_000;
        while (!condition.getAsBoolean()) {
            assertTrue(nowMs() < deadlineMs, "timeout while waiting for " + what);
            run(10);
        }
    }

    <T> T done(CompletableFuture<T> future) {
        await("a response", future::isDone);
        return future.join();
    }
}
