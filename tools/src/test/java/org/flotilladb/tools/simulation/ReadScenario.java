package org.flotilladb.tools.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.flotilladb.base.FailureKind;
import org.flotilladb.proto.Context;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.RaftBatch;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.TransferLeaderRequest;
import org.flotilladb.raft.MessageType;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.runtime.LocalReads.Read;
import org.flotilladb.region.runtime.NewestRows;
import org.flotilladb.region.store.common.PeerView;
import org.flotilladb.tools.simulation.check.WorkloadKeys;

/** Three simulated nodes without faults, one row that is written repeatedly, and reads of this row at each replica. */
abstract class ReadScenario {
    static final long MS = 1_000_000L;
    static final long LIMIT_MS = 30_000;
    static final byte[] KEY = WorkloadKeys.bytes(WorkloadKeys.junk(0));

    SimWorld world;
    TransactionClient client;

    void form(String... bugs) {
        SimulationSettings settings = settings();
        for (String bug : bugs) {
            settings = settings.withBug(bug);
        }
        world = new SimWorld(settings);
        world.servers().forEach(this::prepare);
        world.form();
        client = world.clients().get(0).client();
        write(0);
    }

    SimulationSettings settings() {
        return SimulationSettings.of(1).withFaults(Set.of()).withMoving(false).withDirected(false);
    }

    /** Is called before the node starts. */
    void prepare(SimServer server) {}

    void pass(long ms) {
        world.runUntil(world.time().nowNs() + ms * MS, () -> false);
    }

    CompletableFuture<Void> begin(int value) {
        Transaction transaction = client.begin(false);
        transaction.put(KEY, WorkloadKeys.bytes(String.valueOf(value)));
        return transaction.commit();
    }

    void write(int value) {
        CompletableFuture<Void> written = begin(value);
        world.await("it is written", LIMIT_MS, written);
        written.join();
    }

    /** The immediate response of a replica, or null. */
    static String read(SimServer server) {
        try (NewestRows rows = server.store().newest(KEY, false)) {
            return text(rows.get(KEY));
        }
    }

    /** Reads at all replicas until each of them serves the read. */
    void awaitLeases() {
        for (SimServer server : world.servers()) {
            assertTrue(
                    world.runUntil(world.time().nowNs() + LIMIT_MS * MS, () -> {
                        world.servers().forEach(ReadScenario::read);
                        return read(server) != null;
                    }),
                    () -> "node " + server.id() + " serves no reads");
        }
    }

    boolean leads(SimServer server) {
        return server.peers().stream()
                .anyMatch(peer ->
                        peer.region() != null && peer.region().getStart().isEmpty() && peer.serves());
    }

    List<SimServer> followers() {
        return world.servers().stream().filter(server -> !leads(server)).toList();
    }

    void await(String what, BooleanSupplier condition) {
        assertTrue(
                world.runUntil(world.time().nowNs() + LIMIT_MS * MS, condition),
                () -> "no progress within " + LIMIT_MS + " ms, expected that " + what);
    }

    /** The Region that holds a key, as the newest records describe it. */
    Region region(byte[] key) {
        Region found = null;
        for (Region region : world.invariants().records().newest()) {
            byte[] start = region.getStart().toByteArray();
            if (Arrays.compareUnsigned(start, key) <= 0) {
                found = region;
            }
        }
        return found;
    }

    static PeerView peer(SimServer server, Region region) {
        return server.peers().stream()
                .filter(peer -> peer.groupId() == region.getId())
                .findFirst()
                .orElse(null);
    }

    SimServer leaderOf(Region region) {
        return world.servers().stream()
                .filter(server ->
                        peer(server, region) != null && peer(server, region).serves())
                .findFirst()
                .orElse(null);
    }

    /** Sends a command to the leader of a key's Region until it is accepted. */
    RegionResponse command(byte[] key, RegionRequest.Builder request) {
        await("the Region is led", () -> leaderOf(region(key)) != null);
        RegionResponse response = ask(leaderOf(region(key)), region(key), request);
        for (int i = 0; i < 100 && response.hasError(); i++) {
            pass(100);
            response = ask(leaderOf(region(key)), region(key), request);
        }
        assertFalse(response.hasError(), response::toString);
        return response;
    }

    /** Null after a success. */
    FailureKind outcome(CompletableFuture<?> future) {
        await("the operation is complete", future::isDone);
        return future.handle((done, failure) ->
                        failure == null ? null : ClientException.of(failure).kind())
                .join();
    }

    /** Heartbeats still pass, so the leader keeps its lease. */
    void loseEntriesOf(Region region) {
        world.network().filter(message -> {
            RaftBatch.Builder batch = message.getRaft().toBuilder().clearMessages();
            message.getRaft().getMessagesList().stream()
                    .filter(each -> each.getGroupId() != region.getId()
                            || each.getMessage().getEntriesCount() == 0)
                    .forEach(batch::addMessages);
            return message.toBuilder().setRaft(batch).build();
        });
    }

    private RegionResponse ask(SimServer server, Region region, RegionRequest.Builder request) {
        request.setContext(Context.newBuilder()
                .setRegionId(region.getId())
                .setEpoch(region.getEpoch())
                .setPeerId(peer(server, region).peerId()));
        RegionResponse[] response = new RegionResponse[1];
        server.node().run(() -> server.store().region(request.build(), received -> response[0] = received));
        await("the command is answered", () -> response[0] != null);
        return response[0];
    }

    static Peer member(Region region, SimServer server) {
        return region.getPeersList().stream()
                .filter(peer -> peer.getStoreId() == server.storeId())
                .findFirst()
                .orElseThrow();
    }

    void lead(SimServer server, byte[] key) {
        Region region = region(key);
        for (int i = 0; i < 10 && leaderOf(region) != server; i++) {
            command(
                    key,
                    RegionRequest.newBuilder()
                            .setTransferLeader(TransferLeaderRequest.newBuilder()
                                    .setPeerId(member(region, server).getId())));
            world.runUntil(world.time().nowNs() + 3000 * MS, () -> leaderOf(region) == server);
        }
        assertEquals(server, leaderOf(region));
    }

    static boolean acknowledges(Envelope message) {
        return message.getRaft().getMessagesList().stream()
                .anyMatch(each -> each.getMessage().getType() == MessageType.APP_RESP.code()
                        && !each.getMessage().getReject());
    }

    /** Repeats a read until it is served, or until the statement must read at a timestamp. Returns null then. */
    String awaitRead(NewestRows rows, byte[] key) {
        Read read = rows.get(key);
        while (read == Read.NOT_SERVED && awaitRetry(rows)) {
            read = rows.get(key);
        }
        return text(read);
    }

    boolean awaitRetry(NewestRows rows) {
        CompletableFuture<Boolean> retry = rows.awaitRetry();
        world.await("the wait of the statement ends", LIMIT_MS, retry);
        return retry.join();
    }

    static String text(Read read) {
        return read.value() == null ? null : WorkloadKeys.text(read.value());
    }
}
