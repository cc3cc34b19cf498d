package org.flotilladb.region.runtime;

import java.util.List;

/**
 * A seeded source of pseudo-random numbers, not suitable for secrets. Each component has its own source, so that a
 * simulation can be repeated. Not thread-safe.
 */
public interface RandomSource {
    long nextLong();

    /** A uniformly distributed number in {@code [0, bound)}. */
    int nextInt(int bound);

    /** One element of a list that is not empty. */
    default <T> T pick(List<T> choices) {
        return choices.get(nextInt(choices.size()));
    }

    /** Returns a source that depends only on this source's seed and the name, not on earlier draws. */
    RandomSource fork(String name);
}
