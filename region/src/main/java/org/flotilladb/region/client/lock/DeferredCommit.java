package org.flotilladb.region.client.lock;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ProtoBytes;
import org.flotilladb.region.runtime.LocalNode;

/**
 * Holds back the requests that remove the locks of the last async commit, so that they share the sync of the next commit.
 * The transaction is already committed, so no outcome depends on them. Only a database in a directory defers them: all
 * its transactions use one client, which sends the requests as soon as it needs one of the keys. Thread-safe.
 */
public final class DeferredCommit {
    /** Without a next commit, the requests leave after once or twice this time. */
    private static final long DELAY_NS = 5_000_000L;

    private final ClientEnvironment environment;
    private final AtomicReference<Requests> deferred = new AtomicReference<>();
    private final AtomicBoolean hasTimer = new AtomicBoolean();

    private record Requests(long startTs, List<ByteString> keys, Runnable send) {}

    DeferredCommit(ClientEnvironment environment) {
        this.environment = environment;
    }

    /** Sends the requests of a committed transaction, now or later. */
    public void add(long startTs, List<ByteString> keys, Runnable send) {
        LocalNode local = environment.local();
        if (local == null || !LocalNode.isInDirectory(local.address())) {
            send.run();
            return;
        }
        Requests before = deferred.getAndSet(new Requests(startTs, keys, send));
        if (before != null) {
            before.send.run();
        }
        startTimer();
    }

    /** One timer serves many commits, because each new timer would wake the scheduler's thread. */
    private void startTimer() {
        Requests waiting = deferred.get();
        if (waiting != null && hasTimer.compareAndSet(false, true)) {
            long startTs = waiting.startTs;
            environment.scheduler().schedule(DELAY_NS, () -> {
                hasTimer.set(false);
                sendIfOwner(startTs);
                startTimer();
            });
        }
    }

    public boolean isEmpty() {
        return deferred.get() == null;
    }

    /** Starts a commit. Its first requests and the deferred ones share a round of the node in this process. */
    public <T> CompletableFuture<T> sendWith(Supplier<CompletableFuture<T>> commit) {
        if (environment.local() == null) {
            return commit.get();
        }
        CompletableFuture<Void> inRound = new CompletableFuture<>();
        CompletableFuture<T> result = inRound.thenCompose(started -> {
            Requests requests = deferred.getAndSet(null);
            if (requests != null) {
                requests.send.run();
            }
            return commit.get();
        });
        environment.local().inOneRound(() -> inRound.complete(null));
        return result;
    }

    /** Sends the deferred requests, if there are any. */
    public void send() {
        if (!isEmpty()) {
            sendWith(() -> CompletableFuture.completedFuture(null));
        }
    }

    /** Sends the deferred requests if they remove the lock of one of these keys. */
    public void sendIfLocked(List<byte[]> keys) {
        Requests requests = deferred.get();
        if (requests != null && keys.stream().anyMatch(key -> requests.keys.contains(ProtoBytes.wrap(key)))) {
            send();
        }
    }

    /** Sends the deferred requests if they belong to this transaction, and returns whether they do. */
    boolean sendIfOwner(long startTs) {
        Requests requests = deferred.get();
        boolean isOwner = requests != null && requests.startTs == startTs;
        if (isOwner) {
            send();
        }
        return isOwner;
    }
}
