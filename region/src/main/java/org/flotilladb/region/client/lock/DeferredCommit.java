package org.flotilladb.region.client.lock;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.flotilladb.proto.MessageGroup;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ProtoBytes;
import org.flotilladb.region.runtime.LocalNode;

/**
 * Holds back the requests that remove the locks of the last async commit, so that they share the sync of the next commit.
 * The transaction is already committed, so no outcome depends on them. The client sends them as soon as it needs one of
 * the keys. Other processes cannot request them, so the client of a cluster defers them only while its commits follow each
 * other closely. Thread-safe.
 */
public final class DeferredCommit {
    /** Without a next commit, the requests leave after once or twice this time. */
    private static final long DELAY_NS = 5_000_000L;

    private final ClientEnvironment environment;
    private final AtomicReference<Requests> deferred = new AtomicReference<>();
    private final AtomicBoolean hasTimer = new AtomicBoolean();

    /** When the last async commit has ended. */
    private volatile long lastCommitNs;

    private record Requests(long startTs, List<ByteString> keys, Runnable send) {}

    DeferredCommit(ClientEnvironment environment) {
        this.environment = environment;
        lastCommitNs = environment.clock().nanoTime() - 2 * DELAY_NS;
    }

    /** Sends the requests of a committed transaction, now or later. */
    public void add(long startTs, List<ByteString> keys, Runnable send) {
        long nowNs = environment.clock().nanoTime();
        boolean expectsNext = nowNs - lastCommitNs < 2 * DELAY_NS;
        lastCommitNs = nowNs;
        if (!expectsNext && !isInDirectory()) {
            send.run();
            return;
        }
        Requests before = deferred.getAndSet(new Requests(startTs, keys, send));
        if (before != null) {
            before.send.run();
        }
        startTimer();
    }

    private boolean isInDirectory() {
        LocalNode local = environment.local();
        return local != null && LocalNode.isInDirectory(local.address());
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

    public void resume() {
        hasTimer.set(false);
        startTimer();
    }

    private boolean isEmpty() {
        return deferred.get() == null;
    }

    /** Starts a commit. Its first requests and the deferred ones share a packet, and a round of their Store. */
    public <T> CompletableFuture<T> sendWith(Supplier<CompletableFuture<T>> commit) {
        if (isEmpty()) {
            return commit.get();
        }
        return MessageGroup.run(() -> {
            send();
            return commit.get();
        });
    }

    /** Sends the deferred requests, if there are any. */
    public void send() {
        Requests requests = deferred.getAndSet(null);
        if (requests != null) {
            requests.send.run();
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
