package org.flotilladb.engine.internal.h2;

import java.util.ArrayList;
import java.util.List;
import org.h2.command.CommandContainer;

/**
 * Lets a statement run again with H2's own orders and indexes, after it has failed with those of the planner. Another plan computes its
 * expressions for other rows, so it may meet a text that is no number where H2's plan does not. For one call of the driver, on its thread.
 */
public final class PlanFallback {
    private final List<RunningCommand> failed = new ArrayList<>();
    private boolean isTaken;

    void noteFailure(RunningCommand running) {
        failed.add(running);
    }

    /** Whether the planner must leave each order and index as it is. */
    public boolean isTaken() {
        return isTaken;
    }

    /** Returns whether a changed plan has failed for the first time. H2 then parses the statement again at its next execution. */
    boolean take() {
        if (isTaken || failed.isEmpty()) {
            return false;
        }
        for (RunningCommand each : failed) {
            each.session().clearViewIndexCache();
            if (each.command() instanceof CommandContainer command) {
                H2Fields.PLANNED_AT.set(CommandTree.first(command), 0L);
            }
        }
        isTaken = true;
        return true;
    }
}
