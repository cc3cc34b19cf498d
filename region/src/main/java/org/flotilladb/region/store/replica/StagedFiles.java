package org.flotilladb.region.store.replica;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.flotilladb.proto.RunFiles;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.store.common.RunThreads;
import org.flotilladb.region.store.mvcc.SortedRuns;
import org.jspecify.annotations.Nullable;

/** Stores the files of the next log entry of one peer as a collection, outside the loop. Used by the loop alone. */
final class StagedFiles {
    /** The writer of a closed peer may still run when the next peer of its Region has the same entry. */
    private static final AtomicLong NUMBERS = new AtomicLong();

    private final KvStore data;
    private final RunThreads threads;
    private final Runnable ended;

    /** Completes with the name of the collection; null if no entry waits. */
    private @Nullable CompletableFuture<String> collection;

    /** @param ended lets the group ask again */
    StagedFiles(KvStore data, RunThreads threads, Runnable ended) {
        this.data = data;
        this.threads = threads;
        this.ended = ended;
    }

    /**
     * Begins to store the files at the first call, whose answer is always no. So the earlier entries of the group are in an earlier
     * batch. A failure stops the Store, like any failed write.
     */
    boolean areStored(RunFiles files) {
        CompletableFuture<String> started = collection;
        if (started != null && started.isCompletedExceptionally()) {
            if (started.exceptionNow() instanceof RuntimeException failure) {
                throw failure;
            }
            // The application has filled the heap.
            started = null;
        }
        if (started == null) {
            String name = "run-" + NUMBERS.incrementAndGet();
            collection = threads.start(() -> SortedRuns.stage(files, data, name), ended);
        }
        return started != null && started.state() == CompletableFuture.State.SUCCESS;
    }

    /** Returns the name of the collection, or null if the entry has none. */
    @Nullable
    String take() {
        CompletableFuture<String> taken = collection;
        collection = null;
        return taken == null ? null : taken.resultNow();
    }

    /** Deletes the files, now or when they are stored. After a failure, the next start does that. */
    void discard() {
        if (collection != null) {
            var unused = collection.thenAccept(data::dropCollection);
            collection = null;
        }
    }
}
