package org.flotilladb.tools.history.lists;

import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.flotilladb.tools.history.AnomalyKind;
import org.flotilladb.tools.history.ClientOperation;
import org.flotilladb.tools.history.FoundAnomaly;
import org.flotilladb.tools.history.HistoryStep;
import org.flotilladb.tools.history.HistoryVerdict;
import org.flotilladb.tools.history.OperationOutcome;

/** Finds the anomalies that one or two operations prove, without a graph. */
final class DirectAnomalies {

    private final List<ClientOperation> operations;
    private final AppendIndex appends;
    private final HistoryVerdict verdict;

    DirectAnomalies(List<ClientOperation> operations, AppendIndex appends, HistoryVerdict verdict) {
        this.operations = operations;
        this.appends = appends;
        this.verdict = verdict;
    }

    void find(VersionOrders orders) {
        for (ClientOperation each : operations) {
            if (each.isOk()) {
                findInReads(each);
                findInside(each);
            }
        }
        AcknowledgedAppends.check(operations, orders, verdict);
        findLostUpdates(orders);
    }

    private void findInReads(ClientOperation reader) {
        ListReads.visit(reader, (read, own, foreignLength) -> {
            int[] list = read.values();
            Set<Integer> seen = new HashSet<>();
            for (int element : list) {
                if (!seen.add(element)) {
                    add(AnomalyKind.DUPLICATE_ELEMENT, "list " + read.key() + " has " + element + " twice", reader);
                }
                findWriter(reader, read, element);
            }
            if (foreignLength > 0) {
                findIntermediate(reader, read, list[foreignLength - 1]);
            }
        });
    }

    private void findWriter(ClientOperation reader, HistoryStep read, int element) {
        int writer = appends.writer(read.key(), element);
        if (writer < 0) {
            add(AnomalyKind.UNKNOWN_ELEMENT, "no operation appended " + element + " to list " + read.key(), reader);
        } else if (operations.get(writer).outcome() == OperationOutcome.FAILED) {
            ClientOperation failed = operations.get(writer);
            add(
                    AnomalyKind.G1A,
                    "#" + reader.id() + " reads " + element + " in list " + read.key() + ", but its append by #"
                            + failed.id() + " was reported as failed",
                    reader,
                    failed);
        }
    }

    private void findIntermediate(ClientOperation reader, HistoryStep read, int element) {
        int position = appends.writer(read.key(), element);
        if (position < 0 || operations.get(position) == reader) {
            return;
        }
        ClientOperation writer = operations.get(position);
        int last = AppendIndex.last(writer, read.key());
        if (last != element) {
            add(
                    AnomalyKind.G1B,
                    "#" + reader.id() + " reads list " + read.key() + " up to " + element + ", but #" + writer.id()
                            + " also appended " + last + " in the same transaction",
                    reader,
                    writer);
        }
    }

    /** A read must return what the operation has read before, followed by what it has appended since. */
    private void findInside(ClientOperation operation) {
        Map<Integer, int[]> expected = new HashMap<>();
        Map<Integer, int[]> own = new HashMap<>();
        for (HistoryStep step : operation.steps()) {
            if (step.kind() == HistoryStep.Kind.APPEND) {
                own.merge(step.key(), step.values(), DirectAnomalies::joined);
                expected.computeIfPresent(step.key(), (key, list) -> joined(list, step.values()));
            } else if (step.isAnsweredRead()) {
                int[] mine = own.getOrDefault(step.key(), new int[0]);
                int[] before = expected.put(step.key(), step.values());
                if (!endsWith(step.values(), mine)) {
                    String what = "it has appended " + Arrays.toString(mine) + " to list " + step.key()
                            + ", but its read does not end with these elements";
                    add(AnomalyKind.INTERNAL, what, operation);
                } else if (before != null && !Arrays.equals(before, step.values())) {
                    String what = "it must read " + Arrays.toString(before) + " in list " + step.key() + ", but reads "
                            + Arrays.toString(step.values());
                    add(AnomalyKind.NON_REPEATABLE_READ, what, operation);
                }
            }
        }
    }

    private static int[] joined(int[] list, int[] more) {
        int[] all = Arrays.copyOf(list, list.length + more.length);
        System.arraycopy(more, 0, all, list.length, more.length);
        return all;
    }

    private static boolean endsWith(int[] list, int[] end) {
        return list.length >= end.length
                && Arrays.equals(list, list.length - end.length, list.length, end, 0, end.length);
    }

    private void findLostUpdates(VersionOrders orders) {
        Map<Long, ClientOperation> updaters = new HashMap<>();
        for (ClientOperation each : operations) {
            if (each.isOk()) {
                Set<Integer> appended = new HashSet<>();
                each.steps().stream()
                        .filter(step -> step.kind() == HistoryStep.Kind.APPEND)
                        .forEach(step -> appended.add(step.key()));
                Set<Integer> looked = new HashSet<>();
                ListReads.visit(each, (read, own, foreignLength) -> {
                    if (own == 0 && appended.contains(read.key()) && looked.add(read.key())) {
                        ClientOperation other = updaters.putIfAbsent(AppendIndex.pair(read.key(), foreignLength), each);
                        if (other != null && areOrdered(orders, read.key(), each, other)) {
                            add(
                                    AnomalyKind.LOST_UPDATE,
                                    "both read list " + read.key() + " with " + foreignLength
                                            + " elements, and both appended to it",
                                    other,
                                    each);
                        }
                    }
                });
            }
        }
    }

    /** Whether reads have returned the appends of both. The order of other appends is not known. */
    private static boolean areOrdered(VersionOrders orders, int key, ClientOperation one, ClientOperation other) {
        return orders.position(key, AppendIndex.last(one, key)) >= 0
                && orders.position(key, AppendIndex.last(other, key)) >= 0;
    }

    private void add(AnomalyKind kind, String what, ClientOperation... shownBy) {
        verdict.add(FoundAnomaly.of(kind, what, shownBy));
    }
}
