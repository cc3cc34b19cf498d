package org.flotilladb.tools.history.lists;

import java.util.List;
import org.flotilladb.tools.history.ClientHistory;
import org.flotilladb.tools.history.ClientOperation;
import org.flotilladb.tools.history.HistoryChecker;
import org.flotilladb.tools.history.HistoryVerdict;

/** Checks {@link org.flotilladb.tools.history.WorkloadKind#LIST_APPEND}. Finds the anomalies of all isolation levels. */
public final class ListAppendChecker implements HistoryChecker {

    @Override
    public HistoryVerdict check(ClientHistory history) {
        HistoryVerdict verdict = new HistoryVerdict();
        List<ClientOperation> operations = history.operations();
        AppendIndex appends = new AppendIndex(operations);
        VersionOrders orders = new VersionOrders(operations, verdict);
        new DirectAnomalies(operations, appends, verdict).find(orders);
        DependencyGraph graph = new GraphBuilder(operations, appends, orders).build();
        new CycleSearch(graph, operations, verdict).search();
        return verdict;
    }
}
