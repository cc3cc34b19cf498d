package org.flotilladb.region.runtime;

import org.flotilladb.raft.RaftInvariantException;

/**
 * Checks the cheap invariants of a Store, also in production. A violation stops the Store before it writes the wrong state, and the
 * other replicas continue.
 */
public final class StoreInvariants {
    private StoreInvariants() {}

    /** @param violation what is wrong if the invariant does not hold */
    public static void check(boolean holds, String violation) {
        if (!holds) {
            throw new RaftInvariantException("an invariant of the Store is violated: " + violation
                    + ". Start the node again, and report this message with its log");
        }
    }

    /** @param subject begins the message, such as the name of a Raft group */
    public static void check(boolean holds, Object subject, String violation) {
        if (!holds) {
            check(false, subject + " " + violation);
        }
    }
}
