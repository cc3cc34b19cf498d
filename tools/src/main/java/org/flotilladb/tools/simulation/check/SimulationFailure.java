package org.flotilladb.tools.simulation.check;

/** A violated invariant. The message describes it and has the command that repeats the run. */
public final class SimulationFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public SimulationFailure(String message) {
        super(message);
    }

    public SimulationFailure(String message, Throwable cause) {
        super(message, cause);
    }
}
