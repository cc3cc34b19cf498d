package org.flotilladb.server.node.monitor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.server.node.monitor.MissingNodes.Found;
import org.junit.jupiter.api.Test;

/** The reports of a node about the other nodes, check by check. */
class MajorityMonitorTest {
    private static final long SILENT_MS = 20_000;
    private static final String REFUSED = "connection refused";

    private final List<String> others = new ArrayList<>(List.of("b:2", "c:3"));
    private final TreeMap<String, String> down = new TreeMap<>();
    private final List<String> log = new ArrayList<>();
    private long silentMs;
    private Runnable next;

    private final Scheduler scheduler = new Scheduler() {
        @Override
        public void execute(Runnable task) {
            task.run();
        }

        @Override
        public Cancellable schedule(long delayNs, Runnable task) {
            next = task;
            return () -> {};
        }
    };

    private final MajorityMonitor watch = new MajorityMonitor(
                    scheduler,
                    5000,
                    () -> silentMs,
                    () -> CompletableFuture.completedFuture(List.copyOf(others)),
                    asked -> CompletableFuture.completedFuture(new Found(List.copyOf(asked), new TreeMap<>(down))),
                    log::add)
            .start();

    /** Runs a number of checks and returns the new log lines. */
    private List<String> look(int times) {
        log.clear();
        for (int i = 0; i < times; i++) {
            next.run();
        }
        return List.copyOf(log);
    }

    @Test
    void lostMajorityIsReportedOnce() {
        assertEquals(List.of(), look(10));
        down.put("b:2", REFUSED);
        down.put("c:3", "no answer");
        assertEquals(List.of(), look(1));
        silentMs = SILENT_MS;
        assertEquals(
                List.of(
                        "This node reaches no majority of the cluster's 3 nodes and serves no statements: no answer from b:2"
                                + " (connection refused) and c:3 (no answer). Start these nodes again, or repair the network"
                                + " between them."),
                look(100));
        assertEquals(
                List.of("b:2 (connection refused)", "c:3 (no answer)"),
                watch.last().missing());

        down.remove("b:2");
        silentMs = 0;
        assertEquals(
                List.of("b:2 answers again.", "The cluster has a majority again and serves statements."), look(100));
        down.clear();
        assertEquals(List.of("c:3 answers again."), look(100));
    }

    @Test
    void missingNodeIsReportedAfterRestartTime() {
        down.put("b:2", REFUSED);
        assertEquals(List.of(), look(3));
        down.clear();
        assertEquals(List.of(), look(3), "it was only restarted");
        down.put("b:2", REFUSED);
        assertEquals(
                List.of(
                        "No answer from b:2 (connection refused). The cluster continues without this node: start it again."),
                look(100));
        others.remove("b:2");
        down.clear();
        assertEquals(List.of(), look(10), "a node that has left the cluster is not missed");
    }

    @Test
    void missingNodesDoNotClaimThatTheClusterContinuesWithoutAMajority() {
        down.put("b:2", REFUSED);
        down.put("c:3", REFUSED);
        silentMs = SILENT_MS / 4;
        assertEquals(
                "No answer from b:2 (connection refused). The cluster has no majority: start this node again.",
                look(100).get(0));
    }

    @Test
    void missingLeaderIsReported() {
        silentMs = SILENT_MS;
        List<String> lines = look(100);
        assertEquals(1, lines.size(), lines::toString);
        assertTrue(lines.get(0).startsWith("The cluster has no leader"), lines::toString);
    }

    @Test
    void closedMonitorStopsChecks() {
        Runnable last = next;
        next = null;
        watch.close();
        silentMs = SILENT_MS;
        last.run();
        assertEquals(List.of(), log);
        assertFalse(next != null, "it has scheduled another check");
    }
}
