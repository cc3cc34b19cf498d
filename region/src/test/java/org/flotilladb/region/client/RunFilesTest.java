package org.flotilladb.region.client;

import static org.flotilladb.region.client.VirtualStore.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.flotilladb.base.KeyRun;
import org.flotilladb.proto.Context;
import org.flotilladb.proto.GetRequest;
import org.flotilladb.proto.PrepareMergeRequest;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.region.simulated.FaultCounts;
import org.flotilladb.region.simulated.SimKvStore;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.store.common.StoreCounter;
import org.junit.jupiter.api.Test;

/** What may happen while the files of a large run are written: first by its leader, and then by each replica. */
class RunFilesTest {
    private static final byte[] IN_RUN = bytes("z250");
    private static final byte[] VALUE = new byte[2000];

    private final ArrayDeque<Runnable> writes = new ArrayDeque<>();
    private final KvStore data = new SimKvStore(MemoryKvStore::new, new FaultCounts());
    private final VirtualStore cluster = new VirtualStore(data, new Scheduler() {
        @Override
        public void execute(Runnable task) {
            writes.add(task);
        }

        @Override
        public Cancellable schedule(long delayNs, Runnable task) {
            throw new UnsupportedOperationException();
        }
    });
    private final TransactionClient client = cluster.client();

    /** Returns when the leader waits for its files. */
    private CompletableFuture<Void> beginLoad() {
        KeyRun run = new KeyRun(0);
        for (int i = 100; i < 400; i++) {
            run.add(bytes("z" + i), i % 2 == 0 ? VALUE : bytes("small"));
        }
        Transaction load = client.begin(false);
        cluster.done(load.readTs());
        load.plans(bytes("z"));
        load.put(bytes("a"), bytes("checkpoint"));
        load.insertRun(run);
        CompletableFuture<Void> commit = load.commit();
        cluster.run(100);
        assertEquals(1, writes.size());
        return commit;
    }

    private void finishWrites() {
        while (!writes.isEmpty()) {
            writes.remove().run();
            cluster.run(100);
        }
    }

    private void assertFailsWithoutATrace(CompletableFuture<Void> commit) {
        finishWrites();
        assertThrows(CompletionException.class, () -> cluster.done(commit));
        assertNull(cluster.done(client.begin(false).get(IN_RUN)));
        assertEquals(List.of(), cluster.lockedKeys());
        put(IN_RUN);
    }

    private void put(byte[] key) {
        Transaction other = client.begin(false);
        other.put(key, bytes("other"));
        cluster.done(other.commit());
    }

    @Test
    void regionGoesOnWhileOnlyReadersOfTheSpanWait() {
        Transaction earlier = client.begin(false);
        cluster.done(earlier.get(bytes("z5")));
        CompletableFuture<Void> commit = beginLoad();
        put(bytes("z5"));
        assertNull(cluster.done(earlier.get(IN_RUN)));
        CompletableFuture<byte[]> later = client.begin(false).get(IN_RUN);
        cluster.run(100);
        assertFalse(later.isDone() || commit.isDone());

        finishWrites();

        cluster.done(commit);
        assertArrayEquals(VALUE, cluster.done(later));
        assertArrayEquals(bytes("small"), cluster.done(client.begin(false).get(bytes("z399"))));
        assertEquals(List.of(), data.collections());
    }

    @Test
    void fenceRejectsTheRun() {
        CompletableFuture<Void> commit = beginLoad();
        CompletableFuture<?> fence = client.raiseFence(bytes("z"), 100);
        cluster.run(100);
        assertFailsWithoutATrace(commit);
        assertTrue(fence.isDone());
    }

    @Test
    void runThatPassesTheFenceIsDetected() {
        cluster.storeBug = "fence-before-files";
        assertThrows(AssertionError.class, this::fenceRejectsTheRun);
    }

    @Test
    void splitRejectsTheRun() {
        CompletableFuture<Void> commit = beginLoad();
        cluster.done(cluster.client().split(bytes("z2")));
        assertFailsWithoutATrace(commit);
    }

    @Test
    void mergeThatIsRolledBackLeavesNoLatchOfTheRun() {
        CompletableFuture<Void> commit = beginLoad();
        var routes = cluster.done(client.regions(bytes("a"), bytes("zz")));
        Region source = routes.getLast().region();
        RegionRequest prepare = RegionRequest.newBuilder()
                .setPrepareMerge(PrepareMergeRequest.newBuilder()
                        .setTargetRegionId(routes.getFirst().region().getId()))
                .setContext(Context.newBuilder()
                        .setRegionId(source.getId())
                        .setEpoch(source.getEpoch())
                        .setPeerId(source.getPeers(0).getId()))
                .build();
        // The target splits in the round of the preparation, so the merge cannot be committed.
        cluster.refusal = request -> {
            if (request.hasSplit()) {
                cluster.store.region(prepare, response -> {});
            }
            return null;
        };
        cluster.done(cluster.client().split(bytes("c")));
        cluster.run(3000);
        assertEquals(1, cluster.store.counters().get(StoreCounter.MERGES_ROLLED_BACK));
        finishWrites();
        cluster.done(commit.exceptionally(failure -> null));
        put(IN_RUN);
    }

    @Test
    void noLaterTimestampIsClosedBeforeTheRunIsInTheLog() {
        CompletableFuture<Void> commit = beginLoad();
        assertEquals(0, closedIndex());
        finishWrites();
        cluster.done(commit);
        assertNotEquals(0, closedIndex());
    }

    @Test
    void timestampThatIsClosedTooEarlyIsDetected() {
        cluster.storeBug = "run-closed-before-files";
        assertThrows(AssertionError.class, this::noLaterTimestampIsClosedBeforeTheRunIsInTheLog);
    }

    private long closedIndex() {
        GetRequest.Builder beside = GetRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("z5"))
                .setReadTs(cluster.done(client.placement().timestamp()));
        return cluster.send(
                        "z5",
                        RegionRequest.newBuilder()
                                .setGet(beside)
                                .setContext(Context.newBuilder().setClosesTimestamp(true)))
                .getClosedIndex();
    }
}
