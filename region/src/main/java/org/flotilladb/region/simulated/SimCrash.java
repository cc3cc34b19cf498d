package org.flotilladb.region.simulated;

/** A power failure in the middle of a task. Only {@link SimNode} catches it. */
public final class SimCrash extends Error {
    private static final long serialVersionUID = 1L;

    SimCrash(String where) {
        super(where, null, false, false);
    }
}
