package org.flotilladb.driver.cluster;

import java.sql.ResultSet;
import java.sql.Types;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.flotilladb.driver.health.ClusterHealth;
import org.flotilladb.engine.keyspace.KeySpace.NodeCounter;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.MessageTransport.Reply;
import org.flotilladb.proto.NodeStatusResponse;
import org.flotilladb.proto.netty.ClientHandshake;
import org.flotilladb.proto.netty.ClientSecurity;
import org.flotilladb.proto.netty.NettyThreads;
import org.flotilladb.proto.netty.NettyTransport;
import org.h2.tools.SimpleResultSet;
import org.jspecify.annotations.Nullable;

/**
 * Collects the status of all nodes of a cluster. Each node responds from its own knowledge, so this works without a
 * majority, when no statement does. The commands {@code status}, {@code cluster} and {@code check} use it.
 */
public final class NodeReports {
    private static final long TIMEOUT_MS = 5000;
    /** Longer than an election, which takes a second or two. */
    private static final long MAX_SILENT_MS = 5000;

    /**
     * The response of a node.
     *
     * @param status the status; null if the node did not respond
     * @param failure the reason why the node did not respond; empty if it did
     * @param kind of the failure; null if the node has responded
     */
    private record Report(
            @Nullable NodeStatusResponse status, String failure, MessageTransport.Failure.@Nullable Kind kind) {
        /** A node without a majority cannot check a password, and does not show its status. */
        boolean runs() {
            return status != null || kind == MessageTransport.Failure.Kind.LOGIN_UNAVAILABLE;
        }

        boolean hasSuspendedLeases() {
            return status != null && status.getCountersOrDefault("leases_suspended", 0) > 0;
        }

        boolean refuses() {
            return kind == MessageTransport.Failure.Kind.NOT_AUTHENTICATED
                    || kind == MessageTransport.Failure.Kind.REFUSED;
        }
    }

    /** The responses by address: first the given nodes, then the nodes that these know. */
    private final Map<String, Report> reports = new LinkedHashMap<>();

    /** The given addresses at which nothing answers, and which no node knows. */
    private final Map<String, Report> unused = new LinkedHashMap<>();

    private NodeReports() {}

    /** Asks the given nodes, and then the other nodes that these know. Takes a few seconds at most. */
    public static NodeReports ask(List<String> hosts, ClientSecurity security) {
        NettyThreads threads = new NettyThreads("flotilla-status", 1);
        try (MessageTransport transport =
                new NettyTransport(threads, new ClientHandshake(), security.forStatus(), threads::close)) {
            return ask(transport, hosts, 2 * TIMEOUT_MS);
        }
    }

    public static NodeReports ask(MessageTransport transport, List<String> hosts, long timeoutMs) {
        long deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
        Map<String, CompletableFuture<Reply>> asked = new ConcurrentSkipListMap<>();
        hosts.forEach(host -> askWithOthers(transport, host, asked));
        // The nodes that a response names were asked before it counts as complete.
        Map<String, Reply> replies = await(asked, deadlineNs);
        while (replies.size() < asked.size()) {
            replies = await(asked, deadlineNs);
        }
        NodeReports all = new NodeReports();
        for (String address : Stream.concat(hosts.stream(), replies.keySet().stream())
                .distinct()
                .toList()) {
            Reply reply = Objects.requireNonNull(replies.get(address));
            MessageTransport.Failure failure = reply.failure();
            all.reports.put(
                    address,
                    failure == null
                            ? new Report(reply.response().getStatusResponse(), "", null)
                            : new Report(null, reason(address, failure.message()), failure.kind()));
        }
        Set<String> others = new TreeSet<>();
        all.answers().forEach(status -> others.addAll(status.getOtherNodesList()));
        for (String host : Set.copyOf(hosts)) {
            if (!others.isEmpty()
                    && !others.contains(host)
                    && !Objects.requireNonNull(all.reports.get(host)).runs()) {
                all.unused.put(host, all.reports.remove(host));
            }
        }
        all.removeDuplicates(hosts);
        return all;
    }

    private static void askWithOthers(
            MessageTransport transport, String address, Map<String, CompletableFuture<Reply>> asked) {
        CompletableFuture<Reply> complete = new CompletableFuture<>();
        if (asked.putIfAbsent(address, complete) == null) {
            var unused = transport
                    .ask(address, MessageTransport.STATUS_REQUEST, TIMEOUT_MS)
                    .thenAccept(reply -> {
                        reply.response()
                                .getStatusResponse()
                                .getOtherNodesList()
                                .forEach(other -> askWithOthers(transport, other, asked));
                        complete.complete(reply);
                    });
        }
    }

    /** A node without a reply at the deadline has timed out. */
    public static Map<String, Reply> await(Map<String, CompletableFuture<Reply>> asked, long deadlineNs) {
        Reply late = new Reply(
                Envelope.getDefaultInstance(),
                new MessageTransport.Failure(MessageTransport.Failure.Kind.TIMED_OUT, "no answer in time"));
        Map<String, Reply> replies = new LinkedHashMap<>();
        asked.forEach((address, reply) -> replies.put(address, awaitOr(reply, late, deadlineNs)));
        return replies;
    }

    /** The future must not fail. An interrupt ends the wait, and stays set. */
    public static <T> T awaitOr(CompletableFuture<T> future, T late, long deadlineNs) {
        try {
            return future.get(Math.max(0, deadlineNs - System.nanoTime()), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return late;
        } catch (ExecutionException | TimeoutException e) {
            return late;
        }
    }

    /** A lost majority counts at once, also before the remaining nodes have noticed it. */
    public ClusterHealth health() {
        SortedMap<String, String> missing = new TreeMap<>();
        reports.forEach((address, report) -> {
            if (!report.runs()) {
                missing.put(address, report.failure);
            }
        });
        String problem = problem(2 * missing.size() < reports.size());
        return new ClusterHealth(
                problem == null ? "" : problem,
                List.copyOf(new TreeSet<>(reports.keySet())),
                missing,
                reports.entrySet().stream()
                        .filter(node -> node.getValue().hasSuspendedLeases())
                        .map(Map.Entry::getKey)
                        .sorted()
                        .toList(),
                answers().stream()
                        .mapToInt(NodeStatusResponse::getFailingBackups)
                        .max()
                        .orElse(0),
                answers().stream()
                        .map(NodeStatusResponse::getOnlyCopy)
                        .collect(Collectors.joining(" "))
                        .strip());
    }

    /** Removes the address from the message of a failure, because the reader already knows it. */
    public static String reason(String address, String message) {
        return message.replace("no connection to " + address + ": ", "")
                .replace("no answer from " + address, "no answer")
                .replaceAll("\\.$", "");
    }

    /** Removes duplicates. The cluster may know a node under another host name than the user. */
    private void removeDuplicates(List<String> hosts) {
        Set<Long> stores = new HashSet<>();
        reports.entrySet()
                .removeIf(each -> each.getValue().status != null
                        && each.getValue().status.getStoreId() != 0
                        && !stores.add(each.getValue().status.getStoreId())
                        && !hosts.contains(each.getKey()));
    }

    private List<NodeStatusResponse> answers() {
        return reports.values().stream()
                .map(Report::status)
                .filter(status -> status != null)
                .toList();
    }

    /** The rows of {@code FLOTILLA_STATUS()}, for all nodes. */
    public ResultSet rows() {
        SimpleResultSet rows = new SimpleResultSet();
        for (String column : List.of("NODE", "NAME", "STATUS_VALUE")) {
            rows.addColumn(column, Types.VARCHAR, 0, 0);
        }
        lines().forEach(line -> rows.addRow(line.node(), line.name(), line.value()));
        return rows;
    }

    private List<NodeCounter> lines() {
        List<NodeCounter> lines = new ArrayList<>();
        reports.forEach((address, report) -> {
            if (report.status == null) {
                lines.add(new NodeCounter(address, report.runs() ? "no_login" : "unreachable", report.failure));
            } else {
                lines.addAll(NodeStatusRows.of(address, report.status));
            }
        });
        return lines;
    }

    /** Whether no node has responded, but some may only be slow or in an election. A statement waits longer for them. */
    public boolean isUndecided() {
        return answers().isEmpty()
                && reports.values().stream()
                        .anyMatch(report -> report.runs() || report.kind == MessageTransport.Failure.Kind.TIMED_OUT);
    }

    /**
     * Returns the reason why the cluster cannot run statements, with a remedy, or null if a node reaches a majority.
     */
    public @Nullable String problem() {
        return problem(true);
    }

    private @Nullable String problem(boolean mayServe) {
        List<NodeStatusResponse> answers = answers();
        String missing = reports.entrySet().stream()
                .filter(each -> !each.getValue().runs())
                .map(each -> each.getKey() + " (" + each.getValue().failure + ")")
                .collect(Collectors.joining(" and "));
        long running = reports.values().stream().filter(Report::runs).count();
        if (running == 0) {
            return reports.values().stream().anyMatch(Report::refuses)
                    ? "No node accepts this client: " + missing + ". Check --certs, --ca, --user and --password."
                    : "No node answers: " + missing + ". Start the nodes, or correct the addresses.";
        }
        if (mayServe && answers.stream().anyMatch(status -> status.getStoreId() != 0 && !isCutOff(status))) {
            return null;
        }
        if (answers.isEmpty() && running * 2 > reports.size()) {
            return "The cluster has no majority or no leader, so its nodes cannot check a password: start the missing"
                    + " nodes. With a certificate (--certs) or with all addresses, this command names them.";
        }
        if (!answers.isEmpty() && answers.stream().allMatch(status -> status.getStoreId() == 0)) {
            String waitsFor = answers.stream()
                    .map(NodeStatusResponse::getWaitsFor)
                    .filter(text -> !text.isEmpty())
                    .findFirst()
                    .orElse("all nodes of its --peers list");
            return "The new cluster has not started. It waits for " + waitsFor
                    + ". Start these nodes, or correct the list of peers.";
        }
        // Nodes that wait to join are no part of a majority.
        long joining =
                answers.stream().filter(status -> status.getStoreId() == 0).count();
        running -= joining;
        long nodes = reports.size() - joining;
        return running * 2 > nodes
                ? "The cluster has no leader, although " + running + " of its " + nodes
                        + " nodes answer: look for the reason in their logs."
                : "The cluster has no majority: only " + running + " of its " + nodes + " nodes "
                        + (running == 1 ? "answers" : "answer") + ", and it serves no statements. Start again "
                        + missing + ". If their directories are lost, see 'flotilla recover'.";
    }

    /** Returns the reason why one of these nodes serves no statements, or null if all of them serve. */
    public @Nullable String notServing(List<String> hosts) {
        for (String host : hosts) {
            Report report = Objects.requireNonNull(reports.getOrDefault(host, unused.get(host)));
            if (report.status == null) {
                return "no answer from " + host + " (" + report.failure + ")";
            }
            if (report.status.getStoreId() == 0) {
                return host + " does not belong to the cluster yet";
            }
            if (isCutOff(report.status)) {
                return host + " does not reach a majority of the nodes";
            }
            if (!report.status.getPendingRestore().isEmpty()) {
                return report.status.getPendingRestore();
            }
            if (report.status.getWarmsUp()) {
                return host + " is warming up";
            }
        }
        return null;
    }

    /** Returns the ids of the Stores on these nodes. All of them must have responded. */
    public Set<Long> storeIds(List<String> hosts) {
        return hosts.stream()
                .map(reports::get)
                .map(report -> Objects.requireNonNull(report.status).getStoreId())
                .collect(Collectors.toSet());
    }

    static boolean isCutOff(NodeStatusResponse status) {
        return status.getPlacementSilentMs() > MAX_SILENT_MS;
    }
}
