package org.flotilladb.tools.history;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The operations of all clients on one database, in the order in which they began. Immutable.
 *
 * @param workload the kind of operations, which determines the checker
 * @param level the isolation level of the transactions
 * @param parameters the numbers that the checker needs, by name
 */
public record ClientHistory(
        WorkloadKind workload,
        ConsistencyLevel level,
        Map<String, Integer> parameters,
        List<ClientOperation> operations) {

    public ClientHistory {
        parameters = new TreeMap<>(parameters);
        List<ClientOperation> sorted = new ArrayList<>(operations);
        sorted.sort((a, b) -> a.invokedNs() != b.invokedNs()
                ? Long.compare(a.invokedNs(), b.invokedNs())
                : Integer.compare(a.id(), b.id()));
        operations = List.copyOf(sorted);
    }

    /** @throws HistoryFormatException if the history does not have this parameter */
    public int parameter(String name) {
        Integer value = parameters.get(name);
        if (value == null) {
            throw new HistoryFormatException(
                    "the history has no parameter " + name + ", which " + workload.label() + " needs");
        }
        return value;
    }

    /** The operations that were acknowledged. */
    public List<ClientOperation> ok() {
        return operations.stream().filter(ClientOperation::isOk).toList();
    }
}
