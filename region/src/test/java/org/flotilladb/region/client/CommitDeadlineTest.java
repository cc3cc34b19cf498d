package org.flotilladb.region.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.flotilladb.base.FailureKind;
import org.flotilladb.proto.NotLeader;
import org.flotilladb.proto.PlacementResponse;
import org.flotilladb.proto.RegionError;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.simulated.SimTime;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A commit whose Regions do not respond must end within the operation timeout, with the correct kind of failure. */
class CommitDeadlineTest {
    private static final long TIMEOUT_MS = 2000;

    @ParameterizedTest
    @CsvSource({
        // number of written Regions; async commit; behavior of their Stores; expected failure
        "1, false, no-leader, UNAVAILABLE",
        "2, false, no-leader, UNAVAILABLE",
        "1, false, not-sent, UNAVAILABLE",
        "2, false, not-sent, UNAVAILABLE",
        "1, false, lost, UNKNOWN_OUTCOME",
        // prewritten keys alone do not commit the transaction
        "2, false, lost, UNAVAILABLE",
        // a request in flight when the client was closed may have arrived
        "1, false, closed, UNKNOWN_OUTCOME",
        "2, false, closed, CLOSED",
        "2, true, no-leader, UNAVAILABLE",
        "2, true, not-sent, UNAVAILABLE",
        // the prewrites decide an async commit
        "2, true, lost, UNKNOWN_OUTCOME",
        "2, true, closed, UNKNOWN_OUTCOME",
    })
    void commitEndsWithinTimeout(int regions, boolean isAsync, String stores, FailureKind expected) {
        UnresponsiveStores cluster = new UnresponsiveStores(stores);
        SimTime time = cluster.time;
        TransactionClient client = cluster.client(TIMEOUT_MS, isAsync);
        Transaction transaction = client.begin(IsolationLevel.READ_COMMITTED);
        for (int i = 0; i < regions; i++) {
            transaction.put(new byte[] {(byte) ('a' + 10 * i)}, new byte[] {1});
        }
        CompletableFuture<Void> commit = transaction.commit();
        // The commit may use one operation timeout, and the check of its outcome another one.
        long limitNs = time.nowNs() + 3 * TIMEOUT_MS * 1_000_000;
        while (!commit.isDone() && time.nowNs() < limitNs) {
            assertTrue(time.step(), "no event is scheduled, and the commit has not completed");
        }
        assertTrue(commit.isDone(), "the commit has not completed after " + time.nowNs() / 1_000_000 + " ms");
        CompletionException thrown = assertThrows(CompletionException.class, commit::join);
        assertEquals(expected, ((ClientException) thrown.getCause()).kind(), thrown.getMessage());
    }

    /** A cluster whose Placement Driver responds and whose Stores do not. */
    private static final class UnresponsiveStores extends SmallCluster {
        private final String stores;

        UnresponsiveStores(String stores) {
            super(List.of(region(8, "", "f"), region(9, "f", "")));
            this.stores = stores;
        }

        @Override
        void placed(PlacementResponse answer, ResponseHandler handler) {
            time.schedule(1000, () -> super.placed(answer, handler));
        }

        @Override
        void command(RegionRequest request, ResponseHandler handler) {
            time.schedule(1000, () -> {
                if (stores.equals("no-leader")) {
                    answer(
                            handler,
                            RegionResponse.newBuilder()
                                    .setError(RegionError.newBuilder().setNotLeader(NotLeader.getDefaultInstance())));
                } else {
                    String kind = stores.replace('-', '_').toUpperCase(Locale.ROOT);
                    handler.onFailure(new Failure(Failure.Kind.valueOf(kind), stores));
                }
            });
        }
    }
}
