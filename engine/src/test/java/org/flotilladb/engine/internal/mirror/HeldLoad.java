package org.flotilladb.engine.internal.mirror;

import java.util.Arrays;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.memory.MemoryCluster;

/** Holds each load of the whole catalog back until a statement waits for it. */
final class HeldLoad implements AutoCloseable {
    private final CompletableFuture<Void> mayLoad = new CompletableFuture<>();

    HeldLoad(MemoryCluster cluster) {
        cluster.beforeEachScan(start -> {
            if (Arrays.equals(start, CatalogKeys.catalogRows(1))) {
                mayLoad.join();
            }
        });
    }

    String run(Callable<String> statement) throws Exception {
        FutureTask<String> task = new FutureTask<>(statement);
        Thread thread = Thread.ofPlatform().start(task);
        while (!task.isDone()) {
            if (Arrays.stream(thread.getStackTrace())
                    .map(StackTraceElement::getMethodName)
                    .anyMatch(method -> method.equals("awaitLoad") || method.equals("loadShared"))) {
                close();
            }
            LockSupport.parkNanos(200_000);
        }
        return task.get();
    }

    boolean wasAwaited() {
        return mayLoad.isDone();
    }

    @Override
    public void close() {
        mayLoad.complete(null);
    }
}
