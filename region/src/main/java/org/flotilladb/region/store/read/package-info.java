/**
 * Reads on the caller's thread, without the loop.
 *
 * <p>Each read takes a {@link org.flotilladb.region.store.read.ReadMoment}. {@link
 * org.flotilladb.region.store.read.LocalReader} has the rules for reads at a timestamp, and {@link
 * org.flotilladb.region.store.read.NewestMoment} those for the newest versions. {@link
 * org.flotilladb.region.store.read.NewestStatement} waits when they refuse a read, and continues at a later moment.
 * docs/internals/reads.md has the argument.
 */
@NullMarked
package org.flotilladb.region.store.read;

import org.jspecify.annotations.NullMarked;
