package org.flotilladb.region.client;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.base.FailureKind;
import org.flotilladb.proto.CompactStoreRequest;
import org.flotilladb.proto.CompactStoreResponse;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.RegionError;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.client.routing.RegionClient;

/**
 * Makes Stores return the space of deleted rows now, without regard to the retention time. Open transactions keep what
 * they can read. Thread-safe and non-blocking.
 */
public final class CompactionClient {
    /** Also the time in which followers apply the last removals of their leaders. */
    private static final long POLL_NS = 500_000_000L;

    private final RegionClient client;

    public CompactionClient(TransactionClient transactions) {
        this.client = transactions.regionClient();
    }

    /**
     * Completes when the Stores at these addresses have finished, however long they work.
     *
     * @return the timestamp up to which rows were to be removed
     */
    public CompletableFuture<Long> compact(List<String> addresses) {
        return client.placement().timestamp().thenCompose(timestamp -> {
            CompactStoreRequest.Builder step = CompactStoreRequest.newBuilder().setTimestamp(timestamp);
            return atAll(addresses, step.build())
                    .thenCompose(removed -> client.later(
                            POLL_NS, () -> atAll(addresses, step.setFiles(true).build())))
                    .thenApply(compacted -> timestamp);
        });
    }

    private CompletableFuture<Void> atAll(List<String> addresses, CompactStoreRequest step) {
        return CompletableFuture.allOf(addresses.stream()
                .map(address -> new StepAtStore(address, step).send())
                .toArray(CompletableFuture<?>[]::new));
    }

    private final class StepAtStore implements MessageTransport.ResponseHandler {
        private final CompletableFuture<Void> done = new CompletableFuture<>();
        private final String address;
        private final Envelope request;
        private long deadlineNs = client.router().deadlineNs();

        StepAtStore(String address, CompactStoreRequest step) {
            this.address = address;
            this.request = Envelope.newBuilder()
                    .setRegionRequest(RegionRequest.newBuilder().setCompactStore(step))
                    .build();
        }

        CompletableFuture<Void> send() {
            client.environment()
                    .transport()
                    .request(address, request, client.settings().requestTimeoutMs(), this);
            return done;
        }

        @Override
        public void onResponse(Envelope envelope) {
            RegionResponse response = envelope.getRegionResponse();
            RegionError error = response.getError();
            CompactStoreResponse state = response.getCompactStore();
            if (error.hasChangeRefused() || !state.getFailure().isEmpty()) {
                fail(FailureKind.REFUSED, error.getMessage() + state.getFailure());
            } else if (response.hasError()) {
                retry(error.getMessage());
            } else if (state.getDone()) {
                done.complete(null);
            } else {
                deadlineNs = client.router().deadlineNs();
                retry("");
            }
        }

        @Override
        public void onFailure(MessageTransport.Failure failure) {
            if (failure.kind() == MessageTransport.Failure.Kind.CLOSED) {
                fail(FailureKind.CLOSED, failure.message());
            } else {
                retry(failure.message());
            }
        }

        private void retry(String why) {
            if (client.nowNs() > deadlineNs) {
                fail(FailureKind.UNAVAILABLE, why + "; check this node and compact again");
            } else {
                client.environment().scheduler().schedule(POLL_NS, () -> {
                    var unused = send();
                });
            }
        }

        private void fail(FailureKind kind, String why) {
            done.completeExceptionally(
                    new ClientException(kind, "The Store at " + address + " was not compacted: " + why + "."));
        }
    }
}
