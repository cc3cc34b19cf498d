package org.flotilladb.region.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.base.FailureKind;
import org.flotilladb.proto.Busy;
import org.flotilladb.proto.DiskFull;
import org.flotilladb.proto.EntryTooLarge;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.EpochNotMatch;
import org.flotilladb.proto.GetResponse;
import org.flotilladb.proto.KeyNotInRegion;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.NotLeader;
import org.flotilladb.proto.NotReady;
import org.flotilladb.proto.OutcomeUnknown;
import org.flotilladb.proto.Peer;
import org.flotilladb.proto.PeerMismatch;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionEpoch;
import org.flotilladb.proto.RegionError;
import org.flotilladb.proto.RegionNotFound;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.StaleTerm;
import org.flotilladb.proto.UnknownRequest;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.client.routing.RegionCache;
import org.flotilladb.region.client.routing.RegionCache.Route;
import org.flotilladb.region.client.routing.RequestRouter;
import org.flotilladb.region.client.routing.RequestRouter.Result;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.simulated.EventHash;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.region.simulated.SimTime;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The reaction of the router to each kind of response. */
class RequestRouterTest {
    private static final long TIMEOUT_MS = 1000;

    private final SimTime time = new SimTime(new SeededRandom(1), new EventHash());
    private final SimNode node = new SimNode(time, 0, 1, 0);
    private final Scripted transport = new Scripted();
    private final ClientSettings settings = new ClientSettings(List.of("s1"), TIMEOUT_MS, 100, 100);
    private final ClientEnvironment environment =
            new ClientEnvironment(node, node, new SeededRandom(2), transport, null);
    private final RegionCache cache = new RegionCache(null, environment);
    private final RequestRouter router = new RequestRouter(settings, environment, cache);
    private final Route route = Route.of(region(2), 1);

    @ParameterizedTest
    @CsvSource({
        "ok, ok, s1",
        "leader-is-2 ok, ok, s1 s2",
        "no-leader ok, ok, s1 s2",
        "no-leader no-leader no-leader ok, ok, s1 s2 s3 s1",
        "leader-is-9, regroup, s1",
        "no-leader no-leader no-leader no-leader, regroup, s1 s2 s3 s1",
        "epoch, regroup, s1",
        "not-in-region, regroup, s1",
        "other-peer, regroup, s1",
        "old-term ok, ok, s1 s1",
        "absent absent ok, ok, s1 s2 s3",
        "busy ok, ok, s1 s1",
        "not-ready not-ready ok, ok, s1 s1 s1",
        // a request that was not sent was not executed; a request without a response may have been executed
        "not-sent ok, ok, s1 s2",
        "other-cluster ok, ok, s1 s2",
        "lost ok, ok?, s1 s2",
        "timed-out ok, ok?, s1 s2",
        "unknown ok, ok?, s1 s2",
        "timed-out epoch, regroup?, s1 s2",
        "lost no-leader leader-is-2 full, FULL?, s1 s2 s3 s2",
        "full, FULL, s1",
        "too-large, TOO_LARGE, s1",
        "not-known, INTERNAL, s1",
        "refused, INTERNAL, s1",
        "closed, CLOSED?, s1",
    })
    void routerHandlesEachResponse(String script, String outcome, String requestedAddresses) {
        assertEquals(outcome, run(script));
        assertEquals(requestedAddresses, String.join(" ", transport.requestedAddresses));
    }

    @ParameterizedTest
    @CsvSource({"busy, UNAVAILABLE", "not-ready, UNAVAILABLE", "unknown, UNAVAILABLE?"})
    void retriesEndAtDeadline(String answer, String outcome) {
        StringBuilder script = new StringBuilder(answer);
        for (int i = 0; i < 500; i++) {
            script.append(' ').append(answer);
        }
        assertEquals(outcome, run(script.toString()));
    }

    @ParameterizedTest
    @CsvSource({"epoch, 3", "not-in-region, 0", "other-peer, 0", "leader-is-9, 0", "ok, 2"})
    void responseUpdatesRegionCache(String answer, long version) {
        run(answer);
        Route known = cache.find(new byte[] {'k'});
        assertEquals(version, known == null ? 0 : known.region().getEpoch().getRangeVersion());
    }

    /** The probes and logins of a node have less time than one request to an address that is gone. */
    @ParameterizedTest
    @CsvSource({"not-sent", "lost", "timed-out", "no-leader"})
    void callWithoutTimeForASecondAttemptForgetsItsRoute(String answer) {
        run("ok");
        transport.script.add(answer);
        CompletableFuture<Result> call = router.call(route, RegionRequest.newBuilder(), node.nanoTime() + 1);
        while (!call.isDone()) {
            assertTrue(time.step());
        }
        assertEquals(FailureKind.UNAVAILABLE, call.join().failure().kind());
        assertNull(cache.find(new byte[] {'k'}));
    }

    @Test
    void routerDoesNotRepeatARequestThatIsNoLongerWanted() {
        run("ok");
        transport.script.addAll(List.of("timed-out", "ok"));
        CompletableFuture<Result> call = router.callWhile(
                () -> transport.requestedAddresses.size() < 2,
                route,
                RegionRequest.newBuilder(),
                node.nanoTime() + TIMEOUT_MS * 1_000_000L,
                100);
        while (!call.isDone()) {
            assertTrue(time.step());
        }
        assertTrue(call.join().regroup() && call.join().maybeExecuted());
        assertEquals(List.of("s1", "s1"), transport.requestedAddresses);
    }

    @Test
    void routerWaitsForRetryDelayOfBusyStore() {
        assertEquals("ok", run("busy-for-300-ms ok"));
        long pausedMs = transport.requestedAtMs.get(1) - transport.requestedAtMs.get(0);
        assertTrue(pausedMs >= 300, "the request was repeated after " + pausedMs + " ms");
    }

    /**
     * After a merge, the Placement Driver returns a Region that all Stores reject, until the new leader has sent a
     * heartbeat.
     */
    @Test
    void pausesGrowWhileOutdatedRouteIsReturned() {
        long[] pausesMs = new long[8];
        for (int i = 0; i < pausesMs.length; i++) {
            pausesMs[i] = pauseAfterRejectionMs();
        }
        assertEquals(0, pausesMs[0], "the first rejection may only mean that the cache is outdated");
        for (int i = 1; i < pausesMs.length; i++) {
            assertTrue(pausesMs[i] >= Math.min(100, 1L << i), "pause " + i + " of " + Arrays.toString(pausesMs));
        }
        // After a successful request, the next rejection counts as the first.
        Route routeFromPlacementDriver = routeFromPlacementDriver();
        assertEquals("ok", run(routeFromPlacementDriver, "ok"));
        assertEquals(0, pauseAfterRejectionMs());
    }

    /** The cached route after the Placement Driver has returned it again. */
    private Route routeFromPlacementDriver() {
        cache.insert(route);
        return cache.find(new byte[] {'k'});
    }

    /** The time between a rejected call and the request to locate the Region again. */
    private long pauseAfterRejectionMs() {
        Route routeFromPlacementDriver = routeFromPlacementDriver();
        long beginNs = time.nowNs();
        assertEquals("regroup", run(routeFromPlacementDriver, "not-in-region"));
        return (time.nowNs() - beginNs) / 1_000_000L;
    }

    private static Region region(long version) {
        Region.Builder region =
                Region.newBuilder().setId(9).setEpoch(RegionEpoch.newBuilder().setRangeVersion(version));
        for (int i = 1; i <= 3; i++) {
            region.addPeers(Peer.newBuilder().setId(10 + i).setStoreId(i));
        }
        return region.build();
    }

    /** Sends the scripted responses, one for each request, and records the address of each request. */
    private final class Scripted implements MessageTransport {
        final ArrayDeque<String> script = new ArrayDeque<>();
        final List<String> requestedAddresses = new ArrayList<>();
        final List<Long> requestedAtMs = new ArrayList<>();

        @Override
        public void send(String address, Envelope message) {}

        @Override
        public void request(String address, Envelope request, long timeoutMs, ResponseHandler handler) {
            requestedAddresses.add(address);
            requestedAtMs.add(time.nowNs() / 1_000_000L);
            String next = script.isEmpty() ? "ok" : script.poll();
            time.schedule(1000, () -> {
                switch (next) {
                    case "not-sent" -> handler.onFailure(new Failure(Failure.Kind.NOT_SENT, next));
                    case "lost" -> handler.onFailure(new Failure(Failure.Kind.LOST, next));
                    case "timed-out" -> handler.onFailure(new Failure(Failure.Kind.TIMED_OUT, next));
                    case "other-cluster" -> handler.onFailure(new Failure(Failure.Kind.OTHER_CLUSTER, next));
                    case "refused" -> handler.onFailure(new Failure(Failure.Kind.REFUSED, next));
                    case "closed" -> handler.onFailure(new Failure(Failure.Kind.CLOSED, next));
                    default ->
                        handler.onResponse(Envelope.newBuilder()
                                .setRegionResponse(answer(next))
                                .build());
                }
            });
        }

        @Override
        public void close() {}
    }

    private static RegionResponse answer(String name) {
        RegionError.Builder error = RegionError.newBuilder().setMessage(name);
        switch (name) {
            case "ok" -> {
                return RegionResponse.newBuilder()
                        .setGet(GetResponse.newBuilder().setFound(true))
                        .build();
            }
            case "leader-is-2" ->
                error.setNotLeader(NotLeader.newBuilder().setLeaderStoreId(2).setLeaderAddress("s2"));
            case "leader-is-9" ->
                error.setNotLeader(NotLeader.newBuilder().setLeaderStoreId(9).setLeaderAddress("s9"));
            case "no-leader" -> error.setNotLeader(NotLeader.getDefaultInstance());
            case "epoch" -> error.setEpochNotMatch(EpochNotMatch.newBuilder().addCurrentRegions(region(3)));
            case "not-in-region" ->
                error.setKeyNotInRegion(KeyNotInRegion.newBuilder().setKey(ByteString.copyFromUtf8("k")));
            case "absent" -> error.setRegionNotFound(RegionNotFound.getDefaultInstance());
            case "other-peer" -> error.setPeerMismatch(PeerMismatch.getDefaultInstance());
            case "old-term" -> error.setStaleTerm(StaleTerm.getDefaultInstance());
            case "not-known" -> error.setUnknownRequest(UnknownRequest.getDefaultInstance());
            case "busy" -> error.setBusy(Busy.getDefaultInstance());
            case "busy-for-300-ms" -> error.setBusy(Busy.newBuilder().setRetryAfterMs(300));
            case "not-ready" -> error.setNotReady(NotReady.getDefaultInstance());
            case "unknown" -> error.setOutcomeUnknown(OutcomeUnknown.getDefaultInstance());
            case "full" -> error.setDiskFull(DiskFull.getDefaultInstance());
            case "too-large" -> error.setEntryTooLarge(EntryTooLarge.getDefaultInstance());
            default -> throw new IllegalArgumentException(name);
        }
        return RegionResponse.newBuilder().setError(error).build();
    }

    private String run(String script) {
        return run(route, script);
    }

    private String run(Route route, String script) {
        for (int i = 1; i <= 3; i++) {
            cache.leader(route, i, "s" + i);
        }
        cache.insert(route);
        transport.script.addAll(List.of(script.split(" ")));
        CompletableFuture<Result> call =
                router.call(route, RegionRequest.newBuilder(), node.nanoTime() + TIMEOUT_MS * 1_000_000L);
        while (!call.isDone()) {
            assertTrue(time.step(), "no event is scheduled, and the call has not completed");
        }
        Result result = call.join();
        String outcome =
                result.failure() != null ? result.failure().kind().name() : result.regroup() ? "regroup" : "ok";
        return outcome + (result.maybeExecuted() ? "?" : "");
    }
}
