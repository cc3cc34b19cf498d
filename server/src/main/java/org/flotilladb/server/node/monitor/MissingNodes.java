package org.flotilladb.server.node.monitor;

import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.flotilladb.proto.MessageTransport;

/**
 * Finds the other nodes that do not answer, for messages to the user. It uses the node's own connections: a node that rejects
 * this one is missing too, and gives the reason.
 */
public final class MissingNodes {
    private static final long TIMEOUT_MS = 2000;

    private final MessageTransport transport;
    private final Supplier<Collection<String>> others;

    /** @param others the addresses of all other nodes, as far as they are known */
    public MissingNodes(MessageTransport transport, Supplier<Collection<String>> others) {
        this.transport = transport;
        this.others = others;
    }

    /**
     * The result of a check.
     *
     * @param asked the addresses of all nodes that were asked
     * @param reasons why a node does not answer, by its address; nodes that answer are not in it
     */
    public record Found(List<String> asked, SortedMap<String, String> reasons) {
        /** Each node that does not answer, with the reason. */
        public List<String> missing() {
            return reasons.entrySet().stream()
                    .map(each -> each.getKey() + " (" + each.getValue() + ")")
                    .toList();
        }

        boolean anyAnswers() {
            return reasons.size() < asked.size();
        }
    }

    /** Asks all other nodes. The future completes within a few seconds, on any thread. */
    public CompletableFuture<Found> find() {
        return find(others.get());
    }

    /** Asks the nodes at these addresses. */
    public CompletableFuture<Found> find(Collection<String> addresses) {
        TreeMap<String, CompletableFuture<String>> answers = new TreeMap<>();
        addresses.forEach(address -> answers.put(address, ask(address)));
        return CompletableFuture.allOf(answers.values().toArray(new CompletableFuture<?>[0]))
                .thenApply(all -> {
                    TreeMap<String, String> reasons = new TreeMap<>();
                    answers.forEach((address, answer) -> {
                        if (!answer.join().isEmpty()) {
                            reasons.put(address, answer.join());
                        }
                    });
                    return new Found(List.copyOf(answers.keySet()), reasons);
                });
    }

    /** Completes with the reason why there is no answer; empty if there is one. */
    private CompletableFuture<String> ask(String address) {
        return transport
                .ask(address, MessageTransport.PRESENCE_REQUEST, TIMEOUT_MS)
                .thenApply(reply -> reply.failure() == null
                        ? ""
                        : reason(address, reply.failure().message()));
    }

    private static String reason(String address, String message) {
        return message.replace("no connection to " + address + ": ", "")
                .replace("no answer from " + address, "no answer")
                .replace("The node at " + address + " rejects this one: ", "rejects this node: ")
                .replaceAll("\\.$", "");
    }
}
