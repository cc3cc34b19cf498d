package org.flotilladb.tools.history.lists;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.flotilladb.tools.history.ClientOperation;
import org.flotilladb.tools.history.HistoryFormatException;
import org.flotilladb.tools.history.HistoryStep;

/** Finds the operation that has appended an element to a list. An operation is identified by its position in the history. */
final class AppendIndex {

    private final Map<Long, Integer> writers = new HashMap<>();

    AppendIndex(List<ClientOperation> operations) {
        for (int i = 0; i < operations.size(); i++) {
            for (HistoryStep step : operations.get(i).steps()) {
                if (step.kind() == HistoryStep.Kind.APPEND) {
                    add(i, step);
                } else if (step.kind() != HistoryStep.Kind.READ) {
                    throw new HistoryFormatException(
                            "operation " + operations.get(i).id() + " has a step '" + step
                                    + "'; operations of list-append have only reads and appends");
                }
            }
        }
    }

    private void add(int operation, HistoryStep step) {
        if (step.values() == null || step.values().length != 1) {
            throw new HistoryFormatException("the append '" + step + "' must have exactly one element");
        }
        if (writers.put(pair(step.key(), step.values()[0]), operation) != null) {
            throw new HistoryFormatException("two operations append " + step.values()[0] + " to list " + step.key()
                    + "; the elements of a list must be unique, so that a read identifies the writer");
        }
    }

    /** The operation that has appended the element, or -1. */
    int writer(int key, int element) {
        return writers.getOrDefault(pair(key, element), -1);
    }

    static long pair(int key, int other) {
        return (long) key << 32 | other & 0xffff_ffffL;
    }

    /** The last element that the operation appends to the list. It must append at least one. */
    static int last(ClientOperation operation, int key) {
        for (int i = operation.steps().size() - 1; i >= 0; i--) {
            HistoryStep step = operation.steps().get(i);
            if (step.kind() == HistoryStep.Kind.APPEND && step.key() == key) {
                return step.values()[0];
            }
        }
        throw new IllegalArgumentException(operation + " appends nothing to " + key);
    }
}
