package org.flotilladb.region.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.stream.Stream;
import org.flotilladb.base.FailureKind;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.region.client.common.ClientException;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The requests to Regions and those to the Placement Driver for their routes share one operation timeout. */
class ReadDeadlineTest {
    private static final long TIMEOUT_MS = 2000;
    private static final long RESPONSE_MS = 400;
    private static final byte[] KEY = {'k'};

    static Stream<Named<Function<Transaction, CompletableFuture<?>>>> reads() {
        return Stream.of(
                Named.of("get", transaction -> transaction.get(KEY)),
                Named.of("getAll", transaction -> transaction.getAll(List.of(KEY))),
                Named.of("scan", transaction -> transaction.scan(KEY, null, false, 10, 1000)));
    }

    @ParameterizedTest
    @MethodSource("reads")
    void readEndsWithinOperationTimeoutWhenAllNodesAreLost(Function<Transaction, CompletableFuture<?>> read) {
        LostCluster cluster = new LostCluster();
        Transaction transaction = cluster.client(TIMEOUT_MS).begin(IsolationLevel.SNAPSHOT);
        CompletableFuture<?> result = read.apply(transaction);
        // The last request may begin shortly before the deadline.
        long limitNs = cluster.time.nowNs() + (TIMEOUT_MS + RESPONSE_MS) * 1_000_000;
        while (!result.isDone() && cluster.time.nowNs() < limitNs) {
            assertTrue(cluster.time.step(), "no event is scheduled, and the read has not completed");
        }
        assertTrue(result.isDone(), "the read has not completed in time");
        CompletionException thrown = assertThrows(CompletionException.class, result::join);
        assertEquals(FailureKind.UNAVAILABLE, ((ClientException) thrown.getCause()).kind());
    }

    /** A cluster that is lost after the client has received a timestamp and the route of its key. */
    private static final class LostCluster extends SmallCluster {
        private boolean lost;

        @Override
        void placed(PlacementResponse answer, ResponseHandler handler) {
            if (lost) {
                fail(handler);
            } else {
                super.placed(answer, handler);
            }
        }

        @Override
        void command(RegionRequest request, ResponseHandler handler) {
            lost = true;
            fail(handler);
        }

        private void fail(ResponseHandler handler) {
            time.schedule(
                    RESPONSE_MS * 1_000_000,
                    () -> handler.onFailure(new Failure(Failure.Kind.TIMED_OUT, "no response")));
        }
    }
}
