package org.flotilladb.proto.netty;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.netty.channel.nio.NioIoHandler;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.flotilladb.base.threads.ThreadFaults;
import org.junit.jupiter.api.Test;

class LastingLoopTest {
    @Test
    void loopGoesOnAfterAnErrorOfItsSelectorAndOfItsListener() throws Exception {
        AtomicInteger errorsLeft = new AtomicInteger(1);
        CompletableFuture<Error> reported = new CompletableFuture<>();
        LastingLoop loop = new LastingLoop(null, "test", NioIoHandler.newFactory()) {
            @Override
            protected int runIo() {
                if (errorsLeft.getAndSet(0) > 0) {
                    throw new OutOfMemoryError("in a test");
                }
                return super.runIo();
            }
        };
        loop.onError(error -> {
            if (reported.complete(error)) {
                throw new OutOfMemoryError("in the listener");
            }
        });
        try (ThreadFaults unused = new ThreadFaults()) {
            assertEquals(7, loop.submit(() -> 7).get(1, TimeUnit.MINUTES));
            assertInstanceOf(OutOfMemoryError.class, reported.join());
        } finally {
            loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).await();
        }
    }

    @Test
    void progressRisesOnlyWhileEachLoopRunsItsTasks() {
        try (NettyThreads threads = new NettyThreads("test", 2)) {
            CompletableFuture<Void> release = new CompletableFuture<>();
            threads.group().execute(release::join);
            for (int poll = 0; poll < 1000; poll++) {
                threads.progress();
            }
            assertEquals(1, threads.progress());
            release.complete(null);
            while (threads.progress() == 1) {
                Thread.yield();
            }
        }
    }
}
