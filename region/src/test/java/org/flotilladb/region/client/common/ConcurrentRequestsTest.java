package org.flotilladb.region.client.common;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ConcurrentRequestsTest {
    private final List<CompletableFuture<Void>> started = new ArrayList<>();

    @Test
    void runLimitsConcurrentRequests() {
        CompletableFuture<Void> all = ConcurrentRequests.run(requests(10), 3);
        assertEquals(3, started.size());
        for (int i = 0; i < 10; i++) {
            assertFalse(all.isDone());
            started.get(i).complete(null);
            assertEquals(Math.min(10, i + 4), started.size());
        }
        assertTrue(all.isDone());
        all.join();
    }

    @Test
    void failureStopsNewRequestsAndWaitsForActiveOnes() {
        CompletableFuture<Void> all = ConcurrentRequests.run(requests(10), 3);
        started.get(1).completeExceptionally(new IllegalStateException("refused"));
        started.get(0).complete(null);
        assertEquals(3, started.size());
        assertFalse(all.isDone());
        started.get(2).completeExceptionally(new IllegalStateException("too late"));
        assertEquals(
                "refused",
                assertThrows(CompletionException.class, all::join).getCause().getMessage());
    }

    @Test
    void requestThatThrowsInACallbackFailsTheResult() {
        Error full = new OutOfMemoryError();
        Supplier<CompletableFuture<Void>> throwing = () -> {
            throw full;
        };
        CompletableFuture<Void> all = ConcurrentRequests.run(List.of(requests(1).getFirst(), throwing), 1);
        started.getFirst().complete(null);
        assertEquals(full, all.exceptionNow());
    }

    @Test
    void sourceThatThrowsInACallbackFailsTheResult() {
        Iterator<Supplier<CompletableFuture<Void>>> one = requests(1).iterator();
        Iterable<Supplier<CompletableFuture<Void>>> source =
                () -> Stream.generate(one::next).iterator();
        CompletableFuture<Void> all = ConcurrentRequests.run(source, 1);
        started.getFirst().complete(null);
        assertEquals(NoSuchElementException.class, all.exceptionNow().getClass());
    }

    @Test
    void immediateRequestsDoNotGrowStack() {
        List<Supplier<CompletableFuture<Void>>> requests = new ArrayList<>();
        for (int i = 0; i < 100_000; i++) {
            requests.add(() -> CompletableFuture.completedFuture(null));
        }
        assertTrue(ConcurrentRequests.run(requests, 1).isDone());
    }

    @Test
    void runWithoutRequestsCompletes() {
        assertTrue(ConcurrentRequests.run(requests(0), 8).isDone());
    }

    private List<Supplier<CompletableFuture<Void>>> requests(int count) {
        List<Supplier<CompletableFuture<Void>>> requests = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            requests.add(() -> {
                CompletableFuture<Void> request = new CompletableFuture<>();
                started.add(request);
                return request;
            });
        }
        return requests;
    }

    /** Simulates an operation that is retried until its timeout. */
    @Test
    void nestedRunsDoNotGrowStack() {
        CompletableFuture<Void> innermost = new CompletableFuture<>();
        CompletableFuture<Void> outermost = innermost;
        for (int i = 0; i < 100_000; i++) {
            CompletableFuture<Void> inner = outermost;
            outermost = ConcurrentRequests.run(List.of(() -> inner), 1);
        }
        innermost.complete(null);
        assertTrue(outermost.isDone());
        outermost.join();
    }
}
