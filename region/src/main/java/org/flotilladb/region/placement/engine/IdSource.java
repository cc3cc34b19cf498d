package org.flotilladb.region.placement.engine;

/** Allocates unique IDs for Regions and peers. */
@FunctionalInterface
public interface IdSource {
    /** Returns the first of {@code count} consecutive IDs, or 0 if none are available at the moment. */
    long take(int count);
}
