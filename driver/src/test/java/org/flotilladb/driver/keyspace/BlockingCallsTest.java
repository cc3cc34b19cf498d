package org.flotilladb.driver.keyspace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.flotilladb.base.FailureKind;
import org.flotilladb.driver.cluster.BlockingCalls;
import org.flotilladb.driver.cluster.ClientScheduler;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.region.runtime.system.ThreadScheduler;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class BlockingCallsTest {
    private final CompletableFuture<Void> exhausted =
            CompletableFuture.failedFuture(new CompletionException(new OutOfMemoryError("in a test")));

    @Test
    void outOfMemoryErrorLeavesOutcomeOfCommitUnknown() {
        KeySpaceException e = assertThrows(KeySpaceException.class, () -> BlockingCalls.awaitOutcome(exhausted));
        assertEquals(FailureKind.UNKNOWN_OUTCOME, e.kind());
    }

    @Test
    void errorInTaskOfClientEndsWaitForCommit() {
        FutureTask<Void> commit = new FutureTask<>(() -> BlockingCalls.awaitOutcome(new CompletableFuture<>()));
        Thread thread = new Thread(commit);
        thread.start();
        while (thread.getState() != Thread.State.TIMED_WAITING) {
            Thread.onSpinWait();
        }
        try (ThreadScheduler scheduler = new ThreadScheduler("test", 1)) {
            new ClientScheduler(scheduler).execute(() -> {
                throw new NoSuchMethodError("in a test");
            });
            Throwable failure =
                    assertThrows(ExecutionException.class, commit::get).getCause();
            assertEquals(FailureKind.UNKNOWN_OUTCOME, ((KeySpaceException) failure).kind());
        }
    }

    @Test
    @Tag("heavy")
    void fullHeapInTaskOfStoreEndsLaterWaitForCommit() {
        try (ThreadScheduler scheduler = new ThreadScheduler("test", 1)) {
            CompletableFuture<Error> failed = new CompletableFuture<>();
            scheduler.onError(failed::complete);
            scheduler.execute(() -> {
                throw new OutOfMemoryError("in a test");
            });
            failed.join();
            KeySpaceException e =
                    assertThrows(KeySpaceException.class, () -> BlockingCalls.awaitOutcome(new CompletableFuture<>()));
            assertEquals(FailureKind.UNKNOWN_OUTCOME, e.kind());
        }
    }

    @Test
    void outOfMemoryErrorOfReadIsInternal() {
        KeySpaceException e = assertThrows(KeySpaceException.class, () -> BlockingCalls.await(exhausted));
        assertEquals(FailureKind.INTERNAL, e.kind());
    }
}
