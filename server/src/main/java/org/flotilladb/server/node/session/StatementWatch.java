package org.flotilladb.server.node.session;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.flotilladb.engine.factory.LobValues;
import org.flotilladb.server.node.session.ServedSession.Operation;
import org.jspecify.annotations.Nullable;

/**
 * Keeps long statements from taking the processors, the heap or the disk of the node. It looks at them from outside, so a short statement
 * costs nothing. Used by one thread.
 */
final class StatementWatch {

    /** H2 lets a throttled statement pause after each slice of this length. */
    static final int SLICE_MS = 50;

    /** A pause also delays a cancellation. */
    private static final int MAX_PAUSE_MS = 2000;

    /** The rest is for Raft and for short statements. */
    private static final double PROCESSOR_SHARE = 0.75;

    /** Of the space for old objects. The collector needs the rest, and the pause of a full collection grows with the live objects. */
    private static final double HEAP_SHARE = 0.6;

    /** A statement that has allocated less is not the cause of a full heap. */
    private static final long LARGE_BYTES = SessionLimits.HEAP_BYTES / 16;

    /** A statement that computes for so long after its cancellation is taken for one that H2 cannot interrupt. */
    private static final long MAX_CANCELLED_CPU_NS = 1_000_000_000L;

    /** A statement since it was first seen. */
    private static final class Watched {
        final ServedSession session;
        final Operation operation;
        final long firstSeenNs = System.nanoTime();
        final long allocatedBeforeBytes;
        long allocatedBytes;
        long cpuNs;
        long cpuBeforeCancellationNs;
        long computedAtNs = Long.MIN_VALUE;

        Watched(ServedSession session, Operation operation, long allocatedBeforeBytes, long cpuNs) {
            this.session = session;
            this.operation = operation;
            this.allocatedBeforeBytes = allocatedBeforeBytes;
            this.cpuNs = cpuNs;
            this.cpuBeforeCancellationNs = cpuNs;
        }
    }

    private final ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    private final @Nullable MemoryPoolMXBean oldObjects = ManagementFactory.getMemoryPoolMXBeans().stream()
            .filter(pool -> pool.getType() == MemoryType.HEAP && pool.isUsageThresholdSupported())
            .max(Comparator.comparingLong(pool -> pool.getUsage().getMax()))
            .orElse(null);
    private final int processors = Runtime.getRuntime().availableProcessors();
    private final long maxTemporaryBytes;

    private Map<Operation, Watched> watched = new HashMap<>();
    private long lastTemporaryBytes;

    /** After the last collection that this class has asked for. */
    private long liveBytes;

    StatementWatch(SessionLimits limits) {
        this.maxTemporaryBytes = limits.usableTemporaryBytes();
    }

    /** Returns whether the heap is too full. */
    boolean check(Collection<ServedSession> sessions) {
        observe(sessions);
        throttle();
        List<Watched> suspects = new ArrayList<>();
        for (Watched each : watched.values()) {
            if (each.operation.isAborted()) {
                each.session.abort(each.operation, heapFull());
            } else if (each.allocatedBytes > LARGE_BYTES) {
                suspects.add(each);
            }
        }
        // The statement that has begun last is most likely the one with which the trouble has begun.
        suspects.sort(
                Comparator.comparingLong((Watched each) -> each.firstSeenNs).reversed());
        long temporaryBytes = LobValues.temporaryBytes();
        if (temporaryBytes > Math.max(maxTemporaryBytes, lastTemporaryBytes) && !suspects.isEmpty()) {
            suspects.get(0).session.abort(suspects.get(0).operation, diskFull());
        }
        lastTemporaryBytes = temporaryBytes;
        if (!isHeapFull()) {
            return false;
        }
        if (!suspects.isEmpty()) {
            suspects.get(0).session.abort(suspects.get(0).operation, heapFull());
        } else {
            watched.values().stream()
                    .filter(each ->
                            each.operation.waitsForClient() && System.nanoTime() - each.firstSeenNs > 1_000_000_000L)
                    .forEach(each -> each.session.end("its client was too slow for a node with a full heap"));
        }
        return true;
    }

    /** The abandoned operations that the last check has found. */
    long abandonedCount() {
        return watched.keySet().stream().filter(Operation::isAbandoned).count();
    }

    private void observe(Collection<ServedSession> sessions) {
        Map<Operation, Watched> running = new HashMap<>();
        for (ServedSession session : sessions) {
            Operation operation = session.running();
            Thread thread = operation == null ? null : operation.thread;
            if (operation == null || thread == null) {
                continue;
            }
            long allocatedBytes = threads.getThreadAllocatedBytes(thread.getId());
            long cpuNs = threads.getThreadCpuTime(thread.getId());
            Watched each = watched.get(operation);
            each = each != null ? each : new Watched(session, operation, allocatedBytes, cpuNs);
            each.allocatedBytes = allocatedBytes - each.allocatedBeforeBytes;
            if (cpuNs - each.cpuNs > SLICE_MS * 100_000L) {
                each.cpuNs = cpuNs;
                each.computedAtNs = System.nanoTime();
            }
            if (!operation.mustEnd()) {
                each.cpuBeforeCancellationNs = cpuNs;
            } else if (cpuNs - each.cpuBeforeCancellationNs > MAX_CANCELLED_CPU_NS) {
                session.abandon(operation);
            }
            running.put(operation, each);
        }
        watched = running;
    }

    /** A statement that has just paused still counts, and one that waits for a lock soon does not. */
    private void throttle() {
        long sinceNs = System.nanoTime() - 2L * MAX_PAUSE_MS * 1_000_000;
        List<Watched> computing = watched.values().stream()
                .filter(each -> each.computedAtNs > sinceNs)
                .toList();
        int pauseMs = pauseMs(computing.size(), processors);
        computing.forEach(each -> each.session.throttle(pauseMs));
    }

    static int pauseMs(int statements, int processors) {
        return (int) Math.min(MAX_PAUSE_MS, Math.max(0, SLICE_MS * (statements / (processors * PROCESSOR_SHARE) - 1)));
    }

    /** Only a full collection tells the live objects from garbage. */
    private boolean isHeapFull() {
        if (oldObjects == null || watched.isEmpty()) {
            return false;
        }
        long maxBytes = oldObjects.getUsage().getMax();
        long limitBytes = (long) (HEAP_SHARE * (maxBytes < 0 ? SessionLimits.HEAP_BYTES : maxBytes));
        long usedBytes = oldObjects.getUsage().getUsed();
        liveBytes = Math.min(liveBytes, usedBytes);
        boolean hasLongStatement = watched.values().stream()
                .anyMatch(each -> !each.operation.isAborted()
                        && (each.allocatedBytes > LARGE_BYTES || each.operation.waitsForClient()));
        if (usedBytes <= limitBytes || usedBytes - liveBytes < LARGE_BYTES / 2 || !hasLongStatement) {
            return false;
        }
        System.gc();
        long afterBytes = oldObjects.getUsage().getUsed();
        // What a cancelled statement has held is garbage soon, and must not count as the known state.
        liveBytes = Math.min(afterBytes, limitBytes);
        return afterBytes > limitBytes;
    }

    private static SQLException heapFull() {
        return new SQLException(
                "The statement needs more memory than its node has free: let it group, sort or join fewer rows at a time, or give"
                        + " the node a larger heap (-Xmx).",
                "53200");
    }

    private SQLException diskFull() {
        return new SQLException(
                "The statement needs more than the " + (maxTemporaryBytes >> 20)
                        + " MB of temporary files that its node allows: select fewer rows at a time.",
                "53400");
    }
}
