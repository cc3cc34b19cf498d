package org.flotilladb.engine.keyspace;

import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import org.flotilladb.base.FailureKind;

/**
 * Exponentially growing pauses with jitter between the attempts of a transaction that had conflicts. They begin far below those of the
 * region client, because the transactions of one process conflict for microseconds.
 */
public final class ConflictBackoff {
    private static final long FIRST_NS = 20_000;
    private static final long MAX_NS = 20_000_000;
    private static final int MAX_DOUBLINGS = 12;

    private ConflictBackoff() {}

    /** Work that leaves nothing behind when it fails. */
    public interface Attempt<T, E extends Exception> {
        T run() throws E;
    }

    /** Runs work until it succeeds, fails in a way that does not pass, or has failed {@code maxAttempts} times. */
    public static <T, E extends Exception> T repeat(int maxAttempts, Predicate<Exception> passes, Attempt<T, E> work)
            throws E {
        for (int attempt = 1; ; attempt++) {
            try {
                return work.run();
            } catch (Exception e) {
                if (attempt == maxAttempts || !passes.test(e)) {
                    throw e;
                }
            }
            pause(attempt);
        }
    }

    /** Matches the errors of these kinds, also as the cause of another. */
    public static Predicate<Exception> after(FailureKind... kinds) {
        return e -> {
            KeySpaceException cause = Causes.find(e, KeySpaceException.class);
            return cause != null && List.of(kinds).contains(cause.kind());
        };
    }

    /** Blocks the calling thread after the attempt with this number, from 1. */
    public static void pause(int attempt) {
        long bound = Math.min(MAX_NS, FIRST_NS << Math.min(attempt, MAX_DOUBLINGS));
        LockSupport.parkNanos(ThreadLocalRandom.current().nextLong(bound / 2, bound));
    }
}
