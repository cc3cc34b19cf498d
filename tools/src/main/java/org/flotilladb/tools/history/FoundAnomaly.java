package org.flotilladb.tools.history;

import java.util.List;
import java.util.stream.Collectors;

/**
 * An anomaly in a history.
 *
 * @param order the order of operations that the proof needs besides the data
 * @param explanation the proof, which names the operations by their ids
 * @param operations the operations that prove the anomaly
 */
public record FoundAnomaly(AnomalyKind kind, Order order, String explanation, List<ClientOperation> operations) {

    /** How the order of operations is known. */
    public enum Order {
        /** From the data alone. */
        DATA(""),
        /** Also from the order in which one client ran its operations. */
        PROCESS("-process"),
        /** Also from time: one operation ended before another began. */
        REAL_TIME("-realtime");

        private final String suffix;

        Order(String suffix) {
            this.suffix = suffix;
        }
    }

    public FoundAnomaly {
        operations = List.copyOf(operations);
    }

    public static FoundAnomaly of(AnomalyKind kind, String explanation, ClientOperation... operations) {
        return new FoundAnomaly(kind, Order.DATA, explanation, List.of(operations));
    }

    public String name() {
        return kind.label() + order.suffix;
    }

    @Override
    public String toString() {
        return name() + ": " + kind.sentence() + "\n  " + explanation.replace("\n", "\n  ")
                + operations.stream().map(each -> "\n    " + each).collect(Collectors.joining());
    }
}
