package org.flotilladb.driver.keyspace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.threads.ThreadFaults;
import org.flotilladb.driver.cluster.BlockingCalls;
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
    @Tag("heavy")
    void errorInAnyTaskEndsTheWaitForACommit() {
        try (ThreadFaults unused = new ThreadFaults();
                ThreadScheduler scheduler = new ThreadScheduler("test", 1)) {
            scheduler.execute(() -> {
                throw new NoSuchMethodError("in a test");
            });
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
