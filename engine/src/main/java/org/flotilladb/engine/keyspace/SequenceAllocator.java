package org.flotilladb.engine.keyspace;

import java.util.function.Supplier;

/**
 * Hands out values of sequences to all processes in one order, from memory. It receives them from processes that have reserved them in the
 * key space, and may forget them at any time. A sequence is named by the key of its record. Safe for many threads.
 */
public interface SequenceAllocator {
    /** The values from {@code first} to the one before {@code end}. */
    record Values(long generation, long increment, long first, long end) {}

    /**
     * @param values null if the allocator has too few
     * @param ticket identifies the values, or is the token with which the caller supplies more
     */
    record Answer(Values values, long ticket) {}

    /**
     * Takes values that are beyond all that were taken before.
     *
     * @param supply has the generation and the increment; with a token also values that were reserved after its answer
     * @param token 0 for none
     * @param atLeast the lowest acceptable value, or null
     */
    Answer take(byte[] key, Values supply, long token, int count, Long atLeast);

    /**
     * Starts to take values, for a caller that may know an outdated definition. The result waits for the answer, which has no values if the
     * allocator has too few or knows another definition.
     */
    Supplier<Answer> takeEarly(byte[] key, Values definition, int count);

    /**
     * Checks that no caller has taken values after those of a ticket.
     *
     * @param unusedFrom the first of the values that the caller gives back, or null
     * @return the ticket of the caller's remaining values, or 0 if the check has failed
     */
    long check(byte[] key, long ticket, Long unusedFrom);

    /** Takes all values. Returns null if there are none. */
    Values drain(byte[] key);
}
