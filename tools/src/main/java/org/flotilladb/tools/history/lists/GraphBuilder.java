package org.flotilladb.tools.history.lists;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.flotilladb.tools.history.ClientOperation;
import org.flotilladb.tools.history.HistoryStep;
import org.flotilladb.tools.history.OperationOutcome;

/**
 * Builds the dependency graph of a history, with the dependencies ww, wr and rw (see {@link org.flotilladb.tools.history.AnomalyKind}), the order
 * of each client, and the order in time. An operation with an unknown outcome has taken effect if a read has returned one of its writes. It
 * then counts as a writer. Otherwise the graph ignores it.
 */
final class GraphBuilder {

    private final List<ClientOperation> operations;
    private final AppendIndex appends;
    private final VersionOrders orders;
    private final DependencyGraph.Builder graph;

    GraphBuilder(List<ClientOperation> operations, AppendIndex appends, VersionOrders orders) {
        this.operations = operations;
        this.appends = appends;
        this.orders = orders;
        this.graph = new DependencyGraph.Builder(operations.size());
    }

    DependencyGraph build() {
        orders.all().forEach(this::addWrites);
        for (int i = 0; i < operations.size(); i++) {
            if (operations.get(i).isOk()) {
                addReads(i);
            }
        }
        addUnread();
        BitSet committed = committed();
        addProcessOrder(committed);
        addRealTime(committed);
        return graph.build();
    }

    private void addWrites(int key, int[] elements) {
        for (int i = 1; i < elements.length; i++) {
            int before = appends.writer(key, elements[i - 1]);
            int after = appends.writer(key, elements[i]);
            if (before >= 0 && after >= 0) {
                graph.add(before, after, DependencyGraph.WW, key);
            }
        }
    }

    private void addReads(int reader) {
        ListReads.visit(operations.get(reader), (read, own, foreignLength) -> {
            int key = read.key();
            if (foreignLength > 0) {
                int writer = appends.writer(key, read.values()[foreignLength - 1]);
                if (writer >= 0) {
                    graph.add(writer, reader, DependencyGraph.WR, key);
                }
            }
            int[] elements = orders.elements(key);
            if (foreignLength < elements.length && isBeginning(read, foreignLength, elements)) {
                int next = appends.writer(key, elements[foreignLength]);
                if (next >= 0) {
                    graph.add(reader, next, DependencyGraph.RW, key);
                }
            }
        });
    }

    /**
     * Adds the acknowledged appends that no read has returned. Lists only grow at the end, so these appends come after all that were read.
     * So there is a ww edge from the last writer, and an rw edge from each operation that has read the list as far as it is known.
     */
    private void addUnread() {
        Map<Integer, List<Integer>> unread = new TreeMap<>();
        for (int i = 0; i < operations.size(); i++) {
            for (HistoryStep step : operations.get(i).steps()) {
                if (step.kind() == HistoryStep.Kind.APPEND
                        && operations.get(i).isOk()
                        && orders.position(step.key(), step.values()[0]) < 0) {
                    unread.computeIfAbsent(step.key(), key -> new ArrayList<>()).add(i);
                }
            }
        }
        unread.forEach((key, writers) -> {
            int[] elements = orders.elements(key);
            int last = elements.length == 0 ? -1 : appends.writer(key, elements[elements.length - 1]);
            if (last >= 0) {
                writers.forEach(writer -> graph.add(last, writer, DependencyGraph.WW, key));
            }
        });
        for (int i = 0; i < operations.size() && !unread.isEmpty(); i++) {
            if (operations.get(i).isOk()) {
                addUnread(i, unread);
            }
        }
    }

    private void addUnread(int reader, Map<Integer, List<Integer>> unread) {
        ListReads.visit(operations.get(reader), (read, own, foreignLength) -> {
            int[] elements = orders.elements(read.key());
            if (foreignLength == elements.length && isBeginning(read, foreignLength, elements)) {
                unread.getOrDefault(read.key(), List.of())
                        .forEach(writer -> graph.add(reader, writer, DependencyGraph.RW, read.key()));
            }
        });
    }

    /** Whether a read agrees with the order of the list. Otherwise it is an anomaly itself, and does not show the next writer. */
    private static boolean isBeginning(HistoryStep read, int length, int[] elements) {
        return length == 0 || read.values()[length - 1] == elements[length - 1];
    }

    private BitSet committed() {
        BitSet committed = new BitSet(operations.size());
        for (int i = 0; i < operations.size(); i++) {
            ClientOperation each = operations.get(i);
            if (each.isOk() || each.outcome() == OperationOutcome.UNKNOWN && wasSeen(each)) {
                committed.set(i);
            }
        }
        return committed;
    }

    private boolean wasSeen(ClientOperation operation) {
        return operation.steps().stream()
                .anyMatch(step ->
                        step.kind() == HistoryStep.Kind.APPEND && orders.position(step.key(), step.values()[0]) >= 0);
    }

    /** Operations are in the order of their invocations, so the previous operation of a client is the last one seen. */
    private void addProcessOrder(BitSet committed) {
        Map<Integer, Integer> last = new HashMap<>();
        for (int i = committed.nextSetBit(0); i >= 0; i = committed.nextSetBit(i + 1)) {
            ClientOperation each = operations.get(i);
            Integer before = last.get(each.process());
            if (before != null && operations.get(before).isBefore(each)) {
                graph.add(before, i, DependencyGraph.PROCESS, 0);
            }
            if (each.isOk()) {
                last.put(each.process(), i);
            }
        }
    }

    /**
     * Adds the order in time: an operation that has ended is before those that begin later. Most of these edges follow from others. So each
     * operation has edges only from the frontier: the operations that have ended, except those that ended before another one of them began.
     */
    private void addRealTime(BitSet committed) {
        int[] byEnd = IntStream.range(0, operations.size())
                .filter(i -> committed.get(i) && operations.get(i).endNs() != ClientOperation.NEVER)
                .boxed()
                .sorted(Comparator.comparingLong(i -> operations.get(i).endNs()))
                .mapToInt(Integer::intValue)
                .toArray();
        List<Integer> frontier = new ArrayList<>();
        int ended = 0;
        for (int i = committed.nextSetBit(0); i >= 0; i = committed.nextSetBit(i + 1)) {
            long invokedNs = operations.get(i).invokedNs();
            for (; ended < byEnd.length && operations.get(byEnd[ended]).endNs() < invokedNs; ended++) {
                ClientOperation done = operations.get(byEnd[ended]);
                frontier.removeIf(each -> operations.get(each).isBefore(done));
                frontier.add(byEnd[ended]);
            }
            for (int before : frontier) {
                graph.add(before, i, DependencyGraph.REAL_TIME, 0);
            }
        }
    }
}
