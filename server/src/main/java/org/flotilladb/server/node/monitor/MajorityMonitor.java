package org.flotilladb.server.node.monitor;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.server.node.monitor.MissingNodes.Found;

/**
 * Reports the nodes that do not answer for a while, and whether this node still reaches a majority of its cluster. Each loss and each
 * return is reported once. Keeps what it found last, for requests for the status of this node.
 */
public final class MajorityMonitor extends TimedMonitor {
    /** The first check runs early, so that the status is complete soon after the start. */
    private static final long FIRST_CHECK_NS = 1_000_000_000L;
    /**
     * Number of consecutive checks without an answer before a node is reported. A node that only restarts answers
     * earlier.
     */
    private static final int MAX_MISSED_CHECKS = 5;

    private static final long ELECTION_MS = 2000;
    /** Much longer than an election. */
    private static final long MAX_SILENT_MS = 20_000;

    private final long intervalNs;
    private final LongSupplier placementSilentMs;
    private final Supplier<CompletableFuture<List<String>>> others;
    private final Function<Collection<String>, CompletableFuture<Found>> find;
    private final Consumer<String> log;

    /**
     * The number of consecutive checks that each node has not answered. Checks do not overlap, so one thread at a time
     * uses it.
     */
    private final TreeMap<String, Integer> missed = new TreeMap<>();

    private final TreeSet<String> reported = new TreeSet<>();
    private boolean lost;
    private volatile Found last = new Found(List.of(), new TreeMap<>());

    /**
     * @param intervalMs the pause between two checks
     * @param placementSilentMs for how long the Placement Driver's leader has not answered this node
     * @param others the addresses of all other nodes; empty before the cluster has started
     * @param find asks nodes whether they answer
     * @param log receives one message for each event
     */
    public MajorityMonitor(
            Scheduler scheduler,
            long intervalMs,
            LongSupplier placementSilentMs,
            Supplier<CompletableFuture<List<String>>> others,
            Function<Collection<String>, CompletableFuture<Found>> find,
            Consumer<String> log) {
        super(scheduler);
        this.intervalNs = intervalMs * 1_000_000;
        this.placementSilentMs = placementSilentMs;
        this.others = others;
        this.find = find;
        this.log = log;
    }

    /** Starts the checks, which run until this monitor is closed. */
    public MajorityMonitor start() {
        scheduleCheck(Math.min(FIRST_CHECK_NS, intervalNs));
        return this;
    }

    private void scheduleCheck(long pauseNs) {
        later(
                pauseNs,
                () -> others.get()
                        .thenCompose(find)
                        .thenAccept(this::check)
                        .whenComplete((done, failure) -> scheduleCheck(intervalNs)));
    }

    /** The result of the last check. */
    public Found last() {
        return last;
    }

    private void check(Found found) {
        last = found;
        missed.keySet().retainAll(found.reasons().keySet());
        found.reasons().keySet().forEach(address -> missed.merge(address, 1, Integer::sum));
        if (isClosed()) {
            return;
        }
        boolean silent = placementSilentMs.getAsLong() >= MAX_SILENT_MS;
        if (silent && !lost) {
            lost = true;
            reported.addAll(found.reasons().keySet());
            log.accept(withoutMajority(found));
            return;
        }
        reportReturned(found);
        reportMissing(found);
        if (!silent && lost) {
            lost = false;
            log.accept("The cluster has a majority again and serves statements.");
        }
    }

    private void reportReturned(Found found) {
        List<String> returned = new ArrayList<>(reported);
        returned.removeAll(found.reasons().keySet());
        reported.retainAll(found.reasons().keySet());
        // A node that has left the cluster is not checked any more. That does not mean that it answers.
        returned.retainAll(found.asked());
        if (!returned.isEmpty()) {
            log.accept(String.join(" and ", returned) + (returned.size() == 1 ? " answers" : " answer") + " again.");
        }
    }

    private void reportMissing(Found found) {
        found.reasons().forEach((address, reason) -> {
            if (missed.get(address) >= MAX_MISSED_CHECKS && reported.add(address)) {
                log.accept("No answer from " + address + " (" + reason + "). " + consequence(found));
            }
        });
    }

    /** The loss of the majority is reported later than a missing node, so this does not rely on that report. */
    private String consequence(Found found) {
        boolean isHalfMissing = found.reasons().size() * 2 > found.asked().size();
        return lost || (isHalfMissing && placementSilentMs.getAsLong() >= ELECTION_MS)
                ? "The cluster has no majority: start this node again."
                : "The cluster continues without this node: start it again.";
    }

    private static String withoutMajority(Found found) {
        int nodes = found.asked().size() + 1;
        return found.reasons().size() * 2 < nodes
                ? "The cluster has no leader and serves no statements, although most nodes answer: look at the logs of the"
                        + " other nodes" + (found.reasons().isEmpty() ? "." : missing(found) + ".")
                : "This node reaches no majority of the cluster's " + nodes + " nodes and serves no statements"
                        + missing(found) + ". Start these nodes again, or repair the network between them.";
    }

    private static String missing(Found found) {
        return ": no answer from " + String.join(" and ", found.missing());
    }
}
