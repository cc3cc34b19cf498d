package org.flotilladb.driver.cluster;

import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.region.runtime.Scheduler;

/**
 * Checks that all hosts of a URL belong to one cluster. The first host that responds determines the cluster of a
 * client. If this were a node that had lost its data, the client would work with an empty database. Hosts that do not
 * respond in time are checked when the client connects to them.
 */
public final class ClusterIdentityCheck {
    private static final long MAX_TIMEOUT_MS = 5000;
    /**
     * The time for the other hosts after a majority has responded. A host that does not respond delays each client by
     * this time.
     */
    private static final long OTHER_HOSTS_NS = 1_000_000_000L;

    /**
     * Completes when all hosts have responded or failed, or when a majority has responded and the time for the others
     * is over.
     */
    private final CompletableFuture<Void> enough = new CompletableFuture<>();

    private final CompletableFuture<String> conflict = new CompletableFuture<>();

    /** Why hosts do not accept this client, or this client does not accept them. */
    private final Queue<String> rejections = new ConcurrentLinkedQueue<>();

    private final AtomicInteger answered = new AtomicInteger();

    private ClusterIdentityCheck() {}

    /**
     * Connects to all hosts at the same time; the handshake of the transport compares their clusters.
     *
     * @param operationTimeoutMs the longest time that the caller wants to wait
     */
    public static ClusterIdentityCheck ask(
            MessageTransport transport, Scheduler scheduler, List<String> hosts, long operationTimeoutMs) {
        long timeoutMs = Math.min(MAX_TIMEOUT_MS, operationTimeoutMs);
        ClusterIdentityCheck check = new ClusterIdentityCheck();
        int majority = hosts.size() / 2 + 1;
        CompletableFuture<?>[] answers = new CompletableFuture<?>[hosts.size()];
        for (int i = 0; i < answers.length; i++) {
            answers[i] = transport
                    .ask(hosts.get(i), MessageTransport.STATUS_REQUEST, timeoutMs)
                    .thenAccept(reply -> {
                        MessageTransport.Failure failure = reply.failure();
                        if (failure == null) {
                            if (check.answered.incrementAndGet() == majority) {
                                scheduler.schedule(OTHER_HOSTS_NS, () -> check.enough.complete(null));
                            }
                        } else if (failure.kind() == MessageTransport.Failure.Kind.OTHER_CLUSTER) {
                            check.conflict.complete(failure.message());
                        } else if (failure.kind() == MessageTransport.Failure.Kind.NOT_AUTHENTICATED) {
                            check.rejections.add(failure.message());
                        }
                    });
        }
        CompletableFuture.allOf(answers).whenComplete((all, thrown) -> check.enough.complete(null));
        return check;
    }

    /** Waits for the hosts. Throws if they belong to different clusters, or if none accepts this client. */
    public void await() {
        BlockingCalls.await(CompletableFuture.anyOf(enough, conflict));
        rejectOtherClusters();
        if (answered.get() == 0 && !rejections.isEmpty()) {
            String reason = rejections.peek();
            throw new KeySpaceException(
                    FailureKind.NOT_AUTHENTICATED, Character.toUpperCase(reason.charAt(0)) + reason.substring(1) + ".");
        }
    }

    /** Throws if hosts that belong to different clusters have answered by now. */
    public void rejectOtherClusters() {
        String message = conflict.getNow(null);
        if (message != null) {
            throw new KeySpaceException(
                    FailureKind.REFUSED, "The addresses belong to different clusters: " + message + ".");
        }
    }
}
