package org.flotilladb.base.threads;

import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** The places at which a test throws the Errors that a full heap causes. */
public enum FaultPoint {
    /** A task is added. */
    SCHEDULING,
    /** A task begins. */
    TASK,
    /** The failure of a task is handled. */
    HANDLER,
    /** A part is closed. */
    CLOSING;

    /** Receives each point with the name of its threads. Null outside of tests. */
    static volatile @Nullable BiConsumer<FaultPoint, String> injector;

    void pass(String name) {
        BiConsumer<FaultPoint, String> ofTest = injector;
        if (ofTest != null) {
            ofTest.accept(this, name);
        }
    }
}
