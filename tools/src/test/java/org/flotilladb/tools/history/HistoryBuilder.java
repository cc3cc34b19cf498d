package org.flotilladb.tools.history;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.flotilladb.tools.history.check.HistoryCheckers;

/** Builds small histories. The operations receive the ids 0, 1, 2 and so on, in the order of the calls. */
final class HistoryBuilder {

    private final WorkloadKind workload;
    private final Map<String, Integer> parameters;
    private final List<ClientOperation> operations = new ArrayList<>();

    HistoryBuilder(WorkloadKind workload) {
        this(workload, Map.of());
    }

    HistoryBuilder(WorkloadKind workload, Map<String, Integer> parameters) {
        this.workload = workload;
        this.parameters = parameters;
    }

    HistoryBuilder ok(int process, long from, long to, HistoryStep... steps) {
        return add(process, from, to, OperationOutcome.OK, "", steps);
    }

    HistoryBuilder failed(int process, long from, long to, HistoryStep... steps) {
        return add(process, from, to, OperationOutcome.FAILED, "40001", steps);
    }

    HistoryBuilder unknown(int process, long from, long to, HistoryStep... steps) {
        return add(process, from, to, OperationOutcome.UNKNOWN, "08007", steps);
    }

    private HistoryBuilder add(
            int process, long from, long to, OperationOutcome outcome, String error, HistoryStep... steps) {
        operations.add(new ClientOperation(operations.size(), process, from, to, outcome, List.of(steps), error));
        return this;
    }

    ClientHistory history() {
        return new ClientHistory(workload, ConsistencyLevel.SERIALIZABLE, parameters, operations);
    }

    HistoryVerdict verdict() {
        return HistoryCheckers.check(history());
    }

    /** The names and operations of all anomalies, such as {@code G1a #0 #1}. */
    List<String> found() {
        return verdict().anomalies().stream()
                .map(each -> each.name()
                        + each.operations().stream()
                                .map(operation -> " #" + operation.id())
                                .sorted()
                                .reduce("", String::concat))
                .toList();
    }
}
