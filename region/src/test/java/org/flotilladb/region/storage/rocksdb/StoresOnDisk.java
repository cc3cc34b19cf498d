package org.flotilladb.region.storage.rocksdb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.flotilladb.proto.MoveLeaderRequest;
import org.flotilladb.proto.PlacementRequest;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.group.GroupSettings;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.runtime.system.LocalTransport;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.simulated.EventHash;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.region.simulated.SimTime;
import org.flotilladb.region.store.Store;
import org.flotilladb.region.store.common.CheckSettings;
import org.flotilladb.region.store.common.PeerView;
import org.flotilladb.region.store.common.StoreSettings;
import org.flotilladb.region.store.recovery.RegionCopy;

/** Stores with real files, in virtual time, and methods that damage files. */
final class StoresOnDisk {
    static final int ROWS = 400;
    static final long MS = 1_000_000L;

    private final SimTime time = new SimTime(new SeededRandom(1), new EventHash());
    private final LocalTransport transport = new LocalTransport(null);
    final List<Store> stores = new ArrayList<>();
    private final List<AutoCloseable> disks = new ArrayList<>();
    final TransactionClient client;

    StoresOnDisk(Path directory, int nodes) {
        this(directory, nodes, CheckSettings.DEFAULT);
    }

    StoresOnDisk(Path directory, int nodes, CheckSettings checks) {
        List<String> addresses = new ArrayList<>();
        for (int i = 1; i <= nodes; i++) {
            addresses.add("node" + i + ":7411");
        }
        for (int i = 1; i <= nodes; i++) {
            String address = addresses.get(i - 1);
            KvStore data = DatabaseRepair.open(
                    data(directory, i), DataMemory.ofCache(1 << 20), () -> Long.MAX_VALUE, RegionCopy::copy);
            disks.add(data);
            LogStore log = new RocksLogStore(data(directory, i).resolveSibling("log"));
            disks.add(log);
            SimNode node = new SimNode(time, 0, 1, 0);
            Store store = new Store(
                    StoreSettings.of(i, addresses, GroupSettings.DEFAULT, false).withChecks(checks),
                    node,
                    node,
                    // Each start needs an incarnation of its own.
                    new SeededRandom(i + nodes * log.durablePosition()),
                    transport,
                    log,
                    data,
                    init -> {},
                    failure -> {});
            transport.register(address, store);
            stores.add(store);
            store.start();
        }
        SimNode node = new SimNode(time, 0, 1, 0);
        client = new TransactionClient(
                ClientSettings.of(addresses), new ClientEnvironment(node, node, new SeededRandom(99), transport, null));
        run(3000);
    }

    void run(long ms) {
        long untilNs = time.nowNs() + ms * MS;
        while (time.nextNs() <= untilNs) {
            time.step();
        }
        time.advanceTo(untilNs);
    }

    <T> CompletableFuture<T> ended(CompletableFuture<T> future) {
        for (int i = 0; i < 2000 && !future.isDone(); i++) {
            run(50);
        }
        assertTrue(future.isDone(), "no answer");
        return future;
    }

    void write() {
        for (int from = 0; from < ROWS; from += 100) {
            Transaction transaction = client.begin(false);
            for (int row = from; row < from + 100; row++) {
                transaction.put(key(row), value(row));
            }
            ended(transaction.commit()).join();
        }
        // A follower that applied the last commit only after its restart would have one more file.
        run(1000);
    }

    /** The number of rejected reads. All other reads must be correct. */
    int refused() {
        int refused = 0;
        for (int row = 0; row < ROWS; row += 7) {
            CompletableFuture<byte[]> read = ended(client.begin(false).get(key(row)));
            if (read.isCompletedExceptionally()) {
                refused++;
                String message =
                        read.handle((found, failure) -> failure.toString()).join();
                assertTrue(message.contains("checksum mismatch"), message);
                return refused;
            }
            assertEquals(text(value(row)), text(read.join()), "row " + row);
        }
        return refused;
    }

    /** Whether a node still has its original peer. */
    boolean usesOriginalReplica(int node) {
        Store store = stores.get(node - 1);
        return store.failure() == null
                && store.peers().stream()
                        .anyMatch(peer -> peer.region() != null && peer.groupId() == 1 && peer.peerId() == node);
    }

    /** The node with the Region's leader, or 0. */
    int leader() {
        for (int node = 1; node <= stores.size(); node++) {
            if (peer(node) != null && peer(node).serves()) {
                return node;
            }
        }
        return 0;
    }

    /** Asks the Placement Driver, which may refuse it for now. */
    void moveLeaderTo(int node) {
        PlacementRequest move = PlacementRequest.newBuilder()
                .setMoveLeader(MoveLeaderRequest.newBuilder()
                        .setRegionId(1)
                        .setToStoreId(stores.get(node - 1).storeId()))
                .build();
        stores.forEach(store -> store.place(move, response -> {}));
    }

    /** Null if the Region has no leader. */
    PeerView peer(int node) {
        return stores.get(node - 1).peers().stream()
                .filter(peer -> peer.groupId() == 1 && peer.region() != null)
                .findAny()
                .orElse(null);
    }

    void await(String what, BooleanSupplier condition) {
        for (int i = 0; i < 2400 && !condition.getAsBoolean(); i++) {
            run(50);
        }
        assertTrue(condition.getAsBoolean(), () -> "within two minutes it is not so that " + what);
    }

    /** Whether a node has a peer that has applied the same entries as the leader. */
    boolean isCaughtUp(int node) {
        return leader() != 0
                && peer(node) != null
                && peer(node).appliedIndex() == peer(leader()).appliedIndex();
    }

    private String text(byte[] bytes) {
        return bytes == null ? "nothing" : new String(bytes, StandardCharsets.ISO_8859_1);
    }

    void close() {
        stores.forEach(Store::close);
        run(100);
        try {
            for (AutoCloseable disk : disks) {
                disk.close();
            }
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    static byte[] key(int row) {
        return bytes(String.format("row-%05d", row));
    }

    /** A value that is different in each row and hard to compress. */
    static byte[] value(int row) {
        byte[] value = new byte[500];
        new Random(row).nextBytes(value);
        return value;
    }

    static Path data(Path directory, int node) {
        Path parent = directory.resolve("node-" + node);
        try {
            Files.createDirectories(parent);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return parent.resolve("data");
    }

    /** Opens the databases a second time, which flushes the rows to table files. */
    static void fill(Path directory, int nodes) {
        StoresOnDisk first = new StoresOnDisk(directory, nodes);
        first.write();
        first.close();
        new StoresOnDisk(directory, nodes).close();
    }

    /** Reads all rows of a node's data directly. Fails if one of them is unreadable. */
    static String rows(KvStore data) {
        StringBuilder all = new StringBuilder();
        for (KvStore.Family family : List.of(KvStore.Family.WRITE, KvStore.Family.DEFAULT)) {
            try (KvStore.KvCursor cursor = data.cursor(family, new byte[0], null)) {
                for (boolean more = cursor.seek(new byte[0]); more; more = cursor.next()) {
                    all.append(family)
                            .append(Arrays.hashCode(cursor.key()))
                            .append(':')
                            .append(Arrays.hashCode(cursor.value()))
                            .append(' ');
                }
            }
        }
        return all.toString();
    }

    static List<Path> files(Path of, String ending) {
        try (Stream<Path> files = Files.list(of)) {
            return files.filter(file -> file.toString().endsWith(ending))
                    .sorted((a, b) -> Long.compare(size(b), size(a)))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static long size(Path file) {
        try {
            return Files.size(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Changes one bit at this relative position of the file. */
    static void flip(Path file, double share) throws IOException {
        byte[] content = Files.readAllBytes(file);
        content[(int) (content.length * share)] ^= 0x10;
        Files.write(file, content);
    }

    static void copy(Path from, Path to) {
        try (Stream<Path> all = Files.walk(from)) {
            for (Path each : all.filter(path -> !path.startsWith(to)).toList()) {
                Path target = to.resolve(from.relativize(each).toString());
                if (Files.isDirectory(each)) {
                    Files.createDirectories(target);
                } else if (!each.endsWith("LOCK")) {
                    // Windows lets no other handle read the lock file of an open database.
                    Files.copy(each, target);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
