package org.flotilladb.server.node.join;

import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.flotilladb.base.threads.Waits;
import org.flotilladb.proto.ClusterInfoRequest;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.MessageTransport.Reply;
import org.flotilladb.proto.PlacementRequest;

/** Sends one request to several nodes at the same time. */
final class NodeQuery {
    static final Envelope CLUSTER_INFO = Envelope.newBuilder()
            .setPlacementRequest(PlacementRequest.newBuilder().setClusterInfo(ClusterInfoRequest.getDefaultInstance()))
            .build();
    static final long TIMEOUT_MS = 2000;

    private NodeQuery() {}

    /** Returns the responses by address after 2 seconds at most. Nodes that do not respond are left out. */
    static <T> Map<String, T> askAll(
            MessageTransport transport, Collection<String> addresses, Envelope request, Function<Envelope, T> read) {
        Map<String, T> received = new TreeMap<>();
        replies(transport, addresses, request).forEach((address, reply) -> {
            if (reply.failure() == null) {
                received.put(address, read.apply(reply.response()));
            }
        });
        return received;
    }

    /** Like {@link #askAll}, with the failures. */
    static Map<String, Reply> replies(MessageTransport transport, Collection<String> addresses, Envelope request) {
        return await(send(transport, addresses, request));
    }

    static boolean isLate(Reply reply) {
        return reply.failure() != null && reply.failure().kind() == MessageTransport.Failure.Kind.TIMED_OUT;
    }

    static Map<String, CompletableFuture<Reply>> send(
            MessageTransport transport, Collection<String> addresses, Envelope request) {
        Map<String, CompletableFuture<Reply>> asked = new TreeMap<>();
        addresses.forEach(address -> asked.put(address, transport.ask(address, request, TIMEOUT_MS)));
        return asked;
    }

    static Map<String, Reply> await(Map<String, CompletableFuture<Reply>> asked) {
        Map<String, Reply> replies = new TreeMap<>();
        // A full heap may have lost the timeout of a request.
        Reply lost = new Reply(
                Envelope.getDefaultInstance(),
                new MessageTransport.Failure(MessageTransport.Failure.Kind.LOST, "no answer"));
        asked.forEach(
                (address, reply) -> replies.put(address, Waits.hasEnded(reply, 10 * TIMEOUT_MS) ? reply.join() : lost));
        return replies;
    }
}
