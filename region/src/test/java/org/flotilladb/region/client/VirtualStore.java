package org.flotilladb.region.client;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.ListLocksRequest;
import org.flotilladb.proto.ListLocksResponse;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.PlacementSettings;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionError;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.group.GroupSettings;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.LocalNode;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.region.runtime.system.LocalTransport;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.simulated.EventHash;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.region.simulated.SimTime;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.storage.memory.MemoryLogStore;
import org.flotilladb.region.store.Store;
import org.flotilladb.region.store.common.StoreSettings;

/** A real Store in simulated time, with two Regions and the boundary {@code "m"}. */
final class VirtualStore {
    private static final String ADDRESS = "file:s1";
    private static final long MS = 1_000_000L;
    private static final MessageTransport.Failure LOST =
            new MessageTransport.Failure(MessageTransport.Failure.Kind.LOST, "the connection was lost");

    private final SimTime time = new SimTime(new SeededRandom(1), new EventHash());
    private final LocalTransport transport = new LocalTransport(null);
    private int clients;
    final KvStore data;
    final Store store;
    /** Returns an error in place of the Store's response, or null for the response of the Store. */
    Function<RegionRequest, RegionError> refusal = request -> null;
    /** Requests that do not arrive. Their clients see a lost connection. */
    Predicate<RegionRequest> losesRequest = request -> false;
    /** Requests that the Store executes, and whose clients see a lost connection. */
    Predicate<RegionRequest> losesResponse = request -> false;
    /** The seeded bug of all clients, or an empty string. */
    String clientBug = "";
    /** The same for the Store. */
    String storeBug = "";
    /** All requests of clients to Regions, in the order of sending. */
    final List<RegionRequest> requests = new ArrayList<>();

    VirtualStore() {
        this(false);
    }

    /** @param callerRuns whether a request runs the loop of the Store, as in an embedded database */
    VirtualStore(boolean callerRuns) {
        this(callerRuns, new MemoryKvStore(), null);
    }

    VirtualStore(KvStore data, Scheduler runWriters) {
        this(false, data, runWriters);
    }

    private VirtualStore(boolean callerRuns, KvStore data, Scheduler runWriters) {
        this.data = data;
        SimNode node = new SimNode(time, 0, 1, 0);
        store = new Store(
                StoreSettings.of(1, List.of(ADDRESS), GroupSettings.DEFAULT, callerRuns)
                        .withFailPoints(FailPoints.of(name -> name.equals(storeBug)))
                        .withRunWriters(runWriters)
                        .withPlacement(PlacementSettings.newBuilder()
                                .setRetentionMs(600_000)
                                .build()),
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
        transport.register(ADDRESS, store);
        store.start();
        run(2000);
        done(client().split(bytes("m")));
    }

    static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    TransactionClient client() {
        return client(request -> false);
    }

    /** A client that fails when it is about to send a request that matches {@code last}. */
    TransactionClient client(Predicate<RegionRequest> last) {
        return client(last, true, null);
    }

    /** As {@link #client(Predicate)}, without async commit. */
    TransactionClient twoPhaseClient(Predicate<RegionRequest> last) {
        return client(last, false, null);
    }

    /** The client of a database in a directory. */
    TransactionClient embeddedClient() {
        return client(request -> false, true, store);
    }

    /** The client of an application whose node reads its own replicas, and leads nothing. */
    TransactionClient followerClient() {
        InvocationHandler follower = (proxy, method, arguments) -> switch (method.getName()) {
            case "address" -> "follower:1";
            case "tryTimestamp" -> -1L;
            default -> method.invoke(store, arguments);
        };
        return client(request -> false, true, (LocalNode)
                Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {LocalNode.class}, follower));
    }

    private TransactionClient client(Predicate<RegionRequest> last, boolean asyncCommit, LocalNode local) {
        SimNode node = new SimNode(time, 0, 1, 0);
        return new TransactionClient(
                ClientSettings.of(List.of(ADDRESS)).withAsyncCommit(asyncCommit),
                new ClientEnvironment(
                        node,
                        node,
                        new SeededRandom(99),
                        new FailingTransport(node, last),
                        local,
                        FailPoints.of(name -> name.equals(clientBug))));
    }

    /** Sends a request to the Region of a key, without the rules of a client. */
    RegionResponse send(String key, RegionRequest.Builder request) {
        return sendTogether(key, List.of(request)).get(0);
    }

    /** Like {@link #send}, for requests that arrive before the next round of the Store. */
    List<RegionResponse> sendTogether(String key, List<RegionRequest.Builder> together) {
        Region region =
                done(client().regions(bytes(key), bytes(key + "0"))).get(0).region();
        List<CompletableFuture<RegionResponse>> responses = new ArrayList<>();
        for (RegionRequest.Builder request : together) {
            request.getContextBuilder()
                    .setRegionId(region.getId())
                    .setEpoch(region.getEpoch())
                    .setPeerId(region.getPeers(0).getId());
            CompletableFuture<RegionResponse> response = new CompletableFuture<>();
            store.region(request.build(), response::complete);
            responses.add(response);
        }
        return responses.stream().map(this::done).toList();
    }

    /** The keys with a stored lock. */
    List<String> lockedKeys() {
        List<String> keys = new ArrayList<>();
        ByteString from = ByteString.EMPTY;
        do {
            RegionRequest.Builder list = RegionRequest.newBuilder()
                    .setListLocks(ListLocksRequest.newBuilder().setStart(from).setMaxStartTs(Long.MAX_VALUE));
            ListLocksResponse page = send(from.toStringUtf8(), list).getListLocks();
            page.getLocksList().forEach(lock -> keys.add(lock.getKey().toStringUtf8()));
            from = page.getResumeKey();
        } while (!from.isEmpty());
        return keys;
    }

    void run(long ms) {
        long untilNs = time.nowNs() + ms * MS;
        while (time.nextNs() <= untilNs) {
            time.step();
        }
        time.advanceTo(untilNs);
    }

    <T> T done(CompletableFuture<T> future) {
        for (int i = 0; i < 1200 && !future.isDone(); i++) {
            run(50);
        }
        assertTrue(future.isDone(), "no response within 60 s");
        return future.join();
    }

    private final class FailingTransport implements MessageTransport {
        private final SimNode node;
        private final Predicate<RegionRequest> last;
        private boolean failed;

        FailingTransport(SimNode node, Predicate<RegionRequest> last) {
            this.node = node;
            this.last = last;
        }

        @Override
        public void send(String address, Envelope message) {
            transport.send(address, message);
        }

        @Override
        public void request(String address, Envelope request, long timeoutMs, ResponseHandler handler) {
            if (!failed && last.test(request.getRegionRequest())) {
                failed = true;
                node.crash();
            }
            if (request.hasRegionRequest()) {
                requests.add(request.getRegionRequest());
            }
            RegionError error = refusal.apply(request.getRegionRequest());
            if (error != null) {
                handler.onResponse(Envelope.newBuilder()
                        .setRegionResponse(RegionResponse.newBuilder().setError(error))
                        .build());
            } else if (failed) {
                return;
            } else if (losesRequest.test(request.getRegionRequest())) {
                handler.onFailure(LOST);
            } else if (losesResponse.test(request.getRegionRequest())) {
                store.region(request.getRegionRequest(), response -> handler.onFailure(LOST));
            } else {
                transport.request(address, request, timeoutMs, handler);
            }
        }

        @Override
        public void close() {}
    }
}
