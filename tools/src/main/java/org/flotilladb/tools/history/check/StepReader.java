package org.flotilladb.tools.history.check;

import org.flotilladb.tools.history.ClientOperation;
import org.flotilladb.tools.history.HistoryFormatException;
import org.flotilladb.tools.history.HistoryStep;

/** Helpers of the checkers for the steps of operations. */
final class StepReader {

    private StepReader() {}

    static boolean has(ClientOperation operation, HistoryStep.Kind kind) {
        return operation.steps().stream().anyMatch(step -> step.kind() == kind);
    }

    /** The only value of a step, or {@code absent} if it has none. */
    static int value(HistoryStep step, int absent) {
        if (step.values().length > 1) {
            throw new HistoryFormatException("the step '" + step + "' has more than one value");
        }
        return step.values().length == 0 ? absent : step.values()[0];
    }
}
