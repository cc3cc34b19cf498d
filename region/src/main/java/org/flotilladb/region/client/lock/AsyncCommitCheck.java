package org.flotilladb.region.client.lock;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.flotilladb.proto.AsyncCommitTally;
import org.flotilladb.proto.CheckStatusResponse;

/** Checks the keys of an async commit concurrently. The limits of an async commit bound the number of requests. */
public final class AsyncCommitCheck {
    private AsyncCommitCheck() {}

    /**
     * Completes with {@link AsyncCommitTally#status} as soon as the responses determine it, so that an unreachable Region
     * matters only if all other keys have their locks.
     *
     * @param keys the keys that are not known to have their locks
     * @param minCommitTs the highest min_commit_ts of the known locks
     * @param check requests the status of one key
     */
    public static CompletableFuture<CheckStatusResponse> run(
            List<ByteString> keys,
            long minCommitTs,
            Function<ByteString, CompletableFuture<CheckStatusResponse>> check) {
        AsyncCommitTally tally = new AsyncCommitTally(keys.size(), minCommitTs);
        CompletableFuture<CheckStatusResponse> result = new CompletableFuture<>();
        CompletableFuture<?>[] checks = new CompletableFuture<?>[keys.size()];
        for (int i = 0; i < checks.length; i++) {
            checks[i] = check.apply(keys.get(i)).thenAccept(key -> {
                if (tally.add(key)) {
                    result.complete(tally.status());
                }
            });
        }
        CompletableFuture.allOf(checks).whenComplete((done, failure) -> {
            if (failure == null) {
                result.complete(tally.status());
            } else {
                result.completeExceptionally(failure);
            }
        });
        return result;
    }
}
