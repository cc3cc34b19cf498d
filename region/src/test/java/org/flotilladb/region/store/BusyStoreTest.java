package org.flotilladb.region.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.proto.Context;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MessageHandler;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PrewriteRequest;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.TransactionClient.RegionPlace;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.group.GroupSettings;
import org.flotilladb.region.runtime.system.LocalTransport;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.simulated.EventHash;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.region.simulated.SimTime;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.storage.memory.MemoryLogStore;
import org.flotilladb.region.store.common.StoreSettings;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * An overloaded Store rejects requests immediately as busy, with a delay for the retry, and all its queues are bounded.
 */
class BusyStoreTest {
    private static final long MS = 1_000_000L;
    private static final int VALUE_BYTES = 4 << 20;
    private static final long MAX_UNCOMMITTED_BYTES = 64L << 20;

    private final SimTime time = new SimTime(new SeededRandom(1), new EventHash());
    private final LocalTransport transport = new LocalTransport(null);
    private final TreeMap<Long, Store> stores = new TreeMap<>();
    private boolean cut;
    private TransactionClient client;

    @BeforeEach
    void open() {
        List<String> addresses = List.of("s1", "s2", "s3");
        List<Store> all = new ArrayList<>();
        for (int i = 1; i <= addresses.size(); i++) {
            SimNode node = new SimNode(time, 0, 1, 0);
            Store store = new Store(
                    StoreSettings.of(i, addresses, GroupSettings.DEFAULT, false),
                    node,
                    node,
                    new SeededRandom(i),
                    transport,
                    new MemoryLogStore(),
                    new MemoryKvStore(),
                    init -> {},
                    failure -> {});
            transport.register("s" + i, new MessageHandler() {
                @Override
                public void onMessage(Envelope message) {
                    if (!cut) {
                        store.onMessage(message);
                    }
                }

                @Override
                public void onRequest(Envelope request, Responder responder) {
                    store.onRequest(request, responder);
                }
            });
            all.add(store);
            store.start();
        }
        SimNode node = new SimNode(time, 0, 1, 0);
        client = new TransactionClient(
                ClientSettings.of(addresses), new ClientEnvironment(node, node, new SeededRandom(99), transport, null));
        run(5000);
        Transaction first = client.begin(false);
        first.put("a".getBytes(StandardCharsets.UTF_8), new byte[1]);
        done(first.commit());
        all.forEach(store -> stores.put(store.storeId(), store));
    }

    @Test
    void leaderRejectsWritesAboveUncommittedLimit() {
        RegionPlace place = done(client.regions(new byte[0], new byte[0])).get(0);
        Store leader = stores.get(place.leaderStoreId());
        Peer peer = place.region().getPeersList().stream()
                .filter(each -> each.getStoreId() == leader.storeId())
                .findFirst()
                .orElseThrow();
        long startTs = done(client.placement().timestamp());
        cut = true;
        List<RegionResponse> answers = new ArrayList<>();
        int sent = 2 * (int) (MAX_UNCOMMITTED_BYTES / VALUE_BYTES);
        for (int i = 0; i < sent; i++) {
            ByteString key = ByteString.copyFromUtf8("key" + i);
            leader.region(
                    RegionRequest.newBuilder()
                            .setContext(Context.newBuilder()
                                    .setRegionId(place.region().getId())
                                    .setEpoch(place.region().getEpoch())
                                    .setPeerId(peer.getId()))
                            .setPrewrite(PrewriteRequest.newBuilder()
                                    .setPrimary(key)
                                    .setStartTs(startTs)
                                    .setTtlMs(3000)
                                    .addMutations(Mutation.newBuilder()
                                            .setKind(MutationKind.PUT)
                                            .setKey(key)
                                            .setValue(ByteString.copyFrom(new byte[VALUE_BYTES]))))
                            .build(),
                    answers::add);
        }
        run(20);
        answers.forEach(BusyStoreTest::assertBusy);
        long waiting = sent - answers.size();
        assertTrue(
                waiting > 0 && waiting * VALUE_BYTES <= MAX_UNCOMMITTED_BYTES, waiting + " of " + sent + " are kept");

        cut = false;
        run(10_000);
        assertEquals(sent, answers.size(), "each request has one response");
    }

    private void run(long ms) {
        long untilNs = time.nowNs() + ms * MS;
        while (time.nextNs() <= untilNs) {
            time.step();
        }
        time.advanceTo(untilNs);
    }

    private <T> T done(CompletableFuture<T> future) {
        for (int i = 0; i < 600 && !future.isDone(); i++) {
            run(50);
        }
        assertTrue(future.isDone(), "no response in 30 s");
        return future.join();
    }

    private static void assertBusy(RegionResponse answer) {
        assertTrue(answer.getError().hasBusy(), answer::toString);
        assertTrue(answer.getError().getBusy().getRetryAfterMs() > 0, answer::toString);
    }

    @Test
    void storeRejectsRequestsAboveQueueLimit() {
        Store store = stores.firstEntry().getValue();
        int limit =
                StoreSettings.of(1, List.of("s1"), GroupSettings.DEFAULT, false).maxQueued();
        List<RegionResponse> answers = new ArrayList<>();
        for (int i = 0; i < limit + 10; i++) {
            store.region(
                    RegionRequest.newBuilder()
                            .setContext(Context.newBuilder().setRegionId(1_000_000))
                            .build(),
                    answers::add);
        }
        assertTrue(answers.size() >= 10, answers.size() + " are rejected immediately");
        answers.forEach(BusyStoreTest::assertBusy);
        run(100);
        assertEquals(limit + 10, answers.size(), "each request has one response");
    }
}
