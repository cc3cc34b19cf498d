package org.flotilladb.engine.internal.h2;

/** What the searches of one execution have cost, by the planner's measure. Used by the thread of the session. */
public final class StatementWork {
    public double ns;

    /** Whether the statement has worked so much since it was planned that planning it again costs little in comparison. */
    public boolean deservesNewPlan;

    /** Whether it has searched a table whose place, index or conditions the planner has chosen. */
    public boolean hasChangedPlan;
}
