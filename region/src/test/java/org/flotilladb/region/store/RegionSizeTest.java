package org.flotilladb.region.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.proto.PlacementSettings;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.group.GroupSettings;
import org.flotilladb.region.runtime.DataCompactor;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.system.LocalTransport;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.simulated.EventHash;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.region.simulated.SimTime;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.storage.memory.MemoryLogStore;
import org.flotilladb.region.store.common.StoreSettings;
import org.junit.jupiter.api.Test;

/** The size of a Region comes from its files, which keep removed rows until a compaction. */
class RegionSizeTest {
    private static final long SECOND_NS = 1_000_000_000L;
    private static final long LARGE_BYTES = 50_000_000;

    private final SimTime time = new SimTime(new SeededRandom(1), new EventHash());
    private final MemoryKvStore rows = new MemoryKvStore();
    private long filesBytes = LARGE_BYTES;
    private long measuredBytes = -1;
    private boolean hasGarbage = true;
    private boolean freesRemovedRows;

    /** Each pass has other work, and leaves the removed rows to the next one until the test allows it. */
    private final DataCompactor compactor = new DataCompactor() {
        @Override
        public boolean hasGarbage() {
            return hasGarbage;
        }

        @Override
        public boolean plan(boolean all) {
            hasGarbage = !freesRemovedRows;
            filesBytes = freesRemovedRows ? 0 : LARGE_BYTES;
            return true;
        }
    };

    @Test
    void regionIsMeasuredAgainAfterTheCompactionOfItsRemovedRangeAndNotOnlyAfterAnEarlierOne() {
        TransactionClient client = start();
        Transaction fill = client.begin(false);
        fill.put(new byte[] {'a', 1}, new byte[1]);
        commit(fill);
        Transaction drop = client.begin(false);
        drop.dropRange(new byte[] {'a'}, new byte[] {'b'});
        commit(drop);
        run(120);
        assertNull(rows.first(KvStore.Family.WRITE, new byte[0], null), "the range is removed");
        assertEquals(LARGE_BYTES, measuredBytes);

        freesRemovedRows = true;
        run(60);
        assertEquals(0, measuredBytes);
    }

    private TransactionClient start() {
        InvocationHandler files = (proxy, method, arguments) -> switch (method.getName()) {
            case "compactor" -> compactor;
            case "approximateRowBytes" -> measuredBytes = filesBytes;
            default -> method.invoke(rows, arguments);
        };
        KvStore data =
                (KvStore) Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {KvStore.class}, files);
        List<String> addresses = List.of("node1:7411");
        LocalTransport transport = new LocalTransport(null);
        SimNode node = new SimNode(time, 0, 1, 0);
        StoreSettings settings = StoreSettings.of(1, addresses, GroupSettings.DEFAULT, false)
                .withPlacement(
                        PlacementSettings.newBuilder().setRetentionMs(3000).build());
        Store store = new Store(
                settings,
                node,
                node,
                new SeededRandom(1),
                transport,
                new MemoryLogStore(),
                data,
                init -> {},
                failure -> {
                    throw failure;
                });
        transport.register(addresses.get(0), store);
        store.start();
        run(2);
        return new TransactionClient(
                ClientSettings.of(addresses), new ClientEnvironment(node, node, new SeededRandom(2), transport, null));
    }

    private void commit(Transaction transaction) {
        CompletableFuture<Void> committed = transaction.commit();
        run(1);
        assertTrue(committed.isDone() && !committed.isCompletedExceptionally());
    }

    private void run(long seconds) {
        long untilNs = time.nowNs() + seconds * SECOND_NS;
        while (time.nextNs() <= untilNs) {
            time.step();
        }
        time.advanceTo(untilNs);
    }
}
