package org.flotilladb.proto;

/**
 * One call of an application's thread into the driver. An earlier interrupt does not concern the call, so a cancelled job can still record
 * its end. The thread keeps no objects of the driver afterwards, which would keep the classes of a stopped application alive.
 */
public final class CallerThread implements AutoCloseable {
    /** What a transport stores in the threads that use it. */
    public interface TransportState {
        boolean isPresent();

        void remove();
    }

    /** Null until a transport is used, so that an embedded database loads none of its classes. */
    private static volatile TransportState transportState;

    private final boolean wasInterrupted = Thread.interrupted();

    /** The application may use the same library. */
    private final boolean hadState = transportState != null && transportState.isPresent();

    private CallerThread() {}

    public static void register(TransportState state) {
        transportState = state;
    }

    /** @throws StackOverflowError if the stack has no {@link Headroom} for a call */
    public static CallerThread enter() {
        Headroom.CALL.requireStack();
        return new CallerThread();
    }

    @Override
    public void close() {
        if (wasInterrupted) {
            Thread.currentThread().interrupt();
        }
        TransportState state = transportState;
        if (state != null && !hadState && state.isPresent()) {
            state.remove();
        }
    }
}
