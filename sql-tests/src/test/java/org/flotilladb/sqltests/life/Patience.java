package org.flotilladb.sqltests.life;

import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Waits for what the database promises to do at some time. The limit is generous, because all processes share one machine. */
final class Patience {
    private static final long LIMIT_NS = TimeUnit.MINUTES.toNanos(5);
    private static final long POLL_MS = 500;

    private Patience() {}

    static void await(Supplier<String> what, Callable<Boolean> condition) throws Exception {
        long beganNs = System.nanoTime();
        while (!condition.call()) {
            require(System.nanoTime() - beganNs < LIMIT_NS, "waited five minutes in vain for " + what.get());
            Thread.sleep(POLL_MS);
        }
    }

    static void require(boolean condition, String violation) {
        if (!condition) {
            throw new AssertionError(violation);
        }
    }
}
